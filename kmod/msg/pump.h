/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The pump: moves messages from input spaces to the log.
 */
#ifndef _DMRING_MSG_PUMP_H
#define _DMRING_MSG_PUMP_H

#include "ring/member.h"

struct dmring_pump_batch;

/* Members that a sender wakes itself; the thread wakes the others */
#define DMRING_SENDER_WAKES	2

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

/*
 * Copy more of the record in ring->pump.fill, as far as @batch allows. A member's message is
 * committed when it is complete.
 */
void dmring_pump_copy(struct dmring_ring *ring, struct dmring_pump_batch *batch);

/* Take ring->lock and finish any partly copied message. Thread only. */
void dmring_pump_lock_flushed(struct dmring_ring *ring) __acquires(&ring->lock);

#endif /* _DMRING_MSG_PUMP_H */
