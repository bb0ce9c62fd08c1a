// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The locks that guard a write
 *
 * A worker thread enters their sections for the time of one write, so the rules of section.c apply.
 * A write that overlapped a release would fail although the lock was never lost. So a release waits
 * for the writes that have begun before it, and later writes wait for the release.
 */
#include <stdlib.h>

#include "mux.h"

#define INTERRUPT_MS	20

void dmring_table_hold_free(struct dmring_table_hold *hold)
{
	if (!hold || __atomic_sub_fetch(&hold->users, 1, __ATOMIC_ACQ_REL))
		return;

	dmt_mux_put(hold->mux);
	free(hold);
}

static bool is_same_table(const struct dmring_table_mux *a, const struct dmring_table_mux *b)
{
	return a->scope == b->scope && !strcmp(a->name, b->name) && !strcmp(a->daemon, b->daemon);
}

static void add(struct dmt_guard *g, struct dmring_table_hold *hold)
{
	pthread_mutex_lock(&hold->lock);
	if (hold->state != HOLD_RELEASED) {
		g->locks[g->count++] = (struct dmt_guarding){
			.hold = hold, .is_awaited = hold->state == HOLD_HELD,
		};
		hold->writes += hold->state == HOLD_HELD;
		__atomic_add_fetch(&hold->users, 1, __ATOMIC_RELAXED);
	}
	pthread_mutex_unlock(&hold->lock);
}

int dmt_guard_init(struct dmt_guard *g, const struct dmring_table_mux *mux,
		   const struct dmring_table_guard *from)
{
	*g = (struct dmt_guard){};
	if (!from || !from->count)
		return 0;

	g->locks = calloc(from->count, sizeof(*g->locks));
	if (!g->locks)
		return dmt_mux_no_memory();

	for (size_t i = 0; i < from->count; i++) {
		if (is_same_table(from->holds[i]->mux, mux))
			add(g, from->holds[i]);
	}
	return 0;
}

void dmt_guard_free(struct dmt_guard *g)
{
	for (size_t i = 0; i < g->count; i++) {
		struct dmring_table_hold *hold = g->locks[i].hold;

		pthread_mutex_lock(&hold->lock);
		if (g->locks[i].is_awaited && !--hold->writes)
			pthread_cond_broadcast(&hold->changed);
		pthread_mutex_unlock(&hold->lock);

		dmring_table_hold_free(hold);
	}
	free(g->locks);
}

static int check_locked(const struct dmring_table_hold *hold)
{
	if (hold->state == HOLD_WANTED)
		return dmring_fail(-ENOLCK, "cannot write: the lock has not been taken");
	if (hold->state == HOLD_LOST)
		return dmring_fail(-ENOLCK, "cannot write under \"%.*s\": %s",
				   (int)(hold->key.len < 60 ? hold->key.len : 60),
				   (const char *)hold->key.data, hold->why);
	return 0;
}

int dmt_guard_check(const struct dmt_guard *g)
{
	int ret = 0;

	for (size_t i = 0; i < g->count && !ret; i++) {
		struct dmring_table_hold *hold = g->locks[i].hold;

		pthread_mutex_lock(&hold->lock);
		ret = check_locked(hold);
		pthread_mutex_unlock(&hold->lock);
	}
	return ret;
}

/* Returns the token, 0 if the lock has been released, or -errno. */
static __s64 token_locked(const struct dmt_guarding *lock)
{
	struct dmring_table_hold *hold = lock->hold;

	while (hold->state == HOLD_RELEASING && !lock->is_awaited) {
		if (dmt_is_interrupted())
			return dmring_fail(-ETIMEDOUT, "its lock is being released");
		dmt_cond_wait_ms(&hold->changed, &hold->lock, INTERRUPT_MS);
	}

	/* The release has given up on an awaited write, which must then fail. */
	if (hold->state == HOLD_RELEASED && !lock->is_awaited)
		return 0;
	return check_locked(hold) ?: (__s64)hold->token;
}

static int enter(struct dmt_guarding *lock, struct dmring_table *t)
{
	struct dmring_table_hold *hold = lock->hold;
	__s64 token;
	int ret;

	pthread_mutex_lock(&hold->lock);
	token = token_locked(lock);
	pthread_mutex_unlock(&hold->lock);
	if (token <= 0)
		return token;

	ret = dmring_table_lock_enter(t, hold->key.data, hold->key.len, token);
	lock->is_entered = !ret;
	return ret;
}

int dmt_guard_enter(struct dmt_guard *g, struct dmring_table *t)
{
	int ret = 0;

	for (size_t i = 0; i < g->count && !ret; i++)
		ret = enter(&g->locks[i], t);
	return ret;
}

/* The token of a lock that was entered no longer changes. */
void dmt_guard_leave(struct dmt_guard *g, struct dmring_table *t)
{
	for (size_t i = 0; i < g->count; i++) {
		const struct dmring_table_hold *hold = g->locks[i].hold;

		if (g->locks[i].is_entered)
			dmring_table_lock_leave(t, hold->key.data, hold->key.len, hold->token);
	}
}
