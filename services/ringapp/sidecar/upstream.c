// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * One HTTP request from the sidecar to its application
 *
 * The request uses a new connection (dial), or an idle keep-alive connection from the pool.
 */
#include <linux/dmring.h>

#include "sidecar.h"

#define HEAD_MAX	DMRING_DIRECT_MAX

static double last_answer;
static double last_probe;	/* the start of the last probe that got an answer */

double upstream_last_answer(void)
{
	return last_answer;
}

/*
 * A response that a probe has overtaken does not occupy the server. It cannot excuse a later probe:
 * one thread may go on sending heartbeats while all others hang.
 */
static void note_answer(struct upstream *u)
{
	u->began = u->began ?: now();
	if (u->probes)
		last_probe = u->switched ? last_probe : u->began;
	else if (u->began > last_probe)
		last_answer = now();
}

static void drop_request(struct upstream *u)
{
	if (u->unsent)
		g_string_free(g_steal_pointer(&u->unsent), true);
	u->reused = false;
}

static void finish(struct upstream *u)
{
	g_clear_pointer(&u->wire, wire_close);
	u->done = true;
	invoke_soon(u->progress);
}

static void fail(struct upstream *u, int error, const char *what, const char *detail)
{
	u->error = error;
	u->reason = g_strdup_printf("the application %s: %s", what, detail);
	finish(u);
}

static void fail_response(struct upstream *u, const char *detail)
{
	fail(u, EPROTO, "sent an invalid response", detail);
}

/*
 * The response
 */

/*
 * A body that needs several parts anyway waits in the socket, and each read becomes one part.
 * Filling the parts to the brim would split each read, and copy its rest twice more.
 */
static bool has_bulk_part(const struct upstream *u)
{
	bool is_large = u->length > DMRING_DIRECT_MAX || u->framing.total > DMRING_DIRECT_MAX;

	return is_large && u->in_ended && !u->is_events && u->out->len >= WIRE_BLOCK / 2;
}

bool upstream_is_full(const struct upstream *u)
{
	return u->out->len >= DMRING_DIRECT_MAX || has_bulk_part(u);
}

static GString *encode_head(const struct message *m)
{
	GString *head = g_string_sized_new(255);
	const struct message_field *f;
	const char status[] = {
		'0' + m->status / 100, '0' + m->status / 10 % 10, '0' + m->status % 10, '\0',
	};

	head_begin(head, status, m->reason, MAX(m->length, LENGTH_UNKNOWN));
	for (f = m->fields; f < m->fields + m->count; f++)
		if (!message_is_hop(m, f))
			head_add(head, f->name, f->value);
	return head;
}

/* The gateway has sent its own "100 Continue". */
static void take_interim(struct upstream *u, const struct message *m)
{
	g_autoptr(GString) head = encode_head(m);

	if (u->interim && m->status != HTTP_CONTINUE)
		u->interim(u, head);
}

static void take_message(struct upstream *u, const struct message *m)
{
	bool is_empty = u->is_head || m->status == HTTP_NO_CONTENT ||
			m->status == HTTP_NOT_MODIFIED;

	u->switched = m->status == HTTP_SWITCHING_PROTOCOLS;
	if (u->switched && !u->upgrades) {
		u->switched = false;
		fail_response(u, "it switched protocols without a request for a WebSocket");
	} else if (u->switched || m->status >= HTTP_OK) {
		u->status = m->status;
		u->length = MAX(m->length, LENGTH_UNKNOWN);
		u->keeps_alive = message_keeps_alive(m);
		body_init(&u->framing, is_empty ? 0 : u->length, m->chunked && !is_empty);
		u->is_events = strcasestr(message_get(m, "Content-Type") ?: "",
					  "text/event-stream");
		u->head = encode_head(m);
	} else {
		take_interim(u, m);
	}
}

/* Returns the number of bytes consumed. */
static size_t take_head(struct upstream *u, const char *data, size_t len)
{
	size_t size = message_measure(data, MIN(len, HEAD_MAX), &u->scanned);
	struct message_error error;
	struct message *m;

	if (!size) {
		if (len >= HEAD_MAX)
			fail_response(u, "its headers exceed 60 KiB");
		else if (strncmp(data, "HTTP/", MIN(len, strlen("HTTP/"))))
			fail_response(u, "the first line is not HTTP/1.1");
		return 0;
	}
	u->scanned = 0;
	m = message_parse_response(data, size, &error);
	if (m)
		take_message(u, m);
	else
		fail_response(u, error.text);
	g_free(m);
	return size;
}

static void on_dialed(struct dial *d, struct wire *w);

/*
 * Handles a closed connection. A pooled one may close just as a request is sent, so that is
 * retried.
 */
static void take_eof(struct upstream *u)
{
	const char *missing = u->head ? "incomplete response body" : "incomplete response headers";

	if (u->reused) {
		u->reused = false;
		g_clear_pointer(&u->wire, wire_close);
		dial_start(&u->dial, on_dialed);
	} else if (u->head && u->framing.state == BODY_UNTIL_EOF && !u->wire->error &&
		   !u->is_overdue) {
		finish(u);
	} else {
		fail(u, ECONNRESET, "disconnected during the request",
		     u->wire->error ? g_strerror(u->wire->error) : missing);
	}
}

static void complete(struct upstream *u, bool is_clean)
{
	if (is_clean && u->may_repeat && u->keeps_alive && !u->wire->eof && !u->wire->error &&
	    !wire_unsent(u->wire))
		pool_put(g_steal_pointer(&u->wire));
	finish(u);
}

/*
 * An application that writes before it reads would wait for ever: the gateway takes the response
 * only after it has sent the request. Returns the number of bytes consumed.
 */
static size_t spool_early_body(struct upstream *u, const char *data, size_t len)
{
	g_autoptr(GString) body = g_string_new(NULL);
	struct body framing = u->framing;
	size_t used = body_take(&framing, data, len, body, G_MAXSIZE);

	u->overflows = body->len && !spool_add(&u->rest, body);
	if (u->overflows)
		return 0;
	u->framing = framing;
	return used;
}

static size_t take_body(struct upstream *u, const char *data, size_t len)
{
	size_t room = DMRING_DIRECT_MAX - MIN(u->out->len, DMRING_DIRECT_MAX);
	size_t used = body_take(&u->framing, data, len, u->out, room);

	if (used < len && !u->in_ended && !u->overflows)
		used += spool_early_body(u, data + used, len - used);
	if (u->framing.state == BODY_DONE)
		complete(u, used == len);
	else if (u->framing.state == BODY_INVALID)
		fail_response(u, "malformed chunks");
	else if (used == len && u->wire->eof)
		take_eof(u);
	else
		u->wire->limit = has_bulk_part(u) ? 0 : 1;
	return used;
}

static size_t run(struct wire *w, const char *data, size_t len)
{
	struct upstream *u = w->owner;
	size_t used = 0, n = 1;

	invoke_soon(u->progress);
	if (len) {
		drop_request(u);
		note_answer(u);
	}
	while (n && !u->head && !u->done) {
		n = take_head(u, data + used, len - used);
		used += n;
	}
	if (u->switched)
		wire_set_owner(w, wire_hold, NULL, 1);
	else if (u->head)
		used += take_body(u, data + used, len - used);
	else if (!u->done && w->eof)
		take_eof(u);
	return used;
}

static void refill(struct upstream *u)
{
	size_t had = u->out->len, n;

	g_string_set_size(u->out, DMRING_DIRECT_MAX);
	n = spool_peek(&u->rest, u->out->str + had, u->out->len - had);
	g_string_truncate(u->out, had + n);
	spool_drop(&u->rest, n ?: spool_len(&u->rest));
	if (!n && !u->error)
		fail(u, EIO, "sent a response that was lost", "cannot read its temporary file");
	invoke_soon(u->progress);
}

void upstream_consume(struct upstream *u, size_t len)
{
	g_string_erase(u->out, 0, len);
	if (len && spool_len(&u->rest))
		refill(u);
	if (u->is_events)
		string_shrink(&u->out);
	if (u->wire && len && (u->wire->in || !u->wire->limit) && !has_bulk_part(u))
		wire_resume(u->wire);
}

struct wire *upstream_take_wire(struct upstream *u)
{
	if (u->wire && u->wire->tls)
		tls_allow_abrupt_end(u->wire->tls);
	return g_steal_pointer(&u->wire);
}

/*
 * The request
 */

static void send_request(struct upstream *u, struct wire *w)
{
	u->wire = w;
	wire_set_owner(w, run, u, HEAD_MAX);
	wire_write(w, u->unsent->str, u->unsent->len);
	if (!u->reused)
		drop_request(u);
}

/*
 * ECONNREFUSED tells the gateway that the request has not run. After an attempt on a pooled
 * connection it may have run, so a failure to connect is then reported as ECONNRESET.
 */
static void on_dialed(struct dial *d, struct wire *w)
{
	struct upstream *u = container_of(d, struct upstream, dial);

	invoke_soon(u->progress);
	if (!w) {
		fail(u, u->has_sent ? ECONNRESET : ECONNREFUSED, "is not reachable", d->error);
	} else if (u->unsent) {
		send_request(u, w);
	} else {
		u->wire = w;
		u->switched = true;
		note_answer(u);
	}
}

static void add_fields(GString *to, struct head h)
{
	bool has_host = false, has_credentials = !target_app.credentials;
	const char *name, *value;

	while (head_next(&h, &name, &value)) {
		has_host = has_host || !g_ascii_strcasecmp(name, "Host");
		has_credentials = has_credentials || !g_ascii_strcasecmp(name, "Authorization");
		head_add_line(to, name, value);
	}
	if (!has_host)
		head_add_line(to, "Host", target_app.authority);
	if (!has_credentials)
		head_add_line(to, "Authorization", target_app.credentials);
}

/*
 * A request that cannot be repeated has "Connection: close". The application then closes first, so
 * no local port stays in TIME_WAIT. It also cannot read an ignored body as a further request, which
 * could have any path.
 */
static void add_framing(GString *to, const struct upstream *u, __s64 length)
{
	head_add_framing(to, length, length == LENGTH_UNKNOWN);
	if (u->upgrades)
		g_string_append(to, "Connection: Upgrade\r\nUpgrade: websocket\r\n");
	else if (!u->may_repeat)
		head_add_line(to, "Connection", "close");
}

static GString *format_head(const struct upstream *u, const struct head *h)
{
	GString *to = g_string_sized_new(511);

	g_string_append(to, h->verb);
	g_string_append_c(to, ' ');
	g_string_append(to, target_app.prefix);
	g_string_append(to, h->target);
	g_string_append(to, " HTTP/1.1\r\n");
	add_fields(to, *h);
	add_framing(to, u, h->length);
	return g_string_append(to, "\r\n");
}

/*
 * Only a request that is safe to repeat uses the pool, because a pooled connection may be broken.
 */
void upstream_start(struct upstream *u, const struct head *h, bool upgrade, void *progress)
{
	struct wire *w;

	u->progress = progress;
	u->began = u->probes ? now() : 0;
	u->out = g_string_new(NULL);
	if (h) {
		u->upgrades = upgrade && h->length == LENGTH_NONE;
		u->is_head = !strcmp(h->verb, "HEAD");
		u->may_repeat = head_is_read_only(h->verb) && h->length == LENGTH_NONE &&
				!upgrade && !u->probes;
		u->in_left = h->length == LENGTH_NONE ? 0 : h->length;
		u->unsent = format_head(u, h);
	}
	w = u->may_repeat ? pool_get() : NULL;
	u->reused = w;
	u->has_sent = w;
	if (w)
		send_request(u, w);
	else
		dial_start(&u->dial, on_dialed);
}

void upstream_free(struct upstream *u)
{
	dial_stop(&u->dial);
	g_clear_pointer(&u->wire, wire_close);
	drop_request(u);
	spool_clear(&u->rest);
	g_string_free(u->out, true);
	if (u->head)
		g_string_free(u->head, true);
	g_free(u->reason);
	g_free(u);
}

static void send_body(struct upstream *u, const char *data, size_t len)
{
	if (u->wire)
		wire_write(u->wire, data, len);
	else if (u->unsent)
		g_string_append_len(u->unsent, data, len);
}

static void send_chunk(struct upstream *u, const char *data, size_t len, bool more)
{
	g_autoptr(GString) chunk = g_string_new(NULL);

	body_add_chunk(chunk, data, len);
	if (!more)
		g_string_append(chunk, BODY_LAST_CHUNK);
	send_body(u, chunk->str, chunk->len);
}

bool upstream_put(struct upstream *u, const char *data, size_t len, bool more)
{
	if (u->in_ended)
		return !len;
	if (u->in_left >= 0 && ((__s64)len > u->in_left || (!more && (__s64)len != u->in_left)))
		return false;
	u->in_ended = !more;
	if (u->in_left < 0) {
		send_chunk(u, data, len, more);
	} else {
		u->in_left -= len;
		send_body(u, data, len);
	}
	return true;
}

bool upstream_wants_more(const struct upstream *u)
{
	return !u->in_ended && u->wire && !wire_unsent(u->wire);
}
