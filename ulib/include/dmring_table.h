/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: replicated tables with transactions
 *
 * A table is a ring of its own, of order safe or total. Each handle is a member of that ring and
 * holds a full replica, which a thread of the library keeps up to date. The table exists as long
 * as any handle does, or a file of "ringctl table keep".
 *
 * Results, sizes and times are as in dmring.h, and dmring_why() explains failures. Keys and values
 * are any bytes, and are copied. Keys are ordered as by memcmp(), shorter ones first.
 *
 * Versions: each change gives the table a higher version, the same in all replicas, and an entry
 * has the version of the transaction that wrote it. They are positive and below 2^53.
 *
 * Threads: any number of threads may use a handle at once. A transaction belongs to one thread at
 * a time. Signals do not end waits. After fork() the child can only close the handle.
 *
 * Errors of all functions: -EINVAL an empty key, unknown flags; -ENAMETOOLONG the key; -ENOMEM;
 * -ENOTCONN the ring was deleted, or the handle is the parent's. Of those that read: -ESTALE the
 * replica has missed changes and is being copied again, which dmring_table_sync() waits for. Of
 * those that wait: -EDEADLK from a watch callback.
 */
#ifndef DMRING_TABLE_H
#define DMRING_TABLE_H

#include <dmring.h>

#ifdef __cplusplus
extern "C" {
#endif

#define DMRING_TABLE_KEY_MAX	1024
#define DMRING_TABLE_VALUE_MAX	131072

/* dmring_table_opts.flags */
#define DMRING_TABLE_CREATE	0x1U	/* if nobody holds the table, begin an empty one */
#define DMRING_TABLE_NOWAIT	0x2U	/* open at once; stale until there is a table to copy */
#define DMRING_TABLE_STALE_OK	0x4U	/* while stale, read the old contents, if there are any */

/* Flag of a put: the entry is deleted when this handle is closed, dies, or becomes stale */
#define DMRING_TABLE_LEASE	0x1U

/* Conditions, besides the version of an entry */
#define DMRING_TABLE_ABSENT	0ULL
#define DMRING_TABLE_PRESENT	(~1ULL)
#define DMRING_TABLE_ANY	(~0ULL)

struct dmring_table;
struct dmring_table_kept;
struct dmring_txn;

/**
 * struct dmring_table_opts - how to open
 * @size: sizeof(struct dmring_table_opts), so that it can grow
 * @flags: DMRING_TABLE_CREATE and the others above
 * @scope: DMRING_KERNEL or DMRING_PROCESS
 * @device: NULL for /dev/dmring
 * @kept: NULL, except for a program that keeps the table on disk
 */
struct dmring_table_opts {
	size_t size;
	__u32 flags;
	__u32 scope;
	const char *device;
	const struct dmring_table_kept *kept;
};

/**
 * struct dmring_entry - an entry, in place
 * @key: followed by a NUL that @key_len does not count
 * @key_len: bytes
 * @value: likewise followed by a NUL, and not aligned; NULL where a deletion is reported
 * @len: bytes
 * @version: 0 for what the reading transaction has written itself
 * @owner: of a lease, its holder's dmring_table_info.session; else 0
 */
struct dmring_entry {
	const char *key;
	size_t key_len;
	const char *value;
	size_t len;
	__u64 version;
	__u64 owner;
};

/* Called for each entry, which is valid until it returns. Anything but 0 ends the walk. */
typedef int dmring_entry_fn(const struct dmring_entry *e, void *arg);

/* Join the table on ring @name, and wait up to @timeout_ms for a copy. *@t is the caller's until
 * dmring_table_close(), NULL on failure. @opts may be NULL. -ESRCH nobody holds the table;
 * -EPROTOTYPE the ring has order fifo; -ETIMEDOUT; the errors of dmring_attach().
 * With DMRING_TABLE_CREATE it waits for the keeper of a table that /etc/dmring.conf names.
 */
int dmring_table_open(struct dmring_table **t, const char *name,
		      const struct dmring_table_opts *opts, int timeout_ms) DMRING_MUST_CHECK;

/* Give up the leases and free the handle. Nobody else may use it, and its transactions must have
 * ended. Takes up to 5 s if another member is copying from this one.
 */
int dmring_table_close(struct dmring_table *t);

/* ---- reading: local, without a lock or a system call ---- */

/* Returns the length of the value, of which at most @size bytes are copied to @buf. @version may
 * be NULL. -ENOENT.
 */
ssize_t dmring_table_get(struct dmring_table *t, const void *key, size_t key_len, void *buf,
			 size_t size, uint64_t *version);

/* Call @fn for the entries whose keys begin with @prefix, in order, as they were at one moment.
 * @fn may block and may use the table. Returns 0, or what @fn ended the walk with.
 */
int dmring_table_each(struct dmring_table *t, const void *prefix, size_t prefix_len,
		      dmring_entry_fn *fn, void *arg);

/* ---- waiting; both return the replica's version, or -ETIMEDOUT ---- */

/* Until reads see everything that was committed anywhere before this call. -ENOLINK no quorum. */
int64_t dmring_table_sync(struct dmring_table *t, int timeout_ms);

/* Until the replica is not stale and has a version other than @version. Sends nothing. */
int64_t dmring_table_wait(struct dmring_table *t, uint64_t version, int timeout_ms);

/* ---- transactions ---- */

/* Begin one. Its reads see the table as it is now, and its own writes. It blocks nobody. *@txn is
 * the caller's until dmring_table_commit() or dmring_table_abort().
 */
int dmring_table_begin(struct dmring_table *t, struct dmring_txn **txn) DMRING_MUST_CHECK;

/* The version of the table that it reads */
uint64_t dmring_txn_version(const struct dmring_txn *txn);

/* Read; the commit fails if the result has changed by then, -ENOENT included. What *@e points to
 * is valid until the transaction ends or writes that key. @fn may write; the walk does not see it.
 */
int dmring_txn_get(struct dmring_txn *txn, const void *key, size_t key_len,
		   struct dmring_entry *e);
int dmring_txn_each(struct dmring_txn *txn, const void *prefix, size_t prefix_len,
		    dmring_entry_fn *fn, void *arg);

/* Commit only if the key then has @version, or is DMRING_TABLE_ABSENT or DMRING_TABLE_PRESENT */
int dmring_txn_expect(struct dmring_txn *txn, const void *key, size_t key_len, uint64_t version);

/* Write. @flags: DMRING_TABLE_LEASE or 0. Deleting an absent key is no error. -EMSGSIZE the value.
 * If one of these or dmring_txn_expect() fails, the commit fails with the same error.
 */
int dmring_txn_put(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
		   size_t len, unsigned int flags);
int dmring_txn_del(struct dmring_txn *txn, const void *key, size_t key_len);

/* Commit, and free @txn whatever the result. Returns the table's version after the transaction,
 * which local reads see by then.
 *
 * -EINPROGRESS the outcome is unknown: it was sent, and the time ran out or the replica became
 * stale. It may have taken effect, may do so later, or never. After any other error it has no
 * effect: -EAGAIN a conflict, begin again; -ETIMEDOUT it could not be sent in time; -ENOLINK no
 * quorum; -EMSGSIZE it is larger than a message of the ring.
 */
int64_t dmring_table_commit(struct dmring_txn *txn, int timeout_ms) DMRING_MUST_CHECK;

/* Free it without effect: also the end of several reads at one moment. @txn may be NULL. */
void dmring_table_abort(struct dmring_txn *txn);

/* Transactions of one write, with the results of dmring_table_commit(). They wait for a stale
 * replica. @version is as in dmring_txn_expect(), or DMRING_TABLE_ANY. A lock is a put if
 * DMRING_TABLE_ABSENT with DMRING_TABLE_LEASE, and the result its fencing token.
 */
int64_t dmring_table_put(struct dmring_table *t, const void *key, size_t key_len,
			 const void *value, size_t len, int timeout_ms) DMRING_MUST_CHECK;
int64_t dmring_table_put_if(struct dmring_table *t, const void *key, size_t key_len,
			    const void *value, size_t len, uint64_t version, unsigned int flags,
			    int timeout_ms) DMRING_MUST_CHECK;
int64_t dmring_table_del(struct dmring_table *t, const void *key, size_t key_len,
			 int timeout_ms) DMRING_MUST_CHECK;
int64_t dmring_table_del_if(struct dmring_table *t, const void *key,
			    size_t key_len, uint64_t version, int timeout_ms) DMRING_MUST_CHECK;

/* ---- watching ---- */

/* dmring_table_event.what */
#define DMRING_TABLE_EV_PUT	1
#define DMRING_TABLE_EV_DEL	2	/* also the end of a lease */
#define DMRING_TABLE_EV_LOADED	3	/* a new copy: anything may have changed */
#define DMRING_TABLE_EV_STALE	4	/* changes are missed, and this handle's leases lost */
#define DMRING_TABLE_EV_ENDED	5	/* the ring was deleted; the last event */

/**
 * struct dmring_table_event - what a watch is told; it may grow
 * @what: DMRING_TABLE_EV_*
 * @more: 1 if another event of the same transaction follows for this watch
 * @version: of the table
 * @entry: of PUT and DEL
 */
struct dmring_table_event {
	__u32 what;
	__u32 more;
	__u64 version;
	struct dmring_entry entry;
};

typedef void dmring_watch_fn(struct dmring_table *t, const struct dmring_table_event *ev,
			     void *arg);

/* Call @fn for each change of a key that begins with @prefix, in commit order. Returns the number
 * of the watch. The first event, LOADED or STALE, comes from within this call, the others from the
 * table's thread. The replica stands still at ev->version while @fn runs: it may read, but must
 * not take long, nor wait for a thread that commits. @ev is valid until it returns.
 */
int dmring_table_watch(struct dmring_table *t, const void *prefix, size_t prefix_len,
		       dmring_watch_fn *fn, void *arg);

/* When this returns, the callback does not run and will not run again. -ENOENT. */
int dmring_table_unwatch(struct dmring_table *t, int watch);

/**
 * struct dmring_table_info - the state of a replica
 * @version: of the table
 * @entries: how many it has
 * @session: the owner of this handle's leases; another one after each copy, 0 while stale
 * @copies: how often this handle has loaded the table
 * @skipped: messages on the ring that were not the table's
 * @replicas: handles that hold the table, on all hosts
 * @keepers: hosts that keep it on disk
 */
struct dmring_table_info {
	__u64 version;
	__u64 entries;
	__u64 session;
	__u64 copies;
	__u64 skipped;
	__u32 replicas;
	__u32 keepers;
};

/* @size: sizeof(*info) */
int dmring_table_stat(struct dmring_table *t, struct dmring_table_info *info, size_t size);

/* ---- keeping a table on disk, as "ringctl table keep" does ---- */

/**
 * struct dmring_table_origin - where the contents come from; to be stored with them
 * @id: the table's identity, which a restore preserves; 0 until the first write
 * @began: the version with which it was created or last restored
 * @resumed: the version from which it was last restored, else 0
 * @keepers: length of @keeper
 * @reserved: zero
 * @keeper: node ids of the hosts that keep it, and so may have a newer state
 */
struct dmring_table_origin {
	__u64 id;
	__u64 began;
	__u64 resumed;
	__u32 keepers;
	__u32 reserved;
	__u32 keeper[DMRING_HOSTS_MAX];
};

/**
 * struct dmring_table_kept - a stored state, used if nobody holds the table or has a newer one
 * @origin: as stored; all zero if nothing is
 * @version: as stored
 * @next: called by dmring_table_open() for the stored entries: fills *e, which has to stay valid
 *        until the next call, and returns 1; 0 at the end; or -errno
 * @arg: for @next
 * @wait_ms: how long a restore waits for the other keepers; negative for ever
 */
struct dmring_table_kept {
	struct dmring_table_origin origin;
	__u64 version;
	int (*next)(struct dmring_entry *e, void *arg);
	void *arg;
	int wait_ms;
};

/* Valid until the transaction ends */
const struct dmring_table_origin *dmring_txn_origin(const struct dmring_txn *txn);

/* Call @fn, in key order, for what differs between the moments at which two transactions of one
 * handle began. @from may be NULL for an empty table. Returns as dmring_table_each().
 */
int dmring_txn_diff(const struct dmring_txn *from, const struct dmring_txn *to,
		    dmring_entry_fn *fn, void *arg);

#ifdef __cplusplus
}
#endif

#endif /* DMRING_TABLE_H */
