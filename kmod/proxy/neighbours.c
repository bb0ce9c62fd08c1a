// SPDX-License-Identifier: GPL-2.0-only
/*
 * Management of a host's two links. kmod/core makes the decisions; this file performs its actions.
 *
 * This host connects to its successor and sends data there. It accepts the connection of its
 * predecessor and receives data there. An accepted connection is pending until its HELLO is
 * accepted. Pending connections are few and time out quickly. When there are too many, those that
 * have shown the key or come from the predecessor's address are dropped last.
 *
 * Locking: the thread only. What the core shares with the pump is called with
 * ring->lock held, as core.h documents for each function.
 */
#include <linux/ktime.h>
#include <linux/mm.h>
#include <linux/net.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <net/net_namespace.h>

#include "core/text.h"
#include "member.h"
#include "msg/pump.h"
#include "neighbours.h"
#include "report.h"
#include "thread.h"

#define PENDING_MAX	8	/* for each ring that uses the listener */
#define CLOSING_NS	(200 * NSEC_PER_MSEC)	/* time for the peer to read a rejection */

static void wake_thread(struct dmring_waker *waker)
{
	struct dmring_neighbours *nb = container_of(waker, struct dmring_neighbours, waker);

	dmring_thread_kick(nb->ring, DMRING_WORK_LINK);
}

int dmring_neighbours_init(struct dmring_neighbours *nb, struct dmring_ring *ring)
{
	nb->ring = ring;
	nb->waker.wake = wake_thread;
	INIT_LIST_HEAD(&nb->pending);
	dmring_share_begin(nb);
	return dmring_listener_begin(nb);
}

/* Remove @conn from the pending list. The caller closes it or makes it the link. */
static void take_pending(struct dmring_neighbours *nb, struct dmring_conn *conn)
{
	list_del(&conn->node);
	nb->pending_count--;
}

static void drop_pending(struct dmring_neighbours *nb, struct dmring_conn *conn)
{
	take_pending(nb, conn);
	dmring_conn_close(conn);
}

static void close_pending(struct dmring_neighbours *nb)
{
	while (!list_empty(&nb->pending))
		drop_pending(nb, list_first_entry(&nb->pending, struct dmring_conn, node));
}

static void close_links(struct dmring_neighbours *nb)
{
	if (nb->out)
		dmring_conn_close(nb->out);
	if (nb->in)
		dmring_conn_close(nb->in);
	nb->out = NULL;
	nb->in = NULL;
	nb->in_known = false;
	nb->out_known = false;
	nb->in_body = false;
	close_pending(nb);
}

void dmring_neighbours_exit(struct dmring_neighbours *nb)
{
	close_links(nb);
	dmring_listener_end(nb);
	dmring_share_end(nb);
	memzero_explicit(nb->ring->core.auth.key, sizeof(nb->ring->core.auth.key));
}

static const struct dmring_peer *peer_of(const struct dmring_neighbours *nb, u32 node)
{
	u32 i;

	for (i = 0; i < nb->peer_count; i++)
		if (nb->peers[i].node == node)
			return &nb->peers[i];
	return NULL;
}

/*
 * Performing the core's actions
 */

/* @why: a message, or NULL */
static void notify(struct dmring_neighbours *nb, u8 what, u64 arg, u8 ntf, const char *why)
{
	struct dmring_ev ev = { .what = what, .node = nb->act.node, .arg = arg };
	struct dmring_ring *ring = nb->ring;

	dmring_ring_lock(ring);
	dmring_ring_event(ring, &ev);
	dmring_ring_unlock(ring);
	dmring_ring_notify(ring, &(struct dmring_ntf_info){
		.what = ntf, .node = nb->act.node, .why = why });
}

/* A healthy ring needs no status message. */
static bool is_healthy(const struct dmring_core *c)
{
	return c->closed && c->view.quorum && c->change.phase == DMRING_PHASE_RUN;
}

static void update_why_locked(struct dmring_neighbours *nb)
{
	struct dmring_ring *ring = nb->ring;

	if (nb->unreachable[0] && !ring->core.closed)
		strscpy(ring->why, nb->unreachable, sizeof(ring->why));
	else
		dmring_core_why(&ring->core, ring->why);
}

void dmring_neighbours_publish_sizes(struct dmring_ring *ring)
{
	struct dmring_member *m;

	dmring_ring_lock(ring);
	list_for_each_entry(m, &ring->members, node)
		WRITE_ONCE(m->slot.kern->max_msg, dmring_core_max_msg(&ring->core));
	dmring_ring_unlock(ring);
}

static void open_link(struct dmring_neighbours *nb)
{
	const struct dmring_peer *peer = peer_of(nb, dmring_core_succ(&nb->ring->core));

	if (WARN_ON_ONCE(!peer || nb->out))
		return;
	nb->out = dmring_conn_open(peer->shared ? &nb->share.device : &nb->device, &peer->addr,
				   nb->ring->cfg.flags & DMRING_RING_RESVPORT, DMRING_SEND_BUF,
				   &nb->waker);
	nb->out_known = false;
	if (IS_ERR(nb->out)) {
		int err = PTR_ERR(nb->out);

		nb->out = NULL;
		dmring_neighbours_down(nb, DMRING_OUT, err);
		return;
	}
	nb->out->needs_name = peer->shared;
}

static void act_state(struct dmring_neighbours *nb, bool closed)
{
	struct dmring_ring *ring = nb->ring;

	dmring_ring_lock(ring);
	dmring_ring_show_view(ring);
	update_why_locked(nb);
	dmring_ring_unlock(ring);
	if (closed) {
		dmring_ring_log(ring, "closed, %u hosts (all links are up)", ring->core.view.count);
		notify(nb, DMRING_EV_CLOSED, 0, DMRING_NTF_CLOSED, NULL);
	} else {
		dmring_ring_log(ring, "broken: %s", ring->why);
		notify(nb, DMRING_EV_BROKEN, 0, DMRING_NTF_BROKEN, ring->why);
	}
}

/* Actions that concern the whole ring, not one connection */
static void act_ring(struct dmring_neighbours *nb, u32 what)
{
	struct dmring_ring *ring = nb->ring;
	struct dmring_act *act = &nb->act;

	if (what & DMRING_ACT_UP) {
		dmring_stat_add(&ring->stats.link_ups, 1);
		notify(nb, DMRING_EV_HOST_BACK, 0, DMRING_NTF_HOST_BACK, NULL);
	}
	if (what & DMRING_ACT_DOWN) {
		if (act->reason == DMRING_AWAY_PROTOCOL)
			dmring_stat_add(&ring->stats.link_errors, 1);
		notify(nb, DMRING_EV_HOST_AWAY, act->reason, DMRING_NTF_HOST_AWAY, act->why);
	}
	if (what & DMRING_ACT_REFUSED) {
		dmring_stat_add(&ring->stats.refused, 1);
		dmring_ring_log(ring, "link with host %u rejected: %s", act->node, act->why);
		notify(nb, DMRING_EV_HOST_REFUSED, -act->err, DMRING_NTF_HOST_REFUSED, act->why);
	}
	if (what & DMRING_ACT_SIZES)
		dmring_neighbours_publish_sizes(ring);
	act->node = 0;
	if (what & (DMRING_ACT_CLOSED | DMRING_ACT_BROKEN))
		act_state(nb, what & DMRING_ACT_CLOSED);
	if (what & (DMRING_ACT_GATE | DMRING_ACT_PUMP))
		set_bit(DMRING_WORK_PUMP, &ring->work);
}

/* Publish the link states for netlink. */
static void show_links(struct dmring_neighbours *nb)
{
	struct dmring_ring *ring = nb->ring;

	dmring_ring_lock(ring);
	ring->show_out.state = ring->core.out.state;
	ring->show_out.refused = ring->core.out.refused;
	memcpy(ring->show_out.why, ring->core.out.why, sizeof(ring->show_out.why));
	ring->show_in.state = ring->core.in.state;
	ring->show_in.refused = ring->core.in.refused;
	memcpy(ring->show_in.why, ring->core.in.why, sizeof(ring->show_in.why));
	update_why_locked(nb);
	dmring_ring_unlock(ring);
}

/* The cause may be elsewhere on the ring, so the message can change while our links do not. */
void dmring_neighbours_update_why(struct dmring_neighbours *nb, u64 now)
{
	struct dmring_ring *ring = nb->ring;

	if (is_healthy(&ring->core) && !ring->why[0])
		return;
	if (!ring->core.closed)
		dmring_listener_check(nb, now);
	dmring_ring_lock(ring);
	update_why_locked(nb);
	dmring_ring_unlock(ring);
}

static void take_peers(struct dmring_neighbours *nb)
{
	memcpy(nb->peers, nb->ring->peers, nb->ring->peer_count * sizeof(*nb->peers));
	nb->peer_count = nb->ring->peer_count;
}

/*
 * The hosts are fixed, because the ring has carried messages or has a view. Peers then only provide
 * addresses for future views, and those of current hosts must stay. On entry @why has the core's
 * message that the hosts are fixed.
 */
static int take_addresses(struct dmring_neighbours *nb, char *why)
{
	const struct dmring_core *c = &nb->ring->core;
	u16 i;

	for (i = 0; i < c->view.count; i++)
		if (!dmring_ring_has_address(nb->ring, c->view.node[i]))
			return -EBUSY;
	for (i = 0; c->change.phase == DMRING_PHASE_FILL && i < c->change.record.count; i++)
		if (!dmring_ring_has_address(nb->ring, c->change.record.host[i].node))
			return -EBUSY;
	take_peers(nb);
	/* the creator of a coordinated ring needs no warning */
	why[0] = '\0';
	if (!c->cfg.coordinated)
		strscpy(why,
			"only the address was stored: adding or removing hosts now requires a view change",
			DMRING_WHY_SIZE);
	return 0;
}

/* Are the peers the same hosts as before, ignoring addresses? */
static bool are_known(const struct dmring_neighbours *nb)
{
	u32 i;

	for (i = 0; i < nb->ring->peer_count; i++)
		if (!peer_of(nb, nb->ring->peers[i].node))
			return false;
	return nb->ring->peer_count == nb->peer_count;
}

/* Reconnect if the successor's address has changed. */
static void follow_move(struct dmring_neighbours *nb)
{
	u32 next = dmring_core_succ(&nb->ring->core);
	const struct dmring_peer *peer = peer_of(nb, next);
	struct dmring_peer was = { };

	if (peer)
		was = *peer;
	take_peers(nb);
	peer = peer_of(nb, next);
	if (peer &&
	    (memcmp(&was.addr, &peer->addr, sizeof(was.addr)) || was.shared != peer->shared))
		dmring_neighbours_down(nb, DMRING_OUT, -ECONNABORTED);
}

/* Data in flight is retransmitted on the next connections. */
static void abort_links(struct dmring_neighbours *nb)
{
	dmring_neighbours_down(nb, DMRING_OUT, -ECONNABORTED);
	dmring_neighbours_down(nb, DMRING_IN, -ECONNABORTED);
	close_links(nb);
}

static void follow_device(struct dmring_neighbours *nb, char *why)
{
	abort_links(nb);
	/* a failure is only a warning, because it is retried */
	dmring_listener_move(nb, nb->ring->cfg.dev, ktime_get_ns(), why);
}

static void follow_keys(struct dmring_neighbours *nb, const struct dmring_auth_cfg *auth)
{
	u32 stale;

	dmring_ring_lock(nb->ring);
	stale = dmring_core_set_auth(&nb->ring->core, auth);
	dmring_ring_unlock(nb->ring);
	if (stale & BIT(DMRING_OUT))
		dmring_neighbours_down(nb, DMRING_OUT, -EKEYEXPIRED);
	if (stale & BIT(DMRING_IN))
		dmring_neighbours_down(nb, DMRING_IN, -EKEYEXPIRED);
	close_pending(nb);
}

static void follow_dead(struct dmring_neighbours *nb)
{
	const struct dmring_ring_config *cfg = &nb->ring->cfg;
	/* A rollback to the default also restores the adaptive timeout. */
	bool adaptive = !dmring_given(cfg, DMRING_A_RING_DEAD_MS) &&
			cfg->dead_ms == DMRING_DEFAULT_DEAD_MS;
	bool reconnect;

	dmring_ring_lock(nb->ring);
	reconnect = dmring_core_set_dead(&nb->ring->core, cfg->dead_ms, adaptive);
	dmring_ring_unlock(nb->ring);
	if (reconnect)
		abort_links(nb);
}

int dmring_neighbours_config(struct dmring_neighbours *nb, char *why)
{
	struct dmring_ring *ring = nb->ring;
	u32 nodes[DMRING_HOSTS_MAX - 1];
	u32 i;
	int err;

	if (ring->new_auth)
		follow_keys(nb, ring->new_auth);
	if (strcmp(nb->device.name, ring->cfg.dev))
		follow_device(nb, why);
	if (dmring_share_is_stale(nb)) {
		abort_links(nb);
		dmring_share_follow(nb);
	}
	if (ring->core.cfg.dead_ms != ring->cfg.dead_ms)
		follow_dead(nb);
	if (are_known(nb)) {
		follow_move(nb);
		return 0;
	}
	for (i = 0; i < ring->peer_count; i++)
		nodes[i] = ring->peers[i].node;
	/* a partly copied message belongs to the old set of hosts */
	dmring_pump_lock_flushed(ring);
	err = dmring_core_set_hosts(&ring->core, nodes, ring->peer_count, ktime_get_ns(), why);
	dmring_ring_unlock(ring);
	if (err == -EBUSY)
		return take_addresses(nb, why);
	if (err)
		return err;
	/* the core has restarted, so the open connections are stale */
	close_links(nb);
	take_peers(nb);
	dmring_neighbours_publish_sizes(ring);
	show_links(nb);
	return 0;
}

/* Detach the connection of one direction and return it. */
static struct dmring_conn *take_conn(struct dmring_neighbours *nb, enum dmring_dir dir)
{
	struct dmring_conn **slot = dir == DMRING_OUT ? &nb->out : &nb->in;
	struct dmring_conn *conn = *slot;

	*slot = NULL;
	if (dir == DMRING_OUT) {
		nb->out_known = false;
	} else {
		nb->in_known = false;
		nb->in_body = false;
	}
	return conn;
}

void dmring_neighbours_follow(struct dmring_neighbours *nb)
{
	const struct dmring_core *c = &nb->ring->core;
	struct dmring_conn *conn;

	take_peers(nb);
	if (c->in.state == DMRING_SESSION_IDLE) {
		conn = take_conn(nb, DMRING_IN);
		if (conn)
			dmring_conn_close(conn);
	}
	if (c->out.state == DMRING_SESSION_IDLE || c->out.state == DMRING_SESSION_WAIT) {
		conn = take_conn(nb, DMRING_OUT);
		if (conn)
			dmring_conn_close(conn);
	}
	show_links(nb);
}

/* Send the reason, and give the peer a moment to read it. */
static void reject_conn(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	u8 *buf;

	/* the peer could not parse a rejection in the middle of a frame */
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

/* Close the connection, with a rejection if nb->act asks for one. */
static void end_conn(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	if (nb->act.what & DMRING_ACT_REFUSE)
		reject_conn(nb, conn, now);
	else
		dmring_conn_close(conn);
}

static void put_auth(struct dmring_conn *conn, const struct dmring_auth *auth)
{
	memcpy(dmring_conn_tail(conn), auth->frame, sizeof(auth->frame));
	dmring_conn_put(conn, sizeof(auth->frame));
}

static void put_name(struct dmring_conn *conn, const char *name)
{
	u8 *buf = dmring_conn_tail(conn);

	memcpy(buf, DMRING_WIRE_SHARED, DMRING_WIRE_HDR);
	strscpy_pad(buf + DMRING_WIRE_HDR, name, DMRING_NAME_SIZE);
	dmring_conn_put(conn, DMRING_WIRE_HDR + DMRING_NAME_SIZE);
	conn->needs_name = false;
}

/* Queue the AUTH frame, the HELLO, or both, on a link. */
static void put_handshake(struct dmring_neighbours *nb, struct dmring_conn *conn, u32 what)
{
	struct dmring_core *core = &nb->ring->core;

	dmring_conn_begin(conn);
	if (conn->needs_name)
		put_name(conn, nb->ring->cfg.name);
	if (what & DMRING_ACT_AUTH)
		put_auth(conn, &core->out_auth);
	if (!(what & DMRING_ACT_HELLO))
		return;
	dmring_ring_lock(nb->ring);
	dmring_conn_put(conn, dmring_core_put_hello(core, dmring_conn_tail(conn)));
	dmring_ring_unlock(nb->ring);
}

void dmring_neighbours_act(struct dmring_neighbours *nb, enum dmring_dir dir, u64 now)
{
	struct dmring_conn *conn = dir == DMRING_OUT ? nb->out : nb->in;
	u32 what = nb->act.what;

	if (!what)
		return;
	if (what & (DMRING_ACT_AUTH | DMRING_ACT_HELLO) && conn)
		put_handshake(nb, conn, what);
	if (what & (DMRING_ACT_REFUSE | DMRING_ACT_CLOSE) && conn) {
		take_conn(nb, dir);
		end_conn(nb, conn, now);
	}
	act_ring(nb, what);
	show_links(nb);
	if (what & DMRING_ACT_CONNECT)
		open_link(nb);
}

void dmring_neighbours_down(struct dmring_neighbours *nb, enum dmring_dir dir, int err)
{
	struct dmring_conn *conn = take_conn(nb, dir);
	u64 now = ktime_get_ns();

	if (conn)
		dmring_conn_close(conn);
	dmring_ring_lock(nb->ring);
	dmring_core_down(&nb->ring->core, dir, now, get_random_u32(), err, &nb->act);
	dmring_ring_unlock(nb->ring);
	dmring_neighbours_act(nb, dir, now);
}

/*
 * Pending connections
 */

/* How likely it is that @conn comes from the predecessor */
static int credibility(const struct dmring_neighbours *nb, const struct dmring_conn *conn)
{
	const struct dmring_peer *pred = peer_of(nb, dmring_core_pred(&nb->ring->core));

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
	drop_pending(nb, worst);
}

static void add_pending(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	if ((nb->ring->cfg.flags & DMRING_RING_RESVPORT && !dmring_conn_is_reserved(conn)) ||
	    dmring_conn_seed(conn, true, &conn->auth.seed)) {
		dmring_conn_close(conn);
		return;
	}
	while (nb->pending_count >= PENDING_MAX * (1 + dmring_share_count(nb)))
		evict_pending(nb);
	conn->deadline = now + dmring_core_hello_timeout(&nb->ring->core);
	list_add_tail(&conn->node, &nb->pending);
	nb->pending_count++;
}

/* The next connection from the base ring or from the listener, or NULL */
static struct dmring_conn *next_conn(struct dmring_neighbours *nb, u64 now)
{
	struct dmring_conn *conn = dmring_share_take(nb);

	if (conn || !dmring_listener_keep(nb, now))
		return conn;
	conn = dmring_conn_accept(&nb->listener, &nb->device, &nb->waker);
	return IS_ERR(conn) ? NULL : conn;
}

/* Returns true if there may be more. Each connection is read before later ones can evict it. */
static bool accept_pending(struct dmring_neighbours *nb, u64 now)
{
	int i;

	for (i = 0; i < PENDING_MAX / 2; i++) {
		struct dmring_conn *conn = next_conn(nb, now);

		if (!conn)
			return false;
		add_pending(nb, conn, now);
	}
	return true;
}

static void reject_pending(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	take_pending(nb, conn);
	/* act_ring() counts only rejections with a new cause */
	if (!(nb->act.what & DMRING_ACT_REFUSED))
		dmring_stat_add(&nb->ring->stats.refused, 1);
	end_conn(nb, conn, now);
	act_ring(nb, nb->act.what);
	show_links(nb);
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
		put_auth(conn, &conn->auth);
	/* the socket's buffer is empty, so this need not be retried */
	err = dmring_conn_send(conn);
	if (err)
		drop_pending(nb, conn);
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
	take_pending(nb, conn);
	if (nb->in)
		dmring_conn_close(take_conn(nb, DMRING_IN));
	dmring_conn_consume(conn, len);
	nb->in = conn;
	dmring_neighbours_act(nb, DMRING_IN, now);
}

/* Only a connection's first bytes can name a ring, so no proof carries over to another ring. */
static bool names_ring(const struct dmring_conn *conn)
{
	return !conn->auth.step && !conn->handed_over &&
	       !memcmp(dmring_conn_peek(conn), DMRING_WIRE_SHARED, DMRING_WIRE_HDR);
}

static void hand_over(struct dmring_neighbours *nb, struct dmring_conn *conn)
{
	char name[DMRING_NAME_SIZE];

	if (dmring_conn_have(conn) < DMRING_WIRE_HDR + sizeof(name))
		return;
	memcpy(name, dmring_conn_peek(conn) + DMRING_WIRE_HDR, sizeof(name));
	dmring_conn_consume(conn, DMRING_WIRE_HDR + sizeof(name));
	take_pending(nb, conn);
	if (!dmring_share_give(nb, conn, name))
		dmring_conn_close(conn);
}

/* Handle the next frame, if it is complete. Returns true if another may follow. */
static bool step_pending(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	struct dmring_frame f;

	if (dmring_conn_have(conn) < DMRING_WIRE_HDR)
		return false;
	if (!memcmp(dmring_conn_peek(conn), DMRING_WIRE_PROBE, DMRING_WIRE_HDR)) {
		drop_pending(nb, conn);
		return false;
	}
	if (names_ring(conn)) {
		hand_over(nb, conn);
		return false;
	}
	if (dmring_core_hello_hdr(&nb->ring->core, dmring_conn_peek(conn), &f, &nb->act)) {
		/* an early host is not a protocol error: we may have no peers yet */
		if (nb->act.err == -EPROTO)
			dmring_stat_add(&nb->ring->stats.link_errors, 1);
		else
			dmring_stat_add(&nb->ring->stats.refused, 1);
		take_pending(nb, conn);
		end_conn(nb, conn, now);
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
		drop_pending(nb, conn);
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
			drop_pending(nb, conn);
		else if (!conn->closing)
			receive_pending(nb, conn, now);
		else if (dmring_conn_send(conn) != -EAGAIN && dmring_conn_state(conn))
			drop_pending(nb, conn);
	}
}

bool dmring_neighbours_accept(struct dmring_neighbours *nb, u64 now)
{
	bool more = accept_pending(nb, now);

	serve_pending(nb, now);
	return more;
}

u64 dmring_neighbours_deadline(struct dmring_neighbours *nb)
{
	bool out_full = nb->out && dmring_conn_sending(nb->out);
	bool in_full = nb->in && dmring_conn_sending(nb->in);
	u64 at = dmring_core_deadline_full(&nb->ring->core, out_full, in_full);
	struct dmring_conn *conn;

	at = min(at, nb->quorum_due);
	if (nb->unreachable[0] && !nb->ring->core.closed)
		at = min(at, nb->check_next);
	list_for_each_entry(conn, &nb->pending, node)
		at = min(at, conn->deadline);
	return at;
}
