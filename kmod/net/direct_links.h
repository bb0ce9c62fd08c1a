/* SPDX-License-Identifier: GPL-2.0-only */
/* The thread's work for direct links. Only the ring's thread calls these functions. */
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
 * mesh.c: opening, serving and closing links
 */

/* Serve all links and run their timers. Returns when the next pass is due (ns); U64_MAX never. */
u64 dmring_direct_pass(struct dmring_neighbours *nb);
/* After the thread and dmring_direct_abort(): close all links. Waits for sending members. */
void dmring_direct_exit(struct dmring_neighbours *nb);

/*
 * mesh_open.c: connections before they are up
 */

/* End all links and handshakes. They are closed in the next pass. */
void dmring_direct_abort(struct dmring_neighbours *nb);
/* Connect to @peer, or return an error. */
int dmring_direct_connect(struct dmring_neighbours *nb, struct dmring_mesh_peer *peer);
/* Take over an accepted connection that has sent DMRING_WIRE_DIRECT, or close it. */
void dmring_direct_accept(struct dmring_neighbours *nb, struct dmring_conn *conn);
/* Continue the handshake. Returns 0, or an error with a message in link->why, if there is one. */
int dmring_direct_greet(struct dmring_neighbours *nb, struct dmring_direct_link *link);
/* Close and free a link that is not busy. @err: if not 0, an acceptor sends it as the reason. */
void dmring_direct_close(struct dmring_neighbours *nb, struct dmring_direct_link *link, int err);

#endif /* _DMRING_NET_DIRECT_LINKS_H */
