// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: the hash index, which makes single reads cheap
 *
 * The index is changed in place. The writer therefore hides it before it publishes a step, until
 * the two agree; meanwhile readers search the tree. A reader that was already in the index finds
 * the old or a newer entry, and each was current during its call. Nobody waits.
 *
 * A new index is filled in slices, because a thread that left the ring unread would be evicted.
 */
#include "index.h"

#define FILL_SLICE	4096	/* entries */
#define SLOTS_MIN	64

/* The entry, or NULL; *@at is where the search has ended */
static inline const struct dmt_entry *probe(const struct dmt_index *index, struct dmt_bytes key,
					    __u32 hash, size_t *at)
{
	for (*at = hash & index->mask;; *at = (*at + 1) & index->mask) {
		const struct dmt_entry *e = dmt_load(&index->slot[*at]);

		if (!e || (e->hash == hash && e->key_len == key.len &&
			   !memcmp(e->data, key.data, key.len)))
			return e;
	}
}

const struct dmt_entry *dmt_index_find(const struct dmt_header *h, struct dmt_bytes key)
{
	const struct dmt_index *index = dmt_load(&h->index);
	size_t at;

	if (index)
		return probe(index, key, dmt_hash(h, key), &at);
	return dmt_tree_find(dmt_root(dmt_load(&h->published)), key);
}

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

/* Tombstones are reused, or a busy lock would leave a trail of them. */
static void add_absent(struct dmt_index *index, const struct dmt_entry *e)
{
	size_t at = e->hash & index->mask;

	while (is_occupied(&index->slot[at]))
		at = (at + 1) & index->mask;
	index->used += !index->slot[at].delta;
	index->count++;
	dmt_store(&index->slot[at], e);
}

/* A change may have added it already. */
static int fill_one(const struct dmt_entry *e, void *arg)
{
	struct dmt_index *index = arg;
	size_t at;

	if (probe(index, dmt_key(e), e->hash, &at))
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

	if (probe(index, dmt_key(e), e->hash, &at)) {
		index->count -= change->deleted;
		dmt_store(&index->slot[at], change->deleted ? (void *)h->tombstone : (void *)e);
	} else if (!change->deleted) {
		add_absent(index, e);
	}
}

bool dmt_index_apply(struct dmt_index *index, const struct dmt_header *h,
		     const struct dmt_step *step)
{
	/* the tombstones so far, all entries, and at worst a tombstone for each change */
	__u64 slots = index->used - index->count + dmt_tree_count(dmt_root(step)) + step->count;
	__u32 i;

	if (slots > index->mask / 2)
		return false;
	for (i = 0; i < step->count; i++)
		apply_change(index, h, &step->change[i]);
	return true;
}
