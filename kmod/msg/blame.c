// SPDX-License-Identifier: GPL-2.0-only
/*
 * Naming the cause of a wait: to administrators, to local senders, and to the other hosts
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>
#include <linux/pid.h>

#include "slow.h"

#define HELD_LONG_NS	(5 * NSEC_PER_SEC)	/* a working reader is named after this time */

static bool has_stopped(struct dmring_ring *ring, struct dmring_member *m, u64 now)
{
	if (!dmring_core_slow(&ring->core) || (ring->slow.since && dmring_reader_has_progressed(m)))
		return false;
	return !ring->slow.was_reading || now - ring->slow.since >= NSEC_PER_SEC;
}

static void describe_reader(struct dmring_ring *ring, char *why)
{
	u64 now = ktime_get_ns(), held = dmring_slow_held_for(ring, now);
	struct dmring_member *m;

	if (ring->slow.reader)
		dmring_member_cursor(ring->slow.reader);
	m = dmring_slow_blocker(ring);
	if (!m || dmring_reader_is_skipped(m))
		return;

	if (has_stopped(ring, m, now))
		dmring_why(why, 0, "senders are blocked: member %u (pid %u, %s) is not reading",
			   m->id, pid_vnr(m->proc.tgid), m->proc.comm);
	else if (held >= HELD_LONG_NS)
		dmring_why(why, 0,
			   "senders have been slowed for %llu s: member %u (pid %u, %s) reads slowly",
			   div_u64(held, NSEC_PER_SEC), m->id, pid_vnr(m->proc.tgid), m->proc.comm);
}

u32 dmring_flow_describe(struct dmring_ring *ring, char *why)
{
	u32 node = dmring_core_holder(&ring->core, DMRING_HOLD_LASTING);

	lockdep_assert_held(&ring->lock);
	describe_reader(ring, why);
	if (why[0] || !node)
		return 0;

	dmring_why(why, 0, "senders wait for a slow reader on host %u", node);
	return node;
}

static enum dmring_hold own_hold(const struct dmring_ring *ring, u64 now)
{
	if (!dmring_slow_is_held(ring, now))
		return DMRING_HOLD_NONE;
	if (dmring_slow_held_for(ring, now) >= HELD_LONG_NS)
		return DMRING_HOLD_LASTING;

	/* With the default options, a reader that has stopped is gone by then. */
	if (ring->slow.since && now > ring->slow.since + 2 * NSEC_PER_SEC)
		return DMRING_HOLD_LASTING;
	return DMRING_HOLD_BRIEF;
}

/* Returns DMRING_CAUSE_*, and sets *@whom. */
static u32 find_cause(const struct dmring_ring *ring, u32 *whom)
{
	const struct dmring_member *m = dmring_slow_blocker(ring);
	const struct dmring_core *core = &ring->core;

	*whom = 0;
	if (!ring->pump.full)
		return DMRING_CAUSE_NONE;
	if (!core->gate || (core->view.count > 1 && !core->closed))
		return DMRING_CAUSE_BROKEN;

	if (m && core->hold) {
		*whom = m->id;
		return DMRING_CAUSE_READER;
	}

	*whom = dmring_core_holder(core, DMRING_HOLD_BRIEF);
	if (*whom)
		return DMRING_CAUSE_HOST;
	return core->view.count > 1 ? DMRING_CAUSE_ACKS : DMRING_CAUSE_NONE;
}

void dmring_blame_publish(struct dmring_ring *ring, u64 now)
{
	struct dmring_group_page *group = ring->log.group;
	u32 cause, whom;

	lockdep_assert_held(&ring->lock);
	ring->core.hold = own_hold(ring, now);

	cause = find_cause(ring, &whom);
	WRITE_ONCE(group->wait_for, whom);
	WRITE_ONCE(group->wait_cause, cause);
}
