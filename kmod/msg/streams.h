/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Members that send a stream, and ring no doorbell meanwhile. The caller holds ring->lock.
 */
#ifndef _DMRING_MSG_STREAMS_H
#define _DMRING_MSG_STREAMS_H

#include <linux/sched.h>

#include "flow.h"

/* The current task sends for @m. Only this function needs no lock. */
static inline void dmring_streams_note_sender(struct dmring_member *m)
{
	WRITE_ONCE(m->send.sleeps, current->nvcsw);
}

/* @m has had a turn, before which it had sent @sent messages. Note whether wake-ups may wait. */
void dmring_streams_note(struct dmring_member *m, u64 sent, struct dmring_pump_batch *batch);
/* If the watched member has input, mark it as active and return true. */
bool dmring_streams_poll(struct dmring_ring *ring);
/* The same, and make it ring the doorbell again. */
bool dmring_streams_unwatch(struct dmring_ring *ring);

#endif /* _DMRING_MSG_STREAMS_H */
