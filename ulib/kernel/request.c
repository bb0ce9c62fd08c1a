// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: services, status and the replies of dmring_call() on a kernel ring
 *
 * dmring_call() takes its reply from any position in the output space. The space is freed at once
 * if no record precedes the reply and nothing is held. Otherwise the reply stays, and the stream
 * reader skips it later.
 *
 * Threads: the receive side searches for replies. Any thread may call the other functions.
 * Memory ordering: see the top of cursor.c.
 */
#include <errno.h>
#include <string.h>

#include "stream.h"

int dmring_member_offer(struct dmring *r, const char *service, bool end, __u32 *handle)
{
	struct dmring_member *k = dmring_member(r);
	struct dmring_ioc_offer o = { .flags = end ? DMRING_OFFER_END : 0 };

	if (!end && r->flags & DMRING_UNRESERVED)
		o.flags = DMRING_OFFER_UNRESERVED;
	memcpy(o.service, service, strlen(service));
	if (dmring_slot_ioctl(&k->s, DMRING_IOC_OFFER, &o))
		return dmring_ioctl_error(k, o.why);

	*handle = o.handle;
	return 0;
}

bool dmring_member_withdraw_spare(struct dmring *r, const char *service, bool *has_heir)
{
	struct dmring_ioc_offer o = { .flags = DMRING_OFFER_END | DMRING_OFFER_IF_SPARE };
	struct dmring_member *k = dmring_member(r);

	memcpy(o.service, service, strlen(service));
	if (dmring_slot_ioctl(&k->s, DMRING_IOC_OFFER, &o) && errno == EBUSY)
		return false;

	*has_heir = o.handle;
	return true;
}

int dmring_member_status(struct dmring *r, __u32 state, __u32 progress, const char *text)
{
	struct dmring_member *k = dmring_member(r);
	struct dmring_ioc_status s = {
		.state = state,
		.progress = progress,
	};

	memcpy(s.text, text, strlen(text));
	if (dmring_slot_ioctl(&k->s, DMRING_IOC_STATUS, &s))
		return dmring_ioctl_error(k, s.why);
	return 0;
}

int dmring_member_statuses(struct dmring *r, __u64 *next, struct dmring_member_status *s,
			   unsigned int max)
{
	struct dmring_member *k = dmring_member(r);
	struct dmring_ioc_statuses q = {
		.statuses = (uintptr_t)s,
		.next = *next,
		.count = max,
	};

	if (dmring_slot_ioctl(&k->s, DMRING_IOC_STATUSES, &q))
		return dmring_ioctl_error(k, q.why);
	*next = q.next;
	return q.count;
}

/* Find the next reply with a->cookie, starting at a->at; leaves its position in a->at */
static int find(struct dmring_member *k, struct dmring_response *a, struct dmring_record *found)
{
	int ret;

	if ((__s64)(k->cur.out - a->at) > 0)
		a->at = k->cur.out;
	while (a->at != k->out_tail) {
		ret = dmring_stream_out(k, a->at, found);
		if (ret)
			return ret;
		if (found->m.type == DMRING_REC_REPLY && found->m.ref == a->cookie)
			return 0;
		a->at = found->after.out;
	}
	return -EAGAIN;
}

/* Whether nothing was readable at the last refresh */
static bool is_empty(const struct dmring_member *k)
{
	return k->cur.out == k->out_tail && k->cur.topic >= k->topic_tail &&
	       (!k->s.index || k->cur.log == k->tail);
}

/* Other records precede the reply. Free those that the reader would skip, and search again. */
static int skip_and_find(struct dmring_member *k, struct dmring_response *a,
			 struct dmring_record *found)
{
	int ret;

	/* A client that reads no events must not run out of space behind a quorum event. */
	if (k->r.flags & DMRING_EVENTS && a->at - k->cur.out > k->s.a.out_size / 32)
		dmring_stream_defer_urgent(k);
	ret = dmring_stream_ready(k, 0);
	if (ret < 0)
		return ret;
	dmring_stream_consume(&k->r);
	dmring_stream_refresh(k);
	return find(k, a, found);
}

int dmring_member_poll_reply(struct dmring_member *k, struct dmring_response *a)
{
	struct dmring_record found;
	int ret;

	dmring_stream_refresh(k);
	ret = find(k, a, &found);
	if (!k->r.held && (ret == -EAGAIN ? !is_empty(k) : !ret && a->at != k->cur.out))
		ret = skip_and_find(k, a, &found);
	if (ret)
		return ret;
	dmring_response_add(a, &found.m);
	if (!dmring_attached(k))
		return dmring_detached_error(k);
	a->retained = k->r.held || a->at != k->cur.out;
	if (!a->retained) {
		k->cur.out = found.after.out;
		dmring_stream_consume(&k->r);
	}
	a->at = found.after.out;
	return 0;
}
