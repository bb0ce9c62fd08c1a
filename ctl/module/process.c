// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl module reload": whether another process can run */
#include <glob.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "common/util/nanoseconds.h"
#include "reload.h"

/* @hierarchy: the text before the path in /proc/PID/cgroup. @file has the line @frozen. */
static const struct freezer {
	const char *hierarchy, *mount, *file, *frozen;
} freezers[] = {
	{ "0::", "/sys/fs/cgroup", "cgroup.events", "frozen 1" },
	{ "0::", "/sys/fs/cgroup/unified", "cgroup.events", "frozen 1" },
	{ ":freezer:", "/sys/fs/cgroup/freezer", "freezer.state", "FROZEN" },
	{ }
};

/* Returns the rest of the first line that contains @text, in @line, or NULL. */
static char *find_in_file(const char *path, const char *text, char line[PATH_MAX])
{
	FILE *file = fopen(path, "re");
	char *found = NULL;

	if (!file)
		return NULL;

	while (!found && fgets(line, PATH_MAX, file)) {
		line[strcspn(line, "\n")] = '\0';
		found = strstr(line, text);
	}
	fclose(file);
	return found ? found + strlen(text) : NULL;
}

static bool has_frozen(const struct freezer *freezer, pid_t pid)
{
	char path[PATH_MAX], line[PATH_MAX];
	const char *cgroup;

	snprintf(path, sizeof(path), "/proc/%d/cgroup", pid);
	cgroup = find_in_file(path, freezer->hierarchy, line);
	if (!cgroup)
		return false;

	snprintf(path, sizeof(path), "%s%s/%s", freezer->mount, cgroup, freezer->file);
	return find_in_file(path, freezer->frozen, line);
}

static bool is_frozen(pid_t pid)
{
	for (const struct freezer *freezer = freezers; freezer->file; freezer++)
		if (has_frozen(freezer, pid))
			return true;
	return false;
}

/* The letters are those of proc_pid_stat(5). A thread that has ended decides nothing. */
static enum process_state thread_state(const char *stat_file)
{
	char text[VALUE_SIZE];
	const char *name_end = strrchr(system_read(stat_file, text), ')');

	switch (name_end && name_end[1] ? name_end[2] : 'X') {
	case 'T':
		return PROCESS_STOPPED;
	case 'R':
	case 'D':
		return PROCESS_RUNNABLE;
	case 'S':
		return PROCESS_ASLEEP;
	default:
		return PROCESS_TRACED;
	}
}

enum process_state process_state(pid_t pid)
{
	enum process_state state = PROCESS_TRACED, next;
	char pattern[VALUE_SIZE];
	glob_t threads = { 0 };

	if (is_frozen(pid))
		return PROCESS_FROZEN;

	snprintf(pattern, sizeof(pattern), "/proc/%d/task/*/stat", pid);
	glob(pattern, GLOB_NOSORT, NULL, &threads);
	for (size_t i = 0; i < threads.gl_pathc; i++) {
		next = thread_state(threads.gl_pathv[i]);
		if (next > state)
			state = next;
	}

	globfree(&threads);
	return state;
}

__s64 process_cpu_ns(pid_t pid)
{
	struct timespec used;
	clockid_t clock;

	if (clock_getcpuclockid(pid, &clock) || clock_gettime(clock, &used))
		return 0;
	return used.tv_sec * NS_PER_S + used.tv_nsec;
}
