// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Failure detection and flap damping
 *
 * While all links are up, the kernels' heartbeats show that all hosts are alive, and reports are
 * rare. Otherwise all hosts report often, and a silent host is declared missing: at once if the
 * kernels of both its neighbours have lost their links to it, soon if one has or if a probe fails
 * too, and otherwise after enough time for its daemon to restart.
 *
 * A host that misses another may itself be at fault. So an exclusion needs a second observer.
 */
#include "coordinator.h"

#define MS		DMRING_NS_PER_MS
#define DAMP_RESET	8		/* departures expire after this many damping delays */
#define DEAF_TIMEOUTS	3		/* time for other leaders to reach the same verdict */
#define LINK_TIME	(1200 * MS)	/* for new links; the kernel connects once a second */

/* Reports are all-to-all, so the interval grows with the ring. */
static u64 idle_interval_of(u16 hosts)
{
	return max(1000 * MS, 100 * MS * hosts);
}

u64 detector_idle_interval(const struct coordinator *c)
{
	return idle_interval_of(c->count);
}

/*
 * Back off while a fault lasts: it is unlikely to end soon, and frequent reports add load to a host
 * that is already late. A host that is in no view blocks no messages, so it reports less often.
 */
static u64 degraded_interval(const struct coordinator *c, u64 shortest)
{
	u64 age = c->now - max(c->degraded_at, c->sped_up_at);

	shortest = max(shortest, votes_live(&c->votes) ? 20 * MS : 100 * MS);
	return min(shortest + 2 * c->lag + age / 16, detector_idle_interval(c));
}

u64 detector_round_interval(const struct coordinator *c)
{
	return degraded_interval(c, c->round);
}

/* The leader cannot proceed until it, or this host as a second observer, knows about host @i. */
static bool is_awaited(const struct coordinator *c, u16 i)
{
	if (c->known[i].missing_since)
		return false;
	if (c->known[i].suspect_since)
		return true;

	return c->plan.leader == c->self &&
	       (i == c->self || detector_state(c, i) == HOST_UNCERTAIN);
}

u64 detector_interval(const struct coordinator *c, u16 i)
{
	if (c->degraded_at)
		return degraded_interval(c, is_awaited(c, i) ? 2 * MS * c->count : c->round);
	/* Probe hosts outside the view more often, to notice their return early. */
	return detector_idle_interval(c) / (votes_has(&c->votes, c->known[i].node) ? 1 : 2);
}

enum reachability detector_state(const struct coordinator *c, u16 i)
{
	const struct known_host *k = &c->known[i];

	if (i == c->self)
		return HOST_REACHABLE;
	if (k->missing_since)
		return HOST_MISSING;
	/* The host has probably entered this view too, and is about to report that. */
	if (k->heard_at < c->entered_at && k->r.view.number < c->votes.disk.view.number)
		return HOST_UNCERTAIN;
	return k->heard_at && k->heard_at >= c->degraded_at ? HOST_REACHABLE : HOST_UNCERTAIN;
}

bool detector_is_reachable(const struct coordinator *c, u16 i)
{
	return c->known[i].r.node && detector_state(c, i) == HOST_REACHABLE;
}

/*
 * The link states of host @i are evidence if it is reachable, is in the same view, is not replacing
 * its links for a view change, is not lossy, and has not lost both of its neighbours.
 */
static bool is_witness(const struct coordinator *c, u16 i)
{
	const struct report *r = &c->known[i].r;

	return detector_state(c, i) == HOST_REACHABLE && !host_is_lossy(c, i) &&
	       report_same_view(&r->view, &c->votes.disk.view) && r->phase != DMRING_PHASE_FILL &&
	       (!r->down[0] || !r->down[1] || r->down[0] == r->down[1]);
}

u64 detector_reply_timeout(const struct coordinator *c)
{
	return max(300 * MS, 2 * c->cfg.dead);
}

/* A host that dies during its reload is found by its silence. */
static bool is_reloading(const struct coordinator *c, u32 node)
{
	u16 i = roster_index(c, node);

	return i < c->count && c->known[i].r.reloads &&
	       c->now - c->known[i].heard_at < detector_reply_timeout(c);
}

/* The leader may have lost the announcement, so the witnesses hold their evidence back. */
void detector_excuse_links(const struct coordinator *c, struct report *r)
{
	u16 side;

	for (side = 0; side < ARRAY_SIZE(r->down); side++)
		if (r->down[side] && (r->reloads || is_reloading(c, r->down[side])))
			r->down[side] = 0;
}

/* The host is back after an outage, but the kernels have not connected again yet. */
static bool is_reconnecting(const struct coordinator *c, u32 node)
{
	u64 at = c->outage.at;

	return at > c->entered_at && c->known[roster_index(c, node)].heard_at >= at;
}

/* How many of the two links to @node do its neighbours report as down? */
static u32 links_lost(const struct coordinator *c, u32 node)
{
	u32 lost[2] = { 0 };
	u16 i;

	if (!c->linked && c->now - c->entered_at <= max(LINK_TIME, c->cfg.dead))
		return 0;
	if (is_reloading(c, node) || is_reconnecting(c, node))
		return 0;

	for (i = 0; i < c->count; i++) {
		const struct report *r = &c->known[i].r;

		if ((r->down[0] != node && r->down[1] != node) || r->node == node ||
		    !is_witness(c, i))
			continue;
		lost[0] |= r->down[0] == node;
		lost[1] |= r->down[1] == node;
	}
	return lost[0] + lost[1];
}

/* All links are up, so the host's kernel works. Its daemon may only be restarting. */
static bool is_in_ring(const struct coordinator *c, u32 node)
{
	const struct kernel_view *k = &c->votes.k;

	return votes_live(&c->votes) && k->closed && k->phase == DMRING_PHASE_RUN &&
	       votes_has(&c->votes, node);
}

/* How long the host has been silent while reports were expected */
static u64 silence(const struct coordinator *c, const struct known_host *k)
{
	return c->now - max(max(k->heard_at, k->known_since), c->degraded_at);
}

/* Has any host that is heard agreed to a change of this host's view? */
static bool is_change_begun(const struct coordinator *c)
{
	const struct report *r;
	u16 i;

	for (i = 0; i < c->count; i++) {
		r = &c->known[i].r;
		if (detector_is_reachable(c, i) && r->phase != DMRING_PHASE_RUN && r->leader &&
		    r->number > c->votes.disk.view.number)
			return true;
	}
	return false;
}

/* The silence timeout for a host to which no link is down */
static u64 silence_timeout(const struct coordinator *c, const struct known_host *k)
{
	/* The kernel of a host whose ringd is only late would accept a probe. */
	bool fails_probe = votes_has(&c->votes, k->node) && probe_failed(k->probe.result) &&
			   !is_reloading(c, k->node);
	u64 timeout = fails_probe ? c->cfg.dead / 2 : detector_reply_timeout(c);

	timeout = max(timeout, 3 * detector_round_interval(c));
	if (c->degraded_at && !is_in_ring(c, k->node))
		return timeout;
	/* The links do not show that the host has stopped the ring for a view change. */
	if (c->degraded_at && is_change_begun(c))
		return max(timeout, detector_idle_interval(c));
	return 5 * detector_idle_interval(c);
}

/* The default dead timeout is for TCP's retransmissions. A longer one is for slow hosts. */
static bool expects_stalls(const struct coordinator *c)
{
	return c->cfg.dead > DMRING_DEFAULT_DEAD_MS * MS;
}

/* The silence timeout for host @i, to which @lost links are down */
static u64 link_loss_timeout(const struct coordinator *c, u16 i, u32 lost)
{
	u64 interval = detector_interval(c, i);

	/* A view change itself takes links down. */
	if (c->votes.k.phase != DMRING_PHASE_RUN)
		return max(2 * interval, c->cfg.dead);
	if (lost == 1)
		return max(interval + interval / 2, c->cfg.dead / 4);
	/* Links also break while a host is healthy. A longer time would slow most failovers. */
	if (c->now - c->known[i].heard_at < c->cfg.dead / (expects_stalls(c) ? 1 : 5))
		return max(2 * interval, expects_stalls(c) ? c->cfg.dead / 10 : 0);
	return interval + interval / 4;
}

/* The host has left an open ring. It has no vote, so it does no harm to miss it by mistake. */
static bool has_departed(const struct coordinator *c, const struct known_host *k)
{
	return c->founding.open && k->r.leaves && !votes_has(&c->votes, k->node) &&
	       !voters_has(&c->votes.disk.voters, k->node);
}

/* Each view change restarts the other timeouts, so they never end while hosts come and go. */
static bool is_gone(const struct coordinator *c, const struct known_host *k)
{
	u64 timeout = 5 * idle_interval_of(c->votes.disk.view.count) / 2;

	return has_departed(c, k) && c->now >= k->heard_at + timeout;
}

static void check_host(struct coordinator *c, u16 i)
{
	struct known_host *k = &c->known[i];
	u32 lost = c->degraded_at && !is_in_ring(c, k->node) ? links_lost(c, k->node) : 0;
	u64 quiet;

	k->known_since = k->known_since ?: c->now;
	if (c->votes.k.phase == DMRING_PHASE_RUN)
		detector_answered(k);
	k->suspect_since = lost ? k->suspect_since ?: c->now : 0;
	/* Probes were less frequent before the last speed-up, so earlier silence does not count. */
	quiet = min(silence(c, k), c->now - c->sped_up_at);
	if (is_gone(c, k) || quiet > silence_timeout(c, k) + 2 * c->lag ||
	    (lost && min(quiet, c->now - k->suspect_since) > link_loss_timeout(c, i, lost)))
		k->missing_since = k->missing_since ?: c->now;
}

/* A departed host has usually stopped, long before it is missing. */
static bool is_in_round(const struct coordinator *c, u16 i)
{
	const struct known_host *k = &c->known[i];

	return !k->missing_since && (i == c->self || !has_departed(c, k));
}

void detector_run(struct coordinator *c)
{
	u64 n = 0, slowest = PROBE_TIME;
	u16 i;

	for (i = 0; i < c->count; i++) {
		if (!is_in_round(c, i))
			continue;
		n++;
		slowest = max(slowest, c->known[i].probe.duration);
	}
	/* A probe takes two round trips. On a slow path, leaders would preempt each other. */
	c->round = n * n * MS + (slowest - PROBE_TIME) / 2;
	for (i = 0; i < c->count; i++)
		if (i != c->self)
			check_host(c, i);
}

void detector_recovered(struct coordinator *c, struct known_host *k)
{
	k->known_since = c->now;
	c->healed_at = c->now;
	detector_answered(k);
	/* Rate-limited: otherwise one flapping host would prevent all failure detection. */
	if (c->degraded_at &&
	    c->now - max(c->degraded_at, c->sped_up_at) > 2 * silence_timeout(c, k))
		c->sped_up_at = c->now;
}

/*
 * A host that receives no datagrams, but whose links are up, sees no fault and so reports none.
 * Unlike a host that is only late, it keeps sending reports. The verdict expires soon, because only
 * another request can show that the host has recovered.
 */
void detector_asked(struct coordinator *c, struct known_host *k)
{
	u64 timeout = detector_reply_timeout(c) + 2 * c->round + 2 * c->lag;

	k->asked_at = k->asked_at ?: c->now;
	if (k->heard_at <= k->asked_at + timeout)
		return;
	k->asked_at = 0;
	k->deaf_until = c->now + DEAF_TIMEOUTS * detector_reply_timeout(c);
}

/* A request is repeated only during its attempt, so an earlier one may just have been lost. */
void detector_forget_requests(struct coordinator *c)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		c->known[i].asked_at = 0;
}

void detector_answered(struct known_host *k)
{
	k->asked_at = 0;
	k->deaf_until = 0;
}

bool detector_is_deaf(const struct coordinator *c, const struct known_host *k)
{
	return c->now < k->deaf_until;
}

static bool confirms(const struct coordinator *c, u16 observer, const struct known_host *k)
{
	const struct report *r = &c->known[observer].r;

	if (report_lacks(r, k->node))
		return true;

	return k->suspect_since && is_witness(c, observer) &&
	       (r->down[0] == k->node || r->down[1] == k->node);
}

bool detector_misses_reachable(const struct coordinator *c, const struct report *observer)
{
	u16 i;

	for (i = 0; i < c->count && (observer->misses || observer->silents); i++)
		if (i != c->self && detector_is_reachable(c, i) &&
		    votes_has(&c->votes, c->known[i].node) &&
		    report_lacks(observer, c->known[i].node))
			return true;
	return false;
}

bool detector_is_confirmed(const struct coordinator *c, const struct plan *p, u16 i)
{
	bool has_observer = false;
	u16 o;

	for (o = 0; o < c->count; o++) {
		if (o == c->self || !p->role[o] || host_is_lossy(c, o) ||
		    !plan_may_stay(p, &c->known[o].r))
			continue;

		if (confirms(c, o, &c->known[i]))
			return true;
		/* Such an observer waits for a confirmation too, and cannot lead instead. */
		has_observer |= !detector_misses_reachable(c, &c->known[o].r);
	}
	return !has_observer;
}

bool detector_has_suspects(const struct coordinator *c)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (c->known[i].suspect_since && !c->known[i].missing_since)
			return true;
	return false;
}

/*
 * Other hosts may still reach @k, so it is reported only if the failure lasts. The report persists
 * when the ring is healthy again; otherwise the other hosts would readmit @k over and over.
 */
static bool is_cut_off(const struct coordinator *c, const struct known_host *k)
{
	return k->missing_since && (!votes_has(&c->votes, k->node) ||
				    c->now - k->missing_since > detector_reply_timeout(c));
}

/* Reports from @o arrive, but the kernel gets no link to it, for a reason that no probe shows. */
static bool is_unlinked(const struct coordinator *c, const struct known_host *o)
{
	const struct kernel_view *k = &c->votes.k;
	/* Each view sets up new links. They may also have been up during another fault. */
	u64 down_since = max(max(c->entered_at, c->closed_at), c->outage.at);

	return c->degraded_at && votes_live(&c->votes) && k->phase == DMRING_PHASE_RUN &&
	       c->now - max(max(c->degraded_at, down_since), o->known_since) >
	       max(TUNNEL_TIME, 2 * c->cfg.dead) + 4 * c->round + 4 * c->lag &&
	       (k->down[0] == o->node || k->down[1] == o->node) &&
	       o->r.phase == DMRING_PHASE_RUN && report_same_view(&o->r.view, &k->view);
}

static bool is_unreachable(const struct coordinator *c, const struct known_host *k)
{
	return is_cut_off(c, k) || is_unlinked(c, k) || detector_is_deaf(c, k);
}

static bool is_newly_silent(const struct coordinator *c, const struct known_host *k)
{
	return k->missing_since && !is_unreachable(c, k);
}

/* Rewrites a list of node IDs. Returns true if it has changed. */
static bool list_hosts(const struct coordinator *c, u32 *nodes, u16 *count,
		       bool (*belongs)(const struct coordinator *c, const struct known_host *k))
{
	bool changed = false;
	u16 i, n = 0;

	for (i = 0; i < c->count; i++) {
		if (i == c->self || !belongs(c, &c->known[i]))
			continue;

		changed |= n >= *count || nodes[n] != c->known[i].node;
		nodes[n++] = c->known[i].node;
	}

	changed |= n != *count;
	*count = n;
	return changed;
}

bool detector_list_missing(const struct coordinator *c, struct report *r)
{
	bool changed = list_hosts(c, r->miss, &r->misses, is_unreachable);

	changed |= list_hosts(c, r->silent, &r->silents, is_newly_silent);
	return changed;
}

static void count_departure(struct coordinator *c, struct known_host *k)
{
	u64 damp_min = c->cfg.damp_min;
	u32 i;

	for (i = 3; i <= k->departures && damp_min < c->cfg.damp_max; i++)
		damp_min *= 2;
	if (c->now - k->departed_at > DAMP_RESET * damp_min) {
		k->departures = 0;
		damp_min = c->cfg.damp_min;
	}
	k->departed_at = c->now;
	k->departures++;
	k->damped_until = k->departures > 2 ? c->now + min(damp_min, c->cfg.damp_max) : 0;
}

void detector_count_departures(struct coordinator *c, const struct dmring_view *old,
			       const struct dmring_view *view)
{
	u16 i;

	for (i = 0; i < c->count; i++)
		if (dmring_view_index(old, c->known[i].node) != DMRING_VIEW_NONE &&
		    dmring_view_index(view, c->known[i].node) == DMRING_VIEW_NONE &&
		    !c->known[i].r.leaves)
			count_departure(c, &c->known[i]);
}
