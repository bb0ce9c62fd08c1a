// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: wire frames, and the core's authentication, links, order and views
 *
 *	host 1 ==> host 2 ==> ... ==> host N ==> host 1		real cores, N <= 4
 *	       ^ frames are changed, dropped, repeated, replayed or invented here
 *
 * The input is three digits (hosts, order, flags) and a list of operations: a letter of ops[], a
 * host, and the operation's arguments. A false neighbour can break the ring's guarantees, so the
 * checks are those that each host must keep alone. The module's memory safety relies on them.
 *
 * Covers: kmod/core/[a-z]*.c
 * Links: selftests/lib/links.c
 */
#include "../../lib/frames.h"
#include "../../lib/links.h"
#include "../../lib/random.h"
#include "fuzz.h"

#define HOSTS		4
#define LOG		((u32)DMRING_LOG_MIN)
#define SLOTS		(LOG / DMRING_COST_MIN)
#define PIPE		32768
#define STEPS		400	/* of link threads, for one input */
#define FRAME_TYPES	16
#define KEYS		4	/* key N consists of bytes with the value N */

/* The third byte of the input */
#define IDENTIFY	0x01
#define BURSTS		0x02	/* receive separate frames in bursts */
#define SMALL_MAX	0x04	/* host 1 has a smaller "max" than the other hosts */
#define COORDINATED	0x08
#define MIXED		0x80	/* host 2 supports only the previous protocol version */

struct pipe {
	u32 head, tail;
	u8 data[PIPE];
};

/* Side 0 has connected. Side s writes pipe[s]. */
struct conn {
	u64 opened;	/* ring.clock */
	bool open[2];
	struct pipe pipe[2];
};

/* What the log would hold. The payload after @start is zeros. */
struct record {
	u32 len;
	bool delivered;
	u8 start[DMRING_WIRE_UNICAST];
};

/* What happens to the next frame of @type that a host sends; nothing if @type is 0 */
struct tampering {
	u8 type;
	u8 copies;
	u8 at;
	u8 add;
};

struct frame {
	u32 len;
	u8 data[256];
};

struct host {
	struct dmring_core core;
	struct links links;
	struct tampering tampering;
	struct frame last[2][FRAME_TYPES];	/* sent on each side, by type; AUTH: 8 + step */
	struct conn *stranger;			/* the last connection that no host opened */
	u64 proved[2][KEYS];			/* ring.clock of its last proof, by side */
	struct record record[SLOTS];
	struct dmring_entry *table;
	struct dmring_place *places;
};

static struct {
	u8 count, order, flags;
	bool honest;		/* so far all hosts have followed the protocol */
	bool has_restarted;
	u32 steps;
	u64 now, rnd;
	u64 clock;		/* orders connections and proofs */
	u32 attempt;
	u8 stay, join;		/* sets of hosts in the last view change */
	struct dmring_view_record next;
} ring;

static struct host hosts[HOSTS];

static u8 bit_of(const struct host *h)
{
	return 1 << (h - hosts);
}

#define for_each_host(h, set) \
	for (struct host *h = hosts; h < hosts + HOSTS; h++) if ((set) & bit_of(h))

/*
 * Frames
 */

/* Decoders read only the head, and ignore no bit of it: a valid frame has one encoding. */
static void check_frame(const u8 *buf, u32 size)
{
	struct dmring_frame f;
	u8 *head;

	if (size < DMRING_WIRE_HDR || dmring_wire_frame(buf, &f, NULL))
		return;
	FUZZ_ASSERT(f.head >= DMRING_WIRE_HDR && f.head <= DMRING_WIRE_HEAD_MAX);
	FUZZ_ASSERT(f.body <= DMRING_MSG_MAX && f.head + f.body == f.len);
	if (size < f.head)
		return;
	head = fuzz_copy(buf, f.head);
	FUZZ_ASSERT(frame_has_one_encoding(head));
	free(head);
}

/* Error messages go to the kernel log and to terminals. */
static void check_text(const char *text, size_t size)
{
	FUZZ_ASSERT(strnlen(text, size) < size);
	for (; *text; text++)
		FUZZ_ASSERT((u8)*text >= ' ' && *text != 0x7f);
}

/*
 * The log
 */

static struct record *record_of(struct host *h, u64 no)
{
	FUZZ_ASSERT(no >= dmring_core_first(&h->core) && no < dmring_core_next_no(&h->core));
	return &h->record[no % SLOTS];
}

static void store(struct host *h, u64 no, const u8 *payload, u32 len)
{
	struct record *r = record_of(h, no);

	*r = (struct record){ .len = len };
	if (payload)
		memcpy(r->start, payload, min_t(u32, len, sizeof(r->start)));
}

static void store_burst(struct host *h, const struct dmring_burst *b)
{
	u64 first = dmring_core_next_no(&h->core) - b->count;
	bool delivered = dmring_core_index_burst(&h->core, b);

	for (u32 i = 0; i < b->count; i++) {
		FUZZ_ASSERT(!b->has_headers || dmring_headers_fit(b->headers[i], b->msg[i].len));
		store(h, first + i, NULL, b->msg[i].len);
		record_of(h, first + i)->delivered = delivered;
	}
}

/* The log never overflows, and each delivered record is in it and is delivered once. */
static void pump(struct links *l)
{
	struct host *h = l->host;
	struct dmring_core *c = &h->core;
	u64 no;

	FUZZ_ASSERT(c->retain.used <= LOG);
	FUZZ_ASSERT(dmring_core_next_no(c) - dmring_core_first(c) <= SLOTS);
	while (dmring_core_index(c, &no)) {
		FUZZ_ASSERT(!record_of(h, no)->delivered && dmring_core_delivered(c, no));
		record_of(h, no)->delivered = true;
	}
}

static bool payload_ok(struct links *l, struct end *e, const u8 *payload)
{
	struct dmring_unicast unicast;
	struct dmring_act act = { 0 };
	struct dmring_ev ev;

	if (e->rx.data.type == DMRING_REC_EVENT)
		dmring_core_ring_event(l->core, ring.now, 0, &e->rx, payload, &ev, &act);
	else if (e->rx.data.type == DMRING_REC_UNICAST)
		dmring_core_unicast(l->core, ring.now, 0, &e->rx, payload, &unicast, &act);
	links_act(l, e, &act);
	return !act.err;
}

static void receive_burst(struct host *h, struct end *e)
{
	struct pipe *p = &e->conn->pipe[!e->side];
	u32 size = min(p->tail - p->head, 2048U), len;
	u8 *rest = fuzz_copy(p->data + p->head, size);
	struct dmring_burst b;

	dmring_burst_init(&b, e->rx.data.type, DMRING_BURST_MAX, LOG);
	len = dmring_core_deliver_burst(&h->core, &e->rx, rest, size, &b);
	FUZZ_ASSERT(len <= size);
	for (u32 i = 0; i < b.count; i++)
		FUZZ_ASSERT((u64)b.msg[i].at + b.msg[i].len <= len);
	if (len)
		store_burst(h, &b);
	p->head += len;
	free(rest);
}

static void received(struct links *l, struct end *e)
{
	u8 *payload;

	if (e->rx.what != DMRING_RX_DELIVER)
		return;
	FUZZ_ASSERT(e == &l->in && e->rx.data.len <= dmring_core_max_msg(l->core));
	payload = fuzz_copy(e->body, e->frame.body);
	if (payload_ok(l, e, payload)) {
		store(l->host, dmring_core_deliver(l->core, &e->rx), payload, e->rx.data.len);
		pump(l);
		if (ring.flags & BURSTS)
			receive_burst(l->host, e);
		pump(l);
	}
	free(payload);
}

static void unpacked(struct links *l, struct end *e, const struct dmring_burst *b)
{
	FUZZ_ASSERT(e == &l->in);
	FUZZ_ASSERT(b->count || l->core->retain.express);
	if (!b->count)
		return;

	for (u32 i = 0; i < b->count; i++) {
		FUZZ_ASSERT(b->msg[i].len <= dmring_core_max_msg(l->core));
		FUZZ_ASSERT((u64)b->msg[i].at + b->msg[i].len <= e->frame.body);
	}
	store_burst(l->host, b);
	pump(l);
}

static u32 put_record(struct links *l, u64 no, u8 *buf)
{
	const struct record *r = record_of(l->host, no);
	u16 origin = dmring_retain_entry(&l->core->retain, no)->origin;
	u32 body = dmring_core_body(l->core, no, r->len), head;
	struct dmring_ident id = { .pid = 1 };

	FUZZ_ASSERT(origin < l->core->view.count && body <= r->len);
	id.node = l->core->view.node[origin];
	head = dmring_core_data(l->core, no, r->len, ring.flags & IDENTIFY ? &id : NULL, buf);
	memset(buf + head, 0, body);
	memcpy(buf + head, r->start, min_t(u32, body, sizeof(r->start)));
	return head + body;
}

/*
 * Connections
 */

static bool pipe_put(struct pipe *p, const u8 *data, u32 len)
{
	if (p->head == p->tail)
		p->head = p->tail = 0;
	if (len > PIPE - p->tail)
		return false;
	memcpy(p->data + p->tail, data, len);
	p->tail += len;
	return true;
}

static void forge(struct pipe *p, const u8 *data, u32 len)
{
	ring.honest = false;
	check_frame(data, len);
	pipe_put(p, data, len);
}

static void tamper(struct tampering *t, struct pipe *p, const u8 *frame, u32 len)
{
	u8 *copy = fuzz_copy(frame, len);

	ring.honest = false;
	copy[t->at % len] += t->add;
	for (u8 i = 0; i < t->copies; i++)
		forge(p, copy, len);
	t->type = 0;
	free(copy);
}

/* Takes a whole frame or nothing, so @buf always starts with a header. */
static int end_write(struct links *l, struct end *e, const u8 *buf, u32 len)
{
	struct pipe *p = &e->conn->pipe[e->side];
	struct host *h = l->host;
	struct frame *last = &h->last[e->side][buf[4] == DMRING_FRAME_AUTH ? 8 + buf[8] : buf[4]];

	if (!e->conn->open[!e->side])
		return -EPIPE;
	last->len = min_t(u32, len, sizeof(last->data));
	memcpy(last->data, buf, last->len);
	if (buf[4] == DMRING_FRAME_AUTH && buf[8] != DMRING_AUTH_REQUEST)
		h->proved[e->side][h->core.auth.key[0][0]] = ++ring.clock;
	if (h->tampering.type != buf[4])
		return pipe_put(p, buf, len) ? len : 0;
	tamper(&h->tampering, p, buf, len);
	return len;
}

static int end_read(struct links *l, struct end *e, u8 *buf, u32 len)
{
	struct pipe *p = &e->conn->pipe[!e->side];

	if (p->head == p->tail)
		return e->conn->open[!e->side] ? 0 : -ECONNRESET;
	len = min(len, p->tail - p->head);
	memcpy(buf, p->data + p->head, len);
	p->head += len;
	return len;
}

static void end_close(struct links *l, struct end *e)
{
	e->conn->open[e->side] = false;
	if (!e->conn->open[!e->side])
		free(e->conn);
}

/* Returns NULL if @to has too many pending connections. */
static struct conn *connect_to(struct host *to)
{
	struct end *e = links_pending(&to->links);
	struct conn *c = e ? malloc(sizeof(*c)) : NULL;

	if (!c)
		return NULL;
	for (int side = 0; side < 2; side++) {
		c->open[side] = true;
		c->pipe[side].head = c->pipe[side].tail = 0;
	}
	c->opened = ++ring.clock;
	links_open(e, c, 1, ring.now);
	return c;
}

static void end_connect(struct links *l)
{
	u32 node = dmring_core_succ(l->core);
	struct conn *c = node <= HOSTS ? connect_to(&hosts[node - 1]) : NULL;
	struct dmring_act act;

	if (c) {
		links_open(&l->out, c, 0, ring.now);
		links_connected(l, ring.now);
		return;
	}
	dmring_core_down(l->core, DMRING_OUT, ring.now, 0, -ECONNREFUSED, &act);
	links_act(l, &l->out, &act);
}

static void check_act(struct links *l, const struct dmring_act *act)
{
	check_text(act->why, sizeof(act->why));
	FUZZ_ASSERT(act->err <= 0 && act->err > -4096);
	/* A pending connection has no node. It may get a REFUSE, which it silently rejects. */
	FUZZ_ASSERT(!ring.honest || act->err != -EPROTO || !act->node);
	FUZZ_ASSERT(!(act->what & DMRING_ACT_CONNECT) || dmring_core_succ(l->core));
}

/* If all hosts follow the protocol, each has what any host of the same ring calls stable. */
static void check_stable(const struct dmring_core *c)
{
	if (!ring.honest || ring.has_restarted || c->view.count < 2)
		return;

	for (u16 i = 0; i < c->view.count; i++) {
		const struct dmring_retain *r = &hosts[i].core.retain;

		FUZZ_ASSERT(c->retain.order.stable <= r->order.have);
		for (u16 o = 0; o < c->view.count; o++)
			FUZZ_ASSERT(c->retain.origin[o].stable_seq <= r->origin[o].have_seq);
	}
}

/* Has host @node proved a key that @c accepts, since the connection of @e was opened? */
static bool has_proved(const struct dmring_core *c, u32 node, const struct end *e)
{
	for (u8 i = 0; i < c->auth.keys && node <= HOSTS; i++)
		if (hosts[node - 1].proved[!e->side][c->auth.key[i][0]] > e->conn->opened)
			return true;
	return false;
}

/* A host with a key has links only after a fresh proof by its neighbour. */
static void acted(struct links *l)
{
	const struct dmring_core *c = l->core;

	if (c->auth.keys && c->in.state >= DMRING_SESSION_HANDSHAKE)
		FUZZ_ASSERT(has_proved(c, dmring_core_pred(c), &l->in));
	if (c->auth.keys && c->out.state == DMRING_SESSION_STREAM)
		FUZZ_ASSERT(has_proved(c, dmring_core_succ(c), &l->out));
	pump(l);
}

static const struct links_ops links_ops = {
	.record_max = LOG, .read = end_read, .write = end_write, .close = end_close,
	.connect = end_connect, .acts = check_act, .acted = acted, .came = received,
	.unpacked = unpacked, .record = put_record,
};

/*
 * Operations on one host
 */

static void boot(struct host *h)
{
	static const u32 nodes[HOSTS] = { 1, 2, 3, 4 };
	struct dmring_core_cfg cfg = {
		.name = "fuzz", .node = h - hosts + 1, .inc = next_random(&ring.rnd) | 1,
		.log = LOG, .dead_ms = 1000, .order = ring.order, .network = true,
		.max_msg = ring.flags & SMALL_MAX && h == hosts ? 200 : 0,
		.identify = ring.flags & IDENTIFY, .coordinated = ring.flags & COORDINATED,
		.newest = ring.flags & MIXED && h == hosts + 1 ? DMRING_WIRE_OLDEST : 0,
	};

	h->links = (struct links){
		.ops = &links_ops, .host = h, .core = &h->core, .now = &ring.now, .rnd = &ring.rnd,
	};
	h->table = calloc(SLOTS, sizeof(*h->table));
	h->places = ring.order == DMRING_ORDER_FIFO ? NULL : calloc(SLOTS, sizeof(*h->places));
	FUZZ_ASSERT(!dmring_core_init(&h->core, &cfg, h->table, h->places, SLOTS, NULL));
	if (!cfg.coordinated && cfg.node <= ring.count)
		FUZZ_ASSERT(!dmring_core_set_hosts(&h->core, nodes, ring.count,
						   ring.now - DMRING_SETTLE, NULL));
}

static void drop_stranger(struct host *h)
{
	if (h->stranger)
		end_close(NULL, &(struct end){ .conn = h->stranger });
	h->stranger = NULL;
}

static void shut_down(struct host *h)
{
	drop_stranger(h);
	links_free(&h->links);
	free(h->table);
	free(h->places);
}

static void op_restart(struct host *h, struct fuzz_input *in)
{
	ring.has_restarted = true;
	shut_down(h);
	boot(h);
}

static void set_auth(struct host *h, const struct dmring_auth_cfg *auth)
{
	u32 close = dmring_core_set_auth(&h->core, auth);
	struct dmring_act act[2] = { 0 };

	for (int i = 0; i < LINKS_PENDING; i++)
		links_close(&h->links, &h->links.pend[i]);
	for (int dir = 0; dir < 2; dir++)
		if (close & 1 << dir)
			dmring_core_down(&h->core, dir, ring.now, 0, -EKEYEXPIRED, &act[dir]);
	links_act(&h->links, &h->links.in, &act[DMRING_IN]);
	links_act(&h->links, &h->links.out, &act[DMRING_OUT]);
}

/* Arguments: the set of hosts, the number of keys, and the first key */
static void op_keys(struct host *unused, struct fuzz_input *in)
{
	struct dmring_auth_cfg auth = { .mac = links_mac };
	u8 set = fuzz_byte(in), first;

	auth.keys = fuzz_byte(in) % 3;
	first = fuzz_byte(in);
	for (u8 i = 0; i < auth.keys; i++)
		memset(auth.key[i], (first + i) % KEYS, DMRING_KEY_SIZE);
	for_each_host(h, set)
		set_auth(h, &auth);
}

static void op_step(struct host *h, struct fuzz_input *in)
{
	ring.steps++;
	links_run(&h->links, LINKS_ALL);
	check_stable(&h->core);
}

/* A freed record may be overwritten, so it must not be delivered later. */
static void op_read(struct host *h, struct fuzz_input *in)
{
	struct dmring_core *c = &h->core;
	u64 used = c->retain.used;

	dmring_core_read(c, dmring_core_index_pos(c) + 1);
	FUZZ_ASSERT(dmring_core_advance(c, SLOTS) <= used);
	FUZZ_ASSERT(dmring_core_first(c) <= dmring_core_next_no(c));
	FUZZ_ASSERT(!c->retain.used == (dmring_core_first(c) == dmring_core_next_no(c)));
}

static void op_describe(struct host *h, struct fuzz_input *in)
{
	char why[DMRING_RING_WHY];

	dmring_core_why(&h->core, why);
	check_text(why, sizeof(why));
	FUZZ_ASSERT(dmring_core_deadline(&h->core) <=
		    dmring_core_deadline_full(&h->core, true, true));
	FUZZ_ASSERT(!dmring_core_owes_acks(&h->core) || dmring_core_acks_due(&h->core));
	FUZZ_ASSERT(!dmring_core_slow(&h->core) || h->core.retain.used);
}

static bool send_record(struct host *h, u16 flags, const u8 *payload, u32 len)
{
	bool kick;

	if (dmring_core_space(&h->core, len, &kick))
		return false;
	store(h, dmring_core_add(&h->core, 0, flags, len), payload, len);
	pump(&h->links);
	return true;
}

/* Arguments: the count, and the square root of the length */
static void op_messages(struct host *h, struct fuzz_input *in)
{
	u32 count = fuzz_byte(in), root = fuzz_byte(in);

	while (count-- && send_record(h, 0, NULL, root * root))
		;
}

static void op_burst(struct host *h, struct fuzz_input *in)
{
	u32 count = fuzz_byte(in), len = fuzz_byte(in);
	bool has_topics = len & 1;
	struct dmring_burst b;

	dmring_burst_init(&b, has_topics ? DMRING_REC_TOPIC : DMRING_REC_DATA, count, LOG);
	dmring_core_limit_burst(&h->core, h->core.view.self, &b);
	while (dmring_burst_add(&b, 0, len))
		;
	if (!b.count)
		return;
	dmring_core_add_burst(&h->core, 0, 0, &b);
	store_burst(h, &b);
}

static void op_event(struct host *h, struct fuzz_input *in)
{
	if (!dmring_core_event_space(&h->core, DMRING_WIRE_EV))
		store(h, dmring_core_add_event(&h->core, DMRING_WIRE_EV), NULL, DMRING_WIRE_EV);
}

static void op_departure(struct host *h, struct fuzz_input *in)
{
	struct dmring_ev ev = {
		.what = DMRING_EV_LEFT, .reason = DMRING_REASON_NETNS, .node = h->core.cfg.node,
	};
	u8 payload[DMRING_WIRE_EV];

	send_record(h, DMRING_ENTRY_EVENT, payload, dmring_wire_put_ev(payload, &ev));
}

/* Arguments: the destination, and the length of the payload */
static void op_unicast(struct host *h, struct fuzz_input *in)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REQUEST, .dest = fuzz_byte(in) % HOSTS + 1,
		.from = h->core.cfg.node, .no = 1, .name = "service",
	};
	u8 payload[DMRING_WIRE_UNICAST];
	u32 len = dmring_unicast_put(payload, &p) + fuzz_byte(in);

	if (p.dest != p.from)
		send_record(h, DMRING_ENTRY_UNICAST, payload, len);
}

/*
 * Operations on the network
 */

/* Argument: the number of rounds in which all hosts run and read */
static void op_rounds(struct host *first, struct fuzz_input *in)
{
	for (u8 rounds = fuzz_byte(in) % 16; rounds--; ring.now += DMRING_NS_PER_MS) {
		for (int i = 0; i < HOSTS; i++) {
			op_step(&hosts[(first - hosts + i) % HOSTS], in);
			op_read(&hosts[(first - hosts + i) % HOSTS], in);
		}
	}
}

static void op_wait(struct host *h, struct fuzz_input *in)
{
	ring.now += fuzz_byte(in) * 16 * DMRING_NS_PER_MS;
}

/* The host's OUT link loses what is in flight, and breaks. */
static void op_cut(struct host *h, struct fuzz_input *in)
{
	struct end *e = &h->links.out;
	struct dmring_act act;
	int err;

	if (!e->conn)
		return;
	e->conn->pipe[0].tail = e->conn->pipe[0].head;
	err = -(int)fuzz_byte(in) ?: -EIO;
	/* ICMP can make a socket fail with EPROTO, which the checks take for a false neighbour. */
	ring.honest &= err != -EPROTO;
	dmring_core_down(&h->core, DMRING_OUT, ring.now, 0, err, &act);
	links_act(&h->links, e, &act);
	links_close(&h->links, e);
}

/* Returns false if @h rejects a copy of record @no of @from. */
static bool copy_record(struct host *h, struct host *from, u64 no)
{
	static u8 buf[DMRING_WIRE_DATA_MAX + LOG];
	struct dmring_unicast unicast;
	struct dmring_frame f;
	struct dmring_rx rx;

	put_record(&from->links, no, buf);
	if (dmring_core_copy(&h->core, buf, &f, &rx, NULL))
		return false;
	if (rx.what != DMRING_RX_DELIVER)
		return true;
	if (rx.data.type == DMRING_REC_UNICAST &&
	    dmring_core_check_unicast(&h->core, &rx, buf + f.head, &unicast, NULL))
		return false;

	store(h, dmring_core_deliver(&h->core, &rx), buf + f.head, rx.data.len);
	pump(&h->links);
	return true;
}

/* The host gets express copies. Arguments: from which host, and how many records of its log */
static void op_copies(struct host *h, struct fuzz_input *in)
{
	struct host *from = &hosts[fuzz_byte(in) % HOSTS];
	struct dmring_retain *r = &from->core.retain;
	u64 no = dmring_retain_first_in_view(r), end = no + fuzz_byte(in);

	if (!h->core.retain.express || !h->core.gate)
		return;

	for (; no < min(end, r->next); no++) {
		u16 origin = dmring_retain_entry(r, no)->origin;

		if (origin == DMRING_ORIGIN_EVENT || origin == h->core.view.self)
			continue;
		FUZZ_ASSERT(copy_record(h, from, no) || !ring.honest || ring.has_restarted);
	}
}

/* Argument: how many steps the IN link reads. It may stop between a header and its payload. */
static void op_pull(struct host *h, struct fuzz_input *in)
{
	for (u8 steps = fuzz_byte(in) % 8; steps && h->links.in.conn; steps--)
		links_pull(&h->links, &h->links.in);
}

/* Arguments: the members of struct tampering */
static void op_tamper(struct host *h, struct fuzz_input *in)
{
	h->tampering.type = fuzz_byte(in) % FRAME_TYPES;
	h->tampering.copies = fuzz_byte(in) % 3;
	h->tampering.at = fuzz_byte(in);
	h->tampering.add = fuzz_byte(in);
}

/* The way of forged bytes to @h: 0 its IN link, 1 its OUT link, 2 a new connection, 3 that again */
static struct pipe *pipe_to(struct host *h, struct fuzz_input *in)
{
	u8 where = fuzz_byte(in) % 4;
	struct conn *c;

	if (where == 2) {
		drop_stranger(h);
		h->stranger = connect_to(h);
	}
	c = where > 1 ? h->stranger : where ? h->links.out.conn : h->links.in.conn;
	return c ? &c->pipe[where == 1] : NULL;
}

/* Arguments: where, and a block of bytes */
static void op_inject(struct host *h, struct fuzz_input *in)
{
	struct pipe *p = pipe_to(h, in);
	struct fuzz_input bytes = fuzz_block(in);

	if (p)
		forge(p, bytes.data, bytes.size);
}

/* Arguments: where; host, side and type of an earlier frame; a block of offsets and increments */
static void op_replay(struct host *h, struct fuzz_input *in)
{
	struct pipe *p = pipe_to(h, in);
	struct host *from = &hosts[fuzz_byte(in) % HOSTS];
	u8 side = fuzz_byte(in) % 2;
	struct frame frame = from->last[side][fuzz_byte(in) % FRAME_TYPES];
	struct fuzz_input changes = fuzz_block(in);

	while (changes.size) {
		u8 at = fuzz_byte(&changes);

		frame.data[at] += fuzz_byte(&changes);
	}
	if (p)
		forge(p, frame.data, frame.len);
}

/*
 * View changes, by a coordinator that keeps none of the rules
 */

static void plan_cut(struct dmring_view_record *rec, const struct dmring_core *old)
{
	bool safe_only = ring.order == DMRING_ORDER_SAFE && !rec->quorum;

	rec->cuts = old->view.count;
	for (u16 o = 0; o < rec->cuts; o++)
		rec->cut[o].node = old->view.node[o];
	for_each_host(h, ring.stay) {
		const struct dmring_retain *r = &h->core.retain;
		u64 known = safe_only ? r->order.stable : r->order.have;

		for (u16 o = 0; o < rec->cuts; o++)
			rec->cut[o].seq = max(rec->cut[o].seq, r->origin[o].have_seq);
		if (dmring_retain_has_order(r))
			rec->ordered = max(rec->ordered, known);
	}
}

/* The record that a correct coordinator would send, with @first's view as the old one */
static void plan(struct dmring_view_record *rec, const struct host *first)
{
	for_each_host(h, ring.stay | ring.join) {
		bool stays = ring.stay & bit_of(h);

		rec->host[rec->count++] = (struct dmring_next_host){
			.node = h->core.cfg.node, .stays = stays,
			.inc = stays ? h->core.cfg.inc : h->core.change.next_inc,
		};
	}
	if (ring.stay)
		plan_cut(rec, &first->core);
	if (ring.order == DMRING_ORDER_FIFO)
		return;
	rec->base = first->core.view.base + 1;
	for (u16 o = 0; o < rec->cuts; o++)
		rec->base += rec->cut[o].seq;
}

/* Arguments: the set of hosts that stay; those that join; the sequencer, plus 4 for no quorum */
static void op_prepare(struct host *first, struct fuzz_input *in)
{
	u8 stay = fuzz_byte(in), join = fuzz_byte(in), choice = fuzz_byte(in);
	struct dmring_view_record *rec = &ring.next;

	ring.honest = false;
	ring.stay = stay % 16;
	ring.join = join % 16 & ~stay;
	*rec = (struct dmring_view_record){
		.prev = first->core.view.number, .number = first->core.view.number + 1,
		.attempt = ++ring.attempt, .sequencer = choice % HOSTS + 1, .quorum = !(choice & 4),
	};
	for_each_host(h, ring.stay | ring.join) {
		if (dmring_core_prepare(&h->core, rec->number, rec->attempt, ring.join & bit_of(h),
					next_random(&ring.rnd) | 1, NULL))
			continue;
		h->links.in.rx.what = DMRING_RX_DISCARD;
		links_follow(&h->links);
	}
	plan(rec, first);
}

/* Arguments: a field of the record, a byte of that field, and an increment for that byte */
static void op_alter(struct host *h, struct fuzz_input *in)
{
#define FIELD(name) { offsetof(struct dmring_view_record, name), sizeof(ring.next.name) }
	const struct {
		size_t at, size;
	} fields[] = {
		FIELD(number), FIELD(attempt), FIELD(prev), FIELD(sequencer), FIELD(count),
		FIELD(cuts), FIELD(ordered), FIELD(base), FIELD(host[h - hosts].node),
		FIELD(host[h - hosts].inc), FIELD(cut[h - hosts].node), FIELD(cut[h - hosts].seq),
	}, *field = &fields[fuzz_byte(in) % ARRAY_SIZE(fields)];
	size_t at = field->at + fuzz_byte(in) % field->size;

	((u8 *)&ring.next)[at] += fuzz_byte(in);
}

/* Argument: the set of hosts */
static void op_fill(struct host *unused, struct fuzz_input *in)
{
	char why[DMRING_WHY_SIZE] = "";
	u8 set = fuzz_byte(in);

	for_each_host(h, set) {
		if (!dmring_core_fill(&h->core, &ring.next, ring.now, why))
			links_follow(&h->links);
		check_text(why, sizeof(why));
	}
}

/* Argument: the set of hosts */
static void op_install(struct host *unused, struct fuzz_input *in)
{
	const struct dmring_view_record *rec = &ring.next;
	u32 len = DMRING_VIEW_EV(HOSTS);
	u8 set = fuzz_byte(in);

	for_each_host(h, set) {
		if (dmring_core_check_install(&h->core, rec->number, rec->attempt, NULL) ||
		    dmring_core_view_space(&h->core, len))
			continue;
		FUZZ_ASSERT(dmring_core_accepted(&h->core));
		store(h, dmring_core_install(&h->core, len, ring.now), NULL, len);
		FUZZ_ASSERT(h->core.view.node[h->core.view.self] == h->core.cfg.node);
		links_follow(&h->links);
		pump(&h->links);
	}
}

static void (*const ops[FUZZ_OPS])(struct host *h, struct fuzz_input *in) = {
	[FUZZ_OP('a')] = op_alter,
	[FUZZ_OP('b')] = op_burst,
	[FUZZ_OP('c')] = op_cut,
	[FUZZ_OP('d')] = op_describe,
	[FUZZ_OP('e')] = op_event,
	[FUZZ_OP('f')] = op_fill,
	[FUZZ_OP('g')] = op_rounds,
	[FUZZ_OP('h')] = op_pull,
	[FUZZ_OP('i')] = op_inject,
	[FUZZ_OP('k')] = op_restart,
	[FUZZ_OP('l')] = op_departure,
	[FUZZ_OP('m')] = op_messages,
	[FUZZ_OP('o')] = op_copies,
	[FUZZ_OP('p')] = op_prepare,
	[FUZZ_OP('r')] = op_read,
	[FUZZ_OP('s')] = op_step,
	[FUZZ_OP('t')] = op_tamper,
	[FUZZ_OP('u')] = op_unicast,
	[FUZZ_OP('v')] = op_install,
	[FUZZ_OP('w')] = op_wait,
	[FUZZ_OP('x')] = op_keys,
	[FUZZ_OP('y')] = op_replay,
};

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };

	memset(&ring, 0, sizeof(ring));
	ring.count = fuzz_byte(&in) % HOSTS ?: HOSTS;
	ring.order = fuzz_byte(&in) % 3;
	ring.flags = fuzz_byte(&in);
	ring.honest = true;
	ring.now = 10000 * DMRING_NS_PER_MS;
	for_each_host(h, ~0) {
		h->tampering.type = 0;
		memset(h->last, 0, sizeof(h->last));
		memset(h->proved, 0, sizeof(h->proved));
		boot(h);
	}
	while (in.size && ring.steps < STEPS) {
		u8 op = FUZZ_OP(fuzz_byte(&in));
		struct host *h = ops[op] ? &hosts[fuzz_byte(&in) % HOSTS] : NULL;

		if (!h)
			continue;
		ops[op](h, &in);
		acted(&h->links);
	}
	for_each_host(h, ~0)
		shut_down(h);
	return 0;
}
