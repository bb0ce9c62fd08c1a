// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the direct link between hosts 2 and 3. The simulator tests order and view changes. */
#include "host.h"
#include "direct-links/mesh-internal.h"
#include "../../lib/links.h"

#define QUEUE	1024U
#define NOW	(20000 * MS)
#define CALL	(1ULL << 62 | 7)

static struct side {
	struct dmring_core *core;
	struct dmring_exchange x;
	struct dmring_mesh mesh;
	struct dmring_mesh_peer *peer;
	struct dmring_handshake hs;
	struct dmring_sender sender;
	u8 queue[QUEUE];
} a, b;

static void nothing(void *ring)
{
	(void)ring;
}

static const struct dmring_exchange_ops ops = { .retry = nothing, .due = nothing };

static void start_side(struct side *s, struct dmring_core *core, u32 node)
{
	*s = (struct side){ .core = core, .x.ops = &ops, .hs.link = s };
	boot(core, node);
	disable_copies(core);
	core->sizes.final = true;
	core->gate = true;
	dmring_mesh_init(&s->mesh, core, &s->x, nothing, QUEUE);
}

static struct dmring_unicast request_of(const struct side *s)
{
	return (struct dmring_unicast){
		.kind = DMRING_UNICAST_REQUEST, .from = s->core->cfg.node,
		.dest = s == &a ? 3 : 2, .no = CALL, .name = "work",
	};
}

static enum dmring_path route(struct side *s, u32 len)
{
	struct dmring_unicast p = request_of(s);

	return dmring_mesh_route(&s->mesh, &s->sender, &p, len, &s->peer);
}

static void append(struct side *s, const struct dmring_unicast *p, u32 len)
{
	CHECK(route(s, len) == DMRING_PATH_DIRECT);
	dmring_mesh_append(&s->mesh, &s->sender, s->peer, p, NULL, len);
}

/* Host 2 queues a request with @len bytes of payload for host 3. */
static void append_request(u32 len)
{
	struct dmring_unicast p = request_of(&a);

	append(&a, &p, len);
}

static enum dmring_mesh_act tick(struct side *s, u64 now)
{
	return dmring_mesh_tick(&s->mesh, s->peer, now, why);
}

/* A request makes @s allocate its queue and connect. */
static void connect_from(struct side *s)
{
	CHECK(route(s, 0) == DMRING_PATH_WAIT && tick(s, NOW) == DMRING_MESH_ALLOC);
	dmring_mesh_set_queue(&s->mesh, s->peer, s->queue);
	CHECK(tick(s, NOW) == DMRING_MESH_CONNECT);
	s->peer->link = s;
	s->hs.peer = s->peer;
	dmring_mesh_connected(&s->mesh, &s->hs);
	CHECK(!memcmp(s->hs.out, DMRING_WIRE_DIRECT, DMRING_WIRE_HDR));
	s->hs.out_len -= DMRING_WIRE_HDR;
	memmove(s->hs.out, s->hs.out + DMRING_WIRE_HDR, s->hs.out_len);
}

static void start(void)
{
	start_side(&a, &c, 2);
	start_side(&b, &other, 3);
}

/* Pass the pending handshake frames of @from to @h of @to. Returns the last result. */
static int pass(const struct side *from, struct side *to, struct dmring_handshake *h)
{
	const u8 *at = from->hs.out, *end = at + from->hs.out_len;
	int ret = 0;

	for (; !ret && at < end; at += get_unaligned_le32(at))
		ret = dmring_mesh_handshake(&to->mesh, h, NOW, at,
					    dmring_handshake_frame_len(at, why), why);
	return ret;
}

static void link_up(void)
{
	start();
	connect_from(&a);
	CHECK(pass(&a, &b, &b.hs) == 1 && pass(&b, &a, &a.hs) == 1);
	b.peer = b.hs.peer;
}

/* Carry all output of @from. Returns the records delivered, or an error. */
static int carry(struct side *from, struct side *to)
{
	struct dmring_channel_output out;
	struct dmring_channel_frame frame;
	u8 wire[DMRING_CHANNEL_HEAD + QUEUE], *at, *end;
	int ret = 0, count = 0;

	if (!dmring_mesh_next_output(&from->mesh))
		return 0;
	dmring_mesh_gather(&from->mesh, from->peer, &out);
	end = (u8 *)memcpy(wire, out.ack, out.ack_len) + out.ack_len;
	for (int i = 0; i < 2 && out.len[i]; i++)
		end = (u8 *)memcpy(end, out.data[i], out.len[i]) + out.len[i];
	dmring_mesh_sent(&from->mesh, from->peer);
	for (at = wire; at < end && ret >= 0; at += get_unaligned_le32(at), count += ret)
		ret = dmring_mesh_decode(&to->mesh, to->peer, at, get_unaligned_le32(at), &frame,
					 why) ?:
		      dmring_mesh_receive(&to->mesh, to->peer, &frame, why);
	return ret < 0 ? ret : count;
}

static void set_keys(struct side *s, const char *key)
{
	s->core->auth = (struct dmring_auth_cfg){ .mac = links_mac, .keys = 1 };
	strcpy((char *)s->core->auth.key[0], key);
}

TEST(mesh_direct_link_needs_the_key_if_the_rings_links_do)
{
	start();
	set_keys(&a, "key");
	set_keys(&b, "key");
	connect_from(&a);
	CHECK(!pass(&a, &b, &b.hs) && !pass(&b, &a, &a.hs));
	CHECK(pass(&a, &b, &b.hs) == 1 && pass(&b, &a, &a.hs) == 1);

	start();
	set_keys(&a, "guess");
	set_keys(&b, "key");
	connect_from(&a);
	CHECK(pass(&a, &b, &b.hs) == -EKEYREJECTED && !b.mesh.links);

	start();
	set_keys(&b, "key");
	connect_from(&a);
	CHECK(pass(&a, &b, &b.hs) == -EACCES && !b.mesh.links);
}

/* Returns the acceptor's answer to an OPEN whose byte @at is changed. */
static int spoiled_open(u32 at)
{
	start();
	dmring_view_learn(&other.view, 1, c.cfg.inc);
	connect_from(&a);
	a.hs.out[at] ^= 0x40;
	return pass(&a, &b, &b.hs);
}

TEST(mesh_direct_link_joins_only_hosts_of_the_same_view)
{
	CHECK(spoiled_open(4) == -EPROTO);
	CHECK(spoiled_open(8) == -ESTALE);	/* node ID */
	CHECK(spoiled_open(12) == -ESTALE);	/* view */
	CHECK(spoiled_open(16) == -ESTALE);	/* incarnation */
	CHECK(spoiled_open(24) == -ENXIO);	/* destination */
	CHECK(spoiled_open(31) == -EPROTO);	/* dead timeout */
	CHECK(spoiled_open(32) == -ENXIO);	/* ring */
	CHECK(!b.mesh.links);
}

TEST(mesh_if_both_hosts_open_a_direct_link_one_connection_wins)
{
	struct dmring_handshake at_a = { .link = &at_a }, at_b = { .link = &at_b };

	start();
	connect_from(&a);
	connect_from(&b);
	CHECK(pass(&b, &a, &at_a) == -EALREADY && a.peer->link == &a);
	CHECK(pass(&a, &b, &at_b) == 1 && b.peer->link == &at_b);
}

TEST(mesh_no_direct_link_before_the_ring_has_closed)
{
	start();
	c.sizes.final = false;
	CHECK(route(&a, 0) == DMRING_PATH_RING && !a.mesh.peers);
}

TEST(mesh_channels_numbers_and_queue_wrap_around)
{
	int i, count = 0;

	link_up();
	a.peer->ch.tail.seq = ~0U - 5;
	a.peer->ch.acked = a.peer->ch.tail;
	b.peer->ch.have = a.peer->ch.tail.seq;
	/* The queue wraps too. Without replies, only the window causes acknowledgements. */
	for (i = 0; i < 100; i++) {
		append_request(i);
		count += carry(&a, &b);
		CHECK(!carry(&b, &a));
	}
	CHECK(count == 100 && b.peer->ch.have == 94);
}

TEST(mesh_channels_full_queue_blocks_the_sender)
{
	struct dmring_channel_output out;

	link_up();
	append_request(400);
	append_request(400);
	CHECK(route(&a, 400) == DMRING_PATH_WAIT);
	/* Bytes that the socket has not copied yet stay, even if they are acknowledged. */
	dmring_mesh_gather(&a.mesh, a.peer, &out);
	CHECK(dmring_channel_ack(&a.peer->ch, 3, why) == -EPROTO);
	CHECK(dmring_channel_ack(&a.peer->ch, 2, why) == 2 && route(&a, 400) == DMRING_PATH_WAIT);
	dmring_mesh_sent(&a.mesh, a.peer);
	CHECK(route(&a, 400) == DMRING_PATH_DIRECT);
}

/* Returns the receiver's answer to a record whose byte @at is changed. */
static int spoiled_record(u32 at)
{
	link_up();
	append_request(0);
	a.queue[at] ^= 0x40;
	return carry(&a, &b);
}

TEST(mesh_invalid_records_on_a_direct_link_are_rejected)
{
	CHECK(spoiled_record(DMRING_CHANNEL_HEAD + 24) == 1);		/* any deadline is valid */
	CHECK(spoiled_record(5) == -EPROTO);
	CHECK(spoiled_record(8) == -EPROTO);				/* a gap */
	CHECK(spoiled_record(12) == -EPROTO);				/* ACK of nothing */
	CHECK(spoiled_record(16) == -EPROTO);				/* order with fifo */
	CHECK(spoiled_record(DMRING_CHANNEL_HEAD + 4) == -EPROTO);	/* destination */
	CHECK(spoiled_record(DMRING_CHANNEL_HEAD + 8) == -EPROTO);	/* source */
}

TEST(mesh_stalled_direct_link_is_replaced_by_the_ring_and_retried)
{
	struct dmring_relay r;
	u64 dead;

	link_up();
	dead = c.cfg.dead_ms * MS;
	append_request(0);
	CHECK(!tick(&a, NOW) && !tick(&a, NOW + dead - 1) && !dmring_mesh_next_relay(&a.mesh, &r));
	CHECK(tick(&a, NOW + dead) == DMRING_MESH_TIMED_OUT && !a.peer->link);
	CHECK(dmring_mesh_next_relay(&a.mesh, &r) && route(&a, 0) == DMRING_PATH_RING);
	CHECK(!tick(&a, NOW + dead));
	CHECK(tick(&a, dmring_mesh_deadline(&a.mesh, NOW + dead)) == DMRING_MESH_CONNECT);
}

/* Host 3 sends @len bytes, and no acknowledgment. Returns the next action of host 2 at @now. */
static enum dmring_mesh_act tick_after_record(u32 len, u64 now)
{
	struct dmring_unicast p = request_of(&b);

	append(&b, &p, len);
	CHECK(carry(&b, &a) == 1);
	return tick(&a, now);
}

TEST(mesh_direct_link_is_not_stalled_while_large_records_precede_the_acknowledgment)
{
	u64 dead;

	link_up();
	dead = c.cfg.dead_ms * MS;
	dmring_mesh_set_queue(&b.mesh, b.peer, b.queue);
	append_request(0);
	CHECK(!tick(&a, NOW));

	CHECK(!tick_after_record(QUEUE / 5, NOW + dead));
	CHECK(!tick_after_record(QUEUE / 5, NOW + 2 * dead));
	CHECK(tick_after_record(0, NOW + 3 * dead) == DMRING_MESH_TIMED_OUT);
}

/* A link that came up at @now stalls. Returns how long it takes until the next attempt. */
static u64 pause_after_stall(u64 *now)
{
	u64 dead = c.cfg.dead_ms * MS, pause = 0;

	dmring_mesh_up(&a.mesh, a.peer, &a, *now, c.cfg.dead_ms);
	a.peer->backoff = 0;	/* small frames were acknowledged */
	CHECK(!tick(&a, *now) && tick(&a, *now + dead) == DMRING_MESH_TIMED_OUT);
	*now += dead;
	while (pause < 1000000 * MS && tick(&a, *now + pause) != DMRING_MESH_CONNECT)
		pause = dmring_mesh_deadline(&a.mesh, *now + pause) - *now;
	*now += pause;
	return pause;
}

TEST(mesh_each_stall_of_a_direct_link_lengthens_the_pause)
{
	u64 now = NOW, dead;
	int i;

	link_up();
	dead = c.cfg.dead_ms * MS;
	c.closed = true;
	append_request(0);
	CHECK(pause_after_stall(&now) == 2 * dead);
	CHECK(pause_after_stall(&now) == 8 * dead);
	for (i = 0; i < 5; i++)
		pause_after_stall(&now);
	CHECK(pause_after_stall(&now) == 300000 * MS);
	now += 300000 * MS;
	CHECK(pause_after_stall(&now) == 2 * dead);
}

TEST(mesh_after_a_stall_the_peers_own_link_is_refused_too)
{
	struct dmring_handshake at_a = { .link = &at_a };

	start();
	route(&a, 0);
	a.peer->avoid_until = NOW + 1;
	connect_from(&b);
	c.closed = true;
	CHECK(pass(&b, &a, &at_a) == -ESTALE && !a.mesh.links);
	c.closed = false;
	CHECK(pass(&b, &a, &at_a) == 1);
}

/* @s sends @p through the ring, where it stays unsettled. */
static void on_ring(struct dmring_sender *s, const struct dmring_unicast *p)
{
	dmring_mesh_follow(&a.mesh, s, p->dest);
	dmring_core_add(&c, 0, DMRING_ENTRY_UNICAST, DMRING_WIRE_UNICAST);
	dmring_mesh_on_ring(&a.mesh, s, p);
}

TEST(mesh_unicast_for_a_third_host_keeps_nothing_off_a_direct_link)
{
	struct dmring_unicast p, to_third;
	struct dmring_relay r;

	link_up();
	p = request_of(&a);
	to_third = p;
	to_third.dest = 1;
	append(&a, &p, 0);
	on_ring(&a.sender, &to_third);
	CHECK(!dmring_mesh_next_relay(&a.mesh, &r) && route(&a, 0) == DMRING_PATH_DIRECT);
	on_ring(&a.sender, &p);
	CHECK(dmring_mesh_next_relay(&a.mesh, &r) && route(&a, 0) == DMRING_PATH_WAIT);
}

static enum dmring_path route_result(u16 error)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REPLY, .flags = DMRING_REPLY_RING, .error = error, .dest = 3,
	};

	return dmring_mesh_route(&a.mesh, &a.mesh.own, &p, 0, &a.peer);
}

TEST(mesh_direct_result_overtakes_neither_a_withdrawal_nor_a_reply_part)
{
	struct dmring_unicast part = { .kind = DMRING_UNICAST_REPLY, .flags = DMRING_REPLY_MORE };

	link_up();
	CHECK(route_result(ESRCH) == DMRING_PATH_DIRECT);
	c.closed = true;
	CHECK(route_result(ESRCH) == DMRING_PATH_RING);
	part.dest = 1;
	on_ring(&a.sender, &part);
	CHECK(route_result(ETIMEDOUT) == DMRING_PATH_DIRECT);
	part.dest = 3;
	on_ring(&a.sender, &part);
	CHECK(route_result(ETIMEDOUT) != DMRING_PATH_DIRECT);
}

TEST(mesh_result_on_the_ring_does_not_overtake_a_reply_part_in_a_channel)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REPLY, .flags = DMRING_REPLY_MORE, .from = 2, .dest = 3,
	};
	struct dmring_relay r;

	link_up();
	append(&a, &p, 0);
	CHECK(!dmring_mesh_next_relay(&a.mesh, &r));
	p.flags = DMRING_REPLY_RING;
	on_ring(&a.mesh.own, &p);
	CHECK(dmring_mesh_next_relay(&a.mesh, &r));
}

TEST(mesh_no_direct_link_is_opened_while_a_member_still_sends_on_the_last)
{
	struct dmring_handshake at_a = { .link = &at_a };
	struct dmring_channel_output out;

	link_up();
	dmring_mesh_gather(&a.mesh, a.peer, &out);
	dmring_mesh_down(&a.mesh, a.peer, NOW, -ETIMEDOUT);
	CHECK(route(&a, 0) == DMRING_PATH_RING && !tick(&a, NOW + 1000 * MS));
	CHECK(pass(&b, &a, &at_a) == -EBUSY);
	dmring_mesh_sent(&a.mesh, a.peer);
	CHECK(tick(&a, NOW + 1000 * MS) == DMRING_MESH_CONNECT);
}

TEST(mesh_idle_direct_link_is_closed_and_its_queue_freed)
{
	link_up();
	CHECK(!tick(&a, NOW + DMRING_MESH_IDLE_NS - 1) && a.mesh.links == 1);
	CHECK(tick(&a, NOW + DMRING_MESH_IDLE_NS) == DMRING_MESH_FREE && !a.mesh.links);
	dmring_mesh_set_queue(&a.mesh, a.peer, NULL);
	CHECK(!tick(&a, NOW + DMRING_MESH_IDLE_NS) && dmring_mesh_deadline(&a.mesh, NOW) == ~0ULL);
}

/* Relay @p with 100 bytes through a ring whose maximum is @max. It arrives in @p. */
static void relay(struct dmring_unicast *p, u32 max)
{
	struct dmring_channel_frame frame;
	struct dmring_unicast again;

	link_up();
	append(&a, p, 100);
	dmring_channel_peek_relay(&a.peer->ch, false, max, &frame);
	CHECK(frame.p.len == (max < 100 ? 0 : 100));
	dmring_unicast_put(buf, &frame.p);
	CHECK(!dmring_unicast_get(buf, DMRING_WIRE_UNICAST, p, why));
	again = *p;
	CHECK(dmring_mesh_arrived(&b.mesh, p) && p->no == CALL);
	CHECK(!dmring_mesh_arrived(&b.mesh, &again) && !carry(&a, &b));
}

TEST(mesh_channels_record_is_relayed_once_and_fails_if_it_no_longer_fits)
{
	struct dmring_unicast p;

	start();
	p = request_of(&a);
	p.arg = 1;
	relay(&p, 100);
	CHECK(p.arg == MS && !p.error);
	p.arg = ~0ULL;
	relay(&p, 99);
	CHECK(!p.arg && p.error == EMSGSIZE);
	p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_REPLY, .flags = DMRING_REPLY_MORE, .from = 2, .dest = 3,
		.no = CALL, .arg = CALL,
	};
	relay(&p, 100);
	CHECK(p.arg == CALL && p.flags == DMRING_REPLY_MORE && !p.error);
	relay(&p, 99);
	CHECK(p.flags == (DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN) && p.error == EMSGSIZE);
}

/* Relay @p, with 100 bytes of which 32 are headers. */
static void relay_headers(struct dmring_unicast *p)
{
	struct dmring_unicast to_peer;
	struct dmring_relay r;

	link_up();
	p->headers = 32;
	append(&a, p, 100);
	to_peer = request_of(&a);
	on_ring(&a.sender, &to_peer);

	CHECK(dmring_mesh_next_relay(&a.mesh, &r) && r.f.p.len == 100);
	dmring_unicast_put(buf, &r.f.p);
	CHECK(!dmring_unicast_get(buf, DMRING_WIRE_UNICAST + 100, p, why) && !p->error);
}

TEST(mesh_relayed_unicasts_keep_their_headers)
{
	struct dmring_unicast p;

	start();
	p = request_of(&a);
	relay_headers(&p);
	CHECK(p.headers == 32);

	p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_REPLY, .from = 2, .dest = 3, .no = CALL,
	};
	relay_headers(&p);
	CHECK(p.headers == 32 && !get_unaligned_le16(buf + 2) && !buf[32]);
}

static bool accepts(struct dmring_unicast p, u32 headers, u32 len)
{
	p.headers = headers;
	dmring_unicast_put(buf, &p);
	return !dmring_unicast_get(buf, DMRING_WIRE_UNICAST + len, &p, why) && p.headers == headers;
}

TEST(mesh_headers_of_a_unicast_are_aligned_and_part_of_its_payload)
{
	struct dmring_unicast p;

	start();
	p = request_of(&a);
	CHECK(accepts(p, 32, 32) && !accepts(p, 32, 31) && !accepts(p, 8, 32));
	CHECK(accepts(p, 8176, 9000) && !accepts(p, 8192, 9000));

	p = (struct dmring_unicast){
		.kind = DMRING_UNICAST_REPLY, .from = 2, .dest = 3, .no = CALL,
	};
	CHECK(accepts(p, 32, 32) && !accepts(p, 32, 31));

	/* A control has the length of the whole request plus 1. */
	p.name[DMRING_SUB_AT] = DMRING_SUB_DATA;
	p.arg = 33;
	CHECK(accepts(p, 32, 1) && !accepts(p, 48, 100));
}
