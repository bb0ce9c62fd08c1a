// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Passing the arena's new revisions on to a handle's readers, watches, waiters and commits
 *
 * Only the table's thread calls these functions. It runs the watches before it completes commits,
 * so a commit returns only after the watches of its handle have seen its changes.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#include <stdio.h>

#include "table.h"

void dmt_set_why(struct dmring_table *t, const char *why)
{
	if (!strcmp(t->why, why))
		return;
	pthread_mutex_lock(&t->lock);
	snprintf(t->why, sizeof(t->why), "%s", why);
	pthread_mutex_unlock(&t->lock);
}

/* Taking the lock makes sure that a waiter is either asleep or sees the new version. */
static void wake_waiters(struct dmring_table *t)
{
	bool any;

	pthread_mutex_lock(&t->lock);
	any = t->waiters;
	pthread_mutex_unlock(&t->lock);
	if (any)
		pthread_cond_broadcast(&t->changed);
}

void dmt_follow(struct dmring_table *t)
{
	const struct dmt_revision *before = t->session.shown;

	dmt_collect_outcomes(t);
	if (before != dmt_published(t->arena)) {
		pthread_mutex_lock(&t->watch_lock);
		dmt_watches_follow(t);
		pthread_mutex_unlock(&t->watch_lock);
		wake_waiters(t);
	}
	dmt_finish_commits(t);
}

static void replace_arena(struct dmring_table *t, struct dmt_arena *arena, bool loaded)
{
	struct dmt_arena *old = t->arena;

	dmt_set_readable(t, arena);
	pthread_mutex_lock(&t->lock);
	t->arena = dmt_arena_get(arena);
	/* Publish the session after its arena; pairs with dmring_table_begin_local(). */
	store_release(&t->live, t->session.id);
	t->ring_generation = t->session.generation;
	t->connected = true;
	t->copies += loaded;
	pthread_mutex_unlock(&t->lock);
	dmt_arena_put(old);
}

static void switch_watches(struct dmring_table *t, struct dmt_arena *arena, bool continues)
{
	struct dmt_session *s = &t->session;
	struct dmt_snapshot old = { 0 };

	if (dmt_watches_will_merge(t)) {
		dmt_watches_follow(t);
		dmt_snapshot_set(&old, t->arena, s->shown);
	}

	replace_arena(t, arena, !continues);
	s->seen = dmt_load(&arena->header->first);
	s->shown = s->seen;
	s->is_interrupted = false;

	if (old.rev)
		dmt_watches_merge(t, old.rev);
	else if (!continues)
		dmt_watches_report(t);
	dmt_watches_follow(t);
	dmt_arena_put(old.arena);
}

void dmt_follow_into(struct dmring_table *t, struct dmt_arena *arena, __u64 seq, bool continues)
{
	if (arena->header->complete_from > seq) {
		dmt_set_why(t, "this process has fallen behind the table");
		dmt_abandon_commits(t);
	}
	pthread_mutex_lock(&t->watch_lock);
	switch_watches(t, arena, continues);
	pthread_mutex_unlock(&t->watch_lock);
	pthread_cond_broadcast(&t->changed);
	dmt_follow(t);
}

void dmt_disconnect(struct dmring_table *t)
{
	pthread_mutex_lock(&t->lock);
	t->connected = false;
	pthread_mutex_unlock(&t->lock);
	dmt_abandon_commits(t);
}

void dmt_make_stale(struct dmring_table *t, int error)
{
	bool news = error || t->live;

	pthread_mutex_lock(&t->watch_lock);
	pthread_mutex_lock(&t->lock);
	t->connected = false;
	store_relaxed(&t->live, 0);
	t->error = error;
	pthread_mutex_unlock(&t->lock);
	if (!(t->opts.flags & DMRING_TABLE_STALE_OK))
		dmt_set_readable(t, NULL);
	dmt_abandon_commits(t);
	pthread_cond_broadcast(&t->changed);
	if (news)
		dmt_watches_report(t);
	pthread_mutex_unlock(&t->watch_lock);
}
