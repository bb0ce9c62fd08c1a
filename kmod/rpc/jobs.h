/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The jobs that this host has accepted. A job is a one-way request to one server.
 *
 *	accepted --> queue --> server, on any host --> done, failed, or unknown after a death
 *	               ^  '--> dropped      |
 *	               '-- returned, or repeated
 *
 * This host stores a job from its acceptance until its end, so all limits apply at acceptance.
 *
 * Locking: ring->lock.
 */
#ifndef _DMRING_RPC_JOBS_H
#define _DMRING_RPC_JOBS_H

#include "queue.h"

/* The limits for one service, as the cost of the unfinished jobs */
#define DMRING_JOBS_SENDER_BYTES	(8U << 20)
#define DMRING_JOBS_USER_BYTES		(64U << 20)

/* The unfinished jobs of one user for one service. It exists while there are any. */
struct dmring_backlog {
	struct hlist_node hash_node;	/* queue->backlogs */
	struct list_head jobs;		/* oldest first */
	const struct dmring_user *user;
	char name[DMRING_NAME_SIZE];
	u64 bytes;			/* their cost */
	u64 served_to;			/* when its newest finished job was accepted (ns) */
};

/* The backlog of the user of @m for the service @name, or NULL */
struct dmring_backlog *dmring_jobs_backlog(const struct dmring_member *m, const char *name);
/* Has the user of @m reached a limit? @backlog may be NULL. */
bool dmring_jobs_are_full(const struct dmring_member *m, const struct dmring_backlog *backlog);
/* May @m send the job @req now? */
bool dmring_jobs_have_room(const struct dmring_member *m, const struct dmring_in_request *req);
/*
 * Accept @s, which has an owner, as a job of the service whose statistics are selected. @client may
 * be NULL. Returns its call, or NULL without an entry or memory.
 */
struct dmring_call *dmring_jobs_begin(struct dmring_stored *s, struct dmring_party *client,
				      u64 cookie);
/* The job @c has ended with this result. */
void dmring_jobs_end(struct dmring_ring *ring, struct dmring_call *c, u32 error, u32 flags);

/*
 * For the operator. These functions also accept a ring without ring->rpc.
 */

/* The number of unfinished jobs that this host has accepted */
u32 dmring_jobs_own(const struct dmring_ring *ring);
/* Has that number left 0 in the last second? If not, the coordinator gets an event when it does. */
bool dmring_jobs_are_recent(const struct dmring_ring *ring);
/* The ring is being deleted: log the services that have such jobs. */
void dmring_jobs_log_loss(struct dmring_ring *ring);
/* The number of jobs, of any host, that this host's servers have */
u32 dmring_jobs_held(const struct dmring_ring *ring);
/*
 * Begin or end the drain of this host's jobs. Meanwhile, a job with DMRING_REQUEST_RECEIPT is
 * refused unless its sender is working on a job. Other hosts' jobs are returned to them.
 */
void dmring_jobs_set_drained(struct dmring_ring *ring, bool is_drained);
/* Drop at most @budget of this host's queued jobs for the service @name. Returns their number. */
u32 dmring_jobs_purge(struct dmring_ring *ring, const char *name, u32 budget);

#endif /* _DMRING_RPC_JOBS_H */
