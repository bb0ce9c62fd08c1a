/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: the handle. Documentation/internals/table-protocol.rst describes the protocol.
 *
 * A handle reads an arena and has a session on the ring. The arena is written by the keeper of its
 * host, or else by a private replica that the handle's thread runs.
 *
 * Layers; calls only go to lower numbers. Names that these files share start with dmt_.
 *
 *   0 base/      buffers                     rules/     voting and restoring, sans-IO
 *   1 store/     arenas, trees, compaction   ring/      messages and statuses
 *   2 state/     the state machine, and its stream of records
 *   3 keeper/    the file and its thread; sharing the arena
 *   4 replica/   joining, electing, applying, publishing
 *   5 read       snapshots for readers       wait                      blocking calls
 *   6 commit     commits in flight           watch                     watch callbacks
 *   7 session    the choice of an arena
 *   8 thread     the event loop              txn                       transactions
 *   9 table      open and close              lock, backup, keepers     built on transactions
 *
 * Lock order: watch_lock, lock, link.lock.
 */
#ifndef LIBDMRING_TABLE_TABLE_H
#define LIBDMRING_TABLE_TABLE_H

#include "replica/replica.h"

#define DMT_UNKNOWN_TEXT	"the outcome is unknown: "
#define DMT_NO_SESSION		1	/* of a stale snapshot; real ones are random */
#define DMT_COMMIT_BELLS	32	/* of more than 1,024 waiting commits, some wake in vain */

/**
 * struct dmt_session - what belongs to the table's thread; times are in ns
 * @id: new each time the handle becomes stale
 * @generation: of the ring, when the session began
 * @replica: the handle's own, or NULL
 * @client: the connection to the keeper of this host
 * @source: identifies the store or connection that the handle's arena is from; 0 for none
 * @seen: the last step in that arena whose outcome has been looked at
 * @shown: the last one that the watches have had
 * @lost_at: since when the session has had no source, or 0
 * @look_at: when to look for a keeper next
 * @shun_until: the keeper has failed to answer, and is left alone until then
 * @deferring_since: since when the replica leaves the copy to the keeper, or 0
 * @lease_end: when the host's quorum ends unless it is renewed, by CLOCK_BOOTTIME; 0 if it has none
 * @review_at: when to check next whether the session still owns a lease
 * @listen_until: every new step wakes the thread until then
 */
struct dmt_session {
	__u64 id;
	__u32 generation;
	struct dmt_replica *replica;
	struct dmt_client client;
	__u64 source;
	const struct dmt_step *seen;
	const struct dmt_step *shown;
	__u64 lost_at;
	__u64 look_at;
	__u64 shun_until;
	__u64 deferring_since;
	__u64 lease_end;
	__u64 review_at;
	__u64 listen_until;
};

/**
 * struct dmring_table - a handle
 * @readable: @arena while reads are allowed, else NULL; a reference; RCU
 * @calling: the step that a watch callback reads, or NULL; set under @watch_lock, and atomic
 * @in_opener: true, but false in a child process; invariant, like all down to @link
 * @opts: without its pointers
 * @keeps: the handle stores the table, and so always has its own replica
 * @close_by: when the thread has to end (ns), 0 while the handle is open; atomic
 * @sleeping: the bell of @arena that the thread sleeps on, plus 1; otherwise 0; atomic
 * @kicked: the thread must not sleep before it has looked at the handle again; atomic
 * @bell: futex words on which commits wait; atomic, and written by the table's thread alone
 * @lock: protects all down to @why
 * @changed: broadcast when any of them or the table's version changes
 * @arena: the last one that the handle has read, or NULL; a reference
 * @live: the session, or 0 while the handle is stale; also read without the lock
 * @connected: commits can learn their outcomes
 * @ring_generation: of the ring, when @live began
 * @copies: as in struct dmring_table_info
 * @waiters: threads that wait for the table's version to change
 * @commits: struct dmt_commit that wait for their outcome
 * @last_commit: number of the latest
 * @unsure: commits whose outcome is unknown, up to this number
 * @flush_due: the table's thread will call dmt_flush_commits() before it sleeps
 * @error: why the handle has ended, or 0
 * @why: it is not live
 * @watch_lock: protects @watches and @last_watch. @arena, @live and @error change under both locks.
 */
struct dmring_table {
	struct dmt_arena *readable;
	const struct dmt_step *calling;
	bool *in_opener;
	struct dmring_table_opts opts;
	bool keeps;
	pthread_t thread;
	struct dmt_link link;
	__u64 close_by;
	unsigned int sleeping;
	bool kicked;
	__u32 bell[DMT_COMMIT_BELLS];

	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct dmt_arena *arena;
	__u64 live;
	bool connected;
	__u32 ring_generation;
	__u64 copies;
	unsigned int waiters;
	struct cds_list_head commits;
	__u64 last_commit;
	__u64 unsure;
	bool flush_due;
	int error;
	char why[DMT_WHY_SIZE];

	pthread_mutex_t watch_lock;
	struct cds_list_head watches;
	int last_watch;

	struct dmt_session session;
};

/**
 * struct dmring_txn - belongs to the thread that uses it
 * @snap: what it reads; none in a transaction of one write
 * @session: in which that was taken
 * @msg: a head, and the conditions so far
 * @writes: struct dmt_write, by key, for tsearch(3)
 * @all_writes: a list of those, and of the ones that they have replaced
 * @error: of the first write or condition that has failed
 */
struct dmring_txn {
	struct dmring_table *table;
	struct dmt_snapshot snap;
	__u64 session;
	struct dmt_buf msg;
	void *writes;
	struct dmt_write *all_writes;
	int error;
};

/**
 * struct dmt_request - a transaction that is ready to be sent
 * @session: the only one in which it may commit; 0 for any
 * @writes: it needs the keepers
 * @leases: it takes a lease
 * @locks: array of the fence bits (unsigned int) of the locks that it takes
 */
struct dmt_request {
	struct dmt_buf *msg;
	__u64 session;
	bool writes;
	bool leases;
	struct dmt_buf locks;
};

/* A call begins: 0, or -errno and a message */
static inline int dmt_usable(const struct dmring_table *t)
{
	dmring_why_clear();
	if (!t)
		return dmring_fail(-EINVAL, "invalid argument: the handle is NULL");
	if (!*t->in_opener)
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

/* read.c: the table whose watch callback this thread is in */
extern __thread const struct dmring_table *dmt_in_callback __attribute((visibility("hidden")));
/* dmt_usable(), and not in a callback */
int dmt_may_wait(const struct dmring_table *t);
/* What this thread would read now. 0, or -errno and a message; @snap is set either way. */
int dmt_snapshot_take(struct dmring_table *t, struct dmt_snapshot *snap);
/* The same for a stale handle too; none if it has never had the table */
void dmt_snapshot_last(struct dmring_table *t, struct dmt_snapshot *snap);
/* The table's thread. @arena may be NULL. */
void dmt_set_readable(struct dmring_table *t, struct dmt_arena *arena);

/* wait.c: make the table's thread look at the handle again */
void dmt_kick(struct dmring_table *t);
/* Exponential back-off from *@ns, which begins as 0. False when the time is up. */
bool dmt_nap(long *ns, __u64 deadline);
/* Wait until commits can be sent. 0 and *@session, or -errno and a message */
int dmt_wait_connected(struct dmring_table *t, __u64 deadline, __u64 *session);
/* As dmring_table_wait() */
int64_t dmt_wait_version(struct dmring_table *t, __u64 version, __u64 deadline);
/* Why no commit can become durable, as -errno and @why; or 0 */
int dmt_describe_stall(const struct dmt_arena *arena, char why[DMT_WHY_SIZE]);

/* commit.c: results as in dmring_table_commit() */
int64_t dmt_submit(struct dmring_table *t, const struct dmt_request *req, __u64 deadline);
/* The table's thread: find the outcomes up to the head, then finish what readers can see */
void dmt_collect_outcomes(struct dmring_table *t);
void dmt_finish_commits(struct dmring_table *t);
/* Their outcomes will not be known. */
void dmt_abandon_commits(struct dmring_table *t);
/* Send the commits that have gathered */
void dmt_flush_commits(struct dmring_table *t);

/* watch.c, under watch_lock: report the steps up to the published one; and the handle's state */
void dmt_watches_follow(struct dmring_table *t);
void dmt_watches_report(struct dmring_table *t);
void dmt_watches_free(struct dmring_table *t);

/* follow.c, the table's thread. Bring watches, waiters and commits up to date with the arena */
void dmt_follow(struct dmring_table *t);
/* Go on in @arena, which has all outcomes from step @seq on. @continues: the same history */
void dmt_follow_into(struct dmring_table *t, struct dmt_arena *arena, __u64 seq, bool continues);
/* The arena is no longer written. Reads go on, and commits wait. */
void dmt_disconnect(struct dmring_table *t);
/* The session has ended; with an @error, the handle too */
void dmt_turn_stale(struct dmring_table *t, int error);
void dmt_tell_why(struct dmring_table *t, const char *why);

/* session.c, the table's thread. Begin a new session; with an @error, end the handle. */
void dmt_session_end(struct dmring_table *t, int error, const char *why);
/* Check the ring, and connect to a keeper or start a replica. Returns how long to sleep (ms). */
int dmt_session_prepare(struct dmring_table *t);
/* Take in what the keeper or the replica has done */
void dmt_session_update(struct dmring_table *t);

/* thread.c */
int dmt_thread_start(struct dmring_table *t);
void dmt_thread_stop(struct dmring_table *t);

/* txn.c: a transaction of this one operation, with the results of dmring_table_commit() */
int64_t dmt_commit_op(struct dmring_table *t, const struct dmt_op *op, int timeout_ms);

#endif /* LIBDMRING_TABLE_TABLE_H */
