// SPDX-License-Identifier: GPL-2.0-only
/*
 * The quorum lease: the time until which this host may assume that it has a quorum. This file runs
 * the core's timer, publishes the lease and the read lease, and reports when the quorum is lost or
 * regained.
 *
 * Members compare the published time with their own clock. So they notice the end of the lease even
 * if the ring's thread runs late.
 *
 * Locking: only the ring's thread runs this code. It takes ring->lock to notify the members, and
 * to watch for stalls.
 */
#include <linux/ktime.h>

#include "neighbours.h"
#include "util/report.h"

#define RETRY_NS	(50 * NSEC_PER_MSEC)	/* for members whose output space is full */

/*
 * Send @m the quorum events that it has not got yet. Losses and recoveries alternate, so a member
 * that is far behind needs only the last one or two. Returns false if its output space is full.
 */
static bool notify_member(struct dmring_member *m, u32 changes)
{
	if (changes - m->quorum_changes > 2)
		m->quorum_changes += round_down(changes - m->quorum_changes - 1, 2);
	while (m->quorum_changes != changes) {
		bool lost = dmring_quorum_is_lost(m->quorum_changes + 1);
		struct dmring_ev ev = { .what = lost ? DMRING_EV_NO_QUORUM : DMRING_EV_QUORUM };

		if (!dmring_out_urgent_event(m, &ev))
			return false;
		m->quorum_changes++;
	}
	return true;
}

static void notify_members(struct dmring_neighbours *nb, u64 now)
{
	struct dmring_ring *ring = nb->ring;
	struct dmring_member *m;
	bool done = true;

	dmring_ring_lock(ring);
	ring->links.quorum_changes = ring->core.lease.changes;
	list_for_each_entry(m, &ring->members.all, node)
		done &= notify_member(m, ring->links.quorum_changes);
	dmring_ring_unlock(ring);
	nb->quorum_retry = done ? 0 : now + RETRY_NS;
}

static void notify_listeners(struct dmring_ring *ring, u32 changes)
{
	bool lost = dmring_quorum_is_lost(changes);

	if (lost)
		dmring_ring_log(ring, "no quorum: the other hosts may continue without this one");
	dmring_ring_notify(ring, &(struct dmring_ntf_info){
		.what = lost ? DMRING_NTF_NO_QUORUM : DMRING_NTF_QUORUM });
}

/* A stalled sequencer can be replaced before its lease ends. Returns when the next call is due. */
static u64 watch_stall(struct dmring_ring *ring, u64 boottime)
{
	u64 due;

	dmring_ring_lock(ring);
	due = dmring_core_stall_tick(&ring->core, boottime);
	dmring_ring_unlock(ring);
	return due;
}

/* Returns when the next call is due (CLOCK_BOOTTIME). */
static u64 run_timer(struct dmring_ring *ring, u64 now, u64 boottime)
{
	ring->core.reads.is_wanted = READ_ONCE(ring->members.lease_askers);
	ring->core.lease.clock_offset = boottime - now;
	return dmring_core_lease_tick(&ring->core, boottime);
}

void dmring_quorum_update(struct dmring_neighbours *nb)
{
	struct dmring_ring *ring = nb->ring;
	u64 now = ktime_get_ns();
	u64 boottime = ktime_get_boottime_ns();
	u64 due = run_timer(ring, now, boottime);
	u32 reported = ring->links.quorum_changes, changes = ring->core.lease.changes;

	dmring_ring_show_lease(ring);
	dmring_ring_show_read_lease(ring);
	dmring_shared_beats_follow_lease(nb);
	if (reported != changes || (nb->quorum_retry && now >= nb->quorum_retry))
		notify_members(nb, now);
	while (reported != changes)
		notify_listeners(ring, ++reported);

	if (ring->core.stall.is_watched)
		due = min(due, watch_stall(ring, boottime));
	due = due == U64_MAX ? due : max(due, boottime) - boottime + now;
	nb->quorum_due = min_not_zero(due, nb->quorum_retry);
}
