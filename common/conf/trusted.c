// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading the configuration file, with a check of who can change it */
#include <errno.h>
#include <stdio.h>

#include "common/proto/functions.h"
#include "common/util/log.h"
#include "common/util/files.h"
#include "config.h"

/* The file keeps its owner when that of its directory is corrected. */
static int check_database(const char *state_dir, const char *ring, char *why)
{
	char path[PATH_MAX];
	int err;

	snprintf(path, sizeof(path), "%s/%s" CONTROL_SUFFIX ".db", state_dir, ring);
	err = trusted_path_check("database", path, why);
	return err == -ENOENT ? 0 : err;
}

int conf_read_trusted(const char *path, const char *state_dir, struct conf *f)
{
	char why[ERRMSG_SIZE];
	int err = trusted_path_check("configuration file", path, why) ?:
		  trusted_path_check("state directory", state_dir, why);
	int status = conf_read(path, f);
	const struct conf_ring *ring;

	if (status)
		return status;
	for (ring = f->first; ring; ring = ring->next)
		if (ring->functions && (err || check_database(state_dir, ring->name, why)))
			return log_ring(ring->name, "cannot use \"functions\": %s", why);
	if (err == -EPERM)
		log_info("warning: %s", why);
	return STATUS_OK;
}
