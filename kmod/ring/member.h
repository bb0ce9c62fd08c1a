/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A member: one open file of /dev/dmring, which can be attached to a ring once. ring.h has the lock
 * order, and lifetime/member.c the life cycle.
 *
 * The open file holds a reference to the member. The ring holds references too: while the member
 * has accepted input, and until netlink listeners were told of its join and of its departure.
 * A mapping holds the file, so the mapped memory outlives the mapping. Members are looked up by ID
 * under RCU, and are freed after a grace period.
 *
 * A member whose next record is blocked waits on one of these lists. Its input stays in its slot
 * meanwhile. ring->lock protects all the lists.
 *
 * list				the member waits for		it is removed by
 * ring->pump.stalled		space in the log		the pump, oldest first
 * ring->pump.throttled		less data in flight		the pump, oldest first
 * ring->rpc->timed		log space, or a queued request	the pump or the thread
 * ring->rpc->table_waiters	an entry of the call table	a retry, if among the first
 * ring->rpc->waiting		anything else, for a request	a retry
 * ring->rpc->replying		space for its next reply	a retry
 * ring->members.leaving	the pump, after it has left	the pump, once it is drained
 * ring->members.lingering	any of these, after it has left	whatever ends that wait
 *
 * A retry is dmring_rpc_retry(). It runs when a call ends, a member reads or a service changes.
 * The ring's thread also retries blocked requests and replies periodically.
 */
#ifndef _DMRING_RING_MEMBER_H
#define _DMRING_RING_MEMBER_H

#include "ring.h"
#include "rpc_state.h"

/* m->proc: the process that the member belongs to. Invariant once the member is attached. */
struct dmring_member_process {
	struct pid *tgid;		/* referenced; elections check whether it is stopped */
	struct mem_cgroup *memcg;	/* referenced; pays for what others allocate for it */
	const void *files;		/* its files_struct; only compared */
	u32 pid;			/* in the initial PID namespace */
	u32 uid;			/* in the initial user namespace, like @gid */
	u32 gid;
	kuid_t fsuid;			/* decides which reserved service names it may offer */
	bool admin;			/* has CAP_NET_ADMIN over the ring */
	bool in_container;		/* the ring is of another network namespace */
	bool may_read;			/* has read permission, even if the member is send-only */
	s64 clock_ahead;		/* CLOCK_MONOTONIC offset of its time namespace (ns) */
	s64 boottime_offset;		/* CLOCK_BOOTTIME offset of its time namespace (ns) */
	char comm[16];
};

/* m->map: the mappings of the member's file, see chardev/mmap.c */
struct dmring_member_map {
	struct mutex lock;		/* serializes mmap(), page faults and revocation */
	struct address_space *space;	/* NULL once the file is released; protected by lock */
	struct work_struct zap_work;	/* revokes the mappings; queued once, with a reference */
	u64 base;			/* first page offset of this file's mappings; invariant */
	bool mapped;			/* the user page was mapped; set once, under lock */
	atomic_t user_maps;		/* current mappings of the user page */
};

struct dmring_member {
	struct kref ref;
	struct rcu_head rcu;

	/* protected by dmring_mutex */
	struct list_head net_node;	/* in dn->files */
	struct dmring_net *dn;		/* its network namespace; NULL once that is gone */

	struct mutex lock;		/* allows one attach or write(2) at a time */
	struct mutex read_lock;		/* allows one read(2) at a time */
	struct dmring_member_map map;

	/* invariant once attached */
	struct dmring_ring *ring;	/* NULL until then */
	struct dmring_slot slot;
	u32 id;
	u32 sender;			/* tags its records in the core: @id plus a generation */
	u32 flags;			/* DMRING_ATTACH_* */
	struct dmring_user *user;	/* referenced; is charged for its use of the tables */
	struct dmring_account *account;	/* referenced; is charged for its memory */
	struct dmring_member_process proc;

	/* protected by ring->lock */
	struct list_head node;		/* in ring->members.all, later .leaving or .lingering */
	struct list_head joined_node;	/* in ring->events.joined */
	struct list_head departed_node;	/* in ring->events.departed */
	bool attached;			/* waiters also read it without the lock */
	u8 reason;			/* DMRING_REASON_*: why it has left */
	u32 quorum_changes;		/* how many changes of the quorum it was told of */
	u64 left_at;			/* when it began to leave (ns) */
	struct dmring_subscriber *subscriber;	/* or NULL; set once, under map.lock too */

	/* These structures say themselves what protects their members. */
	struct dmring_input_space in;
	struct dmring_output_space out;
	struct dmring_member_send send;
	struct dmring_own_runs own;
	struct dmring_member_reader reader;
	struct dmring_member_rpc rpc;
	struct dmring_member_election election;
	struct dmring_member_wait wait;
};

/*
 * Update the member's read position in the index from the log_head that it reports, and return it.
 * A log_head outside the readable range is ignored.
 */
u64 dmring_member_cursor(struct dmring_member *m);

/* The read position that the member reports, or 0 if that is invalid. */
u64 dmring_member_log_head(const struct dmring_member *m);

/*
 * If the member's own messages start at index position @head, return the position after them;
 * otherwise return @head. Any context, but without ring->lock the result is only a hint.
 */
u64 dmring_member_skip_own(const struct dmring_member *m, u64 head);
/* Move the cursor of a member with DMRING_ATTACH_NO_ECHO past its own messages. */
void dmring_member_pass_own(struct dmring_member *m);
/*
 * Ask the member to ring the doorbell when it has read up to @target. Returns true if it has
 * already got there.
 */
bool dmring_member_request_kick(struct dmring_member *m, u64 target);
/* End of the member's accepted input, or U64_MAX if in_tail is invalid */
u64 dmring_member_in_tail(const struct dmring_member *m);
/* The same for a caller that acts on the input. It follows a switch to the large input space. */
u64 dmring_member_accept_input(struct dmring_member *m);

/* Set or clear bits of the kernel page's marks, with release semantics. Any context. */
static inline void dmring_member_mark(struct dmring_member *m, u32 set, u32 clear)
{
	/*
	 * Only the kernel writes the marks, so atomics work although members map the page. They are
	 * needed because wakers set marks without ring->lock.
	 */
	atomic_t *marks = (atomic_t *)&m->slot.kern->marks;
	u32 now = atomic_read(marks);

	if (!(clear & now) && !(set & ~now))
		return;

	/* Store what a mark announces before the mark. Pairs with the member's load-acquire. */
	smp_mb__before_atomic();
	if (clear & now)
		atomic_andnot(clear, marks);
	if (set & ~now)
		atomic_or(set, marks);
}

/* Has @m ever asked for a message? A member that maps its slot reports this in its user page. */
static inline bool dmring_member_is_reader(const struct dmring_member *m)
{
	return READ_ONCE(m->reader.is_reading) ||
	       (READ_ONCE(m->map.mapped) && READ_ONCE(m->slot.user->doing) != DMRING_DOES_SEND);
}

/* Has @m yet to act on its last alert? Any context. */
static inline bool dmring_member_has_alert(const struct dmring_member *m)
{
	return READ_ONCE(m->slot.kern->alerts) != READ_ONCE(m->slot.user->alerts_seen);
}

/* Count @count records that @m was made to skip, and tell the member. */
static inline void dmring_member_count_dropped(struct dmring_member *m, u64 count)
{
	lockdep_assert_held(&m->ring->lock);
	m->reader.dropped += count;
	m->ring->stats.dropped += count;
	WRITE_ONCE(m->slot.kern->dropped, m->reader.dropped);

	if (!count || !dmring_member_is_reader(m))
		return;
	m->reader.gaps++;
	m->ring->stats.gaps++;
}

/* Count @count messages of @m that may not reach all members. Call it before raising stable. */
static inline void dmring_member_count_lost(struct dmring_member *m, u64 count)
{
	lockdep_assert_held(&m->ring->lock);
	WRITE_ONCE(m->slot.kern->lost, m->slot.kern->lost + count);
	/* Pairs with the sender, which loads stable (acquire) and then lost. */
	smp_wmb();
}

/*
 * Note a change that may make @m ready, but no other member. On a ring with topics, the next
 * wake-up then checks @m without scanning all sleeping members.
 */
static inline void dmring_member_touch(struct dmring_member *m)
{
	if (m->ring->topics)
		dmring_idset_set(&m->ring->wake.touched, m->id);
}

/* Could a record of @need bytes ever fit in the member's output space? */
static inline bool dmring_out_fits(const struct dmring_member *m, u32 need)
{
	return need <= m->slot.out_size;
}

/* Does @m send and receive requests and replies of up to DMRING_MSG_MAX bytes? Any context. */
static inline bool dmring_member_reassembles(const struct dmring_member *m)
{
	return READ_ONCE(m->slot.user->reassembles);
}

/* Is @m attached? If so, its ring and slot may be used. */
static inline bool dmring_member_attached(const struct dmring_member *m)
{
	/* Pairs with the store-releases in member_join() and dmring_member_leave_locked(). */
	return smp_load_acquire(&m->ring) && smp_load_acquire(&m->attached);
}

/* What receivers learn about this member on a ring with the option "identify" */
static inline struct dmring_ident dmring_member_ident(const struct dmring_member *m)
{
	return (struct dmring_ident){
		.pid = m->proc.pid, .uid = m->proc.uid, .gid = m->proc.gid,
		.node = m->ring->cfg.node,
	};
}

/* The member with this ID, or NULL. @id must be below ring->cfg.slots. */
static inline struct dmring_member *dmring_member_at(struct dmring_ring *ring, u32 id)
{
	lockdep_assert_held(&ring->lock);
	return rcu_dereference_protected(ring->members.table[id], lockdep_is_held(&ring->lock));
}

/*
 * The local sender of a record, if it is still a member. @sender is untrusted: it may come from
 * another host.
 */
static inline struct dmring_member *dmring_member_of(struct dmring_ring *ring, u32 sender)
{
	u32 id = sender % DMRING_SLOTS_MAX;
	struct dmring_member *m = id < ring->cfg.slots ? dmring_member_at(ring, id) : NULL;

	lockdep_assert_held(&ring->lock);
	return m && m->sender == sender ? m : NULL;
}

/* Are the index positions of the member's own messages recorded for it? */
static inline bool dmring_member_tracks_own(const struct dmring_member *m)
{
	return m->flags & (DMRING_ATTACH_NO_ECHO | DMRING_ATTACH_OWN) && m->attached;
}

static inline bool dmring_member_reads(const struct dmring_member *m)
{
	return !(m->flags & DMRING_ATTACH_SEND_ONLY);
}

/* It never reads the index, so its cursor is always at the end, and pins nothing. */
static inline bool dmring_member_skips_index(const struct dmring_member *m)
{
	return m->flags & DMRING_ATTACH_TOPICS_ONLY;
}

/* Mark the member as a reader: it has asked for messages. Any context. */
static inline void dmring_member_set_reader(struct dmring_member *m)
{
	if (!READ_ONCE(m->reader.is_reading))
		WRITE_ONCE(m->reader.is_reading, true);
}

/*
 * CLOCK_MONOTONIC offset of this process's time namespace (ns). A member's deadlines use the clock
 * that it had when it attached. All other times use the host's clock.
 */
s64 dmring_clock_ahead(void);

/*
 * Convert @deadline (ns, 0 for none) to a clock that runs @ahead ns ahead. The result never becomes
 * 0 and never wraps, so an expired deadline stays expired.
 */
static inline u64 dmring_deadline_by(u64 deadline, s64 ahead)
{
	u64 by = abs(ahead);

	if (!deadline || !ahead)
		return deadline;
	if (ahead < 0)
		return deadline > by ? deadline - by : 1;
	return deadline < U64_MAX - by ? deadline + by : U64_MAX;
}

/* The identity of sender @m. If @m is NULL, the sender is the kernel itself. */
static inline struct dmring_ident dmring_sender_ident(const struct dmring_ring *ring,
						      const struct dmring_member *m)
{
	return m ? dmring_member_ident(m) : (struct dmring_ident){ .node = ring->cfg.node };
}

#endif /* _DMRING_RING_MEMBER_H */
