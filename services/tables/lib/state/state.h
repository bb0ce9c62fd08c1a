/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: tables: the replicated state machine. Used only by the replica's thread. */
#ifndef LIBDMRING_TABLE_STATE_STATE_H
#define LIBDMRING_TABLE_STATE_STATE_H

#include <urcu/list.h>

#include "../ring/wire.h"
#include "../store/store.h"

/**
 * struct dmt_member - a session
 * @leases: it may own some
 * @suspected: the last audit did not find it on the ring; not replicated, like @present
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
 * struct dmt_state - what all replicas agree on at each place in the ring's order
 * @members: oldest first
 * @replicas: how many of them hold the table
 * @legacy: how many lack DMT_MODERN
 * @origin_changed: since the last step. This and the following are not replicated
 * @stepped: a step with an outcome was appended
 * @departures: counts the sessions that have ended
 * @fence_raised: keys were added to @fence
 * @fence: as in struct dmt_status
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
	bool stepped;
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

/* The bit of @key in a fence */
unsigned int dmt_fence_bit(struct dmt_bytes key);

void dmt_state_init(struct dmt_state *s);
void dmt_state_clear(struct dmt_state *s);

/* After -ENOMEM from any of the following the state has to be cleared. */

/* Append a step if anything has changed, or if there is an @outcome */
int dmt_state_seal(struct dmt_state *s, const struct dmt_outcome *outcome);
/* Begin the epoch of @voters with the entries of @old, if any, without their leases */
int dmt_state_found(struct dmt_state *s, struct dmt_snapshot old, const struct dmt_voters *voters,
		    bool shared);

/* apply.c. @local: the sender waits for the outcome in this replica's arena. Only -ENOMEM */
int dmt_state_txn(struct dmt_state *s, const struct dmt_msg *m, bool local);

/* sessions.c */
struct dmt_member *dmt_state_member(const struct dmt_state *s, __u64 session);
/* Can it give a copy to a joiner with DMT_MODERN? */
bool dmt_member_is_donor(const struct dmt_member *m);
/* The session that answers @join, or 0 */
__u64 dmt_state_donor(const struct dmt_state *s, const struct dmt_join *join);
/* Only lists it, as a copy does */
int dmt_state_add_member(struct dmt_state *s, __u64 session, const struct dmt_join *join);
/* Derive from the sessions which keepers are present */
void dmt_state_find_keepers(struct dmt_state *s);

/* After the copy of an older library, which lacks the voters. @known: this member's last bid */
int dmt_state_recall_voters(struct dmt_state *s, const struct dmt_bid *known);
/* @bid: of a keeper with DMT_DISK; otherwise unused */
int dmt_state_join(struct dmt_state *s, __u64 session, const struct dmt_join *join,
		   const struct dmt_bid *bid);
void dmt_state_ready(struct dmt_state *s, const struct dmt_msg *m);
int dmt_state_gone(struct dmt_state *s, const struct dmt_msg *m);
int dmt_state_stored(struct dmt_state *s, const struct dmt_msg *m);
int dmt_state_left(struct dmt_state *s, __u32 node, __u32 id);
/* @hosts: the array behind a DMRING_EV_VIEW */
int dmt_state_view(struct dmt_state *s, struct dmt_bytes hosts);

#endif /* LIBDMRING_TABLE_STATE_STATE_H */
