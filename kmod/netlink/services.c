// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink replies about services and statuses. dump.c has checked the requester's read permission.
 * The statistics of calls may need more.
 *
 * Locking: ring->lock, for one object at a time.
 */
#include <linux/ktime.h>
#include <linux/math64.h>
#include <net/genetlink.h>
#include <net/sock.h>

#include "netlink.h"
#include "rpc/queue.h"

/*
 * A dump has the local services first, by serial number, then the remote ones by position. With
 * statistics, the names that this host has called come last, even if they are local services.
 */
#define REMOTE_BASE	BIT_ULL(62)
#define CALLED_BASE	BIT_ULL(63)

struct service_snapshot {
	char name[DMRING_NAME_SIZE];
	u32 node;
	u32 members;
	u32 busy;
	bool is_listed;			/* false: omit it from the dump */
	bool has_counts;
	u32 queued;
	u32 jobs_held;
	u64 recent_unknown;
	u64 now;			/* ns */
	u64 active_at;			/* ns: the start of the last period with a call, or 0 */
	struct dmring_call_counts counts;
};

static u32 count_jobs(const struct dmring_service *service)
{
	const struct dmring_offer *offer;
	u32 jobs = 0;

	list_for_each_entry(offer, &service->offers, node)
		jobs += offer->load.jobs;
	return jobs;
}

/* @service is NULL if this host has none of that name. */
static void copy_here(struct dmring_ring *ring, const char *name,
		      const struct dmring_service *service, struct service_snapshot *snap)
{
	memcpy(snap->name, name, sizeof(snap->name));
	snap->node = ring->cfg.node;
	snap->members = service ? service->members : 0;
	snap->busy = service ? dmring_rpc_busy(service) : 0;
	snap->jobs_held = service ? count_jobs(service) : 0;
	snap->queued = dmring_queue_count(ring, name);
}

static bool copy_local(struct dmring_ring *ring, u64 *at, bool with_stats,
		       struct service_snapshot *snap)
{
	const struct dmring_service *service = dmring_services_from(ring, *at);

	if (!service)
		return false;
	*at = service->serial;
	copy_here(ring, service->name, service, snap);
	snap->is_listed = snap->members && !(with_stats && dmring_stats_find(ring, snap->name));
	snap->has_counts = with_stats;
	return true;
}

static bool copy_called(struct dmring_ring *ring, u64 *at, struct service_snapshot *snap)
{
	const struct dmring_call_stats *s;

	s = dmring_stats_from(ring, *at < CALLED_BASE ? 0 : *at - CALLED_BASE);
	if (!s)
		return false;
	*at = CALLED_BASE + s->serial;
	copy_here(ring, s->name, dmring_services_find(ring, s->name), snap);

	snap->counts = s->counts;
	snap->is_listed = s->name[0] || s->counts.period_end || s->counts.one_way;
	snap->has_counts = true;
	snap->recent_unknown = dmring_drops_recent(&snap->counts.lost_jobs);

	snap->now = ktime_get_ns();
	if (s->counts.period_end)
		snap->active_at = s->counts.period_end - DMRING_STATS_PERIOD_NS;
	dmring_stats_age(&snap->counts, snap->now);
	return true;
}

static bool copy_remote(struct dmring_ring *ring, u64 *at, struct service_snapshot *snap)
{
	u64 position = *at < REMOTE_BASE ? 0 : *at - REMOTE_BASE;
	const struct dmring_host_offer *h;

	h = dmring_offers_from(&ring->rpc->exchange.offers, &position);
	if (!h)
		return false;
	*at = REMOTE_BASE + position;
	memcpy(snap->name, h->name, sizeof(snap->name));
	snap->node = h->node;
	snap->members = h->members;
	snap->busy = h->busy;
	snap->is_listed = h->members;
	return true;
}

static bool copy_next(struct dmring_ring *ring, u64 *at, bool with_stats,
		      struct service_snapshot *snap)
{
	if (*at < REMOTE_BASE && copy_local(ring, at, with_stats, snap))
		return true;
	if (*at < CALLED_BASE && copy_remote(ring, at, snap))
		return true;
	return with_stats && copy_called(ring, at, snap);
}

/* Copy the first service at or after *@at, and set *@at to its position. False at the end. */
static bool copy_service(struct dmring_ring *ring, u64 *at, bool with_stats,
			 struct service_snapshot *snap)
{
	bool there;

	memset(snap, 0, sizeof(*snap));
	dmring_ring_lock(ring);
	there = ring->rpc && copy_next(ring, at, with_stats, snap);
	dmring_ring_unlock(ring);
	return there;
}

static_assert(DMRING_A_CALLS_SUCCEEDED + DMRING_TIMED_OUT == DMRING_A_CALLS_TIMEOUTS);

static int put_count(struct sk_buff *skb, u16 attr, u64 count)
{
	return nla_put_u64_64bit(skb, attr, count, DMRING_A_CALLS_PAD);
}

static int put_outcomes(struct sk_buff *skb, const struct dmring_call_counts *c)
{
	u64 calls = 0;
	int i;

	for (i = 0; i < DMRING_OUTCOMES; i++) {
		calls += c->ended[i];
		if (put_count(skb, DMRING_A_CALLS_SUCCEEDED + i, c->ended[i]))
			return -EMSGSIZE;
	}
	return put_count(skb, DMRING_A_CALLS_CALLS, calls);
}

static int put_latency(struct sk_buff *skb, const struct dmring_call_counts *c)
{
	int i;

	for (i = 0; i < DMRING_LATENCY_BUCKETS; i++)
		if (put_count(skb, DMRING_A_CALLS_LATENCY, c->latency[i]))
			return -EMSGSIZE;
	return put_count(skb, DMRING_A_CALLS_LATENCY_SUM_NS, c->latency_sum);
}

static int put_jobs(struct sk_buff *skb, const struct service_snapshot *snap)
{
	const struct dmring_call_counts *c = &snap->counts;

	return put_count(skb, DMRING_A_CALLS_JOBS_DONE, c->jobs_done) ||
	       put_count(skb, DMRING_A_CALLS_JOBS_FAILED, c->jobs_failed) ||
	       put_count(skb, DMRING_A_CALLS_JOBS_UNKNOWN, c->jobs_unknown) ||
	       put_count(skb, DMRING_A_CALLS_JOBS_WAITING, c->jobs_waiting) ||
	       put_count(skb, DMRING_A_CALLS_JOBS_UNKNOWN_RECENT, snap->recent_unknown) ||
	       put_count(skb, DMRING_A_CALLS_JOBS_HELD, snap->jobs_held);
}

/* @at is 0 if the event has never happened. */
static int put_age(struct sk_buff *skb, u16 attr, u64 at, u64 now)
{
	return at ? put_count(skb, attr, div_u64(now - min(at, now), NSEC_PER_MSEC) + 1) : 0;
}

static int put_ages(struct sk_buff *skb, const struct service_snapshot *snap)
{
	const struct dmring_call_counts *c = &snap->counts;
	int i;

	for (i = 0; i < DMRING_FAILURES_KEPT; i++)
		if (put_age(skb, DMRING_A_CALLS_FAILED_MS, c->failed_at[i], snap->now))
			return -EMSGSIZE;

	return put_age(skb, DMRING_A_CALLS_IDLE_MS, snap->active_at, snap->now) ?:
	       put_age(skb, DMRING_A_CALLS_SUCCEEDED_MS, c->succeeded_at, snap->now);
}

static int put_calls(struct sk_buff *skb, const struct service_snapshot *snap)
{
	struct nlattr *nest = nla_nest_start(skb, DMRING_A_SERVICE_CALLS);
	const struct dmring_call_counts *c = &snap->counts;

	if (!nest || put_outcomes(skb, c) || put_latency(skb, c) || put_jobs(skb, snap) ||
	    put_ages(skb, snap) ||
	    put_count(skb, DMRING_A_CALLS_ONE_WAY, c->one_way) ||
	    put_count(skb, DMRING_A_CALLS_DROPPED, c->dropped) ||
	    put_count(skb, DMRING_A_CALLS_PENDING, c->pending) ||
	    put_count(skb, DMRING_A_CALLS_BACKLOG, snap->queued) ||
	    put_count(skb, DMRING_A_CALLS_RECENT_CALLS, c->recent_calls[0] + c->recent_calls[1]) ||
	    put_count(skb, DMRING_A_CALLS_RECENT_FAILURES,
		      c->recent_failures[0] + c->recent_failures[1]))
		return -EMSGSIZE;
	nla_nest_end(skb, nest);
	return 0;
}

/* Only administrators see how busy a service is, because that could reveal who sent a request. */
static int put_service(const struct dmring_show *s, const struct dmring_ring *ring,
		       const struct service_snapshot *snap)
{
	struct sk_buff *skb = s->skb;

	return nla_put_string(skb, DMRING_A_SERVICE_RING, ring->cfg.name) ||
	       nla_put_string(skb, DMRING_A_SERVICE_NAME, snap->name) ||
	       nla_put_u32(skb, DMRING_A_SERVICE_NODE, snap->node) ||
	       nla_put_u32(skb, DMRING_A_SERVICE_MEMBERS, snap->members) ||
	       (s->admin && nla_put_u32(skb, DMRING_A_SERVICE_BUSY, snap->busy)) ||
	       (snap->has_counts && put_calls(skb, snap));
}

static int show_services(const struct dmring_show *s, struct dmring_ring *ring, u64 *next, u8 cmd,
			 bool with_stats)
{
	struct service_snapshot snap;
	struct dmring_show_nest m;
	int err;

	for (; copy_service(ring, next, with_stats, &snap); ++*next) {
		if (!snap.is_listed)
			continue;
		err = dmring_show_begin(s, cmd, DMRING_A_SERVICE, &m);
		if (!err)
			err = dmring_show_end(s, &m, put_service(s, ring, &snap));
		if (err)
			return err;
	}
	return 0;
}

int dmring_show_services(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	return show_services(s, ring, next, DMRING_CMD_SERVICE_GET, false);
}

static bool hides_senders(struct dmring_ring *ring)
{
	bool identifies;

	dmring_ring_lock(ring);
	identifies = ring->core.cfg.identify;
	dmring_ring_unlock(ring);
	return dmring_ring_is_network(ring) && !identifies;
}

/* The statistics tell a server whether a request came from this host, unless it knows anyway. */
static bool may_see_calls(const struct dmring_show *s, struct dmring_ring *ring)
{
	return s->admin || (!hides_senders(ring) && net_eq(sock_net(s->sk), ring->net));
}

int dmring_show_service_stats(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	return show_services(s, ring, next, DMRING_CMD_SERVICE_STATS_GET, may_see_calls(s, ring));
}

static int put_status(struct sk_buff *skb, const struct dmring_ring *ring,
		      const struct dmring_status *snap)
{
	return nla_put_string(skb, DMRING_A_STATUS_RING, ring->cfg.name) ||
	       nla_put_u32(skb, DMRING_A_STATUS_NODE, snap->host) ||
	       nla_put_u32(skb, DMRING_A_STATUS_MEMBER, snap->member) ||
	       nla_put_u32(skb, DMRING_A_STATUS_STATE, snap->state) ||
	       nla_put_u32(skb, DMRING_A_STATUS_PROGRESS, snap->progress) ||
	       nla_put_string(skb, DMRING_A_STATUS_TEXT, snap->text);
}

int dmring_show_statuses(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	struct dmring_status snap;
	struct dmring_show_nest m;
	u64 behind = *next;
	int err;

	while (dmring_status_next(ring, &behind, &snap)) {
		err = dmring_show_begin(s, DMRING_CMD_STATUS_GET, DMRING_A_STATUS, &m);
		if (!err)
			err = dmring_show_end(s, &m, put_status(s->skb, ring, &snap));
		if (err)
			return err;
		*next = behind;
	}
	return 0;
}
