// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: copying a table into a new arena
 *
 * A snapshot is copied node by node, and the later steps are then repeated. Both happen in slices,
 * while the old arena is in use.
 */
#include "compact.h"

#define INDEX_BYTES	20	/* for each entry, at most */
#define SPACE_MIN	(16 << 20)

struct subtree {
	const struct dmt_node *from;
	struct dmt_ptr *to;
};

__u64 dmt_live_size(const struct dmt_step *step)
{
	return step->bytes +
	       (__u64)dmt_tree_count(dmt_root(step)) * (sizeof(struct dmt_node) + INDEX_BYTES);
}

static void push(struct dmt_compaction *c, const struct dmt_node *from, struct dmt_ptr *to)
{
	struct subtree subtree = { from, to };

	if (from)
		dmt_buf_add(&c->nodes, &subtree, sizeof(subtree));
}

int dmt_compaction_begin(struct dmt_compaction *c, struct dmt_snapshot from, __u64 extra,
			 bool shared)
{
	if (dmt_journal_create(&c->to, dmt_live_size(from.step) + extra + SPACE_MIN, shared,
			       from.arena->header->secret))
		return -ENOMEM;
	c->step = from.step;
	c->to.bytes = from.step->bytes;
	dmt_journal_set_origin(&c->to, dmt_origin(from.step));
	push(c, dmt_root(from.step), &c->to.arena->header->root);
	return 0;
}

static void copy_node(struct dmt_compaction *c, struct subtree s)
{
	const struct dmt_entry *e = dmt_get(&s.from->entry);
	size_t size = dmt_entry_size(e->key_len, e->len);
	struct dmt_node *n = dmt_alloc(&c->to.heap, sizeof(*n));
	int i;

	*n = *s.from;
	dmt_set(s.to, n);
	dmt_set(&n->entry, memcpy(dmt_alloc(&c->to.heap, size), e, size));
	for (i = 0; i < 2; i++)
		push(c, dmt_get(&s.from->child[i]), &n->child[i]);
}

int dmt_compaction_copy(struct dmt_compaction *c, size_t nodes)
{
	while (c->nodes.len && !c->nodes.failed && nodes--) {
		c->nodes.len -= sizeof(struct subtree);
		copy_node(c, *(struct subtree *)(c->nodes.data + c->nodes.len));
	}
	if (c->nodes.failed)
		return -ENOMEM;
	if (c->nodes.len)
		return 0;
	return dmt_journal_head(&c->to) ? 1 : dmt_journal_append(&c->to, c->step) ?: 1;
}

static void repeat_changes(struct dmt_journal *to, const struct dmt_step *step)
{
	const struct dmt_change *change;

	for (change = step->change; change < step->change + step->count; change++) {
		const struct dmt_entry *e = dmt_get(&change->entry);

		if (change->deleted)
			dmt_journal_del(to, dmt_key(e));
		else
			dmt_journal_put(to, dmt_key(e), dmt_value(e), e);
	}
}

static int repeat(struct dmt_compaction *c, const struct dmt_step *step)
{
	/* The trees have the same shape, so the step takes no more space than it did. */
	size_t size = (__u8 *)(step->change + step->count) - (__u8 *)c->step;

	if (size > dmt_journal_free_space(&c->to))
		return -ENOSPC;
	if (step < c->recent && !step->count && step->mark == c->step->mark)
		return 0;
	if (dmt_origin(step) != dmt_origin(c->step))
		dmt_journal_set_origin(&c->to, dmt_origin(step));
	repeat_changes(&c->to, step);
	return dmt_journal_append(&c->to, step);
}

int dmt_compaction_replay(struct dmt_compaction *c, size_t steps)
{
	const struct dmt_step *next;
	int ret = 0;

	while (!ret && (next = dmt_get(&c->step->next))) {
		if (!steps--)
			return 0;
		ret = repeat(c, next);
		c->step = next;
	}
	return ret ?: 1;
}

void dmt_compaction_free(struct dmt_compaction *c)
{
	dmt_journal_free(&c->to);
	dmt_buf_free(&c->nodes);
	*c = (struct dmt_compaction){ 0 };
}
