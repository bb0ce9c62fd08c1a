/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: one doorbell for many calls and replies */
#ifndef DMRING_CONNECTION_BATCH_H
#define DMRING_CONNECTION_BATCH_H

#include "wait.h"

#define BATCH_CALLS	4	/* with fewer in flight, each is urgent */

/* @has_work: the program has yet to read further requests or replies. */
void dmring_conn_submit_in_batch(struct connection *c, bool has_work);

/* The member has accepted the end of a job. */
void dmring_conn_submit_job_end(struct connection *c);

static inline bool has_unread_private(struct connection *c)
{
	return c->kernel && (c->kernel->cur.out != c->kernel->out_tail ||
			     !cds_list_empty(&c->inbox.items));
}

/* The member has accepted a request or reply. */
static inline void submit_unless_batching(struct connection *c)
{
	bool has_work;

	store_relaxed(&c->is_unsubmitted, true);
	if (c->r.flags & DMRING_BATCH)
		return;

	has_work = has_unread_private(c);
	if (has_work || c->queue.count >= BATCH_CALLS) {
		dmring_conn_submit_in_batch(c, has_work);
		return;
	}

	c->batch.had_work = false;
	dmring_conn_submit(c);
}

#endif /* DMRING_CONNECTION_BATCH_H */
