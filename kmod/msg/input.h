/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Consuming one member's input, within a batch of the pump. The caller holds ring->lock.
 */
#ifndef _DMRING_MSG_INPUT_H
#define _DMRING_MSG_INPUT_H

#include "flow.h"

/* A record that is still in its sender's memory. Only the sender's task uses this. */
struct dmring_large {
	u16 type;			/* DMRING_REC_* */
	u16 flags;			/* as in struct dmring_in_rec */
	const u8 *head;			/* the header of that type, in kernel memory */
	u32 head_len;
	const u8 __user *data;
	u32 len;			/* of @data */
	u32 done;			/* bytes of @data that are copied; initially 0 */
	u64 tail;			/* the log's tail during those copies */
};

/*
 * Consume the input of @m before @tail, up to its quota. Returns 1 if there may be more, 0 if there
 * is none, -EAGAIN if the log is full, -EPROTO for invalid input, or -EBUSY if the next record is
 * blocked and will be retried.
 */
int dmring_input_take(struct dmring_member *m, u64 tail, struct dmring_pump_batch *batch);

/*
 * Copy more of the record in ring->pump.fill, as far as @batch allows. A member's message is
 * committed when it is complete.
 */
void dmring_input_copy(struct dmring_ring *ring, struct dmring_pump_batch *batch);

/*
 * Copy one batch of @l into the log, in the sender's task. Returns 0 if the message is sent,
 * -EINPROGRESS if more remains to be copied, or -EBUSY if it must be queued instead.
 */
int dmring_input_large(struct dmring_member *m, struct dmring_large *l,
		       struct dmring_pump_batch *batch);

/* Ask for prompt acknowledgements if @m may wait for them. Returns as dmring_core_await() does. */
static inline bool dmring_input_await_stable(struct dmring_member *m)
{
	if (READ_ONCE(m->slot.user->ignores_stable))
		return false;
	return dmring_core_await(&m->ring->core, m->send.last_no);
}

#endif /* _DMRING_MSG_INPUT_H */
