// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the replies to the calls of a connection, and their other ends
 */
#include "inbox.h"
#include "loopback.h"
#include "reports.h"
#include "results.h"
#include "serving.h"
#include "wake.h"

static struct own_call *call_of(struct dmring_queued *p)
{
	return container_of(p, struct own_call, queued);
}

/* Hand *@item to dmring_next(), at the place of @reply. */
static void announce(struct connection *c, const struct own_call *call, struct item **item,
		     const struct record *reply)
{
	(*item)->m.ref = call->cookie;
	(*item)->m.flags = reply->m.flags & ~HEADERS_MASK;
	(*item)->m.error = reply->m.error;
	(*item)->place = reply->place;

	dmring_conn_push(c, *item, false);
	if (call->kind == CALL_BEGUN)
		(*item)->owner = item;
	else
		*item = NULL;
}

static void finish(struct connection *c, struct own_call *call, const struct record *last)
{
	struct waiter *w;

	dmring_queue_remove(&c->queue, &call->queued);
	if (call->loop)
		dmring_loopback_remove(c, call);
	call->is_done = true;

	if (call->kind == CALL_STREAM) {
		announce(c, call, call->reply ? &call->reply : &call->notice, last);
		dmring_conn_free_item(c, call->notice);
		free(call);
		return;
	}

	if (call->notice)
		announce(c, call, &call->notice, last);
	cds_list_for_each_entry(w, &c->waiters, node) {
		if (w->call == call)
			dmring_conn_wake(c, w);
	}
}

/* @m ends with headers, which may continue in the next fragment. */
static __attribute((noinline)) void add_with_headers(struct dmring_response *a, struct dmring_msg m)
{
	size_t len = HEADERS_LEN(m.flags), at = a->headers_len;

	m.len -= len;
	m.flags &= ~HEADERS_MASK;
	dmring_response_add(a, &m);

	a->headers_len += len;
	if (!a->headers)
		return;
	if (a->headers_len > DMRING_HEADERS_MAX) {
		*a->headers = 0;
		return;
	}

	memcpy(a->headers + at, (const char *)m.data + m.len, len);
	a->headers[a->headers_len] = 0;
}

static inline void add_to_response(struct dmring_response *a, const struct dmring_msg *m)
{
	if (m->flags & HEADERS_MASK)
		add_with_headers(a, *m);
	else
		dmring_response_add(a, m);
}

/* Returns false if out of memory. An error of the ring needs none. */
static bool add_piece(struct connection *c, struct own_call *call, const struct record *reply)
{
	const struct dmring_msg *m = &reply->m;
	bool is_last = !(m->flags & (DMRING_REPLY_MORE | DMRING_FRAGMENT));

	if (m->error) {
		dmring_conn_free_item(c, call->reply);
		call->reply = NULL;
	}
	if (call->kind != CALL_SYNC && !(m->flags & DMRING_REPLY_RING) &&
	    !dmring_conn_copy(c, &call->reply, m))
		return false;
	if (call->kind != CALL_STREAM)
		add_to_response(call->response, m);
	call->has_parts = true;

	if (is_last)
		finish(c, call, reply);
	else if (call->kind == CALL_STREAM && !(m->flags & DMRING_FRAGMENT))
		announce(c, call, &call->reply, reply);
	return true;
}

/* A repeated request may have run on its first server. */
static struct record final_failure(const struct own_call *call, struct record failure)
{
	if (call->may_have_run) {
		failure.m.flags |= DMRING_REPLY_UNKNOWN;
		if (failure.m.error == -ESRCH)
			failure.m.error = call->first_error ?: -ECONNRESET;
	}
	return failure;
}

static struct record own_failure(const struct own_call *call, int error)
{
	struct record failure = {
		.m = dmring_failure_of(&call->queued, error), .place.is_due = true,
	};

	if (call->loop == LOOP_RETURNED)
		failure.m.flags &= ~DMRING_REPLY_UNKNOWN;
	return final_failure(call, failure);
}

void dmring_conn_fail_call(struct connection *c, struct dmring_queued *p, int error)
{
	struct own_call *call = call_of(p);
	struct record failure = own_failure(call, error);

	if (p->is_sent && (call->loop == LOOP_NONE || call->loop == LOOP_IN_RING))
		dmring_report_abandoned(c, call, &failure.m);
	else
		dmring_report_result(c, call, &failure.m);
	add_piece(c, call, &failure);
}

static void add_ring_failure(struct connection *c, struct own_call *call,
			     const struct record *reply)
{
	struct record failure = final_failure(call, *reply);

	if (call->queued.head.flags & DMRING_REQUEST_RECEIPT ||
	    DMRING_SENDER_REPORTS(-reply->m.error))
		dmring_report_result(c, call, &failure.m);
	add_piece(c, call, &failure);
}

static bool send_again(struct connection *c, struct own_call *call)
{
	if (call->loop) {
		dmring_loopback_remove(c, call);
		dmring_loopback_add(c, call);
	}
	return dmring_queue_retry(&c->queue, &call->queued);
}

static bool is_worth_a_retry(const struct connection *c, const struct own_call *call,
			     const struct dmring_msg *m)
{
	if (!dmring_was_unseen(m) || call->queued.head.flags & DMRING_REQUEST_RETURN)
		return false;
	return m->error == -EAGAIN || m->error == -EOWNERDEAD ||
	       (m->error == -ESRCH && now_ns() < c->servers_by);
}

/* A request may crash each server that runs it, so it is repeated only once. */
static bool outlives_server(const struct own_call *call, int error)
{
	if (!(call->queued.head.flags & DMRING_REQUEST_IDEMPOTENT))
		return false;
	if (call->first_error || call->has_parts)
		return false;
	return error == -EOWNERDEAD || error == -EHOSTDOWN;
}

/* The ring has failed the call with @m. Returns true if it gets another chance. */
static bool retry(struct connection *c, struct own_call *call, const struct dmring_msg *m)
{
	if (call->loop && dmring_loopback_take_back(c, call, m))
		return true;
	if (is_worth_a_retry(c, call, m))
		return send_again(c, call);
	if (!outlives_server(call, m->error))
		return false;

	call->first_error = m->error;
	call->may_have_run = true;
	return send_again(c, call);
}

void dmring_conn_take_reply(struct connection *c, const struct record *reply)
{
	struct dmring_queued *p = dmring_queue_find(&c->queue, reply->m.ref);

	/* The call may have been cancelled, or have timed out. */
	if (!p)
		return;

	if (reply->m.flags & DMRING_REPLY_RING) {
		/* An own call must not overtake the messages that were sent before it. */
		if (call_of(p)->loop && c->kernel)
			dmring_stream_await(c->kernel, &reply->place.rec);
		if (!retry(c, call_of(p), &reply->m))
			add_ring_failure(c, call_of(p), reply);
		return;
	}

	if (!add_piece(c, call_of(p), reply))
		dmring_conn_fail_call(c, p, -ENOMEM);
}

void dmring_conn_reply_to_own(struct connection *c, const struct dmring_in_reply *p,
			      const void *data, size_t len)
{
	struct dmring_queued *call = dmring_queue_find(&c->queue, p->cap & ~LOOPBACK_CAP);
	struct record reply = {
		.m = { .type = DMRING_REC_REPLY, .data = len ? data : "", .len = len,
		       .ref = p->cap & ~LOOPBACK_CAP, .error = -(int)p->error, .flags = p->flags,
		       .ident = dmring_loopback_ident(c) },
		.place.is_due = true,
	};

	if (!call || call_of(call)->loop != LOOP_SERVED)
		return;

	if (!(p->flags & DMRING_REPLY_MORE))
		dmring_report_result(c, call_of(call), &reply.m);
	dmring_conn_take_reply(c, &reply);
}

static bool outlives_member(struct connection *c, struct dmring_queued *p)
{
	if (!p->is_sent)
		return true;
	if (call_of(p)->loop == LOOP_RETURNED)
		return send_again(c, call_of(p));
	if (!(p->head.flags & DMRING_REQUEST_IDEMPOTENT) || call_of(p)->has_parts)
		return false;

	call_of(p)->may_have_run = true;
	return send_again(c, call_of(p));
}

/* The ring has counted the member's calls as cancelled. */
void dmring_conn_break_calls(struct connection *c, bool all)
{
	struct dmring_queued *p, *next;

	cds_list_for_each_entry_safe(p, next, &c->queue.all, node) {
		struct record failure;

		if (!all && outlives_member(c, p))
			continue;

		failure = own_failure(call_of(p), has_ended(c) ? -ENOTCONN : -ECONNRESET);
		add_piece(c, call_of(p), &failure);
	}

	if (all) {
		dmring_report_flush(c);
		dmring_report_discard(c);
	}
}

void dmring_conn_run_queue(struct connection *c)
{
	struct dmring_queued *failed;
	int error;

	while ((failed = dmring_queue_run(&c->queue, true, &error)))
		dmring_conn_fail_call(c, failed, error);
}
