/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: the checks of read positions that cursor.c, sources.c and stream.c share
 *
 * Threads: the receive side. Memory ordering: see the top of cursor.c.
 */
#ifndef DMRING_CURSOR_H
#define DMRING_CURSOR_H

#include <errno.h>

#include "stream.h"

#define NONE	(~0ULL)

static inline bool send_only(const struct dmring_member *k)
{
	return !k->s.index;
}

/* The index is not kept for such a member, so it must never look at an entry. */
static inline bool skips_index(const struct dmring_member *k)
{
	return k->s.a.flags & DMRING_ATTACH_TOPICS_ONLY;
}

/* For such a member: does an event from the cursor on announce a gap? */
static inline bool has_gap_ahead(const struct dmring_member *k)
{
	return load_acquire(&k->s.group->last_gap) > k->cur.log;
}

/* A page that the kernel has unmapped reads as zero. Such a tail is behind the cursor: ignore it */
static inline void refresh_out(struct dmring_member *k)
{
	__u64 tail = load_acquire(&k->s.kernel->out_tail);

	if (tail == k->out_tail || tail - k->cur.out > k->s.a.out_size)
		return;
	k->out_tail = tail;
	k->plain_end = 0;
}

/* The usual case before a sleep. The loads have the order of those in dmring_peek_record(). */
static inline bool has_no_broadcast(const struct dmring_member *k)
{
	if (send_only(k))
		return true;
	if (k->gap || k->doing != DMRING_DOES_READ || load_acquire(&k->s.group->uncollected))
		return false;

	return load_acquire(&k->s.group->index_tail) == k->tail && k->cur.log == k->tail &&
	       load_acquire(&k->s.kernel->topic_tail) == k->topic_tail &&
	       k->cur.topic >= k->topic_tail;
}

/* Call after reading the record at index position @pos (NONE: the output space), to check that it
 * was not overwritten.
 */
static inline int check_base(struct dmring_member *k, __u64 pos, __u64 *base)
{
	read_fence();
	*base = load_relaxed(&k->s.kernel->log_base);
	if (!dmring_attached(k))
		return -ENOTCONN;
	return *base > pos ? -EOVERFLOW : 0;
}

/* The same for position @pos of the topic index, or NONE */
static inline int check_topic_base(struct dmring_member *k, __u64 pos)
{
	read_fence();
	return load_relaxed(&k->s.kernel->topic_base) > pos ? -EOVERFLOW : 0;
}

/* The end of the messages that were skipped below log_base, @base */
static inline __u64 gap_end(const struct dmring_member *k, __u64 base)
{
	__u64 end;

	read_fence();	/* pairs with the kernel's store-release of log_base */
	end = load_relaxed(&k->s.kernel->gap_end);
	return end < base ? end : base;
}

/* Move the cursor up to log_base, @base. Returns the size of the gap; ignored events make none. */
static inline __u64 pass_log_base(struct dmring_member *k, __u64 base)
{
	__u64 from = k->cur.log, end = gap_end(k, base);

	k->cur.log = base;
	k->plain_end = 0;
	k->own.count = 0;
	k->view_had_gap = false;	/* the next view may be among the skipped records */
	return end > from ? end - from : 0;
}

/* Move the topic cursor up to topic_base. Returns the number of skipped messages. */
static inline __u64 pass_topic_base(struct dmring_member *k)
{
	__u64 base = load_acquire(&k->s.kernel->topic_base);
	__u64 skipped = load_relaxed(&k->s.kernel->topic_dropped) - k->topic_dropped;

	if (skipped && k->r.held)
		return skipped;
	if (base > k->cur.topic)
		k->cur.topic = base;
	k->topic_dropped += skipped;
	return skipped;
}

/* The first wanted position from @pos on, with its DMRING_WANTED* in *@bits; topic_tail for none */
static inline __u64 next_wanted(const struct dmring_member *k, __u64 pos, unsigned int *bits)
{
	const __u64 *wanted = load_acquire(&k->s.wanted);

	while (wanted && pos < k->topic_tail) {
		__u64 word = load_relaxed(&wanted[DMRING_WANTED_WORD(pos, k->s.a.index_size)]) >>
			     DMRING_WANTED_SHIFT(pos);

		*bits = word;
		if (word & DMRING_WANTED)
			return pos;
		pos = word ? pos + 1 : (pos | (DMRING_WANTED_PER_WORD - 1)) + 1;
	}
	return k->topic_tail;
}

/* Copy an event; returns false if it was overwritten during the copy */
static inline bool copy_event(struct dmring_member *k, const struct dmring_record *found,
			      struct dmring_ev *ev)
{
	size_t len = found->m.len;
	__u64 base;

	memset(ev, 0, sizeof(*ev));
	memcpy(ev, found->m.data, len < sizeof(*ev) ? len : sizeof(*ev));
	return !check_base(k, found->from == FROM_INDEX ? found->m.pos : NONE, &base);
}

/* Raise a gap of unknown size. Returns -EOVERFLOW. */
static inline int raise_gap(struct dmring_member *k, __u16 reason)
{
	k->gap = 1;
	k->gap_reason = reason;
	k->plain_end = 0;
	return -EOVERFLOW;
}

/*
 * A member with a watch clears that descriptor itself; see watch.c. Clearing too often is harmless:
 * the daemon signals again if there is something to read.
 */
static inline void rearm_if_caught_up(struct dmring_member *k)
{
	if (k->has_watch && load_relaxed(&k->s.host->watch) >= 0 && !k->r.held &&
	    k->cur.log >= k->tail && k->cur.out == k->out_tail && k->cur.topic >= k->topic_tail)
		dmring_host_rearm(k->s.host);
}

/* cursor.c: a read position has reached the one for which the ring waits. */
void dmring_stream_kick(struct dmring_member *k);

/* Move to the end of both indexes, and forget any gap. No record may be held. */
void dmring_stream_skip(struct dmring_member *k);

/* sources.c: is the record at the index cursor an own message? */
bool dmring_stream_at_own(struct dmring_member *k);
/* Read the record at the output space cursor, if one exists and is due */
int dmring_peek_out(struct dmring_member *k, struct dmring_record *found);
/*
 * Read the next wanted message from the topic cursor on, and set *@at to its position. Returns 0,
 * -EAGAIN if it is not due, -EOVERFLOW if the cursor is below topic_base, or -EIO if it is invalid.
 */
int dmring_find_topic(struct dmring_member *k, struct dmring_msg *m, __u64 *at);
/*
 * Read the next record of the stream without advancing past it. Returns 0, -EAGAIN, -ENOTCONN,
 * -EIO, or -EOVERFLOW to be called again. k->gap then shows whether there is a gap to report first.
 */
int dmring_peek_record(struct dmring_member *k, struct dmring_record *found);

#endif /* DMRING_CURSOR_H */
