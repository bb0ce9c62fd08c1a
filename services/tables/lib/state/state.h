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
 * struct dmt_member - a session that has joined the table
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
	bool leases;
	bool suspected;
	bool present;
};

/**
 * struct dmt_state - what all replicas agree on at each position in the ring's order
 * @members: the sessions, oldest first
 * @replicas: the number of sessions that hold the table
 * @legacy: the number of sessions with an older library (no DMT_MODERN)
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
	unsigned int legacy;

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

/* Returns the number of the bit that stands for @key in the Bloom filter dmt_state.fence. */
unsigned int dmt_fence_bit(struct dmt_bytes key);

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
 * apply.c: applies a transaction. With @local, its sender reads this replica's arena, so the
 * outcome is recorded there. A rejected transaction is no error: the result is 0 or -ENOMEM.
 */
int dmt_state_txn(struct dmt_state *s, const struct dmt_msg *m, bool local);

/* sessions.c */
struct dmt_member *dmt_state_member(const struct dmt_state *s, __u64 session);
/*
 * Returns true if @m can give a complete copy of the table, with the voters and the times to live.
 */
bool dmt_member_is_donor(const struct dmt_member *m);
/* Returns the session that must send a copy in answer to @join, or 0 for none. */
__u64 dmt_state_donor(const struct dmt_state *s, const struct dmt_join *join);
/* Adds a session from a copy of the table to the list, without the effects of a JOIN. */
int dmt_state_add_member(struct dmt_state *s, __u64 session, const struct dmt_join *join);
/* Updates in @s->voters which keepers are running, from the list of sessions. */
void dmt_state_find_keepers(struct dmt_state *s);

/*
 * A copy from an older library lacks the voters. This restores them from our earlier state @known.
 */
int dmt_state_recall_voters(struct dmt_state *s, const struct dmt_bid *known);
/* Applies a JOIN. @bid describes the joiner's file, and is used only if the joiner has DMT_DISK. */
int dmt_state_join(struct dmt_state *s, __u64 session, const struct dmt_join *join,
		   const struct dmt_bid *bid);
void dmt_state_ready(struct dmt_state *s, const struct dmt_msg *m);
int dmt_state_gone(struct dmt_state *s, const struct dmt_msg *m);
int dmt_state_stored(struct dmt_state *s, const struct dmt_msg *m);
int dmt_state_left(struct dmt_state *s, __u32 node, __u32 id);
/* Applies a view change. @hosts is the array of struct dmring_ev_host that follows the event. */
int dmt_state_view(struct dmt_state *s, struct dmt_bytes hosts);

#endif /* DMT_STATE_STATE_H */
