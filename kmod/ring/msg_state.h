/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The state of the message path, which the code in msg/ maintains. It is defined here because rings
 * and members embed it.
 */
#ifndef _DMRING_RING_MSG_STATE_H
#define _DMRING_RING_MSG_STATE_H

#include <linux/hrtimer.h>
#include <linux/wait.h>

#include "log.h"
#include "spaces.h"
#include "util/idset.h"

/*
 * In each member
 */

/* m->send: the member as a sender of broadcasts. Protected by ring->lock, unless noted. */
struct dmring_member_send {
	u64 count;			/* messages that have entered the log */
	u64 stable;			/* how many of those every host has received */
	u64 doubt;			/* first message that some hosts may lack, or 0 */
	u64 rejected;			/* input records that were rejected */
	u64 lost_told;			/* losses that write(2) has reported; member->lock */
	u64 last_no;			/* record number after its last message, or 0 */
	u64 read_seen;			/* sum of its read positions when last pumped */
	unsigned long sleeps;		/* its task's sleeps up to its last doorbell; lockless */
	unsigned long sleeps_seen;	/* @sleeps when last pumped */
	u64 count_at_sleep;		/* @count when @sleeps_seen last changed */
	bool was_stalled;		/* has waited for log space since then */
	u64 stream_start;		/* @count when it last read or paused */
	u64 poll_seen;			/* in polling mode: its in_tail at the last poll */
	struct list_head poll_node;	/* in ring->members.polling */
	struct list_head stall_node;	/* in ring->pump.stalled or .throttled */
	bool is_throttled;		/* in the latter, if in either */
	bool is_sender;			/* the pump has found a message; see msg/unconfirmed.c */
	bool is_unconfirmed;		/* it counts in ring->unconfirmed.senders */
	bool streamed;			/* has sent a stream since its last wait; a lockless hint */
	struct hrtimer doorbell;	/* for DMRING_ENTER_LATER; lockless */
};

/*
 * m->own. A member with DMRING_ATTACH_NO_ECHO or DMRING_ATTACH_OWN must recognize its own messages.
 * So its kernel page has a circular array of runs: ranges of index positions that hold them.
 * Protected by ring->lock. Waiters also read @tail without it.
 */
struct dmring_own_runs {
	u64 head;			/* the oldest run that the member has not read yet */
	u64 tail;			/* the next run to be written */
	u32 due;			/* own messages that have no index position yet */
	bool waits;			/* sending is blocked until one of those gets a position */
};

/* m->reader: the member as a reader of the log. Protected by ring->lock, unless noted. */
struct dmring_member_reader {
	struct list_head node;		/* in ring->members.reading, unless send-only */
	u64 cursor;			/* read position in the index; waiters read it locklessly */
	u64 floor;			/* lower bound of @cursor; 0 unless skipped as idle */
	u64 dropped;			/* records that it has missed */
	u64 dropped_told;		/* how many of those read(2) has reported */
	u64 gaps;			/* times that it was skipped as a reader */
	u64 gaps_seen;			/* @gaps when its lag was last reviewed */
	u64 lagged_at;			/* over the limit on lag: when it last lagged (ns), or 0 */
	u64 owes_until;			/* when the waits that it has caused are forgotten (ns) */
	struct dmring_index_counts start;	/* when it attached; invariant */
	u64 progress;			/* when last sampled; see msg/progress.c for these three */
	u64 out_head;			/* its position in the output space at that time */
	u64 out_end;			/* reading the output space is progress up to here */
	bool spared;			/* was skipped for being busy, and has not read since */
	bool joined_stream;		/* it attached while the ring was busy; invariant */
	bool is_reading;		/* has asked for messages; set from any context */
	/*
	 * Since when the member could have read (ns). The member stores 0 without the lock when it
	 * blocks in a send, because it cannot read until that send completes.
	 */
	u64 may_read_since;
};

/* m->wait: sleeping and waking. No lock protects it; msg/wake.c describes the ordering. */
struct dmring_member_wait {
	wait_queue_head_t wq;
	wait_queue_head_t private_wq;	/* waits with DMRING_ENTER_PRIVATE */
	wait_queue_head_t alert_wq;	/* polls for EPOLLRDBAND */
	atomic_t armed;			/* what it waits for: EPOLLIN, EPOLLPRI, EPOLLOUT */
	u32 space_wanted;		/* input space that it waits for (bytes); 0: a quarter */
	u32 woken_at;			/* low half of the time of its wake-up (ns), or 0 */
	bool was_long;			/* its last wait was long, so the next one does not spin */
	bool woken;			/* another thread has asked to end its wait for reading */
};

/*
 * In each ring
 */

/* A record that is only partly copied into the log. Protected by ring->lock. */
struct dmring_fill {
	bool active;			/* there is such a record */
	struct dmring_member *m;	/* its sender, or NULL if it comes from another host */
	struct dmring_source src;	/* its payload */
	u64 pos;			/* its position in the log */
	u32 head;			/* bytes of header and identity before the payload */
	u32 len;			/* bytes of payload */
	u16 type;
	bool has_watermark;		/* it has DMRING_REC_WATERMARK */
	u32 done;			/* bytes of payload that are copied */
	struct dmring_input in;		/* the input being consumed; kept while @active */
};

/* ring->pump: see msg/pump.c. Protected by ring->lock. */
struct dmring_pump {
	u32 next_slot;			/* where the round robin over the members continues */
	u8 direct_batches;		/* counts the batches of large unicasts */
	bool is_running;		/* the holder of the lock is the pump */
	bool leaver_was_last;		/* the last member served was one that has left */
	bool full;			/* a record waits for log space; also read locklessly */
	struct list_head stalled;	/* members that wait for log space, oldest first */
	struct list_head throttled;	/* the same for the limit on data in flight */
	u64 gathered;			/* log.tail when the thread last sent, or was asked to */
	/*
	 * Running total of the bytes copied into output spaces. Other work, such as a search, adds
	 * an equivalent number. The pump charges each increase to the budget of its batch.
	 */
	u64 cost;
	struct dmring_big *spent;	/* consumed buffers, to be freed after the unlock */
	const void *large;		/* whose payload is behind log.tail; only compared */
	struct dmring_fill fill;
	struct dmring_burst burst;	/* scratch space */
};

static inline bool dmring_senders_wait(const struct dmring_pump *pump)
{
	return !list_empty(&pump->stalled) || !list_empty(&pump->throttled);
}

/* ring->stream: notable places in the sequence of records. Protected by ring->lock. */
struct dmring_stream {
	u64 stable_next;		/* first record that is not yet reported as stable */
	u64 stable_seen;		/* this host's messages are reported stable up to here */
	u64 view_no;			/* record number of the last view event */
	u64 view_end;			/* index position after that event; 0 in the first view */
	u64 lost_no;			/* record number of the last view that lost messages */
};

/* ring->unconfirmed: see msg/unconfirmed.c. Protected by ring->lock. */
struct dmring_unconfirmed {
	u32 senders;			/* members whose next message could be lost unnoticed */
	bool is_drained;		/* this host accepts no messages */
};

/* ring->slow: the readers that block senders, see msg/slow.c. Protected by ring->lock. */
struct dmring_slow_state {
	struct dmring_member *reader;	/* the slowest reader, if known */
	bool watched;			/* the thread polls the readers; also read locklessly */
	bool must_look;			/* the thread is to look for lag, see msg/lag.c */
	bool has_lagging;		/* a member may be over the limit on lag */
	bool was_reading;		/* the timeout has restarted because of progress */
	u64 held_since;			/* since when readers have held senders back (ns) */
	u64 held_at;			/* when that was last seen (ns), or 0 */
	u64 blocked_at;			/* the last look for lag (ns) if senders waited, or 0 */
	u64 turned_at;			/* when the log last grew by half a window (ns) */
	u64 turned_tail;		/* log.tail at that time */
	u64 busy_until;			/* a stream is taken to run until then (ns) */
	u64 since;			/* start of the timeout (ns), or 0 */
	u64 target;			/* the timeout concerns readers below this index position */
	u64 topic_target;		/* and subscribers below this topic position */
};

/* ring->wake: whom to wake. No lock protects it; msg/wake.c describes the ordering. */
struct dmring_wake {
	u64 views_shown;		/* counts updates of the group page; written under lock */
	struct dmring_idset armed;	/* members that sleep or poll */
	struct dmring_idset touched;	/* with topics: members that may have become ready */
	struct dmring_idset alerted;	/* members with a new alert; only the thread uses it */
};

#endif /* _DMRING_RING_MSG_STATE_H */
