/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: process scope: the jobs that wait for a server, and the groups that create some */
#ifndef LIBDMRING_PROCESS_JOBS_H
#define LIBDMRING_PROCESS_JOBS_H

#include "process.h"

/* Loops go over struct job, because a list's head lacks the alignment of a struct unicast. */
static inline struct unicast *request_of(struct job *job)
{
	return container_of(job, struct unicast, job);
}

/*
 * jobs.c. The functions with _locked need calls_lock.
 */

/* Is there no room for another job of @service? */
bool dmring_process_is_backlog_full_locked(struct process_ring *ring, const char *service);

/* Let @job wait for a server of its service, at the head or the tail. Takes the reference. */
void dmring_process_keep_job_locked(struct process_ring *ring, struct unicast *job, bool is_first);

/* Pass waiting jobs to the servers that have room. */
void dmring_process_offer_jobs_locked(struct process_ring *ring);
void dmring_process_offer_waiting_jobs(struct process_ring *ring);

/* Call after a full fence, when a server may have got room. Pairs with keep_job_locked(). */
static inline void dmring_process_offer_jobs(struct process_ring *ring)
{
	if (load_relaxed(&ring->has_jobs))
		dmring_process_offer_waiting_jobs(ring);
}

/* End or return a job of @m. Returns 0, -EAGAIN, or -ESTALE for no such job. Takes calls_lock. */
int dmring_process_end_job(struct process_member *m, const struct dmring_in_reply *reply);

/* On detach: end the requests of @m, and keep the jobs that it has not begun. Takes calls_lock. */
void dmring_process_end_calls(struct process_member *m);

/* Takes calls_lock. Nobody is told. */
void dmring_process_discard_jobs(struct process_ring *ring);

/*
 * groups.c. All functions need topics_lock, and take calls_lock.
 */

/* Return 0 or a negative errno. */
int dmring_process_bind(struct process_ring *ring, const char *service, const void *topic,
			size_t len, bool is_prefix);
void dmring_process_unbind_all(struct process_ring *ring);

/* Must a message with this topic wait, because a group is full and has a server that can help? */
bool dmring_process_groups_block(struct process_member *from, const __u8 *topic, size_t len);

/*
 * Append the jobs of a message to the list @jobs. Returns 0 or -ENOMEM. Then pass the list to
 * dmring_process_end_jobs(), which frees the jobs unless the message @is_accepted.
 */
int dmring_process_make_jobs(struct process_member *from, const __u8 *topic, size_t len,
			     const struct dmring_body *body, struct cds_list_head *jobs);
void dmring_process_end_jobs(struct process_member *from, struct cds_list_head *jobs,
			     bool is_accepted);

#endif /* LIBDMRING_PROCESS_JOBS_H */
