/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A host's connections: the links to its successor and from its predecessor, and the direct links
 * that carry requests to any host. Only the ring's thread calls these functions, unless noted.
 */
#ifndef _DMRING_NET_NEIGHBOURS_H
#define _DMRING_NET_NEIGHBOURS_H

#include "compat/tls.h"
#include "meter.h"
#include "rpc/direct_link.h"
#include "socket/send_pool.h"

/* Output buffer of the link to the successor (bytes) */
#define DMRING_SEND_BUF	(60U << 10)

/**
 * struct dmring_shared_listener - a ring's use of another ring's listener
 * @node: in dmring_net.shares while the ring has a base
 * @base: name of the base ring, or ""
 * @device: the device that shared links are bound to, if any
 * @queue: connections that the base ring has handed over
 * @queued: their number
 *
 * Protected by dmring_net.share_lock. Only the ring's thread changes @base and @device.
 */
struct dmring_shared_listener {
	struct list_head node;
	char base[DMRING_NAME_SIZE];
	struct dmring_device device;
	struct list_head queue;
	u32 queued;
};

/**
 * struct dmring_beat_box - a shared heartbeat on its way between a follower and its base ring
 * @node: outgoing: in dmring_beat_relay.posted, or empty
 * @peer: node ID of the other host; incoming: 0 if the box is empty, also read without the lock
 * @at: incoming: when it arrived (ns)
 * @beat: the heartbeat
 *
 * Protected by dmring_net.beats_lock.
 */
struct dmring_beat_box {
	struct list_head node;
	u32 peer;
	u64 at;
	struct dmring_shared_beat beat;
};

/**
 * struct dmring_beat_follower - a ring's use of its base ring for shared heartbeats
 * @base: the base ring, or NULL; also read without the lock, as a hint
 * @node: in the @followers of @base
 * @inc: the incarnation under which it is listed there; only the ring's thread changes it
 * @polls: a copy of dmring_lease.polls; only the ring's thread changes it
 * @outbox: by enum dmring_dir; a newer heartbeat replaces an older one
 * @inbox: likewise
 *
 * Protected by dmring_net.beats_lock.
 */
struct dmring_beat_follower {
	struct dmring_neighbours *base;
	struct hlist_node node;
	u64 inc;
	bool polls;
	struct dmring_beat_box outbox[2];
	struct dmring_beat_box inbox[2];
};

/**
 * struct dmring_beat_relay - a base ring's part in shared heartbeats
 * @followers: hashed by incarnation
 * @count: their number
 * @posted: the heartbeats to send, by enum dmring_dir
 * @has_posts: the thread has been woken for them
 * @to: the results of dmring_core_relays_to(); the thread writes them without the lock
 * @send_at: when to send (ns), or U64_MAX; private to the thread
 *
 * Protected by dmring_net.beats_lock. The thread also reads @count and @has_posts without it.
 */
struct dmring_beat_relay {
	struct hlist_head followers[64];
	u32 count;
	struct list_head posted[2];
	bool has_posts;
	u32 to[2];
	u64 send_at;
};

struct dmring_neighbours {
	struct dmring_ring *ring;	/* invariant */
	struct dmring_waker waker;	/* invariant */
	struct dmring_shared_listener share;
	struct dmring_beat_follower follower;
	struct dmring_beat_relay relay;
	struct dmring_meter meter;

	/* private to the thread, or to a user of the shortcut; see shortcut.c */
	u64 now;			/* the last clock reading in this pass (ns) */
	u32 rnd;			/* a random number for this pass */
	struct dmring_device device;	/* the device of the listener and its links, if any */
	struct dmring_tls_keyring keyring;
	struct dmring_listener listener;
	int listen_err;			/* why listening failed */
	u64 listen_next;		/* ns; when to retry listening */
	char unreachable[DMRING_WHY_SIZE];	/* why no host can reach this one */
	u64 check_next;			/* ns; when to check that again */
	struct dmring_conn *out;
	struct dmring_send_pool pool;	/* for @out */
	struct dmring_conn *in;
	struct list_head pending;	/* accepted and awaiting HELLO, or closing */
	u32 pending_count;
	struct list_head links;		/* direct links, also those in their handshake */
	struct dmring_peer peers[DMRING_HOSTS_MAX - 1];
	u32 peer_count;
	u64 stopped_at;			/* ns, start of the current view change */
	u64 quorum_due;			/* ns; when dmring_quorum_update() is next due */
	u64 quorum_retry;		/* ns; when to notify members again, or 0 */
	struct dmring_rx rx;		/* the record being received, while @in_body */
	u32 buffers;			/* size of the buffers, as counted in ring->thread.bytes */
	bool in_body;			/* the payload of @rx has not fully arrived */
	bool acks_only;			/* only ACKs were received in this pass */
	u32 moved;			/* bytes received and sent since the thread last slept */
	struct task_struct *thread;	/* the ring's thread */
	u64 wakes_at;			/* ns; while the shortcut is open, the thread's timer */
	bool has_act;			/* the shortcut has left @act for the thread */
	struct dmring_act act;		/* scratch */
	u8 event[DMRING_VIEW_EV_MAX] __aligned(8);	/* scratch */
	struct dmring_frame frame;	/* header from the predecessor, while @in_known */
	bool in_known;
	bool out_known;
	struct dmring_frame out_frame;	/* header from the successor, while @out_known */
};

static inline const struct dmring_peer *
dmring_peer_of(const struct dmring_neighbours *nb, u32 node)
{
	u32 i;

	for (i = 0; i < nb->peer_count; i++)
		if (nb->peers[i].node == node)
			return &nb->peers[i];
	return NULL;
}

static inline bool dmring_uses_tls(const struct dmring_neighbours *nb)
{
	return nb->ring->cfg.flags & DMRING_RING_TLS;
}

/* Authentication covers both addresses only in a tunnel. Other links may cross a NAT. */
static inline bool dmring_auth_covers_addresses(const struct dmring_ring *ring)
{
	return !(ring->cfg.flags & (DMRING_RING_INSECURE | DMRING_RING_TLS));
}

static inline void dmring_put_name(struct dmring_conn *conn, const char *name)
{
	u8 *buf = dmring_conn_tail(conn);

	memcpy(buf, DMRING_WIRE_SHARED, DMRING_WIRE_HDR);
	strscpy_pad(buf + DMRING_WIRE_HDR, name, DMRING_NAME_SIZE);
	dmring_conn_put(conn, DMRING_WIRE_HDR + DMRING_NAME_SIZE);
	conn->needs_name = false;
}

static inline void dmring_put_auth(struct dmring_conn *conn, const struct dmring_auth *auth)
{
	memcpy(dmring_conn_tail(conn), auth->frame, sizeof(auth->frame));
	dmring_conn_put(conn, sizeof(auth->frame));
}

/*
 * Called by the ring's creator, before the thread runs. Opens the listener, unless its device does
 * not exist yet. Returns 0 or -errno.
 */
int dmring_neighbours_init(struct dmring_neighbours *nb, struct dmring_ring *ring);
/* Close all connections and the listener. Called after the thread has ended. */
void dmring_neighbours_exit(struct dmring_neighbours *nb);

/* The latest time for the thread's next pass (ns, CLOCK_MONOTONIC), or U64_MAX for none */
u64 dmring_neighbours_deadline(struct dmring_neighbours *nb);

/*
 * Apply the ring's peers, device and new keys, and reconnect links as needed. Returns 0, or an
 * error with a message in @why.
 */
int dmring_neighbours_config(struct dmring_neighbours *nb, char *why);

/*
 * After a step of a view change, copy the ring's peers and close the links that the core has
 * dropped.
 */
void dmring_neighbours_follow(struct dmring_neighbours *nb);

/* Publish the maximum message size to members; it may have become known or smaller. */
void dmring_neighbours_publish_sizes(struct dmring_ring *ring);

/* Perform the actions that the core has requested in nb->act, for the link in direction @dir. */
void dmring_neighbours_act(struct dmring_neighbours *nb, enum dmring_dir dir, u64 now);
/* Perform only the actions in nb->act that concern the whole ring, and publish the link states. */
void dmring_neighbours_report(struct dmring_neighbours *nb);
/* Make @conn, whose HELLO the core has accepted, the link from the predecessor. */
void dmring_neighbours_set_in(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now);
/* The connection failed: close it, inform the core and perform its actions. */
void dmring_neighbours_down(struct dmring_neighbours *nb, enum dmring_dir dir, int err);
/* Update the message that explains why the ring is not healthy. */
void dmring_neighbours_update_why(struct dmring_neighbours *nb, u64 now);

/*
 * pending.c: connections that wait for their handshake, or are being rejected
 */

#define DMRING_PENDING_MAX	8	/* for each ring that uses the listener */

/* Add an accepted connection, or close it. This may drop another one. */
void dmring_pending_add(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now);
/* Remove @conn from the list. The caller closes it or makes it the link. */
void dmring_pending_take(struct dmring_neighbours *nb, struct dmring_conn *conn);
/* Remove @conn from the list and close it. */
void dmring_pending_drop(struct dmring_neighbours *nb, struct dmring_conn *conn);
void dmring_pending_drop_all(struct dmring_neighbours *nb);
/* Close @conn, which is not in the list, with a rejection if nb->act asks for one. */
void dmring_pending_end(struct dmring_neighbours *nb, struct dmring_conn *conn, u64 now);

/*
 * accept.c: the handshake of accepted connections
 */

/* Accept connections and process their HELLOs. Returns true if there may be more. */
bool dmring_neighbours_accept(struct dmring_neighbours *nb, u64 now);

/*
 * listener.c: the listener and its device
 */

/*
 * Call the first before the thread runs, and the second after it has ended and all links are
 * closed.
 */
int dmring_listener_begin(struct dmring_neighbours *nb);
void dmring_listener_end(struct dmring_neighbours *nb);
/* Listen again if the device has come back. Returns true if the listener is up. */
bool dmring_listener_keep(struct dmring_neighbours *nb, u64 now);
/* Move the listener to device @name. No link may be open. A missing device is not an error. */
int dmring_listener_move(struct dmring_neighbours *nb, const char *name, u64 now, char *why);
/* Periodically update nb->unreachable. */
void dmring_listener_check(struct dmring_neighbours *nb, u64 now);

/*
 * shared_listener.c: links through the listener of another ring, the base ring
 */

/*
 * Call the first before the thread runs, and the second after it has ended and all links are
 * closed.
 */
void dmring_shared_listener_begin(struct dmring_neighbours *nb);
void dmring_shared_listener_end(struct dmring_neighbours *nb);
/* Does the configuration have another base ring, or another device for shared links? */
bool dmring_shared_listener_is_stale(const struct dmring_neighbours *nb);
/* Switch to the configured base ring and device. No link may be open. */
void dmring_shared_listener_follow(struct dmring_neighbours *nb);
/*
 * Hand @conn over to the ring @name, which has DMRING_NAME_SIZE bytes and may lack a NUL. Returns
 * false if no ring takes it; the caller must then close it.
 */
bool dmring_shared_listener_give(struct dmring_neighbours *base, struct dmring_conn *conn,
				 const char *name);
/* The next connection that was handed over, or NULL */
struct dmring_conn *dmring_shared_listener_take(struct dmring_neighbours *nb);
/* The number of rings that have this one as their base */
u32 dmring_shared_listener_count(struct dmring_neighbours *base);

/*
 * shared_beats.c: heartbeats of idle followers on the links of their base ring
 */

void dmring_shared_beats_init(struct dmring_neighbours *nb);
/* Detach all followers. Call this after the thread has ended. */
void dmring_shared_beats_exit(struct dmring_neighbours *base);
/* Let @nb use @base, or no ring if that is NULL. Call this under dmring_net.share_lock. */
void dmring_shared_beats_attach(struct dmring_neighbours *nb, struct dmring_neighbours *base);
/* Hand the heartbeat that is due to the base ring. Returns false if it needs the own link. */
bool dmring_shared_beats_post(struct dmring_neighbours *nb, enum dmring_dir dir);
/* Pass the heartbeats that the base ring has received to this ring's core. */
void dmring_shared_beats_take(struct dmring_neighbours *nb);
/* Call this after each tick of the lease. */
void dmring_shared_beats_follow_lease(struct dmring_neighbours *nb);
/* Hand the entries of a BEATS frame to the followers, right after the core has accepted it. */
void dmring_shared_beats_deliver(struct dmring_neighbours *base, enum dmring_dir dir,
				 const u8 *frame, u32 len);
/* Call this in each pass. If it returns true, call the next function for both directions. */
bool dmring_shared_beats_due(struct dmring_neighbours *base);
/* Encode a BEATS frame, and return its length or 0. If @frame is NULL, drop the heartbeats. */
u32 dmring_shared_beats_collect(struct dmring_neighbours *base, enum dmring_dir dir, u8 *frame);

/*
 * neighbours_io.c: receiving and sending on the two links
 */

/*
 * In each pass the thread first accepts, receives and runs the timers, then runs the pump, and then
 * sends. Both functions return true if there is more to do at once.
 */
bool dmring_neighbours_receive(struct dmring_neighbours *nb);
bool dmring_neighbours_send(struct dmring_neighbours *nb);
/*
 * May the thread defer sending in this pass? It may if only this host's own messages would wait,
 * and no other host's data, acks or heartbeats. Call this after receiving.
 */
bool dmring_neighbours_can_wait(struct dmring_neighbours *nb);
/*
 * Under ring->lock: the second fills the empty output for the successor, unless the first has said
 * that it can wait. The shortcut calls these too.
 */
bool dmring_neighbours_defers(struct dmring_neighbours *nb);
void dmring_neighbours_gather(struct dmring_neighbours *nb);

/*
 * shortcut.c: sending and receiving without the thread
 */

/* Set the callbacks. Call this before dmring_neighbours_init(). */
void dmring_shortcut_init(struct dmring_neighbours *nb, struct dmring_ring *ring);
/* The thread calls the first before it sleeps until @until (ns), and the second afterwards. */
void dmring_shortcut_open(struct dmring_neighbours *nb, u64 until);
void dmring_shortcut_close(struct dmring_neighbours *nb);

/*
 * direct_links.c: opening, serving and closing direct links
 */

/* Send the express copies that are due. Call this before sending on the ring. */
void dmring_direct_send_copies(struct dmring_neighbours *nb);
/* Serve all links and run their timers. Returns when the next call is due (ns), or U64_MAX. */
u64 dmring_direct_pass(struct dmring_neighbours *nb);
/*
 * Close all links. Call this after the thread has ended and after dmring_direct_abort(). It waits
 * for members that are still sending on a link.
 */
void dmring_direct_exit(struct dmring_neighbours *nb);

/*
 * direct_open.c: direct links before they are up
 */

/* End all links and handshakes. They are closed in the next pass. */
void dmring_direct_abort(struct dmring_neighbours *nb);
/* Connect to @peer, or return an error. */
int dmring_direct_connect(struct dmring_neighbours *nb, struct dmring_mesh_peer *peer);
/* Take over an accepted connection that has sent DMRING_WIRE_DIRECT, or close it. */
void dmring_direct_accept(struct dmring_neighbours *nb, struct dmring_conn *conn);
/* Continue the handshake. Returns 0, or an error with a message in link->why, if there is one. */
int dmring_direct_greet(struct dmring_neighbours *nb, struct dmring_direct_link *link);
/*
 * Close and free a link that is not busy. If this host rejects the link's handshake, @err and
 * link->why are first sent to the other host.
 */
void dmring_direct_close(struct dmring_neighbours *nb, struct dmring_direct_link *link, int err);

/*
 * quorum.c: the quorum lease
 */

/*
 * Update the lease. Call this after receiving, and after each change of the configuration or view.
 * @now is CLOCK_MONOTONIC (ns).
 */
void dmring_quorum_update(struct dmring_neighbours *nb);

/*
 * views.c: view changes
 */

/* Perform one step for a coordinator. Returns 0, or an error with a message in @why. */
int dmring_views_step(struct dmring_neighbours *nb, const struct dmring_view_request *req,
		      char *why);

#endif /* _DMRING_NET_NEIGHBOURS_H */
