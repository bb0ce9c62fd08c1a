// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The CPU time of a transport: that of its ends, daemons and brokers. Unlike the machine's
 * busy time, it has a resolution of nanoseconds, and excludes the idle servers of other transports.
 * Processes are found by name, because a guest or selftests/harness/native/run shows only its own.
 */
#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "bench.h"

static clockid_t clocks[2 * BENCH_ENDS_MAX];
static size_t n_clocks;

static bool belongs_to(const struct bench_transport *t, pid_t pid)
{
	char path[32], name[16];
	FILE *f;
	int n;

	snprintf(path, sizeof(path), "/proc/%d/comm", pid);
	f = fopen(path, "re");
	if (!f)
		return false;
	n = fscanf(f, "%15s", name);
	fclose(f);

	return n == 1 && (!strcmp(name, program_invocation_short_name) ||
			  (t->servers && !fnmatch(t->servers, name, FNM_EXTMATCH)));
}

static int find_clocks(const struct bench_transport *t)
{
	DIR *proc = opendir("/proc");
	const struct dirent *entry;
	int err = 0;

	if (!proc)
		return bench_fail(errno, "/proc");

	while (!err && n_clocks < ARRAY_SIZE(clocks) && (entry = readdir(proc))) {
		pid_t pid = atoi(entry->d_name);

		if (pid && belongs_to(t, pid))
			err = clock_getcpuclockid(pid, &clocks[n_clocks++]);
	}
	closedir(proc);
	return err ? bench_fail(err, "cannot find the CPU clock of a process") : 0;
}

int bench_read_cpu_time(const struct bench_transport *t, __s64 *ns)
{
	int err = n_clocks ? 0 : find_clocks(t);
	struct timespec used;
	size_t i;

	*ns = 0;
	for (i = 0; !err && i < n_clocks; i++) {
		if (clock_gettime(clocks[i], &used))
			return bench_fail(errno, "a process has ended during the run");
		*ns += used.tv_sec * BENCH_SECOND + used.tv_nsec;
	}
	return err;
}
