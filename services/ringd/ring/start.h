/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Starting, reconfiguring and stopping a managed ring */
#ifndef RINGD_RING_START_H
#define RINGD_RING_START_H

#include "ring.h"

struct conf_ring;

/*
 * Loads this host's state for the ring, including its node ID, which the configuration may leave
 * open. Creates the state file for a new host. Returns 0, or a negative errno with a
 * message in @errbuf.
 */
int ring_load_state(const struct daemon *daemon, const struct conf_ring *conf,
		    struct persistent_state *ps, char *errbuf);

/*
 * Starts managing a ring that exists in the kernel. Takes ownership of @secure, also on failure.
 * @base: see share.h, or NULL. Returns NULL with a message in @errbuf on failure.
 */
struct managed_ring *ring_start(struct daemon *daemon, const struct conf_ring *conf,
				const struct persistent_state *ps, struct secure *secure,
				struct managed_ring *base, char *errbuf);

/*
 * Applies a changed configuration, or newly resolved addresses. Returns 0, or a negative errno with
 * a message in @errbuf; the caller must then retry.
 */
int ring_reconfigure(struct managed_ring *mr, const struct conf_ring *conf, char *errbuf);

/* Drains this host. Call it repeatedly until it returns true: the host has left, or timed out. */
bool ring_leave(struct managed_ring *mr);

/* Stops managing a ring without followers. The kernel's ring remains; no host is notified. */
void ring_stop(struct managed_ring *mr);

#endif /* RINGD_RING_START_H */
