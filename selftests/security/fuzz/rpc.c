// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: unicast headers and the RPC exchange
 *
 *	members 0 to 3 <--> exchange of host 1 <-- unicasts in the name of hosts 2 to 4
 *
 * The input is a list of operations: a letter of ops[] and its arguments. The members follow the
 * rules of exchange.h. The other hosts send anything that the decoder accepts.
 *
 * Covers: kmod/core/rpc/[a-z]*.c kmod/core/unicast.c
 */
#include "../../lib/random.h"
#include "fuzz.h"
#include "rpc/exchange.h"

#define HERE	1
#define HOSTS	4
#define MEMBERS	4
#define STEPS	10000	/* operations for one input, with repetitions */

static struct dmring_exchange x;
static struct dmring_view view;

static struct {
	struct dmring_party member[MEMBERS];
	struct dmring_caller user;	/* of member 0; the others have no limits */
	u64 now, rnd;
	u32 steps;
	u32 stored;		/* calls that have a stored request */
	u8 mood;		/* the flags below decide what the callbacks answer */
	bool ended[STEPS + 1];	/* by cookie: the client has its result */
} ring;

#define NO_SERVER	0x01
#define NO_SPACE	0x02
#define BUFFERS		0x04
#define TOO_LARGE	0x08
#define NO_MEMORY	0x10
#define QUEUES		0x40
#define IN_CHANNEL	0x80

/*
 * Callbacks
 */

static int serve(void *unused, const struct dmring_unicast *p, u64 deadline, const void *load,
		 struct dmring_call *c)
{
	FUZZ_ASSERT(dmring_service_name_ok(p->name) && (!deadline || deadline > ring.now));
	if (ring.mood & NO_SERVER)
		return ESRCH;
	if (ring.mood & QUEUES && p->dest)
		return DMRING_SERVE_LATER;
	if (c)
		dmring_exchange_assign(c, &ring.member[(u8)p->name[0] % MEMBERS], 0);
	return 0;
}

static void add_copy(struct dmring_call *c)
{
	ring.stored += !c->stored;
	c->stored = (struct dmring_stored *)&ring;
}

static int store(void *unused, struct dmring_call *c, const struct dmring_unicast *p,
		 const void *load)
{
	FUZZ_ASSERT(c->waits && !dmring_call_is_ours(c) && !c->error);
	if (ring.mood & NO_SPACE)
		return -EAGAIN;

	add_copy(c);
	return 0;
}

static void release(void *unused, struct dmring_call *c)
{
	FUZZ_ASSERT(c->stored && !c->waits);
	ring.stored--;
	c->stored = NULL;
}

static void push(void *unused, struct dmring_call *c)
{
	FUZZ_ASSERT(c->stored && c->waits && !c->partial);
	if (ring.mood & NO_SERVER || c->flags & DMRING_REQUEST_ONE_WAY) {
		dmring_exchange_return(&x, c);
		return;
	}

	dmring_exchange_set_waiting(&x, c, false);
	dmring_exchange_assign(c, ring.member, 0);
}

static void requeue(void *unused, struct dmring_call *c)
{
	FUZZ_ASSERT(c->stored && c->state == DMRING_CALL_OPEN && !c->started && !c->node);
	dmring_exchange_set_waiting(&x, c, true);
}

static bool reassign(void *unused, struct dmring_call *c)
{
	if (ring.mood & NO_SERVER)
		return false;
	dmring_exchange_assign(c, &ring.member[(c->server - ring.member + 1) % MEMBERS], 0);
	return true;
}

/* A client gets nothing after the result of its call. */
static void tell_client(const struct dmring_call *c, u32 error, u32 flags)
{
	FUZZ_ASSERT(c->client && error < 4096 && !ring.ended[c->cookie]);
	ring.ended[c->cookie] = !(flags & DMRING_REPLY_MORE);
}

static int reply(void *unused, struct dmring_call *c, u32 error, u32 flags, const void *load)
{
	if (ring.mood & (NO_SPACE | TOO_LARGE))
		return ring.mood & NO_SPACE ? -ENOBUFS : -EMSGSIZE;
	tell_client(c, error, flags);
	return !!(ring.mood & BUFFERS);
}

static bool notify(void *unused, struct dmring_call *c, u32 error, u32 flags)
{
	FUZZ_ASSERT(!(flags & DMRING_REPLY_MORE));
	if (ring.mood & NO_SPACE)
		return false;
	tell_client(c, error, flags);
	return true;
}

static void wait_for_space(void *unused, struct dmring_party *client)
{
	FUZZ_ASSERT(client->ended.count);
}

/* The module looks the member up by this ID. */
static bool is_unstarted(void *unused, const struct dmring_call *c)
{
	FUZZ_ASSERT(c->server && c->deadline <= ring.now);
	return c->deadline % 2;
}

static void one_way_ended(void *unused, struct dmring_call *c, u32 error, u32 flags)
{
	FUZZ_ASSERT(dmring_call_is_ours(c) && c->flags & DMRING_REQUEST_ONE_WAY);
}

static void missed(void *unused, const struct dmring_unicast *p)
{
	FUZZ_ASSERT(p->member && p->dest == HERE);
}

static void arm_timer(void *unused, u64 when)
{
	FUZZ_ASSERT(when == x.calls.next_deadline);
}

static void nothing(void *unused)
{
}

static void *alloc(void *unused, size_t size)
{
	return ring.mood & NO_MEMORY ? NULL : malloc(size);
}

static const struct dmring_exchange_ops exchange_ops = {
	.serve = serve, .reassign = reassign, .reply = reply, .notify = notify,
	.store = store, .release = release, .push = push, .requeue = requeue,
	.is_unstarted = is_unstarted, .one_way_ended = one_way_ended,
	.wait_for_space = wait_for_space, .missed = missed, .retry = nothing,
	.arm_timer = arm_timer, .due = nothing, .alloc = alloc, .free = free,
};

/*
 * Invariants
 */

static u32 length(const struct dmring_call_list *list, enum dmring_call_side side)
{
	u32 count = 0;

	for (struct dmring_call *c = list->head; c;
	     c = c->next[side])
		FUZZ_ASSERT(c->state != DMRING_CALL_FREE && ++count <= list->count);
	FUZZ_ASSERT(count == list->count);
	return count;
}

/* Each list has exactly the calls that claim to be in it. */
static void check_lists(void)
{
	u32 clients = 0, servers = 0, due = 0, at = 0;
	struct dmring_call *c;

	for (struct dmring_party *m = ring.member; m < ring.member + MEMBERS; m++) {
		clients += length(&m->calls[DMRING_CALL_CLIENT], DMRING_CALL_CLIENT);
		servers += length(&m->calls[DMRING_CALL_SERVER], DMRING_CALL_SERVER);
		due += length(&m->ended, DMRING_CALL_DUE) + length(&m->parts, DMRING_CALL_DUE);
	}
	servers += length(&x.calls.notify, DMRING_CALL_SERVER);
	servers += length(&x.calls.owed, DMRING_CALL_SERVER);
	while ((c = dmring_calls_each(&x.calls, &at))) {
		clients -= !!c->client;
		servers -= !!c->server + c->owed + (c->state == DMRING_CALL_NOTIFY);
		due -= (c->state == DMRING_CALL_ENDED) + c->buffered;
		FUZZ_ASSERT(c->state != DMRING_CALL_OPEN || !c->deadline ||
			    c->deadline >= x.calls.next_deadline);
	}
	FUZZ_ASSERT(!clients && !servers && !due);
}

static void check_waiting(void)
{
	u32 waiting = x.own_waiting, stored = ring.stored, in_channel = 0, at = 0;
	struct dmring_call *c;

	for (u32 i = 0; i < DMRING_EXCHANGE_BUCKETS; i++)
		waiting += length(&x.waiting[i], DMRING_CALL_CLIENT);
	for (u32 i = 0; i < DMRING_HOSTS_MAX; i++)
		in_channel += length(&x.use[i].in_channel, DMRING_CALL_SERVER);

	while ((c = dmring_calls_each(&x.calls, &at))) {
		FUZZ_ASSERT(c->state == DMRING_CALL_OPEN || !(c->waits || c->stored));
		waiting -= c->waits;
		stored -= !!c->stored;
		in_channel -= c->in_channel;
	}
	FUZZ_ASSERT(!waiting && !stored && !in_channel);
}

/* The counters agree with the table, and no host exceeds its share of it. */
static void check_usage(void)
{
	struct dmring_host_usage count[HOSTS + 1] = { 0 };
	u32 used = 0, own = 0, charged = 0, charged_sent[HOSTS + 1] = { 0 }, at = 0;
	struct dmring_call *c;

	while ((c = dmring_calls_each(&x.calls, &at))) {
		used++;
		charged += !!c->caller;
		charged_sent[c->node] += !!c->caller;
		own += dmring_call_is_ours(c);
		count[c->node].sent += dmring_call_is_ours(c);
		count[c->node].open += !dmring_call_is_ours(c) && !c->extra;
		count[c->node].extra += c->extra;
	}
	FUZZ_ASSERT(used == x.calls.used && own == x.own && own <= DMRING_EXCHANGE_OWN);
	FUZZ_ASSERT(x.extra <= DMRING_EXCHANGE_EXTRA && charged == ring.user.calls);
	for (u32 node = HERE + 1; node <= HOSTS; node++) {
		const struct dmring_host_usage *use = dmring_exchange_use(&x, node);

		FUZZ_ASSERT(use->sent == count[node].sent && use->open == count[node].open);
		FUZZ_ASSERT(ring.user.sent[use - x.use] == charged_sent[node]);
		FUZZ_ASSERT(use->extra == count[node].extra && use->open <= DMRING_EXCHANGE_QUOTA);
	}
}

/* Each call to another host is counted in an offer, and no offer stays without a reason. */
static void check_offers(void)
{
	u32 sent[HOSTS + 1] = { 0 }, names = 0;

	for (struct dmring_host_offer *h = x.offers.oldest; h; h = h->next[DMRING_OFFER_ALL]) {
		FUZZ_ASSERT(h->members || h->load.calls);
		FUZZ_ASSERT(dmring_offers_find(&x.offers, h->node, h->name) == h);
		sent[h->node] += h->load.calls;
		names += !!h->members;
	}
	for (u32 i = 0; i < DMRING_HOSTS_MAX; i++) {
		FUZZ_ASSERT(x.offers.host[i].count <= DMRING_OFFERS_MAX);
		names -= x.offers.host[i].count;
	}
	FUZZ_ASSERT(!names);
	for (u32 node = HERE + 1; node <= HOSTS; node++)
		FUZZ_ASSERT(sent[node] == dmring_exchange_use(&x, node)->sent);
}

/* Another host would close the link after an invalid unicast. */
static void check_outgoing(const struct dmring_unicast *p)
{
	u8 buf[DMRING_WIRE_UNICAST];
	struct dmring_unicast again;

	FUZZ_ASSERT(!dmring_unicast_get(buf, dmring_unicast_put(buf, p), &again, NULL));
	FUZZ_ASSERT(p->from == HERE && p->dest > HERE && p->dest <= HOSTS);
}

/*
 * Operations of other hosts
 */

/* The number of the call at a small index of the table, or else that index */
static u64 call_number(struct fuzz_input *in)
{
	struct dmring_call_chunk *chunk = x.calls.groups ? x.calls.group[0]->chunk[0] : NULL;
	u8 i = fuzz_byte(in) % 16;

	return chunk && chunk->call[i].no ? chunk->call[i].no : i;
}

/* @buf has @len bytes, like the payload of a record. The core checks the source. */
static void arrive(const u8 *buf, u32 len)
{
	u8 *copy = fuzz_copy(buf, len), again[DMRING_WIRE_UNICAST];
	struct dmring_unicast p;

	if (!dmring_unicast_get(copy, len, &p, NULL) && p.from > HERE && p.from <= HOSTS) {
		FUZZ_ASSERT(!memcmp(again, buf, dmring_unicast_put(again, &p)));
		FUZZ_ASSERT(!dmring_unicast_get_head(copy, &p));
		p.len = len - DMRING_WIRE_UNICAST;
		if (dmring_exchange_reserve(&x))
			dmring_exchange_arrived(&x, &p, NULL, ring.now, next_random(&ring.rnd));
	}
	free(copy);
}

/* Arguments: kind, flags, source, destination, call, arg, member, error, name, length / 256 */
static void op_unicast(struct fuzz_input *in)
{
	static const u64 args[] = { 0, 1, 5000, 1 << 20, ~0U, 1ULL << 40, 1ULL << 63, ~0ULL };
	static u8 buf[DMRING_WIRE_UNICAST + 65536];
	struct dmring_unicast p = { 0 };

	p.kind = fuzz_byte(in) % 8;
	p.flags = fuzz_byte(in) % 16;
	p.from = fuzz_byte(in) % 8;
	p.dest = fuzz_byte(in) % 3;
	p.no = call_number(in);
	p.arg = args[fuzz_byte(in) % ARRAY_SIZE(args)];
	p.member = fuzz_byte(in) % 16;
	p.error = fuzz_byte(in) % 16;
	p.name[0] = fuzz_byte(in);
	/* Repetitions announce different services. */
	if (p.name[0] == '*')
		snprintf(p.name, sizeof(p.name), "%u", ring.steps % 2048);
	arrive(buf, dmring_unicast_put(buf, &p) + fuzz_byte(in) * 256);
}

/* Arguments: the subtype, the source, and the call number there */
static void op_control(struct fuzz_input *in)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REPLY, .flags = DMRING_REPLY_MORE, .dest = HERE, .arg = 1,
	};
	u8 buf[DMRING_WIRE_UNICAST];

	p.name[DMRING_SUB_AT] = fuzz_byte(in) % 8;
	p.from = fuzz_byte(in) % 8;
	p.no = call_number(in);
	arrive(buf, dmring_unicast_put(buf, &p));
}

/* Argument: a block of bytes */
static void op_bytes(struct fuzz_input *in)
{
	struct fuzz_input bytes = fuzz_block(in);

	arrive(bytes.data, bytes.size);
}

/* Arguments: the set of hosts in the view; those that stay, plus 1 if messages were lost */
static void op_install(struct fuzz_input *in)
{
	static struct dmring_view_record rec;
	u8 hosts = fuzz_byte(in) | 1, stay = fuzz_byte(in);

	rec.count = 0;
	for (u32 i = 0; i < HOSTS; i++)
		if (hosts & 1 << i)
			rec.host[rec.count++] = (struct dmring_next_host){ i + 1, stay >> i & 1 };
	dmring_exchange_new_view(&x, &rec, stay & 1);
	for (view.count = 0; view.count < rec.count; view.count++)
		view.node[view.count] = rec.host[view.count].node;
}

static void op_deliver_view(struct fuzz_input *in)
{
	if (x.view_due)
		dmring_exchange_view(&x);
}

/*
 * Operations of this host
 */

static struct dmring_party *member(struct fuzz_input *in)
{
	return &ring.member[fuzz_byte(in) % MEMBERS];
}

/* Arguments: the client, flags, the time limit, and the service; a digit is a local server */
static void op_call(struct fuzz_input *in)
{
	struct dmring_party *client = member(in);
	struct dmring_unicast p = { .kind = DMRING_UNICAST_REQUEST, .from = HERE };
	struct dmring_caller *user = client == ring.member ? &ring.user : NULL;
	struct dmring_choice choice = { .now = ring.now, .rank = DMRING_RANK_NONE };
	struct dmring_call *c;
	bool local;
	u64 limit;

	p.flags = fuzz_byte(in) & (DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_IDEMPOTENT);
	limit = fuzz_byte(in) % 16;
	p.name[0] = fuzz_byte(in);
	local = p.name[0] >= '0' && p.name[0] <= '9';
	p.dest = local ? 0 : dmring_exchange_choose(&x, p.name, user, &choice);
	if (local ? p.flags & DMRING_REQUEST_ONE_WAY : !p.dest)
		return;
	c = dmring_exchange_begin(&x, client, ring.steps, p.flags, limit ? ring.now + limit : 0,
				  next_random(&ring.rnd));
	if (c && user)
		dmring_call_charge(c, user);
	if (c && local) {
		dmring_exchange_assign(c, &ring.member[p.name[0] % MEMBERS], 0);
	} else if (c) {
		c->in_channel = ring.mood & IN_CHANNEL;
		c->is_copied = ring.mood & QUEUES && !c->in_channel;
		if (c->is_copied)
			add_copy(c);

		dmring_call_describe(c, 1, c->is_copied);
		dmring_exchange_send(&x, c, &p, ring.now);
		check_outgoing(&p);
	}
}

static void reply_to_host(struct dmring_call *c, u32 flags, u32 len)
{
	struct dmring_unicast p;

	if (flags && !dmring_exchange_may_part(&x, c, len, DMRING_EXCHANGE_AHEAD))
		return;
	dmring_exchange_reply_unicast(&x, c, 0, flags, &p);
	check_outgoing(&p);
	if (flags)
		dmring_exchange_part_sent(&x, c, len);
	dmring_exchange_sent(&x, c, flags);
}

/* Arguments: the server, the call, 1 for a part, and the length / 240 */
static void op_reply(struct fuzz_input *in)
{
	struct dmring_party *server = member(in);
	struct dmring_call *c = dmring_exchange_held(&x, call_number(in), server);
	u32 flags = fuzz_byte(in) & DMRING_REPLY_MORE, len = fuzz_byte(in) * 240;

	if (c && !dmring_call_is_ours(c))
		reply_to_host(c, flags, len);
	else if (c)
		dmring_exchange_replied(&x, c, flags,
					c->client ? min(reply(NULL, c, 0, flags, NULL), 0) : 0);
}

static void op_send_due(struct fuzz_input *in)
{
	struct dmring_unicast p;
	struct dmring_call *c = dmring_exchange_due(&x, &p);

	if (!c)
		return;
	check_outgoing(&p);
	dmring_exchange_sent(&x, c, p.flags);
}

/* Arguments: the member, and a call that it has answered. No call refers to it afterwards. */
static void op_leave(struct fuzz_input *in)
{
	struct dmring_party *m = member(in);

	dmring_exchange_left(&x, m);
	dmring_exchange_answered(&x, call_number(in), m);
	dmring_exchange_unanswered(&x, m);
	dmring_exchange_drained(&x, m);
	FUZZ_ASSERT(!m->calls[DMRING_CALL_CLIENT].count && !m->calls[DMRING_CALL_SERVER].count);
	*m = (struct dmring_party){ 0 };
}

static void op_read(struct fuzz_input *in)
{
	struct dmring_party *m = member(in);

	dmring_exchange_consumed(&x, m);
	dmring_exchange_flush(&x, m);
}

static void op_overflow(struct fuzz_input *in)
{
	dmring_exchange_lost_parts(&x, member(in));
}

/* Arguments: the time that passes, and the budget */
static void op_wait(struct fuzz_input *in)
{
	ring.now += fuzz_byte(in);
	if (ring.now >= x.calls.next_deadline)
		dmring_exchange_expire(&x, ring.now, 1 + fuzz_byte(in));
	dmring_calls_trim(&x.calls, 8);
}

static void op_mood(struct fuzz_input *in)
{
	ring.mood = fuzz_byte(in);
}

static void (*const ops[FUZZ_OPS])(struct fuzz_input *in) = {
	[FUZZ_OP('b')] = op_bytes,
	[FUZZ_OP('c')] = op_call,
	[FUZZ_OP('d')] = op_send_due,
	[FUZZ_OP('g')] = op_read,
	[FUZZ_OP('i')] = op_install,
	[FUZZ_OP('k')] = op_control,
	[FUZZ_OP('l')] = op_leave,
	[FUZZ_OP('m')] = op_mood,
	[FUZZ_OP('o')] = op_overflow,
	[FUZZ_OP('r')] = op_reply,
	[FUZZ_OP('u')] = op_unicast,
	[FUZZ_OP('v')] = op_deliver_view,
	[FUZZ_OP('w')] = op_wait,
};

/* "+" and a byte N repeat the next operation N * N times, which fills the tables. */
static void run_operation(struct fuzz_input *in)
{
	u8 letter = fuzz_byte(in);
	u32 times = 1;
	struct fuzz_input arguments;

	if (letter == '+') {
		times = fuzz_byte(in) % 80;
		times *= times;
		letter = fuzz_byte(in);
	}
	for (arguments = *in; times-- && ops[FUZZ_OP(letter)] && ring.steps < STEPS; ring.steps++) {
		*in = arguments;
		ops[FUZZ_OP(letter)](in);
	}
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };

	memset(&ring, 0, sizeof(ring));
	ring.now = 1;
	view = (struct dmring_view){ .count = HOSTS, .node = { 1, 2, 3, 4 } };
	dmring_exchange_init(&x, &exchange_ops, NULL, HERE, &view);
	while (in.size)
		run_operation(&in);
	check_lists();
	check_waiting();
	check_usage();
	check_offers();
	for (struct dmring_party *m = ring.member; m < ring.member + MEMBERS; m++) {
		dmring_exchange_left(&x, m);
		dmring_exchange_dropped(m);
		FUZZ_ASSERT(!m->calls[DMRING_CALL_SERVER].count);
	}
	dmring_exchange_destroy(&x);
	FUZZ_ASSERT(!x.mem.bytes);
	return 0;
}
