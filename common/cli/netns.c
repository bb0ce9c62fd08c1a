// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl --netns: entering a named network namespace
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include <dmring.h>

#include "common/util/log.h"
#include "netns.h"

static int enter(const char *path)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	int err = 0;

	if (fd < 0)
		return errno;
	if (setns(fd, CLONE_NEWNET))
		err = errno;
	close(fd);
	return err;
}

int netns_enter(const char *name)
{
	char path[PATH_MAX];
	int err;

	if (!*name || strchr(name, '/') || !strcmp(name, ".") || !strcmp(name, "..") ||
	    snprintf(path, sizeof(path), NETNS_DIR "/%s", name) >= (int)sizeof(path)) {
		log_err("\"%s\" is not a valid name for a network namespace", name);
		return STATUS_USAGE;
	}
	/* Only an abstract name leads to another daemon in each namespace. */
	if (dmring_host() && *dmring_host() != '@')
		return log_err("cannot use --netns: DMRING_HOST selects %s in every namespace; %s",
			       dmring_host(), "change or unset it");
	err = enter(path);
	switch (err) {
	case 0:
		return STATUS_OK;
	case ENOENT:
		return log_err("network namespace \"%s\" does not exist; see \"ip netns\"", name);
	case EPERM:
		return log_err("entering network namespace \"%s\" needs CAP_SYS_ADMIN", name);
	default:
		return log_err("cannot enter network namespace \"%s\": %s", name, strerror(err));
	}
}
