// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Which host a program uses
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <dmring.h>

#include "common/cli/deadline.h"
#include "host.h"

#define FNV_PRIME	0x100000001b3ULL

const char *host_socket(void)
{
	return dmring_host();
}

/* A socket file may have another path in a container. An abstract name is local to a namespace. */
__u64 host_id(void)
{
	const char *name = dmring_host() ?: "";
	bool is_file = *name && *name != '@';
	struct stat st;
	__u64 id;

	if (stat(is_file ? name : "/proc/self/ns/net", &st))
		return 0;
	if (is_file)
		return st.st_ino * FNV_PRIME ^ st.st_dev;
	for (id = st.st_ino; *name; name++)
		id = (id ^ *name) * FNV_PRIME;
	return id;
}

uid_t host_user(void)
{
	int fd = dmring_host() ? dmring_netlink_open_timeout(deadline_timeout_ms()) : -1;
	struct ucred peer;

	if (fd < 0)
		return 0;
	if (getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){ sizeof(peer) }))
		peer.uid = 0;
	close(fd);
	return peer.uid;
}

bool host_is_admin(void)
{
	return !geteuid() || geteuid() == host_user();
}

bool host_is_private(void)
{
	return host_user() && strcmp(dmring_host(), HOST_SYSTEM_SOCKET);
}

void host_resolve_path(void)
{
	const char *name = dmring_host();
	char dir[PATH_MAX], *path;

	if (!name || strchr("/@", *name) || !getcwd(dir, sizeof(dir)) ||
	    asprintf(&path, "%s/%s", dir, name) < 0)
		return;
	setenv("DMRING_HOST", path, true);
	free(path);
}
