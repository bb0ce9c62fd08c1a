/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The test for an exiting process. A kernel that still has SIGNAL_GROUP_COREDUMP does not set
 * SIGNAL_GROUP_EXIT during a core dump, or when a process with one thread calls exit().
 */
#ifndef _DMRING_COMPAT_EXIT_H
#define _DMRING_COMPAT_EXIT_H

#include <linux/sched/signal.h>

/* @flags: those of @task->signal */
static inline bool process_is_exiting(const struct task_struct *task, unsigned int flags)
{
#ifdef SIGNAL_GROUP_COREDUMP
	if (flags & SIGNAL_GROUP_COREDUMP || !atomic_read(&task->signal->live))
		return true;
#endif
	return flags & SIGNAL_GROUP_EXIT;
}

#endif /* _DMRING_COMPAT_EXIT_H */
