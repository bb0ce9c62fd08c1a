/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Data structures of a ring and its local members.
 *
 * Lock order, outermost first:
 *   dmring_mutex	lists of rings and of open files, of all namespaces
 *   ring->conf		configuration and peers
 *   member->lock	attach and detach, write(2); ->read_lock, read(2)
 *   mmap_lock		of the task that faults or unmaps
 *   member->map_lock	fault against zap
 *   topics->lock	subscriptions
 *   ring->lock		spinlock: members, log, retention, pump
 * report.c, device.c, proxy/share.c and access/account.c document how their own locks nest.
 *
 * No user address is accessed under a lock that ranks below member->lock. Nothing sleeps under
 * ring->lock, and no task holds two ring locks. Wake-ups, netlink messages, zaps and a member's
 * last put happen after the unlock. Socket callbacks run in softirq and wait for none of these
 * locks, so ring->lock need not disable bottom halves. Those of direct links try ring->lock, so
 * delivery under it must be safe in softirq. A task that changes the peers or the view holds
 * ring->conf while it waits for the ring's thread. The thread never takes ring->conf; it may read
 * the peers because the waiter holds it.
 *
 * Lifetimes: a ring is referenced by its namespace's list (dmring_mutex), its members and its
 * thread's creator. Its log lives as long as the ring. A member is referenced by its open file. The
 * ring references it too, while accepted input is pending and until listeners have been notified of
 * its join and its departure. Mappings hold the file, so mapped memory outlives them. Members are
 * looked up by ID under RCU and freed after a grace period.
 */
#ifndef _DMRING_RING_H
#define _DMRING_RING_H

#include <linux/if.h>
#include <linux/kref.h>
#include <linux/mutex.h>
#include <linux/rcupdate.h>
#include <linux/socket.h>
#include <linux/spinlock.h>
#include <linux/uidgid.h>
#include <linux/wait.h>
#include <linux/workqueue.h>

#include <linux/dmring_netlink.h>
#include "core/core.h"
#include "core/direct-links/mesh.h"
#include "core/election.h"
#include "log.h"
#include "slot.h"
#include "util/idset.h"
#include "util/permission.h"

struct net;
struct netlink_ext_ack;
struct dmring_rpc;
struct dmring_ntf_info;
struct dmring_reservations;
struct dmring_ring;
struct dmring_status;
struct dmring_subscriber;
struct dmring_topics;
struct dmring_user;

/* Requested configuration of a ring; dmring_ring_add() fills in the defaults */
struct dmring_ring_config {
	char name[DMRING_NAME_SIZE];
	u8 scope;
	u8 order;
	u8 slow;
	u32 mode;
	u32 flags;
	u32 node;
	u32 slots;
	u32 slow_ms;
	u32 dead_ms;
	u32 max_msg;
	u32 rotate_s;
	u32 proxy_timeout_ms;
	u64 log_size;
	kuid_t uid;
	kgid_t gid;
	struct sockaddr_storage listen;
	char dev[IFNAMSIZ];	/* "" for none */
	char like[DMRING_NAME_SIZE];	/* the base ring; "" for none */
	char like_dev[IFNAMSIZ];	/* "" for @dev */
	char conf_path[DMRING_CONF_SIZE];
	u64 given;		/* bit per DMRING_A_RING_* that was given */
};

static inline bool dmring_given(const struct dmring_ring_config *cfg, unsigned int attr)
{
	return cfg->given & BIT_ULL(attr);
}

/* Protected by ring->conf */
struct dmring_peer {
	u32 node;
	bool from_conf;		/* listed in the ring's configuration file */
	bool shared;		/* @addr is the listener of its base ring */
	struct sockaddr_storage addr;
};

/* A message too large for the input space, or a reply sent while that was full; has one owner */
struct dmring_big {
	struct dmring_big *next;	/* in m->replies, or on ring->spent */
	u64 at;			/* consumed when in_head reaches this position */
	u32 len;
	u16 type;		/* DMRING_REC_* */
	u8 data[];
};

/* Messages to and from the links */
struct dmring_load {
	u64 messages;
	u64 bytes;
};

/*
 * What an election needs of a member. The ring is blocked while up to thousands of these are read,
 * so they are allocated densely, apart from the members. @node and @served are protected by
 * ring->lock; the rest is invariant.
 */
struct dmring_candidate {
	struct list_head node;		/* ring->candidates, oldest first */
	const u64 *ballot;		/* in its user page */
	struct dmring_member *member;
	u64 since;			/* ns, CLOCK_MONOTONIC, when it attached */
	u64 served;			/* ns as the proxy before the current term */
};

/*
 * The lists on which a member waits, all protected by ring->lock. Its input stays in its slot
 * meanwhile.
 *
 * list			link		waits for			removed by
 * ring->stalled	stall_node	space in the log		the pump, oldest first
 * rpc->timed	wait_node	the same, with a deadline	the pump or the thread
 * rpc->table_waiters wait_node	a call table entry		a retry, the first few
 * service->waiting[]	wait_node	a server with space		a retry, the first few
 * rpc->waiting	wait_node	anything else, for a request	a retry
 * rpc->replying	reply_node	space for its next reply	a retry
 * ring->leaving	node		its turn, after leaving		the pump, once drained
 * ring->lingering	node		any of these, after leaving	whatever ends that wait
 * events.joined	joined_node	netlink notification		the thread
 * events.departed	departed_node	the same, and unmapping		the thread
 *
 * A retry is dmring_rpc_retry(). It runs when a call ends, a member reads or a service changes.
 * The thread also retries waiting requests and replies every RETRY_INTERVAL.
 */
struct dmring_member {
	struct kref ref;
	struct rcu_head rcu;
	wait_queue_head_t wq;

	/* protected by dmring_mutex */
	struct list_head net_node;
	struct dmring_net *dn;		/* NULL once the namespace is gone */

	struct mutex lock;		/* attach and write(2), one at a time */
	struct mutex read_lock;		/* read(2), one at a time */
	struct mutex map_lock;		/* serialises mmap, fault and zap */
	struct address_space *mapping;	/* protected by map_lock; NULL after release */
	struct work_struct zap_work;	/* queued once after leaving, with a reference */
	u64 map_base;			/* invariant: first page offset of this file's maps */
	bool mapped;			/* user page was mapped; protected by map_lock, set once */
	atomic_t user_maps;		/* mappings of the user page */

	/* invariant once attached; ring is NULL before */
	struct dmring_ring *ring;
	struct dmring_slot slot;
	const void *owner;		/* files_struct of the attacher; only compared */
	u32 id;
	u32 sender;			/* tag in the core's table: ID plus a generation */
	u32 flags;
	s64 clock_ahead;		/* ns; CLOCK_MONOTONIC offset of its time namespace */
	s64 boottime_offset;		/* ns; the same for CLOCK_BOOTTIME */
	u32 uid;			/* in the initial user namespace */
	u32 gid;
	kuid_t fsuid;			/* for reservations */
	bool admin;			/* has CAP_NET_ADMIN over the ring */
	bool may_read;			/* has read permission, even if it is send-only */
	struct dmring_user *user;	/* referenced; who is charged with its use of tables */
	u32 pid;
	struct pid *process;		/* referenced; to check for stopped or frozen */
	char comm[16];
	struct dmring_candidate *candidate;

	/* protected by ring->lock */
	/* ring->members, oldest first; then ring->leaving, or ring->lingering */
	struct list_head node;
	struct list_head read_node;	/* ring->reading, unless send-only */
	struct list_head poll_node;	/* ring->polling, in polling mode */
	struct list_head joined_node;	/* ring->events.joined */
	struct list_head departed_node;	/* ring->events.departed */
	bool attached;			/* read without the lock by waiters */
	u8 reason;
	u32 quorum_changes;		/* how many of ring->quorum_changes it was notified of */
	u64 left_at;			/* ns, when it began to leave */
	u64 in_head;
	u64 poll_seen;			/* polling mode: in_tail at the last poll */
	u64 in_end;			/* after leaving: end of its accepted input */
	u64 out_tail;
	u64 out_head;			/* highest valid read position it reported */
	struct dmring_buffered_reply *buffered;	/* replies that did not fit, oldest first */
	struct dmring_buffered_reply **buffered_tail;	/* tail of that list */
	u64 buffered_bytes;		/* their accounted size */
	u32 buffered_finals;		/* how many of them end a call */
	u64 cursor;			/* read position in the index; waiters read it locklessly */
	u64 floor;			/* never above @cursor; 0 unless it was skipped as idle */
	struct dmring_index_counts start;	/* at its first index position; invariant */
	u64 own_head;
	u64 own_tail;			/* read without the lock by waiters */
	u32 own_due;			/* own messages that await their index position */
	bool own_waits;			/* blocked until one of them gets its position */
	u64 sent;
	u64 stable;
	u64 doubt;			/* first message that some hosts may lack, or 0 */
	u64 dropped;
	u64 rejected;
	u64 last_no;			/* record of its last message; 0 before the first */
	struct dmring_sender order;	/* what its next record must follow; see mesh.h */
	bool has_offered;		/* since its last unicast; set without the lock */
	u64 read_seen;			/* log_head + out_head at its last turn */
	u64 sent_then;			/* @sent when @read_seen last changed */
	u32 next_offer;			/* handle of the next service it offers */
	struct list_head offers;
	struct list_head wait_node;	/* in a list of direct, or in service->waiting */
	const struct list_head *waits_in;	/* its list, if that is woken one by one */
	const struct list_head *woken_from;	/* the list that woke it for this turn */
	u64 wait_until;			/* ns; retry then at the latest */
	struct list_head stall_node;	/* ring->stalled */
	bool waits_turn;		/* waits for its earlier messages' delivery */
	struct list_head reply_node;	/* rpc->replying, if its next reply waits */
	u64 reply_until;		/* ns; retry that reply then at the latest */
	u64 reply_at;			/* replies before this input position are consumed */
	struct dmring_big *replies;	/* from DMRING_IOC_REPLY, oldest first */
	struct dmring_big **replies_end;	/* tail of that list */
	u32 reply_count;		/* length of that list */
	struct dmring_party party;	/* its calls */
	u64 congested_at;		/* ns, since when replies do not fit, or 0 */
	u64 congested_to;		/* out_head at which the congestion ends */
	u32 congested_need;		/* bytes that the last reply needed */
	u64 idle_since;			/* ns, since when it has neither read nor sent */
	u64 idle_at;			/* out_head + in_tail at that time */
	u64 reply_since;		/* ns, since when its own reply is blocked, or 0 */
	bool spared;			/* was skipped once because it was busy with calls */
	struct dmring_status *status;
	struct dmring_subscriber *subscriber;	/* set once, under map_lock too; or NULL */
	u64 terms;			/* terms as the proxy */
	struct dmring_load carried;	/* link traffic in its earlier terms */
	struct dmring_big *big;		/* read without the lock by waiters */
	u32 space_wanted;		/* bytes of input space wanted, 0: a quarter; any context */
	atomic_t armed;			/* awaited events: EPOLLIN, EPOLLOUT */
	u32 woken_at;			/* ns, low half, or 0; a lockless hint */
	bool waits_long;		/* its last wait was long; a lockless hint */
	bool streamed;			/* has streamed since its last wait; a lockless hint */
	bool woken;			/* ends a wait for reading; xchg */
	bool is_reading;		/* has called read() or poll(); any context */
	/*
	 * ns, since when it could have read; 0: it cannot read until its send completes. Written
	 * under ring->lock; 0 is stored from any context.
	 */
	u64 may_read_since;
};

/* A member's next accepted record, with its header copied once; see spaces.h */
struct dmring_input {
	struct dmring_source src;	/* payload */
	u32 len;
	u16 type;
	int err;			/* reason to reject it: -EINVAL, -EMSGSIZE */
	struct dmring_big *big;		/* its buffer, if not in the input space */
	u64 at;				/* its position in the input space */
	u64 next;			/* position of the following record */
};

/* A record that is only partly copied into the log; protected by ring->lock */
struct dmring_fill {
	bool active;
	struct dmring_member *m;	/* sender; NULL for the link */
	struct dmring_source src;
	u64 pos;
	u32 head;			/* bytes of header and identity before the payload */
	u32 len;
	u16 type;
	u32 done;
	struct dmring_input in;		/* the input being consumed; kept while @active */
};

enum dmring_view_step {
	DMRING_VIEW_PREPARE,
	DMRING_VIEW_FILL,
	DMRING_VIEW_INSTALL,
};

/* A coordinator's request; see dmring_core_prepare(), _fill() and _install() */
struct dmring_view_request {
	u8 step;
	bool joins;			/* PREPARE */
	u32 number;
	u32 attempt;
	const struct dmring_view_record *rec;	/* FILL */
};

/* ring->work: pending work for the ring's thread */
enum dmring_work {
	DMRING_WORK_PUMP,		/* input that is left to pump */
	DMRING_WORK_WAKE,		/* members to wake */
	DMRING_WORK_MEMBERS,		/* joins to notify; departures to notify, zap and free */
	DMRING_WORK_LINK,		/* a socket has an event */
	DMRING_WORK_SEND,		/* there is output for the successor */
	DMRING_WORK_CONFIG,		/* peers changed, or a view-change step */
	DMRING_WORK_POLL,		/* a member in polling mode needs polling */
	DMRING_WORK_STATE,		/* the proxy or the ring state changed: notify */
	DMRING_WORK_ELECTION,		/* a ballot or an election timeout has changed */
	DMRING_WORK_CALLS,		/* a request has an early deadline */
	DMRING_WORK_DIRECT,		/* a direct link is needed, or needs the thread */
};

#define DMRING_EVENTS_MAX	64

/* DMRING_EV_LEFT, and the member's identity for "identify" */
struct dmring_departure {
	struct dmring_ev ev;
	struct dmring_ident ident;
};

/* Pending events for members and netlink listeners; protected by ring->lock */
struct dmring_events {
	struct dmring_ev local[DMRING_EVENTS_MAX];	/* for this host's members */
	u32 local_head;
	u32 local_tail;
	/* for all hosts; need window space */
	struct dmring_departure left[DMRING_EVENTS_MAX];
	u32 left_head;
	u32 left_tail;
	struct list_head joined;	/* for listeners: members that have attached */
	struct list_head departed;	/* for listeners: members that have left */
	unsigned long *unlogged;	/* IDs whose departure is not in the log yet */
	unsigned long *unnotified;	/* IDs whose departure was not notified yet */
};

/* Readers that block senders, see msg/slow.c; protected by ring->lock */
struct dmring_slow_state {
	struct dmring_member *reader;	/* the slowest reader, if known */
	bool watched;			/* the thread polls the cursors; read without the lock */
	u64 since;			/* ns, start of the "slow evict" timeout, or 0 */
	u64 target;			/* index position that readers must reach in time */
	u64 topic_target;		/* the same for subscribers, in the topic index */
};

/* Spin, poll and wake-up tuning, see wait.c and thread.c. Lockless; all but @coalesce are hints. */
struct dmring_pace {
	u32 wake_ns;			/* average wake-up latency */
	u64 poll_from;			/* jiffies; polling is paused until then */
	atomic_t coalesce;		/* 1 + deferred batches while coalescing, else 0 */
	bool streamed;			/* a member has streamed since the thread last slept */
};

/* The thread's published copy of a link's state; protected by ring->lock */
struct dmring_link_status {
	u8 state;			/* enum dmring_session_state */
	bool refused;
	char why[DMRING_WHY_SIZE];
};

/* The host's proxy and its term; protected by ring->lock */
struct dmring_proxy_role {
	struct dmring_member *proxy;	/* read without the lock as a hint */
	u64 term;
	u64 notified;			/* the last term that listeners were notified of */
	u8 why;				/* DMRING_TERM_* */
	u64 last;			/* ns, duration of the previous term */
	u64 since;			/* ns, start of the term, even without a proxy */
	u64 rotate_from;		/* ns, start of the "rotate" interval */
	u64 recount_at;			/* ns, last election that a member caused, or 0 */
	u64 stopped;			/* ns, since when the proxy is stopped, or DMRING_NEVER */
	u64 runs;			/* its context switches at that time */
	struct dmring_load load;	/* link traffic at the start of the term */
	u64 takeover_from;		/* ns, last proxy's departure; 0 once traffic resumed */
	u64 takeover_ns;		/* duration of the last takeover, 0 for none yet */
	u64 takeover_at;		/* ns, end of the last takeover */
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
	u64 left;
	u64 killed;		/* part of @left */
	u64 evicted;		/* part of @left */
	u64 rejected;
	u64 events_lost;
	u64 duplicates;
	/* written by any waker; a lost update is acceptable */
	u64 wakes;
	/* written by the ring's thread */
	u64 sent;
	u64 sent_bytes;
	u64 received;
	u64 received_bytes;
	u64 link_ups;
	u64 link_errors;
	u64 refused;
};

static inline void dmring_stat_add(u64 *counter, u64 n)
{
	WRITE_ONCE(*counter, READ_ONCE(*counter) + n);
}

struct dmring_ring {
	struct kref ref;
	struct rcu_work free_work;

	/* changeable options are written under conf and lock, and read under either */
	struct dmring_ring_config cfg;

	/* invariant */
	struct net *net;		/* valid while the ring is not dead */
	const struct user_namespace *user_ns;	/* the owner of @net; only compared */
	struct dmring_member __rcu **table;	/* by id; written under lock */
	struct dmring_thread *thread;	/* see proxy/thread.c */
	struct dmring_quota quota;	/* until the thread has stopped */

	struct dmring_entry *entries;	/* the core's tables, in one allocation */

	/* protected by dmring_mutex */
	struct list_head net_node;
	u64 serial;			/* set once */
	bool unlisted;

	struct mutex conf;		/* one change of configuration at a time */
	struct dmring_peer *peers;	/* DMRING_HOSTS_MAX - 1 of them; protected by conf */
	u32 peer_count;			/* protected by conf */
	const struct dmring_auth_cfg *new_auth;	/* for the thread, or NULL; protected by conf */

	struct mem_cgroup *memcg;	/* the creator's, or NULL; invariant */
	size_t thread_bytes;		/* memory of the thread's buffers, for show */
	size_t mesh_bytes;		/* the same for its direct links */
	struct dmring_pace pace;
	wait_queue_head_t thread_wq;
	unsigned long work;		/* bits of enum dmring_work, atomic */

	spinlock_t lock ____cacheline_aligned_in_smp;
	/* protected by lock */
	bool dead;
	struct dmring_link_status show_in;
	struct dmring_link_status show_out;
	char why[DMRING_RING_WHY];	/* why it is not closed or is stalled; set by the thread */
	u32 quorum_changes;		/* the thread's published copy of core.lease.changes */
	u32 count;			/* members attached */
	u32 next_sender;
	u64 stable_next;		/* first record not yet checked for stability */
	u64 stable_seen;		/* own stream: stability reported up to here */
	u64 view_no;			/* record of the last view event */
	u64 view_end;			/* index position after it; 0 in the first view */
	u64 lost_no;			/* record of the last view that lost messages */
	u64 gathered;			/* log.tail at the last send, or send request */
	u32 next_slot;			/* round-robin position of the pump */
	bool leaver_was_last;		/* the last turn went to a leaving member */
	struct workqueue_struct *zap_wq;	/* invariant */
	struct list_head members;
	struct list_head users;
	struct list_head candidates;
	struct list_head reading;	/* members that are not send-only, by rising floor */
	struct list_head polling;	/* members in polling mode; tested without the lock */
	struct list_head stalled;	/* members blocked by a full log, oldest first */
	struct list_head leaving;	/* departed members with input left to drain */
	struct list_head lingering;	/* the same, but their next record is blocked */
	unsigned long *used;		/* ids in use */
	bool full;			/* a record waits for space; read without the lock */
	struct dmring_slow_state slow;
	struct dmring_fill fill;
	struct dmring_burst burst;	/* scratch */
	struct dmring_big *spent;	/* to be freed after the unlock */
	struct dmring_log log;
	struct dmring_core core;	/* except what core.h assigns to the thread */
	struct dmring_events events;
	struct dmring_proxy_role role;
	struct dmring_stats stats;

	u64 out_bytes;			/* bytes put in output spaces, plus equivalent work */
	struct dmring_rpc *rpc;	/* requests and services; set once, on demand */
	struct dmring_mesh *mesh;	/* set with @direct, if the scope is network */
	struct dmring_topics *topics;	/* subscriptions; set once, on demand */
	u64 views_shown;		/* updates of the group page; read without the lock */
	/* by source, or NULL; written under conf too, and read under either */
	struct dmring_reservations *reserved[__DMRING_RESERVED_BY_MAX];

	struct dmring_idset active;	/* slots with input */
	struct dmring_idset armed;	/* members that sleep or poll */
};

/* A random incarnation number for this host; never 0 */
u64 dmring_new_incarnation(void);

/* Publish the view in the group page. ring->lock held, or the ring is not shared yet. */
void dmring_ring_show_view(struct dmring_ring *ring);
/* Publish the quorum lease in the group page. The ring's thread. */
void dmring_ring_show_lease(struct dmring_ring *ring);

/* As in struct dmring_position. ring->lock held. */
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

/* @ident if the ring has "identify", else NULL */
static inline const struct dmring_ident *dmring_ring_ident(const struct dmring_ring *ring,
							   const struct dmring_ident *ident)
{
	return ring->cfg.flags & DMRING_RING_IDENTIFY ? ident : NULL;
}

/* Are messages accepted? */
static inline bool dmring_ring_has_quorum(const struct dmring_ring *ring)
{
	return !(READ_ONCE(ring->log.group->flags) & DMRING_GROUP_NO_QUORUM);
}

/* Queue an event for the pump to append to the stream. ring->lock held. */
void dmring_ring_event(struct dmring_ring *ring, const struct dmring_ev *ev);

/* A consistent copy of the owner, group and mode. Takes ring->lock. */
struct dmring_permission dmring_ring_permission(struct dmring_ring *ring);
/* Must the ring's details be hidden from the netlink socket @sk? Takes ring->lock. */
bool dmring_ring_is_hidden(struct dmring_ring *ring, struct sock *sk);
/* Send an event to the netlink listeners. May sleep; no lock held. */
void dmring_ring_notify(struct dmring_ring *ring, const struct dmring_ntf_info *info);
/* Write a line to the kernel log, unless the ring is in a user namespace. The ring's thread. */
__printf(2, 3) void dmring_ring_log(const struct dmring_ring *ring, const char *fmt, ...);

/* Namespaces */
int dmring_config_init(void);
void dmring_config_exit(void);

/* Rings: configuration, called from netlink in process context */
int dmring_ring_add(struct net *net, const struct dmring_ring_config *cfg,
		    struct netlink_ext_ack *extack);
int dmring_ring_set(struct net *net, const struct dmring_ring_config *cfg,
		    struct netlink_ext_ack *extack);
int dmring_ring_del(struct net *net, const char *name, struct netlink_ext_ack *extack);
int dmring_peer_add(struct dmring_ring *ring, const struct dmring_peer *peer,
		    struct netlink_ext_ack *extack);
/* Change a peer's address; the link reconnects at once. */
int dmring_peer_set(struct dmring_ring *ring, const struct dmring_peer *peer,
		    struct netlink_ext_ack *extack);
int dmring_peer_del(struct dmring_ring *ring, u32 node, struct netlink_ext_ack *extack);
int dmring_member_evict(struct dmring_ring *ring, u32 id, struct netlink_ext_ack *extack);
/* Is @node this host or a peer? ring->conf held, by the caller or by the thread's waiter. */
bool dmring_ring_has_address(const struct dmring_ring *ring, u32 node);
/* Perform one step of a view change; scope network only. */
int dmring_ring_view(struct dmring_ring *ring, const struct dmring_view_request *req,
		     struct netlink_ext_ack *extack);

/* A reference to the ring of that name, or NULL; dmring_ring_put() may sleep. */
struct dmring_ring *dmring_ring_get(struct net *net, const char *name);
/* The ring after @prev (NULL: the first) in @net with a reference; puts @prev. For dumps. */
struct dmring_ring *dmring_ring_next(struct net *net, struct dmring_ring *prev);
void dmring_ring_put(struct dmring_ring *ring);
/* Free consumed large messages. Call without ring->lock: vfree() may sleep. */
void dmring_ring_free_spent(struct dmring_big *spent);

/* Take the list for dmring_ring_free_spent(). ring->lock held. */
static inline struct dmring_big *dmring_ring_take_spent(struct dmring_ring *ring)
{
	struct dmring_big *spent = ring->spent;

	ring->spent = NULL;
	return spent;
}

#endif /* _DMRING_RING_H */
