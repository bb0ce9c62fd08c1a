// SPDX-License-Identifier: LGPL-2.1-or-later
/* An upper bound of the time; see clock.h */
#include <fcntl.h>
#include <unistd.h>

#include "clock.h"

#define CLOCK_SOURCE	"/sys/devices/system/clocksource/clocksource0/current_clocksource"

__thread struct dmt_recent_time dmt_recent_time;

/* Set at most once; atomic */
static bool has_counter;

/* The kernel chooses that source only if the counters of all processors agree and never stop. */
static void find_counter(void)
{
	int fd = open(CLOCK_SOURCE, O_RDONLY | O_CLOEXEC);
	char name[8] = "";

	if (fd < 0)
		return;

	if (read(fd, name, sizeof(name) - 1) > 0 && !strcmp(name, "tsc\n") && dmt_ticks())
		store_relaxed(&has_counter, true);
	close(fd);
}

void dmt_clock_init(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	pthread_once(&once, find_counter);
}

__u64 dmt_renew_time_bound(void)
{
	struct dmt_recent_time recent;

	if (!load_relaxed(&has_counter))
		return boottime_ns();

	/* Read the counter first, so that a pause between the two counts against the bound. */
	recent.ticks = dmt_ticks();
	recent.bound = boottime_ns() + DMT_REUSE_NS;
	dmt_recent_time = recent;
	return recent.bound;
}
