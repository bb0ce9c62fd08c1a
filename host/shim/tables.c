// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tables that grow. They do not sleep, so they need no locks. Their memory is not charged to a
 * user: it is proportional to the number of entries, which are charged.
 */
#include "tables.h"

#define SIZE_MIN	16

static struct hlist_head *bucket_of(const struct rhashtable *table, u32 hash)
{
	return &table->buckets[hash & (table->size - 1)];
}

/* If memory is short, the table keeps its size and still works. */
static int resize(struct rhashtable *table, u32 size)
{
	struct hlist_head *buckets = calloc(size, sizeof(*buckets));
	struct hlist_node *next;
	struct rhash_head *head;

	if (!buckets)
		return -ENOMEM;
	swap(buckets, table->buckets);
	swap(size, table->size);
	while (size--)
		hlist_for_each_entry_safe(head, next, &buckets[size], node)
			hlist_add_head(&head->node, bucket_of(table, head->hash));
	free(buckets);
	return 0;
}

int rhashtable_init(struct rhashtable *table, const struct rhashtable_params *params)
{
	*table = (struct rhashtable){ };
	return resize(table, SIZE_MIN);
}

void rhashtable_destroy(struct rhashtable *table)
{
	free(table->buckets);
}

void *rhashtable_lookup_fast(struct rhashtable *table, const void *key,
			     struct rhashtable_params params)
{
	struct rhashtable_compare_arg arg = { .key = key };
	u32 hash = params.hashfn(key, 0, 0);
	struct rhash_head *head;

	order_acquire(table);
	hlist_for_each_entry(head, bucket_of(table, hash), node)
		if (head->hash == hash &&
		    !params.obj_cmpfn(&arg, (void *)head - params.head_offset))
			return (void *)head - params.head_offset;
	return NULL;
}

int rhashtable_insert_fast(struct rhashtable *table, struct rhash_head *head,
			   struct rhashtable_params params)
{
	head->hash = params.obj_hashfn((void *)head - params.head_offset, 0, 0);
	hlist_add_head(&head->node, bucket_of(table, head->hash));
	if (++table->count > table->size)
		resize(table, 2 * table->size);
	order_release(table);
	return 0;
}

void rhashtable_remove_fast(struct rhashtable *table, struct rhash_head *head,
			    struct rhashtable_params params)
{
	hlist_del(&head->node);
	if (--table->count < table->size / 8 && table->size > SIZE_MIN)
		resize(table, table->size / 2);
}

static uintptr_t free_slot(u32 next_free)
{
	return 2 * (uintptr_t)next_free + 1;
}

static int grow(struct xarray *array)
{
	u32 size = max_t(u32, 2 * array->size, SIZE_MIN);
	uintptr_t *slots = reallocarray(array->slots, size, sizeof(*slots));

	if (!slots)
		return -ENOMEM;
	array->slots = slots;
	for (; array->size < size; array->size++)
		slots[array->size] = free_slot(array->size + 1);
	return 0;
}

int xarray_add(struct xarray *array, void *entry, u32 last_index)
{
	u32 index = array->free;

	if (index > last_index)
		return -ENOSPC;
	if (index == array->size && grow(array))
		return -ENOMEM;
	array->free = array->slots[index] / 2;
	array->slots[index] = (uintptr_t)entry;
	order_release(array);
	return index;
}

void *xarray_find(struct xarray *array, unsigned long *index)
{
	order_acquire(array);
	for (; *index < array->size; ++*index)
		if (!(array->slots[*index] & 1))
			return (void *)array->slots[*index];
	return NULL;
}

void xa_erase(struct xarray *array, unsigned long index)
{
	array->slots[index] = free_slot(array->free);
	array->free = index;
}

void xa_destroy(struct xarray *array)
{
	free(array->slots);
	*array = (struct xarray){ };
}
