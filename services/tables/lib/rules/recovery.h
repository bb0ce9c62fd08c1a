/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The rules for restoring a table, and for the writes of a keeper that make a restore safe
 * (sans-IO)
 *
 * When no replica has the table, each member sends a bid, and the winner begins a new epoch. A
 * keeper is a member that stores the table. Beside its table file it has a floor file, which
 * reveals when the table file is lost or old. Documentation/internals/table-protocol.rst explains
 * why this is safe.
 */
#ifndef DMT_RULES_RECOVERY_H
#define DMT_RULES_RECOVERY_H

#include "common/text/table-record.h"
#include "voters.h"

/* Flags of a session in its JOIN and BID messages */
#define DMT_CREATES	0x1U	/* may begin an empty table */
#define DMT_KEEPS	0x2U	/* stores the table */
#define DMT_IMPATIENT	0x4U	/* no longer waits for other keepers */
#define DMT_SERVES	0x8U	/* has the table, and has announced that with READY */
#define DMT_MODERN	0x10U	/* always sent, and never read: release 1.4 requires it */
#define DMT_NO_COPY	0x20U	/* needs no copy: it has a replica, or reads its keeper's */
#define DMT_CLIENT	0x40U	/* has no replica of its own */
#define DMT_DISK	0x80U	/* a keeper that reports what it stores; it bids its file */
#define DMT_UNSYNCED	0x100U	/* a keeper with the option nosync */
#define DMT_DAMAGED	0x200U	/* its file is unreadable, or is missing from a stored table */
#define DMT_OUTDATED	0x400U	/* its file may be older than one that it had before */
#define DMT_COPYING	0x800U	/* waits for a copy */
#define DMT_GUARDED	0x1000U	/* when it ends, even by a crash, its locks stay blocked a while */
#define DMT_RECORDED	0x2000U	/* its host's record says that keepers have stored the table */
#define DMT_WATERMARKS	0x4000U	/* each of its STORED messages has DMRING_REC_WATERMARK */
#define DMT_ASSEMBLES	0x8000U	/* knows DMT_PART and DMT_OP_REPLACE, unlike release 1.4 */
#define DMT_RESET	0x10000U	/* its host's record ends with a reset */

/**
 * struct dmt_bid - the state that a member could restore
 * @id: the table's ID; 0 if it has never been written
 * @version: 0 if the member has no state
 * @floor: the highest version or epoch that the member's disk has ever recorded
 */
struct dmt_bid {
	__u64 session;
	__u32 node;
	__u32 flags;
	__u64 id;
	__u64 version;
	__u64 floor;
	struct dmt_voters voters;
};

/**
 * struct dmt_ballot - the bids of one round of the election
 * @hosts: the number of hosts that may have a keeper, including those that are down
 * @in_view: the number of hosts that are reachable now, but at most @hosts
 * @settled: the grace period is over, in which keepers that start together can all bid
 */
struct dmt_ballot {
	const struct dmt_bid *const *bid;
	size_t count;
	unsigned int hosts;
	unsigned int in_view;
	bool settled;
};

enum dmt_recovery_action {
	DMT_NO_TABLE,		/* no member has a state, and none may create a table */
	DMT_AWAIT_KEEPER,	/* the keeper on @node may have a newer state */
	DMT_AWAIT_DISK,		/* the keeper on @node has lost its file; too few are intact */
	DMT_AWAIT_HOSTS,	/* a host without a running keeper may have the table */
	DMT_AWAIT_REPAIR,	/* only a missing or damaged file, as on @node, may have it */
	DMT_AWAIT_START,	/* keepers have stored the table, but none is running */
	DMT_CREATE,
	DMT_RESTORE,		/* a majority of intact disks has every acknowledged commit */
	DMT_SALVAGE,		/* restore the newest known state; commits may be lost */
};

/* If @action is DMT_CREATE or later in the enum, the bidder @winner starts the table. */
struct dmt_decision {
	enum dmt_recovery_action action;
	__u32 node;
	const struct dmt_bid *winner;
};

/* Returns true if, in the state of @b, commits were acknowledged only once they were on disk. */
bool dmt_is_durable(const struct dmt_bid *b);
/* Returns true if @b is a state of the table that has @id and @voters. */
bool dmt_is_same_table(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters);
/* Returns the version up to which the live table is known to have the history of @stored, or 0. */
__u64 dmt_last_shared(const struct dmt_bid *stored, __u64 id, __u64 version,
		      const struct dmt_voters *voters);
/* Returns true if the file @stored may have acknowledged commits that the live table lacks. */
bool dmt_is_superseded(const struct dmt_bid *stored, __u64 id, __u64 version,
		       const struct dmt_voters *voters);
/*
 * Returns true if the live table (@id, @voters) must be dropped, because the joining member @b has
 * a different table of higher rank, such as a stored one.
 */
bool dmt_must_give_way(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters);
/*
 * Adjusts the bid @b to the @record of its host (common/text/table-record.h). Each member does this
 * before it sends a bid, so that all members decide from the same facts.
 */
void dmt_bid_apply_record(struct dmt_bid *b, __u64 record);
/* All members get the same winner from the same bids in the same order. */
struct dmt_decision dmt_recovery_decide(const struct dmt_ballot *ballot);
/* Computes the voters @v with which the winner begins the new epoch. @now is Unix time in µs. */
void dmt_recovery_found(const struct dmt_ballot *ballot, const struct dmt_decision *decision,
			__u64 now, struct dmt_voters *v);

/* ---- disk-actions.c ---- */

/**
 * struct dmt_floor - the contents of a keeper's floor file; all zero if that is missing or damaged
 * @version: the highest version that was stored, or the latest epoch that was promised
 * @began: the keeper's table file has reached at least this epoch; 0 if that is unknown
 * @position: the table file has reached at least this position (dmt_position()) in that epoch
 */
struct dmt_floor {
	__u64 version;
	__u64 began;
	__u64 position;
};

/* A keeper repeats these actions until one of the last three, or a failure. Then it reports. */
enum dmt_disk_action {
	DMT_PROMISE,	/* write and sync dmt_floor_promised() */
	DMT_STORE,	/* write and sync the offered state */
	DMT_SETTLE,	/* write and sync dmt_floor_raised() */
	DMT_RAISE,	/* write dmt_floor_raised() without a sync */
	DMT_REST,	/* only sync the floor, if it has been raised without a sync */
};

/* @behind: the table file lacks the replica's latest state. @settle: the floor is due a sync. */
enum dmt_disk_action dmt_next_action(const struct dmt_floor *floor,
				     const struct dmt_voters *offered, bool behind, bool settle);
/* Below, @stored and @version describe the table file. They are zero if that file has no state. */
struct dmt_floor dmt_floor_promised(struct dmt_floor floor, const struct dmt_voters *stored,
				    __u64 version, __u64 epoch);
struct dmt_floor dmt_floor_raised(struct dmt_floor floor, const struct dmt_voters *stored,
				  __u64 version);
/* Returns true unless @floor proves that the table file is the keeper's latest one. */
bool dmt_is_outdated(const struct dmt_floor *floor, const struct dmt_voters *stored, __u64 version);

#endif /* DMT_RULES_RECOVERY_H */
