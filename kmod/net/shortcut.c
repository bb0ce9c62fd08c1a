// SPDX-License-Identifier: GPL-2.0-only
/*
 * The shortcut: a single message crosses a host without waking the ring's thread. Its sender
 * transmits it in its own system call, and each further host delivers and forwards it in the
 * socket's callback. Express copies travel in the same way.
 *
 * While the thread sleeps on a healthy ring, the shortcut is open. Its user has the thread's role
 * in core.h. It handles only short input and output, and only messages, acks and the order. When it
 * meets anything else, or would have to wait, it closes the shortcut and wakes the thread. The
 * thread continues at the same byte.
 *
 * Locking: a user holds links.shortcut_lock with bottom halves disabled, so the thread never waits
 * long for it. It only tries that lock, ring->lock and the lock of the outgoing socket, because it
 * may have interrupted their holders. In a callback it also has the lock of the incoming socket.
 */
#include <linux/freezer.h>
#include <linux/ktime.h>
#include <linux/sched/mm.h>
#include <net/sock.h>

#include "msg/append.h"
#include "msg/wait.h"
#include "neighbours.h"

/* More than this is a stream, which the thread moves with fewer sends and wake-ups. */
#define SHORTCUT_BYTES	DMRING_CONN_ATOMIC
#define SHORTCUT_FRAMES	(BIT(DMRING_FRAME_DATA) | BIT(DMRING_FRAME_ACK) | \
			 BIT(DMRING_FRAME_ORDER) | BIT(DMRING_FRAME_RECEIPT))

/*
 * Opening and closing
 */

/*
 * Without CONFIG_SMP, spin_trylock() would succeed even if the interrupted task had the lock. In a
 * user namespace, the work of the links must count against the thread's CPU budget.
 */
static bool may_open(const struct dmring_neighbours *nb)
{
	const struct dmring_ring *ring = nb->ring;

	return IS_ENABLED(CONFIG_SMP) && ring->user_ns == &init_user_ns && ring->core.closed &&
	       ring->core.change.phase == DMRING_PHASE_RUN && nb->in && nb->out &&
	       !dmring_conn_sending(nb->out) && !nb->in_known && !nb->in_body;
}

void dmring_shortcut_open(struct dmring_neighbours *nb, u64 until)
{
	struct dmring_links *links = &nb->ring->links;

	nb->wakes_at = until;
	nb->thread = current;
	if (nb->moved >= SHORTCUT_BYTES || !may_open(nb))
		return;
	spin_lock_bh(&links->shortcut_lock);
	WRITE_ONCE(links->shortcut, nb);
	spin_unlock_bh(&links->shortcut_lock);
}

void dmring_shortcut_close(struct dmring_neighbours *nb)
{
	struct dmring_links *links = &nb->ring->links;

	spin_lock_bh(&links->shortcut_lock);
	WRITE_ONCE(links->shortcut, NULL);
	spin_unlock_bh(&links->shortcut_lock);
	nb->moved = 0;
	if (nb->has_act)
		dmring_neighbours_act(nb, DMRING_IN, ktime_get_ns());
	nb->has_act = false;
}

/*
 * Receiving
 */

/* Process the header of the next frame. Returns false if that frame is not for the shortcut. */
static bool take_head(struct dmring_neighbours *nb, struct dmring_conn *conn)
{
	struct dmring_core *core = &nb->ring->core;
	const u8 *buf = dmring_conn_peek(conn);
	struct dmring_frame *f = &nb->frame;

	if (dmring_conn_have(conn) < DMRING_WIRE_HDR)
		return false;
	nb->has_act = dmring_core_frame(core, DMRING_IN, nb->now, nb->rnd, buf, f, &nb->act);
	if (nb->has_act || !(BIT(f->type) & SHORTCUT_FRAMES) || dmring_conn_have(conn) < f->head)
		return false;
	nb->has_act = dmring_core_head(core, DMRING_IN, nb->now, nb->rnd, f, buf, &nb->rx,
				       &nb->act);
	dmring_conn_consume(conn, f->head);
	return !nb->has_act;
}

/* Deliver the payload of a DATA frame. Returns false if it is left to the thread, or is invalid. */
static bool take_body(struct dmring_neighbours *nb, struct dmring_conn *conn)
{
	struct dmring_ring *ring = nb->ring;
	struct dmring_rx *rx = &nb->rx;
	const u8 *body = dmring_conn_peek(conn);
	u32 len = dmring_data_body(&rx->data);

	if (rx->what == DMRING_RX_DISCARD && ring->core.retain.express &&
	    dmring_conn_have(conn) >= len) {
		dmring_conn_consume(conn, len);
		return true;
	}

	nb->in_body = rx->what != DMRING_RX_DELIVER || !dmring_is_message(rx->data.type) ||
		      dmring_conn_have(conn) < len;
	if (nb->in_body)
		return false;
	nb->has_act = rx->data.burst && dmring_core_unpack(&ring->core, nb->now, nb->rnd, rx, body,
							   &ring->pump.burst, &nb->act);
	if (nb->has_act)
		return false;
	if (rx->data.burst)
		dmring_deliver_messages(ring, rx, body);
	else
		dmring_deliver_short(ring, rx, body);
	dmring_conn_consume(conn, len);
	return true;
}

/* Returns true if all input of the predecessor's socket is processed. */
static bool take_input(struct dmring_neighbours *nb)
{
	struct dmring_conn *conn = nb->in;
	struct dmring_ring *ring = nb->ring;
	u64 others = dmring_delivered_others(ring);
	bool is_all, goes_on = true;

	/* The core must count a partly copied message before it handles a frame. */
	if (ring->pump.fill.active)
		return false;
	is_all = dmring_conn_fill_atomic(conn, SHORTCUT_BYTES);
	if (!dmring_conn_have(conn))
		return is_all;
	dmring_core_rx_done(&ring->core, DMRING_IN, nb->now);
	while (goes_on && dmring_conn_have(conn))
		goes_on = take_head(nb, conn) &&
			  (nb->rx.what == DMRING_RX_NONE || take_body(nb, conn));
	dmring_deliver_released(ring, others);
	return is_all && goes_on;
}

/*
 * Using the shortcut
 */

/* Send the express copies, and gather all pending output. Returns false if that is too much. */
static bool gather_all(struct dmring_neighbours *nb, const struct sock *locked)
{
	struct dmring_ring *ring = nb->ring;

	if (ring->core.retain.express && ring->mesh) {
		dmring_express_poll(ring->mesh, nb->now);
		dmring_direct_send_atomic(ring, locked);
		if (dmring_neighbours_defers(nb))
			return true;
	}

	if (ring->log.tail - ring->pump.gathered >= SHORTCUT_BYTES)
		return false;
	dmring_neighbours_gather(nb);
	return ring->core.retain.sent == dmring_core_next_no(&ring->core) &&
	       !dmring_core_has_pin(&ring->core);
}

/*
 * Receive from @input unless it is NULL, and send. @locked is the direct link's socket in whose
 * callback this runs, or NULL. Returns false if the thread has to go on.
 */
static bool exchange(struct dmring_neighbours *nb, const struct sock *input,
		     const struct sock *locked)
{
	struct dmring_ring *ring = nb->ring;
	bool is_done, is_last_hop;
	u64 received, sent;

	lockdep_assert_held(&ring->links.shortcut_lock);
	if (!spin_trylock(&ring->lock))
		return false;

	nb->now = ktime_get_ns();
	received = ring->stats.received;
	sent = ring->stats.sent;
	is_done = !input || (input == nb->in->sock->sk && take_input(nb));
	if (is_done)
		is_done = gather_all(nb, locked);
	is_last_hop = ring->stats.received != received && ring->stats.sent == sent;
	dmring_ring_unlock(ring);

	/* Readers come after forwarding, but before a mere ack. */
	if (is_last_hop)
		dmring_wake(ring, DMRING_SENDER_WAKES);
	if (is_done && dmring_conn_sending(nb->out)) {
		is_done = dmring_conn_send_atomic(nb->out);
		dmring_core_tx_done(&ring->core, DMRING_OUT, nb->now);
	}
	/* Output may have been deferred to a time for which the thread has no timer. */
	return is_done &&
	       !(ring->core.deferred_for && dmring_core_deadline(&ring->core) < nb->wakes_at);
}

/*
 * Run exchange() if the shortcut is open, and close it if that fails. Nothing may be exchanged
 * once the thread is frozen for hibernation, because the memory image would not know of it.
 */
static bool try_shortcut(struct dmring_links *links, const struct sock *input,
			 const struct sock *locked)
{
	bool is_done;

	if (!READ_ONCE(links->shortcut) || !spin_trylock_bh(&links->shortcut_lock))
		return false;
	is_done = links->shortcut && !freezing(links->shortcut->thread) &&
		  exchange(links->shortcut, input, locked);
	if (!is_done)
		WRITE_ONCE(links->shortcut, NULL);
	spin_unlock_bh(&links->shortcut_lock);
	return is_done;
}

/* Send in a member's task, or in a direct link's callback. Returns false if the thread has to. */
static bool shortcut_send(struct dmring_ring *ring, const struct sock *locked)
{
	return try_shortcut(&ring->links, NULL, locked);
}

/* The callback of all sockets of the ring. Only the predecessor's can do without the thread. */
static void shortcut_receive(struct dmring_waker *waker, struct sock *sk)
{
	struct dmring_ring *ring = container_of(waker, struct dmring_neighbours, waker)->ring;
	/* What delivery allocates is charged to the ring's creator, whoever runs the callback. */
	struct mem_cgroup *memcg = set_active_memcg(ring->memcg);

	/* Waking needs a barrier that pairs with dmring_arm(). dmring_ring_unlock() has it. */
	if (try_shortcut(&ring->links, sk, NULL))
		dmring_wake(ring, DMRING_SENDER_WAKES);
	else
		dmring_ring_kick(ring, DMRING_WORK_LINK);
	set_active_memcg(memcg);
}

void dmring_shortcut_init(struct dmring_neighbours *nb, struct dmring_ring *ring)
{
	nb->waker.read = shortcut_receive;
	ring->links.try_send = shortcut_send;
}
