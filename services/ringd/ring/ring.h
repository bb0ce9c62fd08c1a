/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Event handling for a managed ring */
#ifndef RINGD_RING_RING_H
#define RINGD_RING_RING_H

#include "managed-ring.h"

/* Callbacks of the coordinator. Their argument is a struct managed_ring. */
extern const struct coordinator_ops ring_coordinator_ops;

/* Callbacks of the transport. Their argument is a struct managed_ring. */
extern const struct transport_ops ring_transport_ops;

/* Reads the queued datagrams. This is the callback of the ring's struct watch. */
void ring_receive(void *ring);

/* Call when the kernel has sent an event for the ring. */
void ring_kernel_changed(struct managed_ring *mr);

/* Does the work that is due. */
void ring_run(struct managed_ring *mr);

/*
 * Makes host @node, or this host for 0, leave the ring until its ringd is restarted.
 * Returns 0, or -EHOSTDOWN if the host is not responding.
 */
int ring_drain(struct managed_ring *mr, u32 node);

/* Is host @node in the current view? */
bool ring_has_host(const struct managed_ring *mr, u32 node);

/* Are all hosts of the last view leaving? Then no further view is installed. */
bool ring_all_leaving(const struct managed_ring *mr);

/* True if all hosts are leaving, or a later view omits this host. Its kernel is not notified. */
bool ring_has_left(const struct managed_ring *mr);

/* The address of a host, which may be this one. Its length is 0 if it is unknown. */
const struct addr *ring_host_addr(const struct managed_ring *mr, u32 node);

#endif /* RINGD_RING_RING_H */
