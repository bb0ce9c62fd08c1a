/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Runs of fixed duration */
#ifndef BENCH_TIMED_H
#define BENCH_TIMED_H

#include "../src/report.h"

#define BENCH_SENDERS_MAX	64
#define BENCH_TIMED_SIZE_MIN	32
#define BENCH_DELAYS_MAX	2048	/* of one run */

/**
 * struct bench_timing - the outcome of a run
 * @messages: total of all senders
 * @begin: time of the first message (CLOCK_MONOTONIC, ns)
 * @ns: from the first message until the last receiver had the last message
 * @cpu_ns: non-idle CPU time in that period, with a resolution of 10 ms
 */
struct bench_timing {
	__u64 messages;
	__u64 begin;
	__u64 ns;
	__u64 cpu_ns;
};

/* One run of about @ns; adds up to BENCH_DELAYS_MAX to @delays. 0 or -errno. */
int bench_timed(const struct bench_case *c, __u64 ns, struct bench_timing *timing,
		struct bench_samples *delays);

#endif /* BENCH_TIMED_H */
