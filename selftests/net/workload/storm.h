/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Shared state of the verb "storm". The board is shared memory that outlives each member.
 *
 *   supervisor   starts, kills and restarts workers; it is never a member
 *   survivors    members that are never killed; they check every message
 *   workers      members that are killed; those that read check messages while they live
 *
 * Each membership gets a unique number from the board when it starts. That number
 * identifies it as a sender and as a proxy.
 */
#ifndef WORKLOAD_STORM_H
#define WORKLOAD_STORM_H

#include "workload.h"

#define SURVIVORS	(2 * HOSTS)	/* They have the first slots. One on each host sends. */
#define WORKERS		(6 * HOSTS)	/* On each host, two send, two read and two do both. */
#define SLOTS		(SURVIVORS + WORKERS)

enum storm_phase {
	STORM_WAIT,		/* until all survivors are members */
	STORM_RUN,
	STORM_SETTLE,		/* workers exit, survivors keep reading */
	STORM_END,		/* survivors leave */
};

enum activity { STARTING, ATTACHING, SENDING, READING, SLEEPING, LEAVING, ACTIVITIES };

/* One membership; written only by its process */
struct storm_sender {
	uint32_t begun;		/* incremented before a message is handed to the library */
	uint32_t accepted;	/* incremented after the library reports success */
};

/* A place in which successive processes run; written by the current process */
struct storm_slot {
	uint32_t activity;	/* enum activity */
	uint32_t term_gaps;	/* terms that no event has reported */
	uint64_t heard_ms;	/* when the last record arrived */
};

/* One term of a host's proxy. The first process that learns a field writes it. */
struct storm_term {
	uint32_t member;	/* the proxy's member ID + 1, as any process has heard it */
	uint32_t membership;	/* the proxy's membership + 1, as the proxy itself claims it */
};

/* The supervisor writes the fields that have no comment on their writer. */
struct storm_board {
	uint32_t capacity;	/* the highest number of memberships */
	uint32_t max_terms;	/* for each host */
	uint32_t pause_ms;	/* the longest pause of a sender */
	uint32_t phase;		/* enum storm_phase */
	uint32_t leave_limit;	/* workers may leave while there have been fewer memberships */
	uint32_t issued;	/* memberships so far; each worker increments it */
	uint32_t attached;	/* each survivor increments it */
	struct storm_slot slot[SLOTS];
	struct traffic ledger[SURVIVORS];	/* its survivor writes it, until the end */
	struct storm_sender *sender;		/* by membership */
	struct storm_term *term[HOSTS];		/* by host - 1, and by term */
};

extern struct storm_board *board;

static inline unsigned int host_of(unsigned int slot)
{
	return 1 + slot % HOSTS;
}

/* ---- storm-member.c ---- */

void storm_worker(unsigned int slot);
void storm_survivor(unsigned int slot);
/* The number of messages that @membership has begun to send */
uint32_t storm_begun(uint32_t membership);

/* ---- storm-check.c ---- */

/* Records that a process has heard that member @id of @host is the proxy of @term. */
void storm_proxy_reported(unsigned int host, uint64_t term, uint32_t id);
/* Records that @membership, which is member @id, believes to be the proxy of @term. */
void storm_proxy_claimed(unsigned int host, uint64_t term, uint32_t id, uint32_t membership);
/* Waits for the last messages, and compares what has arrived with what was accepted. */
void storm_check_messages(void);
void storm_check_terms(unsigned int host);

#endif /* WORKLOAD_STORM_H */
