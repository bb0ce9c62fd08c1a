// SPDX-License-Identifier: GPL-2.0-only
/*
 * The read and write positions that a member reports in its user page.
 *
 * The member can change them at any time. So each position is read once, with acquire ordering,
 * and is validated before use. That load pairs with the member's store-release.
 */
#include <linux/time_namespace.h>

#include "member.h"

u64 dmring_member_skip_own(const struct dmring_member *m, u64 head)
{
	const struct dmring_kernel_page *kern = m->slot.kern;
	u64 tail = READ_ONCE(m->own.tail);
	u64 least = tail > DMRING_OWN_RUNS ? tail - DMRING_OWN_RUNS : 0;
	u64 i;

	for (i = tail; i > least; i--) {
		const struct dmring_run *run = &kern->own[(i - 1) % DMRING_OWN_RUNS];

		if (READ_ONCE(run->first) + READ_ONCE(run->count) <= head)
			break;
	}
	for (; i < tail; i++) {
		const struct dmring_run *run = &kern->own[i % DMRING_OWN_RUNS];
		u64 first = READ_ONCE(run->first);

		if (head >= first && head - first < READ_ONCE(run->count))
			head = first + READ_ONCE(run->count);
	}
	return head;
}

void dmring_member_pass_own(struct dmring_member *m)
{
	lockdep_assert_held(&m->ring->lock);
	WRITE_ONCE(m->reader.cursor,
		   min(dmring_member_skip_own(m, m->reader.cursor), m->ring->log.published));
}

/*
 * A member with DMRING_ATTACH_NO_ECHO never sees its own messages, and may have no reason to read
 * at all. So its own messages count as read as soon as they are next.
 *
 * kick_at asks the member to ring the doorbell (DMRING_IOC_SUBMIT) when it has read that far. The
 * member compares kick_at with its log_head, so the request stays until log_head, and not just the
 * cursor, has reached it.
 */
u64 dmring_member_cursor(struct dmring_member *m)
{
	u64 head = dmring_member_log_head(m);

	lockdep_assert_held(&m->ring->lock);
	if (head > m->reader.cursor)
		WRITE_ONCE(m->reader.cursor, head);
	if (m->flags & DMRING_ATTACH_NO_ECHO)
		dmring_member_pass_own(m);
	if (m->slot.kern->kick_at <= head) {
		WRITE_ONCE(m->slot.kern->kick_at, U64_MAX);
		/*
		 * The member may see the request already withdrawn, and not ring. Its input may
		 * have been waiting for it to read this far, so make the pump look at it.
		 */
		if (m->attached)
			dmring_idset_set(&m->ring->active, m->id);
	}
	return m->reader.cursor;
}

u64 dmring_member_log_head(const struct dmring_member *m)
{
	/* Pairs with the reader's store-release. It has finished with everything before head. */
	u64 head = smp_load_acquire(&m->slot.user->log_head);

	lockdep_assert_held(&m->ring->lock);
	if (dmring_member_skips_index(m))
		return m->ring->log.published;
	if (!READ_ONCE(m->map.mapped))
		return m->reader.cursor;
	return head <= m->ring->log.published ? head : 0;
}

bool dmring_member_request_kick(struct dmring_member *m, u64 target)
{
	struct dmring_kernel_page *kern = m->slot.kern;

	lockdep_assert_held(&m->ring->lock);
	/* If an earlier request has a nearer target, keep that one. */
	WRITE_ONCE(kern->kick_at, min(target, kern->kick_at));
	dmring_member_touch(m);
	/* Store kick_at before reading the member's position. Pairs with the reader's barrier. */
	smp_mb();
	return dmring_member_cursor(m) >= target || kern->kick_at == U64_MAX;
}

static u64 load_in_tail(const struct dmring_member *m)
{
	/* Pairs with the sender's store-release. All records before tail are complete. */
	return smp_load_acquire(&m->slot.user->in_tail);
}

static u64 check_in_tail(const struct dmring_member *m, u64 tail)
{
	if (tail - READ_ONCE(m->in.head) > READ_ONCE(m->in.size) || tail % DMRING_ALIGN)
		return U64_MAX;
	return tail;
}

u64 dmring_member_in_tail(const struct dmring_member *m)
{
	return check_in_tail(m, load_in_tail(m));
}

/* A member that switches with unconsumed input corrupts only that input. Both spaces remain. */
u64 dmring_member_accept_input(struct dmring_member *m)
{
	u64 tail = load_in_tail(m);

	lockdep_assert_held(&m->ring->lock);
	if (READ_ONCE(m->slot.user->uses_large_in) && dmring_slot_large_in(&m->slot)) {
		m->in.base = m->slot.large_in;
		WRITE_ONCE(m->in.size, DMRING_LARGE_IN);
	}
	return check_in_tail(m, tail);
}

s64 dmring_clock_ahead(void)
{
	struct timespec64 ahead = {};

	timens_add_monotonic(&ahead);
	return timespec64_to_ns(&ahead);
}
