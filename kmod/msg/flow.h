/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Flow control: log space and slow readers. Functions assert ring->lock, unless they take it
 * themselves or need no lock. A reader "rings" by calling DMRING_IOC_SUBMIT, the doorbell.
 */
#ifndef _DMRING_MSG_FLOW_H
#define _DMRING_MSG_FLOW_H

#include "pump.h"

#define DMRING_BATCH_BYTES	(64U << 10)	/* copied in one batch */
#define DMRING_BATCH_MIN	256U		/* minimum budget cost of a message or a turn */
#define DMRING_READER_COST	16U		/* budget cost of checking one reader */

/* One batch: the work that the pump does between locking and unlocking the ring */
struct dmring_pump_batch {
	u32 left;		/* bytes it may still copy */
	u32 direct;		/* bytes that it has queued for direct links */
	bool continues;		/* the next batch sends those together with its own */
	bool kick;		/* the ring's thread has acks to send */
	bool streamed;		/* it served a member that sends a stream and reads nothing */
	bool urgent;		/* it served another member, so wake-ups must not be deferred */
	/* A message found no space. Later messages must not take the space that is left. */
	bool full;
	bool throttled;		/* the last turn ended at the limit on data in flight */
	u64 changes;		/* how many records were appended or freed before it */
	struct list_head done;	/* departed members that are fully drained */
};

static inline void dmring_batch_spend(struct dmring_pump_batch *batch, u64 bytes)
{
	batch->left -= min_t(u64, batch->left, max_t(u64, bytes, DMRING_BATCH_MIN));
}

/* Find the slowest reader, and free the records that it has passed. */
void dmring_flow_reclaim(struct dmring_ring *ring);
/*
 * Reclaim space before the ring's thread sends its acks. If a local reader blocks a sender on
 * another host, ask it to ring, or skip it if it never reads. Takes ring->lock.
 */
void dmring_flow_release(struct dmring_ring *ring);

/*
 * Find space for a message of @len bytes, by reclaiming or by the slow-reader policy. Returns 0,
 * -EMSGSIZE if it can never fit, or -EAGAIN. After -EAGAIN, all later messages of the batch fail
 * too; otherwise small messages would starve a large one.
 */
int dmring_flow_reserve(struct dmring_ring *ring, u32 len, struct dmring_pump_batch *batch);

int __dmring_flow_admit(struct dmring_member *m, u32 len, struct dmring_pump_batch *batch);

/* Apply the limit on data in flight to a message that has found space. Returns 0 or -EAGAIN. */
static inline int dmring_flow_admit(struct dmring_member *m, u32 len,
				    struct dmring_pump_batch *batch)
{
	/* A record costs less than this sum. */
	if (len + DMRING_COST_MIN <= dmring_core_credit(&m->ring->core))
		return 0;
	return __dmring_flow_admit(m, len, batch);
}

/*
 * Tell local senders how many of their messages all hosts have received. Returns false if there is
 * more to report than one call may handle.
 */
bool dmring_flow_report_stable(struct dmring_ring *ring);

/* The pump found the log full: make the thread poll the readers. */
void dmring_flow_watch(struct dmring_ring *ring, enum dmring_runner who);

/*
 * The thread's poll, every DMRING_FLOW_POLL_NS while the log is full or another host waits for
 * local readers. Returns true if polling must continue. Call dmring_wake_alerted() afterwards.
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

/*
 * Ask the slowest reader to ring when it has read a quarter of what is unread. Returns true if it
 * has read that much already.
 */
bool dmring_flow_request_kick(struct dmring_ring *ring);

/*
 * The machine was paused for @ns: extend the timeouts of slow readers and of a stopped proxy by
 * that much.
 */
void dmring_flow_extend_timeouts(struct dmring_ring *ring, u64 ns);

/*
 * Make space for a view event of @len bytes. This evicts or skips the readers that are furthest
 * behind in past views, and no more than necessary. One call may not be enough.
 */
void dmring_flow_evict_past(struct dmring_ring *ring, u32 len);

/* The reader that pins the oldest record, unless it has sent that record itself; or NULL */
struct dmring_member *dmring_flow_awaited(struct dmring_ring *ring);

/* If @m only sends and never reads, move it to index position @target and return true. */
bool dmring_flow_skip(struct dmring_member *m, u64 target);

/*
 * If a reader blocks senders, or has slowed them down for long, name it in the empty @why. Returns
 * the node ID of its host if that is another one, and otherwise 0.
 */
u32 dmring_flow_describe(struct dmring_ring *ring, char *why);

#endif /* _DMRING_MSG_FLOW_H */
