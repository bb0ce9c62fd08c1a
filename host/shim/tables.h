/* SPDX-License-Identifier: GPL-2.0-only */
/* Tables that grow: hash tables, and arrays that allocate their indexes */
#ifndef HOST_SHIM_TABLES_H
#define HOST_SHIM_TABLES_H

#include "list.h"

struct rhash_head {
	struct hlist_node node;
	u32 hash;
};

struct rhashtable {
	struct hlist_head *buckets;
	u32 size;	/* buckets; a power of two */
	u32 count;	/* entries */
};

struct rhashtable_compare_arg {
	const void *key;
};

struct rhashtable_params {
	size_t head_offset;
	u32 (*hashfn)(const void *key, u32 len, u32 seed);
	u32 (*obj_hashfn)(const void *object, u32 len, u32 seed);
	int (*obj_cmpfn)(struct rhashtable_compare_arg *arg, const void *object);
	bool automatic_shrinking;	/* ignored: tables always shrink */
};

int rhashtable_init(struct rhashtable *table, const struct rhashtable_params *params);
void rhashtable_destroy(struct rhashtable *table);
void *rhashtable_lookup_fast(struct rhashtable *table, const void *key,
			     struct rhashtable_params params);
int rhashtable_insert_fast(struct rhashtable *table, struct rhash_head *head,
			   struct rhashtable_params params);
void rhashtable_remove_fast(struct rhashtable *table, struct rhash_head *head,
			    struct rhashtable_params params);

struct xarray {
	struct xa_node **nodes;	/* each has the entries of a range; NULL if there are none */
	u32 size;		/* of @nodes */
	u32 full;		/* so many of the first nodes are known to be full */
};

/* Stores @entry at the lowest free index. Returns that index, -ENOSPC or -ENOMEM. */
int xarray_add(struct xarray *array, void *entry, u32 last_index);
/* Returns the first entry at or after *@index and updates *@index, or returns NULL. */
void *xarray_find(struct xarray *array, unsigned long *index);
void xa_erase(struct xarray *array, unsigned long index);
void xa_destroy(struct xarray *array);

#define xa_limit_31b			INT_MAX
#define xa_lock(array)			((void)0)
#define xa_unlock(array)		((void)0)
#define xa_empty(array)			(!xarray_find(array, &(unsigned long){ 0 }))
#define xa_init_flags(array, flags)	(*(array) = (struct xarray){ })
#define xa_alloc(array, index, entry, limit, gfp) \
	({ int _index = xarray_add(array, entry, limit); *(index) = _index; min(_index, 0); })
#define xa_for_each_start(array, index, entry, start) \
	for ((index) = (start); ((entry) = xarray_find(array, &(index))); (index)++)

#define DEFINE_IDA(name)		struct xarray name
#define ida_alloc_max(ida, last, gfp)	xarray_add(ida, ida, last)
#define ida_free			xa_erase

#endif /* HOST_SHIM_TABLES_H */
