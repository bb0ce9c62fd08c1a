// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Leaving a ring: the requests between hosts, and the end of a leave
 *
 * An operator's order holds until ringd restarts, or until the order is withdrawn. A host whose
 * file omits another host also asks that host to leave, but only until the file lists it again. It
 * may forget the omitted host meanwhile, so the omitted host keeps asking.
 *
 * Each message has the version (1), the kind (1) and the sender's node ID (4). An order has no
 * node ID.
 */
#include "core/coordinator.h"
#include "core/report.h"
#include "ring.h"

#define NODE_AT		2
#define MESSAGE_SIZE	6
#define QUERY_INTERVAL	(200 * DMRING_NS_PER_MS)
#define STAY_TIMEOUT	(2000 * DMRING_NS_PER_MS)	/* the drain may have another reason */
#define LEAVE_TIMEOUT	(10000 * DMRING_NS_PER_MS)	/* then leave without a new view */

static const u8 kind_of_order[] = {
	[ORDER_LEAVE] = MESSAGE_LEAVE, [ORDER_FORCE] = MESSAGE_FORCE, [ORDER_STAY] = MESSAGE_STAY,
};

static bool is_leaving(const struct managed_ring *mr, u32 node)
{
	u16 i = roster_index(mr->c, node);

	return i < mr->c->count && mr->c->known[i].r.leaves;
}

/* Only a base ring has "peer" lines. */
static bool is_wanted(struct managed_ring *mr, u32 node)
{
	struct managed_ring *base = mr->base ?: mr;
	const struct host *host = hosts_find(&base->hosts, node);

	return base->open || (host && host->listed);
}

static void send_message(struct managed_ring *mr, u32 node, enum message_kind kind)
{
	u8 buf[MESSAGE_SIZE] = { MESSAGE_VERSION, kind };

	put_unaligned_le32(mr->transport.node, buf + NODE_AT);
	share_send(mr, node, buf, sizeof(buf));
}

/* A request is repeated until the host reports that it is leaving. */
static bool is_request_open(const struct managed_ring *mr, u32 node)
{
	return ring_hears(mr, node) && !is_leaving(mr, node);
}

static bool is_order_open(const struct managed_ring *mr, const struct host *host)
{
	u32 node = host->contact.node;
	bool awaits_jobs;

	if (!is_request_open(mr, node))
		return false;

	awaits_jobs = mr->c->known[roster_index(mr->c, node)].r.awaits_jobs;
	if (host->order == ORDER_STAY)
		return awaits_jobs && loop_now() < host->ordered_at + STAY_TIMEOUT;
	return host->order == ORDER_FORCE || !awaits_jobs;
}

/* The jobs of the base ring may need a follower, which so must not be drained first. */
static bool awaits_base(const struct managed_ring *mr, const struct host *host)
{
	const struct host *via = mr->base ? hosts_find(&mr->base->hosts, host->contact.node) : NULL;

	return host->order == ORDER_LEAVE && via && via->order == ORDER_LEAVE;
}

/* The first order goes out in any case. The host may be leaving for a reason that can end. */
static void repeat_order(struct managed_ring *mr, struct host *host)
{
	const u8 order[] = { MESSAGE_VERSION, kind_of_order[host->order] };

	if (!host->order || awaits_base(mr, host))
		return;

	share_send(mr, host->contact.node, order, sizeof(order));
	if (!is_order_open(mr, host))
		host->order = ORDER_NONE;
}

static void repeat_omission(struct managed_ring *mr, const struct host *host)
{
	u32 node = host->contact.node;

	if (!host->listed && !is_wanted(mr, node) && is_request_open(mr, node))
		send_message(mr, node, MESSAGE_LEAVE);
}

static void repeat_query(struct managed_ring *mr, struct host *host)
{
	if (!host->omits_self || loop_now() < host->queried_at + QUERY_INTERVAL)
		return;

	host->queried_at = loop_now();
	send_message(mr, host->contact.node, MESSAGE_IS_LISTED);
}

void leave_send_requests(struct managed_ring *mr)
{
	struct host *host;

	for (host = mr->hosts.of; host < mr->hosts.of + mr->hosts.count; host++) {
		repeat_order(mr, host);
		repeat_omission(mr, host);
		repeat_query(mr, host);
	}
}

bool leave_is_message(const u8 *buf, size_t len)
{
	return len >= NODE_AT && buf[0] == MESSAGE_VERSION &&
	       buf[1] >= MESSAGE_LEAVE && buf[1] <= MESSAGE_STAY;
}

static void receive_order(struct managed_ring *mr, u8 kind)
{
	for (enum host_order order = ORDER_LEAVE; order <= ORDER_STAY; order++)
		if (kind == kind_of_order[order])
			ring_order(mr, 0, order);
}

void leave_receive(struct managed_ring *mr, const u8 *buf, size_t len)
{
	struct managed_ring *base = mr->base ?: mr;
	struct host *from = NULL;

	if (len < MESSAGE_SIZE)
		receive_order(mr, buf[1]);
	else if (buf[1] <= MESSAGE_LISTED)
		from = hosts_find(&base->hosts, get_unaligned_le32(buf + NODE_AT));
	if (!from)
		return;

	if (buf[1] != MESSAGE_IS_LISTED) {
		from->omits_self = buf[1] == MESSAGE_LEAVE;
		drain_follow(base);
	} else if (is_wanted(base, from->contact.node)) {
		send_message(base, from->contact.node, MESSAGE_LISTED);
	}
}

static void obey(struct managed_ring *mr, enum host_order order)
{
	if (order == ORDER_STAY && mr->drain.is_final)
		return;

	mr->drain.is_ordered = order != ORDER_STAY;
	drain_follow(mr);
	if (order == ORDER_FORCE)
		drain_force(mr);
}

int ring_order(struct managed_ring *mr, u32 node, enum host_order order)
{
	struct host *host = hosts_find(&mr->hosts, node);

	if (!node || node == mr->c->known[mr->c->self].node) {
		obey(mr, order);
		return 0;
	}
	if (!host || !ring_hears(mr, node))
		return -EHOSTDOWN;

	host->order = order;
	host->ordered_at = loop_now();
	mr->due = 0;
	return 0;
}

bool ring_all_leaving(const struct managed_ring *mr)
{
	const struct dmring_view *last = &mr->c->plan.base;
	u16 i;

	for (i = 0; i < last->count; i++)
		if (!is_leaving(mr, last->node[i]))
			return false;
	return last->count;
}

bool ring_has_left(const struct managed_ring *mr)
{
	const struct coordinator *c = mr->c;
	u32 self = c->known[c->self].node;
	const struct known_host *k;

	for (k = c->known; k < c->known + c->count; k++)
		if (k->heard_at && k->r.view.number > c->votes.k.view.number &&
		    dmring_view_index(&k->r.view, self) == DMRING_VIEW_NONE)
			return true;
	return c->votes.k.view.count == 1 || ring_all_leaving(mr);
}

void leave_limit_removal(struct managed_ring *mr)
{
	if (mr->drain.is_removed && loop_now() > mr->drain.since + DRAIN_JOBS_TIMEOUT)
		drain_force(mr);
}

/* The time for the new view begins after the jobs. */
bool leave_has_ended(const struct managed_ring *mr)
{
	const struct drain *d = &mr->drain;
	u64 since = d->is_forced ? d->since + DRAIN_JOBS_TIMEOUT : d->jobs.changed_at;

	if (!d->since || drain_has_jobs(d) || drain_awaits_jobs(mr))
		return false;
	return ring_has_left(mr) || loop_now() > max(d->since, since) + LEAVE_TIMEOUT;
}
