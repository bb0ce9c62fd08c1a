// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of link set-up and the dead timeout between two hosts, at low and high latency. Frames
 * arrive after a fixed delay, intact and in order. A frame sent during an outage is lost and stalls
 * its connection, like TCP with a long retransmission timeout.
 */
#include <linux/dmring_netlink.h>

#include "../../lib/links.h"
#include "host.h"

#define FRAMES	256

struct packet {
	u64 at;
	u32 len;
	u8 data[DMRING_WIRE_HEAD_MAX];
};

/* One direction of a connection */
struct wire {
	struct packet frame[FRAMES];
	u32 first, last;
	u32 off;		/* bytes read of the first frame */
	bool stuck;		/* a frame was lost */
};

struct conn {
	struct wire wire[2];
	u64 open_at[2];		/* when each side sees the connection open */
	u64 closed_at[2];	/* when each side sees it closed by the other */
	u32 users;
};

/* A shared heartbeat on its way through the base ring */
struct relayed {
	u64 at;		/* 0 for none */
	struct dmring_shared_beat beat;
};

static struct far {
	u64 now;
	u64 rnd;
	u64 delay;
	u64 cut_from, cut_to;
	u64 pause_from, pause_to;	/* host 2 is paused in this interval */
	struct links links[2];
	bool shares;			/* a base ring offers to relay heartbeats */
	bool loses[2];			/* it loses those that are sent on this enum dmring_dir */
	struct relayed relayed[2][2];	/* by receiving host and enum dmring_dir */
	u32 frames;			/* sent on the ring's own links */
	u32 downs;
	char why[DMRING_WHY_SIZE];	/* cause of the last link failure */
} net;

static bool is_cut(void)
{
	return net.now >= net.cut_from && net.now < net.cut_to;
}

static int far_write(struct links *l, struct end *e, const u8 *data, u32 len)
{
	struct wire *w = &e->conn->wire[e->side];
	struct packet *f = &w->frame[w->last % FRAMES];

	(void)l;
	if (net.now < e->conn->open_at[e->side] || w->last - w->first == FRAMES)
		return 0;
	net.frames++;
	w->stuck |= is_cut();
	if (w->stuck)
		return len;
	f->at = net.now + net.delay;
	f->len = len;
	memcpy(f->data, data, len);
	w->last++;
	return len;
}

static int far_read(struct links *l, struct end *e, u8 *data, u32 len)
{
	struct wire *w = &e->conn->wire[!e->side];
	struct packet *f = &w->frame[w->first % FRAMES];

	(void)l;
	if (w->first == w->last || f->at > net.now)
		return net.now >= e->conn->closed_at[e->side] ? -1 : 0;
	len = min(len, f->len - w->off);
	memcpy(data, f->data + w->off, len);
	w->off += len;
	if (w->off == f->len) {
		w->off = 0;
		w->first++;
	}
	return len;
}

static void far_close(struct links *l, struct end *e)
{
	struct conn *conn = e->conn;

	(void)l;
	if (!is_cut())
		conn->closed_at[!e->side] = net.now + net.delay;
	if (!--conn->users)
		free(conn);
}

/* A connection attempt during an outage is never answered. */
static void far_connect(struct links *l)
{
	struct conn *conn = calloc(1, sizeof(*conn));

	conn->users = 1;
	conn->closed_at[0] = ~0ULL;
	conn->closed_at[1] = ~0ULL;
	conn->open_at[0] = is_cut() ? ~0ULL : net.now + 2 * net.delay;
	conn->open_at[1] = is_cut() ? ~0ULL : net.now + net.delay;
	links_open(&l->out, conn, 0, net.now);
}

static void far_acts(struct links *l, const struct dmring_act *act)
{
	(void)l;
	if (!(act->what & DMRING_ACT_DOWN))
		return;
	net.downs++;
	strcpy(net.why, act->why);
}

static bool far_share(struct links *l, enum dmring_dir dir)
{
	u32 peer = l == net.links;
	struct relayed r = { .at = net.now + net.delay + MS };

	if (!dmring_core_share_beat(l->core, dir, net.shares ? peer + 1 : 0, net.now, &r.beat))
		return false;

	if (!is_cut() && !net.loses[dir])
		net.relayed[peer][!dir] = r;
	return true;
}

static void far_take_shared(struct links *l)
{
	u64 timer = min(l->lease_due, dmring_core_deadline(l->core));
	u32 self = l - net.links;

	for (enum dmring_dir dir = DMRING_OUT; dir <= DMRING_IN; dir++) {
		struct relayed *r = &net.relayed[self][dir];

		if (!r->at || r->at > net.now || (l->core->lease.polls && net.now < timer))
			continue;

		dmring_core_shared_beat(l->core, dir, !self + 1, r->at, &r->beat);
		r->at = 0;
	}
}

static const struct links_ops far_ops = {
	.read = far_read, .write = far_write, .close = far_close, .connect = far_connect,
	.acts = far_acts, .share = far_share, .take_shared = far_take_shared,
};

/* Complete a connection attempt on each side once the delay has passed. */
static void establish(struct links *from, struct links *to)
{
	struct conn *conn = from->out.conn;

	if (!conn)
		return;
	if (net.now == conn->open_at[1]) {
		conn->users++;
		links_open(links_pending(to), conn, 1, net.now);
	}
	if (net.now == conn->open_at[0])
		links_connected(from, net.now);
}

static void pass_ms(u32 ms)
{
	for (; ms--; net.now += MS) {
		establish(&net.links[0], &net.links[1]);
		establish(&net.links[1], &net.links[0]);
		links_run(&net.links[0], LINKS_ALL);
		if (net.now < net.pause_from || net.now >= net.pause_to)
			links_run(&net.links[1], LINKS_ALL);
	}
}

static bool is_closed(void)
{
	return c.closed && other.closed;
}

/* Time until the ring is closed (ms), at most @most */
static u32 until_closed(u32 most)
{
	u32 ms;

	for (ms = 0; ms < most && !is_closed(); ms++)
		pass_ms(1);
	return ms;
}

static void begin(u32 delay, u32 dead_ms)
{
	u32 i;

	memset(&net, 0, sizeof(net));
	net.delay = delay * MS;
	for (i = 0; i < 2; i++) {
		struct dmring_core_cfg cfg = config(i + 1);

		cfg.dead_ms = dead_ms;
		net.links[i] = (struct links){
			.ops = &far_ops, .core = i ? &other : &c, .now = &net.now, .rnd = &net.rnd,
		};
		boot_cfg(net.links[i].core, &cfg, 2);
	}
}

static void end(void)
{
	links_free(&net.links[0]);
	links_free(&net.links[1]);
}

/* The ring closes and stays closed, with a short timeout and with the default. */
TEST_SLOW(latency_distant_hosts_form_a_stable_ring)
{
	static const u32 delays[] = { 1, 10, 40, 80, 150, 300 };
	u32 i;

	for (i = 0; i < 2 * ARRAY_SIZE(delays); i++) {
		begin(delays[i / 2], i % 2 ? DMRING_DEFAULT_DEAD_MS : 150);
		CHECK(until_closed(5000) <= 7 * delays[i / 2] + 10);
		pass_ms(20000);
		CHECK(is_closed() && !net.downs);
		end();
	}
}

/* A network outage of one second, at every phase of the heartbeat */
TEST_SLOW(latency_the_ring_recovers_soon_after_an_outage)
{
	u32 i, took;

	for (i = 0; i < 50; i++) {
		begin(i % 2 ? 150 : 80, DMRING_DEFAULT_DEAD_MS);
		until_closed(5000);
		pass_ms(1000 + 7 * i);
		net.cut_from = net.now;
		net.cut_to = net.now + 1000 * MS;
		pass_ms(1000);
		CHECK(!is_closed());
		took = until_closed(5000);
		CHECK(took < 3000);
		end();
	}
}

static void set_dead(u32 ms)
{
	links_set_dead(&net.links[0], ms);
	links_set_dead(&net.links[1], ms);
}

/* A longer timeout applies to the open links. A shorter one reconnects them once. */
TEST_SLOW(latency_the_timeout_of_a_running_ring_changes)
{
	begin(1, DMRING_DEFAULT_DEAD_MS);
	until_closed(1000);
	set_dead(3000);
	net.pause_from = net.now;
	net.pause_to = net.now + 2500 * MS;
	pass_ms(5000);
	CHECK(is_closed() && !net.downs);

	set_dead(30);
	pass_ms(1000);
	net.downs = 0;
	pass_ms(5000);
	CHECK(is_closed() && !net.downs);
	net.cut_from = net.now;
	net.cut_to = ~0ULL;
	pass_ms(35);
	CHECK(!c.closed && !other.closed && strstr(net.why, "for 30 ms"));
	end();
}

/* Low latency: a permanent outage is detected within the timeout. */
TEST_SLOW(latency_a_nearby_dead_host_is_detected_in_time)
{
	u64 from;

	begin(1, DMRING_DEFAULT_DEAD_MS);
	until_closed(1000);
	pass_ms(10000);
	from = net.now;
	net.cut_from = from;
	net.cut_to = ~0ULL;
	while (c.closed && net.now < from + 1000 * MS)
		pass_ms(1);
	CHECK(net.now - from >= 466 * MS && net.now - from <= 701 * MS);
	CHECK(strstr(net.why, "for 700 ms"));
	end();
}

/* The pause is more than twice TCP's shortest retransmission timeout. */
TEST_SLOW(latency_the_default_outlasts_a_pause_at_every_phase_of_the_heartbeat)
{
	u32 i;

	begin(1, DMRING_DEFAULT_DEAD_MS);
	until_closed(1000);

	for (i = 0; i < 50; i++) {
		net.pause_from = net.now;
		net.pause_to = net.now + 450 * MS;
		pass_ms(1000 + 7 * i);
	}

	CHECK(is_closed() && !net.downs);
	end();
}

/*
 * Shared heartbeats
 */

#define PHASES	40	/* they cover the 2 s between two BEATs */

static void begin_sharing(u32 phase)
{
	begin(1, DMRING_DEFAULT_DEAD_MS);
	net.shares = true;
	until_closed(1000);
	pass_ms(3000 + 53 * phase);
	CHECK(is_closed() && !net.downs);
}

static u32 until_down(void)
{
	u32 ms;

	for (ms = 0; ms < 10000 && !net.downs; ms++)
		pass_ms(1);
	return ms;
}

/* Returns the greatest age of a confirmation within the next @ms (ms). */
static u64 watch_leases(u32 ms)
{
	u64 age = 0;

	while (ms--) {
		pass_ms(1);
		age = max(age, net.now - min(c.lease.confirmed, other.lease.confirmed));
	}
	return age / MS;
}

TEST_SLOW(shared_heartbeats_spare_the_own_links_and_renew_the_lease)
{
	u32 shared;

	begin_sharing(0);
	net.frames = 0;
	CHECK(watch_leases(20000) <= 410);
	shared = net.frames;

	net.shares = false;
	net.frames = 0;
	pass_ms(20000);
	CHECK(shared && 5 * shared < net.frames && !net.downs);
	end();
}

TEST_SLOW(shared_heartbeats_find_a_dead_host_in_time)
{
	for (u32 i = 0; i < PHASES; i++) {
		u32 took;

		begin_sharing(i);
		net.pause_from = net.now;
		net.pause_to = ~0ULL;
		took = until_down();
		CHECK(took >= 466 && took <= 703);
		end();
	}
}

TEST_SLOW(shared_heartbeats_outlast_a_pause)
{
	begin_sharing(0);
	for (u32 i = 0; i < PHASES; i++) {
		net.pause_from = net.now;
		net.pause_to = net.now + 450 * MS;
		pass_ms(4000 + 7 * i);
	}

	CHECK(is_closed() && !net.downs);
	end();
}

TEST_SLOW(shared_heartbeats_outlast_a_base_ring_that_loses_them)
{
	for (u32 i = 0; i < PHASES; i++) {
		begin_sharing(i);
		net.loses[DMRING_OUT] = i % 3 != 0;
		net.loses[DMRING_IN] = i % 3 != 1;
		CHECK(watch_leases(6000) <= 900 && !net.downs);
		end();
	}
}

TEST_SLOW(shared_heartbeats_do_not_hide_a_frame_that_is_stuck)
{
	for (u32 i = 0; i < PHASES; i++) {
		begin_sharing(i);
		net.links[0].out.conn->wire[0].stuck = true;
		dmring_core_add(&c, 0, 0, 10);
		dmring_core_sent(&c, dmring_core_next_no(&c) - 1);
		CHECK(until_down() <= 703);
		end();
	}
}

TEST_SLOW(shared_heartbeats_do_not_hide_a_stalled_idle_link)
{
	for (u32 i = 0; i < 2 * PHASES; i++) {
		begin_sharing(i / 2);
		net.links[0].out.conn->wire[i % 2].stuck = true;
		CHECK(until_down() <= 2510);
		end();
	}
}

TEST_SLOW(shared_heartbeats_give_way_to_a_hold)
{
	for (u32 i = 0; i < PHASES; i++) {
		begin_sharing(i);
		other.hold = DMRING_HOLD_LASTING;
		pass_ms(205);
		CHECK(dmring_core_holder(&c, DMRING_HOLD_LASTING) == 2);

		other.hold = DMRING_HOLD_NONE;
		pass_ms(205);
		CHECK(!dmring_core_holder(&c, DMRING_HOLD_BRIEF));
		end();
	}
}

/* If an old lap came again, the next one would confirm a time that no lap has proved. */
TEST(shared_heartbeats_that_are_stale_or_misdirected_are_ignored)
{
	struct dmring_shared_beat good, bad[4];
	u16 lap;

	begin_sharing(0);
	lap = c.lease.heard.number;
	good = (struct dmring_shared_beat){
		.inc = c.cfg.inc, .view = c.view.number, .beats = c.out.sharing.received,
		.lap = lap + 1,
	};
	for (u32 i = 0; i < ARRAY_SIZE(bad); i++)
		bad[i] = good;
	bad[0].inc++;
	bad[1].view++;
	bad[2].beats--;
	bad[3].lap = lap - 1;

	for (u32 i = 0; i < ARRAY_SIZE(bad); i++)
		dmring_core_shared_beat(&c, DMRING_OUT, 2, net.now, &bad[i]);
	dmring_core_shared_beat(&c, DMRING_OUT, 3, net.now, &good);
	CHECK(c.lease.heard.number == lap);

	dmring_core_shared_beat(&c, DMRING_OUT, 2, net.now, &good);
	CHECK(c.lease.heard.number == lap + 1);
	end();
}

static int shared_on(enum dmring_dir dir, struct dmring_shared_beat b, u32 extra)
{
	struct dmring_core_cfg cfg = config(2);

	join_cfg(&cfg, DMRING_WIRE_OLDEST);
	CHECK(dmring_core_relays_to(&c, dir));

	dmring_wire_put_shared_beat(buf, 0, &b);
	put_unaligned_le32(dmring_wire_put_shared_beats(buf, 1) + extra, buf);
	return receive_frame(&c, dir, buf);
}

TEST(shared_heartbeats_are_validated_by_the_base_ring)
{
	const struct dmring_shared_beat lap = { .inc = 1, .lap = 1, .wish = 3400, .grant = 3400 };
	const struct dmring_shared_beat answer = { .inc = 1 }, bad[] = {
		{ .lap = 1 }, { .inc = 1, .reads = 1 }, { .inc = 1, .wish = 1 },
		{ .inc = 1, .lap = 1, .grant = DMRING_LEASE_MS(DMRING_DEAD_MAX) + 1 },
	};

	CHECK(!shared_on(DMRING_OUT, lap, 0) && !shared_on(DMRING_IN, answer, 0));
	CHECK(shared_on(DMRING_OUT, lap, 1) == -EPROTO);
	CHECK(shared_on(DMRING_IN, lap, 0) == -EPROTO);
	for (u32 i = 0; i < ARRAY_SIZE(bad); i++)
		CHECK(shared_on(DMRING_OUT, bad[i], 0) == -EPROTO);
}
