// SPDX-License-Identifier: GPL-2.0-only
/*
 * A library for LD_PRELOAD. A lookup hangs while the directory $SLOW_NAMES has a file with the name
 * of its function. It first makes that file one byte long. Likewise, a call for the file NAME hangs
 * while the directory has "FUNCTION-NAME".
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <grp.h>
#include <limits.h>
#include <netdb.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define POLL_US	10000

/* The C library's headers may give these functions other names, or inline definitions. */
int slow_open(const char *path, int flags, ...) __asm__("open");
int slow_openat(int dir, const char *path, int flags, ...) __asm__("openat");

static void await_removal(const char *flag)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%s", getenv("SLOW_NAMES"), flag);
	while (!truncate(path, 1))
		usleep(POLL_US);
}

/* These two return the real function. */
static void *hang(const char *function)
{
	await_removal(function);
	return dlsym(RTLD_NEXT, function);
}

static void *hang_on(const char *function, const char *path)
{
	char flag[NAME_MAX];

	snprintf(flag, sizeof(flag), "%s-%s", function, basename(path));
	await_removal(flag);
	return dlsym(RTLD_NEXT, function);
}

static mode_t take_mode(int flags, va_list args)
{
	return flags & O_CREAT ? va_arg(args, mode_t) : 0;
}

int slow_open(const char *path, int flags, ...)
{
	typeof(slow_open) *real = hang_on("open", path);
	va_list args;
	int fd;

	va_start(args, flags);
	fd = real(path, flags, take_mode(flags, args));
	va_end(args);
	return fd;
}

int slow_openat(int dir, const char *path, int flags, ...)
{
	typeof(slow_openat) *real = hang_on("openat", path);
	va_list args;
	int fd;

	va_start(args, flags);
	fd = real(dir, path, flags, take_mode(flags, args));
	va_end(args);
	return fd;
}

FILE *fopen(const char *path, const char *mode)
{
	typeof(fopen) *real = hang_on(__func__, path);

	return real(path, mode);
}

int execvpe(const char *path, char *const argv[], char *const env[])
{
	typeof(execvpe) *real = hang_on(__func__, path);

	return real(path, argv, env);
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
