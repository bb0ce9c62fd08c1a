/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A ring on this host, and its lock.
 *
 * Lock order, outermost first:
 *   dmring_mutex	the lists of rings and of open files, of all namespaces
 *   ring->conf		configuration and peers
 *   member->lock	attach and write(2); at the same level member->read_lock, for read(2)
 *   mmap_lock		of the task that faults or unmaps
 *   member->map.lock	excludes page faults while the mappings are revoked
 *   ring->grow_lock	the parts of a ring that are allocated at first use
 *   topics->lock	subscriptions
 *   links.shortcut_lock	a spinlock that disables bottom halves; see net/shortcut.c
 *   ring->lock		a spinlock: members, log, retention and pump
 * util/report.c, util/account.c, socket/device.c, net/meter.c, net/shared_beats.c and
 * net/shared_listener.c have locks of their own, and document how those nest.
 *
 * No page fault is handled under a lock that comes after member->lock in this order.
 * Nothing sleeps under ring->lock, and no task holds the locks of two rings. Waking members,
 * sending netlink messages, unmapping and freeing a member all happen after the unlock.
 *
 * Socket callbacks run in softirq. They never wait for one of these locks, so ring->lock need not
 * disable bottom halves. The callbacks of links use spin_trylock() on ring->lock and then
 * deliver records, so delivery must be safe in softirq.
 *
 * A task that changes the peers or the view holds ring->conf while it waits for the ring's thread.
 * The thread never takes ring->conf. It may read the peers because the waiting task holds the lock.
 *
 * The list of the network namespace, each member and each netlink request hold a reference to the
 * ring. The log lives as long as the ring.
 */
#ifndef _DMRING_RING_H
#define _DMRING_RING_H

#include <linux/if.h>
#include <linux/kref.h>
#include <linux/mutex.h>
#include <linux/sched.h>
#include <linux/workqueue.h>

#include <linux/dmring_netlink.h>
#include "ages.h"
#include "election.h"
#include "msg_state.h"
#include "thread_state.h"
#include "util/permission.h"

struct dmring_ntf_info;

/* The options of a ring. dmring_ring_add() fills in the defaults. */
struct dmring_ring_config {
	char name[DMRING_NAME_SIZE];
	u8 scope;
	u8 order;
	u8 slow;
	u8 default_owner;	/* @uid is that of the creator, who has named no owner */
	u32 mode;
	u32 flags;
	u32 node;
	u32 slots;
	u32 slow_ms;
	u32 lag_ms;		/* 0 for no limit */
	u32 dead_ms;
	u32 max_msg;
	u32 rotate_s;
	u32 proxy_timeout_ms;
	u64 log_size;
	u64 note;		/* has a meaning only in user space */
	kuid_t uid;
	kuid_t root_uid;	/* user 0 of the ring's user namespace; invariant */
	kgid_t gid;
	struct sockaddr_storage listen;
	char dev[IFNAMSIZ];	/* "" for none */
	char like[DMRING_NAME_SIZE];	/* the ring whose listener it shares; "" for none */
	char like_dev[IFNAMSIZ];	/* the device of those shared links; "" means @dev */
	char conf_path[DMRING_CONF_SIZE];
	u64 given;		/* bit per DMRING_A_RING_* that was given */
};

static inline bool dmring_given(const struct dmring_ring_config *cfg, unsigned int attr)
{
	return cfg->given & BIT_ULL(attr);
}

/* ring->members. Protected by ring->lock, unless noted. */
struct dmring_members {
	struct dmring_member __rcu **table;	/* indexed by member ID; also read under RCU */
	unsigned long *used;		/* bitmap of the IDs in use */
	u32 count;			/* attached members */
	u32 lease_askers;		/* with _READ_LEASE; also read without the lock */
	u32 next_sender;		/* generation for the next member's m->sender */
	struct list_head all;		/* attached members, oldest first */
	struct list_head reading;	/* those that are not send-only, by rising reader.floor */
	struct list_head polling;	/* those in polling mode; also tested without the lock */
	struct dmring_member *watched;	/* see msg/streams.c; also compared without the lock */
	struct list_head leaving;	/* members that have left, but still have input */
	struct list_head lingering;	/* like @leaving, but their next record is blocked */
	struct workqueue_struct *zap_wq;	/* revokes their mappings; invariant */
};

#define DMRING_EVENTS_MAX	64

/* A DMRING_EV_LEFT event, with the member's identity for rings that have the option "identify" */
struct dmring_departure {
	struct dmring_ev ev;
	struct dmring_ident ident;
};

/* Pending events for members and netlink listeners; protected by ring->lock */
struct dmring_events {
	struct dmring_ev local[DMRING_EVENTS_MAX];	/* queue for this host's members */
	u32 local_head;
	u32 local_tail;
	/* queue for all hosts; these events need window space, like messages */
	struct dmring_departure left[DMRING_EVENTS_MAX];
	u32 left_head;
	u32 left_tail;
	struct list_head joined;	/* members whose join is not reported by netlink yet */
	struct list_head departed;	/* members whose departure is not reported yet */
	unsigned long *unlogged;	/* IDs whose departure is not in the log yet */
	unsigned long *unnotified;	/* IDs whose departure was not notified yet */
};

/*
 * Counters of a ring. A writer without ring->lock uses dmring_stat_add(), and readers use
 * READ_ONCE(). They may see slightly stale values.
 */
struct dmring_stats {
	/* written under the ring's lock */
	u64 messages;
	u64 bytes;
	u64 full;
	u64 dropped;
	u64 gaps;
	u64 left;
	u64 killed;		/* part of @left */
	u64 evicted;		/* part of @left */
	u64 rejected;
	u64 events_lost;
	u64 duplicates;
	u64 sent;
	u64 sent_bytes;
	u64 received;
	u64 received_bytes;
	/* written by any waker; a lost update is acceptable */
	u64 wakes;
	/* written by the ring's thread */
	u64 link_ups;
	u64 link_errors;
	u64 refused;
};

static inline void dmring_stat_add(u64 *counter, u64 n)
{
	WRITE_ONCE(*counter, READ_ONCE(*counter) + n);
}

/* What members were denied for lack of memory or slots. Protected by ring->lock. */
struct dmring_rejections {
	u64 count;
	u64 at;				/* of the last one (ns), like @why */
	char why[2 * DMRING_WHY_SIZE];
};

struct dmring_ring {
	struct kref ref;
	struct rcu_work free_work;

	/* Changeable options are written under both @conf and @lock, and read under either. */
	struct dmring_ring_config cfg;

	/* invariant */
	u64 created;			/* ns */
	struct net *net;		/* valid while the ring is not dead */
	struct xarray *containers;	/* those of @net, and valid as long */
	const struct user_namespace *user_ns;	/* the owner of @net; only compared */
	struct mem_cgroup *memcg;	/* the creator's, or NULL */
	struct dmring_account *account;	/* the creator's; referenced */
	struct dmring_quota quota;	/* released when the thread has stopped */
	struct dmring_block tables;	/* those of @core */

	/* protected by dmring_mutex */
	struct list_head net_node;	/* in the list of its network namespace */
	u64 serial;			/* rises along that list; set once */
	bool unlisted;			/* it was removed from that list */

	struct mutex conf;		/* allows one change of configuration at a time */
	struct mutex grow_lock;		/* see dmring_ring_grow() */

	/* These structures say themselves what protects their members. */
	struct dmring_members members;
	struct dmring_links links;
	struct dmring_pace pace;
	struct dmring_thread_state thread;

	spinlock_t lock ____cacheline_aligned_in_smp;
	/* protected by lock */
	bool dead;			/* the ring was deleted */
	struct list_head users;		/* see user.h */
	struct dmring_stream stream;
	struct dmring_unconfirmed unconfirmed;
	struct dmring_slow_state slow;
	struct dmring_pump pump;
	struct dmring_log log;
	struct dmring_core core;	/* except for the parts that core.h assigns to the thread */
	struct dmring_events events;
	struct dmring_proxy_role role;
	struct dmring_stats stats;
	struct dmring_rejections rejections;
	struct dmring_ages ages;

	/* allocated at first use; set once under lock */
	struct dmring_rpc *rpc;		/* requests, services and statuses */
	bool uses_rpc;			/* @rpc exists for more than express copies */
	struct dmring_mesh *mesh;	/* the direct links; set with @rpc if scope is network */
	struct dmring_topics *topics;	/* subscriptions */

	/* Reserved service names by source, or NULL. They are protected like @cfg. */
	struct dmring_reservations *reserved[__DMRING_RESERVED_BY_MAX];
	/* The same for queue groups. With @has_groups, there is at least one, and @rpc exists. */
	struct dmring_queue_groups *groups[__DMRING_RESERVED_BY_MAX];
	bool has_groups;
	bool drains_jobs;		/* see dmring_jobs_set_drained(); protected by @lock */
	u64 joined_at;			/* this host's last join (ns), or 0; protected by @lock */

	struct dmring_idset active;	/* members that have input for the pump; atomic */
	struct dmring_wake wake;
};

/* Request work from the ring's thread. If the bit is set already, that work is still pending. */
static inline void dmring_ring_kick(struct dmring_ring *ring, enum dmring_work what)
{
	/* This is a full barrier. It pairs with the xchg() in thread_pass(). */
	if (!test_and_set_bit(what, &ring->thread.work))
		wake_up(&ring->thread.wq);
}

static inline void dmring_ring_lock(struct dmring_ring *ring) __acquires(&ring->lock)
{
	spin_lock(&ring->lock);
}

/*
 * Call this before each release of ring->lock. No frame leaves while the lock is held, so local
 * readers know of a position before any other host can deliver its record.
 */
static inline void dmring_ring_show_order(struct dmring_ring *ring)
{
	if (!dmring_retain_is_fifo(&ring->core.retain))
		dmring_log_show_order(&ring->log, &ring->core.retain.order);
}

/*
 * All code but the pump must release ring->lock with this function. A sender that finds the lock
 * taken sets its bit in ring->active and returns. It relies on the holder to notice that bit.
 */
static inline void dmring_ring_unlock(struct dmring_ring *ring) __releases(&ring->lock)
{
	dmring_ring_show_order(ring);
	spin_unlock(&ring->lock);
	/* Release the lock before reading ring->active. Pairs with dmring_idset_set(). */
	smp_mb();
	if (dmring_idset_any(&ring->active))
		dmring_ring_kick(ring, DMRING_WORK_PUMP);
}

/* Has the thread paused polling mode, so that senders must ring the doorbell? */
static inline bool dmring_poll_is_paused(const struct dmring_ring *ring)
{
	return time_before64(get_jiffies_64(), READ_ONCE(ring->pace.poll_from));
}

/* A random incarnation number for this host; never 0 */
u64 dmring_new_incarnation(void);

/* Publish the view in the group page, which all members map. */
void dmring_ring_show_view(struct dmring_ring *ring);
/* Publish the options that the group page has. */
void dmring_ring_show_options(struct dmring_ring *ring);
/* Publish the quorum lease in the group page. Only the ring's thread calls this, once it runs. */
void dmring_ring_show_lease(struct dmring_ring *ring);
/* The same for the read lease, and for the end of those of excluded hosts */
void dmring_ring_show_read_lease(struct dmring_ring *ring);

/*
 * The epoch of @view for struct dmring_position, or 0 if it is unknown. It differs between two
 * lives of a ring that reach the same view number.
 */
u32 dmring_ring_epoch(const struct dmring_ring *ring, u32 view);

static inline bool dmring_ring_is_network(const struct dmring_ring *ring)
{
	return ring->cfg.scope == DMRING_SCOPE_NETWORK;
}

/* The slow-reader timeout (ns). Any context. */
static inline u64 dmring_slow_ns(const struct dmring_ring *ring)
{
	return READ_ONCE(ring->cfg.slow_ms) * (u64)NSEC_PER_MSEC;
}

/* Returns @ident if the ring tells receivers who sent a message ("identify"), and NULL if not. */
static inline const struct dmring_ident *dmring_ring_ident(const struct dmring_ring *ring,
							   const struct dmring_ident *ident)
{
	return ring->cfg.flags & DMRING_RING_IDENTIFY ? ident : NULL;
}

/* Does this host have a quorum? Without one, it accepts no messages. */
static inline bool dmring_ring_has_quorum(const struct dmring_ring *ring)
{
	return !(READ_ONCE(ring->log.group->flags) & DMRING_GROUP_NO_QUORUM);
}

static inline bool dmring_ring_is_drained(const struct dmring_ring *ring)
{
	return READ_ONCE(ring->log.group->flags) & DMRING_GROUP_DRAINED;
}

/* Queue an event for this host's members, which the pump appends to the log. False: it is lost. */
bool dmring_ring_event(struct dmring_ring *ring, const struct dmring_ev *ev);

/*
 * Run @alloc, which adds a missing part to the ring, in the memory cgroup of the ring's creator.
 * Members that start together take turns, so only the first one allocates. The ring's thread must
 * not call this, because a member may be throttled meanwhile. Returns the result of @alloc.
 */
int dmring_ring_grow(struct dmring_ring *ring, int (*alloc)(struct dmring_ring *ring));

/* If @err is a shortage, record it and @why for "ringctl health". Takes ring->lock. */
void dmring_ring_note_rejection(struct dmring_ring *ring, int err, const char *why);

bool dmring_name_is_control(const char *ring);

/* The user who gets the owner's rights, or INVALID_UID for nobody. Needs ring->lock. */
kuid_t dmring_ring_owner(const struct dmring_ring *ring);
/* A consistent copy of the owner, group and mode. Takes ring->lock. */
struct dmring_permission dmring_ring_permission(struct dmring_ring *ring);
/* May the netlink socket @sk see what the members publish? Takes ring->lock. */
bool dmring_ring_is_readable(struct dmring_ring *ring, struct sock *sk);
/* Must the ring's details be hidden from the netlink socket @sk? Takes ring->lock. */
bool dmring_ring_is_hidden(struct dmring_ring *ring, struct sock *sk);
/* Send an event to the netlink listeners. May sleep. */
void dmring_ring_notify(struct dmring_ring *ring, const struct dmring_ntf_info *info);
/* Write a rate-limited line to the kernel log, unless the ring is in a user namespace. */
__printf(2, 3) void dmring_ring_log(const struct dmring_ring *ring, const char *fmt, ...);

/*
 * Is @node this host or one of its peers? The thread calls this too, while the task that waits for
 * it owns ring->conf.
 */
bool dmring_ring_has_address(struct dmring_ring *ring, u32 node);

/* Free consumed large messages. Call without ring->lock: vfree() may sleep. */
void dmring_ring_free_spent(struct dmring_big *spent);

/* Take the list of consumed buffers, to pass it to dmring_ring_free_spent() after the unlock. */
static inline struct dmring_big *dmring_ring_take_spent(struct dmring_ring *ring)
{
	struct dmring_big *spent = ring->pump.spent;

	lockdep_assert_held(&ring->lock);
	ring->pump.spent = NULL;
	return spent;
}

#endif /* _DMRING_RING_H */
