/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One case on one transport */
#ifndef BENCH_PEERS_CELL_H
#define BENCH_PEERS_CELL_H

#include "../src/report.h"

/*
 * timed.c: Runs of fixed duration
 */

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

/*
 * cell.c: One case on one transport
 */

#define BENCH_RUNS_MAX	32

/**
 * struct bench_cell - a case on one transport, and its runs
 * @name: name of the case
 * @c: the case, parsed from @name
 * @encrypted: the case uses the ring that runs through WireGuard
 * @bystanders: number of idle members in the ring
 * @bystander_flags: their attach flags
 * @failed: a run failed, so the results are invalid
 * @runs: number of completed runs
 * @timing: result of each run
 * @delays: latency samples of all runs
 */
struct bench_cell {
	const char *name;
	struct bench_case c;
	bool encrypted;
	int bystanders;
	__u32 bystander_flags;
	bool failed;
	unsigned int runs;
	struct bench_timing timing[BENCH_RUNS_MAX];
	struct bench_samples delays;
};

/* Set all but the transport from @name, which is not copied. Returns 0 or -errno. */
int bench_cell_parse(struct bench_cell *cell, const char *name);

/* Whether the transport supports the case */
bool bench_cell_possible(const struct bench_cell *cell);

/* Add a run of about @ns. Returns 0 or -errno. */
int bench_cell_run(struct bench_cell *cell, __u64 ns);

/* The caller owns the object. */
struct json_object *bench_cell_json(struct bench_cell *cell);

#endif /* BENCH_PEERS_CELL_H */
