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

bool sides_is_opposite(const struct coordinator *c, const struct mesh *m, u16 i)
{
	u16 o;

	if (!c->base || is_in_base(c, i) || !is_in_base(c, c->self))
		return false;

	for (o = 0; o < c->count; o++)
		if (is_in_base(c, o) && detector_is_reachable(c, o) && mesh_is_cut(m, i, o))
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

bool sides_are_undecided(const struct coordinator *c, const struct plan *p)
{
	const struct known_host *k;
	u16 i;

	for (i = 0; i < c->count && c->base && p->action == PLAN_CHANGE; i++) {
		k = &c->known[i];
		if (!k->missing_since || k->r.leaves || !is_in_base(c, i) ||
		    !votes_has(&c->votes, k->node))
			continue;

		if (is_heard_by_participant(c, p, k->node))
			return true;
	}
	return false;
}
