// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: the jobs that wait for a server
 *
 * These are the jobs of queue groups, and those that a leaving server has not read. All share one
 * list, so that keeping a job needs no memory. The first job of each service stands for that
 * service, and has the others in its own list.
 *
 * A connection reads ahead of its program. So it gets a group's job with a capability, as on a
 * kernel ring, and the ring keeps the job until the reply.
 *
 * Threads: any, under the ring's calls_lock.
 */
#define _LGPL_SOURCE
#include <errno.h>
#include <string.h>

#include "../clock.h"
#include "jobs.h"
#include "services.h"

#define BACKLOG_MAX	(8U << 20)	/* bytes for each service, as for one sender of a host */

static struct unicast *first_job(struct process_ring *ring, const char *service)
{
	struct job *first;

	cds_list_for_each_entry(first, &ring->jobs, of_ring) {
		if (!strcmp(first->service, service))
			return request_of(first);
	}
	return NULL;
}

bool dmring_process_is_backlog_full_locked(struct process_ring *ring, const char *service)
{
	const struct unicast *first = first_job(ring, service);

	return first && first->job.backlog >= BACKLOG_MAX;
}

static void succeed(struct unicast *to, struct unicast *first)
{
	to->job.backlog = first->job.backlog;
	cds_list_replace(&first->job.of_ring, &to->job.of_ring);
}

void dmring_process_keep_job_locked(struct process_ring *ring, struct unicast *job, bool is_first)
{
	struct unicast *first = first_job(ring, job->job.service);

	if (first) {
		first->job.backlog += cost(job->p.len);
		cds_list_add_tail(&job->job.of_service, &first->job.of_service);
		if (is_first)
			succeed(job, first);
	} else {
		job->job.backlog = cost(job->p.len);
		CDS_INIT_LIST_HEAD(&job->job.of_service);
		cds_list_add_tail(&job->job.of_ring, &ring->jobs);
	}

	/* A server that frees space later sees this; pairs with dmring_process_offer_jobs(). */
	store_relaxed(&ring->has_jobs, true);
	full_fence();
}

/* Returns the next job of the same service, or NULL. */
static struct unicast *remove_first(struct unicast *first)
{
	struct unicast *next = container_of(first->job.of_service.next, struct unicast,
					    job.of_service);

	if (next == first) {
		cds_list_del(&first->job.of_ring);
		return NULL;
	}

	first->job.backlog -= cost(first->p.len);
	cds_list_del(&first->job.of_service);
	succeed(next, first);
	return next;
}

static void give(struct process_member *to, struct unicast *job)
{
	if (job->job.is_of_group && to->r.flags & IN_CONNECTION) {
		job->ref = ++to->ring->caps;
		__atomic_add_fetch(&job->p.refs, 1, __ATOMIC_RELAXED);
		cds_list_add_tail(&job->job.of_worker, &to->jobs);
		store_relaxed(&to->job_count, to->job_count + 1);
	}
	dmring_process_post(to, &job->entry, job);
}

/* Returns whether any job has left the backlog that begins with @job. */
static bool offer_backlog(struct process_ring *ring, struct unicast *job)
{
	struct offer *o = dmring_process_find_offer(ring, job->job.service);
	bool has_moved = false;

	for (struct unicast *next; job; job = next, has_moved = true) {
		bool is_late = job->deadline && job->deadline <= now_ns();
		struct process_member *to = o && !is_late ? dmring_process_choose_worker(o, job) :
							    NULL;

		if (!to && !is_late)
			break;

		next = remove_first(job);
		if (to) {
			job->service = o->handle;
			give(to, job);
		} else {
			dmring_process_notify_sender(ring, job, ETIMEDOUT);
		}
		dmring_process_put_packet(&job->p);
	}
	return has_moved;
}

void dmring_process_offer_jobs_locked(struct process_ring *ring)
{
	struct job *first, *next;
	bool has_moved = false;

	cds_list_for_each_entry_safe(first, next, &ring->jobs, of_ring)
		has_moved |= offer_backlog(ring, request_of(first));

	store_relaxed(&ring->has_jobs, !cds_list_empty(&ring->jobs));
	if (has_moved)
		dmring_process_wake_senders(ring);
}

void dmring_process_offer_waiting_jobs(struct process_ring *ring)
{
	pthread_mutex_lock(&ring->calls_lock);
	dmring_process_offer_jobs_locked(ring);
	pthread_mutex_unlock(&ring->calls_lock);
}

/* ---- the jobs that a connection has ---- */

static struct unicast *find_held(struct process_member *m, __u64 cap)
{
	struct job *job;

	cds_list_for_each_entry(job, &m->jobs, of_worker) {
		if (request_of(job)->ref == cap)
			return request_of(job);
	}
	return NULL;
}

static void end_held(struct process_member *m, struct unicast *job)
{
	cds_list_del(&job->job.of_worker);
	store_relaxed(&m->job_count, m->job_count - 1);
	dmring_process_put_packet(&job->p);
}

/* A copy waits, because the member may not have released @job yet. False: out of memory */
static bool keep_copy(struct process_ring *ring, struct unicast *job)
{
	struct unicast *copy = dmring_process_new_unicast(job->p.type, job->p.data, job->p.len);

	if (!copy)
		return false;

	copy->flags = job->flags;
	copy->from = job->from;
	copy->job = job->job;
	copy->job.has_started = false;
	copy->failure = job->failure;
	job->failure = NULL;
	dmring_process_keep_job_locked(ring, copy, true);
	return true;
}

void dmring_process_start_job(struct dmring *member, __u64 cap)
{
	struct process_member *m = process_member(member);
	struct unicast *job;

	pthread_mutex_lock(&m->ring->calls_lock);
	job = find_held(m, cap);
	if (job)
		job->job.has_started = true;
	pthread_mutex_unlock(&m->ring->calls_lock);
}

int dmring_process_end_job(struct process_member *m, const struct dmring_in_reply *reply)
{
	struct unicast *job;
	int ret = 0;

	if (!load_relaxed(&m->job_count))
		return -ESTALE;

	pthread_mutex_lock(&m->ring->calls_lock);
	job = find_held(m, reply->cap);
	if (!job)
		ret = -ESTALE;
	else if (reply->flags & DMRING_REPLY_UNSEEN && !keep_copy(m->ring, job))
		ret = -EAGAIN;

	if (!ret) {
		end_held(m, job);
		dmring_process_offer_jobs_locked(m->ring);
	}
	pthread_mutex_unlock(&m->ring->calls_lock);
	return ret;
}

/* The newest job goes back first, so that the oldest one becomes the head. */
static void take_back_held(struct process_member *m)
{
	while (m->job_count) {
		struct unicast *job = container_of(m->jobs.prev, struct unicast, job.of_worker);

		if (!job->job.has_started && !keep_copy(m->ring, job))
			dmring_process_notify_sender(m->ring, job, ENOMEM);
		end_held(m, job);
	}
}

void dmring_process_end_calls(struct process_member *m)
{
	CDS_LIST_HEAD(unread);
	struct job *at, *next;

	pthread_mutex_lock(&m->ring->calls_lock);
	dmring_process_end_calls_locked(m, &unread);
	cds_list_for_each_entry_safe(at, next, &unread, of_service) {
		struct unicast *job = request_of(at);

		if (job->ref)
			end_held(m, job);
		job->ref = 0;
		dmring_process_keep_job_locked(m->ring, job, true);
	}
	take_back_held(m);

	dmring_process_offer_jobs_locked(m->ring);
	pthread_mutex_unlock(&m->ring->calls_lock);
}

void dmring_process_discard_jobs(struct process_ring *ring)
{
	struct unicast *job;

	pthread_mutex_lock(&ring->calls_lock);
	while (!cds_list_empty(&ring->jobs)) {
		job = cds_list_first_entry(&ring->jobs, struct unicast, job.of_ring);
		remove_first(job);
		dmring_process_put_packet(&job->p);
	}
	store_relaxed(&ring->has_jobs, false);
	pthread_mutex_unlock(&ring->calls_lock);
}
