/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the handle of a kernel ring, and its receive path
 *
 * Each field of struct dmring_member after @s belongs to one side, unless noted. The sides share
 * only the mapped pages and @submitted.
 */
#ifndef DMRING_STREAM_H
#define DMRING_STREAM_H

#include "../backend.h"
#include "../tally.h"

#define EVENT_QUEUE	32	/* capacity of the queue of skipped events; a power of two */

/* The events that reads have skipped, for dmring_event(): those from @head up to @tail */
struct dmring_events {
	struct dmring_ev ev[EVENT_QUEUE];
	__u64 head;
	__u64 tail;
};

/* A full queue drops its oldest event. If that is a gap, it drops the second oldest instead. */
static inline void queue_event(struct dmring_events *q, const struct dmring_ev *ev)
{
	const struct dmring_ev *oldest = &q->ev[q->head % EVENT_QUEUE];

	if (q->tail - q->head == EVENT_QUEUE) {
		q->head++;
		if (oldest->what == DMRING_EV_GAP)
			q->ev[q->head % EVENT_QUEUE] = *oldest;
	}
	q->ev[q->tail++ % EVENT_QUEUE] = *ev;
}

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
 * @r: head common to all handles
 * @s: slot; invariant after attach
 * @has_watch: the program itself polls a member of dmring-host; see watch.c. Invariant
 * @rung_at: with dmring-host, the coarse time of the last doorbell for a message; relaxed
 * @submitted: in_tail at the last doorbell; both sides, relaxed. A stale value only causes a
 *             redundant doorbell
 * @reads_events: the program has called dmring_event(); both sides, relaxed
 * @ballot_known: the kernel has accepted a ballot; any thread, relaxed
 *
 * Send side:
 * @in_tail: end of the accepted records
 * @in_head: cached copy of the kernel's in_head
 * @in_claim: end of the claimed part of the large input space; ~0 without that space
 * @request_end: end of the last request
 * @shortfall: bytes of input space that the last send needed if it failed, else 0. A value above
 *             the size of the space means that the record goes through an ioctl; see wait.h
 * @tally: the accepted messages
 * @late_send: DMRING_REC_* of an accepted record whose ioctl dmring-host has yet to execute, or 0.
 *             The input space counts as full meanwhile, so that nothing overtakes that record
 * @ioctl_end: the kernel holds no record of an ioctl once it has taken so many messages
 * @may_grow: the input space has its default size, and belongs to dmring-host
 * @handoffs: how often a send has waited until dmring-host had taken all input
 * @handoffs_until: when that count starts again (ns)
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
 * @awaited_tail: the index will reach this position, because a private record follows it
 * @barrier: the header of the first record that a connection has moved out of the output space and
 *           not delivered, or NULL. Reading fails with -EINPROGRESS when that is due
 * @events: the skipped events
 * @ev_released: the tail of @events at the last release
 * @deferred: dmring_call() has moved events to @events that the next read must still return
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
	bool has_watch;
	__u64 submitted;
	__u64 rung_at;
	bool reads_events;
	bool ballot_known;

	alignas(SIDE_ALIGN) __u64 in_tail;
	__u64 in_head;
	__u64 in_claim;
	__u64 request_end;
	__u64 shortfall;
	struct dmring_tally tally;
	__u16 late_send;
	__u64 ioctl_end;
	bool may_grow;
	unsigned int handoffs;
	__u64 handoffs_until;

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
	__u64 awaited_tail;
	const struct dmring_rec *barrier;
	struct dmring_events events;
	__u64 ev_released;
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

/*
 * One doorbell is enough until dmring-host has read it. Returns false if the caller has to ring.
 * The exchange pairs with the barrier in dmring_pump_submit().
 */
static inline bool dmring_member_is_rung(struct dmring_member *k)
{
	return k->s.host && __atomic_exchange_n(&k->s.user->is_rung, 1, __ATOMIC_SEQ_CST);
}

/*
 * The program is about to see the request that ends at @end of the output space. Returns false if
 * it must not, because the request may have gone to another server. The fence pairs with the
 * kernel's barrier between storing the state and loading out_seen.
 */
static inline bool dmring_claim_request(struct dmring_member *k, __u64 end)
{
	store_relaxed(&k->s.user->out_seen, end + 1);
	full_fence();
	return dmring_attached(k);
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
/* Set k->awaited_tail from @rec, which the ring may publish before the messages that it follows. */
void dmring_stream_await(struct dmring_member *k, const struct dmring_rec *rec);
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
	return k->deferred && k->events.head != k->events.tail;
}

/* The operations of ballot.c, quorum.c, confirm.c, subscribe.c and request.c */
int dmring_member_ballot(struct dmring *r, bool willing, unsigned int weight);
void dmring_member_update_weight(struct dmring *r);
int dmring_member_resign(struct dmring *r);
int dmring_member_in_office(struct dmring *r);
int dmring_member_quorum(struct dmring *r, struct dmring_quorum *q);
void dmring_member_group(struct dmring *r, struct dmring_group *group);
int dmring_member_confirm(struct dmring *r, __u64 first, __u64 last, int timeout_ms);
int dmring_member_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags);
int dmring_member_offer(struct dmring *r, const char *service, bool end, __u32 *handle);
int dmring_member_status(struct dmring *r, __u32 state, __u32 progress, const char *text);
int dmring_member_statuses(struct dmring *r, __u64 *next, struct dmring_member_status *s,
			   unsigned int max);

/* The operations of visible.c */
int dmring_member_caught_up(struct dmring *r, const void *topic, size_t len, __u64 *mark);
__u64 dmring_member_excluded_until(struct dmring *r);
int dmring_member_offers_known(struct dmring *r, __u64 *mark);

/* confirm.c: whether the ioctl of k->late_send has ended. Its failure counts as a loss. */
bool dmring_member_settle(struct dmring_member *k) __attribute((cold));
/* The kernel has counted a loss. Returns -ECONNRESET if the sender learns of it in no other way. */
int dmring_member_report_loss(struct dmring_member *k);
/* Returns 0 if these messages are confirmed, -EAGAIN if they are in flight, or an error. */
int dmring_member_outcome(struct dmring_member *k, __u64 first, __u64 last);
/* From now on, the other hosts are to acknowledge the messages of @k at once. */
void dmring_member_expect_stable(struct dmring_member *k);

/* How many of the accepted messages are confirmed or lost */
static inline __u64 dmring_member_decided(const struct dmring_member *k)
{
	return k->tally.base + load_acquire(&k->s.kernel->stable) +
	       load_acquire(&k->s.kernel->discarded);
}

/* cause.c: dmring_ops.timed_out */
int dmring_member_timed_out(struct dmring *r, const char *what);

/* request.c: append the next part of the reply; -EAGAIN if it has not arrived */
int dmring_member_poll_reply(struct dmring_member *k, struct dmring_response *a);
/*
 * Withdraw @service and return true, unless queued requests would then have no server.
 * *@has_heir: another server will get the one-way requests that this member leaves unseen.
 */
bool dmring_member_withdraw_spare(struct dmring *r, const char *service, bool *has_heir);

#endif /* DMRING_STREAM_H */
