// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fault injection. After the nth operation has failed, the kernel applies failslab's own rule. That
 * rule is "always, for the target task, but only TIMES times", and TIMES is usually 0.
 */
#include <err.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "selftests/lib/rig.h"
#include "run.h"

#define KNOB(file)	"/sys/kernel/debug/" file

/* By default, single pages and allocations that may sleep never fail, and failures are logged. */
static struct {
	const char *path;
	const char *value;
	char old[32];
} knobs[] = {
	{ .path = KNOB("failslab/times"), "0" },
	{ .path = KNOB("failslab/task-filter"), "Y" },
	{ .path = KNOB("failslab/probability"), "100" },
	{ .path = KNOB("failslab/ignore-gfp-wait"), "N" },
	{ .path = KNOB("failslab/verbose"), "0" },
	{ .path = KNOB("fail_page_alloc/ignore-gfp-wait"), "N" },
	{ .path = KNOB("fail_page_alloc/ignore-gfp-highmem"), "N" },
	{ .path = KNOB("fail_page_alloc/min-order"), "0" },
	{ .path = KNOB("fail_page_alloc/verbose"), "0" },
	{ .path = KNOB("fail_usercopy/verbose"), "0" },
};

static int times_fd, nth_fd, marked_fd;	/* 0 for none */
static pid_t opener;
static unsigned int remaining, depth;
static bool planned, fails_twice, armed;

static int open_file(const char *path)
{
	int fd = open(path, O_RDWR | O_CLOEXEC);

	if (fd < 0)
		err(EXIT_FAILURE, "cannot open %s", path);
	return fd;
}

static bool write_number(int fd, unsigned int value)
{
	char text[16];

	return write(fd, text, sprintf(text, "%u", value)) > 0;
}

static void restore_knobs(void)
{
	int i;

	for (i = ARRAY_SIZE(knobs) - 1; i >= 0; i--)
		rig_write_file(knobs[i].path, knobs[i].old);
}

bool fault_init(void)
{
	unsigned int i;

	if (access(knobs[0].path, W_OK))
		return false;
	for (i = 0; i < ARRAY_SIZE(knobs); i++) {
		int fd = open_file(knobs[i].path);

		if (read(fd, knobs[i].old, sizeof(knobs[i].old) - 1) <= 0 ||
		    !rig_write_file(knobs[i].path, knobs[i].value))
			err(EXIT_FAILURE, "cannot set %s", knobs[i].path);
		close(fd);
	}
	times_fd = open_file(knobs[0].path);
	atexit(restore_knobs);
	return true;
}

static int open_of_task(pid_t pid, const char *file)
{
	char path[64];

	snprintf(path, sizeof(path), "/proc/%d/%s", pid, file);
	return open_file(path);
}

void fault_target(pid_t pid)
{
	if (nth_fd) {
		/* A child must leave its parent marked. */
		if (opener == getpid())
			write_number(marked_fd, 0);
		close(marked_fd);
		close(nth_fd);
		nth_fd = 0;
	}
	if (!pid)
		return;
	opener = getpid();
	nth_fd = open_of_task(pid, "fail-nth");
	marked_fd = open_of_task(pid, "make-it-fail");
	if (!write_number(marked_fd, 1))
		err(EXIT_FAILURE, "cannot mark task %d for fault injection", pid);
}

void fault_plan(unsigned int nth, bool twice)
{
	remaining = nth_fd ? nth : 0;
	planned = remaining;
	fails_twice = twice;
}

bool fault_finish(void)
{
	bool happened = planned && !remaining;

	fault_plan(0, false);
	return happened;
}

void fault_begin(void)
{
	if (depth++)
		return;
	armed = remaining;
	if (armed && ((fails_twice && !write_number(times_fd, 2)) ||
		      !write_number(nth_fd, remaining)))
		err(EXIT_FAILURE, "cannot arm fault injection");
}

void fault_end(void)
{
	char text[16] = "";

	if (--depth || !armed)
		return;
	/* These two calls copy user memory, so the planned failure may hit either of them. */
	remaining = pread(nth_fd, text, sizeof(text) - 1, 0) > 0 ? atoi(text) : 1;
	write_number(nth_fd, 0);
	if (fails_twice)
		write_number(times_fd, 0);
	armed = false;
}
