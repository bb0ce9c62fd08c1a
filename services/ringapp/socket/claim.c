// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Protection against gateways of different rings or protocols sharing a port
 *
 * The kernel lets all gateways of one user share a port, whatever their rings. So each gateway
 * publishes its ring in the name of an abstract socket. Like the port, that name belongs to the
 * network namespace and disappears with the process:
 *
 *   dmring/port/HASH OF THE URL/RANDOM/RING		an HTTP gateway
 *   dmring/port/HASH OF THE URL/RANDOM/RING (Redis)
 *
 * Rings of the same name on two instances of dmring-host differ. With DMRING_HOST, RANDOM therefore
 * has the prefix "host-HASH OF DMRING_HOST/".
 */
#include <sys/un.h>

#include <dmring.h>

#include "common/util/linger.h"
#include "util/util.h"
#include "listen.h"

#define HOST	"host-"

static int new_socket(void)
{
	return socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
}

/* Returns the length of the address. */
static socklen_t set_name(struct sockaddr_un *at, const char *name)
{
	*at = (struct sockaddr_un){ .sun_family = AF_UNIX };
	g_strlcpy(at->sun_path + 1, name, sizeof(at->sun_path) - 1);
	return offsetof(struct sockaddr_un, sun_path) + 1 + strlen(at->sun_path + 1);
}

/* Any user can bind an abstract name, so a claim counts only if this user owns its socket. */
static bool is_of_this_user(const char *name)
{
	struct sockaddr_un at;
	struct ucred peer;
	socklen_t len = set_name(&at, name), size = sizeof(peer);
	int fd = new_socket();
	bool ours = !connect(fd, (struct sockaddr *)&at, len) &&
		    !getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &size) && peer.uid == geteuid();

	linger_close(fd);
	return ours;
}

/* Returns what precedes RANDOM in the claims of this host, for g_free(). */
static char *host_part(void)
{
	const char *host = dmring_host();

	return host ? g_strdup_printf(HOST "%08x/", g_str_hash(host)) : g_strdup("");
}

static bool is_of_this_host(const char *after_prefix)
{
	g_autofree char *host = host_part();

	return *host ? g_str_has_prefix(after_prefix, host) : !g_str_has_prefix(after_prefix, HOST);
}

/* Returns another ring that claims the port, for g_free(). NULL if none does, or without /proc. */
static char *other_ring(const char *prefix, const char *ours)
{
	g_autofree char *sockets = NULL;
	char *rest, *name, *ring;

	if (!g_file_get_contents("/proc/net/unix", &sockets, NULL, NULL))
		return NULL;
	for (rest = sockets; rest;) {
		name = strstr(strsep(&rest, "\n"), prefix);
		ring = name ? strrchr(name, '/') + 1 : NULL;
		if (ring && strcmp(ring, ours) && is_of_this_user(name))
			return g_strdup(ring);
		if (ring && !is_of_this_host(name + strlen(prefix)) && is_of_this_user(name))
			return g_strconcat(ring, " with another DMRING_HOST", NULL);
	}
	return NULL;
}

/*
 * Other gateways connect only to learn the owner. After an error, such as a lack of descriptors,
 * accepting stops instead of spinning. Their connections then wait in the long listen queue.
 */
static void on_connection(struct ev_loop *loop, struct ev_io *w, int events)
{
	int fd = accept4(w->fd, NULL, NULL, SOCK_CLOEXEC);

	if (fd >= 0)
		linger_close(fd);
	else if (errno != EAGAIN)
		ev_io_stop(loop, w);
}

static bool announce(struct ev_io *claim, const char *prefix, const char *ours)
{
	g_autofree char *host = host_part();
	g_autofree char *name = g_strdup_printf("%s%s%016llx/%s", prefix, host, random_id(), ours);
	struct sockaddr_un at;
	socklen_t len = set_name(&at, name);

	ev_io_init(claim, on_connection, new_socket(), EV_READ);
	if (bind(claim->fd, (struct sockaddr *)&at, len) || listen(claim->fd, SOMAXCONN))
		return false;
	ev_io_start(EV_DEFAULT, claim);
	return true;
}

/*
 * Announces before it checks, so of two gateways that start together at least one sees the other.
 */
int claim_take(struct ev_io *claim, const struct endpoint *at, const char *url)
{
	bool redis = at == &ringapp_opts.redis;
	g_autofree char *hash = g_compute_checksum_for_string(G_CHECKSUM_SHA256, url, -1);
	g_autofree char *prefix = g_strdup_printf("dmring/port/%.16s/", hash);
	g_autofree char *ours = g_strconcat(ringapp_opts.ring, redis ? " (Redis)" : "", NULL);
	g_autofree char *other = NULL;

	if (!announce(claim, prefix, ours))
		return log_err("cannot claim %s for ring %s: %m", at->name, ringapp_opts.ring);
	other = other_ring(prefix, ours);
	if (other)
		return log_err("cannot listen on %s: a gateway of ring %s uses it; %s \"%s\"",
			       at->name, other, "choose another port with",
			       redis ? "redis" : "listen");
	return STATUS_OK;
}

void claim_drop(struct ev_io *claim)
{
	if (claim->fd < 0)
		return;
	ev_io_stop(EV_DEFAULT, claim);
	linger_close(claim->fd);
	claim->fd = -1;
}
