// SPDX-License-Identifier: GPL-2.0-or-later
/* ringctl init: whether the new ring is for the kernel module or for dmring-host */
#include <stdlib.h>
#include <string.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "common/netlink/host.h"
#include "init.h"

static FILE *open_module_list(void)
{
	struct utsname system;
	char path[PATH_MAX];

	if (uname(&system))
		return NULL;

	snprintf(path, sizeof(path), "/lib/modules/%s/modules.dep", system.release);
	return fopen(path, "re");
}

static bool is_module_installed(void)
{
	FILE *list = open_module_list();
	bool found = false;
	char *line = NULL;
	size_t size = 0;

	if (!list)
		return false;

	while (!found && getline(&line, &size, list) > 0)
		found = strstr(line, "/dmring.ko");

	free(line);
	fclose(list);
	return found;
}

/* A ringd that runs as root rejects the files of another user, so only root can use the module. */
bool init_is_for_module(void)
{
	if (host_socket() || geteuid())
		return false;

	return !access("/dev/dmring", F_OK) || is_module_installed();
}
