// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the results that only the connection knows, for the statistics of services
 *
 * The ring counts replies and its own timeouts. It cannot know whether another failure is final,
 * because the connection may repeat the call or serve it itself. Nor does it see a call that ends
 * before it is sent. The connection reports those results, so that each call counts once.
 *
 * Calls often fail because the input space is full. Equal reports then wait as one.
 */
#include "reports.h"
#include "wake.h"

#define WAITING_MAX	64	/* further kinds of reports are not counted */

struct report {
	struct report *next;
	struct dmring_in_request head;
	struct dmring_in_report body;
};

static bool is_wanted(const struct connection *c, const struct own_call *call)
{
	return c->queue.flags & DMRING_REQUEST_REPORTED && call->queued.head.service[0];
}

static struct report report_of(const struct own_call *call, const struct dmring_msg *result)
{
	const struct dmring_in_request *request = &call->queued.head;
	struct report r = {
		.head.flags = DMRING_REQUEST_REPORT | (request->flags & DMRING_REQUEST_ONE_WAY),
		.body.error = -result->error,
		.body.flags = result->flags & (DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN),
		.body.count = 1,
	};

	memcpy(r.head.service, request->service, sizeof(r.head.service));
	if (!(result->flags & DMRING_REPLY_RING))
		r.body.latency = now_ns() - call->begun_at;
	return r;
}

/* Without space or a member, it returns false. That is no error of the program's operation. */
static bool put(struct connection *c, const struct report *r)
{
	if (!c->member || !(c->queue.flags & DMRING_REQUEST_REPORTED))
		return false;
	if (!c->ops->request(c->member, &r->head, &r->body, sizeof(r->body)))
		return true;

	why_clear();
	return false;
}

/* After a failure, the next submit notices that the member is lost. */
static void ring_doorbell(struct connection *c)
{
	if (c->member && c->ops->submit(c->member) == -ENOTCONN)
		store_relaxed(&c->is_unsubmitted, true);
}

/* Returns false if @more is of another kind. The latency becomes the mean. */
static bool merge(struct report *r, const struct report *more)
{
	struct dmring_in_report *body = &r->body;

	if (memcmp(&r->head, &more->head, sizeof(r->head)) || body->error != more->body.error ||
	    body->flags != more->body.flags || body->count == UINT32_MAX)
		return false;

	body->latency = (body->latency * body->count + more->body.latency) / (body->count + 1);
	body->count++;
	return true;
}

static void keep(struct connection *c, const struct report *r)
{
	struct report **at = &c->reports;
	unsigned int count = 0;

	for (; *at; at = &(*at)->next, count++) {
		if (merge(*at, r))
			return;
	}

	*at = count < WAITING_MAX ? malloc(sizeof(*r)) : NULL;
	if (!*at)
		return;

	/* The background thread tries again, so it must not rest. */
	**at = *r;
	if (!c->background.waiter.deadline)
		dmring_conn_wake(c, &c->background.waiter);
}

static void free_first(struct connection *c)
{
	struct report *first = c->reports;

	c->reports = first->next;
	free(first);
}

void dmring_report_result(struct connection *c, const struct own_call *call,
			  const struct dmring_msg *result)
{
	struct report r;

	if (!is_wanted(c, call))
		return;

	r = report_of(call, result);
	if (put(c, &r))
		ring_doorbell(c);
	else
		keep(c, &r);
}

/* Without space, the ring counts its own result instead. */
void dmring_report_abandoned(struct connection *c, const struct own_call *call,
			     const struct dmring_msg *result)
{
	struct report r;

	if (!is_wanted(c, call) || call->queued.head.flags & DMRING_REQUEST_ONE_WAY)
		return;

	r = report_of(call, result);
	r.head.cookie = call->queued.head.cookie;
	if (put(c, &r))
		store_relaxed(&c->is_unsubmitted, true);
}

void dmring_report_flush(struct connection *c)
{
	bool has_sent = false;

	while (c->reports && put(c, c->reports)) {
		free_first(c);
		has_sent = true;
	}

	if (has_sent)
		ring_doorbell(c);
}

void dmring_report_discard(struct connection *c)
{
	while (c->reports)
		free_first(c);
}
