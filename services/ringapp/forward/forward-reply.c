// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The response to an HTTP request that is forwarded to a service
 *
 * A sidecar returns the response in parts, one for each call. A response that trickles continues on
 * a relay, which is a byte stream. A plain server returns only a body. state.h has the stages.
 */
#include "httpd/httpd.h"
#include "status/status.h"
#include "state.h"

#define PLAIN_MAX	(16 << 20)	/* limit of unread bytes; a plain server cannot be slowed */
#define ANNOUNCED_S	2	/* time for the server's "@NUMBER" name to reach this host */
#define SLOW_S		2		/* interval of calls that keep a stalled upload alive */

static GQueue event_streams;

/* Starts the response. @length is the announced length; HEAD and 304 send no body despite it. */
static void respond(struct forward *f, unsigned int status, const char *type, __s64 length,
		    const struct part *p)
{
	bool whole = !(p->flags & PART_MORE);

	served_note(f->req->service, f->stage != STAGE_PLAIN);
	forward_count(f, status);
	g_string_free(g_steal_pointer(&f->head), true);
	if (status == HTTP_NO_CONTENT)
		length = 0;
	if (whole && (length == (__s64)p->len || (length < 0 && p->len))) {
		request_respond(f->req, status, type, p->data, p->len);
		return;
	}
	f->out = g_string_new(NULL);
	request_stream(f->req, status, type, length);
}

static bool is_allowed(const struct forward *f, __s64 status, const struct part *p)
{
	if (status == HTTP_SWITCHING_PROTOCOLS)
		return f->upgrades && p->flags == (PART_MORE | PART_RELAY);
	return status >= HTTP_OK && status < HTTP_STATUS_END;
}

static void add_field(struct forward *f, const char *name, const char *value)
{
	request_add_header(f->req, name, value);
	if (f->out && !f->link.data && !g_ascii_strcasecmp(name, "Content-Type") &&
	    strcasestr(value, TYPE_EVENTS)) {
		f->link.data = f;
		g_queue_push_tail_link(&event_streams, &f->link);
		load_mark_stream(&f->share);
	}
}

/* Returns an error message or NULL. */
static const char *take_head(struct forward *f, const struct part *p)
{
	const char *name, *value;
	struct head h;

	if (f->req->response || !head_read(&h, p->head, p->head_len) ||
	    !is_allowed(f, head_length(h.verb), p))
		return "the response has an invalid status or an invalid header";
	respond(f, head_length(h.verb), NULL, h.length, p);
	if (*h.target)
		f->req->reason = g_strdup(h.target);
	while (head_next(&h, &name, &value))
		add_field(f, name, value);
	return NULL;
}

/* Removes the first @len bytes of f->out, and lets the server send more. */
static void consume(struct forward *f, size_t len)
{
	size_t early = MIN(len, f->unrelayed);

	g_string_erase(f->out, 0, len);
	if (f->link.data)
		string_shrink(&f->out);
	f->unrelayed -= early;
	if (f->stage == STAGE_RELAYED)
		relay_consume(&f->relay, len - early);
	if (f->paused && f->stage == STAGE_NEXT && f->out->len <= DMRING_DIRECT_MAX) {
		f->paused = false;
		forward_call_next(f);
	}
}

/* Moves what the client has not taken to the spool, if that has space. */
static void spill(struct forward *f)
{
	if (f->out->len > DMRING_DIRECT_MAX && !f->link.data && spool_add(&f->download, f->out))
		consume(f, f->out->len);
}

static void take_data(struct forward *f, const struct part *p)
{
	if (!(p->flags & PART_MORE))
		f->stage = STAGE_DONE;
	if (!f->out)
		return;
	g_string_append_len(f->out, p->data, p->len);
	spill(f);
	request_wake(f->req);
}

static void take_plain(struct forward *f, const struct dmring_msg *msg)
{
	bool more = msg->flags & DMRING_REPLY_MORE;
	struct part p = { .flags = more ? PART_MORE : 0, .data = msg->data, .len = msg->len };

	if (!f->req->response) {
		respond(f, HTTP_OK, TYPE_TEXT, more ? LENGTH_UNKNOWN : (__s64)p.len, &p);
		ring_headers_report(&f->plain.headers, f->req);
	}
	take_data(f, &p);
	if (more && f->out->len > PLAIN_MAX)
		forward_fail(f, OUTCOME_REJECTED,
			     "the client reads too slowly for a plain server's reply");
}

/*
 * The rest of a response on a relay
 */

static void on_relay_data(struct relay *r, const char *data, size_t len)
{
	take_data(container_of(r, struct forward, relay),
		  &(struct part){ .flags = PART_MORE, .data = data, .len = len });
}

static void on_relay_changed(struct relay *r)
{
	struct forward *f = container_of(r, struct forward, relay);

	if (!r->got_end)
		return;
	forward_stop(f);
	request_wake(f->req);
}

static void on_relay_reset(struct relay *r, const char *reason)
{
	forward_fail(container_of(r, struct forward, relay), OUTCOME_DIED,
		     reason ?: "the application disconnected or stalled");
}

/* Returns false if the gateway cannot offer the name that a relay needs. Calls then continue. */
static bool start_relay(struct forward *f)
{
	static const struct relay_ops ops = {
		.data = on_relay_data, .changed = on_relay_changed, .reset = on_relay_reset,
	};

	if (call_prepare_relay())
		return false;
	f->stage = STAGE_RELAYED;
	f->unrelayed = f->out->len;
	load_mark_stream(&f->share);
	relay_attach(&f->relay, &ops, trunk_get(&call_hub, f->peer.server), f->peer.exchange);
	return true;
}

/* The parts of a sidecar's response */

static void continue_exchange(struct forward *f, const struct part *p)
{
	struct request *req = f->req;

	if (spool_len(&f->upload))
		spool_drop(&f->upload, f->in_flight);
	else
		g_string_erase(req->body, 0, f->in_flight);
	if (req->status == HTTP_SWITCHING_PROTOCOLS ||
	    (f->out && p->flags & PART_RELAY && start_relay(f)))
		return;
	if (!req->response && !req->complete && !(req->notified && req->body->len)) {
		f->awaits_body = true;
		timer_set(&f->slow, SLOW_S);
		request_more(req);
	} else if (f->out && f->out->len > DMRING_DIRECT_MAX) {
		f->paused = true;
	} else {
		forward_call_next(f);
	}
}

static void follow(struct forward *f, const struct part *p)
{
	f->wait_until = p->server != f->peer.server ? now() + ANNOUNCED_S : 0;
	f->stage = STAGE_NEXT;
	f->peer = (struct part){ .server = p->server, .exchange = p->exchange };
	service_of_process(f->call.service, p->server);
}

/* Returns an error message or NULL. */
static const char *take_interim(struct forward *f, const struct part *p)
{
	struct head h;

	if (!head_read(&h, p->head, p->head_len) || head_length(h.verb) >= HTTP_OK ||
	    head_length(h.verb) <= HTTP_SWITCHING_PROTOCOLS || f->req->head->is_1_0)
		return "the interim response has an invalid status or an invalid header";
	response_send_interim(f->req, h);
	return NULL;
}

/* Returns an error message or NULL. */
static const char *take_part(struct forward *f, const struct dmring_msg *msg)
{
	const char *problem = NULL;
	struct part p;

	if (part_read(&p, msg->data, msg->len))
		return "malformed reply or incompatible ringapp version";
	if (msg->flags & DMRING_REPLY_MORE && p.head_len && !p.exchange)
		return take_interim(f, &p);
	/* The sidecar may keep the first call open, but its end tells the gateway nothing. */
	call_stop(&f->call);
	if (p.flags & PART_MORE)
		follow(f, &p);
	if (p.head_len)
		problem = take_head(f, &p);
	else if (!f->req->response && !(p.flags & PART_MORE))
		problem = "the reply has no HTTP status and headers";
	if (problem)
		return problem;
	take_data(f, &p);
	if (f->stage != STAGE_DONE)
		continue_exchange(f, &p);
	return NULL;
}

void forward_take_reply(struct call *c, const struct dmring_msg *msg)
{
	struct forward *f = container_of(c, struct forward, call);
	const char *problem = NULL;

	if (msg->error || f->stage == STAGE_PROBE)
		forward_call_failed(f, msg);
	else if (f->stage == STAGE_PLAIN)
		take_plain(f, msg);
	else
		problem = take_part(f, msg);
	if (problem)
		forward_fail(f, OUTCOME_REJECTED, problem);

	/* The client need not wait until the ring is read to its end. This may free @f. */
	if (!msg->error && f->stage == STAGE_DONE)
		wire_run(f->req->wire);
}

/* Passing the response body to the client */

static ssize_t read_spool(struct forward *f, char *buf, size_t size)
{
	size_t n = spool_peek(&f->download, buf, size);

	spool_drop(&f->download, n);
	if (spool_len(&f->download))
		spill(f);
	return n ? (ssize_t)n : READ_BROKEN;
}

ssize_t forward_read(struct request *req, char *buf, size_t size)
{
	struct forward *f = req->state;
	size_t n = MIN(size, f->out->len);

	if (req->hung_up && (n || spool_len(&f->download)))
		ev_timer_again(EV_DEFAULT, &f->hangup);
	if (spool_len(&f->download))
		return read_spool(f, buf, size);
	if (!n && f->stage == STAGE_DONE)
		return f->broken ? READ_BROKEN : READ_END;
	memcpy(buf, f->out->str, n);
	consume(f, n);
	return n;
}

void forward_free_response(struct forward *f)
{
	if (f->link.data)
		g_queue_unlink(&event_streams, &f->link);
	if (f->out)
		g_string_free(f->out, true);
	spool_clear(&f->download);
}

void forward_cut_events(void)
{
	struct forward *f;

	while ((f = g_queue_peek_head(&event_streams))) {
		forward_fail(f, OUTCOME_DIED, GRACE_OVER);
		/* Drop the client at once, because it may have stopped reading. This frees @f. */
		wire_fail(f->req->wire, ECONNABORTED);
		wire_run(f->req->wire);
	}
}
