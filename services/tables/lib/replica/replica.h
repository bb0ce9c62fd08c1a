/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * A replica, which applies the ring's messages to an arena. Only the table's thread uses it.
 *
 *   SEEKING --first piece--> LOADING --last piece--> REPLAYING --replay complete--> LIVE
 *      '--------------------------------its own FOUND--------------------------------^
 *
 * A joiner sends JOIN, and a live replica (the donor) sends it a copy in pieces. If no replica is
 * live, the members send BIDs, and the winner starts the table with FOUND. Any break in the
 * sequence of messages leads back to SEEKING. A keeper's replica also has a disk and serves local
 * clients.
 */
#ifndef DMT_REPLICA_REPLICA_H
#define DMT_REPLICA_REPLICA_H

#include "../keeper/disk.h"
#include "../keeper/server.h"

#define DMT_RECEIVE_MAX	64	/* messages that are read before the replica sends and publishes */

enum dmt_phase {
	DMT_SEEKING,	/* has no table, and no piece of a copy has arrived */
	DMT_LOADING,
	DMT_REPLAYING,	/* applies what was delivered during the copy */
	DMT_LIVE,
};

/* What a break in the sequence of messages means for the handle's session */
enum dmt_break {
	DMT_INTACT,
	DMT_GAP,	/* messages were missed, but the session may still exist */
	DMT_LOST,	/* the session has ended, or the handle must end it */
};

/**
 * struct dmt_donor - the copies that a replica is sending
 * @copies: a round-robin queue; each copy sends one piece in its turn
 * @in_flight: the number of pieces that were sent and have not been delivered yet
 */
struct dmt_donor {
	struct cds_list_head copies;
	unsigned int in_flight;
};

/**
 * struct dmt_receiver - a copy that is being received
 * @donor: the session that sends the copy, or 0 before the first piece
 * @rest: the start of a record whose end is in a later piece
 * @offset: the number of bytes received
 */
struct dmt_receiver {
	struct dmt_loader loader;
	__u64 donor;
	struct dmt_buf rest;
	__u64 offset;
};

/**
 * struct dmt_attempt - one attempt to get a copy of the table; starts as all zeros
 * @round: the random number in the JOIN; 0 until the JOIN is sent
 * @placed: the JOIN has been delivered; the copy shows the table at that point
 * @deadline: the next piece must arrive by this time (ns)
 * @postponed: the messages and events that were delivered after the JOIN
 * @replayed: the number of bytes of @postponed that have been applied
 */
struct dmt_attempt {
	__u64 round;
	bool placed;
	__u64 deadline;
	struct dmt_receiver receiver;
	struct dmt_buf postponed;
	size_t replayed;
};

/**
 * struct dmt_round - the election of a member that starts the table; each JOIN opens a new round
 * @id: the number in that JOIN; 0 once a copy, a FOUND or a view change has closed the round
 * @bids: an array of struct dmt_bid, with the latest bid of each session
 * @sent: the BID that this member has sent last, or empty
 * @unseen: the number of this member's BIDs that have not been delivered yet
 * @claimed: this member has sent FOUND, and will start the table with @voters
 * @restores: it will start with the entries of dmt_replica.fallback, instead of an empty table
 * @fences: it will block all locks for a while, because an old holder may still be working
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
 * struct dmt_replica - the state of a replica; times are in ns
 * @flags: DMT_CREATES, DMT_KEEPS and DMT_UNSYNCED
 * @expects_keeper: it does not create the table, but waits if the ring has keepers for it
 * @is_temporary: it is a keeper that ends when its host has another one
 * @waits: if no table exists, keep looking instead of failing with -ESRCH
 * @patience_ms: how long a keeper waits for the other keepers; negative for no limit
 * @keepers: the number of hosts that have a keeper; 0 for all
 * @disk: the disk thread of a keeper with a file; otherwise NULL
 * @session: the current session of the handle that runs this replica
 * @join_at: no JOIN is sent before this time
 * @leaving: the handle is being closed
 * @listed: the table's version when @session was added to the state; 0 while it is not listed
 * @error: why the replica has ended, or 0
 * @broken: the worst break since the handle last reset this field
 * @own_round: the number in the latest JOIN of @session that was delivered
 * @why: the error message that explains why the replica is not live
 * @fallback: the state that this member could restore while it is not live
 * @bid: describes @fallback
 * @live_until: when the replica last lost its table, by CLOCK_BOOTTIME (ms), or 0
 * @attempts: the number of failed attempts to get a copy in this session
 * @seeking_since: when the first JOIN was delivered in this session and view, or 0
 * @was_written: the table already had a commit when this replica got it
 * @record_by: when a keeper stops waiting for ringd to record the table, or 0
 * @ready_due: a READY message still has to be sent
 * @audit_at: when to look next for sessions whose members have vanished
 * @probes: the number of PROBE messages that were sent and have not been delivered
 * @expiring: our transaction that deletes expired entries has not been delivered yet
 * @published: the sequence number of the last revision that was seen to be durable
 * @hang_at: when the keepers count as hanging (ns); 0 while no revision waits for them
 * @fenced_at: when locks were last blocked, by CLOCK_BOOTTIME
 * @fence_until: when blocked locks become available, by CLOCK_BOOTTIME; 0 if none is blocked
 * @skipped: the number of messages on the ring that were not table messages
 * @scratch: a private copy of the message that is being applied
 */
struct dmt_replica {
	struct dmt_link *link;
	__u32 flags;
	bool expects_keeper;
	bool is_temporary;
	bool waits;
	int patience_ms;
	size_t keepers;
	struct dmt_disk *disk;
	struct dmt_server server;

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
	__u64 live_until;
	struct dmt_attempt attempt;
	__u32 attempts;
	struct dmt_round round;
	__u64 seeking_since;
	struct dmt_donor donor;
	bool was_written;
	__u64 record_by;
	bool ready_due;
	__u64 audit_at;
	unsigned int probes;
	bool expiring;
	__u64 published;
	__u64 hang_at;
	__u64 fenced_at;
	__u64 fence_until;
	__u64 skipped;
	struct dmt_buf scratch;
};

/* loop.c: @o are the handle's options. Returns 0, or -errno and sets the error message. */
int dmt_replica_create(struct dmt_replica **r, struct dmt_link *link,
		       const struct dmring_table_opts *o);
/* Returns -errno with an error message if a keeper's file lacks the latest changes. */
int dmt_replica_destroy(struct dmt_replica *r);
/* Switches to a new @session after the old one has ended. A live replica keeps its table. */
void dmt_replica_set_session(struct dmt_replica *r, __u64 session);
/*
 * Sends pending messages, waits up to @timeout_ms for input, applies it, and publishes the result.
 */
void dmt_replica_run(struct dmt_replica *r, int timeout_ms);
/* Returns true if the replica can be closed, because no joiner or client is waiting for it. */
bool dmt_replica_may_leave(const struct dmt_replica *r);

/* replica.c: handles one record from the ring. @type is DMRING_REC_DATA or DMRING_REC_EVENT. */
void dmt_replica_deliver(struct dmt_replica *r, unsigned int type, struct dmt_bytes bytes);
/* Drops the table, because the kernel has overwritten a message that this replica had not read. */
void dmt_replica_missed(struct dmt_replica *r);
/* Applies up to @count postponed records, and goes live after the last one. */
void dmt_replica_replay(struct dmt_replica *r, unsigned int count);

/* progress.c: publishes the durable revisions of a live replica, and how far it has read. */
void dmt_publish_revisions(struct dmt_replica *r);

/* attempt.c */
void dmt_replica_explain(struct dmt_replica *r, const char *fmt, ...)
	__attribute((format(printf, 2, 3)));
/* Makes the published state of @arena the fallback. A keeper with a file bids that file instead. */
void dmt_replica_fall_back_on(struct dmt_replica *r, struct dmt_arena *arena);
/* Drops the table and returns to SEEKING. With an @error, the replica ends. @why may be NULL. */
void dmt_replica_reset(struct dmt_replica *r, enum dmt_break how, int error, const char *why);
void dmt_attempt_clear(struct dmt_attempt *a);
/* Restarts the timeout of the current attempt, after its JOIN or a piece has been delivered. */
void dmt_attempt_extend(struct dmt_replica *r);
void dmt_attempt_restart(struct dmt_replica *r);
/* Forgets all bids, and opens the round @id. An @id of 0 leaves no round open. */
void dmt_round_open(struct dmt_round *round, __u64 id);

/* election.c */
void dmt_round_add_bid(struct dmt_replica *r, const struct dmt_msg *m);
/* Has a keeper of this host bid in the round? */
bool dmt_round_has_local_keeper(const struct dmt_replica *r);
/* Sends the next JOIN, BID or FOUND while the session is not listed. -ESRCH: no table exists. */
int dmt_join_advance(struct dmt_replica *r);

/* record.c: brings r->link->record and the kernel's record up to date. Returns 0 or -errno. */
int dmt_record_read(struct dmt_replica *r);
/* Has a majority of the voters stored the table of this replica? */
bool dmt_replica_is_stored(const struct dmt_replica *r);
/* Gets a stored table recorded. Returns -EAGAIN while it waits for ringd, or another -errno. */
int dmt_record_update(struct dmt_replica *r);
/* Must this keeper store nothing more until the new table is recorded? */
bool dmt_record_is_awaited(const struct dmt_replica *r);
/*
 * Call before a JOIN. -EHOSTDOWN: the JOIN would make this keeper store a table from memory in
 * place of the stored one, whose file it lacks.
 */
int dmt_record_check_donors(struct dmt_replica *r);

/* transfer.c: starts a copy of the current state @s for the sender of @join. May return -ENOMEM. */
int dmt_donor_start(struct dmt_donor *d, const struct dmt_state *s, const struct dmt_msg *join);
/* Cancels the copy for the session @joiner, or all copies if @joiner is 0. */
void dmt_donor_cancel(struct dmt_donor *d, __u64 joiner);
/*
 * Sends pieces until the limit of pieces in flight is reached. Returns errors of dmt_link_send().
 */
int dmt_donor_send(struct dmt_donor *d, const struct dmt_state *s, struct dmt_link *l,
		   __u64 session);

/* Loads the body of a COPY. Returns 1 if the copy is complete, 0, -EBADMSG or -ENOMEM. */
int dmt_receiver_add(struct dmt_receiver *in, struct dmt_reader piece);

/* departures.c: a live replica calls this at least once a second. Returns errors of sending. */
int dmt_audit(struct dmt_replica *r);
void dmt_audit_probed(struct dmt_replica *r, const struct dmt_msg *probe);

/*
 * expiry.c: deletes expired entries. Returns the time until the next call is due (ms), or -errno.
 */
int dmt_expire(struct dmt_replica *r);
/* Starts and ends the period in which the locks of a vanished holder cannot be taken. */
void dmt_fence_update(struct dmt_replica *r);

#endif /* DMT_REPLICA_REPLICA_H */
