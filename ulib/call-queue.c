// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: queued requests, retried while the input space or all servers are full
 *
 *	dmring_queue_add() ---> in flight (hashed by cookie) --reply--> the caller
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
 */
#include "backoff.h"
#include "clock.h"
#include "call-queue.h"

#define INITIAL_CREDITS	64U
#define MAX_CREDITS	256U

static const struct dmring_backoff retries = { .min_ms = 1, .max_ms = 50, .factor = 2 };

/**
 * struct lane - the queued requests to one service; it exists while there are any
 * @hash_node: in the queue's lanes
 * @waiting_node: in the queue's waiting, unless @list is empty
 * @list: the waiting requests, oldest first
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
	struct cds_list_head list;
	size_t requests;
	unsigned int credits;
	unsigned int refill;
	unsigned int backoff_ms;
	__u64 retry_at;
	char service[DMRING_NAME_SIZE];
};

void dmring_queue_init(struct dmring_call_queue *q, struct dmring *r, typeof(q->send) send)
{
	q->r = r;
	q->send = send;
	CDS_INIT_LIST_HEAD(&q->all);
	CDS_INIT_LIST_HEAD(&q->waiting);
}

/*
 * Lanes and their credits
 */

/* Find or create the lane of @service. Returns NULL if out of memory. */
static struct lane *get_lane(struct dmring_call_queue *q, const char *service)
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
	CDS_INIT_LIST_HEAD(&lane->list);
	lane->credits = INITIAL_CREDITS;
	lane->refill = 1;
	strcpy(lane->service, service);
	cds_hlist_add_head(&lane->hash_node, head);
	return lane;
}

static bool join_lane(struct dmring_call_queue *q, struct dmring_queued *p)
{
	p->lane = get_lane(q, p->head.service);
	if (p->lane)
		p->lane->requests++;
	return p->lane;
}

static void leave_lane(struct lane *lane)
{
	if (--lane->requests)
		return;

	cds_hlist_del(&lane->hash_node);
	free(lane);
}

static void schedule_retry(struct lane *lane)
{
	lane->retry_at = now_ns() + dmring_back_off(&retries, &lane->backoff_ms);
}

static void remove_credits(struct lane *lane)
{
	if (lane->credits)
		schedule_retry(lane);
	lane->credits = 0;
	lane->refill = 1;
}

static void add_credits(struct lane *lane)
{
	lane->credits = lane->credits < MAX_CREDITS ? lane->credits + 2 : MAX_CREDITS;
	lane->backoff_ms = 0;
	lane->retry_at = 0;
}

static void refill(struct lane *lane)
{
	if (lane->credits)
		return;
	lane->credits = lane->refill;
	if (lane->refill < MAX_CREDITS)
		lane->refill *= 2;
}

/* Let @p wait in its lane, in front of @next. */
static void enqueue(struct dmring_call_queue *q, struct dmring_queued *p,
		    struct cds_list_head *next)
{
	if (cds_list_empty(&p->lane->list))
		cds_list_add_tail(&p->lane->waiting_node, &q->waiting);
	cds_list_add_tail(&p->lane_node, next);
	p->is_sent = false;
}

static void dequeue(struct dmring_queued *p)
{
	cds_list_del(&p->lane_node);
	if (cds_list_empty(&p->lane->list))
		cds_list_del(&p->lane->waiting_node);
}

static struct dmring_queued *waiting_at(struct cds_list_head *node)
{
	return container_of(node, struct dmring_queued, lane_node);
}

/*
 * Requests
 */

static void enlist(struct dmring_call_queue *q, struct dmring_queued *p)
{
	p->serial = ++q->serial;
	p->timer.place = 0;
	cds_list_add_tail(&p->node, &q->all);
	q->count++;
}

static void mark_sent(struct dmring_call_queue *q, struct dmring_queued *p)
{
	p->is_sent = true;
	cds_hlist_add_head(&p->sent_node, &q->sent[p->head.cookie % COOKIE_BUCKETS]);
}

static int send_waiting(struct dmring_call_queue *q, struct dmring_queued *p)
{
	int ret = q->send(q->r, p);

	if (ret)
		return ret;

	dequeue(p);
	mark_sent(q, p);
	p->lane->credits--;
	return 0;
}

static int no_memory(void)
{
	return dmring_fail(-ENOMEM, "cannot queue the request: out of memory");
}

int dmring_queue_start_timer(struct dmring_call_queue *q, struct dmring_queued *p)
{
	__u64 deadline = p->head.deadline;

	if (!deadline)
		return 0;
	return dmring_timer_start(&q->timers, &p->timer, deadline + GRACE_NS) ? no_memory() : 0;
}

int dmring_queue_add(struct dmring_call_queue *q, struct dmring_queued *p)
{
	bool is_its_turn;
	int ret;

	if (!join_lane(q, p))
		return no_memory();
	is_its_turn = p->lane->credits && cds_list_empty(&p->lane->list);
	enlist(q, p);
	enqueue(q, p, &p->lane->list);

	ret = dmring_queue_start_timer(q, p);
	if (!ret)
		ret = is_its_turn ? send_waiting(q, p) : -EAGAIN;
	if (ret && ret != -EAGAIN) {
		dmring_queue_remove(q, p);
		return ret;
	}

	if (!p->lane->retry_at && (!p->lane->credits || ret))
		schedule_retry(p->lane);
	return 0;
}

void dmring_queue_add_sent(struct dmring_call_queue *q, struct dmring_queued *p)
{
	p->lane = NULL;
	enlist(q, p);
	mark_sent(q, p);
}

struct dmring_queued *dmring_queue_find(struct dmring_call_queue *q, __u64 cookie)
{
	struct dmring_queued *p, *oldest = NULL;

	cds_hlist_for_each_entry_2(p, &q->sent[cookie % COOKIE_BUCKETS], sent_node) {
		if (p->head.cookie == cookie)
			oldest = p;
	}
	return oldest;
}

/* It keeps its turn, or a large request could bounce for ever among small ones. */
bool dmring_queue_retry(struct dmring_call_queue *q, struct dmring_queued *p)
{
	struct cds_list_head *list, *next;

	if (!p->lane && !join_lane(q, p))
		return false;

	list = &p->lane->list;
	next = list->next;
	if (next != list && waiting_at(list->prev)->serial < p->serial)
		next = list;
	while (next != list && waiting_at(next)->serial < p->serial)
		next = next->next;

	cds_hlist_del(&p->sent_node);
	enqueue(q, p, next);
	remove_credits(p->lane);
	return true;
}

bool dmring_queue_take_over(struct dmring_call_queue *q, struct dmring_queued *p)
{
	if (p->timer.place)
		dmring_timer_stop(&q->timers, &p->timer);
	if (p->head.deadline && dmring_timer_start(&q->timers, &p->timer, p->head.deadline))
		return false;

	if (!p->is_sent) {
		dequeue(p);
		mark_sent(q, p);
	}
	return true;
}

void dmring_queue_remove(struct dmring_call_queue *q, struct dmring_queued *p)
{
	cds_list_del(&p->node);
	q->count--;
	if (p->is_sent)
		cds_hlist_del(&p->sent_node);
	else
		dequeue(p);

	if (p->timer.place)
		dmring_timer_stop(&q->timers, &p->timer);
	if (!p->lane)
		return;

	if (p->is_sent)
		add_credits(p->lane);
	leave_lane(p->lane);
}

/*
 * Retries and deadlines
 */

static struct dmring_queued *run_lane(struct dmring_call_queue *q, struct lane *lane, __u64 now,
				      int *error)
{
	refill(lane);
	while (!cds_list_empty(&lane->list) && lane->credits) {
		struct dmring_queued *p = waiting_at(lane->list.next);
		bool has_expired = p->head.deadline && p->head.deadline <= now;

		*error = has_expired ? -ETIMEDOUT : send_waiting(q, p);
		why_clear();	/* a failed send is retried, or its reply carries the error */
		if (*error == -EAGAIN || *error == -ENOLINK || *error == -EBUSY)
			break;
		if (*error)
			return p;
	}

	/* without credits, a request that comes back would not start the back-off */
	if (!cds_list_empty(&lane->list) || !lane->credits)
		schedule_retry(lane);
	return NULL;
}

static struct dmring_queued *take_expired(struct dmring_call_queue *q, bool has_read_all, __u64 now)
{
	struct dmring_timer *first = dmring_timer_first(&q->timers);
	struct dmring_queued *p;

	if (!first || first->at > now)
		return NULL;
	p = container_of(first, struct dmring_queued, timer);
	if (p->is_sent && !has_read_all)
		return NULL;

	dmring_timer_stop(&q->timers, first);
	return p;
}

struct dmring_queued *dmring_queue_run(struct dmring_call_queue *q, bool has_read_all, int *error)
{
	__u64 now = now_ns();
	struct dmring_queued *failed = take_expired(q, has_read_all, now);
	struct lane *lane, *next;

	*error = -ETIMEDOUT;
	cds_list_for_each_entry_safe(lane, next, &q->waiting, waiting_node) {
		if (failed)
			break;
		if (lane->retry_at <= now)
			failed = run_lane(q, lane, now, error);
	}
	return failed;
}

__u64 dmring_queue_due(const struct dmring_call_queue *q)
{
	const struct dmring_timer *first = dmring_timer_first(&q->timers);
	__u64 at = first ? first->at : 0;
	struct lane *lane;

	cds_list_for_each_entry(lane, &q->waiting, waiting_node)
		at = earlier(at, lane->retry_at ?: 1);
	return at;
}
