// SPDX-License-Identifier: GPL-2.0-or-later
/* A gateway's listening socket */
#include <netdb.h>
#include <sys/stat.h>
#include <sys/un.h>

#include "common/util/linger.h"
#include "monitor/monitor.h"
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

static int bind_path(int fd, const char *path)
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

/* An ephemeral port is not shared: with SO_REUSEPORT the kernel could pick one that is in use. */
static bool is_shared(const struct listener *l)
{
	return l->at->addr.len && addr_port(&l->at->addr) && !l->exclusive;
}

static int bind_port(const struct listener *l)
{
	int shared = is_shared(l), fixed = !!addr_port(&l->at->addr);

	return wire_tune(l->fd) ||
	       setsockopt(l->fd, SOL_SOCKET, SO_REUSEADDR, &fixed, sizeof(fixed)) ||
	       setsockopt(l->fd, SOL_SOCKET, SO_REUSEPORT, &shared, sizeof(shared)) ||
	       bind(l->fd, &l->at->addr.any, l->at->addr.len);
}

/*
 * Checks that no gateway of another ring shares the port. The claim's key is the HTTP form of the
 * URL even for Redis, so that gateways of different protocols find each other too.
 */
static int claim_port(struct listener *l)
{
	g_autofree char *url = listen_url(l, "http");

	return is_shared(l) ? claim_take(&l->claim, l->at, url) : STATUS_OK;
}

/* Returns an exit status. Listens only after checking that no other ring uses the port. */
static int take_address(struct listener *l)
{
	if (l->fd < 0 || (l->at->addr.len ? bind_port(l) : bind_path(l->fd, l->at->name)))
		return log_err("cannot listen on %s: %m", l->at->name);
	if (claim_port(l))
		return STATUS_FAILED;
	if (listen(l->fd, SOMAXCONN))
		return log_err("cannot listen on %s: %m", l->at->name);
	return STATUS_OK;
}

int listen_open(struct listener *l)
{
	l->claim.fd = -1;
	l->fd = socket(l->at->addr.len ? l->at->addr.any.sa_family : AF_UNIX, TYPE, 0);
	if (!take_address(l))
		return STATUS_OK;
	claim_drop(&l->claim);
	if (l->fd >= 0)
		close(l->fd);
	return STATUS_FAILED;
}

char *listen_url(const struct listener *l, const char *scheme)
{
	g_autofree char *path = g_canonicalize_filename(l->at->name, NULL);
	struct addr addr = l->at->addr;
	char host[NI_MAXHOST];
	bool v6 = addr.any.sa_family == AF_INET6;

	if (!addr.len)
		return g_strconcat("unix:", path, NULL);
	if (getsockname(l->fd, &addr.any, &addr.len) || addr_is_any(&addr) ||
	    getnameinfo(&addr.any, addr.len, host, sizeof(host), NULL, 0, NI_NUMERICHOST))
		g_strlcpy(host, v6 ? "::1" : "127.0.0.1", sizeof(host));
	return g_strdup_printf(v6 ? "%s://[%s]:%u" : "%s://%s:%u", scheme, host,
			       ntohs(addr_port(&addr)));
}

void listen_close(struct listener *l)
{
	if (!l->at->addr.len)
		monitor_unlink(l->at);
	linger_close(l->fd);
	claim_drop(&l->claim);
}
