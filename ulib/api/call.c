// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: sending requests
 *
 * A connection has its own calls. For a member, this file has the blocking call. The back end
 * enforces deadlines and completes every request, so that needs no timers.
 */
#include <stdio.h>

#include "../backoff.h"
#include "api.h"

#define HELD_TRIES	64	/* each try leaves a reply queued behind the held messages */
#define PROMPT_TRIES	3	/* without a delay */

static const struct dmring_backoff retries = {
	.min_ms = 1, .max_ms = 8, .factor = 1, .step_ms = 1,
};

static int put_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
		       size_t len)
{
	int ret = begin_send(r);

	if (ret)
		return ret;
	ret = r->ops->request(r, q, data, len);
	end_send(r);
	return ret;
}

int dmring_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
		   size_t len)
{
	return put_request(r, q, data, len) ?: submit_for_member(r);
}

static inline __attribute((always_inline)) int
start_call(struct dmring *r, const char *service, const struct dmring_body *body, __u64 cookie,
	   unsigned int flags, int timeout_ms)
{
	int ret = dmring_check_request(r, service, body->len, cookie, flags);
	struct dmring_in_request q;

	if (ret)
		return ret;

	dmring_init_request(&q, service, cookie, flags | body->flags, timeout_ms);
	if (!is_connection(r))
		return dmring_request(r, &q, body->data, body->len);
	return check_unreserved(r) ?: dmring_connection_call_start(r, &q, body->data, body->len);
}

int dmring_call_start(struct dmring *r, const char *service, const void *data, size_t len,
		      __u64 cookie, unsigned int flags, int timeout_ms)
{
	const struct dmring_body body = { .data = data, .len = len };

	return start_call(r, service, &body, cookie, flags, timeout_ms);
}

int dmring_call_start_with(struct dmring *r, const char *service, const void *data, size_t len,
			   __u64 cookie, unsigned int flags, int timeout_ms, const char *headers)
{
	struct dmring_body_space space;
	struct dmring_body body;
	int ret = dmring_body_init(&body, &space, data, len, headers);

	if (!ret)
		ret = start_call(r, service, &body, cookie, flags, timeout_ms);
	dmring_body_free(&body);
	return ret;
}

struct blocked_request {
	struct resend resend;
	const struct dmring_in_request *head;
	const void *data;
};

static int try_request(struct dmring *r, const struct resend *s)
{
	const struct blocked_request *q = container_of(s, struct blocked_request, resend);

	return put_request(r, q->head, q->data, s->len);
}

static __attribute((noinline)) int resend_request(struct dmring *r,
						  const struct dmring_in_request *head,
						  const void *data, size_t len)
{
	struct blocked_request q = { { try_request, len, head->deadline }, head, data };
	int ret = dmring_resend(r, &q.resend);
	char why[WHY_SIZE];

	if (ret != -ETIMEDOUT)
		return ret;

	snprintf(why, sizeof(why), "%s", dmring_why());
	return dmring_fail(ret, "request to service \"%s\" was not sent: %s", head->service, why);
}

/* Send the request and collect all parts of the reply */
static int round_trip(struct dmring *r, const struct dmring_in_request *q, const void *data,
		      size_t len, struct dmring_response *a)
{
	int ret = put_request(r, q, data, len);

	if (ret == -EAGAIN)
		ret = resend_request(r, q, data, len);
	if (ret)
		return ret;

	do {
		ret = r->ops->wait_reply(r, a);
	} while (!ret && !a->error && a->flags & DMRING_REPLY_MORE);

	if (ret)
		a->flags |= DMRING_REPLY_UNKNOWN;
	return ret;
}

/*
 * A remote host whose servers are all full cannot queue the request, so the client has to retry.
 * Stop retrying if the error replies pile up behind unread or held messages.
 */
static bool should_retry(const struct dmring *r, const struct dmring_response *a,
			 unsigned int tries)
{
	return a->error == -EAGAIN && (!a->retained || (r->held && tries < HELD_TRIES)) &&
	       (a->flags & (DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN)) == DMRING_REPLY_RING;
}

static void sleep_before_retry(unsigned int *delay_ms)
{
	struct timespec ts = { .tv_nsec = dmring_back_off(&retries, delay_ms) };

	nanosleep(&ts, NULL);
}

/* Retry until a server takes the request, and wait for the result */
static int call(struct dmring *r, struct dmring_in_request *q, const void *data, size_t len,
		struct dmring_response *a)
{
	unsigned int tries = 0, delay_ms = 0;
	int ret;

	do {
		if (++tries > PROMPT_TRIES)
			sleep_before_retry(&delay_ms);

		q->cookie = SYNC_COOKIE | ++r->calls;
		a->cookie = q->cookie;
		a->len = 0;
		ret = round_trip(r, q, data, len, a);
	} while (!ret && should_retry(r, a, tries) && left_ms(q->deadline));
	return ret;
}

/* Copy request data that points into the log, which may be overwritten during the call. */
static int copy_if_shared(const struct dmring *r, const void **data, size_t len, void **copy)
{
	*copy = NULL;
	if (!len || !r->ops->shared(r, *data))
		return 0;
	*copy = malloc(len);
	if (!*copy)
		return dmring_fail(-ENOMEM, "cannot copy the request: out of memory");
	*data = memcpy(*copy, *data, len);
	return 0;
}

/* The call occupies both sides of a handle of dmring_attach(). */
static int call_alone(struct dmring *r, struct dmring_in_request *q, const void *data, size_t len,
		      struct dmring_response *a)
{
	void *copy;
	int ret;

	if (!may_receive(r))
		return dmring_cannot_receive(r);

	ret = copy_if_shared(r, &data, len, &copy);
	if (ret)
		return ret;

	r->ops->set_calling(r, true);
	ret = call(r, q, data, len, a);
	r->ops->set_calling(r, false);

	free(copy);
	return ret;
}

/* @headers: HEADERS_FLAGS(). Returns 0 if @a has the result, which may be an error too. */
static inline int make_call(struct dmring *r, const char *service, const void *data, size_t len,
			    __u32 headers, int timeout_ms, struct dmring_response *a)
{
	int ret = dmring_check_request(r, service, len, 0, 0);
	struct dmring_in_request q;

	if (ret)
		return ret;

	dmring_init_request(&q, service, 0, headers, timeout_ms);
	/* The ring does not time out a request that is stuck behind a blocked message. */
	a->expires = q.deadline ? q.deadline + GRACE_NS : 0;
	return is_connection(r) ? dmring_connection_call(r, &q, data, len, a) :
				  call_alone(r, &q, data, len, a);
}

ssize_t dmring_call(struct dmring *r, const char *service, const void *data, size_t len,
		    void *buf, size_t size, int timeout_ms)
{
	struct dmring_response a = { .buf = buf, .size = size };
	int ret = make_call(r, service, data, len, 0, timeout_ms, &a);

	if (ret)
		return dmring_name_in_full(ret, service);
	return a.error ? dmring_call_error(service, &a) : (ssize_t)a.len;
}

int dmring_outcome(int error, __u32 flags)
{
	if (!error)
		return DMRING_REPLIED;
	if (!(flags & DMRING_REPLY_RING))
		return DMRING_HANDLER_FAILED;
	return flags & DMRING_REPLY_UNKNOWN ? DMRING_OUTCOME_UNKNOWN : DMRING_NOT_EXECUTED;
}

/* A longer structure is valid if it uses none of its further fields. */
static int check_args(const struct dmring_call_args *args)
{
	size_t i;

	if (!args || args->size < offsetof(struct dmring_call_args, failure) || args->reserved)
		return dmring_fail(-EINVAL, "invalid args: set its size, and zero the rest");

	for (i = sizeof(*args); i < args->size; i++) {
		if (((const __u8 *)args)[i])
			return dmring_fail(-E2BIG, "args sets a field of a newer libdmring");
	}
	return 0;
}

static int call_with_headers(struct dmring *r, const char *service, const void *data, size_t len,
			     const char *headers, int timeout_ms, struct dmring_response *a)
{
	struct dmring_body_space space;
	struct dmring_body body;
	int ret = dmring_body_init(&body, &space, data, len, headers);

	if (!ret)
		ret = make_call(r, service, body.data, body.len, body.flags, timeout_ms, a);
	dmring_body_free(&body);

	if (a->headers && (ret || a->error || !a->headers_len))
		*a->headers = 0;
	else if (a->headers)
		dmring_headers_sanitize(a->headers);
	return ret;
}

ssize_t dmring_call_with(struct dmring *r, const char *service, const void *data, size_t len,
			 void *buf, size_t size, int timeout_ms, struct dmring_call_args *args)
{
	struct dmring_response a = { .buf = buf, .size = size };
	int ret = check_args(args);

	if (ret)
		return ret;

	a.headers = args->reply_headers;
	a.failure = args->size >= sizeof(*args) ? args->failure : NULL;
	if (a.failure)
		dmring_failure_parse(a.failure, 0, NULL, 0);

	ret = call_with_headers(r, service, data, len, args->headers, timeout_ms, &a);
	if (ret && !a.error)
		a.flags |= DMRING_REPLY_RING;
	args->outcome = dmring_outcome(ret ?: a.error, a.flags);

	if (ret)
		return dmring_name_in_full(ret, service);
	return a.error ? dmring_call_error(service, &a) : (ssize_t)a.len;
}
