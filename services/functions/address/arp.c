// SPDX-License-Identifier: GPL-2.0-or-later
/* ARP for a floating IPv4 address (RFC 826, RFC 5227) */
#include <netinet/ether.h>
#include <netinet/if_ether.h>
#include <netpacket/packet.h>
#include <stdio.h>
#include <string.h>

#include "address.h"

static struct sockaddr_ll on_uplink(const struct neighbour *n)
{
	return (struct sockaddr_ll){
		.sll_family = AF_PACKET, .sll_protocol = htons(ETH_P_ARP),
		.sll_ifindex = n->uplink.index, .sll_halen = ETH_ALEN,
	};
}

static int arp_open(struct neighbour *n)
{
	struct sockaddr_ll at = on_uplink(n);

	n->fd = socket(AF_PACKET, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
	return n->fd < 0 ? -1 : bind(n->fd, (void *)&at, sizeof(at));
}

static struct arphdr header(unsigned short op)
{
	return (struct arphdr){
		.ar_hrd = htons(ARPHRD_ETHER), .ar_pro = htons(ETH_P_IP), .ar_hln = ETH_ALEN,
		.ar_pln = sizeof(struct in_addr), .ar_op = htons(op),
	};
}

static int send_arp(const struct neighbour *n, unsigned short op, const void *to_mac,
		    const void *to_ip)
{
	struct ether_arp arp = { .ea_hdr = header(op) };
	struct sockaddr_ll to = on_uplink(n);

	memcpy(arp.arp_sha, n->uplink.mac, sizeof(arp.arp_sha));
	if (!n->is_probing)
		memcpy(arp.arp_spa, &n->addr.v4.sin_addr, sizeof(arp.arp_spa));
	memcpy(arp.arp_tpa, to_ip, sizeof(arp.arp_tpa));
	if (op == ARPOP_REPLY)
		memcpy(arp.arp_tha, to_mac, sizeof(arp.arp_tha));
	memcpy(to.sll_addr, to_mac, ETH_ALEN);
	return sendto(n->fd, &arp, sizeof(arp), 0, (void *)&to, sizeof(to)) < 0 ? -1 : 0;
}

/* A probe is an announcement without the sender's IP address. */
static int arp_announce(const struct neighbour *n)
{
	return send_arp(n, ARPOP_REQUEST, "\xff\xff\xff\xff\xff\xff", &n->addr.v4.sin_addr);
}

static bool has_arp_ignore(const char *device)
{
	char path[64 + IFNAMSIZ];
	FILE *file;
	bool set;

	snprintf(path, sizeof(path), "/proc/sys/net/ipv4/conf/%s/arp_ignore", device);
	file = fopen(path, "re");
	if (!file)
		return true;
	set = fgetc(file) != '0';
	fclose(file);
	return set;
}

static bool is_op(const struct ether_arp *arp, unsigned short op)
{
	const struct arphdr wanted = header(op);

	return !memcmp(&arp->ea_hdr, &wanted, sizeof(wanted));
}

static bool is_ours(const struct neighbour *n, const void *ip)
{
	return !memcmp(ip, &n->addr.v4.sin_addr, sizeof(n->addr.v4.sin_addr));
}

/* The kernel answers for the addresses of all devices, unless the sysctl arp_ignore is set. */
static void take_packet(struct neighbour *n, const struct ether_arp *arp)
{
	bool is_request = is_op(arp, ARPOP_REQUEST);

	if ((!is_request && !is_op(arp, ARPOP_REPLY)) ||
	    !memcmp(arp->arp_sha, n->uplink.mac, ETH_ALEN))
		return;
	if (is_ours(n, arp->arp_spa))
		ether_ntoa_r((const struct ether_addr *)arp->arp_sha, n->rival);
	else if (is_request && is_ours(n, arp->arp_tpa) && !n->is_probing &&
		 (has_arp_ignore("all") || has_arp_ignore(n->uplink.name)))
		send_arp(n, ARPOP_REPLY, arp->arp_sha, arp->arp_spa);
}

/* The socket also receives the frames of VLANs on the uplink. */
static int arp_answer(struct neighbour *n)
{
	struct sockaddr_ll from;
	socklen_t from_len = sizeof(from);
	struct ether_arp arp;
	ssize_t len = recvfrom(n->fd, &arp, sizeof(arp), 0, (void *)&from, &from_len);

	if (len == sizeof(arp) && from.sll_ifindex == n->uplink.index &&
	    from.sll_pkttype != PACKET_OTHERHOST)
		take_packet(n, &arp);
	return len < 0 ? -1 : 0;
}

const struct neighbour_ops neighbour_arp = {
	.open = arp_open, .announce = arp_announce, .probe = arp_announce, .answer = arp_answer,
};
