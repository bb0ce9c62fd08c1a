// SPDX-License-Identifier: GPL-2.0-only
/*
 * Flow control: finding log space for a message, with reclaim.c and the policies of slow.c.
 *
 * Locking: ring->lock.
 */
#include "flow.h"

#define RECLAIM_TRIES	64		/* attempts to reclaim space for one message */

/* 0, -EMSGSIZE or -EAGAIN */
static int check_space(struct dmring_ring *ring, u32 len, struct dmring_pump_batch *batch)
{
	bool raised = false;
	int err = dmring_core_space(&ring->core, len, &raised);

	batch->kick |= raised;
	return err;
}

/*
 * A successful search is charged to the batch at once, because each of many messages may need one.
 * A failed search is the last in its batch, and leaves the budget to records that need no space.
 */
static int reclaim_space(struct dmring_ring *ring, u32 len, struct dmring_pump_batch *batch)
{
	int err = -EAGAIN;
	u64 before = ring->pump.cost;
	int turns = RECLAIM_TRIES;

	/* each iteration frees something, or a reader has moved */
	while (err == -EAGAIN) {
		u64 first = dmring_core_first(&ring->core);

		if (!turns-- || ring->pump.cost - before > DMRING_BATCH_BYTES) {
			/* leave the remaining work to the next batch */
			dmring_ring_kick(ring, DMRING_WORK_PUMP);
			break;
		}
		dmring_flow_reclaim(ring);
		err = check_space(ring, len, batch);
		if (err == -EAGAIN && first == dmring_core_first(&ring->core) &&
		    !dmring_flow_apply_policy(ring))
			break;
	}
	if (!err) {
		dmring_batch_spend(batch, ring->pump.cost - before);
		ring->pump.cost = before;
	}
	return err;
}

int dmring_flow_reserve(struct dmring_ring *ring, u32 len, struct dmring_pump_batch *batch)
{
	int err = batch->full ? -EAGAIN : check_space(ring, len, batch);

	lockdep_assert_held(&ring->lock);
	if (err == -EAGAIN && !batch->full)
		err = reclaim_space(ring, len, batch);
	batch->full = err == -EAGAIN;
	return err;
}
