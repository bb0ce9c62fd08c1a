// SPDX-License-Identifier: GPL-2.0-only
/*
 * Schedules without faults that count link delays. Each message comes from a host that is not the
 * sequencer, and the first one follows a silence in which other direct links would be closed. The
 * last one is part of a steady load, in which the links of the sequencer have been reset.
 */
#include <stdio.h>
#include "sim.h"

#define HOP		(4 * MS)
#define MESSAGES	3
#define LOAD_BYTES	3000	/* in each HOP, which is well within the budget */
#define LOAD_HOPS	400

static u32 items_of(const struct host *h)
{
	return h->w->history.life[h->life].items;
}

static bool have_all_delivered(const struct world *w, u32 items)
{
	u16 i;

	for (i = 0; i < w->o.hosts; i++)
		if (items_of(&w->host[i]) < items)
			return false;
	return true;
}

static void expect_hops(struct host *h, const char *what, u32 hops, u32 most)
{
	char why[64];

	snprintf(why, sizeof(why), "%s takes %u link delays", what, hops);
	sim_trace(h->w, "%s", why);
	if (hops > most)
		sim_fail(h->w, "too many hops", h->no + 1, why);
}

static bool takes_one_hop(const struct world *w)
{
	return w->o.order == DMRING_ORDER_FIFO && w->o.hosts <= 5;
}

static u32 delivery_hops(const struct world *w)
{
	if (takes_one_hop(w))
		return 1;
	return w->o.order == DMRING_ORDER_SAFE ? 4 : 2;
}

static void time_message(struct host *h)
{
	u32 items = items_of(h) + 1, delivery = 1, confirmation = 1, hop;
	struct world *w = h->w;
	struct tag tag = { };
	u8 data[sizeof(tag)];

	if (!host_has_space(h, sizeof(data))) {
		sim_fail(w, "the ring does not close", h->no + 1, "");
		return;
	}

	dmring_core_await(&h->core, host_put(h, &tag, data, sizeof(data)) + 1);
	world_run_until(w, w->now + HOP / 2);

	for (hop = 0; hop < 4U * w->o.hosts; hop++) {
		world_run_until(w, w->now + HOP);
		delivery += !have_all_delivered(w, items);
		confirmation += dmring_core_own_stable(&h->core) < tag.seq;
	}

	expect_hops(h, "delivery", delivery, delivery_hops(w));
	expect_hops(h, "a confirmation", confirmation, takes_one_hop(w) ? 2 : 4);
}

static void send_load(struct host *h)
{
	struct tag tag = { };
	u8 data[LOAD_BYTES];

	if (host_has_space(h, sizeof(data)))
		host_put(h, &tag, data, sizeof(data));
}

/* More than one frame of copies is always on its way round the ring, so links must catch up. */
static void time_under_load(struct host *h)
{
	struct world *w = h->w;
	u32 i, items = 0, hops = delivery_hops(w);
	u64 others = items_of(h) - dmring_core_own_seq(&h->core);

	for (i = 0; i < LOAD_HOPS; i++) {
		if (i < LOAD_HOPS / 8)
			direct_cut(&w->host[0]);

		send_load(h);
		if (i == LOAD_HOPS - hops - 1)
			items = others + dmring_core_own_seq(&h->core);
		world_run_until(w, w->now + HOP);
	}

	if (!have_all_delivered(w, items))
		sim_fail(w, "copies do not resume under load", h->no + 1, "");
}

static void set_delay(struct world *w, u64 delay)
{
	u16 i;

	for (i = 0; i < w->o.hosts; i++)
		w->host[i].out.delay = delay;
}

void hops_run(struct world *w)
{
	u32 i;

	w->quiet = true;
	w->fault_at = SIM_NEVER;
	w->delay = MS / 100;
	for (i = 0; i < SIM_COORDS; i++)
		w->coord[i].run_at = SIM_NEVER;

	world_run_until(w, w->now + DMRING_MESH_IDLE_NS + 1000 * MS);

	set_delay(w, HOP);
	for (i = 0; i < MESSAGES; i++)
		time_message(&w->host[1 + below(w, w->o.hosts - 1)]);
	if (!is_large(w))
		time_under_load(&w->host[1]);
	set_delay(w, 0);
}
