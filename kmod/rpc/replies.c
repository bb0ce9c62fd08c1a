// SPDX-License-Identifier: GPL-2.0-only
/*
 * Delivery of replies, and of errors that end a request, into the client's output space.
 *
 * If that space is full, a local reply waits in the server's input space, and a remote reply is
 * buffered up to a limit. An error waits in the call's entry (core/rpc/calls.h) until the client
 * has read something.
 *
 * Locking: ring->lock. Headers are copied out of the input space once, then checked.
 */
#include <linux/ktime.h>

#include "requests.h"

/* At most this many input records of a departed member are searched for replies. */
#define DEPARTED_SCAN_MAX	512

/*
 * Ending requests
 */

bool dmring_replies_end(struct dmring_member *m, u64 cookie, bool one_way, u32 error, u32 flags)
{
	struct dmring_reply reply = { .cookie = cookie, .error = error, .flags = flags };
	struct dmring_out out = {
		.type = DMRING_REC_REPLY, .head = &reply, .head_len = sizeof(reply),
	};
	struct dmring_ev ev = {
		.what = DMRING_EV_UNDELIVERED, .reason = error, .arg = cookie,
		.arg2 = flags & DMRING_REPLY_UNKNOWN,
	};

	lockdep_assert_held(&m->ring->lock);
	if (one_way)
		return !error || dmring_out_event(m, &ev);
	if (!dmring_out_has_space(m, dmring_out_need(&out)))
		return false;
	dmring_out_put(m, &out);
	return true;
}

bool dmring_replies_end_call(struct dmring_member *m, const struct dmring_call *c, u32 error,
			     u32 flags)
{
	return dmring_replies_end(m, c->cookie, c->flags & DMRING_REQUEST_ONE_WAY, error, flags);
}

void dmring_replies_want_space(struct dmring_ring *ring, struct dmring_member *m)
{
	lockdep_assert_held(&ring->lock);
	if (dmring_out_request_kick(m))
		dmring_idset_set(&ring->active, m->id);
}

/* Write the member's buffered replies that fit now. */
static void flush_buffered(struct dmring_ring *ring, struct dmring_member *m)
{
	if (dmring_out_flush(m))
		dmring_exchange_consumed(&ring->rpc->exchange, &m->rpc.party);
	else
		dmring_replies_want_space(ring, m);
}

void dmring_replies_turn(struct dmring_ring *ring, struct dmring_member *m)
{
	lockdep_assert_held(&ring->lock);
	if (dmring_out_kick_reached(m)) {
		dmring_replies_congested(m);
		dmring_rpc_retry(ring);
	}
	if (m->out.buffered)
		flush_buffered(ring, m);
	dmring_exchange_flush(&ring->rpc->exchange, &m->rpc.party);
}

/*
 * Replies
 */

int dmring_replies_deliver(struct dmring_member *m, const struct dmring_call *c, u32 error,
			   u32 flags, const struct dmring_payload *payload, u32 spare)
{
	struct dmring_reply reply = { .cookie = c->cookie, .error = error, .flags = flags };
	struct dmring_out out = {
		.type = DMRING_REC_REPLY, .ident = payload->ident, .head = &reply,
		.head_len = sizeof(reply), .body = payload->body, .len = payload->len,
	};
	u32 need = dmring_out_need(&out);

	if (!m)
		return 0;
	if (!dmring_out_fits(m, need))
		return -EMSGSIZE;
	need = min(need + spare, m->slot.out_size);
	if (!dmring_out_has_space(m, need)) {
		m->rpc.congested_need = need;
		return -ENOBUFS;
	}
	dmring_out_put(m, &out);
	dmring_replies_congested(m);
	return 0;
}

static void note_full(struct dmring_member *m, u64 now)
{
	u64 head = dmring_out_head(m);
	/* Sending counts as activity too: a client that is still sending will read afterwards. */
	u64 at = head + READ_ONCE(m->slot.user->in_tail);
	bool is_new = !dmring_replies_congested(m);

	if (is_new) {
		m->rpc.congested_at = now;
		m->rpc.congested_to = m->out.tail - (m->out.tail - head) / 2;
	}
	if (is_new || at != m->rpc.idle_at) {
		m->rpc.idle_since = now;
		m->rpc.idle_at = at;
	}
}

/*
 * Has the client neither read nor sent for the slow-reader timeout? Buffered replies block no other
 * member, so they are kept for as long as the client shows any activity.
 */
static bool is_idle(const struct dmring_ring *ring, struct dmring_member *m, u64 now)
{
	note_full(m, now);
	return now - m->rpc.idle_since >= dmring_slow_ns(ring);
}

/* Schedule the expiry of the buffered replies, in case the member stays idle. */
static void schedule_expiry(struct dmring_ring *ring, const struct dmring_member *m)
{
	u64 until = m->rpc.idle_since + dmring_slow_ns(ring);

	ring->rpc->buffered_until = min(ring->rpc->buffered_until, until);
	dmring_rpc_schedule(ring, until);
}

int dmring_replies_buffer(struct dmring_ring *ring, struct dmring_member *m,
			  const struct dmring_call *c, u32 error, u32 flags,
			  const struct dmring_payload *payload)
{
	struct dmring_reply reply = { .cookie = c->cookie, .error = error, .flags = flags };
	u64 now = ktime_get_ns();

	lockdep_assert_held(&ring->lock);
	if (is_idle(ring, m, now) ||
	    !dmring_out_buffer(m, payload->ident, &reply, &payload->body, payload->len))
		return -ENOBUFS;
	/* The client may have made room since the reply failed to fit. */
	flush_buffered(ring, m);
	if (m->out.buffered)
		schedule_expiry(ring, m);
	return !!m->out.buffered;
}

void dmring_replies_expire(struct dmring_ring *ring, u64 now)
{
	struct dmring_member *m;

	lockdep_assert_held(&ring->lock);
	ring->rpc->buffered_until = U64_MAX;
	list_for_each_entry(m, &ring->members.all, node) {
		if (!m->out.buffered)
			continue;
		if (!is_idle(ring, m, now)) {
			schedule_expiry(ring, m);
			continue;
		}
		dmring_out_shorten(m);
		dmring_exchange_lost_parts(&ring->rpc->exchange, &m->rpc.party);
		flush_buffered(ring, m);
	}
}

bool dmring_replies_wait(struct dmring_ring *ring, struct dmring_member *m)
{
	u64 now;

	lockdep_assert_held(&ring->lock);
	if (!dmring_replies_congested(m) || dmring_out_has_space(m, m->rpc.congested_need))
		return false;
	/* Check again, in case the client read just before it was asked to ring the doorbell. */
	if (dmring_out_request_kick(m) && dmring_out_has_space(m, m->rpc.congested_need))
		return false;
	now = ktime_get_ns();
	if (m->out.buffered)
		return !is_idle(ring, m, now);
	return now - m->rpc.congested_at < dmring_slow_ns(ring);
}

/*
 * The client's output space is full. Returns true if the server's reply should wait, and sets
 * *@until to the end of that wait. All replies together wait for at most one slow-reader timeout
 * while the client does not read. Otherwise one client could block a server for ever.
 */
static bool waits_for_client(struct dmring_ring *ring, struct dmring_member *server,
			     struct dmring_member *client, u64 *until)
{
	u64 now = ktime_get_ns();

	note_full(client, now);
	/*
	 * The wait of this one reply is limited too. The client may keep reading while other
	 * records take the free space first.
	 */
	server->rpc.reply_since = server->rpc.reply_since ?: now;
	*until = min(client->rpc.congested_at, server->rpc.reply_since) + dmring_slow_ns(ring);
	/* A server that has left does not wait, because that would delay its departure event. */
	return now < *until && server->attached;
}

/*
 * Should a partial reply of @len bytes to another host wait? Only a limited amount may be sent
 * before that host acknowledges the earlier parts. The wait ends at *@until, after one slow-reader
 * timeout.
 */
static bool waits_for_credit(struct dmring_ring *ring, struct dmring_member *server,
			     const struct dmring_call *c, u32 len, u64 *until)
{
	u64 now;

	if (dmring_exchange_may_part(c, len))
		return false;
	now = ktime_get_ns();
	server->rpc.reply_since = server->rpc.reply_since ?: now;
	*until = server->rpc.reply_since + dmring_slow_ns(ring);
	return now < *until && server->attached;
}

static int reply_later(struct dmring_member *m, u64 until)
{
	dmring_rpc_reply_waits(m, until);
	return DMRING_TAKEN_LATER;
}

static int reply_here(struct dmring_ring *ring, struct dmring_member *m, struct dmring_call *c,
		      const struct dmring_in_reply *reply, const struct dmring_payload *payload)
{
	struct dmring_member *client = dmring_call_client(c);
	int err = dmring_replies_deliver(client, c, reply->error, reply->flags, payload, 0);
	u64 until;

	/* Try again if the client read just before it was asked to ring the doorbell. */
	if (err == -ENOBUFS && dmring_out_request_kick(client))
		err = dmring_replies_deliver(client, c, reply->error, reply->flags, payload, 0);
	if (err == -ENOBUFS && waits_for_client(ring, m, client, &until))
		return reply_later(m, until);
	return dmring_exchange_replied(&ring->rpc->exchange, c, reply->flags, err);
}

int dmring_replies_take(struct dmring_ring *ring, struct dmring_member *m,
			const struct dmring_source *src, u32 len, struct dmring_outgoing *o)
{
	struct dmring_ident ident = dmring_member_ident(m);
	struct dmring_in_reply reply;
	struct dmring_payload payload;
	struct dmring_call *c;
	u64 until;

	lockdep_assert_held(&ring->lock);
	if (len < sizeof(reply))
		return -EINVAL;
	o->body = *src;
	dmring_source_take(&o->body, &reply, sizeof(reply));
	if (reply.flags & ~DMRING_REPLY_MORE || reply.error >= 4096 ||
	    (reply.error && reply.flags))
		return -EINVAL;
	if (len - sizeof(reply) > DMRING_DIRECT_MAX)
		return -EMSGSIZE;
	c = dmring_exchange_held(&ring->rpc->exchange, reply.cap, &m->rpc.party);
	if (!c)
		return -ESTALE;
	dmring_call_judge(c, reply.flags, reply.error, reply.error ? ktime_get_ns() : 0);
	if (!dmring_rpc_is_its_turn(m)) {
		m->rpc.waits_turn = true;
		return reply_later(m, U64_MAX);
	}
	o->len = len - sizeof(reply);
	if (dmring_call_is_ours(c)) {
		payload.ident = dmring_ring_ident(ring, &ident);
		payload.body = o->body;
		payload.len = o->len;
		return reply_here(ring, m, c, &reply, &payload);
	}
	if (reply.flags & DMRING_REPLY_MORE && waits_for_credit(ring, m, c, o->len, &until))
		return reply_later(m, until);
	o->call = c;
	dmring_exchange_reply_unicast(&ring->rpc->exchange, c, reply.error, reply.flags, &o->p);
	return DMRING_TAKEN_OUT;
}

/*
 * Replies of a departed member
 */

/* @src is a reply in the unconsumed input of @m. Mark its call as answered. */
static void mark_answered(struct dmring_ring *ring, const struct dmring_member *m,
			  struct dmring_source *src)
{
	struct dmring_in_reply reply;

	dmring_source_take(src, &reply, sizeof(reply));
	dmring_exchange_answered(&ring->rpc->exchange, reply.cap, &m->rpc.party);
}

bool dmring_replies_mark_pending(struct dmring_ring *ring, const struct dmring_member *m)
{
	const struct dmring_big *big;
	u32 most = DEPARTED_SCAN_MAX;
	u64 at = m->in.head;

	lockdep_assert_held(&ring->lock);
	for (big = m->in.replies; big; big = big->next) {
		struct dmring_source src = { .base = big->data, .mask = U64_MAX };

		mark_answered(ring, m, &src);
	}
	for (; at != m->in.end && most; most--) {
		struct dmring_source src = { m->slot.in, at, m->slot.in_size - 1 };
		struct dmring_in_rec rec;
		u64 total;

		dmring_source_take(&src, &rec, sizeof(rec));
		total = ALIGN((u64)sizeof(rec) + rec.len, DMRING_ALIGN);
		/* The input is invalid from here on, so no later reply will ever be delivered. */
		if (total > m->in.end - at)
			return true;
		if (rec.type == DMRING_REC_REPLY && rec.len >= sizeof(struct dmring_in_reply))
			mark_answered(ring, m, &src);
		at += total;
	}
	return at == m->in.end;
}
