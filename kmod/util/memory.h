/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Allocations that a user or a cgroup pays for.
 */
#ifndef _DMRING_UTIL_MEMORY_H
#define _DMRING_UTIL_MEMORY_H

#include "account.h"

struct mem_cgroup;

/* Zeroed vmalloc memory with its charge. Invariant while it is allocated; else all zeros. */
struct dmring_block {
	void *mem;
	size_t bytes;
	struct dmring_account *account;
};

/*
 * Allocate a block, charged to @account and the active memory cgroup. Returns 0, -ENOBUFS over the
 * user's limit, or -ENOMEM if the host or the cgroup cannot spare the memory. May sleep.
 */
int dmring_block_alloc(struct dmring_block *block, struct dmring_account *account, size_t bytes);
/* The same for a block that members map as one area. It can also fail as compat/area.h says. */
int dmring_block_alloc_area(struct dmring_block *block, struct dmring_account *account,
			    size_t bytes);
/* Free a block, if it is allocated. It may sleep, except in an RCU callback. */
void dmring_block_free(struct dmring_block *block);

/* Allocate at the cost of @payer, whichever task or softirq runs. Returns NULL on failure. */
void *dmring_alloc_charged(struct mem_cgroup *payer, size_t size);

/* Write "cannot @action", and the cause of the allocation error @err, to @why. Returns @err. */
int dmring_no_memory(char *why, int err, const char *action);

#endif /* _DMRING_UTIL_MEMORY_H */
