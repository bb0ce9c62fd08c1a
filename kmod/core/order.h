/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Delivery order. With "fifo", records are delivered on arrival. With "total" and "safe", one host
 * of the view, the sequencer, decides for all hosts. It announces the order in which the messages
 * arrived there. An ORDER frame lists runs: the next N messages of one origin, which is the host
 * that sent them first. Each host's messages stay in the order in which it sent them.
 *
 *	 delivered          have
 *	   |  known, safe    |
 *	---+-----------------+---> order positions, from 0; they continue across views
 *	        ^ link: sent to the successor      (stable: known to every host)
 *
 * On every link, a record is sent before its position. An ORDER frame for a record that has not
 * arrived is therefore a protocol error. When a view ends, its last messages may have no position;
 * they are then ordered by origin. Runs need no storage: they are generated from the table when
 * they are sent, also after a reconnect.
 *
 * A delivered record takes the next index position. Index positions are local to a host, because
 * they include its local events.
 *
 * The ring lock protects all state.
 */
#ifndef _DMRING_CORE_ORDER_H
#define _DMRING_CORE_ORDER_H

#include "types.h"
#include "wire.h"

struct dmring_retain;
struct dmring_view;

/*
 * An entry of two arrays that share one table, which has as many entries as the retention table.
 * Both members hold the low half of a 64-bit number. A ring with "order fifo" has no such table.
 */
struct dmring_place {
	/*
	 * Indexed by record number. Until the record has a position, this is the next record in its
	 * queue. After delivery it is its index position, or its order position if it has no other.
	 */
	u32 at;
	/* Indexed by order position: the number of the record at that position */
	u32 no;
};

/* Records of one origin that wait for a position, or local events that wait for delivery */
struct dmring_queue {
	u32 head;
	u32 tail;
	u32 count;
};

/**
 * struct dmring_ordering - local state of the order
 * @kind: DMRING_ORDER_*; FIFO in a ring with scope machine
 * @alone: the view has no other host, so this host uses its own arrival order
 * @awaits_stable: only stable positions are delivered: with "safe", or after a stall (core-stall.c)
 * @sequencer: index of the sequencer in the view
 * @table: provided by the caller
 * @have: the order is known up to this position
 * @event_end: the position after the last ring event or view that has one
 * @link: sent to the successor up to this position
 * @stable: known to every host up to this position
 * @floor: @stable when the link to the successor began to connect
 * @delivered: delivered up to this position
 * @dropped: once delivery reaches this position, older records without a position are dropped
 * @index: the next index position. "fifo" uses only this member and @delivered, which then counts
 *         records.
 * @held: every host knows the order of the delivered records below this index position
 * @held_to: order position up to which @held was computed
 * @queue: by origin index; the last queue holds local events
 */
struct dmring_ordering {
	u8 kind;
	bool alone;
	bool awaits_stable;
	u16 sequencer;
	struct dmring_place *table;
	u64 have;
	u64 event_end;
	u64 link;
	u64 stable;
	u64 floor;
	u64 delivered;
	u64 dropped;
	u64 index;
	u64 held;
	u64 held_to;
	struct dmring_queue queue[DMRING_HOSTS_MAX + 1];
};

/* @table must have as many entries as the retention table. It is NULL for "fifo". */
void dmring_order_init(struct dmring_ordering *o, u8 kind, struct dmring_place *table);

/*
 * Switch to a view in which no origin has a record yet. The ordered records of the old view are
 * delivered first. For @sequencer and @alone, see struct dmring_ordering.
 */
void dmring_order_set_view(struct dmring_ordering *o, const struct dmring_view *v,
			   u16 sequencer, bool alone);

/*
 * End a view of a ring with a total order. dmring_order_close() gives the remaining records their
 * positions, which are the same on all hosts that have the same records. It then gives the last
 * position to record @no, which announces the next view.
 *
 * A host that cannot know what the other hosts have agreed on calls dmring_order_drop() first.
 * Nothing from position @end on is then delivered. The undelivered records before @end get the last
 * positions before @base, where the next view begins. They must move by less than the table size,
 * or else fill at most half of the table.
 */
void dmring_order_close(struct dmring_retain *r, u64 no);
void dmring_order_drop(struct dmring_retain *r, u64 end, u64 base);

/* Returns the position up to which records may be delivered now. */
u64 dmring_order_deliverable(const struct dmring_ordering *o);

/* Give the new record @no a position, or queue it until its position arrives. Not for "fifo". */
void dmring_order_add(struct dmring_retain *r, u64 no);

/* Store the next record to deliver in *@no; false if none is ready. Not for "fifo". */
bool dmring_order_next(struct dmring_retain *r, u64 *no);

/*
 * Return the index position of the delivered record @no, and whether every host knows its position
 * in the order. Not for "fifo".
 */
u64 dmring_order_index(const struct dmring_retain *r, u64 no);
bool dmring_order_is_held(const struct dmring_retain *r, u64 no);

/* Returns the record at the first position that is not stable, or else the next record number. */
u64 dmring_order_first_unstable(const struct dmring_retain *r);

/*
 * Fill the runs of @f from position @pos on, as far as their records are before record @end.
 * Returns the position after them.
 */
u64 dmring_order_list(const struct dmring_retain *r, const struct dmring_view *v, u64 pos, u64 end,
		      struct dmring_order_frame *f);

/* Would dmring_order_build() return true? */
bool dmring_order_pending(const struct dmring_retain *r);

/*
 * Returns how many of @count records of one origin, from the first unsent record @no on, may be
 * sent before the next ORDER frame. If none may, that frame is pending. Only for "total".
 */
u32 dmring_order_limit(const struct dmring_retain *r, u64 no, u32 count);

/*
 * Build the next ORDER frame, covering only records that the successor has. Returns false if
 * nothing is pending. Call dmring_order_sent() once the frame is sent.
 */
bool dmring_order_build(const struct dmring_retain *r, const struct dmring_view *v,
			struct dmring_order_frame *f);
void dmring_order_sent(struct dmring_retain *r, const struct dmring_order_frame *f);

/*
 * Apply an ORDER frame from the predecessor, skipping known positions. Returns 0, or -EPROTO
 * without any change if the frame leaves a gap or refers to missing records.
 */
int dmring_order_apply(struct dmring_retain *r, const struct dmring_view *v,
		       const struct dmring_order_frame *f, char *why);

/* Note that every host knows the order up to @stable, which is at most what this host knows. */
void dmring_order_set_stable(struct dmring_retain *r, u64 stable);

/*
 * After a reconnect the successor reports position @have. The check returns -EPROTO if that was
 * never sent, or if the successor has lost positions. dmring_order_resume() continues from @have.
 */
int dmring_order_check_resume(const struct dmring_retain *r, u64 have, char *why);
void dmring_order_resume(struct dmring_retain *r, u64 have);

#endif /* _DMRING_CORE_ORDER_H */
