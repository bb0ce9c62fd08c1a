// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A kprobe that records when the kernel closes the file of a killed process.
 *
 * This happens after the departure. An exiting process loses its memory before its files, and a
 * member cannot send without its slot. A separate trace instance leaves other traces intact.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "members.h"

#define TRACING		"/sys/kernel/tracing/"
#define INSTANCE	TRACING "instances/dmring-bench/"
#define GROUP		"dmring_bench"
#define EVENT		"flush"

static int store(const char *path, int flags, const char *text)
{
	int fd = open(path, O_WRONLY | flags), err = 0;
	ssize_t len = strlen(text);

	if (fd < 0)
		return bench_fail(errno, "%s", path);
	if (len && write(fd, text, len) != len)
		err = bench_fail(errno, "\"%s\" to %s", text, path);
	close(fd);
	return err;
}

int bench_flush_start(void)
{
	int err;

	if (mkdir(INSTANCE, 0700) && errno != EEXIST)
		return bench_fail(errno, INSTANCE);
	/* defining it again yields the same probe */
	err = store(TRACING "kprobe_events", O_APPEND, "p:" GROUP "/" EVENT " dmring:ring_flush");
	/* the clock that the ring and this program use */
	if (!err)
		err = store(INSTANCE "trace_clock", 0, "mono");
	/*
	 * Do not record process names or filter by PID (set_event_pid): both make the kernel
	 * trace its scheduler. See selftests/net/workload/departures.c.
	 */
	if (!err)
		err = store(INSTANCE "trace_options", 0, "norecord-cmd");
	if (!err)
		err = store(INSTANCE "events/" GROUP "/" EVENT "/enable", 0, "1");
	return err;
}

int bench_flush_stop(void)
{
	int err = store(INSTANCE "events/" GROUP "/" EVENT "/enable", 0, "0");

	if (rmdir(INSTANCE))
		err = bench_fail(errno, INSTANCE);
	return store(TRACING "kprobe_events", O_APPEND, "-:" GROUP "/" EVENT) ?: err;
}

int bench_flush_forget(void)
{
	return store(INSTANCE "trace", O_TRUNC, "");
}

/* "  COMMAND-PID  [CPU] FLAGS SECONDS.MICROSECONDS: flush: (…)"; 0 for another line or process */
static __u64 time_in(const char *line, pid_t pid)
{
	const char *at = strstr(line, ": " EVENT ": ");
	const char *cpu = strstr(line, " [");
	unsigned long long s, us;
	const char *p;

	if (*line == '#' || !at || !cpu)
		return 0;
	for (p = cpu; p > line && p[-1] == ' '; p--)
		;
	while (p > line && p[-1] >= '0' && p[-1] <= '9')
		p--;
	if (strtol(p, NULL, 10) != pid)
		return 0;
	for (p = at; p > line && p[-1] != ' '; p--)
		;
	return sscanf(p, "%llu.%6llu", &s, &us) == 2 ? (s * 1000000 + us) * 1000 : 0;
}

int bench_flush_of(pid_t pid, __u64 *ns)
{
	FILE *f = fopen(INSTANCE "trace", "re");
	char line[512];

	if (!f)
		return bench_fail(errno, INSTANCE "trace");
	*ns = 0;
	while (!*ns && fgets(line, sizeof(line), f))
		*ns = time_in(line, pid);
	fclose(f);
	return *ns ? 0 : bench_fail(0, "the trace has no .flush of process %d", pid);
}
