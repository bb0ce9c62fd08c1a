// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The network path to another ringapp, for a direct TCP connection. It uses the addresses and the
 * device of the ring's own links. All of them come from the kernel, and none from that ringapp.
 */
#include <sys/socket.h>
#include <unistd.h>

#include <linux/dmring_netlink.h>

#include "common/netlink/attr.h"
#include "monitor/monitor.h"
#include "util/util.h"
#include "trunk.h"

#define NOTICE_S	600

struct search {
	struct path *path;
	char service[DMRING_NAME_SIZE];
	bool offered;
	__u32 node;		/* the host that offers @service */
	bool shared;		/* this ring uses the listener and device of another ring */
};

static struct addr address(const struct nlattr *nest, __u16 type)
{
	const struct nlattr *attr = attr_find(nest, type);
	struct addr a = {};

	if (attr) {
		a = attr_addr(attr);
		addr_set_port(&a, 0);
	}
	return a;
}

static void see_service(const struct nlattr *nest, void *arg)
{
	struct search *s = arg;

	if (g_strcmp0(attr_find_str(nest, DMRING_A_SERVICE_NAME), s->service))
		return;
	s->offered = true;
	s->node = attr_find_u32(nest, DMRING_A_SERVICE_NODE);
}

static void see_peer(const struct nlattr *nest, void *arg)
{
	struct search *s = arg;

	if (attr_find_u32(nest, DMRING_A_PEER_NODE) != s->node)
		return;
	s->path->remote = address(nest, DMRING_A_PEER_ADDR);
	s->shared = attr_find(nest, DMRING_A_PEER_SHARED);
}

static void see_ring(const struct nlattr *nest, void *arg)
{
	struct search *s = arg;
	const char *dev = s->shared ? attr_find_str(nest, DMRING_A_RING_LIKE_DEV) : NULL;
	struct path *p = s->path;

	if (g_strcmp0(attr_find_str(nest, DMRING_A_RING_NAME), ringapp_opts.ring))
		return;
	if (attr_find_u32(nest, DMRING_A_RING_NODE) == s->node) {
		addr_set_v4(&p->local, (struct in_addr){ htonl(INADDR_LOOPBACK) });
		p->remote = p->local;
		return;
	}
	p->needs_tls = attr_find_u32(nest, DMRING_A_RING_FLAGS) & DMRING_RING_TLS;
	g_strlcpy(p->dev, dev ?: attr_find_str(nest, DMRING_A_RING_DEV) ?: "", sizeof(p->dev));
	p->local = address(nest, DMRING_A_RING_LISTEN);
	if (s->shared)
		p->local = (struct addr){
			.any.sa_family = p->remote.any.sa_family, .len = p->remote.len,
		};
}

/* A dump that restarts only repeats the same objects, so nothing has to be forgotten. */
static void restart(void *arg)
{
}

#define DUMP(what, ring, fn, s)	\
	monitor_dump(DMRING_CMD_##what##_GET, DMRING_A_##what, ring, fn, restart, s)

bool path_find(struct path *p, __u64 process)
{
	struct search s = { .path = p };

	*p = (struct path){};
	service_of_process(s.service, process);
	return !DUMP(SERVICE, ringapp_opts.ring, see_service, &s) && s.offered &&
	       !DUMP(PEER, ringapp_opts.ring, see_peer, &s) && !DUMP(RING, NULL, see_ring, &s) &&
	       p->local.len && p->remote.len;
}

static int close_failed(int fd)
{
	int err = errno;

	close(fd);
	errno = err;
	return -1;
}

/*
 * Binds the socket to the ring's device, which may be an encrypted tunnel. Otherwise the data would
 * leave unencrypted whenever the tunnel's route is missing.
 */
static int open_socket(const struct path *p, const struct addr *a)
{
	int fd = socket(a->any.sa_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);

	if (fd >= 0 && p->dev[0] &&
	    setsockopt(fd, SOL_SOCKET, SO_BINDTODEVICE, p->dev, strlen(p->dev)))
		return close_failed(fd);
	return fd;
}

/* Connections of earlier bypasses may still use the port. */
static int listen_at(const struct path *p, in_port_t *port)
{
	struct addr at = p->local;
	int fd = open_socket(p, &at), on = 1;

	if (fd < 0)
		return fd;
	addr_set_port(&at, *port);
	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) ||
	    bind(fd, &at.any, at.len) || listen(fd, 1) || getsockname(fd, &at.any, &at.len))
		return close_failed(fd);
	*port = addr_port(&at);
	return fd;
}

/* Prefers the ports that "ringctl ports" opens. The last resort is an ephemeral port. */
int path_listen(const struct path *p, in_port_t *port)
{
	const unsigned int count = BYPASS_PORT_LAST - BYPASS_PORT_FIRST + 1;
	unsigned int i, first = random_id() % count;
	int fd = -1;

	for (i = 0; i <= count && fd < 0; i++) {
		*port = i < count ? htons(BYPASS_PORT_FIRST + (first + i) % count) : 0;
		fd = listen_at(p, port);
	}
	return fd;
}

int path_connect(const struct path *p, in_port_t port)
{
	struct addr to = p->remote;
	int fd = open_socket(p, &to);

	addr_set_port(&to, port);
	if (fd >= 0 && connect(fd, &to.any, to.len) && errno != EINPROGRESS)
		return close_failed(fd);
	return fd;
}

static void on_notice_over(struct ev_loop *loop, struct ev_timer *w, int events)
{
	const struct member *m = w->data;

	if (m->r)
		dmring_withdraw(m->r, SERVICE_NO_BYPASS);
}

/* The caller has logged the problem, so a failure of the notice does no harm. */
void path_report_blocked(struct member *m)
{
	static struct ev_timer notice;

	if (!ev_is_active(&notice)) {
		ev_init(&notice, on_notice_over);
		notice.data = m;
	}
	if (notice.data == m && m->r)
		dmring_offer_start(m->r, SERVICE_NO_BYPASS, NULL);
	timer_set(&notice, NOTICE_S);
}
