/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: tables: appending steps to one arena. Used only by the replica's thread. */
#ifndef LIBDMRING_TABLE_STORE_JOURNAL_H
#define LIBDMRING_TABLE_STORE_JOURNAL_H

#include "tree.h"

/**
 * struct dmt_journal - the writer of an arena; all zero for none
 * @changes: those of the open step
 * @bytes: memory that the entries take, with these changes
 * @origin: for the open step
 */
struct dmt_journal {
	struct dmt_arena *arena;
	struct dmt_heap heap;
	struct dmt_buf changes;
	__u64 bytes;
	const struct dmring_table_origin *origin;
};

static inline const struct dmt_node *dmt_journal_root(const struct dmt_journal *j)
{
	return dmt_get(&j->arena->header->root);
}

static inline const struct dmt_step *dmt_journal_head(const struct dmt_journal *j)
{
	return dmt_get(&j->arena->header->head);
}

static inline size_t dmt_journal_used(const struct dmt_journal *j)
{
	return j->heap.next - (__u8 *)j->arena->header;
}

static inline size_t dmt_journal_free_space(const struct dmt_journal *j)
{
	return j->arena->size - dmt_journal_used(j);
}

/* @secret: of the arena that is being copied, or NULL. -ENOMEM */
int dmt_journal_create(struct dmt_journal *j, __u64 size, bool shared, const __u8 *secret);
void dmt_journal_free(struct dmt_journal *j);

/* The most space that the open step needs for any deletions, and @puts puts of @bytes in all */
__u64 dmt_journal_need(const struct dmt_journal *j, size_t puts, size_t bytes);

/* Change the open step. The space for it must be free. @like: version, owner and expiry */
void dmt_journal_put(struct dmt_journal *j, struct dmt_bytes key, struct dmt_bytes value,
		     const struct dmt_entry *like);
void dmt_journal_del(struct dmt_journal *j, struct dmt_bytes key);
void dmt_journal_set_origin(struct dmt_journal *j, const struct dmring_table_origin *origin);
/* Append it, with the numbers and the outcome of @like. -ENOMEM: the journal is unusable. */
int dmt_journal_append(struct dmt_journal *j, const struct dmt_step *like);

#endif /* LIBDMRING_TABLE_STORE_JOURNAL_H */
