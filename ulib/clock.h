/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The clocks for deadlines and leases, in libdmring and libdmring-table */
#ifndef DMRING_CLOCK_H
#define DMRING_CLOCK_H

#include <limits.h>
#include <time.h>
#include <linux/types.h>

static inline __u64 clock_ns(clockid_t clock)
{
	struct timespec ts;

	clock_gettime(clock, &ts);
	return ts.tv_sec * 1000000000ULL + ts.tv_nsec;
}

static inline __u64 now_ns(void)
{
	return clock_ns(CLOCK_MONOTONIC);
}

/* Keeps running while the host is suspended */
static inline __u64 boottime_ns(void)
{
	return clock_ns(CLOCK_BOOTTIME);
}

/* Converts a timeout to a deadline on the clock of now_ns(). A negative timeout gives 0: never. */
static inline __u64 deadline_in(int ms)
{
	return ms < 0 ? 0 : now_ns() + ms * 1000000ULL;
}

/* Milliseconds until @deadline (ns), rounded up; negative if @deadline is 0 */
static inline int left_ms(__u64 deadline)
{
	__u64 now, ms;

	if (!deadline)
		return -1;
	now = now_ns();
	ms = deadline <= now ? 0 : (deadline - now + 999999) / 1000000;
	return ms > INT_MAX ? INT_MAX : ms;
}

#endif /* DMRING_CLOCK_H */
