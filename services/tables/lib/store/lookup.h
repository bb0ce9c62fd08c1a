/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Looking up a key in the hash index (index.c), from any thread
 *
 * These functions are inline, because their calls would be a fifth of a read's time.
 */
#ifndef DMT_STORE_LOOKUP_H
#define DMT_STORE_LOOKUP_H

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "store.h"

/* Use a secret instead of a seed: an attacker can choose keys that collide for almost all seeds. */
static inline __u32 dmt_hash(const struct dmt_header *h, struct dmt_bytes key)
{
	return XXH3_64bits_withSecret(key.data, key.len, h->secret, sizeof(h->secret));
}

/* Returns the entry with @key, or NULL. *@at is the slot at which the search has ended. */
static inline const struct dmt_entry *dmt_index_probe(const struct dmt_index *index,
						      struct dmt_bytes key, __u32 hash, size_t *at)
{
	for (*at = hash & index->mask;; *at = (*at + 1) & index->mask) {
		const struct dmt_entry *e = dmt_load(&index->slot[*at]);

		if (!e || (e->hash == hash && e->key_len == key.len &&
			   !memcmp(e->data, key.data, key.len)))
			return e;
	}
}

/* Returns the published entry with @key, or NULL. */
static inline const struct dmt_entry *dmt_index_find(const struct dmt_header *h,
						     struct dmt_bytes key)
{
	const struct dmt_index *index = dmt_load(&h->index);
	size_t at;

	if (index)
		return dmt_index_probe(index, key, dmt_hash(h, key), &at);
	return dmt_tree_find(dmt_root(dmt_load(&h->published)), key);
}

/* Returns the result of dmring_table_get() for @e, which is NULL if the key does not exist. */
static inline ssize_t dmt_copy_out(const struct dmt_entry *e, void *buf, size_t size,
				   uint64_t *version)
{
	if (version)
		*version = e ? e->version : DMRING_TABLE_ABSENT;
	if (!e)
		return -ENOENT;
	if (size)
		memcpy(buf, dmt_value(e).data, MIN(e->len, size));
	return e->len;
}

#endif /* DMT_STORE_LOOKUP_H */
