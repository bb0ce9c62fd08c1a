// SPDX-License-Identifier: LGPL-2.1-or-later
/* Puts, deletions, syncs, updates of locks, and the attempts of transactions */
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "mux.h"

#define FIRST_PAUSE_US	1000	/* the longest pause after the second conflict; it then doubles */
#define MAX_PAUSE_US	100000
#define MAX_DOUBLINGS	7
#define GUARD_MS	50	/* between looks at the locks during a wait */
#define UPDATE_MS	1000	/* the same for an update, which is then repeated */

/**
 * struct write - one operation; belongs to its job
 * @call: the blocking call, which runs in the sections of @guard
 * @version: the condition
 * @txn: to commit; NULL once that has begun
 * @hold: the lock to update; holds a reference
 * @is_ordered: it has DMRING_TABLE_MUX_IN_ORDER, which is not in @flags
 * @awaited: the earlier write that it waits for, or NULL; protected by the multiplexer's lock
 * @may_begin: is signalled when that has ended
 * @bytes: those of @key and @value
 */
struct write {
	struct dmt_job job;
	struct dmt_guard guard;
	__s64 (*call)(struct dmring_table *t, struct write *w);
	struct dmt_bytes key;
	struct dmt_bytes value;
	__u64 version;
	__u64 ttl_ms;
	unsigned int flags;
	unsigned int conflicts;
	struct dmring_txn *txn;
	struct dmring_table_hold *hold;
	bool is_ordered;
	const struct write *awaited;
	pthread_cond_t may_begin;
	char bytes[];
};

static const struct dmt_job_kind writing;

static struct write *as_write(struct dmt_job *job)
{
	return job->kind == &writing ? caa_container_of(job, struct write, job) : NULL;
}

/* ---- the order of writes ---- */

static bool covers(const struct write *w, struct dmt_bytes key)
{
	if (w->flags & DMRING_TABLE_MUX_PREFIX)
		key.len = MIN(key.len, w->key.len);
	return !dmt_compare(w->key, key);
}

/* Jobs begin in their order, and the list of those that run has the latest first. */
static const struct write *find_earlier_locked(struct write *w)
{
	struct cds_list_head *at, *end = &w->job.mux->running;

	for (at = w->job.list.next; at != end; at = at->next) {
		const struct write *other = as_write(cds_list_entry(at, struct dmt_job, list));

		if (other && other->is_ordered && (covers(w, other->key) || covers(other, w->key)))
			return other;
	}
	return NULL;
}

static int check_wanted(const struct write *w)
{
	char why[DMT_WHY_SIZE];

	if (!dmt_is_interrupted())
		return dmt_guard_check(&w->guard);

	dmt_mux_find_obstacle(w->job.mux->table, why);
	return dmring_fail(-ETIMEDOUT, "%s", *why ? why : writing.waits_for);
}

/* To send them in order would not be enough: write.c repeats a write after some conflicts. */
static int await_earlier(struct write *w)
{
	struct dmring_table_mux *mux = w->job.mux;
	int ret = 0;

	pthread_mutex_lock(&mux->lock);
	while (!ret && (w->awaited = find_earlier_locked(w))) {
		dmt_cond_wait_ms(&w->may_begin, &mux->lock, GUARD_MS);
		ret = check_wanted(w);
	}
	w->awaited = NULL;
	pthread_mutex_unlock(&mux->lock);
	return ret;
}

static void wake_later_locked(const struct write *w)
{
	struct dmt_job *job;

	cds_list_for_each_entry(job, &w->job.mux->running, list) {
		struct write *other = as_write(job);

		if (other && other->awaited == w)
			pthread_cond_signal(&other->may_begin);
	}
}

/* ---- single writes ---- */

static __s64 run_write(struct dmt_job *job)
{
	struct write *w = caa_container_of(job, struct write, job);
	struct dmring_table *t = job->mux->table;
	__s64 ret;

	ret = w->is_ordered || w->flags & DMRING_TABLE_MUX_PREFIX ? await_earlier(w) : 0;
	if (ret)
		return ret;

	ret = dmt_guard_enter(&w->guard, t);
	if (!ret)
		ret = w->call(t, w);
	dmt_guard_leave(&w->guard, t);

	if (ret == -EAGAIN)
		return dmring_fail(ret, "cannot write: %s", w->key.len ?
				   "the entry does not meet the condition" :
				   "what the transaction has read has changed");
	return ret;
}

static void release(struct write *w)
{
	dmring_table_abort(w->txn);
	dmring_table_hold_free(w->hold);
	dmt_guard_free(&w->guard);
}

static void end_locked(struct dmt_job *job)
{
	struct write *w = caa_container_of(job, struct write, job);

	if (w->is_ordered)
		wake_later_locked(w);

	release(w);
	pthread_cond_destroy(&w->may_begin);
	free(w);
}

/* Takes the transaction and the hold of @like, even on failure. */
static int start(struct dmring_table_mux *mux, const struct dmt_job_kind *kind, __u64 id,
		 const struct dmring_table_guard *guard, struct write *like)
{
	struct write *w = malloc(sizeof(*w) + like->key.len + like->value.len);
	char *bytes;

	if (!w || dmt_guard_init(&like->guard, mux, guard)) {
		release(like);
		free(w);
		return dmt_mux_no_memory();
	}

	*w = *like;
	w->is_ordered = like->flags & DMRING_TABLE_MUX_IN_ORDER;
	w->flags &= ~DMRING_TABLE_MUX_IN_ORDER;
	dmt_cond_init(&w->may_begin);

	bytes = w->bytes;
	w->key = dmt_copy_bytes(&bytes, like->key);
	w->value = dmt_copy_bytes(&bytes, like->value);
	return dmt_job_start(mux, &w->job, kind, id);
}

static const struct dmt_job_kind writing = {
	DMT_LANE_WRITE, DMT_INTERRUPT, "it has waited behind other writes", run_write, end_locked,
};

static __s64 put(struct dmring_table *t, struct write *w)
{
	if (!w->ttl_ms)
		return dmring_table_put_if(t, w->key.data, w->key.len, w->value.data, w->value.len,
					   w->version, w->flags, -1);
	if (w->flags)
		return dmring_fail(-EINVAL, "an entry cannot have both a time to live and a lease");

	return dmring_table_put_ttl(t, w->key.data, w->key.len, w->value.data, w->value.len,
				    w->version, w->ttl_ms, -1);
}

int dmring_table_mux_put(struct dmring_table_mux *mux, __u64 id,
			 const struct dmring_table_guard *guard, const void *key, size_t key_len,
			 const void *value, size_t len, __u64 version, __u64 ttl_ms,
			 unsigned int flags)
{
	return start(mux, &writing, id, guard, &(struct write){
		.call = put, .key = { key, key_len }, .value = { value, len }, .version = version,
		.ttl_ms = ttl_ms, .flags = flags,
	});
}

static __s64 del(struct dmring_table *t, struct write *w)
{
	if (w->flags & ~DMRING_TABLE_MUX_PREFIX)
		return dmring_fail(-EINVAL, "unknown flags %#x", w->flags);
	if (w->flags)
		return dmring_table_del_prefix(t, w->key.data, w->key.len, -1);

	return dmring_table_del_if(t, w->key.data, w->key.len, w->version, -1);
}

int dmring_table_mux_del(struct dmring_table_mux *mux, __u64 id,
			 const struct dmring_table_guard *guard, const void *key, size_t key_len,
			 __u64 version, unsigned int flags)
{
	return start(mux, &writing, id, guard, &(struct write){
		.call = del, .key = { key, key_len }, .version = version, .flags = flags,
	});
}

static __s64 sync_table(struct dmring_table *t, struct write *w __attribute((unused)))
{
	return dmring_table_sync(t, -1);
}

/* The empty prefix makes it wait for all ordered writes. None waits for it. */
int dmring_table_mux_sync(struct dmring_table_mux *mux, __u64 id)
{
	return start(mux, &writing, id, NULL, &(struct write){
		.call = sync_table, .flags = DMRING_TABLE_MUX_PREFIX,
	});
}

/* Without a timeout, the update of a lost lock would wait for the end of the outage. */
static __s64 update(struct dmring_table *t, struct write *w)
{
	struct dmt_bytes key = w->hold->key;
	bool is_sent = false;
	__s64 ret;

	do {
		ret = dmring_table_lock_update(t, key.data, key.len, w->hold->token, w->value.data,
					       w->value.len, UPDATE_MS);
		is_sent |= ret == -EINPROGRESS;
	} while ((ret == -ETIMEDOUT || ret == -EINPROGRESS) && !dmt_is_interrupted());

	return is_sent && (ret == -ETIMEDOUT || ret == -EROFS) ? -EINPROGRESS : ret;
}

int dmring_table_hold_update(struct dmring_table_hold *hold, __u64 id, const void *value,
			     size_t len)
{
	struct dmring_table_guard guard = { &hold, 1 };

	__atomic_add_fetch(&hold->users, 1, __ATOMIC_RELAXED);
	return start(hold->mux, &writing, id, &guard, &(struct write){
		.call = update, .value = { value, len }, .hold = hold,
	});
}

/* ---- transactions ---- */

/* A conflict leaves the replica current, so the first one needs no pause. */
static void pause_after(unsigned int conflicts)
{
	unsigned int longest;

	if (conflicts < 2)
		return;

	longest = FIRST_PAUSE_US << MIN(conflicts - 2, MAX_DOUBLINGS);
	usleep(dmt_random() % MIN(longest, MAX_PAUSE_US));
}

/* A transaction under a lost lock could not commit, so it need not wait for the table. */
static __s64 run_prepare(struct dmt_job *job)
{
	struct write *w = caa_container_of(job, struct write, job);
	struct dmring_table *t = job->mux->table;
	__s64 ret;

	pause_after(w->conflicts);
	while ((ret = dmring_table_catch_up(t, NULL, 0, -1)) == -ESTALE) {
		ret = dmt_guard_check(&w->guard);
		if (ret)
			return ret;

		ret = dmring_table_wait(t, 0, GUARD_MS);
		if (ret < 0 && (ret != -ETIMEDOUT || dmt_is_interrupted()))
			return ret;
	}
	return ret;
}

int dmring_table_mux_prepare(struct dmring_table_mux *mux, __u64 id,
			     const struct dmring_table_guard *guard, unsigned int conflicts)
{
	static const struct dmt_job_kind kind = {
		DMT_LANE_PREPARE, DMT_INTERRUPT, NULL, run_prepare, end_locked,
	};
	bool is_ready;

	pthread_mutex_lock(&mux->lock);
	is_ready = conflicts < 2 && mux->table && !mux->close_error &&
		   !dmring_table_catch_up(mux->table, NULL, 0, 0);
	pthread_mutex_unlock(&mux->lock);
	if (is_ready)
		return 0;

	return start(mux, &kind, id, guard, &(struct write){ .conflicts = conflicts });
}

static __s64 commit(struct dmring_table *t __attribute((unused)), struct write *w)
{
	struct dmring_txn *txn = w->txn;

	w->txn = NULL;
	return dmring_table_commit(txn, -1);
}

int dmring_table_mux_commit(struct dmring_table_mux *mux, __u64 id,
			    const struct dmring_table_guard *guard, struct dmring_txn *txn)
{
	if (txn->is_read_only) {
		dmring_table_abort(txn);
		return 0;
	}

	return start(mux, &writing, id, guard, &(struct write){ .call = commit, .txn = txn });
}
