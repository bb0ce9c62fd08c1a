// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: queued requests, retried while the input space or all servers are full
 *
 *	dmring_call_queue() --> in flight (hashed by cookie) --reply--> dmring_next()
 *	         |               ^                    |
 *	      no space     timer or any reply     servers full
 *	         |               |                    |
 *	         '--------> waiting (FIFO) <----------'
 *
 * Each service has its own waiting list and credits, its lane. A full service thus delays no
 * request to another one.
 *
 * Credits limit the send rate. Each reply means that a server has finished a request, and adds two
 * credits. A "servers full" error removes all credits. Without replies, a timer with exponential
 * back-off adds credits: one after that error, and twice as many each time that none follows. So
 * only a few requests bounce at a time, and servers that hold their requests are still filled.
 *
 * Threads: the receive side resends requests, so one thread must own both sides.
 */
#include <errno.h>
#include <stdlib.h>
#include <urcu/hlist.h>
#include <urcu/list.h>

#include "clock.h"
#include "internal.h"

#define BUCKETS		1024U
#define LANE_BUCKETS	128U
#define INITIAL_CREDITS	64U
#define MAX_CREDITS	256U
#define MIN_BACKOFF_MS	1U
#define MAX_BACKOFF_MS	50U

/* A copy of a request. @next links it into a hash bucket or into the waiting list. */
struct queued_request {
	struct queued_request *next;
	struct lane *lane;
	__u64 cookie;
	__u64 deadline;		/* ns, 0 for none */
	unsigned int flags;
	size_t len;
	__u8 data[];
};

/**
 * struct lane - the queued requests to one service; it exists while there are any
 * @hash_node: in the queue's lanes
 * @waiting_node: in the queue's waiting, while @first is set
 * @first: head of the waiting list
 * @last: tail pointer of the waiting list
 * @requests: number of requests, waiting or in flight
 * @credits: number of requests that may be sent now
 * @refill: credits that the timer adds when there are none
 * @backoff_ms: current back-off; 0 after a reply
 * @retry_at: earliest time (ns) of the next retry; 0 for immediately
 * @service: the service name
 */
struct lane {
	struct cds_hlist_node hash_node;
	struct cds_list_head waiting_node;
	struct queued_request *first;
	struct queued_request **last;
	size_t requests;
	unsigned int credits;
	unsigned int refill;
	unsigned int backoff_ms;
	__u64 retry_at;
	char service[DMRING_NAME_SIZE];
};

/**
 * struct dmring_retry_queue - a member's queued requests; owned by its one thread
 * @sent: requests in flight, hashed by cookie
 * @lanes: all lanes, hashed by service name
 * @waiting: the lanes that have waiting requests
 * @return_flag: DMRING_REQUEST_RETURN, or 0 if the kernel module is too old for it. The flag was
 *               added together with dmring_wake(), which serves as the probe
 */
struct dmring_retry_queue {
	struct queued_request *sent[BUCKETS];
	struct cds_hlist_head lanes[LANE_BUCKETS];
	struct cds_list_head waiting;
	unsigned int return_flag;
};

static struct queued_request **bucket(struct dmring_retry_queue *q, __u64 cookie)
{
	return &q->sent[cookie % BUCKETS];
}

/* Find or create the lane of @service. Returns NULL if out of memory. */
static struct lane *get_lane(struct dmring_retry_queue *q, const char *service)
{
	struct cds_hlist_head *head = &q->lanes[name_hash(service) % LANE_BUCKETS];
	struct lane *lane;

	cds_hlist_for_each_entry_2(lane, head, hash_node) {
		if (!strcmp(lane->service, service))
			return lane;
	}
	lane = calloc(1, sizeof(*lane));
	if (!lane)
		return NULL;
	lane->last = &lane->first;
	lane->credits = INITIAL_CREDITS;
	lane->refill = 1;
	strcpy(lane->service, service);
	cds_hlist_add_head(&lane->hash_node, head);
	return lane;
}

/* The last request also frees its lane. */
static void free_request(struct queued_request *p)
{
	if (!--p->lane->requests) {
		cds_hlist_del(&p->lane->hash_node);
		free(p->lane);
	}
	free(p);
}

static void enqueue(struct dmring_retry_queue *q, struct queued_request *p)
{
	struct lane *lane = p->lane;

	if (!lane->first)
		cds_list_add_tail(&lane->waiting_node, &q->waiting);
	p->next = NULL;
	*lane->last = p;
	lane->last = &p->next;
}

/* Remove the first waiting request, which is followed by @next. */
static void dequeue(struct lane *lane, struct queued_request *next)
{
	lane->first = next;
	if (next)
		return;
	lane->last = &lane->first;
	cds_list_del(&lane->waiting_node);
}

static void back_off(struct lane *lane)
{
	lane->backoff_ms = lane->backoff_ms ? lane->backoff_ms * 2 : MIN_BACKOFF_MS;
	if (lane->backoff_ms > MAX_BACKOFF_MS)
		lane->backoff_ms = MAX_BACKOFF_MS;
	lane->retry_at = now_ns() + lane->backoff_ms * 1000000ULL;
}

/* An expired request is sent too; the ring then fails it with a timeout. */
static int send_one(struct dmring *r, struct queued_request *p)
{
	struct queued_request **at = bucket(r->retry_queue, p->cookie);
	int ret = dmring_request(r, p->lane->service, p->data, p->len, p->cookie,
				 p->flags | r->retry_queue->return_flag, left_ms(p->deadline));

	if (!ret) {
		p->next = *at;
		*at = p;
	}
	return ret;
}

static struct dmring_retry_queue *get_queue(struct dmring *r)
{
	if (!r->retry_queue) {
		r->retry_queue = calloc(1, sizeof(*r->retry_queue));
		if (!r->retry_queue)
			return NULL;
		CDS_INIT_LIST_HEAD(&r->retry_queue->waiting);
		if (r->ops->wake(r) != -EOPNOTSUPP)
			r->retry_queue->return_flag = DMRING_REQUEST_RETURN;
		why_clear();
	}
	return r->retry_queue;
}

static struct queued_request *copy_request(const void *data, size_t len, __u64 cookie,
					   unsigned int flags, int timeout_ms)
{
	struct queued_request *p = malloc(sizeof(*p) + len);

	if (!p)
		return NULL;
	p->cookie = cookie;
	p->deadline = timeout_ms < 0 ? 0 : now_ns() + timeout_ms * 1000000ULL;
	p->flags = flags;
	p->len = len;
	if (len)
		memcpy(p->data, data, len);
	return p;
}

/* Send a new request, or let it wait. It is freed after an error. */
static int submit(struct dmring *r, struct lane *lane, struct queued_request *p)
{
	int ret;

	p->lane = lane;
	lane->requests++;
	ret = lane->first || !lane->credits ? -EAGAIN : send_one(r, p);
	if (ret && ret != -EAGAIN) {
		free_request(p);
		return ret;
	}
	if (ret)
		enqueue(r->retry_queue, p);
	else
		lane->credits--;
	if (!lane->retry_at && (!lane->credits || ret))
		back_off(lane);
	return 0;
}

int dmring_call_queue(struct dmring *r, const char *service, const void *data, size_t len,
		      __u64 cookie, unsigned int flags, int timeout_ms)
{
	int ret = dmring_check_request(r, service, len, cookie, flags);
	struct queued_request *p;
	struct lane *lane;

	if (ret)
		return ret;
	if (flags & DMRING_REQUEST_ONE_WAY)
		return dmring_fail(-EINVAL,
				   "cannot queue a one-way request; use dmring_call_start()");
	p = get_queue(r) ? copy_request(data, len, cookie, flags, timeout_ms) : NULL;
	lane = p ? get_lane(r->retry_queue, service) : NULL;
	if (lane)
		return submit(r, lane, p);
	free(p);
	return dmring_fail(-ENOMEM, "cannot queue the request: out of memory");
}

static bool servers_are_full(const struct dmring_msg *m)
{
	return m->error == -EAGAIN &&
	       (m->flags & (DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN)) == DMRING_REPLY_RING;
}

static void remove_credits(struct lane *lane)
{
	if (lane->credits)
		back_off(lane);
	lane->credits = 0;
	lane->refill = 1;
}

static void add_credits(struct lane *lane)
{
	lane->credits = lane->credits < MAX_CREDITS ? lane->credits + 2 : MAX_CREDITS;
	lane->backoff_ms = 0;
	lane->retry_at = 0;
}

bool dmring_retry_requeue(struct dmring *r, const struct dmring_msg *m)
{
	struct dmring_retry_queue *q = r->retry_queue;
	struct queued_request **at, *p;

	if (!q || m->type != DMRING_REC_REPLY || m->flags & DMRING_REPLY_MORE)
		return false;
	for (at = bucket(q, m->ref); *at && (*at)->cookie != m->ref; at = &(*at)->next)
		;
	p = *at;
	if (!p)
		return false;
	*at = p->next;
	if (servers_are_full(m)) {
		enqueue(q, p);
		remove_credits(p->lane);
		return true;
	}
	add_credits(p->lane);
	free_request(p);
	return false;
}

/* Complete a request that cannot be sent, with an error reply in r->msg */
static int fail_request(struct dmring *r, struct queued_request *p, int error)
{
	r->msg = (struct dmring_msg){
		.type = DMRING_REC_REPLY, .flags = DMRING_REPLY_RING, .ref = p->cookie,
		.error = error, .data = "",
	};
	free_request(p);
	why_clear();	/* the reply carries the error */
	return 1;
}

static void refill(struct lane *lane)
{
	if (lane->credits)
		return;
	lane->credits = lane->refill;
	if (lane->refill < MAX_CREDITS)
		lane->refill *= 2;
}

static int flush_lane(struct dmring *r, struct lane *lane)
{
	for (refill(lane); lane->first && lane->credits; lane->credits--) {
		struct queued_request *p = lane->first, *next = p->next;
		int ret = send_one(r, p);

		if (ret == -EAGAIN || ret == -ENOLINK || ret == -EBUSY)
			break;
		dequeue(lane, next);
		if (ret)
			return fail_request(r, p, ret);
	}
	/* without credits, a request that comes back would not start the back-off */
	if (lane->first || !lane->credits)
		back_off(lane);
	why_clear();	/* a failed send is retried */
	return 0;
}

int dmring_retry_flush(struct dmring *r)
{
	struct dmring_retry_queue *q = r->retry_queue;
	struct lane *lane, *next;
	__u64 now;

	if (!q || cds_list_empty(&q->waiting))
		return 0;
	now = now_ns();
	cds_list_for_each_entry_safe(lane, next, &q->waiting, waiting_node) {
		if (lane->retry_at <= now && flush_lane(r, lane))
			return 1;
	}
	return 0;
}

int dmring_retry_timeout(const struct dmring *r)
{
	struct dmring_retry_queue *q = r->retry_queue;
	__u64 at = ~0ULL;
	struct lane *lane;

	if (!q || cds_list_empty(&q->waiting))
		return -1;
	cds_list_for_each_entry(lane, &q->waiting, waiting_node)
		at = lane->retry_at < at ? lane->retry_at : at;
	return at ? left_ms(at) : 0;
}

static void free_list(struct queued_request *p)
{
	struct queued_request *next;

	for (; p; p = next) {
		next = p->next;
		free_request(p);
	}
}

void dmring_retry_free(struct dmring_retry_queue *q)
{
	struct lane *lane, *next;
	unsigned int i;

	if (!q)
		return;
	for (i = 0; i < BUCKETS; i++)
		free_list(q->sent[i]);
	cds_list_for_each_entry_safe(lane, next, &q->waiting, waiting_node)
		free_list(lane->first);
	free(q);
}
