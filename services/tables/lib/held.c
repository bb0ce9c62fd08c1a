// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The locks that a handle has taken and not released
 *
 * The table knows a lock only as a lease, and its token as that lease's version. A holder that
 * updates the value changes the version, so the handle remembers the token itself.
 */
#include <stdlib.h>
#include <sys/param.h>

#include "table.h"

/* Protected by the table's lock. @token is 0 while the handle takes a lost lock again. */
struct held {
	struct cds_hlist_node node;
	__u64 token;
	size_t len;
	__u8 key[];
};

static struct cds_hlist_head *bucket(struct dmring_table *t, struct dmt_bytes key)
{
	return &t->held[dmt_lock_hash(key) % ARRAY_SIZE(t->held)];
}

static struct held *find_locked(struct dmring_table *t, struct dmt_bytes key)
{
	struct held *h;

	cds_hlist_for_each_entry_2(h, bucket(t, key), node) {
		if (!dmt_compare(DMT_BYTES(h->key, h->len), key))
			return h;
	}
	return NULL;
}

/* Returns the version of the entry @key if it is a lease of this handle, and otherwise 0. */
static __u64 own_version_locked(const struct dmring_table *t, struct dmt_bytes key)
{
	const struct dmt_node *root = t->live ? dmt_root(dmt_published(t->arena)) : NULL;
	const struct dmt_entry *e = dmt_tree_find(root, key);

	return e && e->owner == t->live ? e->version : 0;
}

struct dmt_held dmt_held_get(struct dmring_table *t, struct dmt_bytes key)
{
	struct dmt_held found;
	const struct held *h;

	pthread_mutex_lock(&t->lock);
	h = find_locked(t, key);
	found = (struct dmt_held){ h, h ? h->token : 0, own_version_locked(t, key) };
	pthread_mutex_unlock(&t->lock);
	return found;
}

/* Another thread may have taken the lock again already, if this one has lost it at once. */
int dmt_held_add(struct dmring_table *t, struct dmt_bytes key, __u64 token)
{
	struct held *old, *h = malloc(sizeof(*h) + key.len);

	if (!h)
		return dmring_fail(-EINPROGRESS, DMT_UNKNOWN_TEXT "out of memory");
	*h = (struct held){ .token = token, .len = key.len };
	memcpy(h->key, key.data, key.len);
	pthread_mutex_lock(&t->lock);
	old = find_locked(t, key);
	if (old)
		old->token = MAX(old->token, token);
	else
		cds_hlist_add_head(&h->node, bucket(t, key));
	store_relaxed(&t->has_locked, true);
	pthread_mutex_unlock(&t->lock);
	if (old)
		free(h);
	return 0;
}

void dmt_held_void(struct dmring_table *t, struct dmt_bytes key)
{
	struct held *h;

	pthread_mutex_lock(&t->lock);
	h = find_locked(t, key);
	if (h && !own_version_locked(t, key))
		h->token = 0;
	pthread_mutex_unlock(&t->lock);
}

void dmt_held_remove(struct dmring_table *t, struct dmt_bytes key, __u64 token)
{
	struct held *h;

	pthread_mutex_lock(&t->lock);
	h = find_locked(t, key);
	if (h && h->token <= token) {
		cds_hlist_del(&h->node);
		free(h);
	}
	pthread_mutex_unlock(&t->lock);
}

void dmt_held_free(struct dmring_table *t)
{
	struct held *h, *next;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(t->held); i++) {
		cds_hlist_for_each_entry_safe_2(h, next, &t->held[i], node)
			free(h);
	}
}
