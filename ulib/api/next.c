// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: dmring_next(), and the receive loop of a member: release, wait, peek
 *
 * Threads: the receive side.
 */
#include "api.h"

/* With DMRING_EVENTS, an overwritten message is reported by the next event instead of an error. */
static int release_previous(struct dmring *r)
{
	int ret = r->ops->release(r);

	if (ret != -EOVERFLOW)
		return ret;
	return r->flags & DMRING_EVENTS ? 0 : dmring_gap_error(DMRING_GAP_SLOW);
}

static int peek_next(struct dmring *r)
{
	int ret;

	do {
		ret = r->ops->next(r, &r->msg, r->flags & DMRING_EVENTS ? WANT_ALL : WANT_DATA);
		if (!ret && !dmring_retry_requeue(r, &r->msg))
			return 0;
		if (!ret)
			ret = release_previous(r);
		else
			r->ops->consume(r);	/* release the skipped records */
	} while (!ret);
	return ret;
}

/* The shorter of two timeouts; negative means forever */
static int min_timeout(int a, int b)
{
	return a < 0 || (b >= 0 && b < a) ? b : a;
}

/* With no time left, this makes a system call only if commits are waiting to be submitted. */
static int wait_once(struct dmring *r, __u64 end, int timeout_ms)
{
	int left = timeout_ms > 0 ? left_ms(end) : timeout_ms, until, ret;

	if (!left)
		return after_doorbell(r->ops->submit(r)) ?: -ETIMEDOUT;
	until = dmring_retry_timeout(r);
	ret = dmring_wait(r, DMRING_WAIT_READ, 1, min_timeout(left, until));
	return ret == -ETIMEDOUT ? 0 : ret;
}

/* Wait for a message, or for the failure of a queued request */
static int wait_for_message(struct dmring *r, int timeout_ms)
{
	__u64 end = timeout_ms > 0 ? now_ns() + timeout_ms * 1000000ULL : 0;
	int ret;

	do {
		if (dmring_retry_flush(r, true))
			return 0;
		ret = wait_once(r, end, timeout_ms);
		if (!ret)
			ret = peek_next(r);
	} while (ret == -EAGAIN);
	return ret;
}

static inline int receive(struct dmring *r, int timeout_ms)
{
	int ret = release_previous(r);

	if (!ret && dmring_woken(r))
		return -ECANCELED;
	if (!ret && !(r->retry_queue && dmring_retry_flush(r, false)))
		ret = peek_next(r);
	return ret == -EAGAIN ? wait_for_message(r, timeout_ms) : ret;
}

/* Not inlined, so that a connection does not pay for this stack frame */
static __attribute((noinline)) int next_of_member(struct dmring *r, const struct dmring_msg **m,
						  int timeout_ms)
{
	int ret = receive(r, timeout_ms);

	if (!ret)
		*m = &r->msg;
	return ret;
}

int dmring_next(struct dmring *r, const struct dmring_msg **m, int timeout_ms)
{
	*m = NULL;
	if (!may_receive(r))
		return dmring_cannot_receive(r);
	return is_connection(r) ? dmring_connection_next(r, m, timeout_ms) :
				  next_of_member(r, m, timeout_ms);
}

int dmring_until(struct dmring *r)
{
	int until = dmring_check_handle(r) ? -1 : sleep_limit(r);

	return r ? min_timeout(until, dmring_retry_timeout(r)) : -1;
}
