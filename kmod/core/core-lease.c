// SPDX-License-Identifier: GPL-2.0-only
/*
 * The quorum lease: how a host knows that the other hosts have not excluded it
 *
 * A lap number travels round the ring in the heartbeats from acceptor to connector, where no data
 * delays it. The first host of the view starts the next lap when the last one has returned. Every
 * other host passes on the number that it hears. A host that has prepared a view does neither.
 *
 * Suppose that a host passes on lap N at time T, and later hears lap N + 1. All hosts have then
 * been running in this view at some time after T. A later view can only be installed after one of
 * them has prepared it. So T is *confirmed*: no host had installed a later view by T, however long
 * the lap was delayed.
 *
 * The host has a quorum until one lease after that time. Times are nanoseconds of a clock that
 * keeps running during a suspend.
 */
#include "core-internal.h"

#define LAP_VERSION	6	/* the first protocol version with laps */

/* Lap numbers wrap around and skip 0, which means that there is no lap. */
static u16 next_lap(u16 lap)
{
	return (u16)(lap + 1) ?: 1;
}

static bool may_renew(const struct dmring_core *c)
{
	return c->change.phase == DMRING_PHASE_RUN && c->view.quorum;
}

static bool lacks_laps(const struct dmring_core *c)
{
	return c->sizes.final && c->sizes.version < LAP_VERSION;
}

int dmring_core_lap_heard(struct dmring_core *c, u16 lap, char *why)
{
	if (lap && (lacks_laps(c) || c->cfg.newest < LAP_VERSION))
		return dmring_eproto(why, "heartbeat has an unexpected lap");
	c->lease.heard = lap;
	return 0;
}

/*
 * Returns the time between two laps. It is far shorter than this host's lease, because other hosts
 * may still be configured with a shorter dead timeout, and so with a shorter lease.
 */
static u64 lap_interval(const struct dmring_core *c)
{
	return max(125U, c->cfg.dead_ms / 16) * DMRING_NS_PER_MS;
}

/*
 * Returns the time at which this host starts the next lap, or ~0 if it must not. Only the first
 * host of the view starts laps. It starts the first two without a pause, because the other hosts
 * need two consecutive laps for a lease.
 */
static u64 next_start(const struct dmring_core *c)
{
	const struct dmring_lease *l = &c->lease;

	if (!may_renew(c) || c->view.self || c->view.count == 1 || !c->sizes.final ||
	    lacks_laps(c) || (l->lap && l->heard != l->lap))
		return ~0ULL;
	return l->lap < 2 ? 0 : l->lap_at + lap_interval(c);
}

static void lead_laps(struct dmring_core *c, u64 now)
{
	struct dmring_lease *l = &c->lease;

	if (l->lap && l->heard == l->lap)
		l->confirmed = l->lap_at;
	if (now < next_start(c))
		return;
	l->lap = next_lap(l->lap);
	l->lap_at = now;
}

/*
 * Take over a new lap from the successor. It confirms the previous lap only if its number is the
 * next one. The numbers start again when a host of a static ring is given new peers.
 */
static void follow_laps(struct dmring_lease *l, u64 now)
{
	if (!l->heard || l->heard == l->lap)
		return;
	if (l->lap && l->heard == next_lap(l->lap))
		l->confirmed = l->lap_at;
	l->lap = l->heard;
	l->lap_at = now;
}

static void renew(struct dmring_core *c, u64 now)
{
	if (c->view.count == 1)
		c->lease.confirmed = DMRING_CONFIRMED_ALWAYS;
	else if (lacks_laps(c))
		c->lease.confirmed = DMRING_CONFIRMED_UNKNOWN;
	else if (!c->view.self)
		lead_laps(c, now);
	else
		follow_laps(&c->lease, now);
}

static u64 expiry(const struct dmring_core *c)
{
	u64 confirmed = c->lease.confirmed;

	if (confirmed == DMRING_CONFIRMED_NEVER)
		return 0;
	if (confirmed == DMRING_CONFIRMED_ALWAYS || confirmed == DMRING_CONFIRMED_UNKNOWN)
		return ~0ULL;
	return confirmed + c->lease.ms * DMRING_NS_PER_MS;
}

static void count_change(struct dmring_core *c, u64 now)
{
	bool expired = now >= expiry(c);

	if (expired != dmring_quorum_is_lost(c->lease.changes))
		c->lease.changes++;
}

u64 dmring_core_lease_tick(struct dmring_core *c, u64 now)
{
	u32 ms = DMRING_LEASE_MS(c->cfg.dead_ms);
	struct dmring_lease *l = &c->lease;
	u64 confirmed;

	/* A host without peers is always confirmed. If it has peers now, that ends at this time. */
	if (l->confirmed == DMRING_CONFIRMED_ALWAYS)
		l->confirmed = now;
	confirmed = l->confirmed;
	/* Count an expiry even if the lease is renewed below: members may already have seen it. */
	count_change(c, now);
	if (may_renew(c))
		renew(c, now);
	/*
	 * A longer dead timeout applies only from the next renewal on. The other hosts may be
	 * waiting for the current lease to end.
	 */
	l->ms = l->confirmed != confirmed ? ms : min(l->ms, ms);
	count_change(c, now);
	return min(next_start(c), dmring_quorum_is_lost(l->changes) ? ~0ULL : expiry(c));
}
