/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * Persistent search trees in an arena: a change copies nodes, so each old root stays a snapshot
 *
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#ifndef DMT_STORE_TREE_H
#define DMT_STORE_TREE_H

#include "arena.h"

#define DMT_NEVER	((1ULL << 63) - 1)

/* The highest version and the number of the entries in a range. Any change alters one of them. */
struct dmt_summary {
	__u64 newest;
	__u32 count;
};

/**
 * struct dmt_node - a tree; NULL is the empty tree. A node is invariant once a revision has it.
 * @count: the number of entries in this subtree
 * @newest: the highest version among those entries
 * @soonest: the earliest expiry among those entries, or DMT_NEVER
 * @leased: at least one of those entries is a lease
 */
struct dmt_node {
	struct dmt_ptr child[2];
	struct dmt_ptr entry;
	__u32 count;
	__u64 newest;
	__u64 soonest : 63;
	__u64 leased : 1;
};

/**
 * struct dmt_heap - a bump allocator in an arena; callers make sure that there is enough space
 * @frozen: nodes below this address belong to a revision, so they are copied instead of changed
 */
struct dmt_heap {
	__u8 *next;
	__u8 *frozen;
};

static inline size_t dmt_aligned(size_t size)
{
	return (size + DMT_ALIGN - 1) & ~(size_t)(DMT_ALIGN - 1);
}

/* Returns zeroed memory, because an arena starts as zeros and is never reused. */
static inline void *dmt_alloc(struct dmt_heap *h, size_t size)
{
	h->next += dmt_aligned(size);
	return h->next - dmt_aligned(size);
}

static inline size_t dmt_entry_size(size_t key_len, size_t len)
{
	return dmt_aligned(offsetof(struct dmt_entry, data) + key_len + len + 2);
}

static inline struct dmt_bytes dmt_key(const struct dmt_entry *e)
{
	return DMT_BYTES(e->data, e->key_len);
}

static inline struct dmt_bytes dmt_value(const struct dmt_entry *e)
{
	return DMT_BYTES(e->data + e->key_len + 1, e->len);
}

static inline const struct dmt_node *dmt_root(const struct dmt_revision *rev)
{
	return dmt_get(&rev->root);
}

static inline __u32 dmt_tree_count(const struct dmt_node *n)
{
	return n ? n->count : 0;
}

/* Converts the result of a change of clocks. A time that is out of range has already passed. */
static inline __u64 dmt_valid_expiry(__u64 time)
{
	return time && time < DMT_NEVER ? time : 1;
}

static inline bool dmt_is_expired(const struct dmt_entry *e, __u64 now)
{
	return e->expires && e->expires <= now;
}

/* Returns @e, or NULL if @e is NULL or has expired. Only an entry with an expiry costs a clock. */
static inline const struct dmt_entry *dmt_unless_expired(const struct dmt_arena *a,
							 const struct dmt_entry *e)
{
	return e && e->expires && e->expires <= dmt_arena_now(a) ? NULL : e;
}

/* A tree without the entries that have expired at @now */
struct dmt_view {
	const struct dmt_node *root;
	__u64 now;
};

/* Returns what a reader sees of @snap now. It reads the clock only if an entry can expire. */
static inline struct dmt_view dmt_view_of(struct dmt_snapshot snap)
{
	struct dmt_view v = { .root = snap.rev ? dmt_root(snap.rev) : NULL };

	if (v.root && v.root->soonest != DMT_NEVER)
		v.now = dmt_arena_now(snap.arena);
	return v;
}

static inline bool dmt_view_hides(struct dmt_view v)
{
	return v.root && v.root->soonest <= v.now;
}

typedef int dmt_entry_fn(const struct dmt_entry *e, void *arg);

/* Sets the key and the value of @e, which must point to dmt_entry_size() zeroed bytes. */
void dmt_entry_fill(struct dmt_entry *e, struct dmt_bytes key, struct dmt_bytes value);
struct dmring_entry dmt_entry_show(const struct dmt_entry *e, bool deleted);
int dmt_compare(struct dmt_bytes a, struct dmt_bytes b);
bool dmt_has_prefix(const struct dmt_entry *e, struct dmt_bytes prefix);

/* A lease with this prefix is a ticket: it queues for a lock (lock.c). Programs do not see it. */
#define DMT_TICKET_PREFIX	"\xff\xff/dmring/ticket/"
#define DMT_TICKETS		DMT_BYTES(DMT_TICKET_PREFIX, sizeof(DMT_TICKET_PREFIX) - 1)

static inline bool dmt_is_ticket(const struct dmt_entry *e)
{
	return e->owner && dmt_has_prefix(e, DMT_TICKETS);
}

/* Both return the entry that had the key, or NULL. Each frozen node is copied at most once. */
const struct dmt_entry *dmt_tree_insert(struct dmt_heap *h, struct dmt_ptr *root,
					const struct dmt_entry *e);
const struct dmt_entry *dmt_tree_remove(struct dmt_heap *h, struct dmt_ptr *root,
					struct dmt_bytes key);

const struct dmt_entry *dmt_tree_find(const struct dmt_node *n, struct dmt_bytes key);
/* Returns the first entry whose key is greater than @key, or NULL. */
const struct dmt_entry *dmt_tree_after(const struct dmt_node *n, struct dmt_bytes key);
struct dmt_summary dmt_tree_summary(const struct dmt_node *n, struct dmt_bytes prefix);

/* These call @fn in key order. They stop at its first non-zero result, and return that result. */
int dmt_tree_each(const struct dmt_node *n, struct dmt_bytes prefix, dmt_entry_fn *fn, void *arg);
int dmt_tree_each_after(const struct dmt_node *n, struct dmt_bytes key, dmt_entry_fn *fn,
			void *arg);
int dmt_tree_each_lease(const struct dmt_node *n, dmt_entry_fn *fn, void *arg);
int dmt_tree_each_expired(const struct dmt_node *n, __u64 now, dmt_entry_fn *fn, void *arg);

/* view.c: these are like the functions for trees, but leave out the expired entries. */
const struct dmt_entry *dmt_view_find(struct dmt_view v, struct dmt_bytes key);
__u32 dmt_view_count(struct dmt_view v);
struct dmt_summary dmt_view_summary(struct dmt_view v, struct dmt_bytes prefix);
int dmt_view_each(struct dmt_view v, struct dmt_bytes prefix, dmt_entry_fn *fn, void *arg);
int dmt_view_diff(struct dmt_view from, struct dmt_view to, dmring_entry_fn *fn, void *arg);

#endif /* DMT_STORE_TREE_H */
