// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the entries and the running loads of a cache
 *
 * A load may have read the old value before an invalidation arrives. So the table has loads from
 * their start, and an invalidation makes them stale: nobody joins them, and they store nothing.
 */
#include <stdlib.h>

#include "../clock.h"
#include "../internal.h"
#include "table.h"

#define FIRST_CAPACITY	16

static __u64 mix(__u64 x)
{
	x = (x ^ x >> 32) * 0x9e3779b97f4a7c15ULL;
	x = (x ^ x >> 29) * 0xbf58476d1ce4e5b9ULL;
	return x ^ x >> 32;
}

static __u32 hash_of(const struct table *t, const struct tag *tag)
{
	__u64 hash = t->seed + tag->len, word;
	size_t at = 0;

	for (; at + sizeof(word) <= tag->len; at += sizeof(word)) {
		memcpy(&word, tag->data + at, sizeof(word));
		hash = mix(hash ^ word);
	}

	for (word = 0; at < tag->len; at++)
		word = word << 8 | (__u8)tag->data[at];
	return mix(hash ^ word);
}

static struct cds_hlist_head *bucket_of(struct table *t, __u32 hash)
{
	return &t->buckets[hash & (t->capacity - 1)];
}

/* Return the first slot with @tag in the chain from @node on, or NULL. */
static struct slot *match(struct cds_hlist_node *node, __u32 hash, const struct tag *tag)
{
	for (; node; node = node->next) {
		struct slot *s = container_of(node, struct slot, chain);

		if (s->hash == hash && s->len == tag->len && !memcmp(s->tag, tag->data, tag->len))
			return s;
	}
	return NULL;
}

static struct slot *first_with(struct table *t, const struct tag *tag)
{
	__u32 hash = hash_of(t, tag);

	return t->capacity ? match(bucket_of(t, hash)->next, hash, tag) : NULL;
}

struct slot *dmring_slots_find(struct table *t, const struct tag *tag)
{
	struct slot *latest = NULL;

	for (struct slot *s = first_with(t, tag); s; s = match(s->chain.next, s->hash, tag)) {
		if (s->state == SLOT_STORED)
			return s;
		if (!latest || s->load > latest->load)
			latest = s;
	}
	return latest;
}

static bool grow(struct table *t)
{
	__u32 capacity = t->capacity ? 2 * t->capacity : FIRST_CAPACITY;
	struct slot **slots = capacity ? reallocarray(t->slots, capacity, sizeof(*slots)) : NULL;
	struct cds_hlist_head *buckets;

	if (!slots)
		return false;
	t->slots = slots;

	buckets = calloc(capacity, sizeof(*buckets));
	if (!buckets)
		return false;

	free(t->buckets);
	t->buckets = buckets;
	t->capacity = capacity;
	for (__u32 i = 0; i < t->count; i++) {
		if (slots[i]->tag)
			cds_hlist_add_head(&slots[i]->chain, bucket_of(t, slots[i]->hash));
	}
	return true;
}

/* A dropped slot comes first, because its new load frees the old value. */
static struct slot *free_slot(struct table *t)
{
	struct cds_list_head *list = cds_list_empty(&t->dropped) ? &t->spare : &t->dropped;
	struct slot *s;

	if (!cds_list_empty(list))
		return container_of(list->next, struct slot, node);
	if (t->count == t->capacity && !grow(t))
		return NULL;

	s = calloc(1, sizeof(*s));
	if (!s)
		return NULL;

	s->index = t->count++;
	t->slots[s->index] = s;
	cds_list_add(&s->node, &t->spare);
	return s;
}

struct slot *dmring_slots_begin(struct table *t, const struct tag *tag)
{
	struct slot *s = free_slot(t);

	if (!s)
		return NULL;
	s->tag = malloc(tag->len + 1);
	if (!s->tag)
		return NULL;

	memcpy(s->tag, tag->data, tag->len);
	s->len = tag->len;
	s->hash = hash_of(t, tag);
	s->state = SLOT_LOADING;
	cds_hlist_add_head(&s->chain, bucket_of(t, s->hash));
	cds_list_move(&s->node, &t->loading);
	return s;
}

static void release(struct table *t, struct slot *s)
{
	s->state = SLOT_FREE;
	cds_list_add(&s->node, &t->dropped);
}

void dmring_slots_remove(struct table *t, struct slot *s)
{
	cds_hlist_del(&s->chain);
	cds_list_del(&s->node);
	free(s->tag);
	s->tag = NULL;

	if (s->state == SLOT_LOADING) {
		s->state = SLOT_STALE;
		return;
	}
	t->entries--;
	release(t, s);
}

/* Several loads of one key can run at once, and the last one to end replaces the others. */
static void store(struct table *t, struct slot *s, size_t max_entries)
{
	struct slot *old = dmring_slots_find(t, &(struct tag){ .data = s->tag, .len = s->len });

	if (old->state == SLOT_STORED)
		dmring_slots_remove(t, old);

	s->state = SLOT_STORED;
	mark_used(t, s);
	if (++t->entries > max_entries)
		dmring_slots_remove(t, container_of(t->stored.prev, struct slot, node));
}

void dmring_slots_finish(struct table *t, struct slot *s, bool has_value, size_t max_entries)
{
	if (s->state == SLOT_LOADING && !has_value)
		dmring_slots_remove(t, s);

	if (s->state == SLOT_STALE)
		release(t, s);
	else
		store(t, s, max_entries);
}

static void remove_all(struct table *t, struct cds_list_head *list)
{
	while (!cds_list_empty(list))
		dmring_slots_remove(t, container_of(list->next, struct slot, node));
}

void dmring_slots_clear(struct table *t)
{
	remove_all(t, &t->stored);
	remove_all(t, &t->loading);
}

void dmring_slots_invalidate(struct table *t, const struct tag *tag)
{
	struct slot *s;

	if (!tag->len) {
		dmring_slots_clear(t);
		return;
	}

	while ((s = first_with(t, tag)))
		dmring_slots_remove(t, s);
}

size_t dmring_slots_collect(struct table *t, __u32 *indexes, size_t max)
{
	size_t count = 0;

	while (count < max && !cds_list_empty(&t->dropped)) {
		struct slot *s = container_of(t->dropped.next, struct slot, node);

		indexes[count++] = s->index;
		cds_list_move(&s->node, &t->spare);
	}
	return count;
}

void dmring_slots_init(struct table *t)
{
	*t = (struct table){ .seed = mix(now_ns()) ^ (uintptr_t)t };
	CDS_INIT_LIST_HEAD(&t->stored);
	CDS_INIT_LIST_HEAD(&t->loading);
	CDS_INIT_LIST_HEAD(&t->dropped);
	CDS_INIT_LIST_HEAD(&t->spare);
}

void dmring_slots_free(struct table *t)
{
	for (__u32 i = 0; i < t->count; i++) {
		free(t->slots[i]->tag);
		free(t->slots[i]);
	}
	free(t->slots);
	free(t->buckets);
}
