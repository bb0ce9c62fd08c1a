// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The MTU of a tunnel. Each packet is encrypted separately, so large packets cost much less.
 *
 * The tunnel takes the smallest MTU of the routes to its peers. A path may still drop such packets
 * silently. The probes of the links find that, and the MTU is then lowered step by step. TCP uses
 * the smaller MTU of its two ends, so the hosts need not agree.
 */
#include <sys/param.h>
#include <unistd.h>

#include "common/netlink/rtnl.h"
#include "common/util/log.h"
#include "tunnel.h"

#define OVERHEAD	80			/* bytes of IPv6, UDP and WireGuard */
#define MTU_ETHERNET	(1500 - OVERHEAD)
#define MTU_JUMBO	(9000 - OVERHEAD)
#define CONFIRM_NS	1000000000ULL		/* large packets must be lost for so long */
#define FORGET_NS	60000000000ULL

/* Returns 0 if there is no route. Connecting a UDP socket sends nothing. */
static int route_mtu(const struct addr *to)
{
	int fd = socket(to->any.sa_family, SOCK_DGRAM | SOCK_CLOEXEC, 0), mtu = 0;
	bool is_v4 = to->any.sa_family == AF_INET;

	if (fd < 0)
		return 0;
	if (!connect(fd, &to->any, to->len))
		getsockopt(fd, is_v4 ? IPPROTO_IP : IPPROTO_IPV6, is_v4 ? IP_MTU : IPV6_MTU, &mtu,
			   &(socklen_t){ sizeof(mtu) });
	close(fd);
	return mtu;
}

static int set_mtu(struct tunnel *t, int mtu)
{
	struct netlink n = { 0 };
	int error;

	if (mtu == t->mtu)
		return 0;
	error = netlink_open(&n, NETLINK_ROUTE) ?: rtnl_up(&n, t->index, mtu);
	netlink_close(&n);
	if (!error)
		t->mtu = mtu;
	return error;
}

int tunnel_follow_routes(struct tunnel *t, const struct tunnel_peer *peers, size_t count)
{
	int least = 0, mtu;
	size_t i;

	for (i = 0; i < count; i++) {
		mtu = peers[i].node == t->conf.node ? 0 : route_mtu(&peers[i].endpoint);
		if (mtu && (!least || mtu < least))
			least = mtu;
	}
	mtu = MIN(least - OVERHEAD, t->mtu_limit ?: MTU_JUMBO);
	return least ? set_mtu(t, MAX(mtu, TUNNEL_MTU_MIN)) : 0;
}

static int lower_mtu(struct tunnel *t)
{
	t->lost_at = 0;
	t->mtu_limit = t->mtu > MTU_ETHERNET ? MTU_ETHERNET : TUNNEL_MTU_MIN;
	log_ring(keyring_own(t->conf.keys)->ring,
		 "the network drops large packets; lowering the MTU of %s to %d", t->name,
		 t->mtu_limit);
	return set_mtu(t, t->mtu_limit);
}

/* One failure may be a host that has just died, and concurrent probes fail together. */
bool tunnel_note_large_loss(struct tunnel *t, __u64 now)
{
	if (t->mtu == TUNNEL_MTU_MIN)
		return false;
	if (!t->lost_at || now > t->lost_at + FORGET_NS)
		t->lost_at = now;
	return now < t->lost_at + CONFIRM_NS || !lower_mtu(t);
}
