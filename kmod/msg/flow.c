// SPDX-License-Identifier: GPL-2.0-only
/*
 * Flow control: finding log space for a message, with reclaim.c and the policies of slow.c.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>

#include "flow.h"

#define RECLAIM_TRIES	64		/* attempts to reclaim space for one message */
#define LIGHT_BYTES	(8U << 10)	/* a member with less in flight passes the streams */

/* Does a message of @len bytes fit now? Returns 0, -EAGAIN, or -EMSGSIZE if it never will. */
static int check_space(struct dmring_ring *ring, u32 len, struct dmring_pump_batch *batch)
{
	bool raised = false;
	int err = dmring_core_space(&ring->core, len, &raised);

	batch->kick |= raised;
	return err;
}

/*
 * Free log space until a message of @len bytes fits. Returns as check_space() does.
 *
 * On success, the work is charged to the batch at once, because every further message may need as
 * much. A failure is not charged here. It is the last attempt in its batch, and the budget is left
 * for records that need no log space.
 */
static int reclaim_space(struct dmring_ring *ring, u32 len, struct dmring_pump_batch *batch)
{
	int err = -EAGAIN;
	u64 before = ring->pump.cost;
	int turns = RECLAIM_TRIES;

	/* The loop goes on only while records are freed or a slow reader makes progress. */
	while (err == -EAGAIN) {
		u64 first = dmring_core_first(&ring->core);

		if (!turns-- || ring->pump.cost - before > DMRING_BATCH_BYTES) {
			/* Leave the remaining work to the next batch. */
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

int __dmring_flow_admit(struct dmring_member *m, u32 len, struct dmring_pump_batch *batch)
{
	u64 unstable = m->send.count - m->send.stable + 1;
	struct dmring_core *core = &m->ring->core;

	lockdep_assert_held(&m->ring->lock);
	if (!dmring_core_admit(core, len, ktime_get_ns(), &batch->kick))
		return 0;
	/* The successor of a member that has left must not overtake it. */
	if (!m->attached || unstable * dmring_cost(len, 0) <= LIGHT_BYTES)
		return 0;

	/* No ack comes for messages whose sending is deferred. */
	batch->urgent = true;
	batch->throttled = true;
	return -EAGAIN;
}
