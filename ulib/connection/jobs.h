/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the end of the jobs that a connection has received */
#ifndef DMRING_CONNECTION_JOBS_H
#define DMRING_CONNECTION_JOBS_H

#include "inbox.h"

/* End the jobs among the held items as done. */
void dmring_conn_end_held_jobs(struct connection *c);
/* End the job @cap, which the program has finished or will never see. */
void dmring_conn_end_job(struct connection *c, __u64 cap, int error);
/* Send the ends for which the member had no space. */
void dmring_conn_resend_ends(struct connection *c);
/* Give the unstarted request @cap back to the ring. Returns false if the member has no space. */
bool dmring_conn_return(struct connection *c, __u64 cap);

/* The program no longer works on the records that it has read. */
static inline void finish_held_jobs(struct connection *c)
{
	if (c->serving.holds_job)
		dmring_conn_end_held_jobs(c);
}

#endif /* DMRING_CONNECTION_JOBS_H */
