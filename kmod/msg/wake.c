// SPDX-License-Identifier: GPL-2.0-only
/*
 * Waking members. A wake-up is the ring's most expensive operation. So a member is woken only if it
 * is ready and armed: it has asked for a wake-up, and has set its bit in ring->wake.armed.
 *
 *	sleeper				pump
 *	set its bit in armed		store tail, out_tail, in_head
 *	full barrier (idset_set)	full barrier
 *	check for data			check armed
 *	none: sleep			wake the ready members
 *
 * At least one side sees the other's store. Reading and writing are armed separately
 * (member->wait.armed) and each fires once, so an event of one kind does not disarm the other. A
 * poll arms too, and epoll polls again whenever it reports an event. So does a send that found no
 * space. Level- and edge-triggered users therefore need nothing more. A member whose threshold
 * (wake_at) is not reached stays armed.
 *
 * A message with a topic concerns few members, so a ring with subscribers does not check all armed
 * members each time. It does that only after the group index or the group page has changed.
 * Otherwise it checks those that dmring_member_touch() has named.
 *
 * Locking: none; members are looked up under RCU. The positions and thresholds in the user page are
 * used only for this decision. Invalid values disturb only that member's sleep.
 */
#include <linux/wait.h>

#include "topic/topics.h"
#include "wait.h"

/* The events that can be armed; each fires once and must be armed again */
#define KINDS		(EPOLLIN | EPOLLPRI | EPOLLOUT)

static bool can_read(const struct dmring_member *m)
{
	u64 tail = READ_ONCE(m->ring->log.published);
	u64 head = READ_ONCE(m->reader.cursor);
	u64 at = 0;

	if (dmring_member_skips_index(m))
		return READ_ONCE(m->slot.user->log_head) < READ_ONCE(m->ring->log.group->last_gap);
	if (READ_ONCE(m->map.mapped)) {
		head = READ_ONCE(m->slot.user->log_head);
		at = READ_ONCE(m->slot.user->wake_at);
	}
	if (m->flags & DMRING_ATTACH_NO_ECHO)
		head = dmring_member_skip_own(m, head);
	/*
	 * wake_at asks for no wake-up before that position. Ignore it while a sender waits for the
	 * log space that this reader pins.
	 */
	return head < tail && (tail >= at || READ_ONCE(m->slot.kern->kick_at) != U64_MAX);
}

static bool can_read_topic(const struct dmring_member *m)
{
	u64 tail = READ_ONCE(m->slot.kern->topic_tail);

	return tail && READ_ONCE(m->slot.user->topic_head) < tail &&
	       (tail >= READ_ONCE(m->slot.user->topic_wake_at) ||
		READ_ONCE(m->slot.kern->topic_kick) != U64_MAX);
}

bool dmring_has_input_space(const struct dmring_member *m, u32 space)
{
	/*
	 * write(2) may reuse the space only after the pump's copy. Pairs with dmring_input_done().
	 */
	u64 head = smp_load_acquire(&m->slot.kern->in_head);
	u64 used = READ_ONCE(m->slot.user->in_tail) - head;
	u32 size = READ_ONCE(m->in.size);

	return !READ_ONCE(m->in.big) && (used > size || size - used >= min(space, size));
}

/* Without a quorum a write fails at once, which also counts as ready. */
static bool can_write(const struct dmring_member *m)
{
	const struct dmring_kernel_page *kern = m->slot.kern;
	u64 at = READ_ONCE(m->slot.user->confirm_at);
	u32 space;

	if (at)
		return READ_ONCE(kern->stable) + READ_ONCE(kern->discarded) >= at;
	if (!dmring_ring_has_quorum(m->ring))
		return true;
	if (READ_ONCE(m->in.replies_full) && dmring_member_reassembles(m))
		return false;

	space = READ_ONCE(m->wait.space_wanted);
	if (space == DMRING_ROOM_REPLY && dmring_member_reassembles(m))
		return true;
	/* write(2) sends only messages. */
	if (unlikely(dmring_ring_is_drained(m->ring)) &&
	    (space == DMRING_ROOM_MESSAGE || !READ_ONCE(m->map.mapped)))
		return false;
	return dmring_has_input_space(m, space ?: READ_ONCE(m->in.size) / 4);
}

__poll_t dmring_ready(struct dmring_member *m, __poll_t events)
{
	__poll_t mask = 0;

	if (!dmring_member_attached(m))
		return EPOLLHUP | EPOLLERR | EPOLLIN;
	if (dmring_member_reads(m) && (can_read(m) || can_read_topic(m)))
		mask |= EPOLLIN | EPOLLRDNORM;
	if (READ_ONCE(m->slot.user->out_head) != READ_ONCE(m->out.tail) && READ_ONCE(m->map.mapped))
		mask |= EPOLLPRI | EPOLLIN | EPOLLRDNORM;
	if (events & EPOLLOUT && can_write(m))
		mask |= EPOLLOUT | EPOLLWRNORM;
	return mask;
}

void dmring_arm(struct dmring_member *m, __poll_t events)
{
	/* dmring_idset_set() is a full barrier. It pairs with the one before dmring_wake(). */
	atomic_or((__force int)(events & KINDS), &m->wait.armed);
	dmring_idset_set(&m->ring->wake.armed, m->id);
}

/* The ready events that @m has armed */
static __always_inline __poll_t ready_for(struct dmring_member *m)
{
	__poll_t armed = (__force __poll_t)atomic_read(&m->wait.armed);
	__poll_t mask = dmring_ready(m, armed);

	if (mask & EPOLLHUP)
		return mask;
	return (armed & EPOLLIN ? mask & (EPOLLIN | EPOLLRDNORM) : 0) | (armed & mask & EPOLLPRI) |
	       (armed & EPOLLOUT ? mask & (EPOLLOUT | EPOLLWRNORM) : 0);
}

static __always_inline void wake_sleepers(struct dmring_member *m, wait_queue_head_t *wq)
{
	if (!wq_has_sleeper(wq))
		return;
	if (num_online_cpus() > 1)
		WRITE_ONCE(m->wait.woken_at, ktime_get_ns());
	/*
	 * Wake without passing the event mask. The multishot poll of io_uring trusts a mask and
	 * does not call poll() again. It would then report data that was read meanwhile, and the
	 * member would not be armed for the next data.
	 */
	wake_up_interruptible(wq);
	dmring_stat_add(&m->ring->stats.wakes, 1);
}

static __always_inline void wake_member(struct dmring_member *m, __poll_t mask)
{
	atomic_andnot((__force int)(mask & KINDS), &m->wait.armed);
	if (mask & EPOLLIN)
		dmring_member_mark(m, DMRING_MARK_LOG, 0);

	if (mask != EPOLLPRI)
		wake_sleepers(m, &m->wait.wq);
	if (mask & (EPOLLPRI | EPOLLOUT | EPOLLHUP))
		wake_sleepers(m, &m->wait.private_wq);
}

static bool is_armed(struct dmring_ring *ring, u32 id)
{
	struct dmring_member *m = rcu_dereference(ring->members.table[id]);

	return m && atomic_read(&m->wait.armed);
}

/*
 * Clear the bit of @id in ring->wake.armed, unless that member still has an armed event. The ID may
 * belong to a new member by now. Returns true if a member armed an event while the bit or its
 * summary bit was clear. Another waker may have missed that member, so the caller must scan the
 * word again.
 */
static __always_inline bool disarm(struct dmring_ring *ring, u32 id)
{
	bool again;

	if (is_armed(ring, id))
		return false;
	again = dmring_idset_clear(&ring->wake.armed, id);
	/* Clearing was a full barrier, so this check comes after it. Pairs with dmring_arm(). */
	if (!is_armed(ring, id))
		return again;
	dmring_idset_set(&ring->wake.armed, id);
	return true;
}

/*
 * Wake the members in word @w of ring->wake.armed that are ready and have a bit in @only. Each
 * wake-up decrements *@max. Returns false if a ready member was left because that reached 0.
 */
static __always_inline bool wake_word(struct dmring_ring *ring, u32 w, unsigned long only, u32 *max)
{
	unsigned long bits = READ_ONCE(ring->wake.armed.word[w]) & only;

	while (bits) {
		u32 id = w * BITS_PER_LONG + __ffs(bits);
		struct dmring_member *m = rcu_dereference(ring->members.table[id]);
		__poll_t mask = m ? ready_for(m) : 0;

		if (mask) {
			if (!*max)
				return false;
			--*max;
			wake_member(m, mask);
		}
		bits &= bits - 1;
		if ((mask || !m) && disarm(ring, id))
			bits = READ_ONCE(ring->wake.armed.word[w]);
	}
	return true;
}

static __always_inline bool wake_all(struct dmring_ring *ring, u32 *max)
{
	u32 w;

	for (w = 0; (w = dmring_idset_next_word(&ring->wake.armed, w)) < DMRING_IDSET_WORDS; w++) {
		if (w * BITS_PER_LONG >= ring->cfg.slots)
			break;
		if (!wake_word(ring, w, ~0UL, max))
			return false;
	}
	return true;
}

/*
 * Wake the ready members among those that dmring_member_touch() has named. Returns false if some
 * remain. The loop is bounded, because other tasks may keep adding members.
 */
static bool wake_touched(struct dmring_ring *ring, u32 *max)
{
	struct dmring_idset *touched = &ring->wake.touched;
	u32 left = ring->cfg.slots;
	int id = 0;

	while ((id = dmring_idset_next(touched, id)) >= 0) {
		if (!left--)
			return false;
		/* This is a full barrier. A change after it sets the bit again. */
		dmring_idset_clear(touched, id);
		if (!wake_word(ring, BIT_WORD(id), BIT_MASK(id), max)) {
			dmring_idset_set(touched, id);
			return false;
		}
	}
	return true;
}

/*
 * Check all armed members only if the index or the group page has changed since the last such scan.
 * A concurrent waker may leave an older value in t->scanned, which only causes one more scan.
 */
static noinline bool wake_with_topics(struct dmring_ring *ring, struct dmring_topics *t, u32 max)
{
	/* Pairs with dmring_ring_show_view(). */
	u64 state = smp_load_acquire(&ring->wake.views_shown) + READ_ONCE(ring->log.published);

	if (state != READ_ONCE(t->scanned)) {
		/* Read that state before the armed members. Pairs with dmring_arm(). */
		smp_mb();
		if (!wake_all(ring, &max))
			return false;
		WRITE_ONCE(t->scanned, state);
	}
	return wake_touched(ring, &max);
}

void dmring_wake(struct dmring_ring *ring, u32 max)
{
	struct dmring_topics *t = dmring_topics_of(ring);
	bool done;

	rcu_read_lock();
	done = t ? wake_with_topics(ring, t, max) : wake_all(ring, &max);
	rcu_read_unlock();
	if (!done)
		dmring_ring_kick(ring, DMRING_WORK_WAKE);
}
