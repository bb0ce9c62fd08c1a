/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * An upper bound of the time, for checking that a lease has not ended
 *
 * Reading the clock waits for all earlier instructions, and takes as long as the rest of a read.
 * Reading the processor's counter does not wait. So a thread uses its last time again for a few
 * microseconds of that counter. A coarse clock would not do: nothing limits how late a tick is.
 */
#ifndef DMT_BASE_CLOCK_H
#define DMT_BASE_CLOCK_H

#include "base.h"

/* Far less than a suspend or a migration takes, even if the counter stops or restarts meanwhile */
#define DMT_REUSE_TICKS	16384
/* What those ticks take at 100 MHz, and the time by which the counter may be read early */
#define DMT_REUSE_NS	200000

/* @bound is valid for DMT_REUSE_TICKS from @ticks on. Both are 0 if the counter is not used. */
struct dmt_recent_time {
	__u64 ticks;
	__u64 bound;
};

extern __thread struct dmt_recent_time dmt_recent_time __attribute((visibility("hidden")));

/* Only for processors whose counter dmt_clock_init() accepts */
static inline __u64 dmt_ticks(void)
{
#ifdef __x86_64__
	return __builtin_ia32_rdtsc();
#else
	return 0;
#endif
}

/* Finds out whether the counter can be used. Until then, each call reads the clock. */
void dmt_clock_init(void);
/* Like dmt_time_bound(), but always reads the clock. */
__u64 dmt_renew_time_bound(void);

/* Returns at least boottime_ns(), and at most DMT_REUSE_NS more. */
static inline __u64 dmt_time_bound(void)
{
	const struct dmt_recent_time *recent = &dmt_recent_time;

	if (recent->bound && dmt_ticks() - recent->ticks < DMT_REUSE_TICKS)
		return recent->bound;
	return dmt_renew_time_bound();
}

#endif /* DMT_BASE_CLOCK_H */
