/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The fallback from BBR to a congestion control that backs off on packet loss
 */
#ifndef _DMRING_SOCKET_CONGESTION_H
#define _DMRING_SOCKET_CONGESTION_H

#include <linux/net.h>

/**
 * struct dmring_congestion - initially all zeros; it belongs to the user of the connection
 * @is_final: the socket keeps its algorithm, and needs no further checks
 * @check_at: when the next check is due (ns)
 * @segments: data segments that TCP had sent before the current sample
 * @retransmits: how many of those were retransmissions
 */
struct dmring_congestion {
	bool is_final;
	u64 check_at;
	u32 segments;
	u32 retransmits;
};

void __dmring_congestion_check(struct dmring_congestion *c, struct socket *sock);

/* Call before sending on @sock, without its lock. May sleep. */
static inline void dmring_congestion_check(struct dmring_congestion *c, struct socket *sock)
{
	if (!c->is_final)
		__dmring_congestion_check(c, sock);
}

#endif /* _DMRING_SOCKET_CONGESTION_H */
