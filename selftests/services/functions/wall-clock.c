// SPDX-License-Identifier: GPL-2.0-only
/*
 * A library for LD_PRELOAD that adds $WALL_CLOCK_OFFSET seconds to the wall clock. A time namespace
 * can shift only the other clocks. GLib and libev use the older functions.
 */
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static long offset;

__attribute((constructor))
static void read_offset(void)
{
	offset = atol(getenv("WALL_CLOCK_OFFSET") ?: "0");
}

int clock_gettime(clockid_t clock, struct timespec *now)
{
	if (syscall(SYS_clock_gettime, clock, now))
		return -1;

	if (clock == CLOCK_REALTIME || clock == CLOCK_REALTIME_COARSE)
		now->tv_sec += offset;
	return 0;
}

int gettimeofday(struct timeval *result, void *zone)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	TIMESPEC_TO_TIMEVAL(result, &now);
	return 0;
}

time_t time(time_t *result)
{
	struct timespec now;

	clock_gettime(CLOCK_REALTIME, &now);
	if (result)
		*result = now.tv_sec;
	return now.tv_sec;
}
