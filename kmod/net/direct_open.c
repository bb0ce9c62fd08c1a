// SPDX-License-Identifier: GPL-2.0-only
/*
 * The connections of direct links: creating them, their handshake, and freeing them. They use the
 * same listener, device and keys as the ring's links.
 *
 * Locking: only the ring's thread runs this code. It takes ring->lock around calls into the core.
 */
#include <linux/slab.h>

#include "neighbours.h"
#include "ring/direct.h"

/* The size of link->frame, and of link->copies behind it */
static u32 buffer_bytes(bool is_express)
{
	return DMRING_CHANNEL_FRAME_MAX + (is_express ? DMRING_EXPRESS_MAX : 0);
}

static void wake_thread(struct dmring_waker *waker)
{
	dmring_ring_kick(container_of(waker, struct dmring_direct_link, waker)->ring,
			 DMRING_WORK_DIRECT);
}

static struct dmring_direct_link *new_link(struct dmring_neighbours *nb)
{
	struct dmring_direct_link *link = kzalloc(sizeof(*link), GFP_KERNEL_ACCOUNT | __GFP_NOWARN);

	if (!link)
		return NULL;
	link->ring = nb->ring;
	link->waker.wake = wake_thread;
	link->waker.is_duplex = true;
	link->hs.link = link;
	return link;
}

void dmring_direct_close(struct dmring_neighbours *nb, struct dmring_direct_link *link, int err)
{
	list_del(&link->node);
	if (err && !link->hs.peer && link->why[0]) {
		nb->act = (struct dmring_act){ .what = DMRING_ACT_REFUSE, .err = err };
		strscpy(nb->act.why, link->why, sizeof(nb->act.why));
		dmring_conn_set_waker(link->conn, &nb->waker);
		dmring_pending_end(nb, link->conn, nb->now);
	} else {
		dmring_conn_close(link->conn);
	}
	dmring_direct_free(nb->ring, link->frame, buffer_bytes(link->copies));
	kfree(link);
}

void dmring_direct_abort(struct dmring_neighbours *nb)
{
	struct dmring_direct_link *link;

	list_for_each_entry(link, &nb->links, node)
		link->conn->deadline = 0;
	dmring_ring_lock(nb->ring);
	if (nb->ring->mesh)
		dmring_mesh_stop(nb->ring->mesh);
	dmring_ring_unlock(nb->ring);
}

int dmring_direct_connect(struct dmring_neighbours *nb, struct dmring_mesh_peer *peer)
{
	const struct dmring_peer *to = dmring_peer_of(nb, peer->node);
	struct dmring_direct_link *link = to ? new_link(nb) : NULL;
	bool resvport = nb->ring->cfg.flags & DMRING_RING_RESVPORT;
	struct dmring_conn *conn;

	if (!link)
		return to ? -ENOMEM : -EHOSTUNREACH;
	conn = dmring_conn_open(to->shared ? &nb->share.device : &nb->device, &to->addr,
				resvport ? DMRING_PORT_DIRECT : DMRING_PORT_ANY, DMRING_CONN_SMALL,
				&link->waker);
	if (IS_ERR(conn)) {
		kfree(link);
		return PTR_ERR(conn);
	}
	conn->needs_name = to->shared;
	link->conn = conn;
	link->hs.peer = peer;
	list_add_tail(&link->node, &nb->links);
	dmring_ring_lock(nb->ring);
	peer->link = link;
	dmring_ring_unlock(nb->ring);
	return 0;
}

/*
 * Make room for another accepted connection. The limit lets all peers connect at once. Beyond it,
 * close the oldest connection that has not passed a step of authentication, or else the oldest.
 */
static void limit_handshakes(struct dmring_neighbours *nb)
{
	struct dmring_direct_link *link, *worst = NULL;
	u32 count = 0;

	list_for_each_entry(link, &nb->links, node) {
		if (link->hs.peer)
			continue;
		count++;
		if (!worst || (worst->hs.auth.step && !link->hs.auth.step))
			worst = link;
	}
	if (count >= DMRING_PENDING_MAX + nb->peer_count)
		dmring_direct_close(nb, worst, 0);
}

void dmring_direct_accept(struct dmring_neighbours *nb, struct dmring_conn *conn)
{
	/*
	 * Without ring->rpc, this host has no client, server or express copies, and needs no direct
	 * link. The load pairs with dmring_rpc_prepare_state().
	 */
	struct dmring_direct_link *link = smp_load_acquire(&nb->ring->rpc) ? new_link(nb) : NULL;

	if (!link) {
		dmring_conn_close(conn);
		return;
	}
	limit_handshakes(nb);
	link->conn = conn;
	link->hs.auth.seed = conn->auth.seed;
	dmring_conn_set_waker(conn, &link->waker);
	list_add_tail(&link->node, &nb->links);
	dmring_ring_kick(nb->ring, DMRING_WORK_DIRECT);
}

/*
 * The handshake
 */

/* Send the next frame of the handshake. It always fits in the new socket, so a failure is final. */
static int send_step(struct dmring_direct_link *link)
{
	memcpy(dmring_conn_tail(link->conn), link->hs.out, link->hs.out_len);
	dmring_conn_put(link->conn, link->hs.out_len);
	return dmring_conn_send(link->conn) ? -ECONNRESET : 0;
}

static int start_handshake(struct dmring_direct_link *link)
{
	struct dmring_ring *ring = link->ring;
	int err = dmring_conn_state(link->conn);

	link->hs.auth.seed.bound = dmring_auth_covers_addresses(ring);
	if (!err)
		err = dmring_conn_seed(link->conn, false, &link->hs.auth.seed);
	if (err)
		return err == -EINPROGRESS ? 0 : err;
	if (link->conn->needs_name)
		dmring_put_name(link->conn, ring->cfg.name);
	dmring_ring_lock(ring);
	dmring_mesh_connected(ring->mesh, &link->hs);
	dmring_ring_unlock(ring);
	return send_step(link);
}

/* Returns 0 once @want bytes are buffered, -EAGAIN, or an error. */
static int fill(struct dmring_conn *conn, u32 want)
{
	int n = dmring_conn_fill(conn, want);

	if (dmring_conn_have(conn) >= want)
		return 0;
	return n < 0 ? n : -EAGAIN;
}

/* Read one frame and nothing beyond it. Returns its length, or as fill() does. */
static int read_frame(struct dmring_direct_link *link)
{
	int len = fill(link->conn, DMRING_WIRE_HDR) ?:
		  dmring_handshake_frame_len(dmring_conn_peek(link->conn), link->why);

	if (len < 0)
		return len;
	return fill(link->conn, len) ?: len;
}

/* The handshake is complete. From now on, the socket's callback reads and delivers the input. */
static int start_receiving(struct dmring_direct_link *link)
{
	bool is_express = link->hs.peer->is_express;
	u32 size = buffer_bytes(is_express);

	if (dmring_conn_have(link->conn))
		return dmring_why(link->why, -EPROTO, "protocol error: data right after OPEN");

	link->frame = dmring_direct_alloc(link->ring, size);
	if (!link->frame)
		return -ENOMEM;
	if (is_express)
		link->copies = link->frame + DMRING_CHANNEL_FRAME_MAX;

	dmring_conn_set_reader(link->conn, dmring_direct_data_ready);
	return 0;
}

/* Returns 1 if a frame was handled and another must follow, 0 if not, or an error. */
static int step(struct dmring_neighbours *nb, struct dmring_direct_link *link)
{
	struct dmring_ring *ring = link->ring;
	int ret, len = read_frame(link);

	if (len < 0)
		return len == -EAGAIN ? 0 : len;
	dmring_ring_lock(ring);
	ret = dmring_mesh_handshake(ring->mesh, &link->hs, nb->now, dmring_conn_peek(link->conn),
				    len, link->why);
	/*
	 * Once the link is up, members may send on it as soon as the lock is released. Mark it
	 * busy, because our OPEN frame must be sent first.
	 */
	link->busy = ret > 0;
	dmring_ring_unlock(ring);
	if (ret < 0)
		return ret;
	dmring_conn_consume(link->conn, len);
	link->up = ret;
	ret = send_step(link);
	if (ret)
		return ret;
	return link->up ? start_receiving(link) : 1;
}

int dmring_direct_greet(struct dmring_neighbours *nb, struct dmring_direct_link *link)
{
	int ret;

	/* Only this thread changes a peer's state, so reading it needs no lock. */
	if (link->hs.peer && link->hs.peer->state == DMRING_MESH_CONNECTING)
		return start_handshake(link);
	if (!link->hs.peer && nb->now >= link->conn->deadline)
		return -ETIMEDOUT;
	/* The loop is bounded, because at most two AUTH frames precede OPEN. */
	do {
		ret = step(nb, link);
	} while (ret > 0);
	return ret;
}
