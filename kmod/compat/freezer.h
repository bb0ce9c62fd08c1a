/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The freezer, which Linux 6.1 has rewritten. The old one lacks TASK_FREEZABLE, and does not wake
 * a thread in TASK_IDLE to freeze it. A plain schedule() would make every suspend fail there.
 */
#ifndef _DMRING_COMPAT_FREEZER_H
#define _DMRING_COMPAT_FREEZER_H

#include <linux/freezer.h>
#include <linux/hrtimer.h>
#include <linux/sched.h>

#ifdef TASK_FREEZABLE
#define schedule_freezable()		schedule()
#define schedule_freezable_until(time)	schedule_hrtimeout(time, HRTIMER_MODE_ABS)
#define task_is_frozen_or_traced(task)	(READ_ONCE((task)->__state) & (TASK_FROZEN | __TASK_TRACED))
#else
#define TASK_FREEZABLE			0
#define schedule_freezable()		freezable_schedule()
#define schedule_freezable_until(time) \
	freezable_schedule_hrtimeout_range(time, 0, HRTIMER_MODE_ABS)

static inline bool task_is_frozen_or_traced(struct task_struct *task)
{
	return frozen(task) || task_is_traced(task);
}
#endif

#endif /* _DMRING_COMPAT_FREEZER_H */
