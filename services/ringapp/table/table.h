/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The HTTP interface to key-value tables, at /RING/?table */
#ifndef RINGAPP_TABLE_TABLE_H
#define RINGAPP_TABLE_TABLE_H

#include "common/ev/member.h"
#include "common/proto/table-json.h"
#include "httpd/request.h"
#include "util/util.h"

/*
 * The gateway's access to key-value tables. A replica is the local copy of one table, which the
 * gateway opens on first use.
 */

/* One change of a table: the entries of a transaction, or a DMRING_TABLE_EV_* without entries */
struct change {
	unsigned int what;
	__u64 version;
	struct entries entries;
	char *why;		/* the error message of DMRING_TABLE_EV_STALE */
};

/* The keys that were deleted after version @since and up to version @until, oldest first */
struct deletions {
	GQueue list;
	size_t bytes;
	__u64 since;
	__u64 until;
};

/**
 * struct catch_up - the reads that wait for a replica
 * @work: the current round; its worker owns @syncs, @result and @reason
 * @waiters: struct catch_up_waiter, oldest first
 * @round: the number of the last round that has begun
 * @is_running: that round has not ended
 * @syncs: that round is a sync, which also outlasts a time in which the replica is stale
 * @next_syncs: the same for the next round
 * @result: 0 or -errno
 * @reason: the error message, or NULL
 */
struct catch_up {
	struct work work;
	GQueue waiters;
	__u64 round;
	bool is_running;
	bool syncs;
	bool next_syncs;
	int result;
	char *reason;
};

struct replica {
	char *name;
	struct dmring_table *table;	/* invariant; usable by any thread */
	struct member member;	/* attached only to learn whether the host has a quorum */
	GQueue watchers;
	struct catch_up catch_up;
	struct deletions deletions;
	struct change *pending;	/* the incomplete change; the table's thread owns it */
	GAsyncQueue *changes;		/* carries changes from the table's thread to the loop */
	struct ev_async changed;
};

/* A receiver of changes, linked into replica.watchers. @changed must not remove any watcher. */
struct replica_watcher {
	GList link;
	void (*changed)(struct replica_watcher *w, const struct change *c);
};

/*
 * Sets *@r, and opens the table if necessary. The replica may still be stale. Without
 * replica_get(), it is valid until the caller returns to the loop. Returns 0, or -errno with
 * dmring_why() set.
 */
int replica_find(struct replica **r, const char *name);
struct replica *replica_get(struct replica *r);
void replica_put(struct replica *r);

/* Returns why no write to table @name can become durable; otherwise, or if it is not open, NULL. */
const char *replica_write_problem(const char *name);

/* For a shutdown: logs each open table whose entries exist only in memory. */
void replicas_report_unkept(void);

/* Returns -ENOLINK, with dmring_why() set, if this host has no quorum. Otherwise returns 0. */
int replica_check_quorum(struct replica *r);

/* Passes the changes that are waiting for the loop to the watchers. */
void replica_flush(struct replica *r);

/*
 * Passes the changes of @prefix after @version to @w alone. @w may later get some of them again as
 * a watcher. Passes none, and returns -E2BIG, if they exceed @max bytes. Other errors are the
 * library's. With a @max of 0, @w may be NULL.
 */
int replica_replay(struct replica *r, const GString *prefix, __u64 version, size_t max,
		   struct replica_watcher *w);

/* Returns true if it is certain that no key with @prefix has changed after @version. */
bool replica_is_quiet(struct replica *r, const GString *prefix, __u64 version);

/* quiet.c: The proof that a prefix has not changed since a version */

/* Call this for each change of the replica, in order. */
void quiet_note_change(struct deletions *all, const struct change *c);
void quiet_forget(struct deletions *all);

/* Like replica_is_quiet(), but it misses the deletions that have not been noted yet. */
bool quiet_since(struct replica *r, const GString *prefix, __u64 version);

/* catch-up.c: The wait of reads for a replica that lags. Only the loop calls these functions. */

/* The owner sets @done, and zeroes the rest. */
struct catch_up_waiter {
	GList link;
	__u64 round;
	void (*done)(struct catch_up_waiter *w, int result, const char *reason);
};

/*
 * Calls w->done, possibly at once, when local reads see all commits that were acknowledged before
 * this call. The result is that of dmring_table_catch_up(), or with @syncs of dmring_table_sync().
 */
void catch_up_wait(struct replica *r, struct catch_up_waiter *w, bool syncs);

/* Ends the wait without calling w->done. Returns false if @w was not waiting. */
bool catch_up_cancel(struct replica *r, struct catch_up_waiter *w);

/* transaction.c: Transactions for clients. Whatever may block runs in a worker thread. */

/* transaction.run returns this if a precondition is not met. The transaction is then aborted. */
#define TRANSACTION_DECLINED	1

/**
 * struct transaction - owned by transaction.c from transaction_start() until @done is called
 * @work: runs a transaction that commits in a worker thread
 * @waiter: makes a read wait for the replica
 * @timer: ends that wait at @deadline
 * @replica: the table
 * @run: reads and writes, possibly several times; returns 0, TRANSACTION_DECLINED or -errno
 * @call: replaces @run with library calls that commit; runs once, and returns -errno on failure
 * @done: called in the loop thread, possibly from within transaction_start()
 * @key: the only key that @run reads, or NULL
 * @commits: false for a read, which runs in the loop once the replica has all earlier commits
 * @is_local: the read accepts a replica that lags
 * @syncs: begin with dmring_table_sync()
 * @held: the locks under which it commits, as in struct query; may be NULL
 * @deadline: on the clock of now()
 * @result: the result of @run, or the error of the commit
 * @version: the table's version after the commit
 * @reason: the error message, which the caller frees; @run and @call may set it
 */
struct transaction {
	struct work work;
	struct catch_up_waiter waiter;
	struct ev_timer timer;
	struct replica *replica;
	int (*run)(struct transaction *t, struct dmring_txn *txn);
	__s64 (*call)(struct transaction *t);
	void (*done)(struct transaction *t);
	const GString *key;
	bool commits;
	bool is_local;
	bool syncs;
	const GArray *held;
	double deadline;
	int result;
	__u64 version;
	char *reason;
};

void transaction_start(struct transaction *t);
/* Responds to @req with the error of @t. */
void transaction_fail(const struct transaction *t, struct request *req);
int transaction_left_ms(const struct transaction *t);

/* Ends a read that is waiting, without calling t->done. Returns false for any other transaction. */
bool transaction_cancel(struct transaction *t);

/* Writes an entry, which expires unless @ttl_ms is 0. */
int transaction_put(struct dmring_txn *txn, const GString *key, const GString *value, __u64 ttl_ms);

/* listing.c: Table entries and snapshots as JSON. Any thread may call these functions. */

/* Returns the entry's remaining time in whole seconds, at least 1; or 0 if it does not expire. */
__u64 listing_ttl(struct dmring_txn *txn, const struct dmring_entry *e);

/*
 * Returns {"key", "value", "version"}, with "ttl" if it expires. An absent entry's value is null.
 */
struct json_object *listing_entry_json(struct dmring_txn *txn, const struct dmring_entry *e);

/* Returns the @changes with @prefix as an array, or NULL if that exceeds the option "backlog". */
struct json_object *listing_of_changes(const struct entries *changes, const GString *prefix);

/*
 * Adds "version" and the "entries" with @prefix to @to. All listings that clients have not read
 * yet share a memory limit. *@held counts towards that limit until listing_done().
 */
int listing_create(size_t *held, struct json_object *to, struct dmring_txn *txn,
		   const GString *prefix);
void listing_done(size_t *held);

/* Returns the error message if @err means that listings exceed their memory limit, or NULL. */
const char *listing_strerror(int err);

/* ops.c: Execution of a JSON list of operations as one transaction */

#define TABLE_OPS_MAX	256	/* limits the response, as each may return a largest value */

/* Runs @ops in @txn. Sets "results" in @to, and the index "failed" if a condition is not met. */
int table_ops_run(struct transaction *t, struct dmring_txn *txn, struct json_object *ops,
		  struct json_object *to);

/* Is each of @ops a "get"? */
bool table_ops_only_read(struct json_object *ops);

/*
 * Returns NULL unless @text is exactly one JSON array of at most TABLE_OPS_MAX elements.
 * *@error is the parser's message, or NULL.
 */
struct json_object *table_ops_parse(const GString *text, const char **error);

/* table.c: The HTTP interface */

bool table_is_requested(struct request *req);
void table_serve(struct request *req, const char *ring);

/* query.c: The query of a table request: "table" or "table/KEY", followed by parameters */

#define QUERY_TTL_RANGE	"a number of seconds, from 0.001 to 10 years"

/* These bits of query.given tell which parameters are present. */
#define QUERY_SYNC	0x01
#define QUERY_PREFIX	0x02
#define QUERY_AFTER	0x04
#define QUERY_TTL	0x08
#define QUERY_WAIT	0x10
#define QUERY_LOCK	0x20
#define QUERY_RENEW	0x40
#define QUERY_UNLOCK	0x80
#define QUERY_LOCAL	0x100
#define QUERY_HELD	0x200

#define QUERY_HELD_MAX	8	/* locks that one request may name */

/* A lock that the client holds, and under which its write must commit */
struct held_lock {
	__u64 token;
	GString *key;
};

/**
 * struct query - a parsed query; absent parameters are 0
 * @entry: the query names one key
 * @given: the parameters that are present, as QUERY_* bits
 * @key: the key or the prefix
 * @held: the values of "held", as struct held_lock; NULL if there is none
 * @version: the value of "after", or the fencing token of "renew" and "unlock"
 * @ttl_ms: the value of "ttl"
 * @wait: the value of "wait"
 */
struct query {
	bool entry;
	unsigned int given;
	GString *key;
	GArray *held;
	__u64 version;
	__u64 ttl_ms;
	double wait;
};

/* Does the query string @text, which may be NULL, address a table? */
bool query_is_for_table(const char *text);

/* Returns NULL, or an error message that the caller frees. Call query_clear() in both cases. */
char *query_parse(struct query *q, const char *text);
void query_copy(struct query *to, const struct query *from);
void query_clear(struct query *q);

/* Returns the name of the first parameter in the set @params, which must not be empty. */
const char *query_name(unsigned int params);

/* Converts a time to live to milliseconds. Returns 0 if it is not in QUERY_TTL_RANGE. */
__u64 query_ttl_ms(double seconds);

/* job.c: Table requests that consist of one transaction */

/* Reads, writes or deletes one entry. */
void job_open_entry(struct request *req, struct replica *r, const struct query *q);
/* Renews or releases a lock. */
void job_open_held_lock(struct request *req, struct replica *r, const struct query *q);
/* Lists entries, or runs a list of operations. */
void job_open_table(struct request *req, struct replica *r, const struct query *q);
void job_open_del_prefix(struct request *req, struct replica *r, const struct query *q);

/* lock.c: Locks for HTTP clients */

#define LOCK_BODY_MAX	1024

/* Returns the value of a lock's entry, which the caller frees. Any thread may call this. */
GString *lock_value(__u64 token, __u64 ttl_ms, const GString *body);

/* Waits for the lock, and takes it. */
void lock_open(struct request *req, struct replica *r, const struct query *q);

/*
 * Returns the lock's time to live if the fencing @token holds it, or 0. Any thread may call this.
 */
__u64 lock_ttl_ms(const struct dmring_entry *e, __u64 token);

/* Tells the client that it holds the lock until @held_ms after its request. */
void lock_respond(struct request *req, __u64 token, __u64 held_ms);

/* stream.c: Table changes as server-sent events */

void table_stream_open(struct request *req, struct replica *r, const struct query *q);

#endif /* RINGAPP_TABLE_TABLE_H */
