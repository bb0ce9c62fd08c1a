/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Allocation of rings, and their network namespaces. group.h has the interface for netlink.
 */
#ifndef _DMRING_LIFETIME_H
#define _DMRING_LIFETIME_H

#include "ring/ring.h"

/* Allocate an unpublished ring, or return ERR_PTR with a message in @extack. Process context. */
struct dmring_ring *dmring_ring_new(struct net *net, const struct dmring_ring_config *cfg,
				    const struct dmring_quota *quota,
				    struct netlink_ext_ack *extack);

int dmring_rings_init(void);
/* Call after all rings are deleted. Waits until they are freed, which waits for their zaps. */
void dmring_rings_exit(void);

/* Bytes of memory a ring takes, members not counted. ring->lock held. */
size_t dmring_ring_bytes(const struct dmring_ring *ring);

/*
 * Per network namespace: its rings, and the files that were opened in it
 */

extern struct mutex dmring_mutex;	/* lists of rings and of open files, of all namespaces */

struct dmring_net {
	struct list_head rings;		/* protected by dmring_mutex */
	struct list_head files;		/* protected by dmring_mutex */
	struct mutex share_lock;	/* see proxy/share.c */
	struct list_head shares;	/* rings that have a base ring; protected by share_lock */
};

extern unsigned int dmring_net_id;
struct dmring_net *dmring_netns(struct net *net);

/* Bind an open file to the caller's namespace, and unbind it. Both take dmring_mutex. */
void dmring_netns_add_file(struct dmring_member *m);
void dmring_netns_del_file(struct dmring_member *m);
/*
 * The ring @name in the file's namespace, with a reference, or NULL. *@admin: the caller has
 * CAP_NET_ADMIN over that namespace.
 */
struct dmring_ring *dmring_netns_ring(struct dmring_member *m, const char *name, bool *admin);

#endif /* _DMRING_LIFETIME_H */
