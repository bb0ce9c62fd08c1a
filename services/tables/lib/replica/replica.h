/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: a replica, which applies the ring's messages to an arena
 *
 *   SEEKING --first piece--> COPYING --last piece--> REPLAYING --backlog applied--> LIVE
 *      '--------------------------------its own FOUND--------------------------------^
 *
 * Whatever breaks the sequence of messages leads back to SEEKING. A keeper's replica and a private
 * one differ only in having a disk and clients. Used only by the table's thread.
 */
#ifndef LIBDMRING_TABLE_REPLICA_REPLICA_H
#define LIBDMRING_TABLE_REPLICA_REPLICA_H

#include "../keeper/disk.h"
#include "../keeper/share.h"
#include "transfer.h"

#define DMT_BATCH	64	/* messages between two looks at what is due */

enum dmt_phase {
	DMT_SEEKING,	/* has no copy, and none has begun to arrive */
	DMT_LOADING,
	DMT_REPLAYING,	/* applies what was delivered during the copy */
	DMT_LIVE,
};

/* What a break in the sequence means for the session */
enum dmt_break {
	DMT_INTACT,
	DMT_GAP,	/* it may have lasted */
	DMT_LOST,	/* it has ended, or must end */
};

/**
 * struct dmt_attempt - one JOIN; begins as zeros
 * @round: of the JOIN, 0 until that is sent
 * @placed: the JOIN has been delivered: the copy is of that place in the order
 * @takes_legacy: an older library's copy will do
 * @tentative: it has such a copy, and its READY has not been delivered
 * @claimed: that READY is sent
 * @deadline: for the next piece (ns)
 * @backlog: what was delivered since the JOIN
 * @replayed: bytes of @backlog that are applied
 */
struct dmt_attempt {
	__u64 round;
	bool placed;
	bool takes_legacy;
	bool tentative;
	bool claimed;
	__u64 deadline;
	struct dmt_intake intake;
	struct dmt_buf backlog;
	size_t replayed;
};

/**
 * struct dmt_round - the election of a founder that the latest JOIN has opened
 * @id: 0 once a copy, a founder or a view has closed it
 * @bids: array of struct dmt_bid, one for each session
 * @sent: the BID that this member has sent last, or empty
 * @unseen: its BIDs that have not been delivered
 * @claimed: it has sent FOUND, to begin with @voters
 * @restores: and with the entries of its fallback
 * @fences: while the holder of a lock may still be at work
 */
struct dmt_round {
	__u64 id;
	struct dmt_buf bids;
	struct dmt_buf sent;
	unsigned int unseen;
	bool claimed;
	bool restores;
	bool fences;
	struct dmt_voters voters;
};

/**
 * struct dmt_replica - times are in ns
 * @flags: DMT_CREATES, DMT_KEEPS and DMT_UNSYNCED
 * @needs_keeper: DMT_CONF names a keeper, so commits wait while there is none
 * @waits: a handle that does not find the table keeps looking
 * @patience_ms: of a keeper, for the other keepers; negative for no limit
 * @disk: of a keeper with a file; otherwise NULL
 * @session: its handle's
 * @join_at: no JOIN is sent before this time
 * @leaving: the handle is being closed
 * @listed: once the state lists @session, the table's version at that time; otherwise 0
 * @error: why the replica has ended, or 0
 * @broken: since the handle has last cleared it
 * @own_round: of the session's latest JOIN that was delivered
 * @why: it is not live
 * @fallback: the best state that it has while it is not live
 * @bid: describes @fallback
 * @attempts: that have failed in this session
 * @seeking_since: when the first JOIN was delivered in this session and view, or 0
 * @ready_due: READY is to be sent
 * @audit_at: time of the next audit
 * @probes: of the audit that are on their way
 * @expiring: a transaction that deletes expired entries is on its way
 * @fence_until: by CLOCK_BOOTTIME; 0 while no key is fenced
 * @skipped: foreign messages
 * @scratch: the message in hand
 */
struct dmt_replica {
	struct dmt_link *link;
	__u32 flags;
	bool needs_keeper;
	bool waits;
	int patience_ms;
	struct dmt_disk *disk;
	struct dmt_share share;

	__u64 session;
	__u64 join_at;
	bool leaving;

	enum dmt_phase phase;
	__u64 listed;
	int error;
	enum dmt_break broken;
	__u64 own_round;
	char why[DMT_WHY_SIZE];

	struct dmt_state state;
	struct dmt_snapshot fallback;
	struct dmt_bid bid;
	struct dmt_attempt attempt;
	__u32 attempts;
	struct dmt_round round;
	__u64 seeking_since;
	struct dmt_donor donor;
	bool ready_due;
	__u64 audit_at;
	unsigned int probes;
	bool expiring;
	__u64 fence_until;
	__u64 skipped;
	struct dmt_buf scratch;
};

/* loop.c. 0, or -errno and a message. @o: the handle's options */
int dmt_replica_create(struct dmt_replica **r, struct dmt_link *link,
		       const struct dmring_table_opts *o);
/* -errno and a message if a keeper's file lacks the latest changes */
int dmt_replica_destroy(struct dmt_replica *r);
/* The old session has ended. A live replica stays live. */
void dmt_replica_set_session(struct dmt_replica *r, __u64 session);
/* Send what is due, wait up to @timeout_ms for messages, apply them, and publish the result */
void dmt_replica_run(struct dmt_replica *r, int timeout_ms);
/* While @leaving: does nobody depend on it any more? */
bool dmt_replica_may_leave(const struct dmt_replica *r);

/* replica.c. @type: DMRING_REC_* */
void dmt_replica_deliver(struct dmt_replica *r, unsigned int type, struct dmt_bytes bytes);
/* Apply up to @count records of the backlog */
void dmt_replica_replay(struct dmt_replica *r, unsigned int count);

/* attempt.c */
void dmt_replica_explain(struct dmt_replica *r, const char *fmt, ...)
	__attribute((format(printf, 2, 3)));
/* Restore from the published state of @arena, if that is readable and there is no disk */
void dmt_replica_fall_back_on(struct dmt_replica *r, struct dmt_arena *arena);
/* The sequence of messages is broken. With an @error, the replica ends. @why may be NULL. */
void dmt_replica_reset(struct dmt_replica *r, enum dmt_break how, int error, const char *why);
void dmt_attempt_clear(struct dmt_attempt *a);
/* The JOIN or a piece has come: wait for more */
void dmt_attempt_extend(struct dmt_replica *r);
void dmt_attempt_again(struct dmt_replica *r);
/* 0 closes the round */
void dmt_round_open(struct dmt_round *round, __u64 id);

/* election.c */
void dmt_round_add_bid(struct dmt_replica *r, const struct dmt_msg *m);
/* Has a keeper of this host bid in the round? */
bool dmt_round_has_local_keeper(const struct dmt_replica *r);
/* Will no replica of this library have the table, unless this one takes an older one's copy? */
bool dmt_needs_legacy_copy(const struct dmt_replica *r);
/* While it is not listed: send what is due. -ESRCH there is no table; errors of the link */
int dmt_join_step(struct dmt_replica *r);

/* departures.c: while live, at least once a second; errors of the link */
int dmt_audit(struct dmt_replica *r);
void dmt_audit_probed(struct dmt_replica *r, const struct dmt_msg *probe);

/* expiry.c: while live. Returns the time until it is due again (ms), or an error of the link */
int dmt_expire(struct dmt_replica *r);
/* Start and end the wait for holders that were cut off */
void dmt_fence_update(struct dmt_replica *r);

#endif /* LIBDMRING_TABLE_REPLICA_REPLICA_H */
