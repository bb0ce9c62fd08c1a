// SPDX-License-Identifier: GPL-2.0-only
/*
 * Resource limits per user: locked memory, and the rings and CPU time of user namespaces.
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
#include <linux/log2.h>
#include <linux/mm.h>
#include <linux/moduleparam.h>
#include <linux/sched/mm.h>
#include <linux/sched/signal.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>

#include "account.h"
#include "report.h"

#define BUFFERS_PER_LIMIT	4	/* a user's buffers, in multiples of RLIMIT_MEMLOCK */
#define CPU_PERCENT_MAX	100000
#define CPU_CREDIT_NS	(100 * NSEC_PER_MSEC)	/* unused CPU time is saved up for this long */

/* The administrator may change these at any time. */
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

	atomic64_t cpu_paid_at;			/* when the budget covers the CPU time used (ns) */
	atomic64_t buffers[BITS_PER_LONG];	/* bytes of buffers in each pool */

	/* protected by accounts_lock */
	struct hlist_node node;
	unsigned long users;			/* charges and quotas that point here */
	unsigned int rings;
	unsigned int network_rings;
	unsigned long pages[BITS_PER_LONG];	/* locked pages in each pool */
};

static DEFINE_HASHTABLE(accounts, 6);		/* protected by accounts_lock */
static DEFINE_SPINLOCK(accounts_lock);

/*
 * Accounts
 */

/* Allocate the account of @uid in @ns, without adding it to the hash table. NULL on failure. */
static struct dmring_account *account_new(struct user_namespace *ns, kuid_t uid)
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
		if (uid_eq(account->uid, new->uid) && account->container == new->container)
			return account;
	hash_add(accounts, &new->node, key);
	return new;
}

/* The account of @uid in @ns with a reference, or NULL */
static struct dmring_account *account_get(struct user_namespace *ns, kuid_t uid)
{
	struct dmring_account *account, *new = account_new(ns, uid);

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

/*
 * An account is kept while it owes CPU time. Otherwise a user could cancel the debt by deleting all
 * rings.
 */
static void free_if_unused_locked(struct dmring_account *account, s64 now)
{
	lockdep_assert_held(&accounts_lock);
	if (account->users || atomic64_read(&account->cpu_paid_at) > now)
		return;
	hash_del(&account->node);
	account_free(account);
}

static void account_put(struct dmring_account *account)
{
	spin_lock(&accounts_lock);
	account->users--;
	free_if_unused_locked(account, ktime_get_ns());
	spin_unlock(&accounts_lock);
}

static void free_unused(s64 now)
{
	struct dmring_account *account;
	struct hlist_node *next;
	int bucket;

	spin_lock(&accounts_lock);
	hash_for_each_safe(accounts, bucket, next, account, node)
		free_if_unused_locked(account, now);
	spin_unlock(&accounts_lock);
}

void dmring_accounts_exit(void)
{
	free_unused(S64_MAX);
}

/*
 * Locked memory
 *
 * Slots and logs can outlive the process that allocated them, so they are added up per user. But
 * RLIMIT_MEMLOCK is set per process. With a single sum, as in user_struct, a service with a high
 * limit would lock out all programs of its user that have a lower one. So there is a pool for each
 * limit, rounded up to a power of two. A user who fills the pools of all lower limits too still
 * gets less than twice the rounded limit.
 */

int dmring_charge_get(struct dmring_charge *charge, size_t bytes)
{
	unsigned long limit = rlimit(RLIMIT_MEMLOCK) >> PAGE_SHIFT;
	unsigned long pages = PAGE_ALIGN(bytes) >> PAGE_SHIFT;
	unsigned int pool = order_base_2(limit);
	struct dmring_account *account;
	bool fits;

	if (ns_capable_noaudit(&init_user_ns, CAP_IPC_LOCK))
		return 0;
	account = account_get(current_user_ns(), current_uid());
	if (!account)
		return -ENOMEM;
	spin_lock(&accounts_lock);
	fits = account->pages[pool] + pages <= limit;
	if (fits)
		account->pages[pool] += pages;
	spin_unlock(&accounts_lock);
	if (!fits) {
		account_put(account);
		return -ENOBUFS;
	}
	*charge = (struct dmring_charge){
		.account = account, .pages = pages, .limit = limit, .pool = pool,
	};
	return 0;
}

bool dmring_charge_buffers(const struct dmring_charge *charge, long bytes)
{
	atomic64_t *buffers;
	s64 held;

	if (!charge->account)
		return true;
	buffers = &charge->account->buffers[charge->pool];
	held = atomic64_read(buffers);
	do {
		if (bytes > 0 && (held + bytes) >> PAGE_SHIFT >= BUFFERS_PER_LIMIT * charge->limit)
			return false;
	} while (!atomic64_try_cmpxchg(buffers, &held, held + bytes));
	return true;
}

bool dmring_buffers_below(const struct dmring_charge *charge, u32 percent)
{
	u64 pages;

	if (!charge->account)
		return true;

	pages = atomic64_read(&charge->account->buffers[charge->pool]) >> PAGE_SHIFT;
	return pages * 100 < (u64)charge->limit * BUFFERS_PER_LIMIT * percent;
}

void *dmring_alloc_charged(struct mem_cgroup *payer, size_t size)
{
	struct mem_cgroup *old = set_active_memcg(payer);
	void *p = kmalloc(size, GFP_ATOMIC | __GFP_ACCOUNT | __GFP_NOWARN);

	set_active_memcg(old);
	return p;
}

void dmring_charge_put(struct dmring_charge *charge)
{
	if (!charge->account)
		return;
	spin_lock(&accounts_lock);
	charge->account->pages[charge->pool] -= charge->pages;
	spin_unlock(&accounts_lock);
	account_put(charge->account);
	charge->account = NULL;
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
	free_unused(ktime_get_ns());
	account = account_get(ns, INVALID_UID);
	if (!account) {
		dmring_extack(extack, "cannot allocate the user's account: out of memory");
		return -ENOMEM;
	}
	spin_lock(&accounts_lock);
	err = count_ring_locked(account, network, extack);
	spin_unlock(&accounts_lock);
	if (err)
		account_put(account);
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
	account_put(quota->account);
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
