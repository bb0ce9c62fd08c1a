// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Making the conditions of a transaction agree with reads, which hide expired entries
 *
 * A replica checks conditions without a clock, because all replicas must reach the same result. To
 * it, an expired entry exists until it is deleted. So before a handle sends a transaction, it sends
 * the deletion of each expired entry that a condition covers. The ring keeps that order.
 *
 * Each deletion is a conditional transaction of its own, whose outcome does not matter: it fails
 * only if the entry has been deleted or written again.
 */
#include "table.h"

/* @prefix: that of the condition whose range is being searched */
struct purge {
	dmt_send_fn *send;
	void *arg;
	struct dmt_bytes prefix;
};

static int send_deletion(const struct purge *p, const struct dmt_entry *e)
{
	struct dmt_buf msg = { 0 };
	int ret;

	dmt_write_head(&msg, DMT_TXN, 0, 0);
	dmt_write_deletion(&msg, e);
	ret = p->send(&msg, p->arg);
	dmt_buf_free(&msg);
	return ret;
}

static int purge_if_in_range(const struct dmt_entry *e, void *purge)
{
	const struct purge *p = purge;

	return dmt_has_prefix(e, p->prefix) ? send_deletion(p, e) : 0;
}

static int purge_condition(struct purge *p, struct dmt_view v, const struct dmt_op *op)
{
	const struct dmt_entry *e;

	if (op->code == DMT_OP_RANGE) {
		p->prefix = op->key;
		return dmt_tree_each_expired(v.root, v.now, purge_if_in_range, p);
	}

	e = op->code == DMT_OP_EXPECT ? dmt_tree_find(v.root, op->key) : NULL;
	return e && dmt_is_expired(e, v.now) ? send_deletion(p, e) : 0;
}

int dmt_purge(struct dmring_table *t, struct dmt_reader ops, dmt_send_fn *send, void *arg)
{
	struct purge p = { .send = send, .arg = arg };
	struct dmt_snapshot snap;
	struct dmt_view v;
	struct dmt_op op;
	int ret = 0;

	if (!ops.left)
		return 0;

	/* Conditions are checked against the last revision, even if that is not durable yet. */
	dmt_snapshot_last(t, &snap);
	snap.rev = dmt_load(&snap.arena->header->head);
	v = dmt_view_of(snap);

	while (!ret && dmt_view_hides(v) && dmt_read_op(&ops, &op))
		ret = purge_condition(&p, v, &op);

	dmt_arena_put(snap.arena);
	return ret;
}
