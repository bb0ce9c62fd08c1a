/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * State machine of one link: connecting, handshake, heartbeats and timeouts. Times are nanoseconds
 * of any monotonic clock. Only the link thread accesses a session.
 *
 *	OUT  IDLE -> WAIT -> CONNECTING -> HANDSHAKE -> STREAM
 *	              ^----------'------------'-----------'   any failure
 *	IN   IDLE -> HANDSHAKE -> STREAM -> IDLE
 */
#ifndef _DMRING_CORE_SESSION_H
#define _DMRING_CORE_SESSION_H

#include "types.h"
#include "wire.h"

#define DMRING_DEAD_MIN		10U	/* ms */
#define DMRING_DEAD_MAX		60000U

#define DMRING_SETTLE		(50 * DMRING_NS_PER_MS)
#define DMRING_BACKOFF_MIN	(20 * DMRING_NS_PER_MS)
#define DMRING_BACKOFF_MAX	(1000 * DMRING_NS_PER_MS)

enum dmring_dir {
	DMRING_OUT,	/* to the successor; this host connects */
	DMRING_IN,	/* from the predecessor; this host accepts */
};

enum dmring_session_state {
	DMRING_SESSION_IDLE,		/* no neighbour, or no connection */
	DMRING_SESSION_WAIT,		/* OUT: until retry_at */
	DMRING_SESSION_CONNECTING,	/* OUT: connection being opened */
	DMRING_SESSION_HANDSHAKE,	/* AUTH or HELLO sent, waiting for the remote end */
	DMRING_SESSION_STREAM,
};

/**
 * struct dmring_sharing - shared heartbeats of one connection; see core-shared-beats.c
 * @sent: BEAT frames sent; wraps
 * @received: BEAT frames received; wraps
 * @shared: heartbeats that were shared since the last BEAT
 * @has_shared: any heartbeat was shared
 * @own_left: IN: so many further heartbeats must be BEATs
 * @needs_answer: the connector has not answered the acceptor's last shared heartbeat
 */
struct dmring_sharing {
	u32 sent;
	u32 received;
	u32 shared;
	bool has_shared;
	u8 own_left;
	bool needs_answer;
};

/**
 * struct dmring_session - one link
 * @dir: enum dmring_dir
 * @state: enum dmring_session_state
 * @dead: dead timeout: how long the link may be silent (ns)
 * @beat: heartbeat interval (ns)
 * @since: when this state began
 * @last_rx: when data was last received
 * @last_tx: when a frame was last sent
 * @retry_at: OUT, WAIT: when to connect
 * @backoff: next reconnect delay (ns)
 * @err: cause of the last failure or rejection (negative errno), 0 if none
 * @why: error message for @err
 * @refused: the last handshake was rejected, by either end
 * @stalls: number of consecutive connections that stalled right after the HELLOs
 * @sharing: heartbeats that travel through the base ring
 */
struct dmring_session {
	u8 dir;
	u8 state;
	bool refused;
	int err;
	u64 dead;
	u32 stalls;
	u64 beat;
	u64 since;
	u64 last_rx;
	u64 last_tx;
	u64 retry_at;
	u64 backoff;
	struct dmring_sharing sharing;
	char why[DMRING_WHY_SIZE];
};

void dmring_session_init(struct dmring_session *s, enum dmring_dir dir, u32 dead_ms);
void dmring_session_set_dead(struct dmring_session *s, u32 dead_ms);
void dmring_session_enter(struct dmring_session *s, enum dmring_session_state state, u64 now);

#define DMRING_BEATS_PER_DEAD	3

/* Derive the heartbeat interval from the local dead timeout and the one in the peer's HELLO. */
void dmring_session_set_beat(struct dmring_session *s, u32 own_ms, u32 peer_ms);

/*
 * Note that the link has failed with @err. OUT connects again after a back-off, which is longest
 * for -ESTALE and -EPROTO. @rnd is a random number that varies the delay.
 */
void dmring_session_down(struct dmring_session *s, u64 now, u32 rnd, int err);

/* Is a frame of @type valid in this state? Returns 0 or -EPROTO. */
int dmring_session_check_type(const struct dmring_session *s, u8 type, char *why);

/*
 * Returns how long a connection attempt may stay unanswered (ns). It is short, because a new
 * attempt finds a host that has returned sooner than TCP's back-off does.
 */
u64 dmring_session_connect_timeout(const struct dmring_session *s);

/* Returns the handshake timeout, counted from the start of the connection (ns). */
u64 dmring_session_hello_timeout(const struct dmring_session *s);

/*
 * Returns the time of the next timeout or heartbeat, or ~0 if there is none. If @full is true, the
 * socket cannot take a heartbeat, so only timeouts count.
 */
u64 dmring_session_deadline(const struct dmring_session *s, bool full);

/*
 * Does this end send heartbeats? The acceptor starts right after its HELLO. The connector's dead
 * timeout runs from then on, and on a slow path the connector's first BEAT arrives much later.
 */
static inline bool dmring_session_beats(const struct dmring_session *s)
{
	return s->state == DMRING_SESSION_STREAM ||
	       (s->dir == DMRING_IN && s->state == DMRING_SESSION_HANDSHAKE);
}

/*
 * A host that is awake anyway sends a little early. On an idle ring, laps then set the pace. That
 * would end sharing: the connector can share only an answer, and the acceptor's next lap would
 * follow before the answer.
 */
static inline bool dmring_session_beat_due(const struct dmring_session *s, u64 now)
{
	bool shares = s->dir == DMRING_IN ? s->sharing.has_shared : s->sharing.shared;
	u64 early = shares ? 0 : s->beat / 4;

	return dmring_session_beats(s) && now >= s->last_tx + s->beat - early;
}

/* Has the connect, handshake or dead timeout expired? */
bool dmring_session_timed_out(const struct dmring_session *s, u64 now);

#endif /* _DMRING_CORE_SESSION_H */
