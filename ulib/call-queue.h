/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the requests of a handle that are waiting or in flight
 *
 * The caller owns the requests, and serialises all functions of one queue.
 */
#ifndef DMRING_CALL_QUEUE_H
#define DMRING_CALL_QUEUE_H

#include <urcu/hlist.h>
#include <urcu/list.h>

#include "internal.h"
#include "timers.h"

#define COOKIE_BUCKETS	1024U
#define LANE_BUCKETS	128U

/**
 * struct dmring_queued - a request in a queue. The caller sets the first three fields
 * @head: its header
 * @data: its payload, which stays valid while it is in the queue
 * @len: length of @data
 * @is_sent: it is in flight. Otherwise it waits
 * @serial: orders the requests by age
 * @node: in the queue's list of all requests
 * @sent_node: in the queue's hash table, while @is_sent
 * @lane_node: in the list of @lane, unless @is_sent
 * @lane: NULL if it has never been subject to credits
 * @timer: ends it if the ring does not
 */
struct dmring_queued {
	struct dmring_in_request head;
	const void *data;
	size_t len;

	bool is_sent;
	__u64 serial;
	struct cds_list_head node;
	struct cds_hlist_node sent_node;
	struct cds_list_head lane_node;
	struct lane *lane;
	struct dmring_timer timer;
};

/**
 * struct dmring_call_queue - the requests of one handle
 * @r: the handle
 * @send: sends a request for @r. After -EAGAIN, -ENOLINK or -EBUSY, the queue tries again
 * @flags: DMRING_REQUEST_* that keep a request from blocking the input space, for @send
 * @serial: that of the newest request
 * @count: the length of @all
 * @all: all requests, oldest first
 * @waiting: the lanes that have waiting requests
 * @timers: the timers of the requests
 * @sent: requests in flight, hashed by cookie
 * @lanes: all lanes, hashed by service name
 */
struct dmring_call_queue {
	struct dmring *r;
	int (*send)(struct dmring *r, struct dmring_queued *p);
	__u32 flags;

	__u64 serial;
	size_t count;
	struct cds_list_head all;
	struct cds_list_head waiting;
	struct dmring_timers timers;
	struct cds_hlist_head sent[COOKIE_BUCKETS];
	struct cds_hlist_head lanes[LANE_BUCKETS];
};

/* @q is zeroed. At its end, the caller removes all requests and frees the timers. */
void dmring_queue_init(struct dmring_call_queue *q, struct dmring *r, typeof(q->send) send);

/* Add @p with a timer, and send it in its turn. After an error, it is not in the queue. */
int dmring_queue_add(struct dmring_call_queue *q, struct dmring_queued *p);
/* Add @p, which the caller sends itself, without a timer. */
void dmring_queue_add_sent(struct dmring_call_queue *q, struct dmring_queued *p);
/* Start the timer of such a request. Returns 0 or -ENOMEM. */
int dmring_queue_start_timer(struct dmring_call_queue *q, struct dmring_queued *p);

/* The oldest request in flight that has @cookie, or NULL */
struct dmring_queued *dmring_queue_find(struct dmring_call_queue *q, __u64 cookie);
/* No server has taken @p, which was in flight. Let it wait again; false if out of memory. */
bool dmring_queue_retry(struct dmring_call_queue *q, struct dmring_queued *p);
/* The caller serves @p. It counts as in flight, and ends at its deadline. False: out of memory. */
bool dmring_queue_take_over(struct dmring_call_queue *q, struct dmring_queued *p);
void dmring_queue_remove(struct dmring_call_queue *q, struct dmring_queued *p);

/*
 * Send the waiting requests that are due. Returns a request that has failed with *@error, or NULL.
 * The caller removes it, unless it is in flight. That happens only with @has_read_all.
 */
struct dmring_queued *dmring_queue_run(struct dmring_call_queue *q, bool has_read_all, int *error);
/* When that must be called again (ns); 0 for never */
__u64 dmring_queue_due(const struct dmring_call_queue *q);

static inline bool dmring_queue_needs_run(const struct dmring_call_queue *q)
{
	return q->timers.count || q->waiting.next != &q->waiting;
}

/* Has the ring ended the request with the reply @m before any server saw it? */
static inline bool dmring_was_unseen(const struct dmring_msg *m)
{
	return (m->flags & (DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN)) == DMRING_REPLY_RING;
}

/* The reply with which the library itself ends @p */
static inline struct dmring_msg dmring_failure_of(const struct dmring_queued *p, int error)
{
	return (struct dmring_msg){
		.type = DMRING_REC_REPLY, .ref = p->head.cookie, .error = error, .data = "",
		.flags = DMRING_REPLY_RING | (p->is_sent ? DMRING_REPLY_UNKNOWN : 0),
	};
}

#endif /* DMRING_CALL_QUEUE_H */
