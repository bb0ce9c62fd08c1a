// SPDX-License-Identifier: GPL-2.0-only
/* Tests of one host: configuration, handshake and session timers. */
#include "host.h"

static int rejected_cfg(const struct dmring_core_cfg *cfg, u32 slots, const char *text)
{
	int err = dmring_core_init(&c, cfg, table[1], NULL, slots, why);

	CHECK(err && strstr(why, text));
	return err;
}

TEST(core_bad_configuration)
{
	struct dmring_core_cfg cfg = config(2);

	cfg.log = 65537;
	CHECK(rejected_cfg(&cfg, SLOTS, "power of two") == -EINVAL);
	cfg.log = 32768;
	CHECK(rejected_cfg(&cfg, SLOTS, "power of two") == -EINVAL);
	cfg = config(2);
	CHECK(rejected_cfg(&cfg, SLOTS / 2, "too small") == -EINVAL);
	cfg.max_msg = DMRING_MSG_MAX + 1;
	CHECK(rejected_cfg(&cfg, SLOTS, "must not exceed 1048576") == -EMSGSIZE);
	cfg.max_msg = 65000;
	CHECK(rejected_cfg(&cfg, SLOTS, "too small for messages of 65008 bytes") ==
	      -EMSGSIZE);
	cfg = config(0);
	CHECK(rejected_cfg(&cfg, SLOTS, "needs a node ID") == -EINVAL);
	cfg = config(2);
	cfg.dead_ms = 9;
	CHECK(rejected_cfg(&cfg, SLOTS, "\"dead\" timeout must be") == -ERANGE);
}

TEST(core_bad_hosts)
{
	static const u32 nodes[] = { 1, 2, 3, 4, 5, 6, 7, 8 };
	u32 i, many[64];
	struct dmring_core_cfg cfg = config(2);

	cfg.max_msg = 9000;
	boot_cfg(&c, &cfg, 3);
	CHECK(dmring_core_set_hosts(&c, nodes, 8, 0, why) == -EMSGSIZE && c.view.count == 3);
	CHECK(strstr(why, "from each of 8 hosts"));
	c.cfg.max_msg = 0;
	for (i = 0; i < 64; i++)
		many[i] = i + 3;
	CHECK(dmring_core_set_hosts(&c, many, 64, 0, why) == -EMSGSIZE && c.view.count == 3);
	CHECK(strstr(why, "a log of 65536 bytes supports at most 64 hosts"));
	CHECK(!dmring_core_set_hosts(&c, many, 63, 0, why) && c.view.count == 64);
	c.gate = true;
	CHECK(!dmring_core_set_hosts(&c, nodes, 2, 0, why) && !c.gate && c.view.count == 2);
	c.gate = true;
	dmring_core_add(&c, 0, 0, 10);
	CHECK(dmring_core_set_hosts(&c, nodes, 3, 0, why) == -EBUSY && c.view.count == 2);
	cfg = config(2);
	cfg.network = false;
	init(&c, &cfg);
	CHECK(dmring_core_set_hosts(&c, nodes, 2, 0, why) == -EINVAL);
}

/* Peers that are added one by one cause one connection, after the settle time. */
TEST(core_connects_only_after_the_peer_list_has_settled)
{
	static const u32 nodes[] = { 1, 2, 3 };
	struct dmring_core_cfg cfg = config(1);

	init(&c, &cfg);
	CHECK(!dmring_core_set_hosts(&c, nodes, 2, 1000, why));
	CHECK(dmring_core_deadline(&c) == 1000 + DMRING_SETTLE);
	CHECK(!dmring_core_set_hosts(&c, nodes, 3, 3000, why));
	dmring_core_tick(&c, DMRING_OUT, 2999 + DMRING_SETTLE, 0, &act);
	CHECK(!act.what);
	dmring_core_tick(&c, DMRING_OUT, 3000 + DMRING_SETTLE, 0, &act);
	CHECK(act.what == DMRING_ACT_CONNECT && act.node == 2);
}

TEST(core_machine_scope)
{
	struct dmring_core_cfg cfg = config(0);
	bool kick;
	u32 n = 0;

	cfg.network = false;
	init(&c, &cfg);
	CHECK(dmring_core_max_msg(&c) > 30000 && dmring_core_deadline(&c) == ~0ULL);
	while (!dmring_core_space(&c, 1000, &kick) && ++n)
		dmring_core_add(&c, 1, 0, 1000);
	index_all();
	CHECK(n == (65536 - 2048) / 1024 && !kick && dmring_core_slow(&c));
	CHECK(dmring_core_space(&c, 65000, &kick) == -EMSGSIZE);
	dmring_core_read(&c, 1);
	CHECK(dmring_core_advance(&c, 9) == 1024 && !dmring_core_slow(&c));
	CHECK(!dmring_core_space(&c, 1000, &kick));
	for (n = 0; !dmring_core_event_space(&c, 24); n++)
		dmring_core_add_event(&c, 24);
	CHECK(n == 32 && c.retain.used <= 65536);
	cfg.max_msg = 60000;
	init(&c, &cfg);
}

static void s_name(struct dmring_hello *h) { strcpy(h->name, "other"); }
static void s_view(struct dmring_hello *h) { h->view = 2; }
static void s_order(struct dmring_hello *h) { h->order = 2; }
static void s_identify(struct dmring_hello *h) { h->identify = true; }
static void s_dead(struct dmring_hello *h) { h->dead_ms = 1; }
static void s_log(struct dmring_hello *h) { h->log = 65537; }
static void s_rec(struct dmring_hello *h) { h->rec = 65536; }
static void s_odd(struct dmring_hello *h) { h->rec = 65; }
static void s_mine(struct dmring_hello *h) { h->hosts[1].inc = 7; }

static void s_fewer(struct dmring_hello *h)
{
	h->count = 2;
	h->node = 1;
	h->inc = 9;
	h->hosts[0].inc = 9;
}

static void s_more(struct dmring_hello *h)
{
	h->hosts[h->count++] = (struct dmring_hello_host){ .node = 8 };
}

static void s_self(struct dmring_hello *h)
{
	h->node = 2;
	h->inc = 9;
	h->hosts[1].inc = 9;
}

/* The other neighbour */
static void s_wrong(struct dmring_hello *h)
{
	u16 i = h->node == 1 ? 2 : 0;

	h->node = h->hosts[i].node;
	h->inc = 9;
	h->hosts[i].inc = 9;
}

static void s_ahead(struct dmring_hello *h) { h->hosts[1].have = 1; }

static const struct {
	void (*spoil)(struct dmring_hello *h);
	int err;
	const char *why;
} hellos[] = {
	{ s_name, -ENOENT, "on ring \"other\"" },
	{ s_self, -ELOOP, "host 2 connected to itself" },
	{ s_more, -ENXIO, "host 8 is in the host list of host" },
	{ s_fewer, -ENXIO, "host 3 is in the host list of host 2, but not of host 1" },
	{ s_wrong, -EHOSTUNREACH, "cessor of host 2; expected host" },
	{ s_view, -ESTALE, "in view 2, but host 2 is in view 1" },
	{ s_order, -EINVAL, "different \"order\" settings" },
	{ s_identify, -EINVAL, "different \"identify\" settings" },
	{ s_dead, -ERANGE, "invalid dead timeout (1 ms)" },
	{ s_log, -EINVAL, "invalid log size (65537 bytes)" },
	{ s_odd, -EINVAL, "maximum record size (65 bytes)" },
	{ s_rec, -EMSGSIZE, "(65536 bytes) is too small for messages of" },
	{ s_mine, -ESTALE, "host 2 was restarted" },
	{ s_ahead, -EPROTO, "never sent" },
};

static void check_rejections(u32 node)
{
	struct dmring_session *s = node == 1 ? &c.in : &c.out;
	u32 i, want = DMRING_ACT_REFUSE | DMRING_ACT_CLOSE;

	for (i = 0; i < ARRAY_SIZE(hellos); i++) {
		boot(&c, 2);
		CHECK(greet(node, hellos[i].spoil) == hellos[i].err && act.err == hellos[i].err);
		CHECK(says(act.why, hellos[i].why));
		CHECK((act.what & ~DMRING_ACT_REFUSED) == want);
		CHECK(s->state < DMRING_SESSION_HANDSHAKE);
		CHECK(!c.view.inc[node == 1 ? 0 : 2] && !c.chain.chain);
	}
}

TEST(core_invalid_hello_from_the_predecessor)
{
	check_rejections(1);
}

TEST(core_invalid_hello_from_the_successor)
{
	check_rejections(3);
}

/* A restarted neighbour is always rejected, retried slowly, and reported once. */
TEST(core_a_restarted_neighbour)
{
	u32 n;

	join();
	CHECK(greet(1, s_restart) == -ESTALE && c.in.state == DMRING_SESSION_STREAM);
	dmring_core_down(&c, DMRING_IN, 9 * MS, 0, -ECONNRESET, &act);
	CHECK(act.what == (DMRING_ACT_CLOSE | DMRING_ACT_DOWN | DMRING_ACT_BROKEN));
	CHECK(act.reason == DMRING_AWAY_BROKEN && act.node == 1);
	for (n = 0; n < 3; n++) {
		CHECK(greet(1, s_restart) == -ESTALE);
		CHECK(!!(act.what & DMRING_ACT_REFUSED) == !n && act.node == 1);
	}
	CHECK(strstr(c.in.why, "host 1 was restarted") && c.in.err == -ESTALE);
	dmring_core_down(&c, DMRING_OUT, 0, 0, -ECONNRESET, &act);
	c.out.retry_at = 0;
	CHECK(greet(3, s_restart) == -ESTALE && act.what & DMRING_ACT_REFUSED);
	CHECK(c.out.retry_at == DMRING_BACKOFF_MAX / 2 && c.out.backoff == DMRING_BACKOFF_MAX);
}

/* The predecessor reconnects with the same incarnation, but has lost a message that it sent. */
TEST(core_a_neighbour_that_lost_messages)
{
	join();
	record_in(message(1, 1));
	CHECK(greet(1, NULL) == -EPROTO && c.in.state == DMRING_SESSION_STREAM);
	CHECK(strstr(act.why, "host 1 has lost message 1 from host 1"));
}

TEST(core_refuse_from_the_successor)
{
	u32 len;

	boot(&c, 2);
	dmring_core_tick(&c, DMRING_OUT, 0, 0, &act);
	dmring_core_connected(&c, 0, &no_auth.seed, &act);
	len = dmring_wire_put_refuse(buf, -ENXIO, "host 9 is in the list");
	CHECK(!dmring_core_frame(&c, DMRING_OUT, 0, 0, buf, &f, &act) && f.head == len);
	CHECK(dmring_core_head(&c, DMRING_OUT, 0, 0, &f, buf, &rx, &act) == -ENXIO);
	CHECK(act.what == (DMRING_ACT_CLOSE | DMRING_ACT_REFUSED));
	CHECK(!strcmp(c.out.why, "host 9 is in the list") && c.out.err == -ENXIO);
	CHECK(c.out.state == DMRING_SESSION_WAIT && c.out.retry_at == DMRING_BACKOFF_MIN / 2);
}

/* A new connection from the predecessor replaces the old one. */
TEST(core_a_new_connection_replaces_the_old_one)
{
	join();
	CHECK(!greet(1, NULL) && act.what == (DMRING_ACT_REPLACE | DMRING_ACT_HELLO |
					      DMRING_ACT_DOWN | DMRING_ACT_BROKEN));
	CHECK(c.in.state == DMRING_SESSION_HANDSHAKE && !c.chain.chain && c.gate);
	CHECK(strstr(act.why, "replaced by a new connection from host 1"));
	beat_in(3, true);
	CHECK(act.what == (DMRING_ACT_UP | DMRING_ACT_CLOSED));
}

/* Heartbeats are sent every third of the dead timeout. The link fails after the full timeout. */
TEST(core_heartbeats_and_dead_timeout)
{
	u64 beat = 150 * (MS / 3), early = beat - beat / 4;

	join();
	CHECK(dmring_core_deadline(&c) == 0 && dmring_core_beat_due(&c, DMRING_OUT, 0));
	dmring_core_put_beat(&c, DMRING_OUT, buf);
	dmring_core_tx_done(&c, DMRING_OUT, 100 * MS);
	dmring_core_rx_done(&c, DMRING_OUT, 100 * MS);
	dmring_core_tx_done(&c, DMRING_IN, 100 * MS);
	dmring_core_rx_done(&c, DMRING_IN, 100 * MS);
	CHECK(dmring_core_deadline(&c) == 100 * MS + beat);
	CHECK(dmring_core_deadline_full(&c, true, false) == 100 * MS + beat);
	CHECK(dmring_core_deadline_full(&c, true, true) == 250 * MS);
	CHECK(!dmring_core_beat_due(&c, DMRING_OUT, 100 * MS + early - 1));
	CHECK(dmring_core_beat_due(&c, DMRING_OUT, 100 * MS + early));
	CHECK(dmring_core_beat_due(&c, DMRING_IN, 100 * MS + beat));
	dmring_core_tick(&c, DMRING_IN, 250 * MS - 1, 0, &act);
	CHECK(!act.what);
	dmring_core_tick(&c, DMRING_IN, 250 * MS, 0, &act);
	CHECK(act.what == (DMRING_ACT_CLOSE | DMRING_ACT_DOWN | DMRING_ACT_BROKEN));
	CHECK(act.reason == DMRING_AWAY_SILENT);
	CHECK(strstr(act.why, "no heartbeat from host 1 for 150 ms"));
	dmring_core_tick(&c, DMRING_OUT, 250 * MS, 0, &act);
	CHECK(act.what == (DMRING_ACT_CLOSE | DMRING_ACT_DOWN) && act.node == 3);
	CHECK(c.out.retry_at == 260 * MS);
}

/* 20 ms, 40 ms, ... 1 s. Jitter removes at most half. */
TEST(core_backoff)
{
	u64 now = 0, wait = 20 * MS, t;
	u32 n;

	boot(&c, 2);
	for (n = 0; n < 10; n++, wait = min_t(u64, 2 * wait, 1000 * MS)) {
		dmring_core_tick(&c, DMRING_OUT, now, 0, &act);
		CHECK(act.what == DMRING_ACT_CONNECT);
		dmring_core_down(&c, DMRING_OUT, now, n % 2 ? 0 : ~0U, -ECONNREFUSED, &act);
		CHECK(act.what == DMRING_ACT_CLOSE && act.err == -ECONNREFUSED);
		t = c.out.retry_at - now;
		CHECK(n % 2 ? t == wait / 2 : t < wait && t > wait * 99 / 100);
		dmring_core_tick(&c, DMRING_OUT, c.out.retry_at - 1, 0, &act);
		CHECK(!act.what);
		now = c.out.retry_at;
	}
}

/* Otherwise a link could stay down for 2 s after an outage has ended. */
TEST(core_repeats_an_unanswered_attempt_at_once)
{
	u64 now;

	boot(&c, 2);
	for (now = 0; now < 10000 * MS; now += 1000 * MS) {
		dmring_core_tick(&c, DMRING_OUT, now, 0, &act);
		CHECK(act.what == DMRING_ACT_CONNECT);
		dmring_core_tick(&c, DMRING_OUT, now + 1000 * MS, 0, &act);
		CHECK(act.what == DMRING_ACT_CLOSE && c.out.retry_at == now + 1000 * MS);
	}
}

/* A peer that never answers, or never completes the handshake */
TEST(core_handshake_timeout)
{
	boot(&c, 2);
	CHECK(dmring_core_hello_timeout(&c) == 1000 * MS);
	dmring_core_tick(&c, DMRING_OUT, 0, 0, &act);
	dmring_core_tick(&c, DMRING_OUT, 1000 * MS - 1, 0, &act);
	CHECK(!act.what);
	dmring_core_tick(&c, DMRING_OUT, 1000 * MS, 0, &act);
	CHECK(act.what == DMRING_ACT_CLOSE && strstr(act.why, "host 3 does not answer"));
	CHECK(!greet(1, NULL));
	dmring_core_tick(&c, DMRING_IN, 1005 * MS, 0, &act);
	CHECK(act.what == DMRING_ACT_CLOSE && c.in.state == DMRING_SESSION_IDLE);
}

/* Heartbeats propagate chain and sizes. Once open, the gate stays open. */
TEST(core_chain_sizes_and_gate)
{
	struct dmring_core_cfg cfg = config(2);
	bool kick;

	cfg.max_msg = 1000;
	boot_cfg(&c, &cfg, 3);
	CHECK(dmring_core_space(&c, 10, &kick) == -EAGAIN && !kick);
	CHECK(!greet(1, NULL) && !greet(3, NULL));
	beat_in(0, false);
	CHECK(act.what == DMRING_ACT_UP && c.chain.chain == 1 && !c.chain.final);
	beat_in(1, false);
	CHECK(!act.what && c.chain.chain == 2 && c.beat_now);
	beat_in(2, false);
	CHECK(act.what == (DMRING_ACT_SIZES | DMRING_ACT_GATE | DMRING_ACT_CLOSED));
	CHECK(c.chain.chain == 3 && c.chain.final && c.sizes.rec == dmring_cost(1000, 0));
	CHECK(!dmring_core_space(&c, 1000, &kick) && dmring_core_max_msg(&c) == 1008);
	beat_in(0, false);
	CHECK(act.what == DMRING_ACT_BROKEN && c.chain.chain == 1 && c.chain.final);
	CHECK(!dmring_core_space(&c, 10, &kick));
	boot(&c, 2);
	CHECK(!greet(1, NULL));
	beat_in(0, true);
	CHECK(act.what == (DMRING_ACT_UP | DMRING_ACT_SIZES) && !c.gate);
}
