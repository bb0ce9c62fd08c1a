// SPDX-License-Identifier: GPL-2.0-only
/*
 * The base ring as a relay of shared heartbeats. In zones.c, the real base ring says when it can
 * relay. Other schedules have an imaginary one that refuses, loses and delays them at random.
 */
#include "sim.h"

bool relay_is_used(const struct world *w)
{
	if (w->base)
		return w->base->o.seed % 4 == 3;

	return w->o.seed % 3 == 0 && !w->o.impaired && !w->o.counts_hops;
}

static u32 relays_to(struct host *h, enum dmring_dir dir)
{
	const struct world *base = h->w->base;

	if (base && !base->host[h->no].up)
		return 0;
	if (base)
		return dmring_core_relays_to(&base->host[h->no].core, dir);
	if (!below(h->w, 16))
		return 0;

	return dir == DMRING_OUT ? dmring_core_succ(&h->core) : dmring_core_pred(&h->core);
}

static void send_relayed(struct host *h, struct host *to, struct relay *r, struct relayed beat)
{
	struct world *w = h->w;
	bool is_faulty = !w->base && !below(w, 8);

	if (r->count == ARRAY_SIZE(r->queue) || (is_faulty && below(w, 2)))
		return;

	beat.from = h->no;
	beat.at = w->now + MS + below(w, is_faulty ? 500 * MS : w->delay);
	r->queue[r->count++] = beat;
	if (!to->core.lease.polls)
		host_wake(to, beat.at);
}

bool relay_share(struct links *l, enum dmring_dir dir)
{
	struct host *h = l->host, *to;
	struct relayed beat;
	u32 node;

	if (!relay_is_used(h->w))
		return false;

	node = relays_to(h, dir);
	if (!dmring_core_share_beat(&h->core, dir, node, h->w->now, &beat.beat))
		return false;

	to = &h->w->host[node - 1];
	if (to->up)
		send_relayed(h, to, &to->relay[!dir], beat);
	return true;
}

static void take_first(struct host *h, enum dmring_dir dir)
{
	struct relay *r = &h->relay[dir];
	const struct relayed *first = r->queue;

	if (!blocked(h->w, first->from, h->no))
		dmring_core_shared_beat(&h->core, dir, first->from + 1, first->at, &first->beat);

	r->count--;
	memmove(r->queue, r->queue + 1, r->count * sizeof(*r->queue));
}

static u64 first_arrival(const struct relay *r)
{
	return r->count ? r->queue[0].at : SIM_NEVER;
}

void relay_take(struct links *l)
{
	struct host *h = l->host;
	enum dmring_dir dir;

	for (dir = DMRING_OUT; dir <= DMRING_IN; dir++)
		while (first_arrival(&h->relay[dir]) <= h->w->now)
			take_first(h, dir);
}

u64 relay_due(const struct host *h)
{
	if (h->core.lease.polls)
		return SIM_NEVER;

	return min(first_arrival(&h->relay[DMRING_OUT]), first_arrival(&h->relay[DMRING_IN]));
}
