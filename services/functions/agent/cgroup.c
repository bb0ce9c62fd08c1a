// SPDX-License-Identifier: GPL-2.0-or-later
/* Resource limits of an instance */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent.h"

/* A @value of 0 means no limit. */
struct limit {
	const char *controller;
	const char *file;
	__u64 value;
};

static char *write_file(const char *dir, const char *name, const char *text)
{
	g_autofree char *path = g_build_filename(dir, name, NULL);
	int fd = open(path, O_WRONLY | O_CLOEXEC);
	char *error = NULL;

	if (fd < 0 || write(fd, text, strlen(text)) < 0)
		error = g_strdup_printf("cannot write %s to %s: %s", text, path, g_strerror(errno));
	if (fd >= 0)
		close(fd);
	return error;
}

/* A killed agent leaves its cgroups behind, possibly with other limits. */
static char *recreate_dir(char **path, const char *base, const char *name)
{
	*path = g_build_filename(base, name, NULL);
	if ((!rmdir(*path) || errno == ENOENT) && !mkdir(*path, 0755))
		return NULL;
	return g_strdup_printf("cannot create cgroup %s: %s", *path, g_strerror(errno));
}

static char *set_limit(char **path, const char *name, const struct limit *limit)
{
	const char *base = getenv("DMRING_CGROUP") ?: "/sys/fs/cgroup";
	g_autofree char *text = g_strdup_printf("%llu", limit->value);
	char *error = write_file(base, "cgroup.subtree_control", limit->controller);

	if (!error && !*path)
		error = recreate_dir(path, base, name);
	return error ?: write_file(*path, limit->file, text);
}

/* Otherwise an instance swaps instead of reaching its limit. A kernel without swap has no file. */
static char *forbid_swap(const char *path)
{
	g_autofree char *file = g_build_filename(path, "memory.swap.max", NULL);

	return access(file, F_OK) ? NULL : write_file(path, "memory.swap.max", "0");
}

char *cgroup_create(char **path, const char *name, const struct revision *r)
{
	const struct limit limits[] = {
		{ "+memory", "memory.max", r->memory },
		{ "+cpu", "cpu.max", r->cpu * 1000 },	/* percent to microseconds per 100 ms */
		{ "+pids", "pids.max", r->tasks },
	};
	char *error = NULL;
	size_t i;

	*path = NULL;
	for (i = 0; i < G_N_ELEMENTS(limits) && !error; i++)
		if (limits[i].value)
			error = set_limit(path, name, &limits[i]);
	return error || !r->memory ? error : forbid_swap(*path);
}

bool cgroup_was_oom_killed(const char *path)
{
	g_autofree char *file = g_build_filename(path, "memory.events", NULL);
	g_autofree char *events = NULL;

	return g_file_get_contents(file, &events, NULL, NULL) && !strstr(events, "oom_kill 0\n");
}

void cgroup_remove(char *path)
{
	if (rmdir(path) && errno != ENOENT)
		log_err("cannot remove cgroup %s: %m", path);
	g_free(path);
}
