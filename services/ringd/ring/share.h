/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Followers: rings that use the hosts, the UDP socket, the tunnel and the listener of a base ring
 *
 * A ring with "like" has nothing else. A control ring also has ports of its own, for hosts that
 * cannot share. Each pair of hosts uses one of the two paths. A follower has its own coordinator
 * and state file, so the choice of path has no effect on votes.
 */
#ifndef RINGD_RING_SHARE_H
#define RINGD_RING_SHARE_H

#include "managed-ring.h"

/* @base must not be stopped before share_detach(). */
void share_attach(struct managed_ring *mr, struct managed_ring *base);
void share_detach(struct managed_ring *mr);

/* Takes over the hosts, the addresses and the drain of the base ring, if there is one. */
void share_follow(struct managed_ring *mr);

/*
 * May this host take part in forming the ring? A follower that lists no hosts would otherwise form
 * in every partition. It waits for its base, and a ring with "like" for a majority of that.
 */
bool share_may_form(struct managed_ring *mr);

/* The ring whose ports lead to @host: @mr or its base. NULL stands for this host. */
const struct managed_ring *share_carrier(const struct managed_ring *mr, const struct host *host);

/* The device of the links to @host, or "" */
const char *share_link_dev(const struct managed_ring *mr, const struct host *host);

/* Sends a message of any managed ring. */
void share_send(struct managed_ring *mr, const struct host *host, const u8 *buf, size_t len);

/* If this is a MESSAGE_SHARED: the follower that must handle what follows its header, or NULL */
struct managed_ring *share_find_receiver(struct managed_ring *base, const u8 *buf, size_t len);

/* Does a follower still have host @node? */
bool share_needs_host(const struct managed_ring *base, u32 node);

/* Can all hosts share this ring's ports? A silent host counts as old if old hosts are admitted. */
bool share_is_universal(const struct managed_ring *base);

#endif /* RINGD_RING_SHARE_H */
