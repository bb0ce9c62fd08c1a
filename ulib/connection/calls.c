// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: beginning, awaiting and cancelling the calls of a connection
 */
#include <stdio.h>
#include <sys/param.h>

#include "../arguments.h"
#include "../thread.h"
#include "background.h"
#include "batch.h"
#include "entry.h"
#include "inbox.h"
#include "loopback.h"
#include "results.h"
#include "send.h"
#include "state.h"
#include "wait.h"

#define NEVER_OWN	(DMRING_REQUEST_OTHERS | DMRING_REQUEST_EACH)
#define UNORDERED	(DMRING_REQUEST_RETURN | DMRING_REQUEST_QUEUE)
#define READER_MS	250	/* for another thread to begin reading */
#define DEADLOCK_S	10	/* for a call that replicas may be waiting for */

/**
 * struct begun_call - a call of dmring_call_begin(); its request follows it
 * @result: what the program has; filled in by the first wait that finds the call done
 * @c: NULL if the call has failed before it was queued
 * @failure: the details of a handler's failure, or NULL
 * @why: the message of @result. Until then, the full name of a service that may be abbreviated
 */
struct begun_call {
	struct dmring_result result;
	struct connection *c;
	struct own_call call;
	struct dmring_response response;
	struct dmring_failure *failure;
	char why[WHY_SIZE];
};

static inline int put_request(struct connection *c, struct dmring_queued *p, __u32 more_flags)
{
	__u32 flags = p->head.flags;
	int ret;

	p->head.flags = (flags | more_flags) & ~DMRING_REQUEST_OTHERS;
	ret = c->ops->request(c->member, &p->head, p->data, p->len);
	p->head.flags = flags;

	if (!ret)
		store_relaxed(&c->is_unsubmitted, true);
	return ret;
}

static inline __u32 ring_flags(const struct connection *c, const struct own_call *call)
{
	return call->loop ? c->queue.flags : c->queue.flags & ~DMRING_REQUEST_SELF;
}

/* The queue must not change now, so the next wait deals with a lost member. */
int dmring_conn_send_request(struct dmring *r, struct dmring_queued *p)
{
	struct own_call *call = container_of(p, struct own_call, queued);
	struct connection *c = connection_of(r);
	int ret;

	if (call->loop && dmring_loopback_skips_ring(c, call))
		return -EAGAIN;

	ret = c->member ? put_request(c, p, ring_flags(c, call)) : -EAGAIN;
	return ret == -ENOTCONN ? -EAGAIN : ret;
}

static inline void init_call(struct connection *c, struct own_call *call, enum call_kind kind,
			     const struct dmring_in_request *head, const void *data, size_t len)
{
	call->queued.head = *head;
	call->queued.head.cookie = ++c->r.calls;
	call->queued.data = data;
	call->queued.len = len;

	call->kind = kind;
	call->cookie = head->cookie;
	call->is_done = false;
	call->has_parts = false;
	call->may_have_run = false;
	call->has_own_deadline = false;
	call->first_error = 0;
	call->reply = NULL;
	call->notice = NULL;

	call->loop = LOOP_NONE;
	if (c->settings.next_number && !(head->flags & NEVER_OWN) &&
	    dmring_loopback_serves(c, head->service, &call->service)) {
		call->loop = LOOP_IN_RING;
		call->begun_at = now_ns();
	}
}

/*
 * Replicas whose handlers call their own service can all be waiting for each other. Unless the
 * connection can serve such a call itself, only a deadline ends that.
 */
static __attribute((noinline)) void prevent_deadlock(struct connection *c, struct own_call *call)
{
	struct dmring_in_request *head = &call->queued.head;
	__u32 service;

	if (head->deadline || head->flags & DMRING_REQUEST_ONE_WAY)
		return;
	if (call->loop && c->loopback.is_promised)
		return;
	if (!call->loop && !dmring_loopback_serves(c, head->service, &service))
		return;

	head->deadline = deadline_in(DEADLOCK_S * 1000);
	call->has_own_deadline = true;
}

static inline bool may_have_handlers(const struct connection *c)
{
	return c->serving.count || c->serving.has_one_way;
}

/* @call has entered the queue. The background thread must not rest while it may need a recall. */
static inline void watch_if_own(struct connection *c, struct own_call *call)
{
	if (!call->loop)
		return;

	dmring_loopback_add(c, call);
	dmring_conn_review(c);
}

static int no_memory(void)
{
	return dmring_fail(-ENOMEM, "cannot send the request: out of memory");
}

static int prepare_notice(struct connection *c, struct own_call *call)
{
	struct dmring_msg empty = { .type = DMRING_REC_REPLY, .data = "" };

	return dmring_conn_copy(c, &call->notice, &empty) ? 0 : no_memory();
}

/* Without a member, the call waits for the next one. */
static int queue_call(struct connection *c, struct own_call *call)
{
	int ret = require_member(c);

	return ret && ret != -EAGAIN ? ret : dmring_queue_add(&c->queue, &call->queued);
}

/* No thread may be waiting for the call. */
static void leave_to_others(struct connection *c)
{
	submit_unless_batching(c);
	dmring_conn_review(c);
}

static bool has_result(struct connection *c, const struct waiter *w)
{
	(void)c;
	return w->call->is_done;
}

static int timed_out(struct connection *c, const struct own_call *call, __u32 flags)
{
	struct dmring_response timeout = { .error = -ETIMEDOUT, .flags = flags };
	const char *service = call->queued.head.service;

	if (!call->queued.is_sent && !c->member)
		return dmring_fail(-ETIMEDOUT, "request to service \"%s\" was not sent in time: %s",
				   service, c->why);
	if (dmring_conn_lacks_quorum(c))
		return dmring_fail(-ETIMEDOUT,
				   "request to service \"%s\" has timed out: " NO_QUORUM_TEXT "%s",
				   service,
				   flags & DMRING_REPLY_UNKNOWN ? "; the outcome is unknown" : "");
	if (call->has_own_deadline)
		return dmring_fail(-ETIMEDOUT,
				   "request to own service \"%s\" had no reply within %d s, so its servers may be waiting for each other; pass a timeout, or see dmring_serve_self(3)",
				   service, DEADLOCK_S);
	if (call->queued.head.flags & DMRING_REQUEST_ONE_WAY)
		return dmring_fail(-ETIMEDOUT,
				   "one-way request to service \"%s\" failed: the ring has not taken it before the deadline; %s",
				   service,
				   flags & DMRING_REPLY_UNKNOWN ? "the outcome is unknown" :
				   "the service's queue may be full, or this host drained");
	return dmring_call_error(service, &timeout);
}

/* Returns the error of the failed call, with its message. */
static int error_of(struct connection *c, const struct own_call *call)
{
	const char *service = call->queued.head.service;

	if (call->response->error == -ETIMEDOUT && call->response->flags & DMRING_REPLY_RING)
		return timed_out(c, call, call->response->flags);
	if (call->response->error == -ESRCH && call->response->flags & DMRING_REPLY_RING &&
	    call->queued.head.flags & DMRING_REQUEST_OTHERS)
		return dmring_fail(-ESRCH,
				   "request to service \"%s\" failed: nobody serves it, except the caller, which cannot read while it waits",
				   service);
	return dmring_call_error(service, call->response);
}

/*
 * dmring_call()
 */

/* A thread has one such call at a time and keeps its time, so it needs no credit and no timer. */
static inline bool send_at_once(struct connection *c, struct own_call *call)
{
	check_member(c);
	if (!cds_list_empty(&c->queue.waiting) || dmring_conn_send_request(&c->r, &call->queued))
		return false;

	dmring_queue_add_sent(&c->queue, &call->queued);
	return true;
}

/* May another thread read the request to an own service? That thread need not be reading now. */
static bool has_other_reader(const struct connection *c)
{
	if (c->serving.readers > 1)
		return true;
	if (!c->has_read)
		return c->loopback.is_promised;
	return c->reader != thread_id() && is_thread_alive(c->reader);
}

static bool has_waiting_reader(struct connection *c)
{
	struct waiter *w;

	cds_list_for_each_entry(w, &c->waiters, node) {
		if (w->needs.what & NEED_READ && w != &c->background.waiter)
			return true;
	}
	return false;
}

/* Is it certain that no other thread will read? The only handler's thread reads all requests. */
static __attribute((noinline)) bool is_only_reader(struct connection *c)
{
	if (c->serving.readers == 1 && c->r.held && c->reader == thread_id() &&
	    pthread_equal(c->serving.reader, pthread_self()))
		return true;
	return !has_waiting_reader(c) && dmring_conn_is_only_thread();
}

/*
 * If no other server takes an own call, another thread has to read it. The program may have just
 * started that thread, so the call waits a moment for its first read. The thread may also exit.
 * Returns -EINTR if @w was interrupted, and else 0.
 */
static __attribute((noinline)) int await_reader(struct connection *c, struct own_call *call,
						struct waiter w)
{
	__u64 deadline = call->queued.head.deadline;
	int step_ms = deadline ? MIN(left_ms(deadline) / 2 + 1, READER_MS) : READER_MS;

	while (left_ms(deadline)) {
		int ret;

		w.deadline = deadline_in(step_ms);
		ret = dmring_conn_wait(c, &w);
		if (ret != -ETIMEDOUT)
			return ret == -EINTR ? ret : 0;

		if (call->loop == LOOP_RETURNED && !has_other_reader(c)) {
			call->queued.head.flags |= DMRING_REQUEST_OTHERS;
			dmring_conn_fail_call(c, &call->queued, -ESRCH);
			break;
		}
	}
	return 0;
}

int dmring_connection_call(struct dmring *r, const struct dmring_in_request *head, const void *data,
			   size_t len, struct dmring_response *response)
{
	struct connection *c = lock_connection(r);
	struct own_call call;
	struct waiter w = {
		.is_done = has_result, .needs.what = NEED_REPLY, .deadline = response->expires,
		.call = &call, .ends_with_drain = true,
	};
	int ret;

	init_call(c, &call, CALL_SYNC, head, data, len);
	call.response = response;
	if (call.loop && is_only_reader(c)) {
		call.queued.head.flags |= DMRING_REQUEST_OTHERS;
		call.loop = LOOP_NONE;
	}
	if (may_have_handlers(c))
		prevent_deadlock(c, &call);
	if (call.has_own_deadline)
		w.deadline = call.queued.head.deadline;

	ret = send_at_once(c, &call) ? 0 : queue_call(c, &call);
	if (ret)
		return unlock_with(c, ret);

	watch_if_own(c, &call);
	if (call.loop)
		await_reader(c, &call, w);

	ret = dmring_conn_wait(c, &w);
	if (!call.is_done)
		dmring_conn_fail_call(c, &call.queued, ret);
	if (c->drain_step != DRAIN_NONE)
		dmring_conn_notify(c);
	return unlock_with(c, response->error ? error_of(c, &call) : 0);
}

/*
 * dmring_call_start() and dmring_call_queue()
 */

/* The request keeps its order among the messages, and so blocks them while it waits. */
static int send_in_order(struct connection *c, struct own_call *call)
{
	struct dmring_queued *p = &call->queued;
	int ret = require_member(c);

	/* In scope process, only the connection's queue can keep it for a recall. */
	if (!ret && call->loop && c->loopback.is_promised &&
	    (!c->kernel || dmring_loopback_skips_ring(c, call)))
		return queue_call(c, call);

	if (!ret) {
		dmring_queue_add_sent(&c->queue, p);
		ret = dmring_queue_start_timer(&c->queue, p) ?:
		      put_request(c, p, ring_flags(c, call) & ~UNORDERED);
		if (ret)
			dmring_queue_remove(&c->queue, p);
	}
	return ret ? dmring_conn_failed_send(c, ret, p->len) : 0;
}

static int start_stream(struct dmring *r, const struct dmring_in_request *head, const void *data,
			size_t len, int (*send)(struct connection *c, struct own_call *call))
{
	struct own_call *call = malloc(sizeof(*call) + len);
	struct connection *c;
	int ret;

	if (!call)
		return no_memory();
	if (len)
		memcpy(call + 1, data, len);

	c = lock_connection(r);
	init_call(c, call, CALL_STREAM, head, call + 1, len);
	ret = prepare_notice(c, call) ?: send(c, call);
	if (ret) {
		dmring_conn_free_item(c, call->notice);
		free(call);
	} else {
		watch_if_own(c, call);
		leave_to_others(c);
	}
	return unlock_with(c, ret);
}

/* @order is UNORDERED for a pipelined job, and else 0. */
static int send_one_way(struct dmring *r, const struct dmring_in_request *head, const void *data,
			size_t len, __u32 order)
{
	struct connection *c = lock_connection(r);
	struct dmring_queued request = { .head = *head, .data = data, .len = len };
	int ret = require_member(c) ?: dmring_conn_expect_losses(c) ?:
		  put_request(c, &request, c->queue.flags & (DMRING_REQUEST_SELF | order));

	if (ret)
		return unlock_with(c, dmring_conn_failed_send(c, ret, len));

	c->one_way_sent += !!c->kernel;
	if (order && !(r->flags & DMRING_BATCH))
		dmring_conn_submit_in_batch(c, true);
	else
		submit_unless_batching(c);
	return unlock_with(c, 0);
}

int dmring_connection_call_start(struct dmring *r, const struct dmring_in_request *head,
				 const void *data, size_t len)
{
	if (head->flags & DMRING_REQUEST_ONE_WAY)
		return send_one_way(r, head, data, len, 0);
	return start_stream(r, head, data, len, send_in_order);
}

int dmring_connection_call_queue(struct dmring *r, const struct dmring_in_request *head,
				 const void *data, size_t len)
{
	if (head->flags & DMRING_REQUEST_ONE_WAY)
		return send_one_way(r, head, data, len, UNORDERED);
	return start_stream(r, head, data, len, queue_call);
}

/*
 * dmring_call_begin()
 */

static struct begun_call *begun_of(struct dmring_result *result)
{
	return container_of(result, struct begun_call, result);
}

/* Without memory, the result has only its error message. */
static void set_failure(struct begun_call *b, const struct dmring_msg *reply)
{
	b->failure = malloc(sizeof(*b->failure));
	b->result.data = b->why;
	if (b->failure) {
		dmring_failure_parse(b->failure, reply->error, reply->data, reply->len);
		b->result.data = b->failure->text;
		b->result.headers = b->failure->headers;
		b->result.code = b->failure->code;
	}
	b->result.len = strlen(b->result.data);
}

/* The message is this thread's. */
static void set_result(struct begun_call *b, int error, __u32 flags)
{
	const struct item *reply = b->call.reply;

	if (error)
		snprintf(b->why, sizeof(b->why), "%s", why_of(dmring_name_in_full(error, b->why)));
	else
		b->why[0] = '\0';
	b->result = (struct dmring_result){
		.error = error, .flags = flags, .why = b->why, .code = "",
		.data = reply ? reply->m.data : "", .len = reply ? reply->m.len : 0,
		.headers = reply ? dmring_headers(&b->c->r, &reply->m) : "",
	};
	if (error && reply)
		set_failure(b, &reply->m);
	why_clear();
}

static int check_begin(struct dmring *r, const char *service, size_t len, unsigned int flags)
{
	int ret = check_connection(r, "dmring_call_begin");

	if (!ret && flags & DMRING_REQUEST_RETURN)
		return dmring_fail(-EINVAL, "invalid flags %#x; this call waits for a free server",
				   flags);
	return ret ?: dmring_check_request(r, service, len, 0, flags & ~DMRING_REQUEST_OTHERS);
}

/* A call that has failed already, with @error, is announced like any other. */
static bool begin(struct begun_call *b, const struct dmring_in_request *head, size_t len, int error)
{
	struct connection *c = lock_connection(&b->c->r);
	struct own_call *call = &b->call;

	init_call(c, call, CALL_BEGUN, head, b + 1, len);
	call->response = &b->response;
	if (may_have_handlers(c))
		prevent_deadlock(c, call);
	if (call->cookie && prepare_notice(c, call))
		return unlock_with(c, false);

	if (!error && head->flags & DMRING_REQUEST_ONE_WAY)
		error = dmring_conn_expect_losses(c);
	error = error ?: queue_call(c, call);
	if (error) {
		set_result(b, error, DMRING_REPLY_RING);
		call->loop = LOOP_NONE;
		dmring_queue_add_sent(&c->queue, &call->queued);
		dmring_conn_fail_call(c, &call->queued, error);
	}

	watch_if_own(c, call);
	leave_to_others(c);
	return unlock_with(c, true);
}

/* The checks have ended with @error, whose message is this thread's. */
static struct dmring_result *new_call(struct dmring *r, const char *service, const void *data,
				      size_t len, __u64 cookie, unsigned int flags, int timeout_ms,
				      int error)
{
	struct begun_call *b = malloc(sizeof(*b) + (error ? 0 : len));
	struct dmring_in_request head;

	if (!b)
		return NULL;
	memset(b, 0, sizeof(*b));
	if (!r || !is_connection(r)) {
		set_result(b, error, DMRING_REPLY_RING);
		return &b->result;
	}

	b->c = connection_of(r);
	if (len && !error)
		memcpy(b + 1, data, len);
	dmring_init_request(&head, error ? "" : service, cookie, flags, timeout_ms);
	if (head.service[DMRING_NAME_SIZE - 2])
		strcpy(b->why, service);
	if (flags & DMRING_REQUEST_ONE_WAY)
		head.flags |= DMRING_REQUEST_RECEIPT;
	if (begin(b, &head, len, error))
		return &b->result;

	free(b);
	return NULL;
}

struct dmring_result *dmring_call_begin(struct dmring *r, const char *service, const void *data,
					size_t len, __u64 cookie, unsigned int flags,
					int timeout_ms)
{
	return new_call(r, service, data, len, cookie, flags, timeout_ms,
			check_begin(r, service, len, flags));
}

struct dmring_result *dmring_call_begin_with(struct dmring *r, const char *service,
					     const void *data, size_t len, __u64 cookie,
					     unsigned int flags, int timeout_ms,
					     const char *headers)
{
	struct dmring_result *result;
	struct dmring_body_space space;
	struct dmring_body body;
	int error = dmring_body_init(&body, &space, data, len, headers);

	if (!error)
		error = check_begin(r, service, body.len, flags);

	result = new_call(r, service, body.data, body.len, cookie, flags | body.flags, timeout_ms,
			  error);
	dmring_body_free(&body);
	return result;
}

/* A server that waits for ever for a call that only it can read would never serve again. */
static int await_result(struct connection *c, struct own_call *call, struct waiter *w)
{
	if (!w->deadline && call->loop && !c->loopback.is_promised && await_reader(c, call, *w))
		return -EINTR;
	return dmring_conn_wait(c, w);
}

int dmring_call_wait(struct dmring_result *result, int timeout_ms)
{
	struct begun_call *b = begun_of(result);
	struct dmring_response *response = &b->response;
	struct waiter w;
	int ret;

	if (!b->c)
		return 0;

	w = waiter_for(lock_connection(&b->c->r), has_result, NEED_REPLY, timeout_ms);
	w.call = &b->call;
	ret = b->call.is_done ? 0 : await_result(b->c, &b->call, &w);
	if (ret == -ETIME && !b->call.is_done)
		dmring_conn_fail_call(b->c, &b->call.queued, ret);
	if (!b->call.is_done)
		return unlock_with(b->c, ret == -ETIMEDOUT ? -EAGAIN : ret);

	if (!result->why)
		set_result(b, response->error ? error_of(b->c, &b->call) : 0, response->flags);
	return unlock_with(b->c, 0);
}

int dmring_connection_call_timed_out(struct dmring_result *result)
{
	struct begun_call *b = begun_of(result);
	struct connection *c = lock_connection(&b->c->r);
	int ret = timed_out(c, &b->call, DMRING_REPLY_RING);

	return unlock_with(c, result->why ? ret : dmring_name_in_full(ret, b->why));
}

/* If the input space is full, the ring is not told. The result says that the outcome is unknown. */
static void cancel(struct connection *c, struct own_call *call)
{
	struct dmring_queued withdrawal = { .head = call->queued.head };

	if (call->is_done)
		return;

	/* Its report must find the call still in the ring. */
	dmring_conn_fail_call(c, &call->queued, -ECANCELED);

	withdrawal.head.flags = DMRING_REQUEST_CANCEL;
	if (call->queued.is_sent && c->queue.flags & DMRING_REQUEST_QUEUE)
		put_request(c, &withdrawal, 0);
	leave_to_others(c);
}

void dmring_call_cancel(struct dmring_result *result)
{
	struct begun_call *b = begun_of(result);

	if (!b->c)
		return;

	cancel(lock_connection(&b->c->r), &b->call);
	pthread_mutex_unlock(&b->c->lock);
}

void dmring_call_end(struct dmring_result *result)
{
	struct begun_call *b = begun_of(result);

	if (b->c) {
		struct connection *c = lock_connection(&b->c->r);
		struct item *notice = b->call.notice;

		if (notice && b->call.is_done)
			dmring_conn_remove(c, notice);
		dmring_conn_free_item(c, notice);
		b->call.notice = NULL;

		cancel(c, &b->call);
		dmring_conn_free_item(c, b->call.reply);
		pthread_mutex_unlock(&c->lock);
	}
	free(b->failure);
	free(b);
}
