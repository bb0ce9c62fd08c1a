/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: the handle. Documentation/internals/table-protocol.rst describes the protocol.
 *
 * Layers; calls only go to lower numbers. Names that these files share start with dmt_.
 *
 *   0 tree      entries and persistent trees       netlink     a ring's order and node ID
 *   1 wire      the message format                 conf        tables that have keepers
 *   2 state     the replicated state machine       membership  attachment to the ring
 *   3 store     snapshots for readers              transfer    state transfer
 *   4 wait      blocking calls
 *   5 watch     publishing and watch callbacks
 *   6 join      joining and bootstrapping          departures  detection of unreported departures
 *   7 replica   handling of messages and events
 *   8 thread    the event loop                     txn         transactions
 *   9 table     open, close, reads
 *
 * Lock order: watch_lock, then lock. link.lock is taken with neither.
 */
#ifndef LIBDMRING_TABLE_TABLE_H
#define LIBDMRING_TABLE_TABLE_H

#include <errno.h>

#include "../clock.h"
#include "transfer.h"
#include "store.h"

#define DMT_WHY_SIZE	256
#define DMT_BELLS	32	/* of more than 1,024 waiting commits, some wake in vain */
#define DMT_BATCH	64	/* messages between two looks at what is due */

enum dmt_phase {
	DMT_SEEKING,	/* has no copy, and none has begun to arrive */
	DMT_COPYING,
	DMT_REPLAYING,	/* applies what was delivered during the copy */
	DMT_LIVE,
	DMT_ENDED,
};

/**
 * struct dmt_attempt - one request for a copy; begins as zeros
 * @round: of its JOIN, 0 until that is sent
 * @placed: the JOIN has been delivered: the copy is of that place in the order
 * @deadline: for the next piece (ns)
 * @backlog: what was delivered since the JOIN
 * @replayed: bytes of @backlog that are applied
 */
struct dmt_attempt {
	__u64 round;
	bool placed;
	__u64 deadline;
	struct dmt_intake intake;
	struct dmt_buf backlog;
	size_t replayed;
};

/**
 * struct dmt_round - the election of a founder that the latest JOIN has opened
 * @id: 0 once a copy, a founder or a view has closed it
 * @bids: array of struct dmt_msg
 * @bid_flags: with which this member has bid, if @has_bid
 * @claimed: it has sent FOUND
 */
struct dmt_round {
	__u64 id;
	struct dmt_buf bids;
	__u32 bid_flags;
	bool has_bid;
	bool claimed;
};

struct dmt_outcome {
	__u64 number;
	__s64 result;
};

/**
 * struct dmt_batch - transactions that were delivered together, and are published together
 * @open: there are some; the table's thread then holds watch_lock
 * @count: of @outcome, which are those of this handle's commits
 */
struct dmt_batch {
	bool open;
	unsigned int count;
	struct dmt_outcome outcome[DMT_BATCH];
};

/**
 * struct dmt_replica - what belongs to the table's thread; times are in ns
 * @session: new each time the replica becomes stale
 * @abandoned: the last live session, until GONE is sent for it
 * @fallback: the best state that it has while it is not live
 * @attempts: that have failed in this session
 * @seeking_since: when the first JOIN was delivered in this session and view, or 0
 * @announced: the member's status shows @session, and whether it is live
 * @ready_due: READY is to be sent
 * @audit_at: time of the next audit
 * @probes: of the audit that are on their way
 * @unheeded: transactions in a row that no watch or commit of this handle has waited for
 * @scratch: the message in hand
 */
struct dmt_replica {
	enum dmt_phase phase;
	__u64 session;
	__u64 abandoned;
	struct dmt_state state;
	struct dmt_image fallback;
	struct dmt_attempt attempt;
	__u32 attempts;
	struct dmt_round round;
	__u64 seeking_since;
	struct dmt_donor donor;
	bool announced;
	bool ready_due;
	__u64 audit_at;
	unsigned int probes;
	struct dmt_batch batch;
	unsigned int unheeded;
	struct dmt_buf scratch;
};

/**
 * struct dmring_table - a handle
 * @generation: of forks; invariant, like all down to @thread
 * @flags: DMRING_TABLE_*
 * @keeps: it was opened with a struct dmring_table_kept, whose wait_ms is @patience_ms
 * @close_by: when the thread has to end (ns), 0 while the handle is open; atomic
 * @bell: futex words on which commits wait; atomic, and written by the table's thread alone
 * @lock: protects all down to @why
 * @changed: broadcast when @info or @error changes
 * @info: as dmring_table_stat() shows it
 * @ring_generation: of the ring, when the session's JOIN was sent
 * @commits: struct dmt_commit that wait for their outcome
 * @last_commit: number of the latest
 * @flush_due: the table's thread will call dmt_flush_commits() before it sleeps
 * @error: why the replica has ended, or 0; also read without the lock, with acquire
 * @why: it is not live; invariant once @error is set
 * @watch_lock: protects @watches and @last_watch, and is held while anything is published
 */
struct dmring_table {
	struct dmt_store store;
	__u64 generation;
	__u32 flags;
	bool keeps;
	int patience_ms;
	pthread_t thread;
	__u64 close_by;
	__u32 bell[DMT_BELLS];
	struct dmt_link link;

	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct dmring_table_info info;
	__u32 ring_generation;
	struct cds_list_head commits;
	__u64 last_commit;
	bool flush_due;
	int error;
	char why[DMT_WHY_SIZE];

	pthread_mutex_t watch_lock;
	struct cds_list_head watches;
	int last_watch;

	struct dmt_replica replica;
};

/* Point in time (ns), 0 for never */
static inline __u64 dmt_deadline(int ms)
{
	return ms < 0 ? 0 : now_ns() + ms * 1000000ULL;
}

/* A call begins: 0, or -errno and a sentence */
static inline int dmt_usable(const struct dmring_table *t)
{
	dmring_why_clear();
	if (!t)
		return dmring_fail(-EINVAL, "invalid argument: the handle is NULL");
	if (dmring_forked(t->generation))
		return dmring_fail(-ENOTCONN,
				   "the handle belongs to the parent process; open the table again after fork()");
	return 0;
}

static inline int dmt_check_prefix(size_t len)
{
	if (len > DMRING_TABLE_KEY_MAX)
		return dmring_fail(-ENAMETOOLONG, "the key is too long (at most %d bytes, not %zu)",
				   DMRING_TABLE_KEY_MAX, len);
	return 0;
}

static inline int dmt_check_key(size_t len)
{
	return len ? dmt_check_prefix(len) : dmring_fail(-EINVAL, "the key is empty");
}

/* wait.c, for callers: results as in dmring_table.h. Why there is nothing to read */
int dmt_unreadable(struct dmring_table *t);
/* As dmring_table_wait(); also sets *@session */
int64_t dmt_wait_live(struct dmring_table *t, __u64 version, __u64 deadline, __u64 *session);
/* Send the transaction @msg and wait for its outcome; -ESTALE @session was over before that */
int64_t dmt_submit(struct dmring_table *t, struct dmt_buf *msg, __u64 session, __u64 deadline);
/* For the table's thread: send the commits that have gathered */
void dmt_flush_commits(struct dmring_table *t);
/* And pass on the outcomes of commits, the replica's state, and a reason */
void dmt_tell_outcomes(struct dmring_table *t, const struct dmt_batch *batch);
void dmt_tell_live(struct dmring_table *t);
void dmt_tell_stale(struct dmring_table *t, int error);
void dmt_tell_joining(struct dmring_table *t);
void dmt_tell_skipped(struct dmring_table *t);
void dmt_tell_why(struct dmring_table *t, const char *fmt, ...)
	__attribute((format(printf, 2, 3)));

/* watch.c: dmt_usable(), and not in a callback */
int dmt_may_wait(const struct dmring_table *t);
/* Before a transaction is applied. Returns whether there are watches, which need each by itself */
bool dmt_batch_open(struct dmring_table *t);
/* Show the replica's state to readers, waiters and watches, which ends a batch. -ENOMEM */
int dmt_publish(struct dmring_table *t);
/* Likewise that it is stale, or with an @error that it has ended */
void dmt_unpublish(struct dmring_table *t, int error);
void dmt_watches_free(struct dmring_table *t);

/* join.c */
struct dmt_join dmt_introduce(const struct dmring_table *t);
void dmt_attempt_clear(struct dmt_attempt *a);
/* The JOIN or a piece has come: wait for more */
void dmt_attempt_extend(struct dmt_replica *r);
void dmt_attempt_again(struct dmt_replica *r);
/* 0 closes the round */
void dmt_round_open(struct dmt_round *round, __u64 id);
/* While seeking or copying: send what is due. -ESRCH there is no table; errors of the link */
int dmt_join_step(struct dmring_table *t);

/* departures.c: while live, at least once a second; errors of the link */
int dmt_audit(struct dmring_table *t);
void dmt_audit_probed(struct dmt_replica *r, const struct dmt_msg *probe);

/* replica.c: begin a new session; or, with an @error, none any more */
void dmt_replica_reset(struct dmring_table *t, int error, const char *why);
/* @type: DMRING_REC_*. dmt_replica_flush() is due after DMT_BATCH of them, and before all else. */
void dmt_replica_deliver(struct dmring_table *t, unsigned int type, struct dmt_bytes bytes);
void dmt_replica_flush(struct dmring_table *t);
/* Apply up to @count records of the backlog */
void dmt_replica_replay(struct dmring_table *t, unsigned int count);

/* thread.c */
int dmt_thread_start(struct dmring_table *t);
void dmt_thread_stop(struct dmring_table *t);

#endif /* LIBDMRING_TABLE_TABLE_H */
