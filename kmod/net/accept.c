// SPDX-License-Identifier: GPL-2.0-only
/*
 * The handshake of accepted connections, until one becomes the link from the predecessor
 *
 * Locking: the thread only. The core is called with ring->lock held, as core.h documents.
 */
#include "direct_links.h"

/* The next connection from the base ring or from the listener, or NULL */
static struct dmring_conn *next_conn(struct dmring_neighbours *nb, u64 now)
{
	struct dmring_conn *conn = dmring_shared_listener_take(nb);

	if (conn || !dmring_listener_keep(nb, now))
		return conn;
	conn = dmring_conn_accept(&nb->listener, &nb->device, &nb->waker);
	return IS_ERR(conn) ? NULL : conn;
}

/* Returns true if there may be more. Each connection is read before later ones can evict it. */
static bool accept_pending(struct dmring_neighbours *nb, u64 now)
{
	int i;

	for (i = 0; i < DMRING_PENDING_MAX / 2; i++) {
		struct dmring_conn *conn = next_conn(nb, now);

		if (!conn)
			return false;
		dmring_pending_add(nb, conn, now);
	}
	return true;
}

static void reject_pending(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	dmring_pending_take(nb, conn);
	/* dmring_neighbours_report() counts only rejections with a new cause */
	if (!(nb->act.what & DMRING_ACT_REFUSED))
		dmring_stat_add(&nb->ring->stats.refused, 1);
	dmring_pending_end(nb, conn, now);
	dmring_neighbours_report(nb);
}

/* A whole AUTH frame has arrived. Returns true if the connection may send its next frame. */
static bool authenticate(struct dmring_neighbours *nb, struct dmring_conn *conn, u32 len, u64 now)
{
	int err;

	dmring_ring_lock(nb->ring);
	err = dmring_core_auth(&nb->ring->core, now, &conn->auth, dmring_conn_peek(conn), len,
			       &nb->act);
	dmring_ring_unlock(nb->ring);
	if (err) {
		reject_pending(nb, conn, now);
		return false;
	}
	dmring_conn_consume(conn, len);
	if (nb->act.what & DMRING_ACT_AUTH)
		dmring_put_auth(conn, &conn->auth);
	/* the socket's buffer is empty, so this need not be retried */
	err = dmring_conn_send(conn);
	if (err)
		dmring_pending_drop(nb, conn);
	return !err;
}

/* A whole HELLO has arrived: the connection becomes the link or is rejected. */
static void admit(struct dmring_neighbours *nb, struct dmring_conn *conn, u32 len, u64 now)
{
	struct dmring_ring *ring = nb->ring;
	int err;

	dmring_ring_lock(ring);
	err = dmring_core_hello(&ring->core, now, &conn->auth, dmring_conn_peek(conn), len,
				&nb->act);
	dmring_ring_unlock(ring);
	/* the peer is early in a view change: retry in each pass until the deadline */
	if (err == -EAGAIN)
		return;
	if (err) {
		reject_pending(nb, conn, now);
		return;
	}
	dmring_pending_take(nb, conn);
	dmring_conn_consume(conn, len);
	dmring_neighbours_set_in(nb, conn, now);
}

/* Only a connection's first bytes can name a ring, so no proof carries over to another ring. */
static bool names_ring(const struct dmring_conn *conn)
{
	return !conn->auth.step && !conn->handed_over &&
	       !memcmp(dmring_conn_peek(conn), DMRING_WIRE_SHARED, DMRING_WIRE_HDR);
}

static bool is_direct(const struct dmring_conn *conn)
{
	return !conn->auth.step &&
	       !memcmp(dmring_conn_peek(conn), DMRING_WIRE_DIRECT, DMRING_WIRE_HDR);
}

static void hand_over(struct dmring_neighbours *nb, struct dmring_conn *conn)
{
	char name[DMRING_NAME_SIZE];

	if (dmring_conn_have(conn) < DMRING_WIRE_HDR + sizeof(name))
		return;
	memcpy(name, dmring_conn_peek(conn) + DMRING_WIRE_HDR, sizeof(name));
	dmring_conn_consume(conn, DMRING_WIRE_HDR + sizeof(name));
	dmring_pending_take(nb, conn);
	if (!dmring_shared_listener_give(nb, conn, name))
		dmring_conn_close(conn);
}

/* Handle the next frame, if it is complete. Returns true if another may follow. */
static bool step_pending(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	struct dmring_frame f;

	if (dmring_conn_have(conn) < DMRING_WIRE_HDR)
		return false;
	if (!memcmp(dmring_conn_peek(conn), DMRING_WIRE_PROBE, DMRING_WIRE_HDR)) {
		dmring_pending_drop(nb, conn);
		return false;
	}
	if (names_ring(conn)) {
		hand_over(nb, conn);
		return false;
	}
	if (is_direct(conn)) {
		dmring_conn_consume(conn, DMRING_WIRE_HDR);
		dmring_pending_take(nb, conn);
		dmring_direct_accept(nb, conn);
		return false;
	}
	if (dmring_core_hello_hdr(&nb->ring->core, dmring_conn_peek(conn), &f, &nb->act)) {
		/* an early host is not a protocol error: we may have no peers yet */
		if (nb->act.err == -EPROTO)
			dmring_stat_add(&nb->ring->stats.link_errors, 1);
		else
			dmring_stat_add(&nb->ring->stats.refused, 1);
		dmring_pending_take(nb, conn);
		dmring_pending_end(nb, conn, now);
		return false;
	}
	if (dmring_conn_have(conn) < f.head)
		return false;
	if (f.type == DMRING_FRAME_AUTH)
		return authenticate(nb, conn, f.head, now);
	admit(nb, conn, f.head, now);
	return false;
}

static void receive_pending(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	int n = dmring_conn_fill(conn, DMRING_CONN_SMALL);

	if (n < 0 && n != -EAGAIN && n != -ENOBUFS) {
		dmring_pending_drop(nb, conn);
		return;
	}
	/* bounded: at most two AUTH frames precede HELLO */
	while (step_pending(nb, conn, now))
		;
}

static void serve_pending(struct dmring_neighbours *nb, u64 now)
{
	struct dmring_conn *conn, *next;

	list_for_each_entry_safe(conn, next, &nb->pending, node) {
		if (now >= conn->deadline)
			dmring_pending_drop(nb, conn);
		else if (!conn->closing)
			receive_pending(nb, conn, now);
		else if (dmring_conn_send(conn) != -EAGAIN && dmring_conn_state(conn))
			dmring_pending_drop(nb, conn);
	}
}

bool dmring_neighbours_accept(struct dmring_neighbours *nb, u64 now)
{
	bool more = accept_pending(nb, now);

	serve_pending(nb, now);
	return more;
}
