// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The choice between the sides of a partial partition
 *
 * If the path between two zones fails, either can form a view with the hosts that reach both, the
 * bridges. One quorum lease has room for only one attempt, so the choice is made once:
 *
 *  - A bridge leads. Leaders in both zones would compete for the bridges' promises.
 *  - A host is of use only in all of its rings. So a follower takes the side of its base ring as
 *    soon as that ring's attempt waits for the disks, and both write at the same time.
 *
 * A follower that has still ended up on the other side changes over. The quorum of each ring stays
 * its own.
 */
#include "internal.h"

static bool is_planned(const struct coordinator *base, u32 node)
{
	u16 i = roster_index(base, node);

	return i < base->count && role_is_member(base->plan.role[i]);
}

/* The host whose attempt @c has agreed to, even if the promise is not durable yet; or 0 */
static u32 current_leader(const struct coordinator *c)
{
	const struct votes *v = &c->votes;

	if (votes_wait(v) && v->change.promise.leader)
		return v->change.promise.leader;

	return v->k.phase == DMRING_PHASE_RUN ? 0 : v->leader;
}

/* An attempt can fail, and the next one take the other side. That risk pays only with writes. */
static bool is_attempt_writing(const struct coordinator *base)
{
	u16 i;

	if (base->plan.action != PLAN_CHANGE || !is_planned(base, current_leader(base)))
		return false;

	for (i = 0; i < base->count; i++)
		if (role_is_member(base->plan.role[i]) && report_of(base, i)->is_writing)
			return true;
	return false;
}

/* Is the host at index @i in the view to which the base ring is changing, else in its last? */
static bool is_in_base(const struct coordinator *c, u16 i)
{
	const struct coordinator *base = c->base;

	if (is_attempt_writing(base))
		return is_planned(base, c->known[i].node);

	return dmring_view_index(&base->plan.base, c->known[i].node) != DMRING_VIEW_NONE;
}

/* A view change of the follower discards its evidence, so that of the base ring counts too. */
static bool are_apart(const struct coordinator *c, const struct mesh *m, u16 outside, u16 inside)
{
	u16 i = roster_index(c->base, c->known[inside].node);

	if (mesh_is_failing(m, outside, inside))
		return true;

	return i < c->base->count && report_lacks(report_of(c->base, i), c->known[outside].node);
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

static u64 wait_for_base(const struct coordinator *c, const struct plan *p)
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

static bool is_reached_by_participant(const struct coordinator *c, const struct plan *p, u32 node)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (p->role[i] == ROLE_STAYS && probe_reported(report_of(c, i), node) == PROBE_OK)
			return true;
	return false;
}

/* This host still leads in the end, because the bridge may see no fault. */
static u64 wait_for_bridge(const struct coordinator *c, const struct plan *p)
{
	const struct known_host *k;

	/* This host is already making the choice. */
	if (c->base && c->base->step != REQ_NONE)
		return 0;

	for (k = c->known; k < c->known + c->count; k++)
		if (k->missing_since && votes_has(&c->votes, k->node) &&
		    is_reached_by_participant(c, p, k->node))
			return detector_reply_timeout(c);
	return 0;
}

u64 sides_wait(const struct coordinator *c, const struct plan *p)
{
	return wait_for_base(c, p) + wait_for_bridge(c, p);
}
