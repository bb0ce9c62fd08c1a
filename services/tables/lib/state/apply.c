// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Applying a transaction to the replicated state: check all its conditions, then do all its writes
 */
#include "common/text/table-lock.h"
#include "state.h"

bool dmt_is_data(const struct dmt_entry *e)
{
	__u64 token, ttl_ms;

	if (e->owner)
		return false;
	return !e->expires || !table_lock_scan(dmt_value(e).data, e->len, &token, &ttl_ms);
}

bool dmt_put_changes_nothing(const struct dmt_node *root, struct dmt_bytes prefix,
			     const struct dmt_op *op)
{
	const struct dmt_entry *e = op->code == DMT_OP_PUT ? dmt_tree_find(root, op->key) : NULL;

	if (!e || e->owner || e->expires || !dmt_has_prefix(e, prefix))
		return false;
	return !dmt_compare(dmt_value(e), op->value);
}

static bool key_holds(const struct dmt_state *s, const struct dmt_op *op)
{
	const struct dmt_entry *e = dmt_tree_find(dmt_state_root(s), op->key);

	if (!e)
		return op->number == DMRING_TABLE_ABSENT;
	return op->number == e->version || op->number == DMRING_TABLE_PRESENT;
}

/*
 * Checks that no key with the prefix has changed. A put raises the newest version in the range, and
 * deletions without a put lower the count. So deleted keys need no tombstones.
 */
static bool range_holds(const struct dmt_state *s, const struct dmt_op *op)
{
	struct dmt_summary now = dmt_tree_summary(dmt_state_root(s), op->key);

	return now.newest == op->number && now.count == op->count;
}

/* Returns the number of operations, or -errno if the transaction must be rejected. */
static int check(const struct dmt_state *s, struct dmt_reader ops)
{
	struct dmt_op op;
	int count;

	for (count = 0; dmt_read_op(&ops, &op); count++) {
		if (op.code == DMT_OP_EXPECT && !key_holds(s, &op))
			return -EAGAIN;
		if (op.code == DMT_OP_RANGE && !range_holds(s, &op))
			return -EAGAIN;
		if (op.code == DMT_OP_FORGET)
			return -EINVAL;
		if (op.code == DMT_OP_REPLACE && !dmt_state_assembles(s))
			return -EPROTONOSUPPORT;
	}
	return count;
}

static void delete_prefix(struct dmt_journal *j, struct dmt_bytes prefix)
{
	const struct dmt_entry *e;

	dmt_journal_del(j, prefix);
	while ((e = dmt_tree_after(dmt_journal_root(j), prefix)) && dmt_has_prefix(e, prefix))
		dmt_journal_del(j, dmt_key(e));
}

/* A walk through the entries and the puts, which are both in key order. @put is the next put. */
struct sweep {
	struct dmt_journal *journal;
	struct dmt_reader ops;
	struct dmt_op put;
	bool has_put;
};

static void next_put(struct sweep *sw)
{
	do {
		sw->has_put = dmt_read_op(&sw->ops, &sw->put);
	} while (sw->has_put && !dmt_op_is_put(&sw->put));
}

static int delete_unless_put(const struct dmt_entry *e, void *sweep)
{
	struct sweep *sw = sweep;

	while (sw->has_put && dmt_compare(sw->put.key, dmt_key(e)) < 0)
		next_put(sw);

	if (dmt_is_data(e) && (!sw->has_put || dmt_compare(sw->put.key, dmt_key(e))))
		dmt_journal_del(sw->journal, dmt_key(e));
	return 0;
}

/* The walk uses the last revision, whose nodes the deletions do not change. */
static void delete_others(struct dmt_journal *j, struct dmt_bytes prefix, struct dmt_reader ops)
{
	struct sweep sw = { .journal = j, .ops = ops };
	const struct dmt_revision *last = dmt_journal_head(j);

	next_put(&sw);
	dmt_tree_each(dmt_root(last), prefix, delete_unless_put, &sw);
}

static void put(struct dmt_state *s, const struct dmt_op *op, struct dmt_member *sender,
		__u64 version)
{
	struct dmt_entry like = { .version = version };

	if (op->code == DMT_OP_LEASE) {
		like.owner = sender->session;
		sender->leases = true;
	}
	if (op->code == DMT_OP_EXPIRING)
		like.expires = boottime_ns() / 1000000 + 1 + op->number;
	dmt_journal_put(&s->store.journal, op->key, op->value, &like);
}

static void write_all(struct dmt_state *s, struct dmt_reader ops, struct dmt_member *sender)
{
	struct dmt_journal *j = &s->store.journal;
	struct dmt_op op, replace = { 0 };

	while (dmt_read_op(&ops, &op)) {
		if (op.code == DMT_OP_REPLACE)
			replace = op;
		if (replace.code && dmt_put_changes_nothing(dmt_state_root(s), replace.key, &op))
			continue;

		if (op.code == DMT_OP_REPLACE)
			delete_others(j, op.key, ops);
		else if (op.code == DMT_OP_DEL)
			dmt_journal_del(j, op.key);
		else if (op.code == DMT_OP_DEL_PREFIX)
			delete_prefix(j, op.key);
		else if (op.code == DMT_OP_ADVANCE)
			s->version = op.number > s->version ? op.number : s->version;
		else if (dmt_op_is_put(&op))
			put(s, &op, sender, s->version + 1);
	}
	if (!j->changes.len && !j->changes.failed)
		return;
	s->version++;
	s->origin_changed |= !s->origin.id;
	s->origin.id = s->origin.id ?: sender->session;
}

static int execute(struct dmt_state *s, struct dmt_reader ops, struct dmt_member *sender)
{
	struct dmt_reader first = ops;
	struct dmt_op op;
	int count;

	if (dmt_read_op(&first, &op) && op.code == DMT_OP_FORGET && !first.left)
		return dmt_voters_forget(&s->voters, s->version, op.count);
	count = check(s, ops);
	if (count < 0)
		return count;
	if (dmt_store_reserve(&s->store, count, ops.left))
		return -ENOMEM;
	write_all(s, ops, sender);
	return 0;
}

static int take_part(struct dmt_state *s, const struct dmt_msg *m, struct dmt_member *sender)
{
	int ret = dmt_parts_add(s, sender, m);
	struct dmt_reader ops;

	if (!ret && !m->part.offset)
		dmt_store_prepare(&s->store, m->part.total);
	if (ret <= 0)
		return ret;

	ops = (struct dmt_reader){ .at = sender->parts->ops.data, .left = sender->parts->ops.len };
	ret = dmt_ops_valid(ops) ? execute(s, ops, sender) : -EBADMSG;
	dmt_parts_drop(sender);
	return ret;
}

int dmt_state_txn(struct dmt_state *s, const struct dmt_msg *m, bool local)
{
	struct dmt_member *sender = dmt_state_member(s, m->session);
	struct dmt_outcome outcome = { m->session, m->ref, -EAGAIN };

	if (sender && m->type == DMT_PART)
		outcome.error = take_part(s, m, sender);
	else if (sender)
		outcome.error = execute(s, m->body, sender);
	if (outcome.error == -ENOMEM)
		return -ENOMEM;
	return dmt_state_seal(s, local ? &outcome : NULL);
}

void dmt_write_deletion(struct dmt_buf *b, const struct dmt_entry *e)
{
	struct dmt_op op = { .code = DMT_OP_EXPECT, .key = dmt_key(e), .number = e->version };

	dmt_write_op(b, &op);
	op.code = DMT_OP_DEL;
	dmt_write_op(b, &op);
}
