// SPDX-License-Identifier: GPL-2.0-only
/* The temporary directory of private hosts, and the environment that selects one of them */
#include <errno.h>
#include <fnmatch.h>
#include <ftw.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli.h"
#include "common/util/files.h"
#include "common/util/spawn.h"

#define TEMPLATE	"/dmring-XXXXXX"

static char directory[PATH_SIZE - 24];	/* leaves room for a host's folder and a file's name */

struct path directory_path(unsigned int host, const char *name)
{
	struct path path;

	snprintf(path.text, sizeof(path.text), "%s%s%.0u%s%s", directory, host ? "/" : "", host,
		 *name ? "/" : "", name);
	return path;
}

/* The path must fit into a socket's name, needs no quoting, and must be safe for a key file. */
static bool is_usable(const char *base)
{
	char why[ERRMSG_SIZE];

	return base && *base == '/' && strlen(base) + sizeof(TEMPLATE) <= sizeof(directory) &&
	       fnmatch("*[!-[:alnum:]/._]*", base, 0) && !trusted_path_check("TMPDIR", base, why);
}

/* Putting the programs' own directories first in PATH would hide others, such as a venv's python. */
static int link_programs(void)
{
	static char *const names[] = { "dmring-host", "ringctl", "ringd", "ringapp", NULL };
	char found[PATH_MAX], link[PATH_MAX], *const *name, *path;
	int err = mkdir(host_file(0, "bin"), 0700);

	for (name = names; *name && !err; name++) {
		snprintf(link, sizeof(link), "%s/bin/%s", directory, *name);
		err = spawn_find_program(*name, found) == found && symlink(found, link);
	}
	if (err || asprintf(&path, "%s/bin:%s", directory, getenv("PATH") ?: "/usr/bin:/bin") < 0)
		return log_err("cannot fill %s/bin: %m", directory);
	err = setenv("PATH", path, true);
	free(path);
	return err ? log_err("cannot set PATH: %m") : STATUS_OK;
}

int directory_create(void)
{
	const char *base = is_usable(getenv("TMPDIR")) ? getenv("TMPDIR") : "/tmp";

	snprintf(directory, sizeof(directory), "%s" TEMPLATE, base);
	if (mkdtemp(directory))
		return link_programs();
	directory[0] = '\0';
	return log_err("cannot create a directory in %s: %m", base);
}

static int remove_entry(const char *path, const struct stat *st, int type, struct FTW *at)
{
	return remove(path) && errno != ENOENT;
}

int directory_remove(void)
{
	if (nftw(directory, remove_entry, 16, FTW_DEPTH | FTW_PHYS | FTW_MOUNT) && errno != ENOENT)
		return log_err("cannot remove %s: %m", directory);
	return STATUS_OK;
}

int directory_find(void)
{
	const char *folder = getenv("DMRING_RUN_DIR") ?: "", *end = strrchr(folder, '/');

	snprintf(directory, sizeof(directory), "%.*s", end ? (int)(end - folder) : 0, folder);
	if (!end || access(host_file(0, "control"), F_OK))
		return log_err("DMRING_RUN_DIR names no host of a running \"dmring-host cluster\"");
	return STATUS_OK;
}

int select_host(unsigned int host)
{
	if (setenv("DMRING_HOST", host_file(host, "host.sock"), true) ||
	    setenv("DMRING_RUN_DIR", host_file(host, ""), true))
		return log_err("cannot set DMRING_HOST: %m");
	return STATUS_OK;
}
