/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: a queue of struct dmring_mux_record in one piece of memory */
#ifndef DMRING_MUX_RECORDS_H
#define DMRING_MUX_RECORDS_H

#include <dmring_mux.h>

#include "../internal.h"

/* Initially all zeros. The records are the bytes of @data from @head to @tail. */
struct records {
	__u8 *data;
	size_t head;
	size_t tail;
	size_t capacity;
};

/* A record before it is copied. @head has the lengths; its size is ignored. */
struct parts {
	struct dmring_mux_record head;
	const void *name;
	const char *headers;
	const void *data;
	const struct dmring_ident *sender;
};

static inline struct parts parts_of(const struct dmring_mux_record *r)
{
	const char *name = (const char *)(r + 1), *headers = name + r->name_len;

	return (struct parts){ *r, name, headers, headers + r->headers_len, dmring_mux_sender(r) };
}

static inline size_t records_size(const struct records *q)
{
	return q->tail - q->head;
}

static inline const struct dmring_mux_record *first_record(const struct records *q)
{
	return (const struct dmring_mux_record *)(q->data + q->head);
}

/* Return the record after @r, the first one for NULL, or NULL after the last one. */
static inline const struct dmring_mux_record *next_record(const struct records *q,
							  const struct dmring_mux_record *r)
{
	size_t at = r ? (const __u8 *)r + r->size - q->data : (ptrdiff_t)q->head;

	return at < q->tail ? (const struct dmring_mux_record *)(q->data + at) : NULL;
}

/* Append a copy, which may move the other records. Returns its size, or 0 if out of memory. */
size_t dmring_records_add(struct records *q, const struct parts *p);
/* Remove all records, and free their memory if that is over @keep bytes. */
void dmring_records_clear(struct records *q, size_t keep);

#endif /* DMRING_MUX_RECORDS_H */
