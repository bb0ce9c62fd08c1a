// SPDX-License-Identifier: GPL-2.0-only
/* An in-process ring of hosts with an invariant checker; see ring.h. */
#include "ring.h"

static void fail(struct ring *r, const char *what, u32 node, const char *why)
{
	if (r->failed)
		return;
	snprintf(r->text, sizeof(r->text), "%s (host %u, seed %llu, %u hosts): %s", what, node,
		 r->o.seed, r->o.hosts, why);
	r->failed = r->text;
}

static bool chance(struct ring *r, u32 one_in)
{
	return one_in && !rnd_below(&r->rnd, one_in);
}

/*
 * Connections
 */

static void end_close(struct links *l, struct end *e)
{
	struct conn *c = e->conn;

	(void)l;
	c->open[e->side] = false;
	if (!c->open[!e->side]) {
		free(c->pipe[0].buf);
		free(c->pipe[1].buf);
		free(c);
	}
}

static struct conn *conn_new(const struct ring *r)
{
	struct conn *c = calloc(1, sizeof(*c));

	c->pipe[0].buf = malloc(r->o.pipe);
	c->pipe[1].buf = malloc(r->o.pipe);
	c->open[0] = true;
	c->open[1] = true;
	return c;
}

static struct host *host_of(struct links *l)
{
	return l->host;
}

static int end_write(struct links *l, struct end *e, const u8 *buf, u32 len)
{
	struct ring *r = host_of(l)->ring;
	struct pipe *p = &e->conn->pipe[e->side];
	u32 n;

	if (e->conn->cut || !e->conn->open[!e->side])
		return -EPIPE;
	n = min(len, r->o.pipe - p->len);
	if (n > 1 && chance(r, 4))
		n = 1 + rnd_below(&r->rnd, n);
	circle_put(p->buf, r->o.pipe, p->first + p->len, buf, n);
	p->len += n;
	return n;
}

static int end_read(struct links *l, struct end *e, u8 *buf, u32 len)
{
	struct ring *r = host_of(l)->ring;
	struct pipe *p = &e->conn->pipe[!e->side];
	u32 n = min(len, p->len);

	if (!p->len)
		return e->conn->cut || !e->conn->open[!e->side] ? -1 : 0;
	if (n > 1 && chance(r, 4))
		n = 1 + rnd_below(&r->rnd, n);
	circle_get(p->buf, r->o.pipe, p->first, buf, n);
	p->first += n;
	p->len -= n;
	return n;
}

void ring_cut(struct ring *r, u16 host)
{
	struct conn *c = r->host[host].links.out.conn;
	u32 i;

	if (!c || c->cut)
		return;
	for (i = 0; i < 2; i++)
		c->pipe[i].len = rnd_below(&r->rnd, c->pipe[i].len + 1);
	c->cut = true;
	r->cut_count++;
}

/*
 * The log of one host
 */

/* A message's payload: a slice of fixed noise, at an offset that depends on @node and @seq */
static const u8 *content(u32 node, u64 seq)
{
	static u64 noise[(DMRING_MSG_MAX + 4096) / 8];
	static bool made;
	u32 i;

	for (i = 0; !made && i < ARRAY_SIZE(noise); i++)
		noise[i] = i * 0x9e3779b97f4a7c15ULL;
	made = true;
	return (const u8 *)noise + (node * 31 + seq * 7) % 4096;
}

/* Check that the next message delivered on @h matches the common order. */
static void check_order(struct host *h, u16 origin, u64 seq)
{
	struct ring *r = h->ring;
	u16 i;

	if (!common_order_agrees(&r->order, h->given, origin, seq))
		fail(r, "order differs from the other hosts", h->core.cfg.node, "");
	for (i = 0; i < r->o.hosts && r->o.order == DMRING_ORDER_SAFE && !r->blind; i++)
		if (r->host[i].core.retain.origin[origin].have_seq < seq ||
		    r->host[i].core.retain.order.have <= h->given)
			fail(r, "delivered, but not safe", h->core.cfg.node, "");
}

/* Move all deliverable records into the index. */
static void log_index(struct host *h)
{
	struct dmring_retain *t = &h->core.retain;
	u64 no;

	while (dmring_core_index(&h->core, &no)) {
		const struct dmring_entry *e = dmring_retain_entry(t, no);

		mock_log_index(&h->log, dmring_core_index_pos(&h->core), no);
		if (e->origin == DMRING_ORIGIN_EVENT || h->ring->o.order == DMRING_ORDER_FIFO)
			continue;
		check_order(h, e->origin, dmring_retain_seq(t, no));
		h->given++;
	}
}

static void log_put(struct host *h, u64 no, const u8 *data, u32 len)
{
	if (!mock_log_store(&h->log, no, data, len))
		fail(h->ring, "the log overflows", h->core.cfg.node, "");
	log_index(h);
}

/* Read record @no, and check its sequence number and content. */
static void reader_take(struct host *h, u64 no)
{
	const struct dmring_entry *e = dmring_retain_entry(&h->core.retain, no);
	static u8 data[DMRING_MSG_MAX];
	u32 node;
	u64 seq;

	if (e->origin == DMRING_ORIGIN_EVENT)
		return;
	node = h->core.view.node[e->origin];
	seq = ++h->seen[e->origin];
	if (dmring_retain_seq(&h->core.retain, no) != seq)
		fail(h->ring, "message lost, duplicated or out of order", h->core.cfg.node, "");
	if (memcmp(data, content(node, seq), mock_log_read(&h->log, no, data, sizeof(data))))
		fail(h->ring, "message corrupted", h->core.cfg.node, "");
}

/*
 * The link thread of one host
 */

static void end_connect(struct links *l)
{
	struct host *h = host_of(l);
	struct ring *r = h->ring;
	struct end *accepted = links_pending(&r->host[h->core.view.succ].links);

	if (!accepted || chance(r, 20)) {
		links_fail(l, &l->out, -ECONNREFUSED);
		return;
	}
	links_open(&l->out, conn_new(r), 0, r->now);
	links_open(accepted, l->out.conn, 1, r->now);
	links_connected(l, r->now);
}

static void check_act(struct links *l, const struct dmring_act *act)
{
	struct host *h = host_of(l);

	if (act->err == -EPROTO || (act->what & DMRING_ACT_DOWN &&
				    act->reason == DMRING_AWAY_PROTOCOL))
		fail(h->ring, "protocol error", h->core.cfg.node, act->why);
}

static void acted(struct links *l)
{
	log_index(host_of(l));
}

static void record_received(struct links *l, struct end *e)
{
	struct host *h = host_of(l);

	if (e->rx.what == DMRING_RX_DELIVER)
		log_put(h, dmring_core_deliver(&h->core, &e->rx), e->body, e->rx.data.len);
	else
		fail(h->ring, "sent twice", h->core.cfg.node, "");
}

static void burst_received(struct links *l, struct end *e, const struct dmring_burst *b)
{
	u64 no = dmring_core_next_no(l->core) - b->count;
	u32 i;

	for (i = 0; i < b->count; i++)
		log_put(host_of(l), no + i, e->body + b->msg[i].at, b->msg[i].len);
}

static u32 put_record(struct links *l, u64 no, u8 *buf)
{
	return mock_log_frame(&host_of(l)->log, no, buf);
}

static const struct links_ops links_ops = {
	.record_max = DMRING_MSG_MAX, .read = end_read, .write = end_write, .close = end_close,
	.connect = end_connect, .acts = check_act, .acted = acted, .came = record_received,
	.unpacked = burst_received, .record = put_record,
};

/*
 * The pump of one host
 */

static void host_send(struct host *h)
{
	struct ring *r = h->ring;
	u32 len, most = dmring_core_max_msg(&h->core);
	const u8 *data;
	bool kick;

	if (!h->next_len)
		h->next_len = 1 + rnd_below(&r->rnd, 1 + (r->o.max_msg ? r->o.max_msg : most));
	len = min(h->next_len - 1, most);
	if (dmring_core_space(&h->core, len, &kick)) {
		r->full += h->core.gate;
		return;
	}
	if (h->sent++ == 0 && !h->core.sizes.final)
		fail(r, "sent before the ring was closed", h->core.cfg.node, "");
	data = content(h->core.cfg.node, dmring_core_own_seq(&h->core) + 1);
	log_put(h, dmring_core_add(&h->core, 0, 0, len), data, len);
	h->next_len = 0;
}

static void host_read(struct host *h, u32 n)
{
	u64 no;

	while (n-- && mock_log_next(&h->log, &no))
		reader_take(h, no);
	dmring_core_read(&h->core, h->log.cursor);
	dmring_core_advance(&h->core, 1 + rnd_below(&h->ring->rnd, 64));
	h->slow |= dmring_core_slow(&h->core);
}

static void host_event(struct host *h)
{
	static const u8 nothing[sizeof(struct dmring_ev)];

	if (dmring_core_event_space(&h->core, sizeof(nothing)))
		return;
	log_put(h, dmring_core_add_event(&h->core, sizeof(nothing)), nothing, sizeof(nothing));
}

/*
 * The invariant checker
 */

static void observe(struct ring *r, u16 o)
{
	const struct dmring_core *own = &r->host[o].core;
	u64 have = ~0ULL, freed = ~0ULL;
	u16 i;

	if (r->blind)
		return;
	for (i = 0; i < r->o.hosts; i++) {
		have = min(have, r->host[i].core.retain.origin[o].have_seq);
		freed = min(freed, r->host[i].core.retain.origin[o].freed_cost);
	}
	for (i = 0; i < r->o.hosts; i++) {
		const struct dmring_origin *at = &r->host[i].core.retain.origin[o];

		if (at->stable_seq > have)
			fail(r, "stable, but missing on some host", i + 1, "");
		if (at->freed_seq > at->stable_seq)
			fail(r, "freed before it was stable", i + 1, "");
		if (r->host[i].core.sizes.final && own->sizes.final &&
		    r->host[i].core.sizes.window != own->sizes.window)
			fail(r, "window sizes differ", i + 1, "");
	}
	if (own->window.released > freed)
		fail(r, "released, but not freed on every host", o + 1, "");
	if (own->retain.origin[o].have_cost - own->window.released > own->sizes.widest &&
	    own->retain.origin[o].have_cost)
		fail(r, "window exceeded", o + 1, "");
	if (own->retain.used > own->cfg.log)
		fail(r, "log size exceeded", o + 1, "");
}

static bool settled(const struct ring *r)
{
	u16 i, o;

	for (i = 0; i < r->o.hosts; i++) {
		const struct host *h = &r->host[i];

		if (!h->core.closed || !core_is_idle(&h->core))
			return false;
		for (o = 0; o < r->o.hosts; o++)
			if (h->seen[o] != r->host[o].sent)
				return false;
	}
	return true;
}

static void stall(struct ring *r, struct host *h)
{
	u64 until = r->now + rnd_below(&r->rnd, 400) * DMRING_NS_PER_MS;

	if (rnd_below(&r->rnd, 2))
		h->stalled = until;
	else
		h->reader_stalled = max(h->reader_stalled, until);
}

static void step(struct ring *r)
{
	struct host *h = &r->host[rnd_below(&r->rnd, r->o.hosts)];

	r->now += rnd_below(&r->rnd, 200000);
	if (!r->quiet) {
		if (chance(r, r->o.cuts))
			ring_cut(r, rnd_below(&r->rnd, r->o.hosts));
		if (chance(r, r->o.stalls))
			stall(r, h);
		if (chance(r, 50))
			host_event(h);
		if (chance(r, 2))
			host_send(h);
	}
	if (r->now >= h->stalled)
		links_run(&h->links, 1 + rnd_below(&r->rnd, 40));
	if (r->now >= h->reader_stalled)
		host_read(h, 1 + rnd_below(&r->rnd, 30));
	else
		host_read(h, 0);
	observe(r, rnd_below(&r->rnd, r->o.hosts));
}

const char *ring_steps(struct ring *r, u64 steps)
{
	while (steps-- && !r->failed)
		step(r);
	return r->failed;
}

const char *ring_settle(struct ring *r)
{
	u32 rounds = 5000 + 500 * r->o.hosts;
	u16 i;

	r->quiet = true;
	for (i = 0; i < r->o.hosts; i++) {
		r->host[i].stalled = 0;
		r->host[i].reader_stalled = 0;
	}
	while (rounds-- && !settled(r))
		if (ring_steps(r, 20))
			return r->failed;
	if (!settled(r))
		fail(r, "the ring does not settle", 0, "deadlock");
	return r->failed;
}

static void host_boot(struct ring *r, u16 i)
{
	struct host *h = &r->host[i];
	struct dmring_core_cfg cfg = {
		.name = "ring", .node = i + 1, .inc = next_random(&r->rnd) | 1, .log = r->o.log[i],
		.max_msg = r->o.cfg_max, .dead_ms = 150, .identify = r->o.identify,
		.network = true, .order = r->o.order, .newest = r->o.newest[i],
	};

	h->ring = r;
	h->links = (struct links){
		.ops = &links_ops, .host = h, .core = &h->core, .now = &r->now, .rnd = &r->rnd,
	};
	if (mock_log_init(&h->log, &h->core, &cfg, r->o.hosts, 0, r->text))
		r->failed = r->text;
}

static void host_drop(struct host *h)
{
	links_free(&h->links);
	mock_log_free(&h->log);
	memset(h, 0, sizeof(*h));
}

void ring_restart(struct ring *r, u16 host)
{
	r->blind = true;
	host_drop(&r->host[host]);
	host_boot(r, host);
}

struct ring *ring_new(const struct ring_opts *o)
{
	struct ring *r = calloc(1, sizeof(*r));
	u16 i;

	r->o = *o;
	r->rnd = o->seed;
	r->now = 1000000000ULL;
	for (i = 0; i < o->hosts; i++)
		host_boot(r, i);
	return r;
}

void ring_free(struct ring *r)
{
	u16 i;

	for (i = 0; i < r->o.hosts; i++)
		host_drop(&r->host[i]);
	free(r->order.message);
	free(r);
}
