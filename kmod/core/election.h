/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Proxy election rules: which member of a group becomes its proxy, and when the proxy's term ends.
 * The kernel side collects the ballots and provides the clock.
 *
 *	           a member attaches as a candidate, or becomes one
 *	VACANT ------------------------------------------> OCCUPIED
 *	   ^                                                 |   |
 *	   |  left or unwilling, and no other candidate      |   | left, resigned, rotated,
 *	   '-------------------------------------------------'   | elected, stopped, unwilling:
 *	                                                         v the best other ballot wins
 *	                                                     OCCUPIED, next term
 *
 * All functions are pure. Times are nanoseconds of any monotonic clock. The per-ballot code is
 * inline, because a thousand ballots may be counted while the ring waits.
 */
#ifndef _DMRING_CORE_ELECTION_H
#define _DMRING_CORE_ELECTION_H

#include "types.h"

/* State of a member's process */
enum dmring_run_state {
	DMRING_RUNNING,
	DMRING_STOPPED,		/* stopped by a signal or a debugger, or frozen */
	DMRING_EXITING,		/* all its file descriptors are about to be closed */
};

/**
 * struct dmring_ballot - a member's candidacy
 * @willing: the member may be elected
 * @weight: priority; the highest wins
 * @served: total time as proxy (ns); the lowest wins, which spreads the overhead
 * @since: when the member attached, in any order-preserving unit
 * @id: member ID in the group
 */
struct dmring_ballot {
	bool willing;
	u16 weight;
	u64 served;
	u64 since;
	u32 id;
};

/* Decode a ballot word. An invalid word returns false and makes the member unwilling. */
static inline bool dmring_ballot_read(u64 word, struct dmring_ballot *b)
{
	u64 weight = word & DMRING_BALLOT_WEIGHT;
	bool valid = !(word & ~(DMRING_BALLOT_WEIGHT | DMRING_BALLOT_WILLING)) &&
		     weight <= DMRING_WEIGHT_MAX;

	b->weight = valid ? weight : 0;
	b->willing = valid && word & DMRING_BALLOT_WILLING;
	return valid;
}

/* Does @a beat @b (which may be NULL)? This is a strict order over distinct IDs. */
static inline bool dmring_ballot_beats(const struct dmring_ballot *a,
				       const struct dmring_ballot *b)
{
	if (!a->willing)
		return false;
	if (!b || !b->willing)
		return true;
	if (a->weight != b->weight)
		return a->weight > b->weight;
	if (a->served != b->served)
		return a->served < b->served;
	if (a->since != b->since)
		return a->since < b->since;
	return a->id < b->id;
}

/*
 * A fast filter for large groups, which needs no decoded ballot. Returns false if a member with
 * this ballot @word, @served and @since cannot beat @top, which must be willing. If it returns
 * true, dmring_ballot_beats() must decide.
 */
static inline bool dmring_ballot_may_beat(u64 word, u64 served, u64 since,
					  const struct dmring_ballot *top)
{
	/* As numbers, valid ballot words sort by weight, and all willing ones above all others. */
	u64 best = top->weight | DMRING_BALLOT_WILLING;

	if (word != best)
		return word > best;
	if (served != top->served)
		return served < top->served;
	return since <= top->since;
}

/**
 * struct dmring_votes - the best candidates of an election so far
 * @best: the best running and the best stopped candidate; unwilling until one is found
 *
 * Ballots may be added in any order. Inspecting a process is expensive, so first call
 * dmring_ballot_may_beat(), then dmring_votes_wants().
 */
struct dmring_votes {
	struct dmring_ballot best[2];
};

/* Returns true if @b could still win. Only then must the state of its process be inspected. */
static inline bool dmring_votes_wants(const struct dmring_votes *c, const struct dmring_ballot *b)
{
	return dmring_ballot_beats(b, &c->best[DMRING_RUNNING]);
}

static inline void dmring_votes_add(struct dmring_votes *c, const struct dmring_ballot *b,
				    enum dmring_run_state state)
{
	if (state != DMRING_EXITING && dmring_ballot_beats(b, &c->best[state]))
		c->best[state] = *b;
}

/* Returns the winner, or NULL. A stopped candidate wins only if no running one exists. */
const struct dmring_ballot *dmring_votes_winner(const struct dmring_votes *c);

/* Is the current proxy a candidate in an election held for reason @why (DMRING_TERM_*)? */
bool dmring_term_renewable(u8 why);

/*
 * Does the proxy lose its role for reason @why? The role then passes to the winner of @c, or
 * becomes vacant.
 */
bool dmring_term_ends(u8 why, const struct dmring_votes *c);

#define DMRING_NEVER	(~0ULL)

/**
 * struct dmring_term_state - the current term of the proxy
 * @occupied: the group has a proxy
 * @willing: the proxy is still willing
 * @since: when this term began
 * @stopped: when the proxy was first seen stopped, DMRING_NEVER if it is running
 * @timeout: how long the proxy may stay stopped
 * @rotate: length of a term, DMRING_NEVER for unlimited
 */
struct dmring_term_state {
	bool occupied;
	bool willing;
	u64 since;
	u64 stopped;
	u64 timeout;
	u64 rotate;
};

/*
 * Returns the reason for an election now (DMRING_TERM_*), or 0. On 0, *@next is the time of the
 * next check. It is early enough to detect a stop of @timeout within a quarter of that time, and an
 * unannounced ballot change within DMRING_BALLOT_LOOK_MS.
 */
u8 dmring_term_check(const struct dmring_term_state *o, u64 now, u64 *next);

#endif /* _DMRING_CORE_ELECTION_H */
