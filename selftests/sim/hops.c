// SPDX-License-Identifier: GPL-2.0-only
/*
 * Schedules without faults that count link delays. Each message comes from a host that is not the
 * sequencer, and the first one follows a silence in which other direct links would be closed.
 */
#include <stdio.h>
#include "sim.h"

#define HOP		(4 * MS)
#define MESSAGES	3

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

	expect_hops(h, "delivery", delivery, w->o.order == DMRING_ORDER_SAFE ? 4 : 2);
	expect_hops(h, "a confirmation", confirmation, 4);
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
	set_delay(w, 0);
}
