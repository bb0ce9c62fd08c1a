// SPDX-License-Identifier: GPL-2.0-only
/*
 * Delivery of replies, and of errors that end a request, into the client's output space.
 *
 * If that space is full, the reply is "kept": it is buffered until its call's deadline, and the
 * server notices nothing. A reply that cannot be kept slows its server down instead, for one
 * slow-reader timeout. A local one waits in the server's input, and a remote one is buffered but
 * earns no credit. An error waits in the call's entry (core/rpc/calls.h) until the client has read.
 *
 * Locking: ring->lock. Headers are copied out of the input space once, then checked.
 */
#include <linux/ktime.h>

#include "requests.h"

/* At most this many input records of a departed member are searched for replies. */
#define DEPARTED_SCAN_MAX	512

/* Replies are kept while the client has less than this. A stream of parts may have no end. */
#define KEPT_BYTES		(128U << 20)
#define KEPT_STREAM_BYTES	(4U << 20)
#define KEPT_PERCENT		75	/* of its user's queues */

/*
 * Ending requests
 */

bool dmring_replies_undelivered(struct dmring_member *m, u64 cookie, u32 error, u32 flags)
{
	struct dmring_ev ev = {
		.what = DMRING_EV_UNDELIVERED, .reason = error, .arg = cookie,
		.arg2 = flags & DMRING_REPLY_UNKNOWN,
	};

	if (!dmring_out_event(m, &ev))
		return false;

	WRITE_ONCE(m->slot.kern->undelivered, m->slot.kern->undelivered + 1);
	return true;
}

bool dmring_replies_end(struct dmring_member *m, u64 cookie, bool one_way, u32 error, u32 flags)
{
	struct dmring_reply reply = { .cookie = cookie, .error = error, .flags = flags };
	struct dmring_out out = {
		.type = DMRING_REC_REPLY, .head = &reply, .head_len = sizeof(reply),
	};

	lockdep_assert_held(&m->ring->lock);
	if (one_way)
		return !error || dmring_replies_undelivered(m, cookie, error, flags);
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
	bool was_backed_up = dmring_replies_backed_up(m);

	if (dmring_out_flush(m)) {
		m->rpc.kept_until = 0;
		dmring_exchange_consumed(&ring->rpc->exchange, &m->rpc.party);
	} else {
		dmring_replies_want_space(ring, m);
	}

	if (was_backed_up && !dmring_replies_backed_up(m))
		dmring_rpc_retry(ring);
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

/* A reply or reply part, as a record for its client */
struct record {
	struct dmring_reply head;
	struct dmring_out out;
	bool is_stream;		/* a part that the server itself has made */
};

static bool takes_headers(const struct dmring_member *m)
{
	return READ_ONCE(m->slot.user->takes_headers);
}

/* The last @len bytes of @r are headers. */
static noinline void add_headers(struct record *r, const struct dmring_member *client, u32 len)
{
	if (takes_headers(client))
		r->head.flags |= DMRING_CALL_HEADERS_FLAGS(len);
	else
		r->out.len -= len;
}

static __always_inline void record_init(struct record *r, const struct dmring_call *c, u32 error,
					u32 flags, const struct dmring_payload *payload)
{
	r->head = (struct dmring_reply){ .cookie = c->cookie, .error = error, .flags = flags };
	r->out = (struct dmring_out){
		.type = DMRING_REC_REPLY, .ident = payload->ident, .head = &r->head,
		.head_len = sizeof(r->head), .body = payload->body, .len = payload->len,
	};
	r->is_stream = flags & DMRING_REPLY_MORE && !payload->is_fragment;

	if (flags & DMRING_REPLY_MORE && payload->is_fragment &&
	    dmring_member_reassembles(dmring_call_client(c)))
		r->head.flags = DMRING_FRAGMENT;
	if (unlikely(payload->headers))
		add_headers(r, dmring_call_client(c), payload->headers);
}

/*
 * Write a reply to @m. Keep @spare more bytes free, if the output space is large enough. Returns 0,
 * -EMSGSIZE if the reply can never fit, or -ENOBUFS if the space is full.
 */
static __always_inline int deliver(struct dmring_member *m, const struct record *r, u32 spare)
{
	u32 need = dmring_out_need(&r->out);

	if (!dmring_out_fits(m, need))
		return -EMSGSIZE;
	need = min(need + spare, m->slot.out_size);
	if (!dmring_out_has_space(m, need)) {
		m->rpc.congested_need = need;
		return -ENOBUFS;
	}
	dmring_out_put(m, &r->out);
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

/* Check the buffered replies again one slow-reader timeout after @since. */
static void schedule_expiry(struct dmring_ring *ring, u64 since)
{
	u64 until = since + dmring_slow_ns(ring);

	ring->rpc->buffered_until = min(ring->rpc->buffered_until, until);
	dmring_rpc_schedule(ring, until);
}

/*
 * Until when is the reply worth keeping for a client that does not read (ns)? Without a deadline,
 * an attached handle gets ENOBUFS for a stream, and for an output space that it has made small.
 */
static u64 worth_until(const struct dmring_call *c, const struct record *r)
{
	const struct dmring_member *m = dmring_call_client(c);

	if (c->deadline)
		return c->deadline;
	if (dmring_member_reassembles(m))
		return U64_MAX;
	return !r->is_stream && dmring_out_fits(m, DMRING_DIRECT_MAX) ? U64_MAX : 0;
}

static bool may_keep(const struct dmring_call *c, const struct record *r)
{
	const struct dmring_member *m = dmring_call_client(c);

	return worth_until(c, r) && dmring_queues_below(m->account, KEPT_PERCENT) &&
	       m->out.kept_bytes < (r->is_stream ? KEPT_STREAM_BYTES : KEPT_BYTES);
}

/* Buffer a reply for which the client has no space. Returns 0 or -ENOBUFS. */
static int buffer(struct dmring_ring *ring, const struct dmring_call *c, const struct record *r,
		  bool is_kept)
{
	struct dmring_member *m = dmring_call_client(c);
	u64 now = ktime_get_ns(), until = worth_until(c, r);
	bool idle = is_idle(ring, m, now);

	/* A part that is not kept would make its server wait for an idle client. */
	if (idle && !is_kept && (!until || r->head.flags & ~DMRING_CALL_HEADERS_MASK))
		return -ENOBUFS;
	if (!dmring_out_buffer(m, &r->out, c->no, is_kept))
		return -ENOBUFS;
	m->rpc.kept_until = max(m->rpc.kept_until, until);

	/* The client may have made room since the reply failed to fit. */
	flush_buffered(ring, m);
	if (m->out.buffered)
		schedule_expiry(ring, idle ? now : m->rpc.idle_since);
	return 0;
}

int dmring_replies_arrived(struct dmring_ring *ring, const struct dmring_call *c, u32 error,
			   u32 flags, const struct dmring_payload *payload)
{
	struct dmring_member *m = dmring_call_client(c);
	struct record r;
	bool is_kept;
	int err;

	lockdep_assert_held(&ring->lock);
	record_init(&r, c, error, flags, payload);
	err = deliver(m, &r, DMRING_END_SIZE);
	if (err != -ENOBUFS)
		return err;

	is_kept = may_keep(c, &r);
	err = buffer(ring, c, &r, is_kept);
	if (err)
		return err;
	return !is_kept && m->out.buffered;
}

/*
 * Does @m wait in dmring_call() behind records that it will read only afterwards? Then it needs
 * ENOBUFS to go on. If the next record is a reply part, the member is merely paused.
 */
static bool blocks_itself(struct dmring_member *m)
{
	struct dmring_source src = { m->slot.out, dmring_out_head(m), m->slot.out_size - 1 };
	struct dmring_reply reply;
	struct dmring_rec rec;

	if (READ_ONCE(m->slot.user->doing) != DMRING_DOES_CALL || dmring_member_reassembles(m))
		return false;

	dmring_source_take(&src, &rec, sizeof(rec));
	if (rec.flags & DMRING_REC_IDENT)
		src.off += sizeof(struct dmring_ident);
	dmring_source_take(&src, &reply, sizeof(reply));
	return rec.type != DMRING_REC_REPLY || !(reply.flags & DMRING_REPLY_MORE);
}

static void part_lost(struct dmring_member *m, u64 no)
{
	struct dmring_exchange *x = &m->ring->rpc->exchange;
	struct dmring_call *c = dmring_calls_find(&x->calls, no);

	if (c && c->state == DMRING_CALL_OPEN && dmring_call_client(c) == m)
		dmring_exchange_end(x, c, ENOBUFS, DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN);
}

static void expire_idle(struct dmring_ring *ring, struct dmring_member *m, u64 now)
{
	dmring_exchange_lost_parts(&ring->rpc->exchange, &m->rpc.party);
	if (now < m->rpc.kept_until && !blocks_itself(m)) {
		schedule_expiry(ring, now);
		return;
	}

	m->rpc.kept_until = 0;
	dmring_out_shorten(m, part_lost);
	dmring_replies_turn(ring, m);
}

void dmring_replies_expire(struct dmring_ring *ring, u64 now)
{
	struct dmring_member *m;

	lockdep_assert_held(&ring->lock);
	ring->rpc->buffered_until = U64_MAX;
	list_for_each_entry(m, &ring->members.all, node) {
		if (!m->out.buffered)
			continue;

		if (is_idle(ring, m, now))
			expire_idle(ring, m, now);
		else
			schedule_expiry(ring, m->rpc.idle_since);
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
		return !is_idle(ring, m, now) || m->rpc.kept_until;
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
	struct dmring_mesh_peer *peer = NULL;
	u64 now;

	if (dmring_core_replies_may_borrow(&ring->core))
		peer = dmring_mesh_peer(ring->mesh, c->node);
	if (dmring_exchange_may_part(&ring->rpc->exchange, c, len,
				     peer ? dmring_mesh_growth(ring->mesh, peer) : 0))
		return false;

	now = ktime_get_ns();
	if (peer)
		dmring_mesh_held_back(peer, now);

	server->rpc.reply_since = server->rpc.reply_since ?: now;
	*until = server->rpc.reply_since + dmring_slow_ns(ring);
	return now < *until && server->attached;
}

static int reply_later(struct dmring_member *m, u64 until)
{
	dmring_rpc_reply_waits(m, until);
	return DMRING_TAKEN_LATER;
}

/* The client of @c has no space for @r. Returns 0 or -ENOBUFS. */
static noinline int deliver_to_full(struct dmring_ring *ring, const struct dmring_call *c,
				    const struct record *r)
{
	struct dmring_member *client = dmring_call_client(c);

	if (may_keep(c, r) && !buffer(ring, c, r, true))
		return 0;

	/* Try again if the client read just before it was asked to ring the doorbell. */
	return dmring_out_request_kick(client) ? deliver(client, r, 0) : -ENOBUFS;
}

static int reply_here(struct dmring_ring *ring, struct dmring_member *m, struct dmring_call *c,
		      const struct dmring_in_reply *reply, struct dmring_outgoing *o)
{
	struct dmring_member *client = dmring_call_client(c);
	struct dmring_ident ident = dmring_member_ident(m);
	struct dmring_payload payload = {
		dmring_ring_ident(ring, &ident), o->body, o->len, o->is_partial, o->headers,
	};
	struct record r;
	int err = 0;
	u64 until;

	if (client) {
		record_init(&r, c, reply->error, reply->flags, &payload);
		err = deliver(client, &r, 0);
	}
	if (err == -ENOBUFS)
		err = deliver_to_full(ring, c, &r);
	if (err == -ENOBUFS && waits_for_client(ring, m, client, &until))
		return reply_later(m, until);

	if (!err)
		dmring_stats_ended(ring, c, reply->error, reply->flags);
	return dmring_exchange_replied(&ring->rpc->exchange, c, reply->flags, err);
}

static int reply_out(struct dmring_ring *ring, struct dmring_member *m, struct dmring_call *c,
		     const struct dmring_in_reply *reply, struct dmring_outgoing *o)
{
	u64 until;

	if (reply->flags & DMRING_REPLY_MORE && waits_for_credit(ring, m, c, o->len, &until))
		return reply_later(m, until);

	o->call = c;
	dmring_exchange_reply_unicast(&ring->rpc->exchange, c, reply->error, reply->flags, &o->p);
	o->p.headers = o->headers;
	if (o->is_partial)
		o->p.name[DMRING_SUB_AT] = DMRING_SUB_FRAGMENT;
	return DMRING_TAKEN_OUT;
}

/*
 * Make @o the fragment of at most @most bytes from offset @done on. It gets its own share of the
 * headers, a multiple of DMRING_ALIGN, so that the client's host can remove them from each.
 */
static void narrow(struct dmring_outgoing *o, u32 done, u32 most)
{
	u32 headers_at = max(o->len - o->headers, done), end = min(o->len, done + most);

	if (end > headers_at)
		end -= (end - headers_at) % DMRING_ALIGN;

	o->headers = end - min(end, headers_at);
	o->len = end - done;
	o->body.off += done;
}

/* If the reply @o cannot reach its client in one record, narrow it to its next fragment. */
static noinline void split(struct dmring_member *m, const struct dmring_call *c,
			   struct dmring_in_reply *reply, struct dmring_outgoing *o)
{
	const struct dmring_member *client = dmring_call_client(c);
	u32 whole = dmring_unicast_max(m->ring), most = dmring_fragment_for_host(m->ring);
	u32 done = min(m->rpc.reply_done, o->len);

	if (dmring_call_is_ours(c)) {
		if (!client)
			return;
		whole = client->slot.out_size - DMRING_FRAGMENT_HEADS;
		most = dmring_fragment_for(client);
	}
	if (!done && o->len <= min(whole, DMRING_DIRECT_MAX))
		return;

	/* An error has no parts, so its message is truncated. */
	o->is_partial = o->len - done > most && !reply->error;
	narrow(o, done, most);
	if (o->is_partial)
		reply->flags = DMRING_REPLY_MORE;
}

static bool gets_headers(struct dmring_ring *ring, const struct dmring_call *c)
{
	if (dmring_call_is_ours(c))
		return c->client && takes_headers(dmring_call_client(c));
	return dmring_fragment_for_host(ring) >= DMRING_ALIGN;
}

/* Move the length of the headers from @reply to @o. Only a successful final reply has any. */
static noinline int parse_headers(struct dmring_in_reply *reply, struct dmring_outgoing *o)
{
	o->headers = DMRING_CALL_HEADERS_LEN(reply->flags);
	if (reply->flags & ~DMRING_CALL_HEADERS_MASK || reply->error || o->headers > o->len)
		return -EINVAL;

	reply->flags = 0;
	return 0;
}

/* Copy the header of @in to @reply, and check it. Returns 0 or -errno. */
static int parse_reply(const struct dmring_input *in, struct dmring_in_reply *reply,
		       struct dmring_outgoing *o)
{
	if (in->len < sizeof(*reply))
		return -EINVAL;

	o->body = in->src;
	dmring_source_take(&o->body, reply, sizeof(*reply));
	o->len = in->len - sizeof(*reply);
	o->headers = 0;
	if (reply->flags == DMRING_REPLY_UNSEEN)
		return reply->error || o->len ? -EINVAL : 0;
	if (reply->flags & ~DMRING_REPLY_MORE && parse_headers(reply, o))
		return -EINVAL;
	if (reply->error >= 4096 || (reply->error && reply->flags))
		return -EINVAL;

	return o->len > DMRING_DIRECT_MAX && !in->big ? -EMSGSIZE : 0;
}

/* Only the error of a job's reply matters. */
static noinline int end_job(struct dmring_ring *ring, struct dmring_member *m,
			    struct dmring_call *c, struct dmring_in_reply *reply,
			    struct dmring_outgoing *o)
{
	o->len = 0;
	o->headers = 0;
	if (reply->flags & DMRING_REPLY_MORE)
		return DMRING_TAKEN;
	if (reply->error == DMRING_EAPPLICATION)
		reply->error = 0;

	if (dmring_call_is_ours(c)) {
		dmring_exchange_end(&ring->rpc->exchange, c, reply->error, 0);
		return DMRING_TAKEN;
	}

	if (!dmring_core_reports_failed_jobs(&ring->core))
		reply->error = 0;
	return reply_out(ring, m, c, reply, o);
}

static int take_reply(struct dmring_ring *ring, struct dmring_member *m,
		      const struct dmring_input *in, struct dmring_outgoing *o)
{
	struct dmring_in_reply reply;
	int err = parse_reply(in, &reply, o);
	struct dmring_call *c;

	if (err)
		return err;

	c = dmring_exchange_held(&ring->rpc->exchange, reply.cap, &m->rpc.party);
	if (!c)
		return -ESTALE;
	if (unlikely(reply.flags == DMRING_REPLY_UNSEEN)) {
		o->call = c;
		return DMRING_TAKEN_BACK;
	}

	dmring_call_judge(c, reply.flags, reply.error, reply.error ? ktime_get_ns() : 0);
	if (!dmring_rpc_is_its_turn(m)) {
		m->rpc.waits_turn = true;
		return reply_later(m, U64_MAX);
	}

	if (c->flags & DMRING_REQUEST_ONE_WAY)
		return end_job(ring, m, c, &reply, o);

	if (unlikely(o->headers) && !gets_headers(ring, c)) {
		o->len -= o->headers;
		o->headers = 0;
	}

	/* Every ring and every output space takes DMRING_STATUS_SIZE bytes. */
	if (o->len > (dmring_member_reassembles(m) ? DMRING_STATUS_SIZE : DMRING_DIRECT_MAX))
		split(m, c, &reply, o);
	if (dmring_call_is_ours(c))
		return reply_here(ring, m, c, &reply, o);
	return reply_out(ring, m, c, &reply, o);
}

int dmring_replies_take(struct dmring_ring *ring, struct dmring_member *m,
			const struct dmring_input *in, struct dmring_outgoing *o)
{
	int ret = take_reply(ring, m, in, o);

	lockdep_assert_held(&ring->lock);
	if (ret == DMRING_TAKEN_LATER)
		return ret;

	m->rpc.reply_since = 0;
	if (!list_empty(&m->rpc.reply_node))
		dmring_rpc_unblock_reply(m);
	return ret;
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
		struct dmring_source src = { m->in.base, at, m->in.size - 1 };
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
