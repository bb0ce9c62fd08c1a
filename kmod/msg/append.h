/* SPDX-License-Identifier: GPL-2.0-only */
/* Appending records to the log and delivering them into the index. */
#ifndef _DMRING_MSG_APPEND_H
#define _DMRING_MSG_APPEND_H

#include "flow.h"
#include "rpc/requests.h"

/* Records delivered in one batch when many become deliverable at once */
#define DMRING_INDEX_BUDGET	1024U

/*
 * Deliver at most @budget records, fewer if they copy many bytes into output spaces. Returns true
 * if there may be more.
 */
bool dmring_append_deliver(struct dmring_ring *ring, u32 budget);
/* Deliver ring->pump.burst, which was just appended for @m, or for the link (NULL). */
void dmring_append_deliver_burst(struct dmring_ring *ring, const struct dmring_member *m);

/* Append the messages of ring->pump.burst from @src. No record may be partly copied. */
void dmring_append_burst(struct dmring_ring *ring, const struct dmring_ident *ident,
			 const struct dmring_source *src);

/* Start a record: write its header and identity. The payload follows through ring->pump.fill. */
void dmring_append_begin(struct dmring_ring *ring, const struct dmring_ident *ident, u16 type,
			 u32 len);
/* Count the completely copied record, add it to the log and deliver it if its turn has come. */
void dmring_append_commit(struct dmring_ring *ring);

/* Fill the started record with only the unicast header at @head; its payload was not sent. */
void dmring_append_brief(struct dmring_ring *ring, const u8 *head);

/* Append a whole event. */
void dmring_append_event(struct dmring_ring *ring, const struct dmring_ident *ident,
			 const void *payload, u32 len);

/*
 * Move the records that must be relayed from the channels to the log. Returns 0 if none is left,
 * -EAGAIN if the log is full, or -EINPROGRESS if the batch is used up.
 */
int dmring_append_relays(struct dmring_ring *ring, struct dmring_pump_batch *batch);

/* The same, after dmring_mesh_follow(). ring->mesh may be NULL. */
static inline int dmring_append_follow(struct dmring_ring *ring, struct dmring_sender *sender,
				       u32 dest, struct dmring_pump_batch *batch)
{
	if (!ring->mesh)
		return 0;
	if (dmring_peer_set_any(&sender->peers))
		dmring_mesh_follow(ring->mesh, sender, dest);
	return dmring_peer_set_any(&ring->mesh->relay) ? dmring_append_relays(ring, batch) : 0;
}

/*
 * Send a unicast of @m, or of the kernel (NULL), through a channel or the log. Returns
 * DMRING_TAKEN, DMRING_TAKEN_LATER, -EMSGSIZE, or an error of dmring_append_relays().
 */
int dmring_append_unicast(struct dmring_ring *ring, struct dmring_member *m,
			  struct dmring_outgoing *o, struct dmring_pump_batch *batch);

/*
 * The kernel's own events and unicasts. No record may be partly copied.
 */

/* Might any be pending? */
static inline bool dmring_append_own_due(const struct dmring_ring *ring)
{
	return ring->events.local_head != ring->events.local_tail ||
	       ring->events.left_head != ring->events.left_tail || dmring_ring_is_network(ring);
}

/* Append the pending ones as far as space allows. */
void dmring_append_own(struct dmring_ring *ring, struct dmring_pump_batch *batch);

/* Queue the departure event of @m, whose accepted input is all in the log. */
void dmring_append_departure(struct dmring_ring *ring, struct dmring_pump_batch *batch,
			     struct dmring_member *m);

/*
 * deliver.c: records from the predecessor, and view events. Only the ring's thread calls these.
 */

/* Append a validated record with rx->data.len bytes of @payload. Takes ring->lock. */
void dmring_deliver_record(struct dmring_ring *ring, const struct dmring_rx *rx, const u8 *payload);

/*
 * Append the messages of ring->pump.burst, which the core has just added from @buf. The caller holds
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

#endif /* _DMRING_MSG_APPEND_H */
