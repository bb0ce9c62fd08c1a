/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The replicated state machine of a table. Only the replica's thread uses it.
 *
 * Each handle of the table has a session, which owns its leases. A keeper is a handle that stores
 * the table. A donor is a replica that sends a copy of the table to a handle that joins.
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */
#ifndef DMT_STATE_STATE_H
#define DMT_STATE_STATE_H

#include <urcu/list.h>

#include "../ring/wire.h"
#include "../store/store.h"

/**
 * struct dmt_parts - the start of a transaction that is being sent in parts
 * @refs: the references, from its session and from the copies that are being encoded
 * @total: the length of all its operations
 * @ops: the bytes that have been delivered; they are only appended to
 */
struct dmt_parts {
	unsigned int refs;
	__u64 session;
	__u64 total;
	struct dmt_buf ops;
};

/**
 * struct dmt_member - a session that has joined the table
 * @parts: its unfinished transaction, or NULL
 * @leases: the session may own leases
 * @suspected: the last audit found no status of this session on the ring; not replicated
 * @present: the running audit has found its status; not replicated
 */
struct dmt_member {
	struct cds_list_head list;
	__u64 session;
	__u32 node;
	__u32 id;
	__u32 flags;
	struct dmt_parts *parts;
	bool leases;
	bool suspected;
	bool present;
};

/**
 * struct dmt_state - what all replicas agree on at each position in the ring's order
 * @members: the sessions, oldest first
 * @replicas: the number of sessions that hold the table
 * @origin_changed: @origin differs from the last revision's. The fields from here on are local
 * @has_new_outcome: the outcome of a transaction was appended since the last publication
 * @departures: counts the sessions that have ended
 * @fence_raised: keys were added to @fence, and its timer has not been restarted yet
 * @fence: a Bloom filter of the locks whose last holder may not know yet that it has lost them
 */
struct dmt_state {
	struct dmt_store store;
	__u64 version;
	struct dmring_table_origin origin;
	struct dmt_voters voters;
	struct cds_list_head members;
	unsigned int replicas;

	bool origin_changed;
	bool has_new_outcome;
	__u64 departures;
	bool fence_raised;
	__u64 fence[DMT_FENCE_WORDS];
};

static inline struct dmt_arena *dmt_state_arena(const struct dmt_state *s)
{
	return s->store.journal.arena;
}

static inline const struct dmt_node *dmt_state_root(const struct dmt_state *s)
{
	return dmt_journal_root(&s->store.journal);
}

/* Unlike dmt_hash(), this hash is the same in all replicas. */
__u64 dmt_lock_hash(struct dmt_bytes key);

/* Returns the number of the bit that stands for @key in the Bloom filter dmt_state.fence. */
static inline unsigned int dmt_fence_bit(struct dmt_bytes key)
{
	return dmt_lock_hash(key) % (DMT_FENCE_WORDS * 64);
}

void dmt_state_init(struct dmt_state *s);
void dmt_state_clear(struct dmt_state *s);

/* If any function below returns -ENOMEM, the caller must clear the state. */

/* Appends a revision if the state has changed, or if there is an @outcome to record. */
int dmt_state_seal(struct dmt_state *s, const struct dmt_outcome *outcome);
/*
 * Starts the table with @voters. It gets the entries of @old, if there is one, except for leases.
 */
int dmt_state_found(struct dmt_state *s, struct dmt_snapshot old, const struct dmt_voters *voters,
		    bool shared);

/*
 * apply.c: applies a TXN or a PART. With @local, its sender reads this replica's arena, so the
 * outcome is recorded there. A rejected transaction is no error: the result is 0 or -ENOMEM.
 */
int dmt_state_txn(struct dmt_state *s, const struct dmt_msg *m, bool local);

/* Returns false for a lease and for the lock of an HTTP client, which DMT_OP_REPLACE spares. */
bool dmt_is_data(const struct dmt_entry *e);
/* Returns true if @op puts what the tree @root already has under @prefix, as a plain entry. */
bool dmt_put_changes_nothing(const struct dmt_node *root, struct dmt_bytes prefix,
			     const struct dmt_op *op);
/* Appends the operations that delete @e, on the condition that it is unchanged. */
void dmt_write_deletion(struct dmt_buf *b, const struct dmt_entry *e);

/* parts.c: returns true if all sessions know DMT_PART and DMT_OP_REPLACE. */
bool dmt_state_assembles(const struct dmt_state *s);
/* Adds the part @m. Returns 1 if @sender->parts is then complete, 0, or -errno. */
int dmt_parts_add(const struct dmt_state *s, struct dmt_member *sender, const struct dmt_msg *m);
/* Appends @bytes to the transaction of @m, without any check. May return -ENOMEM. */
int dmt_parts_append(struct dmt_member *m, __u64 total, struct dmt_bytes bytes);
/* Forgets the unfinished transaction of @m, if it has one. */
void dmt_parts_drop(struct dmt_member *m);
void dmt_parts_put(struct dmt_parts *parts);

/* sessions.c */
struct dmt_member *dmt_state_member(const struct dmt_state *s, __u64 session);
/* Returns true if a keeper on @node has the table, and its session is not @session. */
bool dmt_state_has_other_keeper(const struct dmt_state *s, __u32 node, __u64 session);
/* Returns true if @m can give a copy of the table. */
bool dmt_member_is_donor(const struct dmt_member *m);
/* Returns the session that must send a copy in answer to @join, or 0 for none. */
__u64 dmt_state_donor(const struct dmt_state *s, const struct dmt_join *join);
/* Adds a session from a copy of the table to the list, without the effects of a JOIN. */
int dmt_state_add_member(struct dmt_state *s, __u64 session, const struct dmt_join *join);

/* Applies a JOIN. @bid describes the joiner's file, and is used only if the joiner has DMT_DISK. */
int dmt_state_join(struct dmt_state *s, __u64 session, const struct dmt_join *join,
		   const struct dmt_bid *bid);
void dmt_state_ready(struct dmt_state *s, const struct dmt_msg *m);
int dmt_state_gone(struct dmt_state *s, const struct dmt_msg *m);
int dmt_state_stored(struct dmt_state *s, const struct dmt_msg *m);
int dmt_state_left(struct dmt_state *s, const struct dmring_ev *left);
/* Applies a view change. @hosts is the array of struct dmring_ev_host that follows the event. */
int dmt_state_view(struct dmt_state *s, struct dmt_bytes hosts);

/*
 * A table as a stream of records, for copies between replicas and for files. The format is in
 * Documentation/internals/table-protocol.rst.
 *
 * A revision is a snapshot of the table, with the changes since the previous one (store/arena.h).
 */

#define DMT_RECORD_MAX	(DMRING_TABLE_KEY_MAX + DMRING_TABLE_VALUE_MAX + 64)

enum dmt_record {
	DMT_REC_ORIGIN = 1,
	DMT_REC_MEMBER,
	DMT_REC_ENTRY,
	DMT_REC_END,
	DMT_REC_EXPIRY,		/* the expiry time of the next entry */
	DMT_REC_DELETE,
	DMT_REC_REVISION,	/* starts a revision; the records that follow are its changes */
	DMT_REC_VOTERS,
	DMT_REC_FENCE,
	DMT_REC_PART,		/* further bytes of a session's unfinished transaction */
};

enum dmt_stream_kind {
	DMT_FOR_REPLICA,
	DMT_FOR_FILE,		/* no sessions, leases or revisions; expiry in Unix time */
};

/**
 * struct dmt_encoder - a cursor that encodes a tree, and then a range of revisions, piece by piece
 * @root: the tree whose entries come first, or NULL
 * @rev: the range begins after this revision; it advances during encoding
 * @last: the last revision of the range
 * @clock_shift: replaces dmt_clock_shift(), unless it is 0
 * @clock_ahead: the arena's clock is this far ahead of this process's (ms)
 * @now: entries that have expired at this time are left out; 0 for none
 * @entry: the last entry of @root that is encoded
 * @left: the number of changes of @rev that are not encoded yet
 * @unfinished: in a copy, the transactions whose parts are not encoded yet; see stream.c
 *
 * The caller initializes the fields up to @now, and keeps the arena mapped. Any thread may encode.
 */
struct dmt_encoder {
	enum dmt_stream_kind dialect;
	const struct dmt_node *root;
	const struct dmt_revision *rev;
	const struct dmt_revision *last;
	__u64 clock_shift;
	__s64 clock_ahead;
	__u64 now;
	const struct dmt_entry *entry;
	__u32 left;
	struct dmt_buf unfinished;
};

/* Appends records until @b has at least @len bytes. Returns true if nothing is left to encode. */
bool dmt_encode(struct dmt_encoder *enc, struct dmt_buf *b, size_t len);
void dmt_encode_origin(struct dmt_buf *b, const struct dmt_revision *rev);
void dmt_encode_voters(struct dmt_buf *b, const struct dmt_voters *voters);
/*
 * Begins a copy of @s, and sets up *@enc. The replica's thread encodes that next, and then
 * DMT_REC_END. If it stops earlier, it calls dmt_encoder_free().
 */
void dmt_encode_state(struct dmt_buf *b, const struct dmt_state *s, struct dmt_encoder *enc);
void dmt_encoder_free(struct dmt_encoder *enc);
/* Returns the offset (ms) from an expiry by our CLOCK_BOOTTIME to its value in the stream. */
__u64 dmt_clock_shift(enum dmt_stream_kind dialect);

/**
 * struct dmt_loader - builds a state from records. The caller initializes the first five fields.
 * @shared: other processes may map the state's arenas
 * @clock_shift: replaces dmt_clock_shift(), unless it is 0
 * @earlier: entries that have expired there stay so, even if the stream's writer counts later
 * @has_origin: the record with the version and the origin has been read
 * @has_voters: the record with the voters has been read
 * @version: the version of the revision that is being loaded; for a file, 0 until the end
 * @position: the position (dmt_position()) of that revision
 * @published: the position up to which the loaded revisions are durable, and so visible
 * @expires: the expiry for the next entry, or 0
 */
struct dmt_loader {
	struct dmt_state *state;
	enum dmt_stream_kind dialect;
	bool shared;
	__u64 clock_shift;
	struct dmt_view earlier;
	bool has_origin;
	bool has_voters;
	__u64 version;
	__u64 position;
	__u64 published;
	__u64 expires;
};

/* loader.c: all return -EBADMSG or -ENOMEM on failure. The state must then be cleared. */

/*
 * Loads one record. Returns 1 if that completes the state, and -EAGAIN if the record is truncated.
 */
int dmt_load_record(struct dmt_loader *l, struct dmt_reader *r);
int dmt_load_entry(struct dmt_loader *l, const struct dmring_entry *e);
/* Completes the state, as DMT_REC_END does. A file has no such record. */
int dmt_load_end(struct dmt_loader *l);

#endif /* DMT_STATE_STATE_H */
