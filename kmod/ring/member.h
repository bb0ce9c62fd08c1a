/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Member life cycle, from open to the last reference. See group.h for locks and lifetimes.
 */
#ifndef _DMRING_RING_MEMBER_H
#define _DMRING_RING_MEMBER_H

#include "ring.h"

struct file;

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
 * opened the file instead of the caller. m->lock held.
 */
int dmring_member_attach(struct dmring_member *m, struct dmring_ioc_attach *args, bool for_opener);

/*
 * End the membership. Returns false if it had already ended. Any context that may take a spinlock.
 * The thread drains the accepted input of @m later; dmring_pump_leave() does it at once.
 */
bool dmring_member_leave(struct dmring_member *m, u8 reason);
/* The same under ring->lock. */
bool dmring_member_leave_locked(struct dmring_member *m, u8 reason);
/* The DMRING_REASON_* for a member that the calling process closes */
u8 dmring_member_exit_reason(void);

/* Asynchronously unmap the ring's areas, end the subscriptions and drop the caller's reference. */
void dmring_member_zap(struct dmring_member *m);

/*
 * Process some of events.departed and events.joined: notify, zap and put. Returns true if there may
 * be more. Called by the thread, or after it has stopped.
 */
bool dmring_member_notify_pending(struct dmring_ring *ring);

/*
 * The member's validated read position. A log_head outside the readable range is ignored.
 * ring->lock held.
 */
u64 dmring_member_cursor(struct dmring_member *m);

/* The read position that the member reports, or 0 if that is invalid. ring->lock held. */
u64 dmring_member_log_head(const struct dmring_member *m);

/*
 * The position after the member's own messages at @head, for members without echo. Runs ascend and
 * most readers have read all but the newest, so the search starts there. Any context; without
 * ring->lock the result is a hint.
 */
u64 dmring_member_skip_own(const struct dmring_member *m, u64 head);
/* Move the cursor of a member without echo past its own messages. ring->lock held. */
void dmring_member_pass_own(struct dmring_member *m);
/*
 * Ask the member to ring the doorbell when it has read up to @target. Returns true if it has
 * already got there. ring->lock held.
 */
bool dmring_member_request_kick(struct dmring_member *m, u64 target);
/* End of the member's accepted input, or U64_MAX if in_tail is invalid */
u64 dmring_member_in_tail(const struct dmring_member *m);

/* Set or clear bits of the kernel page's marks. Any context. */
static inline void dmring_member_mark(struct dmring_member *m, u32 set, u32 clear)
{
	/* only the kernel writes marks, so it can be atomic; wakers set them without the lock */
	atomic_t *marks = (atomic_t *)&m->slot.kern->marks;
	u32 now = atomic_read(marks);

	if (clear & now)
		atomic_andnot(clear, marks);
	if (set & ~now)
		atomic_or(set, marks);
}

/* @m has missed @count records. ring->lock held. */
static inline void dmring_member_count_dropped(struct dmring_member *m, u64 count)
{
	m->dropped += count;
	m->ring->stats.dropped += count;
	WRITE_ONCE(m->slot.kern->dropped, m->dropped);
}

/* Is @m attached? If so, its ring and slot may be used. */
static inline bool dmring_member_attached(const struct dmring_member *m)
{
	/* pairs with the attach, which sets attached last, and with the end of the membership */
	return smp_load_acquire(&m->ring) && smp_load_acquire(&m->attached);
}

/* The member's identity for "identify" */
static inline struct dmring_ident dmring_member_ident(const struct dmring_member *m)
{
	return (struct dmring_ident){
		.pid = m->pid, .uid = m->uid, .gid = m->gid, .node = m->ring->cfg.node,
	};
}

/* The member with this id, below ring->cfg.slots, or NULL. ring->lock held. */
static inline struct dmring_member *dmring_member_at(struct dmring_ring *ring, u32 id)
{
	return rcu_dereference_protected(ring->table[id], lockdep_is_held(&ring->lock));
}

/*
 * The local sender of a record, if it is still a member. @sender is untrusted: it may come from
 * another host. ring->lock held.
 */
static inline struct dmring_member *dmring_member_of(struct dmring_ring *ring, u32 sender)
{
	u32 id = sender % DMRING_SLOTS_MAX;
	struct dmring_member *m = id < ring->cfg.slots ? dmring_member_at(ring, id) : NULL;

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

/* Mark the member as a reader: it has asked for messages. Any context. */
static inline void dmring_member_set_reader(struct dmring_member *m)
{
	if (!READ_ONCE(m->is_reading))
		WRITE_ONCE(m->is_reading, true);
}

/*
 * CLOCK_MONOTONIC offset of this process's time namespace (ns). A member's deadlines use the clock
 * that it had when it attached. All other times use the host's clock.
 */
s64 dmring_clock_ahead(void);

/* Convert @deadline (ns, 0 for none) to a clock that is @ahead. An expired one stays expired. */
static inline u64 dmring_deadline_by(u64 deadline, s64 ahead)
{
	u64 by = abs(ahead);

	if (!deadline || !ahead)
		return deadline;
	if (ahead < 0)
		return deadline > by ? deadline - by : 1;
	return deadline < U64_MAX - by ? deadline + by : U64_MAX;
}

/* The identity of @m, or of the kernel (NULL) */
static inline struct dmring_ident dmring_sender_ident(const struct dmring_ring *ring,
						      const struct dmring_member *m)
{
	return m ? dmring_member_ident(m) : (struct dmring_ident){ .node = ring->cfg.node };
}

#endif /* _DMRING_RING_MEMBER_H */
