/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the steps of "ringctl shutdown" share: the rings to leave, and the option "timeout" */
#ifndef COMMON_CLIENT_SHUTDOWN_H
#define COMMON_CLIENT_SHUTDOWN_H

#include <linux/dmring.h>

#include "common/cli/args.h"

/* @node: this host's ID on the ring. An empty @name ends an array. */
struct shutdown_ring {
	char name[DMRING_NAME_SIZE];
	__u32 node;
};

/* Stores the timeout in an __s64, in ns */
extern const struct arg_spec shutdown_options[];

/*
 * Lists the rings that ringd manages, and whose view has this host and another one. The list is
 * empty if ringd is not running. Returns an array for free(), or NULL after logging an error.
 */
struct shutdown_ring *shutdown_list_rings(void);

/* Returns NULL if @rings has no ring with this name. */
const struct shutdown_ring *shutdown_find_ring(const struct shutdown_ring *rings, const char *name);

#endif /* COMMON_CLIENT_SHUTDOWN_H */
