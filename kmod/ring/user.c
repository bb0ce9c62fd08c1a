// SPDX-License-Identifier: GPL-2.0-only
/*
 * The users of a ring on this host.
 *
 * An entry outlives the user's members while their calls are in flight. Otherwise a user could get
 * a new share by attaching again. Unused entries are freed at the next attach.
 *
 * Locking: ring->lock.
 */
#include <linux/cred.h>
#include <linux/slab.h>
#include <linux/user_namespace.h>

#include "user.h"

/*
 * The user whose share a member counts against. A user with subordinate IDs has thousands of user
 * IDs, and must not get a share for each. So everything in a user namespace below the ring's counts
 * as the creator of that namespace. In a namespace that root has created, each ID is a user.
 */
static kuid_t responsible_uid(const struct dmring_ring *ring, const struct cred *cred)
{
	const struct user_namespace *ns;
	kuid_t uid = cred->fsuid;

	for (ns = cred->user_ns; ns && ns != ring->user_ns; ns = ns->parent)
		if (!uid_eq(ns->owner, GLOBAL_ROOT_UID))
			uid = ns->owner;
	return uid;
}

static bool is_unused(const struct dmring_user *user)
{
	/* Pairs with dmring_user_put(): the last member has finished with the entry. */
	return !atomic_read_acquire(&user->refs) && !user->caller.calls && !user->caller.jobs;
}

static struct dmring_user *find_and_prune(struct dmring_ring *ring, kuid_t uid)
{
	struct dmring_user *user, *next, *found = NULL;

	lockdep_assert_held(&ring->lock);
	list_for_each_entry_safe(user, next, &ring->users, node) {
		if (uid_eq(user->uid, uid)) {
			found = user;
		} else if (is_unused(user)) {
			list_del(&user->node);
			kfree(user);
		}
	}
	return found;
}

struct dmring_user *dmring_user_get(struct dmring_ring *ring)
{
	struct dmring_user *user, *new = kzalloc(sizeof(*new), GFP_KERNEL_ACCOUNT);

	if (!new)
		return NULL;
	new->uid = responsible_uid(ring, current_cred());
	dmring_ring_lock(ring);
	user = find_and_prune(ring, new->uid);
	if (!user) {
		swap(user, new);
		list_add(&user->node, &ring->users);
	}
	atomic_inc(&user->refs);
	dmring_ring_unlock(ring);
	kfree(new);
	return user;
}

void dmring_user_put(struct dmring_user *user)
{
	if (user)
		atomic_dec_return_release(&user->refs);
}

void dmring_user_free_all(struct dmring_ring *ring)
{
	struct dmring_user *user, *next;

	list_for_each_entry_safe(user, next, &ring->users, node) {
		WARN_ON_ONCE(atomic_read(&user->refs));
		kfree(user);
	}
}
