/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The meter measures the links to the two neighbours, for netlink.
 */
#ifndef _DMRING_NET_METER_H
#define _DMRING_NET_METER_H

#include "ring/ring.h"

struct dmring_neighbours;
struct sock;

/* The sums over all connections with one peer */
struct dmring_meter_total {
	u32 node;			/* 0 if the entry was never used */
	u64 retransmits;
	u64 carried;			/* bytes */
};

/* One connection, with TCP's figures at the last sample. All zeros without a connection */
struct dmring_meter_link {
	struct sock *sk;
	struct dmring_meter_total *total;
	u32 rtt_us;
	u32 queued;			/* bytes in the socket, and in a queue on the path */
	u32 retransmits;
	u64 acked;			/* bytes */
};

/**
 * struct dmring_meter - the measurements of a ring's links
 * @lock: protects @link and @total, and keeps the sockets open. It nests inside ring->conf, and
 *        outside ring->lock and the sockets' locks.
 * @link: indexed by enum dmring_dir
 * @total: has more entries than a ring has peers
 * @overflow: gathered bytes that did not fit into the successor's socket. Only the thread writes
 *            it, without a lock. A stale value affects one reading.
 */
struct dmring_meter {
	struct mutex lock;	/* see above */
	struct dmring_meter_link link[2];
	struct dmring_meter_total total[DMRING_HOSTS_MAX];
	u32 overflow;
};

/* The thread calls the first when a link has connected, and the second before it closes a link. */
void dmring_meter_start(struct dmring_neighbours *nb, enum dmring_dir dir);
void dmring_meter_stop(struct dmring_meter *meter, enum dmring_dir dir);

/* Measure the links with peer @node into @stats, which must be zeroed. Any task; may sleep. */
void dmring_meter_read(struct dmring_neighbours *nb, u32 node, struct dmring_link_stats *stats);

#endif /* _DMRING_NET_METER_H */
