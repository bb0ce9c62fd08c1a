// SPDX-License-Identifier: GPL-2.0-only
/*
 * What one member sends arrives in order, even if its requests wait in a queue. A request is
 * "ordered" unless it has DMRING_REQUEST_QUEUE.
 *
 * While an ordered request waits on this host, the member's later input waits too. The exceptions
 * are replies, requests for the same lane, and requests that have asked not to block.
 *
 * A slow server must not stop that input for long. So a one-way request then ignores the limits
 * that would keep it for whichever server is free.
 *
 * This host cannot know whether a request waits on another host. So it "pushes" the request before
 * a record that could overtake it there. The other host then delivers or rejects it at once.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>

#include "queue.h"

static bool joins_lane(struct dmring_ring *ring, struct dmring_member *m,
		       const struct dmring_delivery *d)
{
	const struct dmring_stored *s = list_last_entry(&m->rpc.unsent, typeof(*s), owner_node);

	if (!d || d->flags & DMRING_REQUEST_EACH)
		return false;
	return s->lane && s->lane == dmring_queue_lane(ring, d, false);
}

/* Fail the waiting requests that must not block the input of @m. With @all, none does any more. */
static void give_up(struct dmring_ring *ring, struct dmring_member *m, bool all)
{
	struct dmring_exchange *x = &ring->rpc->exchange;
	struct dmring_stored *s, *next;

	list_for_each_entry_safe(s, next, &m->rpc.unsent, owner_node) {
		bool fails = s->flags & DMRING_REQUEST_RETURN || (all && !dmring_is_job(s->flags));

		if (s->lane && fails)
			dmring_exchange_end(x, s->call, EAGAIN, DMRING_REPLY_RING);
		else if (all)
			dmring_stored_unorder(s);
	}
}

static void lift_limits(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_stored *s, *next;

	list_for_each_entry_safe(s, next, &m->rpc.unsent, owner_node) {
		if (!s->lane || !s->lane->key.one_way || s->is_unlimited)
			continue;

		s->is_unlimited = true;
		dmring_queue_move(ring, s);
	}
}

/* Returns true if @m now waits. After it has left, it does so for one slow-reader timeout. */
static bool await_unsent(struct dmring_ring *ring, struct dmring_member *m, u64 deadline)
{
	u64 until = m->attached ? U64_MAX : m->left_at + dmring_slow_ns(ring);

	give_up(ring, m, ktime_get_ns() >= until);
	lift_limits(ring, m);
	if (list_empty(&m->rpc.unsent))
		return false;

	dmring_rpc_wait_until(m, min(until, deadline ?: U64_MAX));
	return true;
}

/* On the other host, requests keep their order, except that jobs ignore the limit of calls. */
static bool can_overtake(const struct dmring_member *m, const struct dmring_delivery *d)
{
	if (!d || d->flags & DMRING_REQUEST_EACH)
		return true;
	return d->flags & DMRING_REQUEST_ONE_WAY && m->rpc.has_unpushed_call;
}

static int push_next(struct dmring_ring *ring, struct dmring_member *m, struct dmring_outgoing *o)
{
	struct dmring_stored *s = list_first_entry(&m->rpc.unpushed, typeof(*s), owner_node);

	o->call = s->call;
	o->len = 0;
	o->is_partial = true;
	dmring_exchange_control(&ring->rpc->exchange, s->call, DMRING_SUB_PUSH, &o->p);
	return DMRING_TAKEN_OUT;
}

int dmring_fifo_check(struct dmring_ring *ring, struct dmring_member *m,
		      const struct dmring_delivery *d, struct dmring_outgoing *o)
{
	lockdep_assert_held(&ring->lock);
	if (!list_empty(&m->rpc.unsent)) {
		if (joins_lane(ring, m, d))
			return DMRING_TAKEN;
		if (await_unsent(ring, m, d ? d->deadline : 0))
			return DMRING_TAKEN_LATER;
	}

	if (!can_overtake(m, d))
		return DMRING_TAKEN;

	dmring_sent_save_ordered(m);
	if (!list_empty(&m->rpc.unpushed))
		return push_next(ring, m, o);

	m->rpc.has_ordered = false;
	m->rpc.has_unpushed_call = false;
	return DMRING_TAKEN;
}
