// SPDX-License-Identifier: GPL-2.0-only
/*
 * Resource limits per user: memory, and the rings and CPU time of user namespaces.
 *
 * Everything inside a user namespace is charged to the user who created the outermost one. Nested
 * namespaces and subordinate user IDs therefore share one account. Root creates namespaces on
 * behalf of others, so each of root's namespaces is an account of its own.
 *
 * Locking: accounts_lock is a leaf. It is never taken on the message path.
 */
#include <linux/capability.h>
#include <linux/cred.h>
#include <linux/hashtable.h>
#include <linux/ktime.h>
#include <linux/mm.h>
#include <linux/moduleparam.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>

#include "account.h"
#include "report.h"

#define MEMORY_DIVISOR	4	/* by default, a user may have a quarter of the host's memory */
#define CPU_PERCENT_MAX	100000
#define CPU_CREDIT_NS	(100 * NSEC_PER_MSEC)	/* unused CPU time is saved up for this long */

/* The administrator may change these at any time. */
static unsigned int user_memory_mib;
static unsigned int userns_max_rings = 64;
static unsigned int userns_max_network_rings = 64;
static unsigned int userns_cpu_percent = 50;

static int set_cpu_percent(const char *text, const struct kernel_param *kp)
{
	return param_set_uint_minmax(text, kp, 1, CPU_PERCENT_MAX);
}

static const struct kernel_param_ops cpu_percent_ops = {
	.set = set_cpu_percent,
	.get = param_get_uint,
};

module_param(user_memory_mib, uint, 0644);
MODULE_PARM_DESC(user_memory_mib, "Memory per user in MiB; 0 selects a quarter of all memory");
module_param(userns_max_rings, uint, 0644);
MODULE_PARM_DESC(userns_max_rings, "Rings per user in user namespaces; 0 forbids them");
module_param(userns_max_network_rings, uint, 0644);
MODULE_PARM_DESC(userns_max_network_rings, "How many of those may have scope network");
module_param_cb(userns_cpu_percent, &cpu_percent_ops, &userns_cpu_percent, 0644);
MODULE_PARM_DESC(userns_cpu_percent, "Percent of one CPU that the threads of those rings share");

struct dmring_account {
	/* invariant */
	kuid_t uid;
	struct user_namespace *container;	/* referenced; a namespace of root, or NULL */
	bool is_exempt;				/* the memory limit does not apply */

	atomic64_t cpu_paid_at;			/* when the budget covers the CPU time used (ns) */
	atomic64_t bytes;			/* all memory that is charged */
	atomic64_t queued;			/* the part for queued requests and replies */

	/* protected by accounts_lock */
	struct hlist_node node;
	unsigned long users;			/* members, rings and quotas that point here */
	unsigned int rings;
	unsigned int network_rings;
};

static DEFINE_HASHTABLE(accounts, 6);		/* protected by accounts_lock */
static DEFINE_SPINLOCK(accounts_lock);

/*
 * Accounts
 */

/* Allocate the account of @uid in @ns, without adding it to the hash table. NULL on failure. */
static struct dmring_account *account_new(struct user_namespace *ns, kuid_t uid, bool is_exempt)
{
	/*
	 * Charge no memory cgroup. The account would keep that cgroup alive for as long as the user
	 * has rings or members in any other cgroup.
	 */
	struct dmring_account *account = kzalloc(sizeof(*account), GFP_KERNEL);
	struct user_namespace *outermost = NULL;

	if (!account)
		return NULL;
	for (; ns != &init_user_ns; ns = ns->parent)
		outermost = ns;
	account->uid = outermost ? outermost->owner : uid;
	if (outermost && uid_eq(outermost->owner, GLOBAL_ROOT_UID))
		account->container = get_user_ns(outermost);
	account->is_exempt = is_exempt;
	atomic64_set(&account->cpu_paid_at, ktime_get_ns());
	return account;
}

static void account_free(struct dmring_account *account)
{
	put_user_ns(account->container);
	kfree(account);
}

/* Find the account of the same user as @new in the hash table. If there is none, add @new. */
static struct dmring_account *account_list_locked(struct dmring_account *new)
{
	unsigned long key = __kuid_val(new->uid) ^ (unsigned long)new->container;
	struct dmring_account *account;

	lockdep_assert_held(&accounts_lock);
	hash_for_each_possible(accounts, account, node, key)
		if (uid_eq(account->uid, new->uid) && account->container == new->container &&
		    account->is_exempt == new->is_exempt)
			return account;
	hash_add(accounts, &new->node, key);
	return new;
}

/*
 * A buffer can outlive its member, so charged memory keeps an account. So does CPU time that it
 * owes. Otherwise a user could cancel the debt by deleting all rings.
 */
static void free_unused_locked(s64 now)
{
	struct dmring_account *account;
	struct hlist_node *next;
	int bucket;

	lockdep_assert_held(&accounts_lock);
	hash_for_each_safe(accounts, bucket, next, account, node) {
		/* Pairs with dmring_uncharge(). */
		if (account->users || atomic64_read_acquire(&account->bytes) ||
		    atomic64_read(&account->cpu_paid_at) > now)
			continue;

		hash_del(&account->node);
		account_free(account);
	}
}

/* The account of @uid in @ns with a reference, or NULL */
static struct dmring_account *account_get(struct user_namespace *ns, kuid_t uid, bool is_exempt)
{
	struct dmring_account *account, *new = account_new(ns, uid, is_exempt);

	if (!new)
		return NULL;

	spin_lock(&accounts_lock);
	account = account_list_locked(new);
	account->users++;
	spin_unlock(&accounts_lock);

	if (account != new)
		account_free(new);
	return account;
}

struct dmring_account *dmring_account_get(bool in_container)
{
	bool is_exempt = !in_container && ns_capable_noaudit(&init_user_ns, CAP_IPC_LOCK);

	return account_get(current_user_ns(), current_uid(), is_exempt);
}

void dmring_account_put(struct dmring_account *account)
{
	if (!account)
		return;

	spin_lock(&accounts_lock);
	account->users--;
	if (!account->users)
		free_unused_locked(ktime_get_ns());
	spin_unlock(&accounts_lock);
}

void dmring_accounts_exit(void)
{
	struct dmring_account *account;
	struct hlist_node *next;
	int bucket;

	spin_lock(&accounts_lock);
	free_unused_locked(S64_MAX);
	hash_for_each_safe(accounts, bucket, next, account, node)
		WARN(true, "dmring: leaked %lld bytes and %lu references of user %u\n",
		     atomic64_read(&account->bytes), account->users, __kuid_val(account->uid));
	spin_unlock(&accounts_lock);
}

/*
 * Memory
 *
 * The OOM killer does not count kernel memory as part of a process, so it would kill the wrong one.
 * This limit protects a host whose users have no cgroup limits.
 */

s64 dmring_account_limit(void)
{
	s64 mib = READ_ONCE(user_memory_mib);

	return mib ? mib << 20 : (s64)(totalram_pages() / MEMORY_DIVISOR) << PAGE_SHIFT;
}

static int charge_below(struct dmring_account *account, size_t bytes, s64 user_limit)
{
	s64 limit = account->is_exempt ? S64_MAX : user_limit;
	s64 held = atomic64_read(&account->bytes);

	do {
		if (held + (s64)bytes > limit)
			return -ENOBUFS;
	} while (!atomic64_try_cmpxchg(&account->bytes, &held, held + bytes));
	return 0;
}

int dmring_charge(struct dmring_account *account, size_t bytes)
{
	return charge_below(account, bytes, dmring_account_limit());
}

int dmring_charge_spare(struct dmring_account *account, size_t bytes)
{
	return charge_below(account, bytes, dmring_account_limit() / 2);
}

void dmring_uncharge(struct dmring_account *account, size_t bytes)
{
	/* The account may be freed after this. Pairs with free_unused_locked(). */
	atomic64_sub_return_release(bytes, &account->bytes);
}

bool dmring_queues_below(const struct dmring_account *account, u32 percent)
{
	s64 queued = atomic64_read(&account->queued), other;

	if (account->is_exempt || !queued)
		return true;

	other = atomic64_read(&account->bytes) - queued;
	return queued * 100 < (dmring_account_limit() - other) * percent;
}

bool dmring_charge_queued(struct dmring_account *account, size_t bytes, u32 percent)
{
	if (!dmring_queues_below(account, percent))
		return false;

	atomic64_add(bytes, &account->bytes);
	atomic64_add(bytes, &account->queued);
	return true;
}

void dmring_uncharge_queued(struct dmring_account *account, size_t bytes)
{
	atomic64_sub(bytes, &account->queued);
	dmring_uncharge(account, bytes);
}

/*
 * Rings and CPU time in user namespaces
 */

static int check_count(unsigned int count, unsigned int max, const char *what, const char *param,
		       struct netlink_ext_ack *extack)
{
	if (count < max)
		return 0;
	if (!max) {
		dmring_extack(extack, "%s are forbidden in user namespaces: dmring.%s is 0", what,
			      param);
		return -EPERM;
	}
	dmring_extack(extack,
		      "you have %u %s in user namespaces; delete one, or have dmring.%s raised",
		      count, what, param);
	return -EDQUOT;
}

static int count_ring_locked(struct dmring_account *account, bool network,
			     struct netlink_ext_ack *extack)
{
	int err = check_count(account->rings, READ_ONCE(userns_max_rings), "rings",
			      "userns_max_rings", extack);

	lockdep_assert_held(&accounts_lock);
	if (!err && network)
		err = check_count(account->network_rings, READ_ONCE(userns_max_network_rings),
				  "network rings", "userns_max_network_rings", extack);
	if (err)
		return err;
	account->rings++;
	account->network_rings += network;
	return 0;
}

int dmring_quota_get(struct dmring_quota *quota, struct user_namespace *ns, bool network,
		     struct netlink_ext_ack *extack)
{
	struct dmring_account *account;
	int err;

	if (ns == &init_user_ns)
		return 0;
	account = account_get(ns, INVALID_UID, false);
	if (!account) {
		dmring_extack(extack, "cannot allocate the user's account: out of memory");
		return -ENOMEM;
	}
	spin_lock(&accounts_lock);
	err = count_ring_locked(account, network, extack);
	spin_unlock(&accounts_lock);
	if (err)
		dmring_account_put(account);
	else
		*quota = (struct dmring_quota){ .account = account, .network = network };
	return err;
}

void dmring_quota_put(struct dmring_quota *quota)
{
	if (!quota->account)
		return;
	spin_lock(&accounts_lock);
	quota->account->rings--;
	quota->account->network_rings -= quota->network;
	spin_unlock(&accounts_lock);
	dmring_account_put(quota->account);
	quota->account = NULL;
}

/*
 * A thread sleeps until the user's budget covers all CPU time charged so far, including its own.
 * Time that other threads are charged later does not delay it, so the user's threads take turns.
 */
u64 dmring_quota_use_cpu(const struct dmring_quota *quota, u64 ns)
{
	s64 cost = div_u64(ns * 100, READ_ONCE(userns_cpu_percent));
	s64 oldest = ktime_get_ns() - CPU_CREDIT_NS;
	s64 paid_at = atomic64_read(&quota->account->cpu_paid_at), next;

	do {
		next = max(paid_at, oldest) + cost;
	} while (!atomic64_try_cmpxchg(&quota->account->cpu_paid_at, &paid_at, next));
	return next;
}
