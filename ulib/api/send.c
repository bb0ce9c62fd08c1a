// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: sending messages, and confirming them
 */
#include "api.h"

/*
 * Messages that are built in place
 */

int dmring_reserve(struct dmring *r, size_t len, void **buf)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (r->open)
		return dmring_fail(-EBUSY, "a reservation is already open; commit or discard it");

	ret = is_connection(r) ? dmring_connection_reserve(r, len, buf) :
				 r->ops->reserve(r, len, buf);
	if (ret)
		return ret;

	r->open = true;
	r->reserved = len;
	return 0;
}

int dmring_commit(struct dmring *r, size_t len)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (!r->open || len > r->reserved)
		return dmring_fail(-EINVAL, "cannot commit: no reservation of that size is open");

	ret = is_connection(r) ? dmring_connection_commit(r, len) : r->ops->commit(r, len);
	if (!ret || ret == -ENOTCONN)
		r->open = false;
	return ret;
}

int dmring_discard(struct dmring *r)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (!r->open)
		return dmring_fail(-EINVAL, "cannot discard: no reservation is open");

	if (is_connection(r))
		dmring_connection_discard(r);
	else
		r->ops->discard(r);
	r->open = false;
	return 0;
}

int dmring_submit(struct dmring *r)
{
	return dmring_api_enter(r) ?: submit(r);
}

/*
 * Messages that are copied. @len includes the headers, and @headers is HEADERS_FLAGS().
 */

static __attribute((cold)) int too_large(struct dmring *r, size_t topic_len, size_t len,
					 __u32 headers)
{
	size_t max = dmring_max_payload(r, topic_len);

	if (headers)
		return dmring_fail(-EMSGSIZE,
				   "a message of %zu bytes with %u bytes of headers is too large: the limit is %zu bytes for both",
				   len - HEADERS_LEN(headers), HEADERS_LEN(headers), max);
	return dmring_fail(-EMSGSIZE,
			   "a message of %zu bytes is too large: the limit is %zu bytes; %s",
			   len, max, max < DMRING_MSG_MAX ? "raise the ring's \"log\" or \"max\"" :
			   "no \"log\" or \"max\" of the ring allows more, so split the message");
}

static __always_inline int send_on_member(struct dmring *r, const void *topic, size_t topic_len,
					  const void *data, size_t len, __u32 headers)
{
	int ret = begin_send(r);

	if (ret)
		return ret;

	ret = r->ops->send(r, topic, topic_len, data, len, headers);
	end_send(r);
	if (!ret && needs_doorbell(r, topic_len))
		return after_doorbell(r->ops->submit_later(r));
	return ret < 0 ? ret : 0;
}

/* Inlined, so that each public function keeps only what its kind of message needs */
static __always_inline int try_send(struct dmring *r, const void *topic, size_t topic_len,
				    const void *data, size_t len, __u32 headers)
{
	int ret;

	if (len > DMRING_MSG_MAX)
		ret = -EMSGSIZE;
	else if (!is_connection(r))
		ret = send_on_member(r, topic, topic_len, data, len, headers);
	else
		ret = check_unreserved(r) ?:
		      dmring_connection_send(r, topic, topic_len, data, len, headers);

	return ret == -EMSGSIZE ? too_large(r, topic_len, len, headers) : ret;
}

struct blocked_message {
	struct resend resend;
	const void *topic;
	size_t topic_len;
	struct dmring_body body;
};

static int try_message(struct dmring *r, const struct resend *s)
{
	const struct blocked_message *m = container_of(s, struct blocked_message, resend);

	return try_send(r, m->topic, m->topic_len, m->body.data, m->body.len, m->body.flags);
}

static __always_inline int send_or_wait(struct dmring *r, const void *topic, size_t topic_len,
					const void *data, size_t len, __u32 headers, int timeout_ms)
{
	int ret = try_send(r, topic, topic_len, data, len, headers);
	struct blocked_message m;

	if (ret != -EAGAIN)
		return ret;

	/* Only the subscribers need space for a message with a topic. The back end knows them. */
	m = (struct blocked_message){
		.resend = { try_message, topic_len ? 0 : len, deadline_in(timeout_ms) },
		.topic = topic, .topic_len = topic_len, .body = { data, len, headers },
	};
	return dmring_resend(r, &m.resend);
}

int dmring_send(struct dmring *r, const void *data, size_t len)
{
	return dmring_api_enter(r) ?: try_send(r, NULL, 0, data, len, 0);
}

int dmring_send_watermark(struct dmring *r, const void *data, size_t len)
{
	return dmring_api_enter(r) ?: try_send(r, NULL, 0, data, len, DMRING_REC_WATERMARK);
}

int dmring_send_wait(struct dmring *r, const void *data, size_t len, int timeout_ms)
{
	return dmring_api_enter(r) ?: send_or_wait(r, NULL, 0, data, len, 0, timeout_ms);
}

int dmring_publish(struct dmring *r, const void *topic, size_t topic_len, const void *data,
		   size_t len)
{
	return check_topic(r, topic, topic_len, false) ?:
	       try_send(r, topic, topic_len, data, len, 0);
}

int dmring_publish_wait(struct dmring *r, const void *topic, size_t topic_len, const void *data,
			size_t len, int timeout_ms)
{
	return check_topic(r, topic, topic_len, false) ?:
	       send_or_wait(r, topic, topic_len, data, len, 0, timeout_ms);
}

int dmring_publish_with(struct dmring *r, const void *topic, size_t topic_len, const void *data,
			size_t len, int timeout_ms, const char *headers)
{
	int ret = check_topic(r, topic, topic_len, !topic);
	struct dmring_body_space space;
	struct dmring_body body;

	if (ret)
		return ret;

	ret = dmring_body_init(&body, &space, data, len, headers);
	if (!ret)
		ret = send_or_wait(r, topic, topic_len, body.data, body.len, body.flags,
				   timeout_ms);
	dmring_body_free(&body);
	return ret;
}

/*
 * Confirmations
 */

static __u64 accepted(struct dmring *r)
{
	return is_connection(r) ? dmring_connection_accepted(r) : r->ops->accepted(r);
}

static int confirm(struct dmring *r, __u64 first, __u64 last, int timeout_ms)
{
	return is_connection(r) ? dmring_connection_confirm(r, first, last, timeout_ms) :
				  r->ops->confirm(r, first, last, timeout_ms);
}

/* A connection checks that itself. With calls, the count includes what events have reported. */
static int report_dropped_jobs(struct dmring *r)
{
	__u64 before = r->reported_drops;

	if (is_connection(r) || r->flags & DMRING_CALLS)
		return 0;

	r->reported_drops = r->ops->undelivered(r);
	if (r->reported_drops == before)
		return 0;
	return dmring_fail(-ECONNRESET,
			   "the messages were delivered, but a full queue group has lost %llu jobs; see \"ringctl health\"",
			   r->reported_drops - before);
}

int dmring_flush(struct dmring *r, int timeout_ms)
{
	return dmring_api_enter(r) ?: confirm(r, 0, accepted(r), timeout_ms) ?:
	       report_dropped_jobs(r);
}

int dmring_confirm(struct dmring *r, uint64_t first, uint64_t last, int timeout_ms)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (!first || last > accepted(r))
		return dmring_fail(-EINVAL, "cannot confirm: messages have numbers from 1 to %llu",
				   accepted(r));
	return first <= last ? confirm(r, first, last, timeout_ms) : 0;
}

uint64_t dmring_accepted(struct dmring *r)
{
	return dmring_check_handle(r) ? 0 : accepted(r);
}
