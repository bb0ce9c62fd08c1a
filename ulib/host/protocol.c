// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the helpers of protocol.h, which dmring-host uses too
 */
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "protocol.h"

socklen_t dmring_host_address(const char *name, struct sockaddr_un *address)
{
	size_t len = strlen(name);

	*address = (struct sockaddr_un){ .sun_family = AF_UNIX };
	if (len >= sizeof(address->sun_path))
		return 0;
	memcpy(address->sun_path, name, len);
	if (name[0] == '@')
		address->sun_path[0] = '\0';
	return offsetof(struct sockaddr_un, sun_path) + len;
}

void dmring_host_read_file(const char *path, char *text, size_t size)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t len = fd < 0 ? 0 : read(fd, text, size - 1);

	text[len < 0 ? 0 : len] = '\0';
	if (fd >= 0)
		close(fd);
}

struct dmring_host_clocks dmring_host_clocks(void)
{
	long long s[2], ns[2];
	char text[128];

	dmring_host_read_file("/proc/self/timens_offsets", text, sizeof(text));
	if (sscanf(text, "monotonic %lld %lld boottime %lld %lld", s, ns, s + 1, ns + 1) != 4)
		return (struct dmring_host_clocks){ };
	return (struct dmring_host_clocks){ s[0] * 1000000000 + ns[0], s[1] * 1000000000 + ns[1] };
}
