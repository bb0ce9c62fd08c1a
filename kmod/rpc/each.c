// SPDX-License-Identifier: GPL-2.0-only
/*
 * Large requests to each server. A short one is copied to all servers at once; see delivery.c.
 *
 * The stored request first queues a copy for each other host that serves the name. It then visits
 * the local servers one after another, and returns to its lane after each. A copy that has arrived
 * on its host visits the servers there in the same way.
 *
 * Locking: ring->lock.
 */
#include "queue.h"

int dmring_each_check(struct dmring_ring *ring, const struct dmring_service *service,
		      const struct dmring_delivery *d)
{
	const struct dmring_offers *offers = &ring->rpc->exchange.offers;
	const struct dmring_host_offer *h = dmring_offers_first(offers, d->name);
	const struct dmring_offer *offer;

	if (!h && !(service && service->members))
		return -ESRCH;

	for (; h; h = dmring_offers_next(h))
		if (!(h->flags & DMRING_SERVERS_LARGE))
			return -EMSGSIZE;
	if (!service)
		return 0;

	ring->pump.cost += service->members * DMRING_OFFER_COST;
	list_for_each_entry(offer, &service->offers, node)
		if (offer->member != d->sender && !dmring_member_reassembles(offer->member))
			return -EMSGSIZE;
	return 0;
}

/*
 * Other hosts
 */

/* The lowest host that serves the name and has no copy yet, or 0 */
static u32 next_host(struct dmring_ring *ring, const struct dmring_stored *s)
{
	const struct dmring_offers *offers = &ring->rpc->exchange.offers;
	const struct dmring_host_offer *h = dmring_offers_first(offers, s->name);
	u32 node = 0;

	for (; h; h = dmring_offers_next(h))
		if (h->node > s->each.node && (!node || h->node < node))
			node = h->node;
	return node;
}

/* The copy travels as a request to one server. Returns false if there is no room for it now. */
static bool queue_copy(struct dmring_ring *ring, struct dmring_stored *s, u32 node)
{
	struct dmring_exchange *x = &ring->rpc->exchange;
	struct dmring_stored *copy;
	struct dmring_delivery d;
	struct dmring_call *c;

	dmring_stored_describe(ring, s, &d);
	d.flags &= ~DMRING_REQUEST_EACH;
	copy = dmring_stored_new(ring, s->owner, &d, NULL);
	if (!copy)
		return false;

	c = dmring_exchange_begin(x, s->call->client, s->call->cookie, d.flags, s->deadline,
				  dmring_call_random(ring));
	if (!c) {
		dmring_stored_free(ring, copy);
		return false;
	}

	copy->is_copy = true;
	copy->each.node = node;
	copy->serial = s->serial;
	dmring_stored_attach(copy, c);
	if (s->is_ordered)
		dmring_stored_order(copy);
	if (!dmring_queue_add(ring, copy))
		dmring_exchange_return(x, c);
	return true;
}

u32 dmring_each_destination(struct dmring_ring *ring, struct dmring_stored *s)
{
	struct dmring_exchange *x = &ring->rpc->exchange;
	const struct dmring_host_offer *h = dmring_offers_find(&x->offers, s->each.node, s->name);

	if (!h || !h->members)
		dmring_exchange_end(x, s->call, 0, 0);
	else if (dmring_exchange_may_send(x, h->node))
		return h->node;
	return 0;
}

/*
 * Local servers
 */

/* The oldest offer that the request has not visited, or NULL. Later offers do not count. */
static struct dmring_offer *next_offer(struct dmring_ring *ring, struct dmring_stored *s)
{
	struct dmring_service *service = dmring_services_find(ring, s->name);
	struct dmring_offer *offer, *next = NULL;

	if (!service)
		return NULL;

	s->each.last = s->each.last ?: ring->rpc->serial;
	ring->pump.cost += service->members * DMRING_OFFER_COST;
	list_for_each_entry(offer, &service->offers, node) {
		if (offer->member == s->owner || offer->serial <= s->each.visited ||
		    offer->serial > s->each.last)
			continue;

		if (!dmring_member_reassembles(offer->member))
			s->has_missed = true;
		else if (!next || offer->serial < next->serial)
			next = offer;
	}
	return next;
}

static void visit_next(struct dmring_ring *ring, struct dmring_stored *s)
{
	struct dmring_offer *offer = next_offer(ring, s);
	struct dmring_delivery d;

	if (!offer) {
		dmring_exchange_end(&ring->rpc->exchange, s->call, s->has_missed ? EMSGSIZE : 0,
				    s->has_missed ? DMRING_REPLY_RING : 0);
		return;
	}

	dmring_stored_describe(ring, s, &d);
	if (!dmring_delivery_try(ring, offer, &d))
		return;

	s->each.visited = offer->serial;
	dmring_queue_remove(ring, s);
	dmring_delivery_begin(ring, offer, s);
}

void dmring_each_step(struct dmring_ring *ring, struct dmring_stored *s)
{
	u32 node = dmring_call_is_ours(s->call) ? next_host(ring, s) : 0;

	lockdep_assert_held(&ring->lock);
	if (!node) {
		visit_next(ring, s);
	} else if (queue_copy(ring, s, node)) {
		s->each.node = node;
		dmring_rpc_retry_queue(ring);
	}
}
