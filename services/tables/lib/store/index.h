/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: tables: the hash index, which makes single reads cheap */
#ifndef LIBDMRING_TABLE_STORE_INDEX_H
#define LIBDMRING_TABLE_STORE_INDEX_H

#include "tree.h"

/**
 * struct dmt_index - open addressing with linear probing, in the arena
 * @used: slots that are not NULL, at most half of all. Private to the writer, like the next two
 * @count: of these, entries
 * @filled: the last entry that dmt_index_fill() has added
 * @mask: invariant
 */
struct dmt_index {
	__u32 used;
	__u32 count;
	struct dmt_ptr filled;
	__u32 mask;
	struct dmt_ptr slot[];
};

/* Any thread. The published entry with @key, or NULL */
const struct dmt_entry *dmt_index_find(const struct dmt_header *h, struct dmt_bytes key);

/* The writer. The size (bytes) of an index for @entries, and an empty one in such zeroed memory */
size_t dmt_index_size(__u32 entries);
struct dmt_index *dmt_index_init(void *memory, __u32 entries);
/* Add a slice of the tree @root. Returns whether the index is complete. */
bool dmt_index_fill(struct dmt_index *index, const struct dmt_node *root);
/* Apply the changes of @step to a hidden index. Returns false if it is too small. */
bool dmt_index_apply(struct dmt_index *index, const struct dmt_header *h,
		     const struct dmt_step *step);

#endif /* LIBDMRING_TABLE_STORE_INDEX_H */
