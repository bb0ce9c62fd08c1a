/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The interface between the agent and a guard:
 *
 *	ringd-guard [--address=IP/BITS [--takeover]] USER DIR FILES CGROUP COMMAND...
 *
 * An empty argument selects the default. COMMAND receives the environment variables that start
 * with GUARD_ENV, without that prefix. The prefix keeps them from affecting the guard, which runs
 * as root.
 *
 * The agent sends deadlines on REPORT_FD, the first one before it starts the guard. Each is a
 * __u64 with nanoseconds of CLOCK_BOOTTIME, or 0 for no deadline. The guard reports errors on the
 * same socket, in the format that a manager uses.
 */
#ifndef FUNCTIONS_GUARD_H
#define FUNCTIONS_GUARD_H

#include "common/proto/functions.h"

#define GUARD_ENV	"+"
#define GUARD_ADDRESS	"--address="
#define GUARD_TAKEOVER	"--takeover"	/* from a host that has failed, so without a probe */

/* Indexes into argv, not counting the options */
enum { GUARD_USER = 1, GUARD_DIR, GUARD_FILES, GUARD_CGROUP, GUARD_COMMAND };

#endif /* FUNCTIONS_GUARD_H */
