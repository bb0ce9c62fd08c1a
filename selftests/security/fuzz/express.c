// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: EXPRESS frames, on the sequencer and on the other hosts
 *
 *	hosts 1, 2 and 3 <==> host 0, the sequencer		real cores, without their ring
 *
 * The input is a digit for the order, and a list of operations. Each is a letter, a digit for one
 * end of a link, and arguments. Ends 0 to 2 are those of hosts 1 to 3; ends 3 to 5 are opposite.
 * A first byte of 'o' selects copies of one hop. Host 0 is then the only one with all its links.
 *
 *   m COUNT N   the host sends messages of N * N bytes   w   it waits until they are stable
 *   p           the end encodes its next frame           d   that frame arrives
 *   x AT N      N is added to a byte of that frame       f   the host frees what it can
 *   i BLOCK     bytes are appended to that frame         c   the link is replaced
 *   l N         that frame loses its last N bytes        g   "p" and "d" for all ends
 *   t N         N * N ms pass                            y   the last frame is sent again
 *
 * Covers: kmod/core/direct-links/express-*.c
 * Links: kmod/core/[a-z]*.c kmod/core/direct-links/[a-z]*.c kmod/core/rpc/[a-z]*.c
 * Links: selftests/lib/mock-log.c selftests/lib/links.c
 */
#include "../../lib/mock-log.h"
#include "fuzz.h"
#include "direct-links/mesh-internal.h"

#define HOSTS	4
#define ENDS	(2 * (HOSTS - 1))
#define LOG	(128U << 10)
#define DEAD_MS	1000
#define STEPS	100

static struct host {
	struct dmring_core core;
	struct dmring_exchange x;
	struct dmring_mesh mesh;
	struct mock_log log;
	u64 delivered;
} hosts[HOSTS];

static struct end {
	struct host *host;
	struct dmring_mesh_peer *peer;
	bool is_in_flight;
	u32 len;
	u8 frame[DMRING_EXPRESS_MAX];
} ends[ENDS];

static struct common_order order;
static char why[DMRING_WHY_SIZE];
static bool is_honest;		/* no frame has been changed or repeated so far */
static bool is_one_hop;
static u64 now;

static struct end *opposite(const struct end *e)
{
	return &ends[(e - ends + ENDS / 2) % ENDS];
}

/*
 * Invariants
 */

static void deliver(struct host *h)
{
	struct dmring_retain *r = &h->core.retain;
	u64 no;

	while (dmring_core_index(&h->core, &no)) {
		FUZZ_ASSERT(no >= r->first && no < r->next);
		if (is_honest && dmring_retain_has_order(r))
			FUZZ_ASSERT(common_order_agrees(&order, h->delivered++,
							dmring_retain_entry(r, no)->origin,
							dmring_retain_seq(r, no)));
	}
}

/* A host has what it calls stable. Without false frames, so have all other hosts. */
static void check_stable(const struct dmring_retain *r)
{
	for (u16 i = 0; i < HOSTS; i++) {
		const struct dmring_retain *other = is_honest ? &hosts[i].core.retain : r;

		FUZZ_ASSERT(r->order.stable <= other->order.have);
		for (u16 o = 0; o < HOSTS; o++)
			FUZZ_ASSERT(r->origin[o].stable_seq <= other->origin[o].have_seq);
	}
}

static void check_end(const struct end *e)
{
	const struct dmring_express_link *x = &e->peer->express;

	FUZZ_ASSERT(x->confirmed <= (is_one_hop ? dmring_core_own_seq(&e->host->core) : x->next));
	FUZZ_ASSERT(x->next <= e->host->core.retain.next);
	FUZZ_ASSERT(x->flow.sent - x->flow.acked < (64 << 10) + DMRING_EXPRESS_MAX);
	check_stable(&e->host->core.retain);
}

/*
 * Hosts
 */

static void op_messages(struct end *e, struct fuzz_input *in)
{
	static const u8 zeros[LOG];
	u32 count = fuzz_byte(in), root = fuzz_byte(in), len = root * root;
	struct mock_log *log = &e->host->log;
	struct dmring_core *c = log->core;
	bool kick;

	while (count-- && !dmring_core_space(c, len, &kick))
		FUZZ_ASSERT(mock_log_store(log, dmring_core_add(c, 0, 0, len), zeros, len));
	deliver(e->host);
}

static void op_await(struct end *e, struct fuzz_input *in)
{
	dmring_core_await(&e->host->core, dmring_core_next_no(&e->host->core));
}

static void op_free(struct end *e, struct fuzz_input *in)
{
	struct dmring_core *c = &e->host->core;

	c->retain.sent = c->retain.next;
	dmring_core_read(c, dmring_core_index_pos(c) + 1);
	dmring_core_advance(c, LOG);
}

static void op_time(struct end *e, struct fuzz_input *in)
{
	u64 n = fuzz_byte(in);

	now += n * n * DMRING_NS_PER_MS;
}

/*
 * Links
 */

static void op_connect(struct end *e, struct fuzz_input *in)
{
	for (int side = 0; side < 2; side++, e = opposite(e)) {
		e->peer = dmring_mesh_peer(&e->host->mesh, opposite(e)->host->core.cfg.node);
		e->is_in_flight = false;
		e->len = 0;
		dmring_mesh_up(&e->host->mesh, e->peer, e, now, DEAD_MS);
	}
}

static u32 copy_record(void *host, u64 no, u8 *buf)
{
	struct host *h = host;

	FUZZ_ASSERT(no >= h->core.retain.first && no < h->core.retain.next);
	return mock_log_frame(&h->log, no, buf);
}

static void op_put(struct end *e, struct fuzz_input *in)
{
	dmring_express_poll(&e->host->mesh, now);
	if (e->is_in_flight)
		return;

	e->len = dmring_express_put(&e->host->mesh, e->peer, copy_record, e->frame);
	e->is_in_flight = e->len;
	FUZZ_ASSERT(e->len <= DMRING_EXPRESS_MAX);
}

static void store(struct host *h, const struct dmring_express_frame *f)
{
	static u8 payload[LOG];
	const struct dmring_data *d = &f->rx.data;
	u64 no;

	FUZZ_ASSERT(d->seq == h->core.retain.origin[f->rx.origin].have_seq + 1 && !d->burst);
	FUZZ_ASSERT(d->type != DMRING_REC_UNICAST || f->has_unicast);

	memcpy(payload, f->payload, dmring_data_body(d));
	no = dmring_core_deliver(&h->core, &f->rx);
	FUZZ_ASSERT(mock_log_store(&h->log, no, payload, d->len));
}

static int receive(struct end *e, const u8 *buf, u32 len)
{
	struct dmring_express_frame f;
	int ret = dmring_express_open(&e->host->mesh, e->peer, buf, len, &f, why);

	if (ret)
		return ret;

	while ((ret = dmring_express_next(&e->host->mesh, &f, why)) > 0)
		store(e->host, &f);
	deliver(e->host);
	return ret;
}

static void op_arrive(struct end *e, struct fuzz_input *in)
{
	u8 *buf;
	int err;

	if (!e->is_in_flight)
		return;
	e->is_in_flight = false;

	buf = fuzz_copy(e->frame, e->len);
	err = receive(opposite(e), buf, e->len);
	free(buf);

	FUZZ_ASSERT(!err || (err == -EPROTO && !is_honest));
	if (err)
		op_connect(e, in);
}

static void op_round(struct end *unused, struct fuzz_input *in)
{
	for (struct end *e = ends; e < ends + ENDS; e++) {
		op_put(e, in);
		op_arrive(e, in);
		check_end(opposite(e));
	}
}

/*
 * False frames
 */

static void op_repeat(struct end *e, struct fuzz_input *in)
{
	is_honest = false;
	e->is_in_flight = true;
}

static void op_change(struct end *e, struct fuzz_input *in)
{
	u8 at = fuzz_byte(in);

	e->frame[at] += fuzz_byte(in);
	op_repeat(e, in);
}

static void op_append(struct end *e, struct fuzz_input *in)
{
	struct fuzz_input block = fuzz_block(in);
	u32 len = min(block.size, sizeof(e->frame) - e->len);

	memcpy(e->frame + e->len, block.data, len);
	e->len += len;
	op_repeat(e, in);
}

static void op_shorten(struct end *e, struct fuzz_input *in)
{
	u32 len = fuzz_byte(in);

	e->len -= min(len, e->len);
	op_repeat(e, in);
}

static void (*const ops[FUZZ_OPS])(struct end *e, struct fuzz_input *in) = {
	[FUZZ_OP('m')] = op_messages, [FUZZ_OP('w')] = op_await, [FUZZ_OP('f')] = op_free,
	[FUZZ_OP('t')] = op_time, [FUZZ_OP('c')] = op_connect, [FUZZ_OP('p')] = op_put,
	[FUZZ_OP('d')] = op_arrive, [FUZZ_OP('g')] = op_round, [FUZZ_OP('y')] = op_repeat,
	[FUZZ_OP('x')] = op_change, [FUZZ_OP('i')] = op_append, [FUZZ_OP('l')] = op_shorten,
};

static void schedule(void *host)
{
}

static void boot(struct host *h, u8 kind)
{
	struct dmring_core_cfg cfg = {
		.name = "r", .node = h - hosts + 1, .inc = 1, .log = LOG, .dead_ms = DEAD_MS,
		.network = true, .order = kind,
	};

	FUZZ_ASSERT(!mock_log_init(&h->log, &h->core, &cfg, HOSTS, 0, why));
	h->core.sizes.final = true;
	h->core.gate = true;
	h->core.retain.one_hop = is_one_hop;
	h->delivered = 0;

	h->x.ring = h;
	dmring_mesh_init(&h->mesh, &h->core, &h->x, schedule, 0);
}

static void start(u8 kind)
{
	is_honest = true;
	order.count = 0;
	now = 1;
	for (int i = 0; i < HOSTS; i++)
		boot(&hosts[i], kind);

	for (int i = 0; i < ENDS / 2; i++) {
		ends[i].host = &hosts[i + 1];
		opposite(&ends[i])->host = &hosts[0];
		op_connect(&ends[i], NULL);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };
	u8 kind = fuzz_byte(&in);

	is_one_hop = kind == 'o';
	start(is_one_hop ? DMRING_ORDER_FIFO : kind % 3);
	for (int steps = 0; in.size && steps < STEPS;) {
		u8 op = FUZZ_OP(fuzz_byte(&in));
		struct end *e = ops[op] ? &ends[fuzz_byte(&in) % ENDS] : NULL;

		if (!e)
			continue;

		ops[op](e, &in);
		check_end(e);
		check_end(opposite(e));
		steps++;
	}
	return 0;
}
