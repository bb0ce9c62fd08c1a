// SPDX-License-Identifier: GPL-2.0-or-later
/* The network devices of a floating address */
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if_arp.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>

#include "common/netlink/rtnl.h"
#include "common/netlink/socket.h"
#include "common/util/log.h"
#include "address.h"

#include <linux/if_tun.h>

#define TUN_PATH	"/dev/net/tun"

/* An IPv4 address may have a label, such as "eth0:1". */
static void copy_device_name(char to[IFNAMSIZ], const struct ifaddrs *i)
{
	snprintf(to, IFNAMSIZ, "%.*s", (int)strcspn(i->ifa_name, ":"), i->ifa_name);
}

/* Returns false unless the device of @of is an Ethernet device that is up. */
static bool read_uplink(struct uplink *u, const struct ifaddrs *all, const struct ifaddrs *of)
{
	const struct sockaddr_ll *link;

	if ((of->ifa_flags & (IFF_UP | IFF_NOARP)) != IFF_UP)
		return false;
	copy_device_name(u->name, of);
	for (; all; all = all->ifa_next) {
		link = (const void *)all->ifa_addr;
		if (!link || link->sll_family != AF_PACKET || strcmp(all->ifa_name, u->name))
			continue;
		u->index = link->sll_ifindex;
		u->running = all->ifa_flags & IFF_RUNNING;
		memcpy(u->mac, link->sll_addr, sizeof(u->mac));
		return link->sll_hatype == ARPHRD_ETHER;
	}
	return false;
}

/*
 * The prefix length of the subnet of @i if that subnet contains @p, else 0. An address without a
 * subnet, as DHCPv6 assigns it, counts with the prefix length of @p.
 */
static unsigned int match_subnet(const struct prefix *p, const struct ifaddrs *i,
				 const struct addr *addr)
{
	const unsigned char *bytes;
	unsigned int n, bits = 0;
	struct addr mask;

	if (!i->ifa_netmask || !addr_from_sockaddr(&mask, i->ifa_netmask))
		return 0;
	bytes = addr_bytes(&mask);
	for (n = 0; n < prefix_max_bits(p) / 8; n++)
		bits += __builtin_popcount(bytes[n]);
	if (bits == prefix_max_bits(p))
		bits = p->bits;
	return prefix_common_bits(p, addr) >= bits ? bits : 0;
}

/* The uplink is the device with the smallest matching subnet. A carrier breaks a tie. */
int device_survey(struct device_survey *s, const struct prefix *p, char *why)
{
	unsigned int bits, best = 0;
	struct ifaddrs *all, *i;
	struct uplink uplink;
	struct addr addr;

	*s = (struct device_survey){ };
	if (getifaddrs(&all))
		return errmsg_set(why, -errno, "cannot list the network devices: %m");
	for (i = all; i; i = i->ifa_next) {
		if (!i->ifa_addr || !addr_from_sockaddr(&addr, i->ifa_addr))
			continue;
		if (addr_same_host(&addr, &p->addr))
			copy_device_name(s->owner, i);
		bits = match_subnet(p, i, &addr);
		if (bits && bits >= best + s->uplink.running && read_uplink(&uplink, all, i)) {
			s->uplink = uplink;
			best = bits;
		}
	}
	freeifaddrs(all);
	return 0;
}

/* Without IFF_MULTICAST, ringd's discovery and mDNS daemons ignore the device. */
static int configure(struct netlink *n, struct ifreq *request, const struct prefix *p)
{
	int fd = mnl_socket_get_fd(n->sock);

	request->ifr_flags = IFF_UP | IFF_NOARP;
	if (ioctl(fd, SIOCSIFFLAGS, request) || ioctl(fd, SIOCGIFINDEX, request))
		return -errno;
	return rtnl_add_passive_addr(n, request->ifr_name, request->ifr_ifindex, &p->addr);
}

/* The device is not persistent, so it lives as long as the descriptor, which stays open. */
int device_create(const struct prefix *p, char *why)
{
	struct ifreq request = { .ifr_name = IFADDR_FLOATING_DEVICE "%d", .ifr_flags = IFF_TUN };
	int err, fd = open(TUN_PATH, O_RDWR | O_CLOEXEC);
	struct netlink n = { };

	if (fd < 0 || ioctl(fd, TUNSETIFF, &request))
		return errmsg_set(why, -errno, "cannot create a device with %s: %m", TUN_PATH);
	err = netlink_open(&n, NETLINK_ROUTE) ?: configure(&n, &request, p);
	netlink_close(&n);
	if (err)
		return errmsg_set(why, err, "cannot configure device %s: %s", request.ifr_name,
				  *n.why ? n.why : strerror(-err));
	return 0;
}
