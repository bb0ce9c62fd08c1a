// SPDX-License-Identifier: GPL-2.0-only
/* Proxy election rules: choosing the winner and ending a term. */
#include "election.h"

#define POLL_INTERVAL	(DMRING_BALLOT_LOOK_MS * DMRING_NS_PER_MS)

/* Returns @from + @span, or DMRING_NEVER if that would overflow. */
static u64 add_sat(u64 from, u64 span)
{
	return span > DMRING_NEVER - from ? DMRING_NEVER : from + span;
}

const struct dmring_ballot *dmring_votes_winner(const struct dmring_votes *c)
{
	if (c->best[DMRING_RUNNING].willing)
		return &c->best[DMRING_RUNNING];
	return c->best[DMRING_STOPPED].willing ? &c->best[DMRING_STOPPED] : NULL;
}

/* The proxy may be re-elected if it did not cause the election. */
bool dmring_term_renewable(u8 why)
{
	return why == DMRING_TERM_ROTATED || why == DMRING_TERM_ELECTED;
}

/* A proxy that has stopped, resigned or served its time stays until a running candidate exists. */
bool dmring_term_ends(u8 why, const struct dmring_votes *c)
{
	switch (why) {
	case DMRING_TERM_STOPPED:
	case DMRING_TERM_ROTATED:
	case DMRING_TERM_RESIGNED:
		return c->best[DMRING_RUNNING].willing;
	default:
		return true;
	}
}

u8 dmring_term_check(const struct dmring_term_state *o, u64 now, u64 *next)
{
	u64 rotate = add_sat(o->since, o->rotate);
	u64 stop = o->stopped == DMRING_NEVER ? DMRING_NEVER : add_sat(o->stopped, o->timeout);

	*next = now + POLL_INTERVAL;
	if (!o->occupied)
		return DMRING_TERM_VACANT;
	if (!o->willing)
		return DMRING_TERM_UNWILLING;
	if (now >= stop)
		return DMRING_TERM_STOPPED;
	if (now >= rotate)
		return DMRING_TERM_ROTATED;
	*next = min(*next, add_sat(now, max_t(u64, o->timeout / 4, DMRING_NS_PER_MS)));
	*next = min(min(*next, stop), rotate);
	return 0;
}
