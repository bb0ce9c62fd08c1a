/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * CPUs and scheduling priorities. The daemon is one CPU, so kmod/ never spins or polls.
 * Tasks have no placement or priority apart from the daemon's own.
 */
#ifndef HOST_SHIM_CPU_H
#define HOST_SHIM_CPU_H

#include "base.h"

#define num_online_cpus()		1
bool single_task_running(void);

#define prefetch(p)			__builtin_prefetch(p)
#define prefetchw(p)			__builtin_prefetch(p, 1)

#define task_nice(task)			0
#define set_user_nice(task, nice)	((void)(nice))
#define sched_set_fifo_low(task)	((void)0)
#define sched_set_normal(task, nice)	((void)0)

/* No mask can be allocated, so the other operations never run. */
typedef struct cpumask *cpumask_var_t;

#define zalloc_cpumask_var(mask, gfp)		(*(mask) = NULL)
#define free_cpumask_var(mask)			((void)0)
#define set_cpus_allowed_ptr(task, mask)	((void)0)
#define for_each_cpu(cpu, mask)			for ((cpu) = 0; (cpu) < 0; (cpu)++)
#define for_each_cpu_and(cpu, mask, other)	for_each_cpu(cpu, mask)
#define housekeeping_cpu(cpu, type)		true
#define cpumask_clear(mask)			((void)0)
#define cpumask_clear_cpu(cpu, mask)		((void)0)
#define cpumask_copy(to, from)			((void)0)
#define cpumask_empty(mask)			false
#define cpumask_or(to, a, b)			((void)0)

#endif /* HOST_SHIM_CPU_H */
