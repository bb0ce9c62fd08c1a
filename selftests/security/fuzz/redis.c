// SPDX-License-Identifier: GPL-2.0-only
/*
 * Fuzz target: ringapp's Redis gateway
 *
 *	clients ==> gateway --> mock ring, with one other gateway
 *	   ^                     ^
 *	   '-- the input speaks for these
 *
 * The input is a digit, which is odd if the gateway has the token "secret", and a list of
 * operations: a letter of ops[] and its arguments. A text ends with "|".
 *
 * Covers: services/ringapp/redis/[a-r]*.c services/ringapp/redis/session.c
 * Covers: services/ringapp/redis/subscribe.c services/ringapp/redis/transaction.c
 * Links: services/ringapp/util/topic-map.c services/ringapp/util/random.c
 * Links: services/ringapp/util/journal.c
 * Links: services/ringapp/status/counters.c services/ringapp/protocol/service-name.c
 * Links: services/ringapp/auth/r*.c common/util/[a-z]*.c common/text/[a-z]*.c
 */
#include <unistd.h>

#include "redis/redis.h"
#include "redis/resp.h"
#include "mock-ringapp.h"

#define CLIENTS		3
#define STEPS		64	/* operations for one input */
#define ROUNDS		16	/* of the event loop, after one operation */
#define CALL_MAX	300	/* bytes; longer lists take several replies */
#define TOPICS_MAX	16

struct ringapp_opts ringapp_opts = {
	.ring = "r", .redis = { "mock", { .len = 1 } }, .redis_buffer = 1 << 20,
	.timeout = 1e6, .idle = 1e6,
};

struct peer {
	int fd;			/* 0 if closed */
	struct client *client;	/* NULL once the gateway has closed its side */
	GString *received;	/* an incomplete value */
};

static struct {
	bool authorized;	/* the gateway has no token, or the input may contain it */
	bool full;
	__u64 accepted;
	__u64 asked;		/* the cookie for which the other gateway owes a reply, or 0 */
	struct peer peers[CLIENTS];
	struct member *reader, *sender, *census;
	GTree *topics;		/* the reader's subscriptions */
} mock;

/*
 * The ring. A member's handle is the member itself.
 */

int member_attach(struct member *m, const char *ring)
{
	if (m->r)
		return 0;
	m->r = (struct dmring *)m;
	*(m->ops->attached ? &mock.census : m->ops->writable ? &mock.sender : &mock.reader) = m;
	return 0;
}

static void settle_confirmations(struct member *m, const char *error)
{
	struct confirmation *c;

	while ((c = g_queue_pop_head(&m->confirmations)))
		c->done(c, error);
}

static void lose(struct member *m)
{
	if (!m || !m->r)
		return;
	settle_confirmations(m, "evicted");
	m->r = NULL;
	m->writable.active = false;
	if (m == mock.reader)
		tree_clear(mock.topics);
	if (m == mock.census)
		mock.asked = 0;
	m->ops->lost(m, "evicted");
}

static void give(struct member *m, struct dmring_msg msg)
{
	if (m && m->r && m->ops->message(m, &msg))
		lose(m);
}

int dmring_subscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	struct topic_key key = { topic, len, flags }, *copy;

	FUZZ_ASSERT(mock.authorized && r && len <= DMRING_TOPIC_MAX && (len || flags));
	FUZZ_ASSERT(!g_tree_lookup(mock.topics, &key));
	if (g_tree_nnodes(mock.topics) == TOPICS_MAX)
		return -ENOSPC;
	copy = topic_key_alloc(sizeof(key), &key);
	g_tree_insert(mock.topics, copy, copy);
	return 0;
}

int dmring_unsubscribe(struct dmring *r, const void *topic, size_t len, unsigned int flags)
{
	FUZZ_ASSERT(r && g_tree_remove(mock.topics, &(struct topic_key){ topic, len, flags }));
	return 0;
}

int dmring_publish(struct dmring *r, const void *topic, size_t topic_len, const void *data,
		   size_t len)
{
	FUZZ_ASSERT(mock.authorized && r);
	free(fuzz_copy(data, len));
	mock.accepted++;
	return !topic_len || topic_len > DMRING_TOPIC_MAX ? -EINVAL : mock.full ? -EAGAIN : 0;
}

int dmring_status_each(struct dmring *r, int (*fn)(const struct dmring_member_status *s, void *arg),
		       void *arg)
{
	fn(&(struct dmring_member_status){ .text = "Redis gateway shop" }, arg);
	return fn(&(struct dmring_member_status){ .text = "Redis gateway @0123456789abcdef" }, arg);
}

/* A gateway understands each query that it sends. */
int dmring_call_start(struct dmring *r, const char *service, const void *data, size_t len,
		      __u64 cookie, unsigned int flags, int timeout_ms)
{
	g_autoptr(GString) reply = g_string_new(NULL);

	FUZZ_ASSERT(mock.authorized && r && !mock.asked && service[0] == '@');
	FUZZ_ASSERT(!census_query_answer(reply, CALL_MAX, data, len));
	mock.asked = cookie;
	return 0;
}

void member_reply(struct member *m, __u64 cap, const void *data, size_t len)
{
	struct census_result t = { };

	FUZZ_ASSERT(len <= CALL_MAX && census_result_add(&t, data, len));
	census_result_clear(&t);
}

/* Some confirmations wait for op_full(). */
void member_confirm(struct member *m, struct confirmation *c, double timeout)
{
	FUZZ_ASSERT(m->r);
	g_queue_push_tail(&m->confirmations, c);
	if (c->first % 2)
		settle_confirmations(m, NULL);
}

void member_cancel(struct member *m, struct confirmation *c)
{
	g_queue_remove(&m->confirmations, c);
}

bool member_read(struct member *m) { return false; }
void member_refuse(struct member *m, __u64 cap, int error, const char *reason) { }
void member_wait_writable(struct member *m) { m->writable.active = true; }
size_t member_call_max(const struct member *m) { return CALL_MAX; }
int dmring_offer_start(struct dmring *r, const char *service, __u32 *handle) { return 0; }
uint32_t dmring_max_msg(struct dmring *r) { return 1000; }
uint32_t dmring_max_payload(struct dmring *r, size_t topic_len) { return 1000 - topic_len; }
uint64_t dmring_accepted(struct dmring *r) { return mock.accepted; }

/*
 * Clients
 */

/* Consumes whole lines and strings. No input may end a line or a string of a reply early. */
static void check_output(GString *out)
{
	const char *at = out->str, *end = at + out->len, *line_end, *next;

	for (; (line_end = memchr(at, '\n', end - at)); at = next) {
		FUZZ_ASSERT(*at && strchr("+-:$*%>_", *at));
		FUZZ_ASSERT(memchr(at, '\r', line_end - at) == line_end - 1);
		next = line_end + 1 + (*at == '$' && at[1] != '-' ? atol(at + 1) + 2 : 0);
		if (next > end)
			break;
		FUZZ_ASSERT(!memcmp(next - 2, "\r\n", 2));
	}
	g_string_erase(out, 0, at - out->str);
}

static void settle(void)
{
	static char block[65536];
	ssize_t n;

	for (int round = 0; round < ROUNDS; round++) {
		ev_run(EV_DEFAULT, EVRUN_NOWAIT);
		for (struct peer *p = mock.peers; p < mock.peers + CLIENTS; p++)
			while (p->fd && (n = recv(p->fd, block, sizeof(block), 0)) > 0)
				check_output(g_string_append_len(p->received, block, n));
	}
}

static void on_closed(struct client *c)
{
	for (int i = 0; i < CLIENTS; i++)
		if (mock.peers[i].client == c)
			mock.peers[i].client = NULL;
	commands_ops.closed(c);
}

static void connect_peer(struct peer *p)
{
	static struct client_ops ops;
	int fds[2];

	ops = commands_ops;
	ops.closed = on_closed;
	FUZZ_ASSERT(!socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, fds));
	*p = (struct peer){ fds[0], client_new(fds[1], &ops), g_string_new(NULL) };
}

static void close_peer(struct peer *p)
{
	if (!p->fd)
		return;
	close(p->fd);
	g_string_free(p->received, true);
	*p = (struct peer){ };
}

/*
 * Operations
 */

/* Arguments: the client, which connects if it is closed, and a text */
static void op_send(struct fuzz_input *in)
{
	struct peer *p = &mock.peers[fuzz_byte(in) % CLIENTS];
	g_autoptr(GString) s = fuzz_string(in);

	if (!p->fd)
		connect_peer(p);
	send(p->fd, s->str, s->len, MSG_NOSIGNAL);
}

static void op_close(struct fuzz_input *in)
{
	close_peer(&mock.peers[fuzz_byte(in) % CLIENTS]);
}

static void op_time_out(struct fuzz_input *in)
{
	struct client *c = mock.peers[fuzz_byte(in) % CLIENTS].client;

	if (c && ev_is_active(&c->deadline))
		timer_set(&c->deadline, -1);
}

/* Arguments: a digit with the length of the topic, and a text that starts with the topic */
static void op_message(struct fuzz_input *in)
{
	size_t len = fuzz_byte(in) % 16;
	g_autoptr(GString) s = fuzz_string(in);

	if (len <= s->len)
		give(mock.reader, message_with_topic(s, len));
}

static void op_view(struct fuzz_input *in)
{
	struct dmring_ev ev = { .what = DMRING_EV_VIEW, .arg2 = fuzz_byte(in) % 4 };

	give(mock.reader, (struct dmring_msg){ .type = DMRING_REC_EVENT, .data = &ev });
	FUZZ_ASSERT(!(ev.arg2 & DMRING_VIEW_JOINED) || !channels_in_use(CHANNEL_EXACT));
}

static void op_lose(struct fuzz_input *in)
{
	lose((struct member *[]){ mock.reader, mock.sender, mock.census }[fuzz_byte(in) % 3]);
}

/* Fills the ring, or makes space again. */
static void op_full(struct fuzz_input *in)
{
	mock.full = !mock.full;
	if (mock.sender)
		settle_confirmations(mock.sender, NULL);
	if (mock.full || !mock.sender || !mock.sender->writable.active)
		return;
	mock.sender->writable.active = false;
	mock.sender->ops->writable(mock.sender);
}

static void give_call(__u16 type, __u64 ref, int error, struct fuzz_input *in)
{
	g_autoptr(GString) s = fuzz_string(in);
	void *data = fuzz_copy(s->str, s->len);

	give(mock.census, (struct dmring_msg){
		.type = type, .ref = ref, .error = error, .data = data, .len = s->len,
	});
	free(data);
}

static void op_query(struct fuzz_input *in)
{
	give_call(DMRING_REC_REQUEST, 0, 0, in);
}

/* Arguments: an index of errors[], and a text */
static void op_reply(struct fuzz_input *in)
{
	static const int errors[] = { 0, ESRCH, ETIMEDOUT, EAGAIN };
	__u64 cookie = mock.asked;

	if (!cookie)
		return;
	mock.asked = 0;
	give_call(DMRING_REC_REPLY, cookie, -errors[fuzz_byte(in) % G_N_ELEMENTS(errors)], in);
}

/* Arguments: a pattern and a name. The ring must deliver every name that matches. */
static void op_glob(struct fuzz_input *in)
{
	g_autoptr(GString) p = fuzz_string(in), name = fuzz_string(in);
	size_t len = MIN(p->len, DMRING_TOPIC_MAX), name_len = MIN(name->len, DMRING_TOPIC_MAX);
	char *pattern = fuzz_copy(p->str, len);
	size_t prefix = glob_prefix_len(pattern, len);

	if (glob_matches(pattern, len, name->str, name_len))
		FUZZ_ASSERT(prefix <= name_len && !memcmp(pattern, name->str, prefix));
	else
		FUZZ_ASSERT(prefix < len || len != name_len || memcmp(pattern, name->str, len));
	free(pattern);
}

/* Arguments: a kind, a length in units of 40 bytes, and a text. The ring must not change a name. */
static void op_name(struct fuzz_input *in)
{
	enum channel_kind kind = fuzz_byte(in) % 2 ? CHANNEL_SHARD : CHANNEL_EXACT;
	g_autoptr(GString) name = g_string_new(NULL);
	size_t padding = 40 * fuzz_byte(in);
	g_autoptr(GString) text = fuzz_string(in);
	struct topic_key key, topic, back;
	struct resp_string payload;
	char buf[DMRING_TOPIC_MAX];

	g_string_printf(name, "%*s", (int)padding, "");
	g_string_append_len(name, text->str, text->len);
	key = (struct topic_key){ name->str, name->len, kind };
	if (!name_is_valid(&key))
		return;
	payload = (struct resp_string){ text->str, text->len };
	name_from_topic(key.name, MIN(key.len, DMRING_TOPIC_MAX), &payload);
	topic = name_to_topic(&key, buf);
	payload.data = key.name + name_head_len(&key);
	payload.len = key.len - name_head_len(&key);
	back = name_from_topic(topic.name, topic.len, &payload);
	FUZZ_ASSERT(back.kind == kind && back.len == key.len && !payload.len);
	FUZZ_ASSERT(!memcmp(back.name, key.name, key.len));
}

/* Describes all commands and errors of @s, which arrives in pieces of @piece bytes. */
static GString *transcript(const GString *s, size_t piece)
{
	static const struct resp_limits limits = { .words = 4, .word = 8, .command = 40 };
	enum resp_status status = RESP_INCOMPLETE;
	GString *all = g_string_new(NULL);
	struct resp_parser parser = { };
	size_t start = 0, end = 0;
	struct resp_result r;

	while (status != RESP_INVALID && (status != RESP_INCOMPLETE || end < s->len)) {
		char *input;

		end = status == RESP_INCOMPLETE ? MIN(end + piece, s->len) : end;
		input = fuzz_copy(s->str + start, end - start);
		status = resp_parse(&parser, &limits, input, end - start, &r);
		start += r.used;
		if (status > RESP_NOTHING)
			reply_header(all, REPLY_NUMBER, status);
		while (status == RESP_COMMAND && r.words.left) {
			struct resp_string word = resp_take(&r.words);

			reply_string(all, word.data, word.len);
		}
		free(input);
	}
	return all;
}

static void op_split(struct fuzz_input *in)
{
	g_autoptr(GString) s = g_string_truncate(fuzz_string(in), 512);
	g_autoptr(GString) whole = transcript(s, s->len), split = transcript(s, 1);

	FUZZ_ASSERT(g_string_equal(whole, split));
}

static void (*const ops[FUZZ_OPS])(struct fuzz_input *in) = {
	[FUZZ_OP('c')] = op_send,
	[FUZZ_OP('f')] = op_full,
	[FUZZ_OP('g')] = op_glob,
	[FUZZ_OP('l')] = op_lose,
	[FUZZ_OP('m')] = op_message,
	[FUZZ_OP('n')] = op_name,
	[FUZZ_OP('q')] = op_query,
	[FUZZ_OP('r')] = op_reply,
	[FUZZ_OP('s')] = op_split,
	[FUZZ_OP('t')] = op_time_out,
	[FUZZ_OP('v')] = op_view,
	[FUZZ_OP('x')] = op_close,
};

static bool has_remains(void)
{
	return connections_all.length || mock.asked || g_tree_nnodes(mock.topics);
}

/* When the clients have gone and nothing blocks, no connection or subscription remains. */
static void finish(void)
{
	struct fuzz_input gone;

	for (int i = 0; i < CLIENTS; i++)
		close_peer(&mock.peers[i]);
	if (mock.full)
		op_full(NULL);
	for (int left = 10000; left-- && has_remains();) {
		gone = (struct fuzz_input){ (const uint8_t *)"1", 1 };
		op_reply(&gone);
		if (mock.sender)
			settle_confirmations(mock.sender, NULL);
		ev_run(EV_DEFAULT, EVRUN_NOWAIT);
	}
	FUZZ_ASSERT(!has_remains());
}

/* The gateway calls this only on dmring-host. */
int dmring_position_get(struct dmring *r, __u32 view, struct dmring_position *p) { abort(); }

static void on_outage(void) { }

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	mock.topics = topic_tree_new(g_free);
	census_init();
	channels_init(on_outage);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input in = { data, size };

	ringapp_opts.token = fuzz_byte(&in) % 2 ? "secret" : NULL;
	ringapp_opts.token_file = ringapp_opts.token;
	ringapp_opts.redis.is_open = true;
	mock.authorized = !ringapp_opts.token || memchr(data, 's', size) || memchr(data, '\\', size);
	fuzz_run_ops(&in, ops, STEPS, settle);
	finish();
	return 0;
}
