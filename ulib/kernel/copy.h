/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the fast path with which a connection copies a message out of the log
 *
 * It holds no record, and so checks each one only after the copy. It is inline, because a call
 * would add a tenth to its cost. Memory ordering: see the top of cursor.c.
 */
#ifndef DMRING_KERNEL_COPY_H
#define DMRING_KERNEL_COPY_H

#include "cursor.h"
#include "record.h"

/* Can the fast path copy @rec? */
static __always_inline bool is_copyable(const struct dmring_member *k, const struct dmring_rec *rec,
					bool with_headers)
{
	if (!with_headers)
		return !rec->flags;
	return !(rec->flags & ~DMRING_HEADERS_MASK) && has_whole_headers(k, rec);
}

/* GCC takes the path of topics for a cold one, and would clear @m with a slow "rep stos". */
static __always_inline void describe_copy(struct dmring_msg *m, __u64 pos, __u32 topic_len,
					  bool is_own)
{
	m->own = is_own;
	m->pos = pos;
	m->ident = NULL;
	m->ref = 0;
	m->service = topic_len;
	m->flags = 0;
	m->error = 0;
	m->left_ms = 0;
}

/* Copy the record @rec at @from. Its first @head bytes precede the payload. */
static __always_inline bool copy_payload(struct dmring_msg *m, const __u8 *from, size_t head,
					 const struct dmring_rec *rec, __u8 *buf, size_t size)
{
	size_t len = (size_t)rec->len + DMRING_HEADERS_LEN(rec->flags);

	if (len > size)
		return false;

	m->type = DMRING_REC_DATA;
	m->data = buf + head;
	m->len = rec->len - head;
	buf[len] = 0;
	memcpy(buf, from + sizeof(struct dmring_rec), len);
	return true;
}

/* As publish() does for all three positions */
static __always_inline void release_to(struct dmring_member *k, __u64 pos, __u64 *head,
				       const __u64 *kick)
{
	dmring_set_activity(k, DMRING_DOES_READ);
	store_release(head, pos);
	full_fence();
	if (pos >= load_relaxed(kick))
		dmring_stream_kick(k);
}

static __always_inline bool copy_topic(struct dmring_member *k, struct dmring_msg *m, __u8 *buf,
				       size_t size, bool with_headers)
{
	unsigned int bits = 0;
	__u64 at = next_wanted(k, k->cur.topic, &bits);
	const struct dmring_topic_entry *e = &k->s.topics[at & (k->s.a.index_size - 1)];
	struct dmring_rec rec;
	const __u8 *from = at < k->topic_tail ? record_at(k, load_relaxed(&e->pos), &rec) : NULL;
	size_t topic_len;

	if (!from || !is_copyable(k, &rec, with_headers) ||
	    (__u32)load_relaxed(&e->after) != (__u32)k->cur.log)
		return false;

	topic_len = load_relaxed(from + sizeof(rec));
	if (!topic_len || DMRING_TOPIC_HEAD(topic_len) > rec.len)
		return false;

	describe_copy(m, k->cur.log, topic_len, bits & DMRING_WANTED_OWN);
	if (!copy_payload(m, from, DMRING_TOPIC_HEAD(topic_len), &rec, buf, size))
		return false;
	if (check_topic_base(k, k->cur.topic) || !dmring_attached(k) ||
	    load_relaxed(&k->s.kernel->topic_dropped) != k->topic_dropped)
		return false;

	k->cur.topic = at + 1;
	k->rel.topic = at + 1;
	release_to(k, at + 1, &k->s.user->topic_head, &k->s.kernel->topic_kick);
	return true;
}

static __always_inline bool copy_log(struct dmring_member *k, struct dmring_msg *m, __u8 *buf,
				     size_t size, bool with_headers)
{
	__u64 at = k->cur.log, base;
	struct dmring_rec rec;
	const __u8 *from = at < k->tail ? log_record(k, at, &rec) : NULL;

	if (!from || !is_copyable(k, &rec, with_headers) || rec.type != DMRING_REC_DATA)
		return false;
	if (k->r.flags & (DMRING_NO_ECHO | DMRING_OWN) && dmring_stream_at_own(k))
		return false;

	describe_copy(m, at, 0, false);
	if (!copy_payload(m, from, 0, &rec, buf, size) || check_base(k, at, &base))
		return false;

	k->cur.log = at + 1;
	k->rel.log = at + 1;
	release_to(k, at + 1, &k->s.user->log_head, &k->s.kernel->kick_at);
	return true;
}

/*
 * If the next record is a plain message, copy it and its topic to @buf, describe the copy in @m,
 * and release it. @buf has @size bytes, and one more for a NUL. No record may be held. After false,
 * @m and @buf are undefined, and dmring_stream_next() finds out what is next.
 *
 * With the constant @with_headers, the message may have headers. They follow the payload unchecked.
 */
static __always_inline bool dmring_stream_copy(struct dmring_member *k, struct dmring_msg *m,
					       __u8 *buf, size_t size, bool with_headers)
{
	if (k->gap || load_relaxed(&k->s.kernel->out_tail) != k->cur.out)
		return false;
	if (k->cur.topic < k->topic_tail)
		return copy_topic(k, m, buf, size, with_headers);
	return !skips_index(k) && copy_log(k, m, buf, size, with_headers);
}

#endif /* DMRING_KERNEL_COPY_H */
