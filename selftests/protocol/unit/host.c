// SPDX-License-Identifier: GPL-2.0-only
/* The host under test and its neighbours; see host.h. */
#include "host.h"

struct dmring_entry table[2][SLOTS];
static struct dmring_place places[2][SLOTS];
struct dmring_core c, other;
struct dmring_act act;
struct dmring_frame f;
struct dmring_rx rx;
char why[DMRING_WHY_SIZE];
u8 buf[DMRING_WIRE_HEAD_MAX];
const struct dmring_auth no_auth;

struct dmring_core_cfg config(u32 node)
{
	return (struct dmring_core_cfg){
		.name = "fleet", .node = node, .inc = 100 + node, .log = 65536, .dead_ms = 150,
		.network = true,
	};
}

void init(struct dmring_core *core, const struct dmring_core_cfg *cfg)
{
	bool ordered = dmring_core_wants_places(cfg->network, cfg->order);

	CHECK(!dmring_core_init(core, cfg, table[core == &c], ordered ? places[core == &c] : NULL,
				SLOTS, why));
}

void boot_cfg(struct dmring_core *core, const struct dmring_core_cfg *cfg, u16 hosts)
{
	static const u32 nodes[] = { 1, 2, 3, 4, 5, 6 };

	init(core, cfg);
	/* The first connection is then due at time 0. */
	CHECK(!dmring_core_set_hosts(core, nodes, hosts, 0 - DMRING_SETTLE, why));
}

void boot(struct dmring_core *core, u32 node)
{
	struct dmring_core_cfg cfg = config(node);

	boot_cfg(core, &cfg, 3);
}

struct dmring_hello hello_from(struct dmring_core *core)
{
	struct dmring_hello h;

	CHECK(!dmring_wire_get_hello(buf, dmring_core_put_hello(core, buf), &h, why));
	return h;
}

void s_restart(struct dmring_hello *h)
{
	h->inc = 77;
	h->hosts[h->node - 1].inc = 77;
}

int greet(u32 node, void (*spoil)(struct dmring_hello *h))
{
	struct dmring_hello h;
	u32 len;

	boot(&other, node);
	h = hello_from(&other);
	if (spoil)
		spoil(&h);
	len = dmring_wire_put_hello(buf, &h);
	if (node < 2) {
		CHECK(!dmring_core_hello_hdr(&c, buf, &f, &act) && f.head == len);
		return dmring_core_hello(&c, 5 * MS, &no_auth, buf, len, &act);
	}
	dmring_core_tick(&c, DMRING_OUT, 0, 0, &act);
	CHECK(act.what == DMRING_ACT_CONNECT);
	dmring_core_connected(&c, 0, &no_auth.seed, &act);
	CHECK(act.what == DMRING_ACT_HELLO && act.node == 3);
	CHECK(!dmring_core_frame(&c, DMRING_OUT, 0, 0, buf, &f, &act) && f.head == len);
	return dmring_core_head(&c, DMRING_OUT, 0, 0, &f, buf, &rx, &act);
}

int receive_frame(struct dmring_core *core, enum dmring_dir dir, const u8 *frame)
{
	return dmring_core_frame(core, dir, 6 * MS, 0, frame, &f, &act) ?:
	       dmring_core_head(core, dir, 6 * MS, 0, &f, frame, &rx, &act);
}

int beat_on(enum dmring_dir dir, struct dmring_beat b)
{
	dmring_wire_put_beat(buf, &b);
	return receive_frame(&c, dir, buf);
}

void beat_in(u16 chain, bool final)
{
	struct dmring_beat b = { chain, final, 65536, c.rec, DMRING_WIRE_NEWEST };

	CHECK(!beat_on(DMRING_IN, b));
}

int order_in(struct dmring_order_frame runs)
{
	dmring_wire_put_order(buf, &runs);
	return receive_frame(&c, DMRING_IN, buf);
}

int acks_in(u64 ordered, struct dmring_ack m)
{
	dmring_wire_put_acks(buf, ordered, 1);
	dmring_wire_put_ack(buf, 0, &m);
	return receive_frame(&c, DMRING_IN, buf);
}

int data_in(struct dmring_data d)
{
	dmring_wire_put_data(buf, &d);
	return receive_frame(&c, DMRING_IN, buf);
}

u64 record_in(struct dmring_data d)
{
	CHECK(!data_in(d) && rx.what == DMRING_RX_DELIVER);
	return dmring_core_deliver(&c, &rx);
}

struct dmring_data message(u32 node, u64 seq)
{
	return (struct dmring_data){
		.node = node, .view = 1, .inc = 100 + node, .seq = seq, .len = 10,
		.type = DMRING_REC_DATA,
	};
}

void send_all(void)
{
	u64 no;

	while (dmring_core_next(&c, &no))
		dmring_core_sent(&c, no);
}

u64 index_all(void)
{
	u64 no, n = 0;

	while (dmring_core_index(&c, &no))
		n++;
	return n;
}

void join(void)
{
	boot(&c, 2);
	CHECK(!greet(1, NULL) && act.what == (DMRING_ACT_REPLACE | DMRING_ACT_HELLO));
	CHECK(!greet(3, NULL) && act.what == (DMRING_ACT_UP | DMRING_ACT_PUMP));
	beat_in(3, false);
	CHECK(act.what == (DMRING_ACT_UP | DMRING_ACT_SIZES | DMRING_ACT_GATE | DMRING_ACT_CLOSED));
	disable_copies(&c);
}

static void s_same_order(struct dmring_hello *h)
{
	h->order = c.cfg.order;
}

void join_cfg(const struct dmring_core_cfg *cfg, u16 version)
{
	struct dmring_beat b = { .chain = 3, .log = 65536, .version = version };

	boot_cfg(&c, cfg, 3);
	CHECK(!greet(1, s_same_order) && !greet(3, s_same_order));
	b.rec = c.rec;
	CHECK(!beat_on(DMRING_IN, b) && c.gate);
}

void disable_copies(struct dmring_core *core)
{
	core->retain.express = false;
	core->retain.one_hop = false;
}

void join_with_copies(void)
{
	struct dmring_core_cfg cfg = config(2);

	cfg.order = DMRING_ORDER_SAFE;
	join_cfg(&cfg, DMRING_WIRE_NEWEST);
	CHECK(c.retain.express);
}
