// SPDX-License-Identifier: GPL-2.0-only
/*
 * The requests that a server has not seen yet.
 *
 * If the server leaves, they go to another one; see reroute.c. A request without a copy is then
 * read back from the output space, which the server cannot write.
 *
 * Not every server says when it has finished a job. Such a job ends when the server has seen it.
 *
 * Locking: ring->lock.
 */
#include "queue.h"

/*
 * Jobs that end when they are seen
 */

/* Returns the first such job that @m has not seen, or NULL. */
static struct dmring_call *end_seen(struct dmring_member *m)
{
	u64 from = dmring_unseen_from(m);
	struct dmring_call *c, *next;

	for (c = m->rpc.party.calls[DMRING_CALL_SERVER].head; c; c = next) {
		next = c->next[DMRING_CALL_SERVER];
		m->ring->pump.cost += DMRING_SCAN_COST;
		if (!c->ends_when_seen || c->out_at == U64_MAX)
			continue;
		if (c->out_at >= from)
			break;

		dmring_call_judge(c, 0, 0, 0);
		dmring_exchange_end(&m->ring->rpc->exchange, c, 0, 0);
	}
	return c;
}

/* The pump's next turn of @m asks, and closes the race with a member that is just reading. */
void dmring_unseen_watch(struct dmring_member *m)
{
	if (m->rpc.has_unseen_jobs)
		return;

	m->rpc.has_unseen_jobs = true;
	dmring_idset_set(&m->ring->active, m->id);
	if (!m->ring->pump.is_running)
		dmring_ring_kick(m->ring, DMRING_WORK_PUMP);
}

/* A member that copies its requests rings for seen_kick, and any other one for out_kick. */
void dmring_unseen_end_jobs(struct dmring_member *m)
{
	const struct dmring_call *c = end_seen(m);

	m->rpc.has_unseen_jobs = c;
	if (!m->attached)
		return;

	WRITE_ONCE(m->slot.kern->seen_kick, !!c);
	if (!c)
		return;

	/* Its barrier precedes the load of out_seen. Pairs with the server's; see reroute.c. */
	dmring_out_request_kick(m);
	if (c->out_at < dmring_unseen_from(m))
		dmring_idset_set(&m->ring->active, m->id);
}

bool dmring_unseen_stays_unstarted(const struct dmring_call *c)
{
	const struct dmring_member *m = container_of(c->server, struct dmring_member, rpc.party);

	if (!m->attached || !dmring_member_serves(m, DMRING_SERVING_SKIPS_LATE))
		return false;

	/* Read the clock before out_seen. Pairs with the server's barrier; see reroute.c. */
	smp_mb();
	return dmring_call_is_unseen(c, dmring_unseen_from(m));
}

/*
 * Copies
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
	struct dmring_request head;
	struct dmring_ident ident;
	struct dmring_rec rec;

	if (c->fragmented || offer->member->out.tail - c->out_at > slot->out_size)
		return NULL;

	dmring_source_take(&d.payload.body, &rec, sizeof(rec));
	if (rec.flags & DMRING_REC_IDENT) {
		dmring_source_take(&d.payload.body, &ident, sizeof(ident));
		d.payload.ident = &ident;
	}

	dmring_source_take(&d.payload.body, &head, sizeof(head));
	d.flags |= head.flags & DMRING_CALL_HEADERS_MASK;
	d.payload.len = rec.len - sizeof(head);
	return dmring_stored_new(ring, dmring_call_client(c), &d, NULL);
}

bool dmring_unseen_restore(struct dmring_ring *ring, struct dmring_call *c)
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

/* Only the offer knows which service its calls are for, so they are copied now. */
void dmring_unseen_withdrawn(struct dmring_ring *ring, struct dmring_offer *offer)
{
	struct dmring_call *c = offer->member->rpc.party.calls[DMRING_CALL_SERVER].head;
	u64 from = dmring_unseen_from(offer->member);

	for (; c; c = c->next[DMRING_CALL_SERVER])
		if (c->load == &offer->load && dmring_call_is_unseen(c, from))
			dmring_unseen_restore(ring, c);
}
