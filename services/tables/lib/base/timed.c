// SPDX-License-Identifier: LGPL-2.1-or-later
/* A deadline for calls that have none, such as attaching through a dmring-host that is stopped */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base.h"

#define ASK_MS	50	/* between checks whether the daemon is stopped */

/* @lock protects the fields after it. The thread frees the job if it is abandoned. */
struct job {
	int (*fn)(void *arg);
	int (*undo)(void *arg);
	void *arg;
	pthread_mutex_t lock;
	pthread_cond_t done;
	bool is_done;
	bool is_abandoned;
	int result;
	char why[DMT_WHY_SIZE];
};

static void *run(void *job)
{
	struct job *j = job;
	int result = j->fn(j->arg);
	bool is_abandoned;

	pthread_mutex_lock(&j->lock);
	snprintf(j->why, sizeof(j->why), "%s", dmring_why());
	j->result = result;
	j->is_done = true;
	is_abandoned = j->is_abandoned;
	pthread_cond_signal(&j->done);
	pthread_mutex_unlock(&j->lock);
	if (!is_abandoned)
		return NULL;

	if (j->undo)
		j->undo(j->arg);
	free(j);
	return NULL;
}

/* Returns true if @j is done. Otherwise the last wait abandons it. */
static bool await(struct job *j, __u64 deadline, bool is_last)
{
	struct timespec at = { deadline / 1000000000, deadline % 1000000000 };
	bool is_done;

	pthread_mutex_lock(&j->lock);
	while (!j->is_done && !pthread_cond_timedwait(&j->done, &j->lock, &at))
		;
	is_done = j->is_done;
	j->is_abandoned = !is_done && is_last;
	pthread_mutex_unlock(&j->lock);
	return is_done;
}

static bool await_within(struct job *j, struct dmt_limit limit)
{
	__u64 next = dmt_wake_at(limit.stopped, ASK_MS);

	while (!await(j, next, false)) {
		if (!dmt_has_time(limit.busy) ||
		    (!left_ms(limit.stopped) && dmring_host_stopped(limit.daemon)))
			return await(j, next, true);
		next = deadline_in(ASK_MS);
	}
	return true;
}

int dmt_run_until(int (*fn)(void *arg), int (*undo)(void *arg), void *arg, struct dmt_limit limit)
{
	struct job *j = limit.daemon ? malloc(sizeof(*j)) : NULL;
	pthread_t thread;
	int ret;

	if (!j)
		return fn(arg);

	*j = (struct job){ fn, undo, arg, .lock = PTHREAD_MUTEX_INITIALIZER };
	limit.daemon = strdupa(limit.daemon);	/* @fn may free it */
	dmt_cond_init(&j->done);
	if (dmt_start_thread(&thread, run, j)) {
		free(j);
		return fn(arg);
	}

	if (!await_within(j, limit)) {
		pthread_detach(thread);
		return DMT_ABANDONED;
	}

	pthread_join(thread, NULL);
	ret = dmring_fail(j->result, "%s", j->why);
	free(j);
	return ret;
}
