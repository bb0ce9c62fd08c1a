// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": programs and a module that an upgrade has replaced, but that still run */
#include <dirent.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/netlink/host.h"
#include "health.h"

#define DELETED		" (deleted)"	/* see proc(5) */
#define FUNCTIONS_UNIT	"ringd-functions.service"
#define RESTART_FUNCTIONS "drain this host, then run \"systemctl restart ringd-functions ringd\""
#define MODINFO		"/sbin/modinfo"	/* not in an ordinary user's PATH */
#define LINE_SIZE	512

/* The first line of @path that starts with @prefix, without that prefix and the newline */
static bool read_line(const char *path, const char *prefix, char to[LINE_SIZE])
{
	FILE *file = fopen(path, "re");
	size_t len = strlen(prefix);
	bool found = false;

	while (file && !found && fgets(to, LINE_SIZE, file))
		found = !strncmp(to, prefix, len);
	if (file)
		fclose(file);
	if (found)
		memmove(to, to + len, strlen(to + len) + 1);
	to[found ? strcspn(to, "\n") : 0] = '\0';
	return found;
}

/* The program of process @pid if it is one of ours and its file was replaced, else NULL */
static const char *outdated_program(const char *pid)
{
	static const char *const programs[] = {
		"ringd", "ringd-functions", "ringd-agent", "ringd-guard", "ringapp", "ringctl",
		"ringctl-table", "dmring-host", NULL
	};
	char path[PATH_MAX], exe[PATH_MAX] = "", *name;
	const char *const *p;
	struct stat file;

	snprintf(path, sizeof(path), "/proc/%s/exe", pid);
	/* Any user can give a program one of these names, and delete it. */
	if (stat(path, &file) || (file.st_uid && file.st_uid != geteuid()))
		return NULL;
	name = readlink(path, exe, sizeof(exe) - 1) > 0 ? strrchr(exe, '/') : NULL;
	for (p = programs; name && *p; p++)
		if (!strncmp(name + 1, *p, strlen(*p)) && !strcmp(name + 1 + strlen(*p), DELETED))
			return *p;
	return NULL;
}

/* The system service of process @pid, or NULL. The result points into @line. */
static const char *find_unit(const char *pid, char line[LINE_SIZE])
{
	char path[PATH_MAX], *end;

	snprintf(path, sizeof(path), "/proc/%s/cgroup", pid);
	end = read_line(path, "0::/system.slice", line) ? strstr(line, ".service") : NULL;
	if (!end)
		return NULL;
	end[strlen(".service")] = '\0';
	return strrchr(line, '/') ? strrchr(line, '/') + 1 : NULL;
}

static void check_process(struct json_object *report, const char *pid)
{
	const char *program = outdated_program(pid), *unit;
	char line[LINE_SIZE], hint[2 * LINE_SIZE] = "restart it";
	struct subject s = { .kind = "program" };

	if (!program)
		return;
	unit = find_unit(pid, line);
	s.name = unit ?: pid;
	if (unit && !strcmp(unit, FUNCTIONS_UNIT))
		strcpy(hint, RESTART_FUNCTIONS);
	else if (unit)
		snprintf(hint, sizeof(hint), "%srun \"systemctl restart %s\"",
			 strcmp(program, "dmring-host") ? "" : "drain this host, then ", unit);
	if (!report_has_problem(report, s.kind, s.name))
		report_problem(report, &s, DEGRADED, hint, "%s%s runs an outdated %s",
			       unit ? "" : "process ", s.name, program);
}

/* modinfo fails if the module was loaded from a build tree. There is nothing to compare then. */
static void check_module(struct json_object *report)
{
	const struct subject s = { .kind = "module", .name = "dmring" };
	char loaded[LINE_SIZE], *installed;
	bool ok;

	if (!read_line("/sys/module/dmring/srcversion", "", loaded))
		return;
	installed = capture_output((char *[]){ MODINFO, "-F", "srcversion", "dmring", NULL }, &ok);
	if (ok && strcmp(installed, loaded))
		report_problem(report, &s, DEGRADED, "run \"ringctl module reload\"",
			       "the loaded module differs from the installed one");
	free(installed);
}

void check_binaries(struct json_object *report)
{
	DIR *proc = opendir("/proc");
	const struct dirent *entry;

	while (proc && (entry = readdir(proc)))
		if (atoi(entry->d_name) > 0)
			check_process(report, entry->d_name);
	if (proc)
		closedir(proc);
	if (!proc || (geteuid() && !host_is_private()))
		report_unchecked(report, "programs of other users");
	if (!host_socket())
		check_module(report);
}
