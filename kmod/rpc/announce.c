// SPDX-License-Identifier: GPL-2.0-only
/*
 * Showing servers when all hosts know their new services
 *
 * A new service is announced by a record on the ring. One round waits until all announcements so
 * far are settled, and the next round covers the services that were offered meanwhile. Members
 * compare two counters in the group page.
 *
 * With "safe", a settled record is not delivered yet on a host that has still to learn that it is
 * settled. That news travels ahead of any later record's order. So such a round repeats one
 * announcement, and waits for that too.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>

#include "requests.h"

static void show_limit(struct dmring_ring *ring)
{
	WRITE_ONCE(ring->log.group->offers_until,
		   ktime_get_boottime_ns() + DMRING_OFFER_WAIT_MS * NSEC_PER_MSEC);
}

void dmring_announce_new(struct dmring_ring *ring)
{
	struct dmring_announcing *a = &ring->rpc->announcing;

	lockdep_assert_held(&ring->lock);
	if (!dmring_ring_is_network(ring) || ring->core.view.count == 1)
		return;

	if (!a->is_pending)
		show_limit(ring);
	a->is_pending = true;
	/* After the limit. Pairs with dmring_member_offers_known() in the library. */
	smp_store_release(&ring->log.group->offers_made, ++a->made);
}

bool dmring_announce_end_round(struct dmring_ring *ring)
{
	struct dmring_announcing *a = &ring->rpc->announcing;

	lockdep_assert_held(&ring->lock);
	if (!a->no || !dmring_mesh_is_settled(ring->mesh, a->no))
		return false;

	a->no = 0;
	a->is_repeat = !a->is_repeat && ring->core.retain.order.awaits_stable;
	if (a->is_repeat)
		return true;

	show_limit(ring);
	a->is_pending = a->covered != a->made;
	WRITE_ONCE(ring->log.group->offers_known, a->covered);
	return false;
}

void dmring_announce_begin_round(struct dmring_ring *ring)
{
	struct dmring_announcing *a = &ring->rpc->announcing;

	lockdep_assert_held(&ring->lock);
	if (!a->is_pending || a->no)
		return;

	if (!a->is_repeat)
		a->covered = a->made;
	a->no = ring->mesh->last_no;

	if (dmring_core_await(&ring->core, a->no))
		dmring_ring_kick(ring, DMRING_WORK_SEND);
	/* No ack follows if the hosts have the record already. */
	if (dmring_mesh_is_settled(ring->mesh, a->no))
		dmring_ring_kick(ring, DMRING_WORK_PUMP);
}
