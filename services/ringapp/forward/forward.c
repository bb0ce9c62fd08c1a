// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The client's side of an HTTP request that is forwarded to a service. state.h has the stages.
 *
 * A ticket is a signed token with limited rights. It expires, which ends the request's stream.
 */
#include "httpd/httpd.h"
#include "messages/messages.h"
#include "forward.h"
#include "state.h"

/*
 * A client that has half-closed its connection may still wait for the response, as "nc" does. The
 * gateway drops such a client only if there is nothing to send to it for this long.
 */
#define HANGUP_S	2
#define LENGTH_DIGITS	20	/* start() may put the length of the body into the head */

/*
 * The destination may hold no page, because sidecars and Redis gateways have service names of the
 * same form. That is safe: a text that passes this check starts like a JSON object, and those
 * processes reject such a request.
 */
static char *check_command(const struct request *req)
{
	struct page_command c;
	char *denial;

	page_command_read(&c, req->body->str, req->body->len);
	denial = page_command_check(&c, req->ticket) ?:
		 ticket_quota_take(req->ticket, field_text(c.args, "sender"));
	json_object_put(c.args);
	return denial;
}

/* With a ticket, a request to an internal name must be a web page's command that it allows. */
static void start(struct forward *f)
{
	g_autofree char *denial = NULL;
	struct request *req = f->req;

	/* Some applications, such as those of WSGI, ignore a body without Content-Length. */
	if (req->length == LENGTH_UNKNOWN && req->complete) {
		req->length = req->framing.total;
		g_string_free(f->head, true);
		f->head = forward_head(req, f->path);
	}
	if (req->ticket && !service_is_plain(req->service))
		denial = check_command(req);
	if (denial)
		request_fail(req, -EACCES, denial);
	else
		forward_call_first(f);
}

/* Returns false if the body is complete, or has to be streamed. */
static bool buffer_upload(struct forward *f)
{
	struct request *req = f->req;

	if (req->complete || (__u64)MAX(req->length, 0) > ringapp_opts.buffer ||
	    !spool_add(&f->upload, req->body))
		return false;
	g_string_truncate(req->body, 0);
	request_more(req);
	return true;
}

static void on_body(struct request *req)
{
	struct forward *f = req->state;

	if (f->stage == STAGE_IDLE && !buffer_upload(f))
		start(f);
	else if (f->stage == STAGE_NEXT && f->awaits_body)
		forward_call_next(f);
}

static void on_slow(struct ev_loop *loop, struct ev_timer *w, int events)
{
	forward_call_next(container_of(w, struct forward, slow));
}

static void on_hangup(struct request *req)
{
	ev_timer_again(EV_DEFAULT, &((struct forward *)req->state)->hangup);
}

static void on_silence(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct request *req = container_of(w, struct forward, hangup)->req;

	if (req->suspended)
		wire_fail(req->wire, ECONNABORTED);
}

static void on_upgraded(struct request *req, struct wire *wire)
{
	struct forward *f = req->state;

	if (f->stage != STAGE_NEXT || call_prepare_relay()) {
		request_log_failure(req, "reset a WebSocket: the gateway has lost the ring");
		wire_reset(wire);
		return;
	}
	f->stage = STAGE_DONE;
	tunnel_open(wire, req->service, &f->peer, &f->share, req->ring ? req->user : NULL,
		    g_steal_pointer(&req->ticket));
}

/* Ends a response of unknown length. If the response has not begun, this runs again in a second. */
static void on_revoked(struct request *req, const char *reason)
{
	struct forward *f = req->state;

	if (f->out && req->content_length == LENGTH_UNKNOWN && f->stage != STAGE_DONE)
		forward_fail(f, OUTCOME_REJECTED, reason);
}

static void on_ticket_expired(struct ev_loop *loop, struct ev_periodic *w, int events)
{
	on_revoked(w->data, TICKET_EXPIRED);
}

static void on_end(struct request *req)
{
	struct forward *f = req->state;

	if (!req->response && f->stage != STAGE_IDLE)
		forward_count(f, HTTP_CLIENT_CLOSED_REQUEST);
	forward_stop(f);
	ev_timer_stop(EV_DEFAULT, &f->hangup);
	load_leave(&f->share);
	call_free(&f->call);
	spool_clear(&f->upload);
	forward_free_response(f);
	forward_plain_free(f);
	if (f->head)
		g_string_free(f->head, true);
	g_free(f->instance);
	g_free(f->died);
	g_free(f);
}

static char *instance_of(const struct request *req)
{
	g_autofree char *name = NULL;
	g_autofree char *digits = NULL;

	if (!request_header(req, "Cookie") || !service_is_plain(req->service) ||
	    strlen(req->service) > SERVICE_STICKY_MAX)
		return NULL;
	name = service_sticky_cookie(req->service);
	digits = cookie_get(req, name);
	if (!digits || strlen(digits) != INSTANCE_DIGITS ||
	    strspn(digits, "0123456789abcdef") != INSTANCE_DIGITS)
		return NULL;
	return g_steal_pointer(&digits);
}

static struct forward *forward_new(struct request *req, const char *path)
{
	struct forward *f = g_new0(struct forward, 1);

	f->req = req;
	f->path = path;
	f->instance = instance_of(req);
	f->upgrades = request_is(req, "GET") && (req->length == LENGTH_NONE || !req->length) &&
		      message_wants_websocket(req->head) && service_may_speak_http(req->service);
	if (f->upgrades)
		req->length = LENGTH_NONE;
	f->head = forward_head(req, path);
	call_init(&f->call, forward_take_reply);
	ev_init(&f->slow, on_slow);
	ev_timer_init(&f->hangup, on_silence, 0, HANGUP_S);
	if (req->ticket)
		ticket_watch(req->ticket, on_ticket_expired, req);
	req->state = f;
	return f;
}

static void admit(struct forward *f, size_t max)
{
	struct request *req = f->req;
	const char *problem;

	if (PART_HEADER + f->head->len + LENGTH_DIGITS > max) {
		request_reject(req, HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE,
			       "the headers are too large: the limit is %zu bytes", max);
		return;
	}
	problem = load_enter(&f->share, req->service, f->upgrades || request_wants_events(req));
	if (!problem && f->upgrades)
		problem = call_prepare_relay();
	if (problem) {
		f->started = now();
		forward_fail(f, OUTCOME_UNSENT, problem);
	}
}

void forward_open(struct request *req, const char *service, const char *path)
{
	static const struct request_ops ops = {
		.body = on_body, .read = forward_read, .hangup = on_hangup,
		.upgraded = on_upgraded, .revoked = on_revoked, .end = on_end,
	};
	int err = member_attach(&call_member, ringapp_opts.ring);
	size_t max = err ? 0 : member_call_max(&call_member);
	__u64 limit = service_may_speak_http(service) ? ringapp_opts.body : max;

	g_strlcpy(req->full_service, service, sizeof(req->full_service));
	if (dmring_service_name(service, req->service))
		request_reject(req, HTTP_BAD_REQUEST, "invalid service name: %s", dmring_why());
	else if (err && req->on_site)
		outcome_respond(req, service, OUTCOME_UNSENT, call_member.reason);
	else if (err)
		request_fail(req, err, call_member.reason);
	else if (request_set_handler(req, &ops, limit, max))
		admit(forward_new(req, path), max);
}
