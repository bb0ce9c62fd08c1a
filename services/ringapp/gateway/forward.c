// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Forwarding of an HTTP request to one server of a service
 *
 *   FIRST --no HTTP server--> [PROBE --no page-->] PLAIN --no server, or it died--> FIRST
 *     '--more to send or to fetch--> NEXT, until the response is complete
 *
 * PROBE keeps the requests for an application away from a page that offers the same name.
 * The next part is requested once the client has consumed the previous one, so each end buffers
 * about two parts.
 */
#include "base/counters.h"
#include "base/history.h"
#include "base/options.h"
#include "base/part.h"
#include "base/service-name.h"
#include "base/status.h"
#include "base/traffic.h"
#include "http/access.h"
#include "http/head.h"
#include "call.h"
#include "forward-head.h"
#include "forward.h"
#include "outcome.h"

#define RUNS_MAX	4		/* a request that crashes servers must not crash them all */
#define PLAIN_MAX	(16 << 20)	/* unread bytes; a plain reply has no backpressure */
#define ANNOUNCED_S	2		/* time for a server's own name to reach this host */
#define FIELD_COST	64		/* libmicrohttpd's overhead per header, in bytes */
#define HEAD_SPARE	1024
#define RESPONSE_SHARE	8		/* a request leaves 1/8 of "headers" to the response */

enum stage {
	FIRST,
	PROBE,
	PLAIN,
	NEXT,
	DONE,
};

struct forward {
	struct request *req;
	struct call call;
	char service[DMRING_NAME_SIZE];
	enum stage stage;
	GString *head;		/* of the request */
	size_t in_flight;		/* bytes of req->body in the call in flight */
	struct part peer;	/* server and exchange, in NEXT */
	double started;
	double probed;		/* start of the last PROBE */
	bool has_target;	/* a path or a query follows the service's name */
	double wait_until;	/* end of the wait for a server; 0 until none is found */
	unsigned int deaths;
	char *died;		/* error message of the last server that died */

	GString *out;		/* the response body; NULL unless it is streamed */
	bool paused;		/* the next call waits for space in @out */
	bool broken;
	bool open_ended;	/* counted in the variable open_ended */
};

/* Responses of unknown length. Each may occupy one of the ring's limited calls indefinitely. */
static unsigned int open_ended;

/*
 * Calls
 */

static void write_part(struct forward *f, struct part p)
{
	const struct request *req = f->req;

	if (!req->response) {
		p.data = req->body->str;
		p.len = MIN(req->body->len, req->capacity - PART_HEADER - p.head_len);
		p.flags = p.len < req->body->len || !req->complete ? PART_MORE : 0;
	}
	f->in_flight = p.len;
	part_write(f->call.data, &p);
}

static void prepare_plain(struct forward *f)
{
	f->stage = PLAIN;
	g_strlcpy(f->call.service, f->service, sizeof(f->call.service));
	g_string_truncate(f->call.data, 0);
	g_string_append_len(f->call.data, f->req->body->str, f->req->body->len);
}

static void prepare_probe(struct forward *f)
{
	f->stage = PROBE;
	f->probed = now();
	service_of_page(f->call.service, f->service);
	g_string_truncate(f->call.data, 0);
}

static void prepare_first(struct forward *f)
{
	if (!service_may_speak_http(f->service)) {
		prepare_plain(f);
		return;
	}
	f->stage = FIRST;
	service_of_http(f->call.service, f->service);
	write_part(f, (struct part){ .head = f->head->str, .head_len = f->head->len });
}

static void call_next(struct forward *f)
{
	write_part(f, f->peer);
	f->call.deadline = now() + ringapp_opts.timeout;
	call_start(&f->call);
}

/* If the cancellation is lost, the server times out a little later. */
static void stop(struct forward *f)
{
	call_stop(&f->call);
	if (f->stage == NEXT) {
		f->peer.flags = PART_CANCEL;
		part_write(f->call.data, &f->peer);
		call_notify(&f->call);
	}
	f->stage = DONE;
}

/* Requests to ringapp's internal services, from pages and dashboards, are not counted. */
static void count(const struct forward *f, unsigned int status)
{
	double seconds = now() - f->started;

	if (service_is_plain(f->service))
		counters_add_wait(seconds);
	traffic_record(f->service, status, seconds);
}

/*
 * Failures
 */

static void fail(struct forward *f, enum outcome how, const char *reason)
{
	stop(f);
	if (!f->req->response) {
		outcome_respond(f->req, f->service, how, reason);
		count(f, f->req->status);
		return;
	}
	log_err("service \"%s\": response truncated: %s", f->service, reason);
	counters_all.broken++;
	f->broken = true;
	request_wake(f->req);
}

static bool may_wait(struct forward *f)
{
	if (!f->wait_until)
		f->wait_until = MIN(now() + ringapp_opts.wait, (now() + f->call.deadline) / 2);
	return now() < f->wait_until && history_expects_server(f->service);
}

static bool may_repeat(struct forward *f, const char *reason)
{
	if (!head_is_read_only(f->req->method) && !request_header(f->req, "Idempotency-Key"))
		return false;
	g_free(f->died);
	f->died = g_strdup(reason);
	f->wait_until = 0;
	if (++f->deaths == RUNS_MAX)
		return false;
	counters_all.retries++;
	return true;
}

/* No HTTP server exists and the body exceeds one request: rejects it if a plain server exists. */
static bool is_too_large(struct forward *f)
{
	g_auto(GStrv) names = status_service_names();

	if (!g_strv_contains((const char *const *)names, f->service))
		return false;
	request_reject(f->req, HTTP_CONTENT_TOO_LARGE,
		       "service \"%s\" is not an HTTP application and accepts at most %zu bytes",
		       f->service, f->req->capacity);
	return true;
}

static void give_up(struct forward *f, enum outcome how, const char *reason)
{
	if (f->died && (how == OUTCOME_ABSENT || how == OUTCOME_UNSENT))
		fail(f, OUTCOME_DIED, f->died);
	else
		fail(f, how, reason);
}

/* Everything sent so far is still buffered, so the request can be retried on another server. */
static void first_failed(struct forward *f, const struct dmring_msg *msg, const char *reason)
{
	enum outcome how = outcome_of(msg, f->stage == FIRST);
	bool nobody = how == OUTCOME_ABSENT && msg->error == -ESRCH;

	if (nobody && f->stage == FIRST && f->req->complete) {
		if (f->has_target || history_is_application(f->service))
			prepare_probe(f);
		else
			prepare_plain(f);
		if (access_check_link(f->req))
			call_start(&f->call);
		return;
	}
	if (!nobody)
		history_note_server(f->service,
				    f->stage == FIRST && !(msg->flags & DMRING_REPLY_RING));
	if (how == OUTCOME_ABSENT ? may_wait(f) : how == OUTCOME_DIED && may_repeat(f, reason)) {
		prepare_first(f);
		call_retry(&f->call);
	} else if (!nobody || f->req->complete || !is_too_large(f)) {
		give_up(f, how, reason);
	}
}

/* A recent probe without a server shows that no page can offer the service yet. */
static void probe_ended(struct forward *f, const struct dmring_msg *msg)
{
	bool nobody = msg->error == -ESRCH && msg->flags & DMRING_REPLY_RING;

	if (nobody && now() < f->probed + PAGE_NOTICE_S / 2) {
		prepare_plain(f);
		call_start(&f->call);
		dmring_submit(call_member.r);
	} else if (nobody ? now() < f->call.deadline : may_wait(f)) {
		prepare_first(f);
		call_retry(&f->call);
	} else {
		give_up(f, OUTCOME_ABSENT,
			"no HTTP application offers it, and a page may not receive this request");
	}
}

static void later_failed(struct forward *f, const struct dmring_msg *msg, const char *reason)
{
	bool nobody = msg->error == -ESRCH && msg->flags & DMRING_REPLY_RING;

	if (nobody && f->stage == NEXT && now() < f->wait_until)
		call_retry(&f->call);
	else
		fail(f, msg->error == -ETIMEDOUT ? OUTCOME_TIMEOUT : OUTCOME_DIED,
		     nobody ? dmring_end_str(EOWNERDEAD) : reason);
}

/*
 * Responses
 */

/* @length is the announced body length. HEAD and 304 announce a body without sending it. */
static void respond(struct forward *f, unsigned int status, const char *type, __s64 length,
		    const struct part *p)
{
	bool whole = !(p->flags & PART_MORE);

	history_note_server(f->service, f->stage != PLAIN);
	count(f, status);
	if (status == HTTP_NO_CONTENT)
		length = 0;
	if (whole && (length == (__s64)p->len || (length < 0 && p->len))) {
		request_respond(f->req, status, type, p->data, p->len);
		return;
	}
	f->out = g_string_new(NULL);
	request_stream(f->req, status, type, length, whole ? 1 : DMRING_DIRECT_MAX);
}

/* Both heads share the connection's buffer. If it overflows, libmicrohttpd just disconnects. */
static size_t request_cost(const struct forward *f)
{
	int fields = MHD_get_connection_values(f->req->conn, MHD_HEADER_KIND | MHD_COOKIE_KIND |
					       MHD_GET_ARGUMENT_KIND, NULL, NULL);
	size_t cookies = strlen(request_header(f->req, "Cookie") ?: "");	/* stored twice */

	return f->head->len + cookies + fields * FIELD_COST + HEAD_SPARE;
}

static bool head_fits(const struct forward *f, struct head h)
{
	size_t need = request_cost(f);
	const char *name, *value;

	while (head_next(&h, &name, &value))
		need += strlen(name) + strlen(value) + strlen(": \r\n");
	return need <= ringapp_opts.headers;
}

/* Returns an error message or NULL. */
static const char *take_head(struct forward *f, const struct part *p)
{
	const char *name, *value;
	guint64 status;
	struct head h;

	if (f->req->response || !head_read(&h, p->head, p->head_len) ||
	    !g_ascii_string_to_unsigned(h.verb, 10, HTTP_OK, HTTP_STATUS_END - 1, &status,
					NULL))
		return "the response has an invalid status or an invalid header";
	if (!head_fits(f, h))
		return "the request and response headers exceed the gateway's \"headers\" limit";
	f->open_ended = p->flags & PART_MORE && h.length < 0;
	if (f->open_ended && ++open_ended > ringapp_opts.streams)
		return "too many streamed responses: the gateway's \"streams\" limit is reached";
	respond(f, status, NULL, h.length, p);
	while (head_next(&h, &name, &value))
		request_add_header(f->req, name, value);
	return NULL;
}

static void take_data(struct forward *f, const struct part *p)
{
	if (!(p->flags & PART_MORE))
		f->stage = DONE;
	if (!f->out)
		return;
	g_string_append_len(f->out, p->data, p->len);
	request_wake(f->req);
}

static void take_plain(struct forward *f, const struct dmring_msg *msg)
{
	bool more = msg->flags & DMRING_REPLY_MORE;
	struct part p = { .flags = more ? PART_MORE : 0, .data = msg->data, .len = msg->len };

	if (!f->req->response)
		respond(f, HTTP_OK, TYPE_TEXT, more ? LENGTH_UNKNOWN : (__s64)p.len, &p);
	take_data(f, &p);
	if (more && f->out->len > PLAIN_MAX)
		fail(f, OUTCOME_REJECTED, "the client reads too slowly for a plain server's reply");
}

static void continue_exchange(struct forward *f, const struct part *p)
{
	struct request *req = f->req;

	g_string_erase(req->body, 0, f->in_flight);
	if (!req->response && !req->body->len && !req->complete)
		request_more(req);
	else if (f->out && f->out->len > DMRING_DIRECT_MAX)
		f->paused = true;
	else if (f->out && !p->len && !p->head_len && request_is_abandoned(req))
		fail(f, OUTCOME_REJECTED, "the client disconnected");
	else
		call_next(f);
}

static void follow(struct forward *f, const struct part *p)
{
	f->wait_until = p->server != f->peer.server ? now() + ANNOUNCED_S : 0;
	f->stage = NEXT;
	f->peer = (struct part){ .server = p->server, .exchange = p->exchange };
	service_of_process(f->call.service, p->server);
}

/* Returns an error message or NULL. */
static const char *take_part(struct forward *f, const struct dmring_msg *msg)
{
	const char *problem = NULL;
	struct part p;

	if (msg->flags & DMRING_REPLY_MORE || part_read(&p, msg->data, msg->len))
		return "malformed reply or incompatible ringapp version";
	if (p.flags & PART_MORE)
		follow(f, &p);
	if (p.head_len)
		problem = take_head(f, &p);
	else if (!f->req->response && !(p.flags & PART_MORE))
		problem = "the reply has no HTTP status and headers";
	if (problem)
		return problem;
	take_data(f, &p);
	if (f->stage != DONE)
		continue_exchange(f, &p);
	return NULL;
}

static void on_reply(struct call *c, const struct dmring_msg *msg)
{
	g_autofree char *reason = msg->error ? outcome_message(msg) : NULL;
	struct forward *f = container_of(c, struct forward, call);
	const char *problem = NULL;

	if (f->stage == PROBE)
		probe_ended(f, msg);
	else if (reason && (f->stage == NEXT || f->req->response))
		later_failed(f, msg, reason);
	else if (reason)
		first_failed(f, msg, reason);
	else if (f->stage == PLAIN)
		take_plain(f, msg);
	else
		problem = take_part(f, msg);
	if (problem)
		fail(f, OUTCOME_REJECTED, problem);
}

/*
 * Client side
 */

static void on_body(struct request *req)
{
	struct forward *f = req->state;

	if (f->stage == NEXT) {
		call_next(f);
		return;
	}
	f->started = now();
	f->call.deadline = f->started + ringapp_opts.timeout;
	prepare_first(f);
	if (f->stage == FIRST || access_check_link(req))
		call_start(&f->call);
}

static ssize_t on_read(struct request *req, char *buf, size_t size)
{
	struct forward *f = req->state;
	size_t n = MIN(size, f->out->len);

	if (!n && f->stage == DONE)
		return f->broken ? READ_BROKEN : READ_END;
	memcpy(buf, f->out->str, n);
	g_string_erase(f->out, 0, n);
	if (f->paused && f->out->len <= DMRING_DIRECT_MAX) {
		f->paused = false;
		call_next(f);
	}
	return n;
}

static void on_end(struct request *req)
{
	struct forward *f = req->state;

	stop(f);
	open_ended -= f->open_ended;
	call_free(&f->call);
	g_string_free(f->head, true);
	if (f->out)
		g_string_free(f->out, true);
	g_free(f->died);
	g_free(f);
}

void forward_open(struct request *req, const char *service, const char *path)
{
	static const struct request_ops ops = { .body = on_body, .read = on_read, .end = on_end };
	int err = member_attach(&call_member, ringapp_opts.ring);
	struct forward *f;
	__u64 limit;
	size_t max;

	if (err) {
		request_fail(req, err, call_member.reason);
		return;
	}
	max = member_call_max(&call_member);
	limit = service_may_speak_http(service) ? ringapp_opts.body : max;
	if (!request_set_handler(req, &ops, limit, max))
		return;
	f = g_new(struct forward, 1);
	*f = (struct forward){ .req = req, .head = forward_head(req, path) };
	f->has_target = (path[0] && path[1]) || req->query;
	g_strlcpy(f->service, service, sizeof(f->service));
	call_init(&f->call, on_reply);
	req->state = f;
	if (PART_HEADER + f->head->len > max)
		request_reject(req, HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE,
			       "the headers exceed the ring's request limit of %zu bytes", max);
	else if (request_cost(f) + ringapp_opts.headers / RESPONSE_SHARE > ringapp_opts.headers)
		request_reject(req, HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE,
			       "headers and cookies are too large for the \"headers\" limit");
}
