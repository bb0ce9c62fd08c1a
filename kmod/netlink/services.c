// SPDX-License-Identifier: GPL-2.0-only
/*
 * Netlink replies about services and statuses. These are unprivileged, because the members have
 * published them.
 *
 * Locking: ring->lock, for one object at a time.
 */
#include <net/genetlink.h>

#include "netlink.h"
#include "rpc/requests.h"

/* A dump has the local services first, by serial number, then the remote ones by position. */
#define REMOTE_BASE	BIT_ULL(62)

struct service_snapshot {
	char name[DMRING_NAME_SIZE];
	u32 node;
	u32 members;
	u32 busy;
};

static bool copy_local(struct dmring_ring *ring, u64 *at, struct service_snapshot *snap)
{
	const struct dmring_service *service = dmring_services_from(ring, *at);

	if (!service)
		return false;
	*at = service->serial;
	memcpy(snap->name, service->name, sizeof(snap->name));
	snap->node = ring->cfg.node;
	snap->members = service->members;
	snap->busy = dmring_rpc_busy(service);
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
	return true;
}

/* Copy the first service at or after *@at, and set *@at to its position. False at the end. */
static bool copy_service(struct dmring_ring *ring, u64 *at, struct service_snapshot *snap)
{
	bool there;

	dmring_ring_lock(ring);
	there = ring->rpc && ((*at < REMOTE_BASE && copy_local(ring, at, snap)) ||
			      copy_remote(ring, at, snap));
	dmring_ring_unlock(ring);
	return there;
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
	       (s->admin && nla_put_u32(skb, DMRING_A_SERVICE_BUSY, snap->busy));
}

int dmring_show_services(const struct dmring_show *s, struct dmring_ring *ring, u64 *next)
{
	struct service_snapshot snap;
	struct dmring_show_nest m;
	int err;

	for (; copy_service(ring, next, &snap); ++*next) {
		if (!snap.members)
			continue;
		err = dmring_show_begin(s, DMRING_CMD_SERVICE_GET, DMRING_A_SERVICE, &m);
		if (!err)
			err = dmring_show_end(s, &m, put_service(s, ring, &snap));
		if (err)
			return err;
	}
	return 0;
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
