// SPDX-License-Identifier: GPL-2.0-or-later
/* The CPU clocks of other processes, for benchmarks */
#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/util/nanoseconds.h"
#include "cpu-clocks.h"

static bool read_name(pid_t pid, char name[BENCH_NAME_LEN + 1])
{
	char path[32];
	FILE *f;
	int n;

	snprintf(path, sizeof(path), "/proc/%d/comm", pid);
	f = fopen(path, "re");
	if (!f)
		return false;

	n = fscanf(f, "%15s", name);
	fclose(f);
	return n == 1;
}

int bench_find_clocks(bench_process_filter wanted, const void *arg, clockid_t *clocks, int max)
{
	char name[BENCH_NAME_LEN + 1];
	DIR *proc = opendir("/proc");
	const struct dirent *entry;
	int count = 0, err = 0;

	if (!proc)
		return -errno;

	while (!err && count < max && (entry = readdir(proc))) {
		pid_t pid = atoi(entry->d_name);

		if (pid && read_name(pid, name) && wanted(pid, name, arg))
			err = clock_getcpuclockid(pid, &clocks[count++]);
	}
	closedir(proc);
	return err ? -err : count;
}

__s64 bench_sum_clocks(const clockid_t *clocks, int count)
{
	struct timespec used;
	__s64 ns = 0;

	while (count--) {
		if (clock_gettime(clocks[count], &used))
			return -errno;
		ns += used.tv_sec * NS_PER_S + used.tv_nsec;
	}
	return ns;
}
