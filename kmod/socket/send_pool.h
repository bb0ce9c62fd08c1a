/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Reusable pages for the packets of a busy connection. A pool has one user, which may sleep.
 */
#ifndef _DMRING_SOCKET_SEND_POOL_H
#define _DMRING_SOCKET_SEND_POOL_H

#include "conn.h"

#define DMRING_POOL_PAGES	128	/* 4 MiB, the default limit of a socket's send buffer */

/* All zeros is an empty pool. */
struct dmring_send_pool {
	struct page *page[DMRING_POOL_PAGES];	/* a circular queue, least recently sent first */
	u32 head;
	u32 tail;
	u64 used_at;				/* ns */
};

/* Like dmring_conn_send(), but long output travels in the pool's pages. @now is in ns. */
int dmring_pool_send(struct dmring_send_pool *pool, struct dmring_conn *conn, u64 now);
/* Empty the pool if it has been idle for a while at the time @now (ns). U64_MAX always does. */
void dmring_pool_expire(struct dmring_send_pool *pool, u64 now);

#endif /* _DMRING_SOCKET_SEND_POOL_H */
