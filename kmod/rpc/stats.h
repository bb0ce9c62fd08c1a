/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The statistics of the calls that this host's members make, by service name.
 *
 * A call counts once, when its client gets the result. A client with DMRING_REQUEST_REPORTED may
 * send a failed request again, or serve it itself. It reports how such a call has ended.
 *
 * Locking: ring->lock.
 */
#ifndef _DMRING_RPC_STATS_H
#define _DMRING_RPC_STATS_H

#include <linux/dmring_netlink.h>
#include <linux/siphash.h>
#include <linux/time64.h>

#include "core/rpc/offers.h"
#include "ring/member.h"

#define DMRING_STATS_BUCKETS	256U
#define DMRING_STATS_OFFERED	1024U
#define DMRING_STATS_PERIOD_NS	(3ULL * NSEC_PER_SEC)
#define DMRING_STATS_NO_TIME	U64_MAX	/* the clock was not read; later than any period */

/* In the order of their netlink attributes */
enum dmring_outcome {
	DMRING_SUCCEEDED,
	DMRING_HANDLER_ERROR,
	DMRING_NO_SERVER,
	DMRING_REJECTED,
	DMRING_UNKNOWN,
	DMRING_CANCELLED,
	DMRING_TIMED_OUT,
	DMRING_OUTCOMES
};

/* Counts one-way requests that were dropped or lost; see dmring_drops_recent() */
struct dmring_drops {
	u64 total;
	u64 period;			/* the number of the present period */
	u64 count[2];			/* in that period, and in the one before */
};

/* Count one request, or return how many were counted in the last 275 to 550 s. */
void dmring_drops_add(struct dmring_drops *drops);
u64 dmring_drops_recent(struct dmring_drops *drops);

struct dmring_call_counts {
	u64 ended[DMRING_OUTCOMES];
	u64 one_way;			/* the next five, and the requests to each server */
	u64 dropped;
	u64 jobs_done;
	u64 jobs_failed;
	u64 jobs_unknown;
	u64 jobs_waiting;		/* the jobs that point to these counts */
	struct dmring_drops lost_jobs;	/* the recent @jobs_unknown */
	u64 pending;			/* the calls that point to these counts */
	u64 period_end;			/* ns: the end of the last period that had a call */
	u64 recent_calls[2];		/* in that period, and in the one before */
	u64 recent_failures[2];
	u64 succeeded_at;		/* ns: the last success of a call or a job, or 0 */
	u64 failed_at[DMRING_FAILURES_KEPT];	/* the same for failures, the latest first */
	u64 latency_sum;		/* ns */
	u64 latency[DMRING_LATENCY_BUCKETS];
};

/* An entry of the table. It may get another name, but is freed only with the ring. */
struct dmring_call_stats {
	struct list_head node;		/* table->all */
	struct list_head class_node;	/* table->class[@was_served].entries */
	struct hlist_node hash_node;	/* table->by_name */
	char name[DMRING_NAME_SIZE];
	u64 serial;			/* rises along table->all */
	bool was_served;		/* a call has found the name on offer */
	struct dmring_call_counts counts;
};

struct dmring_stats_class {
	struct list_head entries;	/* the first is the next candidate for replacement */
	u32 count;
};

struct dmring_stats_table {
	struct list_head all;		/* oldest first */
	u64 serial;			/* of the newest entry */
	struct dmring_call_stats *dumped;	/* where a dump is likely to continue, or NULL */
	struct dmring_stats_class class[2];
	struct dmring_call_stats other;	/* for the names without an entry; first in @all */
	struct dmring_call_counts unlisted;	/* for has_foreign_names; nobody reads it */
	struct dmring_call_counts *taking;	/* of the request that is being taken */
	u64 taking_at;			/* ns: see dmring_rpc_batch_time() */
	struct hlist_head by_name[DMRING_STATS_BUCKETS];
	siphash_key_t key;		/* of the fingerprints (invariant) */
	u64 offered[DMRING_STATS_OFFERED];	/* fingerprints of names that have had a server */
};

struct dmring_service;

/*
 * stats_table.c: the names
 */

struct dmring_call_stats *dmring_stats_find(struct dmring_ring *ring, const char *name);
/* The oldest entry whose serial number is at least @serial, or NULL */
struct dmring_call_stats *dmring_stats_from(struct dmring_ring *ring, u64 serial);

/* A web client chooses @name, and must not find one that passes for a name that was offered. */
static inline u64 dmring_stats_fingerprint(const struct dmring_stats_table *t, const char *name)
{
	return siphash(name, DMRING_NAME_SIZE, &t->key);
}

/*
 * Some host offers @name. If that ends, a gateway's calls of the name are still counted. A name may
 * displace another one here. That matters only if no call has given it an entry.
 */
static inline void dmring_stats_note_offer(struct dmring_stats_table *t, const char *name)
{
	u64 hash = dmring_stats_fingerprint(t, name);

	t->offered[(u32)hash % DMRING_STATS_OFFERED] = hash;
}

/*
 * A request or report of @m for @name is being taken: set table->taking. @service is the local
 * service of that name, or NULL. Returns false if the name is invalid.
 */
bool dmring_stats_select(const struct dmring_member *m, struct dmring_service *service,
			 const char *name, u64 now);

/* The same without a lookup, for the entry @s that a local service has noted, or NULL */
static inline bool dmring_stats_reselect(struct dmring_stats_table *t, struct dmring_call_stats *s,
					 u64 now)
{
	if (!s)
		return false;

	t->taking = &s->counts;
	t->taking_at = now;
	return true;
}

/*
 * stats.c: the counts
 */

/* The request that is being taken has got the entry @c, which has a client. */
static inline void dmring_stats_begun(struct dmring_stats_table *t, struct dmring_call *c)
{
	c->counts = t->taking;
	c->counts->pending++;
	c->begun_at = t->taking_at;
}

/* The same for a job, which may have no client */
static inline void dmring_stats_job_begun(struct dmring_stats_table *t, struct dmring_call *c)
{
	c->counts = t->taking;
	c->counts->jobs_waiting++;
	c->begun_at = t->taking_at;
}

/* That request is a call, and has failed without an entry, or its client has left. */
void dmring_stats_refused(struct dmring_member *m, u32 request_flags, u32 error);
/* That record is a report with the payload @body. Returns 0 or -EINVAL. */
int dmring_stats_report(struct dmring_member *m, const struct dmring_in_request *req,
			struct dmring_source *body, u32 len);

/* The client of @c gets its result, with these DMRING_REPLY_* @flags. It counts only once. */
void dmring_stats_ended(struct dmring_ring *ring, struct dmring_call *c, u32 error, u32 flags);
/* The same for a job */
void dmring_stats_job_ended(struct dmring_ring *ring, struct dmring_call *c, u32 error, u32 flags);
/* @m has left, so it gets no further result. */
void dmring_stats_left(struct dmring_member *m);
/* A one-way request was dropped. @name may be NULL. */
void dmring_stats_dropped(struct dmring_ring *ring, const char *name);

/* Begin the period that contains @now (ns), if the last one has ended. */
static inline void dmring_stats_age(struct dmring_call_counts *counts, u64 now)
{
	bool follows = now < counts->period_end + DMRING_STATS_PERIOD_NS;

	if (likely(now < counts->period_end))
		return;

	counts->recent_calls[1] = follows ? counts->recent_calls[0] : 0;
	counts->recent_failures[1] = follows ? counts->recent_failures[0] : 0;
	counts->recent_calls[0] = 0;
	counts->recent_failures[0] = 0;
	counts->period_end = (follows ? counts->period_end : now) + DMRING_STATS_PERIOD_NS;
}

#endif /* _DMRING_RPC_STATS_H */
