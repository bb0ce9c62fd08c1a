// SPDX-License-Identifier: LGPL-2.1-or-later
/* The journal, which collects changes to the table and appends them to an arena as one revision */
#include <stdlib.h>

#include "lookup.h"

struct change {
	const struct dmt_entry *entry;
	bool deleted;
};

int dmt_journal_create(struct dmt_journal *j, __u64 size, bool shared, const __u8 *secret)
{
	struct dmt_header *h;

	*j = (struct dmt_journal){ .arena = dmt_arena_create(size, shared) };
	if (!j->arena)
		return -ENOMEM;
	h = j->arena->header;
	j->heap.next = (__u8 *)(h + 1);
	if (secret)
		memcpy(h->secret, secret, sizeof(h->secret));
	else
		fill_random(h->secret, sizeof(h->secret));
	return 0;
}

void dmt_journal_free(struct dmt_journal *j)
{
	dmt_arena_put(j->arena);
	dmt_buf_free(&j->changes);
	*j = (struct dmt_journal){ 0 };
}

__u64 dmt_journal_need(const struct dmt_journal *j, size_t puts, size_t bytes)
{
	__u64 nodes = dmt_tree_count(dmt_journal_root(j)) + puts;
	__u64 changes = j->changes.len / sizeof(struct change) + nodes + puts;

	return bytes + (__u64)puts * dmt_entry_size(DMT_ALIGN, 0) +
	       nodes * sizeof(struct dmt_node) + changes * sizeof(struct dmt_change) +
	       sizeof(struct dmt_revision) + sizeof(*j->origin);
}

static size_t size_of(const struct dmt_entry *e)
{
	return e ? dmt_entry_size(e->key_len, e->len) : 0;
}

void dmt_journal_put(struct dmt_journal *j, struct dmt_bytes key, struct dmt_bytes value,
		     const struct dmt_entry *like)
{
	struct dmt_entry *e = dmt_alloc(&j->heap, dmt_entry_size(key.len, value.len));
	struct dmt_header *h = j->arena->header;
	struct change change = { e, false };

	e->version = like->version;
	e->owner = like->owner;
	e->expires = like->expires;
	e->hash = dmt_hash(h, key);
	dmt_entry_fill(e, key, value);
	j->bytes += size_of(e);
	j->bytes -= size_of(dmt_tree_insert(&j->heap, &h->root, e));
	dmt_buf_add(&j->changes, &change, sizeof(change));
}

void dmt_journal_del(struct dmt_journal *j, struct dmt_bytes key)
{
	struct change change = { dmt_tree_find(dmt_journal_root(j), key), true };

	if (!change.entry)
		return;
	j->bytes -= size_of(dmt_tree_remove(&j->heap, &j->arena->header->root, key));
	dmt_buf_add(&j->changes, &change, sizeof(change));
}

void dmt_journal_repeat(struct dmt_journal *j, const struct dmt_entry *e, bool deleted)
{
	if (deleted)
		dmt_journal_del(j, dmt_key(e));
	else
		dmt_journal_put(j, dmt_key(e), dmt_value(e), e);
}

void dmt_journal_repeat_open(struct dmt_journal *j, const struct dmt_journal *from)
{
	const struct change *changes = (void *)from->changes.data;
	size_t i;

	for (i = 0; i < from->changes.len / sizeof(*changes); i++)
		dmt_journal_repeat(j, changes[i].entry, changes[i].deleted);
	j->changes.failed |= from->changes.failed;
}

void dmt_journal_set_origin(struct dmt_journal *j, const struct dmring_table_origin *origin)
{
	j->origin = memcpy(dmt_alloc(&j->heap, sizeof(*origin)), origin, sizeof(*origin));
}

static void link_revision(struct dmt_header *h, struct dmt_revision *rev)
{
	struct dmt_revision *last = dmt_get(&h->head);

	if (last) {
		dmt_store(&last->next, rev);
	} else {
		dmt_store(&h->first, rev);
		dmt_store(&h->published, rev);
	}
	dmt_store(&h->head, rev);
}

int dmt_journal_append(struct dmt_journal *j, const struct dmt_revision *like)
{
	const struct change *changes = (void *)j->changes.data;
	size_t i, count = j->changes.len / sizeof(*changes);
	struct dmt_revision *rev;

	if (j->changes.failed)
		return -ENOMEM;
	rev = dmt_alloc(&j->heap, sizeof(*rev) + count * sizeof(*rev->change));
	*rev = (struct dmt_revision){
		.seq = like->seq, .version = like->version, .position = like->position,
		.outcome = like->outcome, .bytes = j->bytes, .count = count,
	};
	dmt_set(&rev->root, dmt_journal_root(j));
	dmt_set(&rev->origin, j->origin);
	for (i = 0; i < count; i++) {
		dmt_set(&rev->change[i].entry, changes[i].entry);
		rev->change[i].deleted = changes[i].deleted;
	}
	link_revision(j->arena->header, rev);
	j->heap.frozen = j->heap.next;
	j->changes.len = 0;
	if (j->changes.size > DMRING_MSG_MAX)
		dmt_buf_free(&j->changes);

	if (dmt_journal_used(j) >= j->populate_at)
		j->populate_at = dmt_arena_populate(j->arena, dmt_journal_used(j));
	return 0;
}
