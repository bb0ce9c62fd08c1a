/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the handle of a kernel ring, and its receive path
 *
 * Each field of struct dmring_member after @s belongs to one side, unless noted. The sides share
 * only the mapped pages and @submitted.
 */
#ifndef DMRING_STREAM_H
#define DMRING_STREAM_H

#include "internal.h"

#define EVENT_QUEUE	32	/* capacity of the queue of skipped events; a power of two */

/* A read position in the stream */
struct dmring_cursor {
	__u64 log;	/* index position */
	__u64 out;	/* byte position in the output space */
	__u64 topic;	/* position in the topic index */
};

/* Where a record was found */
enum dmring_source {
	FROM_OUT,
	FROM_INDEX,
	FROM_TOPICS,
};

/* A validated record; @after is the cursor that follows it */
struct dmring_record {
	struct dmring_msg m;
	struct dmring_cursor after;
	enum dmring_source from;
	bool due;		/* all records before it have been read */
};

/**
 * struct dmring_member - the handle of a kernel ring
 * @r: head common to both scopes
 * @s: slot; invariant after attach
 * @rung_at: with dmring-host, the coarse time of the last doorbell for a message; relaxed
 * @submitted: in_tail at the last doorbell; both sides, relaxed. A stale value only causes a
 *             redundant doorbell
 * @reads_events: the program has called dmring_event(); both sides, relaxed
 * @ballot_known: the kernel has accepted a ballot; any thread, relaxed
 *
 * Send side:
 * @in_tail: end of the accepted records
 * @in_head: cached copy of the kernel's in_head
 * @request_end: end of the last request
 * @shortfall: bytes of input space that the last send needed if it failed, else 0. A value above
 *             the size of the space means that the message goes through the SEND ioctl
 * @accepted: number of accepted messages
 * @lost: the kernel's count of lost messages, as far as the send side has seen it
 * @doubtful: @accepted when @lost last changed; the outcome of all these messages is unknown
 * @flushed: the outcome of so many messages was reported by dmring_flush() or by a failed send
 *
 * Receive side:
 * @cur: end of the peeked records
 * @rel: end of the released records
 * @prev: @cur before the last peek
 * @tail: cached copy of index_tail
 * @topic_tail: cached copy of topic_tail, loaded after @tail
 * @out_tail: cached copy of out_tail, loaded after @topic_tail
 * @plain_end: cached result of plain_end(); reset by whatever may lower that
 * @first: index position of the first held log record, ~0 for none
 * @last: index position of the last peeked record, ~0 if it is not in the log
 * @held_topics: number of held messages that have a topic
 * @first_topic: position of the first of those in the topic index
 * @last_topic: like @last, in the topic index; valid only if @last is ~0
 * @topic_dropped: the kernel's count, as far as it was added to @gap or reported
 * @gap: number of skipped entries that have not been reported
 * @gap_reason: DMRING_GAP_* for @gap
 * @gap_event_end: index position after the last event for which a gap was raised
 * @view_had_gap: the last view event that was read has DMRING_VIEW_GAP
 * @gap_ev: storage for the gap event
 * @gap_reported: skipped entries reported in gap events since the last release
 * @own: the next run of own messages; empty if unknown
 * @ev: queue of skipped events
 * @ev_head: read position in @ev
 * @ev_tail: write position in @ev
 * @ev_mark: @ev_tail at the last release
 * @deferred: dmring_call() has moved events to @ev that the next read must still return
 * @doing: cached copy of the user page's activity, DMRING_DOES_*
 * @awaited: cookie of the request that dmring_call() waits for, 0 for none
 * @edge: epoll descriptor for edge-triggered waits, -1 until first needed
 *
 * Any thread:
 * @sampled_at: time (ns) of the last load sample, 0 for never; compare-and-swap
 * @sampled_cpu: CPU time (ns) of the process at that sample; written by the thread that won
 */
struct dmring_member {
	struct dmring r;
	struct dmring_slot s;
	__u64 submitted;
	__u64 rung_at;
	bool reads_events;
	bool ballot_known;

	alignas(SIDE_ALIGN) __u64 in_tail;
	__u64 in_head;
	__u64 request_end;
	__u64 shortfall;
	__u64 accepted;
	__u64 lost;
	__u64 doubtful;
	__u64 flushed;

	alignas(SIDE_ALIGN) struct dmring_cursor cur;
	struct dmring_cursor rel;
	struct dmring_cursor prev;
	__u64 tail;
	__u64 topic_tail;
	__u64 out_tail;
	__u64 plain_end;
	__u64 first;
	__u64 last;
	__u64 held_topics;
	__u64 first_topic;
	__u64 last_topic;
	__u64 topic_dropped;
	__u64 gap;
	__u16 gap_reason;
	__u64 gap_event_end;
	bool view_had_gap;
	struct dmring_ev gap_ev;
	__u64 gap_reported;
	struct dmring_run own;
	struct dmring_ev ev[EVENT_QUEUE];
	__u64 ev_head;
	__u64 ev_tail;
	__u64 ev_mark;
	bool deferred;
	__u32 doing;
	__u64 awaited;
	int edge;
	__s64 sampled_at;
	__s64 sampled_cpu;
};

static inline struct dmring_member *dmring_member(struct dmring *r)
{
	return container_of(r, struct dmring_member, r);
}

static inline bool dmring_attached(const struct dmring_member *k)
{
	return load_acquire(&k->s.kernel->state) == DMRING_STATE_ATTACHED;
}

/* The kernel uses the activity to decide whether senders wait for this member: linux/dmring.h */
static inline void dmring_set_activity(struct dmring_member *k, __u32 doing)
{
	if (k->doing == doing)
		return;
	k->doing = doing;
	store_relaxed(&k->s.user->doing, doing);
}

/* Return -ENOTCONN, with the detach reason as the error message */
int dmring_detached_error(struct dmring_member *k);
/* Return -errno of a failed ioctl, with the kernel's text @why as the error message */
int dmring_ioctl_error(struct dmring_member *k, const char *why);

void dmring_stream_init(struct dmring_member *k);
int dmring_stream_next(struct dmring *r, struct dmring_msg *m,
		       enum dmring_want want);
void dmring_stream_unpeek(struct dmring *r);
int dmring_stream_check(struct dmring *r, bool last);
int dmring_stream_release(struct dmring *r);
void dmring_stream_consume(struct dmring *r);
int dmring_stream_event(struct dmring *r, struct dmring_ev *ev);
int dmring_stream_ready(struct dmring_member *k, size_t n);
void dmring_stream_refresh(struct dmring_member *k);
/* Read the output space record at @at, which is before out_tail, even if it is not due yet */
int dmring_stream_out(struct dmring_member *k, __u64 at, struct dmring_record *found);

/* Move the quorum events at the output space cursor to the event queue, to free their space */
void dmring_stream_defer_urgent(struct dmring_member *k);

/* Whether such an event is still unread. The descriptor does not show that. */
static inline bool dmring_stream_has_deferred(const struct dmring_member *k)
{
	return k->deferred && k->ev_head != k->ev_tail;
}

/* subscribe.c: 0 if the ring supports topics, else -EOPNOTSUPP with a message */
int dmring_check_topics(const struct dmring_member *k);

/* request.c: append the next part of the reply; -EAGAIN if it has not arrived */
int dmring_member_poll_reply(struct dmring_member *k, struct dmring_response *a);

#endif /* DMRING_STREAM_H */
