// SPDX-License-Identifier: GPL-2.0-only
/*
 * The memory of stored requests. A member pays for its own requests, and the ring for those from
 * other hosts. A request that outlives its sender stays in the account of the sender's user.
 *
 * Locking: ring->lock.
 */
#include <linux/slab.h>

#include "queue.h"

#define MEMBER_BYTES	(32U << 20)
#define RING_MIN_BYTES	(8U << 20)
#define USER_PERCENT	50		/* of a user's queues; the rest is left for replies */
#define SPARE_PERCENT	5
#define HEAD_COST	512U		/* a request without payload, with its call entry */
#define INLINE_MAX	3072U		/* a longer payload is in pieces */

u32 dmring_stored_cost(u32 len)
{
	return HEAD_COST + dmring_pieces_size(len);
}

/* The cgroup of the ring's creator pays, and is sized for the log. */
u64 dmring_stored_ring_limit(const struct dmring_ring *ring)
{
	return max_t(u64, ring->log.size, RING_MIN_BYTES);
}

bool dmring_stored_has_room(const struct dmring_member *m)
{
	return m->rpc.stored_bytes < MEMBER_BYTES &&
	       dmring_queues_below(m->account, USER_PERCENT - SPARE_PERCENT);
}

/* Returns the account that pays, or NULL. MEMBER_BYTES does not limit requests without payload. */
static struct dmring_account *charge(struct dmring_ring *ring, struct dmring_member *owner, u32 len)
{
	struct dmring_account *account = owner ? owner->account : ring->account;

	if (owner && len && owner->rpc.stored_bytes >= MEMBER_BYTES)
		return NULL;
	if (!owner && ring->rpc->queue.ring_bytes >= dmring_stored_ring_limit(ring))
		return NULL;

	if (!dmring_charge_queued(account, dmring_stored_cost(len), USER_PERCENT))
		return NULL;
	return account;
}

static struct mem_cgroup *payer_of(const struct dmring_ring *ring, const struct dmring_member *m)
{
	return m ? m->proc.memcg : ring->memcg;
}

struct dmring_stored *dmring_stored_alloc(struct dmring_ring *ring, struct dmring_member *owner,
					  u32 len)
{
	u32 table = len > INLINE_MAX ? DIV_ROUND_UP(len, DMRING_PIECE) * sizeof(u8 *) : 0;
	struct dmring_account *account;
	struct dmring_stored *s;

	lockdep_assert_held(&ring->lock);
	account = charge(ring, owner, len);
	if (!account)
		return NULL;

	s = dmring_alloc_charged(payer_of(ring, owner), sizeof(*s) + (table ?: len));
	if (!s) {
		dmring_uncharge_queued(account, dmring_stored_cost(len));
		return NULL;
	}

	*s = (struct dmring_stored){ .owner = owner, .account = account, .len = len, .end = len };
	s->sum = owner ? &owner->rpc.stored_bytes : &ring->rpc->queue.ring_bytes;
	*s->sum += dmring_stored_cost(len);
	if (table)
		memset(s->data, 0, table);
	if (owner)
		list_add_tail(&s->owner_node, &owner->rpc.stored);
	return s;
}

bool dmring_stored_append(struct dmring_ring *ring, struct dmring_stored *s,
			  const struct dmring_payload *more)
{
	struct dmring_source from = more->body;
	u32 at = s->done, n = more->len;

	if (n > s->len - at)
		return false;

	s->done += n;
	ring->pump.cost += n;
	if (s->len > INLINE_MAX)
		return dmring_pieces_write(s->data, s->len, at, from, n, payer_of(ring, s->owner));

	dmring_source_take(&from, (u8 *)s->data + at, n);
	return true;
}

void dmring_stored_set_header(struct dmring_ring *ring, struct dmring_stored *s,
			      const struct dmring_delivery *d)
{
	s->serial = ++ring->rpc->queue.serial;
	s->deadline = d->deadline;
	s->flags = d->flags;
	memcpy(s->name, d->name, sizeof(s->name));
	if (d->payload.ident)
		s->ident = *d->payload.ident;
}

struct dmring_stored *dmring_stored_new(struct dmring_ring *ring, struct dmring_member *owner,
					const struct dmring_delivery *d, struct dmring_big *big)
{
	struct dmring_stored *s = dmring_stored_alloc(ring, owner, d->payload.len);

	if (!s)
		return NULL;

	dmring_stored_set_header(ring, s, d);
	s->big = big;
	if (big || dmring_stored_append(ring, s, &d->payload))
		return s;

	dmring_stored_free(ring, s);
	return NULL;
}

static struct dmring_source body_of(const struct dmring_stored *s)
{
	if (s->big)
		return (struct dmring_source){ s->big->data, s->big->len - s->len, U64_MAX };
	return (struct dmring_source){ (const u8 *)s->data, 0, s->len > INLINE_MAX ? 0 : U64_MAX };
}

void dmring_stored_describe(struct dmring_ring *ring, const struct dmring_stored *s,
			    struct dmring_delivery *d)
{
	*d = (struct dmring_delivery){
		.name = s->name, .sender = s->owner,
		.flags = s->flags & (DMRING_REQUEST_FLAGS | DMRING_REQUEST_LOCAL |
				     DMRING_CALL_HEADERS_MASK),
		.deadline = s->deadline, .is_moved = s->call && s->call->moves,
		.is_queued = s->flags & DMRING_REQUEST_QUEUE,
		.is_unlimited = s->is_unlimited && s->is_ordered,
		.precedes_calls = dmring_is_job(s->flags) && s->call &&
				  !dmring_call_is_ours(s->call) &&
				  !dmring_call_peer_says(s->call, DMRING_NO_QUEUES),
		.payload = { dmring_ring_ident(ring, &s->ident), body_of(s), s->len },
	};
}

void dmring_stored_unorder(struct dmring_stored *s)
{
	if (!s->is_ordered)
		return;

	s->is_ordered = false;
	list_move_tail(&s->owner_node, &s->owner->rpc.stored);
	dmring_rpc_wake(s->owner);
}

void dmring_stored_order(struct dmring_stored *s)
{
	if (s->flags & DMRING_REQUEST_QUEUE)
		return;

	s->is_ordered = true;
	s->owner->rpc.has_ordered = true;
	list_move_tail(&s->owner_node, &s->owner->rpc.unsent);
}

void dmring_stored_sent(struct dmring_stored *s)
{
	bool one_way = s->flags & DMRING_REQUEST_ONE_WAY;

	if (!s->is_ordered)
		return;

	/* Fragments cannot be pushed. A copy for each server ends with its delivery: await that. */
	if (dmring_is_large(s->end)) {
		if (!s->is_copy)
			dmring_stored_unorder(s);
		return;
	}

	list_move_tail(&s->owner_node, &s->owner->rpc.unpushed);
	s->owner->rpc.has_unpushed_call |= !one_way;
	dmring_rpc_wake(s->owner);
}

void dmring_stored_count(struct dmring_stored *s, bool is_queued)
{
	struct dmring_kernel_page *page;

	if (s->is_counted == is_queued || !s->owner)
		return;

	s->is_counted = is_queued;
	if (!s->owner->attached)
		return;

	page = s->owner->slot.kern;
	WRITE_ONCE(page->one_way_queued, page->one_way_queued + (is_queued ? 1 : -1));
}

static void drop_owner(struct dmring_stored *s)
{
	*s->sum -= dmring_stored_cost(s->len);
	if (!s->owner)
		return;

	dmring_stored_count(s, false);
	list_del(&s->owner_node);
	if (s->is_ordered)
		dmring_rpc_wake(s->owner);
	s->is_ordered = false;
	s->owner = NULL;
}

void dmring_stored_free(struct dmring_ring *ring, struct dmring_stored *s)
{
	drop_owner(s);
	if (s->call)
		s->call->stored = NULL;

	/* The next batch of the pump frees the buffer, because vfree() may sleep. */
	if (s->big && s->big->is_stored) {
		s->big->next = ring->pump.spent;
		ring->pump.spent = s->big;
		if (!ring->pump.is_running)
			dmring_ring_kick(ring, DMRING_WORK_PUMP);
	}

	if (!s->big && s->len > INLINE_MAX)
		dmring_pieces_free(s->data, s->len);
	dmring_uncharge_queued(s->account, dmring_stored_cost(s->len));
	kfree(s);
}

void dmring_stored_disown(struct dmring_ring *ring, struct dmring_stored *s)
{
	struct dmring_call_queue *q = &ring->rpc->queue;

	drop_owner(s);
	s->sum = s->flags & DMRING_CALL_JOB ? &q->job_bytes : &q->orphan_bytes;
	*s->sum += dmring_stored_cost(s->len);
}

void dmring_stored_disown_all(struct dmring_member *m)
{
	struct dmring_stored *s, *next;

	lockdep_assert_held(&m->ring->lock);
	list_splice_init(&m->rpc.unsent, &m->rpc.stored);
	list_splice_init(&m->rpc.unpushed, &m->rpc.stored);
	list_for_each_entry_safe(s, next, &m->rpc.stored, owner_node)
		dmring_stored_disown(m->ring, s);
}
