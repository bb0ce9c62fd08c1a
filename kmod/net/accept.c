// SPDX-License-Identifier: GPL-2.0-only
/*
 * The handshake of accepted connections. A connection is "pending" until its first bytes show what
 * it is: the link from the predecessor (HELLO), a direct link, a probe, or a link of another ring
 * that shares this listener. The ring that owns a shared listener is called the base ring.
 *
 * Locking: only the ring's thread runs this code. It takes ring->lock around calls into the core.
 */
#include "neighbours.h"

/* The next connection from the base ring or from the listener, or NULL */
static struct dmring_conn *next_conn(struct dmring_neighbours *nb, u64 now)
{
	struct dmring_conn *conn = dmring_shared_listener_take(nb);

	if (conn || !dmring_listener_keep(nb, now))
		return conn;
	conn = dmring_conn_accept(&nb->listener, &nb->device, &nb->waker);
	return IS_ERR(conn) ? NULL : conn;
}

/*
 * Accept waiting connections. Returns true if there may be more. One call fills only half of the
 * pending list, so each connection is read once before later ones can push it out.
 */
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
	/*
	 * Count the rejection here, unless it has a new cause. dmring_neighbours_report() counts
	 * those.
	 */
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
	/* Nothing was sent on this socket yet that could fill it, so a failure is final. */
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
	/*
	 * The peer has already installed the next view. Keep the connection pending, and try its
	 * HELLO again in each pass until its deadline.
	 */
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

/*
 * Does the connection ask to be handed to another ring? It may do so only in its first bytes. So it
 * cannot authenticate with the key of this ring and then move to another ring.
 */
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
		/*
		 * A host that connects before this one has any peers is refused, but is not at
		 * fault.
		 */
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
	/* The loop is bounded, because at most two AUTH frames precede HELLO. */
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
