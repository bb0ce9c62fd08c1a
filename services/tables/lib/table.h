/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * A table handle. Documentation/internals/table-protocol.rst describes the protocol.
 *
 * A handle reads an arena: memory that holds the table as a list of revisions. The arena is written
 * by the keeper of this host, or else by a private replica that the handle's thread runs. A handle
 * also has a session, which owns its leases. It is stale while it has none, as without a quorum.
 *
 * Layers; calls only go to lower numbers. Names that these files share start with dmt_.
 *
 *   0 base/      buffers, clocks             rules/     voting and restoring, sans-IO
 *   1 store/     arenas, trees, compaction   ring/      messages and statuses
 *   2 state/     the state machine, and its stream of records
 *   3 keeper/    the file and its thread; sharing the arena
 *   4 replica/   joining, electing, applying, publishing
 *   5 read       snapshots for readers       wait                      blocking calls
 *     purge      expired entries in conditions
 *     fresh      the local check
 *   6 commit     commits in flight           watch                     watch callbacks
 *   7 session    the choice of an arena      follow                    passing on revisions
 *     catch-up   linearizable reads        held, section, write      the rules of locks
 *     parts      large transactions
 *   8 rejoin     attaching again             settle                    a transaction's wait
 *   9 thread     the event loop              txn                       transactions
 *  10 table      open and close              lock, backup, keepers     built on transactions
 *  11 mux/       the interface for bindings, in which nothing blocks
 *
 * Lock order: watch_lock, the list of sections, lock, link.lock.
 */
#ifndef DMT_TABLE_H
#define DMT_TABLE_H

#include <urcu/hlist.h>

#include "replica/replica.h"

#define DMT_UNKNOWN_TEXT	"the outcome is unknown: "
#define DMT_SESSION_ENDED_TEXT	"the lock is lost: this handle's session has ended"
/* identifies a stale handle's transaction; real IDs are random */
#define DMT_NO_SESSION		1
/* 32 bits each; beyond 1,024 commits, some wake spuriously */
#define DMT_COMMIT_FUTEXES	32
/* the longest wait at close for copies and commits in flight */
#define DMT_LINGER_MS		5000

/**
 * struct dmt_session - the fields that only the table's thread uses; times are in ns
 * @id: the session's random ID; a new one is drawn each time the handle becomes stale
 * @generation: the ring's generation (struct dmring_quorum) when the session began
 * @replica: the handle's own replica, or NULL
 * @client: the connection to the keeper of this host
 * @source: identifies the replica or keeper connection that writes the handle's arena; 0 for none
 * @seen: the last revision in that arena that has been searched for outcomes of commits
 * @shown: the last revision that has been reported to the watches
 * @lost_at: when the session lost its source; 0 while it has one
 * @search_at: when to search the statuses for a keeper next
 * @avoid_until: the keeper has failed to answer, so do not connect to it before this time
 * @deferring_since: since when the replica has waited for this host's keeper to get a copy, or 0
 * @lease_end: when the host's quorum ends unless it is renewed, by CLOCK_BOOTTIME; 0 if it has none
 * @review_at: when to check next whether the session still owns a lease
 * @listen_until: until this time, every new revision wakes the thread
 * @is_away: the handle has lost its ring, and tries to attach again
 * @give_up_at: when it stops trying; 0 for never
 * @is_interrupted: it has lost its ring or was evicted since it last had the table; see watch.c
 * @rescues: the list of superseded tables that this handle keeps as backups
 */
struct dmt_session {
	__u64 id;
	__u32 generation;
	struct dmt_replica *replica;
	struct dmt_client client;
	__u64 source;
	const struct dmt_revision *seen;
	const struct dmt_revision *shown;
	__u64 lost_at;
	__u64 search_at;
	__u64 avoid_until;
	__u64 deferring_since;
	__u64 lease_end;
	__u64 review_at;
	__u64 listen_until;
	bool is_away;
	__u64 give_up_at;
	bool is_interrupted;
	struct dmt_rescue *rescues;
};

/**
 * struct dmring_table - a handle
 * @readable: @arena while reads are allowed, otherwise NULL; holds a reference; protected by RCU
 * @calling: the revision that a running watch callback reads, or NULL; atomic, set under
 *           @watch_lock
 * @attached_until: until then (ns of CLOCK_BOOTTIME), no table runs on a ring that has replaced the
 *                  handle's; atomic
 * @in_opener: points to true, or to false after fork(); the fields down to @link are invariant
 * @opts: the caller's options; only the flags and the read timeout are kept
 * @log: with @log_arg, from those options. Closing clears it, under @watch_lock
 * @keeps: the handle stores the table, and so always has its own replica
 * @inherits_locks: the environment names a lock of this table; set before the open returns
 * @lock_session: the session in which the handle has last taken a lock, or 0; atomic
 * @sends_parts: a thread is sending a transaction in parts; atomic
 * @close_by: the deadline for the thread to end (ns), or 0 while the handle is open; atomic
 * @sleeping: 1 plus the index of the arena's futex on which the thread sleeps, or 0; atomic
 * @kicked: the thread must check the handle again before it sleeps; atomic
 * @late_commits: the number of commits and syncs that have waited unusually long; atomic
 * @losses: see struct dmring_table_info; atomic, and written only by the table's thread
 * @futex: the words on which commits wait; atomic, and written only by the table's thread
 * @lock: protects the fields down to @why
 * @changed: broadcast when one of those fields or the table's version changes
 * @arena: the last arena that the handle has read, or NULL; holds a reference
 * @live: the session's ID, or 0 while the handle is stale; also read without the lock
 * @connected: somebody is writing @arena, so commits can learn their outcomes
 * @ring_generation: the ring's generation when the session @live began
 * @copies: how often the handle has loaded the table
 * @waiters: the number of threads that wait for the table's version to change
 * @blocked: the number of threads that wait for @connected
 * @commits: the list of struct dmt_commit that wait for their outcome
 * @last_commit: the number of the latest commit
 * @unsure: the number of the latest commit whose outcome is still unknown, or 0
 * @leases_wanted: the session in which a commit takes a lease, or 0; also read without the lock
 * @leases_shown: the session for which the handle's status shows that, or 0
 * @flush_due: the table's thread will call dmt_flush_commits() before it sleeps
 * @error: why the handle has ended, or 0
 * @why: the error message that explains why the handle is stale or has ended
 * @watch_lock: protects @watches and @last_watch. @arena, @live and @error change under both locks.
 */
struct dmring_table {
	struct dmt_arena *readable;
	const struct dmt_revision *calling;
	__u64 attached_until;
	bool *in_opener;
	struct dmring_table_opts opts;
	void (*log)(const char *text, void *arg);
	void *log_arg;
	bool keeps;
	pthread_t thread;
	struct dmt_link link;
	bool inherits_locks;
	__u64 lock_session;
	bool sends_parts;
	__u64 close_by;
	unsigned int sleeping;
	bool kicked;
	unsigned int late_commits;
	__u64 losses;
	__u32 futex[DMT_COMMIT_FUTEXES];

	pthread_mutex_t lock;
	pthread_cond_t changed;
	struct dmt_arena *arena;
	__u64 live;
	bool connected;
	__u32 ring_generation;
	__u64 copies;
	unsigned int waiters;
	unsigned int blocked;
	struct cds_list_head commits;
	__u64 last_commit;
	__u64 unsure;
	__u64 leases_wanted;
	__u64 leases_shown;
	bool flush_due;
	int error;
	char why[DMT_WHY_SIZE];

	pthread_mutex_t watch_lock;
	struct cds_list_head watches;
	int last_watch;

	struct dmt_session session;
};

/**
 * struct dmring_txn - a transaction; belongs to the thread that uses it
 * @snap: the snapshot that it reads; empty in a transaction that only writes one key
 * @view: @snap without the entries that had expired when it was taken
 * @horizon: @snap may lack acknowledged commits up to this position, or 0; see settle.c
 * @read_error: why @snap could not be settled, or 0
 * @session: the handle's session when @snap was taken
 * @msg: the message so far: a header, and the conditions
 * @writes: the latest struct dmt_write for each key, as a tree for tsearch(3)
 * @all_writes: a list of all writes, including replaced ones, for freeing them
 * @replaced: the prefix of dmring_txn_replace(), if @replaces
 * @is_lock_op: the transaction takes, updates or releases a lock, so write.c does not check it
 * @is_read_only: the program has only read, so the snapshot alone decides the outcome
 * @error: the error of the first write or condition that has failed
 */
struct dmring_txn {
	struct dmring_table *table;
	struct dmt_snapshot snap;
	struct dmt_view view;
	__u64 horizon;
	int read_error;
	__u64 session;
	struct dmt_buf msg;
	void *writes;
	struct dmt_write *all_writes;
	struct dmt_buf replaced;
	bool replaces;
	bool is_lock_op;
	bool is_read_only;
	int error;
};

/**
 * struct dmt_request - a transaction that is ready to be sent
 * @whole: if @msg is a PART, the transaction that it is a part of; otherwise NULL
 * @is_unfinished: @msg is a PART, but not the last one
 * @replaces: the transaction has DMT_OP_REPLACE
 * @session: the only session in which the transaction may commit; 0 for any
 * @is_read: the transaction is empty, and serves a read. It fails once the handle is stale, and
 *           does not wait for the handle's unknown outcomes
 * @writes: the transaction changes entries, so it needs the keepers
 * @leases: the transaction takes a lease
 * @locks: an array with dmt_fence_bit() of each lock that the transaction takes
 * @check: polled while the transaction cannot be sent; an error ends that wait. May be NULL
 */
struct dmt_request {
	struct dmt_buf *msg;
	const struct dmt_buf *whole;
	bool is_unfinished;
	bool replaces;
	__u64 session;
	bool is_read;
	bool writes;
	bool leases;
	struct dmt_buf locks;
	int (*check)(struct dmring_table *t);
};

/* Starts a public function: clears the error message, and checks that this process may use @t. */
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

static inline int dmt_check_version(__u64 version)
{
	return version >> 53 ? dmring_fail(-EINVAL, "the version must be below 2^53") : 0;
}

/* read.c: the table whose watch callback this thread is running, or NULL */
extern __thread const struct dmring_table *dmt_in_callback __attribute((visibility("hidden")));
/* Like dmt_usable(), for blocking functions: it also fails in a watch callback of @t. */
int dmt_may_wait(const struct dmring_table *t);
/* Returns the error of a read on a handle that is stale or has ended, and sets the message. */
int dmt_unreadable(struct dmring_table *t);
int dmt_unreadable_locked(const struct dmring_table *t);
/* Like dmring_table_get_local(), without checks of the arguments */
ssize_t dmt_get_local(struct dmring_table *t, struct dmt_bytes key, void *buf, size_t size,
		      uint64_t *version);
/* Like dmring_table_each(), but never waits. */
int dmt_each_local(struct dmring_table *t, struct dmt_bytes prefix, dmring_entry_fn *fn, void *arg);
/* Takes a reference to the snapshot that this thread reads now. If it fails, *@snap is empty. */
int dmt_snapshot_take(struct dmring_table *t, struct dmt_snapshot *snap);
/*
 * Like dmt_snapshot_take(), but works on a stale handle. *@snap is empty if it never had a table.
 */
void dmt_snapshot_last(struct dmring_table *t, struct dmt_snapshot *snap);
/* Only for the table's thread: directs readers to @arena. With NULL, reads fail. */
void dmt_set_readable(struct dmring_table *t, struct dmt_arena *arena);

/* wait.c: wakes the table's thread, so that it notices new watches, waiters or a close. */
void dmt_kick(struct dmring_table *t);
/* Call this after setting the dmt_interrupt of a thread that may wait for @t. */
void dmt_wake_interrupted(struct dmring_table *t);
/* Sleeps with exponential back-off; *@ns starts as 0. Returns false if @deadline has passed. */
bool dmt_back_off(long *ns, __u64 deadline);
/*
 * Waits until commits can be sent, and sets *@session. With @needs_live, it fails with -ESTALE
 * instead of waiting for a new session. A failure sets the error message.
 */
int dmt_wait_connected(struct dmring_table *t, bool needs_live, __u64 deadline, __u64 *session);
/* Waits until the status shows that @session may own leases. -ESTALE: it is not connected. */
int dmt_wait_leases_shown(struct dmring_table *t, __u64 session, __u64 deadline);
/* Implements dmring_table_wait(), with a deadline in place of the timeout. */
int64_t dmt_wait_version(struct dmring_table *t, __u64 version, __u64 deadline);
/* Returns 0 if commits can become durable. Otherwise returns -errno, and explains it in @why. */
int dmt_describe_stall(const struct dmt_arena *arena, char why[DMT_WHY_SIZE]);

/* Programs do not see a lock's mark, as it has the prefix of tickets. It is in no lock's queue. */
#define DMT_MARK_PREFIX		DMT_TICKET_PREFIX "held/"
#define DMT_MARK_SIZE		(sizeof(DMT_MARK_PREFIX) + 16)

/**
 * struct dmt_held - what a handle's last snapshot shows of the lock with one token
 * @is_known: the snapshot is not older than the lock
 * @version: the version of the lock's entry, or 0 if the token does not hold the lock
 * @owner: the holder's session, or 0 for a lock that expires
 */
struct dmt_held {
	bool is_known;
	__u64 version;
	__u64 owner;
};

/* held.c: writes the key of the mark of lock @key to @to, and returns it. */
struct dmt_bytes dmt_mark_key(char to[DMT_MARK_SIZE], struct dmt_bytes key);
/* Returns the token if @e, which may be NULL, is a held lock. Otherwise returns 0. */
__u64 dmt_lock_token(const struct dmt_node *root, const struct dmt_entry *e);
/* The same for the @value of an entry that expires */
__u64 dmt_expiring_token(struct dmt_bytes value);
struct dmt_held dmt_held_find(struct dmring_table *t, struct dmt_bytes key, __u64 token);
/* Returns the version of the lock's entry if @t holds it with @token, and otherwise 0. */
__u64 dmt_own_version(struct dmring_table *t, struct dmt_bytes key, __u64 token);
/* Fills in its arguments if the handle still has its leases. -ENOLCK, with an error message. */
int dmt_confirm_session(struct dmring_table *t, struct dmring_quorum *quorum, __u64 *session);

/* section.c: these two return 0, or -errno with an error message. */
int dmt_section_lock(struct dmring_table *t, struct dmt_bytes key, __u64 token);
int dmt_sections_inherit(struct dmring_table *t);
/*
 * Returns -ENOLCK if a lock that guards this thread's writes through @t is lost. Otherwise appends
 * a condition for each to @conditions, unless that is NULL. @is_current: @t has seen all of them.
 */
int dmt_sections_check(struct dmring_table *t, bool is_current, struct dmt_buf *conditions);
/* If deleting @key on condition @version is an unlock, ends the section and returns its token. */
__u64 dmt_section_unlock(struct dmring_table *t, struct dmt_bytes key, __u64 version);
void dmt_sections_free(struct dmring_table *t);

/* write.c: dmt_submit() under the rules of locks. Every write of a program goes through this. */
int64_t dmt_submit_write(struct dmring_table *t, const struct dmt_request *req, __u64 deadline);

/* Returns true if the locks with this dmt_fence_bit() must wait for their last holders. */
static inline bool dmt_is_fenced(const struct dmt_arena *arena, unsigned int bit)
{
	return load_relaxed(&arena->header->status.fence[bit / 64]) >> bit % 64 & 1;
}

/* Sends @msg without waiting for an outcome. Its header has no session yet. Returns 0 or -errno. */
typedef int dmt_send_fn(struct dmt_buf *msg, void *arg);
/*
 * purge.c: deletes the expired entries that the conditions among @ops cover. The handle must have
 * had a table. Returns 0, or the first error of @send.
 */
int dmt_purge(struct dmring_table *t, struct dmt_reader ops, dmt_send_fn *send, void *arg);

/*
 * commit.c: like dmt_submit(), but for one message. -EMSGSIZE: it is too large. A part has the
 * further results of dmt_parts_add().
 */
int64_t dmt_submit_message(struct dmring_table *t, const struct dmt_request *req, __u64 deadline);
/* Commits an empty transaction. @is_read: see struct dmt_request. Returns a version, or -errno. */
int64_t dmt_sync(struct dmring_table *t, bool is_read, __u64 deadline);
/* For the table's thread: collect the outcomes in the arena, then complete the durable commits. */
void dmt_collect_outcomes(struct dmring_table *t);
void dmt_finish_commits(struct dmring_table *t);
/* Ends all commits in flight with -EINPROGRESS, because their outcomes will never be known. */
void dmt_abandon_commits(struct dmring_table *t);
/* Sends the transactions that committing threads have queued for a group commit. */
void dmt_flush_commits(struct dmring_table *t);

/*
 * parts.c: sends @req and waits for it. The results are those of dmring_table_commit(), and
 * -EPROTONOSUPPORT if it replaces a prefix beside a session of release 1.4.
 */
int64_t dmt_submit(struct dmring_table *t, const struct dmt_request *req, __u64 deadline);

/* catch-up.c: waits, if necessary, until a transaction can begin with *@horizon; see settle.c. */
int dmt_before_begin(struct dmring_table *t, __u64 *horizon);

/*
 * settle.c: call this before using the snapshot for @key; an empty key stands for all. It may wait.
 * Returns 0, or the error of a read, with which all further reads and the commit fail too.
 */
int dmt_settle(const struct dmring_txn *txn, struct dmt_bytes key);

/* watch.c, with watch_lock held: report the newly published changes, or the handle's state. */
void dmt_watches_follow(struct dmring_table *t);
void dmt_watches_report(struct dmring_table *t);
/* Will the watches get the changes since the interruption, instead of LOADED? */
bool dmt_watches_will_merge(const struct dmring_table *t);
/* Reports how the handle's new arena differs from @old, which the watches have seen. */
void dmt_watches_merge(struct dmring_table *t, const struct dmt_revision *old);
void dmt_watches_free(struct dmring_table *t);

/*
 * follow.c, for the table's thread: brings watches, waiters and commits up to date with the arena.
 */
void dmt_follow(struct dmring_table *t);
/*
 * Switches the handle to @arena. The outcomes that are still awaited are in revision @seq or later.
 * @continues: the arena continues the same history, so the watches need no LOADED event.
 */
void dmt_follow_into(struct dmring_table *t, struct dmt_arena *arena, __u64 seq, bool continues);
/* Call this when nobody writes the arena any more. Reads continue, and new commits wait. */
void dmt_disconnect(struct dmring_table *t);
/* Makes the handle stale after its session has ended. With an @error, the handle ends for good. */
void dmt_make_stale(struct dmring_table *t, int error);
void dmt_set_why(struct dmring_table *t, const char *why);

/* session.c, for the table's thread: starts a new session, or ends the handle with @error. */
void dmt_session_end(struct dmring_table *t, int error, const char *why);
/* Ends the session and its source, because the ring is gone. */
void dmt_session_drop(struct dmring_table *t, const char *why);
/* Connects to a keeper or starts a replica. Returns how long to sleep (ms). */
int dmt_session_prepare(struct dmring_table *t);
/* Checks the quorum, and passes the progress of the keeper or the replica on to the handle. */
void dmt_session_update(struct dmring_table *t);

/* rejoin.c: returns true if the handle is on its ring. Otherwise it may sleep; call it again. */
bool dmt_check_ring(struct dmring_table *t);

/* backup-write.c: writes @snap of the table @name. Returns 0, or -errno with an error message. */
int dmt_backup_write(struct dmt_snapshot snap, const char *name, const char *path);

/* rescue.c, for the table's thread: call this before the handle moves on to @next. -ENOMEM */
int dmt_rescue_begin(struct dmring_table *t, struct dmt_arena *next);
/* Call this at least once a second. */
void dmt_rescue_update(struct dmring_table *t);
void dmt_rescue_end(struct dmring_table *t);

/* thread.c */
int dmt_thread_start(struct dmring_table *t);
void dmt_thread_stop(struct dmring_table *t);

/*
 * txn.c: commits a transaction that has only @op. The results are those of dmring_table_commit().
 */
int64_t dmt_commit_op(struct dmring_table *t, const struct dmt_op *op, int timeout_ms);

#endif /* DMT_TABLE_H */
