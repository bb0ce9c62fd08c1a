/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Load balancing: the rules that choose the destination of a request. A destination is a local
 * server, or another host with all its servers of the service.
 *
 * The destination with the lowest rank gets the request, and a local server wins a tie. The rank is
 * the number of calls in flight for each server. A destination whose call has timed out is avoided:
 * it ranks behind all others, so it still gets requests if there is no other. After a back-off, it
 * gets one request as a probe. A result from its server ends the avoidance.
 *
 * A destination that fails at once always has the fewest calls in flight. So it is avoided too,
 * from its DMRING_AVOID_ERRORS-th consecutive failure on. Application errors are no failures.
 *
 * Times are in ns. The ring lock protects all state.
 */
#ifndef DMRING_CORE_RPC_BALANCE_H
#define DMRING_CORE_RPC_BALANCE_H

#include "../types.h"

/* A healthy local server without space. Waiting for it is better than using an avoided one. */
#define DMRING_RANK_FULL	0x40000000U
#define DMRING_RANK_AVOIDED	(DMRING_RANK_FULL + 1)	/* plus the calls for each server */
#define DMRING_RANK_NONE	(~0U)			/* there is no destination */

#define DMRING_AVOID_REJECTED	(20 * DMRING_NS_PER_MS)
#define DMRING_AVOID_FIRST	(1000 * DMRING_NS_PER_MS)
#define DMRING_AVOID_DOUBLINGS	4U
#define DMRING_AVOID_MAX	(DMRING_AVOID_FIRST << DMRING_AVOID_DOUBLINGS)

#define DMRING_AVOID_ERRORS		8U
#define DMRING_AVOID_ERROR_DOUBLINGS	10U	/* from 1 ms to 1 s */

/**
 * struct dmring_call_load - what this host knows about one destination; initially zeros
 * @calls: the calls in flight to it
 * @jobs: how many of those are one-way requests
 * @failures: 0 unless a call has timed out; otherwise 1 plus the number of probes since
 * @errors: how many of its last replies were failures
 * @avoid_until: it is avoided until this time; 0 if it has replied since
 */
struct dmring_call_load {
	u32 calls;
	u32 jobs;
	u32 failures;
	u32 errors;
	u64 avoid_until;
};

/* @now matters only if @l->avoid_until is not 0, here and in dmring_load_add(). */
static inline u32 dmring_load_rank(const struct dmring_call_load *l, u32 servers, u64 now)
{
	return l->calls / servers + (now < l->avoid_until ? DMRING_RANK_AVOIDED : 0);
}

/* Count a new call. While a probe is in flight, the destination is avoided again. */
static inline void dmring_load_add(struct dmring_call_load *l, bool is_job, u64 now)
{
	l->calls++;
	l->jobs += is_job;
	if (!l->failures || now < l->avoid_until)
		return;
	l->failures = min(l->failures, DMRING_AVOID_DOUBLINGS) + 1;
	l->avoid_until = now + DMRING_AVOID_MAX;
}

/* Only probes lengthen the back-off, because one hang makes many calls time out. */
static inline void dmring_load_timed_out(struct dmring_call_load *l, u64 now)
{
	l->failures = l->failures ?: 1;
	l->avoid_until = now + (DMRING_AVOID_FIRST << (l->failures - 1));
}

static inline void dmring_load_failed(struct dmring_call_load *l, u64 now)
{
	l->failures = 0;
	l->errors = min(l->errors + 1, DMRING_AVOID_ERRORS + DMRING_AVOID_ERROR_DOUBLINGS);

	l->avoid_until = 0;
	if (l->errors >= DMRING_AVOID_ERRORS)
		l->avoid_until = now + (DMRING_NS_PER_MS << (l->errors - DMRING_AVOID_ERRORS));
}

/*
 * The server has sent its last reply, with the errno @error or 0. A server that passes requests on,
 * such as a sidecar, says with ETIMEDOUT and ECANCELED that it has not got a result either.
 */
static inline void dmring_load_replied(struct dmring_call_load *l, u32 error, u64 now)
{
	if (!error || error == DMRING_EAPPLICATION) {
		l->failures = 0;
		l->errors = 0;
		l->avoid_until = 0;
	} else if (error == ETIMEDOUT) {
		dmring_load_timed_out(l, now);
	} else if (error != ECANCELED) {
		dmring_load_failed(l, now);
	}
}

/*
 * A host had no server that could take the call. It rejects at once, so it would always look idle.
 * A hung server ends up in this state too, when its output space is full.
 */
static inline void dmring_load_rejected(struct dmring_call_load *l, u64 now)
{
	if (l->failures)
		dmring_load_timed_out(l, now);
	else
		l->avoid_until = now + DMRING_AVOID_REJECTED;
}

#define DMRING_PERIOD_SHIFT	28	/* a period of 268 ms */
#define DMRING_CLOSED_FIRST	(100 * DMRING_NS_PER_MS)
#define DMRING_CLOSED_DOUBLINGS	4U

/**
 * struct dmring_call_window - the limit of calls to a host whose servers have call limits
 * @capacity: the sum of those limits; 0 if there is no limit
 * @period: number of the period of the last reply
 * @replies: the host's replies in that period, and in the one before
 * @closings: how often the window has closed since the last reply
 * @closed_until: the host has returned a request, and gets none until this time or its next reply
 *
 * The host gets as many calls as its servers take, and as many more as it answers in a period. A
 * queue of slow jobs thus stays with its client, from where it can go to any host. For fast jobs,
 * the window doubles with each round trip.
 */
struct dmring_call_window {
	u32 capacity;
	u32 period;
	u32 replies[2];
	u32 closings;
	u64 closed_until;
};

static inline void dmring_call_window_open(struct dmring_call_window *w)
{
	w->closings = 0;
	w->closed_until = 0;
}

/* A host returns many requests at once, so only the first of them lengthens the back-off. */
static inline void dmring_call_window_close(struct dmring_call_window *w, u64 now)
{
	memset(w->replies, 0, sizeof(w->replies));
	if (now < w->closed_until)
		return;

	w->closed_until = now + (DMRING_CLOSED_FIRST << w->closings);
	w->closings = min(w->closings + 1, DMRING_CLOSED_DOUBLINGS);
}

static inline void dmring_call_window_age(struct dmring_call_window *w, u64 now)
{
	u32 period = now >> DMRING_PERIOD_SHIFT;

	if (period == w->period)
		return;

	w->replies[1] = period == w->period + 1 ? w->replies[0] : 0;
	w->replies[0] = 0;
	w->period = period;
}

static inline void dmring_call_window_replied(struct dmring_call_window *w, u64 now)
{
	dmring_call_window_open(w);
	dmring_call_window_age(w, now);
	w->replies[0]++;
}

static inline bool dmring_call_window_is_full(struct dmring_call_window *w, u32 calls, u64 now)
{
	if (now < w->closed_until)
		return true;
	if (!w->capacity || calls < w->capacity)
		return false;

	dmring_call_window_age(w, now);
	return calls - w->capacity >= max(w->replies[0], w->replies[1]);
}

#endif /* DMRING_CORE_RPC_BALANCE_H */
