// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: public functions for topics, common to both scopes
 *
 * Threads: see dmring.h. This file takes no locks.
 */
#include <errno.h>

#include "../clock.h"
#include "../internal.h"

static inline int check_topic(struct dmring *r, const void *topic, size_t len, bool prefix)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (len > DMRING_TOPIC_MAX)
		return dmring_fail(-ENAMETOOLONG, "a topic of %zu bytes is too long (at most %u)",
				   len, DMRING_TOPIC_MAX);
	if (len ? !topic : !prefix)
		return dmring_fail(-EINVAL, "the topic is empty");
	return 0;
}

static inline int check_size(struct dmring *r, size_t topic_len, size_t len)
{
	size_t max;

	if (len <= DMRING_MSG_MAX && len + DMRING_TOPIC_HEAD(topic_len) <= r->ops->max_msg(r))
		return 0;
	max = dmring_max_payload(r, topic_len);
	/* An empty message does not fit either if the topic alone is too long for the ring. */
	return max && len <= max ? 0 : dmring_too_large(len, max);
}

static __always_inline int try_publish(struct dmring *r, const void *topic, size_t topic_len,
				       const void *data, size_t len)
{
	int ret = check_topic(r, topic, topic_len, false);

	if (!ret)
		ret = check_size(r, topic_len, len);
	if (!ret)
		ret = dmring_send_begin(r);
	if (ret)
		return ret;
	ret = r->ops->publish(r, topic, topic_len, data, len);
	dmring_send_end(r);

	/* A connection has rung under its lock. */
	return ret || r->flags & (DMRING_BATCH | IS_CONNECTION) ? ret : dmring_message_doorbell(r);
}

int dmring_publish(struct dmring *r, const void *topic, size_t topic_len, const void *data,
		   size_t len)
{
	return try_publish(r, topic, topic_len, data, len);
}

int dmring_publish_wait(struct dmring *r, const void *topic, size_t topic_len, const void *data,
			size_t len, int timeout_ms)
{
	int ret = try_publish(r, topic, topic_len, data, len);
	__u64 end = ret == -EAGAIN ? deadline_in(timeout_ms) : 0;

	while (ret == -EAGAIN) {
		ret = dmring_wait(r, DMRING_WAIT_WRITE, 0, left_ms(end));
		if (!ret)
			ret = dmring_publish(r, topic, topic_len, data, len);
		if (ret == -EAGAIN && !left_ms(end))
			return r->ops->timed_out(r, NO_SPACE_TEXT);
	}
	return ret;
}

static int check_body(struct dmring *r, size_t topic_len, const struct dmring_body *body)
{
	size_t headers_len = HEADERS_LEN(body->flags);
	size_t max = dmring_max_payload(r, topic_len);

	if (body->len <= max)
		return 0;
	return dmring_fail(-EMSGSIZE,
			   "a message of %zu bytes with %zu bytes of headers is too large: the limit is %zu bytes for both",
			   body->len - headers_len, headers_len, max);
}

static int try_body(struct dmring *r, const void *topic, size_t topic_len,
		    const struct dmring_body *body)
{
	int ret = check_body(r, topic_len, body);

	if (!ret)
		ret = dmring_send_begin(r);
	if (ret)
		return ret;

	ret = r->ops->publish_with(r, topic, topic_len, body);
	dmring_send_end(r);
	if (ret || (topic && r->flags & DMRING_BATCH))
		return ret;
	return dmring_message_doorbell(r);
}

static int publish_body(struct dmring *r, const void *topic, size_t topic_len,
			const struct dmring_body *body, int timeout_ms)
{
	int ret = try_body(r, topic, topic_len, body);
	__u64 end = ret == -EAGAIN ? deadline_in(timeout_ms) : 0;

	while (ret == -EAGAIN) {
		ret = dmring_wait(r, DMRING_WAIT_WRITE, topic ? 0 : body->len, left_ms(end));
		if (!ret)
			ret = try_body(r, topic, topic_len, body);
		if (ret == -EAGAIN && !left_ms(end))
			return r->ops->timed_out(r, NO_SPACE_TEXT);
	}
	return ret;
}

int dmring_publish_with(struct dmring *r, const void *topic, size_t topic_len, const void *data,
			size_t len, int timeout_ms, const char *headers)
{
	int ret = check_topic(r, topic, topic_len, !topic);
	struct dmring_body body;

	if (!ret)
		ret = dmring_body_init(&body, data, len, headers);
	if (ret)
		return ret;

	if (!body.flags)
		return topic ? dmring_publish_wait(r, topic, topic_len, data, len, timeout_ms) :
			       dmring_send_wait(r, data, len, timeout_ms);

	ret = publish_body(r, topic, topic_len, &body, timeout_ms);
	dmring_body_free(&body);
	return ret;
}

static int check_change(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	int ret = check_topic(r, topic, len, flags & DMRING_PREFIX);

	if (ret)
		return ret;
	if (flags & ~DMRING_PREFIX)
		return dmring_fail(-EINVAL, "unknown flags %#x", flags & ~DMRING_PREFIX);
	if (r->flags & DMRING_SEND_ONLY)
		return dmring_fail(-EOPNOTSUPP, "a send-only member cannot subscribe");
	return 0;
}

int dmring_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	return check_change(r, topic, len, flags) ?: r->ops->subscribe(r, topic, len, flags);
}

int dmring_unsubscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	return check_change(r, topic, len, flags) ?:
	       r->ops->subscribe(r, topic, len, flags | DMRING_SUBSCRIBE_END);
}

static int start_change(struct dmring *r, const void *topic, size_t len, unsigned int flags,
			__u64 cookie)
{
	if (!r->ops->subscribe_start)
		return dmring_fail(-EOPNOTSUPP,
				   "subscribing without blocking needs a handle of dmring_connect()");
	return r->ops->subscribe_start(r, topic, len, flags, cookie);
}

int dmring_subscribe_start(struct dmring *r, const void *topic, size_t len, unsigned int flags,
			   __u64 cookie)
{
	return check_change(r, topic, len, flags) ?: start_change(r, topic, len, flags, cookie);
}

int dmring_unsubscribe_start(struct dmring *r, const void *topic, size_t len, unsigned int flags,
			     __u64 cookie)
{
	return check_change(r, topic, len, flags) ?:
	       start_change(r, topic, len, flags | DMRING_SUBSCRIBE_END, cookie);
}

const char *dmring_topic(const struct dmring_msg *m, size_t *len)
{
	*len = m->type == DMRING_REC_DATA ? m->service : 0;
	return *len ? (const char *)m->data - DMRING_TOPIC_HEAD(*len) + 1 : NULL;
}
