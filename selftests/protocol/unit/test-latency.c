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

static struct far {
	u64 now;
	u64 rnd;
	u64 delay;
	u64 cut_from, cut_to;
	u64 pause_from, pause_to;	/* host 2 is paused in this interval */
	struct links links[2];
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

static const struct links_ops far_ops = {
	.read = far_read, .write = far_write, .close = far_close, .connect = far_connect,
	.acts = far_acts,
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
