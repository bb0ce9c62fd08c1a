/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Appending records to the log, and delivering them: adding them to the index, which readers
 * follow. Functions assert ring->lock, unless they take it themselves.
 */
#ifndef _DMRING_MSG_APPEND_H
#define _DMRING_MSG_APPEND_H

#include "flow.h"
#include "rpc/queue.h"
#include "socket/conn.h"

/* Records delivered in one batch when many become deliverable at once */
#define DMRING_INDEX_BUDGET	1024U

/*
 * Deliver at most @budget records, fewer if they copy many bytes into output spaces. Returns true
 * if there may be more.
 */
bool dmring_append_deliver(struct dmring_ring *ring, u32 budget);
/*
 * Deliver the messages of ring->pump.burst, which were just appended. @m is their sender, or NULL
 * if they came from another host.
 */
void dmring_append_deliver_burst(struct dmring_ring *ring, const struct dmring_member *m);

/* Append the messages of ring->pump.burst at @from. No record may be partly copied. */
void dmring_append_burst(struct dmring_ring *ring, const struct dmring_ident *ident,
			 const u8 *from);

/* Start a record: write its header and identity. The payload follows through ring->pump.fill. */
void dmring_append_begin(struct dmring_ring *ring, const struct dmring_ident *ident, u16 type,
			 u32 len);
/* Count the completely copied record, add it to the log and deliver it if its turn has come. */
void dmring_append_commit(struct dmring_ring *ring);

/*
 * Complete a started unicast whose payload was not sent to this host, because it is for another
 * one. Only its header, at @head, is stored.
 */
void dmring_append_brief(struct dmring_ring *ring, const u8 *head);

/*
 * Set DMRING_REC_WRITE_ONLY, DMRING_REC_WATERMARK or the length of headers in the message that has
 * been begun. Its length then no longer counts those headers.
 */
void dmring_append_flags(struct dmring_ring *ring, u16 flags);

/* Append a whole event. */
void dmring_append_event(struct dmring_ring *ring, const struct dmring_ident *ident,
			 const void *payload, u32 len);

/*
 * Move to the log the unicasts that were queued for a direct link, but must now travel around the
 * ring. Returns 0 if none is left, -EAGAIN if the log is full, or -EINPROGRESS if the batch's
 * budget is used up.
 */
int dmring_append_relays(struct dmring_ring *ring, struct dmring_pump_batch *batch);

/*
 * Call this before a record of @sender for host @dest (0 for all) enters the log. It first moves to
 * the log those earlier unicasts on direct links that the record must not overtake. Returns as
 * dmring_append_relays() does.
 */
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
 * Send a unicast on a direct link or through the log. @m is its sender, or NULL for the kernel.
 * Returns DMRING_TAKEN, DMRING_TAKEN_LATER, -EMSGSIZE, or an error of dmring_append_relays().
 */
int dmring_append_unicast(struct dmring_ring *ring, struct dmring_member *m,
			  struct dmring_outgoing *o, struct dmring_pump_batch *batch);

/* Deliver or send some of the requests in the ring's queue. No record may be partly copied. */
void dmring_append_queued(struct dmring_ring *ring, struct dmring_pump_batch *batch);

/*
 * The kernel's own events and unicasts. No record may be partly copied.
 */

/* Might the kernel have events or unicasts of its own to append? */
static inline bool dmring_append_own_due(const struct dmring_ring *ring)
{
	return ring->events.local_head != ring->events.local_tail ||
	       ring->events.left_head != ring->events.left_tail ||
	       (ring->uses_rpc && ring->mesh) || ring->core.notice.due;
}

/* Append the kernel's pending events and unicasts, as far as there is space. */
void dmring_append_own(struct dmring_ring *ring, struct dmring_pump_batch *batch);

/* Queue the departure event of @m, whose accepted input is all in the log. */
void dmring_append_departure(struct dmring_ring *ring, struct dmring_pump_batch *batch,
			     struct dmring_member *m);

/*
 * deliver.c: records from the predecessor, and view events. Only the ring's thread calls these, or
 * a user of the shortcut, or receives express copies.
 */

/* Count a record that is not delivered, such as a duplicate. Takes ring->lock. */
void dmring_deliver_discard(struct dmring_ring *ring, const struct dmring_rx *rx);

/* Append a validated record with its @payload, unless a copy came first. Takes ring->lock. */
void dmring_deliver_record(struct dmring_ring *ring, const struct dmring_rx *rx, const u8 *payload);

/* Append a new record of less than a batch, under ring->lock. No record may be partly copied. */
void dmring_deliver_short(struct dmring_ring *ring, const struct dmring_rx *rx, const u8 *payload);

/*
 * Append a validated message whose payload is the next input of @conn. Returns false, and appends
 * nothing, if that input is incomplete or a copy came first. Takes ring->lock, and may sleep.
 */
bool dmring_deliver_from(struct dmring_ring *ring, const struct dmring_rx *rx,
			 struct dmring_conn *conn);

/* How many of the delivered records were not messages. Only its changes have a meaning. */
static inline u64 dmring_delivered_others(const struct dmring_ring *ring)
{
	return ring->core.retain.order.delivered - ring->log.next_counts.count -
	       ring->log.next_counts.topics;
}

/*
 * Deliver and free the records that ACK and ORDER frames have released. Unlike the pump, this is
 * safe in softirq. It leaves any further work to the thread. @others is what
 * dmring_delivered_others() returned before the frames.
 */
void dmring_deliver_released(struct dmring_ring *ring, u64 others);

/*
 * Append and deliver the messages of ring->pump.burst, which the core has just parsed from @buf. No
 * record may be partly copied.
 */
void dmring_deliver_messages(struct dmring_ring *ring, const struct dmring_rx *rx, const u8 *buf);

/*
 * Append as many whole messages as form one burst from the @len received bytes at @buf. @rx
 * describes the record that came before them. Returns the number of bytes consumed. Takes
 * ring->lock.
 */
u32 dmring_deliver_burst(struct dmring_ring *ring, struct dmring_rx *rx, const u8 *buf, u32 len);

/*
 * Install the next view and append its event, @len bytes of @payload. The event must fit, and no
 * record may be partly copied.
 */
void dmring_deliver_view(struct dmring_ring *ring, const void *payload, u32 len);

#endif /* _DMRING_MSG_APPEND_H */
