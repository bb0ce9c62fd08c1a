/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The users of a ring on this host, and what each holds of the ring's tables.
 * core/rpc/fair-share.h has the rule that limits them.
 */
#ifndef _DMRING_RING_USER_H
#define _DMRING_RING_USER_H

#include "member.h"

/* Protected by ring->lock, unless noted */
struct dmring_user {
	struct list_head node;		/* ring->users */
	kuid_t uid;			/* invariant */
	atomic_t refs;			/* members that point here; rises only under the lock */
	u32 members;			/* its attached members */
	u32 statuses;			/* its statuses that are announced to other hosts */
	u32 subscriptions;
	struct dmring_caller caller;
};

/* The entry of the calling task's user, with a reference; NULL if out of memory. May sleep. */
struct dmring_user *dmring_user_get(struct dmring_ring *ring);
/* Drop a reference. @user may be NULL. Its ring must still exist. Any context. */
void dmring_user_put(struct dmring_user *user);
/* Free all entries. Called after the ring's last reference is gone. */
void dmring_user_free_all(struct dmring_ring *ring);

/*
 * Is @m limited to its user's share of the ring's tables? Administrators are not. The ring's owner
 * is not either, if the mode lets no other user attach.
 */
static inline bool dmring_user_is_limited(const struct dmring_ring *ring,
					  const struct dmring_member *m)
{
	lockdep_assert_held(&ring->lock);
	return !m->proc.admin &&
	       (ring->cfg.mode & 0022 || !uid_eq(m->proc.fsuid, dmring_ring_owner(ring)));
}

#endif /* _DMRING_RING_USER_H */
