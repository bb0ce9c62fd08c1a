/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Changing and showing reservations, and evicting the members that lose a name.
 */
#ifndef _DMRING_NETLINK_RESERVATIONS_H
#define _DMRING_NETLINK_RESERVATIONS_H

#include <linux/dmring_netlink.h>

#include "netlink.h"

extern const struct nla_policy dmring_reservations_policy[DMRING_A_RESERVATION_MAX + 1];

/* RESERVATION_SET. User IDs are in @ns. Returns 0, or -errno with a message. */
int dmring_reservations_set(struct genl_info *info, struct user_namespace *ns);

/* Dump from number *@next. After -EMSGSIZE, resume at *@next. */
int dmring_reservations_show(const struct dmring_show *s, struct dmring_ring *ring, u64 *next);

/* Evict the members that serve a name that they may no longer offer. May sleep. */
void dmring_member_evict_forbidden(struct dmring_ring *ring);

#endif /* _DMRING_NETLINK_RESERVATIONS_H */
