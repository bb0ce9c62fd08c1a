/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: parsing one record of the log or the output space
 *
 * The kernel may overwrite a record at any time. So each field is loaded once, and the caller
 * checks afterwards that the record was intact.
 */
#ifndef DMRING_RECORD_H
#define DMRING_RECORD_H

#include "../clock.h"
#include "stream.h"

static inline __u64 align(__u64 n)
{
	return (n + DMRING_ALIGN - 1) & ~(__u64)(DMRING_ALIGN - 1);
}

static inline void header(const void *at, struct dmring_rec *rec)
{
	const struct dmring_rec *from = at;

	rec->pos = load_relaxed(&from->pos);
	rec->len = load_relaxed(&from->len);
	rec->type = load_relaxed(&from->type);
	rec->flags = load_relaxed(&from->flags);
}

/* Size of a record including header and identity, without padding */
static inline __u64 record_size(const struct dmring_rec *rec)
{
	__u64 n = sizeof(*rec) + (__u64)rec->len;

	return rec->flags & DMRING_REC_IDENT ?
	       n + sizeof(struct dmring_ident) : n;
}

static inline void describe(const __u8 *at, const struct dmring_rec *rec,
			    __u64 pos, struct dmring_msg *m)
{
	memset(m, 0, sizeof(*m));
	at += sizeof(*rec);
	if (rec->flags & DMRING_REC_IDENT) {
		m->ident = (const struct dmring_ident *)at;
		at += sizeof(struct dmring_ident);
	}
	m->flags = rec->flags & DMRING_REC_WRITE_ONLY;
	m->data = at;
	m->len = rec->len;
	m->type = rec->type;
	m->pos = pos;
}

/* An overwritten record must not lead beyond the mapping. */
static inline bool has_whole_headers(const struct dmring_member *k, const struct dmring_rec *rec)
{
	return record_size(rec) + DMRING_HEADERS_LEN(rec->flags) <= k->s.a.log_size;
}

/* Add the headers of the message @rec to @m, if the member of a connection has read it. */
static inline void describe_headers(const struct dmring_member *k, const struct dmring_rec *rec,
				    struct dmring_msg *m)
{
	if (!(rec->flags & DMRING_HEADERS_MASK) || !(k->r.flags & IN_CONNECTION))
		return;
	if (!has_whole_headers(k, rec))
		return;

	m->len += DMRING_HEADERS_LEN(rec->flags);
	m->flags |= HEADERS_FLAGS(DMRING_HEADERS_LEN(rec->flags));
}

static inline size_t request_head(const struct dmring_request *from, struct dmring_msg *m)
{
	m->ref = load_relaxed(&from->cap);
	m->service = load_relaxed(&from->service);
	m->flags = load_relaxed(&from->flags);
	m->left_ms = left_ms(load_relaxed(&from->deadline));
	return sizeof(*from);
}

static inline size_t reply_head(const struct dmring_reply *from, struct dmring_msg *m)
{
	m->ref = load_relaxed(&from->cookie);
	m->flags = load_relaxed(&from->flags);
	m->error = -(int)load_relaxed(&from->error);
	return sizeof(*from);
}

/* Parse and strip a request or reply header; returns false if the record is too short */
static inline bool describe_call(struct dmring_msg *m)
{
	size_t head;

	if (m->type != DMRING_REC_REQUEST && m->type != DMRING_REC_REPLY)
		return true;
	if (m->type == DMRING_REC_REQUEST)
		head = m->len < sizeof(struct dmring_request) ? 0 : request_head(m->data, m);
	else
		head = m->len < sizeof(struct dmring_reply) ? 0 : reply_head(m->data, m);
	m->data = (const __u8 *)m->data + head;
	m->len -= head;
	return head;
}

/* Return the record at log position @pos and copy its header to @rec; NULL if it is invalid */
static inline const __u8 *record_at(const struct dmring_member *k, __u64 pos,
				    struct dmring_rec *rec)
{
	const __u8 *from = k->s.log + (pos & (k->s.a.log_size - DMRING_ALIGN));

	header(from, rec);
	return rec->pos == pos && record_size(rec) <= k->s.a.log_size ? from : NULL;
}

/* The same for index position @at */
static inline const __u8 *log_record(const struct dmring_member *k, __u64 at,
				     struct dmring_rec *rec)
{
	return record_at(k, load_relaxed(&k->s.index[at & (k->s.a.index_size - 1)]), rec);
}

#endif /* DMRING_RECORD_H */
