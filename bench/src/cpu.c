// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The CPU time of a transport: that of its ends, daemons and brokers. Unlike the machine's
 * busy time, it has a resolution of nanoseconds, and excludes the idle servers of other transports.
 * Processes are found by name, because a guest or selftests/harness/native/run shows only its own.
 */
#include <errno.h>
#include <fnmatch.h>
#include <string.h>

#include "common/bench/cpu-clocks.h"
#include "bench.h"

static bool belongs_to(pid_t pid, const char *name, const void *transport)
{
	const struct bench_transport *t = transport;

	return !strcmp(name, program_invocation_short_name) ||
	       (t->servers && !fnmatch(t->servers, name, FNM_EXTMATCH));
}

int bench_read_cpu_time(const struct bench_transport *t, __s64 *ns)
{
	static clockid_t clocks[2 * BENCH_ENDS_MAX];
	static int count;

	if (count <= 0)
		count = bench_find_clocks(belongs_to, t, clocks, ARRAY_SIZE(clocks));
	if (count < 0)
		return bench_fail(-count, "cannot find the CPU clocks of the processes");

	*ns = bench_sum_clocks(clocks, count);
	return *ns < 0 ? bench_fail(-*ns, "a process has ended during the run") : 0;
}
