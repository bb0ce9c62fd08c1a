// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: public functions for services, requests, replies and status
 *
 * These functions validate their arguments and call the scope's operations. The scope enforces
 * deadlines and completes every request, so this file needs no timers.
 *
 * dmring.h has the threading rules. This file takes no locks.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "../backoff.h"
#include "../clock.h"
#include "../internal.h"

#define STATUS_BATCH	64
#define HELD_TRIES	64	/* each try leaves a reply queued behind the held messages */
#define PROMPT_TRIES	3	/* without a delay */

static const struct dmring_backoff retries = {
	.min_ms = 1, .max_ms = 8, .factor = 1, .step_ms = 1,
};

static int may_call(struct dmring *r)
{
	int ret = dmring_api_enter(r);

	if (!ret && !(r->flags & DMRING_CALLS))
		ret = dmring_fail(-EOPNOTSUPP, "to use requests, attach with DMRING_CALLS");
	return ret;
}

static int check_large(const struct dmring *r, size_t len)
{
	if (!(r->flags & IS_CONNECTION))
		return dmring_fail(-EMSGSIZE,
				   "the request or reply is too large (at most %u bytes); dmring_connect() allows 1 MiB",
				   DMRING_DIRECT_MAX);
	if (len > DMRING_MSG_MAX)
		return dmring_fail(-EMSGSIZE,
				   "the request or reply is too large (at most %u bytes)",
				   DMRING_MSG_MAX);
	return 0;
}

static inline int may_send(struct dmring *r, size_t len)
{
	int ret = may_call(r);

	return !ret && len > DMRING_DIRECT_MAX ? check_large(r, len) : ret;
}

/* @size includes the terminating NUL */
static int check_text(const char *what, const char *text, size_t size)
{
	size_t len = 0;

	while ((unsigned char)text[len] >= ' ' && text[len] != 0x7f)
		len++;
	if (!text[len] && len < size)
		return 0;

	if (strlen(text) >= size)
		return dmring_fail(-ENAMETOOLONG, "the %s is too long (at most %zu bytes)", what,
				   size - 1);
	return dmring_fail(-EINVAL, "the %s contains a control character", what);
}

static int check_service(const char *service)
{
	if (!service || !service[0])
		return dmring_fail(-EINVAL, "the service name is empty");
	return check_text("service name", service, DMRING_NAME_SIZE);
}

/* ---- services ---- */

static int offer(struct dmring *r, const char *service, bool end, __u32 *handle)
{
	int ret = may_call(r);

	if (!ret)
		ret = check_service(service);
	return ret ? ret : r->ops->offer(r, service, end, handle);
}

int dmring_offer(struct dmring *r, const char *service, __u32 *handle)
{
	__u32 unused;

	return offer(r, service, false, handle ? handle : &unused);
}

int dmring_withdraw(struct dmring *r, const char *service)
{
	__u32 unused;

	return offer(r, service, true, &unused);
}

/* ---- requests ---- */

int dmring_check_request(struct dmring *r, const char *service, size_t len, __u64 cookie,
			 unsigned int flags)
{
	int ret = may_send(r, len);

	if (!ret)
		ret = check_service(service);
	if (ret)
		return ret;
	flags &= ~DMRING_REQUEST_RETURN;
	if (flags & ~DMRING_REQUEST_FLAGS)
		return dmring_fail(-EINVAL, "unknown flags %#x", flags & ~DMRING_REQUEST_FLAGS);
	if (flags & DMRING_REQUEST_EACH && !(flags & DMRING_REQUEST_ONE_WAY))
		return dmring_fail(-EINVAL, "DMRING_REQUEST_EACH requires DMRING_REQUEST_ONE_WAY");
	if (cookie & SYNC_COOKIE)
		return dmring_fail(-EINVAL, "the cookie's top bit is reserved for dmring_call()");
	return 0;
}

void dmring_init_request(struct dmring_in_request *q, const char *service, __u64 cookie,
			 unsigned int flags, int timeout_ms)
{
	memset(q, 0, sizeof(*q));
	q->cookie = cookie;
	q->deadline = timeout_ms < 0 ? 0 : now_ns() + timeout_ms * 1000000ULL;
	q->flags = flags;
	memcpy(q->service, service, strlen(service));
}

/* With DMRING_BATCH, the program submits. A connection has done so already. */
static int submit_unless_batching(struct dmring *r)
{
	return r->flags & (DMRING_BATCH | IS_CONNECTION) ? 0 : dmring_doorbell(r);
}

static int put_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
		       size_t len)
{
	int ret = dmring_send_begin(r);

	if (ret)
		return ret;
	ret = r->ops->request(r, q, data, len);
	dmring_send_end(r);
	return ret;
}

int dmring_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
		   size_t len)
{
	return put_request(r, q, data, len) ?: submit_unless_batching(r);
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
	return dmring_request(r, &q, body->data, body->len);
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
	struct dmring_body body;
	int ret = dmring_body_init(&body, data, len, headers);

	if (!ret)
		ret = start_call(r, service, &body, cookie, flags, timeout_ms);
	dmring_body_free(&body);
	return ret;
}

/* Send the request, waiting for buffer space if necessary */
static int send_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
			size_t len)
{
	int ret = put_request(r, q, data, len), left;

	while (ret == -EAGAIN) {
		left = left_ms(q->deadline);
		if (!left)
			return dmring_fail(-ETIMEDOUT,
					   "request to service \"%s\" was not sent: timed out waiting for buffer space",
					   q->service);
		ret = r->ops->wait(r, DMRING_WAIT_WRITE, len, left);
		if (!ret || ret == -ETIMEDOUT)
			ret = put_request(r, q, data, len);
	}
	return ret;
}

/* Send the request and collect all parts of the reply */
static int round_trip(struct dmring *r, const struct dmring_in_request *q, const void *data,
		      size_t len, struct dmring_response *a)
{
	int ret = send_request(r, q, data, len);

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

int dmring_call_error(const char *service, const struct dmring_response *a)
{
	if (a->flags & DMRING_REPLY_RING)
		return dmring_fail(a->error, "request to service \"%s\" failed: %s%s", service,
				   dmring_end_str(a->error),
				   a->flags & DMRING_REPLY_UNKNOWN ?
				   "; the outcome is unknown" : "");
	return dmring_fail(a->error, "service \"%s\" refused the request: %s", service,
			   a->why[0] ? a->why : dmring_strerror(a->error));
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
	if (!len || !r->ops->shared || !r->ops->shared(r, *data))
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
	int ret = dmring_may_receive(r) ?: copy_if_shared(r, &data, len, &copy);

	if (ret)
		return ret;

	if (r->ops->set_calling)
		r->ops->set_calling(r, true);
	ret = call(r, q, data, len, a);
	if (r->ops->set_calling)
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
	return r->ops->call ? r->ops->call(r, &q, data, len, a) : call_alone(r, &q, data, len, a);
}

ssize_t dmring_call(struct dmring *r, const char *service, const void *data, size_t len,
		    void *buf, size_t size, int timeout_ms)
{
	struct dmring_response a = { .buf = buf, .size = size };
	int ret = make_call(r, service, data, len, 0, timeout_ms, &a);

	if (ret)
		return ret;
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

	if (!args || args->size < sizeof(*args) || args->reserved)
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
	struct dmring_body body;
	int ret = dmring_body_init(&body, data, len, headers);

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
	ret = call_with_headers(r, service, data, len, args->headers, timeout_ms, &a);
	if (ret && !a.error)
		a.flags |= DMRING_REPLY_RING;
	args->outcome = dmring_outcome(ret ?: a.error, a.flags);

	if (ret)
		return ret;
	return a.error ? dmring_call_error(service, &a) : (ssize_t)a.len;
}

/* ---- replies ---- */

/* A server need not know whether its client wants a reply. */
static __attribute((cold)) int reply_to_nobody(const struct dmring *r)
{
	if (r->flags & IS_CONNECTION)
		return 0;
	return dmring_fail(-EINVAL, "cannot reply to a one-way request (capability 0)");
}

static int send_reply(struct dmring *r, __u64 cap, int error, __u32 flags, const void *data,
		      size_t len)
{
	struct dmring_in_reply p = {
		.cap = cap,
		.error = error,
		.flags = flags,
	};
	int ret = may_send(r, len);

	if (ret)
		return ret;
	if (!cap)
		return reply_to_nobody(r);
	ret = dmring_send_begin(r);
	if (ret)
		return ret;
	ret = r->ops->reply(r, &p, data, len);
	dmring_send_end(r);
	return ret ? ret : submit_unless_batching(r);
}

int dmring_reply(struct dmring *r, __u64 cap, const void *data, size_t len)
{
	return send_reply(r, cap, 0, 0, data, len);
}

static inline int reply_and_wait(struct dmring *r, __u64 cap, __u32 flags, const void *data,
				 size_t len, int timeout_ms)
{
	int ret = send_reply(r, cap, 0, flags, data, len);
	__u64 end = ret == -EAGAIN ? deadline_in(timeout_ms) : 0;

	while (ret == -EAGAIN) {
		int left = left_ms(end);

		if (!left)
			return -ETIMEDOUT;
		ret = dmring_wait(r, DMRING_WAIT_WRITE, len, left);
		if (!ret)
			ret = send_reply(r, cap, 0, flags, data, len);
	}
	return ret;
}

int dmring_reply_wait(struct dmring *r, __u64 cap, const void *data, size_t len, int timeout_ms)
{
	return reply_and_wait(r, cap, 0, data, len, timeout_ms);
}

int dmring_reply_with(struct dmring *r, __u64 cap, const void *data, size_t len, int timeout_ms,
		      const char *headers)
{
	struct dmring_body body;
	int ret = dmring_body_init(&body, data, len, headers);

	if (!ret)
		ret = reply_and_wait(r, cap, body.flags, body.data, body.len, timeout_ms);
	dmring_body_free(&body);
	return ret;
}

int dmring_reply_part(struct dmring *r, __u64 cap, const void *data, size_t len)
{
	return send_reply(r, cap, 0, DMRING_REPLY_MORE, data, len);
}

int dmring_refuse_why(struct dmring *r, __u64 cap, int error, const char *why)
{
	int ret = why ? check_text("error message", why, DMRING_WHY_SIZE) : 0;

	if (ret)
		return ret;
	if (!error || error < -ERRNO_MAX || error > ERRNO_MAX)
		return dmring_fail(-EINVAL, "%d is not a valid errno (1 to 4095)", error);
	return send_reply(r, cap, error < 0 ? -error : error, 0, why, why ? strlen(why) : 0);
}

int dmring_refuse(struct dmring *r, __u64 cap, int error)
{
	return dmring_refuse_why(r, cap, error, NULL);
}

/* ---- status ---- */

int dmring_status_set(struct dmring *r, __u32 state, __u32 progress, const char *text)
{
	int ret = dmring_api_enter(r);

	if (!ret && !text)
		ret = dmring_fail(-EINVAL, "the status text is NULL");
	if (!ret)
		ret = check_text("status text", text, DMRING_STATUS_SIZE);
	return ret ? ret : r->ops->status(r, state, progress, text);
}

/* Read in batches, so that @fn runs with no lock held and may call the library. */
int dmring_status_each(struct dmring *r,
		       int (*fn)(const struct dmring_member_status *s, void *arg), void *arg)
{
	struct dmring_member_status batch[STATUS_BATCH];
	int count = 0, n = STATUS_BATCH, i, ret;
	__u64 next = 0;

	if (!fn)
		return dmring_fail(-EINVAL, "the callback is NULL");
	while (n == STATUS_BATCH) {
		ret = dmring_api_enter(r);
		n = ret ? ret : r->ops->statuses(r, &next, batch, STATUS_BATCH);
		for (i = 0; i < n; i++) {
			ret = fn(&batch[i], arg);
			if (ret)
				return ret;
			count++;
		}
	}
	return n < 0 ? n : count;
}
