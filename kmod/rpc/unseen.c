// SPDX-License-Identifier: GPL-2.0-only
/*
 * Copies of the requests that a server has not seen yet, for reroute.c.
 *
 * A call's request is read back from the output space, which the server cannot write. No entry
 * records the position of a one-way request, so a connection pays for a copy until it has seen it.
 *
 * Nothing tells the kernel when a one-way request is finished. So a server's limit applies to those
 * that it has not seen, and the other requests stay in the queue for whichever server is free.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>

#include "queue.h"

#define COPIES_BYTES	(4U << 20)	/* a server whose copies cost more gets no further one */

/*
 * One-way requests
 */

void dmring_unseen_prune(struct dmring_member *m)
{
	struct dmring_stored *s, *next;
	u64 from = dmring_unseen_from(m);

	list_for_each_entry_safe(s, next, &m->rpc.unseen, owner_node) {
		if (s->out_at >= from)
			break;

		m->rpc.unseen_count--;
		m->rpc.unseen_bytes -= dmring_stored_cost(s->len);
		if (m->rpc.seen.capacity)
			dmring_call_window_replied(&m->rpc.seen, ktime_get_ns());
		dmring_stored_free(m->ring, s);
	}
}

static bool is_at_limit(struct dmring_member *m)
{
	dmring_unseen_prune(m);
	return m->rpc.unseen_bytes >= COPIES_BYTES ||
	       dmring_call_window_is_full(&m->rpc.seen, m->rpc.unseen_count, ktime_get_ns());
}

bool dmring_unseen_is_at_limit(struct dmring_member *m)
{
	m->rpc.seen.capacity = READ_ONCE(m->slot.user->one_way_limit);
	if (!m->rpc.seen.capacity || !is_at_limit(m))
		return false;

	WRITE_ONCE(m->slot.kern->seen_kick, 1);
	/* Before out_seen is loaded again. Pairs with the server's barrier; see reroute.c. */
	smp_mb();
	return is_at_limit(m);
}

void dmring_unseen_turn(struct dmring_ring *ring, struct dmring_member *m)
{
	u32 before = m->rpc.unseen_count;

	dmring_unseen_prune(m);
	if (m->slot.kern->seen_kick && m->rpc.unseen_count < before) {
		WRITE_ONCE(m->slot.kern->seen_kick, 0);
		dmring_rpc_retry(ring);
	}
}

bool dmring_unseen_has_any(const struct dmring_member *m)
{
	const struct dmring_stored *s;

	return !list_empty(&m->rpc.unseen) &&
	       list_last_entry(&m->rpc.unseen, typeof(*s), owner_node)->out_at >=
	       dmring_unseen_from(m);
}

bool dmring_unseen_are_copied(const struct dmring_member *m)
{
	return m->rpc.uncopied_end <= dmring_unseen_from(m);
}

static bool wants_copy(struct dmring_member *m)
{
	if (!dmring_member_reassembles(m))
		return false;

	dmring_unseen_prune(m);
	return dmring_unseen_from(m) != U64_MAX && m->rpc.unseen_bytes < COPIES_BYTES;
}

static void add_copy(struct dmring_member *m, struct dmring_stored *s, u64 out_at)
{
	s->out_at = out_at;
	list_move_tail(&s->owner_node, &m->rpc.unseen);
	m->rpc.unseen_count++;
	m->rpc.unseen_bytes += dmring_stored_cost(s->len);
}

void dmring_unseen_copy(struct dmring_member *m, const struct dmring_delivery *d, u64 out_at)
{
	struct dmring_stored *s = wants_copy(m) ? dmring_stored_new(m->ring, m, d, NULL) : NULL;

	if (s)
		add_copy(m, s, out_at);
	else
		m->rpc.uncopied_end = out_at + 1;
}

void dmring_unseen_keep(struct dmring_member *m, struct dmring_stored *s, u64 out_at)
{
	if (wants_copy(m) && dmring_stored_give(m->ring, s, m)) {
		add_copy(m, s, out_at);
		return;
	}

	m->rpc.uncopied_end = out_at + 1;
	dmring_stored_free(m->ring, s);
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
