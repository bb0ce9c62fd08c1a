/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the records that wait for the readers of a multiplexer's subscriptions */
#ifndef DMRING_MUX_QUEUES_H
#define DMRING_MUX_QUEUES_H

#include "mux.h"

/**
 * struct queue - the queue of one subscription
 * @id: that of the subscription
 * @node: in all queues
 * @busy_node: in the busy queues, or an empty list
 * @records: @count of them. The ID of each is the time (ns) of its arrival
 * @moved_at: when (ns) its reader last took records, or when it became busy
 * @record_ns: how long its reader needs for a record; 0 if that is unknown, or if it keeps up
 * @sampled: the records that it has taken since @sampled_at (ns), for the next such figure
 * @skipped: the records that were dropped here since its reader last took any
 * @unhandled: the messages that the binding has taken, and that its reader has left there
 * @topic: for error messages: @topic_len bytes, or NULL for the messages without a topic
 * @dropped_at: the arrival (ns) of the last record that it has dropped while it was spare; 0 once
 *              its reader has got the gap
 * @margin: the bytes that it keeps beyond the usual limit while it is spare
 * @is_spare: the program need not read it. It drops its oldest records instead of causing a pause,
 *            and a drain does not count its messages as discarded
 * @ended_before_drain: the program had unsubscribed, so a drain does not count its messages either
 * @has_reader: it has been read
 * @is_awaited: its reader waits for DMRING_MUX_READY
 * @ends_with_gap: no message has followed the last gap
 */
struct queue {
	__u64 id;
	struct cds_list_head node;
	struct cds_list_head busy_node;
	struct records records;
	__u32 count;
	__u64 moved_at;
	struct pace pace;
	__u64 record_ns;
	__u64 sampled;
	__u64 sampled_at;
	size_t skipped;
	size_t unhandled;
	__u64 dropped_at;
	size_t margin;
	const char *topic;
	size_t topic_len;
	bool is_spare;
	bool ended_before_drain;
	bool has_reader;
	bool is_awaited;
	bool ends_with_gap;
};

/* @q is all zeros. */
void dmring_mux_add_queue(struct dmring_mux *m, struct queue *q, __u64 id);
void dmring_mux_remove_queue(struct dmring_mux *m, struct queue *q);
void dmring_mux_set_spare(struct dmring_mux *m, struct queue *q, bool is_spare);

typedef bool sift_fn(struct dmring_mux *m, const struct dmring_mux_record *r, void *arg);
/* Remove the records of @q for which @stays returns false. */
void dmring_mux_sift(struct dmring_mux *m, struct queue *q, sift_fn *stays, void *arg);

/* The ID of @message is the present time. Call dmring_mux_regulate() afterwards. */
void dmring_mux_enqueue(struct dmring_mux *m, struct queue *q, const struct parts *message);
/* Pass the gap that dmring_next() has just returned to all queues. */
void dmring_mux_enqueue_gap(struct dmring_mux *m, __u64 now);
/* The same for a gap with the message @why. @except, which may be NULL, only loses its messages. */
void dmring_mux_spread_gap(struct dmring_mux *m, const char *why, struct queue *except, __u64 now);
void dmring_mux_dequeue(struct dmring_mux *m, struct queue *q, struct dmring_mux_batch *batch);

/* Pause or resume the messages, as the queues need it. Full ones are searched for stuck readers. */
void dmring_mux_regulate(struct dmring_mux *m, __u64 now);
/* End a pause if the queues have room. */
void dmring_mux_resume_messages(struct dmring_mux *m);
/* Do what is due, and set the timer. */
void dmring_mux_review_queues(struct dmring_mux *m, __u64 now);
/* In a child of fork(): empty all queues. Their readers start again with dmring_mux_take(). */
void dmring_mux_reset_queues(struct dmring_mux *m);

/* Return a queue whose reader is still going to handle records, or NULL. */
const struct queue *dmring_mux_busy_reader(struct dmring_mux *m);
/* Store a name for @q in @text, which has QUEUE_TEXT_SIZE bytes. */
void dmring_mux_describe_queue(const struct queue *q, char *text);
/* Nobody will get the messages of @q, and @taken further ones. A drain has to report that. */
void dmring_mux_count_discarded(struct dmring_mux *m, const struct queue *q, size_t taken);
/* The same for all queues, at the end of a drain */
void dmring_mux_count_unread(struct dmring_mux *m);

#endif /* DMRING_MUX_QUEUES_H */
