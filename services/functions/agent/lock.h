/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Leased locks that guarantee at most one instance of a singleton ("count 1")
 *
 * Sans-IO. Times are seconds of CLOCK_BOOTTIME.
 *
 * A singleton runs only under its function's lock, and only while the host has a quorum: for one
 * lease from the last confirmed time (dmring_table_info.confirmed_ns). Another host can see the
 * agent's session end only after that time. That host then waits for the fence time, which exceeds
 * the lease even if the two clocks run at different speeds.
 */
#ifndef FUNCTIONS_AGENT_LOCK_H
#define FUNCTIONS_AGENT_LOCK_H

#include "model/batch.h"

/**
 * struct lock_holder - this agent as a holder of locks
 * @lease: the lease that applies now; never longer than the one in any of its locks
 * @wanted: lock_lease() of the ring's current dead timeout
 * @wanted_since: when @wanted last changed
 * @session: its table session; 0 while the table lacks this host's entry
 * @since: when @session last changed
 * @confirmed: no other host had seen @session end at this time
 */
struct lock_holder {
	__u32 node;
	double lease;
	double wanted;
	double wanted_since;
	__u64 session;
	double since;
	double confirmed;
};

/* @dead: the ring's dead timeout */
static inline double lock_lease(double dead)
{
	return DMRING_LEASE_MS(1e3 * dead) / 1e3;
}

static inline double lock_fence_time(double lease)
{
	return DMRING_FENCE_MS(1e3 * lease) / 1e3;
}

/* The fencing token if @h holds the lock of @function; otherwise 0 */
__u64 lock_token(const struct lock_holder *h, const struct model *m, const char *function);

/* Acquires the lock if it is free. */
void lock_acquire(const struct lock_holder *h, struct batch *b, const char *function, double time);

/* Sets @h->lease to @wanted, as far as the locks of @h in @m allow. Call it before each pass. */
void lock_update_lease(struct lock_holder *h, const struct model *m, double wanted, double time);

/*
 * Releases each lock of @h that is not @needed, and writes the wanted lease into the others.
 * Returns how many locks @h held before.
 */
unsigned int lock_maintain(const struct lock_holder *h, struct batch *b, double time,
			   bool (*needed)(const char *function));

/*
 * Records when each lock lost its holder. If @b is not NULL, deletes the locks whose fence time is
 * over. Returns when the next fence time ends, or INFINITY.
 */
double lock_expire_orphans(const struct model *m, struct batch *b, double time);

#endif /* FUNCTIONS_AGENT_LOCK_H */
