/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The ring's kernel thread. Any code can request work through a bit and a wait queue.
 */
#ifndef _DMRING_THREAD_H
#define _DMRING_THREAD_H

#include <linux/sched.h>
#include <linux/wait.h>

#include "ring/ring.h"

/* Any context. If the bit is already set, the thread has not handled it yet. */
static inline void dmring_ring_kick(struct dmring_ring *ring, enum dmring_work what)
{
	/* full barrier; pairs with the thread's xchg of ring->work */
	if (!test_and_set_bit(what, &ring->work))
		wake_up(&ring->thread_wq);
}

static inline bool dmring_poll_is_paused(const struct dmring_ring *ring)
{
	return time_before64(get_jiffies_64(), READ_ONCE(ring->pace.poll_from));
}

static inline void dmring_ring_lock(struct dmring_ring *ring) __acquires(&ring->lock)
{
	spin_lock(&ring->lock);
}

/*
 * Everything but the pump must release ring->lock with this. A sender that found the lock taken has
 * set its bit and returned, and relies on the holder to notice.
 */
static inline void dmring_ring_unlock(struct dmring_ring *ring) __releases(&ring->lock)
{
	spin_unlock(&ring->lock);
	/* lock released before ring->active is read; pairs with dmring_idset_set() */
	smp_mb();
	if (dmring_idset_any(&ring->active))
		dmring_ring_kick(ring, DMRING_WORK_PUMP);
}

/*
 * thread.c: for creating and changing rings
 */

/* Call once each, without locks. An error sets a message in @extack. Process context. */
int dmring_thread_start(struct dmring_ring *ring, struct netlink_ext_ack *extack);
void dmring_thread_stop(struct dmring_ring *ring);
/*
 * Make the thread apply the peers, or perform a view-change step if @view is not NULL. ring->conf
 * held. Returns 0, or an error with a message in @extack; nothing has changed then.
 */
int dmring_thread_config(struct dmring_ring *ring, const struct dmring_view_request *view,
			 struct netlink_ext_ack *extack);

#endif /* _DMRING_THREAD_H */
