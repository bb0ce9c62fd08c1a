// SPDX-License-Identifier: LGPL-2.1-or-later
/* Jobs: their worker threads, their results, and their cancellation */
#include <search.h>
#include <stdio.h>
#include <stdlib.h>

#include "mux.h"

#define IDLE_MS		5000	/* then a worker thread ends */

static const unsigned int max_threads[DMT_LANES] = {
	[DMT_LANE_READ] = 1,		/* one round trip serves all reads that wait */
	[DMT_LANE_PREPARE] = 64,
	[DMT_LANE_WRITE] = 64,
	[DMT_LANE_LOCK] = 1024,		/* one for each key that somebody else holds */
	[DMT_LANE_UNLOCK] = 64,
};

int dmt_compare_ids(const void *a, const void *b)
{
	const __u64 *x = a, *y = b;

	return (*x > *y) - (*x < *y);
}

bool dmt_cond_wait_ms(pthread_cond_t *cond, pthread_mutex_t *lock, int ms)
{
	__u64 deadline = deadline_in(ms);
	struct timespec at = { deadline / 1000000000, deadline % 1000000000 };

	return !pthread_cond_timedwait(cond, lock, &at);
}

void dmt_mux_put(struct dmring_table_mux *mux)
{
	if (__atomic_sub_fetch(&mux->users, 1, __ATOMIC_ACQ_REL))
		return;

	free(mux->name);
	free(mux->daemon);
	free(mux);
}

int dmt_mux_start_thread(struct dmring_table_mux *mux, void *(*fn)(void *arg), void *arg)
{
	pthread_t thread;
	int ret;

	__atomic_add_fetch(&mux->users, 1, __ATOMIC_RELAXED);
	ret = dmt_start_thread(&thread, fn, arg);
	if (ret)
		__atomic_sub_fetch(&mux->users, 1, __ATOMIC_RELAXED);
	else
		pthread_detach(thread);
	return ret;
}

/* ---- results ---- */

static void post_result_locked(struct dmt_job *job, __s64 result, const char *text)
{
	struct dmring_table_mux *mux = job->mux;

	if (result == -ECANCELED && mux->close_error) {
		result = -ENOTCONN;
		text = DMT_CLOSED_TEXT;
	}

	dmt_mux_post_locked(mux, DMRING_TABLE_MUX_RESULT, job->id, result, text);
	tdelete(job, &mux->pending, dmt_compare_ids);
	job->id = 0;
}

void dmt_job_answer_locked(struct dmt_job *job, __s64 result)
{
	const char *why = dmring_why();

	if (!job->id)
		return;

	if (result >= 0)
		post_result_locked(job, result, "");
	else if (result == -ETIMEDOUT && job->is_interrupted)
		post_result_locked(job, -ECANCELED, why);
	else
		post_result_locked(job, result, *why ? why : dmring_strerror(result));
}

/* ---- threads ---- */

static void unqueue_locked(struct dmt_job *job)
{
	if (!job->is_queued)
		return;

	cds_list_del(&job->list);
	job->mux->lanes[job->kind->lane].queued--;
	job->is_queued = false;
}

/* Drops the lock meanwhile. */
static void run_locked(struct dmt_job *job)
{
	struct dmring_table_mux *mux = job->mux;
	__s64 result;

	unqueue_locked(job);
	job->is_running = true;
	cds_list_add(&job->list, &mux->running);
	pthread_mutex_unlock(&mux->lock);

	dmring_why_clear();
	dmt_interrupt = &job->is_interrupted;
	result = job->kind->run(job);
	dmt_interrupt = NULL;

	pthread_mutex_lock(&mux->lock);
	cds_list_del(&job->list);
	job->is_running = false;
	dmt_job_answer_locked(job, result);
	job->kind->end_locked(job);
	if (mux->close_error)
		pthread_cond_signal(&mux->changed);
}

static struct dmt_job *first_job(struct dmt_lane *lane)
{
	return cds_list_first_entry(&lane->queue, struct dmt_job, list);
}

static struct dmt_job *next_job_locked(struct dmt_lane *lane)
{
	struct dmring_table_mux *mux = lane->mux;

	while (!lane->queued && !mux->close_error) {
		if (!dmt_cond_wait_ms(&lane->has_work, &mux->lock, IDLE_MS))
			break;
	}
	return lane->queued ? first_job(lane) : NULL;
}

static void *work(void *arg)
{
	struct dmt_lane *lane = arg;
	struct dmring_table_mux *mux = lane->mux;
	struct dmt_job *job;

	pthread_mutex_lock(&mux->lock);
	while ((job = next_job_locked(lane))) {
		lane->idle--;
		run_locked(job);
		lane->idle++;
	}
	lane->idle--;
	lane->threads--;
	pthread_mutex_unlock(&mux->lock);

	dmt_mux_put(mux);
	return NULL;
}

/* Returns false if a thread is needed, but cannot be started. */
static bool staff_locked(struct dmt_lane *lane)
{
	struct dmring_table_mux *mux = lane->mux;

	while (lane->idle < lane->queued && lane->threads < max_threads[lane - mux->lanes]) {
		if (dmt_mux_start_thread(mux, work, lane))
			return false;

		lane->threads++;
		lane->idle++;
	}
	return true;
}

void dmt_jobs_staff_locked(struct dmring_table_mux *mux)
{
	mux->is_short_of_threads = false;
	for (struct dmt_lane *lane = mux->lanes; lane < mux->lanes + DMT_LANES; lane++)
		mux->is_short_of_threads |= !staff_locked(lane);
}

/* ---- beginning ---- */

int dmt_job_add_locked(struct dmring_table_mux *mux, struct dmt_job *job,
		       const struct dmt_job_kind *kind, __u64 id)
{
	*job = (struct dmt_job){ .id = id, .mux = mux, .kind = kind };

	if (mux->close_error || !mux->table)
		return dmring_fail(-ENOTCONN, DMT_CLOSED_TEXT);
	if (id && !tsearch(job, &mux->pending, dmt_compare_ids))
		return dmt_mux_no_memory();
	return 0;
}

void dmt_job_queue_locked(struct dmt_job *job)
{
	struct dmring_table_mux *mux = job->mux;
	struct dmt_lane *lane = &mux->lanes[job->kind->lane];

	cds_list_add_tail(&job->list, &lane->queue);
	job->is_queued = true;
	lane->queued++;
	pthread_cond_signal(&lane->has_work);
	if (mux->is_idle)
		pthread_cond_signal(&mux->changed);

	if (mux->is_short_of_threads || staff_locked(lane))
		return;

	mux->is_short_of_threads = true;
	dmt_mux_post_locked(mux, DMRING_TABLE_MUX_LOG, 0, 0,
			    "cannot start a thread, so operations wait; raise the limit on tasks");
}

int dmt_job_start(struct dmring_table_mux *mux, struct dmt_job *job,
		  const struct dmt_job_kind *kind, __u64 id)
{
	int ret;

	pthread_mutex_lock(&mux->lock);
	ret = dmt_job_add_locked(mux, job, kind, id);
	if (ret)
		kind->end_locked(job);
	else
		dmt_job_queue_locked(job);
	pthread_mutex_unlock(&mux->lock);

	return ret ?: DMRING_TABLE_MUX_PENDING;
}

/* ---- cancelling ---- */

static void answer_cancelled_locked(struct dmt_job *job)
{
	char why[DMT_WHY_SIZE];

	dmt_mux_find_obstacle(job->mux->table, why);
	post_result_locked(job, -ECANCELED, *why ? why : job->kind->waits_for ?: "");
}

void dmt_job_drop_locked(struct dmt_job *job)
{
	if (job->id)
		answer_cancelled_locked(job);

	unqueue_locked(job);
	job->kind->end_locked(job);
}

void dmt_jobs_cancel_locked(struct dmring_table_mux *mux, __u64 id)
{
	struct dmt_job **found = tfind(&id, &mux->pending, dmt_compare_ids);
	struct dmt_job *job;

	if (!found)
		return;

	job = *found;
	store_relaxed(&job->is_cancelled, true);
	if (!job->is_running && job->kind->on_cancel != DMT_GO_ON) {
		dmt_job_drop_locked(job);
	} else if (job->kind->on_cancel == DMT_INTERRUPT) {
		store_relaxed(&job->is_interrupted, true);
		dmt_wake_interrupted(mux->table);
	} else {
		answer_cancelled_locked(job);
	}
}

void dmt_jobs_close_locked(struct dmring_table_mux *mux)
{
	struct dmt_job *job;

	cds_list_for_each_entry(job, &mux->running, list) {
		store_relaxed(&job->is_cancelled, true);
		store_relaxed(&job->is_interrupted, true);
	}
	if (mux->table)
		dmt_wake_interrupted(mux->table);

	for (struct dmt_lane *lane = mux->lanes; lane < mux->lanes + DMT_LANES; lane++) {
		while (lane->queued)
			dmt_job_drop_locked(first_job(lane));
		pthread_cond_broadcast(&lane->has_work);
	}
}
