// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Leaving a ring: the requests between hosts, and the end of a leave
 *
 * An operator's order holds until ringd restarts. A host whose file omits another host also asks
 * that host to leave, but only until the file lists it again. It may forget the omitted host
 * meanwhile, so the omitted host keeps asking.
 *
 * Each message has the version (1), the kind (1) and the sender's node ID (4). An order is a
 * MESSAGE_LEAVE without the node ID.
 */
#include "core/coordinator.h"
#include "core/report.h"
#include "ring.h"

#define NODE_AT		2
#define MESSAGE_SIZE	6
#define QUERY_INTERVAL	(200 * DMRING_NS_PER_MS)
#define LEAVE_TIMEOUT	(10000 * DMRING_NS_PER_MS)	/* then leave without a new view */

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

/* The first order goes out in any case. The host may be leaving for a reason that can end. */
static void repeat_order(struct managed_ring *mr, struct host *host)
{
	static const u8 order[] = { MESSAGE_VERSION, MESSAGE_LEAVE };

	if (!host->must_leave)
		return;

	share_send(mr, host->contact.node, order, sizeof(order));
	host->must_leave = is_request_open(mr, host->contact.node);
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
	       (buf[1] == MESSAGE_LEAVE || buf[1] == MESSAGE_IS_LISTED || buf[1] == MESSAGE_LISTED);
}

void leave_receive(struct managed_ring *mr, const u8 *buf, size_t len)
{
	struct managed_ring *base = mr->base ?: mr;
	struct host *from = NULL;

	if (len >= MESSAGE_SIZE)
		from = hosts_find(&base->hosts, get_unaligned_le32(buf + NODE_AT));
	else if (buf[1] == MESSAGE_LEAVE)
		ring_drain(mr, 0);
	if (!from)
		return;

	if (buf[1] != MESSAGE_IS_LISTED) {
		from->omits_self = buf[1] == MESSAGE_LEAVE;
		drain_follow(base);
	} else if (is_wanted(base, from->contact.node)) {
		send_message(base, from->contact.node, MESSAGE_LISTED);
	}
}

int ring_drain(struct managed_ring *mr, u32 node)
{
	struct host *host = hosts_find(&mr->hosts, node);

	if (!node || node == mr->c->known[mr->c->self].node) {
		mr->drain.is_ordered = true;
		drain_follow(mr);
		return 0;
	}
	if (!host || !ring_hears(mr, node))
		return -EHOSTDOWN;

	host->must_leave = true;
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

bool leave_has_ended(const struct managed_ring *mr)
{
	return mr->drain.since &&
	       (ring_has_left(mr) || loop_now() > mr->drain.since + LEAVE_TIMEOUT);
}
