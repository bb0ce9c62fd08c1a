// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: public messaging functions, common to both scopes
 *
 * These functions check the handle, enforce the rules for reservations and held messages, and call
 * the scope's operations. dmring.h has the threading rules. This file takes no locks.
 */
#include <errno.h>
#include <string.h>

#include "../clock.h"
#include "../internal.h"

/* These checks return constants, so that their callers need not save registers for a failure. */
inline int dmring_check_handle(struct dmring *r)
{
	if (!r) {
		dmring_fail(-EINVAL, "invalid argument: the handle is NULL");
		return -EINVAL;
	}
	if (dmring_forked(r->generation)) {
		dmring_fail(-ENOTCONN,
			    "the handle belongs to the parent process; attach again after fork()");
		return -ENOTCONN;
	}
	return 0;
}

inline int dmring_api_enter(struct dmring *r)
{
	why_clear();
	return dmring_check_handle(r);
}

inline int dmring_may_receive(struct dmring *r)
{
	int ret = dmring_api_enter(r);

	if (ret || !load_relaxed(&r->dispatch))
		return ret;

	/* With a constant result, the callers need not save their arguments. */
	dmring_fail(-EBUSY, "cannot receive: a dispatch thread owns the handle");
	return -EBUSY;
}

int dmring_fd(struct dmring *r)
{
	if (!r)
		return -EINVAL;
	return r->ops->poll_fd && !dmring_forked(r->generation) ? r->ops->poll_fd(r) : r->fd;
}

/* ---- sending ---- */

/*
 * The atomic exchange detects a concurrent sender reliably, and pairs with the release in
 * dmring_send_end(). Members that batch or poll do without it, for speed. A connection has a lock.
 */
inline int dmring_send_begin(struct dmring *r)
{
	bool racy = r->flags & (DMRING_POLL | DMRING_BATCH | IS_CONNECTION);

	if (racy ? load_relaxed(&r->open) : __atomic_exchange_n(&r->open, true, __ATOMIC_ACQUIRE))
		return dmring_fail(-EBUSY,
				   "cannot send: a reservation is open, or another thread is sending on this handle");
	if (racy)
		store_relaxed(&r->open, !(r->flags & IS_CONNECTION));
	return 0;
}

void dmring_send_end(struct dmring *r)
{
	store_release(&r->open, false);
}

int dmring_reserve(struct dmring *r, size_t len, void **buf)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (r->open)
		return dmring_fail(-EBUSY, "a reservation is already open; commit or discard it");
	ret = r->ops->reserve(r, len, buf);
	if (!ret) {
		r->open = true;
		r->reserved = len;
	}
	return ret;
}

int dmring_commit(struct dmring *r, size_t len)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (!r->open || len > r->reserved)
		return dmring_fail(-EINVAL, "cannot commit: no reservation of that size is open");
	ret = r->ops->commit(r, len);
	if (!ret || ret == -ENOTCONN)
		r->open = false;
	return ret;
}

int dmring_discard(struct dmring *r)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (!r->open)
		return dmring_fail(-EINVAL, "cannot discard: no reservation is open");
	r->ops->discard(r);
	r->open = false;
	return 0;
}

int dmring_submit(struct dmring *r)
{
	int ret = dmring_api_enter(r);

	return ret ? ret : r->ops->submit(r);
}

/* Hide errors other than -ENOTCONN: the caller would send an accepted record a second time. */
int dmring_doorbell(struct dmring *r)
{
	return r->ops->submit(r) == -ENOTCONN ? -ENOTCONN : 0;
}

inline int dmring_message_doorbell(struct dmring *r)
{
	return r->ops->submit_later(r) == -ENOTCONN ? -ENOTCONN : 0;
}

int dmring_too_large(size_t len, size_t max)
{
	return dmring_fail(-EMSGSIZE,
			   "a message of %zu bytes is too large: the limit is %zu bytes; %s",
			   len, max, max < DMRING_MSG_MAX ? "raise the ring's \"log\" or \"max\"" :
			   "no \"log\" or \"max\" of the ring allows more, so split the message");
}

/* In position-independent code, the compiler does not inline dmring_send() by itself. */
static inline __attribute((always_inline)) int try_send(struct dmring *r, const void *data,
							size_t len)
{
	int ret = dmring_api_enter(r) ?: dmring_send_begin(r);

	if (ret)
		return ret;
	ret = r->ops->send(r, data, len);
	dmring_send_end(r);
	if (!ret)
		return dmring_message_doorbell(r);
	if (ret == -EMSGSIZE)
		return dmring_too_large(len, r->ops->max_msg(r));
	return ret < 0 ? ret : 0;
}

int dmring_send(struct dmring *r, const void *data, size_t len)
{
	return try_send(r, data, len);
}

static __attribute((noinline)) int wait_and_send(struct dmring *r, const void *data, size_t len,
						 int timeout_ms)
{
	__u64 end = deadline_in(timeout_ms);
	int ret;

	do {
		ret = dmring_wait(r, DMRING_WAIT_WRITE, len, left_ms(end));
		if (!ret)
			ret = dmring_send(r, data, len);
	} while (ret == -EAGAIN && left_ms(end));
	return ret == -EAGAIN ? r->ops->timed_out(r, NO_SPACE_TEXT) : ret;
}

int dmring_send_wait(struct dmring *r, const void *data, size_t len, int timeout_ms)
{
	int ret = try_send(r, data, len);

	return ret == -EAGAIN ? wait_and_send(r, data, len, timeout_ms) : ret;
}

int dmring_flush(struct dmring *r, int timeout_ms)
{
	int ret = dmring_api_enter(r);

	return ret || !r->ops->confirm ? ret :
					 r->ops->confirm(r, 0, r->ops->accepted(r), timeout_ms);
}

int dmring_confirm(struct dmring *r, uint64_t first, uint64_t last, int timeout_ms)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (!first || last > r->ops->accepted(r))
		return dmring_fail(-EINVAL, "cannot confirm: messages have numbers from 1 to %llu",
				   r->ops->accepted(r));
	return first <= last && r->ops->confirm ? r->ops->confirm(r, first, last, timeout_ms) : 0;
}

uint64_t dmring_accepted(struct dmring *r)
{
	return dmring_check_handle(r) ? 0 : r->ops->accepted(r);
}

/* ---- receiving ---- */

int dmring_peek(struct dmring *r, struct dmring_msg *m)
{
	int ret = dmring_may_receive(r);

	if (ret)
		return ret;
	return r->ops->next(r, m, r->flags & DMRING_EVENTS ?
			    WANT_ALL : WANT_DATA);
}

int dmring_intact(struct dmring *r)
{
	int ret = dmring_api_enter(r);

	return ret ? ret : r->ops->check(r, false);
}

int dmring_release(struct dmring *r)
{
	int ret = dmring_may_receive(r);

	return ret ? ret : r->ops->release(r);
}

static ssize_t copy_out(struct dmring *r, const struct dmring_msg *m,
			void *buf, size_t size)
{
	int ret;

	if (m->type != DMRING_REC_DATA) {
		r->ops->unpeek(r);
		return dmring_fail(-ENOMSG,
				   "the next record is a request or a reply; read it with dmring_next() or dmring_peek()");
	}
	if (m->len > size) {
		r->ops->unpeek(r);
		return dmring_fail(-EMSGSIZE, "a message of %zu bytes does not fit the buffer",
				   m->len);
	}
	if (m->len)
		memcpy(buf, m->data, m->len);
	ret = r->ops->release(r);
	return ret ? ret : (ssize_t)m->len;
}

ssize_t dmring_recv(struct dmring *r, void *buf, size_t size)
{
	struct dmring_msg m;
	ssize_t ret = dmring_may_receive(r);

	if (ret)
		return ret;
	if (r->held)
		return dmring_fail(-EBUSY, "peeked messages are still held; call dmring_release()");
	do {
		ret = r->ops->next(r, &m, WANT_DATA);
		if (!ret)
			ret = copy_out(r, &m, buf, size);
		else
			r->ops->consume(r);	/* release the skipped records */
		/* With DMRING_EVENTS, a gap is queued as an event and is not an error. */
	} while (ret == -EOVERFLOW && r->flags & DMRING_EVENTS);
	return ret;
}

int dmring_event(struct dmring *r, struct dmring_ev *ev)
{
	int ret = dmring_may_receive(r);

	return ret ? ret : r->ops->event(r, ev);
}

int dmring_wait(struct dmring *r, unsigned int what, size_t n, int timeout_ms)
{
	int ret = what & DMRING_WAIT_READ ? dmring_may_receive(r) : dmring_api_enter(r);

	if (ret)
		return ret;
	if (!what || what & ~(DMRING_WAIT_READ | DMRING_WAIT_WRITE))
		return dmring_fail(-EINVAL,
				   "nothing to wait for: pass DMRING_WAIT_READ, DMRING_WAIT_WRITE or both");
	dmring_update_weight(r);
	if (what & DMRING_WAIT_READ && dmring_woken(r))
		return -ECANCELED;
	ret = r->ops->wait(r, what, n, timeout_ms);
	if (ret == -ETIMEDOUT && what == DMRING_WAIT_WRITE)
		return r->ops->timed_out(r, NO_SPACE_TEXT);
	return !ret && what & DMRING_WAIT_READ && dmring_woken(r) ? -ECANCELED : ret;
}

int dmring_buffered_set(struct dmring *r, uint32_t count, uint64_t age_ms)
{
	int ret = dmring_api_enter(r);
	__u64 now = now_ns();

	if (ret || !r->ops->set_buffered)
		return ret;

	r->ops->set_buffered(r, count, age_ms < now / 1000000 ? now - age_ms * 1000000 : 0);
	return 0;
}

/* ---- proxy election ---- */

static int no_proxy(void)
{
	return dmring_fail(-EOPNOTSUPP, "a ring of scope process has no proxy");
}

int dmring_ballot(struct dmring *r, int willing, unsigned int weight)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (!r->ops->ballot)
		return no_proxy();
	if (weight > DMRING_WEIGHT_MAX)
		return dmring_fail(-ERANGE, "weight %u is out of range (0 to %u)",
				   weight, DMRING_WEIGHT_MAX);
	return r->ops->ballot(r, willing, weight);
}

int dmring_resign(struct dmring *r)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	return r->ops->resign ? r->ops->resign(r) : no_proxy();
}

int dmring_position_get(struct dmring *r, uint32_t view, struct dmring_position *p)
{
	int ret = dmring_api_enter(r);

	if (ret)
		return ret;
	if (!r->ops->position)
		return dmring_fail(-EOPNOTSUPP, "a ring of scope process has no views");
	*p = (struct dmring_position){ .view = view };
	return r->ops->position(r, p);
}

int dmring_quorum_get(struct dmring *r, struct dmring_quorum *q)
{
	struct dmring_quorum found = { 0 };
	int ret = dmring_api_enter(r);

	if (!ret && r->ops->quorum) {
		ret = r->ops->quorum(r, &found);
	} else if (!ret) {
		found.confirmed_ns = boottime_ns();
		found.lease_ms = DMRING_LEASE_MS(0);
		found.fence_ms = DMRING_FENCE_MS(found.lease_ms);
	}
	if (q)
		*q = found;
	return ret;
}

int dmring_in_office(struct dmring *r)
{
	return dmring_check_handle(r) || !r->ops->in_office ? 0 : r->ops->in_office(r);
}

/* ---- state ---- */

uint64_t dmring_sent(struct dmring *r)
{
	return dmring_check_handle(r) ? 0 : r->ops->sent(r);
}

uint64_t dmring_stable(struct dmring *r)
{
	return dmring_check_handle(r) ? 0 : r->ops->stable(r);
}

uint64_t dmring_dropped(struct dmring *r)
{
	return dmring_check_handle(r) ? 0 : r->ops->dropped(r);
}

uint64_t dmring_rejected(struct dmring *r)
{
	return dmring_check_handle(r) ? 0 : r->ops->rejected(r);
}

uint32_t dmring_max_msg(struct dmring *r)
{
	return dmring_check_handle(r) ? 0 : r->ops->max_msg(r);
}

uint32_t dmring_max_payload(struct dmring *r, size_t topic_len)
{
	size_t head = topic_len ? DMRING_TOPIC_HEAD(topic_len) : 0, max = dmring_max_msg(r);

	if (max == DMRING_MSG_MAX && head <= DMRING_TOPIC_HEAD(DMRING_TOPIC_MAX))
		return max;
	return max > head ? max - head : 0;
}

uint32_t dmring_id(struct dmring *r)
{
	return r ? load_relaxed(&r->id) : 0;
}

int dmring_state(struct dmring *r)
{
	return dmring_check_handle(r) ? DMRING_STATE_DETACHED : r->ops->state(r);
}

int dmring_reason(struct dmring *r)
{
	return dmring_check_handle(r) ? DMRING_REASON_NONE : r->ops->reason(r);
}
