/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * TCP pings: connection requests to other hosts' kernels that only wait for the SYN-ACK
 *
 * Nothing watches the sockets. The meter collects the answers in its next round.
 */
#ifndef RINGD_NET_TCP_PING_H
#define RINGD_NET_TCP_PING_H

#include "prober.h"

/* One silent host occupies up to 50 sockets. */
#define TCP_PINGS_MAX	64

struct tcp_ping {
	int fd;
	u32 node;
	u32 number;
	u64 deadline;	/* ns */
};

/* The pings in flight, oldest first; initially all zeros */
struct tcp_pings {
	u16 count;
	struct tcp_ping of[TCP_PINGS_MAX];
};

/* Returns 0, -EAGAIN if too many pings are in flight, or the negative errno of a local failure. */
int tcp_pings_send(struct tcp_pings *t, u32 node, u32 number, const struct probe_path *path);

/* Calls @answered for each new answer, in the order of sending, and forgets the lost pings. */
void tcp_pings_collect(struct tcp_pings *t, void (*answered)(void *arg, u32 node, u32 number),
		       void *arg);

void tcp_pings_close(struct tcp_pings *t);

#endif /* RINGD_NET_TCP_PING_H */
