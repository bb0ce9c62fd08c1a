/* SPDX-License-Identifier: GPL-2.0-only */
/* Linux 6.13 has added hrtimer_setup(), which replaces hrtimer_init(). */
#ifndef _DMRING_COMPAT_HRTIMER_H
#define _DMRING_COMPAT_HRTIMER_H

#include <linux/hrtimer.h>

#if !HAVE_HRTIMER_SETUP
static inline void hrtimer_setup(struct hrtimer *timer,
				 enum hrtimer_restart (*function)(struct hrtimer *),
				 clockid_t clock, enum hrtimer_mode mode)
{
	hrtimer_init(timer, clock, mode);
	timer->function = function;
}
#endif

#endif /* _DMRING_COMPAT_HRTIMER_H */
