/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The gateway's access to key-value tables. A replica is the local copy of one table, which the
 * gateway opens on first use.
 */
#ifndef RINGAPP_TABLE_REPLICA_H
#define RINGAPP_TABLE_REPLICA_H

#include "common/ev/member.h"
#include "common/proto/table-json.h"
#include "util/util.h"

/* One change of a table: the entries of a transaction, or a DMRING_TABLE_EV_* without entries */
struct change {
	unsigned int what;
	__u64 version;
	struct entries entries;
	char *why;		/* the error message of DMRING_TABLE_EV_STALE */
};

struct replica {
	char *name;
	struct dmring_table *table;	/* invariant; usable by any thread */
	struct member member;	/* attached only to learn whether the host has a quorum */
	GQueue watchers;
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

/* Returns -ENOLINK, with dmring_why() set, if this host has no quorum. Otherwise returns 0. */
int replica_check_quorum(struct replica *r);

/* Passes the changes that are waiting for the loop to the watchers. */
void replica_flush(struct replica *r);

/*
 * Passes the changes of @prefix after @version to @w alone. @w may later get some of them again as
 * a watcher. Passes none, and returns -E2BIG, if they exceed @max bytes. Other errors are the
 * library's.
 */
int replica_replay(struct replica *r, const GString *prefix, __u64 version, size_t max,
		   struct replica_watcher *w);

/* transaction.c: Transactions for clients. Whatever may block runs in a worker thread. */

/* transaction.run returns this if a precondition is not met. The transaction is then aborted. */
#define TRANSACTION_DECLINED	1

/**
 * struct transaction - owned by a worker from transaction_start() until @done is called
 * @work: runs the transaction in a worker thread
 * @replica: the table
 * @run: reads and writes, possibly several times; returns 0, TRANSACTION_DECLINED or -errno
 * @call: replaces @run with library calls that commit; runs once, and returns -errno on failure
 * @done: called in the loop thread, possibly from within transaction_start()
 * @commits: false for a read-only transaction on the local replica
 * @syncs: first wait until the replica has caught up with all commits
 * @deadline: on the clock of now()
 * @result: the result of @run, or the error of the commit
 * @version: the table's version after the commit
 * @reason: the error message, which the caller frees; @run and @call may set it
 */
struct transaction {
	struct work work;
	struct replica *replica;
	int (*run)(struct transaction *t, struct dmring_txn *txn);
	__s64 (*call)(struct transaction *t);
	void (*done)(struct transaction *t);
	bool commits;
	bool syncs;
	double deadline;
	int result;
	__u64 version;
	char *reason;
};

void transaction_start(struct transaction *t);
int transaction_left_ms(const struct transaction *t);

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

/*
 * Returns NULL unless @text is exactly one JSON array of at most TABLE_OPS_MAX elements.
 * *@error is the parser's message, or NULL.
 */
struct json_object *table_ops_parse(const GString *text, const char **error);

#endif /* RINGAPP_TABLE_REPLICA_H */
