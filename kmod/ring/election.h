/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Proxy election, see "The proxy" in Documentation/internals/architecture.rst.
 */
#ifndef _DMRING_RING_ELECTION_H
#define _DMRING_RING_ELECTION_H

#include "ring.h"

struct pid;

/* A member has joined, or has been removed from the member list. ring->lock held. */
void dmring_election_joined(struct dmring_ring *ring, struct dmring_member *m);
void dmring_election_left(struct dmring_ring *ring, struct dmring_member *m);

/*
 * End the takeover measurement: the links have carried the first message under a new proxy. Call
 * only if ring->role.takeover_from is not 0. ring->lock held.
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

/* Time and traffic of @m as the proxy, including the current term. ring->lock held. */
void dmring_election_totals(const struct dmring_member *m, u64 *ns, struct dmring_load *carried);

/* Notify listeners of a new term. Returns false if there is none. Ring's thread only. */
bool dmring_election_notify(struct dmring_ring *ring);

/* The proxy's process with a reference, or NULL */
struct pid *dmring_election_process(struct dmring_ring *ring);

#endif /* _DMRING_RING_ELECTION_H */
