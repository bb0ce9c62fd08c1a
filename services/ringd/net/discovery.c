// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Multicast discovery of hosts on the local network
 *
 * 239.255.0.0/16 is free for use within a site (RFC 2365). So are transient IPv6 groups from
 * 0x80000000 up (RFC 3307). A link-local group would make hosts send from their fe80:: addresses,
 * which other hosts cannot use. The multicast TTL of 1 keeps datagrams on the link anyway. Ports
 * from 49152 up are never assigned (RFC 6335), and Linux uses ephemeral ports up to 60999.
 */
#include <ifaddrs.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include <arpa/inet.h>

#include "common/conf/config.h"
#include "common/proto/ringd-client.h"
#include "discovery.h"
#include "transport.h"

#define GROUP_V4	"239.255.77.70"
#define GROUP_V6	"ff15::d377:7070"

#define SEARCH_INTERVAL	(1000 * DMRING_NS_PER_MS)
#define IDLE_INTERVAL	(30000 * DMRING_NS_PER_MS)

static void set_group(struct addr *group, sa_family_t family)
{
	struct in6_addr v6;
	struct in_addr v4;

	inet_pton(AF_INET, GROUP_V4, &v4);
	inet_pton(AF_INET6, GROUP_V6, &v6);
	if (family == AF_INET)
		addr_set_v4(group, v4);
	else
		addr_set_v6(group, v6, 0);
	addr_set_port(group, htons(RINGD_ANNOUNCE_PORT));
}

static void receive(void *arg)
{
	struct discovery *d = arg;
	int n;

	for (n = 0; n < TRANSPORT_BATCH; n++)
		if (transport_receive_announcement(d->transport, d->fd) == -EAGAIN)
			break;
}

static int start(struct discovery *d, const struct conf_ring *conf, int loop, char *errbuf)
{
	int on = 1;

	d->at = conf->self.at;
	d->fd = socket(d->at.any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	if (d->fd < 0)
		return errmsg_set(errbuf, -errno, "cannot open a socket for \"announce\": %s",
				  strerror(errno));
	set_group(&d->group, d->at.any.sa_family);
	snprintf(d->dev, sizeof(d->dev), "%s", conf->dev ? conf->dev : "");
	d->watch = (struct watch){ .ready = receive, .arg = d };
	/* Every ring binds a socket to this port. */
	setsockopt(d->fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (bind(d->fd, &d->group.any, d->group.len))
		return errmsg_set(errbuf, -errno, "cannot bind UDP port %u for \"announce\": %s",
				  RINGD_ANNOUNCE_PORT, strerror(errno));
	return loop_watch(loop, d->fd, &d->watch);
}

void discovery_stop(struct discovery *d)
{
	if (d->group.len)
		close(d->fd);
	*d = (struct discovery){ .fd = -1 };
}

int discovery_set(struct discovery *d, const struct conf_ring *conf, struct transport *t, int loop,
		  char *errbuf)
{
	int err = 0;

	d->transport = t;
	if (conf->announce && !d->group.len)
		err = start(d, conf, loop, errbuf);
	if (err || !conf->announce)
		discovery_stop(d);
	return err;
}

/*
 * Devices
 */

/* Can other hosts receive announcements from this interface address, and reach this host there? */
static bool is_usable(const struct discovery *d, const struct ifaddrs *i, struct addr *at)
{
	const unsigned int flags = IFF_UP | IFF_MULTICAST;

	return i->ifa_addr && i->ifa_addr->sa_family == d->at.any.sa_family &&
	       (i->ifa_flags & flags) == flags && !(i->ifa_flags & IFF_LOOPBACK) &&
	       (!d->dev[0] || !strcmp(i->ifa_name, d->dev)) &&
	       addr_from_sockaddr(at, i->ifa_addr) &&
	       (addr_is_any(&d->at) || addr_same_host(at, &d->at)) &&
	       !(at->any.sa_family == AF_INET6 && IN6_IS_ADDR_LINKLOCAL(&at->v6.sin6_addr));
}

/* Errors are ignored: the socket has usually joined the group already. */
static void listen_on(const struct discovery *d, int device)
{
	struct group_req group = { .gr_interface = device };

	memcpy(&group.gr_group, &d->group.any, d->group.len);
	setsockopt(d->fd, d->group.any.sa_family == AF_INET ? SOL_IP : SOL_IPV6, MCAST_JOIN_GROUP,
		   &group, sizeof(group));
}

static void send_on(struct discovery *d, int device, const struct addr *from)
{
	const struct ip_mreqn v4 = { .imr_address = from->v4.sin_addr, .imr_ifindex = device };

	if (from->any.sa_family == AF_INET)
		setsockopt(d->transport->fd, SOL_IP, IP_MULTICAST_IF, &v4, sizeof(v4));
	else
		setsockopt(d->transport->fd, SOL_IPV6, IPV6_MULTICAST_IF, &device, sizeof(device));
	transport_announce(d->transport, &d->group);
}

/* Announce on all usable devices. Returns false if there is none. */
static bool send_on_all(struct discovery *d)
{
	struct ifaddrs *list, *i;
	struct addr from;
	bool done = false;

	if (getifaddrs(&list))
		return false;
	for (i = list; i; i = i->ifa_next) {
		int device = is_usable(d, i, &from) ? if_nametoindex(i->ifa_name) : 0;

		if (!device)
			continue;
		listen_on(d, device);
		send_on(d, device, &from);
		done = true;
	}
	freeifaddrs(list);
	return done;
}

void discovery_run(struct discovery *d, const char *ring, bool searching)
{
	u64 now = loop_now();
	bool done;

	if (!d->group.len || now < d->last + (searching ? SEARCH_INTERVAL : IDLE_INTERVAL))
		return;
	d->last = now;
	done = send_on_all(d);
	if (!done && !d->no_device)
		log_ring(ring, "cannot announce this host: %s%s has no multicast-capable address",
			 d->dev[0] ? "device " : "this host", d->dev);
	d->no_device = !done;
}
