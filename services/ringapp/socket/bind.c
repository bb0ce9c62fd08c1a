// SPDX-License-Identifier: GPL-2.0-or-later
/* Binding sockets to the addresses of the command line */
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "listen.h"
#include "wire.h"

#define TYPE	(SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC)

/* Was the socket file left behind by a gateway that was killed? */
static bool is_stale(const struct sockaddr_un *addr)
{
	struct stat st;
	bool stale;
	int fd;

	if (lstat(addr->sun_path, &st) || !S_ISSOCK(st.st_mode))
		return false;
	fd = socket(AF_UNIX, TYPE, 0);
	if (fd < 0)
		return false;
	stale = connect(fd, (const struct sockaddr *)addr, sizeof(*addr)) && errno == ECONNREFUSED;
	close(fd);
	return stale;
}

int bind_path(int fd, const char *path)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	size_t size = sizeof(addr.sun_path);

	if (g_strlcpy(addr.sun_path, path, size) >= size) {
		errno = ENAMETOOLONG;
		return -1;
	}
	if (is_stale(&addr) && unlink(addr.sun_path))
		return -1;
	return bind(fd, (struct sockaddr *)&addr, sizeof(addr));
}

bool bind_is_ephemeral(const struct endpoint *at)
{
	return at->addr.len && !addr_port(&at->addr);
}

/* An ephemeral port is not shared: with SO_REUSEPORT the kernel could pick one that is in use. */
bool bind_is_shared(const struct endpoint *at, bool exclusive)
{
	return at->addr.len && !bind_is_ephemeral(at) && !exclusive;
}

static int bind_port(int fd, const struct endpoint *at, bool exclusive)
{
	int shared = bind_is_shared(at, exclusive), fixed = !bind_is_ephemeral(at);

	return wire_tune(fd) || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &fixed, sizeof(fixed)) ||
	       setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &shared, sizeof(shared)) ||
	       bind(fd, &at->addr.any, at->addr.len);
}

int bind_endpoint(const struct endpoint *at, bool exclusive)
{
	int fd = socket(at->addr.len ? at->addr.any.sa_family : AF_UNIX, TYPE, 0);

	if (fd >= 0 &&
	    !(at->addr.len ? bind_port(fd, at, exclusive) : bind_path(fd, at->name)))
		return fd;
	log_err("cannot listen on %s: %m", at->name);
	if (fd >= 0)
		close(fd);
	return -1;
}
