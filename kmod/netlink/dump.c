// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink dumps: the walk over the rings, which continues from one message to the next.
 *
 * A dump holds no reference between two messages. It remembers the ring's serial number and the ID
 * of the peer or member at which it stopped.
 */
#include <net/genetlink.h>
#include <net/sock.h>

#include "compat/compat.h"
#include "config/config.h"
#include "lifetime/lifetime.h"
#include "netlink.h"
#include "rpc/rpc.h"
#include "util/report.h"

static int show_ring(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	return dmring_show_ring(s, ring);
}

/* Rings of scope machine have no views. */
static int show_one_view(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	return dmring_ring_is_network(ring) ? dmring_show_view(s, ring) : 0;
}

/**
 * struct dump_kind - the objects of a command
 * @show: appends the objects of one ring
 * @check: returns an error if the requester may not see them; NULL if everybody may
 */
struct dump_kind {
	int (*show)(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);
	int (*check)(struct dmring_ring *ring, struct sock *sk, struct netlink_ext_ack *extack);
};

static const struct dump_kind kinds[DMRING_CMD_MAX + 1] = {
	[DMRING_CMD_RING_GET] = { show_ring, NULL },
	[DMRING_CMD_PEER_GET] = { dmring_show_peers, dmring_check_visible },
	[DMRING_CMD_MEMBER_GET] = { dmring_show_members, dmring_check_visible },
	[DMRING_CMD_VIEW_GET] = { show_one_view, dmring_check_visible },
	[DMRING_CMD_SERVICE_GET] = { dmring_show_services, dmring_check_readable },
	[DMRING_CMD_STATUS_GET] = { dmring_show_statuses, dmring_check_readable },
	[DMRING_CMD_RESERVATION_GET] = { dmring_reservations_show, dmring_check_visible },
	[DMRING_CMD_TOPIC_GET] = { dmring_show_topics, dmring_check_visible },
	[DMRING_CMD_SERVICE_STATS_GET] = { dmring_show_service_stats, dmring_check_readable },
	[DMRING_CMD_QUEUE_GROUP_GET] = { dmring_queue_groups_show, dmring_check_visible },
};

/**
 * struct dump - progress of a dump
 * @serial: the ring to continue with
 * @only: serial of the only ring requested, 0 for all
 * @next: number of the next object in that ring
 * @why: error message, or NULL; netlink reads it until done()
 * @kind: NULL until the request has been parsed
 */
struct dump {
	u64 serial;
	u64 only;
	u64 next;
	const char *why;
	const struct dump_kind *kind;
};

/*
 * Parse a dump request. If it has a nest, the dump is limited to the ring named there. Netlink has
 * already checked the attributes against the policy.
 */
static int read_filter(struct netlink_callback *cb, struct net *net, struct dump *d,
		       struct netlink_ext_ack *extack)
{
	struct nlattr *tb[ATTR_RING + 1] = { };
	struct dmring_ring *ring;
	struct nlattr *nest;
	int rem, err = 0;

	nlmsg_for_each_attr(nest, cb->nlh, GENL_HDRLEN, rem) {
		err = nla_parse_nested(tb, ATTR_RING, nest, NULL, extack);
		if (err)
			return err;
		ring = dmring_read_visible_ring(net, tb[ATTR_RING], extack);
		if (IS_ERR(ring))
			return PTR_ERR(ring);
		d->only = ring->serial;
		err = d->kind->check ? d->kind->check(ring, NETLINK_CB(cb->skb).sk, extack) : 0;
		dmring_ring_put(ring);
		if (err)
			return err;
	}
	return 0;
}

static int dump_begin(struct netlink_callback *cb, struct net *net, struct dump *d)
{
	struct dmring_extack_buf ack = { };
	const struct genlmsghdr *head = nlmsg_data(cb->nlh);
	int err;

	d->kind = &kinds[head->cmd];
	err = read_filter(cb, net, d, &ack.extack);
	if (err && cb->extack) {
		d->why = kstrdup(ack.extack._msg, GFP_KERNEL);
		*cb->extack = ack.extack;
		cb->extack->_msg = d->why;
	}
	return err;
}

int dmring_dump_done(struct netlink_callback *cb)
{
	kfree(((struct dump *)cb->ctx)->why);
	return 0;
}

static int dump_ring(const struct dmring_show *s, struct dmring_ring *ring, struct dump *d)
{
	int err;

	if (d->only && ring->serial != d->only)
		return 0;
	if (d->kind->check && d->kind->check(ring, s->sk, NULL))
		return 0;
	if (ring->serial != d->serial)
		d->next = 0;
	d->serial = ring->serial;
	err = d->kind->show(s, ring, &d->next);
	if (err)
		return err;
	d->serial++;
	d->next = 0;
	return 0;
}

int dmring_dump_containers(const struct dmring_show *s, struct netlink_callback *cb)
{
	struct sk_buff *skb = s->skb;
	int err = dmring_containers_show(s, &((struct dump *)cb->ctx)->next);

	return skb->len ? skb->len : err;
}

int dmring_dump_rings(struct dmring_show *s, struct netlink_callback *cb)
{
	struct sk_buff *skb = s->skb;
	struct dump *d = (struct dump *)cb->ctx;
	struct net *net = sock_net(skb->sk);
	struct dmring_ring *ring;
	int err = 0;

	BUILD_BUG_ON(sizeof(*d) > sizeof(cb->ctx));
	if (!d->kind)
		err = dump_begin(cb, net, d);
	if (err)
		return err;

	ring = dmring_ring_from(net, max(d->serial, d->only));
	for (; ring; ring = dmring_ring_next(net, ring)) {
		s->admin = dmring_administers(cb->skb, net, ring);
		err = dump_ring(s, ring, d);
		if (err || d->only) {
			dmring_ring_put(ring);
			return skb->len ? skb->len : err;
		}
	}
	return skb->len;
}

/* A view cannot be split across messages, so the buffer must hold a whole one. */
int dmring_dump_start_views(struct netlink_callback *cb)
{
	cb->min_dump_alloc = DMRING_VIEW_REPLY_MAX;
	return 0;
}

/* A member cannot be split either, and its service names can make it large. */
int dmring_dump_start_members(struct netlink_callback *cb)
{
	cb->min_dump_alloc = DMRING_MEMBER_REPLY_MAX;
	return 0;
}
