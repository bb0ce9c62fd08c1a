// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: receiving without waiting: in place, as a copy, or only the events
 */
#include "api.h"

int dmring_peek(struct dmring *r, struct dmring_msg *m)
{
	if (!may_receive(r))
		return dmring_cannot_receive(r);
	return peek(r, m, r->flags & DMRING_EVENTS ? WANT_ALL : WANT_DATA);
}

int dmring_intact(struct dmring *r)
{
	return dmring_api_enter(r) ?: check_held(r, false);
}

static inline int release(struct dmring *r)
{
	if (!is_connection(r))
		return r->ops->release(r);

	dmring_connection_release(r);
	return 0;
}

int dmring_release(struct dmring *r)
{
	if (!may_receive(r))
		return dmring_cannot_receive(r);
	return release(r);
}

static void unpeek(struct dmring *r)
{
	if (is_connection(r))
		dmring_connection_unpeek(r);
	else
		r->ops->unpeek(r);
}

static ssize_t copy_out(struct dmring *r, const struct dmring_msg *m, void *buf, size_t size)
{
	if (m->type != DMRING_REC_DATA) {
		unpeek(r);
		return dmring_fail(-ENOMSG,
				   "the next record is a request or a reply; read it with dmring_next() or dmring_peek()");
	}
	if (m->len > size) {
		unpeek(r);
		return dmring_fail(-EMSGSIZE, "a message of %zu bytes does not fit the buffer",
				   m->len);
	}

	if (m->len)
		memcpy(buf, m->data, m->len);
	return release(r) ?: (ssize_t)m->len;
}

ssize_t dmring_recv(struct dmring *r, void *buf, size_t size)
{
	struct dmring_msg m;
	ssize_t ret;

	if (!may_receive(r))
		return dmring_cannot_receive(r);
	if (r->held)
		return dmring_fail(-EBUSY, "peeked messages are still held; call dmring_release()");

	do {
		ret = peek(r, &m, WANT_DATA);
		if (!ret)
			ret = copy_out(r, &m, buf, size);
		else
			consume(r);	/* release the skipped records */
		/* With DMRING_EVENTS, a gap is queued as an event and is not an error. */
	} while (ret == -EOVERFLOW && r->flags & DMRING_EVENTS);
	return ret;
}

int dmring_event(struct dmring *r, struct dmring_ev *ev)
{
	if (!may_receive(r))
		return dmring_cannot_receive(r);
	return is_connection(r) ? dmring_connection_event(r, ev) : r->ops->event(r, ev);
}

int dmring_buffered_set(struct dmring *r, uint32_t count, uint64_t age_ms)
{
	__u64 now = now_ns(), since = age_ms < now / 1000000 ? now - age_ms * 1000000 : 0;
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;

	if (is_connection(r))
		dmring_connection_set_buffered(r, count, since);
	else
		r->ops->set_buffered(r, count, since);
	return 0;
}

const char *dmring_topic(const struct dmring_msg *m, size_t *len)
{
	*len = m->type == DMRING_REC_DATA ? m->service : 0;
	return *len ? (const char *)m->data - DMRING_TOPIC_HEAD(*len) + 1 : NULL;
}
