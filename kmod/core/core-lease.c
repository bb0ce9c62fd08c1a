// SPDX-License-Identifier: GPL-2.0-only
/*
 * The quorum lease: how a host knows that the other hosts have not excluded it
 *
 * A lap number travels round the ring in the heartbeats from acceptor to connector, where no data
 * delays it. The first host of the view starts the next lap when the last one has returned. Every
 * other host passes on the number that it hears. A host that has prepared a view does neither.
 *
 * When the next lap reaches a host, all hosts have therefore been running in this view at some time
 * after it passed on the last one. Every later view needs the promise of one of them. So that time
 * is *confirmed*: no host had installed a later view by then, however long the lap was delayed.
 *
 * The host has a quorum until one lease after that time. Times are nanoseconds of a clock that
 * keeps running during a suspend.
 */
#include "core-internal.h"

#define LAP_VERSION	6	/* the first protocol version with laps */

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
		return dmring_why(why, -EPROTO, "protocol error: heartbeat has an unexpected lap");
	c->lease.heard = lap;
	return 0;
}

/* Far shorter than the lease, because other hosts may still have a shorter dead timeout */
static u64 lap_interval(const struct dmring_core *c)
{
	return max(125U, c->cfg.dead_ms / 16) * DMRING_NS_PER_MS;
}

/* When the first host starts the next lap. The other hosts need two laps for a new lease. */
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

/* Laps are not consecutive if a host of a static ring was given new peers. */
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
	c->lease.changes += dmring_quorum_is_lost(c->lease.changes) != (now >= expiry(c));
}

u64 dmring_core_lease_tick(struct dmring_core *c, u64 now)
{
	u32 ms = DMRING_LEASE_MS(c->cfg.dead_ms);
	struct dmring_lease *l = &c->lease;
	u64 confirmed;

	/* The host was alone until now. */
	if (l->confirmed == DMRING_CONFIRMED_ALWAYS)
		l->confirmed = now;
	confirmed = l->confirmed;
	/* Members may have seen the lease expire, even if it is renewed at once. */
	count_change(c, now);
	if (may_renew(c))
		renew(c, now);
	/* A longer dead timeout must not extend a lease that the other hosts are waiting out. */
	l->ms = l->confirmed != confirmed ? ms : min(l->ms, ms);
	count_change(c, now);
	return min(next_start(c), dmring_quorum_is_lost(l->changes) ? ~0ULL : expiry(c));
}
