// SPDX-License-Identifier: GPL-2.0-only
/* One host of the scalability benchmark: its log, senders, reader and link thread. */
#include "scale.h"

/* Header of a test message. The rest is a slice of random text, starting at offset @from. */
struct tag {
	u32 node, from;
	u64 seq;
};

static u8 text[2 * SIZE_MAX_MSG];

static void text_init(void)
{
	u64 rnd = 1;
	u32 i;

	for (i = 0; i < sizeof(text) && !text[sizeof(text) - 1]; i++)
		text[i] = next_random(&rnd) | 1;
}

/*
 * The log
 */

static void delivered(struct host *h, u32 node, u64 seq)
{
	struct ring *r = h->ring;
	struct message *m = &r->host[node - 1].msg[seq - 1];

	if (++m->hosts < r->o.hosts)
		return;
	if (m->hosts > r->o.hosts)
		ring_fail(r, "message duplicated", h->no + 1, "");
	if (r->everywhere++ == r->steady)
		r->steady_at = h->clock;
	if (r->everywhere > r->steady)
		sample_add(&r->latency, h->clock - m->at);
	r->last_at = h->clock;
}

/* Read a record, and check its sequence number and content. */
static void reader_take(struct host *h, u64 no)
{
	const struct dmring_entry *e = dmring_retain_entry(&h->core.retain, no);
	static u8 data[SIZE_MAX_MSG];
	struct tag tag;
	u32 len;

	if (e->origin == DMRING_ORIGIN_EVENT)
		return;
	len = mock_log_read(&h->log, no, data, sizeof(data));
	memcpy(&tag, data, sizeof(tag));
	if (tag.node != h->core.view.node[e->origin] || tag.seq != ++h->seen[e->origin])
		return ring_fail(h->ring, "message lost, duplicated or out of order", h->no + 1,
				 "");
	if (tag.from > SIZE_MAX_MSG || len != h->ring->o.size ||
	    memcmp(data + sizeof(tag), text + tag.from, len - sizeof(tag)))
		return ring_fail(h->ring, "message corrupted", h->no + 1, "");
	if (h->ring->o.order != DMRING_ORDER_FIFO &&
	    !common_order_agrees(&h->ring->order, h->given++, e->origin, tag.seq))
		ring_fail(h->ring, "order differs from the other hosts", h->no + 1, "");
	delivered(h, tag.node, tag.seq);
}

/* Deliver and read all records that are ready. */
static void log_index(struct host *h)
{
	u64 no;

	while (dmring_core_index(&h->core, &no)) {
		mock_log_index(&h->log, dmring_core_index_pos(&h->core), no);
		while (!h->ring->failed && mock_log_next(&h->log, &no))
			reader_take(h, no);
	}
	dmring_core_read(&h->core, h->log.cursor);
	dmring_core_advance(&h->core, h->core.retain.mask + 1);
}

static void log_put(struct host *h, u64 no, const u8 *data, u32 len)
{
	if (!mock_log_store(&h->log, no, data, len))
		ring_fail(h->ring, "the log overflows", h->no + 1, "");
	log_index(h);
}

/*
 * The members
 */

static struct message *next_message(struct host *h)
{
	if (h->msgs == h->msg_size) {
		h->msg_size = 2 * h->msg_size + 64;
		h->msg = realloc(h->msg, h->msg_size * sizeof(*h->msg));
	}
	return &h->msg[h->msgs++];
}

bool host_send(struct host *h)
{
	struct ring *r = h->ring;
	struct tag tag = { .node = h->no + 1, .seq = h->msgs + 1 };
	u8 data[SIZE_MAX_MSG];
	bool kick;

	h->clock = max(h->clock, r->now);
	if (dmring_core_space(&h->core, r->o.size, &kick))
		return false;
	tag.from = next_random(&r->rnd) % SIZE_MAX_MSG;
	memcpy(data, &tag, sizeof(tag));
	memcpy(data + sizeof(tag), text + tag.from, r->o.size - sizeof(tag));
	*next_message(h) = (struct message){ .at = h->clock };
	r->accepted++;
	log_put(h, dmring_core_add(&h->core, 0, 0, r->o.size), data, r->o.size);
	host_wake(h, h->clock);
	return true;
}

static void members(struct host *h)
{
	struct ring *r = h->ring;

	while (r->accepted < r->flood && host_send(h))
		;
}

/*
 * The link thread
 */

static struct host *host_of(struct links *l)
{
	return l->host;
}

/* Processing a frame takes 0.5 to 1.5 times FRAME_TIME. */
static u64 frame_time(struct ring *r)
{
	return FRAME_TIME / 2 + next_random(&r->rnd) % FRAME_TIME;
}

static int end_read(struct links *l, struct end *e, u8 *buf, u32 len)
{
	struct host *h = host_of(l);
	bool whole;
	int n = net_read(e, buf, len, h->clock, &whole);

	if (whole)
		h->clock += frame_time(h->ring);
	return n;
}

static int end_write(struct links *l, struct end *e, const u8 *buf, u32 len)
{
	net_write(e, buf, len, host_of(l)->clock);
	return len;
}

static void end_close(struct links *l, struct end *e)
{
	net_close(e, host_of(l)->clock);
}

static void end_connect(struct links *l)
{
	struct host *h = host_of(l), *to = &h->ring->host[h->core.view.succ];
	struct end *accepted = links_pending(&to->links);

	if (!accepted)
		return ring_fail(h->ring, "too many pending connections", h->no + 1, "");
	net_open(h, &l->out, to, accepted, h->clock);
	links_connected(l, h->clock);
}

static void check_act(struct links *l, const struct dmring_act *act)
{
	struct host *h = host_of(l);

	if (!(act->what & DMRING_ACT_DOWN))
		return;
	if (act->reason != DMRING_AWAY_SILENT || !h->ring->host[act->node - 1].silent)
		ring_fail(h->ring, "a link goes down", h->no + 1, act->why);
	h->noticed[h->core.in.state == DMRING_SESSION_STREAM ? DMRING_OUT : DMRING_IN] = h->clock;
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
		ring_fail(h->ring, "sent twice", h->no + 1, "");
}

static void burst_received(struct links *l, struct end *e, const struct dmring_burst *b)
{
	struct host *h = host_of(l);

	if (!mock_log_store_burst(&h->log, b, e->body))
		ring_fail(h->ring, "the log overflows", h->no + 1, "");
	h->clock += (b->count - 1) * FRAME_TIME;
	log_index(h);
}

static const struct links_ops links_ops = {
	.record_max = SIZE_MAX_MSG, .read = end_read, .write = end_write, .close = end_close,
	.connect = end_connect, .acts = check_act, .acted = acted, .came = record_received,
	.unpacked = burst_received,
};

/* Frames for one socket call */
struct send_buffer {
	u8 buf[GATHER_MAX];
	u32 frame[GATHER_RECORDS + 4];
	u32 len, frames;
};

static void add_frame(struct send_buffer *b, u32 len, u64 *counter)
{
	if (!len)
		return;
	b->frame[b->frames++] = len;
	b->len += len;
	*counter += len;
}

static u32 put_burst(struct host *h, u64 no, u32 count, u8 *buf)
{
	u8 *p = buf + DMRING_WIRE_DATA;
	u32 i;

	for (i = 0; i < count; i++) {
		u32 len = mock_log_read(&h->log, no + i, p + DMRING_WIRE_LEN, SIZE_MAX_MSG);

		p = dmring_wire_pack(p, len) + len;
	}
	dmring_core_put_burst(&h->core, no, p - buf - DMRING_WIRE_DATA, NULL, buf);
	h->clock += (count - 1) * FRAME_TIME;
	return p - buf;
}

static void add_records(struct host *h, struct send_buffer *b)
{
	struct traffic *t = &h->ring->traffic;
	u32 left = GATHER_RECORDS;
	u64 no;

	while (left && b->len < GATHER_BYTES && dmring_core_next(&h->core, &no)) {
		u32 count = min(dmring_core_packable(&h->core, no) ?: 1, left);
		u8 *at = b->buf + b->len;
		u32 len = count > 1 ? put_burst(h, no, count, at) : mock_log_frame(&h->log, no, at);

		left -= count;
		add_frame(b, len, &t->headers);
		t->headers -= count * h->ring->o.size;
		t->payload += count * h->ring->o.size;
		dmring_core_sent(&h->core, no + count - 1);
	}
}

static void gather(struct host *h, struct end *e, struct send_buffer *b)
{
	enum dmring_dir dir = e == &h->links.out ? DMRING_OUT : DMRING_IN;
	struct traffic *t = &h->ring->traffic;
	struct dmring_core *c = &h->core;

	b->len = 0;
	b->frames = 0;
	if (e->hello)
		add_frame(b, dmring_core_put_hello(c, b->buf), &t->beats);
	e->hello = false;
	if (dmring_core_beat_due(c, dir, h->clock))
		add_frame(b, dmring_core_put_beat(c, dir, b->buf + b->len), &t->beats);
	if (dir == DMRING_IN || c->out.state != DMRING_SESSION_STREAM)
		return;
	add_records(h, b);
	add_frame(b, dmring_core_put_order(c, b->buf + b->len), &t->orders);
	if (b->frames || dmring_core_acks_alone(c, h->clock))
		add_frame(b, dmring_core_acks(c, b->buf + b->len), &t->acks);
}

/* Send one batch. Returns true if more may be pending. */
static bool send_batch(struct host *h, struct end *e)
{
	static struct send_buffer b;
	u32 i, at = 0;

	if (!e->conn || !net_has_space(e))
		return false;
	gather(h, e, &b);
	for (i = 0; i < b.frames; i++)
		h->clock += frame_time(h->ring);
	for (i = 0; i < b.frames; i++) {
		net_write(e, b.buf + at, b.frame[i], h->clock);
		at += b.frame[i];
	}
	if (b.frames)
		dmring_core_tx_done(&h->core, e == &h->links.out ? DMRING_OUT : DMRING_IN,
				    h->clock);
	return b.frames;
}

static bool is_full(const struct end *e)
{
	return e->conn && !net_has_space(e);
}

static u64 next_run(const struct host *h)
{
	const struct links *l = &h->links;
	u64 at = dmring_core_deadline_full(&h->core, is_full(&l->out), is_full(&l->in));
	u32 i;

	at = min(at, net_arrives(&l->in));
	at = min(at, net_arrives(&l->out));
	for (i = 0; i < LINKS_PENDING; i++)
		if (!l->pend[i].waits)
			at = min(at, net_arrives(&l->pend[i]));
	return max(at, h->clock);
}

static void receive(struct host *h, struct end *e)
{
	u32 records = RECEIVE_PASS / (h->ring->o.size + DMRING_WIRE_DATA), reads = 3 * records;
	u64 end = dmring_core_next_no(&h->core) + records;

	while (reads-- && dmring_core_next_no(&h->core) < end && e->conn &&
	       links_pull(&h->links, e))
		;
}

void host_run(struct host *h)
{
	struct links *l = &h->links;
	bool more = false;
	u32 i;

	h->clock = max(h->clock, h->ring->now);
	h->run_at = NEVER;
	if (h->silent)
		return;
	for (i = 0; i < LINKS_PENDING; i++)
		receive(h, &l->pend[i]);
	receive(h, &l->in);
	receive(h, &l->out);
	links_tick(l);
	members(h);
	log_index(h);
	for (i = 0; i < GATHER_PASS && send_batch(h, &l->out); i++)
		more = i == GATHER_PASS - 1;
	send_batch(h, &l->in);
	host_wake(h, more ? h->clock : next_run(h));
}

/*
 * Boot and clean-up
 */

void host_boot(struct ring *r, u16 no)
{
	struct host *h = &r->host[no];
	struct dmring_core_cfg cfg = {
		.name = "ring", .node = no + 1, .inc = next_random(&r->rnd) | 1, .log = r->o.log,
		.dead_ms = DMRING_DEFAULT_DEAD_MS, .adaptive_dead = true, .network = true,
		.order = r->o.order,
	};

	text_init();
	h->ring = r;
	h->no = no;
	h->links = (struct links){
		.ops = &links_ops, .host = h, .core = &h->core, .now = &h->clock, .rnd = &r->rnd,
	};
	h->clock = r->now;
	if (mock_log_init(&h->log, &h->core, &cfg, r->o.hosts, r->now, r->text))
		r->failed = r->text;
}

void host_free(struct host *h)
{
	links_free(&h->links);
	mock_log_free(&h->log);
	free(h->msg);
}
