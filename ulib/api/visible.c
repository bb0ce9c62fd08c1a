// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: messages that no subscriber can miss unknowingly, such as the invalidations of a cache
 *
 * The wait for excluded hosts is no part of dmring_confirm(), whose callers need a fast failover.
 */
#include "api.h"

int dmring_caught_up(struct dmring *r, const void *topic, size_t len, __u64 *mark)
{
	int ret;

	if (!may_receive(r))
		return dmring_cannot_receive(r);
	ret = check_topic(r, topic, len, false);
	if (ret)
		return ret;
	if (r->flags & DMRING_SEND_ONLY)
		return dmring_fail(-EOPNOTSUPP, "a member with DMRING_SEND_ONLY reads no messages");

	if (is_connection(r))
		return dmring_connection_caught_up(r, topic, len, mark);
	return r->ops->caught_up(r, topic, len, mark);
}

static int excluded_until(struct dmring *r, __u64 first, __u64 *until)
{
	if (is_connection(r))
		return dmring_connection_excluded_until(r, first, until);

	/* The pages of a detached member may read as zeros. */
	*until = r->ops->excluded_until(r);
	if (r->ops->state(r) != DMRING_STATE_ATTACHED)
		return dmring_fail(-ENOTCONN, "no longer attached to the ring: %s",
				   dmring_reason_str(r->ops->reason(r)));
	return 0;
}

/* @until: by CLOCK_BOOTTIME (ns). Returns 0 or -EINTR. */
static int sleep_until(struct dmring *r, __u64 until)
{
	const struct timespec at = { .tv_sec = until / 1000000000, .tv_nsec = until % 1000000000 };
	bool is_interruptible = !is_connection(r) || r->flags & DMRING_INTERRUPT;
	int error;

	do {
		error = clock_nanosleep(CLOCK_BOOTTIME, TIMER_ABSTIME, &at, NULL);
	} while (error == EINTR && !is_interruptible);
	return -error;
}

static int await_exclusions(struct dmring *r, __u64 until, int timeout_ms)
{
	__u64 end = timeout_ms < 0 ? until : boottime_ns() + timeout_ms * 1000000ULL;
	int ret = sleep_until(r, earlier(until, end));

	if (ret || until <= end)
		return ret;
	return dmring_fail(-ETIMEDOUT,
			   "a host that the ring has just excluded may not know yet that it misses messages");
}

int dmring_confirm_visible(struct dmring *r, uint64_t first, uint64_t last, int timeout_ms)
{
	__u64 deadline = deadline_in(timeout_ms), until = 0;
	int ret = dmring_confirm(r, first, last, timeout_ms);

	if (ret || first > last)
		return ret;

	ret = excluded_until(r, first, &until);
	if (ret || !until)
		return ret;

	return await_exclusions(r, until, left_ms(deadline));
}
