// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the read positions in a kernel ring: refreshing, releasing and rewinding them
 *
 * Threads: the receive side.
 *
 * Memory ordering ("pump" is the kernel side). Each value in the mapped areas is loaded once into a
 * private variable and validated there. Sizes are those returned at attach.
 *
 *   dmring_stream_refresh()
 *       Loads index_tail, topic_tail and out_tail in that order (acquire). Pairs with the pump,
 *       which releases the last two with each record, and index_tail after a batch. So a record
 *       that is due before a visible entry is visible too.
 *   check_base()
 *       Read fence between reading a record and loading log_base and state. Pairs with the pump,
 *       which stores log_base (or state), issues a write barrier, and then overwrites the record.
 *       A reader that saw any overwritten byte also sees the new log_base.
 *   publish()
 *       Stores log_head and out_head (release). Pairs with the pump, which loads them (acquire)
 *       before it overwrites. A full fence and loads of kick_at and out_kick follow. These pair
 *       with the pump, which stores kick_at (out_kick), issues a full barrier, and loads log_head
 *       (out_head). At least one side sees the other's store, so no wake-up is lost.
 */
#include "cursor.h"

int dmring_detached_error(struct dmring_member *k)
{
	__u32 reason = load_relaxed(&k->s.kernel->reason);

	return dmring_fail(-ENOTCONN, "no longer attached to the ring: %s",
			   reason ? dmring_reason_str(reason) : "reason unknown");
}

int dmring_ioctl_error(struct dmring_member *k, const char *why)
{
	int err = errno;

	if (err == ENOTCONN)
		return dmring_detached_error(k);
	return why[0] ? dmring_fail(-err, "%.*s", DMRING_WHY_SIZE, why) : -err;
}

void dmring_stream_init(struct dmring_member *k)
{
	k->cur.log = k->s.a.start;
	k->cur.out = 0;
	k->rel = k->cur;
	k->tail = k->cur.log;
	k->first = NONE;
	k->last = NONE;
	k->last_topic = NONE;
	dmring_set_activity(k, DMRING_DOES_SEND);
}

void dmring_stream_refresh(struct dmring_member *k)
{
	__u64 tail;

	if (!send_only(k)) {
		tail = load_acquire(&k->s.group->index_tail);
		if ((__s64)(tail - k->cur.log) >= 0)
			k->tail = tail;
		k->own.count = 0;
		k->plain_end = 0;
		k->topic_tail = load_acquire(&k->s.kernel->topic_tail);
	}
	refresh_out(k);
}

__attribute((noinline)) void dmring_stream_kick(struct dmring_member *k)
{
	if (!dmring_member_is_rung(k) && dmring_slot_ioctl(&k->s, DMRING_IOC_SUBMIT, NULL))
		store_relaxed(&k->s.user->is_rung, 0);
}

static __always_inline void publish(struct dmring_member *k)
{
	bool log = k->cur.log != k->rel.log, out = k->cur.out != k->rel.out;
	bool topic = k->cur.topic != k->rel.topic;

	if (!log && !out && !topic)
		return;
	if (topic)
		store_release(&k->s.user->topic_head, k->cur.topic);
	if (out)
		store_release(&k->s.user->out_head, k->cur.out);
	if (log)
		store_release(&k->s.user->log_head, k->cur.log);
	k->rel = k->cur;
	full_fence();
	if ((log && k->cur.log >= load_relaxed(&k->s.kernel->kick_at)) ||
	    (topic && k->cur.topic >= load_relaxed(&k->s.kernel->topic_kick)) ||
	    (out && k->cur.out >= load_relaxed(&k->s.kernel->out_kick)))
		dmring_stream_kick(k);
}

/* The kernel counts held messages when it skips a member, but the program has got them. */
static void consume_topics(struct dmring_member *k)
{
	__u64 skipped = load_relaxed(&k->s.kernel->topic_dropped) - k->topic_dropped;

	k->topic_dropped += skipped < k->held_topics ? skipped : k->held_topics;
	k->held_topics = 0;
}

static __always_inline void consume(struct dmring_member *k)
{
	publish(k);
	k->first = NONE;
	k->last = NONE;
	if (k->held_topics)
		consume_topics(k);
	k->ev_released = k->events.tail;
	k->gap_reported = 0;
	k->r.held = 0;
}

void dmring_stream_consume(struct dmring *r)
{
	consume(dmring_member(r));
}

void dmring_stream_skip(struct dmring_member *k)
{
	/* In this order, all that the kernel has counted as dropped is before the tail. */
	pass_topic_base(k);
	dmring_stream_refresh(k);

	k->cur.log = k->tail;
	if (k->cur.topic < k->topic_tail)
		k->cur.topic = k->topic_tail;
	k->gap = 0;
	k->gap_reason = DMRING_GAP_SLOW;
	k->view_had_gap = false;
	dmring_stream_consume(&k->r);
}

inline int dmring_stream_check(struct dmring *r, bool last)
{
	struct dmring_member *k = dmring_member(r);
	__u64 pos = last ? k->last : k->first, base;
	int ret;

	if (!r->held)
		return 0;
	ret = check_base(k, pos, &base);
	if (!ret && k->held_topics && !(last && pos != NONE))
		ret = check_topic_base(k, last ? k->last_topic : k->first_topic);
	return ret == -ENOTCONN ? dmring_detached_error(k) : ret;
}

void dmring_stream_unpeek(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);

	k->cur = k->prev;
	k->held_topics = 0;
	k->plain_end = 0;
	dmring_stream_consume(r);
}

/*
 * A held record was overwritten. Rewind to the last release and continue from log_base, so that
 * intact records are delivered again. Drop the events queued since that release. With
 * DMRING_EVENTS, the gap is also reported as an event. Gaps that were reported inside the batch
 * are reported again, because the caller discards the whole batch.
 */
static int rewind_lost(struct dmring_member *k)
{
	__u64 base = load_relaxed(&k->s.kernel->log_base), skipped;

	k->cur = k->rel;
	k->plain_end = 0;
	k->r.held = 0;
	k->held_topics = 0;
	skipped = pass_topic_base(k);
	if (base > k->cur.log)
		skipped += pass_log_base(k, base);
	k->gap += k->gap_reported + (k->r.flags & DMRING_EVENTS ? skipped : 0);
	k->gap_reason = DMRING_GAP_SLOW;
	k->own.count = 0;
	k->events.tail = k->ev_released > k->events.head ? k->ev_released : k->events.head;
	return -EOVERFLOW;
}

int dmring_stream_release(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);
	int ret = dmring_stream_check(r, false);

	if (ret == -EOVERFLOW)
		ret = rewind_lost(k);
	consume(k);

	/* An urgent event must not wait for the unread messages. */
	if (k->cur.log < k->tail || k->cur.topic < k->topic_tail)
		refresh_out(k);
	rearm_if_caught_up(k);
	return ret;
}
