/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Delivery from the incoming link into the log. For the ring's thread only.
 */
#ifndef _DMRING_MSG_DELIVER_H
#define _DMRING_MSG_DELIVER_H

#include "ring/ring.h"

/* Append a validated record with rx->data.len bytes of @payload. Takes ring->lock. */
void dmring_deliver_record(struct dmring_ring *ring, const struct dmring_rx *rx, const u8 *payload);

/*
 * Append the messages of ring->burst, which the core has just added from @buf. The caller holds
 * ring->lock, and has no record partly copied.
 */
void dmring_deliver_messages(struct dmring_ring *ring, const struct dmring_rx *rx, const u8 *buf);

/*
 * Append a burst of messages from the @len bytes at @buf, which follow that record. Returns the
 * number of bytes consumed. Takes ring->lock.
 */
u32 dmring_deliver_burst(struct dmring_ring *ring, struct dmring_rx *rx, const u8 *buf, u32 len);

/*
 * Install the next view and append its event, @len bytes of @payload. The caller holds ring->lock,
 * has checked that the event fits, and has no record partly copied.
 */
void dmring_deliver_view(struct dmring_ring *ring, const void *payload, u32 len);

#endif /* _DMRING_MSG_DELIVER_H */
