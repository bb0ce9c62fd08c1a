/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Times in nanoseconds */
#ifndef COMMON_UTIL_NANOSECONDS_H
#define COMMON_UTIL_NANOSECONDS_H

#include <time.h>

#define NS_PER_MS	1000000LL
#define NS_PER_S	1000000000LL

static inline long long ns_now(clockid_t clock)
{
	struct timespec ts;

	clock_gettime(clock, &ts);
	return ts.tv_sec * NS_PER_S + ts.tv_nsec;
}

#endif /* COMMON_UTIL_NANOSECONDS_H */
