// SPDX-License-Identifier: GPL-2.0-only
/*
 * Requests that a server returns, or has not seen when it leaves. They go back to the front of the
 * queue.
 *
 *	server				kernel
 *	store out_seen			store the state "detached"
 *	full barrier			full barrier
 *	still attached? then execute	load out_seen; requeue what is beyond it
 *
 * At least one side sees the other's store, so no request runs twice.
 *
 * Locking: ring->lock.
 */
#include "queue.h"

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
 * If the server is an attached handle, its calls end with EOWNERDEAD when it is the last one, or
 * detaches without withdrawing its offer. A withdrawal clears c->load.
 */
static bool may_move(const struct dmring_member *m, const struct dmring_call *c)
{
	if (dmring_member_reassembles(m) || c->flags & DMRING_REQUEST_ONE_WAY)
		return true;
	return (m->reason != DMRING_REASON_DETACHED || !c->load) && is_served(m->ring, c);
}

static void requeue_calls(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_call *c, *next;
	u64 from = dmring_unseen_from(m);

	for (c = m->rpc.party.calls[DMRING_CALL_SERVER].head; c; c = next) {
		next = c->next[DMRING_CALL_SERVER];
		if (!dmring_call_is_unseen(c, from) || !may_move(m, c))
			continue;

		if (dmring_unseen_restore(ring, c))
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

	if (!s->call || s->call->started)
		dmring_stored_free(ring, s);
	else if (s->flags & DMRING_REQUEST_EACH)
		dmring_queue_move(ring, s);
	else
		dmring_queue_again(ring, s);
}

void dmring_reroute_unseen(struct dmring_ring *ring, struct dmring_member *m)
{
	lockdep_assert_held(&ring->lock);
	/* Store the state before loading out_seen. Pairs with the server's barrier; see the top. */
	smp_mb();

	if (m->rpc.incoming)
		requeue_incoming(ring, m);
	requeue_calls(ring, m);
	if (m->rpc.has_unseen_jobs)
		dmring_unseen_end_jobs(m);
}

int dmring_reroute_returned(struct dmring_ring *ring, struct dmring_call *c)
{
	lockdep_assert_held(&ring->lock);
	/* Some host has a copy of each job, but perhaps none of a large call. */
	if (c->started || c->out_at == U64_MAX ||
	    (c->fragmented && !(c->flags & DMRING_REQUEST_ONE_WAY)))
		return -EINVAL;

	if (dmring_unseen_restore(ring, c)) {
		/* Its next server may return it too. */
		if (dmring_call_is_ours(c))
			c->stored->flags |= DMRING_REQUEST_RETURN | DMRING_REQUEST_QUEUE;
		dmring_queue_again(ring, c->stored);
	} else {
		dmring_exchange_return(&ring->rpc->exchange, c);
	}

	dmring_rpc_retry(ring);
	return DMRING_TAKEN;
}

/* Without another server, the call must end with EOWNERDEAD: the request may have run. */
bool dmring_reroute_idempotent(struct dmring_ring *ring, struct dmring_call *c)
{
	struct dmring_member *m = container_of(c->server, struct dmring_member, rpc.party);

	if (c->out_at < dmring_out_head(m) || !is_served(ring, c) ||
	    !dmring_unseen_restore(ring, c))
		return false;

	dmring_queue_again(ring, c->stored);
	return true;
}
