/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * A replica's memory: the journal that writes its arena, the hash index, and compaction
 *
 * Only the replica's thread uses a store. After -ENOMEM, a store or a journal can only be freed.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#ifndef DMT_STORE_STORE_H
#define DMT_STORE_STORE_H

#include "tree.h"

/* ---- journal.c ---- */

/**
 * struct dmt_journal - the writer of one arena; all zero if there is no arena
 * @changes: the changes of the open revision, which is the one that will be appended next
 * @bytes: the memory that the entries take, including those changes
 * @origin: the origin that the open revision will point to
 * @populate_at: see dmt_arena_populate()
 */
struct dmt_journal {
	struct dmt_arena *arena;
	struct dmt_heap heap;
	struct dmt_buf changes;
	__u64 bytes;
	const struct dmring_table_origin *origin;
	size_t populate_at;
};

static inline const struct dmt_node *dmt_journal_root(const struct dmt_journal *j)
{
	return dmt_get(&j->arena->header->root);
}

static inline const struct dmt_revision *dmt_journal_head(const struct dmt_journal *j)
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

/* @secret is the hash key of the arena being copied, or NULL for a new key. May return -ENOMEM. */
int dmt_journal_create(struct dmt_journal *j, __u64 size, bool shared, const __u8 *secret);
void dmt_journal_free(struct dmt_journal *j);

/*
 * Returns the most space that the open revision needs for any deletions and @puts puts of @bytes.
 */
__u64 dmt_journal_need(const struct dmt_journal *j, size_t puts, size_t bytes);

/*
 * These change the open revision. The caller has made sure that the arena has space for that. A put
 * takes the entry's version, owner and expiry from @like.
 */
void dmt_journal_put(struct dmt_journal *j, struct dmt_bytes key, struct dmt_bytes value,
		     const struct dmt_entry *like);
void dmt_journal_del(struct dmt_journal *j, struct dmt_bytes key);
/* These repeat a change from another arena, or all changes of the open revision of @from. */
void dmt_journal_repeat(struct dmt_journal *j, const struct dmt_entry *e, bool deleted);
void dmt_journal_repeat_open(struct dmt_journal *j, const struct dmt_journal *from);
void dmt_journal_set_origin(struct dmt_journal *j, const struct dmring_table_origin *origin);
/* Appends the open revision, with the numbers and the outcome of @like. May return -ENOMEM. */
int dmt_journal_append(struct dmt_journal *j, const struct dmt_revision *like);

/* ---- compact.c ---- */

/**
 * struct dmt_compaction - the copying of a table into a new arena; all zero while none is running
 * @to: the new arena
 * @nodes: a stack of subtrees that are still to be copied
 * @rev: the last revision of the old arena that @to contains, once @nodes is empty
 * @clock_ahead: the expiries of the copied tree are this far ahead of this process's clock (ms)
 * @recent: revisions before this one are dropped if they only record a transaction's outcome
 */
struct dmt_compaction {
	struct dmt_journal to;
	struct dmt_buf nodes;
	const struct dmt_revision *rev;
	__s64 clock_ahead;
	const struct dmt_revision *recent;
};

/* Returns the bytes that a compacted copy of @rev takes, with its index. */
__u64 dmt_live_size(const struct dmt_revision *rev);

/*
 * Starts from @from, which the caller keeps mapped. The new arena has @need free bytes, and up to
 * @spare more. May return -ENOMEM.
 */
int dmt_compaction_begin(struct dmt_compaction *c, struct dmt_snapshot from, __u64 need,
			 __u64 spare, bool shared);
/* Copies up to @nodes nodes. Returns 1 if the snapshot is complete, 0 if not, or -ENOMEM. */
int dmt_compaction_copy(struct dmt_compaction *c, size_t nodes);
/* Replays up to @revs later revisions. Returns 1 if none is left, 0, -ENOMEM or -ENOSPC. */
int dmt_compaction_replay(struct dmt_compaction *c, size_t revs);
void dmt_compaction_free(struct dmt_compaction *c);

/* ---- index.c ---- */

/**
 * struct dmt_index - a hash table with linear probing, in the arena; readers use only @mask and
 * @slot
 * @used: the number of slots with an entry or a tombstone; at most half of all slots
 * @count: the number of slots with an entry
 * @filled: the last entry that dmt_index_fill() has added
 * @mask: the number of slots minus 1; invariant
 */
struct dmt_index {
	__u32 used;
	__u32 count;
	struct dmt_ptr filled;
	__u32 mask;
	struct dmt_ptr slot[];
};

/* An index for @entries needs this many bytes. dmt_index_init() expects them to be zeroed. */
size_t dmt_index_size(__u32 entries);
struct dmt_index *dmt_index_init(void *memory, __u32 entries);
/* Adds the next few entries of the tree @root. Returns true if the index is complete. */
bool dmt_index_fill(struct dmt_index *index, const struct dmt_node *root);
/*
 * Applies the changes of @rev while readers cannot see the index. Returns false if it must be
 * replaced instead.
 */
bool dmt_index_apply(struct dmt_index *index, const struct dmt_header *h,
		     const struct dmt_revision *rev);

/* ---- store.c ---- */

/**
 * struct dmt_store - a table in memory, across the arenas that compaction creates; all zero for
 * none
 * @id: a random number; arenas of the same store share one sequence of revisions
 * @shared: other processes may map its arenas
 * @index: the hash index, which may still be incomplete; or NULL
 * @compacted: the bytes that were in use after the last compaction
 * @futexes: a bit set of the arena's futexes whose waiters have news and are not woken yet
 */
struct dmt_store {
	struct dmt_journal journal;
	__u64 id;
	bool shared;
	struct dmt_index *index;
	struct dmt_compaction compaction;
	size_t compacted;
	__u64 futexes;
};

/*
 * Creates a store whose first revision is a copy of @from. If @from is empty, it has no revision.
 */
int dmt_store_create(struct dmt_store *s, struct dmt_snapshot from, bool shared);
void dmt_store_free(struct dmt_store *s);

/* Returns true if the arena has the space that dmt_journal_need() asks for. */
bool dmt_store_has_room(const struct dmt_store *s, size_t puts, size_t bytes);
/* Provides that space, if necessary in a new arena, to which the open revision moves. */
int dmt_store_reserve(struct dmt_store *s, size_t puts, size_t bytes);
/* Announces a transaction of @bytes, so that dmt_store_work() makes room for it. */
void dmt_store_prepare(struct dmt_store *s, __u64 bytes);
/* Appends the open revision. @outcome may be NULL. May return -ENOMEM. */
int dmt_store_append(struct dmt_store *s, __u64 version, __u64 position,
		     const struct dmt_outcome *outcome);
/* Makes the revisions up to @position visible to readers. */
void dmt_store_publish(struct dmt_store *s, __u64 position);
/* Compacts or indexes for a short time, and may replace the arena. Returns 1 if work remains. */
int dmt_store_work(struct dmt_store *s);

#endif /* DMT_STORE_STORE_H */
