/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The CPU clocks of other processes, for benchmarks */
#ifndef COMMON_BENCH_CPU_CLOCKS_H
#define COMMON_BENCH_CPU_CLOCKS_H

#include <stdbool.h>
#include <sys/types.h>
#include <time.h>

#include <linux/types.h>

#define BENCH_NAME_LEN	15	/* of a process; older kernels show no more */

typedef bool (*bench_process_filter)(pid_t pid, const char *name, const void *arg);

/*
 * Stores the clocks of up to @max visible processes or kernel threads that @wanted accepts. Returns
 * their number, or -errno.
 */
int bench_find_clocks(bench_process_filter wanted, const void *arg, clockid_t *clocks, int max);

/* Returns the sum of @count clocks (ns), or -errno if a process has ended. */
__s64 bench_sum_clocks(const clockid_t *clocks, int count);

#endif /* COMMON_BENCH_CPU_CLOCKS_H */
