// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Superseded tables: whether one needs a backup, and the notice about a keeper's backups
 *
 * A table is superseded when another history replaces it, as when two rings merge. The backup file
 * is the only record of that. So its notice survives restarts, and ends when the file is moved.
 */
#include <dirent.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <linux/dmring_netlink.h>

#include "common/text/table-status.h"
#include "disk.h"

/* Entries of one tree are looked up in @other. @version is the bound of those that count. */
struct comparison {
	const struct dmt_node *other;
	__u64 version;
};

static bool is_data(const struct dmt_entry *e)
{
	return !e->owner && (!e->expires || e->expires > boottime_ns() / 1000000);
}

static int is_lost_write(const struct dmt_entry *e, void *comparison)
{
	const struct comparison *c = comparison;
	const struct dmt_entry *live;

	if (!is_data(e) || e->version <= c->version)
		return false;

	live = dmt_tree_find(c->other, dmt_key(e));
	return !live || dmt_compare(dmt_value(live), dmt_value(e));
}

static int is_lost_deletion(const struct dmt_entry *e, void *comparison)
{
	const struct comparison *c = comparison;

	return is_data(e) && e->version <= c->version && !dmt_tree_find(c->other, dmt_key(e));
}

/* Agents write to the table of a control ring even if no function is defined. */
static struct dmt_bytes data_prefix(const char *name)
{
	if (fnmatch("*" DMRING_CONTROL_SUFFIX, name, 0))
		return DMT_EMPTY;
	return DMT_BYTES(DMT_CONTROL_DATA, strlen(DMT_CONTROL_DATA));
}

bool dmt_loses_data(const char *name, const struct dmt_revision *old,
		    const struct dmt_revision *live, __u64 shared)
{
	struct comparison writes = { dmt_root(live), shared };
	struct comparison deletions = { dmt_root(old), shared ?: old->version };

	if (dmt_tree_each(dmt_root(old), data_prefix(name), is_lost_write, &writes))
		return true;

	return dmt_origin(old)->id == dmt_origin(live)->id &&
	       dmt_tree_each(dmt_root(live), data_prefix(name), is_lost_deletion, &deletions);
}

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
