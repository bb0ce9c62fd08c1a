// SPDX-License-Identifier: GPL-2.0-only
/*
 * SENDERS_SET: a drain stops this host's jobs or senders, or a coordinator reports lost messages
 *
 * Locking: takes ring->lock.
 */
#include "msg/unconfirmed.h"
#include "netlink.h"
#include "rpc/jobs.h"
#include "rpc/requests.h"
#include "util/report.h"

static int report_missed(struct dmring_ring *ring, u32 node, struct netlink_ext_ack *extack)
{
	const struct dmring_ev ev = { .what = DMRING_EV_MISSED, .node = node, .arg = 1 };

	if (dmring_ring_event(ring, &ev))
		return 0;

	dmring_extack(extack, "cannot report the gap yet: too many events wait for the log");
	return -EAGAIN;
}

static bool is_about_messages(struct nlattr **tb)
{
	return tb[DMRING_A_SENDERS_DRAINED] || tb[DMRING_A_SENDERS_NOTICE] ||
	       tb[DMRING_A_SENDERS_MISSED];
}

/* With both stops, this host announces no servers; see dmring_services_describe(). */
static void set_stops(struct dmring_ring *ring, struct nlattr **tb)
{
	bool was_leaving = ring->drains_jobs && ring->unconfirmed.is_drained;

	if (tb[DMRING_A_SENDERS_JOBS_DRAINED])
		dmring_jobs_set_drained(ring, nla_get_u8(tb[DMRING_A_SENDERS_JOBS_DRAINED]));
	if (tb[DMRING_A_SENDERS_DRAINED])
		dmring_set_drained(ring, nla_get_u8(tb[DMRING_A_SENDERS_DRAINED]));

	if (ring->rpc && was_leaving != (ring->drains_jobs && ring->unconfirmed.is_drained))
		dmring_services_view(ring);
}

int dmring_senders_set(struct dmring_ring *ring, struct nlattr **tb, struct netlink_ext_ack *extack)
{
	int err = 0;

	if (!dmring_ring_is_network(ring) && is_about_messages(tb)) {
		dmring_extack(extack, "ring \"%s\" has scope machine: it has no other hosts",
			      ring->cfg.name);
		return -EOPNOTSUPP;
	}

	dmring_ring_lock(ring);
	set_stops(ring, tb);
	if (tb[DMRING_A_SENDERS_NOTICE]) {
		dmring_core_owe_notice(&ring->core);
		dmring_ring_kick(ring, DMRING_WORK_PUMP);
	}
	if (tb[DMRING_A_SENDERS_MISSED])
		err = report_missed(ring, nla_get_u32(tb[DMRING_A_SENDERS_MISSED]), extack);
	dmring_ring_unlock(ring);
	return err;
}
