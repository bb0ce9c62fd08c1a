// SPDX-License-Identifier: GPL-2.0-only
/*
 * The copy of a call that has gone to another host, which may return it. A job has one anyway.
 *
 * The queue of a direct link still has the request after it is acknowledged, and most calls end
 * before that is overwritten. So such a request is stored only when the need arises.
 *
 * Locking: ring->lock.
 */
#include "queue.h"

void dmring_sent_store(struct dmring_ring *ring, struct dmring_member *owner, struct dmring_call *c,
		       struct dmring_delivery *d, u32 mode)
{
	struct dmring_stored *s = dmring_stored_new(ring, owner, d, NULL);

	/* Without its payload, the request can still be pushed or cancelled. */
	c->is_copied = !!s;
	d->payload.len = 0;
	d->flags &= ~DMRING_CALL_HEADERS_MASK;
	s = s ?: dmring_stored_new(ring, owner, d, NULL);
	if (!s)
		return;

	/* No request was waiting when this one was sent. */
	s->serial = 0;
	s->flags |= mode;
	dmring_stored_attach(s, c);
	if (owner) {
		dmring_stored_order(s);
		dmring_stored_sent(s);
	}
}

static u64 position_of(const struct dmring_channel *ch, const struct dmring_call *c)
{
	return ch->tail.at - (u32)(ch->tail.at - c->sent_at);
}

void dmring_sent_save(struct dmring_ring *ring, struct dmring_call *c)
{
	const struct dmring_channel *ch = &dmring_mesh_peer(ring->mesh, c->node)->ch;
	u32 mode = c->no & DMRING_NO_QUEUES ? DMRING_REQUEST_QUEUE : 0;
	struct dmring_channel_frame f;
	struct dmring_delivery d = { .name = f.p.name, .flags = c->flags, .deadline = c->deadline };

	lockdep_assert_held(&ring->lock);
	dmring_exchange_leave_channel(&ring->rpc->exchange, c);
	if (!c->client && !dmring_queue_takes_orphan(ring, c->flags | mode))
		return;

	dmring_channel_peek(ch, c->sent_at, ring->core.cfg.identify, &f);
	d.payload.ident = dmring_ring_ident(ring, &f.ident);
	d.payload.body = (struct dmring_source){ ch->queue, c->sent_at + f.head, ch->size - 1 };
	d.payload.len = f.p.len;
	d.flags |= DMRING_CALL_HEADERS_FLAGS(f.p.headers);
	dmring_sent_store(ring, dmring_call_client(c), c, &d, mode);
}

void dmring_sent_save_before(struct dmring_ring *ring, struct dmring_mesh_peer *peer, u64 end)
{
	struct dmring_host_usage *use = dmring_exchange_use(&ring->rpc->exchange, peer->node);
	struct dmring_call *c = NULL;

	while (use && (c = use->in_channel.head) && position_of(&peer->ch, c) < end)
		dmring_sent_save(ring, c);
	peer->needed_from = c ? position_of(&peer->ch, c) : peer->ch.tail.at;
}

/* The oldest of the calls that have begun since the last search, or NULL */
static struct dmring_call *first_unvisited(const struct dmring_call_list *calls)
{
	struct dmring_call *c = calls->head, *first = NULL;

	while (c && !c->prev[DMRING_CALL_CLIENT]->is_visited) {
		c = c->prev[DMRING_CALL_CLIENT];
		c->is_visited = true;
		first = c;
	}
	return first;
}

void dmring_sent_save_ordered(struct dmring_member *m)
{
	struct dmring_call *c = first_unvisited(&m->rpc.party.calls[DMRING_CALL_CLIENT]);

	for (; c; c = c->next[DMRING_CALL_CLIENT])
		if (c->in_channel && !(c->no & DMRING_NO_QUEUES))
			dmring_sent_save(m->ring, c);
}
