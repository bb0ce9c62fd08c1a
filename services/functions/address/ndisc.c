// SPDX-License-Identifier: GPL-2.0-or-later
/* Neighbour discovery for a floating IPv6 address (RFC 4861). The kernel handles the checksums. */
#include <arpa/inet.h>
#include <netinet/icmp6.h>
#include <string.h>

#include "address.h"

#define ON_LINK_HOPS	255	/* proves that no router has forwarded the packet */

static const struct in6_addr all_nodes = { .s6_addr = { 0xff, 0x02, [15] = 1 } };

static int set_option(const struct neighbour *n, int level, int name, int value)
{
	return setsockopt(n->fd, level, name, &value, sizeof(value));
}

static struct in6_addr solicited_node_group(const struct neighbour *n)
{
	struct in6_addr group = { .s6_addr = { 0xff, 0x02, [11] = 1, 0xff } };

	memcpy(&group.s6_addr[13], &n->addr.v6.sin6_addr.s6_addr[13], 3);
	return group;
}

static int ndisc_open(struct neighbour *n)
{
	struct ipv6_mreq group = { solicited_node_group(n), n->uplink.index };
	struct icmp6_filter filter;

	ICMP6_FILTER_SETBLOCKALL(&filter);
	ICMP6_FILTER_SETPASS(ND_NEIGHBOR_SOLICIT, &filter);
	ICMP6_FILTER_SETPASS(ND_NEIGHBOR_ADVERT, &filter);
	n->fd = socket(AF_INET6, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, IPPROTO_ICMPV6);
	if (n->fd < 0 || setsockopt(n->fd, SOL_ICMPV6, ICMP6_FILTER, &filter, sizeof(filter)) ||
	    set_option(n, SOL_SOCKET, SO_BINDTOIFINDEX, n->uplink.index) ||
	    set_option(n, SOL_IPV6, IPV6_UNICAST_HOPS, ON_LINK_HOPS) ||
	    set_option(n, SOL_IPV6, IPV6_MULTICAST_HOPS, ON_LINK_HOPS) ||
	    set_option(n, SOL_IPV6, IPV6_MULTICAST_LOOP, false) ||
	    set_option(n, SOL_IPV6, IPV6_RECVHOPLIMIT, true))
		return -1;
	return setsockopt(n->fd, SOL_IPV6, IPV6_JOIN_GROUP, &group, sizeof(group));
}

/* A solicitation has the layout of an advertisement. Both carry this host's MAC address. */
static int send_nd(const struct neighbour *n, uint8_t type, struct in6_addr target, uint32_t flags)
{
	struct {
		struct nd_neighbor_advert head;
		struct nd_opt_hdr option;
		unsigned char mac[ETH_ALEN];
	} packet = { .option.nd_opt_len = 1 };
	struct addr to;

	packet.head.nd_na_type = type;
	packet.head.nd_na_flags_reserved = flags;
	packet.head.nd_na_target = n->addr.v6.sin6_addr;
	packet.option.nd_opt_type = type == ND_NEIGHBOR_ADVERT ? ND_OPT_TARGET_LINKADDR :
								 ND_OPT_SOURCE_LINKADDR;
	memcpy(packet.mac, n->uplink.mac, sizeof(packet.mac));
	addr_set_v6(&to, target, n->uplink.index);
	return sendto(n->fd, &packet, sizeof(packet), 0, &to.any, to.len) < 0 ? -1 : 0;
}

static int advertise(const struct neighbour *n, const struct in6_addr *neighbour, uint32_t flags)
{
	return send_nd(n, ND_NEIGHBOR_ADVERT, *neighbour, ND_NA_FLAG_OVERRIDE | flags);
}

static int ndisc_probe(const struct neighbour *n)
{
	return send_nd(n, ND_NEIGHBOR_SOLICIT, solicited_node_group(n), 0);
}

static int ndisc_announce(const struct neighbour *n)
{
	return advertise(n, &all_nodes, 0);
}

static bool is_about_us(const struct neighbour *n, const struct nd_neighbor_solicit *ns,
			const struct msghdr *msg)
{
	const struct cmsghdr *hops = CMSG_FIRSTHDR(msg);

	return hops && *(const int *)CMSG_DATA(hops) == ON_LINK_HOPS && !ns->nd_ns_code &&
	       IN6_ARE_ADDR_EQUAL(&ns->nd_ns_target, &n->addr.v6.sin6_addr);
}

/* A solicitation without a source is another host's duplicate address detection. */
static int ndisc_answer(struct neighbour *n)
{
	union {
		struct cmsghdr aligned;
		char bytes[CMSG_SPACE(sizeof(int))];
	} control;
	struct nd_neighbor_solicit ns;
	struct sockaddr_in6 from;
	struct iovec data = { &ns, sizeof(ns) };
	struct msghdr msg = {
		.msg_name = &from, .msg_namelen = sizeof(from), .msg_iov = &data, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = sizeof(control),
	};
	ssize_t len = recvmsg(n->fd, &msg, 0);

	if (len != sizeof(ns) || !is_about_us(n, &ns, &msg))
		return len < 0 ? -1 : 0;
	if (ns.nd_ns_type == ND_NEIGHBOR_ADVERT)
		inet_ntop(AF_INET6, &from.sin6_addr, n->rival, sizeof(n->rival));
	else if (n->is_probing)
		return 0;
	else if (IN6_IS_ADDR_UNSPECIFIED(&from.sin6_addr))
		ndisc_announce(n);
	else
		advertise(n, &from.sin6_addr, ND_NA_FLAG_SOLICITED);
	return 0;
}

const struct neighbour_ops neighbour_ndisc = {
	.open = ndisc_open, .announce = ndisc_announce, .probe = ndisc_probe,
	.answer = ndisc_answer,
};
