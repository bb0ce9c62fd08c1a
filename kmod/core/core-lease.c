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
 *
 * A host that takes over the work of another must wait for that host's lease, which may be longer
 * than its own. So each lap collects the longest lease that a host wishes, and the next lap grants
 * that. A host uses only what a complete lap has granted, and all hosts have then seen the grant.
 */
#include "core-internal.h"

#define LAP_MS		200U	/* a little less than the default heartbeat interval */

static bool may_renew(const struct dmring_core *c)
{
	return c->change.phase == DMRING_PHASE_RUN && c->view.quorum;
}

void dmring_core_note_lap(struct dmring_core *c, const struct dmring_lap *lap, u64 at)
{
	if (lap->number != c->lease.heard.number)
		c->lease.heard_at = at;
	c->lease.heard = *lap;
}

int dmring_core_lap_heard(struct dmring_core *c, const struct dmring_beat *b, char *why)
{
	const struct dmring_lap lap = {
		.number = b->lap, .reads = b->version, .wish = b->log, .grant = b->rec,
	};

	if (max(lap.wish, lap.grant) > (lap.number ? DMRING_LEASE_MS(DMRING_DEAD_MAX) : 0))
		return dmring_eproto(why, "heartbeat has an invalid lease");
	if (lap.reads && (!lap.number || c->cfg.newest == DMRING_WIRE_OLDEST))
		return dmring_eproto(why, "heartbeat has an invalid read lease");

	/* The caller's time may precede the arrival, so the next tick notes the time. */
	dmring_core_note_lap(c, &lap, ~0ULL);
	return 0;
}

struct dmring_beat dmring_core_lap_beat(struct dmring_core *c)
{
	const struct dmring_lap *lap = &c->lease.lap;

	c->lease.sent = lap->number;
	return (struct dmring_beat){
		.lap = lap->number, .version = lap->reads, .log = lap->wish, .rec = lap->grant,
	};
}

void dmring_core_cover_lease(struct dmring_core *c, u32 ms)
{
	c->lease.longest = max(c->lease.longest, ms);
	c->lease.recent = max(c->lease.recent, ms);
}

/* A lease that is no longer granted stays covered for at least its fence time. */
static void age_longest(struct dmring_core *c, u64 now)
{
	struct dmring_lease *l = &c->lease;

	if (now >= l->ages_at) {
		l->longest = l->recent;
		l->recent = 0;
		l->ages_at = now + DMRING_FENCE_MS((u64)l->longest) * DMRING_NS_PER_MS;
	}
	dmring_core_cover_lease(c, DMRING_LEASE_MS(c->cfg.dead_ms));
	dmring_core_cover_lease(c, max(l->lap.grant, l->lap.wish));
}

/*
 * Add this host's wish to @lap, and pass it on. The first lap of a view also collects the leases of
 * excluded hosts, for the hosts that have just joined.
 */
static void take_lap(struct dmring_core *c, struct dmring_lap lap, u64 now)
{
	u32 own = lap.number == 1 ? c->lease.longest : DMRING_LEASE_MS(c->cfg.dead_ms);

	lap.wish = max(lap.wish, own);
	lap.grant = lap.grant ?: own;
	dmring_core_take_reads(c, &lap, now);
	c->lease.lap = lap;
	c->lease.lap_at = now;
}

/* The current lap is complete. */
static void confirm(struct dmring_core *c)
{
	struct dmring_lease *l = &c->lease;

	if (l->confirmed != l->lap_at)
		l->ms = l->lap.grant;
	l->confirmed = l->lap_at;
	c->reads.is_confirmed = true;
	c->reads.is_promised = l->lap.reads & DMRING_LAP_PROMISE;
}

/*
 * Returns the time between two laps. It is far shorter than this host's lease, because other hosts
 * may still be configured with a shorter dead timeout, and so with a shorter lease.
 */
static u64 lap_interval(const struct dmring_core *c)
{
	return max(LAP_MS, min(c->cfg.dead_ms / 16, c->lease.ms / 32)) * DMRING_NS_PER_MS;
}

/* All rings that a host leads start their laps together, so that they share the wake-ups. */
static u64 align_lap(u64 at)
{
	return div_u64(at, LAP_MS * DMRING_NS_PER_MS) * LAP_MS * DMRING_NS_PER_MS;
}

/* The other hosts need two consecutive laps for a lease, so these follow without a rest. */
static bool is_urgent(const struct dmring_core *c)
{
	return c->lease.lap.number < 2 || dmring_core_awaits_promise(c);
}

/*
 * Returns the time at which this host starts the next lap, or ~0 if it must not. Only the first
 * host of the view starts laps.
 */
static u64 next_start(const struct dmring_core *c)
{
	const struct dmring_lease *l = &c->lease;

	if (!may_renew(c) || c->view.self || c->view.count == 1 || !c->sizes.final ||
	    (l->lap.number && l->heard.number != l->lap.number))
		return ~0ULL;
	return is_urgent(c) ? 0 : align_lap(l->lap_at + lap_interval(c));
}

/*
 * With shared heartbeats, the first host saves a wake-up. It looks for its lap when the next one is
 * due, which is when the other hosts see it complete too. Returns that time, or ~0.
 */
static u64 next_poll(const struct dmring_core *c, u64 now)
{
	const struct dmring_lease *l = &c->lease;
	u64 at;

	if (!c->in.sharing.has_shared || c->view.self || !may_renew(c) || is_urgent(c))
		return ~0ULL;
	/* The end of a hold must not wait. */
	if (c->next_holder.hold)
		return ~0ULL;

	at = align_lap(l->lap_at + lap_interval(c));
	return now < at ? at : ~0ULL;
}

static void lead_laps(struct dmring_core *c, u64 now)
{
	struct dmring_lease *l = &c->lease;
	struct dmring_lap next = { .number = dmring_next_lap(l->lap.number) };
	u64 rest = 0;

	if (l->lap.number && l->heard.number == l->lap.number) {
		confirm(c);
		next.grant = l->heard.wish;
		l->heard_at = min(l->heard_at, now - l->clock_offset);
		rest = now - l->clock_offset - l->heard_at;
	}
	if (now < next_start(c))
		return;

	next.reads = dmring_core_start_reads(c, rest);
	take_lap(c, next, now);
}

/*
 * Take over a new lap from the successor. It confirms the previous lap only if its number is the
 * next one. The numbers start again when a host of a static ring is given new peers.
 */
static void follow_laps(struct dmring_core *c, u64 now)
{
	struct dmring_lease *l = &c->lease;

	if (!l->heard.number || l->heard.number == l->lap.number)
		return;
	if (l->lap.number && l->heard.number == dmring_next_lap(l->lap.number))
		confirm(c);
	take_lap(c, l->heard, now);
}

static void renew(struct dmring_core *c, u64 now)
{
	if (c->view.count == 1) {
		c->lease.confirmed = DMRING_CONFIRMED_ALWAYS;
		c->lease.ms = ~0U;
	} else if (!c->view.self) {
		lead_laps(c, now);
	} else {
		follow_laps(c, now);
	}
}

static u64 expiry(const struct dmring_core *c)
{
	u64 confirmed = c->lease.confirmed;

	if (confirmed == DMRING_CONFIRMED_NEVER)
		return 0;
	if (confirmed == DMRING_CONFIRMED_ALWAYS)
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
	struct dmring_lease *l = &c->lease;
	u64 due;

	/* A host without peers is always confirmed. If it has peers now, that ends at this time. */
	if (l->confirmed == DMRING_CONFIRMED_ALWAYS)
		l->confirmed = now;
	/* Count an expiry even if the lease is renewed below: members may already have seen it. */
	count_change(c, now);
	/* Before the renewal, for the lap that ends, and after it, for the lap that begins */
	age_longest(c, now);
	if (may_renew(c))
		renew(c, now);
	age_longest(c, now);
	/*
	 * A shorter dead timeout applies at once, and a longer one only from a renewal on. The
	 * other hosts may be waiting for the current lease to end.
	 */
	l->ms = min(l->ms, DMRING_LEASE_MS(c->cfg.dead_ms));
	count_change(c, now);
	dmring_core_note_fill(c, now);

	due = next_poll(c, now);
	l->polls = due != ~0ULL;
	due = min(due, next_start(c));
	return min(due, dmring_quorum_is_lost(l->changes) ? ~0ULL : expiry(c));
}
