// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Compaction: copying a table into a new arena, which leaves the garbage behind
 *
 * The tree of one snapshot is copied node by node, and the later revisions are then replayed on the
 * copy. Both happen in slices, while the old arena stays in use.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include "store.h"

#define INDEX_BYTES	20	/* the most that one entry takes in the hash index */
#define SPACE_MIN	(16 << 20)

struct subtree {
	const struct dmt_node *from;
	struct dmt_ptr *to;
};

__u64 dmt_live_size(const struct dmt_revision *rev)
{
	return rev->bytes +
	       (__u64)dmt_tree_count(dmt_root(rev)) * (sizeof(struct dmt_node) + INDEX_BYTES);
}

static void push(struct dmt_compaction *c, const struct dmt_node *from, struct dmt_ptr *to)
{
	struct subtree subtree = { from, to };

	if (from)
		dmt_buf_add(&c->nodes, &subtree, sizeof(subtree));
}

int dmt_compaction_begin(struct dmt_compaction *c, struct dmt_snapshot from, __u64 need,
			 __u64 spare, bool shared)
{
	__u64 size = dmt_live_size(from.rev) + need + SPACE_MIN;

	if (size < DMT_ARENA_MAX)
		size = MIN(size + spare, DMT_ARENA_MAX);
	if (dmt_journal_create(&c->to, size, shared, from.arena->header->secret))
		return -ENOMEM;
	c->rev = from.rev;
	c->clock_ahead = from.arena->clock_ahead / 1000000;
	c->to.bytes = from.rev->bytes;
	dmt_journal_set_origin(&c->to, dmt_origin(from.rev));
	push(c, dmt_root(from.rev), &c->to.arena->header->root);
	return 0;
}

static __u64 on_own_clock(const struct dmt_compaction *c, __u64 time)
{
	if (!time || time == DMT_NEVER)
		return time;
	return dmt_valid_expiry(time - c->clock_ahead);
}

static void copy_node(struct dmt_compaction *c, struct subtree s)
{
	const struct dmt_entry *e = dmt_get(&s.from->entry);
	size_t size = dmt_entry_size(e->key_len, e->len);
	struct dmt_node *n = dmt_alloc(&c->to.heap, sizeof(*n));
	struct dmt_entry *copy = memcpy(dmt_alloc(&c->to.heap, size), e, size);
	int i;

	*n = *s.from;
	n->soonest = on_own_clock(c, n->soonest);
	copy->expires = on_own_clock(c, e->expires);

	dmt_set(s.to, n);
	dmt_set(&n->entry, copy);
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
	if (dmt_journal_head(&c->to))
		return 1;
	return dmt_journal_append(&c->to, c->rev) ?: 1;
}

static void replay_changes(struct dmt_journal *to, const struct dmt_revision *rev)
{
	const struct dmt_change *change;

	for (change = rev->change; change < rev->change + rev->count; change++)
		dmt_journal_repeat(to, dmt_get(&change->entry), change->deleted);
}

static int replay(struct dmt_compaction *c, const struct dmt_revision *rev)
{
	/*
	 * Both trees have the same shape, so the revision needs no more space than in the old
	 * arena.
	 */
	size_t size = (__u8 *)(rev->change + rev->count) - (__u8 *)c->rev;

	if (size > dmt_journal_free_space(&c->to))
		return -ENOSPC;
	if (rev < c->recent && !rev->count && rev->position == c->rev->position)
		return 0;
	if (dmt_origin(rev) != dmt_origin(c->rev))
		dmt_journal_set_origin(&c->to, dmt_origin(rev));
	replay_changes(&c->to, rev);
	return dmt_journal_append(&c->to, rev);
}

int dmt_compaction_replay(struct dmt_compaction *c, size_t revs)
{
	const struct dmt_revision *next;
	int ret = 0;

	while (!ret && (next = dmt_get(&c->rev->next))) {
		if (!revs--)
			return 0;
		ret = replay(c, next);
		c->rev = next;
	}
	return ret ?: 1;
}

void dmt_compaction_free(struct dmt_compaction *c)
{
	dmt_journal_free(&c->to);
	dmt_buf_free(&c->nodes);
	*c = (struct dmt_compaction){ 0 };
}
