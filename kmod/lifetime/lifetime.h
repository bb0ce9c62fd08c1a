/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The life cycles of rings and members. This layer is above topic/ and rpc/, because creating and
 * freeing these objects involves both.
 */
#ifndef _DMRING_LIFETIME_H
#define _DMRING_LIFETIME_H

#include <linux/xarray.h>

#include "ring/member.h"

/*
 * Allocate a ring that is not listed in its namespace yet and has no thread. Returns an ERR_PTR
 * with a message in @extack on failure. May sleep.
 */
struct dmring_ring *dmring_ring_new(struct net *net, const struct dmring_ring_config *cfg,
				    const struct dmring_quota *quota,
				    struct netlink_ext_ack *extack);

/* Drop a reference. Any task context. */
void dmring_ring_put(struct dmring_ring *ring);

int dmring_rings_init(void);
/* Call this after all rings are deleted. It waits until they and their members are freed. */
void dmring_rings_exit(void);

/* The memory of a ring, without that of its members (bytes) */
size_t dmring_ring_bytes(const struct dmring_ring *ring);

/*
 * Per network namespace: its rings, and the files that were opened in it
 */

extern struct mutex dmring_mutex;	/* lists of rings and of open files, of all namespaces */

struct dmring_net {
	struct list_head rings;		/* protected by dmring_mutex */
	struct list_head files;		/* protected by dmring_mutex */
	struct mutex share_lock;	/* see net/shared_listener.c */
	struct list_head shares;	/* rings that share a listener; under share_lock */
	spinlock_t beats_lock;		/* see net/shared_beats.c */

	/* See config/container.c. These are written under dmring_mutex. */
	struct xarray containers;	/* the namespaces that use our rings; read under xa_lock */
	struct net *host;		/* whose rings this namespace uses, or NULL */
	u32 container_id;		/* with @host: our index in its @containers */
};

extern unsigned int dmring_net_id;
struct dmring_net *dmring_netns(struct net *net);

/* Bind an open file to the caller's namespace, and unbind it. Both take dmring_mutex. */
void dmring_netns_add_file(struct dmring_member *m);
void dmring_netns_del_file(struct dmring_member *m);
/*
 * The ring @name of the file's namespace or of its host, with a reference, or NULL. It sets
 * m->proc.admin and m->proc.in_container for the caller.
 */
struct dmring_ring *dmring_netns_ring(struct dmring_member *m, const char *name);
/* Does the file's namespace still have access to the ring to which @m has attached? */
bool dmring_netns_has_access(struct dmring_member *m);

/* The ring with this name, with a reference, or NULL. May sleep. */
struct dmring_ring *dmring_ring_get(struct net *net, const char *name);
/* The same, but a container finds the rings of its host. Use it only to show a ring. */
struct dmring_ring *dmring_ring_get_visible(struct net *net, const char *name);
/*
 * Iterate over the rings that are visible in @net. Returns the ring after @prev, or the first if
 * @prev is NULL, with a reference. Drops the reference to @prev.
 */
struct dmring_ring *dmring_ring_next(struct net *net, struct dmring_ring *prev);
/* The same for the first ring whose serial number is at least @serial */
struct dmring_ring *dmring_ring_from(struct net *net, u64 serial);

/*
 * member.c: a member, from open to its last reference
 */

/* Memory of a member besides its slot */
#define DMRING_MEMBER_BYTES	(sizeof(struct dmring_member) + sizeof(struct dmring_candidate))

/* Create and destroy the members' slab caches. Destroy them only after dmring_rings_exit(). */
int dmring_member_init(void);
void dmring_member_exit(void);

/* An unattached member bound to the caller's network namespace; ERR_PTR on failure. */
struct dmring_member *dmring_member_open(struct address_space *mapping);
/* Release the file's reference. The file has no mappings any more, and @m is not attached. */
void dmring_member_release(struct dmring_member *m);
void dmring_member_put(struct dmring_member *m);

/*
 * Attach @m as @args specify; ABI, reserved fields and flags are already validated. Fills in the
 * results and, on failure, args->why. With @for_opener, the member belongs to the process that
 * opened the file instead of the caller. @collect must log the messages that precede the attach.
 */
int dmring_member_attach(struct dmring_member *m, struct dmring_ioc_attach *args, bool for_opener,
			 void (*collect)(struct dmring_ring *ring));

/*
 * End the membership. Returns false if it had ended already. Takes ring->lock. The ring's thread
 * later moves the accepted input of @m to the log; dmring_pump_leave() does that at once.
 */
bool dmring_member_leave(struct dmring_member *m, u8 reason);
/* Like dmring_member_leave(), for a caller that has locked the ring */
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

/*
 * Report some of the pending joins and departures by netlink, and revoke the departed members'
 * mappings. Returns true if there may be more. The ring's thread calls this, or whoever stopped it.
 */
bool dmring_member_notify_pending(struct dmring_ring *ring);

#endif /* _DMRING_LIFETIME_H */
