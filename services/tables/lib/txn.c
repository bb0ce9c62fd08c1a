// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Transactions, with optimistic concurrency control
 *
 * Reads come from a snapshot, and are recorded as conditions. Writes are collected. The commit
 * sends both in one message. The writes take effect if the conditions still hold when the ring
 * delivers it.
 */
#include <search.h>
#include <stdlib.h>

#include "table.h"

/* A pending write. The key and the value of @op point into @entry. */
struct dmt_write {
	struct dmt_op op;
	struct dmt_write *next;
	struct dmt_entry entry;
};

/* An iteration that merges the snapshot with the sorted array @writes. @next indexes that array. */
struct merge {
	struct dmt_bytes prefix;
	struct dmt_buf writes;
	size_t next;
	dmring_entry_fn *fn;
	void *arg;
};

static int usable(const struct dmring_txn *txn)
{
	return dmt_usable(txn ? txn->table : NULL);
}

static void init(struct dmring_txn *txn, struct dmring_table *t)
{
	*txn = (struct dmring_txn){ .table = t };
	dmt_write_head(&txn->msg, DMT_TXN, 0, 0);
}

static void free_nothing(void *write)
{
	(void)write;
}

static void release(struct dmring_txn *txn)
{
	struct dmt_write *write;

	tdestroy(txn->writes, free_nothing);
	while ((write = txn->all_writes)) {
		txn->all_writes = write->next;
		free(write);
	}
	/* After fork(), keep the arena: its descriptor's number may now belong to another file. */
	if (txn->snap.arena && *txn->table->in_opener)
		dmt_arena_put(txn->snap.arena);
	dmt_buf_free(&txn->msg);
	dmt_buf_free(&txn->replaced);
}

int dmring_table_begin_local(struct dmring_table *t, struct dmring_txn **txn)
{
	int ret = dmt_usable(t);

	*txn = ret ? NULL : malloc(sizeof(**txn));
	if (!*txn)
		return ret ?: dmring_fail(-ENOMEM, "cannot begin a transaction: out of memory");
	init(*txn, t);
	/* Load the session first, so the snapshot is never older; pairs with replace_arena(). */
	(*txn)->session = load_acquire(&t->live) ?: DMT_NO_SESSION;
	ret = dmt_snapshot_take(t, &(*txn)->snap);
	if (ret) {
		dmring_table_abort(*txn);
		*txn = NULL;
		return ret;
	}

	(*txn)->view = dmt_view_of((*txn)->snap);
	(*txn)->is_read_only = true;
	return 0;
}

int dmring_table_begin(struct dmring_table *t, struct dmring_txn **txn)
{
	__u64 horizon = 0;
	int ret;

	*txn = NULL;
	ret = dmt_usable(t) ?: dmt_before_begin(t, &horizon) ?: dmring_table_begin_local(t, txn);
	if (!ret)
		(*txn)->horizon = horizon;
	return ret;
}

void dmring_table_abort(struct dmring_txn *txn)
{
	if (txn)
		release(txn);
	free(txn);
}

/* ---- reading ---- */

/* After an error, these two describe the horizon, and the transaction's other calls fail. */
uint64_t dmring_txn_version(const struct dmring_txn *txn)
{
	dmt_settle(txn, DMT_EMPTY);
	return txn->snap.rev->version;
}

const struct dmring_table_origin *dmring_txn_origin(const struct dmring_txn *txn)
{
	dmt_settle(txn, DMT_EMPTY);
	return dmt_origin(txn->snap.rev);
}

int dmring_txn_diff(const struct dmring_txn *from, const struct dmring_txn *to,
		    dmring_entry_fn *fn, void *arg)
{
	const struct dmt_view empty = { 0 };
	int ret = usable(to) ?: dmt_settle(to, DMT_EMPTY);

	if (!ret && from)
		ret = dmt_settle(from, DMT_EMPTY);
	return ret ?: dmt_view_diff(from ? from->view : empty, to->view, fn, arg);
}

static int compare_writes(const void *a, const void *b)
{
	return dmt_compare(((const struct dmt_op *)a)->key, ((const struct dmt_op *)b)->key);
}

static int find(struct dmring_txn *txn, struct dmt_bytes key, const struct dmt_entry **e)
{
	struct dmt_op op = { .code = DMT_OP_EXPECT, .key = key };
	int ret = usable(txn) ?: dmt_check_key(key.len);
	struct dmt_write **write;

	if (ret)
		return ret;
	write = tfind(&op, &txn->writes, compare_writes);
	if (write) {
		*e = &(*write)->entry;
		return (*write)->op.code == DMT_OP_DEL ? -ENOENT : 0;
	}

	ret = dmt_settle(txn, key);
	if (ret)
		return ret;

	*e = dmt_view_find(txn->view, key);
	op.number = *e ? (*e)->version : DMRING_TABLE_ABSENT;
	dmt_write_op(&txn->msg, &op);
	return *e ? 0 : -ENOENT;
}

int dmring_txn_get(struct dmring_txn *txn, const void *key, size_t key_len,
		   struct dmring_entry *e)
{
	const struct dmt_entry *found;
	int ret = find(txn, DMT_BYTES(key, key_len), &found);

	if (!ret)
		*e = dmt_entry_show(found, false);
	return ret;
}

/* An uncommitted write (version 0) stores the time left. An expiry was rounded up by 1 ms. */
int64_t dmring_txn_ttl(struct dmring_txn *txn, const void *key, size_t key_len)
{
	const struct dmt_entry *e;
	int ret = find(txn, DMT_BYTES(key, key_len), &e);
	__u64 now;

	if (ret || !e->expires)
		return ret;
	now = e->version ? dmt_arena_now(txn->snap.arena) + 1 : 0;
	return e->expires > now ? e->expires - now : 1;
}

static int show(const struct merge *m, const struct dmt_entry *e)
{
	struct dmring_entry shown = dmt_entry_show(e, false);

	return dmt_is_ticket(e) ? 0 : m->fn(&shown, m->arg);
}

/*
 * Reports the pending writes that sort before @e, and then @e or the write that replaces it. If @e
 * is NULL, it reports all remaining writes.
 */
static int merge_up_to(const struct dmt_entry *e, void *merge)
{
	struct merge *m = merge;
	const struct dmt_write **writes = (void *)m->writes.data;

	while (m->next < m->writes.len / sizeof(*writes)) {
		const struct dmt_write *write = writes[m->next];
		int ret, order = e ? dmt_compare(write->op.key, dmt_key(e)) : -1;

		if (order > 0)
			break;
		m->next++;
		ret = write->op.code == DMT_OP_DEL ? 0 : show(m, &write->entry);
		if (ret || !order)
			return ret;
	}
	return e ? show(m, e) : 0;
}

static bool is_in_order(VISIT visit)
{
	return visit == postorder || visit == leaf;
}

static void select_write(const void *node, VISIT visit, void *merge)
{
	const struct dmt_write *write = *(void *const *)node;
	struct merge *m = merge;

	if (is_in_order(visit) && dmt_has_prefix(&write->entry, m->prefix))
		dmt_buf_add(&m->writes, &write, sizeof(write));
}

static void expect_range(struct dmring_txn *txn, struct dmt_bytes prefix)
{
	struct dmt_summary seen = dmt_view_summary(txn->view, prefix);
	struct dmt_op op = {
		.code = DMT_OP_RANGE, .key = prefix, .number = seen.newest, .count = seen.count,
	};

	dmt_write_op(&txn->msg, &op);
}

int dmring_txn_each(struct dmring_txn *txn, const void *prefix, size_t prefix_len,
		    dmring_entry_fn *fn, void *arg)
{
	struct merge m = { .prefix = { prefix, prefix_len }, .fn = fn, .arg = arg };
	int ret = usable(txn) ?: dmt_check_prefix(prefix_len) ?: dmt_settle(txn, DMT_EMPTY);

	if (ret)
		return ret;
	expect_range(txn, m.prefix);
	twalk_r(txn->writes, select_write, &m);
	if (m.writes.failed)
		ret = dmring_fail(-ENOMEM, "cannot list the keys: out of memory");
	else
		ret = dmt_view_each(txn->view, m.prefix, merge_up_to, &m) ?: merge_up_to(NULL, &m);
	dmt_buf_free(&m.writes);
	return ret;
}

/* ---- writing ---- */

/*
 * Ends each write and condition. It records the first error, so that the commit fails even if the
 * caller has ignored that error.
 */
static int remember(struct dmring_txn *txn, int ret)
{
	if (!txn)
		return ret;

	txn->is_read_only = false;
	if (!txn->error)
		txn->error = ret;
	return ret;
}

/* For its holder, a lock's token stands for the entry's version, which updates have changed. */
static void expect(struct dmring_txn *txn, struct dmt_bytes key, __u64 version)
{
	struct dmt_op op = {
		.code = DMT_OP_EXPECT, .key = key,
		.number = dmt_own_version(txn->table, key, version) ?: version,
	};

	dmt_write_op(&txn->msg, &op);
}

int dmring_txn_expect(struct dmring_txn *txn, const void *key, size_t key_len, uint64_t version)
{
	int ret = usable(txn) ?: dmt_check_key(key_len);

	if (!ret && version != DMRING_TABLE_ANY)
		expect(txn, DMT_BYTES(key, key_len), version);
	return remember(txn, ret);
}

static int check_write(const struct dmt_op *op)
{
	if (op->value.len > DMRING_TABLE_VALUE_MAX)
		return dmring_fail(-EMSGSIZE, "the value is too large (at most %d bytes, not %zu)",
				   DMRING_TABLE_VALUE_MAX, op->value.len);
	if (op->code == DMT_OP_EXPIRING && (!op->number || op->number > DMRING_TABLE_TTL_MAX))
		return dmring_fail(-EINVAL, "the time to live must be from 1 ms to 10 years");
	return 0;
}

static int store_write(struct dmring_txn *txn, const struct dmt_op *op)
{
	struct dmt_write **at, *write = calloc(1, offsetof(struct dmt_write, entry) +
					       dmt_entry_size(op->key.len, op->value.len));

	if (!write)
		return -ENOMEM;
	dmt_entry_fill(&write->entry, op->key, op->value);
	write->entry.owner = op->code == DMT_OP_LEASE ? txn->session : 0;
	write->entry.expires = op->number;
	write->op = (struct dmt_op){
		op->code, dmt_key(&write->entry), dmt_value(&write->entry), op->number, 0,
	};
	write->next = txn->all_writes;
	txn->all_writes = write;
	at = tsearch(write, &txn->writes, compare_writes);
	if (at)
		*at = write;
	return at ? 0 : -ENOMEM;
}

static int add_write(struct dmring_txn *txn, struct dmt_op op)
{
	int ret = usable(txn) ?: dmt_check_key(op.key.len) ?: check_write(&op);

	if (!ret && store_write(txn, &op))
		ret = dmring_fail(-ENOMEM, "cannot add to the transaction: out of memory");
	return remember(txn, ret);
}

static int check_flags(unsigned int flags)
{
	flags &= ~DMRING_TABLE_LEASE;
	return flags ? dmring_fail(-EINVAL, "unknown flags %#x", flags) : 0;
}

int dmring_txn_put(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
		   size_t len, unsigned int flags)
{
	return remember(txn, check_flags(flags)) ?: add_write(txn, (struct dmt_op){
		.code = flags ? DMT_OP_LEASE : DMT_OP_PUT, .key = { key, key_len },
		.value = { value, len } });
}

int dmring_txn_put_ttl(struct dmring_txn *txn, const void *key, size_t key_len, const void *value,
		       size_t len, uint64_t ttl_ms)
{
	return add_write(txn, (struct dmt_op){
		.code = DMT_OP_EXPIRING, .key = { key, key_len }, .value = { value, len },
		.number = ttl_ms });
}

int dmring_txn_del(struct dmring_txn *txn, const void *key, size_t key_len)
{
	return add_write(txn, (struct dmt_op){ .code = DMT_OP_DEL, .key = { key, key_len } });
}

static int set_replaced(struct dmring_txn *txn, struct dmt_bytes prefix)
{
	if (txn->replaces)
		return dmring_fail(-EINVAL, "a transaction can replace only one prefix");

	txn->replaces = true;
	dmt_buf_add(&txn->replaced, prefix.data, prefix.len);
	if (txn->replaced.failed)
		return dmring_fail(-ENOMEM, "cannot add to the transaction: out of memory");
	return 0;
}

int dmring_txn_replace(struct dmring_txn *txn, const void *prefix, size_t prefix_len)
{
	int ret = usable(txn) ?: dmt_check_prefix(prefix_len) ?: dmt_settle(txn, DMT_EMPTY);

	if (!ret)
		ret = set_replaced(txn, DMT_BYTES(prefix, prefix_len));
	return remember(txn, ret);
}

int dmring_txn_advance(struct dmring_txn *txn, uint64_t version)
{
	struct dmt_op op = { .code = DMT_OP_ADVANCE, .key = DMT_EMPTY, .number = version };
	int ret = usable(txn) ?: dmt_check_version(version);

	if (!ret)
		dmt_write_op(&txn->msg, &op);
	return remember(txn, ret);
}

/* ---- committing ---- */

/*
 * @fenced: the transaction's leases are locks, so it must wait for earlier holders to stop.
 * @present: puts that change nothing in this tree are left out, if their keys have @prefix.
 */
struct encoding {
	struct dmt_request request;
	bool fenced;
	const struct dmt_node *present;
	struct dmt_bytes prefix;
};

/* Is @key that of a ticket or a mark? */
static bool is_hidden(struct dmt_bytes key)
{
	return key.len >= DMT_TICKETS.len && !memcmp(key.data, DMT_TICKETS.data, DMT_TICKETS.len);
}

static void encode_write(const void *node, VISIT visit, void *encoding)
{
	const struct dmt_op *op = *(void *const *)node;
	struct encoding *enc = encoding;
	unsigned int bit;

	if (!is_in_order(visit) || dmt_put_changes_nothing(enc->present, enc->prefix, op))
		return;
	dmt_write_op(enc->request.msg, op);
	enc->request.leases |= op->code == DMT_OP_LEASE;
	if (op->code != DMT_OP_LEASE || !enc->fenced || is_hidden(op->key))
		return;
	bit = dmt_fence_bit(op->key);
	dmt_buf_add(&enc->request.locks, &bit, sizeof(bit));
}

/* A holder may release its lock in the transaction that has its last writes. */
static void end_sections(struct dmring_txn *txn)
{
	const struct dmt_write *write;

	for (write = txn->all_writes; write; write = write->next) {
		if (write->op.code == DMT_OP_DEL)
			dmt_section_unlock(txn->table, write->op.key, DMRING_TABLE_ANY);
	}
}

/* Appends the writes to the transaction's message, and commits that. */
static __s64 submit(struct dmring_txn *txn, struct encoding enc, __u64 deadline)
{
	__s64 ret;

	twalk_r(txn->writes, encode_write, &enc);
	txn->msg.failed |= enc.request.locks.failed;

	if (txn->is_lock_op)
		ret = dmt_submit(txn->table, &enc.request, deadline);
	else
		ret = dmt_submit_write(txn->table, &enc.request, deadline);

	dmt_buf_free(&enc.request.locks);
	return ret;
}

static struct dmt_bytes replaced_prefix(const struct dmring_txn *txn)
{
	return txn->replaced.len ? DMT_BYTES(txn->replaced.data, txn->replaced.len) : DMT_EMPTY;
}

static int delete_unless_written(const struct dmt_entry *e, void *arg)
{
	struct dmt_op op = { .code = DMT_OP_DEL, .key = dmt_key(e) };
	struct dmring_txn *txn = arg;

	if (dmt_is_data(e) && !tfind(&op, &txn->writes, compare_writes))
		dmt_write_op(&txn->msg, &op);
	return 0;
}

/* Release 1.4 lacks DMT_OP_REPLACE. This has the same effect, but conflicts with any change. */
static __s64 submit_difference(struct dmring_txn *txn, struct encoding enc, __u64 deadline)
{
	enc.present = txn->view.root;
	enc.prefix = replaced_prefix(txn);

	dmring_why_clear();
	expect_range(txn, enc.prefix);
	dmt_view_each(txn->view, enc.prefix, delete_unless_written, txn);
	return submit(txn, enc, deadline);
}

static __s64 submit_replacement(struct dmring_txn *txn, struct encoding enc, __u64 deadline)
{
	struct dmt_op op = { .code = DMT_OP_REPLACE, .key = replaced_prefix(txn) };
	struct encoding replacing = enc;
	size_t len = txn->msg.len;
	__s64 ret;

	replacing.request.replaces = true;
	dmt_write_op(&txn->msg, &op);
	ret = submit(txn, replacing, deadline);
	if (ret != -EPROTONOSUPPORT && ret != -EMSGSIZE)
		return ret;

	txn->msg.len = len;
	return submit_difference(txn, enc, deadline);
}

/* A lease counts as a lock if its transaction has a condition, such as that the key is absent. */
static int64_t commit(struct dmring_txn *txn, __u64 deadline)
{
	struct encoding enc = {
		.request = {
			.msg = &txn->msg, .session = txn->session,
			.writes = txn->writes || txn->replaces,
		},
	};
	__s64 ret = dmt_may_wait(txn->table);

	if (ret)
		return ret;
	if (txn->error)
		return dmring_fail(txn->error,
				   "an earlier operation of the transaction failed: %s",
				   dmring_strerror(txn->error));
	enc.fenced = txn->msg.len > DMT_HEAD_SIZE &&
		     !(txn->table->opts.flags & DMRING_TABLE_UNFENCED);
	if (txn->replaces)
		ret = submit_replacement(txn, enc, deadline);
	else
		ret = submit(txn, enc, deadline);

	if (ret > 0)
		end_sections(txn);
	return ret;
}

int64_t dmring_table_commit(struct dmring_txn *txn, int timeout_ms)
{
	__s64 ret = usable(txn) ?: commit(txn, deadline_in(timeout_ms));

	dmring_table_abort(txn);
	return ret;
}

static int64_t write_once(struct dmring_table *t, struct dmt_op op, __u64 version, __u64 deadline)
{
	struct dmring_txn txn;
	__s64 ret;

	init(&txn, t);
	txn.is_lock_op = is_hidden(op.key);
	ret = dmring_txn_expect(&txn, op.key.data, op.key.len, version) ?: add_write(&txn, op) ?:
	      commit(&txn, deadline);
	release(&txn);
	return ret;
}

static int64_t write_if(struct dmring_table *t, struct dmt_op op, __u64 version, int timeout_ms)
{
	return dmt_usable(t) ?: write_once(t, op, version, deadline_in(timeout_ms));
}

/* The locks of the thread's other sections do not matter, or losing one would leak this one. */
static int64_t unlock_once(struct dmring_table *t, struct dmt_bytes key, __u64 version,
			   __u64 deadline)
{
	char name[DMT_MARK_SIZE];
	struct dmt_bytes mark = dmt_mark_key(name, key);
	struct dmring_txn txn;
	__s64 ret;

	init(&txn, t);
	txn.is_lock_op = true;
	/* The commit reports the errors of these calls. */
	dmring_txn_expect(&txn, key.data, key.len, version);
	dmring_txn_del(&txn, key.data, key.len);
	dmring_txn_del(&txn, mark.data, mark.len);

	ret = commit(&txn, deadline);
	release(&txn);
	return ret;
}

/* An unlock is repeated if only an update of the lock has come first. */
static int64_t unlock(struct dmring_table *t, struct dmt_bytes key, __u64 token, __u64 deadline)
{
	__u64 tried, version = dmt_own_version(t, key, token) ?: token;
	__s64 ret;

	do {
		tried = version;
		ret = unlock_once(t, key, tried, deadline);
		version = dmt_own_version(t, key, token);
	} while (ret == -EAGAIN && version > tried);
	return ret;
}

int64_t dmring_table_put_if(struct dmring_table *t, const void *key, size_t key_len,
			    const void *value, size_t len, uint64_t version, unsigned int flags,
			    int timeout_ms)
{
	return check_flags(flags) ?: write_if(t, (struct dmt_op){
		.code = flags ? DMT_OP_LEASE : DMT_OP_PUT, .key = { key, key_len },
		.value = { value, len } }, version, timeout_ms);
}

int64_t dmring_table_put_ttl(struct dmring_table *t, const void *key, size_t key_len,
			     const void *value, size_t len, uint64_t version, uint64_t ttl_ms,
			     int timeout_ms)
{
	return write_if(t, (struct dmt_op){
		.code = DMT_OP_EXPIRING, .key = { key, key_len }, .value = { value, len },
		.number = ttl_ms }, version, timeout_ms);
}

int64_t dmring_table_del_if(struct dmring_table *t, const void *key,
			    size_t key_len, uint64_t version, int timeout_ms)
{
	struct dmt_op op = { .code = DMT_OP_DEL, .key = { key, key_len } };
	__s64 ret = dmt_may_wait(t) ?: dmt_check_key(key_len);
	__u64 token;

	if (ret)
		return ret;

	token = dmt_section_unlock(t, op.key, version);
	if (!token && !dmt_own_version(t, op.key, version))
		return write_if(t, op, version, timeout_ms);

	ret = unlock(t, op.key, token ?: version, deadline_in(timeout_ms));
	if (ret == -EAGAIN && version == DMRING_TABLE_ANY)
		return dmring_fail(-ENOLCK, "the lock is lost, so its key was not deleted");
	return ret;
}

int64_t dmring_table_put(struct dmring_table *t, const void *key, size_t key_len,
			 const void *value, size_t len, int timeout_ms)
{
	return dmring_table_put_if(t, key, key_len, value, len, DMRING_TABLE_ANY, 0, timeout_ms);
}

int64_t dmring_table_del(struct dmring_table *t, const void *key, size_t key_len, int timeout_ms)
{
	return dmring_table_del_if(t, key, key_len, DMRING_TABLE_ANY, timeout_ms);
}

int64_t dmt_commit_op(struct dmring_table *t, const struct dmt_op *op, int timeout_ms)
{
	struct dmt_buf msg = { 0 };
	struct dmt_request request = { .msg = &msg, .writes = op->code != DMT_OP_FORGET };
	__s64 ret;

	dmt_write_head(&msg, DMT_TXN, 0, 0);
	dmt_write_op(&msg, op);
	ret = dmt_may_wait(t) ?: dmt_submit_write(t, &request, deadline_in(timeout_ms));
	dmt_buf_free(&msg);
	return ret;
}

int64_t dmring_table_del_prefix(struct dmring_table *t, const void *prefix, size_t prefix_len,
				int timeout_ms)
{
	struct dmt_op op = { .code = DMT_OP_DEL_PREFIX, .key = { prefix, prefix_len } };

	return dmt_check_prefix(prefix_len) ?: dmt_commit_op(t, &op, timeout_ms);
}

int64_t dmring_table_sync(struct dmring_table *t, int timeout_ms)
{
	return dmt_may_wait(t) ?: dmt_sync(t, false, deadline_in(timeout_ms));
}
