// SPDX-License-Identifier: GPL-2.0-only
/*
 * Consuming one member's input for the pump: messages go into the log, and requests and replies go
 * to their receivers.
 *
 * A batch copies at most DMRING_BATCH_BYTES. A longer message takes several batches
 * (ring->pump.fill). The next lock holder continues it, and nothing else enters the log meanwhile.
 * So a process that dies or is preempted leaves nothing half done.
 *
 * Headers in user memory are read once, validated and used from the copy. Only the payload is
 * copied unchecked. A process that changes it during the copy corrupts only its own message.
 *
 * Locking: ring->lock.
 */
#include <linux/uaccess.h>

#include "append.h"
#include "flow.h"
#include "input.h"
#include "rpc/direct_link.h"
#include "rpc/groups.h"
#include "unconfirmed.h"

#define SLOT_QUOTA	64		/* messages of one slot before the next one's turn */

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

static bool is_write_only(const struct dmring_member *m, u16 type)
{
	return !m->proc.may_read && type == DMRING_REC_DATA;
}

/* Count the last @count records of the log as sent by @m, and consume their input @in. */
static void count_sent(struct dmring_member *m, const struct dmring_input *in, u32 count)
{
	if (needs_own_run(m, in->type))
		m->own.due += count;
	m->send.last_no = dmring_core_next_no(&m->ring->core);
	m->send.count += count;
	WRITE_ONCE(m->slot.kern->sent, m->send.count);
	if (dmring_ring_is_network(m->ring)) {
		if (m->send.is_unconfirmed)
			dmring_core_note_unconfirmed(&m->ring->core);
		dmring_input_await_stable(m);
	}
	dmring_input_done(m, in);
}

/* Returns the flags that the sender's headers or watermark add to the record's table entry. */
static noinline u16 apply_sender_flags(struct dmring_ring *ring, const struct dmring_fill *fill)
{
	if (fill->in.flags != DMRING_REC_WATERMARK) {
		dmring_append_flags(ring, fill->in.flags);
		return DMRING_ENTRY_HEADERS;
	}
	if (is_write_only(fill->m, fill->type) || !dmring_core_has_watermarks(&ring->core))
		return 0;

	dmring_append_flags(ring, DMRING_REC_WATERMARK);
	return DMRING_REC_WATERMARK;
}

/* With scope machine there are no other hosts, so a message in the log is stable. */
static void confirm_locally(struct dmring_member *m)
{
	if (dmring_ring_is_network(m->ring))
		return;

	/* Its subscribers can see it first. Pairs with the sender's load-acquire of stable. */
	smp_store_release(&m->slot.kern->stable, m->send.count);
}

/* Commit the member's message in ring->pump.fill, which is now completely copied. */
static void finish_message(struct dmring_ring *ring)
{
	struct dmring_fill *fill = &ring->pump.fill;
	struct dmring_member *m = fill->m;
	u16 flags = entry_flags(m, fill->type);

	if (is_write_only(m, fill->type)) {
		dmring_append_flags(ring, DMRING_REC_WRITE_ONLY);
		flags |= DMRING_REC_WRITE_ONLY;
	}
	if (unlikely(fill->in.flags))
		flags |= apply_sender_flags(ring, fill);
	dmring_core_add(&ring->core, m->sender, flags, fill->len);
	count_sent(m, &fill->in, 1);
	if (unlikely(ring->has_groups) && fill->type == DMRING_REC_TOPIC)
		dmring_groups_publish(m, fill->pos);
	dmring_append_commit(ring);
	confirm_locally(m);
}

void dmring_input_copy(struct dmring_ring *ring, struct dmring_pump_batch *batch)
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
	if ((ret == -EAGAIN || ret == DMRING_TAKEN_LATER) && o->p.kind == DMRING_UNICAST_REQUEST &&
	    o->mode & DMRING_REQUEST_QUEUE)
		return dmring_requests_queue(ring, m, o, NULL);
	if (ret == -EAGAIN && o->p.kind == DMRING_UNICAST_REQUEST)
		/* The log is full. Retry at the request's deadline, to fail it in time. */
		dmring_rpc_wait_until(m, o->req.deadline ?: U64_MAX);
	return ret;
}

/*
 * Do the next step of dmring_requests_take(). Returns 1 if that is done or the batch's budget is
 * used up, -EAGAIN if the log is full, or -EBUSY if something else blocks it.
 */
static int take_rpc(struct dmring_ring *ring, struct dmring_member *m,
		    const struct dmring_input *in, struct dmring_pump_batch *batch)
{
	struct dmring_outgoing *o = &ring->rpc->out;
	int ret = dmring_requests_take(ring, m, in, o);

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
	if (in->type == DMRING_REC_REPLY)
		m->rpc.reply_done = o->is_partial && ret >= 0 ? m->rpc.reply_done + o->len : 0;
	if (ret < 0)
		reject(m, in, ret);
	else if (!o->is_partial)
		dmring_input_done(m, in);
	return 1;
}

static noinline int check_topic(const struct dmring_input *in)
{
	struct dmring_source src = in->src;
	u8 len = 0;

	if (in->len)
		dmring_source_take(&src, &len, 1);
	if (!dmring_topic_head_ok(len, in->len - DMRING_HEADERS_LEN(in->flags)))
		return -EINVAL;
	return 0;
}

/* Was this reply consumed already, when it overtook a blocked request? */
static bool has_overtaken(const struct dmring_member *m, const struct dmring_input *in)
{
	return in->type == DMRING_REC_REPLY && !in->big && !in->err &&
	       (s64)(m->in.reply_at - in->at) > 0;
}

/* May a message of this type have to wait for a queue group? */
static bool may_be_delayed(const struct dmring_ring *ring, u16 type)
{
	return dmring_groups_are_slow(ring) && type == DMRING_REC_TOPIC;
}

static noinline bool waits_for_group(struct dmring_member *m, const struct dmring_input *in)
{
	if (!in->err && may_be_delayed(m->ring, in->type) && dmring_groups_delay(m, in))
		return true;

	dmring_rpc_unblock(m);
	return false;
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
	if (dmring_is_message(in->type))
		dmring_unconfirmed_add(m);
	if (!in->err && (!dmring_is_message(in->type) || m->rpc.has_ordered)) {
		ret = take_rpc(ring, m, in, batch);
		if (!dmring_is_message(in->type) || m->rpc.has_ordered)
			return ret;
	}
	if (unlikely(ring->has_groups) && waits_for_group(m, in))
		return -EBUSY;
	if (needs_own_run(m, in->type) && !reserve_own_run(m))
		return 0;
	/* The core would grant it the room that is meant for a topic. */
	if (in->len > DMRING_MSG_MAX && in->type == DMRING_REC_DATA)
		in->err = in->err ?: -EMSGSIZE;
	ret = in->err ?: dmring_append_follow(ring, &m->rpc.order, 0, batch) ?:
	      dmring_flow_reserve(ring, in->len, batch) ?: dmring_flow_admit(m, in->len, batch);
	if (ret == -EAGAIN)
		return ret;
	if (ret == -EINPROGRESS)
		return 1;
	if (!ret && in->type == DMRING_REC_TOPIC)
		ret = check_topic(in);
	if (ret) {
		reject(m, in, ret);
		dmring_batch_spend(batch, DMRING_BATCH_MIN);
		return 1;
	}
	start_message(ring, m, in);
	dmring_input_copy(ring, batch);
	return 1;
}

/* The burst @b is the last one in the log. */
static noinline void publish_to_groups(struct dmring_member *m, const struct dmring_burst *b)
{
	u64 pos = m->ring->log.tail - b->cost;
	u32 i;

	for (i = 0; i < b->count; pos += b->msg[i++].cost)
		dmring_groups_publish(m, pos);
}

/*
 * Consume the next broadcasts of @m together, as one burst, if they have the type of the previous
 * one. If that had headers, they may have some too. It takes at most @quota of them, and only as
 * many as fit in the log. Returns their number.
 */
static noinline u32 take_burst(struct dmring_ring *ring, struct dmring_member *m, u64 tail,
			       int quota, struct dmring_pump_batch *batch)
{
	struct dmring_ident ident = dmring_member_ident(m);
	struct dmring_burst *b = &ring->pump.burst;
	u16 type = ring->pump.fill.in.type;
	struct dmring_input all;

	if (needs_own_run(m, type))
		quota = min(quota, free_own_runs(m));
	/*
	 * A burst relies on the message before it to have moved the member's earlier unicasts from
	 * the direct links to the log. A rejected message has not done that.
	 */
	if (quota <= 0 || batch->full || ring->pump.fill.active || ring->pump.fill.in.err ||
	    m->rpc.has_ordered || is_write_only(m, type) || may_be_delayed(ring, type))
		return 0;
	dmring_burst_init(b, type, quota, min_t(u64, batch->left, dmring_core_credit(&ring->core)));
	b->has_headers = ring->pump.fill.in.flags & DMRING_HEADERS_MASK;
	dmring_core_limit_burst(&ring->core, ring->core.view.self, b);
	dmring_input_burst(m, tail, b, &all);
	if (!b->count)
		return 0;
	dmring_append_burst(ring, dmring_ring_ident(ring, &ident), all.src.base);
	dmring_core_add_burst(&ring->core, m->sender, entry_flags(m, type), b);
	count_sent(m, &all, b->count);
	if (unlikely(ring->has_groups) && type == DMRING_REC_TOPIC)
		publish_to_groups(m, b);
	dmring_batch_spend(batch, b->cost);
	dmring_append_deliver_burst(ring, m);
	confirm_locally(m);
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

	if (dmring_input_next(m, tail, in) <= 0)
		return false;
	return in->type == DMRING_REC_REQUEST ||
	       (dmring_is_message(in->type) &&
		(!list_empty(&m->rpc.unsent) || m->rpc.waits_for_table));
}

int dmring_input_take(struct dmring_member *m, u64 tail, struct dmring_pump_batch *batch)
{
	struct dmring_ring *ring = m->ring;
	int quota = SLOT_QUOTA, ret = 1, ahead = 1;

	while (ret > 0 && quota-- && batch->left && !ring->pump.fill.active) {
		ret = take_one(ring, m, tail, batch);
		if (ret > 0 && m->in.head != tail && dmring_is_message(ring->pump.fill.in.type))
			quota -= take_burst(ring, m, tail, quota, batch);
	}
	if ((ret != -EAGAIN && ret != -EBUSY) || !request_waits(ring, m, tail))
		return ret;
	while (ahead > 0 && quota-- > 0 && batch->left)
		ahead = take_ahead(ring, m, tail, batch);
	return ahead > 0 || ahead == -EAGAIN ? ahead : ret;
}

/*
 * Large messages with one copy. The sender copies from its own memory into the free space behind
 * the log's tail, one batch at a time. It reserves nothing, so nobody waits if it is preempted or
 * killed. If another record takes that space meanwhile, the attempt fails.
 */

/* Make room for this message of @m as the next record. Returns false if it would have to wait. */
static bool make_room(struct dmring_member *m, const struct dmring_large *l,
		      struct dmring_pump_batch *batch)
{
	struct dmring_ring *ring = m->ring;

	if (!m->attached || ring->pump.fill.active || dmring_senders_wait(&ring->pump) ||
	    dmring_member_in_tail(m) != m->in.head || m->in.big || m->in.replies ||
	    m->rpc.has_ordered || may_be_delayed(ring, l->type))
		return false;
	/* As in the pump, the kernel's pending events and announcements come first. */
	if (dmring_append_own_due(ring))
		dmring_append_own(ring, batch);
	return (!needs_own_run(m, l->type) || has_free_run(m, &(u64){ 0 })) &&
	       !dmring_append_follow(ring, &m->rpc.order, 0, batch) &&
	       !dmring_flow_reserve(ring, l->head_len + l->len, batch);
}

/* Copy the next part of the payload. Returns false if a page of the sender is not present. */
static bool copy_large(struct dmring_ring *ring, struct dmring_large *l)
{
	const struct dmring_log *log = &ring->log;
	u32 ident = ring->cfg.flags & DMRING_RING_IDENTIFY ? sizeof(struct dmring_ident) : 0;
	u64 pos = log->tail + sizeof(struct dmring_rec) + ident + l->head_len + l->done;
	u32 at = pos & (log->size - 1);
	u32 n = min3(l->len - l->done, DMRING_BATCH_BYTES, (u32)log->size - at);

	if (copy_from_user_nofault(log->data + at, l->data + l->done, n))
		return false;
	l->done += n;
	return true;
}

/* The payload is in place, so only the headers remain to be written. */
static void commit_large(struct dmring_member *m, const struct dmring_large *l)
{
	struct dmring_ring *ring = m->ring;
	struct dmring_fill *fill = &ring->pump.fill;

	fill->in = (struct dmring_input){
		.src = { .base = l->head, .mask = U64_MAX }, .len = l->head_len + l->len,
		.type = l->type, .flags = l->flags, .at = m->in.head, .next = m->in.head,
	};
	dmring_unconfirmed_add(m);
	start_message(ring, m, &fill->in);
	dmring_space_copy(ring->log.data, ring->log.size, fill->pos + fill->head, &fill->src, 0,
			  l->head_len);
	finish_message(ring);
}

int dmring_input_large(struct dmring_member *m, struct dmring_large *l,
		       struct dmring_pump_batch *batch)
{
	struct dmring_ring *ring = m->ring;

	lockdep_assert_held(&ring->lock);
	if (!make_room(m, l, batch))
		return -EBUSY;
	if (!l->done && dmring_flow_admit(m, l->head_len + l->len, batch))
		return -EBUSY;
	if (l->done && (ring->pump.large != l || ring->log.tail != l->tail))
		return -EBUSY;
	ring->pump.large = l;
	l->tail = ring->log.tail;
	if (!copy_large(ring, l))
		return -EBUSY;
	if (l->done < l->len)
		return -EINPROGRESS;
	commit_large(m, l);
	return 0;
}
