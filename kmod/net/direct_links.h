/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The work of the ring's thread for direct links, the connections that carry requests and replies
 * straight from one host to another. Only that thread calls these functions.
 */
#ifndef _DMRING_NET_DIRECT_LINKS_H
#define _DMRING_NET_DIRECT_LINKS_H

#include "neighbours.h"
#include "rpc/direct_link.h"

/* A direct link has allocated @bytes of buffers, or freed them if negative. */
static inline void dmring_direct_count_bytes(struct dmring_ring *ring, long bytes)
{
	WRITE_ONCE(ring->links.direct_bytes, ring->links.direct_bytes + bytes);
}

/*
 * direct_links.c: opening, serving and closing links
 */

/* Serve all links and run their timers. Returns when the next call is due (ns), or U64_MAX. */
u64 dmring_direct_pass(struct dmring_neighbours *nb);
/*
 * Close all links. Call this after the thread has ended and after dmring_direct_abort(). It waits
 * for members that are still sending on a link.
 */
void dmring_direct_exit(struct dmring_neighbours *nb);

/*
 * direct_open.c: connections before they are up
 */

/* End all links and handshakes. They are closed in the next pass. */
void dmring_direct_abort(struct dmring_neighbours *nb);
/* Connect to @peer, or return an error. */
int dmring_direct_connect(struct dmring_neighbours *nb, struct dmring_mesh_peer *peer);
/* Take over an accepted connection that has sent DMRING_WIRE_DIRECT, or close it. */
void dmring_direct_accept(struct dmring_neighbours *nb, struct dmring_conn *conn);
/* Continue the handshake. Returns 0, or an error with a message in link->why, if there is one. */
int dmring_direct_greet(struct dmring_neighbours *nb, struct dmring_direct_link *link);
/*
 * Close and free a link that is not busy. If this host rejects the link's handshake, @err and
 * link->why are first sent to the other host.
 */
void dmring_direct_close(struct dmring_neighbours *nb, struct dmring_direct_link *link, int err);

#endif /* _DMRING_NET_DIRECT_LINKS_H */
