// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Taking, checking and releasing locks
 *
 * The holds of one key take turns, so any number of contenders needs one thread. A turn lasts until
 * the unlock has ended, even if the lock is lost before. So two tasks of one multiplexer never work
 * under the same key, and a lock that the handle owns during a turn is that of this hold.
 */
#include <search.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "mux.h"

#define RELEASE_MS	5000	/* for the guarded writes, and then for each deletion */
#define RETRY_US	100000
#define INTERRUPT_MS	20
#define HELD_TEXT	"the lock is held by somebody else"
#define NOT_HELD_TEXT	"the lock is not held"
#define LOST_TEXT	"the lock is lost: "

static void set_state_locked(struct dmring_table_hold *h, enum dmt_hold_state state,
			     const char *why)
{
	pthread_mutex_lock(&h->lock);
	h->state = state;
	snprintf(h->why, sizeof(h->why), "%s", why);
	pthread_cond_broadcast(&h->changed);
	pthread_mutex_unlock(&h->lock);
}

/* ---- turns ---- */

static int compare_keys(const void *a, const void *b)
{
	const struct dmring_table_hold *x = a, *y = b;

	return dmt_compare(x->key, y->key);
}

static struct dmring_table_hold *next_peer(const struct dmring_table_hold *h)
{
	return cds_list_entry(h->peers.next, struct dmring_table_hold, peers);
}

static void end_turn_locked(struct dmring_table_hold *h)
{
	struct dmring_table_mux *mux = h->mux;
	struct dmring_table_hold **first = tfind(h, &mux->turns, compare_keys);
	struct dmring_table_hold *next = next_peer(h);

	if (next == h) {
		tdelete(h, &mux->turns, compare_keys);
	} else if (*first == h) {
		*first = next;
		if (!mux->close_error)
			dmt_job_queue_locked(&next->take);
	}

	cds_list_del(&h->peers);
	cds_list_del(&h->list);
	dmring_table_hold_free(h);
}

void dmt_mux_end_turns_locked(struct dmring_table_mux *mux)
{
	struct dmring_table_hold *h, *next;

	cds_list_for_each_entry_safe(h, next, &mux->holds, list)
		end_turn_locked(h);
}

/* ---- checking ---- */

static void lose_locked(struct dmring_table_hold *h, const char *why)
{
	set_state_locked(h, HOLD_LOST, why);
	dmt_mux_post_locked(h->mux, DMRING_TABLE_MUX_LOST, h->id, -ENOLCK, why);
}

/* Returns true if the handle still has the lock. Otherwise it stores the error message in @why. */
static bool is_held(const struct dmring_table_hold *h, char why[DMT_WHY_SIZE])
{
	__s64 ret = dmring_table_lock_until(h->mux->table, h->key.data, h->key.len, h->token);

	if (ret < 0)
		snprintf(why, DMT_WHY_SIZE, "%s%s", ret == -ENOLCK ? "" : LOST_TEXT, dmring_why());
	return ret >= 0;
}

static bool check_locked(struct dmring_table_hold *h)
{
	char why[DMT_WHY_SIZE];

	if (h->state == HOLD_HELD && !is_held(h, why))
		lose_locked(h, why);
	return h->state == HOLD_HELD;
}

bool dmt_mux_check_locks_locked(struct dmring_table_mux *mux)
{
	struct dmring_table_hold *h;
	bool any = false;

	cds_list_for_each_entry(h, &mux->holds, list)
		any |= check_locked(h);
	return any;
}

bool dmt_mux_lose_locks_locked(struct dmring_table_mux *mux)
{
	struct dmring_table_hold *h, *next;
	bool any = false;

	cds_list_for_each_entry_safe(h, next, &mux->holds, list) {
		any |= h->state == HOLD_HELD;
		if (h->state == HOLD_HELD)
			lose_locked(h, LOST_TEXT DMT_CLOSED_TEXT);
		else if (h->take.id && !h->take.is_running)
			dmt_job_drop_locked(&h->take);
	}
	return any;
}

int dmring_table_hold_check(struct dmring_table_hold *hold, char *why, size_t size)
{
	int ret = 0;

	pthread_mutex_lock(&hold->mux->lock);
	if (!check_locked(hold)) {
		snprintf(why, size, "%s", hold->state == HOLD_LOST ? hold->why : NOT_HELD_TEXT);
		ret = -ENOLCK;
	}
	pthread_mutex_unlock(&hold->mux->lock);
	return ret;
}

/* ---- cleaning up ---- */

/* Nobody else would delete a lock that the handle owns. It ends with the session at the latest. */
static void remove_lock(const struct dmring_table_hold *h, __u64 token)
{
	struct dmring_table *t = h->mux->table;

	while (dmt_own_version(t, h->key, token) && !dmt_is_interrupted()) {
		if (dmring_table_del_if(t, h->key.data, h->key.len, token, RELEASE_MS) < 0)
			usleep(RETRY_US);
	}
}

/* Call this if the outcome of taking the lock is unknown. */
static void remove_any_lock(const struct dmring_table_hold *h)
{
	struct dmt_snapshot snap;
	__u64 token;

	while (dmring_table_sync(h->mux->table, -1) == -ENOMEM && !dmt_is_interrupted())
		usleep(RETRY_US);

	dmt_snapshot_last(h->mux->table, &snap);
	token = dmt_lock_token(dmt_root(snap.rev), dmt_view_find(dmt_view_of(snap), h->key));
	dmt_arena_put(snap.arena);

	remove_lock(h, token);
}

/* ---- taking ---- */

/* The section belongs to the binding's task, and not to this thread. */
static __s64 take_once(struct dmring_table_hold *h)
{
	struct dmring_table *t = h->mux->table;
	__s64 ret;

	ret = dmring_table_lock_unless(t, h->key.data, h->key.len, h->value.data, h->value.len,
				       h->is_try ? 0 : -1, &h->take.is_cancelled);
	if (ret > 0)
		dmring_table_lock_leave(t, h->key.data, h->key.len, ret);
	return ret;
}

/* A contender outlasts full disks and read-only views, as it does other outages. */
static __s64 take_patiently(struct dmring_table_hold *h)
{
	bool has_warned = false;
	char text[DMT_WHY_SIZE];
	__s64 ret;

	while (((ret = take_once(h)) == -EROFS || ret == -ENOLINK) && !h->is_try) {
		snprintf(text, sizeof(text), "cannot take a lock for now: %s", dmring_why());
		pthread_mutex_lock(&h->mux->lock);
		if (!has_warned)
			dmt_mux_post_locked(h->mux, DMRING_TABLE_MUX_LOG, 0, 0, text);
		pthread_mutex_unlock(&h->mux->lock);

		has_warned = true;
		usleep(RETRY_US);
	}
	return ret;
}

/* Returns false if the operation has been cancelled meanwhile. */
static bool hand_over(struct dmring_table_hold *h, __u64 token)
{
	struct dmring_table_mux *mux = h->mux;
	bool is_wanted;

	pthread_mutex_lock(&mux->lock);
	is_wanted = !h->take.is_cancelled;
	if (is_wanted) {
		h->token = token;
		set_state_locked(h, HOLD_HELD, "");
		dmt_job_answer_locked(&h->take, token);
	}
	pthread_mutex_unlock(&mux->lock);
	return is_wanted;
}

/* The binding need not wait for the cleanup. */
static void answer_early(struct dmt_job *job, int error, const char *why)
{
	pthread_mutex_lock(&job->mux->lock);
	dmt_job_answer_locked(job, dmring_fail(error, "%s", why));
	pthread_mutex_unlock(&job->mux->lock);
}

static __s64 run_take(struct dmt_job *job)
{
	struct dmring_table_hold *h = caa_container_of(job, struct dmring_table_hold, take);
	__s64 ret;

	while ((ret = take_patiently(h)) == -EINPROGRESS) {
		if (h->is_try)
			answer_early(job, -ETIMEDOUT,
				     "cannot take the lock: the ring or the keepers do not answer");
		remove_any_lock(h);
		if (h->is_try || load_relaxed(&job->is_cancelled))
			return -ECANCELED;
	}

	if (ret < 0 || hand_over(h, ret))
		return ret;

	remove_lock(h, ret);
	return -ECANCELED;
}

/* The reference of the job keeps @h, whose unlock may have ended already. */
static void end_take_locked(struct dmt_job *job)
{
	struct dmring_table_hold *h = caa_container_of(job, struct dmring_table_hold, take);

	if (!h->token)
		end_turn_locked(h);
	dmring_table_hold_free(h);
}

static const struct dmt_job_kind taking = {
	DMT_LANE_LOCK, DMT_DETACH, HELD_TEXT, run_take, end_take_locked,
};

/* Does a hold before @h have the lock, or wait for it? The others will soon end their turns. */
static bool is_contended_locked(const struct dmring_table_hold *h)
{
	for (const struct dmring_table_hold *p = next_peer(h); p != h; p = next_peer(p)) {
		if (p->token ? !p->is_unlocked : p->take.id != 0)
			return true;
	}
	return false;
}

static int enter_locked(struct dmring_table_hold *h)
{
	struct dmring_table_mux *mux = h->mux;
	struct dmring_table_hold **first = tsearch(h, &mux->turns, compare_keys);
	int ret;

	if (!first)
		return dmt_mux_no_memory();

	cds_list_add_tail(&h->list, &mux->holds);
	if (*first != h)
		cds_list_add_tail(&h->peers, &(*first)->peers);
	h->users += 2;

	ret = dmt_job_add_locked(mux, &h->take, &taking, h->id);
	if (ret) {
		end_take_locked(&h->take);
	} else if (*first == h) {
		dmt_job_queue_locked(&h->take);
	} else if (h->is_try && is_contended_locked(h)) {
		dmt_job_answer_locked(&h->take, dmring_fail(-EAGAIN, HELD_TEXT));
		end_take_locked(&h->take);
	}
	return ret;
}

static struct dmring_table_hold *new_hold(struct dmring_table_mux *mux, struct dmt_bytes key,
					  struct dmt_bytes value)
{
	struct dmring_table_hold *h = calloc(1, sizeof(*h) + key.len + value.len);
	char *bytes;

	if (!h)
		return NULL;

	h->users = 1;
	h->mux = mux;
	__atomic_add_fetch(&mux->users, 1, __ATOMIC_RELAXED);

	bytes = h->bytes;
	h->key = dmt_copy_bytes(&bytes, key);
	h->value = dmt_copy_bytes(&bytes, value);
	CDS_INIT_LIST_HEAD(&h->peers);
	pthread_mutex_init(&h->lock, NULL);
	dmt_cond_init(&h->changed);
	return h;
}

int dmring_table_mux_lock(struct dmring_table_mux *mux, __u64 id, const void *key, size_t key_len,
			  const void *value, size_t len, unsigned int flags,
			  struct dmring_table_hold **hold)
{
	struct dmring_table_hold *h = new_hold(mux, DMT_BYTES(key, key_len), DMT_BYTES(value, len));
	int ret;

	*hold = NULL;
	if (!h)
		return dmt_mux_no_memory();

	h->id = id;
	h->is_try = flags & DMRING_TABLE_MUX_TRY;

	pthread_mutex_lock(&mux->lock);
	ret = enter_locked(h);
	pthread_mutex_unlock(&mux->lock);
	if (ret) {
		dmring_table_hold_free(h);
		return ret;
	}

	*hold = h;
	return DMRING_TABLE_MUX_PENDING;
}

/* ---- releasing ---- */

/* Returns 0, or -ENOLCK with the message in @why if the loss is known. */
static int await_writes(struct dmring_table_hold *h, char why[DMT_WHY_SIZE])
{
	__u64 deadline = deadline_in(RELEASE_MS);
	bool is_lost;

	pthread_mutex_lock(&h->lock);
	is_lost = h->state == HOLD_LOST;
	while (!is_lost && h->writes && dmt_has_time(deadline))
		dmt_cond_wait_ms(&h->changed, &h->lock, INTERRUPT_MS);
	strcpy(why, h->why);
	pthread_mutex_unlock(&h->lock);

	return is_lost ? -ENOLCK : 0;
}

/* Returns a version, or -errno with the message in @why. */
static __s64 release_once(struct dmring_table_hold *h, char why[DMT_WHY_SIZE])
{
	__s64 ret;

	if (await_writes(h, why) || !is_held(h, why))
		return -ENOLCK;

	ret = dmring_table_del_if(h->mux->table, h->key.data, h->key.len, h->token, RELEASE_MS);
	if (ret == -EAGAIN) {
		strcpy(why, LOST_TEXT "its key was deleted or replaced");
		return -ENOLCK;
	}

	if (ret < 0)
		snprintf(why, DMT_WHY_SIZE, "cannot release the lock: %s", dmring_why());
	return ret;
}

static __s64 run_release(struct dmt_job *job)
{
	struct dmring_table_hold *h = caa_container_of(job, struct dmring_table_hold, release);
	char why[DMT_WHY_SIZE];
	__s64 ret = release_once(h, why);

	pthread_mutex_lock(&h->mux->lock);
	set_state_locked(h, ret < 0 ? HOLD_LOST : HOLD_RELEASED, why);
	pthread_mutex_unlock(&h->mux->lock);

	if (ret < 0) {
		answer_early(job, ret, why);
		remove_lock(h, h->token);
	}
	return ret;
}

static void end_release_locked(struct dmt_job *job)
{
	struct dmring_table_hold *h = caa_container_of(job, struct dmring_table_hold, release);

	if (h->state == HOLD_RELEASING)
		set_state_locked(h, HOLD_LOST, LOST_TEXT DMT_CLOSED_TEXT);
	end_turn_locked(h);
}

static int unlock_locked(struct dmring_table_hold *h, __u64 id)
{
	static const struct dmt_job_kind releasing = {
		DMT_LANE_UNLOCK, DMT_GO_ON, NULL, run_release, end_release_locked,
	};
	int ret;

	if (!h->token || h->is_unlocked) {
		dmt_mux_post_locked(h->mux, DMRING_TABLE_MUX_RESULT, id, -ENOLCK, NOT_HELD_TEXT);
		return 0;
	}

	ret = dmt_job_add_locked(h->mux, &h->release, &releasing, id);
	if (ret)
		return ret;

	h->is_unlocked = true;
	if (h->state == HOLD_HELD)
		set_state_locked(h, HOLD_RELEASING, "");
	dmt_job_queue_locked(&h->release);
	return 0;
}

int dmring_table_hold_unlock(struct dmring_table_hold *hold, __u64 id)
{
	struct dmring_table_mux *mux = hold->mux;
	int ret;

	pthread_mutex_lock(&mux->lock);
	ret = mux->close_error ? dmring_fail(-ENOTCONN, DMT_CLOSED_TEXT) : unlock_locked(hold, id);
	pthread_mutex_unlock(&mux->lock);

	return ret ?: DMRING_TABLE_MUX_PENDING;
}
