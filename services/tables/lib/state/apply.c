// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Applying a transaction to the replicated state: check all its conditions, then do all its writes
 */
#include "state.h"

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
	struct dmt_op op;

	while (dmt_read_op(&ops, &op)) {
		if (op.code == DMT_OP_DEL)
			dmt_journal_del(j, op.key);
		else if (op.code == DMT_OP_DEL_PREFIX)
			delete_prefix(j, op.key);
		else if (op.code == DMT_OP_ADVANCE)
			s->version = op.number > s->version ? op.number : s->version;
		else if (op.code >= DMT_OP_PUT)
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

int dmt_state_txn(struct dmt_state *s, const struct dmt_msg *m, bool local)
{
	struct dmt_member *sender = dmt_state_member(s, m->session);
	struct dmt_outcome outcome = { m->session, m->ref, -EAGAIN };

	if (sender)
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
