// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Persistent search trees in an arena
 *
 * The tree is a treap with path copying: a change copies the frozen nodes on its path, so a
 * snapshot is just a root pointer. A node's priority is the hash of its key under a random secret.
 * So the depth of the tree, which bounds the recursion in this file, is logarithmic for any set of
 * keys.
 */
#include <endian.h>

#include "tree.h"

void dmt_entry_fill(struct dmt_entry *e, struct dmt_bytes key, struct dmt_bytes value)
{
	e->key_len = key.len;
	e->len = value.len;
	memcpy(e->data, key.data, key.len);
	if (value.len)
		memcpy(e->data + key.len + 1, value.data, value.len);
}

struct dmring_entry dmt_entry_show(const struct dmt_entry *e, bool deleted)
{
	return (struct dmring_entry){
		.key = e->data, .key_len = e->key_len,
		.value = deleted ? NULL : dmt_value(e).data, .len = deleted ? 0 : e->len,
		.version = e->version, .owner = e->owner,
	};
}

static __u64 word_at(const __u8 *bytes)
{
	__u64 word;

	memcpy(&word, bytes, sizeof(word));
	return be64toh(word);
}

/*
 * Keys are short and are compared at each level of the tree, so a call of memcmp() would dominate.
 */
inline int dmt_compare(struct dmt_bytes a, struct dmt_bytes b)
{
	size_t at, len = a.len < b.len ? a.len : b.len;
	const __u8 *x = a.data, *y = b.data;

	for (at = 0; at + sizeof(__u64) <= len; at += sizeof(__u64))
		if (word_at(x + at) != word_at(y + at))
			return word_at(x + at) > word_at(y + at) ? 1 : -1;
	for (; at < len; at++)
		if (x[at] != y[at])
			return x[at] - y[at];
	return (a.len > b.len) - (a.len < b.len);
}

/*
 * Returns 0 if the key of @e begins with @prefix. Otherwise the sign tells on which side it sorts.
 */
static int compare_prefix(const struct dmt_entry *e, struct dmt_bytes prefix)
{
	return dmt_compare(DMT_BYTES(e->data, e->key_len < prefix.len ? e->key_len : prefix.len),
			   prefix);
}

bool dmt_has_prefix(const struct dmt_entry *e, struct dmt_bytes prefix)
{
	return !compare_prefix(e, prefix);
}

static inline struct dmt_node *child(const struct dmt_node *n, bool side)
{
	return dmt_get(&n->child[side]);
}

static inline const struct dmt_entry *entry_of(const struct dmt_node *n)
{
	return dmt_get(&n->entry);
}

/* ---- changing ---- */

static void add(struct dmt_summary *s, __u64 newest, __u32 count)
{
	s->count += count;
	if (newest > s->newest)
		s->newest = newest;
}

static inline void recount(struct dmt_node *n)
{
	const struct dmt_entry *e = entry_of(n);
	struct dmt_summary s = { e->version, 1 };
	__u64 soonest = e->expires ?: DMT_NEVER;
	bool leased = e->owner;
	int i;

	for (i = 0; i < 2; i++) {
		const struct dmt_node *c = child(n, i);

		if (!c)
			continue;
		add(&s, c->newest, c->count);
		soonest = c->soonest < soonest ? c->soonest : soonest;
		leased |= c->leased;
	}
	n->newest = s.newest;
	n->count = s.count;
	n->soonest = soonest;
	n->leased = leased;
}

/*
 * Returns the node at @at, after copying it if it is frozen. The caller must call recount() on it.
 */
static inline struct dmt_node *make_writable(struct dmt_heap *h, struct dmt_ptr *at)
{
	struct dmt_node *old = dmt_get(at), *n;

	if ((__u8 *)old >= h->frozen)
		return old;
	n = dmt_alloc(h, sizeof(*n));
	dmt_set(&n->child[0], child(old, 0));
	dmt_set(&n->child[1], child(old, 1));
	dmt_set(&n->entry, entry_of(old));
	dmt_set(at, n);
	return n;
}

/* Lifts the child on @side above its parent *@at, and returns that child. Neither may be frozen. */
static struct dmt_node *rotate(struct dmt_ptr *at, bool side)
{
	struct dmt_node *parent = dmt_get(at), *top = child(parent, side);

	dmt_set(&parent->child[side], child(top, !side));
	dmt_set(&top->child[!side], parent);
	dmt_set(at, top);
	return top;
}

static void add_leaf(struct dmt_heap *h, struct dmt_ptr *at, const struct dmt_entry *e)
{
	struct dmt_node *n = dmt_alloc(h, sizeof(*n));

	dmt_set(&n->entry, e);
	recount(n);
	dmt_set(at, n);
}

const struct dmt_entry *dmt_tree_insert(struct dmt_heap *h, struct dmt_ptr *root,
					const struct dmt_entry *e)
{
	const struct dmt_entry *old;
	struct dmt_node *n;
	int order;

	if (!root->delta) {
		add_leaf(h, root, e);
		return NULL;
	}
	n = make_writable(h, root);
	order = dmt_compare(dmt_key(e), dmt_key(entry_of(n)));
	old = order ? dmt_tree_insert(h, &n->child[order > 0], e) : entry_of(n);
	if (!order)
		dmt_set(&n->entry, e);
	if (!old && entry_of(child(n, order > 0))->hash > entry_of(n)->hash) {
		rotate(root, order > 0);
		recount(n);
	}
	recount(dmt_get(root));
	return old;
}

/* Removes the node *@at, which is not frozen. It is rotated down until it has at most one child. */
static void remove_node(struct dmt_heap *h, struct dmt_ptr *at)
{
	struct dmt_node *n = dmt_get(at);
	bool side;

	if (!child(n, 0) || !child(n, 1)) {
		dmt_set(at, child(n, 0) ?: child(n, 1));
		return;
	}
	side = entry_of(child(n, 1))->hash > entry_of(child(n, 0))->hash;
	make_writable(h, &n->child[side]);
	n = rotate(at, side);
	remove_node(h, &n->child[!side]);
	recount(n);
}

const struct dmt_entry *dmt_tree_remove(struct dmt_heap *h, struct dmt_ptr *root,
					struct dmt_bytes key)
{
	const struct dmt_entry *old;
	struct dmt_node *n;
	int order;

	if (!root->delta)
		return NULL;
	n = make_writable(h, root);
	order = dmt_compare(key, dmt_key(entry_of(n)));
	if (!order) {
		remove_node(h, root);
		return entry_of(n);
	}
	old = dmt_tree_remove(h, &n->child[order > 0], key);
	recount(n);
	return old;
}

/* ---- reading ---- */

const struct dmt_entry *dmt_tree_find(const struct dmt_node *n, struct dmt_bytes key)
{
	while (n) {
		int order = dmt_compare(key, dmt_key(entry_of(n)));

		if (!order)
			return entry_of(n);
		n = child(n, order > 0);
	}
	return NULL;
}

const struct dmt_entry *dmt_tree_after(const struct dmt_node *n, struct dmt_bytes key)
{
	const struct dmt_entry *found = NULL;

	while (n) {
		bool greater = dmt_compare(dmt_key(entry_of(n)), key) > 0;

		if (greater)
			found = entry_of(n);
		n = child(n, !greater);
	}
	return found;
}

/*
 * Adds the entries under @n that have @prefix, by walking along the range's boundary on @side. If a
 * node has the prefix, so has its whole subtree that faces the inside of the range.
 */
static void add_boundary(struct dmt_summary *s, const struct dmt_node *n, struct dmt_bytes prefix,
			 bool side)
{
	while (n) {
		const struct dmt_node *inner = child(n, !side);

		if (!dmt_has_prefix(entry_of(n), prefix)) {
			n = inner;
			continue;
		}
		add(s, entry_of(n)->version, 1);
		if (inner)
			add(s, inner->newest, inner->count);
		n = child(n, side);
	}
}

struct dmt_summary dmt_tree_summary(const struct dmt_node *n, struct dmt_bytes prefix)
{
	struct dmt_summary s = { 0 };
	int order;

	while (n && (order = compare_prefix(entry_of(n), prefix)))
		n = child(n, order < 0);
	if (n) {
		add(&s, entry_of(n)->version, 1);
		add_boundary(&s, child(n, 0), prefix, 0);
		add_boundary(&s, child(n, 1), prefix, 1);
	}
	return s;
}

int dmt_tree_each(const struct dmt_node *n, struct dmt_bytes prefix, dmt_entry_fn *fn, void *arg)
{
	int order, ret = 0;

	for (; n && !ret; n = child(n, order <= 0)) {
		order = compare_prefix(entry_of(n), prefix);
		if (!order)
			ret = dmt_tree_each(child(n, 0), prefix, fn, arg) ?: fn(entry_of(n), arg);
	}
	return ret;
}

int dmt_tree_each_after(const struct dmt_node *n, struct dmt_bytes key, dmt_entry_fn *fn,
			void *arg)
{
	while (n && dmt_compare(dmt_key(entry_of(n)), key) <= 0)
		n = child(n, 1);
	if (!n)
		return 0;
	return dmt_tree_each_after(child(n, 0), key, fn, arg) ?: fn(entry_of(n), arg) ?:
	       dmt_tree_each(child(n, 1), DMT_EMPTY, fn, arg);
}

int dmt_tree_each_lease(const struct dmt_node *n, dmt_entry_fn *fn, void *arg)
{
	int ret;

	if (!n || !n->leased)
		return 0;
	ret = dmt_tree_each_lease(child(n, 0), fn, arg);
	if (!ret && entry_of(n)->owner)
		ret = fn(entry_of(n), arg);
	return ret ?: dmt_tree_each_lease(child(n, 1), fn, arg);
}

int dmt_tree_each_expired(const struct dmt_node *n, __u64 now, dmt_entry_fn *fn, void *arg)
{
	int ret;

	if (!n || n->soonest > now)
		return 0;
	ret = dmt_tree_each_expired(child(n, 0), now, fn, arg);
	if (!ret && dmt_is_expired(entry_of(n), now))
		ret = fn(entry_of(n), arg);
	return ret ?: dmt_tree_each_expired(child(n, 1), now, fn, arg);
}
