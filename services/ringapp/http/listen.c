// SPDX-License-Identifier: GPL-2.0-or-later
/* The gateway's listening socket */
#include <netdb.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/util/linger.h"
#include "base/monitor.h"
#include "base/options.h"
#include "claim.h"
#include "listen.h"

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

static int bind_path(int fd)
{
	struct sockaddr_un addr = { .sun_family = AF_UNIX };
	size_t size = sizeof(addr.sun_path);

	if (g_strlcpy(addr.sun_path, ringapp_opts.listen, size) >= size) {
		errno = ENAMETOOLONG;
		return -1;
	}
	if (is_stale(&addr) && unlink(addr.sun_path))
		return -1;
	return bind(fd, (struct sockaddr *)&addr, sizeof(addr));
}

/* An ephemeral port is not shared: with SO_REUSEPORT the kernel could pick one that is in use. */
static int bind_port(int fd)
{
	int shared = !ringapp_opts.private_gateway;

	return setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &shared, sizeof(shared)) ||
	       setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &shared, sizeof(shared)) ||
	       bind(fd, &ringapp_opts.addr.any, ringapp_opts.addr.len);
}

static int claim_port(int fd)
{
	g_autofree char *url = listen_url(fd);

	return ringapp_opts.addr.len && !ringapp_opts.private_gateway ? claim_take(url) : STATUS_OK;
}

/* Returns an exit status. Listens only after checking that no other ring uses the port. */
static int take_address(int fd)
{
	if (fd < 0 || (ringapp_opts.addr.len ? bind_port(fd) : bind_path(fd)))
		return log_err("cannot listen on %s: %m", ringapp_opts.listen);
	if (claim_port(fd))
		return STATUS_FAILED;
	if (listen(fd, SOMAXCONN))
		return log_err("cannot listen on %s: %m", ringapp_opts.listen);
	return STATUS_OK;
}

int listen_open(void)
{
	int fd = socket(ringapp_opts.addr.len ? ringapp_opts.addr.any.sa_family : AF_UNIX, TYPE, 0);

	if (!take_address(fd))
		return fd;
	claim_drop();
	if (fd >= 0)
		close(fd);
	return -1;
}

char *listen_url(int fd)
{
	g_autofree char *path = g_canonicalize_filename(ringapp_opts.listen, NULL);
	struct addr addr = ringapp_opts.addr;
	char host[NI_MAXHOST];
	bool v6 = addr.any.sa_family == AF_INET6;

	if (!addr.len)
		return g_strconcat("unix:", path, NULL);
	if (getsockname(fd, &addr.any, &addr.len) || addr_is_any(&addr) ||
	    getnameinfo(&addr.any, addr.len, host, sizeof(host), NULL, 0, NI_NUMERICHOST))
		g_strlcpy(host, v6 ? "::1" : "127.0.0.1", sizeof(host));
	return g_strdup_printf(v6 ? "http://[%s]:%u" : "http://%s:%u", host,
			       ntohs(addr_port(&addr)));
}

void listen_close(int fd)
{
	if (!ringapp_opts.addr.len)
		monitor_unlink();
	linger_close(fd);
	claim_drop();
}
