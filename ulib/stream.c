// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: receiving from a kernel ring: log, index, output space and events
 *
 * The stream merges three sources. The index lists the records that are delivered to all members on
 * this host. The topic index lists the messages with a topic. The output space holds records for
 * this member alone. The last two carry the positions that they follow in the sources before, and
 * are due once those have been read. With DMRING_NO_ECHO, runs of own messages are skipped.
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
#include <errno.h>
#include <urcu/compiler.h>
#include <string.h>

#include "record.h"
#include "stream.h"

#define NONE	(~0ULL)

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

static bool send_only(const struct dmring_member *k)
{
	return !k->s.index;
}

/* A page that the kernel has unmapped reads as zero. Such a tail is behind the cursor: ignore it */
static void refresh_out(struct dmring_member *k)
{
	__u64 tail = load_acquire(&k->s.kernel->out_tail);

	if (tail == k->out_tail || tail - k->cur.out > k->s.a.out_size)
		return;
	k->out_tail = tail;
	k->plain_end = 0;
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

/* Call after reading the record at index position @pos (NONE: the output space), to check that it
 * was not overwritten.
 */
static int check_base(struct dmring_member *k, __u64 pos, __u64 *base)
{
	read_fence();
	*base = load_relaxed(&k->s.kernel->log_base);
	if (!dmring_attached(k))
		return -ENOTCONN;
	return *base > pos ? -EOVERFLOW : 0;
}

/* The same for position @pos of the topic index, or NONE */
static int check_topic_base(struct dmring_member *k, __u64 pos)
{
	read_fence();
	return load_relaxed(&k->s.kernel->topic_base) > pos ? -EOVERFLOW : 0;
}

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

int dmring_stream_out(struct dmring_member *k, __u64 at, struct dmring_record *found)
{
	const __u8 *from = k->s.out + (at & (k->s.a.out_size - 1));
	struct dmring_rec rec;
	__u64 size, base;

	header(from, &rec);
	size = align(record_size(&rec));
	if (size > k->out_tail - at)
		return invalid_record(k);
	/* An urgent event has no position of its own. */
	describe(from, &rec, rec.flags & DMRING_REC_AFTER_TOPIC ? index_position(k, rec.pos) :
			     rec.pos ?: k->cur.log, &found->m);
	if (!describe_call(&found->m))
		return invalid_record(k);
	if (check_base(k, NONE, &base))
		return dmring_detached_error(k);
	found->after = k->cur;
	found->after.out = at + size;
	found->from = FROM_OUT;
	found->due = send_only(k) ||
		     ((__s64)(found->m.pos - k->cur.log) <= 0 && !follows_topic(k, &rec));
	return 0;
}

/* Read the record at the output space cursor, if one exists and is due */
static int peek_out(struct dmring_member *k, struct dmring_record *found)
{
	int ret;

	if (k->cur.out == k->out_tail)
		return -EAGAIN;
	ret = dmring_stream_out(k, k->cur.out, found);
	return !ret && !found->due ? -EAGAIN : ret;
}

static void publish(struct dmring_member *k)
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
		dmring_slot_ioctl(&k->s, DMRING_IOC_SUBMIT, NULL);
}

/* The kernel counts held messages when it skips a member, but the program has got them. */
static void consume_topics(struct dmring_member *k)
{
	__u64 skipped = load_relaxed(&k->s.kernel->topic_dropped) - k->topic_dropped;

	k->topic_dropped += skipped < k->held_topics ? skipped : k->held_topics;
	k->held_topics = 0;
}

void dmring_stream_consume(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);

	publish(k);
	k->first = NONE;
	k->last = NONE;
	if (k->held_topics)
		consume_topics(k);
	k->ev_mark = k->ev_tail;
	k->gap_reported = 0;
	r->held = 0;
}

/*
 * Skip the overwritten entries up to log_base, unless records are held. Publish the new position
 * immediately, so that a later rewind does not count the gap twice.
 */
static int skip_gap(struct dmring_member *k, __u64 base)
{
	if (k->r.held)
		return -EAGAIN;
	k->gap += base - k->cur.log;
	k->cur.log = base;
	k->plain_end = 0;
	k->own.count = 0;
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
static bool at_own(struct dmring_member *k)
{
	if (k->own.count && k->cur.log >= k->own.first + k->own.count && k->own.first != NONE)
		k->own.count = 0;
	if (!k->own.count)
		find_own(k);
	return k->cur.log >= k->own.first;
}

/* Copy an event; returns false if it was overwritten during the copy */
static bool copy_event(struct dmring_member *k, const struct dmring_record *found,
		       struct dmring_ev *ev)
{
	size_t len = found->m.len;
	__u64 base;

	memset(ev, 0, sizeof(*ev));
	memcpy(ev, found->m.data, len < sizeof(*ev) ? len : sizeof(*ev));
	return !check_base(k, found->from == FROM_INDEX ? found->m.pos : NONE, &base);
}

/* Raise a gap of unknown size. Returns -EOVERFLOW. */
static int raise_gap(struct dmring_member *k, __u16 reason)
{
	k->gap = 1;
	k->gap_reason = reason;
	k->plain_end = 0;
	return -EOVERFLOW;
}

/*
 * Raise the gap that precedes the event @found of the index, once. The gap of a view covers all
 * earlier messages, so the notices of other hosts in that view add none.
 */
static int check_event(struct dmring_member *k, const struct dmring_record *found)
{
	struct dmring_ev ev;
	bool has_gap;

	if (!copy_event(k, found, &ev))
		return -EOVERFLOW;
	if (ev.what == DMRING_EV_VIEW)
		k->view_had_gap = ev.arg2 & DMRING_VIEW_GAP;
	has_gap = k->view_had_gap ? ev.what == DMRING_EV_VIEW : ev.what == DMRING_EV_MISSED;
	if (!has_gap || k->gap_event_end == found->after.log)
		return 0;
	k->gap_event_end = found->after.log;
	return raise_gap(k, k->view_had_gap ? DMRING_GAP_VIEW : DMRING_GAP_MISSED);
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
	found->m.own = k->r.flags & DMRING_OWN && at_own(k);
	found->after = k->cur;
	found->after.log = at + 1;
	found->from = FROM_INDEX;
	return rec.type == DMRING_REC_EVENT ? check_event(k, found) : 0;
}

/* Move the topic cursor up to topic_base. Returns the number of skipped messages. */
static __u64 pass_topic_base(struct dmring_member *k)
{
	__u64 base = load_acquire(&k->s.kernel->topic_base);
	__u64 skipped = load_relaxed(&k->s.kernel->topic_dropped) - k->topic_dropped;

	if (skipped && k->r.held)
		return skipped;
	if (base > k->cur.topic)
		k->cur.topic = base;
	k->topic_dropped += skipped;
	return skipped;
}

/* The first wanted position from @pos on, with its DMRING_WANTED* in *@bits; topic_tail for none */
static __u64 next_wanted(const struct dmring_member *k, __u64 pos, unsigned int *bits)
{
	const __u64 *wanted = load_acquire(&k->s.wanted);

	while (wanted && pos < k->topic_tail) {
		__u64 word = load_relaxed(&wanted[DMRING_WANTED_WORD(pos, k->s.a.index_size)]) >>
			     DMRING_WANTED_SHIFT(pos);

		*bits = word;
		if (word & DMRING_WANTED)
			return pos;
		pos = word ? pos + 1 : (pos | (DMRING_WANTED_PER_WORD - 1)) + 1;
	}
	return k->topic_tail;
}

/* Read the message at position @at of the topic index; returns false if it is invalid */
static bool read_topic(struct dmring_member *k, __u64 at, struct dmring_record *found)
{
	const struct dmring_topic_entry *e = &k->s.topics[at & (k->s.a.index_size - 1)];
	struct dmring_rec rec;
	const __u8 *from = record_at(k, load_relaxed(&e->pos), &rec);

	if (!from)
		return false;
	describe(from, &rec, index_position(k, load_relaxed(&e->after)), &found->m);
	found->after = k->cur;
	found->after.topic = at + 1;
	found->from = FROM_TOPICS;
	return dmring_take_topic(&found->m);
}

/* Read the next message with a topic, if one exists and is due. -EOVERFLOW: try again. */
static __attribute((noinline)) int peek_topic(struct dmring_member *k, struct dmring_record *found)
{
	__u64 skipped = pass_topic_base(k), at;
	unsigned int bits = 0;
	bool valid;

	if (skipped && k->r.held)
		return -EBUSY;
	if (skipped) {
		k->gap += skipped;
		dmring_stream_consume(&k->r);
	}
	if (skipped || k->cur.topic >= k->topic_tail)
		return -EOVERFLOW;
	at = next_wanted(k, k->cur.topic, &bits);
	valid = at < k->topic_tail && read_topic(k, at, found);
	/* topic_base may have passed the search, and the kernel reused what it has read */
	if (check_topic_base(k, k->cur.topic))
		return -EOVERFLOW;
	if (!valid || !dmring_attached(k))
		return invalid_record(k);
	found->m.own = !!(bits & DMRING_WANTED_OWN);
	return found->m.pos == k->cur.log ? 0 : -EAGAIN;
}

/* Skip own messages at the cursor; returns whether it skipped any */
static bool skip_own(struct dmring_member *k)
{
	__u64 end;

	if (!(k->r.flags & DMRING_NO_ECHO) || !at_own(k))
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

/*
 * Read the next record of the stream without advancing past it. Returns 0, -EAGAIN, -ENOTCONN,
 * -EIO, or -EOVERFLOW to be called again. k->gap then shows whether there is a gap to report first.
 */
static int peek_record(struct dmring_member *k, struct dmring_record *found)
{
	bool is_empty, uncollected = false;
	int ret;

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
	return peek_log(k, found);
}

static void advance(struct dmring_member *k, const struct dmring_record *found)
{
	k->prev = k->cur;
	k->cur = found->after;
}

/* @pos: the record's index position, or NONE if it is not in the index */
static inline void hold(struct dmring_member *k, __u64 pos)
{
	k->r.held++;
	k->last = pos;
	if (pos != NONE) {
		if (k->first != NONE)
			return;
		k->first = k->last;
	} else {
		k->last_topic = NONE;
	}
	/* Only for the first log record of a batch: this is the hot path of every reader. */
	dmring_set_activity(k, DMRING_DOES_READ);
}

static void hold_record(struct dmring_member *k, const struct dmring_record *found)
{
	hold(k, found->from == FROM_INDEX ? found->m.pos : NONE);
	if (found->from != FROM_TOPICS)
		return;
	k->last_topic = found->after.topic - 1;
	if (!k->held_topics++)
		k->first_topic = k->last_topic;
}

/* A full queue drops its oldest event. If that is a gap, it drops the second oldest instead. */
static void queue_event(struct dmring_member *k, const struct dmring_ev *ev)
{
	const struct dmring_ev *oldest = &k->ev[k->ev_head % EVENT_QUEUE];

	if (k->ev_tail - k->ev_head == EVENT_QUEUE) {
		k->ev_head++;
		if (oldest->what == DMRING_EV_GAP)
			k->ev[k->ev_head % EVENT_QUEUE] = *oldest;
	}
	k->ev[k->ev_tail++ % EVENT_QUEUE] = *ev;
}

static void make_gap_event(struct dmring_member *k)
{
	k->gap_ev = (struct dmring_ev){
		.what = DMRING_EV_GAP, .reason = k->gap_reason, .arg = k->gap,
	};
	k->gap = 0;
	k->gap_reason = DMRING_GAP_SLOW;
}

/* Report a gap in the form that @want selects. -EAGAIN: it was queued, so keep reading. */
static int report_gap(struct dmring_member *k, struct dmring_msg *m,
		      enum dmring_want want)
{
	make_gap_event(k);
	if (want == WANT_DATA && !(k->r.flags & DMRING_EVENTS))
		return dmring_gap_error(k->gap_ev.reason);
	if (want == WANT_DATA) {
		queue_event(k, &k->gap_ev);
		return -EAGAIN;
	}
	memset(m, 0, sizeof(*m));
	m->data = &k->gap_ev;
	m->len = sizeof(k->gap_ev);
	m->type = DMRING_REC_EVENT;
	m->pos = k->cur.log;
	if (want != WANT_EVENT) {
		k->gap_reported += k->gap_ev.arg;
		k->r.held++;
		k->last = NONE;
		k->last_topic = NONE;
	}
	return 0;
}

/* Whether @m is a request or a reply for the caller; late replies to dmring_call() are not */
static bool is_call(const struct dmring_member *k, const struct dmring_msg *m)
{
	if (!(k->r.flags & DMRING_CALLS))
		return false;
	if (m->type == DMRING_REC_REPLY)
		return !(m->ref & SYNC_COOKIE) || m->ref == k->awaited;
	return m->type == DMRING_REC_REQUEST;
}

/* Return whether @found is wanted, and skip it if not. Unknown record types are skipped. */
static bool wanted(struct dmring_member *k, const struct dmring_record *found,
		   enum dmring_want want)
{
	struct dmring_ev ev;

	if (found->m.type == DMRING_REC_DATA || is_call(k, &found->m))
		return true;
	if (found->m.type == DMRING_REC_EVENT) {
		if (want == WANT_ALL || want == WANT_EVENT)
			return true;
		if (!copy_event(k, found, &ev))
			return false;
		queue_event(k, &ev);
		if (ev.what == DMRING_EV_NO_QUORUM && !(k->r.flags & DMRING_EVENTS) &&
		    !send_only(k) && !k->gap)
			raise_gap(k, DMRING_GAP_NO_QUORUM);
	}
	advance(k, found);
	return false;
}

static bool is_urgent(const struct dmring_msg *m)
{
	const struct dmring_ev *ev = m->data;

	return m->type == DMRING_REC_EVENT &&
	       (ev->what == DMRING_EV_NO_QUORUM || ev->what == DMRING_EV_QUORUM);
}

void dmring_stream_defer_urgent(struct dmring_member *k)
{
	struct dmring_record found;

	while (!peek_out(k, &found) && is_urgent(&found.m)) {
		wanted(k, &found, WANT_DATA);
		k->deferred = true;
	}
}

static void next_deferred(struct dmring_member *k, struct dmring_msg *m)
{
	*m = (struct dmring_msg){
		.data = &k->ev[k->ev_head++ % EVENT_QUEUE], .len = sizeof(*k->ev),
		.type = DMRING_REC_EVENT, .pos = k->cur.log,
	};
	k->prev = k->cur;
	hold(k, NONE);
}

static int walk(struct dmring_member *k, struct dmring_record *found,
		enum dmring_want want)
{
	int ret;

	do {
		if (k->gap) {
			ret = report_gap(k, &found->m, want);
			if (ret != -EAGAIN)
				return ret ? ret : 1;
		}
		ret = peek_record(k, found);
	} while (ret == -EOVERFLOW || (!ret && !wanted(k, found, want)));
	return ret;
}

/* Not inlined, so that the fast path does not pay for this stack frame */
static __attribute((noinline)) int next_any(struct dmring_member *k, struct dmring_msg *m,
					    enum dmring_want want)
{
	struct dmring_record found;
	int ret;

	if (dmring_stream_has_deferred(k) && want == WANT_ALL) {
		next_deferred(k, m);
		return 0;
	}
	k->deferred = false;	/* any other read leaves events in the queue */
	ret = walk(k, &found, want);
	if (ret)
		dmring_set_activity(k, DMRING_DOES_READ);
	if (ret < 0)
		return ret;
	if (!ret) {
		advance(k, &found);
		hold_record(k, &found);
	}
	*m = found.m;
	return 0;
}

/* The index position up to which the stream has only log records, and none of them is own */
static __u64 plain_end(const struct dmring_member *k)
{
	if (k->cur.out != k->out_tail || k->cur.topic < k->topic_tail || k->gap)
		return 0;
	if (!(k->r.flags & (DMRING_NO_ECHO | DMRING_OWN)))
		return k->tail;
	return !k->own.count ? 0 : k->own.first < k->tail ? k->own.first : k->tail;
}

int dmring_stream_next(struct dmring *r, struct dmring_msg *m, enum dmring_want want)
{
	struct dmring_member *k = dmring_member(r);
	__u64 at = k->cur.log, base;
	struct dmring_rec rec;
	const __u8 *from;

	if (at >= k->plain_end)
		k->plain_end = plain_end(k);
	from = at < k->plain_end ? log_record(k, at, &rec) : NULL;
	/* The hints keep these tests as branches, which take fewer instructions. */
	if (caa_unlikely(!from) || caa_unlikely(rec.flags > DMRING_REC_IDENT) ||
	    caa_unlikely(rec.type != DMRING_REC_DATA) || check_base(k, at, &base))
		return next_any(k, m, want);
	describe(from, &rec, at, m);
	k->prev = k->cur;
	k->cur.log = at + 1;
	hold(k, at);
	return 0;
}

int dmring_stream_check(struct dmring *r, bool last)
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
	if (base > k->cur.log) {
		skipped += base - k->cur.log;
		k->cur.log = base;
	}
	k->gap += k->gap_reported + (k->r.flags & DMRING_EVENTS ? skipped : 0);
	k->gap_reason = DMRING_GAP_SLOW;
	k->own.count = 0;
	k->ev_tail = k->ev_mark > k->ev_head ? k->ev_mark : k->ev_head;
	return -EOVERFLOW;
}

int dmring_stream_release(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);
	int ret = dmring_stream_check(r, false);

	if (ret == -EOVERFLOW)
		ret = rewind_lost(k);
	dmring_stream_consume(r);
	/* An urgent event must not wait for the backlog. */
	if (k->cur.log < k->tail)
		refresh_out(k);
	return ret;
}

int dmring_stream_event(struct dmring *r, struct dmring_ev *ev)
{
	struct dmring_member *k = dmring_member(r);
	struct dmring_record found;
	int ret;

	dmring_set_activity(k, DMRING_DOES_READ);
	store_relaxed(&k->reads_events, true);
	if (k->ev_head != k->ev_tail) {
		*ev = k->ev[k->ev_head++ % EVENT_QUEUE];
		return 0;
	}
	if (r->held)
		return -EAGAIN;
	do {
		ret = walk(k, &found, WANT_EVENT);
		if (ret < 0 || (!ret && found.m.type != DMRING_REC_EVENT))
			return ret < 0 ? ret : -EAGAIN;
	} while (!ret && !copy_event(k, &found, ev));
	if (ret)
		*ev = k->gap_ev;
	else
		advance(k, &found);
	dmring_stream_consume(r);
	return 0;
}

/*
 * Return 1 if a read wait can end, 0 if not, or -ENOTCONN. Events are skipped and queued as in
 * dmring_recv(). A newly queued event also ends the wait.
 */
int dmring_stream_ready(struct dmring_member *k, size_t n)
{
	enum dmring_want want = k->r.flags & DMRING_EVENTS ?
				WANT_ALL : WANT_DATA;
	__u64 events = k->ev_tail;
	struct dmring_record found;
	int ret;

	if (k->gap)
		return 1;
	do {
		ret = peek_record(k, &found);
	} while ((ret == -EOVERFLOW || (!ret && !wanted(k, &found, want))) && !k->gap);
	if (k->gap || k->ev_tail != events)
		return 1;
	if (ret)
		return ret == -EAGAIN ? 0 : ret;
	if (n < 2 || found.from != FROM_INDEX)
		return 1;
	dmring_stream_refresh(k);
	return k->tail - k->cur.log >= n;
}
