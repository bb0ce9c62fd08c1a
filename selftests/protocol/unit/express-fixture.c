// SPDX-License-Identifier: GPL-2.0-only
/* Hosts that exchange express copies; see express-fixture.h. */
#include "express-fixture.h"

struct star star;

static void ignore(void *log)
{
	(void)log;
}

static void schedule(void *log)
{
	(void)log;
	star.scheduled++;
}

struct dmring_core *star_core(u16 i)
{
	return &star.ring->host[i].core;
}

struct dmring_origin *star_stream(u16 i, u16 origin)
{
	return &star_core(i)->retain.origin[origin];
}

struct dmring_mesh_peer *star_peer(u16 i, u16 other)
{
	return dmring_mesh_peer(&star.mesh[i], other + 1);
}

void star_link(u16 a, u16 b)
{
	dmring_mesh_up(&star.mesh[a], star_peer(a, b), &star, star.now, star_core(b)->cfg.dead_ms);
	dmring_mesh_up(&star.mesh[b], star_peer(b, a), &star, star.now, star_core(a)->cfg.dead_ms);
}

void star_connect(u16 i)
{
	star_link(0, i);
}

static void close_ring(u8 order)
{
	struct ring_opts o = {
		.seed = 1, .hosts = STAR_HOSTS, .order = order, .pipe = 8192,
		.log = { [0 ... STAR_HOSTS - 1] = 2 << 20 },
	};

	if (star.ring)
		ring_free(star.ring);

	star.ring = ring_new(&o);
	CHECK(!ring_settle(star.ring));
	star.now = star.ring->now;
}

static void start(u8 order, bool one_hop)
{
	static const struct dmring_exchange_ops ops = { .retry = ignore, .due = ignore };
	static struct dmring_exchange x[STAR_HOSTS];

	close_ring(order);
	for (u16 i = 0; i < STAR_HOSTS; i++) {
		star_core(i)->retain.one_hop = one_hop;
		x[i] = (struct dmring_exchange){ .ops = &ops, .ring = &star.ring->host[i].log };
		dmring_mesh_init(&star.mesh[i], star_core(i), &x[i], schedule, STAR_QUEUE);
		dmring_express_poll(&star.mesh[i], star.now);
		if (i)
			star_connect(i);
	}
}

void star_start(u8 order)
{
	start(order, false);
}

void star_start_one_hop(void)
{
	start(DMRING_ORDER_FIFO, true);
	for (u16 a = 1; a < STAR_HOSTS; a++)
		for (u16 b = 1; b < a; b++)
			star_link(a, b);
}

void star_add(u16 i, u16 origin, u32 len)
{
	static const u8 zeros[DMRING_EXPRESS_COST];
	u64 no = dmring_retain_add(&star_core(i)->retain, origin, 0, 0, dmring_cost(len, 0));

	dmring_view_learn(&star_core(i)->view, origin, star_core(origin)->cfg.inc);
	CHECK(mock_log_store(&star.ring->host[i].log, no, zeros, len));
}

static u32 copy_record(void *log, u64 no, u8 *buf)
{
	return mock_log_frame(log, no, buf);
}

u32 star_put(u16 from, u16 to)
{
	struct dmring_mesh *m = &star.mesh[from];

	dmring_express_poll(m, star.now);
	star.len = dmring_express_put(m, star_peer(from, to), copy_record, star.frame);
	CHECK(star.len <= DMRING_EXPRESS_MAX);
	return star.len;
}

int star_take(u16 from, u16 to)
{
	struct dmring_mesh *m = &star.mesh[to];
	struct host *h = &star.ring->host[to];
	struct dmring_express_frame f;
	int ret, count;

	ret = dmring_express_open(m, star_peer(to, from), star.frame, star.len, &f, star.why);
	if (ret)
		return ret;

	for (count = 0; (ret = dmring_express_next(m, &f, star.why)) > 0; count++) {
		u64 no = dmring_core_deliver(&h->core, &f.rx);

		CHECK(mock_log_store(&h->log, no, f.payload, f.rx.data.len));
	}
	return ret ?: count;
}

int star_carry(u16 from, u16 to)
{
	return star_put(from, to) ? star_take(from, to) : -ENODATA;
}

void star_round(void)
{
	for (u16 i = 1; i < STAR_HOSTS; i++)
		CHECK(star_carry(i, 0) != -EPROTO);
	for (u16 i = 1; i < STAR_HOSTS; i++)
		CHECK(star_carry(0, i) != -EPROTO);
}
