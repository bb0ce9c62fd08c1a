// SPDX-License-Identifier: GPL-2.0-only
/*
 * Choosing the path of a unicast, which is a request, reply or announcement for another host. It
 * either enters the queue (channel) of the direct link to that host, or travels around the ring.
 *
 * Locking: ring->lock.
 */
#include <linux/ktime.h>

#include "direct_link.h"
#include "queue.h"

/*
 * A server may tell its client about a service that it has just offered. The client's host must
 * know the service by then, so the server's unicasts are ordered after the announcement. Returns
 * false if the announcement has not entered the log yet.
 */
static bool follow_offer(struct dmring_ring *ring, struct dmring_member *m)
{
	if (!READ_ONCE(m->rpc.has_offered))
		return true;
	if (dmring_services_due(ring))
		return false;
	WRITE_ONCE(m->rpc.has_offered, false);
	m->rpc.order.message = max(m->rpc.order.message, ring->mesh->last_no);
	return true;
}

/* The queue could keep a link full for ever, so it leaves room for the records of members. */
static bool leaves_room(const struct dmring_mesh_peer *peer, u32 len)
{
	return peer->state != DMRING_MESH_UP ||
	       dmring_channel_has_space(&peer->ch, len + DMRING_CHANNEL_FRAME_MAX);
}

/* If @m is NULL, the sender is the kernel. The jobs of all queue groups count as one sender's. */
static struct dmring_sender *order_of(struct dmring_ring *ring, struct dmring_member *m,
				      const struct dmring_outgoing *o)
{
	if (m)
		return &m->rpc.order;
	return o->stored && o->stored->follows ? &ring->rpc->queue.groups_order : &ring->mesh->own;
}

/*
 * Must @s, which has no sender, take the ring? The job of a queue group must follow its message. A
 * sender that has left has moved its earlier records to the ring.
 */
static bool needs_ring(const struct dmring_ring *ring, const struct dmring_stored *s)
{
	return !s->follows || !dmring_mesh_is_settled(ring->mesh, s->follows);
}

enum dmring_path dmring_path_choose(struct dmring_ring *ring, struct dmring_member *m,
				    struct dmring_outgoing *o, struct dmring_mesh_peer **peer)
{
	enum dmring_path path;

	lockdep_assert_held(&ring->lock);
	o->order = order_of(ring, m, o);
	if (!m && o->stored && needs_ring(ring, o->stored))
		return DMRING_PATH_RING;
	if (m && !follow_offer(ring, m))
		return DMRING_PATH_RING;
	if (m)
		m->rpc.order.message = max(m->rpc.order.message, m->send.last_no);
	path = dmring_mesh_route(ring->mesh, o->order, &o->p, o->len, peer);
	if (path == DMRING_PATH_DIRECT && o->stored && !leaves_room(*peer, o->len))
		path = DMRING_PATH_WAIT;
	if (path == DMRING_PATH_WAIT)
		dmring_mesh_held_back(*peer, ktime_get_ns());
	if (path != DMRING_PATH_WAIT || o->stored)
		return path;
	/*
	 * The kernel's own replies to all hosts share one queue. Send this one around the ring, so
	 * that a full link to one host does not block the replies to the others.
	 */
	if (!m)
		return DMRING_PATH_RING;
	if (o->p.kind == DMRING_UNICAST_REQUEST)
		dmring_rpc_wait_any(m, o->req.deadline ?: U64_MAX);
	else if (dmring_unicast_is_control(&o->p))
		dmring_rpc_wait_any(m, U64_MAX);
	else
		dmring_rpc_reply_waits(m, U64_MAX);
	return path;
}

void dmring_path_direct(struct dmring_ring *ring, const struct dmring_outgoing *o,
			const struct dmring_ident *ident)
{
	struct dmring_mesh_peer *peer = o->peer;
	u64 at, end = peer->ch.tail.at + DMRING_CHANNEL_HEAD_MAX + o->len;

	lockdep_assert_held(&ring->lock);
	if (unlikely(end - peer->needed_from > peer->ch.size))
		dmring_sent_save_before(ring, peer, end - peer->ch.size);

	at = dmring_mesh_append(ring->mesh, o->order, peer, &o->p, dmring_ring_ident(ring, ident),
				o->len);
	dmring_space_copy(peer->ch.queue, peer->ch.size, at, &o->body, 0, o->len);
}
