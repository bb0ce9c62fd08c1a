// SPDX-License-Identifier: GPL-2.0-only
/*
 * Whether the end of this host could lose a message unnoticed, and the drain that prevents it
 *
 * A host that crashes forgets its last messages. So the coordinator stores in advance whether there
 * may be any, and asks for a notice after the restart; see core/core-gaps.c. A message is accepted
 * before the kernel sees it, so a member counts from its first message until it can send no more.
 * A member that confirms its messages never counts, because it learns of a loss itself.
 *
 * Locking: ring->lock.
 */
#include "unconfirmed.h"

void __dmring_unconfirmed_add(struct dmring_member *m)
{
	struct dmring_ring *ring = m->ring;

	lockdep_assert_held(&ring->lock);
	m->send.is_sender = true;
	m->send.is_unconfirmed = dmring_ring_is_network(ring) && !READ_ONCE(m->slot.user->confirms);
	if (!m->send.is_unconfirmed)
		return;

	if (!ring->unconfirmed.senders++)
		dmring_ring_kick(ring, DMRING_WORK_UNCONFIRMED);
}

void dmring_unconfirmed_remove(struct dmring_member *m)
{
	lockdep_assert_held(&m->ring->lock);
	m->ring->unconfirmed.senders -= m->send.is_unconfirmed;
	m->send.is_unconfirmed = false;
	m->send.is_sender = false;
}

/*
 * Each member gets a turn, which takes what it has accepted so far. The coordinator then waits
 * until that is stable.
 */
static void take_last_input(struct dmring_ring *ring)
{
	struct dmring_member *m;

	list_for_each_entry(m, &ring->members.all, node)
		dmring_idset_set(&ring->active, m->id);
	dmring_core_await(&ring->core, dmring_core_next_no(&ring->core));

	dmring_ring_kick(ring, DMRING_WORK_PUMP);
	dmring_ring_kick(ring, DMRING_WORK_SEND);
}

void dmring_set_drained(struct dmring_ring *ring, bool is_drained)
{
	lockdep_assert_held(&ring->lock);
	if (ring->unconfirmed.is_drained == is_drained)
		return;

	ring->unconfirmed.is_drained = is_drained;
	dmring_ring_show_view(ring);

	if (is_drained)
		take_last_input(ring);
	else
		dmring_ring_kick(ring, DMRING_WORK_WAKE);
}
