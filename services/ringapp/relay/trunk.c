// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Trunks: ordered, flow-controlled channels for frames between a gateway and a sidecar
 *
 * A trunk carries the frames of all relays, which are byte streams, between two ringapps. Its local
 * end is a hub. Each end makes one ring call without a deadline to the other end, and receives
 * through the parts of that call's reply. Unlike a request, a part is never rejected by a full
 * receiver. The call fails when the other process or its host dies. A part starts with an
 * acknowledgment. Documentation/internals/ringapp.rst has the format.
 */
#include <endian.h>

#include "options/options.h"
#include "util/util.h"
#include "trunk.h"

/* Marks a trunk's key; other call cookies are small. */
#define KEY_FLAG	0x4000000000000000ULL
#define KEY_MASK	(KEY_FLAG - 1)
#define ACK_SIZE	sizeof(__be32)
#define WINDOW		(169 << 10)	/* the kernel buffers 181 KiB of replies for each call */
#define PART_COST	256		/* the kernel's overhead for each part, at most */
#define PART_MAX	(56 << 10)	/* three parts fit into the window */
#define QUEUE_MAX	(128 << 10)
#define QUEUE_LIMIT	(16 * QUEUE_MAX)	/* for a peer that sends, and never reads */
#define OPEN_S		10		/* how long the peer's name may take to reach this host */
#define CHECK_S		5		/* the interval of liveness checks and of heartbeats */
#define SILENT_MIN_S	15
#define UNUSED_S	10	/* a gateway closes an unused trunk before the sidecar does */
#define UNUSED_SIDECAR_S	60
#define NAME_MARGIN_S	5

struct frame_header {
	__be32 relay[2];
	__be32 word;		/* the type in the top byte, and the value */
};

static size_t data_length(const struct frame *f)
{
	return f->type == FRAME_DATA || f->type == FRAME_BYPASS ? f->value : 0;
}

static void free_part(void *part)
{
	g_string_free(part, true);
}

static void fail(struct trunk *t, const char *reason)
{
	struct hub *h = t->hub;

	g_hash_table_remove(h->trunks, &t->key);
	h->ops->failed(t, reason);
	if (h->member->r)
		member_refuse(h->member, t->cap, ECONNABORTED, reason);
	ev_timer_stop(EV_DEFAULT, &t->retry);
	ev_timer_stop(EV_DEFAULT, &t->check);
	ev_idle_stop(EV_DEFAULT, &t->flush);
	g_queue_clear_full(&t->parts, free_part);
	g_tree_unref(t->relays);
	g_free(t);
}

/*
 * Sending
 */

bool trunk_is_full(const struct trunk *t)
{
	return t->queued >= QUEUE_MAX;
}

/* Returns a queued part with room for a frame header and some data, adding one if necessary. */
static GString *part_for(struct trunk *t, size_t len, size_t max)
{
	GString *part = g_queue_peek_tail(&t->parts);

	if (part && part->len + sizeof(struct frame_header) + MIN(len, PART_COST) <= max)
		return part;
	part = g_string_set_size(g_string_sized_new(MIN(len + PART_COST, max)), ACK_SIZE);
	g_queue_push_tail(&t->parts, part);
	t->queued += part->len;
	return part;
}

void trunk_send(struct trunk *t, struct frame f)
{
	size_t left = data_length(&f), max, n;
	struct frame_header h = { .relay = { htobe32(f.relay >> 32), htobe32(f.relay) } };
	GString *part;

	if (!t->hub->member->r)
		return;
	max = MIN(member_call_max(t->hub->member), PART_MAX);
	do {
		part = part_for(t, left, max);
		n = MIN(left, max - part->len - sizeof(h));
		h.word = htobe32(f.type << 24 | (n ?: f.value));
		g_string_append_len(part, (const char *)&h, sizeof(h));
		if (n)
			g_string_append_len(part, f.data + f.value - left, n);
		t->queued += sizeof(h) + n;
		left -= n;
	} while (left);
	invoke_soon(&t->flush);
}

/* Fills in the part's acknowledgment of what has arrived, and sends the part. */
static int send_part(struct trunk *t, char *part, size_t len)
{
	__be32 ack = htobe32(t->received);
	int err;

	memcpy(part, &ack, sizeof(ack));
	err = dmring_reply_part(t->hub->member->r, t->cap, part, len);
	if (err)
		return err;
	t->received = 0;
	t->owes_heartbeat = false;
	return 0;
}

static int send_parts(struct trunk *t)
{
	char ack[ACK_SIZE];
	GString *part;
	int err;

	while ((part = g_queue_peek_head(&t->parts)) &&
	       t->in_flight + part->len + PART_COST <= WINDOW) {
		err = send_part(t, part->str, part->len);
		if (err)
			return err;
		t->in_flight += part->len + PART_COST;
		t->queued -= part->len;
		free_part(g_queue_pop_head(&t->parts));
	}
	return t->received >= WINDOW / 4 || t->owes_heartbeat ? send_part(t, ack, sizeof(ack)) : 0;
}

static void on_flush(struct ev_loop *loop, struct ev_idle *w, int events)
{
	struct trunk *t = container_of(w, struct trunk, flush);
	int err = t->cap ? send_parts(t) : 0;

	if (err && err != -EAGAIN) {
		fail(t, member_strerror(err));
		return;
	}
	if (err)
		timer_set(&t->retry, t->backoff.min);
	if (!trunk_is_full(t))
		t->hub->ops->room(t);
}

/*
 * Receiving
 */

static bool take_frames(struct trunk *t, const char *data, const char *end)
{
	struct frame_header h;
	struct frame f;

	while (end - data >= (ptrdiff_t)sizeof(h)) {
		memcpy(&h, data, sizeof(h));
		data += sizeof(h);
		f = (struct frame){
			.relay = (__u64)be32toh(h.relay[0]) << 32 | be32toh(h.relay[1]),
			.type = be32toh(h.word) >> 24,
			.value = be32toh(h.word) & FRAME_VALUE_MAX, .data = data,
		};
		if (data_length(&f) > (size_t)(end - data))
			return false;
		data += data_length(&f);
		if (!t->hub->ops->frame(t, &f))
			return false;
	}
	return data == end;
}

/* A part without frames is not acknowledged, and does not count towards the window. */
static bool take_part(struct trunk *t, const char *data, size_t len)
{
	__be32 ack;

	if (len < sizeof(ack))
		return false;
	memcpy(&ack, data, sizeof(ack));
	if (be32toh(ack) > t->in_flight || t->queued > QUEUE_LIMIT)
		return false;
	t->silent_checks = 0;
	t->in_flight -= be32toh(ack);
	t->received += len > sizeof(ack) ? len + PART_COST : 0;
	invoke_soon(&t->flush);
	return take_frames(t, data + sizeof(ack), data + len);
}

static bool may_call_again(const struct trunk *t, const struct dmring_msg *msg)
{
	return msg->flags == DMRING_REPLY_RING && (msg->error == -ESRCH || msg->error == -EAGAIN) &&
	       now() < t->opened + OPEN_S;
}

static void take_reply(struct trunk *t, const struct dmring_msg *msg)
{
	g_autofree char *reason = NULL;

	if (msg->flags & DMRING_REPLY_MORE) {
		if (!take_part(t, msg->data, msg->len))
			fail(t, "the other ringapp violated the protocol");
		return;
	}
	t->calling = false;
	if (may_call_again(t, msg)) {
		timer_set(&t->retry, backoff_next(&t->backoff));
		return;
	}
	if (msg->len)
		reason = g_utf8_make_valid(msg->data, MIN(msg->len, DMRING_WHY_SIZE));
	fail(t, reason ? make_printable(reason) : dmring_end_str(msg->error ?: -EOWNERDEAD));
}

/*
 * Opening and closing
 */

static void on_retry(struct ev_loop *loop, struct ev_timer *w, int events)
{
	g_autoptr(GString) hello = g_string_new(NULL);
	struct trunk *t = container_of(w, struct trunk, retry);
	char name[DMRING_NAME_SIZE];
	int err = 0;

	invoke_soon(&t->flush);
	service_of_process(name, t->peer);
	part_write(hello, &(struct part){
		.flags = PART_TRUNK, .server = t->hub->id, .exchange = t->key,
	});
	if (!t->calling)
		err = dmring_call_start(t->hub->member->r, name, hello->str, hello->len, t->key,
					DMRING_REQUEST_RETURN, -1);
	t->calling = !err;
	if (err == -EAGAIN)
		timer_set(w, backoff_next(&t->backoff));
	else if (err)
		fail(t, member_strerror(err));
}

double trunk_timeout(void)
{
	return MAX(ringapp_opts.timeout, SILENT_MIN_S);
}

/* A ring without ringd never fails the call to a dead host, so missing heartbeats must show it. */
static void on_check(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct trunk *t = container_of(w, struct trunk, check);
	double unused = t->hub->attach ? UNUSED_SIDECAR_S : UNUSED_S;

	t->owes_heartbeat = true;
	invoke_soon(&t->flush);
	if (t->silent_checks++ * CHECK_S >= trunk_timeout())
		fail(t, "the other ringapp or its host does not respond (\"timeout\")");
	else if (!g_tree_nnodes(t->relays) && !t->queued && now() > t->used + unused)
		fail(t, "the trunk is unused");
}

static struct trunk *trunk_new(struct hub *h, __u64 key, __u64 peer)
{
	struct trunk *t = g_new(struct trunk, 1);

	*t = (struct trunk){
		.hub = h, .key = key, .peer = peer, .opened = now(), .used = now(),
		.backoff = { .min = 0.002, .max = 0.1 }, .relays = id_tree_new(NULL),
	};
	ev_init(&t->retry, on_retry);
	ev_timer_init(&t->check, on_check, CHECK_S, CHECK_S);
	ev_timer_start(EV_DEFAULT, &t->check);
	ev_init(&t->flush, on_flush);
	/* Flush late, so that the frames of a whole loop iteration share parts. */
	ev_set_priority(&t->flush, EV_MINPRI + 1);
	g_hash_table_insert(h->trunks, &t->key, t);
	invoke_soon(&t->retry);
	return t;
}

static gboolean has_peer(void *key, void *trunk, void *peer)
{
	return ((struct trunk *)trunk)->peer == *(__u64 *)peer;
}

struct trunk *trunk_get(struct hub *h, __u64 peer)
{
	return g_hash_table_find(h->trunks, has_peer, &peer) ?:
	       trunk_new(h, KEY_FLAG | (random_id() & KEY_MASK), peer);
}

static struct trunk *find(const struct hub *h, __u64 key)
{
	return h->trunks ? g_hash_table_lookup(h->trunks, &key) : NULL;
}

static void take_hello(struct hub *h, const struct part *p, __u64 cap)
{
	struct trunk *t = find(h, p->exchange);

	if (!t && h->attach && h->id && (p->exchange & ~KEY_MASK) == KEY_FLAG)
		t = trunk_new(h, p->exchange, p->server);
	if (!t || t->cap) {
		member_refuse(h->member, cap, ESTALE, "unknown trunk");
		return;
	}
	t->cap = cap;
	invoke_soon(&t->flush);
}

bool hub_take(struct hub *h, const struct dmring_msg *msg)
{
	struct part p;

	if (msg->type == DMRING_REC_REPLY && msg->ref & KEY_FLAG) {
		if (find(h, msg->ref))
			take_reply(find(h, msg->ref), msg);
		return true;
	}
	if (msg->type != DMRING_REC_REQUEST || part_read(&p, msg->data, msg->len) ||
	    p.flags != PART_TRUNK)
		return false;
	if (msg->ref)
		take_hello(h, &p, msg->ref);
	return true;
}

static gboolean is_any(void *key, void *trunk, void *arg)
{
	return true;
}

void hub_reset(struct hub *h, const char *reason)
{
	struct trunk *t;

	while (h->trunks && (t = g_hash_table_find(h->trunks, is_any, NULL)))
		fail(t, reason);
	if (!h->member->r)
		h->id = 0;
}

static gboolean is_sending(void *key, void *trunk, void *arg)
{
	return ((struct trunk *)trunk)->queued > 0;
}

bool hub_is_sending(const struct hub *h)
{
	return h->trunks && g_hash_table_find(h->trunks, is_sending, NULL);
}

/* Withdraws the service name of a hub without trunks, because a host has a limit of names. */
static void on_unused(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct hub *h = container_of(w, struct hub, unused);
	char name[DMRING_NAME_SIZE];

	service_of_process(name, h->id);
	if (g_hash_table_size(h->trunks) || (h->id && dmring_withdraw(h->member->r, name)))
		return;
	h->id = 0;
	ev_timer_stop(loop, w);
}

int hub_offer(struct hub *h)
{
	char name[DMRING_NAME_SIZE];
	int err;

	if (!h->trunks) {
		h->trunks = g_hash_table_new(g_int64_hash, g_int64_equal);
		ev_timer_init(&h->unused, on_unused, 0, ringapp_opts.idle + NAME_MARGIN_S);
	}
	ev_timer_again(EV_DEFAULT, &h->unused);
	if (h->id)
		return 0;
	h->id = random_id();
	service_of_process(name, h->id);
	err = dmring_offer_start(h->member->r, name, NULL);
	if (err)
		h->id = 0;
	return err;
}
