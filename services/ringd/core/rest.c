// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Followers that rest
 *
 * A healthy ring repeats its report only to show that its ringd runs. One ringd runs the base ring
 * and all followers, so a report on the base ring shows that too. A follower in which nothing has
 * changed for a while therefore reports and polls its kernel rarely. Any change ends the rest.
 */
#include "internal.h"

#define REST_FACTOR	10	/* idle intervals from one report or poll to the next */
#define REST_REPORTS	5	/* repetitions of a change; reports that the base ring replaces */

static bool is_resting(const struct coordinator *c)
{
	return c->may_rest && !c->degraded_at && c->plan.action == PLAN_NONE &&
	       c->now >= c->changed_at + REST_REPORTS * detector_idle_interval(c);
}

u64 rest_interval(const struct coordinator *c)
{
	return is_resting(c) ? REST_FACTOR * detector_idle_interval(c) : 0;
}

bool rest_is_agreed(const struct coordinator *c, const struct known_host *k)
{
	return k->r.may_rest && k->reported_at && !k->missing_since &&
	       report_same_view(&k->r.view, &c->votes.disk.view) && votes_has(&c->votes, k->node);
}

bool rest_needs_report(const struct known_host *k)
{
	return k->r.may_rest && (k->missing_since || !k->reported_at);
}

void rest_hear_base(struct coordinator *c)
{
	u64 limit = REST_REPORTS * REST_FACTOR * detector_idle_interval(c);
	struct known_host *k;
	u16 i;

	if (!c->base || c->degraded_at)
		return;

	for (k = c->known; k < c->known + c->count; k++) {
		if (!rest_is_agreed(c, k) || c->now > k->reported_at + limit)
			continue;

		i = roster_index(c->base, k->node);
		if (i < c->base->count)
			k->heard_at = max(k->heard_at, min(c->base->known[i].heard_at, c->now));
	}
}
