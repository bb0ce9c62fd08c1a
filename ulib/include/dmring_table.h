/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables, a replicated key-value store with transactions
 *
 * A table uses a dedicated ring of order safe or total. A keeper ("ringctl table keep") stores it
 * in a file. A handle maps the memory of its host's keeper. Without one, a library thread keeps a
 * private replica. The table exists as long as any handle is open, or a keeper has it in a file.
 * With keepers, a commit returns when most of them have it on disk.
 *
 * The functions are in libdmring-table, which "pkg-config --libs dmring" links.
 *
 * Return values, sizes and timeouts are as in dmring.h; dmring_why() returns the error message.
 * Keys and values are arbitrary bytes and are copied. Keys sort as by memcmp(), shorter ones first.
 *
 * Versions: each change increases the table's version, which is the same in all replicas. An entry
 * has the version of the transaction that wrote it. Versions are positive and below 2^53.
 *
 * Threads: any number of threads may share a handle. Only one thread at a time may use a
 * transaction. Signals do not interrupt waits. After fork(), the child can only close the handle.
 *
 * Recovery: a handle is stale while dmring-host restarts, and then returns by itself. So it does if
 * its ring is deleted and created again within 5 s. Its leases and locks are lost.
 *
 * Errors common to all functions:
 *
 * -EINVAL        the key is empty, or a flag is unknown
 * -ENAMETOOLONG  the key is too long
 * -ENOMEM        out of memory
 * -ENOTCONN      the ring stayed deleted, an administrator has evicted the handle, or the handle
 *                belongs to the parent process
 * -ESTALE        reads only: the host has no quorum, or the handle has missed changes;
 *                dmring_table_sync() waits until it has the table again
 * -EDEADLK       blocking functions only: called from a watch callback
 */
#ifndef DMRING_TABLE_H
#define DMRING_TABLE_H

#include <dmring.h>

#ifdef __cplusplus
extern "C" {
#endif

#define DMRING_TABLE_KEY_MAX	1024
#define DMRING_TABLE_VALUE_MAX	131072
#define DMRING_TABLE_TTL_MAX	315576000000ULL	/* ms; ten years */

/* dmring_table_opts.flags */
#define DMRING_TABLE_CREATE	0x1U	/* let the keepers create or restore the table */
#define DMRING_TABLE_NOWAIT	0x2U	/* do not wait; the replica is stale until it has a copy */
#define DMRING_TABLE_STALE_OK	0x4U	/* a stale replica serves its old contents, if any */
#define DMRING_TABLE_UNFENCED	0x8U	/* the program itself waits for cut-off lock holders */
#define DMRING_TABLE_NOSYNC	0x10U	/* keeper: commits need not wait for the disks */
#define DMRING_TABLE_DAMAGED	0x20U	/* keeper: do not read the file, and set it aside */
#define DMRING_TABLE_GUARDED	0x40U	/* work outlives the handle: fence the locks it leaves */
#define DMRING_TABLE_NO_RECONNECT 0x80U	/* the handle ends with its ring or its daemon */
#define DMRING_TABLE_MERGE	0x100U	/* watches may get DMRING_TABLE_EV_MERGED */
#define DMRING_TABLE_LOCAL_READS 0x200U	/* reads never wait, and may lag; STALE_OK implies this */
#define DMRING_TABLE_MEMORY	0x1000U	/* without keepers, create a table that can lose commits */
#define DMRING_TABLE_TEMPORARY	0x2000U	/* keeper: end once this host has another keeper */

/* Flag of a put: delete the entry when this handle is closed, dies or becomes stale */
#define DMRING_TABLE_LEASE	0x1U

/* Conditions that can be passed in place of an entry's version */
#define DMRING_TABLE_ABSENT	0ULL
#define DMRING_TABLE_PRESENT	(~1ULL)
#define DMRING_TABLE_ANY	(~0ULL)

struct dmring_table;
struct dmring_table_kept;
struct dmring_txn;

/**
 * struct dmring_table_opts - options of dmring_table_open()
 * @size: sizeof(struct dmring_table_opts); lets later versions add fields
 * @flags: DMRING_TABLE_CREATE and the other flags above
 * @scope: DMRING_KERNEL or DMRING_PROCESS
 * @device: path of the device; NULL selects dmring_host() if there is one, else /dev/dmring
 * @kept: the stored state of a program that persists the table; otherwise NULL. With @file, it
 *        is loaded in place of that file, which the keeper then overwrites
 * @file: makes the handle a keeper, which stores the table at this path; otherwise NULL
 * @log: receives a keeper's messages and reports of lost commits, from any thread; may be NULL
 * @log_arg: passed to @log
 * @wait_ms: after this time, a keeper that waits for other keepers accepts the loss of their
 *           commits. 0 or less: it waits forever
 * @keepers: for a keeper, the number of hosts that have one; 0 stands for all hosts of the ring
 * @read_timeout_ms: the longest wait of a read; 0 selects 10 s, and a negative value no limit
 */
struct dmring_table_opts {
	size_t size;
	__u32 flags;
	__u32 scope;
	const char *device;
	const struct dmring_table_kept *kept;
	const char *file;
	void (*log)(const char *text, void *arg);
	void *log_arg;
	long wait_ms;
	size_t keepers;
	long read_timeout_ms;
};

/**
 * struct dmring_entry - a key-value pair (zero-copy)
 * @key: followed by a NUL that @key_len does not count
 * @key_len: length of @key
 * @value: also followed by a NUL; not aligned. NULL when a deletion is reported
 * @len: length of @value
 * @version: the entry's version; 0 for an uncommitted write of the reading transaction
 * @owner: for a lease, the dmring_table_info.session of its owner; otherwise 0
 */
struct dmring_entry {
	const char *key;
	size_t key_len;
	const char *value;
	size_t len;
	__u64 version;
	__u64 owner;
};

/* Iteration callback. The entry is valid until it returns. A non-zero result stops iterating. */
typedef int dmring_entry_fn(const struct dmring_entry *e, void *arg);

/* Open the table on ring @name, and wait up to @timeout_ms for a copy. The caller owns *@t until
 * dmring_table_close(); it is NULL on failure. @opts may be NULL.
 *
 * A missing table is created by a keeper with DMRING_TABLE_CREATE, or by a handle with
 * DMRING_TABLE_MEMORY if the ring has no keepers. A table that keepers have stored is never created
 * again, until "ringctl table reset". Other handles with DMRING_TABLE_CREATE wait for the keepers.
 * In scope DMRING_PROCESS, that flag creates the table.
 *
 * -ESRCH       no replica of the table exists. With DMRING_TABLE_CREATE: it has no keepers either
 * -EPROTOTYPE  the ring has order fifo
 * -ETIMEDOUT, and the errors of dmring_attach()
 */
int dmring_table_open(struct dmring_table **t, const char *name,
		      const struct dmring_table_opts *opts, int timeout_ms) DMRING_MUST_CHECK;

/* Release the handle's leases and free it. All its transactions must have ended, and no other
 * thread may be using it. Takes up to 5 s if another member is copying from this replica. A
 * keeper returns the error of its last write, if its file lacks changes.
 */
int dmring_table_close(struct dmring_table *t);

/* ---- reading ---- */

/*
 * A read sees all commits that were acknowledged before it began, on any host. It usually takes no
 * lock and makes no system call. Otherwise it waits as dmring_table_catch_up() does, and fails with
 * -ETIMEDOUT after dmring_table_opts.read_timeout_ms. Reads in a watch callback never wait.
 */

/* Copy at most @size bytes of the value to @buf, and return the value's full length. @version may
 * be NULL. -ENOENT: the key does not exist.
 */
ssize_t dmring_table_get(struct dmring_table *t, const void *key, size_t key_len, void *buf,
			 size_t size, uint64_t *version);

/* Call @fn, in key order, for each entry of one snapshot whose key starts with @prefix. @fn may
 * block and may use the table. Returns 0, or the first non-zero result of @fn.
 */
int dmring_table_each(struct dmring_table *t, const void *prefix, size_t prefix_len,
		      dmring_entry_fn *fn, void *arg);

/* ---- reading in an event loop ---- */

/* Wait until local reads of @key see all commits that were acknowledged before this call. With a
 * @key_len of 0, that holds for all keys. A timeout of 0 never blocks and sends nothing.
 *
 * -EAGAIN     the timeout is 0, and the call would have to wait
 * -ETIMEDOUT, -ESTALE
 */
int dmring_table_catch_up(struct dmring_table *t, const void *key, size_t key_len,
			  int timeout_ms) DMRING_MUST_CHECK;

/* Local reads: as dmring_table_get() and dmring_table_begin(), but they never wait. They see whole
 * transactions, in order, and the handle's own commits.
 */
ssize_t dmring_table_get_local(struct dmring_table *t, const void *key, size_t key_len, void *buf,
			       size_t size, uint64_t *version);
int dmring_table_begin_local(struct dmring_table *t, struct dmring_txn **txn) DMRING_MUST_CHECK;

/* ---- waiting; both return the replica's version, or -ETIMEDOUT ---- */

/* Make a round trip on the ring, after which the handle's unknown outcomes are final, and local
 * reads see all earlier commits. Unlike a read, it waits while the handle is stale.
 */
int64_t dmring_table_sync(struct dmring_table *t, int timeout_ms);

/* Wait until the replica is not stale and its version differs from @version. Sends nothing. */
int64_t dmring_table_wait(struct dmring_table *t, uint64_t version, int timeout_ms);

/* ---- transactions ---- */

/* Begin an optimistic transaction; it takes no locks. It reads a snapshot of the table plus its own
 * writes. The snapshot has all earlier commits. This call may wait for them as a read does, or else
 * the first call that depends on them; after its error, all reads and the commit fail. The caller
 * owns *@txn until dmring_table_commit() or dmring_table_abort().
 */
int dmring_table_begin(struct dmring_table *t, struct dmring_txn **txn) DMRING_MUST_CHECK;

/* Return the version of the transaction's snapshot */
uint64_t dmring_txn_version(const struct dmring_txn *txn);

/* Read in a transaction. The commit fails if the result has changed by then; this includes
 * -ENOENT. The data in *@e are valid until the transaction ends or writes that key. @fn may write
 * to the transaction; the iteration does not see those writes.
 */
int dmring_txn_get(struct dmring_txn *txn, const void *key, size_t key_len,
		   struct dmring_entry *e);
int dmring_txn_each(struct dmring_txn *txn, const void *prefix, size_t prefix_len,
		    dmring_entry_fn *fn, void *arg);

/* Return the time until the entry expires (ms, at least 1), or 0 for never.
 * It counts as a read, with the errors of dmring_txn_get().
 */
int64_t dmring_txn_ttl(struct dmring_txn *txn, const void *key, size_t key_len);

/* Add a commit condition: the key has @version, or is DMRING_TABLE_ABSENT or _PRESENT */
int dmring_txn_expect(struct dmring_txn *txn, const void *key, size_t key_len, uint64_t version);

/* Write in a transaction. @flags: DMRING_TABLE_LEASE or 0. Deleting an absent key succeeds.
 * -EMSGSIZE: the value is too large. If a write or dmring_txn_expect() fails, the commit fails with
 * the same error.
 */
int dmring_txn_put(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
		   size_t len, unsigned int flags);
int dmring_txn_del(struct dmring_txn *txn, const void *key, size_t key_len);

/* Write an entry that expires @ttl_ms after the commit, unless it is written again before. Reads
 * and conditions then take it for absent, even while its deletion cannot commit.
 * -EINVAL: @ttl_ms is not from 1 to DMRING_TABLE_TTL_MAX.
 */
int dmring_txn_put_ttl(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
		       size_t len, uint64_t ttl_ms);

/* Make the commit also delete each entry with @prefix that @txn does not write, except leases and
 * locks. That includes entries written after the snapshot, so this adds no condition. Entries with
 * @prefix that are put with their present value keep their versions. Reads in @txn are unaffected.
 * -EINVAL: @txn already replaces a prefix.
 */
int dmring_txn_replace(struct dmring_txn *txn, const void *prefix, size_t prefix_len);

/* Make the commit raise the table's version to at least @version, before its writes get theirs */
int dmring_txn_advance(struct dmring_txn *txn, uint64_t version);

/* Commit @txn, and free it even on failure. Returns the table's version after the transaction.
 * Local reads see that version when the call returns.
 *
 * -EINPROGRESS  the outcome is unknown: the transaction was sent, but the call timed out, the
 *               handle became stale or the keepers failed. It may have taken effect, may do so
 *               later, or never
 *
 * After any other error, the transaction has no effect:
 *
 * -EAGAIN       conflict; retry with a new transaction
 * -ETIMEDOUT    it could not be sent in time, as while most keepers are not running
 * -EROFS        most keepers cannot write to their disks
 * -ENOLINK      the view is read-only; see dmring_reserve()
 * -EMSGSIZE     it exceeds 4 GiB, or the ring's largest message beside a handle of release 1.4
 * -ENOLCK       it writes in the section of a lock that is lost; do not retry. See "locks" below
 * -EBUSY        it puts a key that is a held lock
 */
int64_t dmring_table_commit(struct dmring_txn *txn, int timeout_ms) DMRING_MUST_CHECK;

/* Roll back and free @txn, which may be NULL. Also use this to end a read-only snapshot. */
void dmring_table_abort(struct dmring_txn *txn);

/* Single-write transactions, with the results of dmring_table_commit(). They wait while the replica
 * is stale. @version is a condition as in dmring_txn_expect(), or DMRING_TABLE_ANY.
 *
 * A put with DMRING_TABLE_ABSENT and DMRING_TABLE_LEASE excludes others as a lock does, and returns
 * a fencing token. Unlike dmring_table_lock(), it begins no section and does not protect its key.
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
int64_t dmring_table_put_ttl(struct dmring_table *t, const void *key, size_t key_len,
			     const void *value, size_t len, uint64_t version, uint64_t ttl_ms,
			     int timeout_ms) DMRING_MUST_CHECK;

/* Atomically delete all keys that start with @prefix, leases too. */
int64_t dmring_table_del_prefix(struct dmring_table *t, const void *prefix, size_t prefix_len,
				int timeout_ms) DMRING_MUST_CHECK;

/* ---- locks ---- */

/*
 * A lock guards the writes in its section. They commit only while the lock is held, and otherwise
 * fail with -ENOLCK. A section belongs to one thread, and covers all handles of the table.
 *
 * dmring_table_lock() begins a section for the calling thread. It ends with the unlock, or with the
 * handle. For a lost lock, it also ends when the thread gets that lock again. No error ends it.
 *
 * A variable DMRING_LOCK_<token>=<table>/<key> in the environment guards all writes of the handles
 * that are opened with it. "ringctl table lock" sets that for its command.
 */
#define DMRING_TABLE_LOCK_ENV	"DMRING_LOCK_"

/* Wait up to @timeout_ms for the key to be absent, and create it as a lease. Returns the fencing
 * token. To unlock, pass that to dmring_table_del_if(), or close the handle. If the last holder was
 * cut off, the call returns only when that holder has had time to stop. Contenders get the lock in
 * the order of their calls. Nobody can put the key while the lock is held.
 * The commit that takes a free lock gets at least 0.5 s, or 10 s with a timeout of 0.
 *
 * -EAGAIN       somebody else still holds the lock
 * -EEXIST       the key has data, or has got some during the wait
 * -EINPROGRESS  the handle may hold the lock; close it
 * Other errors are those of dmring_table_commit().
 */
int64_t dmring_table_lock(struct dmring_table *t, const void *key, size_t key_len,
			  const void *value, size_t len, int timeout_ms) DMRING_MUST_CHECK;

/* The same, but it fails with -ECANCELED soon after another thread has set *@cancelled. */
int64_t dmring_table_lock_unless(struct dmring_table *t, const void *key, size_t key_len,
				 const void *value, size_t len, int timeout_ms,
				 const int *cancelled) DMRING_MUST_CHECK;

/* Return the time until which no other handle gets the lock, unless somebody deletes its key: by
 * CLOCK_BOOTTIME (ns). The time advances while the host has a quorum, so ask again before it.
 * Makes no system call.
 *
 * -ENOLCK      the lock is lost; stop working at once
 */
int64_t dmring_table_lock_until(struct dmring_table *t, const void *key, size_t key_len,
				uint64_t token);

/* Change the value of a lock that @t holds. The token stays. The results are those of
 * dmring_table_commit(), with -ENOLCK in place of -EAGAIN.
 */
int64_t dmring_table_lock_update(struct dmring_table *t, const void *key,
				 size_t key_len, uint64_t token, const void *value, size_t len,
				 int timeout_ms) DMRING_MUST_CHECK;

/* Begin a section of the calling thread, for a lock that any thread, process or HTTP client holds.
 * It ends only with dmring_table_lock_leave(), or when @t is closed. Sections nest.
 */
int dmring_table_lock_enter(struct dmring_table *t, const void *key, size_t key_len,
			    uint64_t token) DMRING_MUST_CHECK;

/* End the calling thread's newest section of that lock, if there is one. The lock stays held. */
void dmring_table_lock_leave(struct dmring_table *t, const void *key, size_t key_len,
			     uint64_t token);

/* ---- watching ---- */

/* dmring_table_event.what */
#define DMRING_TABLE_EV_PUT	1
#define DMRING_TABLE_EV_DEL	2	/* deleted, or the lease ended */
#define DMRING_TABLE_EV_LOADED	3	/* any key may have changed; read them again */
#define DMRING_TABLE_EV_STALE	4	/* the replica is stale, and the handle lost its leases */
#define DMRING_TABLE_EV_ENDED	5	/* as -ENOTCONN; this is the last event */
/*
 * Replaces LOADED after an eviction or the loss of the ring. The last change of each key in that
 * time follows, as one transaction. The STALE before it has more == 1 if that cause is known.
 */
#define DMRING_TABLE_EV_MERGED	6

/**
 * struct dmring_table_event - a watch notification; later versions may add fields
 * @what: DMRING_TABLE_EV_*
 * @more: 1 if another event of the same transaction follows for this watch
 * @version: the table's version
 * @entry: the changed entry, for PUT and DEL
 */
struct dmring_table_event {
	__u32 what;
	__u32 more;
	__u64 version;
	struct dmring_entry entry;
};

typedef void dmring_watch_fn(struct dmring_table *t, const struct dmring_table_event *ev,
			     void *arg);

/* Call @fn, in commit order, for each change of a key that starts with @prefix. Returns the watch
 * ID. The first event is LOADED or STALE and is delivered from within this call. The table's thread
 * delivers all later events.
 *
 * @fn may read the table, and sees it at ev->version. It must return quickly, and must not wait for
 * a thread that commits. @ev is valid until @fn returns.
 */
int dmring_table_watch(struct dmring_table *t, const void *prefix, size_t prefix_len,
		       dmring_watch_fn *fn, void *arg);

/* Resume a watch: there is no first event, and the changes after @version are delivered from within
 * this call. A version of 0 starts a new watch. If the version was seen through another handle,
 * call dmring_table_sync() first.
 *
 * -ERANGE  those changes are no longer known, or the table has not reached @version
 * -ESTALE  the handle is stale
 */
int dmring_table_watch_from(struct dmring_table *t, const void *prefix,
			    size_t prefix_len, uint64_t version, dmring_watch_fn *fn, void *arg);

/* Remove a watch. On return, the callback has finished and is not called again. -ENOENT. */
int dmring_table_unwatch(struct dmring_table *t, int watch);

/**
 * struct dmring_table_info - the state of a replica
 * @version: the table's version
 * @entries: number of entries
 * @session: owner ID of this handle's leases; 0 while it is stale, and then a new one
 * @copies: number of times that this handle has loaded the table
 * @skipped: number of messages on the ring that were not table messages
 * @replicas: number of handles that hold the table, on all hosts
 * @keepers: number of hosts that persist the table
 * @confirmed_ns: no other replica had seen @session end at this time, by CLOCK_BOOTTIME; 0 if there
 *                is no such time. It advances with the quorum lease, see dmring_quorum_get()
 * @losses: how often a table without keepers has or may have lost commits: it was restored from
 *          memory, or replaced. If this handle had those commits, it writes a backup
 */
struct dmring_table_info {
	__u64 version;
	__u64 entries;
	__u64 session;
	__u64 copies;
	__u64 skipped;
	__u32 replicas;
	__u32 keepers;
	__s64 confirmed_ns;
	__u64 losses;
};

/* @size: sizeof(*info) */
int dmring_table_stat(struct dmring_table *t, struct dmring_table_info *info, size_t size);

/* ---- keepers ---- */

/* dmring_table_keeper.flags */
#define DMRING_KEEPER_RUNNING	0x1U
#define DMRING_KEEPER_COUNTS	0x2U	/* commits wait for a majority of these */
#define DMRING_KEEPER_STORED	0x4U	/* it has stored the table since the last restore */
#define DMRING_KEEPER_NOSYNC	0x8U	/* commits do not wait for any keeper */
#define DMRING_KEEPER_LEGACY	0x10U	/* it uses @kept, and reports nothing */

/**
 * struct dmring_table_keeper - the keeper of one host
 * @node: the host's node ID
 * @flags: DMRING_KEEPER_*
 * @error: why it cannot write to its disk, as -errno; otherwise 0
 * @reserved: zero
 * @lag: with DMRING_KEEPER_STORED, the versions that its disk lacks. A view change counts as 2^20
 */
struct dmring_table_keeper {
	__u32 node;
	__u32 flags;
	int error;
	__u32 reserved;
	__u64 lag;
};

/* Fill in up to @max keepers, and return how many there are: at most DMRING_HOSTS_MAX */
int dmring_table_keepers(struct dmring_table *t, struct dmring_table_keeper *keepers, size_t max);

/* Return 0 if commits can become durable. -EROFS: disks fail; -EHOSTDOWN: keepers are missing. */
int dmring_table_writable(struct dmring_table *t);

/* Stop counting the keeper of host @node, whose file must never be used again. -ENOENT: it does not
 * count; -EBUSY: it is running, or the last one; -EAGAIN: another change is in progress.
 */
int dmring_table_forget(struct dmring_table *t, uint32_t node, int timeout_ms);

/* ---- backups ---- */

/* Atomically replace @path with the transaction's snapshot, without its leases. The result is a
 * keeper's file. -EBUSY: a keeper uses @path; errors of the file system.
 */
int dmring_txn_backup(const struct dmring_txn *txn, const char *path);

/* As dmring_entry_fn, but a non-zero result must be negative. @ttl_ms: time left; 0 for no limit */
typedef int dmring_stored_fn(const struct dmring_entry *e, uint64_t ttl_ms, void *arg);

/* Check a keeper's file or a backup of table @name, then call @fn for each entry that has not
 * expired, in key order. Returns the file's version, or the first non-zero result of @fn.
 * If @fn is NULL, only the header is checked.
 *
 * -EBADMSG  the file is damaged, incomplete or empty
 * -EINVAL   it is of another table, or no table's file
 */
int64_t dmring_table_read_file(const char *path, const char *name, dmring_stored_fn *fn, void *arg);

/* Raise the table's version to at least @version, so that later versions exceed those of a backup.
 * The results are those of dmring_table_del_prefix().
 */
int64_t dmring_table_advance(struct dmring_table *t, uint64_t version, int timeout_ms);

/* ---- persisting a table in a format of one's own; commits do not wait for such a program ---- */

/**
 * struct dmring_table_origin - the lineage of a table's contents; store it with them
 * @id: the table's identity, which a restore preserves; 0 until the first write
 * @began: the version at which the table was created or last restored
 * @resumed: the version from which the table was last restored; otherwise 0
 * @keepers: number of elements in @keeper
 * @reserved: zero
 * @keeper: node IDs of the hosts that persist the table, and so may have a newer state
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
 * struct dmring_table_kept - a stored state; used unless a live or newer replica exists
 * @origin: as stored; all zero if nothing is stored
 * @version: as stored
 * @next: called by dmring_table_open() for each stored entry. It fills *e and returns 1, returns 0
 *        at the end, or returns -errno. *e must stay valid until the next call
 * @arg: passed to @next
 * @wait_ms: how long a restore waits for the other keepers; negative means forever
 */
struct dmring_table_kept {
	struct dmring_table_origin origin;
	__u64 version;
	int (*next)(struct dmring_entry *e, void *arg);
	void *arg;
	int wait_ms;
};

/* The result is valid until the transaction ends */
const struct dmring_table_origin *dmring_txn_origin(const struct dmring_txn *txn);

/* Call @fn, in key order, for each entry that differs between the snapshots of two transactions of
 * one handle. A NULL @from stands for an empty table. Returns as dmring_table_each().
 */
int dmring_txn_diff(const struct dmring_txn *from, const struct dmring_txn *to,
		    dmring_entry_fn *fn, void *arg);

#ifdef __cplusplus
}
#endif

#endif /* DMRING_TABLE_H */
