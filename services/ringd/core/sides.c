// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A follower takes the side of its base ring
 *
 * If the path between two zones fails, either can form a view with the hosts that reach both. A
 * host is of use only in all of its rings. So the base ring chooses first, and a follower that has
 * ended up on the other side changes over. The quorum of each ring stays its own.
 */
#include "internal.h"

static bool is_in_base(const struct coordinator *c, u16 i)
{
	return dmring_view_index(&c->base->plan.base, c->known[i].node) != DMRING_VIEW_NONE;
}

/* A view change of the follower discards its evidence, so that of the base ring counts too. */
static bool are_apart(const struct coordinator *c, const struct mesh *m, u16 outside, u16 inside)
{
	u16 i = roster_index(c->base, c->known[inside].node);

	if (mesh_is_failing(m, outside, inside))
		return true;

	return i < c->base->count && report_misses(report_of(c->base, i), c->known[outside].node);
}

bool sides_is_opposite(const struct coordinator *c, const struct mesh *m, u16 i)
{
	u16 o;

	if (!c->base || is_in_base(c, i) || !is_in_base(c, c->self))
		return false;

	for (o = 0; o < c->count; o++)
		if (is_in_base(c, o) && detector_is_reachable(c, o) && are_apart(c, m, i, o))
			return true;
	return false;
}

static bool is_heard_by_participant(const struct coordinator *c, const struct plan *p, u32 node)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (p->role[i] && !report_lacks(report_of(c, i), node))
			return true;
	return false;
}

/* Would @p exclude the host at index @i only for a failed path, although the base ring has it? */
static bool is_disputed(const struct coordinator *c, const struct plan *p, u16 i)
{
	const struct known_host *k = &c->known[i];

	if (p->role[i] || k->r.leaves || !is_in_base(c, i) || !votes_has(&c->votes, k->node))
		return false;
	if (k->missing_since)
		return is_heard_by_participant(c, p, k->node);

	return k->r.write_ms <= p->write_limit && !host_is_impaired(c, i);
}

static bool is_base_running(const struct coordinator *c)
{
	const struct report *r = report_of(c->base, c->base->self);

	return r->closed && r->phase == DMRING_PHASE_RUN &&
	       report_same_view(&r->view, &c->base->plan.base);
}

/* The timeouts of the base ring stand still while it waits for a disk, so this one does too. */
static u64 time_for_disks(const struct coordinator *c)
{
	return max(c->base->disk.awaited_at, c->needed_at) - c->needed_at;
}

u64 sides_wait(const struct coordinator *c, const struct plan *p)
{
	u16 i;

	for (i = 0; i < c->count && c->base && p->action == PLAN_CHANGE; i++) {
		if (!is_disputed(c, p, i))
			continue;
		if (!is_base_running(c))
			return 2 * detector_reply_timeout(c) + time_for_disks(c);

		/* The base ring may be about to notice the failure. */
		if (c->known[i].missing_since)
			return c->cfg.dead;
	}
	return 0;
}
