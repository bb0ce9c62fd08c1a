// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the member of a kernel ring: its beginning, its end, its counters and its operations
 */
#include <stdlib.h>
#include <unistd.h>

#include "connection.h"
#include "send.h"
#include "wait.h"
#include "watch.h"

static void show_flags(struct dmring_user_page *user, __u32 flags)
{
	user->confirms = !!(flags & DMRING_CONFIRMS);
	user->ignores_stable = !user->confirms;
	user->out_seen = 1;
	user->ignores_events = !(flags & DMRING_EVENTS);
	user->has_foreign_names = !!(flags & DMRING_FOREIGN_NAMES);

	if (flags & DMRING_LOSSY)
		user->loss = DMRING_LOSS_ALWAYS;
	else if (flags & DMRING_NO_LAG_LIMIT)
		user->loss = DMRING_LOSS_NO_LAG;
}

static int ring_attach(struct dmring **r, const char *name, const struct dmring_opts *o)
{
	struct dmring_member *k = aligned_alloc(__alignof__(struct dmring_member),
						sizeof(*k));
	int ret;

	if (!k)
		return dmring_fail(-ENOMEM, "cannot attach: out of memory");
	memset(k, 0, sizeof(*k));
	ret = dmring_slot_open(&k->s, name, o);
	if (ret) {
		free(k);
		return ret;
	}

	k->has_watch = k->s.host && !(o->flags & IN_CONNECTION);
	k->edge = -1;
	k->in_claim = ~0ULL;
	k->may_grow = k->s.host && !o->in_size;
	k->r.fd = k->s.fd;
	k->r.flags = o->flags;
	k->r.id = k->s.a.id;

	show_flags(k->s.user, o->flags);
	dmring_stream_init(k);
	*r = &k->r;
	return 0;
}

static int ring_free(struct dmring *r, bool forked)
{
	struct dmring_member *k = dmring_member(r);

	if (k->edge >= 0)
		close(k->edge);
	dmring_slot_close(&k->s, forked);
	free(k);
	return 0;
}

/* dmring_call() owns both sides, so the member reads nothing until the call returns. */
static void ring_set_calling(struct dmring *r, bool calling)
{
	struct dmring_member *k = dmring_member(r);

	if (k->doing == (calling ? DMRING_DOES_READ : DMRING_DOES_CALL))
		dmring_set_activity(k, calling ? DMRING_DOES_CALL : DMRING_DOES_READ);
}

static bool ring_shared(const struct dmring *r, const void *data)
{
	const struct dmring_slot *s = &container_of(r, struct dmring_member, r)->s;

	return s->log && (uintptr_t)data - (uintptr_t)s->log < 2 * s->a.log_size;
}

/* The kernel's counts must include the messages of a stream, which had no doorbell. */
static const struct dmring_kernel_page *counts(struct dmring *r)
{
	struct dmring_member *k = dmring_member(r);

	/* Pairs with pump_locked(), which clears this after it has stored the counts. */
	if (load_acquire(&k->s.group->uncollected))
		dmring_member_submit(r);
	return k->s.kernel;
}

static __u64 ring_sent(struct dmring *r)
{
	return load_acquire(&counts(r)->sent);
}

static __u64 ring_accepted(struct dmring *r)
{
	return dmring_member(r)->tally.accepted;
}

static __u64 ring_stable(struct dmring *r)
{
	dmring_member_expect_stable(dmring_member(r));
	return load_acquire(&counts(r)->stable);
}

static void ring_set_buffered(struct dmring *r, __u32 count, __u64 since)
{
	struct dmring_user_page *user = dmring_member(r)->s.user;

	store_relaxed(&user->backlog_since, since);
	store_relaxed(&user->backlog, count);
}

static __u64 ring_dropped(struct dmring *r)
{
	return load_relaxed(&dmring_member(r)->s.kernel->dropped);
}

static __u64 ring_rejected(struct dmring *r)
{
	return load_relaxed(&dmring_member(r)->s.kernel->rejected);
}

static __u32 ring_max_msg(struct dmring *r)
{
	return load_relaxed(&dmring_member(r)->s.kernel->max_msg);
}

static int ring_position(struct dmring *r, struct dmring_position *p)
{
	if (!dmring_slot_ioctl(&dmring_member(r)->s, DMRING_IOC_POSITION, p))
		return 0;
	return io_error(dmring_member(r));
}

static int ring_until(struct dmring *r)
{
	return dmring_stream_has_deferred(dmring_member(r)) ? 0 : -1;
}

const struct dmring_ops dmring_kernel_ops = {
	.attach = ring_attach,
	.free = ring_free,
	.poll_fd = dmring_watch_poll_fd,

	.reserve = dmring_member_reserve,
	.commit = dmring_member_commit,
	.discard = dmring_member_discard,
	.send = dmring_member_send,
	.submit = dmring_member_submit,
	.submit_later = dmring_member_submit_later,
	.confirm = dmring_member_confirm,
	.timed_out = dmring_member_timed_out,

	.next = dmring_stream_next,
	.unpeek = dmring_stream_unpeek,
	.check = dmring_stream_check,
	.release = dmring_stream_release,
	.consume = dmring_watch_consume,
	.event = dmring_stream_event,
	.wait = dmring_watch_wait,
	.wake = dmring_member_wake,
	.until = ring_until,
	.set_buffered = ring_set_buffered,
	.subscribe = dmring_member_subscribe,

	.offer = dmring_member_offer,
	.offers_known = dmring_member_offers_known,
	.request = dmring_member_request,
	.queue_flags = DMRING_REQUEST_RETURN | DMRING_REQUEST_QUEUE,
	.reply = dmring_member_reply,
	.set_calling = ring_set_calling,
	.shared = ring_shared,
	.wait_reply = dmring_watch_wait_reply,

	.status = dmring_member_status,
	.statuses = dmring_member_statuses,
	.update_weight = dmring_member_update_weight,
	.position = ring_position,
	.quorum = dmring_watch_quorum,
	.group = dmring_member_group,
	.caught_up = dmring_member_caught_up,
	.excluded_until = dmring_member_excluded_until,
	.ballot = dmring_member_ballot,
	.resign = dmring_member_resign,
	.in_office = dmring_watch_in_office,
	.accepted = ring_accepted,
	.sent = ring_sent,
	.stable = ring_stable,
	.dropped = ring_dropped,
	.rejected = ring_rejected,
	.max_msg = ring_max_msg,
	.state = dmring_watch_state,
	.reason = dmring_watch_reason,

	.prepare = dmring_member_prepare,
	.is_attached = dmring_member_is_attached,
	.take = dmring_member_take,
	.remove = dmring_member_remove,
	.read = dmring_member_read,
	.find_end = dmring_member_find_end,
	.has_request = dmring_member_has_request,
	.pause = dmring_member_pause,
	.room = dmring_member_room,
	.has_room = dmring_member_has_room,
	.submit_shared = dmring_member_submit_shared,
	.arm = dmring_member_arm,
	.sleep = dmring_member_sleep,
	.kick = dmring_member_kick,
	.undelivered = dmring_member_undelivered,
};
