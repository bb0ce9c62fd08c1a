// SPDX-License-Identifier: GPL-2.0-or-later
/* The other programs of dmring */
#include <libgen.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

#include "sibling.h"

char *sibling_find(char *name, char path[PATH_MAX])
{
	static const char *const dirs[] = { "sbin", "bin", "functions", "ringapp", "ctl", NULL };
	char self[PATH_MAX] = "", *prefix;
	const char *const *dir;
	struct stat st;

	if (readlink("/proc/self/exe", self, sizeof(self) - 1) < 0)
		return name;
	prefix = dirname(dirname(self));
	/* in a place like /tmp anybody could have put one there */
	if (stat(prefix, &st) || st.st_mode & 0002)
		return name;
	for (dir = dirs; *dir; dir++) {
		snprintf(path, PATH_MAX, "%s/%s/%s", prefix, *dir, name);
		if (!access(path, X_OK))
			return path;
	}
	return name;
}
