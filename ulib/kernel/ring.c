// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: sending on a kernel ring, and the table of its operations
 *
 * Threads: the send side sends.
 *
 * Memory ordering ("pump" is the kernel side):
 *
 *   publish_record()
 *       Stores in_tail (release) after the header and the payload. Pairs with the pump, which loads
 *       in_tail (acquire) before it copies.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../clock.h"
#include "wait.h"

#define BUSY_HANDOFFS	64	/* so many in a second earn the large input space */
#define CLAIM_AHEAD	(32 << 10)	/* bytes; a claim costs a full barrier */

static void *in_at(struct dmring_member *k)
{
	return k->s.in + (k->in_tail & (k->s.a.in_size - 1));
}

static __u8 *payload_at(struct dmring_member *k)
{
	return (__u8 *)in_at(k) + sizeof(struct dmring_in_rec);
}

/* Write the header of the record at in_tail and publish it; the payload is already written. */
static inline void publish_record(struct dmring_member *k, __u16 type, size_t len, __u16 flags)
{
	struct dmring_in_rec *rec = in_at(k);

	rec->len = len;
	rec->type = type;
	rec->flags = flags;
	rec->reserved = 0;
	k->in_tail += in_cost(len);
	store_release(&k->s.user->in_tail, k->in_tail);
}

static inline int ring_commit(struct dmring *r, size_t len)
{
	struct dmring_member *k = dmring_member(r);

	if (!dmring_attached(k))
		return dmring_detached_error(k);
	publish_record(k, DMRING_REC_DATA, len, 0);
	k->tally.accepted++;
	return 0;
}

static void ring_discard(struct dmring *r)
{
	(void)r;	/* nothing has been published */
}

/*
 * A send has waited for dmring-host. If all input is taken now, only the size of the space has held
 * the sender back. With the module a sender moves its input itself, so a small space will do.
 */
static __attribute((noinline)) void grow_if_busy(struct dmring_member *k)
{
	int err;

	if (!k->may_grow || free_space(k) != k->s.a.in_size)
		return;

	if (now_ns() >= k->handoffs_until) {
		k->handoffs = 0;
		k->handoffs_until = deadline_in(1000);
	}

	if (++k->handoffs != BUSY_HANDOFFS)
		return;

	/* After any other error the member keeps its space, and is only slower. */
	err = dmring_slot_enlarge_input(&k->s);
	k->may_grow = err == -ETIMEDOUT;
	if (!err)
		k->in_claim = k->in_tail;
}

/* Keep dmring-host from discarding the next @need bytes of the large input space. */
static __attribute((noinline)) int claim_space(struct dmring_member *k, __u64 need)
{
	__u64 end = k->in_tail + need + CLAIM_AHEAD;
	int err = dmring_host_claim_input(k->s.host, end);

	if (err)
		return err == -EAGAIN ? err : dmring_detached_error(k);

	k->in_claim = end;
	return 0;
}

/* Send a record of @type with ioctl @cmd. If dmring-host is late, the record counts as accepted. */
static int try_ioctl(struct dmring_member *k, __u16 type, unsigned long cmd, const void *arg)
{
	if (k->late_send && !dmring_member_settle(k))
		return -EAGAIN;
	if (!dmring_slot_ioctl(&k->s, cmd, arg))
		return 0;
	if (errno != EINPROGRESS)
		return io_error(k);

	k->late_send = type;
	k->in_head = k->in_tail - k->s.a.in_size;
	return 0;
}

/* A late ioctl must not fail for lack of space. So ask dmring-host first, unless that is clear. */
static bool must_ask_first(const struct dmring_member *k)
{
	return k->s.host && k->tally.base + load_acquire(&k->s.kernel->sent) +
			    load_acquire(&k->s.kernel->discarded) < k->ioctl_end;
}

/* Send a record that does not fit in the input space. Messages have the @type DMRING_REC_DATA. */
static int send_by_ioctl(struct dmring_member *k, __u16 type, unsigned long cmd, const void *arg)
{
	__u64 need = type == DMRING_REC_REPLY ? REPLY_BY_IOCTL : BY_IOCTL;
	int ret = must_ask_first(k) ? -EAGAIN : try_ioctl(k, type, cmd, arg);

	while (ret == -EAGAIN) {
		ret = dmring_member_request_space(k, need);
		if (ret)
			break;
		ret = try_ioctl(k, type, cmd, arg);
	}
	k->shortfall = ret == -EAGAIN ? need : 0;
	if (ret)
		return ret;

	store_relaxed(&k->submitted, k->in_tail);
	k->ioctl_end = k->tally.accepted + 1;
	k->tally.accepted += type == DMRING_REC_DATA;
	if (type == DMRING_REC_DATA)
		grow_if_busy(k);
	return 0;
}

static __attribute((noinline)) int reserve_slowly(struct dmring_member *k, size_t len, size_t limit)
{
	int ret = 0;

	if (!dmring_attached(k))
		return dmring_detached_error(k);
	if (!accepts_messages(k))
		return dmring_fail(-ENOLINK, "cannot send: " NO_QUORUM_TEXT);
	if (len > limit || in_cost(len) > k->s.a.in_size)
		return dmring_fail(-EMSGSIZE,
				   "a message of %zu bytes is too large for the ring or for the input space",
				   len);
	if (!has_space(k, in_cost(len))) {
		ret = dmring_member_request_space(k, in_cost(len));
		grow_if_busy(k);
	}
	if (!ret && k->in_tail + in_cost(len) > k->in_claim)
		ret = claim_space(k, in_cost(len));

	k->shortfall = ret == -EAGAIN ? in_cost(len) : 0;
	return ret;
}

/* Reserve space for a record of @len bytes; @limit is the largest allowed length. */
static inline int reserve_space(struct dmring_member *k, size_t len, size_t limit)
{
	__u64 end = k->in_tail + in_cost(len);

	if (!dmring_attached(k) || !accepts_messages(k) || len > limit ||
	    end - k->in_head > k->s.a.in_size || end > k->in_claim)
		return reserve_slowly(k, len, limit);

	k->shortfall = 0;
	return 0;
}

/* Report a loss of earlier messages, if the kernel has counted a new one. */
static inline int check_loss(struct dmring_member *k)
{
	if (load_relaxed(&k->s.kernel->lost) == k->tally.lost)
		return 0;
	return dmring_member_report_loss(k);
}

static inline int make_room(struct dmring_member *k, size_t len)
{
	return check_loss(k) ?: reserve_space(k, len, load_relaxed(&k->s.kernel->max_msg));
}

static int ring_reserve(struct dmring *r, size_t len, void **buf)
{
	int ret = make_room(dmring_member(r), len);

	if (!ret)
		*buf = payload_at(dmring_member(r));
	return ret;
}

static __attribute((noinline)) int send_big(struct dmring_member *k, const void *data, size_t len)
{
	struct dmring_ioc_send send = { .data = (uintptr_t)data, .len = len };

	if (len > load_relaxed(&k->s.kernel->max_msg))
		return -EMSGSIZE;
	why_clear();
	return send_by_ioctl(k, DMRING_REC_DATA, DMRING_IOC_SEND, &send) ?: 1;
}

static int ring_send(struct dmring *r, const void *data, size_t len)
{
	int ret = make_room(dmring_member(r), len);

	if (ret)
		return ret == -EMSGSIZE ? send_big(dmring_member(r), data, len) : ret;
	if (len)
		memcpy(payload_at(dmring_member(r)), data, len);
	return ring_commit(r, len);
}

static int publish_big(struct dmring_member *k, const void *topic, size_t topic_len,
		       const void *data, size_t len, __u16 flags)
{
	struct dmring_ioc_send send = { .data = (uintptr_t)data, .len = len, .flags = flags };
	struct dmring_ioc_publish p = {
		.data = (uintptr_t)data, .len = len, .topic_len = topic_len, .flags = flags,
	};

	if (!topic_len)
		return send_by_ioctl(k, DMRING_REC_DATA, DMRING_IOC_SEND, &send);

	memcpy(p.topic, topic, topic_len);
	return send_by_ioctl(k, DMRING_REC_DATA, DMRING_IOC_PUBLISH, &p);
}

/* @type is DMRING_REC_TOPIC, or DMRING_REC_DATA with a @topic_len of 0. */
static inline __attribute((always_inline)) int
put_message(struct dmring_member *k, __u16 type, const void *topic, size_t topic_len,
	    const void *data, size_t len, __u16 flags)
{
	size_t head = type == DMRING_REC_TOPIC ? DMRING_TOPIC_HEAD(topic_len) : 0;
	int ret = check_loss(k);
	__u8 *buf;

	if (ret)
		return ret;
	if (in_cost(head + len) > k->s.a.in_size)
		return publish_big(k, topic, topic_len, data, len, flags);
	ret = reserve_space(k, head + len, SIZE_MAX);
	if (ret)
		return ret;

	buf = payload_at(k);
	if (type == DMRING_REC_TOPIC)
		dmring_put_topic(buf, topic, topic_len);
	if (len)
		memcpy(buf + head, data, len);
	publish_record(k, type, head + len, flags);
	k->tally.accepted++;
	return 0;
}

static int ring_publish(struct dmring *r, const void *topic, size_t topic_len, const void *data,
			size_t len)
{
	struct dmring_member *k = dmring_member(r);

	return put_message(k, DMRING_REC_TOPIC, topic, topic_len, data, len, 0);
}

static int ring_publish_with(struct dmring *r, const void *topic, size_t topic_len,
			     const struct dmring_body *body)
{
	struct dmring_member *k = dmring_member(r);
	__u16 type = topic_len ? DMRING_REC_TOPIC : DMRING_REC_DATA;
	size_t headers_len = HEADERS_LEN(body->flags);

	return put_message(k, type, topic, topic_len, body->data, body->len,
			   DMRING_HEADERS_FLAGS(headers_len));
}

/* Publish a record of @type: @head, and then @data. Inlined, so that @head_len is constant. */
static __always_inline int put_record(struct dmring_member *k, __u16 type, const void *head,
				      size_t head_len, const void *data, size_t len)
{
	__u8 *buf;
	int ret;

	ret = reserve_space(k, head_len + len, head_len + DMRING_DIRECT_MAX);
	if (ret)
		return ret;

	buf = payload_at(k);
	memcpy(buf, head, head_len);
	if (len)
		memcpy(buf + head_len, data, len);
	publish_record(k, type, head_len + len, 0);
	return 0;
}

/* Only a connection sends a request or reply that the input space cannot hold. */
static int send_large(struct dmring_member *k, __u16 type, unsigned long cmd, const void *arg)
{
	if (!(k->r.flags & IN_CONNECTION))
		return -EMSGSIZE;

	why_clear();
	return send_by_ioctl(k, type, cmd, arg);
}

static __attribute((noinline)) int request_by_ioctl(struct dmring_member *k,
						    const struct dmring_in_request *q,
						    const void *data, size_t len)
{
	struct dmring_ioc_request arg = { .request = *q, .data = (uintptr_t)data, .len = len };

	return send_large(k, DMRING_REC_REQUEST, DMRING_IOC_REQUEST, &arg);
}

static int ring_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
			size_t len)
{
	struct dmring_member *k = dmring_member(r);
	int ret;

	ret = put_record(k, DMRING_REC_REQUEST, q, sizeof(*q), data, len);
	if (!ret)
		k->request_end = k->in_tail;
	return ret == -EMSGSIZE ? request_by_ioctl(k, q, data, len) : ret;
}

static int bypass_input(struct dmring_member *k, const struct dmring_ioc_reply *arg)
{
	int err;

	if (k->r.flags & IN_CONNECTION)
		return send_by_ioctl(k, DMRING_REC_REPLY, DMRING_IOC_REPLY, arg);

	/* This member cannot use DMRING_ROOM_REPLY, but its queue holds a reply for every call. */
	err = try_ioctl(k, DMRING_REC_REPLY, DMRING_IOC_REPLY, arg);
	if (!err)
		k->shortfall = 0;
	if (err != -EAGAIN || !k->s.host)
		return err;

	if (k->late_send || load_relaxed(&k->s.host->send_timed_out)) {
		k->shortfall = REPLY_BY_IOCTL;
		dmring_host_unplug(k->s.host);
	}
	return err;
}

/* The input space has rejected the reply with @err. */
static __attribute((noinline)) int reply_by_ioctl(struct dmring_member *k, int err,
						  const struct dmring_in_reply *p,
						  const void *data, size_t len)
{
	struct dmring_ioc_reply arg = { .reply = *p, .data = (uintptr_t)data, .len = len };

	if (err == -EMSGSIZE)
		return send_large(k, DMRING_REC_REPLY, DMRING_IOC_REPLY, &arg);

	/*
	 * The records that fill the space may be waiting for this reply, so bypass them to avoid a
	 * deadlock. Parts are unlimited in number, so they bypass only if requests precede them.
	 */
	if (err == -EAGAIN && (!(p->flags & DMRING_REPLY_MORE) ||
			       (__s64)(k->request_end - k->in_head) > 0))
		return bypass_input(k, &arg);
	return err;
}

static int ring_reply(struct dmring *r, const struct dmring_in_reply *p, const void *data,
		      size_t len)
{
	struct dmring_member *k = dmring_member(r);
	int ret;

	ret = put_record(k, DMRING_REC_REPLY, p, sizeof(*p), data, len);
	return ret ? reply_by_ioctl(k, ret, p, data, len) : 0;
}

/* dmring_call() owns both sides, so the member reads nothing until the call returns. */
static void ring_set_calling(struct dmring *r, bool calling)
{
	struct dmring_member *k = dmring_member(r);

	if (k->doing == (calling ? DMRING_DOES_READ : DMRING_DOES_CALL))
		dmring_set_activity(k, calling ? DMRING_DOES_CALL : DMRING_DOES_READ);
}

static bool ring_shared(const struct dmring *r, const void *data)
{
	const struct dmring_slot *s = &container_of(r, struct dmring_member, r)->s;

	return s->log && (uintptr_t)data - (uintptr_t)s->log < 2 * s->a.log_size;
}

static int ring_free(struct dmring *r, bool forked)
{
	struct dmring_member *k = dmring_member(r);

	if (k->edge >= 0)
		close(k->edge);
	dmring_slot_close(&k->s, forked);
	free(k);
	return 0;
}

/* The kernel's counts must include the messages of a stream, which had no doorbell. */
static const struct dmring_kernel_page *counts(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);

	/* Pairs with pump_locked(), which clears this after it has stored the counts. */
	if (load_acquire(&k->s.group->uncollected))
		dmring_member_submit(r);
	return k->s.kernel;
}

static __u64 ring_sent(struct dmring *r)
{
	return load_acquire(&counts(r)->sent);
}

static __u64 ring_accepted(struct dmring *r)
{
	return dmring_member(r)->tally.accepted;
}

static __u64 ring_stable(struct dmring *r)
{
	dmring_member_expect_stable(dmring_member(r));
	return load_acquire(&counts(r)->stable);
}

static void ring_set_buffered(struct dmring *r, __u32 count, __u64 since)
{
	struct dmring_user_page *user = dmring_member(r)->s.user;

	store_relaxed(&user->backlog_since, since);
	store_relaxed(&user->backlog, count);
}

static __u64 ring_dropped(struct dmring *r)
{
	return load_relaxed(&dmring_member(r)->s.kernel->dropped);
}

static __u64 ring_rejected(struct dmring *r)
{
	return load_relaxed(&dmring_member(r)->s.kernel->rejected);
}

static __u32 ring_max_msg(struct dmring *r)
{
	return load_relaxed(&dmring_member(r)->s.kernel->max_msg);
}

static int ring_state(struct dmring *r)
{
	return dmring_attached(dmring_member(r)) ? DMRING_STATE_ATTACHED :
						   DMRING_STATE_DETACHED;
}

static int ring_reason(struct dmring *r)
{
	return load_relaxed(&dmring_member(r)->s.kernel->reason);
}

static int ring_position(struct dmring *r, struct dmring_position *p)
{
	if (!dmring_slot_ioctl(&dmring_member(r)->s, DMRING_IOC_POSITION, p))
		return 0;
	return io_error(dmring_member(r));
}

static int ring_until(struct dmring *r)
{
	return dmring_stream_has_deferred(dmring_member(r)) ? 0 : -1;
}

const struct dmring_ops dmring_kernel_ops = {
	.free = ring_free,
	.reserve = ring_reserve,
	.commit = ring_commit,
	.discard = ring_discard,
	.submit = dmring_member_submit,
	.submit_later = dmring_member_submit_later,
	.send = ring_send,
	.publish = ring_publish,
	.publish_with = ring_publish_with,
	.subscribe = dmring_member_subscribe,
	.confirm = dmring_member_confirm,
	.accepted = ring_accepted,
	.next = dmring_stream_next,
	.unpeek = dmring_stream_unpeek,
	.check = dmring_stream_check,
	.release = dmring_stream_release,
	.consume = dmring_stream_consume,
	.event = dmring_stream_event,
	.wait = dmring_member_wait,
	.wake = dmring_member_wake,
	.sent = ring_sent,
	.stable = ring_stable,
	.set_buffered = ring_set_buffered,
	.dropped = ring_dropped,
	.rejected = ring_rejected,
	.max_msg = ring_max_msg,
	.state = ring_state,
	.reason = ring_reason,
	.ballot = dmring_member_ballot,
	.update_weight = dmring_member_update_weight,
	.resign = dmring_member_resign,
	.in_office = dmring_member_in_office,
	.offer = dmring_member_offer,
	.request = ring_request,
	.queue_flags = DMRING_REQUEST_RETURN | DMRING_REQUEST_QUEUE,
	.reply = ring_reply,
	.set_calling = ring_set_calling,
	.shared = ring_shared,
	.wait_reply = dmring_member_wait_reply,
	.status = dmring_member_status,
	.statuses = dmring_member_statuses,
	.position = ring_position,
	.until = ring_until,
	.timed_out = dmring_member_timed_out,
	.quorum = dmring_member_quorum,
};

static void show_flags(struct dmring_user_page *user, __u32 flags)
{
	user->confirms = !!(flags & DMRING_CONFIRMS);
	user->ignores_stable = !user->confirms;
	user->out_seen = 1;
	user->ignores_events = !(flags & DMRING_EVENTS);

	if (flags & DMRING_LOSSY)
		user->loss = DMRING_LOSS_ALWAYS;
	else if (flags & DMRING_NO_LAG_LIMIT)
		user->loss = DMRING_LOSS_NO_LAG;
}

int dmring_kernel_attach(struct dmring **r, const char *name,
			 const struct dmring_opts *o)
{
	struct dmring_member *k = aligned_alloc(__alignof__(struct dmring_member),
						sizeof(*k));
	int ret;

	if (!k)
		return dmring_fail(-ENOMEM, "cannot attach: out of memory");
	memset(k, 0, sizeof(*k));
	ret = dmring_slot_open(&k->s, name, o);
	if (ret) {
		free(k);
		return ret;
	}
	k->edge = -1;
	k->in_claim = ~0ULL;
	k->may_grow = k->s.host && !o->in_size;
	k->r.ops = &dmring_kernel_ops;
	k->r.fd = k->s.fd;
	k->r.flags = o->flags;
	k->r.id = k->s.a.id;

	show_flags(k->s.user, o->flags);
	dmring_stream_init(k);
	*r = &k->r;
	return 0;
}
