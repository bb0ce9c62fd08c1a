// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: process scope: the table of operations, and those that have little to do
 *
 * An in-process ring has no other hosts and no log. So a sent message is in every queue at once,
 * and nothing is overwritten. Only a test can delay or lose one; see faults.c.
 */
#define _LGPL_SOURCE
#include "../clock.h"
#include "jobs.h"

#pragma GCC diagnostic ignored "-Wunused-parameter"

static int process_poll_fd(struct dmring *r)
{
	return r->fd;
}

static int check_losses(struct process_member *m)
{
	return m->lost == m->tally.lost ? 0 : dmring_process_report_loss(m);
}

/* Returns 1 if a test has had the message lost, 0 if not, or -ENOMEM */
static int lose_message(struct process_member *m)
{
	return load_relaxed(&m->ring->loses_message) ? dmring_process_lose_message(m) : 0;
}

static int process_reserve(struct dmring *r, size_t len, void **buf)
{
	return check_losses(process_member(r)) ?: dmring_process_reserve(r, len, buf);
}

static int process_commit(struct dmring *r, size_t len)
{
	int ret = lose_message(process_member(r));

	if (ret <= 0)
		return ret ?: dmring_process_commit(r, len);

	dmring_process_discard(r);
	return 0;
}

static int send_to_all(struct dmring *r, const struct dmring_body *body)
{
	void *buf;
	int ret = dmring_process_reserve(r, body->len, &buf);

	if (ret)
		return ret;

	if (body->len)
		memcpy(buf, body->data, body->len);
	process_member(r)->building->flags = body->flags;
	ret = dmring_process_commit(r, body->len);
	if (ret)
		dmring_process_discard(r);
	return ret;
}

static int process_send(struct dmring *r, const void *topic, size_t topic_len, const void *data,
			size_t len, __u32 headers)
{
	const struct dmring_body body = { .data = data, .len = len, .flags = headers };
	int ret = check_losses(process_member(r)) ?: lose_message(process_member(r));

	if (ret)
		return ret;
	if (topic_len)
		return dmring_process_publish(r, topic, topic_len, &body);
	return send_to_all(r, &body);
}

static int process_offer(struct dmring *r, const char *service, bool end, __u32 *handle)
{
	int ret = dmring_process_offer(r, service, end, handle);

	dmring_process_offer_jobs(process_member(r)->ring);
	return ret;
}

static int process_reply(struct dmring *r, const struct dmring_in_reply *p, const void *data,
			 size_t len)
{
	int ret = dmring_process_end_job(process_member(r), p);

	return ret == -ESTALE ? dmring_process_reply(r, p, data, len) : ret;
}

static int process_check(struct dmring *r, bool last)
{
	return 0;
}

static int process_release(struct dmring *r)
{
	dmring_process_consume(r);
	return 0;
}

/* No tool shows the members of an in-process ring. */
static void process_set_buffered(struct dmring *r, __u32 count, __u64 since)
{
}

/* No member is evicted, so the ring need not know why one does not read. */
static void process_set_calling(struct dmring *r, bool calling)
{
}

static bool process_shared(const struct dmring *r, const void *data)
{
	return false;
}

static int process_position(struct dmring *r, struct dmring_position *p)
{
	return dmring_fail(-EOPNOTSUPP, "a ring of scope process has no views");
}

static int process_quorum(struct dmring *r, struct dmring_quorum *q)
{
	q->lease_ms = DMRING_LEASE_MS(0);
	q->fence_ms = DMRING_FENCE_MS(q->lease_ms);
	if (is_cut_off(process_member(r)))
		return dmring_fail(-ENOLINK, NO_QUORUM_TEXT);

	q->confirmed_ns = boottime_ns();
	return 0;
}

static int process_caught_up(struct dmring *r, const void *topic, size_t len, __u64 *mark)
{
	if (is_cut_off(process_member(r)))
		return dmring_fail(-ENOLINK, "messages may be missing: " NO_QUORUM_TEXT);
	return dmring_process_has_unread(process_member(r)) ? -EAGAIN : 0;
}

static __u64 process_excluded_until(struct dmring *r)
{
	return 0;
}

static int process_offers_known(struct dmring *r, __u64 *mark)
{
	return 0;
}

static int process_resign(struct dmring *r)
{
	return dmring_fail(-EOPNOTSUPP, "a ring of scope process has no proxy");
}

static int process_ballot(struct dmring *r, bool willing, unsigned int weight)
{
	return process_resign(r);
}

static void process_update_weight(struct dmring *r)
{
}

static int process_in_office(struct dmring *r)
{
	return 0;
}

static __u64 process_sent(struct dmring *r)
{
	return load_relaxed(&process_member(r)->tally.accepted);
}

static __u64 process_dropped(struct dmring *r)
{
	return load_relaxed(&process_member(r)->dropped);
}

static __u64 process_rejected(struct dmring *r)
{
	return 0;
}

static __u32 process_max_msg(struct dmring *r)
{
	return DMRING_MSG_MAX;
}

static int process_state(struct dmring *r)
{
	return DMRING_STATE_ATTACHED;
}

static int process_reason(struct dmring *r)
{
	return DMRING_REASON_NONE;
}

const struct dmring_ops dmring_process_ops = {
	.attach = dmring_process_attach,
	.free = dmring_process_free,
	.poll_fd = process_poll_fd,

	.reserve = process_reserve,
	.commit = process_commit,
	.discard = dmring_process_discard,
	.send = process_send,
	.submit = dmring_process_submit,
	.submit_later = dmring_process_submit,
	.confirm = dmring_process_confirm,
	.timed_out = dmring_process_timed_out,

	.next = dmring_process_next,
	.unpeek = dmring_process_unpeek,
	.check = process_check,
	.release = process_release,
	.consume = dmring_process_consume,
	.event = dmring_process_event,
	.wait = dmring_process_wait,
	.wake = dmring_process_wake,
	.until = dmring_process_until,
	.set_buffered = process_set_buffered,
	.subscribe = dmring_process_subscribe,

	.offer = process_offer,
	.offers_known = process_offers_known,
	.request = dmring_process_request,
	.reply = process_reply,
	.set_calling = process_set_calling,
	.shared = process_shared,
	.wait_reply = dmring_process_wait_reply,

	.status = dmring_process_status,
	.statuses = dmring_process_statuses,
	.update_weight = process_update_weight,
	.position = process_position,
	.quorum = process_quorum,
	.caught_up = process_caught_up,
	.excluded_until = process_excluded_until,
	.ballot = process_ballot,
	.resign = process_resign,
	.in_office = process_in_office,
	.accepted = process_sent,
	.sent = process_sent,
	.stable = dmring_process_stable,
	.dropped = process_dropped,
	.rejected = process_rejected,
	.max_msg = process_max_msg,
	.state = process_state,
	.reason = process_reason,

	.prepare = dmring_process_prepare,
	.is_attached = dmring_process_is_attached,
	.take = dmring_process_take,
	.remove = dmring_process_remove,
	.read = dmring_process_read,
	.find_end = dmring_process_find_end,
	.has_request = dmring_process_has_request,
	.pause = dmring_process_pause,
	.room = dmring_process_room,
	.has_room = dmring_process_has_room,
	.submit_shared = dmring_process_submit,
	.arm = dmring_process_arm,
	.sleep = dmring_process_sleep,
	.kick = dmring_process_kick,
	.undelivered = dmring_process_undelivered,
};
