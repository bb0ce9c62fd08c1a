/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Express copies give small records a path of two hops, whatever the size of the ring. Each host
 * keeps a direct link to the sequencer, and sends it copies of its own records. The sequencer sends
 * copies of all records, and their positions in the total order, to all hosts. The ring carries the
 * same records, and the first copy wins.
 *
 * A link carries all that its receiver may lack of the sender's log, in log order. So streams have
 * no gaps, and a cause precedes its effect. A frame is "complete" if it reaches the end of the log.
 * Only such a frame acknowledges records, so no ack overtakes a record.
 *
 * The sequencer "covers" the ring while it sends complete frames to all hosts. The ring's links may
 * then delay their output; see dmring_core_defers().
 *
 * On a small ring without a total order, copies take one hop. All hosts have links to each other,
 * and each does the sequencer's work for its own records. A frame is then complete if its receiver
 * has all of those. Records of third hosts travel only as their possible causes.
 *
 * Documentation/internals/express-copies.rst has the format. The ring lock protects all state.
 */
#ifndef DMRING_CORE_EXPRESS_H
#define DMRING_CORE_EXPRESS_H

#include "../core.h"

/* The header of a frame, and the longest frame (bytes) */
#define DMRING_EXPRESS_HEAD	40U
#define DMRING_EXPRESS_RECORDS	(DMRING_EXPRESS_COST / DMRING_COST_MIN)
#define DMRING_EXPRESS_MAX	(DMRING_EXPRESS_HEAD + DMRING_EXPRESS_COST + \
				 DMRING_EXPRESS_RECORDS * DMRING_WIRE_DATA + \
				 DMRING_EXPRESS_RECORDS / DMRING_ORDER_RUNS * DMRING_WIRE_ORDER_MAX)

/* Flags of a frame */
#define DMRING_EXPRESS_COMPLETE	0x01
#define DMRING_EXPRESS_URGENT	0x02	/* somebody waits until the records so far are stable */
#define DMRING_EXPRESS_COVERED	0x04	/* from the sequencer: it covers the ring */

struct dmring_mesh;
struct dmring_mesh_peer;

/**
 * struct dmring_express_flow - flow control of one link; the byte counts wrap around
 * @sent: bytes of the frames that were sent with content or as urgent
 * @acked: how many of those the peer has acknowledged
 * @progress_at: when the link was last seen to be idle or to make progress; 0 to look again
 * @timed: a value that @acked must exceed without any delay on the peer
 * @timed_at: since when it has not, or 0
 * @received: bytes of such frames from the peer
 * @reported: how many of those this host has acknowledged
 * @owed_since: when @reported was first seen to lag, or 0
 */
struct dmring_express_flow {
	u32 sent;
	u32 acked;
	u64 progress_at;
	u32 timed;
	u64 timed_at;
	u32 received;
	u32 reported;
	u64 owed_since;
};

/**
 * struct dmring_express_link - the copies on one link; it starts as zeros, except for @index
 * @index: of the peer in the view
 * @is_due: a frame is to be sent
 * @is_stalled: the peer has stopped acknowledging frames
 * @is_covered: the last frame of the sequencer, or with one hop of this host, declared the cover
 * @flow: flow control
 * @next: the peer has, or has been sent, all records before this number
 * @urged: @next after the last urgent frame
 * @sync_pos: the sequencer's @next after its last frame; other hosts learn it from complete frames
 * @position: on the sequencer: the order position that corresponds to @next
 * @is_behind: on the sequencer, or with one hop: the last frame of the peer was not complete
 * @confirmed: on the sequencer: the peer has all records before this number
 * @told_stable: on the sequencer: the peer was told that its records are stable up to here
 * @told_ordered: on the sequencer: the same for the total order
 * @last_seq: on the sequencer: the peer's last record, as of the last poll
 * @last_position: on the sequencer: an order position after that record
 * @sent_seq: with one hop: the last own record on the link. @confirmed is such a number, too
 * @covered_seq: with one hop: the peer has sent its records up to here to all hosts
 */
struct dmring_express_link {
	u16 index;
	bool is_due;
	bool is_stalled;
	bool is_covered;
	struct dmring_express_flow flow;
	u64 next;
	u64 urged;
	u64 sync_pos;

	u64 position;
	bool is_behind;
	u64 confirmed;
	u64 told_stable;
	u64 told_ordered;
	union {
		struct {
			u64 last_seq;
			u64 last_position;
		};
		struct {
			u64 sent_seq;
			u64 covered_seq;
		};
	};
};

/**
 * struct dmring_express - the copies of one host; initially zeros
 * @is_started: the links of this view have been asked for
 * @has_budget: the ring's traffic was within the budget at the last poll
 * @covers: on the sequencer, or with one hop: this host covered the ring at the last poll
 * @paid_at: when the budget will have paid for the traffic so far (ns)
 * @paused_until: on such a host: there is no budget until then, because of congestion (ns)
 * @pause: the length of the last such pause (ns)
 * @charged_no: dmring_retain.next at the last poll
 * @charged_tail: dmring_retain.tail at the last poll
 * @own_seq: this host's last own record at the last poll
 * @own_at: when a poll first saw that record
 * @oldest: no peer needs a record before this number
 * @copies: total records that arrived first as a copy
 * @shared: not on the sequencer: by origin, the last record that has crossed the link
 */
struct dmring_express {
	bool is_started;
	bool has_budget;
	bool covers;
	u64 paid_at;
	u64 paused_until;
	u64 pause;
	u64 charged_no;
	u32 charged_tail;
	u64 own_seq;
	u64 own_at;
	u64 oldest;
	u64 copies;
	u64 shared[DMRING_HOSTS_MAX];
};

/*
 * express-send.c
 */

/*
 * Decide which links send a frame, and whether the ring may defer its output. Whoever has the role
 * of the link thread calls this before each output on the ring, and after each received frame.
 */
void dmring_express_poll(struct dmring_mesh *m, u64 now);

/* Write the whole DATA frame of record @no to @buf, and return its length. */
typedef u32 dmring_copy_fn(void *ring, u64 no, u8 *buf);

/*
 * Write the frame that is due for @peer to @buf, which has DMRING_EXPRESS_MAX bytes. Returns its
 * length, or 0. The frame follows the output of dmring_mesh_gather().
 */
u32 dmring_express_put(struct dmring_mesh *m, struct dmring_mesh_peer *peer, dmring_copy_fn *copy,
		       u8 *buf);

/*
 * express-receive.c
 */

/**
 * struct dmring_express_frame - a received frame
 * @peer: its sender
 * @buf: the frame
 * @len: its length (bytes)
 * @at: offset of the next DATA or ORDER frame in it
 * @has_unicast: one of its records is a unicast
 * @rx: the record that dmring_express_next() has found
 * @payload: of that record
 */
struct dmring_express_frame {
	struct dmring_mesh_peer *peer;
	const u8 *buf;
	u32 len;
	u32 at;
	bool has_unicast;
	struct dmring_rx rx;
	const u8 *payload;
};

/* Check the structure of a whole frame, and fill @f. Returns 0 or -EPROTO, and changes nothing. */
int dmring_express_open(const struct dmring_mesh *m, struct dmring_mesh_peer *peer, const u8 *buf,
			u32 len, struct dmring_express_frame *f, char *why);

/*
 * Returns 1 if @f has a further new record, 0 when the whole frame is applied, or -EPROTO. The
 * caller checks and stores each record and calls dmring_core_deliver(), without releasing the lock.
 */
int dmring_express_next(struct dmring_mesh *m, struct dmring_express_frame *f, char *why);

#endif /* DMRING_CORE_EXPRESS_H */
