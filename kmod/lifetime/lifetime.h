/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Allocation of rings, and their network namespaces. group.h has the interface for netlink.
 */
#ifndef _DMRING_LIFETIME_H
#define _DMRING_LIFETIME_H

#include "ring/member.h"

/* Allocate an unpublished ring, or return ERR_PTR with a message in @extack. Process context. */
struct dmring_ring *dmring_ring_new(struct net *net, const struct dmring_ring_config *cfg,
				    const struct dmring_quota *quota,
				    struct netlink_ext_ack *extack);

/* Drop a reference. Any task context. */
void dmring_ring_put(struct dmring_ring *ring);

int dmring_rings_init(void);
/* Call after all rings are deleted. Waits until they are freed, which waits for their zaps. */
void dmring_rings_exit(void);

/* Bytes of memory a ring takes, members not counted. */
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

/* A reference to the ring of that name, or NULL; dmring_ring_put() may sleep. */
struct dmring_ring *dmring_ring_get(struct net *net, const char *name);
/* The ring after @prev (NULL: the first) in @net with a reference; puts @prev. For dumps. */
struct dmring_ring *dmring_ring_next(struct net *net, struct dmring_ring *prev);

/*
 * member.c: a member, from open to its last reference
 */

/* Memory of a member besides its slot */
#define DMRING_MEMBER_BYTES	(sizeof(struct dmring_member) + sizeof(struct dmring_candidate))

/* The members' caches; exit after the last grace period of dmring_config_exit() */
int dmring_member_init(void);
void dmring_member_exit(void);

/* An unattached member bound to the caller's network namespace; ERR_PTR on failure. */
struct dmring_member *dmring_member_open(struct address_space *mapping);
/* The file is gone, and with it all its mappings; @m has left if it ever was attached. */
void dmring_member_release(struct dmring_member *m);
void dmring_member_put(struct dmring_member *m);

/*
 * Attach @m as @args specify; ABI, reserved fields and flags are already validated. Fills in the
 * results and, on failure, args->why. With @for_opener, the member belongs to the process that
 * opened the file instead of the caller.
 */
int dmring_member_attach(struct dmring_member *m, struct dmring_ioc_attach *args, bool for_opener);

/*
 * End the membership. Returns false if it had already ended. Any context that may take a spinlock.
 * The thread drains the accepted input of @m later; dmring_pump_leave() does it at once.
 */
bool dmring_member_leave(struct dmring_member *m, u8 reason);
/* The same under ring->lock. */
bool dmring_member_leave_locked(struct dmring_member *m, u8 reason);
/* Evict member @id. Returns 0, or -ENOENT with a message in @extack. */
int dmring_member_evict(struct dmring_ring *ring, u32 id, struct netlink_ext_ack *extack);
/*
 * Evict the members that serve a name that they may no longer offer. An eviction is used because
 * every program notices it. It also ends the requests that the member holds, so the member cannot
 * answer in the name of the service. May sleep.
 */
void dmring_member_evict_forbidden(struct dmring_ring *ring);
/* The DMRING_REASON_* for a member that the calling process closes */
u8 dmring_member_exit_reason(void);

/* Asynchronously unmap the ring's areas, end the subscriptions and drop the caller's reference. */
void dmring_member_zap(struct dmring_member *m);

/*
 * Process some of events.departed and events.joined: notify, zap and put. Returns true if there may
 * be more. Called by the thread, or after it has stopped.
 */
bool dmring_member_notify_pending(struct dmring_ring *ring);

#endif /* _DMRING_LIFETIME_H */
