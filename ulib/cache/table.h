/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the entries and the running loads of a cache. The caller serializes all calls. */
#ifndef DMRING_CACHE_TABLE_H
#define DMRING_CACHE_TABLE_H

#include <stdbool.h>
#include <urcu/hlist.h>
#include <urcu/list.h>

#include "tag.h"

enum slot_state {
	SLOT_FREE,
	SLOT_LOADING,
	SLOT_STALE,	/* its key was invalidated during the load, which still runs */
	SLOT_STORED,
};

/**
 * struct slot - an entry or a load, whose value the program has
 * @chain: in a bucket of the table, while it is loading or stored
 * @node: in the list for its state; a stale slot is in none
 * @index: its place in the table's slots, and in the program's array
 * @load: the number of its load
 * @began_at: the start of that load (ns), on the clock of the ttl
 * @shared_until: callers may join that load until then (ns of CLOCK_MONOTONIC)
 * @tag: @len bytes, while it is loading or stored
 */
struct slot {
	struct cds_hlist_node chain;
	struct cds_list_head node;
	enum slot_state state;
	__u32 index;
	__u32 hash;
	__u32 len;
	__u64 load;
	__u64 began_at;
	__u64 shared_until;
	char *tag;
};

/**
 * struct table - the slots of a cache
 * @slots: the @count slots by their index, with room for @capacity, which is a power of two or 0
 * @buckets: as many as @capacity
 * @seed: keeps others from choosing keys that share a bucket
 * @stored: the @entries, the most recently used first
 * @loading: the loads whose values may still be stored
 * @dropped: free slots whose values the program may still have
 * @spare: the other free slots
 */
struct table {
	struct slot **slots;
	__u32 count;
	__u32 capacity;
	struct cds_hlist_head *buckets;
	__u64 seed;
	size_t entries;
	struct cds_list_head stored;
	struct cds_list_head loading;
	struct cds_list_head dropped;
	struct cds_list_head spare;
};

/* Is there nothing that an invalidation could affect? */
static inline bool is_table_empty(struct table *t)
{
	return cds_list_empty(&t->stored) && cds_list_empty(&t->loading);
}

static inline void mark_used(struct table *t, struct slot *entry)
{
	cds_list_move(&entry->node, &t->stored);
}

void dmring_slots_init(struct table *t);
void dmring_slots_free(struct table *t);
/* Return the entry of @tag, or else its latest load that is not stale, or else NULL. */
struct slot *dmring_slots_find(struct table *t, const struct tag *tag);
/* Return a loading slot, or NULL if out of memory. The caller sets its number and its times. */
struct slot *dmring_slots_begin(struct table *t, const struct tag *tag);
/* End the load of @s, which is loading or stale. */
void dmring_slots_finish(struct table *t, struct slot *s, bool has_value, size_t max_entries);
/* Free the stored slot @s, or make the loading one stale. */
void dmring_slots_remove(struct table *t, struct slot *s);
void dmring_slots_clear(struct table *t);
void dmring_slots_invalidate(struct table *t, const struct tag *tag);
/* As dmring_cache_collect() */
size_t dmring_slots_collect(struct table *t, __u32 *indexes, size_t max);

#endif /* DMRING_CACHE_TABLE_H */
