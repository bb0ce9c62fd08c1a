// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the quorum lease of a kernel ring, read without a system call
 */
#include <errno.h>

#include "../clock.h"
#include "stream.h"

int dmring_member_quorum(struct dmring *r, struct dmring_quorum *q)
{
	struct dmring_member *k = dmring_member(r);
	const struct dmring_group_page *group = k->s.group;
	/* Before the lease: DMRING_CONFIRMED_ALWAYS says nothing about a later time. */
	__u64 now = boottime_ns(), confirmed;

	read_fence();
	/* before the generation and the member's state; pairs with dmring_ring_show_lease() */
	confirmed = load_acquire(&group->confirmed);
	q->generation = load_relaxed(&group->generation);
	q->lease_ms = load_relaxed(&group->lease_ms);
	q->fence_ms = load_relaxed(&group->fence_ms);
	if (!dmring_attached(k))
		return dmring_detached_error(k);
	if (confirmed == DMRING_CONFIRMED_NEVER)
		return dmring_fail(-ENOLINK, NO_QUORUM_TEXT);
	q->confirmed_ns = confirmed == DMRING_CONFIRMED_ALWAYS ? now :
			  confirmed + k->s.kernel->boottime_offset;
	/* signed: a time namespace may have begun after that time */
	if ((__s64)(boottime_ns() - q->confirmed_ns) >= q->lease_ms * 1000000LL)
		return dmring_fail(-ENOLINK, NO_QUORUM_TEXT);
	return 0;
}

void dmring_member_group(struct dmring *r, struct dmring_group *group)
{
	const struct dmring_member *k = dmring_member(r);

	group->boottime_offset = k->s.kernel->boottime_offset;
	if (!(load_relaxed(&k->s.kernel->marks) & DMRING_MARK_WATERMARK))
		return;

	group->page = k->s.group;
	group->position = &k->cur.log;
}
