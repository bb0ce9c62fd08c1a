// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: sending on a kernel ring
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
#include <string.h>

#include "../clock.h"
#include "send.h"
#include "wait.h"

#define BUSY_HANDOFFS	64	/* so many in a second earn the large input space */
#define CLAIM_AHEAD	(32 << 10)	/* bytes; a claim costs a full barrier */

static void *in_at(struct dmring_member *k)
{
	return k->s.in + (k->in_tail & (k->s.a.in_size - 1));
}

/* Write the header of the next record, and return the place of its payload. */
static inline __u8 *add_record(struct dmring_member *k, __u16 type, size_t len, __u16 flags)
{
	struct dmring_in_rec *rec = in_at(k);

	rec->len = len;
	rec->type = type;
	rec->flags = flags;
	rec->reserved = 0;
	k->in_tail += in_cost(len);
	return (__u8 *)(rec + 1);
}

/* The payload is written, so the record is accepted. */
static inline void publish_record(struct dmring_member *k)
{
	store_release(&k->s.user->in_tail, k->in_tail);
}

int dmring_member_commit(struct dmring *r, size_t len)
{
	struct dmring_member *k = dmring_member(r);

	if (!dmring_attached(k))
		return dmring_detached_error(k);

	add_record(k, DMRING_REC_DATA, len, 0);
	publish_record(k);
	k->tally.accepted++;
	return 0;
}

void dmring_member_discard(struct dmring *r)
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
	if (is_read_only(k))
		return dmring_fail(-ENOLINK, "cannot send: " NO_QUORUM_TEXT);
	if (len > limit || in_cost(len) > k->s.a.in_size)
		return -EMSGSIZE;
	if (!has_space(k, in_cost(len))) {
		ret = dmring_member_request_space(k, in_cost(len));
		grow_if_busy(k);
	}
	if (!ret && k->in_tail + in_cost(len) > k->in_claim)
		ret = claim_space(k, in_cost(len));

	k->shortfall = ret == -EAGAIN ? in_cost(len) : 0;
	return ret;
}

/* Can a record of @len bytes be written at once? @limit is the largest allowed length. */
static inline bool fits_now(const struct dmring_member *k, size_t len, size_t limit)
{
	__u64 end = k->in_tail + in_cost(len);

	return dmring_attached(k) && !load_relaxed(&k->s.group->flags) && len <= limit &&
	       end - k->in_head <= k->s.a.in_size && end <= k->in_claim;
}

static inline int reserve_space(struct dmring_member *k, size_t len, size_t limit)
{
	if (!fits_now(k, len, limit))
		return reserve_slowly(k, len, limit);

	k->shortfall = 0;
	return 0;
}

static inline bool has_new_loss(const struct dmring_member *k)
{
	return load_relaxed(&k->s.kernel->lost) != k->tally.lost;
}

static int too_large_for_input(size_t len)
{
	return dmring_fail(-EMSGSIZE,
			   "a message of %zu bytes is too large for the ring or for the input space",
			   len);
}

static inline bool message_fits_now(const struct dmring_member *k, size_t len)
{
	return !has_new_loss(k) && fits_now(k, len, load_relaxed(&k->s.kernel->max_msg));
}

/* A drained host would lose the message. It behaves as if the input space were full. */
static int await_rejoin(struct dmring_member *k)
{
	int ret = dmring_member_request_space(k, UNTIL_REJOINED);

	k->shortfall = ret == -EAGAIN ? UNTIL_REJOINED : 0;
	return ret;
}

static __attribute((noinline)) int reserve_message(struct dmring_member *k, size_t len)
{
	int ret = has_new_loss(k) ? dmring_member_report_loss(k) : 0;

	if (!ret && is_drained(k))
		ret = await_rejoin(k);
	return ret ?: reserve_space(k, len, load_relaxed(&k->s.kernel->max_msg));
}

int dmring_member_reserve(struct dmring *r, size_t len, void **buf)
{
	struct dmring_member *k = dmring_member(r);
	int ret = message_fits_now(k, len) ? 0 : reserve_message(k, len);

	if (ret)
		return ret == -EMSGSIZE ? too_large_for_input(len) : ret;

	k->shortfall = 0;
	*buf = (struct dmring_in_rec *)in_at(k) + 1;
	return 0;
}

static inline size_t topic_head(size_t topic_len)
{
	return topic_len ? DMRING_TOPIC_HEAD(topic_len) : 0;
}

/* The ioctl also submits the message. */
static int message_by_ioctl(struct dmring_member *k, const void *topic, size_t topic_len,
			    const void *data, size_t len, __u16 flags)
{
	struct dmring_ioc_send send = { .data = (uintptr_t)data, .len = len, .flags = flags };
	__u32 max = load_relaxed(&k->s.kernel->max_msg);
	struct dmring_ioc_publish publish;

	if (topic_head(topic_len) + len > max + DMRING_TOPIC_ROOM(max))
		return -EMSGSIZE;
	if (!topic_len)
		return send_by_ioctl(k, DMRING_REC_DATA, DMRING_IOC_SEND, &send) ?: 1;

	publish = (struct dmring_ioc_publish){
		.data = send.data, .len = len, .topic_len = topic_len, .flags = flags,
	};
	memcpy(publish.topic, topic, topic_len);
	return send_by_ioctl(k, DMRING_REC_DATA, DMRING_IOC_PUBLISH, &publish) ?: 1;
}

static __always_inline void write_message(struct dmring_member *k, const void *topic,
					  size_t topic_len, const void *data, size_t len,
					  __u16 flags)
{
	size_t head = topic_head(topic_len);
	__u8 *to = add_record(k, topic_len ? DMRING_REC_TOPIC : DMRING_REC_DATA, head + len, flags);

	if (topic_len)
		dmring_put_topic(to, topic, topic_len);
	if (len)
		memcpy(to + head, data, len);

	publish_record(k);
	k->tally.accepted++;
}

static __attribute((noinline)) int send_slowly(struct dmring_member *k, const void *topic,
					       size_t topic_len, const void *data, size_t len,
					       __u16 flags)
{
	int ret = reserve_message(k, topic_head(topic_len) + len);

	if (ret == -EMSGSIZE)
		return message_by_ioctl(k, topic, topic_len, data, len, flags);
	if (!ret)
		write_message(k, topic, topic_len, data, len, flags);
	return ret;
}

int dmring_member_send(struct dmring *r, const void *topic, size_t topic_len, const void *data,
		       size_t len, __u32 headers)
{
	__u16 flags = DMRING_HEADERS_FLAGS(HEADERS_LEN(headers)) | (headers & DMRING_REC_WATERMARK);
	struct dmring_member *k = dmring_member(r);

	if (!message_fits_now(k, topic_head(topic_len) + len))
		return send_slowly(k, topic, topic_len, data, len, flags);

	k->shortfall = 0;
	write_message(k, topic, topic_len, data, len, flags);
	return 0;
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

	buf = add_record(k, type, head_len + len, 0);
	memcpy(buf, head, head_len);
	if (len)
		memcpy(buf + head_len, data, len);
	publish_record(k);
	return 0;
}

/* Only a connection sends a request or reply of @len bytes that the input space cannot hold. */
static int send_large(struct dmring_member *k, __u16 type, unsigned long cmd, const void *arg,
		      size_t len)
{
	if (!(k->r.flags & IN_CONNECTION))
		return too_large_for_input(len);
	return send_by_ioctl(k, type, cmd, arg);
}

static __attribute((noinline)) int request_by_ioctl(struct dmring_member *k,
						    const struct dmring_in_request *q,
						    const void *data, size_t len)
{
	struct dmring_ioc_request arg = { .request = *q, .data = (uintptr_t)data, .len = len };

	return send_large(k, DMRING_REC_REQUEST, DMRING_IOC_REQUEST, &arg, len);
}

/*
 * Is @q a job that waits for room? A drained host may end at any time. It would lose a job in the
 * input space, and one whose receipt is due would have an unknown outcome.
 */
static bool is_waiting_job(const struct dmring_in_request *q)
{
	const __u32 others = DMRING_REQUEST_EACH | DMRING_REQUEST_REPORT;

	if ((q->flags & (DMRING_REQUEST_RETURN | DMRING_REQUEST_QUEUE)) == DMRING_REQUEST_RETURN)
		return false;
	return q->flags & DMRING_REQUEST_ONE_WAY && !(q->flags & others);
}

int dmring_member_request(struct dmring *r, const struct dmring_in_request *q, const void *data,
			  size_t len)
{
	struct dmring_member *k = dmring_member(r);
	int ret = is_drained(k) && is_waiting_job(q) ? await_rejoin(k) : 0;

	if (ret)
		return ret;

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
		return send_large(k, DMRING_REC_REPLY, DMRING_IOC_REPLY, &arg, len);

	/*
	 * The records that fill the space may be waiting for this reply, so bypass them to avoid a
	 * deadlock. Parts are unlimited in number, so they bypass only if requests precede them.
	 */
	if (err == -EAGAIN && (!(p->flags & DMRING_REPLY_MORE) ||
			       (__s64)(k->request_end - k->in_head) > 0))
		return bypass_input(k, &arg);
	return err;
}

int dmring_member_reply(struct dmring *r, const struct dmring_in_reply *p, const void *data,
			size_t len)
{
	struct dmring_member *k = dmring_member(r);
	int ret;

	ret = put_record(k, DMRING_REC_REPLY, p, sizeof(*p), data, len);
	return ret ? reply_by_ioctl(k, ret, p, data, len) : 0;
}
