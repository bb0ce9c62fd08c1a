// SPDX-License-Identifier: GPL-2.0-only
/*
 * Counting the calls of local members; see stats.h.
 *
 * Locking: ring->lock. A report is copied out of the input space once, then checked.
 */
#include <linux/ktime.h>
#include <linux/math64.h>

#include "queue.h"
#include "requests.h"

#define DROPS_PERIOD_SHIFT	38	/* a period of 275 s */

u64 dmring_drops_recent(struct dmring_drops *drops)
{
	u64 period = ktime_get_ns() >> DROPS_PERIOD_SHIFT;

	if (period != drops->period) {
		drops->count[1] = period == drops->period + 1 ? drops->count[0] : 0;
		drops->count[0] = 0;
		drops->period = period;
	}
	return drops->count[0] + drops->count[1];
}

void dmring_drops_add(struct dmring_drops *drops)
{
	dmring_drops_recent(drops);
	drops->count[0]++;
	drops->total++;
}

static enum dmring_outcome outcome_of(u32 error, u32 flags)
{
	if (!(flags & DMRING_REPLY_RING))
		return error && error != DMRING_EAPPLICATION ? DMRING_HANDLER_ERROR :
							       DMRING_SUCCEEDED;
	if (error == ETIMEDOUT)
		return DMRING_TIMED_OUT;
	if (error == ECANCELED)
		return DMRING_CANCELLED;
	if (flags & DMRING_REPLY_UNKNOWN)
		return DMRING_UNKNOWN;
	return error == ESRCH ? DMRING_NO_SERVER : DMRING_REJECTED;
}

static u32 bucket_of(u64 ns)
{
	u64 units = div_u64(ns, DMRING_LATENCY_FIRST_US * NSEC_PER_USEC);

	return min_t(u32, fls64(units), DMRING_LATENCY_BUCKETS - 1);
}

/* The gap makes the kept times show how often a service is tried, even if it is tried in bursts. */
static void note_failure(struct dmring_call_counts *counts, u32 n, u64 now)
{
	u64 *at = counts->failed_at;

	counts->recent_failures[0] += n;
	if (now < at[0] + DMRING_FAILURE_GAP_MS * NSEC_PER_MSEC)
		return;

	memmove(at + 1, at, (DMRING_FAILURES_KEPT - 1) * sizeof(*at));
	at[0] = now;
}

static __always_inline void count_recent(struct dmring_call_counts *counts, bool has_failed, u32 n,
					 u64 now)
{
	dmring_stats_age(counts, now);
	counts->recent_calls[0] += n;
	if (has_failed)
		note_failure(counts, n, now);
	else
		counts->succeeded_at = now;
}

/* Count @n calls that have ended at @now. @latency (ns) matters only if a server has answered. */
static __always_inline void count(struct dmring_call_counts *counts, enum dmring_outcome outcome,
				  u32 n, u64 latency, u64 now)
{
	count_recent(counts, outcome != DMRING_SUCCEEDED, n, now);
	counts->ended[outcome] += n;

	if (outcome == DMRING_SUCCEEDED || outcome == DMRING_HANDLER_ERROR) {
		counts->latency[bucket_of(latency)] += n;
		counts->latency_sum += latency * n;
	}
}

/*
 * Calls that the kernel ends
 */

static bool is_left_to_client(u32 request_flags, u32 error)
{
	if (request_flags & DMRING_REQUEST_SELF && error == ESRCH)
		return true;
	return request_flags & DMRING_REQUEST_REPORTED && DMRING_SENDER_REPORTS(error);
}

static void count_taking(struct dmring_ring *ring, enum dmring_outcome outcome)
{
	count(ring->rpc->stats.taking, outcome, 1, 0, ring->rpc->stats.taking_at);
}

void dmring_stats_refused(struct dmring_member *m, u32 request_flags, u32 error)
{
	lockdep_assert_held(&m->ring->lock);
	if (!m->attached)
		count_taking(m->ring, DMRING_CANCELLED);
	else if (!is_left_to_client(request_flags, error))
		count_taking(m->ring, outcome_of(error, DMRING_REPLY_RING));
}

/* Nothing further is counted for @c. */
static void release(struct dmring_call *c)
{
	c->counts->pending--;
	c->counts = NULL;
}

static noinline void end_slowly(struct dmring_ring *ring, struct dmring_call *c, u32 error,
				u32 flags)
{
	u64 now;

	if (!c->counts || flags & DMRING_REPLY_MORE)
		return;

	now = dmring_rpc_batch_time(ring);
	if (!(flags & DMRING_REPLY_RING) || !is_left_to_client(c->flags, error))
		count(c->counts, outcome_of(error, flags), 1, now - c->begun_at, now);
	release(c);
}

void dmring_stats_ended(struct dmring_ring *ring, struct dmring_call *c, u32 error, u32 flags)
{
	u64 now = ring->rpc->stats.taking_at;
	struct dmring_call_counts *counts = c->counts;

	/* Most concurrent calls succeed in a batch that has read the clock, within the period. */
	if (error || flags & (DMRING_REPLY_RING | DMRING_REPLY_MORE) || !counts ||
	    !ring->pump.is_running || now >= counts->period_end) {
		end_slowly(ring, c, error, flags);
		return;
	}

	release(c);
	count(counts, DMRING_SUCCEEDED, 1, now - c->begun_at, now);
}

static u64 *job_counter(struct dmring_call_counts *counts, u32 error, u32 flags)
{
	if (!(flags & DMRING_REPLY_RING))
		return error ? &counts->jobs_failed : &counts->jobs_done;
	return flags & DMRING_REPLY_UNKNOWN ? &counts->jobs_unknown : &counts->dropped;
}

void dmring_stats_job_ended(struct dmring_ring *ring, struct dmring_call *c, u32 error, u32 flags)
{
	struct dmring_call_counts *counts = c->counts;

	c->counts = NULL;
	counts->jobs_waiting--;
	if (flags & DMRING_REPLY_RING && c->flags & DMRING_REQUEST_OPTIONAL)
		return;

	++*job_counter(counts, error, flags);
	if (flags & DMRING_REPLY_RING && flags & DMRING_REPLY_UNKNOWN)
		dmring_drops_add(&counts->lost_jobs);

	/* A purge says nothing about the service's health. */
	if (c->stored->is_cancelled)
		return;

	count_recent(counts, error, 1, dmring_rpc_batch_time(ring));
}

/* A job is counted when it ends, whatever its sender does. */
static bool counts_as_call(const struct dmring_call *c)
{
	return c->counts && !(c->flags & DMRING_CALL_JOB);
}

void dmring_stats_left(struct dmring_member *m)
{
	struct dmring_call *c = m->rpc.party.calls[DMRING_CALL_CLIENT].head;

	lockdep_assert_held(&m->ring->lock);
	for (; c; c = c->next[DMRING_CALL_CLIENT]) {
		if (!counts_as_call(c))
			continue;

		count(c->counts, DMRING_CANCELLED, 1, 0, m->left_at);
		release(c);
	}
}

void dmring_stats_dropped(struct dmring_ring *ring, const char *name)
{
	struct dmring_call_stats *s = name ? dmring_stats_find(ring, name) : NULL;

	s = s ?: &ring->rpc->stats.other;
	s->counts.dropped++;
	dmring_stats_age(&s->counts, ktime_get_ns());
}

/*
 * Calls that their client ends
 */

/* Release the call @cookie of @m. Returns false if it has ended already. */
static bool take_over(struct dmring_member *m, u64 cookie)
{
	struct dmring_call *c = m->rpc.party.calls[DMRING_CALL_CLIENT].head;

	for (; c; c = c->next[DMRING_CALL_CLIENT]) {
		m->ring->pump.cost += DMRING_SCAN_COST;
		if (c->cookie == cookie && counts_as_call(c)) {
			release(c);
			return true;
		}
	}
	return false;
}

int dmring_stats_report(struct dmring_member *m, const struct dmring_in_request *req,
			struct dmring_source *body, u32 len)
{
	struct dmring_stats_table *t = &m->ring->rpc->stats;
	struct dmring_in_report report;

	lockdep_assert_held(&m->ring->lock);
	if (len != sizeof(report))
		return -EINVAL;

	dmring_source_take(body, &report, sizeof(report));
	if (report.flags & ~(DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN))
		return -EINVAL;
	if (req->cookie && !take_over(m, req->cookie))
		return 0;

	if (req->flags & DMRING_REQUEST_ONE_WAY) {
		t->taking->one_way += report.count;
		*(report.error ? &t->taking->dropped : &t->taking->jobs_done) += report.count;
		dmring_stats_age(t->taking, t->taking_at);
		return 0;
	}

	count(t->taking, outcome_of(report.error, report.flags), report.count, report.latency,
	      t->taking_at);
	return 0;
}
