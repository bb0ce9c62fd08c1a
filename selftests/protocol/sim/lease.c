// SPDX-License-Identifier: GPL-2.0-only
/*
 * The checker for quorum leases. It knows when views were installed, but nothing about laps.
 *
 *  - No host confirms a time after a later view was installed on any host.
 *  - One lease after that, the host has reported that it has no quorum.
 *  - A host that joins has lost its quorum.
 *  - All hosts of a running view get a quorum.
 *  - A sequencer that has not run for a dead timeout delivers only stable positions.
 */
#include "sim.h"

/* A static ring without peers is a ring of its own. */
bool lease_is_in_ring(const struct host *h)
{
	return h->up && (h->core.view.count > 1 || h->core.view.number != DMRING_VIEW_STATIC);
}

static bool has_quorum(const struct host *h)
{
	return !dmring_quorum_is_lost(h->core.lease.changes);
}

void lease_note_install(struct host *h, bool joined)
{
	const struct dmring_view *v = &h->core.view;
	struct world *w = h->w;
	struct host *other;

	if (joined && v->count > 1 && has_quorum(h))
		sim_fail(w, "a host keeps its quorum although it has joined", h->no + 1, "");
	h->superseded_at = v->number < w->newest_view ? w->now : SIM_NEVER;
	if (!v->quorum)
		return;
	w->newest_view = max(w->newest_view, v->number);
	for (other = w->host; other < w->host + w->o.hosts; other++)
		if (other->core.view.number < v->number)
			other->superseded_at = min(other->superseded_at, w->now);
}

static bool is_stalled_sequencer(const struct host *h)
{
	const struct dmring_core *c = &h->core;

	return h->w->now >= h->ran_at + c->cfg.dead_ms * MS &&
	       c->change.phase == DMRING_PHASE_RUN && dmring_retain_has_order(&c->retain) &&
	       dmring_retain_is_sequencer(&c->retain);
}

void lease_note_stall(struct host *h)
{
	if (is_stalled_sequencer(h) && h->superseded_at != SIM_NEVER)
		h->w->history.life[h->life].is_replaced = true;
}

void lease_check_delivery(const struct host *h)
{
	const struct dmring_ordering *o = &h->core.retain.order;

	if (is_stalled_sequencer(h) && o->delivered > o->stable)
		sim_fail(h->w, "a stalled sequencer delivers an unstable position", h->no + 1, "");
}

void lease_check(const struct host *h)
{
	u64 lease = links_true_time(&h->links, DMRING_LEASE_MS(h->core.cfg.dead_ms) * MS);
	struct world *w = h->w;

	if (!lease_is_in_ring(h) || h->superseded_at == SIM_NEVER || w->history.decree)
		return;
	if (h->core.lease.confirmed > links_lease_time(&h->links, h->superseded_at))
		sim_fail(w, "a lease was renewed after a later view", h->no + 1, "");
	if (has_quorum(h) && h->frozen + MS < w->now && h->superseded_at + lease + MS < w->now)
		sim_fail(w, "a host has a quorum one lease after a later view", h->no + 1, "");
}

bool lease_all_held(const struct world *w)
{
	u16 i;

	for (i = 0; i < w->o.hosts; i++)
		if (w->host[i].up && !has_quorum(&w->host[i]))
			return false;
	return true;
}
