// SPDX-License-Identifier: GPL-2.0-only
/*
 * Requests that a server has not seen when it leaves. They go back to the front of the queue.
 *
 *	server				kernel
 *	store out_seen			store the state "detached"
 *	full barrier			full barrier
 *	still attached? then execute	load out_seen; requeue what is beyond it
 *
 * At least one side sees the other's store, so no request runs twice.
 *
 * A call's request is read back from the output space, which the server cannot write. No entry
 * records the position of a one-way request, so a connection pays for a copy until it has seen it.
 *
 * Locking: ring->lock.
 */
#include "queue.h"

#define COPIES_BYTES	(4U << 20)	/* a server that pays for more keeps no further copy */

/* The position from which @m has seen nothing; U64_MAX if it does not report that */
static u64 unseen_from(const struct dmring_member *m)
{
	return READ_ONCE(m->slot.user->out_seen) - 1;
}

/*
 * One-way requests
 */

void dmring_unseen_prune(struct dmring_member *m)
{
	struct dmring_stored *s, *next;
	u64 from = unseen_from(m);

	list_for_each_entry_safe(s, next, &m->rpc.unseen, owner_node) {
		if (s->out_at >= from)
			break;
		dmring_stored_free(m->ring, s);
	}
}

static bool wants_copy(struct dmring_member *m)
{
	if (!dmring_member_reassembles(m))
		return false;

	dmring_unseen_prune(m);
	return unseen_from(m) != U64_MAX && m->rpc.stored_bytes < COPIES_BYTES;
}

static void add_copy(struct dmring_member *m, struct dmring_stored *s, u64 out_at)
{
	s->out_at = out_at;
	list_move_tail(&s->owner_node, &m->rpc.unseen);
}

void dmring_unseen_copy(struct dmring_member *m, const struct dmring_delivery *d, u64 out_at)
{
	struct dmring_stored *s = wants_copy(m) ? dmring_stored_new(m->ring, m, d, NULL) : NULL;

	if (s)
		add_copy(m, s, out_at);
}

void dmring_unseen_keep(struct dmring_member *m, struct dmring_stored *s, u64 out_at)
{
	if (wants_copy(m) && dmring_stored_give(m->ring, s, m))
		add_copy(m, s, out_at);
	else
		dmring_stored_free(m->ring, s);
}

/* The sender's call has ended with the delivery, so the request gets a call without a client. */
static void requeue_one_way(struct dmring_ring *ring, struct dmring_stored *s)
{
	struct dmring_call *c;

	s->flags &= DMRING_REQUEST_FLAGS;
	c = dmring_exchange_begin(&ring->rpc->exchange, NULL, 0, s->flags, s->deadline,
				  dmring_call_random());
	if (!c) {
		ring->rpc->exchange.dropped++;
		dmring_stored_free(ring, s);
		return;
	}

	list_move_tail(&s->owner_node, &s->owner->rpc.stored);
	dmring_stored_attach(s, c);
	dmring_queue_again(ring, s);
}

/*
 * Calls
 */

/* Copy the request of @c out of the output space of its server, who offered it with @offer. */
static struct dmring_stored *read_back(struct dmring_ring *ring, const struct dmring_offer *offer,
				       const struct dmring_call *c)
{
	const struct dmring_slot *slot = &offer->member->slot;
	struct dmring_delivery d = {
		.name = offer->service->name, .flags = c->flags, .deadline = c->deadline,
		.payload.body = { slot->out, c->out_at, slot->out_size - 1 },
	};
	struct dmring_ident ident;
	struct dmring_rec rec;

	if (c->fragmented || offer->member->out.tail - c->out_at > slot->out_size)
		return NULL;

	dmring_source_take(&d.payload.body, &rec, sizeof(rec));
	if (rec.flags & DMRING_REC_IDENT) {
		dmring_source_take(&d.payload.body, &ident, sizeof(ident));
		d.payload.ident = &ident;
	}

	d.payload.body.off += sizeof(struct dmring_request);
	d.payload.len = rec.len - sizeof(struct dmring_request);
	return dmring_stored_new(ring, dmring_call_client(c), &d, NULL);
}

/* Make sure that @c has a stored request. Returns false if that is impossible. */
static bool restore(struct dmring_ring *ring, struct dmring_call *c)
{
	struct dmring_stored *s;

	if (c->stored || !c->load)
		return c->stored;

	s = read_back(ring, container_of(c->load, struct dmring_offer, load), c);
	if (!s)
		return false;

	s->serial = 0;
	dmring_stored_attach(s, c);
	return true;
}

static bool is_unseen(const struct dmring_call *c, u64 from)
{
	return c->out_at >= from && !c->answered && !c->started;
}

/* Only the offer knows which service its calls are for, so they are copied now. */
void dmring_unseen_withdrawn(struct dmring_ring *ring, struct dmring_offer *offer)
{
	struct dmring_call *c = offer->member->rpc.party.calls[DMRING_CALL_SERVER].head;
	u64 from = unseen_from(offer->member);

	for (; c; c = c->next[DMRING_CALL_SERVER])
		if (c->load == &offer->load && is_unseen(c, from))
			restore(ring, c);
}

/* Does anybody still offer the service of @c, whose server has left? */
static bool is_served(struct dmring_ring *ring, const struct dmring_call *c)
{
	const struct dmring_service *service;
	const char *name;

	if (c->stored)
		name = c->stored->name;
	else if (c->load)
		name = container_of(c->load, struct dmring_offer, load)->service->name;
	else
		return false;

	service = dmring_services_find(ring, name);
	if (service && service->members)
		return true;
	return dmring_offers_first(&ring->rpc->exchange.offers, name);
}

/*
 * Older programs expect EOWNERDEAD from the last server, and from one that detaches without
 * withdrawing its offer. A withdrawal clears c->load.
 */
static bool may_move(const struct dmring_member *m, const struct dmring_call *c)
{
	if (dmring_member_reassembles(m))
		return true;
	return (m->reason != DMRING_REASON_DETACHED || !c->load) && is_served(m->ring, c);
}

static void requeue_calls(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_call *c, *next;
	u64 from = unseen_from(m);

	for (c = m->rpc.party.calls[DMRING_CALL_SERVER].head; c; c = next) {
		next = c->next[DMRING_CALL_SERVER];
		if (!is_unseen(c, from) || !may_move(m, c))
			continue;

		if (restore(ring, c))
			dmring_queue_again(ring, c->stored);
		else
			dmring_exchange_return(&ring->rpc->exchange, c);
	}
}

static void requeue_incoming(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_stored *s = m->rpc.incoming;

	m->rpc.incoming = NULL;
	s->server = NULL;

	if (s->call && !s->call->started)
		dmring_queue_again(ring, s);
	else
		dmring_stored_free(ring, s);
}

void dmring_unseen_left(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_stored *s, *next;

	lockdep_assert_held(&ring->lock);
	/* Store the state before loading out_seen. Pairs with the server's barrier; see the top. */
	smp_mb();

	if (m->rpc.incoming)
		requeue_incoming(ring, m);
	requeue_calls(ring, m);

	dmring_unseen_prune(m);
	list_for_each_entry_safe(s, next, &m->rpc.unseen, owner_node)
		requeue_one_way(ring, s);
}

/* Without another server, the call must end with EOWNERDEAD: the request may have run. */
bool dmring_unseen_reassign(struct dmring_ring *ring, struct dmring_call *c)
{
	struct dmring_member *m = container_of(c->server, struct dmring_member, rpc.party);

	if (c->out_at < dmring_out_head(m) || !is_served(ring, c) || !restore(ring, c))
		return false;

	dmring_queue_again(ring, c->stored);
	return true;
}
