/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Which hosts can share a view. Hosts are given by roster index, and @role has an enum role for
 * each. All participants must exchange reports. The members of the view also need working links.
 */
#ifndef RINGD_CORE_MESH_H
#define RINGD_CORE_MESH_H

#include "coordinator.h"

/**
 * struct mesh - the connectivity that the hosts have reported
 * @count: number of hosts
 * @path: MESH_* flags of the direction from the first host to the second
 * @failures: for each host, the number of failing probes from it or to it
 */
struct mesh {
	u16 count;
	u8 path[DMRING_HOSTS_MAX][DMRING_HOSTS_MAX];
	u16 failures[DMRING_HOSTS_MAX];
};

/* @p: a plan that has the last view */
void mesh_build(struct mesh *m, const struct coordinator *c, const struct plan *p);

/* Only reports matter from now on, because the hosts are already bound to a record. */
void mesh_ignore_links(struct mesh *m);

/* Drops the worst-connected hosts until the rest can share a view. Prefers those in @first. */
void mesh_drop_unreachable(const struct mesh *m, u8 *role, const bool *first);

/*
 * The same, but searches for a solution that drops at most @spare of the hosts in @counts. Returns
 * false and leaves @role unchanged if it finds none.
 */
bool mesh_search(const struct mesh *m, u8 *role, const bool *counts, u16 spare);

/* Drops the joining hosts whose links have not been shown to work. Returns true if any were. */
bool mesh_drop_unproven(const struct mesh *m, u8 *role);

#endif /* RINGD_CORE_MESH_H */
