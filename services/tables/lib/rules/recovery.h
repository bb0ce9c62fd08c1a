/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: which state to restore when no replica is live, and when that is safe
 *
 * Sans-IO. Documentation/internals/table-protocol.rst has the argument.
 */
#ifndef LIBDMRING_TABLE_RULES_RECOVERY_H
#define LIBDMRING_TABLE_RULES_RECOVERY_H

#include "voters.h"

/* Flags of a session, as it introduces itself. Older libraries know the first four. */
#define DMT_CREATES	0x1U	/* may begin an empty table */
#define DMT_KEEPS	0x2U	/* stores the table */
#define DMT_IMPATIENT	0x4U	/* no longer waits for other keepers */
#define DMT_SERVES	0x8U	/* has sent READY */
#define DMT_MODERN	0x10U	/* knows all of the following, and the later messages */
#define DMT_NO_COPY	0x20U	/* has a replica, or reads that of its host's keeper */
#define DMT_CLIENT	0x40U	/* has no replica of its own */
#define DMT_DISK	0x80U	/* a keeper that reports what it has stored; the bid is its file */
#define DMT_UNSYNCED	0x100U	/* a keeper with the option nosync */
#define DMT_DAMAGED	0x200U	/* its file is unreadable */
#define DMT_OUTDATED	0x400U	/* its file may be older than one that it had before */
#define DMT_COPYING	0x800U	/* waits for a copy */
#define DMT_GUARDED	0x1000U	/* its locks are fenced however it ends */

/**
 * struct dmt_bid - the state that a member could restore
 * @id: the table's ID; 0 if it has never been written
 * @version: 0 if the member has no state
 * @floor: the highest version that its disk has seen or promised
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
 * struct dmt_ballot - the bids of one round
 * @hosts: the number of hosts of the ring, including those that are down
 * @in_view: how many of them are in the view
 * @settled: keepers that start at about the same time have had time to bid
 */
struct dmt_ballot {
	const struct dmt_bid *const *bid;
	size_t count;
	unsigned int hosts;
	unsigned int in_view;
	bool settled;
};

enum dmt_ruling {
	DMT_NO_TABLE,		/* nobody has a state, or may create one */
	DMT_AWAIT_KEEPER,	/* the keeper on @node may have a newer state */
	DMT_AWAIT_DISK,		/* the keeper on @node has lost its file; too few are intact */
	DMT_AWAIT_HOSTS,	/* a host without a running keeper may have the table */
	DMT_AWAIT_REPAIR,	/* so may the damaged file on @node, and no other file has it */
	DMT_CREATE,
	DMT_RESTORE,		/* by a majority; with every commit that has waited for the disks */
	DMT_SALVAGE,		/* restore the newest state that is known */
};

/* @winner founds the table if @ruling is at least DMT_CREATE. */
struct dmt_verdict {
	enum dmt_ruling ruling;
	__u32 node;
	const struct dmt_bid *winner;
};

/* Did commits wait for the disks? */
bool dmt_is_durable(const struct dmt_bid *b);
/* Are the two states of one table? */
bool dmt_is_same_table(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters);
/* May the file @stored have acknowledged commits that the live table lacks? */
bool dmt_is_superseded(const struct dmt_bid *stored, __u64 id, __u64 version,
		       const struct dmt_voters *voters);
/* Must the live table end, because @b has the real one? @legacy: older libraries hold it */
bool dmt_must_give_way(const struct dmt_bid *b, __u64 id, const struct dmt_voters *voters,
		       bool legacy);
/* All members get the same winner from the same bids in the same order. */
struct dmt_verdict dmt_recovery_decide(const struct dmt_ballot *ballot);
/* The voters with which the winner begins a new epoch. @now: CLOCK_REALTIME (µs) */
void dmt_recovery_found(const struct dmt_ballot *ballot, const struct dmt_verdict *verdict,
			__u64 now, struct dmt_voters *v);

#endif /* LIBDMRING_TABLE_RULES_RECOVERY_H */
