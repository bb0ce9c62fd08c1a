/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The pump: moves messages from input spaces to the log.
 */
#ifndef _DMRING_MSG_PUMP_H
#define _DMRING_MSG_PUMP_H

#include "ring/member.h"

struct dmring_large;

/* Members that a sender wakes itself; the thread wakes the others */
#define DMRING_SENDER_WAKES	2

/* The longest time for which the thread defers the wake-ups and sends of a stream */
#define DMRING_COALESCE_MAX_NS	(2 * NSEC_PER_MSEC)

/* The context that runs the pump, which determines its budget */
enum dmring_runner {
	DMRING_BY_MEMBER,	/* a member's own system call */
	DMRING_BY_THREAD,
};

/*
 * Move accepted input and wake readers, unless another task is doing so. The thread gets any
 * remaining work. Process context; takes ring->lock.
 */
void dmring_pump(struct dmring_ring *ring, enum dmring_runner who);

/*
 * End the membership of @m, and move its accepted input and its departure event in the caller's
 * context, without waiting for the thread. Returns false if @m had already left. Process context;
 * takes ring->lock.
 */
bool dmring_pump_leave(struct dmring_member *m, u8 reason);

/*
 * The doorbell: @m has new input, or has read as far as it was asked to. Runs the pump. Returns 0
 * or -ENOTCONN.
 */
int dmring_pump_submit(struct dmring_member *m);

/* The same after at most DMRING_LATER_NS, in the ring's thread. A doorbell cancels that. */
void dmring_pump_submit_later(struct dmring_member *m);
/* Set up and stop the timer for that, when the file of @m is opened and released. */
void dmring_pump_open(struct dmring_member *m);
void dmring_pump_close(struct dmring_member *m);

/* Move the messages that had no doorbell. Process context; takes ring->lock. */
void dmring_pump_collect(struct dmring_ring *ring);

/*
 * Copy the message @l of @m from the caller's memory straight into the log. Returns false if that
 * is not possible now; nothing is sent then. Process context; takes ring->lock.
 */
bool dmring_pump_large(struct dmring_member *m, struct dmring_large *l);

/* Take ring->lock and finish any partly copied message. Thread only. */
void dmring_pump_lock_flushed(struct dmring_ring *ring) __acquires(&ring->lock);
/* Release ring->lock, and free the buffers of the messages that were finished under it. */
void dmring_pump_unlock(struct dmring_ring *ring) __releases(&ring->lock);

#endif /* _DMRING_MSG_PUMP_H */
