/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Members that send a stream, and ring no doorbell meanwhile
 */
#ifndef _DMRING_MSG_STREAMS_H
#define _DMRING_MSG_STREAMS_H

#include "flow.h"

/* @m has had a turn, before which it had sent @sent messages. Note whether wake-ups may wait. */
void dmring_streams_note(struct dmring_member *m, u64 sent, struct dmring_pump_batch *batch);
/* Mark the streaming members that have input as active. */
void dmring_streams_poll(struct dmring_ring *ring);
/* The same, and make them ring the doorbell again. Returns their number. Takes ring->lock. */
int dmring_streams_end(struct dmring_ring *ring);

#endif /* _DMRING_MSG_STREAMS_H */
