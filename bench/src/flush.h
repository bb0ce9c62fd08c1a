/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Timestamps of the .flush call on a member's file. Needs root, kprobes, and tracefs at its default
 * mount point. All functions return 0, or print an error to stderr and return -errno.
 */
#ifndef BENCH_FLUSH_H
#define BENCH_FLUSH_H

#include <sys/types.h>

#include <linux/types.h>

int bench_flush_start(void);
int bench_flush_stop(void);
/* Discard the trace recorded so far. */
int bench_flush_forget(void);
/* @ns: CLOCK_MONOTONIC, with microsecond resolution. @pid must have exited. */
int bench_flush_of(pid_t pid, __u64 *ns);

#endif /* BENCH_FLUSH_H */
