// SPDX-License-Identifier: GPL-2.0-only
/*
 * A library for LD_PRELOAD. A lookup hangs while the directory $SLOW_NAMES has a file with the name
 * of its function. It first makes that file one byte long.
 */
#include <dlfcn.h>
#include <grp.h>
#include <limits.h>
#include <netdb.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define POLL_US	10000

/* Returns the real function. */
static void *hang(const char *function)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", getenv("SLOW_NAMES"), function);
	while (!truncate(path, 1))
		usleep(POLL_US);

	return dlsym(RTLD_NEXT, function);
}

struct passwd *getpwnam(const char *name)
{
	typeof(getpwnam) *real = hang(__func__);

	return real(name);
}

struct group *getgrnam(const char *name)
{
	typeof(getgrnam) *real = hang(__func__);

	return real(name);
}

int gai_suspend(const struct gaicb *const list[], int count, const struct timespec *timeout)
{
	typeof(gai_suspend) *real = hang(__func__);

	return real(list, count, timeout);
}
