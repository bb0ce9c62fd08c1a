// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The hash index, which finds a key faster than the search tree does
 *
 * Unlike the tree, the index is changed in place. So the writer hides the index before it publishes
 * a revision, and shows it again once it is up to date. Meanwhile, readers search the tree. A
 * reader that is already in the index finds the old entry or a newer one. Either was current at
 * some time during its call, so nobody has to wait.
 *
 * A new index is filled in slices, because the writer is evicted if it leaves the ring unread.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include "lookup.h"

#define FILL_SLICE	4096	/* entries */
#define APPLY_MAX	65536	/* changes; after a larger revision, a new index is filled */
#define SLOTS_MIN	64

static size_t slots_for(__u32 entries)
{
	size_t slots = SLOTS_MIN;

	while (slots < entries * 5ULL / 2)
		slots *= 2;
	return slots;
}

size_t dmt_index_size(__u32 entries)
{
	return sizeof(struct dmt_index) + slots_for(entries) * sizeof(struct dmt_ptr);
}

struct dmt_index *dmt_index_init(void *memory, __u32 entries)
{
	struct dmt_index *index = memory;

	index->mask = slots_for(entries) - 1;
	return index;
}

static bool is_occupied(const struct dmt_ptr *slot)
{
	const struct dmt_entry *e = dmt_get(slot);

	return e && e->key_len;
}

/* Reuse the slots of deleted entries. Otherwise each cycle of a busy lock would use up a slot. */
static void add_absent(struct dmt_index *index, const struct dmt_entry *e)
{
	size_t at = e->hash & index->mask;

	while (is_occupied(&index->slot[at]))
		at = (at + 1) & index->mask;
	index->used += !index->slot[at].delta;
	index->count++;
	dmt_store(&index->slot[at], e);
}

/* Adds @e unless dmt_index_apply() has already done so. Returns 1 at the end of a slice. */
static int fill_one(const struct dmt_entry *e, void *arg)
{
	struct dmt_index *index = arg;
	size_t at;

	if (dmt_index_probe(index, dmt_key(e), e->hash, &at))
		return 0;
	add_absent(index, e);
	dmt_set(&index->filled, e);
	return !(index->count % FILL_SLICE);
}

bool dmt_index_fill(struct dmt_index *index, const struct dmt_node *root)
{
	const struct dmt_entry *last = dmt_get(&index->filled);

	if (index->count < dmt_tree_count(root))
		dmt_tree_each_after(root, last ? dmt_key(last) : DMT_EMPTY, fill_one, index);
	return index->count == dmt_tree_count(root);
}

static void apply_change(struct dmt_index *index, const struct dmt_header *h,
			 const struct dmt_change *change)
{
	const struct dmt_entry *e = dmt_get(&change->entry);
	size_t at;

	if (dmt_index_probe(index, dmt_key(e), e->hash, &at)) {
		index->count -= change->deleted;
		dmt_store(&index->slot[at], change->deleted ? (void *)h->tombstone : (void *)e);
	} else if (!change->deleted) {
		add_absent(index, e);
	}
}

bool dmt_index_apply(struct dmt_index *index, const struct dmt_header *h,
		     const struct dmt_revision *rev)
{
	/* The worst case: all existing tombstones, all entries, and a tombstone for each change. */
	__u64 slots = index->used - index->count + dmt_tree_count(dmt_root(rev)) + rev->count;
	__u32 i;

	if (slots > index->mask / 2 || rev->count > APPLY_MAX)
		return false;
	for (i = 0; i < rev->count; i++)
		apply_change(index, h, &rev->change[i]);
	return true;
}
