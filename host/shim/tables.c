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

/* A node is freed with its last entry, so an array does not keep the memory of its peak. */
struct xa_node {
	unsigned long used;	/* a bit for each slot */
	void *slots[BITS_PER_LONG];
};

static int grow(struct xarray *array)
{
	u32 size = max_t(u32, 2 * array->size, SIZE_MIN);
	struct xa_node **nodes = reallocarray(array->nodes, size, sizeof(*nodes));

	if (!nodes)
		return -ENOMEM;

	array->nodes = nodes;
	while (array->size < size)
		nodes[array->size++] = NULL;
	return 0;
}

static unsigned long used_slots(const struct xarray *array, u32 nr)
{
	return nr < array->size && array->nodes[nr] ? array->nodes[nr]->used : 0;
}

static u32 lowest_free_index(struct xarray *array)
{
	while (!~used_slots(array, array->full))
		array->full++;

	return array->full * BITS_PER_LONG + __ffs(~used_slots(array, array->full));
}

int xarray_add(struct xarray *array, void *entry, u32 last_index)
{
	u32 index = lowest_free_index(array), nr = index / BITS_PER_LONG;
	struct xa_node *node;

	if (index > last_index)
		return -ENOSPC;
	if (nr == array->size && grow(array))
		return -ENOMEM;

	node = array->nodes[nr] ?: calloc(1, sizeof(*node));
	if (!node)
		return -ENOMEM;

	array->nodes[nr] = node;
	node->slots[index % BITS_PER_LONG] = entry;
	node->used |= BIT(index % BITS_PER_LONG);
	order_release(array);
	return index;
}

void *xarray_find(struct xarray *array, unsigned long *index)
{
	order_acquire(array);
	for (; *index / BITS_PER_LONG < array->size; ++*index)
		if (used_slots(array, *index / BITS_PER_LONG) & BIT(*index % BITS_PER_LONG))
			return array->nodes[*index / BITS_PER_LONG]->slots[*index % BITS_PER_LONG];
	return NULL;
}

void xa_erase(struct xarray *array, unsigned long index)
{
	u32 nr = index / BITS_PER_LONG;

	array->full = min(array->full, nr);
	array->nodes[nr]->used &= ~BIT(index % BITS_PER_LONG);
	if (array->nodes[nr]->used)
		return;

	free(array->nodes[nr]);
	array->nodes[nr] = NULL;
}

void xa_destroy(struct xarray *array)
{
	while (array->size--)
		free(array->nodes[array->size]);
	free(array->nodes);
	*array = (struct xarray){ };
}
