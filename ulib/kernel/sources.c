// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: finding the next record of a kernel ring
 *
 * The stream merges three sources. The index lists the records that are delivered to all members on
 * this host. The topic index lists the messages with a topic. The output space holds records for
 * this member alone. The last two carry the positions that they follow in the sources before, and
 * are due once those have been read. With DMRING_NO_ECHO, runs of own messages are skipped.
 *
 * Threads: the receive side. Memory ordering: see the top of cursor.c.
 */
#include "cursor.h"
#include "record.h"

/* The record is invalid: either the kernel has unmapped the pages, or it has a bug. */
static int invalid_record(struct dmring_member *k)
{
	if (!dmring_attached(k))
		return dmring_detached_error(k);
	return dmring_fail(-EIO, "the ring has an invalid record at index position %llu",
			   (unsigned long long)k->cur.log);
}

/*
 * The index position that has these low bits, if it is ahead of the cursor; otherwise the cursor.
 * The cursor may lag by any amount, but no position is more than an index ahead of the tail.
 */
static __u64 index_position(const struct dmring_member *k, __u32 low)
{
	__u64 most = load_relaxed(&k->s.group->index_tail) + k->s.a.index_size;
	__u64 pos = most - (__u32)(most - low);

	return (__s64)(pos - k->cur.log) > 0 ? pos : k->cur.log;
}

/* Does @rec, of the output space, follow a message with a topic that is still unread? */
static bool follows_topic(const struct dmring_member *k, const struct dmring_rec *rec)
{
	__u64 base;
	__u32 ahead;

	if (!(rec->flags & DMRING_REC_AFTER_TOPIC))
		return false;
	base = load_relaxed(&k->s.kernel->topic_base);
	ahead = (rec->pos >> 32) - (base > k->cur.topic ? base : k->cur.topic);
	/* The record may name a very old position, if the member's topics are quiet. */
	return ahead && ahead <= k->s.a.index_size;
}

/* The index position that @rec, of the output space, follows. An urgent event has none. */
static inline __u64 out_position(const struct dmring_member *k, const struct dmring_rec *rec)
{
	if (rec->flags & DMRING_REC_AFTER_TOPIC)
		return index_position(k, rec->pos);
	return rec->pos ?: k->cur.log;
}

void dmring_stream_await(struct dmring_member *k, const struct dmring_rec *rec)
{
	k->awaited_tail = out_position(k, rec);
}

static inline bool is_due(const struct dmring_member *k, const struct dmring_rec *rec, __u64 pos)
{
	return send_only(k) || ((__s64)(pos - k->cur.log) <= 0 && !follows_topic(k, rec));
}

int dmring_stream_out(struct dmring_member *k, __u64 at, struct dmring_record *found)
{
	const __u8 *from = k->s.out + (at & (k->s.a.out_size - 1));
	struct dmring_rec rec;
	__u64 size, base;

	header(from, &rec);
	size = align(record_size(&rec));
	if (size > k->out_tail - at)
		return invalid_record(k);
	describe(from, &rec, out_position(k, &rec), &found->m);
	if (!describe_call(&found->m))
		return invalid_record(k);
	if (check_base(k, NONE, &base))
		return dmring_detached_error(k);
	found->after = k->cur;
	found->after.out = at + size;
	found->from = FROM_OUT;
	found->due = is_due(k, &rec, found->m.pos);
	return 0;
}

/* Read the record at the output space cursor, if one exists and is due */
static inline int peek_out(struct dmring_member *k, struct dmring_record *found)
{
	int ret;

	if (k->barrier)
		return is_due(k, k->barrier, out_position(k, k->barrier)) ? -EINPROGRESS : -EAGAIN;
	if (k->cur.out == k->out_tail)
		return -EAGAIN;
	/* A connection takes these records itself. */
	if (k->r.flags & IN_CONNECTION)
		return -EINPROGRESS;

	ret = dmring_stream_out(k, k->cur.out, found);
	return !ret && !found->due ? -EAGAIN : ret;
}

int dmring_peek_out(struct dmring_member *k, struct dmring_record *found)
{
	return peek_out(k, found);
}

/*
 * Skip the overwritten entries up to log_base, unless records are held. Publish the new position
 * immediately, so that a later rewind does not count the gap twice.
 */
static int skip_gap(struct dmring_member *k, __u64 base)
{
	if (k->r.held && gap_end(k, base) > k->cur.log)
		return -EAGAIN;

	k->gap += pass_log_base(k, base);
	if (!k->r.held)
		dmring_stream_consume(&k->r);
	return -EOVERFLOW;
}

/*
 * Find the first run of own messages that ends after the cursor, searching backwards from the
 * newest run. The kernel may be overwriting the oldest entry, but only if that run ends before
 * log_head. Such an entry is recognised by not being older than its successor. The newest run may
 * still grow, but not over entries before @tail, which was loaded earlier.
 */
static void find_own(struct dmring_member *k)
{
	const struct dmring_kernel_page *kp = k->s.kernel;
	__u64 tail = load_acquire(&kp->own_tail), e;
	struct dmring_run run, best = { NONE, 0 };

	for (e = tail; e && tail - e < DMRING_OWN_RUNS; e--) {
		const struct dmring_run *at = &kp->own[(e - 1) %
						       DMRING_OWN_RUNS];

		run.count = load_acquire(&at->count);
		run.first = load_relaxed(&at->first);
		if (run.first + run.count <= k->cur.log ||
		    run.first >= best.first)
			break;
		best = run;
	}
	k->own = best;
	if (best.first == NONE)
		k->own.count = 1;	/* non-empty caches the result "no run" */
}

/* Whether the cursor is at an own message; if so, k->own is its run */
inline bool dmring_stream_at_own(struct dmring_member *k)
{
	if (k->own.count && k->cur.log >= k->own.first + k->own.count && k->own.first != NONE)
		k->own.count = 0;
	if (!k->own.count)
		find_own(k);
	return k->cur.log >= k->own.first;
}

/*
 * Raise the gap that precedes the event @found of the index, once. The gap of a view covers all
 * earlier messages, so the notices of the hosts that join with it add none.
 */
static int check_event(struct dmring_member *k, const struct dmring_record *found)
{
	struct dmring_ev ev;
	bool has_gap;

	if (!copy_event(k, found, &ev))
		return -EOVERFLOW;
	if (ev.what == DMRING_EV_VIEW)
		k->view_had_gap = ev.arg2 & DMRING_VIEW_GAP;
	if (ev.what == DMRING_EV_MISSED)
		has_gap = ev.arg || !k->view_had_gap;
	else
		has_gap = ev.what == DMRING_EV_VIEW && k->view_had_gap;
	if (!has_gap || k->gap_event_end == found->after.log)
		return 0;
	k->gap_event_end = found->after.log;
	return raise_gap(k, ev.what == DMRING_EV_VIEW ? DMRING_GAP_VIEW : DMRING_GAP_MISSED);
}

/* Read the record at the index cursor, which is before the tail */
static int peek_log(struct dmring_member *k, struct dmring_record *found)
{
	__u64 at = k->cur.log, base;
	struct dmring_rec rec;
	const __u8 *from = log_record(k, at, &rec);
	int ret = check_base(k, at, &base);

	if (ret == -EOVERFLOW)
		return skip_gap(k, base);
	if (ret || !from)
		return invalid_record(k);
	describe(from, &rec, at, &found->m);
	describe_headers(k, &rec, &found->m);
	found->m.own = k->r.flags & DMRING_OWN && dmring_stream_at_own(k);
	found->after = k->cur;
	found->after.log = at + 1;
	found->from = FROM_INDEX;
	return rec.type == DMRING_REC_EVENT ? check_event(k, found) : 0;
}

/* Pass all entries of the index. Their gap then precedes the messages with a topic among them. */
static int pass_index(struct dmring_member *k)
{
	if (has_gap_ahead(k))
		raise_gap(k, DMRING_GAP_MISSED);

	k->cur.log = k->tail;
	return -EOVERFLOW;
}

/* Read the message at position @at of the topic index; returns false if it is invalid */
static inline bool read_topic(struct dmring_member *k, __u64 at, struct dmring_msg *m)
{
	const struct dmring_topic_entry *e = &k->s.topics[at & (k->s.a.index_size - 1)];
	struct dmring_rec rec;
	const __u8 *from = record_at(k, load_relaxed(&e->pos), &rec);

	if (!from)
		return false;
	describe(from, &rec, index_position(k, load_relaxed(&e->after)), m);
	describe_headers(k, &rec, m);
	return dmring_take_topic(m);
}

int dmring_find_topic(struct dmring_member *k, struct dmring_msg *m, __u64 *at)
{
	unsigned int bits = 0;
	bool valid;

	*at = next_wanted(k, k->cur.topic, &bits);
	valid = *at < k->topic_tail && read_topic(k, *at, m);
	/* topic_base may have passed the search, and the kernel reused what it has read */
	if (check_topic_base(k, k->cur.topic))
		return -EOVERFLOW;
	if (!valid || !dmring_attached(k))
		return -EIO;

	m->own = !!(bits & DMRING_WANTED_OWN);
	return m->pos == k->cur.log ? 0 : -EAGAIN;
}

/* Read the next message with a topic, if one exists and is due. -EOVERFLOW: try again. */
static __attribute((noinline)) int peek_topic(struct dmring_member *k, struct dmring_record *found)
{
	__u64 skipped = pass_topic_base(k), at;
	int ret;

	if (skipped && k->r.held)
		return -EBUSY;
	if (skipped) {
		k->gap += skipped;
		dmring_stream_consume(&k->r);
	}
	if (skipped || k->cur.topic >= k->topic_tail)
		return -EOVERFLOW;

	ret = dmring_find_topic(k, &found->m, &at);
	found->after = k->cur;
	found->after.topic = at + 1;
	found->from = FROM_TOPICS;
	return ret == -EIO ? invalid_record(k) : ret;
}

/* Skip own messages at the cursor; returns whether it skipped any */
static bool skip_own(struct dmring_member *k)
{
	__u64 end;

	if (!(k->r.flags & DMRING_NO_ECHO) || !dmring_stream_at_own(k))
		return false;
	end = k->own.first + k->own.count;
	k->own.count = 0;
	k->cur.log = end < k->tail ? end : k->tail;
	return true;
}

/*
 * A message whose send has returned must be found, even if its sender has rung no doorbell. With
 * dmring-host, every send is asynchronous anyway. Returns true if there is more to read now.
 */
static __attribute((noinline)) bool collect_streams(struct dmring_member *k)
{
	__u64 before = k->tail + k->topic_tail;

	if (k->s.host || k->r.flags & DMRING_SEND_ONLY ||
	    dmring_slot_ioctl(&k->s, DMRING_IOC_SUBMIT, NULL))
		return false;
	dmring_stream_refresh(k);
	return k->tail + k->topic_tail != before;
}

int dmring_peek_record(struct dmring_member *k, struct dmring_record *found)
{
	bool is_empty, uncollected = false;
	int ret;

	/* Further unread requests or replies need no new look at the tails. */
	if (k->cur.out != k->out_tail && k->cur.log >= k->tail && !peek_out(k, found))
		return 0;

	do {
		if (k->cur.log >= k->tail) {
			uncollected = load_acquire(&k->s.group->uncollected);
			dmring_stream_refresh(k);
		}
		ret = peek_out(k, found);
		if (ret == -EAGAIN && k->cur.topic < k->topic_tail)
			ret = peek_topic(k, found);
		/* Nothing after a gap is read until the held records are released. */
		if (ret != -EAGAIN)
			return ret == -EBUSY ? -EAGAIN : ret;
		is_empty = k->cur.log >= k->tail;
		if (is_empty && !(uncollected && collect_streams(k)))
			return dmring_attached(k) ? -EAGAIN : dmring_detached_error(k);
	} while (is_empty || skip_own(k));
	return skips_index(k) ? pass_index(k) : peek_log(k, found);
}
