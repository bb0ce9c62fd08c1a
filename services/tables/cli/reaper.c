// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Killing all descendants of this process
 *
 * A subreaper inherits the children of each descendant that dies. So when it has no child left, it
 * has no descendant. A child's PID cannot be reused before it is reaped.
 */
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/util/log.h"
#include "verbs.h"

#define CHILDREN	"/proc/thread-self/children"
#define BATCH		1024

/* Opened in advance, so that killing cannot fail for lack of a descriptor */
static FILE *children;
static pid_t spared[BATCH];
static size_t spared_count;

static bool is_spared(pid_t pid)
{
	size_t i;

	for (i = 0; i < spared_count; i++)
		if (spared[i] == pid)
			return true;
	return false;
}

static size_t list_children(pid_t pids[BATCH])
{
	size_t count = 0;

	rewind(children);
	while (count < BATCH && fscanf(children, "%d", &pids[count]) == 1)
		count += !is_spared(pids[count]);
	return count;
}

int reaper_start(void)
{
	char self[32] = "";

	if (readlink("/proc/self", self, sizeof(self) - 1) < 0 || atoi(self) != getpid())
		return log_err("cannot list child processes: %s",
			       "/proc is missing, or is of another PID namespace");
	children = fopen(CHILDREN, "re");
	if (!children || prctl(PR_SET_CHILD_SUBREAPER, 1))
		return log_err("cannot list child processes with %s: %m", CHILDREN);
	/* rewind() may reuse the contents of a buffer. */
	setvbuf(children, NULL, _IONBF, 0);
	spared_count = 0;
	spared_count = list_children(spared);
	return STATUS_OK;
}

/*
 * Wait for any child, not a given one: a PID namespace's init ends only after the others are
 * reaped.
 */
void reaper_kill_all(void)
{
	pid_t pids[BATCH];
	size_t count;

	while ((count = list_children(pids))) {
		while (count)
			kill(pids[--count], SIGKILL);
		waitpid(-1, NULL, 0);
		while (waitpid(-1, NULL, WNOHANG) > 0)
			;
	}
}
