/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Proxy election, see "The proxy" in Documentation/internals/architecture.rst.
 */
#ifndef _DMRING_RING_ELECTION_H
#define _DMRING_RING_ELECTION_H

#include <linux/types.h>

#include "core/election.h"

struct dmring_member;
struct dmring_ring;
struct pid;

/* Messages and bytes that the links have sent and received */
struct dmring_load {
	u64 messages;
	u64 bytes;
};

/*
 * What an election reads of each member. An election holds ring->lock while it reads up to
 * thousands of these, so they are allocated densely, apart from the members. @node and @served are
 * protected by ring->lock. The rest is invariant.
 */
struct dmring_candidate {
	struct list_head node;		/* in ring->role.candidates */
	const u64 *ballot;		/* points into the member's user page */
	struct dmring_member *member;
	u64 since;			/* when the member attached (ns, CLOCK_MONOTONIC) */
	u64 served;			/* its time as the proxy before the current term (ns) */
};

/* m->election. Protected by ring->lock. */
struct dmring_member_election {
	struct dmring_candidate *candidate;	/* invariant once attached */
	u64 terms;			/* how often the member has become the proxy */
	struct dmring_load carried;	/* link traffic during its completed terms */
};

/* ring->role: the host's proxy and its term. Protected by ring->lock. Times are in ns. */
struct dmring_proxy_role {
	struct dmring_member *proxy;	/* or NULL; also read without the lock, as a hint */
	struct list_head candidates;	/* one for each attached member, oldest first */
	u64 term;			/* number of the current term */
	u64 notified;			/* last term that was reported to netlink listeners */
	u8 why;				/* DMRING_TERM_*: why the current term began */
	u64 last;			/* duration of the previous term */
	u64 since;			/* start of the current term, even if it has no proxy */
	u64 rotate_from;		/* start of the interval of the option "rotate" */
	u64 handover_at;		/* when a proxy last asked to hand over its role, or 0 */
	u64 stopped;			/* since when the proxy is stopped, or DMRING_NEVER */
	u64 switches;			/* the proxy's context switches at that time */
	struct dmring_load load;	/* total link traffic at the start of the term */
	/* A takeover lasts from the departure of a proxy until the links next carry a message. */
	u64 takeover_from;		/* start of the running takeover, or 0 */
	u64 takeover_ns;		/* duration of the last takeover, or 0 if there was none */
	u64 takeover_at;		/* end of the last takeover */
};

/* Call these when @m has joined the ring, and when it has been removed from the candidates. */
void dmring_election_joined(struct dmring_ring *ring, struct dmring_member *m);
void dmring_election_left(struct dmring_ring *ring, struct dmring_member *m);

/*
 * End the takeover measurement: the links have carried the first message under a new proxy. Call
 * only if ring->role.takeover_from is not 0.
 */
void dmring_election_carried(struct dmring_ring *ring);

/* Hold an election if one is due. Returns the time of the next check. Ring's thread only. */
u64 dmring_election_check(struct dmring_ring *ring);

/*
 * Requests from process context. They return 0, or -errno with an error message in @why
 * (DMRING_WHY_SIZE bytes). A rejected request changes nothing.
 */
int dmring_election_ballot(struct dmring_member *m, bool willing, u32 weight, char *why);
int dmring_election_resign(struct dmring_member *m, char *why);
/* Make member *@id the proxy, or hold an election if @id is NULL. */
int dmring_election_elect(struct dmring_ring *ring, const u32 *id, char *why);

/* Get the total time (ns) and link traffic of @m as the proxy, including the current term. */
void dmring_election_totals(const struct dmring_member *m, u64 *ns, struct dmring_load *carried);

/* Report a new term to netlink listeners. Returns false if there is none. Ring's thread only. */
bool dmring_election_notify(struct dmring_ring *ring);

/* The proxy's process with a reference, or NULL */
struct pid *dmring_election_process(struct dmring_ring *ring);

#endif /* _DMRING_RING_ELECTION_H */
