// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the end of the jobs that a connection has received
 *
 * The ring counts a job as unfinished until its server replies. A program need not do that: the
 * connection replies when the program releases the job's record, unless the program has kept it.
 */
#include "batch.h"
#include "entry.h"
#include "jobs.h"
#include "serving.h"
#include "wake.h"

/* The caller rings. False: there is no space. The ring has ended the jobs of a lost member. */
static bool put_end(struct connection *c, __u64 cap, __u32 error, __u32 flags)
{
	struct dmring_in_reply end = { .cap = cap, .error = error, .flags = flags };
	int ret = c->member ? c->ops->reply(c->member, &end, "", 0) : 0;

	if (ret == -EAGAIN)
		return false;

	dmring_conn_end_serving(c, cap);
	return true;
}

void dmring_conn_end_job(struct connection *c, __u64 cap, int error)
{
	struct served *job;

	if (put_end(c, cap, error, 0)) {
		dmring_conn_submit_job_end(c);
		return;
	}

	job = dmring_conn_find_served(c, cap);
	job->is_finished = true;
	job->error = error;
	c->serving.has_unsent_end = true;
	dmring_conn_wake(c, &c->background.waiter);
}

void dmring_conn_end_held_jobs(struct connection *c)
{
	struct item *item;

	c->serving.holds_job = false;
	cds_list_for_each_entry(item, &c->held, node) {
		if (item->m.type != DMRING_REC_REQUEST || !item->job)
			continue;

		dmring_conn_end_job(c, item->job, 0);
		item->job = 0;
	}

	if (c->drain_step != DRAIN_NONE || c->loopback.count)
		dmring_conn_notify(c);
}

void dmring_conn_resend_ends(struct connection *c)
{
	struct serving *s = &c->serving;

	s->has_unsent_end = false;
	for (unsigned int i = s->count; i--;) {
		if (s->all[i].is_finished && !put_end(c, s->all[i].cap, s->all[i].error, 0))
			s->has_unsent_end = true;
	}

	store_relaxed(&c->is_unsubmitted, true);
	dmring_conn_submit(c);
}

bool dmring_conn_return(struct connection *c, __u64 cap)
{
	store_relaxed(&c->is_unsubmitted, true);
	return put_end(c, cap, 0, DMRING_REPLY_UNSEEN);
}

bool dmring_connection_return(struct dmring *r, __u64 cap)
{
	struct connection *c = lock_connection(r);
	bool is_returned = dmring_conn_return(c, cap);

	dmring_conn_submit(c);
	dmring_conn_notify(c);
	return unlock_with(c, is_returned);
}

/* The job that the program has read last, if it still has to be ended; or NULL */
static struct item *last_job(struct connection *c)
{
	struct item *item = first_item(&c->held);

	if (!c->serving.holds_job || !item || item->m.type != DMRING_REC_REQUEST || !item->job)
		return NULL;
	return item;
}

/* Another thread could be answering an earlier job, which has the same capability 0. */
void dmring_connection_fail_job(struct dmring *r, int error)
{
	struct connection *c = lock_connection(r);
	struct item *job = pthread_equal(c->serving.reader, pthread_self()) ? last_job(c) : NULL;

	if (job) {
		dmring_conn_end_job(c, job->job, error);
		job->job = 0;
	}
	pthread_mutex_unlock(&c->lock);
}

uint64_t dmring_keep_job(struct dmring *r)
{
	struct connection *c;
	struct item *job;
	__u64 cap = 0;

	if (dmring_check_handle(r) || !is_connection(r))
		return 0;

	c = lock_connection(r);
	job = last_job(c);
	if (job) {
		cap = job->job;
		job->job = 0;
	}

	pthread_mutex_unlock(&c->lock);
	return cap;
}
