// SPDX-License-Identifier: GPL-2.0-or-later
/* Errors, the clock, and the machine's counters */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/perf_event.h>

#include "common/util/nanoseconds.h"
#include "bench.h"

int bench_fail(int err, const char *format, ...)
{
	va_list args;

	fputs("dmring-bench: ", stderr);
	va_start(args, format);
	vfprintf(stderr, format, args);
	va_end(args);
	fprintf(stderr, "%s%s\n", err ? ": " : "", err ? strerror(err) : "");
	return err ? -err : -EPROTO;
}

__u64 bench_now(void)
{
	return ns_now(CLOCK_MONOTONIC);
}

/* A descriptor for each enum bench_counter that perf counts, or 0 */
static int counters[BENCH_COUNTERS];

static int open_counter(enum bench_counter which, __u32 type, __u64 config)
{
	struct perf_event_attr attr = { .size = sizeof(attr), .type = type, .config = config };

	counters[which] = syscall(SYS_perf_event_open, &attr, -1, 0, -1, 0);
	return counters[which] < 0 ? bench_fail(errno, "perf_event_open") : 0;
}

int bench_open_counters(unsigned int tracepoint)
{
	return open_counter(BENCH_SYSCALLS, PERF_TYPE_TRACEPOINT, tracepoint) ?:
	       open_counter(BENCH_SWITCHES, PERF_TYPE_SOFTWARE, PERF_COUNT_SW_CONTEXT_SWITCHES);
}

/* Derived from the idle time, which the kernel measures exactly. It only samples other times. */
static int read_busy(__s64 *ns)
{
	long cpus = sysconf(_SC_NPROCESSORS_ONLN);
	FILE *f = fopen("/proc/uptime", "r");
	double idle = 0;
	int n;

	if (!f)
		return bench_fail(errno, "/proc/uptime");
	n = fscanf(f, "%*f %lf", &idle);
	*ns = cpus * bench_now() - idle * 1e9;
	fclose(f);
	return n == 1 ? 0 : bench_fail(EPROTO, "/proc/uptime");
}

int bench_read_counters(__s64 values[BENCH_COUNTERS])
{
	int i;

	for (i = 0; i < BENCH_COUNTERS; i++)
		if (counters[i] && read(counters[i], &values[i], sizeof(*values)) < 0)
			return bench_fail(errno, "cannot read a counter");
	return read_busy(&values[BENCH_BUSY_NS]);
}
