// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Local reads outside of transactions, and snapshots
 *
 * A reader loads the handle's arena under RCU, so a lookup takes no lock or reference.
 */
#include <sys/param.h>

#include "base/rcu.h"
#include "store/lookup.h"
#include "table.h"

__thread const struct dmring_table *dmt_in_callback;

int dmt_may_wait(const struct dmring_table *t)
{
	int ret = dmt_usable(t);

	if (!ret && dmt_in_callback == t)
		ret = dmring_fail(-EDEADLK, "this call is not allowed in a watch callback");
	return ret;
}

static void put_arena(void *arena)
{
	dmt_arena_put(arena);
}

void dmt_set_readable(struct dmring_table *t, struct dmt_arena *arena)
{
	struct dmt_arena *old = t->readable;

	if (arena == old)
		return;
	store_release(&t->readable, dmt_arena_get(arena));
	/* A handle that is being closed has no readers. */
	if (old && !load_acquire(&t->close_by))
		dmt_retire(put_arena, old);
	else
		dmt_arena_put(old);
}

static inline const struct dmt_revision *callback_revision(const struct dmring_table *t)
{
	const struct dmt_revision *rev = load_relaxed(&t->calling);

	return rev && dmt_in_callback == t ? rev : NULL;
}

int dmt_unreadable_locked(const struct dmring_table *t)
{
	if (t->error)
		return dmring_fail(t->error, "%s", t->why);
	return dmring_fail(-ESTALE, "this handle is stale: %s", t->why);
}

int dmt_unreadable(struct dmring_table *t)
{
	int ret;

	pthread_mutex_lock(&t->lock);
	ret = dmt_unreadable_locked(t);
	pthread_mutex_unlock(&t->lock);
	return ret;
}

static void take(const struct dmring_table *t, struct dmt_arena *arena, struct dmt_snapshot *snap)
{
	snap->arena = dmt_arena_get(arena);
	snap->rev = arena ? callback_revision(t) ?: dmt_published(arena) : NULL;
}

int dmt_snapshot_take(struct dmring_table *t, struct dmt_snapshot *snap)
{
	dmt_read_lock();
	take(t, load_acquire(&t->readable), snap);
	dmt_read_unlock();
	return snap->arena ? 0 : dmt_unreadable(t);
}

void dmt_snapshot_last(struct dmring_table *t, struct dmt_snapshot *snap)
{
	pthread_mutex_lock(&t->lock);
	take(t, t->arena, snap);
	pthread_mutex_unlock(&t->lock);
}

/* @rev is NULL for the published revision. */
static inline const struct dmt_entry *look_up(const struct dmt_arena *arena,
					      const struct dmt_revision *rev, struct dmt_bytes key)
{
	const struct dmt_entry *e;

	if (rev)
		e = dmt_tree_find(dmt_root(rev), key);
	else
		e = dmt_index_find(arena->header, key);
	return dmt_unless_expired(arena, e);
}

ssize_t dmt_get_local(struct dmring_table *t, struct dmt_bytes key, void *buf, size_t size,
		      uint64_t *version)
{
	const struct dmt_revision *rev;
	const struct dmt_arena *arena;
	ssize_t ret;

	dmt_read_lock();
	arena = load_acquire(&t->readable);
	rev = callback_revision(t);
	ret = arena ? dmt_copy_out(look_up(arena, rev, key), buf, size, version) : 0;
	dmt_read_unlock();
	return arena ? ret : dmt_unreadable(t);
}

ssize_t dmring_table_get_local(struct dmring_table *t, const void *key, size_t key_len, void *buf,
			       size_t size, uint64_t *version)
{
	int ret = dmt_usable(t) ?: dmt_check_key(key_len);

	return ret ?: dmt_get_local(t, DMT_BYTES(key, key_len), buf, size, version);
}

struct walk {
	dmring_entry_fn *fn;
	void *arg;
};

static int show(const struct dmt_entry *e, void *arg)
{
	struct dmring_entry shown = dmt_entry_show(e, false);
	const struct walk *walk = arg;

	return dmt_is_ticket(e) ? 0 : walk->fn(&shown, walk->arg);
}

int dmt_each_local(struct dmring_table *t, struct dmt_bytes prefix, dmring_entry_fn *fn, void *arg)
{
	struct walk walk = { fn, arg };
	struct dmt_snapshot snap;
	int ret = dmt_snapshot_take(t, &snap);

	if (ret)
		return ret;
	ret = dmt_view_each(dmt_view_of(snap), prefix, show, &walk);
	dmt_arena_put(snap.arena);
	return ret;
}

static void describe_table(struct dmt_snapshot snap, struct dmring_table_info *info)
{
	const struct dmt_status *status = &snap.arena->header->status;

	info->version = snap.rev->version;
	info->entries = dmt_view_count(dmt_view_of(snap)) -
			dmt_tree_summary(dmt_root(snap.rev), DMT_TICKETS).count;
	info->keepers = dmt_origin(snap.rev)->keepers;
	info->skipped = load_relaxed(&status->skipped);
	info->replicas = load_relaxed(&status->replicas);
}

int dmring_table_stat(struct dmring_table *t, struct dmring_table_info *info, size_t size)
{
	struct dmring_table_info found = { 0 };
	struct dmring_quorum quorum = { 0 };
	struct dmt_snapshot snap;
	int ret = dmt_usable(t);

	if (ret)
		return ret;
	/*
	 * Read the quorum before the session: a session that is live later was live at that time.
	 */
	dmt_link_quorum(&t->link, &quorum);
	dmring_why_clear();
	pthread_mutex_lock(&t->lock);
	take(t, t->arena, &snap);
	found.session = t->live;
	found.copies = t->copies;
	found.losses = load_relaxed(&t->losses);
	if (found.session && t->ring_generation == quorum.generation)
		found.confirmed_ns = quorum.confirmed_ns;
	ret = t->error;
	pthread_mutex_unlock(&t->lock);
	if (snap.arena)
		describe_table(snap, &found);
	dmt_arena_put(snap.arena);
	memset(info, 0, size);
	memcpy(info, &found, MIN(size, sizeof(found)));
	return ret ? dmt_unreadable(t) : 0;
}
