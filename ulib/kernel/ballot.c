// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: a member's candidacy in the proxy election
 *
 * The ballot (candidacy and weight) is a word in the user page. The kernel reads it at each
 * election. A change of candidacy uses an ioctl, so that the kernel can replace the proxy
 * immediately. A change of weight is only stored.
 *
 * Threads: any. The word is updated by compare-and-swap. No other data depends on it, so relaxed
 * ordering is enough.
 */
#include "../clock.h"
#include "stream.h"

#define SAMPLE_NS	100000000LL	/* interval between load samples */

static __u64 *ballot(struct dmring_member *k)
{
	return &k->s.user->ballot;
}

/* Returns false if another thread has changed the ballot in the meantime */
static bool set_weight(struct dmring_member *k, __u64 old, unsigned int weight)
{
	__u64 word = (old & DMRING_BALLOT_WILLING) | weight;

	return __atomic_compare_exchange_n(ballot(k), &old, word, false, __ATOMIC_RELAXED,
					   __ATOMIC_RELAXED);
}

static int ioctl_ballot(struct dmring_member *k, bool willing, unsigned int weight)
{
	struct dmring_ioc_ballot b = {
		.flags = willing ? DMRING_BALLOT_IS_WILLING : 0,
		.weight = weight,
	};

	if (dmring_slot_ioctl(&k->s, DMRING_IOC_BALLOT, &b))
		return dmring_ioctl_error(k, b.why);
	store_relaxed(&k->ballot_known, true);
	return 0;
}

int dmring_member_ballot(struct dmring *r, bool willing, unsigned int weight)
{
	struct dmring_member *k = dmring_member(r);
	__u64 old = load_relaxed(ballot(k));

	if (!dmring_attached(k))
		return dmring_detached_error(k);
	/* The first call must use the ioctl, which fails if the ring has no proxy. */
	if (load_relaxed(&k->ballot_known) && !!(old & DMRING_BALLOT_WILLING) == willing &&
	    set_weight(k, old, weight))
		return 0;
	return ioctl_ballot(k, willing, weight);
}

int dmring_member_resign(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);
	struct dmring_ioc_resign arg = {};

	if (dmring_slot_ioctl(&k->s, DMRING_IOC_RESIGN, &arg))
		return dmring_ioctl_error(k, arg.why);
	return 0;
}

int dmring_member_in_office(struct dmring *r)
{
	/* Pairs with dmring_member_mark(): the event of the election is visible too. */
	return !!(load_acquire(&dmring_member(r)->s.kernel->marks) & DMRING_MARK_OFFICE);
}

/* Set the weight to the share of one CPU that the process left idle since the last sample */
void dmring_member_update_weight(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);
	__s64 now = now_ns(), last = load_relaxed(&k->sampled_at);
	__s64 span = now - last, used, load;

	/* If two threads race, only one takes the sample. */
	if (span < SAMPLE_NS ||
	    !__atomic_compare_exchange_n(&k->sampled_at, &last, now, false, __ATOMIC_ACQ_REL,
					 __ATOMIC_RELAXED))
		return;
	used = clock_ns(CLOCK_PROCESS_CPUTIME_ID);
	load = (used - load_relaxed(&k->sampled_cpu)) / (span / DMRING_WEIGHT_MAX);
	store_relaxed(&k->sampled_cpu, used);
	if (!last)
		return;
	load = load < 0 ? 0 : load > DMRING_WEIGHT_MAX ? DMRING_WEIGHT_MAX : load;
	set_weight(k, load_relaxed(ballot(k)), DMRING_WEIGHT_MAX - load);
}
