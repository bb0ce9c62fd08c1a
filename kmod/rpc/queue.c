// SPDX-License-Identifier: GPL-2.0-only
/*
 * The lanes in which stored requests wait; see queue.h.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>
#include <linux/slab.h>

#include "jobs.h"

/* Other requests than jobs outlive their sender only while all those cost less than this. */
#define ORPHAN_BYTES	(32U << 20)

static bool serves(const struct dmring_member *m, const char *name)
{
	const struct dmring_offer *offer;

	list_for_each_entry(offer, &m->rpc.offers, member_node)
		if (!memcmp(offer->service->name, name, DMRING_NAME_SIZE))
			return true;
	return false;
}

/* A server's own requests pass it over, so they must not block those of other members. */
static void key_of(const struct dmring_delivery *d, bool stays, bool is_held,
		   struct dmring_lane_key *key)
{
	*key = (struct dmring_lane_key){
		.one_way = d->flags & DMRING_REQUEST_ONE_WAY, .stays = stays, .is_held = is_held,
		.is_large = dmring_is_large(d->payload.len),
		.is_each = d->flags & DMRING_REQUEST_EACH, .is_unlimited = d->is_unlimited,
	};
	memcpy(key->name, d->name, sizeof(key->name));

	if (d->sender && (is_held || serves(d->sender, d->name)))
		key->sender = d->sender->sender;
}

static struct dmring_lane *find_lane(struct dmring_ring *ring, const struct dmring_lane_key *key)
{
	struct dmring_lane *lane;

	hlist_for_each_entry(lane, dmring_queue_bucket(ring, key->name), hash_node)
		if (!memcmp(&lane->key, key, sizeof(*key)))
			return lane;
	return NULL;
}

struct dmring_lane *dmring_queue_lane(struct dmring_ring *ring, const struct dmring_delivery *d,
				      bool stays)
{
	struct dmring_lane_key key;

	lockdep_assert_held(&ring->lock);
	key_of(d, stays, false, &key);
	return find_lane(ring, &key);
}

static struct dmring_lane *new_lane(struct dmring_ring *ring, const struct dmring_lane_key *key)
{
	struct dmring_lane *lane = dmring_alloc_charged(ring->memcg, sizeof(*lane));
	struct dmring_call_queue *q = &ring->rpc->queue;

	if (!lane)
		return NULL;

	*lane = (struct dmring_lane){ .key = *key };
	INIT_LIST_HEAD(&lane->node);
	INIT_LIST_HEAD(&lane->requests);
	hlist_add_head(&lane->hash_node, dmring_queue_bucket(ring, key->name));
	q->users++;

	if (q->check_at == U64_MAX) {
		q->check_at = ktime_get_ns() + DMRING_QUEUE_CHECK_NS;
		dmring_rpc_schedule(ring, q->check_at);
	}
	return lane;
}

void dmring_queue_sort_in(struct dmring_lane *lane, struct list_head *list)
{
	u64 serial = dmring_lane_first(lane)->serial;
	struct list_head *at;

	list_del(&lane->node);
	for (at = list->prev; at != list; at = at->prev)
		if (dmring_lane_first(container_of(at, struct dmring_lane, node))->serial <= serial)
			break;
	list_add(&lane->node, at);
}

/* A new request belongs at the end. One that has come back belongs near the front. */
static struct list_head *place_for(struct dmring_lane *lane, u64 serial)
{
	struct dmring_stored *s;

	if (!lane->count || list_last_entry(&lane->requests, typeof(*s), node)->serial <= serial)
		return &lane->requests;

	s = dmring_lane_first(lane);
	while (s->serial <= serial)
		s = list_next_entry(s, node);
	return &s->node;
}

/* A host may send only its own calls, and only in the name of its own members. */
static bool must_stay(const struct dmring_ring *ring, const struct dmring_stored *s)
{
	return !dmring_call_is_ours(s->call) || (s->ident.node && s->ident.node != ring->cfg.node);
}

/* @s is now the first of its lane. Its claims must begin before the next request arrives. */
static void lead_lane(struct dmring_ring *ring, struct dmring_stored *s, struct dmring_delivery *d)
{
	struct dmring_pick pick;

	d->claims = !s->lane->key.is_held && !s->lane->key.is_each && !s->is_copy;
	dmring_delivery_choose(ring, dmring_services_find(ring, s->name), d, &pick);
	dmring_queue_sort_in(s->lane, &ring->rpc->queue.blocked);
	dmring_rpc_retry_queue(ring);
}

bool dmring_queue_add(struct dmring_ring *ring, struct dmring_stored *s)
{
	struct dmring_lane_key key;
	struct dmring_delivery d;

	lockdep_assert_held(&ring->lock);
	dmring_stored_describe(ring, s, &d);
	key_of(&d, must_stay(ring, s), dmring_stored_is_held(s), &key);
	key.is_copy = s->is_copy;
	s->lane = find_lane(ring, &key) ?: new_lane(ring, &key);
	if (!s->lane)
		return false;

	list_add_tail(&s->node, place_for(s->lane, s->serial));
	s->lane->is_unserved &= !s->is_ordered;
	s->lane->count++;
	s->lane->bytes += dmring_stored_cost(s->len);
	s->since = dmring_rpc_batch_time(ring);
	s->done = 0;
	dmring_exchange_set_waiting(&ring->rpc->exchange, s->call, true);
	if (key.one_way && !(s->flags & DMRING_REQUEST_OPTIONAL))
		dmring_stored_count(s, true);

	if (dmring_lane_first(s->lane) == s)
		lead_lane(ring, s, &d);
	return true;
}

void dmring_queue_again(struct dmring_ring *ring, struct dmring_stored *s)
{
	dmring_stored_unorder(s);
	dmring_queue_move(ring, s);
}

void dmring_queue_move(struct dmring_ring *ring, struct dmring_stored *s)
{
	dmring_queue_remove(ring, s);

	if (s->is_cancelled)
		dmring_exchange_end(&ring->rpc->exchange, s->call, ECANCELED, DMRING_REPLY_RING);
	else if (!dmring_queue_add(ring, s))
		dmring_exchange_return(&ring->rpc->exchange, s->call);
}

static void leave_lane(struct dmring_ring *ring, struct dmring_stored *s)
{
	struct dmring_call_queue *q = &ring->rpc->queue;
	struct dmring_lane *lane = s->lane;
	bool was_first = dmring_lane_first(lane) == s;

	list_del(&s->node);
	lane->count--;
	lane->bytes -= dmring_stored_cost(s->len);
	s->lane = NULL;
	if (!was_first)
		return;

	/* Another pass ends the claims of @s. */
	dmring_rpc_retry_queue(ring);
	if (lane->count) {
		dmring_queue_sort_in(lane, &q->ready);
		return;
	}

	list_del(&lane->node);
	hlist_del(&lane->hash_node);
	kfree(lane);
	q->users--;
}

void dmring_queue_remove(struct dmring_ring *ring, struct dmring_stored *s)
{
	lockdep_assert_held(&ring->lock);
	if (s->lane) {
		dmring_exchange_set_waiting(&ring->rpc->exchange, s->call, false);
		leave_lane(ring, s);
	} else if (s->is_transfer) {
		s->is_transfer = false;
		list_del(&s->node);
		ring->rpc->queue.users--;
	}
}

void dmring_queue_release(struct dmring_ring *ring, struct dmring_stored *s)
{
	/* A server gets the remaining fragments, and a host must be told that none follows. */
	if (s->server || s->is_transfer) {
		s->call->stored = NULL;
		s->call = NULL;
		dmring_stored_unorder(s);
		return;
	}

	if (s->lane)
		leave_lane(ring, s);
	dmring_stored_free(ring, s);
}

/* Nobody waits for the reply to a queued call of a departed member. */
bool dmring_queue_takes_orphan(const struct dmring_ring *ring, u32 flags)
{
	if (flags & DMRING_CALL_JOB)
		return true;
	if ((flags & (DMRING_REQUEST_QUEUE | DMRING_REQUEST_ONE_WAY)) == DMRING_REQUEST_QUEUE)
		return false;
	return ring->rpc->queue.orphan_bytes < ORPHAN_BYTES;
}

static void orphan_all(struct dmring_ring *ring, struct list_head *list)
{
	struct dmring_exchange *x = &ring->rpc->exchange;
	struct dmring_stored *s, *next;

	list_for_each_entry_safe(s, next, list, owner_node) {
		dmring_stored_disown(ring, s);
		if (!s->call || s->server || dmring_queue_takes_orphan(ring, s->flags))
			continue;

		if (s->lane || s->is_transfer)
			dmring_exchange_end(x, s->call, ECANCELED, DMRING_REPLY_RING);
		else
			dmring_stored_free(ring, s);
	}
}

void dmring_queue_drained(struct dmring_ring *ring, struct dmring_member *m)
{
	lockdep_assert_held(&ring->lock);
	orphan_all(ring, &m->rpc.unsent);
	orphan_all(ring, &m->rpc.unpushed);
	orphan_all(ring, &m->rpc.stored);
}

static void free_backlogs(struct dmring_call_queue *q)
{
	struct dmring_backlog *backlog;
	struct hlist_node *next;
	int i;

	for (i = 0; i < ARRAY_SIZE(q->backlogs); i++)
		hlist_for_each_entry_safe(backlog, next, &q->backlogs[i], hash_node)
			kfree(backlog);
}

void dmring_queue_destroy(struct dmring_ring *ring)
{
	struct dmring_lane *lane, *next_lane;
	struct dmring_stored *s, *next;
	struct dmring_call_queue *q;
	struct dmring_call *c;
	u32 at = 0;

	if (!ring->rpc)
		return;

	q = &ring->rpc->queue;
	list_splice_init(&q->sending, &q->stalled);
	list_for_each_entry_safe(s, next, &q->stalled, node)
		dmring_stored_free(ring, s);
	while ((c = dmring_calls_each(&ring->rpc->exchange.calls, &at)))
		if (c->stored)
			dmring_stored_free(ring, c->stored);

	list_splice_init(&q->ready, &q->blocked);
	list_for_each_entry_safe(lane, next_lane, &q->blocked, node)
		kfree(lane);
	free_backlogs(q);
}
