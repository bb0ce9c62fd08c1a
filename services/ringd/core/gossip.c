// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Scheduling of this host's reports
 *
 * Sending every change to every host at once would flood a large ring just when it must agree.
 * Only the leader gets changes at once. The other hosts get them at most once per round.
 */
#include "internal.h"

#define SEARCH_INTERVAL_MAX	(30000 * DMRING_NS_PER_MS)

static void send_report(struct coordinator *c, struct known_host *k, bool want_reply)
{
	c->ops->report(c->host, k->node, report_of(c, c->self), want_reply);
	k->sent_at = c->now;
	k->outdated = false;
}

void gossip_changed(struct coordinator *c)
{
	u16 i;

	c->changed_at = c->now;
	for (i = 0; i < c->count; i++)
		c->known[i].outdated = true;
}

void gossip_reply(struct coordinator *c, u32 node)
{
	struct known_host *k;

	for (k = c->known; k < c->known + c->count && c->poll_ok; k++)
		if (k->node == node)
			send_report(c, k, false);
}

/*
 * Each datagram to a dead host causes address resolution broadcasts on the local network. A host
 * that returns sends first, so only the leader needs to probe it often.
 */
static u64 search_interval(const struct coordinator *c, const struct known_host *k)
{
	if (c->plan.leader == c->self || k->sent_at < c->healed_at)
		return 0;
	return min(c->round * c->count, SEARCH_INTERVAL_MAX);
}

/* The time between two reports to the host at index @i */
static u64 interval(const struct coordinator *c, u16 i)
{
	const struct known_host *k = &c->known[i];
	u64 base = detector_interval(c, i);

	if (k->missing_since)
		return max(base, search_interval(c, k));
	if (!k->outdated)
		return rest_is_agreed(c, k) ? max(base, rest_interval(c)) : base;
	if (c->votes.k.phase == DMRING_PHASE_RUN || !c->votes.leader)
		return i == c->plan.leader ? 0 : min(base, c->round);
	if (k->node == c->votes.leader)
		return 0;

	/* Only the leader needs the steps. A slow write must keep the others from leading. */
	return report_of(c, c->self)->is_writing ? min(base, c->round) : base;
}

/* A host that sees no fault reports too rarely, unless it is asked to reply. */
static bool needs_reply(const struct coordinator *c, u16 i)
{
	if (rest_needs_report(&c->known[i]))
		return true;

	return c->degraded_at && (detector_state(c, i) != HOST_REACHABLE ||
				  c->known[i].heard_at + detector_interval(c, i) / 2 <= c->now);
}

u64 gossip_run(struct coordinator *c)
{
	u64 next = c->now + detector_interval(c, c->self), wait;
	u16 i;

	for (i = 0; i < c->count; i++) {
		struct known_host *k = &c->known[i];

		if (i == c->self)
			continue;
		wait = interval(c, i);
		/* Send slightly early, so that one wake-up covers many hosts. */
		if (!k->sent_at || c->now >= k->sent_at + wait - wait / 4) {
			send_report(c, k, needs_reply(c, i));
			wait = interval(c, i);
		}
		next = min(next, k->sent_at + wait);
	}
	return next;
}
