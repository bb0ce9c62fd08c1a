// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The rules of locks for a transaction that writes
 *
 * - It commits only while the locks of the thread's sections are held.
 * - It does not put a value over a held lock.
 * - If it deletes a lock, it deletes the lock's mark too.
 *
 * The replicas know nothing of these rules. The handle looks at its own copy of the table, and
 * appends ordinary operations to the message. Their conditions fail if that copy was outdated. The
 * copy is current after such a conflict, so the handle looks again.
 */
#include "store/lookup.h"
#include "table.h"

#define EXTRA_BYTES_MAX	8000
#define NEW_KEYS_MAX	64

/**
 * struct plan - what the rules make of a transaction, in one snapshot
 * @is_current: the handle has seen all commits that were acknowledged before the call
 * @deadline: of the call
 * @arena: that of the snapshot, or NULL if the handle has never had the table
 * @view: the snapshot
 * @extra: the operations to append
 * @is_guarded: the thread is in a section
 */
struct plan {
	struct dmring_table *table;
	const struct dmt_request *request;
	bool is_current;
	__u64 deadline;
	const struct dmt_arena *arena;
	struct dmt_view view;
	struct dmt_buf extra;
	bool is_guarded;
};

/* The index is much faster than the tree. It may be newer than the snapshot; that is harmless. */
static const struct dmt_entry *look_up(const struct plan *p, struct dmt_bytes key)
{
	const struct dmt_entry *e = p->arena ? dmt_index_find(p->arena->header, key) : NULL;

	/* An entry that may be a lock must be of the same snapshot as its mark. */
	return e && (e->owner || e->expires) ? dmt_view_find(p->view, key) : e;
}

static void delete_mark(struct plan *p, const struct dmt_entry *lock)
{
	char name[DMT_MARK_SIZE];
	struct dmt_op op = { .code = DMT_OP_DEL, .key = dmt_mark_key(name, dmt_key(lock)) };

	dmt_write_op(&p->extra, &op);
}

/* A gateway turns a lease into a lock that expires, and renews that. Both keep the token. */
static int plan_key(struct plan *p, const struct dmt_op *op)
{
	const struct dmt_entry *e = look_up(p, op->key);
	__u64 token = dmt_lock_token(p->view.root, e);

	if (!token)
		return 0;
	if (dmt_op_is_put(op) &&
	    (op->code != DMT_OP_EXPIRING || dmt_expiring_token(op->value) != token))
		return dmring_fail(-EBUSY, "cannot put \"%.60s\": the key is a held lock; %s",
				   e->data,
				   "use another key for data, or update the value through the lock");

	if (e->owner)
		delete_mark(p, e);
	return 0;
}

struct prefix_walk {
	struct plan *plan;
	struct dmt_bytes prefix;
};

/* A mark that stays is harmless, and ends with its session. So the message need not grow much. */
static int plan_lease_in_prefix(const struct dmt_entry *e, void *arg)
{
	const struct prefix_walk *walk = arg;

	if (dmt_has_prefix(e, walk->prefix) && dmt_lock_token(walk->plan->view.root, e))
		delete_mark(walk->plan, e);
	return walk->plan->extra.len > EXTRA_BYTES_MAX;
}

static int plan_op(struct plan *p, const struct dmt_op *op)
{
	if (dmt_op_is_put(op) || op->code == DMT_OP_DEL)
		return plan_key(p, op);

	if (op->code == DMT_OP_DEL_PREFIX)
		dmt_tree_each_lease(p->view.root, plan_lease_in_prefix,
				    &(struct prefix_walk){ p, op->key });
	return 0;
}

/* A caller that does not wait for outcomes is gone when a conflict calls for another attempt. */
static bool is_pipelined(const struct plan *p)
{
	return !left_ms(p->deadline) || load_relaxed(&p->table->unsure);
}

/* A transaction's conditions precede its puts. */
static bool has_condition(const struct plan *p, struct dmt_bytes key)
{
	struct dmt_reader ops = dmt_ops_of(p->request->msg);
	struct dmt_op op;

	while (dmt_read_op(&ops, &op) && !dmt_op_is_put(&op)) {
		if (op.code == DMT_OP_EXPECT && !dmt_compare(op.key, key))
			return true;
	}
	return false;
}

/*
 * A new key may be a lock that the handle has not seen yet. A condition finds that out without a
 * round trip of its own. Returns false if there are too many such keys.
 */
static bool expect_no_new_locks(struct plan *p)
{
	struct dmt_op op, absent = { .code = DMT_OP_EXPECT, .number = DMRING_TABLE_ABSENT };
	struct dmt_reader ops = dmt_ops_of(p->request->msg);
	int left = NEW_KEYS_MAX;

	while (dmt_read_op(&ops, &op)) {
		if (!dmt_op_is_put(&op) || look_up(p, op.key))
			continue;
		if (!left--)
			return false;

		absent.key = op.key;
		if (!has_condition(p, op.key))
			dmt_write_op(&p->extra, &absent);
	}
	return true;
}

static int plan_writes(struct plan *p)
{
	struct dmt_reader ops = dmt_ops_of(p->request->msg);
	struct dmt_op op;
	int ret = 0;

	if (!p->is_current && !is_pipelined(p) && !expect_no_new_locks(p))
		return -EBUSY;
	if (!p->view.root || (!p->view.root->leased && p->view.root->soonest == DMT_NEVER))
		return 0;

	while (!ret && dmt_read_op(&ops, &op))
		ret = plan_op(p, &op);
	return ret;
}

/* Fills p->extra, which must be empty. Returns 0, -ENOLCK, or -EBUSY if a put may hit a lock. */
static int make_plan(struct plan *p)
{
	struct dmt_snapshot snap;
	int ret;

	dmring_why_clear();
	ret = dmt_sections_check(p->table, p->is_current, &p->extra);
	if (ret)
		return ret;
	p->is_guarded = p->extra.len;

	dmt_snapshot_last(p->table, &snap);
	p->arena = snap.arena;
	p->view = dmt_view_of(snap);
	ret = plan_writes(p);
	dmt_arena_put(snap.arena);
	return ret;
}

static int check_sections(struct dmring_table *t)
{
	return dmt_sections_check(t, false, NULL);
}

static __s64 submit_plan(const struct plan *p)
{
	struct dmt_request request = *p->request;
	size_t len = request.msg->len;
	__s64 ret;

	if (p->extra.len)
		dmt_buf_add(request.msg, p->extra.data, p->extra.len);
	request.msg->failed |= p->extra.failed;
	request.check = p->is_guarded ? check_sections : NULL;

	ret = dmt_submit(p->table, &request, p->deadline);
	request.msg->len = len;
	return ret;
}

/*
 * Before a put is rejected, a round trip shows whether its key is a held lock. It carries the
 * caller's conditions, because one that fails is the better explanation.
 */
static __s64 submit_conditions(const struct plan *p)
{
	struct dmt_reader ops = dmt_ops_of(p->request->msg);
	struct dmt_buf msg = { 0 };
	const struct dmt_request request = {
		.msg = &msg, .session = p->request->session,
		.check = p->is_guarded ? check_sections : NULL,
	};
	struct dmt_op op;
	__s64 ret;

	dmring_why_clear();
	dmt_write_head(&msg, DMT_TXN, 0, 0);
	while (dmt_read_op(&ops, &op)) {
		if (op.code == DMT_OP_EXPECT || op.code == DMT_OP_RANGE)
			dmt_write_op(&msg, &op);
	}

	ret = dmt_submit(p->table, &request, p->deadline);
	dmt_buf_free(&msg);
	return ret;
}

static bool is_same_buf(const struct dmt_buf *a, const struct dmt_buf *b)
{
	return a->len == b->len && (!a->len || !memcmp(a->data, b->data, a->len));
}

/* Plans again after a conflict. Returns -EAGAIN if the caller's own conditions have caused it. */
static int revise_plan(struct plan *p)
{
	struct dmt_buf failed = p->extra;
	int ret;

	p->extra = (struct dmt_buf){ 0 };
	p->is_current = true;
	ret = make_plan(p);
	if (!ret && is_same_buf(&failed, &p->extra))
		ret = -EAGAIN;

	dmt_buf_free(&failed);
	return ret;
}

/* Returns 0 if no put hits a lock in the current table. */
static int confirm_rejection(struct plan *p)
{
	__s64 outcome = submit_conditions(p);
	int ret;

	if (outcome < 0 && outcome != -EAGAIN)
		return outcome;

	p->extra.len = 0;
	p->is_current = true;
	ret = make_plan(p);
	if (ret == -ENOLCK || outcome != -EAGAIN)
		return ret;

	dmring_why_clear();
	return -EAGAIN;
}

static __s64 follow_rules(struct plan *p)
{
	__s64 ret = make_plan(p);

	for (;;) {
		if (ret == -EBUSY)
			ret = confirm_rejection(p);
		if (ret)
			return ret;

		ret = submit_plan(p);
		if (ret != -EAGAIN || !p->extra.len)
			return ret;

		ret = revise_plan(p);
	}
}

int64_t dmt_submit_write(struct dmring_table *t, const struct dmt_request *req, __u64 deadline)
{
	struct plan p = { .table = t, .request = req, .deadline = deadline };
	__s64 ret;

	if (!req->writes || req->msg->failed)
		return dmt_submit(t, req, deadline);

	ret = follow_rules(&p);
	dmt_buf_free(&p.extra);
	return ret;
}
