/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Resource limits per user: locked memory, and the rings and CPU time of user namespaces.
 */
#ifndef _DMRING_UTIL_ACCOUNT_H
#define _DMRING_UTIL_ACCOUNT_H

#include <linux/types.h>

struct dmring_account;
struct netlink_ext_ack;
struct user_namespace;

/* Pages that count against a locked-memory limit; invariant between get and put */
struct dmring_charge {
	struct dmring_account *account;		/* NULL if nothing is charged */
	unsigned long pages;
	unsigned long limit;			/* of the process, in pages */
	unsigned int pool;
};

/*
 * Count @bytes against the current user's locked-memory limit. @charge must be zeroed. Returns 0,
 * -ENOBUFS if that exceeds the limit, or -ENOMEM. May sleep.
 */
int dmring_charge_get(struct dmring_charge *charge, size_t bytes);
/* Undo the charge, if there is one. Any task context. */
void dmring_charge_put(struct dmring_charge *charge);

/*
 * Count @bytes of buffers that are held for the owner of @charge. Returns false if the user's
 * buffers would exceed their limit. Negative @bytes give some back. Any context.
 */
bool dmring_charge_buffers(const struct dmring_charge *charge, long bytes);
/* Do those buffers take less than @percent of their limit? Any context. */
bool dmring_buffers_below(const struct dmring_charge *charge, u32 percent);

struct mem_cgroup;

/* Allocate at the cost of @payer, whichever task or softirq runs. Returns NULL on failure. */
void *dmring_alloc_charged(struct mem_cgroup *payer, size_t size);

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

/* Free the remaining accounts. Call this after all charges and quotas are put. */
void dmring_accounts_exit(void);

#endif /* _DMRING_UTIL_ACCOUNT_H */
