// SPDX-License-Identifier: GPL-2.0-only
/*
 * The path of a unicast: a peer's channel, or the ring.
 *
 * Locking: ring->lock.
 */
#include "direct_link.h"
#include "requests.h"

/*
 * A server may tell its client about a service that it has just offered. So its unicasts follow the
 * announcement. Returns false while that is not in the ring yet.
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

enum dmring_path dmring_path_choose(struct dmring_ring *ring, struct dmring_member *m,
				    const struct dmring_outgoing *o,
				    struct dmring_mesh_peer **peer)
{
	enum dmring_path path;

	lockdep_assert_held(&ring->lock);
	if (m && !follow_offer(ring, m))
		return DMRING_PATH_RING;
	if (m)
		m->rpc.order.message = max(m->rpc.order.message, m->send.last_no);
	path = dmring_mesh_route(ring->mesh, dmring_path_sender(ring, m), &o->p, o->len, peer);
	if (path != DMRING_PATH_WAIT)
		return path;
	/* results for all hosts are in one list, which one host must not block */
	if (!m)
		return DMRING_PATH_RING;
	if (o->p.kind == DMRING_UNICAST_REQUEST)
		dmring_rpc_wait_any(m, o->req.deadline ?: U64_MAX);
	else
		dmring_rpc_reply_waits(m, U64_MAX);
	return path;
}

void dmring_path_direct(struct dmring_ring *ring, struct dmring_member *m,
			struct dmring_mesh_peer *peer, const struct dmring_outgoing *o)
{
	struct dmring_ident ident = dmring_sender_ident(ring, m);
	u64 at = dmring_mesh_append(ring->mesh, dmring_path_sender(ring, m), peer, &o->p,
				    dmring_ring_ident(ring, &ident), o->len);

	lockdep_assert_held(&ring->lock);
	dmring_space_copy(peer->ch.queue, peer->ch.size, at, &o->body, 0, o->len);
}
