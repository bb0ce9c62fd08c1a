// SPDX-License-Identifier: GPL-2.0-only
/*
 * A ring's state for requests, services and statuses, and the wait lists of blocked members.
 *
 * Locking: ring->lock; ring->rpc is set once under it.
 */
#include <linux/ktime.h>
#include <linux/mm.h>
#include <linux/random.h>
#include <linux/slab.h>

#include "ring/direct.h"
#include "rpc.h"

/* A retry wakes this many table waiters, as what was freed may not suit the first one. */
#define WAKE_BATCH	4
/* In case a wake-up was missed, all waiters also retry together at this interval (134 ms). */
#define RETRY_INTERVAL	BIT_ULL(27)
#define STARVED_NS	(4 * NSEC_PER_MSEC)
#define LIMIT_DELAY_NS	(5 * NSEC_PER_MSEC)
#define TRIM_NS		NSEC_PER_SEC
#define TRIM_BUDGET	2048		/* chunks freed without releasing the lock */

static void init_queue(struct dmring_call_queue *q)
{
	INIT_LIST_HEAD(&q->ready);
	INIT_LIST_HEAD(&q->blocked);
	INIT_LIST_HEAD(&q->sending);
	INIT_LIST_HEAD(&q->stalled);
	q->pass = 1;
	q->done = 1;
	q->check_at = U64_MAX;
}

static void init_stats(struct dmring_stats_table *t)
{
	INIT_LIST_HEAD(&t->all);
	INIT_LIST_HEAD(&t->class[false].entries);
	INIT_LIST_HEAD(&t->class[true].entries);
	list_add(&t->other.node, &t->all);
	get_random_bytes(&t->key, sizeof(t->key));
	t->taking = &t->other.counts;
	t->taking_at = DMRING_STATS_NO_TIME;
}

static size_t stats_bytes(const struct dmring_stats_table *t)
{
	return (t->class[false].count + t->class[true].count) * sizeof(struct dmring_call_stats);
}

static void free_stats(struct dmring_ring *ring)
{
	struct dmring_stats_table *t = &ring->rpc->stats;
	struct dmring_call_stats *s, *next;

	list_del(&t->other.node);
	list_for_each_entry_safe(s, next, &t->all, node)
		kfree(s);
	dmring_uncharge(ring->account, stats_bytes(t));
}

static void init(struct dmring_rpc *rpc)
{
	INIT_LIST_HEAD(&rpc->services);
	INIT_LIST_HEAD(&rpc->dirty_services);
	INIT_LIST_HEAD(&rpc->waiting);
	INIT_LIST_HEAD(&rpc->table_waiters);
	INIT_LIST_HEAD(&rpc->timed);
	INIT_LIST_HEAD(&rpc->replying);
	INIT_LIST_HEAD(&rpc->dirty);
	init_queue(&rpc->queue);
	init_stats(&rpc->stats);
	rpc->statuses = RB_ROOT;
	rpc->waiting_until = U64_MAX;
	rpc->buffered_until = U64_MAX;
	rpc->busy_at = U64_MAX;
	rpc->check_at = U64_MAX;
	rpc->starved_until = U64_MAX;
	rpc->trim_at = U64_MAX;
}

void dmring_rpc_init_member(struct dmring_member *m)
{
	INIT_LIST_HEAD(&m->rpc.offers);
	INIT_LIST_HEAD(&m->rpc.unsent);
	INIT_LIST_HEAD(&m->rpc.unpushed);
	INIT_LIST_HEAD(&m->rpc.stored);
	INIT_LIST_HEAD(&m->rpc.wait_node);
	INIT_LIST_HEAD(&m->rpc.reply_node);
}

/* Returns false if another task was first. */
static bool publish_state(struct dmring_ring *ring, struct dmring_rpc *rpc,
			  struct dmring_mesh *mesh)
{
	bool is_first;

	dmring_ring_lock(ring);
	is_first = !ring->rpc;
	if (is_first) {
		ring->mesh = mesh;
		/* Initialize both before publishing them. Pairs with the load-acquire below. */
		smp_store_release(&ring->rpc, rpc);
	}
	dmring_ring_unlock(ring);
	return is_first;
}

int dmring_rpc_prepare_state(struct dmring_ring *ring, const struct dmring_exchange_ops *ops)
{
	struct dmring_mesh *mesh = NULL;
	struct dmring_rpc *rpc;
	int err = 0;

	/* Pairs with publish_state(). */
	if (smp_load_acquire(&ring->rpc))
		return 0;

	rpc = kvzalloc(sizeof(*rpc), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);
	if (!rpc)
		return -ENOMEM;

	init(rpc);
	dmring_exchange_init(&rpc->exchange, ops, ring, ring->cfg.node, &ring->core.view);
	if (dmring_ring_is_network(ring)) {
		mesh = dmring_direct_new_mesh(ring, &rpc->exchange);
		err = mesh ? 0 : -ENOMEM;
	}

	if (err || !publish_state(ring, rpc, mesh)) {
		dmring_direct_free_mesh(ring, mesh);
		kvfree(rpc);
	}
	return err;
}

int dmring_rpc_prepare(struct dmring_ring *ring, const struct dmring_exchange_ops *ops)
{
	int err;

	/* Pairs with the store-release below. */
	if (smp_load_acquire(&ring->uses_rpc))
		return 0;

	err = dmring_rpc_prepare_state(ring, ops);
	if (err)
		return err;

	dmring_ring_lock(ring);
	/* Publish ring->rpc with it. Pairs with the load-acquire above. */
	smp_store_release(&ring->uses_rpc, true);
	dmring_ring_unlock(ring);
	return 0;
}

/* The core frees parts of its tables without saying whose they are. Return their charge. */
static void uncharge_freed(struct dmring_ring *ring)
{
	struct dmring_rpc *rpc = ring->rpc;

	dmring_uncharge(ring->account, rpc->charged - rpc->exchange.mem.bytes);
	rpc->charged = rpc->exchange.mem.bytes;
}

/* Called after the ring's last reference is gone. */
void dmring_rpc_free(struct dmring_ring *ring)
{
	struct dmring_rpc *rpc = ring->rpc;
	struct dmring_service *service, *next;
	struct dmring_status *status, *tmp;
	int source;

	for (source = 0; source < ARRAY_SIZE(ring->reserved); source++) {
		kvfree(ring->reserved[source]);
		kvfree(ring->groups[source]);
	}
	if (!rpc)
		return;
	list_for_each_entry_safe(service, next, &rpc->services, node)
		kfree(service);
	rbtree_postorder_for_each_entry_safe(status, tmp, &rpc->statuses, node)
		kfree(status);
	free_stats(ring);
	dmring_exchange_destroy(&rpc->exchange);
	uncharge_freed(ring);
	kvfree(rpc);
}

size_t dmring_rpc_bytes(const struct dmring_ring *ring)
{
	const struct dmring_rpc *rpc = ring->rpc;

	lockdep_assert_held(&ring->lock);
	if (!rpc)
		return 0;
	return sizeof(*rpc) + rpc->exchange.mem.bytes + stats_bytes(&rpc->stats) +
	       rpc->names * sizeof(struct dmring_service) +
	       rpc->status_count * sizeof(struct dmring_status) + rpc->queue.ring_bytes +
	       rpc->queue.job_bytes + rpc->queue.orphan_bytes;
}

/*
 * A member's cgroup pays when its request makes a table grow. The tables are shared, so they count
 * against the account of the ring's creator.
 */
void *dmring_rpc_alloc(struct dmring_ring *ring, size_t size)
{
	struct dmring_rpc *rpc = ring->rpc;

	uncharge_freed(ring);
	if (dmring_charge(ring->account, size))
		return NULL;
	rpc->charged += size;

	if (rpc->trim_at == U64_MAX && rpc->exchange.calls.chunks >= DMRING_CALLS_KEPT) {
		rpc->trim_at = ktime_get_ns() + TRIM_NS;
		dmring_rpc_schedule(ring, rpc->trim_at);
	}
	return dmring_alloc_charged(rpc->payer ?: ring->memcg, size);
}

void dmring_rpc_out_of_memory(struct dmring_ring *ring)
{
	struct dmring_rpc *rpc = ring->rpc;

	lockdep_assert_held(&ring->lock);
	if (rpc->starved_until != U64_MAX)
		return;
	rpc->starved_until = ktime_get_ns() + STARVED_NS;
	dmring_rpc_schedule(ring, rpc->starved_until);
}

u64 dmring_rpc_check_memory(struct dmring_ring *ring, u64 now)
{
	struct dmring_rpc *rpc = ring->rpc;

	lockdep_assert_held(&ring->lock);
	/* Only the direct links need a kick. The ring's thread runs the pump after this anyway. */
	if (now >= rpc->starved_until) {
		rpc->starved_until = U64_MAX;
		if (ring->mesh)
			dmring_ring_kick(ring, DMRING_WORK_DIRECT);
	}
	if (now >= rpc->trim_at) {
		bool more = dmring_calls_trim(&rpc->exchange.calls, TRIM_BUDGET);

		rpc->trim_at = more ? now + TRIM_NS : U64_MAX;
		uncharge_freed(ring);
	}
	return min(rpc->starved_until, rpc->trim_at);
}

u32 dmring_rpc_busy(const struct dmring_service *service)
{
	const struct dmring_offer *offer;
	u32 busy = 0;

	list_for_each_entry(offer, &service->offers, node)
		busy += offer->load.calls;
	return busy;
}

void dmring_rpc_schedule(struct dmring_ring *ring, u64 when)
{
	lockdep_assert_held(&ring->lock);
	if (when >= ring->rpc->check_at)
		return;
	ring->rpc->check_at = when;
	dmring_ring_kick(ring, DMRING_WORK_CALLS);
}

void dmring_rpc_busy_changed(struct dmring_ring *ring)
{
	struct dmring_rpc *rpc = ring->rpc;

	lockdep_assert_held(&ring->lock);
	if (rpc->busy_at != U64_MAX || !dmring_ring_is_network(ring))
		return;

	rpc->busy_at = ktime_get_ns() + DMRING_LOAD_INTERVAL_NS;
	dmring_rpc_schedule(ring, rpc->busy_at);
}

/* Calls on other hosts depend on the new limit. The delay bounds the rate of announcements. */
void dmring_rpc_limit_changed(struct dmring_ring *ring)
{
	u64 at = ktime_get_ns() + LIMIT_DELAY_NS;

	lockdep_assert_held(&ring->lock);
	if (ring->rpc->busy_at <= at || !dmring_ring_is_network(ring))
		return;

	ring->rpc->busy_at = at;
	dmring_rpc_schedule(ring, at);
}

/* Make the thread retry waiters no later than @when. */
static void schedule_retry(struct dmring_ring *ring, u64 when)
{
	ring->rpc->waiting_until = min(ring->rpc->waiting_until, when);
	dmring_rpc_schedule(ring, when);
}

static void set_until(struct dmring_member *m, u64 until)
{
	m->rpc.wait_until = until;
	schedule_retry(m->ring, until);
}

static u64 next_retry(u64 now)
{
	return (now | (RETRY_INTERVAL - 1)) + 1;
}

static void wait_in(struct dmring_member *m, struct list_head *list, u64 until)
{
	lockdep_assert_held(&m->ring->lock);
	dmring_rpc_unblock(m);
	list_add_tail(&m->rpc.wait_node, list);
	m->ring->rpc->waiters++;
	set_until(m, until);
}

void dmring_rpc_wait(struct dmring_member *m, u64 until)
{
	until = min(until, next_retry(ktime_get_ns()));
	/*
	 * After a periodic retry, @m is still in the list and keeps its place. A member that was
	 * woken from the list but could not proceed goes to the end.
	 */
	if (m->rpc.waits_for_table) {
		set_until(m, until);
		return;
	}
	wait_in(m, &m->ring->rpc->table_waiters, until);
	m->rpc.waits_for_table = true;
}

void dmring_rpc_wait_any(struct dmring_member *m, u64 until)
{
	wait_in(m, &m->ring->rpc->waiting, min(until, next_retry(ktime_get_ns())));
}

void dmring_rpc_wait_until(struct dmring_member *m, u64 until)
{
	wait_in(m, &m->ring->rpc->timed, until);
}

void dmring_rpc_unblock(struct dmring_member *m)
{
	lockdep_assert_held(&m->ring->lock);
	if (list_empty(&m->rpc.wait_node))
		return;
	list_del_init(&m->rpc.wait_node);
	m->rpc.waits_for_table = false;
	m->ring->rpc->waiters--;
}

void dmring_rpc_reply_waits(struct dmring_member *m, u64 until)
{
	lockdep_assert_held(&m->ring->lock);
	dmring_rpc_unblock_reply(m);
	list_add_tail(&m->rpc.reply_node, &m->ring->rpc->replying);
	m->ring->rpc->waiters++;
	m->rpc.reply_until = min(until, next_retry(ktime_get_ns()));
	schedule_retry(m->ring, m->rpc.reply_until);
}

void dmring_rpc_unblock_reply(struct dmring_member *m)
{
	lockdep_assert_held(&m->ring->lock);
	if (list_empty(&m->rpc.reply_node))
		return;
	list_del_init(&m->rpc.reply_node);
	m->ring->rpc->waiters--;
}

void dmring_rpc_forget(struct dmring_member *m)
{
	dmring_rpc_unblock(m);
	dmring_rpc_unblock_reply(m);
}

/*
 * Make the pump look at the input of @m again. A member that has left has no bit in ring->active,
 * so it moves to the list of leaving members instead.
 */
static void give_turn(struct dmring_member *m)
{
	struct dmring_ring *ring = m->ring;

	m->rpc.waits_turn = false;
	if (m->attached) {
		dmring_idset_set(&ring->active, m->id);
	} else {
		list_move_tail(&m->node, &ring->members.leaving);
		dmring_ring_kick(ring, DMRING_WORK_PUMP);
	}
}

static void another_turn(struct dmring_member *m)
{
	m->rpc.woken_for_table |= m->rpc.waits_for_table;
	dmring_rpc_unblock(m);
	give_turn(m);
}

void dmring_rpc_wake(struct dmring_member *m)
{
	lockdep_assert_held(&m->ring->lock);
	if (!list_empty(&m->rpc.wait_node))
		another_turn(m);
}

void dmring_rpc_resume_departed(struct dmring_ring *ring)
{
	struct dmring_member *m, *next;

	lockdep_assert_held(&ring->lock);
	/*
	 * On a ring without requests, no member waits for this. Skip the list, which may be long.
	 */
	if (!ring->rpc)
		return;
	list_for_each_entry_safe(m, next, &ring->members.lingering, node)
		if (m->rpc.waits_turn && dmring_rpc_is_its_turn(m))
			another_turn(m);
}

/* Retry the first @n members of @list. */
static void retry(struct list_head *list, u32 n)
{
	struct dmring_member *m, *next;

	list_for_each_entry_safe(m, next, list, rpc.wait_node) {
		if (!n--)
			break;
		another_turn(m);
	}
}

void dmring_rpc_end_turn(struct dmring_member *m)
{
	lockdep_assert_held(&m->ring->lock);
	/* If @m now waits for log space, it still needs what it was woken for. Wake nobody else. */
	if (!list_empty(&m->send.stall_node))
		return;
	m->rpc.woken_for_table = false;
	if (!m->rpc.waits_for_table)
		retry(&m->ring->rpc->table_waiters, 1);
}

/* Retry the blocked replies that are due by @now. Returns the next due time of the others. */
static u64 retry_replies(struct dmring_rpc *rpc, u64 now)
{
	struct dmring_member *m, *next;
	u64 until = U64_MAX;

	list_for_each_entry_safe(m, next, &rpc->replying, rpc.reply_node) {
		if (m->rpc.reply_until > now) {
			until = min(until, m->rpc.reply_until);
			continue;
		}
		dmring_rpc_unblock_reply(m);
		give_turn(m);
	}
	return until;
}

void dmring_rpc_retry_queue(struct dmring_ring *ring)
{
	lockdep_assert_held(&ring->lock);
	ring->rpc->queue.is_due = true;
	ring->rpc->queue.has_work = true;
	if (!ring->pump.is_running)
		dmring_ring_kick(ring, DMRING_WORK_PUMP);
}

void dmring_rpc_retry(struct dmring_ring *ring)
{
	struct dmring_rpc *rpc = ring->rpc;

	lockdep_assert_held(&ring->lock);
	if (rpc->queue.users)
		dmring_rpc_retry_queue(ring);
	if (!rpc->waiters)
		return;
	retry_replies(rpc, U64_MAX);
	retry(&rpc->waiting, U32_MAX);
	retry(&rpc->table_waiters, WAKE_BATCH);
}

/* Let @m try its request again. Among the table waiters, it keeps its place. */
static void retry_periodic(struct dmring_member *m, u64 now)
{
	if (!m->attached || !m->rpc.waits_for_table) {
		another_turn(m);
		return;
	}
	m->rpc.wait_until = next_retry(now);
	dmring_idset_set(&m->ring->active, m->id);
}

/* Retry the members of @list that are due. Returns the next due time of the others. */
static u64 retry_late(struct list_head *list, u64 now)
{
	struct dmring_member *m, *next;
	u64 until = U64_MAX;

	list_for_each_entry_safe(m, next, list, rpc.wait_node) {
		if (m->rpc.wait_until <= now)
			retry_periodic(m, now);
		if (!list_empty(&m->rpc.wait_node))
			until = min(until, m->rpc.wait_until);
	}
	return until;
}

void dmring_rpc_retry_late(struct dmring_ring *ring, u64 now)
{
	struct dmring_rpc *rpc = ring->rpc;
	u64 until;

	lockdep_assert_held(&ring->lock);
	until = min3(retry_late(&rpc->waiting, now), retry_late(&rpc->table_waiters, now),
		     retry_late(&rpc->timed, now));
	rpc->waiting_until = min(until, retry_replies(rpc, now));
}
