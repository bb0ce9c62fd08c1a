// SPDX-License-Identifier: GPL-2.0-only
/*
 * A library for LD_PRELOAD that gives a process a wrong wall clock and a bad disk. The file
 * $HARDWARE holds a struct hardware, which a test may change at any time. As on a copy-on-write
 * file system, a full disk also rejects a write that only overwrites. While the delay is negative,
 * fsync() hangs. With $BUSY_ARENA_MS, each arena after the first takes that much CPU time.
 */
#include <dlfcn.h>
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

struct hardware {
	int64_t clock_step_s;
	int64_t sync_delay_ms;
	int64_t directory_sync_fails;
};

static const volatile struct hardware *hardware = &(struct hardware){ };

__attribute((constructor))
static void map_hardware(void)
{
	int fd = open(getenv("HARDWARE") ?: "", O_RDONLY);

	hardware = mmap(NULL, sizeof(*hardware), PROT_READ, MAP_SHARED, fd, 0);
	if (hardware == MAP_FAILED)
		err(1, "cannot map $HARDWARE");
	close(fd);
}

/*
 * ringd compares the wall clock with the kernel's times of WireGuard handshakes. A real step moves
 * those too, but this library cannot. Each new session would look expired, and be dropped again.
 */
static bool needs_kernel_clock(void)
{
	return !strcmp(program_invocation_short_name, "ringd");
}

int clock_gettime(clockid_t clock, struct timespec *t)
{
	static typeof(clock_gettime) *real;
	int ret;

	real = real ?: dlsym(RTLD_NEXT, "clock_gettime");
	ret = real(clock, t);
	if (clock == CLOCK_REALTIME && !needs_kernel_clock())
		t->tv_sec += hardware->clock_step_s;
	return ret;
}

ssize_t pwrite(int fd, const void *data, size_t len, off_t offset)
{
	struct statvfs disk;

	if (fstatvfs(fd, &disk) || !disk.f_blocks || disk.f_bavail)
		return syscall(SYS_pwrite64, fd, data, len, offset);
	errno = ENOSPC;
	return -1;
}

int fsync(int fd)
{
	int64_t delay_ms;

	while ((delay_ms = hardware->sync_delay_ms) < 0)
		usleep(1000);
	usleep(delay_ms * 1000);

	if (!hardware->directory_sync_fails || !(fcntl(fd, F_GETFL) & O_DIRECTORY))
		return syscall(SYS_fsync, fd);
	errno = EIO;
	return -1;
}

int fdatasync(int fd)
{
	return fsync(fd);
}

static int64_t thread_cpu_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return t.tv_sec * 1000 + t.tv_nsec / 1000000;
}

int memfd_create(const char *name, unsigned int flags)
{
	const char *busy_ms = getenv("BUSY_ARENA_MS");
	static int arenas;

	if (busy_ms && !strcmp(name, "dmring-table") && arenas++) {
		int64_t end = thread_cpu_ms() + atoi(busy_ms);

		while (thread_cpu_ms() < end)
			;
		fputs("the keeper was busy\n", stderr);
	}
	return syscall(SYS_memfd_create, name, flags);
}
