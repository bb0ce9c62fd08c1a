/* SPDX-License-Identifier: GPL-2.0-only */
/* Clocks. "Kernel time" is the time of the daemon's own time namespace. */
#ifndef HOST_SHIM_CLOCK_H
#define HOST_SHIM_CLOCK_H

#include "base.h"
#include "common/util/nanoseconds.h"

typedef s64 ktime_t;

#define NSEC_PER_USEC	1000L
#define NSEC_PER_MSEC	1000000L
#define NSEC_PER_SEC	1000000000LL
#define KTIME_MAX	S64_MAX
#define HZ		1000

#define ktime_get()		ns_now(CLOCK_MONOTONIC)
#define ktime_get_ns()		((u64)ktime_get())
#define ktime_get_boottime_ns()	((u64)ns_now(CLOCK_BOOTTIME))
#define ktime_before(a, b)	((a) < (b))
#define ktime_add_safe(a, b)	((ktime_t)min_t(u64, (u64)(a) + (b), KTIME_MAX))
#define get_jiffies_64()	(ktime_get_ns() / NSEC_PER_MSEC)
#define msecs_to_jiffies(ms)	(ms)
#define time_before64(a, b)	((s64)((a) - (b)) < 0)

/* A timer expires as soon as it is started. kmod/ uses one only as a limit on a delay. */
enum hrtimer_restart { HRTIMER_NORESTART };

struct hrtimer {
	enum hrtimer_restart (*function)(struct hrtimer *timer);
};

#define HAVE_HRTIMER_SETUP			1
#define hrtimer_setup(timer, fn, clock, mode)	((timer)->function = (fn))
#define hrtimer_start(timer, ns, mode)		((timer)->function(timer))
#define hrtimer_is_queued(timer)		false
#define hrtimer_try_to_cancel(timer)		((void)(timer))
#define hrtimer_cancel(timer)			((void)(timer))

#endif /* HOST_SHIM_CLOCK_H */
