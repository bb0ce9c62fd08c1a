// SPDX-License-Identifier: LGPL-2.1-or-later
/* Waiting for a handle to change, waking the handle's thread, and explaining stalled commits */
#include <stdio.h>

#include "table.h"

#define BACKOFF_MIN_NS	100000
#define BACKOFF_MAX_NS	20000000
#define INTERRUPT_MS	100	/* nobody can wake a thread that is still opening its handle */

static void pause_longer(long *ns)
{
	struct timespec time = { .tv_nsec = *ns ?: BACKOFF_MIN_NS };

	nanosleep(&time, NULL);
	*ns = time.tv_nsec * 2 < BACKOFF_MAX_NS ? time.tv_nsec * 2 : time.tv_nsec;
}

bool dmt_back_off(long *ns, __u64 deadline)
{
	if (!dmt_has_time(deadline))
		return false;

	pause_longer(ns);
	return true;
}

/*
 * The table's thread may sleep on a futex in the keeper's arena, which this process cannot write. A
 * wake-up just before the thread sleeps is therefore lost, so repeat it until the thread has
 * cleared t->kicked. The fence pairs with those in choose_futex() and sleep_on_futex().
 */
void dmt_kick(struct dmring_table *t)
{
	__u64 deadline = deadline_in(1000);
	struct dmt_snapshot snap;
	unsigned int futex;
	long ns = 0;

	store_relaxed(&t->kicked, true);
	full_fence();
	while ((futex = load_relaxed(&t->sleeping)) && load_relaxed(&t->kicked)) {
		dmt_snapshot_last(t, &snap);
		dmt_arena_wake(snap.arena, futex - 1);
		dmt_arena_put(snap.arena);
		if (!left_ms(deadline))
			break;
		pause_longer(&ns);
	}
}

/* Waits for a change of the handle. Returns false if @deadline has passed. */
static bool sleep_locked(struct dmring_table *t, __u64 deadline)
{
	__u64 wake = dmt_wake_at(deadline, INTERRUPT_MS);
	struct timespec at = { wake ? (time_t)(wake / 1000000000) : INT_MAX, wake % 1000000000 };

	if (dmt_is_interrupted())
		return false;
	return !pthread_cond_timedwait(&t->changed, &t->lock, &at) || wake != deadline;
}

/* Taking the lock makes sure that the thread is either asleep or sees its flag. */
void dmt_wake_interrupted(struct dmring_table *t)
{
	pthread_mutex_lock(&t->lock);
	pthread_cond_broadcast(&t->changed);
	pthread_mutex_unlock(&t->lock);
}

int dmt_wait_connected(struct dmring_table *t, bool needs_live, __u64 deadline, __u64 *session)
{
	int ret = 0;

	pthread_mutex_lock(&t->lock);
	t->blocked++;
	while (!t->error && !t->connected && (t->live || !needs_live) && sleep_locked(t, deadline))
		;
	t->blocked--;

	*session = t->live;
	if (needs_live && !t->live)
		ret = dmt_unreadable_locked(t);
	else if (!t->connected)
		ret = dmring_fail(t->error ?: -ETIMEDOUT, "%s", t->why);
	pthread_mutex_unlock(&t->lock);
	return ret;
}

int dmt_wait_leases_shown(struct dmring_table *t, __u64 session, __u64 deadline)
{
	int ret = 0;

	pthread_mutex_lock(&t->lock);
	if (t->live == session && t->leases_wanted != session) {
		store_relaxed(&t->leases_wanted, session);
		pthread_mutex_unlock(&t->lock);
		dmt_link_wake(&t->link);
		dmt_kick(t);
		pthread_mutex_lock(&t->lock);
	}

	while (!ret && t->leases_shown != session) {
		if (t->live != session || !t->connected || t->leases_wanted != session)
			ret = -ESTALE;
		else if (!sleep_locked(t, deadline))
			ret = dmring_fail(-ETIMEDOUT,
					  "the transaction was not sent: timed out waiting for the ring");
	}
	pthread_mutex_unlock(&t->lock);
	return ret;
}

/* Returns the table's version if the handle is live and that differs from @version; otherwise 0. */
static __u64 news_locked(const struct dmring_table *t, __u64 version)
{
	__u64 now = t->live ? dmt_published(t->arena)->version : version;

	return now == version ? 0 : now;
}

/*
 * Only futex 0 of the arena signals every new version, so kick the table's thread unless it is
 * there.
 */
static void begin_waiting_locked(struct dmring_table *t)
{
	t->waiters++;
	pthread_mutex_unlock(&t->lock);
	if (load_relaxed(&t->sleeping) != 1)
		dmt_kick(t);
	pthread_mutex_lock(&t->lock);
}

int64_t dmt_wait_version(struct dmring_table *t, __u64 version, __u64 deadline)
{
	bool listens;
	__s64 ret;

	pthread_mutex_lock(&t->lock);
	listens = version && !news_locked(t, version) && left_ms(deadline);
	if (listens)
		begin_waiting_locked(t);
	while (!t->error && !news_locked(t, version) && sleep_locked(t, deadline))
		;
	t->waiters -= listens;
	ret = news_locked(t, version) ?: (__u64)-ETIMEDOUT;
	if (!t->live)
		ret = dmring_fail(t->error ?: -ETIMEDOUT, "%s", t->why);
	pthread_mutex_unlock(&t->lock);
	return ret;
}

static void describe_voters(const struct dmt_voters *v, int stall, char why[DMT_WHY_SIZE])
{
	bool is_majority_running = !dmt_voters_stall(v);
	const struct dmt_voter *k;

	dmt_for_each_voter(k, v) {
		if (!(k->flags & (DMT_VOTES | DMT_VOTED)))
			continue;
		if (stall == -EROFS && k->error && k->flags & DMT_PRESENT)
			snprintf(why, DMT_WHY_SIZE,
				 "too few keepers can write to their disks; on host %u: %s",
				 k->node, dmring_strerror(k->error));
		else if (stall == -EHOSTDOWN && is_majority_running && k->stored <= v->durable)
			snprintf(why, DMT_WHY_SIZE,
				 "too few keepers respond; check that of host %u, and its disk",
				 k->node);
		else if (stall == -EHOSTDOWN && !(k->flags & DMT_PRESENT))
			snprintf(why, DMT_WHY_SIZE,
				 "too few keepers are running; start that of host %u, or see \"ringctl table forget\"",
				 k->node);
	}
}

int dmt_describe_stall(const struct dmt_arena *arena, char why[DMT_WHY_SIZE])
{
	int stall = load_relaxed(&arena->header->status.stall);
	struct dmt_voters voters;

	if (!stall)
		return 0;
	if (stall == -ESHUTDOWN)
		strcpy(why, "the keeper of this host is stopping");
	else if (stall == -EHOSTDOWN)
		strcpy(why, "no keeper is running; see \"systemctl status dmring-tables\"");
	else
		strcpy(why, "the keepers have fallen behind; check their disks");
	dmt_arena_voters(arena, &voters);
	describe_voters(&voters, stall, why);
	return stall;
}
