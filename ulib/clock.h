/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the clocks for deadlines and leases, shared by the kernel and both scopes */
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

/* Milliseconds until @deadline (ns), rounded up; negative if @deadline is 0 */
static inline int left_ms(__u64 deadline)
{
	__s64 left;

	if (!deadline)
		return -1;
	left = deadline - now_ns();
	left = left <= 0 ? 0 : (left + 999999) / 1000000;
	return left > INT_MAX ? INT_MAX : left;
}

#endif /* DMRING_CLOCK_H */
