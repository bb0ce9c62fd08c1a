// SPDX-License-Identifier: GPL-2.0-only
/*
 * The pump: moving accepted input from members' slots into the log. Members are served in
 * round-robin order, and each gets a "turn" of up to SLOT_QUOTA records. A "batch" is all that is
 * done between one lock and unlock.
 *
 * Any task that gets ring->lock runs the pump: a sender or a leaving member in its system call, a
 * waiter before it sleeps, or the ring's thread.
 *
 * A sender sets its bit in ring->active and tries the lock. If the lock is taken, the sender
 * returns, and the holder checks the set again after unlocking. The ring's thread waits for the
 * lock instead, because no bit in ring->active records the work that it was asked to do.
 *
 *	sender				holder
 *	set bit				unlock
 *	full barrier (idset_set)	full barrier
 *	trylock fails: return		any bits set? run again
 *
 * A record that finds no space waits, and so does its sender's later input. Such members queue on
 * ring->pump.stalled. Other members continue with what needs no log space: local requests and
 * replies.
 *
 * A batch copies at most DMRING_BATCH_BYTES. A longer message takes several batches
 * (ring->pump.fill). The next lock holder continues it, and nothing else enters the log meanwhile.
 * So a process that dies or is preempted leaves nothing half done.
 *
 * Headers in user memory are read once, validated and used from the copy. Only the payload is
 * copied unchecked. A process that changes it during the copy corrupts only its own message.
 */
#include <linux/ktime.h>
#include <linux/slab.h>

#include "append.h"
#include "flow.h"
#include "lifetime/lifetime.h"
#include "pump.h"
#include "rpc/direct_link.h"
#include "topic/topics.h"
#include "wait.h"

#define SLOT_QUOTA	64		/* messages of one slot before the next one's turn */
#define STREAM_MIN	16		/* messages that count as a stream */
#define MEMBER_BATCHES	2		/* batches of a member's system call */
#define THREAD_BATCHES	16

enum step {
	STEP_IDLE,	/* nothing more to move */
	STEP_MORE,	/* the batch is used up */
	STEP_FULL,	/* the remaining input waits for space */
	STEP_BUSY,	/* another task has the lock */
};

/*
 * Consuming a slot's input
 */

/*
 * A member that must recognize its own messages has a fixed array of runs: ranges of index
 * positions. Returns how many more messages it may send if each needs a new run.
 */
static int free_own_runs(const struct dmring_member *m)
{
	return DMRING_OWN_RUNS - (int)(m->own.tail - m->own.head + m->own.due);
}

/*
 * Drop the runs that @m has read, and return true if one is free. *@end_of_first gets the index
 * position after the oldest remaining run.
 */
static bool has_free_run(struct dmring_member *m, u64 *end_of_first)
{
	const struct dmring_kernel_page *kern = m->slot.kern;
	u64 head = max(dmring_member_log_head(m), kern->log_base);
	u64 end = 0;

	for (; m->own.head != m->own.tail; m->own.head++) {
		const struct dmring_run *run = &kern->own[m->own.head % DMRING_OWN_RUNS];

		end = run->first + run->count;
		if (end > head)
			break;
	}
	*end_of_first = end;
	return free_own_runs(m) > 0;
}

/*
 * Make sure that a run is free for the next message of @m. If none is, a member that never reads is
 * skipped past its oldest run. Any other member is asked to ring the doorbell when it has read that
 * run. Returns false if the message must wait.
 */
static bool reserve_own_run(struct dmring_member *m)
{
	u64 end;

	if (has_free_run(m, &end))
		return true;
	m->own.waits = m->own.due;
	if (m->own.waits)
		return false;
	if (dmring_flow_skip(m, end))
		return has_free_run(m, &end);
	/* If the member has read that far already, this gives it another turn. */
	dmring_member_request_kick(m, end);
	return false;
}

/*
 * Does a message of this type need a run? One with a topic does not, because it is not in the
 * index. Its sender recognizes it by the bit DMRING_WANTED_OWN instead.
 */
static bool needs_own_run(const struct dmring_member *m, u16 type)
{
	return dmring_member_tracks_own(m) && type != DMRING_REC_TOPIC;
}

static u16 entry_flags(const struct dmring_member *m, u16 type)
{
	if (type == DMRING_REC_TOPIC)
		return DMRING_ENTRY_TOPIC;
	return dmring_member_tracks_own(m) ? DMRING_ENTRY_NOTED : 0;
}

/* All hosts must deliver the same flags, so an older host in the ring prevents this one. */
static bool is_write_only(const struct dmring_member *m, u16 type)
{
	return !m->proc.may_read && type == DMRING_REC_DATA &&
	       dmring_core_version(&m->ring->core) >= DMRING_MISSED_PROTOCOL;
}

/* Count the last @count records of the log as sent by @m, and consume their input @in. */
static void count_sent(struct dmring_member *m, const struct dmring_input *in, u32 count)
{
	if (needs_own_run(m, in->type))
		m->own.due += count;
	m->send.last_no = dmring_core_next_no(&m->ring->core);
	m->send.count += count;
	WRITE_ONCE(m->slot.kern->sent, m->send.count);
	/* With scope machine there are no other hosts, so a message in the log is stable. */
	if (!dmring_ring_is_network(m->ring))
		WRITE_ONCE(m->slot.kern->stable, m->send.count);
	dmring_input_done(m, in);
}

/* Commit the member's message in ring->pump.fill, which is now completely copied. */
static void finish_message(struct dmring_ring *ring)
{
	struct dmring_fill *fill = &ring->pump.fill;
	u16 flags = entry_flags(fill->m, fill->type);

	if (is_write_only(fill->m, fill->type)) {
		dmring_append_write_only(ring);
		flags |= DMRING_REC_WRITE_ONLY;
	}
	dmring_core_add(&ring->core, fill->m->sender, flags, fill->len);
	count_sent(fill->m, &fill->in, 1);
	dmring_append_commit(ring);
}

void dmring_pump_copy(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	struct dmring_fill *fill = &ring->pump.fill;
	u32 n = min(fill->len - fill->done, batch->left);

	lockdep_assert_held(&ring->lock);
	dmring_space_copy(dmring_log_space(&ring->log, fill->type == DMRING_REC_UNICAST),
			  ring->log.size,
			  fill->pos + fill->head + fill->done, &fill->src, fill->done, n);
	fill->done += n;
	dmring_batch_spend(batch, n);
	/* A record from another host has no member. deliver.c commits such a record itself. */
	if (fill->done == fill->len && fill->m)
		finish_message(ring);
}

static void reject(struct dmring_member *m, const struct dmring_input *in, int err)
{
	struct dmring_ev ev = {
		.what = DMRING_EV_REJECTED, .reason = -err, .arg = in->len,
	};

	m->send.rejected++;
	WRITE_ONCE(m->slot.kern->rejected, m->send.rejected);
	if (dmring_is_message(in->type)) {
		dmring_member_count_lost(m, 1);
		/* Pairs with the sender's load-acquire, after which it loads lost. */
		smp_store_release(&m->slot.kern->discarded, m->slot.kern->discarded + 1);
	}
	m->ring->stats.rejected++;
	dmring_out_event(m, &ev);
	dmring_input_done(m, in);
}

/* Begin to copy the message @in of @m. @in must be ring->pump.fill.in, which outlives the batch. */
static void start_message(struct dmring_ring *ring, struct dmring_member *m,
			  const struct dmring_input *in)
{
	struct dmring_ident ident = dmring_member_ident(m);

	dmring_append_begin(ring, dmring_ring_ident(ring, &ident), in->type, in->len);
	ring->pump.fill.m = m;
	ring->pump.fill.src = in->src;
}

/*
 * Send a request or reply to another host. Returns DMRING_TAKEN if it was sent or has failed for
 * good, DMRING_TAKEN_LATER if it is blocked, or -errno.
 */
static int send_out(struct dmring_ring *ring, struct dmring_member *m, struct dmring_outgoing *o,
		    struct dmring_pump_batch *batch)
{
	int ret = dmring_append_unicast(ring, m, o, batch);

	if (ret == -EMSGSIZE && o->p.kind == DMRING_UNICAST_REQUEST)
		return dmring_requests_fail(ring, m, &o->req, EMSGSIZE);
	if (ret == -EAGAIN && o->p.kind == DMRING_UNICAST_REQUEST)
		/* The log is full. Retry at the request's deadline, to fail it in time. */
		dmring_rpc_wait_until(m, o->req.deadline ?: U64_MAX);
	return ret;
}

/*
 * Consume a request or reply. Returns 1 if it is done or the batch's budget is used up, -EAGAIN if
 * the log is full, or -EBUSY if something else blocks it.
 */
static int take_rpc(struct dmring_ring *ring, struct dmring_member *m,
		    const struct dmring_input *in, struct dmring_pump_batch *batch)
{
	struct dmring_outgoing *o = &ring->rpc->out;
	int ret = dmring_requests_take(ring, m, in->type, &in->src, in->len, o);

	batch->urgent = true;
	if (ret == DMRING_TAKEN_OUT)
		ret = send_out(ring, m, o, batch);
	if (ret == -EAGAIN)
		return ret;
	if (ret == -EINPROGRESS)
		return 1;
	if (ret == DMRING_TAKEN_LATER)
		return -EBUSY;
	dmring_batch_spend(batch, o->len);
	if (ret < 0)
		reject(m, in, ret);
	else
		dmring_input_done(m, in);
	return 1;
}

/*
 * Check that a message's topic is valid, and that all hosts know topics. The hosts have agreed on a
 * protocol version by now, because the ring grants no space before that.
 */
static noinline int check_topic(const struct dmring_ring *ring, const struct dmring_input *in)
{
	struct dmring_source src = in->src;
	u8 len = 0;

	if (in->len)
		dmring_source_take(&src, &len, 1);
	if (!dmring_topic_head_ok(len, in->len))
		return -EINVAL;
	return dmring_core_version(&ring->core) < DMRING_TOPIC_PROTOCOL ? -EOPNOTSUPP : 0;
}

/* Was this reply consumed already, when it overtook a blocked request? */
static bool has_overtaken(const struct dmring_member *m, const struct dmring_input *in)
{
	return in->type == DMRING_REC_REPLY && !in->big && !in->err &&
	       (s64)(m->in.reply_at - in->at) > 0;
}

/*
 * Consume one record of @m. Returns 1 if it was moved or begun, 0 if there is none, -EAGAIN if the
 * log is full, -EPROTO for invalid input, or -EBUSY if it is blocked and will be retried.
 */
static int take_one(struct dmring_ring *ring, struct dmring_member *m, u64 tail,
		    struct dmring_pump_batch *batch)
{
	struct dmring_input *in = &ring->pump.fill.in;
	int ret = dmring_input_next(m, tail, in);

	if (ret <= 0)
		return ret;
	if (has_overtaken(m, in)) {
		dmring_input_done(m, in);
		return 1;
	}
	if (!in->err && !dmring_is_message(in->type))
		return take_rpc(ring, m, in, batch);
	if (needs_own_run(m, in->type) && !reserve_own_run(m))
		return 0;
	/* The core would grant it the room that is meant for a topic. */
	if (in->len > DMRING_MSG_MAX && in->type == DMRING_REC_DATA)
		in->err = in->err ?: -EMSGSIZE;
	ret = in->err ?: dmring_append_follow(ring, &m->rpc.order, 0, batch) ?:
	      dmring_flow_reserve(ring, in->len, batch);
	if (ret == -EAGAIN)
		return ret;
	if (ret == -EINPROGRESS)
		return 1;
	if (!ret && in->type == DMRING_REC_TOPIC)
		ret = check_topic(ring, in);
	if (ret) {
		reject(m, in, ret);
		dmring_batch_spend(batch, DMRING_BATCH_MIN);
		return 1;
	}
	start_message(ring, m, in);
	dmring_pump_copy(ring, batch);
	return 1;
}

/*
 * Consume the next broadcasts of @m together, as one burst. It takes at most @quota of them, and
 * only as many as fit in the log. Returns their number.
 */
static noinline u32 take_burst(struct dmring_ring *ring, struct dmring_member *m, u64 tail,
			       int quota, struct dmring_pump_batch *batch)
{
	struct dmring_ident ident = dmring_member_ident(m);
	struct dmring_burst *b = &ring->pump.burst;
	struct dmring_input all;

	if (dmring_member_tracks_own(m))
		quota = min(quota, free_own_runs(m));
	/*
	 * A burst relies on the message before it to have moved the member's earlier unicasts from
	 * the direct links to the log. A rejected message has not done that.
	 */
	if (quota <= 0 || batch->full || ring->pump.fill.active || ring->pump.fill.in.err ||
	    is_write_only(m, DMRING_REC_DATA))
		return 0;
	dmring_burst_init(b, quota, batch->left);
	dmring_core_limit_burst(&ring->core, ring->core.view.self, b);
	dmring_input_burst(m, tail, b, &all);
	if (!b->count)
		return 0;
	dmring_append_burst(ring, dmring_ring_ident(ring, &ident), &all.src);
	dmring_core_add_burst(&ring->core, m->sender, entry_flags(m, DMRING_REC_DATA), b);
	count_sent(m, &all, b->count);
	dmring_batch_spend(batch, b->cost);
	dmring_append_deliver_burst(ring, m);
	return b->count;
}

/*
 * Look at the next record behind a blocked request, and consume it if it is a reply. Returns as
 * take_one() does.
 */
static int take_ahead(struct dmring_ring *ring, struct dmring_member *m, u64 tail,
		      struct dmring_pump_batch *batch)
{
	struct dmring_input *in = &ring->pump.fill.in;

	if (!dmring_input_ahead(m, tail, in))
		return 0;
	if (in->type == DMRING_REC_REPLY && !in->err)
		return take_rpc(ring, m, in, batch);
	m->in.reply_at = in->next;
	dmring_batch_spend(batch, DMRING_BATCH_MIN);
	return 1;
}

static bool request_waits(struct dmring_ring *ring, struct dmring_member *m, u64 tail)
{
	struct dmring_input *in = &ring->pump.fill.in;

	return dmring_input_next(m, tail, in) > 0 && in->type == DMRING_REC_REQUEST;
}

/* Consume input of @m up to its quota. Returns 1 if there may be more, else as take_one() does. */
static int take_some(struct dmring_ring *ring, struct dmring_member *m, u64 tail,
		     struct dmring_pump_batch *batch)
{
	int quota = SLOT_QUOTA, ret = 1, ahead = 1;

	while (ret > 0 && quota-- && batch->left && !ring->pump.fill.active) {
		ret = take_one(ring, m, tail, batch);
		if (ret > 0 && m->in.head != tail && ring->pump.fill.in.type == DMRING_REC_DATA)
			quota -= take_burst(ring, m, tail, quota, batch);
	}
	if ((ret != -EAGAIN && ret != -EBUSY) || !request_waits(ring, m, tail))
		return ret;
	while (ahead > 0 && quota-- > 0 && batch->left)
		ahead = take_ahead(ring, m, tail, batch);
	return ahead > 0 || ahead == -EAGAIN ? ahead : ret;
}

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
	bool space = tail - m->in.head <= m->slot.in_size / 4 * 3;

	dmring_member_mark(m, space ? DMRING_MARK_IN : 0, space ? 0 : DMRING_MARK_IN);
}

/* Queue @m to wait for log space, keeping its place if it is queued already. */
static int stall(struct dmring_ring *ring, struct dmring_member *m)
{
	if (list_empty(&m->send.stall_node))
		list_add_tail(&m->send.stall_node, &ring->pump.stalled);
	return -EAGAIN;
}

/*
 * Give an attached member its turn. Returns -EAGAIN if it waits for log space. Otherwise its bit in
 * ring->active is set again if it has more input.
 */
static int take_turn(struct dmring_ring *ring, struct dmring_member *m,
		     struct dmring_pump_batch *batch)
{
	u64 tail = dmring_member_in_tail(m);
	int ret = -EPROTO;

	reclaim_if_requested(ring, m, batch);
	if (ring->rpc)
		dmring_replies_turn(ring, m);
	if (tail != U64_MAX)
		ret = take_some(ring, m, tail, batch);
	mark_space(m, tail);
	if (ret == -EAGAIN)
		return stall(ring, m);
	list_del_init(&m->send.stall_node);
	if (ret == -EPROTO)
		dmring_member_leave_locked(m, DMRING_REASON_BADINPUT);
	else if (ret > 0)
		dmring_idset_set(&ring->active, m->id);
	return 0;
}

/*
 * Give a turn to a member that has left. Returns -EAGAIN if it waits for log space, and otherwise
 * 0. When all its input is consumed, its departure event is queued.
 */
static int drain(struct dmring_ring *ring, struct dmring_member *m, struct dmring_pump_batch *batch)
{
	int ret = take_some(ring, m, m->in.end, batch);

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
	if (ret == -EAGAIN)
		return stall(ring, m);
	list_del_init(&m->send.stall_node);
	if (ret == -EBUSY)
		return 0;
	/* No input is left, or only invalid input. */
	if (ring->rpc)
		dmring_unicasts_drained(ring, m);
	dmring_append_departure(ring, batch, m);
	list_move(&m->node, &batch->done);
	return 0;
}

/*
 * Is @m streaming: has it sent STREAM_MIN messages without reading? Such a member is not waiting
 * for an answer, so waking its readers may be deferred.
 */
static bool streams(struct dmring_member *m, u64 sent_before)
{
	u64 read = READ_ONCE(m->slot.user->out_head) + dmring_member_log_head(m) +
		   READ_ONCE(m->slot.user->topic_head);

	if (read != m->send.read_seen)
		m->send.count_at_read = sent_before;
	m->send.read_seen = read;
	return m->attached && m->send.count != sent_before &&
	       m->send.count - m->send.count_at_read >= STREAM_MIN;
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
	ret = m->attached ? take_turn(ring, m, batch) : drain(ring, m, batch);
	if (streams(m, sent)) {
		WRITE_ONCE(m->send.streamed, true);
		batch->streamed = true;
	} else if (m->send.count != sent || !batch->streamed) {
		batch->urgent = true;
	}
	if (ring->rpc)
		dmring_rpc_end_turn(m);
	return ret;
}

/* Serve the longest-stalled member. Returns false if there is none or it is still stalled. */
static bool take_stalled(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	struct dmring_member *m = list_first_entry_or_null(&ring->pump.stalled,
							   struct dmring_member, send.stall_node);

	return m && !batch->full && !take_from(ring, m, batch);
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
static bool index_backlog(struct dmring_ring *ring, struct dmring_pump_batch *batch)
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
		dmring_pump_copy(ring, batch);
		/* Stop if a record from another host is complete. Only the thread can commit it. */
		return !ring->pump.fill.active || ring->pump.fill.done < ring->pump.fill.len;
	}
	if (dmring_append_own_due(ring))
		dmring_append_own(ring, batch);
	/* The kernel's own records may have used up the budget. */
	if (batch->left <= DMRING_BATCH_MIN)
		return true;
	if (take_stalled(ring, batch))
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
	return next;
}

static enum step run_batch(struct dmring_ring *ring, struct dmring_pump_batch *batch)
{
	bool more = index_backlog(ring, batch);
	bool next = true;

	dmring_rpc_resume_departed(ring);
	if (ring->mesh)
		dmring_mesh_check_awaited(ring->mesh);
	/* A turn costs DMRING_BATCH_MIN before it moves anything, so it needs more than that. */
	while (next && batch->left > DMRING_BATCH_MIN)
		next = take_and_charge(ring, batch);
	WRITE_ONCE(ring->pump.full, batch->full || !list_empty(&ring->pump.stalled));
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
	if (!batch->streamed)
		return false;
	if (!READ_ONCE(ring->pace.streamed))
		WRITE_ONCE(ring->pace.streamed, true);
	/* A successful increment is a full barrier. It pairs with coalesce_end(). */
	return !batch->urgent && !batch->full && !batch->kick &&
	       atomic_inc_not_zero(&ring->pace.coalesce);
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

/* Run one batch, then wake readers and kick the thread. */
static enum step pump_once(struct dmring_ring *ring, enum dmring_runner who)
{
	struct dmring_pump_batch batch = {
		.left = DMRING_BATCH_BYTES, .done = LIST_HEAD_INIT(batch.done),
	};
	enum step step;
	bool linked, direct;
	struct dmring_big *spent;
	u64 before, first;

	if (who == DMRING_BY_THREAD)
		dmring_ring_lock(ring);
	else if (!spin_trylock(&ring->lock))
		return STEP_BUSY;
	before = dmring_core_next_no(&ring->core);
	first = dmring_core_first(&ring->core);
	step = run_batch(ring, &batch);
	spent = dmring_ring_take_spent(ring);
	/* The successor must hear of new records, and also of freed ones, through acks. */
	linked = dmring_ring_is_network(ring) && (dmring_core_next_no(&ring->core) != before ||
						  dmring_core_first(&ring->core) != first);
	batch.kick |= linked && half_window_waits(ring);
	direct = dmring_direct_has_output(ring);
	spin_unlock(&ring->lock);

	/* Publish the records before looking for sleepers. Pairs with dmring_arm(). */
	smp_mb();
	if (!leave_to_thread(ring, &batch)) {
		dmring_wake(ring, who == DMRING_BY_MEMBER ? DMRING_SENDER_WAKES : ring->cfg.slots);
		if (linked || batch.kick)
			dmring_ring_kick(ring, DMRING_WORK_SEND);
	}
	if (direct)
		send_direct(ring, who);
	put_done(&batch);
	dmring_ring_free_spent(spent);
	return step;
}

void dmring_pump(struct dmring_ring *ring, enum dmring_runner who)
{
	int batches = who == DMRING_BY_MEMBER ? MEMBER_BATCHES : THREAD_BATCHES;
	enum step step = STEP_IDLE;

	for (; batches; batches--) {
		enum step before = step;

		step = pump_once(ring, who);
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

bool dmring_pump_leave(struct dmring_member *m, u8 reason)
{
	bool left = dmring_member_leave(m, reason);

	if (left)
		dmring_pump(m->ring, DMRING_BY_MEMBER);
	return left;
}

int dmring_pump_submit(struct dmring_member *m)
{
	if (!dmring_member_attached(m))
		return -ENOTCONN;
	/* This is a full barrier between setting the bit and trying the lock; see the top. */
	dmring_idset_set(&m->ring->active, m->id);
	dmring_pump(m->ring, DMRING_BY_MEMBER);
	/* A member in polling mode rings only when the thread has stopped polling. Restart that. */
	if (m->flags & DMRING_ATTACH_POLL && !dmring_poll_is_paused(m->ring))
		dmring_ring_kick(m->ring, DMRING_WORK_POLL);
	return dmring_member_attached(m) ? 0 : -ENOTCONN;
}

void dmring_pump_lock_flushed(struct dmring_ring *ring) __acquires(&ring->lock)
{
	dmring_ring_lock(ring);
	while (ring->pump.fill.active) {
		struct dmring_pump_batch batch = { .left = DMRING_BATCH_BYTES };
		struct dmring_big *spent;

		dmring_pump_copy(ring, &batch);
		if (!ring->pump.fill.active) {
			dmring_log_publish(&ring->log);
			break;
		}
		spent = dmring_ring_take_spent(ring);
		dmring_ring_unlock(ring);
		dmring_ring_free_spent(spent);
		cond_resched();
		dmring_ring_lock(ring);
	}
}
