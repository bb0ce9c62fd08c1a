/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The call table: one entry for each RPC in flight to or from a member of this host.
 *
 *	local client, local server	one entry serves both
 *	local client, remote server	@node is the server's host, which knows @no
 *	remote client, local server	@node is the client's host, @peer_no its number there
 *
 * A call number consists of the table index and at least 32 random bits. It is the capability that
 * the serving member receives, and the handle that the server's host uses. The number is useless to
 * a member that does not hold the call.
 *
 * Entries are linked into the client's and the server's list (struct dmring_party, embedded in the
 * member), or into the list of results still to be sent to another host.
 *
 * The table grows and shrinks by chunks of one page, and an entry never moves:
 *
 *	table --> up to 880 groups --> 256 chunks each --> 25 entries each
 *
 * The ring lock protects all state.
 */
#ifndef DMRING_CORE_RPC_CALLS_H
#define DMRING_CORE_RPC_CALLS_H

#include "balance.h"
#include "memory.h"
#include "fair-share.h"

#define DMRING_CALLS_CHUNK	25U	/* entries in a chunk */
#define DMRING_CALLS_GROUP	256U	/* chunks in a group */
#define DMRING_CALLS_GROUPS	880U
#define DMRING_CALLS_TABLE	(DMRING_CALLS_GROUPS * DMRING_CALLS_GROUP * DMRING_CALLS_CHUNK)
#define DMRING_CALLS_KEPT	4U	/* chunks that dmring_calls_trim() leaves */

/* With these bits of a call number, the client's host says how the request may be treated. */
#define DMRING_NO_MOVABLE	0x0200000000000000ULL	/* it may be returned for an idle host */
#define DMRING_NO_COPIED	0x0400000000000000ULL	/* its host can send it elsewhere */
#define DMRING_NO_QUEUES	0x0800000000000000ULL	/* it has DMRING_REQUEST_QUEUE */

/* In the flags of a call: this host has accepted it as a job, and keeps a copy until its end. */
#define DMRING_CALL_JOB		0x1000U

enum dmring_call_state {
	DMRING_CALL_FREE,
	DMRING_CALL_OPEN,
	DMRING_CALL_ENDED,	/* the local client has no space for the result yet */
	DMRING_CALL_NOTIFY,	/* the result must be sent to the client's host */
	DMRING_CALL_OVER,	/* ended locally; waiting for the server's host to confirm */
};

/* The lists that an entry may be in */
enum dmring_call_side {
	DMRING_CALL_CLIENT,	/* also used for dmring_exchange.waiting */
	DMRING_CALL_SERVER,	/* also used for the lists in struct dmring_calls */
	DMRING_CALL_DUE,	/* the client's @ended or @parts */
	DMRING_CALL_SIDES
};

struct dmring_call_list {
	struct dmring_call *head;	/* the oldest entry, or NULL */
	u32 count;
};

/* A member's calls; embedded in the member and zero-initialised */
struct dmring_party {
	struct dmring_call_list calls[DMRING_CALL_SERVER + 1];	/* as client, as server */
	u32 jobs;			/* the one-way requests among its calls as server */
	struct dmring_call_list ended;	/* client calls that have ended but are not yet reported */
	struct dmring_call_list parts;	/* client calls whose reply parts are buffered */
};

/**
 * struct dmring_call - an RPC in flight
 * @no: call number; never 0
 * @peer_no: call number on the client's host, if that is remote
 * @cookie: the client's own identifier for the call
 * @deadline: ns, 0 for none
 * @out_at: local server: position of the request in the server's output space
 * @server_no: remote server: call number on its host; set once a flow-controlled reply part arrives
 * @sent_len: remote server, until then: length of the request (bytes)
 * @sent_at: with @in_channel: low half of the position of the request's frame
 * @counts: local client: the caller's statistics that will count the call, or NULL
 * @begun_at: with @counts: when it began (ns)
 * @stored: the caller's copy of the request, or NULL
 * @node: the remote host, or 0
 * @client: the requesting member; NULL if it is remote or has left
 * @server: the serving member; NULL if it is remote or not yet chosen. A server that has left
 *          keeps its calls until its input space is drained.
 * @caller: the local user who is charged with the call, or NULL
 * @offer: remote server: the entry that counts the call, or NULL
 * @load: local server: the load that includes this call, or NULL
 * @flags: DMRING_REQUEST_* and DMRING_CALL_JOB
 * @error: errno of the result, in ENDED and NOTIFY; before that, the local server's
 * @state: enum dmring_call_state
 * @end: DMRING_REPLY_* of the result, in ENDED and NOTIFY
 * @repeats: how often this job was offered again after a death
 * @is_overdue: remote server: @deadline now ends the wait for that host's verdict
 * @ends_when_seen: local server: it will not end this job itself
 * @extra: a remote call beyond its host's quota; the entry only serves to report the failure
 * @answered: the server replied before it left, and the reply is still to be forwarded
 * @owed: @ahead must be returned as credit to the server's host
 * @unpaced: the client's host has turned off flow control for reply parts
 * @buffered: the call is in its client's @parts
 * @spared_local: remote server: a local server could have taken the call too
 * @waits: the request is on this host, and has no server yet
 * @partial: remote client: more of the request is to come. @error is why it will be rejected.
 * @fragmented: local server: the request takes several records of the output space
 * @started: a part of the reply was passed on, so no other server may get the request
 * @in_channel: remote server: the only copy of the request is in the queue of the direct link
 * @is_copied: remote server: @stored has the whole request
 * @is_visited: none of its client's calls up to this one has @in_channel and is ordered
 * @moves: how often other hosts have returned the request
 * @ahead: bytes of reply parts. Remote client: sent, but not yet credited. Local client: received,
 *         but not yet reported to the server's host.
 * @next: list links
 * @prev: list links
 */
struct dmring_call {
	u64 no;
	u64 peer_no;
	u64 cookie;
	u64 deadline;
	union {
		u64 out_at;
		u64 server_no;
		struct {
			u32 sent_len;
			u32 sent_at;
		};
	};
	struct dmring_call_counts *counts;
	u64 begun_at;
	struct dmring_stored *stored;
	struct dmring_party *client;
	struct dmring_party *server;
	struct dmring_caller *caller;
	union {
		struct dmring_host_offer *offer;
		struct dmring_call_load *load;
	};
	u32 node;
	u16 flags;
	u16 error;
	u8 state;
	u8 end : 3;
	u8 repeats : 2;
	bool is_overdue : 1;
	bool ends_when_seen : 1;
	bool extra : 1;
	bool answered : 1;
	bool owed : 1;
	bool unpaced : 1;
	bool buffered : 1;
	bool spared_local : 1;
	bool waits : 1;
	bool partial : 1;
	bool fragmented : 1;
	bool started : 1;
	bool in_channel : 1;
	bool is_copied : 1;
	bool is_visited : 1;
	u8 moves : 3;
	u32 ahead;
	struct dmring_call *next[DMRING_CALL_SIDES];
	struct dmring_call *prev[DMRING_CALL_SIDES];
};

struct dmring_call_chunk {
	struct dmring_call_chunk *next;	/* in the table's @partial, unless @free is 0 */
	u32 free;			/* a bit for each free entry */
	u32 number;			/* position in the table */
	struct dmring_call call[DMRING_CALLS_CHUNK];
};

struct dmring_call_group {
	struct dmring_call_chunk *chunk[DMRING_CALLS_GROUP];	/* NULL: not allocated */
	u64 earliest[DMRING_CALLS_GROUP];	/* lower bound of the chunk's deadlines (ns) */
};

/**
 * struct dmring_calls - the call table
 * @mem: the allocator (invariant)
 * @partial: the chunks that have a free entry
 * @groups: number of groups; they are freed only with the table
 * @chunks: number of chunks
 * @vacant: the lowest chunk number that may be unallocated
 * @used: number of entries in use
 * @next_deadline: no call expires before this time (ns); ~0 for never
 * @notify: calls in DMRING_CALL_NOTIFY, linked through their server side
 * @owed: calls with @owed set, linked through their server side
 * @group: the groups
 * @earliest: no call of that group expires before this time (ns)
 */
struct dmring_calls {
	struct dmring_memory *mem;
	struct dmring_call_chunk *partial;
	u32 groups;
	u32 chunks;
	u32 vacant;
	u32 used;
	u64 next_deadline;
	struct dmring_call_list notify;
	struct dmring_call_list owed;
	struct dmring_call_group *group[DMRING_CALLS_GROUPS];
	u64 earliest[DMRING_CALLS_GROUPS];
};

void dmring_calls_init(struct dmring_calls *t, struct dmring_memory *mem);
/* Free all memory, including that of calls in flight. */
void dmring_calls_destroy(struct dmring_calls *t);

/* Add a chunk. Returns false if the table is full, or if there is no memory. */
bool dmring_calls_grow(struct dmring_calls *t);
/* Free at most @budget empty chunks. Returns true if a later call might free more. */
bool dmring_calls_trim(struct dmring_calls *t, u32 budget);

/* Make sure that the next dmring_calls_add() succeeds. Returns false if it might not. */
static inline bool dmring_calls_reserve(struct dmring_calls *t)
{
	return t->partial || dmring_calls_grow(t);
}

/* Allocate a zeroed OPEN call with a number derived from @rnd. NULL if the table cannot grow. */
struct dmring_call *dmring_calls_add(struct dmring_calls *t, u64 rnd);
/* Free a call, which must not be in any list. */
void dmring_calls_del(struct dmring_calls *t, struct dmring_call *c);

/* Has the remote client's host set @bit, one of DMRING_NO_*? */
static inline bool dmring_call_peer_says(const struct dmring_call *c, u64 bit)
{
	return c->peer_no & bit;
}

/* Look up a call by number. Returns NULL if it does not exist. */
struct dmring_call *dmring_calls_find(const struct dmring_calls *t, u64 no);
/* Iterate over all calls. Start with *@at 0; NULL at the end. Calls may be freed meanwhile. */
struct dmring_call *dmring_calls_each(const struct dmring_calls *t, u32 *at);

/* Append @c to a list, or remove it. @side selects the links that this list uses. */
void dmring_calls_link(struct dmring_call_list *list, struct dmring_call *c,
		       enum dmring_call_side side);
void dmring_calls_unlink(struct dmring_call_list *list, struct dmring_call *c,
			 enum dmring_call_side side);

/* Set the deadline (ns; 0 for none). Returns true if it is now the earliest one. */
bool dmring_calls_set_deadline(struct dmring_calls *t, struct dmring_call *c, u64 deadline);

/*
 * Return the next expired OPEN call, scanning from position *@at. The caller starts at 0, and ends
 * each returned call or changes its deadline. NULL means that the scan is complete and
 * next_deadline is accurate again. The scan skips the groups and chunks without an expired call.
 */
struct dmring_call *dmring_calls_expired(struct dmring_calls *t, u64 now, u32 *at);

#endif /* DMRING_CORE_RPC_CALLS_H */
