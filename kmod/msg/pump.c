// SPDX-License-Identifier: GPL-2.0-only
/*
 * The pump: moving accepted input from members' slots into the log. Members are served in
 * round-robin order, and each gets a "turn" of a limited number of records; see input.c. A "batch"
 * is all that is done between one lock and unlock.
 *
 * Any task that gets ring->lock runs the pump: a sender or a leaving member in its system call, a
 * waiter before it sleeps, or the ring's thread.
 *
 * A sender sets its bit in ring->active and tries the lock. If the lock is taken, the sender
 * returns, and the holder checks the set again after unlocking. The ring's thread waits for the
 * lock instead, because no bit in ring->active records the work that it was asked to do. So does a
 * member during a stream, or with a large message.
 *
 *	sender				holder
 *	set bit				unlock
 *	full barrier (idset_set)	full barrier
 *	trylock fails: return		any bits set? run again
 *
 * A record that finds no space waits, and so does its sender's later input. Such members queue on
 * ring->pump.stalled. Other members continue with what needs no log space: local requests and
 * replies.
 */
#include <linux/ktime.h>
#include <linux/slab.h>

#include "append.h"
#include "compat/hrtimer.h"
#include "input.h"
#include "lifetime/lifetime.h"
#include "pump.h"
#include "rpc/direct_link.h"
#include "streams.h"
#include "topic/topics.h"
#include "unconfirmed.h"
#include "wait.h"

#define MEMBER_BATCHES	2		/* batches of a member's system call */
#define COLLECT_BATCHES	6		/* enough for 32 KiB of the shortest records */
#define THREAD_BATCHES	16
#define SEND_BATCHES	4		/* batches of large unicasts that share one socket call */

enum step {
	STEP_IDLE,	/* nothing more to move */
	STEP_MORE,	/* the batch is used up */
	STEP_FULL,	/* the remaining input waits for space */
	STEP_BUSY,	/* another task has the lock */
};

/*
 * A slow reader is asked to ring the doorbell when it has read up to a given position. If @m has
 * got there, free the log space that it was pinning.
 */
static void reclaim_if_requested(struct dmring_ring *ring, struct dmring_member *m,
				 struct dmring_pump_batch *batch)
{
	u64 kick_at = m->slot.kern->kick_at;

	if (!(m->subscriber && dmring_topics_kick_reached(m->subscriber)) &&
	    (kick_at == U64_MAX || dmring_member_cursor(m) < kick_at))
		return;
	dmring_flow_reclaim(ring);
	batch->kick |= dmring_ring_is_network(ring);
}

/* Set DMRING_MARK_IN if at least a quarter of the input space is free, and clear it otherwise. */
static void mark_space(struct dmring_member *m, u64 tail)
{
	bool space = tail - m->in.head <= m->in.size / 4 * 3;

	dmring_member_mark(m, space ? DMRING_MARK_IN : 0, space ? 0 : DMRING_MARK_IN);
}

/*
 * Queue @m to wait for log space, or for the limit on data in flight. If it is in that queue, it
 * keeps its place unless it @yields. The queues are separate because some members pass that limit.
 */
static int stall(struct dmring_member *m, bool yields, const struct dmring_pump_batch *batch)
{
	struct dmring_ring *ring = m->ring;
	struct list_head *queue = batch->throttled ? &ring->pump.throttled : &ring->pump.stalled;

	if (yields || list_empty(&m->send.stall_node) || m->send.is_throttled != batch->throttled)
		list_move_tail(&m->send.stall_node, queue);

	m->send.is_throttled = batch->throttled;
	m->send.was_stalled = true;
	return -EAGAIN;
}

/*
 * Give an attached member its turn. Returns -EAGAIN if it waits for log space. Otherwise its bit in
 * ring->active is set again if it has more input.
 */
static int take_turn(struct dmring_ring *ring, struct dmring_member *m,
		     struct dmring_pump_batch *batch)
{
	u64 tail = dmring_member_accept_input(m), log_tail = ring->log.tail;
	int ret = -EPROTO;

	reclaim_if_requested(ring, m, batch);
	if (dmring_input_await_stable(m))
		batch->kick = true;
	if (ring->rpc && unlikely(dmring_replies_need_turn(m) || dmring_delivery_needs_turn(m))) {
		dmring_replies_turn(ring, m);
		dmring_dispatch_turn(ring, m);
	}
	if (tail != U64_MAX)
		ret = dmring_input_take(m, tail, batch);
	mark_space(m, tail);
	if (ret == -EAGAIN)
		return stall(m, ring->log.tail != log_tail, batch);
	list_del_init(&m->send.stall_node);
	if (ret == -EPROTO)
		dmring_member_leave_locked(m, DMRING_REASON_BADINPUT);
	else if (ret > 0)
		dmring_idset_set(&ring->active, m->id);
	else if (unlikely(ring->unconfirmed.is_drained) && m->in.head == tail && !m->in.big)
		dmring_unconfirmed_remove(m);
	return 0;
}

/*
 * Give a turn to a member that has left. Returns -EAGAIN if it waits for log space, and otherwise
 * 0. When all its input is consumed, its departure event is queued.
 */
static int drain(struct dmring_ring *ring, struct dmring_member *m, struct dmring_pump_batch *batch)
{
	int ret = dmring_input_take(m, m->in.end, batch);

	if (ret > 0) {
		/*
		 * Input remains. Serve the other departed members first. They have no bits in
		 * ring->active, so ask the ring's thread to come back.
		 */
		list_del_init(&m->send.stall_node);
		list_move_tail(&m->node, &ring->members.leaving);
		dmring_ring_kick(ring, DMRING_WORK_PUMP);
		return 0;
	}
	if (ret == -EAGAIN || ret == -EBUSY)
		list_move_tail(&m->node, &ring->members.lingering);
	/* Its input cannot grow, and the program's successor must not overtake it. */
	if (ret == -EAGAIN)
		return stall(m, false, batch);
	list_del_init(&m->send.stall_node);
	if (ret == -EBUSY)
		return 0;
	/* No input is left, or only invalid input. */
	if (ring->rpc)
		dmring_unicasts_drained(ring, m);
	dmring_unconfirmed_remove(m);
	dmring_append_departure(ring, batch, m);
	list_move(&m->node, &batch->done);
	return 0;
}

/* Give @m one turn. Returns -EAGAIN if it waits for log space. */
static int take_from(struct dmring_ring *ring, struct dmring_member *m,
		     struct dmring_pump_batch *batch)
{
	u64 sent = m->send.count;
	int ret;

	/*
	 * Even a turn without input costs budget, so that a member cannot keep the batch running by
	 * ringing the doorbell again and again.
	 */
	dmring_batch_spend(batch, DMRING_BATCH_MIN);
	batch->throttled = false;
	ret = m->attached ? take_turn(ring, m, batch) : drain(ring, m, batch);
	dmring_streams_note(m, sent, batch);
	if (m->rpc.woken_for_table)
		dmring_rpc_end_turn(m);
	return ret;
}

/* The reader for which senders wait goes first, because it may not read on until it has sent. */
static void prefer_reader(struct dmring_ring *ring)
{
	struct dmring_member *m = dmring_flow_awaited(ring);

	if (!m || (!m->in.big && dmring_member_in_tail(m) == m->in.head))
		return;

	list_move(&m->send.stall_node, &ring->pump.stalled);
	m->send.is_throttled = false;
}

/* Serve the longest-stalled member. Returns false if there is none or it still lacks space. */
static bool take_stalled(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	struct dmring_member *m = list_first_entry_or_null(&ring->pump.stalled,
							   struct dmring_member, send.stall_node);

	if (!m || batch->full)
		return false;

	return !take_from(ring, m, batch) || batch->throttled;
}

/* The same for throttled members. If the log is full, the first one joins the stalled members. */
static bool take_throttled(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	struct dmring_member *m = list_first_entry_or_null(&ring->pump.throttled,
							   struct dmring_member, send.stall_node);

	return m && !take_from(ring, m, batch);
}

static bool take_leaving(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	struct dmring_member *m = list_first_entry_or_null(&ring->members.leaving,
							   struct dmring_member, node);

	if (m)
		take_from(ring, m, batch);
	return m;
}

static bool take_active(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	struct dmring_member *m;
	int id = dmring_idset_next(&ring->active, ring->pump.next_slot);

	if (id < 0)
		return false;
	/* Clear the bit before reading in_tail. Input that comes later sets the bit again. */
	dmring_idset_clear(&ring->active, id);
	m = dmring_member_at(ring, id);
	if (m)
		take_from(ring, m, batch);
	ring->pump.next_slot = id + 1;
	return true;
}

/*
 * Alternate between departed and attached members, starting with a departed one. Returns false if
 * neither kind has input.
 */
static bool take_leaving_or_active(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	bool first = !ring->pump.leaver_was_last;

	ring->pump.leaver_was_last = false;
	if (!first && take_active(ring, batch))
		return true;
	ring->pump.leaver_was_last = take_leaving(ring, batch);
	return ring->pump.leaver_was_last || (first && take_active(ring, batch));
}

/*
 * Deliver the records that an ORDER or ACK frame has released. Returns true if there may be more.
 * Delivery may free log space, which other hosts are waiting to hear about.
 */
static bool index_released(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	u64 before = ring->log.next, first = dmring_core_first(&ring->core);
	u64 delivered = ring->core.retain.order.delivered;
	bool more = dmring_append_deliver(ring, DMRING_INDEX_BUDGET);

	if (ring->log.next == before && ring->core.retain.order.delivered == delivered)
		return more;
	dmring_flow_reclaim(ring);
	batch->kick |= dmring_core_first(&ring->core) != first;
	return more;
}

/* Continue a partly copied record, or serve the next member. Returns false if there is no work. */
static bool take_next(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	if (ring->pump.fill.active) {
		dmring_input_copy(ring, batch);
		if (!ring->pump.fill.active || ring->pump.fill.done < ring->pump.fill.len)
			return true;
		/* Only the thread can commit a record from another host. It then runs the pump. */
		dmring_ring_kick(ring, DMRING_WORK_PUMP);
		return false;
	}
	if (dmring_append_own_due(ring))
		dmring_append_own(ring, batch);
	if (dmring_queue_has_work(ring))
		dmring_append_queued(ring, batch);
	/* The kernel's own records may have used up the budget. */
	if (batch->left <= DMRING_BATCH_MIN)
		return true;
	if (take_stalled(ring, batch))
		return true;
	if (take_throttled(ring, batch))
		return true;
	if (list_empty(&ring->members.leaving))
		return take_active(ring, batch);
	return take_leaving_or_active(ring, batch);
}

/* Like take_next(), and charge the batch for the work that was added to ring->pump.cost. */
static bool take_and_charge(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	u64 before = ring->pump.cost;
	bool next = take_next(ring, batch);

	if (ring->pump.cost != before)
		dmring_batch_spend(batch, ring->pump.cost - before);
	return next || (dmring_queue_has_work(ring) && !ring->pump.fill.active);
}

static enum step run_batch(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	bool more = index_released(ring, batch);
	bool next = true;

	ring->pump.is_running = true;
	dmring_queue_begin_batch(ring);
	dmring_rpc_resume_departed(ring);
	if (ring->mesh)
		dmring_mesh_check_awaited(ring->mesh);
	if (ring->pump.full)
		prefer_reader(ring);
	/* A turn costs DMRING_BATCH_MIN before it moves anything, so it needs more than that. */
	while (next && batch->left > DMRING_BATCH_MIN)
		next = take_and_charge(ring, batch);
	ring->pump.is_running = false;
	if (unlikely(dmring_announce_is_pending(ring)))
		dmring_services_check_known(ring);
	WRITE_ONCE(ring->pump.full, batch->full || dmring_senders_wait(&ring->pump));
	ring->stats.full += batch->full;
	dmring_log_publish(&ring->log);
	if (!dmring_flow_report_stable(ring) || more || next)
		return STEP_MORE;
	return batch->full ? STEP_FULL : STEP_IDLE;
}

static void put_done(struct dmring_pump_batch *batch)
{
	struct dmring_member *m, *next;

	list_for_each_entry_safe(m, next, &batch->done, node) {
		list_del_init(&m->node);
		dmring_member_put(m);
	}
}

/*
 * Can waking the readers and sending to the successor be left to the ring's thread? They can if the
 * batch served only streaming members, and the thread is coalescing: collecting such work for a
 * moment, to do it once. See thread/thread.c.
 */
static bool leave_to_thread(struct dmring_ring *ring, const struct dmring_pump_batch *batch)
{
	/* A successful increment is a full barrier. It pairs with coalesce_end(). */
	return batch->streamed && !batch->urgent && !batch->full && !batch->kick &&
	       atomic_inc_not_zero(&ring->pace.coalesce);
}

/* Did the previous batch of a stream come so long ago that no interval could cover both? */
static bool is_sparse(struct dmring_pace *pace)
{
	u64 now = ktime_get_ns(), before = READ_ONCE(pace->streamed_at);

	WRITE_ONCE(pace->streamed_at, now);
	return now - before > DMRING_COALESCE_MAX_NS;
}

/*
 * A batch has served a stream. Ask the thread to coalesce, unless that has recently saved no work,
 * or cannot save any. Returns true if the thread must be woken to begin.
 */
static bool request_coalescing(struct dmring_pace *pace, enum dmring_runner who)
{
	bool begins = who == DMRING_BY_MEMBER && !atomic_read(&pace->coalesce);
	u32 skips = READ_ONCE(pace->coalesce_skips);

	if (skips) {
		WRITE_ONCE(pace->coalesce_skips, skips - 1);
		return false;
	}
	if (begins && is_sparse(pace))
		return false;
	if (!READ_ONCE(pace->streamed))
		WRITE_ONCE(pace->streamed, true);
	return begins;
}

/*
 * Is half of this host's send window waiting to be sent? It should then leave while the other half
 * fills. This is true only once for the same data, because the link may be down or full.
 */
static bool half_window_waits(struct dmring_ring *ring)
{
	if (ring->log.tail - ring->pump.gathered < ring->core.window.limit / 2)
		return false;
	ring->pump.gathered = ring->log.tail;
	return true;
}

/*
 * Send the output of the direct links. A member in a user namespace leaves that to the ring's
 * thread. Its user could throttle it while it holds a socket's lock, and other tasks wait for that
 * lock under RTNL.
 */
static void send_direct(struct dmring_ring *ring, enum dmring_runner who)
{
	if (who == DMRING_BY_MEMBER && ring->user_ns != &init_user_ns)
		dmring_ring_kick(ring, DMRING_WORK_DIRECT);
	else
		dmring_direct_send_all(ring);
}

/*
 * May the output of @batch for the direct links wait for the batch that follows at once? Each
 * socket call ends with a short packet, so large unicasts are cheaper in few calls.
 */
static bool continues_direct(struct dmring_ring *ring, const struct dmring_pump_batch *batch)
{
	return batch->direct >= DMRING_BATCH_BYTES / 2 &&
	       ++ring->pump.direct_batches % SEND_BATCHES;
}

/* This count grows whenever a record is appended or freed. */
static u64 log_changes(const struct dmring_ring *ring)
{
	return dmring_core_next_no(&ring->core) + dmring_core_first(&ring->core);
}

static void begin_batch(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	lockdep_assert_held(&ring->lock);
	*batch = (struct dmring_pump_batch){
		.left = DMRING_BATCH_BYTES, .changes = log_changes(ring),
		.done = LIST_HEAD_INIT(batch->done),
	};
}

/*
 * End a batch: release ring->lock, wake the readers, and send. The successor must hear of new
 * records, and also of freed ones, through acks.
 */
static __always_inline void end_batch(struct dmring_ring *ring, struct dmring_pump_batch *batch,
				      enum dmring_runner who)
	__releases(&ring->lock)
{
	struct dmring_big *spent = dmring_ring_take_spent(ring);
	bool linked = dmring_ring_is_network(ring) && log_changes(ring) != batch->changes;
	bool direct = dmring_direct_has_output(ring), begins;

	batch->kick |= linked && half_window_waits(ring);
	dmring_ring_show_order(ring);
	spin_unlock(&ring->lock);

	/* Publish the records before looking for sleepers. Pairs with dmring_arm(). */
	smp_mb();
	begins = batch->streamed && request_coalescing(&ring->pace, who);
	if (!leave_to_thread(ring, batch)) {
		dmring_wake(ring, who == DMRING_BY_MEMBER ? DMRING_SENDER_WAKES : ring->cfg.slots);
		if (begins || batch->kick || (linked && !ring->links.try_send(ring, NULL)))
			dmring_ring_kick(ring, DMRING_WORK_SEND);
	}
	if (direct && !batch->continues)
		send_direct(ring, who);
	put_done(batch);
	dmring_ring_free_spent(spent);
}

/* With ring->lock, which this releases. @is_last: the caller leaves further work to the thread. */
static __always_inline enum step pump_locked(struct dmring_ring *ring, enum dmring_runner who,
					     bool is_last)
	__releases(&ring->lock)
{
	struct dmring_pump_batch batch;
	enum step step;

	begin_batch(ring, &batch);
	step = run_batch(ring, &batch);
	batch.continues = step == STEP_MORE && !is_last && continues_direct(ring, &batch);
	if (READ_ONCE(ring->log.group->uncollected) && step != STEP_MORE && !ring->members.watched)
		/* Pairs with the reader, which loads this (acquire) before index_tail. */
		smp_store_release(&ring->log.group->uncollected, 0);
	end_batch(ring, &batch, who);
	return step;
}

static enum step pump_once(struct dmring_ring *ring, enum dmring_runner who, bool is_last)
{
	if (who == DMRING_BY_THREAD)
		dmring_ring_lock(ring);
	else if (!spin_trylock(&ring->lock))
		return STEP_BUSY;
	return pump_locked(ring, who, is_last);
}

void dmring_pump(struct dmring_ring *ring, enum dmring_runner who)
{
	int batches = who == DMRING_BY_MEMBER ? MEMBER_BATCHES : THREAD_BATCHES;
	enum step step = STEP_IDLE;

	for (; batches; batches--) {
		enum step before = step;

		step = pump_once(ring, who, batches == 1);
		/*
		 * Our last batch left work that may have no bit in ring->active. The lock's new
		 * holder could overlook it, so hand it to the ring's thread.
		 */
		if (step == STEP_BUSY && before == STEP_MORE)
			break;
		if (step == STEP_BUSY)
			return;
		if (step == STEP_FULL)
			dmring_flow_watch(ring, who);
		if (step != STEP_MORE && !dmring_idset_any(&ring->active))
			return;
	}
	dmring_ring_kick(ring, DMRING_WORK_PUMP);
}

/*
 * Move the input of a stream. The thread often has the lock during a stream, but a message that
 * was sent should be readable when this returns. So wait for the lock.
 */
static void collect(struct dmring_ring *ring)
{
	int batches = COLLECT_BATCHES;
	enum step step;

	do {
		dmring_ring_lock(ring);
		dmring_streams_poll(ring);
		step = pump_locked(ring, DMRING_BY_MEMBER, batches == 1);
	} while (step == STEP_MORE && --batches);
	if (step == STEP_FULL)
		dmring_flow_watch(ring, DMRING_BY_MEMBER);
	if (step == STEP_MORE)
		dmring_ring_kick(ring, DMRING_WORK_PUMP);
}

void dmring_pump_collect(struct dmring_ring *ring)
{
	/* Pairs with pump_locked(), which clears this after it has published the messages. */
	if (!smp_load_acquire(&ring->log.group->uncollected))
		return;
	collect(ring);
	if (dmring_idset_any(&ring->active))
		dmring_pump(ring, DMRING_BY_MEMBER);
}

bool dmring_pump_leave(struct dmring_member *m, u8 reason)
{
	bool left = dmring_member_leave(m, reason);

	if (left)
		dmring_pump(m->ring, DMRING_BY_MEMBER);
	return left;
}

static void take_doorbell(struct dmring_member *m)
{
	/* The next barrier orders this before the load of in_tail. Pairs with the member's swap. */
	WRITE_ONCE(m->slot.user->is_rung, 0);
	/* This is a full barrier between setting the bit and trying the lock; see the top. */
	dmring_idset_set(&m->ring->active, m->id);
}

/* Interrupt context. If the member has left, its ID gets a needless turn. */
static enum hrtimer_restart ring_late(struct hrtimer *timer)
{
	struct dmring_member *m = container_of(timer, struct dmring_member, send.doorbell);

	take_doorbell(m);
	dmring_ring_kick(m->ring, DMRING_WORK_PUMP);
	return HRTIMER_NORESTART;
}

void dmring_pump_open(struct dmring_member *m)
{
	hrtimer_setup(&m->send.doorbell, ring_late, CLOCK_MONOTONIC, HRTIMER_MODE_REL);
}

void dmring_pump_close(struct dmring_member *m)
{
	hrtimer_cancel(&m->send.doorbell);
}

void dmring_pump_submit_later(struct dmring_member *m)
{
	if (!hrtimer_is_queued(&m->send.doorbell))
		hrtimer_start(&m->send.doorbell, DMRING_LATER_NS, HRTIMER_MODE_REL);
}

int dmring_pump_submit(struct dmring_member *m)
{
	struct dmring_ring *ring = m->ring;

	if (!dmring_member_attached(m))
		return -ENOTCONN;

	dmring_streams_note_sender(m);
	/* Sends that have returned come before this member's input. */
	if (READ_ONCE(ring->log.group->uncollected) && READ_ONCE(ring->members.watched) != m &&
	    READ_ONCE(m->slot.user->in_tail) != READ_ONCE(m->in.head))
		collect(ring);
	if (hrtimer_is_queued(&m->send.doorbell))
		hrtimer_try_to_cancel(&m->send.doorbell);
	take_doorbell(m);
	/* Pairs with pump_locked(): without a pump run, the caller must still see its messages. */
	if (READ_ONCE(m->send.streamed) || smp_load_acquire(&ring->log.group->uncollected))
		collect(ring);
	if (dmring_idset_any(&ring->active))
		dmring_pump(ring, DMRING_BY_MEMBER);
	/* A member in polling mode rings only when the thread has stopped polling. Restart that. */
	if (m->flags & DMRING_ATTACH_POLL && !dmring_poll_is_paused(ring))
		dmring_ring_kick(ring, DMRING_WORK_POLL);
	return dmring_member_attached(m) ? 0 : -ENOTCONN;
}

/* Returns as dmring_input_large() does. */
static int pump_large_once(struct dmring_member *m, struct dmring_large *l)
{
	struct dmring_pump_batch batch;
	struct dmring_ring *ring = m->ring;
	int err;

	dmring_ring_lock(ring);
	begin_batch(ring, &batch);
	err = dmring_input_large(m, l, &batch);
	if (!err)
		dmring_streams_note(m, m->send.count - 1, &batch);
	/* The next such message may find space only if the readers are woken now. */
	batch.urgent |= l->len > ring->log.size / 8;
	dmring_log_publish(&ring->log);
	end_batch(ring, &batch, DMRING_BY_MEMBER);
	return err;
}

bool dmring_pump_large(struct dmring_member *m, struct dmring_large *l)
{
	int err;

	dmring_streams_note_sender(m);
	do {
		err = pump_large_once(m, l);
		/* Other senders may have left their input to the holder of the lock. */
		if (dmring_idset_any(&m->ring->active))
			dmring_pump(m->ring, DMRING_BY_MEMBER);
		cond_resched();
	} while (err == -EINPROGRESS);
	return !err;
}

void dmring_pump_unlock(struct dmring_ring *ring) __releases(&ring->lock)
{
	struct dmring_big *spent = dmring_ring_take_spent(ring);

	dmring_ring_unlock(ring);
	dmring_ring_free_spent(spent);
}

void dmring_pump_lock_flushed(struct dmring_ring *ring) __acquires(&ring->lock)
{
	dmring_ring_lock(ring);
	while (ring->pump.fill.active) {
		struct dmring_pump_batch batch = { .left = DMRING_BATCH_BYTES };

		dmring_input_copy(ring, &batch);
		if (!ring->pump.fill.active) {
			dmring_log_publish(&ring->log);
			break;
		}
		dmring_pump_unlock(ring);
		cond_resched();
		dmring_ring_lock(ring);
	}
}
