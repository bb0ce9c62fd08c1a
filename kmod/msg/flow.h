/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Flow control: log space and slow readers.
 */
#ifndef _DMRING_MSG_FLOW_H
#define _DMRING_MSG_FLOW_H

#include "pump.h"

#define DMRING_BATCH_BYTES	(64U << 10)	/* copied in one batch */
#define DMRING_BATCH_MIN	256U		/* minimum budget cost of a message or a turn */
#define DMRING_READER_COST	16U		/* budget cost of checking one reader */

/* State of one pump run, from lock to unlock */
struct dmring_pump_batch {
	u32 left;		/* bytes it may still copy */
	bool kick;		/* the link has acks to send */
	bool streamed;		/* a streaming member has had a turn */
	bool urgent;		/* a member that is not streaming has had a turn */
	/* a message found no space; later ones must not take what is left */
	bool full;
	struct list_head done;	/* departed members that are fully drained */
};

static inline void dmring_batch_spend(struct dmring_pump_batch *batch, u64 bytes)
{
	batch->left -= min_t(u64, batch->left, max_t(u64, bytes, DMRING_BATCH_MIN));
}

/* Read the relevant cursors and free what all readers have passed. */
void dmring_flow_reclaim(struct dmring_ring *ring);
/*
 * The same, before the thread sends acks. A reader that blocks an origin is asked to ring, or is
 * skipped if it never reads. Takes ring->lock.
 */
void dmring_flow_release(struct dmring_ring *ring);

/*
 * Find space for a message of @len bytes, by reclaiming or by the slow-reader policy. Returns 0,
 * -EMSGSIZE if it can never fit, or -EAGAIN. After -EAGAIN, all later messages of the batch fail
 * too; otherwise small messages would starve a large one.
 */
int dmring_flow_reserve(struct dmring_ring *ring, u32 len, struct dmring_pump_batch *batch);

/* Tell senders how far their messages are stable. Returns false if the budget ran out. */
bool dmring_flow_report_stable(struct dmring_ring *ring);

/* The pump found the log full: make the thread poll the readers. */
void dmring_flow_watch(struct dmring_ring *ring, enum dmring_runner who);

/*
 * The thread's poll, every DMRING_FLOW_POLL_NS while the log is full or another host waits for
 * local readers. Returns true if polling must continue.
 */
bool dmring_flow_poll(struct dmring_ring *ring, u64 now);

#define DMRING_FLOW_POLL_NS	(10 * NSEC_PER_MSEC)

/*
 * Slow readers
 */

/*
 * Apply the policy after reclaiming failed. Returns true if space may have become free, by the
 * policy or because a reader moved: try again.
 */
bool dmring_flow_apply_policy(struct dmring_ring *ring);

/* Ask the slowest reader to ring after part of its backlog. Returns true if it has read that. */
bool dmring_flow_request_kick(struct dmring_ring *ring);

/*
 * The machine was paused for @ns: extend the timeouts of slow readers and of a stopped proxy by
 * that much.
 */
void dmring_flow_extend_timeouts(struct dmring_ring *ring, u64 ns);

/*
 * Evict the readers that have not read all records of past views. Members that never read, or are
 * busy with requests, are skipped instead. Returns false if some remain, because the queue of
 * departure events is limited.
 */
bool dmring_flow_evict_past(struct dmring_ring *ring);

/* Skip @m to index position @target if it only sends; otherwise return false. */
bool dmring_flow_skip(struct dmring_member *m, u64 target);

/* If a reader blocks senders, name it in @why. */
void dmring_flow_describe(struct dmring_ring *ring, char *why);

#endif /* _DMRING_MSG_FLOW_H */
