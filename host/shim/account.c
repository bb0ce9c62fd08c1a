// SPDX-License-Identifier: GPL-2.0-only
/*
 * Limits for each user.
 *
 * A user may hold a fixed amount of memory, and as many descriptors as remain free for other users.
 * An eighth of the descriptors is reserved for administrators, and another eighth for the daemon's
 * links.
 */
#include <sys/resource.h>

#include "account.h"
#include "text.h"

#define DEFAULT_MAP_COUNT	65530	/* vm.max_map_count */
#define MAPS_PER_DESCRIPTOR	2	/* a connection's task has a stack and a guard page */

static LIST_HEAD(accounts);
static size_t bytes_max;	/* for each user */
static size_t descriptors_max;	/* of the process */
static size_t descriptors;	/* charged to all accounts */

void accounts_init(size_t bytes_per_user)
{
	u32 maps = read_number("/proc/sys/vm/max_map_count", "%u", DEFAULT_MAP_COUNT);
	struct rlimit files, raised;

	getrlimit(RLIMIT_NOFILE, &files);
	raised = (struct rlimit){ .rlim_cur = files.rlim_max, .rlim_max = files.rlim_max };
	if (!setrlimit(RLIMIT_NOFILE, &raised))
		files = raised;
	descriptors_max = min_t(u64, files.rlim_cur, maps / MAPS_PER_DESCRIPTOR);
	bytes_max = bytes_per_user;
}

int accounts_exit(void)
{
	const struct mem_cgroup *account;

	list_for_each_entry(account, &accounts, node)
		log_err("BUG: leaked %zu bytes, %zu descriptors and %zu references of user %u",
			account->bytes, account->descriptors, account->refs, account->uid);
	return list_empty(&accounts) ? STATUS_OK : STATUS_FAILED;
}

struct mem_cgroup *account_of_user(u32 uid, bool is_admin)
{
	struct mem_cgroup *account;

	list_for_each_entry(account, &accounts, node)
		if (account->uid == uid && account->is_admin == is_admin)
			return account_hold(account);
	account = malloc(sizeof(*account));
	if (!account)
		return NULL;
	*account = (struct mem_cgroup){ .uid = uid, .is_admin = is_admin, .refs = 1 };
	list_add_tail(&account->node, &accounts);
	return account;
}

struct mem_cgroup *account_hold(struct mem_cgroup *account)
{
	if (account)
		account->refs++;
	return account;
}

void mem_cgroup_put(struct mem_cgroup *account)
{
	if (!account || --account->refs)
		return;
	list_del(&account->node);
	free(account);
}

bool account_charge_bytes(struct mem_cgroup *account, size_t bytes)
{
	if (!account)
		return true;

	account->is_at_limit = !account->is_admin && bytes > bytes_max - account->bytes;
	if (account->is_at_limit) {
		net_info_ratelimited("user %u has reached the limit of %zu bytes; raise it with --user-memory",
				     account->uid, bytes_max);
		return false;
	}
	account_hold(account)->bytes += bytes;
	return true;
}

void account_return_bytes(struct mem_cgroup *account, size_t bytes)
{
	if (account)
		account->bytes -= bytes;
	mem_cgroup_put(account);
}

static bool may_have_descriptor(const struct mem_cgroup *account, size_t spare)
{
	size_t eighth = descriptors_max / 8;

	if (account->is_admin)
		return descriptors + spare < 7 * eighth;
	return descriptors + account->descriptors + spare < 6 * eighth;
}

static bool charge_descriptor(struct mem_cgroup *account, size_t spare)
{
	if (!account)
		return true;
	if (!may_have_descriptor(account, spare)) {
		net_info_ratelimited("user %u has its share of the %zu descriptors; raise the daemon's limit (ulimit -Hn)",
				     account->uid, descriptors_max);
		return false;
	}
	descriptors++;
	account_hold(account)->descriptors++;
	return true;
}

bool account_charge_descriptor(struct mem_cgroup *account)
{
	return charge_descriptor(account, 0);
}

/*
 * Areas leave some descriptors for connections. The attached members can then still wait, and the
 * ring itself rejects a new one, so that "ringctl health" learns of it.
 */
bool account_charge_area(struct mem_cgroup *account)
{
	return charge_descriptor(account, descriptors_max / 16);
}

void account_return_descriptor(struct mem_cgroup *account)
{
	if (!account)
		return;
	descriptors--;
	account->descriptors--;
	mem_cgroup_put(account);
}
