/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Sleeping members and waking them.
 */
#ifndef _DMRING_MSG_WAIT_H
#define _DMRING_MSG_WAIT_H

#include <linux/poll.h>

#include "ring/member.h"

/* Return the ready events for poll(2), and request a wake-up. Call poll_wait() first. */
__poll_t dmring_poll(struct dmring_member *m);

/*
 * Wait for any of @events. @space: input space wanted (bytes) for EPOLLOUT. @timeout: relative, in
 * ns; negative for none. Runs the pump before sleeping. Returns 0, -ETIMEDOUT, -EINTR or -ENOTCONN.
 * @events must not have both EPOLLIN and EPOLLPRI. Of @flags, DMRING_ENTER_SPIN and _ALONE count.
 */
int dmring_wait(struct dmring_member *m, __poll_t events, u32 space, s64 timeout, u32 flags);

/* End the member's current wait for reading. If it is not waiting, its next wait ends at once. */
void dmring_wait_end(struct dmring_member *m);

/* Wake the members that have got an alert. Only the ring's thread calls this, without a lock. */
void dmring_wake_alerted(struct dmring_ring *ring);

/*
 * wake.c: readiness and wake-ups
 */

/* Are @space bytes of the input space free, and is no large message pending? */
bool dmring_has_input_space(const struct dmring_member *m, u32 space);

/*
 * The member's ready events. EPOLLIN: something to read. EPOLLOUT, if in @events: the wanted input
 * space is free. EPOLLPRI: the output space is not empty. EPOLLHUP | EPOLLERR: not attached. No
 * lock needed.
 */
__poll_t dmring_ready(struct dmring_member *m, __poll_t events);

/* Request one wake-up for @events. The caller must then check dmring_ready() again. */
void dmring_arm(struct dmring_member *m, __poll_t events);

/* Wake at most @max armed members that are ready; the thread wakes the others. */
void dmring_wake(struct dmring_ring *ring, u32 max);

#endif /* _DMRING_MSG_WAIT_H */
