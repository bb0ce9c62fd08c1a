// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: finding the next record of a kernel ring
 *
 * The stream merges three sources. The index lists the records that are delivered to all members on
 * this host. The topic index lists the messages with a topic. The output space holds records for
 * this member alone. The last two carry the positions that they follow in the sources before, and
 * are due once those have been read. With DMRING_NO_ECHO, runs of own messages are skipped.
 *
 * Threads: the receive side. Memory ordering: see the top of cursor.c.
 */
#include "cursor.h"
#include "record.h"

/* The record is invalid: either the kernel has unmapped the pages, or it has a bug. */
static int invalid_record(struct dmring_member *k)
{
	if (!dmring_attached(k))
		return dmring_detached_error(k);
	return dmring_fail(-EIO, "the ring has an invalid record at index position %llu",
			   (unsigned long long)k->cur.log);
}

/*
 * The index position that has these low bits, if it is ahead of the cursor; otherwise the cursor.
 * The cursor may lag by any amount, but no position is more than an index ahead of the tail.
 */
static __u64 index_position(const struct dmring_member *k, __u32 low)
{
	__u64 most = load_relaxed(&k->s.group->index_tail) + k->s.a.index_size;
	__u64 pos = most - (__u32)(most - low);

	return (__s64)(pos - k->cur.log) > 0 ? pos : k->cur.log;
}

/* Does @rec, of the output space, follow a message with a topic that is still unread? */
static bool follows_topic(const struct dmring_member *k, const struct dmring_rec *rec)
{
	__u64 base;
	__u32 ahead;

	if (!(rec->flags & DMRING_REC_AFTER_TOPIC))
		return false;
	base = load_relaxed(&k->s.kernel->topic_base);
	ahead = (rec->pos >> 32) - (base > k->cur.topic ? base : k->cur.topic);
	/* The record may name a very old position, if the member's topics are quiet. */
	return ahead && ahead <= k->s.a.index_size;
}

/* The index position that @rec, of the output space, follows. An urgent event has none. */
static inline __u64 out_position(const struct dmring_member *k, const struct dmring_rec *rec)
{
	if (rec->flags & DMRING_REC_AFTER_TOPIC)
		return index_position(k, rec->pos);
	return rec->pos ?: k->cur.log;
}

void dmring_stream_await(struct dmring_member *k, const struct dmring_rec *rec)
{
	k->awaited_tail = out_position(k, rec);
}

static inline bool is_due(const struct dmring_member *k, const struct dmring_rec *rec, __u64 pos)
{
	return send_only(k) || ((__s64)(pos - k->cur.log) <= 0 && !follows_topic(k, rec));
}

int dmring_stream_out(struct dmring_member *k, __u64 at, struct dmring_record *found)
{
	const __u8 *from = k->s.out + (at & (k->s.a.out_size - 1));
	struct dmring_rec rec;
	__u64 size, base;

	header(from, &rec);
	size = align(record_size(&rec));
	if (size > k->out_tail - at)
		return invalid_record(k);
	describe(from, &rec, out_position(k, &rec), &found->m);
	if (!describe_call(&found->m))
		return invalid_record(k);
	if (check_base(k, NONE, &base))
		return dmring_detached_error(k);
	found->after = k->cur;
	found->after.out = at + size;
	found->from = FROM_OUT;
	found->due = is_due(k, &rec, found->m.pos);
	return 0;
}

/* Read the record at the output space cursor, if one exists and is due */
static inline int peek_out(struct dmring_member *k, struct dmring_record *found)
{
	int ret;

	if (k->barrier)
		return is_due(k, k->barrier, out_position(k, k->barrier)) ? -EINPROGRESS : -EAGAIN;
	if (k->cur.out == k->out_tail)
		return -EAGAIN;
	/* A connection takes these records itself. */
	if (k->r.flags & IN_CONNECTION)
		return -EINPROGRESS;

	ret = dmring_stream_out(k, k->cur.out, found);
	return !ret && !found->due ? -EAGAIN : ret;
}

int dmring_peek_out(struct dmring_member *k, struct dmring_record *found)
{
	return peek_out(k, found);
}

/*
 * Skip the overwritten entries up to log_base, unless records are held. Publish the new position
 * immediately, so that a later rewind does not count the gap twice.
 */
static int skip_gap(struct dmring_member *k, __u64 base)
{
	if (k->r.held && gap_end(k, base) > k->cur.log)
		return -EAGAIN;

	k->gap += pass_log_base(k, base);
	if (!k->r.held)
		dmring_stream_consume(&k->r);
	return -EOVERFLOW;
}

/*
 * Find the first run of own messages that ends after the cursor, searching backwards from the
 * newest run. The kernel may be overwriting the oldest entry, but only if that run ends before
 * log_head. Such an entry is recognised by not being older than its successor. The newest run may
 * still grow, but not over entries before @tail, which was loaded earlier.
 */
static void find_own(struct dmring_member *k)
{
	const struct dmring_kernel_page *kp = k->s.kernel;
	__u64 tail = load_acquire(&kp->own_tail), e;
	struct dmring_run run, best = { NONE, 0 };

	for (e = tail; e && tail - e < DMRING_OWN_RUNS; e--) {
		const struct dmring_run *at = &kp->own[(e - 1) %
						       DMRING_OWN_RUNS];

		run.count = load_acquire(&at->count);
		run.first = load_relaxed(&at->first);
		if (run.first + run.count <= k->cur.log ||
		    run.first >= best.first)
			break;
		best = run;
	}
	k->own = best;
	if (best.first == NONE)
		k->own.count = 1;	/* non-empty caches the result "no run" */
}

/* Whether the cursor is at an own message; if so, k->own is its run */
static bool at_own(struct dmring_member *k)
{
	if (k->own.count && k->cur.log >= k->own.first + k->own.count && k->own.first != NONE)
		k->own.count = 0;
	if (!k->own.count)
		find_own(k);
	return k->cur.log >= k->own.first;
}

/*
 * Raise the gap that precedes the event @found of the index, once. The gap of a view covers all
 * earlier messages, so the notices of other hosts in that view add none.
 */
static int check_event(struct dmring_member *k, const struct dmring_record *found)
{
	struct dmring_ev ev;
	bool has_gap;

	if (!copy_event(k, found, &ev))
		return -EOVERFLOW;
	if (ev.what == DMRING_EV_VIEW)
		k->view_had_gap = ev.arg2 & DMRING_VIEW_GAP;
	has_gap = k->view_had_gap ? ev.what == DMRING_EV_VIEW : ev.what == DMRING_EV_MISSED;
	if (!has_gap || k->gap_event_end == found->after.log)
		return 0;
	k->gap_event_end = found->after.log;
	return raise_gap(k, k->view_had_gap ? DMRING_GAP_VIEW : DMRING_GAP_MISSED);
}

/* Read the record at the index cursor, which is before the tail */
static int peek_log(struct dmring_member *k, struct dmring_record *found)
{
	__u64 at = k->cur.log, base;
	struct dmring_rec rec;
	const __u8 *from = log_record(k, at, &rec);
	int ret = check_base(k, at, &base);

	if (ret == -EOVERFLOW)
		return skip_gap(k, base);
	if (ret || !from)
		return invalid_record(k);
	describe(from, &rec, at, &found->m);
	describe_headers(k, &rec, &found->m);
	found->m.own = k->r.flags & DMRING_OWN && at_own(k);
	found->after = k->cur;
	found->after.log = at + 1;
	found->from = FROM_INDEX;
	return rec.type == DMRING_REC_EVENT ? check_event(k, found) : 0;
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

/* Read the message at position @at of the topic index; returns false if it is invalid */
static inline bool read_topic(struct dmring_member *k, __u64 at, struct dmring_msg *m)
{
	const struct dmring_topic_entry *e = &k->s.topics[at & (k->s.a.index_size - 1)];
	struct dmring_rec rec;
	const __u8 *from = record_at(k, load_relaxed(&e->pos), &rec);

	if (!from)
		return false;
	describe(from, &rec, index_position(k, load_relaxed(&e->after)), m);
	describe_headers(k, &rec, m);
	return dmring_take_topic(m);
}

int dmring_find_topic(struct dmring_member *k, struct dmring_msg *m, __u64 *at)
{
	unsigned int bits = 0;
	bool valid;

	*at = next_wanted(k, k->cur.topic, &bits);
	valid = *at < k->topic_tail && read_topic(k, *at, m);
	/* topic_base may have passed the search, and the kernel reused what it has read */
	if (check_topic_base(k, k->cur.topic))
		return -EOVERFLOW;
	if (!valid || !dmring_attached(k))
		return -EIO;

	m->own = !!(bits & DMRING_WANTED_OWN);
	return m->pos == k->cur.log ? 0 : -EAGAIN;
}

/* Read the next message with a topic, if one exists and is due. -EOVERFLOW: try again. */
static __attribute((noinline)) int peek_topic(struct dmring_member *k, struct dmring_record *found)
{
	__u64 skipped = pass_topic_base(k), at;
	int ret;

	if (skipped && k->r.held)
		return -EBUSY;
	if (skipped) {
		k->gap += skipped;
		dmring_stream_consume(&k->r);
	}
	if (skipped || k->cur.topic >= k->topic_tail)
		return -EOVERFLOW;

	ret = dmring_find_topic(k, &found->m, &at);
	found->after = k->cur;
	found->after.topic = at + 1;
	found->from = FROM_TOPICS;
	return ret == -EIO ? invalid_record(k) : ret;
}

/* Skip own messages at the cursor; returns whether it skipped any */
static bool skip_own(struct dmring_member *k)
{
	__u64 end;

	if (!(k->r.flags & DMRING_NO_ECHO) || !at_own(k))
		return false;
	end = k->own.first + k->own.count;
	k->own.count = 0;
	k->cur.log = end < k->tail ? end : k->tail;
	return true;
}

/*
 * A message whose send has returned must be found, even if its sender has rung no doorbell. With
 * dmring-host, every send is asynchronous anyway. Returns true if there is more to read now.
 */
static __attribute((noinline)) bool collect_streams(struct dmring_member *k)
{
	__u64 before = k->tail + k->topic_tail;

	if (k->s.host || k->r.flags & DMRING_SEND_ONLY ||
	    dmring_slot_ioctl(&k->s, DMRING_IOC_SUBMIT, NULL))
		return false;
	dmring_stream_refresh(k);
	return k->tail + k->topic_tail != before;
}

int dmring_peek_record(struct dmring_member *k, struct dmring_record *found)
{
	bool is_empty, uncollected = false;
	int ret;

	/* Further unread requests or replies need no new look at the tails. */
	if (k->cur.out != k->out_tail && k->cur.log >= k->tail && !peek_out(k, found))
		return 0;

	do {
		if (k->cur.log >= k->tail) {
			uncollected = load_acquire(&k->s.group->uncollected);
			dmring_stream_refresh(k);
		}
		ret = peek_out(k, found);
		if (ret == -EAGAIN && k->cur.topic < k->topic_tail)
			ret = peek_topic(k, found);
		/* Nothing after a gap is read until the held records are released. */
		if (ret != -EAGAIN)
			return ret == -EBUSY ? -EAGAIN : ret;
		is_empty = k->cur.log >= k->tail;
		if (is_empty && !(uncollected && collect_streams(k)))
			return dmring_attached(k) ? -EAGAIN : dmring_detached_error(k);
	} while (is_empty || skip_own(k));
	return peek_log(k, found);
}

/*
 * The fast path of a connection. It holds no record, and so checks each one only after the copy.
 */

/* Copy the @len bytes of the record at @from. The first @head of them precede the payload. */
static inline bool copy_payload(struct dmring_msg *m, const __u8 *from, size_t head, size_t len,
				__u8 *buf, size_t size)
{
	if (len > size)
		return false;

	m->type = DMRING_REC_DATA;
	m->data = buf + head;
	m->len = len - head;
	buf[len] = 0;
	memcpy(buf, from + sizeof(struct dmring_rec), len);
	return true;
}

/* As publish() does for all three positions */
static inline void release_to(struct dmring_member *k, __u64 pos, __u64 *head, const __u64 *kick)
{
	dmring_set_activity(k, DMRING_DOES_READ);
	store_release(head, pos);
	full_fence();
	if (pos >= load_relaxed(kick))
		dmring_stream_kick(k);
}

static inline bool copy_topic(struct dmring_member *k, struct dmring_msg *m, __u8 *buf, size_t size)
{
	unsigned int bits = 0;
	__u64 at = next_wanted(k, k->cur.topic, &bits);
	const struct dmring_topic_entry *e = &k->s.topics[at & (k->s.a.index_size - 1)];
	struct dmring_rec rec;
	const __u8 *from = at < k->topic_tail ? record_at(k, load_relaxed(&e->pos), &rec) : NULL;
	size_t topic_len;

	if (!from || rec.flags || (__u32)load_relaxed(&e->after) != (__u32)k->cur.log)
		return false;

	topic_len = load_relaxed(from + sizeof(rec));
	if (!topic_len || DMRING_TOPIC_HEAD(topic_len) > rec.len)
		return false;

	memset(m, 0, sizeof(*m));
	m->pos = k->cur.log;
	m->service = topic_len;
	m->own = !!(bits & DMRING_WANTED_OWN);
	if (!copy_payload(m, from, DMRING_TOPIC_HEAD(topic_len), rec.len, buf, size))
		return false;
	if (check_topic_base(k, k->cur.topic) || !dmring_attached(k) ||
	    load_relaxed(&k->s.kernel->topic_dropped) != k->topic_dropped)
		return false;

	k->cur.topic = at + 1;
	k->rel.topic = at + 1;
	release_to(k, at + 1, &k->s.user->topic_head, &k->s.kernel->topic_kick);
	return true;
}

static inline bool copy_log(struct dmring_member *k, struct dmring_msg *m, __u8 *buf, size_t size)
{
	__u64 at = k->cur.log, base;
	struct dmring_rec rec;
	const __u8 *from = at < k->tail ? log_record(k, at, &rec) : NULL;

	if (!from || rec.flags || rec.type != DMRING_REC_DATA)
		return false;
	if (k->r.flags & (DMRING_NO_ECHO | DMRING_OWN) && at_own(k))
		return false;

	memset(m, 0, sizeof(*m));
	m->pos = at;
	if (!copy_payload(m, from, 0, rec.len, buf, size) || check_base(k, at, &base))
		return false;

	k->cur.log = at + 1;
	k->rel.log = at + 1;
	release_to(k, at + 1, &k->s.user->log_head, &k->s.kernel->kick_at);
	return true;
}

bool dmring_stream_copy(struct dmring_member *k, struct dmring_msg *m, __u8 *buf, size_t size)
{
	if (k->gap || load_relaxed(&k->s.kernel->out_tail) != k->cur.out)
		return false;
	if (k->cur.topic < k->topic_tail)
		return copy_topic(k, m, buf, size);
	return copy_log(k, m, buf, size);
}
