// SPDX-License-Identifier: GPL-2.0-only
/*
 * Passes over the queue, which move waiting requests to servers and to other hosts; see queue.h.
 *
 * Sending can deliver other unicasts and evict members, which changes the queue. So a pass consists
 * of steps that keep no pointers. A step marks its lane or transfer as blocked before it tries it.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>

#include "queue.h"

/* One check returns requests of at most this cost from a lane, since they must be sent again. */
#define RETURN_BYTES	(2U << 20)

static void fail(struct dmring_ring *ring, struct dmring_stored *s, u32 error)
{
	struct dmring_exchange *x = &ring->rpc->exchange;

	if (error == ESRCH && !dmring_call_is_ours(s->call))
		error = dmring_exchange_unserved(x, s->call, s->name);
	dmring_exchange_end(x, s->call, error, DMRING_REPLY_RING);
}

static void deliver(struct dmring_ring *ring, struct dmring_stored *s, struct dmring_offer *offer,
		    const struct dmring_delivery *d)
{
	if (s->lane->key.stays)
		s->lane->served_at = dmring_rpc_batch_time(ring);
	dmring_queue_remove(ring, s);

	if (dmring_delivery_has_fragments(offer, d)) {
		dmring_delivery_begin(ring, offer, s);
		return;
	}

	dmring_delivery_put(ring, offer, d, s->call);
	if (s->flags & DMRING_CALL_JOB)
		dmring_stored_unorder(s);
	else
		dmring_stored_free(ring, s);
	dmring_rpc_retry(ring);
}

/*
 * To other hosts
 */

/* Fill @o with the next bytes of @s. dmring_dispatch_sending() completes the header. */
static void next_unicast(struct dmring_ring *ring, struct dmring_stored *s, u32 node,
			 struct dmring_outgoing *o)
{
	struct dmring_delivery d;

	if (s->lane)
		s->end = s->len;

	dmring_stored_describe(ring, s, &d);
	o->stored = s;
	o->body = d.payload.body;
	o->body.off += s->done;
	o->len = s->end - s->done;
	if (dmring_is_large(s->end))
		o->len = min(o->len, dmring_fragment_for_host(ring));

	o->p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_REQUEST, .flags = d.flags & DMRING_REQUEST_FLAGS,
		.dest = node, .from = ring->cfg.node,
		.headers = dmring_is_large(s->end) ? 0 : DMRING_CALL_HEADERS_LEN(s->flags),
	};
	memcpy(o->p.name, s->name, sizeof(o->p.name));
}

static void begin_transfer(struct dmring_ring *ring, struct dmring_stored *s,
			   struct dmring_outgoing *o, u64 now)
{
	dmring_queue_remove(ring, s);
	s->call->is_copied = !s->is_copy;
	dmring_call_describe(s->call, s->end, s->flags & DMRING_REQUEST_QUEUE);
	dmring_exchange_send(&ring->rpc->exchange, s->call, &o->p, now);

	s->no = s->call->no;
	s->is_transfer = true;
	list_add(&s->node, &ring->rpc->queue.sending);
	ring->rpc->queue.users++;
}

static void drop_transfer(struct dmring_ring *ring, struct dmring_stored *s)
{
	dmring_queue_remove(ring, s);
	dmring_stored_free(ring, s);
}

void dmring_dispatch_sending(struct dmring_ring *ring, struct dmring_outgoing *o)
{
	struct dmring_stored *s = o->stored;
	u64 now = ktime_get_ns();

	lockdep_assert_held(&ring->lock);
	if (!s->call) {
		drop_transfer(ring, s);
		return;
	}

	if (s->lane)
		begin_transfer(ring, s, o, now);
	s->done += o->len;

	if (s->done < s->end) {
		dmring_exchange_control(&ring->rpc->exchange, s->call, DMRING_SUB_DATA, &o->p);
		o->p.name[DMRING_EACH_AT] = s->is_copy;
		o->p.headers = DMRING_CALL_HEADERS_LEN(s->flags);
		list_move(&s->node, &ring->rpc->queue.sending);
		return;
	}

	dmring_call_stamp(s->call, &o->p, now);
	dmring_queue_remove(ring, s);
	if (s->is_ordered)
		dmring_sent_save_ordered(s->owner);
	dmring_stored_sent(s);
}

/* A call that has ended keeps its entry until the other host has ended it too, or is lost. */
static bool try_transfer(struct dmring_ring *ring, struct dmring_stored *s,
			 struct dmring_outgoing *o)
{
	struct dmring_exchange *x = &ring->rpc->exchange;
	struct dmring_call *c = dmring_calls_find(&x->calls, s->no);

	if (!c || !c->node) {
		drop_transfer(ring, s);
		return false;
	}

	list_move_tail(&s->node, &ring->rpc->queue.stalled);
	next_unicast(ring, s, c->node, o);
	if (!s->call) {
		dmring_exchange_control(x, c, DMRING_SUB_CANCEL, &o->p);
		o->len = 0;
	}
	return !x->view_due;
}

/*
 * Passes
 */

static bool fits_unicasts(const struct dmring_ring *ring, u32 len)
{
	return (dmring_is_large(len) ? 1 : len) <= dmring_unicast_max(ring);
}

/* The job @s waits for the next server on its sender's host, where it must block nothing. */
static void await_server(struct dmring_ring *ring, struct dmring_stored *s)
{
	struct dmring_lane *lane = s->lane;

	if (!dmring_call_is_ours(s->call)) {
		dmring_exchange_return(&ring->rpc->exchange, s->call);
		return;
	}
	if (lane->is_unserved)
		return;

	lane->is_unserved = true;
	ring->pump.cost += lane->count * DMRING_SCAN_COST;
	list_for_each_entry(s, &lane->requests, node)
		dmring_stored_unorder(s);
}

static void choose(struct dmring_ring *ring, struct dmring_stored *s, struct dmring_delivery *d,
		   struct dmring_pick *pick)
{
	struct dmring_lane *lane = s->lane;

	d->in_pass = true;
	d->claims = true;
	dmring_delivery_choose(ring, dmring_services_find(ring, s->name), d, pick);
	if (pick->rank && !lane->key.stays)
		dmring_delivery_choose_host(ring, d, pick);
	if (!pick->node && pick->err == ESRCH)
		dmring_delivery_choose_self(ring, d, pick);

	lane->is_limited |= pick->is_limited;
}

static bool route_copy(struct dmring_ring *ring, struct dmring_stored *s, struct dmring_outgoing *o)
{
	u32 node = dmring_each_destination(ring, s);

	if (node)
		next_unicast(ring, s, node, o);
	return node;
}

static bool outlasts_servers(const struct dmring_stored *s)
{
	return dmring_is_job(s->flags) && !(s->flags & DMRING_REQUEST_OPTIONAL);
}

static bool route(struct dmring_ring *ring, struct dmring_stored *s, struct dmring_outgoing *o)
{
	struct dmring_delivery d;
	struct dmring_pick pick;

	dmring_stored_describe(ring, s, &d);
	choose(ring, s, &d, &pick);

	if (pick.node && fits_unicasts(ring, s->len)) {
		next_unicast(ring, s, pick.node, o);
		return true;
	}

	if (pick.offer)
		deliver(ring, s, pick.offer, &d);
	else if (pick.node && pick.err != EAGAIN)
		fail(ring, s, EMSGSIZE);
	else if (pick.err == ESRCH && outlasts_servers(s))
		await_server(ring, s);
	else if (pick.err == ESRCH || pick.err == EMSGSIZE)
		fail(ring, s, pick.err);
	return false;
}

/* The job of a queue group must not overtake its message, nor its publisher's earlier ones. */
static bool precedes_message(struct dmring_ring *ring, struct dmring_stored *s)
{
	if (!s->follows || dmring_core_delivered(&ring->core, s->follows - 1))
		return false;

	ring->rpc->queue.awaits_message = true;
	return true;
}

/* A host of release 1.4 drops a job that has been returned too often. */
static bool is_returnable_job(const struct dmring_stored *s)
{
	return dmring_is_job(s->flags) && dmring_call_peer_says(s->call, DMRING_NO_MOVABLE);
}

static bool try_lane(struct dmring_ring *ring, struct dmring_lane *lane, struct dmring_outgoing *o)
{
	struct dmring_stored *s = dmring_lane_first(lane);

	dmring_queue_sort_in(lane, &ring->rpc->queue.blocked);
	if (precedes_message(ring, s))
		return false;

	if (s->deadline && ktime_get_ns() >= s->deadline)
		fail(ring, s, ETIMEDOUT);
	else if (unlikely(ring->drains_jobs) && is_returnable_job(s))
		dmring_exchange_return(&ring->rpc->exchange, s->call);
	else if (lane->key.is_each)
		dmring_each_step(ring, s);
	else if (s->is_copy)
		return route_copy(ring, s, o);
	else if (!dmring_stored_is_held(s))
		return route(ring, s, o);
	else if (!lane->key.is_held)
		dmring_queue_again(ring, s);
	return false;
}

static void next_pass(struct dmring_call_queue *q)
{
	q->done = q->pass;
	q->has_work = q->is_due;
	if (!q->is_due)
		return;

	q->is_due = false;
	q->pass++;
	list_splice_init(&q->blocked, &q->ready);
	list_splice_init(&q->stalled, &q->sending);
}

bool dmring_dispatch_step(struct dmring_ring *ring, struct dmring_outgoing *o)
{
	struct dmring_call_queue *q = &ring->rpc->queue;
	struct dmring_stored *s = list_first_entry_or_null(&q->sending, typeof(*s), node);
	struct dmring_lane *lane = list_first_entry_or_null(&q->ready, typeof(*lane), node);

	lockdep_assert_held(&ring->lock);
	if (s)
		return try_transfer(ring, s, o);
	if (lane)
		return try_lane(ring, lane, o);

	next_pass(q);
	return false;
}

void dmring_dispatch_turn(struct dmring_ring *ring, struct dmring_member *m)
{
	struct dmring_stored *s;

	dmring_limits_turn(ring, m);
	if (m->rpc.has_unseen_jobs)
		dmring_unseen_end_jobs(m);

	s = m->rpc.incoming ? dmring_delivery_continue(ring, m) : NULL;
	if (s)
		dmring_queue_move(ring, s);
}

/*
 * Requests from other hosts
 */

void dmring_dispatch_push(struct dmring_ring *ring, struct dmring_stored *s)
{
	struct dmring_delivery d;
	struct dmring_pick pick;

	/* No sender pushes a large request, and this one must not end with its first server. */
	if (s->flags & DMRING_REQUEST_EACH)
		return;

	dmring_stored_describe(ring, s, &d);
	d.is_pushed = true;
	dmring_delivery_choose(ring, dmring_services_find(ring, s->name), &d, &pick);

	if (pick.offer)
		deliver(ring, s, pick.offer, &d);
	else
		fail(ring, s, pick.err);
}

/* A busy host is never idle, but it is better than servers that may hang. */
static bool is_better_elsewhere(struct dmring_exchange *x, const struct dmring_lane *lane, u64 now)
{
	const struct dmring_stored *s = dmring_lane_first(lane);

	if (lane->served_at + DMRING_QUEUE_CHECK_NS <= now)
		return dmring_offers_first(&x->offers, s->name);
	return dmring_exchange_idle_elsewhere(x, s->name, s->len);
}

/* Return the requests that have waited here for long, if another host may start them sooner. */
static void share_lane(struct dmring_ring *ring, struct dmring_lane *lane, u64 now)
{
	struct dmring_exchange *x = &ring->rpc->exchange;
	struct dmring_stored *s = dmring_lane_first(lane), *next;
	u32 left = lane->count, bytes = 0;

	if (!lane->key.stays || !is_better_elsewhere(x, lane, now))
		return;

	/* The last request takes the lane with it. */
	for (; left-- && bytes < RETURN_BYTES; s = next) {
		if (s->since + DMRING_QUEUE_CHECK_NS > now)
			return;

		next = list_next_entry(s, node);
		if (!dmring_call_peer_says(s->call, DMRING_NO_MOVABLE))
			continue;

		bytes += dmring_stored_cost(s->len);
		dmring_exchange_return(x, s->call);
	}
}

u64 dmring_dispatch_check(struct dmring_ring *ring, u64 now)
{
	struct dmring_call_queue *q = &ring->rpc->queue;
	struct dmring_lane *lane, *next;

	lockdep_assert_held(&ring->lock);
	if (now < q->check_at)
		return q->check_at;

	list_for_each_entry_safe(lane, next, &q->blocked, node)
		share_lane(ring, lane, now);

	/* No event marks the time at which a server or host is no longer avoided. */
	dmring_rpc_retry_queue(ring);
	q->check_at = q->users ? now + DMRING_QUEUE_CHECK_NS : U64_MAX;
	return q->check_at;
}
