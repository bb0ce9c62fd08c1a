/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The ring helpers of the Python package; part of dmring._lib
 *
 * A call from Python costs more than most functions of the library. With these, a message needs
 * one call.
 */
#ifndef DMRING_PYTHON_RING_H
#define DMRING_PYTHON_RING_H

#include <errno.h>
#include <stdbool.h>
#include <dmring.h>

#define RING_NOT_PLAIN	(DMRING_TOPIC_MAX + 1)

/**
 * struct received - the last result of ring_receive(); protected by the readers' lock
 * @is_held: Python is copying it. A signal handler that read now would free it
 */
struct received {
	const struct dmring_msg *m;
	const char *data;
	size_t len;
	const char *topic;
	bool is_held;
};

/* Returns -errno, RING_NOT_PLAIN if more of @to->m matters, or else the length of the topic. */
static int ring_receive(struct dmring *r, struct received *to, int timeout_ms)
{
	size_t topic_len;
	int ret;

	if (to->is_held)
		return dmring_fail(-EBUSY, "cannot read: a signal handler has interrupted a read");
	ret = dmring_next(r, &to->m, timeout_ms);
	if (ret)
		return ret;

	to->is_held = true;
	to->data = to->m->data;
	to->len = to->m->len;
	to->topic = dmring_topic(to->m, &topic_len);
	if (to->topic)
		return topic_len;
	return to->m->type == DMRING_REC_DATA && !to->m->flags ? 0 : RING_NOT_PLAIN;
}

/* A number that changes when the connection is lost, and when it is back */
static int64_t ring_epoch(struct dmring *r)
{
	return dmring_reason(r) ? -1 : (int64_t)dmring_reconnects(r);
}

/* Publish, or send if @topic is NULL. Returns -errno, or ring_epoch(). */
static int64_t ring_post(struct dmring *r, const char *topic, size_t topic_len, const char *data,
			 size_t len, int timeout_ms)
{
	int ret = topic ? dmring_publish_wait(r, topic, topic_len, data, len, timeout_ms) :
			  dmring_send_wait(r, data, len, timeout_ms);

	return ret ?: (int64_t)dmring_reconnects(r);
}

#endif /* DMRING_PYTHON_RING_H */
