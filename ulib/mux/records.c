// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: a queue of struct dmring_mux_record in one piece of memory
 *
 * A binding copies a batch of them at once, and needs no call for each record.
 */
#include <sys/param.h>

#include "records.h"

#define RECORD_ALIGN	8

/* Moving costs no more than the removed records have, so each record costs constant time. */
static bool make_room(struct records *q, size_t size)
{
	size_t capacity;
	__u8 *data;

	if (q->head && q->head >= records_size(q)) {
		memmove(q->data, q->data + q->head, records_size(q));
		q->tail -= q->head;
		q->head = 0;
	}
	if (q->tail + size <= q->capacity)
		return true;

	capacity = MAX(q->tail + size, q->capacity + q->capacity / 2);
	data = realloc(q->data, capacity);
	if (!data)
		return false;

	q->data = data;
	q->capacity = capacity;
	return true;
}

static __u8 *put(__u8 *to, const void *from, size_t len)
{
	return len ? mempcpy(to, from, len) : to;
}

size_t dmring_records_add(struct records *q, const struct parts *p)
{
	struct dmring_mux_record head = p->head;
	size_t end = roundup(sizeof(head) + head.name_len + head.headers_len + head.len,
			     RECORD_ALIGN);
	__u8 *to;

	head.size = end + (p->sender ? sizeof(*p->sender) : 0);
	if (q->tail + head.size > q->capacity && !make_room(q, head.size))
		return 0;

	/* A program may see the padding. */
	to = q->data + q->tail;
	memset(to + end - RECORD_ALIGN, 0, RECORD_ALIGN);
	if (p->sender)
		memcpy(to + end, p->sender, sizeof(*p->sender));
	q->tail += head.size;

	to = put(to, &head, sizeof(head));
	to = put(to, p->name, head.name_len);
	to = put(to, p->headers, head.headers_len);
	put(to, p->data, head.len);
	return head.size;
}

void dmring_records_clear(struct records *q, size_t keep)
{
	q->head = 0;
	q->tail = 0;
	if (q->capacity <= keep)
		return;

	free(q->data);
	*q = (struct records){ };
}
