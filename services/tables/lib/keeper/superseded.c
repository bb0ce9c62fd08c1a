// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The notice about a keeper's backups of superseded tables
 *
 * A table is superseded when another history replaces it, as when two rings merge. The backup file
 * is the only record of that. So its notice survives restarts, and ends when the file is moved.
 */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>

#include "common/text/table-status.h"
#include "disk.h"

/* Returns N if @name is exactly "@base.superseded-N", and otherwise 0. */
static int backup_number(const char *name, const char *base)
{
	const char *dash = strrchr(name, '-');
	int number = dash ? strtol(dash + 1, NULL, 10) : 0;
	char expected[PATH_MAX];

	snprintf(expected, sizeof(expected), DMT_BACKUP_FORMAT, base, number);
	return strcmp(name, expected) ? 0 : number;
}

/* Returns the highest number of a backup of the absolute @path, 0 if it has none, or -errno. */
static int find_backup(const char *path)
{
	const char *base = strrchr(path, '/') + 1;
	const struct dirent *entry;
	char parent[PATH_MAX];
	int highest = 0;
	DIR *dir;

	snprintf(parent, sizeof(parent), "%.*s", (int)(base - path), path);
	dir = opendir(parent);
	if (!dir)
		return -errno;

	while ((entry = readdir(dir))) {
		int number = backup_number(entry->d_name, base);

		if (number > highest)
			highest = number;
	}

	closedir(dir);
	return highest;
}

void dmt_disk_announce_backups(struct dmt_disk *d)
{
	int ret = find_backup(d->file.path);

	d->may_have_backups = ret;
	if (ret > 0)
		ret = dmt_notice_show(&d->notice, d->link, d->file.path, ret, 0);
	else if (!ret)
		dmt_notice_withdraw(&d->notice);

	if (ret)
		dmt_disk_log(d, "cannot report the superseded copies of %s: %s; retrying",
			     d->file.path, dmring_strerror(ret));
}
