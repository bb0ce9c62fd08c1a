/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Resource limits per user: memory, and the rings and CPU time of user namespaces.
 */
#ifndef _DMRING_UTIL_ACCOUNT_H
#define _DMRING_UTIL_ACCOUNT_H

#include <linux/types.h>

struct dmring_account;
struct netlink_ext_ack;
struct user_namespace;

/*
 * The calling user's account with a reference, or NULL if memory is short. With CAP_IPC_LOCK, it is
 * a second account that has no limit, unless the caller is @in_container. May sleep.
 */
struct dmring_account *dmring_account_get(bool in_container);
/* Drop a reference. @account may be NULL. Any task context. */
void dmring_account_put(struct dmring_account *account);

/*
 * The functions for memory work in any context. A charge needs a reference to the account, and then
 * keeps the account alive until it is undone.
 */

/* The memory limit of each user (bytes) */
s64 dmring_account_limit(void);

/* Returns 0, or -ENOBUFS if @bytes would exceed the limit. */
int dmring_charge(struct dmring_account *account, size_t bytes);
/* The same for memory that only adds speed. It must leave half of the limit free. */
int dmring_charge_spare(struct dmring_account *account, size_t bytes);
void dmring_uncharge(struct dmring_account *account, size_t bytes);

/*
 * Do the user's queued requests and replies take less than @percent of what its other memory leaves
 * of the limit? That always holds if nothing is queued, so a user at the limit makes progress.
 */
bool dmring_queues_below(const struct dmring_account *account, u32 percent);
/* Charge a queued request or reply if dmring_queues_below() holds. Returns false otherwise. */
bool dmring_charge_queued(struct dmring_account *account, size_t bytes, u32 percent);
void dmring_uncharge_queued(struct dmring_account *account, size_t bytes);

/* A ring that counts against the limits of a user namespace; invariant between get and put */
struct dmring_quota {
	struct dmring_account *account;		/* NULL in the initial user namespace */
	bool network;
};

/*
 * Count a ring whose network namespace belongs to @ns. Returns 0, or -EPERM, -EDQUOT or -ENOMEM
 * with a message in @extack. @quota must be zeroed. May sleep.
 */
int dmring_quota_get(struct dmring_quota *quota, struct user_namespace *ns, bool network,
		     struct netlink_ext_ack *extack);
/* Stop counting the ring, if it is counted. Any task context. */
void dmring_quota_put(struct dmring_quota *quota);
/* Charge @ns of CPU time. Returns when the thread may run again (ns, CLOCK_MONOTONIC). */
u64 dmring_quota_use_cpu(const struct dmring_quota *quota, u64 ns);

/* Free the accounts after all rings and members. Warns of anything that is still charged. */
void dmring_accounts_exit(void);

#endif /* _DMRING_UTIL_ACCOUNT_H */
