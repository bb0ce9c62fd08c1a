/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What is wrong with a ring and its hosts, and what to do about it */
#ifndef RINGD_RING_DIAGNOSE_H
#define RINGD_RING_DIAGNOSE_H

#include "managed-ring.h"

/**
 * struct problem - a message for the operator
 * @node: the host that it is about, or 0 for the ring
 * @unavailable: the ring cannot deliver this host's messages
 * @cause: what is wrong
 * @hint: the next step
 */
struct problem {
	u32 node;
	bool unavailable;
	char cause[2 * COORDINATOR_TEXT_SIZE];
	char hint[COORDINATOR_TEXT_SIZE];
};

/* Calls @fn for each problem: at most one for the ring, and one for each host. */
void diagnose_ring(const struct managed_ring *mr, void (*fn)(const struct problem *p, void *arg),
		   void *arg);

/* Logs each lasting failure of this host's probes once. */
void diagnose_log_links(struct managed_ring *mr);

/* The configured name of host @node, or "" */
const char *diagnose_host_name(const struct managed_ring *mr, u32 node);

/* A host that cannot vote sends no reports. It tells the other hosts why, once a second. */
void diagnose_send_fault(struct managed_ring *mr);
void diagnose_receive_fault(struct managed_ring *mr, const u8 *buf, size_t len);

#endif /* RINGD_RING_DIAGNOSE_H */
