/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * What the ring's thread shares with other tasks. The code in thread/ and net/ maintains it. It is
 * defined here because rings embed it.
 */
#ifndef _DMRING_RING_THREAD_STATE_H
#define _DMRING_RING_THREAD_STATE_H

#include <linux/socket.h>
#include <linux/wait.h>

#include "core/core.h"

struct dmring_ring;
struct sock;

/* The bits of ring->thread.work. Any code can request this work with dmring_ring_kick(). */
enum dmring_work {
	DMRING_WORK_PUMP,		/* input is left for the pump */
	DMRING_WORK_WAKE,		/* members must be woken */
	DMRING_WORK_MEMBERS,		/* members have joined or left */
	DMRING_WORK_LINK,		/* a socket has an event */
	DMRING_WORK_SEND,		/* there is output for the successor */
	DMRING_WORK_CONFIG,		/* the configuration has changed, or a view must change */
	DMRING_WORK_POLL,		/* a member in polling mode needs polling */
	DMRING_WORK_STATE,		/* netlink listeners may have to learn of a new proxy */
	DMRING_WORK_ELECTION,		/* a ballot or an election timeout has changed */
	DMRING_WORK_CALLS,		/* a request has an earlier deadline than the thread knew */
	DMRING_WORK_UNCONFIRMED,	/* the coordinator must learn of a sender or a job */
	DMRING_WORK_DIRECT,		/* a direct link must be opened or served */
};

/* ring->thread */
struct dmring_thread_state {
	struct dmring_thread *private;	/* NULL once the thread has stopped; protected by conf */
	size_t bytes;			/* memory of its buffers; only the thread writes it */
	wait_queue_head_t wq;
	unsigned long work;		/* bits of enum dmring_work; atomic */
};

/* ring->pace: tuning of spins, polling and wake-ups. Lockless; all but @coalesce are hints. */
struct dmring_pace {
	u32 wake_ns;			/* average latency of a wake-up */
	u64 poll_from;			/* polling mode is paused until then (jiffies) */
	atomic_t coalesce;		/* while coalescing, 1 + the deferred batches; else 0 */
	u64 streamed_at;		/* ns; when a member last ran the pump for a stream */
	u32 coalesce_skips;		/* batches of streams that do not ask for coalescing */
	bool streamed;			/* a member has sent a stream since the thread slept */
};

/* Another host of the ring */
struct dmring_peer {
	u32 node;
	bool from_conf;			/* it is listed in the ring's configuration file */
	bool shared;			/* @addr is the listener of the peer's base ring */
	struct sockaddr_storage addr;
};

/* The state of one link, as the thread publishes it for netlink */
struct dmring_link_status {
	u8 state;			/* enum dmring_session_state */
	bool refused;
	char why[DMRING_WHY_SIZE];
};

/* One reading of the links with a peer; see DMRING_A_PEER_RTT and the attributes after it */
struct dmring_link_stats {
	u32 rtt_us;			/* 0 without a connection */
	u64 retransmits;
	u64 carried;
	u64 send_queue;
};

/* ring->links: the connections to other hosts */
struct dmring_links {
	/* protected by ring->conf */
	struct dmring_peer *peers;	/* has room for DMRING_HOSTS_MAX - 1 */
	u32 peer_count;
	const struct dmring_auth_cfg *new_auth;	/* keys that the thread must apply, or NULL */

	/* only the thread writes these, under ring->lock */
	struct dmring_link_status in;	/* from the predecessor */
	struct dmring_link_status out;	/* to the successor */
	char why[DMRING_RING_WHY];	/* why the ring is not healthy, or "" */
	u32 quorum_changes;		/* copy of core.lease.changes */
	u64 install_at;			/* CLOCK_BOOTTIME; when a delayed install can succeed */

	/* While the thread sleeps, others may use its links; see net/shortcut.c. */
	spinlock_t shortcut_lock;
	struct dmring_neighbours *shortcut;	/* NULL while closed; written under that lock */
	/*
	 * Sends, or returns false if the thread has to. @locked is the direct link's socket in
	 * whose callback this runs, or NULL. Takes ring->lock. Invariant.
	 */
	bool (*try_send)(struct dmring_ring *ring, const struct sock *locked);

	size_t direct_bytes;		/* memory of the direct links; only the thread writes it */
};

enum dmring_view_step {
	DMRING_VIEW_PREPARE,
	DMRING_VIEW_FILL,
	DMRING_VIEW_INSTALL,
};

/* One step of a view change, which a coordinator asks the thread to perform */
struct dmring_view_request {
	u8 step;			/* enum dmring_view_step */
	bool joins;			/* for PREPARE: this host joins with the new view */
	bool all_prepared;		/* for INSTALL: DMRING_A_VIEW_ALL_PREPARED */
	u32 number;
	u32 attempt;
	const struct dmring_view_record *rec;	/* for FILL: the proposed view */
};

#endif /* _DMRING_RING_THREAD_STATE_H */
