// SPDX-License-Identifier: GPL-2.0-only
/*
 * The thread's pass over the direct links. It performs the actions of core/direct-links/mesh.h,
 * and does the sending and receiving that members and socket callbacks have left.
 *
 * Locking: only the ring's thread runs this code. ring->lock protects ring->mesh, the core's state
 * of all direct links. A task may use a link's socket only while it has set link->busy.
 */
#include <linux/ktime.h>
#include <linux/slab.h>
#include <net/tcp.h>

#include "core/text.h"
#include "neighbours.h"
#include "ring/direct.h"
#include "rpc/queue.h"
#include "rpc/requests.h"

#define MEASURE_INTERVAL_NS	(250 * NSEC_PER_MSEC)

/*
 * Is @link still wanted? It is if the core uses it for its peer, or if it was accepted and its peer
 * is not known yet. Only the thread changes peer->link, so it needs no lock here.
 */
static bool is_current(const struct dmring_direct_link *link)
{
	return !link->hs.peer || link->hs.peer->link == link;
}

static bool take_link(struct dmring_direct_link *link)
{
	bool taken;

	dmring_ring_lock(link->ring);
	taken = !link->busy;
	link->skipped = !taken;
	link->busy = true;
	dmring_ring_unlock(link->ring);
	return taken;
}

/*
 * Log only the first of a series of failures. A different view (-ESTALE) or key (-EACCES) is not
 * logged, because hosts differ in those for a moment during every change.
 */
static void report(struct dmring_neighbours *nb, const struct dmring_mesh_peer *peer,
		   bool had_failed, int err, const char *why)
{
	if (err == -EPROTO)
		dmring_stat_add(&nb->ring->stats.link_errors, 1);
	if (peer->failed && !had_failed && err != -ESTALE && err != -EACCES)
		dmring_ring_log(nb->ring, "no direct link with host %u, traffic takes the ring: %s",
				peer->node, why[0] ? why : dmring_net_error(err));
}

static void peer_down(struct dmring_neighbours *nb, struct dmring_mesh_peer *peer, int err,
		      const char *why)
{
	bool had_failed = peer->failed;

	dmring_ring_lock(nb->ring);
	dmring_mesh_down(nb->ring->mesh, peer, nb->now, err);
	dmring_ring_unlock(nb->ring);
	report(nb, peer, had_failed, err, why);
}

/*
 * Close a link that no other task is using, and tell the core. Only the thread changes peer->link
 * and peer->failed, so it reads them without the lock.
 */
static void end_link(struct dmring_neighbours *nb, struct dmring_direct_link *link, int err)
{
	struct dmring_mesh_peer *peer = link->hs.peer;

	if (peer && is_current(link))
		peer_down(nb, peer, err, link->why);
	if (!peer && err != -ESTALE && err != -EALREADY && link->why[0])
		dmring_stat_add(&nb->ring->stats.refused, 1);
	if (link->up && dmring_conn_sending(link->conn)) {
		dmring_ring_lock(nb->ring);
		dmring_mesh_sent(nb->ring->mesh, peer);
		dmring_ring_unlock(nb->ring);
	}
	dmring_direct_close(nb, link, err);
}

/* TCP sees the round trip without the time that a record waits in the socket. */
static void measure(struct dmring_direct_link *link, u64 now)
{
	struct tcp_info info;

	if (now < link->measure_at)
		return;
	link->measure_at = now + MEASURE_INTERVAL_NS;

	tcp_get_info(link->conn->sock->sk, &info);
	dmring_ring_lock(link->ring);
	dmring_mesh_set_round_trip(link->hs.peer, (u64)info.tcpi_min_rtt * NSEC_PER_USEC);
	dmring_ring_unlock(link->ring);
}

/*
 * Receive and send on a link that the thread has marked busy. Returns 0 and clears that flag, or
 * returns an error and leaves the link busy, for the caller to close.
 */
static int transfer(struct dmring_direct_link *link, u64 now)
{
	int err = 0;

	if (READ_ONCE(link->needs_unicasts))
		err = dmring_rpc_prepare(link->ring, &dmring_unicasts_ops);
	if (err)
		return err;

	measure(link, now);
	dmring_direct_receive(link);
	dmring_ring_lock(link->ring);
	if (!link->err)
		dmring_direct_send(link);
	err = link->err;
	if (!err && dmring_conn_has_ended(link->conn))
		err = -ECONNRESET;
	link->busy = err;
	dmring_ring_unlock(link->ring);
	return err == -EPIPE ? -ECONNRESET : err;
}

static void serve_link(struct dmring_neighbours *nb, struct dmring_direct_link *link)
{
	int err = 0;

	/* Only a link that is up must be marked busy. No other task uses it before that. */
	if (link->up && !take_link(link))
		return;
	if (!is_current(link))
		err = -ECONNABORTED;
	else if (!link->up)
		err = dmring_direct_greet(nb, link);
	if (!err && link->up)
		err = transfer(link, nb->now);
	if (err)
		end_link(nb, link, err);
}

/*
 * Timers
 */

static int alloc_queue(struct dmring_ring *ring, struct dmring_mesh_peer *peer)
{
	u8 *queue = dmring_direct_alloc_queue(ring, ring->mesh->queue_size);

	if (!queue)
		return -ENOMEM;
	dmring_ring_lock(ring);
	dmring_mesh_set_queue(ring->mesh, peer, queue);
	dmring_ring_unlock(ring);
	return 0;
}

/* Returns the queue that is now unused: the old one, or @queue if it is no longer suitable. */
static u8 *move_queue(struct dmring_ring *ring, struct dmring_mesh_peer *peer, u8 *queue, u32 size)
{
	const struct dmring_channel *ch = &peer->ch;

	lockdep_assert_held(&ring->lock);
	if (size != peer->window.queue_size || !dmring_channel_may_move(ch, size))
		return queue;

	dmring_sent_save_before(ring, peer, ch->tail.at - min_t(u64, ch->tail.at, size));
	return dmring_mesh_move_queue(ring->mesh, peer, queue);
}

/* Only the thread changes the size of a queue, so it reads that without the lock. */
static void resize_queue(struct dmring_ring *ring, struct dmring_mesh_peer *peer, u32 size)
{
	u32 old_size = peer->ch.size;
	u8 *unused, *queue = dmring_direct_alloc_queue(ring, size);

	dmring_ring_lock(ring);
	unused = queue ? move_queue(ring, peer, queue, size) : NULL;
	if (!queue)
		dmring_mesh_keep_queue(ring->mesh, peer);
	dmring_ring_unlock(ring);

	dmring_direct_free_queue(ring, unused, unused == queue ? size : old_size);
}

/* Perform the next action for @peer. Returns false if there is none. */
static bool tick(struct dmring_neighbours *nb, struct dmring_mesh_peer *peer)
{
	struct dmring_ring *ring = nb->ring;
	u32 size = peer->ch.size, wanted_size;
	enum dmring_mesh_act act;
	u8 *unused = NULL;
	bool had_failed;
	int err = 0;

	dmring_ring_lock(ring);
	had_failed = peer->failed;
	act = dmring_mesh_tick(ring->mesh, peer, nb->now, nb->act.why);
	wanted_size = peer->window.queue_size;
	if (act == DMRING_MESH_FREE) {
		dmring_sent_save_before(ring, peer, U64_MAX);
		unused = dmring_mesh_set_queue(ring->mesh, peer, NULL);
	}
	dmring_ring_unlock(ring);
	dmring_direct_free_queue(ring, unused, size);
	if (act == DMRING_MESH_TIMED_OUT)
		report(nb, peer, had_failed, -ETIMEDOUT, nb->act.why);
	else if (act == DMRING_MESH_ALLOC)
		err = alloc_queue(ring, peer);
	else if (act == DMRING_MESH_RESIZE)
		resize_queue(ring, peer, wanted_size);
	else if (act == DMRING_MESH_CONNECT)
		err = dmring_direct_connect(nb, peer);
	if (err)
		peer_down(nb, peer, err, "");
	return act != DMRING_MESH_NOTHING;
}

static u32 count_peers(struct dmring_ring *ring)
{
	u32 count;

	dmring_ring_lock(ring);
	count = ring->mesh ? ring->mesh->peers : 0;
	dmring_ring_unlock(ring);
	return count;
}

/*
 * When is the next pass due (ns)? It is due at once if the timers have ended a link that is still
 * open, or have added output.
 */
static u64 next_pass(struct dmring_neighbours *nb)
{
	struct dmring_ring *ring = nb->ring;
	struct dmring_direct_link *link;
	u64 at;

	dmring_ring_lock(ring);
	at = ring->mesh ? dmring_mesh_deadline(ring->mesh, nb->now) : U64_MAX;
	list_for_each_entry(link, &nb->links, node) {
		if (!link->hs.peer)
			at = min(at, link->conn->deadline);
		else if (!is_current(link) && !link->skipped)
			at = nb->now;
	}
	dmring_ring_unlock(ring);
	return at;
}

u64 dmring_direct_pass(struct dmring_neighbours *nb)
{
	struct dmring_direct_link *link, *next;
	u32 i, peers;

	nb->now = ktime_get_ns();
	list_for_each_entry_safe(link, next, &nb->links, node)
		serve_link(nb, link);
	peers = count_peers(nb->ring);
	/* The inner loop is bounded, because each action changes the state that caused it. */
	for (i = 0; i < peers; i++)
		while (tick(nb, &nb->ring->mesh->peer[i]))
			;
	if (peers)
		dmring_direct_send_all(nb->ring);
	return next_pass(nb);
}

void dmring_direct_send_copies(struct dmring_neighbours *nb)
{
	struct dmring_ring *ring = nb->ring;
	bool has_output;

	/* Without memory, the ring carries everything, and the next pass tries again. */
	if (dmring_rpc_prepare_state(ring, &dmring_unicasts_ops))
		return;

	dmring_ring_lock(ring);
	dmring_express_poll(ring->mesh, nb->now);
	has_output = dmring_direct_has_output(ring);
	dmring_ring_unlock(ring);

	if (has_output)
		dmring_direct_send_all(ring);
}

void dmring_direct_exit(struct dmring_neighbours *nb)
{
	struct dmring_direct_link *link, *next;
	struct dmring_ring *ring = nb->ring;

	list_for_each_entry_safe(link, next, &nb->links, node) {
		wait_event(ring->thread.wq, take_link(link));
		dmring_direct_close(nb, link, 0);
	}
}
