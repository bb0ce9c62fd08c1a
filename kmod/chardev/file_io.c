// SPDX-License-Identifier: GPL-2.0-only
/*
 * read(2) and write(2), one message per call, and the ioctls for large messages. The kernel keeps
 * the cursor and writes the input space itself, so a process that maps nothing is an ordinary
 * member.
 *
 * Payloads are copied from and to user memory without ring->lock. A read copies straight from the
 * log, where the member's cursor pins the record. The slow-reader policy may skip the member past
 * that record meanwhile, and the copy is then discarded. A write copies into the member's input
 * space, or into a separate buffer if the message is too long. The ioctls need that buffer only if
 * the message cannot enter the log at once.
 *
 * Locking: member->read_lock and member->lock, outside ring->lock.
 */
#include <linux/mm.h>
#include <linux/sched.h>
#include <linux/slab.h>
#include <linux/uaccess.h>
#include <linux/uio.h>

#include "chardev.h"
#include "msg/input.h"
#include "msg/wait.h"

#define SCAN_BATCH	256	/* records skipped without releasing the lock */

static int lock_for(struct mutex *lock, bool nowait)
{
	if (nowait)
		return mutex_trylock(lock) ? 0 : -EAGAIN;
	return mutex_lock_interruptible(lock) ? -ERESTARTSYS : 0;
}

static bool is_nowait(const struct kiocb *iocb)
{
	return iocb->ki_flags & IOCB_NOWAIT || iocb->ki_filp->f_flags & O_NONBLOCK;
}

/*
 * Reading
 */

/*
 * Look at the record at the cursor. Returns 0 for a message, 1 if it was another kind of record and
 * the cursor has moved past it, or -errno.
 */
static int examine(struct dmring_member *m, u64 *no, struct dmring_rec *rec)
{
	/* A detached member's cursor pins nothing, so the record may be overwritten. */
	if (!m->attached)
		return -ENOTCONN;
	if (m->reader.dropped_told != m->reader.dropped) {
		m->reader.dropped_told = m->reader.dropped;
		return -EOVERFLOW;
	}
	if (m->flags & DMRING_ATTACH_NO_ECHO)
		dmring_member_pass_own(m);
	if (m->reader.cursor >= m->ring->log.published || dmring_member_skips_index(m))
		return -EAGAIN;
	*no = m->reader.cursor;
	*rec = *dmring_log_rec(&m->ring->log, *no);
	if (rec->type == DMRING_REC_DATA)
		return 0;
	WRITE_ONCE(m->reader.cursor, m->reader.cursor + 1);
	return dmring_log_follows_gap(&m->ring->log, rec) ? -EOVERFLOW : 1;
}

/*
 * Find the next message. Its header goes to @rec and its index position to *@no. Returns 0, -EAGAIN
 * if there is none, -EOVERFLOW at a gap, or -ENOTCONN.
 */
static int find_next(struct dmring_member *m, u64 *no, struct dmring_rec *rec)
{
	int err, i;

	do {
		dmring_ring_lock(m->ring);
		for (i = 0, err = 1; err > 0 && i < SCAN_BATCH; i++)
			err = examine(m, no, rec);
		dmring_ring_unlock(m->ring);
		cond_resched();
	} while (err > 0);
	return err;
}

/* Advance the cursor past record @no. Returns false if the member was skipped or detached. */
static bool consume(struct dmring_member *m, u64 no)
{
	bool ok;

	dmring_ring_lock(m->ring);
	ok = m->attached && m->reader.cursor == no;
	if (ok)
		WRITE_ONCE(m->reader.cursor, m->reader.cursor + 1);
	dmring_ring_unlock(m->ring);
	return ok;
}

static int copy_record(struct dmring_member *m, const struct dmring_rec *rec, struct iov_iter *to)
{
	const struct dmring_log *log = &m->ring->log;
	u64 at = dmring_log_payload(rec) & (log->size - 1);
	size_t first = min_t(u64, rec->len, log->size - at);

	if (iov_iter_count(to) < rec->len)
		return -EMSGSIZE;
	if (copy_to_iter(log->data + at, first, to) != first ||
	    copy_to_iter(log->data, rec->len - first, to) != rec->len - first)
		return -EFAULT;
	return 0;
}

/* Read one message, or return -EAGAIN. Retries if the member was skipped during the copy. */
static ssize_t read_one(struct dmring_member *m, struct iov_iter *to)
{
	const struct iov_iter start = *to;
	struct dmring_rec rec;
	u64 no;
	int err;

	for (;;) {
		err = find_next(m, &no, &rec);
		if (!err)
			err = copy_record(m, &rec, to);
		if (!err && consume(m, no))
			return rec.len;
		*to = start;
		if (err)
			return err;
		if (!dmring_member_attached(m))
			return -ENOTCONN;
	}
}

/*
 * A sender that waits for log space sets kick_at. Once this reader has got there, run the pump, so
 * that the sender can go on.
 */
static void kick_if_requested(struct dmring_member *m)
{
	if (READ_ONCE(m->slot.kern->kick_at) <= READ_ONCE(m->reader.cursor))
		dmring_pump_submit(m);
}

static ssize_t read_wait(struct dmring_member *m, struct iov_iter *to, bool nowait)
{
	for (;;) {
		ssize_t ret = read_one(m, to);
		int err;

		if (ret != -EAGAIN)
			return ret;
		if (!dmring_member_attached(m))
			return -ENOTCONN;
		if (nowait)
			return ret;
		err = dmring_wait(m, EPOLLIN, 0, -1, DMRING_ENTER_SPIN);
		if (err && err != -ENOTCONN)
			return err == -EINTR ? -ERESTARTSYS : err;
		/*
		 * Another thread has mapped the slot. The log_head in the user page now decides
		 * what is unread, so read(2) cannot be used any more.
		 */
		if (READ_ONCE(m->map.mapped))
			return -EBUSY;
	}
}

static int check_file(const struct dmring_member *m)
{
	/* Pairs with member_join(), which sets up the slot before it sets m->ring. */
	if (!smp_load_acquire(&m->ring))
		return -ENOTCONN;
	return READ_ONCE(m->map.mapped) ? -EBUSY : 0;
}

ssize_t dmring_read_iter(struct kiocb *iocb, struct iov_iter *to)
{
	struct dmring_member *m = iocb->ki_filp->private_data;
	bool nowait = is_nowait(iocb);
	ssize_t ret = check_file(m);

	if (!ret && !dmring_member_reads(m))
		ret = -EBADF;
	if (!ret)
		ret = lock_for(&m->read_lock, nowait);
	if (ret)
		return ret;
	dmring_member_set_reader(m);
	ret = read_wait(m, to, nowait);
	if (ret == -EAGAIN) {
		dmring_pump_collect(m->ring);
		ret = read_wait(m, to, nowait);
	}
	mutex_unlock(&m->read_lock);
	if (ret >= 0)
		kick_if_requested(m);
	return ret;
}

/*
 * Writing
 */

static int big_put_locked(struct dmring_member *m, struct dmring_big *big)
{
	bool is_reply = big->type == DMRING_REC_REPLY;

	lockdep_assert_held(&m->ring->lock);
	big->at = dmring_member_accept_input(m);
	if (!m->attached)
		return -ENOTCONN;
	if (!is_reply && m->in.big)
		return -EAGAIN;
	if (big->at == U64_MAX)
		return -EPROTO;
	if (is_reply)
		return dmring_input_queue_reply(m, big) ? 0 : -EAGAIN;
	WRITE_ONCE(m->in.big, big);
	return 0;
}

/* Queue a large message or a reply behind the input up to in_tail. Frees @big on failure. */
static int big_put(struct dmring_member *m, struct dmring_big *big)
{
	int err;

	dmring_ring_lock(m->ring);
	err = big_put_locked(m, big);
	dmring_ring_unlock(m->ring);
	if (err) {
		dmring_big_free(big);
		return err;
	}
	/* The record is accepted now, so ignore an error: the member may leave at any time. */
	dmring_pump_submit(m);
	return 0;
}

/*
 * The member may have left during a write. Returns true if its input up to @tail was accepted
 * before that, and so will be delivered.
 */
static bool was_accepted(struct dmring_member *m, u64 tail)
{
	bool ok;

	dmring_ring_lock(m->ring);
	ok = m->attached || (s64)(m->in.end - tail) >= 0;
	dmring_ring_unlock(m->ring);
	return ok;
}

/* Keep a record in a buffer of its own, until the pump takes it. */
static int queue_large(struct dmring_member *m, const struct dmring_large *l)
{
	struct dmring_big *big = dmring_big_alloc(m->account, l->type, l->head_len + l->len);

	if (IS_ERR(big))
		return PTR_ERR(big);
	big->flags = l->flags;
	memcpy(big->data, l->head, l->head_len);
	if (copy_from_user(big->data + l->head_len, l->data, l->len)) {
		dmring_big_free(big);
		return -EFAULT;
	}
	return big_put(m, big);
}

int dmring_send_big(struct dmring_member *m, const u8 *topic, u8 topic_len,
		    const void __user *data, u32 len, u16 flags)
{
	u8 head[DMRING_TOPIC_HEAD(DMRING_TOPIC_MAX)] = { topic_len };
	u32 max = READ_ONCE(m->slot.kern->max_msg);
	u32 room = DMRING_TOPIC_ROOM(max);
	struct dmring_large l = {
		.type = topic_len ? DMRING_REC_TOPIC : DMRING_REC_DATA, .data = data, .len = len,
		.head = head, .head_len = topic_len ? DMRING_TOPIC_HEAD(topic_len) : 0,
		.flags = flags,
	};

	if (len > max || l.head_len + len > max + room)
		return -EMSGSIZE;
	if (!dmring_ring_has_quorum(m->ring))
		return -ENOLINK;
	if (READ_ONCE(m->in.big))
		return -EAGAIN;
	if (topic_len)
		memcpy(head + 1, topic, topic_len);
	return dmring_pump_large(m, &l) ? 0 : queue_large(m, &l);
}

static int queue_rpc(struct dmring_member *m, const struct dmring_large *l, u32 max, bool is_full)
{
	if (!(m->flags & DMRING_ATTACH_CALLS))
		return -EOPNOTSUPP;
	if (l->len > max)
		return -EMSGSIZE;
	if (!dmring_ring_has_quorum(m->ring))
		return -ENOLINK;

	return is_full ? -EAGAIN : queue_large(m, l);
}

int dmring_send_request(struct dmring_member *m, const struct dmring_ioc_request *args)
{
	struct dmring_large l = {
		.type = DMRING_REC_REQUEST, .data = u64_to_user_ptr(args->data), .len = args->len,
		.head = (const u8 *)&args->request, .head_len = sizeof(args->request),
	};

	return queue_rpc(m, &l, DMRING_MSG_MAX, READ_ONCE(m->in.big));
}

int dmring_send_reply(struct dmring_member *m, const struct dmring_ioc_reply *args)
{
	u32 max = dmring_member_reassembles(m) ? DMRING_MSG_MAX : DMRING_DIRECT_MAX;
	struct dmring_large l = {
		.type = DMRING_REC_REPLY, .data = u64_to_user_ptr(args->data), .len = args->len,
		.head = (const u8 *)&args->reply, .head_len = sizeof(args->reply),
	};

	return queue_rpc(m, &l, max, READ_ONCE(m->in.replies_full));
}

/*
 * Write into the input space. The caller has checked for space, but the user page may have been
 * mapped since, so in_tail is untrusted.
 */
static int in_write(struct dmring_member *m, struct iov_iter *from, u32 len)
{
	u32 size = m->slot.in_size;
	u64 tail = dmring_member_in_tail(m);
	u64 at = (tail + sizeof(struct dmring_in_rec)) & (size - 1);
	struct dmring_in_rec rec = { .len = len, .type = DMRING_REC_DATA };
	size_t first = min_t(u64, len, size - at);

	if (tail == U64_MAX)
		return -EPROTO;
	if (copy_from_iter(m->slot.in + at, first, from) != first ||
	    copy_from_iter(m->slot.in, len - first, from) != len - first)
		return -EFAULT;
	memcpy(m->slot.in + (tail & (size - 1)), &rec, sizeof(rec));
	tail += ALIGN(sizeof(rec) + len, DMRING_ALIGN);
	/* This store accepts the message. It pairs with load_in_tail(). */
	smp_store_release(&m->slot.user->in_tail, tail);
	return dmring_pump_submit(m) && !was_accepted(m, tail) ? -ENOTCONN : 0;
}

static int big_write(struct dmring_member *m, struct iov_iter *from, u32 len)
{
	struct dmring_big *big = dmring_big_alloc(m->account, DMRING_REC_DATA, len);

	if (IS_ERR(big))
		return PTR_ERR(big);
	if (copy_from_iter(big->data, len, from) != len) {
		dmring_big_free(big);
		return -EFAULT;
	}
	dmring_pump_collect(m->ring);
	return big_put(m, big);
}

/* Wait for @wanted bytes of input space, and until no large message is pending. */
static int wait_space(struct dmring_member *m, u32 wanted, bool nowait)
{
	for (;;) {
		int err = dmring_wait(m, EPOLLOUT, wanted, nowait ? 0 : -1, 0);

		if (err == -ETIMEDOUT)
			return -EAGAIN;
		if (err)
			return err == -EINTR ? -ERESTARTSYS : err;
		if (!dmring_ring_has_quorum(m->ring))
			return -ENOLINK;
		/*
		 * The wait also ends when the quorum is lost. The quorum may be back by now while
		 * the input space is still full, so check the space again.
		 */
		if (dmring_has_input_space(m, wanted))
			return 0;
		if (signal_pending(current))
			return -ERESTARTSYS;
	}
}

static ssize_t write_one(struct dmring_member *m, struct iov_iter *from, bool nowait)
{
	u64 lost = READ_ONCE(m->slot.kern->lost);
	size_t len = iov_iter_count(from);
	u32 space, wanted;
	int err;

	if (m->send.lost_told != lost) {
		m->send.lost_told = lost;
		return -ECONNRESET;
	}
	if (len > READ_ONCE(m->slot.kern->max_msg))
		return -EMSGSIZE;
	space = ALIGN(sizeof(struct dmring_in_rec) + len, DMRING_ALIGN);
	/* A message that is larger than the input space waits until that space is empty. */
	wanted = min(space, m->slot.in_size);
	for (;;) {
		err = wait_space(m, wanted, nowait);
		if (err)
			return err;
		if (space <= m->slot.in_size)
			err = in_write(m, from, len);
		else
			err = big_write(m, from, len);
		if (err != -EAGAIN || nowait)
			return err ?: len;
		/* Another thread has queued a large message first. Wait, and copy ours again. */
		iov_iter_revert(from, len);
		if (signal_pending(current))
			return -ERESTARTSYS;
	}
}

ssize_t dmring_write_iter(struct kiocb *iocb, struct iov_iter *from)
{
	struct dmring_member *m = iocb->ki_filp->private_data;
	bool nowait = is_nowait(iocb);
	ssize_t ret = check_file(m);

	if (!ret)
		ret = lock_for(&m->lock, nowait);
	if (ret)
		return ret;
	ret = dmring_member_attached(m) ? write_one(m, from, nowait) : -ENOTCONN;
	mutex_unlock(&m->lock);
	return ret;
}
