/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * View coordinator for benchmarks. It has a thread and a netlink socket in each network namespace,
 * so that a step reaches all hosts at the same time. Host i has node ID i + 1. No other program
 * may change the ring's views.
 */
#ifndef BENCH_COORDINATOR_H
#define BENCH_COORDINATOR_H

#include <linux/types.h>

struct coordinator;

/**
 * struct coordinator_times - timing of a view change (ns)
 * @begin: when the first request was sent
 * @end: when the last reply arrived
 * @own: coordinator overhead from the prepare step on: the time between the last reply of each
 *       step and the first request of the next
 */
struct coordinator_times {
	__u64 begin;
	__u64 end;
	__u64 own;
};

/* On failure, prints an error and returns NULL. */
struct coordinator *coordinator_new(char **netns, int hosts, const char *ring);

/* Install the next view; bit i of @stay and @join is host i. Prints errors; returns 0 or -errno. */
int coordinator_change(struct coordinator *c, __u64 stay, __u64 join, struct coordinator_times *t);

void coordinator_end(struct coordinator *c);

#endif /* BENCH_COORDINATOR_H */
