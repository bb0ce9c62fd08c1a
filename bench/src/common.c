// SPDX-License-Identifier: GPL-2.0-or-later
/* Helpers for errors, arguments, namespaces and time */
#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <dmring.h>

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

int bench_list(char *list, char **part, int most)
{
	int n = 0;

	for (list = strtok(list, ","); list; list = strtok(NULL, ",")) {
		if (n == most)
			return bench_fail(0, "too many names in a list; the limit is %d", most);
		part[n++] = list;
	}
	return n;
}

int bench_enter(const char *netns)
{
	char path[128];
	int fd, err;

	snprintf(path, sizeof(path), "/run/netns/%s", netns);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	err = fd < 0 || setns(fd, CLONE_NEWNET) ? errno : 0;
	if (fd >= 0)
		close(fd);
	return err ? bench_fail(err, "%s", path) : 0;
}

int bench_number(const char *text, unsigned int *to)
{
	char *end;
	unsigned long n;

	errno = 0;
	n = strtoul(text, &end, 10);
	if (errno || end == text || *end || !n || n > 1000000)
		return bench_fail(EINVAL, "'%s'", text);
	*to = n;
	return 0;
}

int bench_finish(int status)
{
	int err = fflush(stdout) || ferror(stdout) ? errno : 0;

	if (!err)
		return status;
	bench_fail(err, "cannot write the output");
	return 1;
}

__u64 bench_now(void)
{
	return ns_now(CLOCK_MONOTONIC);
}

struct dmring *bench_attach(const char *ring)
{
	struct dmring *r;
	int err = dmring_attach(&r, ring, NULL);

	if (err)
		exit(!!bench_fail(-err, "%s", dmring_why()));
	return r;
}
