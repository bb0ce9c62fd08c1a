// SPDX-License-Identifier: GPL-2.0-only
/*
 * The list of pending connections: those that await their HELLO, and those that are being rejected
 *
 * They are few and time out quickly. When there are too many, those that have shown the key or come
 * from the predecessor's address are dropped last.
 *
 * Locking: only the ring's thread runs this code.
 */
#include "neighbours.h"

#define CLOSING_NS	(200 * NSEC_PER_MSEC)	/* time for the peer to read a rejection */

void dmring_pending_take(struct dmring_neighbours *nb, struct dmring_conn *conn)
{
	list_del(&conn->node);
	nb->pending_count--;
}

void dmring_pending_drop(struct dmring_neighbours *nb, struct dmring_conn *conn)
{
	dmring_pending_take(nb, conn);
	dmring_conn_close(conn);
}

void dmring_pending_drop_all(struct dmring_neighbours *nb)
{
	while (!list_empty(&nb->pending))
		dmring_pending_drop(nb, list_first_entry(&nb->pending, struct dmring_conn, node));
}

/* Send the reason, and give the peer a moment to read it. */
static void reject_conn(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	u8 *buf;

	/* If a frame is half sent, the peer could not parse a rejection after it. Just close. */
	if (dmring_conn_sending(conn)) {
		dmring_conn_close(conn);
		return;
	}
	dmring_conn_begin(conn);
	buf = dmring_conn_tail(conn);
	dmring_conn_put(conn, dmring_core_put_refuse(&nb->act, buf));
	conn->closing = true;
	conn->deadline = now + CLOSING_NS;
	list_add_tail(&conn->node, &nb->pending);
	nb->pending_count++;
	dmring_conn_send(conn);
}

void dmring_pending_end(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	if (nb->act.what & DMRING_ACT_REFUSE)
		reject_conn(nb, conn, now);
	else
		dmring_conn_close(conn);
}

/*
 * Score how likely @conn is to come from the predecessor. A passed step of authentication counts
 * more than the right source address.
 */
static int credibility(const struct dmring_neighbours *nb, const struct dmring_conn *conn)
{
	const struct dmring_peer *pred = dmring_peer_of(nb, dmring_core_pred(&nb->ring->core));

	return 2 * (conn->auth.step && !conn->closing) +
	       (pred && dmring_conn_from(conn, &pred->addr));
}

/* Drop the oldest of the least credible connections. */
static void evict_pending(struct dmring_neighbours *nb)
{
	struct dmring_conn *conn, *worst = list_first_entry(&nb->pending, struct dmring_conn, node);

	list_for_each_entry(conn, &nb->pending, node)
		if (credibility(nb, conn) < credibility(nb, worst))
			worst = conn;
	dmring_pending_drop(nb, worst);
}

void dmring_pending_add(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	/* With TLS, a direct link is pending for a round trip. All peers may open one at once. */
	u32 per_ring = DMRING_PENDING_MAX + (dmring_uses_tls(nb) ? nb->peer_count : 0);
	u32 limit = per_ring * (1 + dmring_shared_listener_count(nb));

	if ((nb->ring->cfg.flags & DMRING_RING_RESVPORT && !dmring_conn_is_reserved(conn)) ||
	    dmring_conn_seed(conn, true, &conn->auth.seed)) {
		dmring_conn_close(conn);
		return;
	}
	while (nb->pending_count >= limit)
		evict_pending(nb);
	conn->deadline = now + dmring_core_hello_timeout(&nb->ring->core);
	list_add_tail(&conn->node, &nb->pending);
	nb->pending_count++;
}
