// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: whether a subscriber of a kernel ring has read all confirmed messages, and whether all
 * hosts know its services
 *
 * A message is confirmed when all hosts of the sender's view have it in their logs. A subscriber
 * can still lack it for three reasons, which are checked in this order:
 *
 *   1. The view has excluded this host. Its read lease then ends before the sender stops waiting
 *      for dmring_group_page.excluded_until. A host that stays has no lease during the view change.
 *   2. The message waits for its turn on this host.
 *   3. It is delivered, or a gap has replaced it, and the member has not read that.
 *
 * The kernel stores these words in the opposite order, so no message slips between two steps.
 */
#include <sys/param.h>

#include "../clock.h"
#include "cursor.h"

static bool has_read_lease(struct dmring_member *k)
{
	__u64 until = load_acquire(&k->s.group->current_until);

	return boottime_ns() - k->s.kernel->boottime_offset < until;
}

/* A module or daemon of release 1.4 shows neither a read lease nor the waiting messages. */
static bool may_be_excluded(struct dmring_member *k)
{
	struct dmring_quorum quorum;

	if (!load_relaxed(&k->s.group->topics_delivered))
		return dmring_member_quorum(&k->r, &quorum);
	return !has_read_lease(k);
}

static bool has_undelivered(struct dmring_member *k, const void *topic, size_t len, __u64 *mark)
{
	const struct dmring_group_page *group = k->s.group;

	if (!*mark) {
		__u64 of_topic = load_relaxed(&group->topic_due[dmring_topic_bucket(topic, len)]);
		__u64 of_view = load_relaxed(&group->view_due);

		*mark = MAX(of_topic, of_view);
	}

	/* Pairs with show_deliveries() in the kernel. */
	return load_acquire(&group->topics_delivered) < *mark;
}

static bool has_unread(struct dmring_member *k)
{
	const struct dmring_kernel_page *kernel = k->s.kernel;

	if (k->gap)
		return true;
	if (skips_index(k) ? has_gap_ahead(k) : load_acquire(&k->s.group->index_tail) > k->cur.log)
		return true;
	if (load_acquire(&kernel->topic_tail) > k->cur.topic)
		return true;
	if (load_relaxed(&kernel->topic_dropped) != k->topic_dropped)
		return true;
	return load_acquire(&kernel->out_tail) != k->cur.out;
}

int dmring_member_caught_up(struct dmring *r, const void *topic, size_t len, __u64 *mark)
{
	struct dmring_member *k = dmring_member(r);
	int ret = 0;

	if (may_be_excluded(k))
		ret = -ENOLINK;
	else if (has_undelivered(k, topic, len, mark) || has_unread(k))
		ret = -EAGAIN;

	/* The pages of a detached member prove nothing, and a dead daemon detaches nobody. */
	if (!ret && k->s.host)
		dmring_host_check_life(k->s.host);
	read_fence();
	if (!dmring_attached(k))
		return dmring_detached_error(k);

	if (ret == -ENOLINK)
		return dmring_fail(ret, "messages may be missing: this host has no read lease");
	return ret;
}

__u64 dmring_member_excluded_until(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);
	/* The caller has loaded stable (acquire), which the kernel stores later. */
	__u64 until = load_relaxed(&k->s.group->excluded_until);
	__u64 now = boottime_ns();

	if (until <= now - k->s.kernel->boottime_offset)
		return 0;
	return until + k->s.kernel->boottime_offset;
}

/* A module or daemon of release 1.4 counts no offers. A new ring counts from the start. */
int dmring_member_offers_known(struct dmring *r, __u64 *mark)
{
	struct dmring_member *k = dmring_member(r);
	const struct dmring_group_page *group = k->s.group;
	/* Pairs with dmring_announce_new() in the kernel. */
	__u64 made = load_acquire(&group->offers_made);
	struct dmring_quorum quorum;
	int ret;

	*mark = earlier(*mark, made);
	ret = dmring_member_quorum(r, &quorum);
	if (ret || load_relaxed(&group->offers_known) >= MIN(*mark, made))
		return ret;

	if (boottime_ns() - k->s.kernel->boottime_offset < load_relaxed(&group->offers_until))
		return -EAGAIN;
	return dmring_fail(-ETIMEDOUT,
			   "other hosts may not know the services: a host or a link does not answer");
}
