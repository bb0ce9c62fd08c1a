// SPDX-License-Identifier: GPL-2.0-only
/*
 * Management of a host's two links. kmod/core makes the decisions; this file performs its actions.
 *
 * This host connects to its successor and sends data there. It accepts the connection of its
 * predecessor and receives data there.
 *
 * Locking: only the ring's thread runs this code. It takes ring->lock around those calls into the
 * core that need it; core.h names them. The ring is "closed" when all its links are up.
 */
#include <linux/ktime.h>
#include <linux/mm.h>
#include <linux/net.h>
#include <linux/random.h>
#include <linux/slab.h>
#include <net/net_namespace.h>

#include "core/text.h"
#include "msg/pump.h"
#include "neighbours.h"
#include "util/report.h"

static void wake_thread(struct dmring_waker *waker)
{
	struct dmring_neighbours *nb = container_of(waker, struct dmring_neighbours, waker);

	dmring_ring_kick(nb->ring, DMRING_WORK_LINK);
}

int dmring_neighbours_init(struct dmring_neighbours *nb, struct dmring_ring *ring)
{
	nb->ring = ring;
	nb->waker.wake = wake_thread;
	mutex_init(&nb->meter.lock);
	INIT_LIST_HEAD(&nb->pending);
	INIT_LIST_HEAD(&nb->links);
	dmring_shared_beats_init(nb);
	dmring_shared_listener_begin(nb);
	return dmring_listener_begin(nb);
}

static void close_links(struct dmring_neighbours *nb)
{
	dmring_meter_stop(&nb->meter, DMRING_OUT);
	dmring_meter_stop(&nb->meter, DMRING_IN);

	if (nb->out)
		dmring_conn_close(nb->out);
	if (nb->in)
		dmring_conn_close(nb->in);
	nb->out = NULL;
	nb->in = NULL;
	nb->in_known = false;
	nb->out_known = false;
	nb->in_body = false;
	dmring_pending_drop_all(nb);
	dmring_direct_abort(nb);
}

void dmring_neighbours_exit(struct dmring_neighbours *nb)
{
	close_links(nb);
	dmring_pool_expire(&nb->pool, U64_MAX);
	dmring_direct_exit(nb);
	dmring_listener_end(nb);
	dmring_shared_listener_end(nb);
	dmring_shared_beats_exit(nb);
	dmring_tls_set_keys(&nb->keyring, NULL, NULL, 0);
	memzero_explicit(nb->ring->core.auth.key, sizeof(nb->ring->core.auth.key));
}

/*
 * Performing the core's actions
 */

/* Send event @what to the members and event @ntf to netlink listeners. @why may be NULL. */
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

	lockdep_assert_held(&ring->lock);
	if (nb->unreachable[0] && !ring->core.closed)
		strscpy(ring->links.why, nb->unreachable, sizeof(ring->links.why));
	else
		dmring_core_why(&ring->core, ring->links.why);
}

void dmring_neighbours_publish_sizes(struct dmring_ring *ring)
{
	struct dmring_member *m;

	dmring_ring_lock(ring);
	list_for_each_entry(m, &ring->members.all, node)
		WRITE_ONCE(m->slot.kern->max_msg, dmring_core_max_msg(&ring->core));
	dmring_ring_show_view(ring);
	dmring_ring_unlock(ring);
}

static void open_link(struct dmring_neighbours *nb)
{
	const struct dmring_peer *peer = dmring_peer_of(nb, dmring_core_succ(&nb->ring->core));
	bool resvport = nb->ring->cfg.flags & DMRING_RING_RESVPORT;

	if (WARN_ON_ONCE(!peer || nb->out))
		return;
	nb->out = dmring_conn_open(peer->shared ? &nb->share.device : &nb->device, &peer->addr,
				   resvport ? DMRING_PORT_RING : DMRING_PORT_ANY, DMRING_SEND_BUF,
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
		dmring_ring_log(ring, "connected, %u hosts (all links are up)",
				ring->core.view.count);
		notify(nb, DMRING_EV_CLOSED, 0, DMRING_NTF_CLOSED, NULL);
	} else {
		dmring_ring_log(ring, "interrupted: %s", ring->links.why);
		notify(nb, DMRING_EV_BROKEN, 0, DMRING_NTF_BROKEN, ring->links.why);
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
		set_bit(DMRING_WORK_PUMP, &ring->thread.work);
}

/* Publish the link states for netlink. */
static void show_links(struct dmring_neighbours *nb)
{
	struct dmring_ring *ring = nb->ring;

	dmring_ring_lock(ring);
	ring->links.out.state = ring->core.out.state;
	ring->links.out.refused = ring->core.out.refused;
	memcpy(ring->links.out.why, ring->core.out.why, sizeof(ring->links.out.why));
	ring->links.in.state = ring->core.in.state;
	ring->links.in.refused = ring->core.in.refused;
	memcpy(ring->links.in.why, ring->core.in.why, sizeof(ring->links.in.why));
	update_why_locked(nb);
	dmring_ring_unlock(ring);
}

void dmring_neighbours_report(struct dmring_neighbours *nb)
{
	act_ring(nb, nb->act.what);
	show_links(nb);
}

/*
 * Refresh the ring's status message. The cause of a problem may be on another host, so the message
 * can change even if this host's links do not.
 */
void dmring_neighbours_update_why(struct dmring_neighbours *nb, u64 now)
{
	struct dmring_ring *ring = nb->ring;

	if (is_healthy(&ring->core) && !ring->links.why[0])
		return;
	if (!ring->core.closed)
		dmring_listener_check(nb, now);
	dmring_ring_lock(ring);
	update_why_locked(nb);
	dmring_ring_unlock(ring);
}

static void take_peers(struct dmring_neighbours *nb)
{
	memcpy(nb->peers, nb->ring->links.peers, nb->ring->links.peer_count * sizeof(*nb->peers));
	nb->peer_count = nb->ring->links.peer_count;
}

/*
 * Accept a change of peers when the set of hosts is already fixed, because the ring has carried
 * messages or has a view. New peers then only provide addresses for future views. Removing the peer
 * of a current host fails with -EBUSY, and @why keeps the message that the core has written.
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
	/* On a coordinated ring, hosts always join by a view change, so do not warn about that. */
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

	for (i = 0; i < nb->ring->links.peer_count; i++)
		if (!dmring_peer_of(nb, nb->ring->links.peers[i].node))
			return false;
	return nb->ring->links.peer_count == nb->peer_count;
}

/* Reconnect if the successor's address has changed. */
static void follow_move(struct dmring_neighbours *nb)
{
	u32 next = dmring_core_succ(&nb->ring->core);
	const struct dmring_peer *peer = dmring_peer_of(nb, next);
	struct dmring_peer was = { };

	if (peer)
		was = *peer;
	if (memcmp(nb->peers, nb->ring->links.peers, nb->peer_count * sizeof(*nb->peers)))
		dmring_direct_abort(nb);
	take_peers(nb);
	peer = dmring_peer_of(nb, next);
	if (peer &&
	    (memcmp(&was.addr, &peer->addr, sizeof(was.addr)) || was.shared != peer->shared))
		dmring_neighbours_down(nb, DMRING_OUT, -ECONNABORTED);
}

/* Close all connections. Data in flight is not lost: it is sent again after reconnecting. */
static void abort_links(struct dmring_neighbours *nb)
{
	dmring_neighbours_down(nb, DMRING_OUT, -ECONNABORTED);
	dmring_neighbours_down(nb, DMRING_IN, -ECONNABORTED);
	close_links(nb);
}

static void follow_device(struct dmring_neighbours *nb, char *why)
{
	abort_links(nb);
	/* If listening fails, it is retried later. So @why gets a warning, but no error results. */
	dmring_listener_move(nb, nb->ring->cfg.dev, ktime_get_ns(), why);
}

static void follow_keys(struct dmring_neighbours *nb, const struct dmring_auth_cfg *auth)
{
	u32 stale;

	if (dmring_uses_tls(nb))
		dmring_tls_set_keys(&nb->keyring, nb->ring->cfg.name, auth->key, auth->keys);

	dmring_ring_lock(nb->ring);
	stale = dmring_core_set_auth(&nb->ring->core, auth);
	dmring_ring_unlock(nb->ring);
	if (stale & BIT(DMRING_OUT))
		dmring_neighbours_down(nb, DMRING_OUT, -EKEYEXPIRED);
	if (stale & BIT(DMRING_IN))
		dmring_neighbours_down(nb, DMRING_IN, -EKEYEXPIRED);
	dmring_pending_drop_all(nb);
	dmring_direct_abort(nb);
}

static void follow_dead(struct dmring_neighbours *nb)
{
	bool reconnect;

	dmring_ring_lock(nb->ring);
	reconnect = dmring_core_set_dead(&nb->ring->core, nb->ring->cfg.dead_ms);
	dmring_ring_unlock(nb->ring);
	if (reconnect)
		abort_links(nb);
	else
		dmring_direct_abort(nb);
}

int dmring_neighbours_config(struct dmring_neighbours *nb, char *why)
{
	struct dmring_ring *ring = nb->ring;
	u32 nodes[DMRING_HOSTS_MAX - 1];
	u32 i;
	int err;

	lockdep_assert(mutex_is_locked(&nb->ring->conf));
	if (ring->links.new_auth)
		follow_keys(nb, ring->links.new_auth);
	if (strcmp(nb->device.name, ring->cfg.dev))
		follow_device(nb, why);
	if (dmring_shared_listener_is_stale(nb)) {
		abort_links(nb);
		dmring_shared_listener_follow(nb);
	}
	if (ring->core.cfg.dead_ms != ring->cfg.dead_ms)
		follow_dead(nb);
	if (are_known(nb)) {
		follow_move(nb);
		return 0;
	}
	for (i = 0; i < ring->links.peer_count; i++)
		nodes[i] = ring->links.peers[i].node;
	/* A partly copied message belongs to the old set of hosts, so finish it first. */
	dmring_pump_lock_flushed(ring);
	err = dmring_core_set_hosts(&ring->core, nodes, ring->links.peer_count,
				    ktime_get_ns(), why);
	dmring_ring_unlock(ring);
	if (err == -EBUSY)
		return take_addresses(nb, why);
	if (err)
		return err;
	/* The core has restarted, so the open connections are stale. */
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

	dmring_meter_stop(&nb->meter, dir);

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

	lockdep_assert(mutex_is_locked(&nb->ring->conf));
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

/* Queue the AUTH frame, the HELLO, or both, on a link. */
static void put_handshake(struct dmring_neighbours *nb, struct dmring_conn *conn, u32 what)
{
	struct dmring_core *core = &nb->ring->core;

	dmring_conn_begin(conn);
	if (conn->needs_name)
		dmring_put_name(conn, nb->ring->cfg.name);
	if (what & DMRING_ACT_AUTH)
		dmring_put_auth(conn, &core->out_auth);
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
		dmring_pending_end(nb, conn, now);
	}
	dmring_neighbours_report(nb);
	if (what & DMRING_ACT_CONNECT)
		open_link(nb);
}

void dmring_neighbours_set_in(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now)
{
	if (nb->in)
		dmring_conn_close(take_conn(nb, DMRING_IN));
	nb->in = conn;
	dmring_meter_start(nb, DMRING_IN);
	dmring_neighbours_act(nb, DMRING_IN, now);
}

/* The core describes a failed link by its errno. Replace that text with the exact @cause. */
static void set_cause_locked(struct dmring_neighbours *nb, enum dmring_dir dir, const char *cause)
{
	struct dmring_session *link = dir == DMRING_OUT ? &nb->ring->core.out : &nb->ring->core.in;

	lockdep_assert_held(&nb->ring->lock);
	dmring_why(nb->act.why, 0, "no connection with host %u: %s", nb->act.node, cause);
	memcpy(link->why, nb->act.why, sizeof(link->why));
}

void dmring_neighbours_down(struct dmring_neighbours *nb, enum dmring_dir dir, int err)
{
	struct dmring_conn *conn = take_conn(nb, dir);
	const char *cause = conn ? dmring_tls_error(conn->sock) : NULL;
	u64 now = ktime_get_ns();

	if (conn)
		dmring_conn_close(conn);
	dmring_ring_lock(nb->ring);
	dmring_core_down(&nb->ring->core, dir, now, get_random_u32(), err, &nb->act);
	if (cause)
		set_cause_locked(nb, dir, cause);
	dmring_ring_unlock(nb->ring);
	dmring_neighbours_act(nb, dir, now);
}

u64 dmring_neighbours_deadline(struct dmring_neighbours *nb)
{
	bool out_full = nb->out && dmring_conn_sending(nb->out);
	bool in_full = nb->in && dmring_conn_sending(nb->in);
	u64 at = dmring_core_deadline_full(&nb->ring->core, out_full, in_full);
	struct dmring_conn *conn;

	at = min3(at, nb->quorum_due, nb->relay.send_at);
	if (nb->unreachable[0] && !nb->ring->core.closed)
		at = min(at, nb->check_next);
	list_for_each_entry(conn, &nb->pending, node)
		at = min(at, conn->deadline);
	return at;
}
