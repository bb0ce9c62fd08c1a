/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The roster: the hosts that a coordinator knows, sorted by node ID */
#ifndef RINGD_CORE_ROSTER_H
#define RINGD_CORE_ROSTER_H

#include "coordinator.h"

/* The index of host @node, or @c->count if it is unknown */
u16 roster_index(const struct coordinator *c, u32 node);

/* Adds a host if it is new; it then gets reports. Returns its index, or -EUSERS if full. */
int roster_add(struct coordinator *c, u32 node);

/* Adds the hosts of all three lists. An unknown voter could not be waited for, or removed. */
void roster_add_voters(struct coordinator *c, const struct dmring_view *view,
		       const struct voters *voters, const struct dmring_view_record *next);

/* True unless the host at index @i is missing and counts for no quorum */
bool roster_needs(const struct coordinator *c, u16 i);

/* Forgets the host at index @i, which must not be needed. If it returns, it is a new host. */
void roster_forget(struct coordinator *c, u16 i);

#endif /* RINGD_CORE_ROSTER_H */
