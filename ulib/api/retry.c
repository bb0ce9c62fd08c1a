// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: dmring_call_queue(), and its queue in a handle of dmring_attach()
 *
 * Threads: the receive side resends requests, so one thread must own both sides.
 */
#include "../call-queue.h"
#include "api.h"

struct copied_request {
	struct dmring_queued queued;
	bool is_over;	/* the program has got a timeout, so the ring's own reply is skipped */
	__u8 data[];
};

static struct copied_request *copy_of(struct dmring_queued *p)
{
	return container_of(p, struct copied_request, queued);
}

static void free_request(struct dmring_call_queue *q, struct dmring_queued *p)
{
	dmring_queue_remove(q, p);
	free(copy_of(p));
}

static int send_request(struct dmring *r, struct dmring_queued *p)
{
	p->head.flags |= r->retry_queue->flags;
	return dmring_request(r, &p->head, p->data, p->len);
}

static struct dmring_call_queue *get_queue(struct dmring *r)
{
	if (r->retry_queue)
		return r->retry_queue;

	r->retry_queue = calloc(1, sizeof(*r->retry_queue));
	if (!r->retry_queue)
		return NULL;
	dmring_queue_init(r->retry_queue, r, send_request);
	r->retry_queue->flags = r->ops->queue_flags;
	return r->retry_queue;
}

static int queue_copy(struct dmring *r, const struct dmring_in_request *head, const void *data,
		      size_t len)
{
	struct copied_request *copy = get_queue(r) ? malloc(sizeof(*copy) + len) : NULL;
	int ret;

	if (!copy)
		return dmring_fail(-ENOMEM, "cannot queue the request: out of memory");
	copy->queued = (struct dmring_queued){ .head = *head, .data = copy->data, .len = len };
	copy->is_over = false;
	if (len)
		memcpy(copy->data, data, len);

	ret = dmring_queue_add(r->retry_queue, &copy->queued);
	if (ret)
		free(copy);
	return ret;
}

static int queue_job(struct dmring *r, const struct dmring_in_request *head,
		     const struct dmring_body *body)
{
	if (!is_connection(r) || head->flags & (DMRING_REQUEST_EACH | DMRING_REQUEST_RETURN))
		return dmring_fail(-EINVAL,
				   "cannot queue this one-way request; use dmring_call_start(), or a connection without further flags");

	return check_unreserved(r) ?: dmring_connection_call_queue(r, head, body->data, body->len);
}

static inline __attribute((always_inline)) int
queue_call(struct dmring *r, const char *service, const struct dmring_body *body, __u64 cookie,
	   unsigned int flags, int timeout_ms)
{
	int ret = dmring_check_request(r, service, body->len, cookie, flags);
	struct dmring_in_request head;

	if (ret)
		return ret;

	dmring_init_request(&head, service, cookie, flags | body->flags, timeout_ms);
	if (flags & DMRING_REQUEST_ONE_WAY)
		return queue_job(r, &head, body);
	return is_connection(r) ? dmring_connection_call_queue(r, &head, body->data, body->len) :
				  queue_copy(r, &head, body->data, body->len);
}

int dmring_call_queue(struct dmring *r, const char *service, const void *data, size_t len,
		      __u64 cookie, unsigned int flags, int timeout_ms)
{
	const struct dmring_body body = { .data = data, .len = len };

	return queue_call(r, service, &body, cookie, flags, timeout_ms);
}

int dmring_call_queue_with(struct dmring *r, const char *service, const void *data, size_t len,
			   __u64 cookie, unsigned int flags, int timeout_ms, const char *headers)
{
	struct dmring_body_space space;
	struct dmring_body body;
	int ret = dmring_body_init(&body, &space, data, len, headers);

	if (!ret)
		ret = queue_call(r, service, &body, cookie, flags, timeout_ms);
	dmring_body_free(&body);
	return ret;
}

bool dmring_retry_requeue(struct dmring *r, const struct dmring_msg *m)
{
	struct dmring_call_queue *q = r->retry_queue;
	struct dmring_queued *p;
	bool is_over;

	p = q && m->type == DMRING_REC_REPLY ? dmring_queue_find(q, m->ref) : NULL;
	if (!p)
		return false;

	is_over = copy_of(p)->is_over;
	if (!is_over && m->error == -EAGAIN && dmring_was_unseen(m))
		return dmring_queue_retry(q, p);
	if (!(m->flags & DMRING_REPLY_MORE))
		free_request(q, p);
	return is_over;
}

int dmring_retry_flush(struct dmring *r, bool has_read_all)
{
	struct dmring_call_queue *q = r->retry_queue;
	struct dmring_queued *failed;
	int error;

	failed = q && dmring_queue_needs_run(q) ? dmring_queue_run(q, has_read_all, &error) : NULL;
	if (!failed)
		return 0;

	r->msg = dmring_failure_of(failed, error);
	if (failed->is_sent)
		copy_of(failed)->is_over = true;
	else
		free_request(q, failed);
	return 1;
}

int dmring_retry_timeout(const struct dmring *r)
{
	return r->retry_queue ? left_ms(dmring_queue_due(r->retry_queue)) : -1;
}

void dmring_retry_free(struct dmring_call_queue *q)
{
	struct dmring_queued *p, *next;

	if (!q)
		return;

	cds_list_for_each_entry_safe(p, next, &q->all, node)
		free_request(q, p);
	free(q->timers.heap);
	free(q);
}
