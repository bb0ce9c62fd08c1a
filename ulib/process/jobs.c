// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: the jobs that wait for a server
 *
 * These are the jobs of queue groups, and those that a leaving server has not read. All share one
 * list, so that keeping a job needs no memory. The first job of each service stands for that
 * service, and has the others in its own list.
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
	struct unicast *first;

	cds_list_for_each_entry(first, &ring->jobs, job.of_ring) {
		if (!strcmp(first->job.service, service))
			return first;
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

	/* A server that frees space from now on sees this; pairs with dmring_process_offer_jobs(). */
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
			dmring_process_post(to, &job->entry, job);
		} else {
			dmring_process_notify_sender(ring, job, ETIMEDOUT);
		}
		dmring_process_put_packet(&job->p);
	}
	return has_moved;
}

void dmring_process_offer_jobs_locked(struct process_ring *ring)
{
	struct unicast *first, *next;
	bool has_moved = false;

	cds_list_for_each_entry_safe(first, next, &ring->jobs, job.of_ring)
		has_moved |= offer_backlog(ring, first);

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

void dmring_process_end_calls(struct process_member *m)
{
	struct unicast *job, *next;
	CDS_LIST_HEAD(unread);

	pthread_mutex_lock(&m->ring->calls_lock);
	dmring_process_end_calls_locked(m, &unread);
	cds_list_for_each_entry_safe(job, next, &unread, job.of_service)
		dmring_process_keep_job_locked(m->ring, job, true);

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
