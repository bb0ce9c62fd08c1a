// SPDX-License-Identifier: GPL-2.0-or-later
/* A gateway's listening socket */
#include <netdb.h>

#include "common/util/linger.h"
#include "monitor/monitor.h"
#include "listen.h"

/*
 * Checks that no gateway of another ring shares the port. The claim's key is the HTTP form of the
 * URL even for Redis, so that gateways of different protocols find each other too.
 */
static int claim_port(struct listener *l)
{
	g_autofree char *url = listen_url(l, "http");

	return bind_is_shared(l->at, l->exclusive) ? claim_take(&l->claim, l->at, url) : STATUS_OK;
}

/* Returns an exit status. Listens only after checking that no other ring uses the port. */
static int take_address(struct listener *l)
{
	if (claim_port(l))
		return STATUS_FAILED;
	if (listen(l->fd, SOMAXCONN))
		return log_err("cannot listen on %s: %m", l->at->name);
	return STATUS_OK;
}

int listen_open(struct listener *l)
{
	l->claim.fd = -1;
	l->fd = kept_take(l->at);
	l->is_kept = l->fd >= 0;
	if (!l->is_kept)
		l->fd = bind_endpoint(l->at, l->exclusive);
	if (l->fd < 0)
		return STATUS_FAILED;
	if (!take_address(l))
		return STATUS_OK;
	claim_drop(&l->claim);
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
	if (!l->at->addr.len && !l->is_kept)
		monitor_unlink(l->at);
	linger_close(l->fd);
	l->fd = -1;
	claim_drop(&l->claim);
}
