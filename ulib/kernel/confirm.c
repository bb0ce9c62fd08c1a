// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: confirmations and losses on a kernel ring
 *
 * The kernel counts the messages whose fate is decided (stable and discarded), and those of them
 * that may be lost. It does not say which ones those are. So a loss puts all messages in doubt that
 * were accepted before the library has seen it.
 *
 * Threads: the send side.
 *
 * Memory ordering: stable and discarded are loaded (acquire) before lost. That pairs with
 * dmring_member_count_lost() in the kernel, so a lost message never looks confirmed.
 */
#include <errno.h>

#include "../clock.h"
#include "stream.h"

static int loss_error(const struct dmring_member *k, const char *start)
{
	bool is_rejected = k->tally.lost == load_relaxed(&k->s.kernel->discarded);
	const char *cause = is_rejected ? "the ring rejected some" : "this host was cut off";

	return dmring_fail(-ECONNRESET, "%s may be lost because %s", start,
			   k->tally.cause ?: cause);
}

bool dmring_member_settle(struct dmring_member *k)
{
	int result = dmring_host_send_result(k->s.host);

	if (result == -EINPROGRESS)
		return false;

	if (result) {
		k->tally.base += k->late_send == DMRING_REC_DATA;
		dmring_tally_lose(&k->tally, "dmring-host could not take a large one");
	}
	k->late_send = 0;
	return true;
}

int dmring_member_report_loss(struct dmring_member *k)
{
	dmring_tally_see_losses(&k->tally, load_relaxed(&k->s.kernel->lost));
	if (k->r.flags & (DMRING_EVENTS | DMRING_CONFIRMS) || load_relaxed(&k->reads_events))
		return 0;
	k->tally.flushed = k->tally.doubtful;
	return loss_error(k, "this message was not sent, and earlier ones");
}

void dmring_member_expect_stable(struct dmring_member *k)
{
	if (!load_relaxed(&k->s.user->ignores_stable))
		return;

	store_relaxed(&k->s.user->ignores_stable, 0);
	/* The doorbell fails only for a member that has left, which its next call reports. */
	if (load_relaxed(&k->s.group->hosts) > 1)
		dmring_slot_ioctl(&k->s, DMRING_IOC_SUBMIT, NULL);
}

int dmring_member_outcome(struct dmring_member *k, __u64 first, __u64 last)
{
	__u64 decided;

	if (k->late_send)
		dmring_member_settle(k);

	dmring_member_expect_stable(k);
	decided = dmring_member_decided(k);
	dmring_tally_see_losses(&k->tally, load_relaxed(&k->s.kernel->lost));
	if (first <= k->tally.doubtful)
		return loss_error(k, "messages");
	if (decided >= last)
		return 0;
	return dmring_attached(k) ? -EAGAIN : dmring_detached_error(k);
}

/* Submit, and sleep until message @last is decided, or until the time @end (ns; 0 for never). */
static int await_decision(struct dmring_member *k, __u64 last, __u64 end)
{
	struct dmring_ioc_enter e = {
		.flags = DMRING_ENTER_SUBMIT | DMRING_ENTER_WRITE, .timeout_ns = end ? 0 : -1,
	};

	if (end > now_ns()) {
		e.flags |= DMRING_ENTER_UNTIL;
		e.timeout_ns = end;
	}
	store_relaxed(&k->s.user->confirm_at, last - k->tally.base);
	if (!dmring_slot_ioctl(&k->s, DMRING_IOC_ENTER, &e))
		return 0;
	if (errno == ETIMEDOUT)
		return dmring_member_timed_out(&k->r, UNCONFIRMED_TEXT);
	return dmring_ioctl_error(k, "");
}

static int await_outcome(struct dmring_member *k, __u64 first, __u64 last, int timeout_ms)
{
	__u64 end = deadline_in(timeout_ms);
	int ret = dmring_member_outcome(k, first, last);

	while (ret == -EAGAIN)
		ret = await_decision(k, last, end) ?: dmring_member_outcome(k, first, last);
	/* After a call that did not wait, EPOLLOUT is to report the decision. */
	if (ret != -ETIMEDOUT || timeout_ms)
		store_relaxed(&k->s.user->confirm_at, 0);
	return ret;
}

int dmring_member_confirm(struct dmring *r, __u64 first, __u64 last, int timeout_ms)
{
	struct dmring_member *k = dmring_member(r);
	int ret;

	if (first)
		return await_outcome(k, first, last, timeout_ms);

	first = dmring_tally_unflushed(&k->tally, load_relaxed(&k->s.kernel->lost));
	ret = await_outcome(k, first, last, timeout_ms);
	if (!ret || ret == -ECONNRESET)
		k->tally.flushed = last;
	return ret;
}
