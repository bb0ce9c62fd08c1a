// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: handing the records of a kernel ring to the program, with gaps and events
 *
 * Threads: the receive side. Memory ordering: see the top of cursor.c.
 */
#include <urcu/compiler.h>

#include "cursor.h"
#include "record.h"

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
		if (k->first != NONE) {
			store_relaxed(&k->s.user->log_peek, pos);
			return;
		}
		k->first = k->last;
	} else {
		k->last_topic = NONE;
	}
	/* Only for the first log record of a batch: this is the hot path of every reader. */
	dmring_set_activity(k, DMRING_DOES_READ);
}

/* @at: the message's position in the topic index */
static inline void hold_topic(struct dmring_member *k, __u64 at)
{
	hold(k, NONE);
	k->last_topic = at;
	if (!k->held_topics++)
		k->first_topic = at;
	else
		store_relaxed(&k->s.user->topic_peek, at);
}

static void hold_record(struct dmring_member *k, const struct dmring_record *found)
{
	if (found->from == FROM_TOPICS)
		hold_topic(k, found->after.topic - 1);
	else
		hold(k, found->from == FROM_INDEX ? found->m.pos : NONE);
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
		queue_event(&k->events, &k->gap_ev);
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
		queue_event(&k->events, &ev);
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

	while (!dmring_peek_out(k, &found) && is_urgent(&found.m)) {
		wanted(k, &found, WANT_DATA);
		k->deferred = true;
	}
}

static void next_deferred(struct dmring_member *k, struct dmring_msg *m)
{
	*m = (struct dmring_msg){
		.data = &k->events.ev[k->events.head++ % EVENT_QUEUE], .len = sizeof(k->gap_ev),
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
		ret = dmring_peek_record(k, found);
	} while (ret == -EOVERFLOW || (!ret && !wanted(k, found, want)));
	return ret;
}

/* A read has failed with @ret. If records are held, the descriptor rightly stays readable. */
static int failed_read(struct dmring_member *k, int ret)
{
	if (ret != -EAGAIN || !k->has_watch || k->r.held)
		return ret;

	dmring_host_rearm(k->s.host);
	return dmring_attached(k) ? ret : dmring_detached_error(k);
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
		return failed_read(k, ret);
	if (found.m.type == DMRING_REC_REQUEST && !dmring_claim_request(k, found.after.out))
		return dmring_detached_error(k);
	if (!ret) {
		advance(k, &found);
		hold_record(k, &found);
	}
	*m = found.m;
	return 0;
}

/* The fast path for a message with a topic, if no gap, event or private record can precede it */
static __attribute((noinline)) int next_topic(struct dmring_member *k, struct dmring_msg *m,
					      enum dmring_want want)
{
	__u64 at;

	if (k->cur.out != k->out_tail || k->gap || k->barrier || k->deferred ||
	    load_relaxed(&k->s.kernel->topic_dropped) != k->topic_dropped)
		return next_any(k, m, want);
	if (dmring_find_topic(k, m, &at))
		return next_any(k, m, want);

	k->prev = k->cur;
	k->cur.topic = at + 1;
	hold_topic(k, at);
	return 0;
}

/* Without unread topics: the index position up to which all records are in the log, and not own */
static __u64 plain_end(const struct dmring_member *k)
{
	if (k->cur.out != k->out_tail || k->gap || k->barrier || skips_index(k))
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

	if (at >= k->plain_end) {
		if (k->cur.topic < k->topic_tail)
			return next_topic(k, m, want);
		k->plain_end = plain_end(k);
	}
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

static int next_event(struct dmring_member *k, struct dmring_ev *ev)
{
	struct dmring_record found;
	int ret;

	dmring_set_activity(k, DMRING_DOES_READ);
	if (!load_relaxed(&k->reads_events))
		store_relaxed(&k->s.user->ignores_events, 0);
	store_relaxed(&k->reads_events, true);
	if (k->events.head != k->events.tail) {
		*ev = k->events.ev[k->events.head++ % EVENT_QUEUE];
		return 0;
	}
	if (k->r.held)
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
	dmring_stream_consume(&k->r);
	return 0;
}

int dmring_stream_event(struct dmring *r, struct dmring_ev *ev)
{
	struct dmring_member *k = dmring_member(r);
	int ret = next_event(k, ev);

	if (ret)
		return failed_read(k, ret);

	rearm_if_caught_up(k);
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
	__u64 events = k->events.tail;
	struct dmring_record found;
	int ret;

	if (k->gap)
		return 1;
	do {
		ret = dmring_peek_record(k, &found);
	} while ((ret == -EOVERFLOW || (!ret && !wanted(k, &found, want))) && !k->gap);
	if (k->gap || k->events.tail != events)
		return 1;
	if (ret)
		return ret == -EAGAIN ? 0 : ret;
	if (n < 2 || found.from != FROM_INDEX)
		return 1;
	dmring_stream_refresh(k);
	return k->tail - k->cur.log >= n;
}
