/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The memory and the descriptors that each user makes the daemon hold. An account takes the place
 * of the kernel's memory cgroup, and has its name.
 */
#ifndef HOST_SHIM_ACCOUNT_H
#define HOST_SHIM_ACCOUNT_H

#include "list.h"

struct mem_cgroup {
	struct list_head node;	/* in the list of all accounts */
	u32 uid;
	bool is_admin;		/* administrators have no limit of their own */
	bool is_at_limit;	/* its last charge of memory was rejected */
	size_t refs;
	size_t bytes;
	size_t descriptors;
};

/* Call this first. It raises the process's limit of descriptors as far as possible. */
void accounts_init(size_t bytes_per_user);
/* Call this last. It logs whatever is still charged, and returns an enum exit_status. */
int accounts_exit(void);

/*
 * Returns the user's account with a reference, or NULL if memory is short. A user has a second
 * account as an administrator.
 */
struct mem_cgroup *account_of_user(u32 uid, bool is_admin);

/*
 * The functions below accept NULL, the daemon's own account, which has no limits. A charge holds a
 * reference to the account until it is returned. A rejected charge is logged.
 */
struct mem_cgroup *account_hold(struct mem_cgroup *account);
void mem_cgroup_put(struct mem_cgroup *account);

bool account_charge_bytes(struct mem_cgroup *account, size_t bytes);
void account_return_bytes(struct mem_cgroup *account, size_t bytes);
bool account_charge_descriptor(struct mem_cgroup *account);
/* The same for the memfd of an area */
bool account_charge_area(struct mem_cgroup *account);
void account_return_descriptor(struct mem_cgroup *account);

#endif /* HOST_SHIM_ACCOUNT_H */
