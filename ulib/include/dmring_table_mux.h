/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring-table: a table that many tasks share, for the bindings of other languages
 *
 * A table multiplexer owns a handle of <dmring_table.h>, and has the rules that every binding needs
 * for waits, watches and locks. No function blocks: threads of the library do the waiting. Whenever
 * the descriptor is readable, the binding calls dmring_table_mux_read().
 *
 * Reading: call dmring_table_catch_up() with a timeout of 0. Unless that returns 0, wait for
 * dmring_table_mux_catch_up(). Then use dmring_table_get_local() or dmring_table_begin_local().
 * For reads that may lag, skip the first two steps.
 *
 * Operations: the binding names each one with a number from 1 to 2^53 - 1, and uses no number
 * twice. An operation returns DMRING_TABLE_MUX_PENDING, and then has exactly one RESULT. Two say
 * when they return 0 instead. Otherwise it returns -ENOMEM, or -ENOTCONN once closing has begun;
 * dmring_strerror() explains those. All other errors are results, as in <dmring_table.h>. Nothing
 * has a timeout; use dmring_table_mux_cancel(). Pending writes may commit in any order. But one
 * with DMRING_TABLE_MUX_IN_ORDER waits for the earlier such writes that may change its keys.
 *
 * Threads: any threads may call these functions at once, unless a function says otherwise. A child
 * of fork() must not use them. All arguments are copied.
 */
#ifndef DMRING_TABLE_MUX_H
#define DMRING_TABLE_MUX_H

#include <dmring_table.h>

#ifdef __cplusplus
extern "C" {
#endif

#define DMRING_TABLE_MUX_PENDING	1

/* Flags of operations */
#define DMRING_TABLE_MUX_PREFIX		0x10U	/* del: all keys that start with this one */
#define DMRING_TABLE_MUX_CONTENTS	0x20U	/* watch: begin with a RELOAD, and never -ERANGE */
#define DMRING_TABLE_MUX_TRY		0x40U	/* lock: -EAGAIN instead of a wait for its holder */
#define DMRING_TABLE_MUX_IN_ORDER	0x80U	/* put, del: see above */

/* The records of dmring_table_mux_read() */
#define DMRING_TABLE_MUX_RESULT	1	/* of operation @id: @version, or @error and its message */
#define DMRING_TABLE_MUX_READY	2	/* watch @id has records again */
#define DMRING_TABLE_MUX_LOST	3	/* the lock of operation @id is lost, with a message */
#define DMRING_TABLE_MUX_LOG	4	/* a warning for the log, or an error with @error */
#define DMRING_TABLE_MUX_END	5	/* the last record, after closing or a failed open */

/*
 * The records of dmring_table_mux_take(). If @id is not 0, all changes up to that version have been
 * reported with this record, so another watch can resume there.
 */
#define DMRING_TABLE_MUX_PUT	6
#define DMRING_TABLE_MUX_DEL	7
#define DMRING_TABLE_MUX_RELOAD	8	/* forget all keys; a PUT follows for each that exists */
#define DMRING_TABLE_MUX_STALE	9	/* no changes arrive for now; the watch goes on by itself */
#define DMRING_TABLE_MUX_FAILED	10	/* the last record, with @error and its message */

struct dmring_table_mux;
struct dmring_table_hold;

/**
 * struct dmring_table_record - the head of a record. Its key and its data follow, without NULs
 * @size: the distance to the next record; a multiple of 8
 * @type: DMRING_TABLE_MUX_RESULT or one of the others above, which describe the further fields
 * @more: 1 if the next record belongs to the same transaction, or to the same RELOAD
 * @key_len: length of the key
 * @id: see @type
 * @version: that of an entry, or of the table after an operation; for a lock, its token
 * @error: 0 or -errno
 * @len: length of the data: a value, or a message
 */
struct dmring_table_record {
	__u32 size;
	__u8 type;
	__u8 more;
	__u16 key_len;
	__u64 id;
	__u64 version;
	__s32 error;
	__u32 len;
};

/* Consecutive records */
struct dmring_table_batch {
	void *records;
	size_t size;
};

/* The locks under which a task works. A write commits only while they are held, and otherwise fails
 * with -ENOLCK. They may be of any multiplexer. Those of other tables do not count, nor do those
 * that were released without a loss. A NULL guard has no locks.
 */
struct dmring_table_guard {
	struct dmring_table_hold *const *holds;
	size_t count;
};

/* ---- opening and closing ---- */

/* Operation @id: dmring_table_open() with these flags, and DMRING_TABLE_MERGE. A table in scope
 * DMRING_PROCESS is created if it is missing. Begin no other operation before the result. END
 * follows a failure. Unless this function itself fails, the caller owns *@mux until
 * dmring_table_mux_free().
 */
int dmring_table_mux_open(struct dmring_table_mux **mux, __u64 id, const char *name,
			  unsigned int flags, unsigned int scope) DMRING_MUST_CHECK;

/* Begin closing. Each held lock gets a LOST, and each operation ends as if it was cancelled, but
 * with -ENOTCONN in place of -ECANCELED. The locks are released only when dmring_table_mux_read()
 * is called after it has returned those LOSTs. END follows. Only the first call counts.
 */
void dmring_table_mux_close(struct dmring_table_mux *mux);

/* Free @mux and its batches. Stop polling first, and let no other thread use it. Before END, it is
 * closed in the background. Holds stay valid.
 */
void dmring_table_mux_free(struct dmring_table_mux *mux);

/* Return the handle of an open table, for the functions that never wait. End those calls and all
 * transactions before dmring_table_mux_close() or dmring_table_mux_free().
 */
struct dmring_table *dmring_table_mux_table(struct dmring_table_mux *mux);

/* Return the descriptor on which to wait for EPOLLIN, level-triggered or edge-triggered. It never
 * changes, and @mux owns it. No other descriptor and no timer is needed.
 */
int dmring_table_mux_fd(struct dmring_table_mux *mux);

/* Store the new records in @batch, which may be empty, and is valid until the next call. One thread
 * at a time may call it. Returns 1 if it must be called again, or 0 if the caller may wait for the
 * descriptor. -ENOMEM is final, because records are lost: treat all locks as lost, and free @mux.
 */
int dmring_table_mux_read(struct dmring_table_mux *mux,
			  struct dmring_table_batch *batch) DMRING_MUST_CHECK;

/* End operation @id promptly, unless it has ended. Wait for its result, which can still be any.
 * With -ECANCELED, it has no effect, and the message is empty or says what it was waiting for. A
 * write that was sent ends with -EINPROGRESS. An unlock goes on in the background.
 */
void dmring_table_mux_cancel(struct dmring_table_mux *mux, __u64 id);

/* ---- reading ---- */

/* Operation @id: dmring_table_catch_up() for all keys. Concurrent ones share their round trips. */
int dmring_table_mux_catch_up(struct dmring_table_mux *mux, __u64 id) DMRING_MUST_CHECK;

/* Operation @id: dmring_table_sync(), after the earlier writes with DMRING_TABLE_MUX_IN_ORDER */
int dmring_table_mux_sync(struct dmring_table_mux *mux, __u64 id) DMRING_MUST_CHECK;

/* dmring_table_get(), but -EAGAIN in place of a wait. After that wait, read locally. */
ssize_t dmring_table_try_get(struct dmring_table *t, const void *key, size_t key_len, void *buf,
			     size_t size, uint64_t *version);

/* dmring_txn_each(), as a PUT for each entry, whose @id is its owner. Pass batch->records to
 * free(). dmring_why() has the error message.
 */
int dmring_txn_list(struct dmring_txn *txn, const void *prefix, size_t len,
		    struct dmring_table_batch *batch) DMRING_MUST_CHECK;

/* The next part of that list, for an event loop: about 64 KiB of the entries after key @after,
 * which is empty at first. An empty batch is the end. It reads only the snapshot, without the
 * transaction's writes, and adds no condition.
 */
int dmring_txn_list_after(struct dmring_txn *txn, const void *prefix, size_t len, const void *after,
			  size_t after_len, struct dmring_table_batch *batch) DMRING_MUST_CHECK;

/* ---- writing ---- */

/* Operation @id: dmring_table_put_if(), or dmring_table_put_ttl() if @ttl_ms is not 0 */
int dmring_table_mux_put(struct dmring_table_mux *mux, __u64 id,
			 const struct dmring_table_guard *guard, const void *key, size_t key_len,
			 const void *value, size_t len, __u64 version, __u64 ttl_ms,
			 unsigned int flags) DMRING_MUST_CHECK;

/* Operation @id: dmring_table_del_if(), or dmring_table_del_prefix(), which ignores @version */
int dmring_table_mux_del(struct dmring_table_mux *mux, __u64 id,
			 const struct dmring_table_guard *guard, const void *key, size_t key_len,
			 __u64 version, unsigned int flags) DMRING_MUST_CHECK;

/* Operation @id, before each attempt of a transaction that has had so many @conflicts. It pauses
 * after repeated conflicts, and catches up. Like a write, it waits while the handle is stale. It
 * returns 0 if nothing has to wait. Then call dmring_table_begin_local(). If that fails with
 * -ESTALE, or the commit with -EAGAIN, start again here.
 */
int dmring_table_mux_prepare(struct dmring_table_mux *mux, __u64 id,
			     const struct dmring_table_guard *guard,
			     unsigned int conflicts) DMRING_MUST_CHECK;

/* Operation @id: dmring_table_commit(). It always takes @txn. If that only reads, it returns 0. */
int dmring_table_mux_commit(struct dmring_table_mux *mux, __u64 id,
			    const struct dmring_table_guard *guard,
			    struct dmring_txn *txn) DMRING_MUST_CHECK;

/* ---- watching ---- */

/* Begin watch @id of the keys that start with @prefix. This is also operation @id, which ends with
 * the version after which the watch reports all changes. That is @since, which any host may have
 * seen, or with 0 the present one. After a result with an error, the watch does not exist.
 *
 * A watch queues 4 MiB, plus one transaction. It takes the rest from the table's history when it is
 * read. If that no longer has the changes, it fails with -ERANGE. With DMRING_TABLE_MUX_CONTENTS,
 * it gets a RELOAD instead, which is also its first record unless it can resume at @since. Such a
 * watch can begin on a stale handle, with a result of 0 and a STALE.
 */
int dmring_table_mux_watch(struct dmring_table_mux *mux, __u64 id, const void *prefix, size_t len,
			   __u64 since, unsigned int flags) DMRING_MUST_CHECK;

/* Move the records of watch @id to @batch, and pass batch->records to free() afterwards. Only an
 * empty batch leads to a READY, so a reader starts with this function. A watch that does not exist
 * is empty, and closing ends all watches.
 */
void dmring_table_mux_take(struct dmring_table_mux *mux, __u64 id,
			   struct dmring_table_batch *batch);

/* End watch @id if it exists, and discard its records. Call it after FAILED too. */
void dmring_table_mux_unwatch(struct dmring_table_mux *mux, __u64 id);

/* ---- locks ---- */

/* Operation @id: dmring_table_lock(). It has no unknown outcome: after an error, it leaves no lock
 * behind. Unless it is a try, it waits through outages. The contenders of one multiplexer take
 * turns in the order of their calls. Unless this function itself fails, the caller owns *@hold
 * until dmring_table_hold_free().
 *
 * If the lock is lost before its unlock begins, a LOST follows within 50 ms. If this host was cut
 * off, the next holder starts 0.4 s later at the earliest.
 */
int dmring_table_mux_lock(struct dmring_table_mux *mux, __u64 id, const void *key, size_t key_len,
			  const void *value, size_t len, unsigned int flags,
			  struct dmring_table_hold **hold) DMRING_MUST_CHECK;

/* Operation @id of the lock's multiplexer: dmring_table_lock_update() */
int dmring_table_hold_update(struct dmring_table_hold *hold, __u64 id, const void *value,
			     size_t len) DMRING_MUST_CHECK;

/* Operation @id of the lock's multiplexer: release the lock, after the writes that it guards. Call
 * it once for each lock that was taken, also after a loss. -ENOLCK: it was lost. After other
 * errors, the library keeps trying.
 */
int dmring_table_hold_unlock(struct dmring_table_hold *hold, __u64 id) DMRING_MUST_CHECK;

/* Return 0 if the lock is held at this moment. Otherwise return -ENOLCK, and store the message in
 * @why, which has @size bytes. It needs no system call while the lock is held.
 */
int dmring_table_hold_check(struct dmring_table_hold *hold, char *why, size_t size);

/* Free @hold, which may outlive its multiplexer. This does not release the lock. */
void dmring_table_hold_free(struct dmring_table_hold *hold);

#ifdef __cplusplus
}
#endif

#endif /* DMRING_TABLE_MUX_H */
