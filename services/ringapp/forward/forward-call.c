// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The ring calls of a forwarded HTTP request, and their failures
 *
 * The first call goes to "SERVICE/", which HTTP applications offer. Each call carries one part of
 * the request or response, and later calls go to the server that has replied. If there is no
 * application, the gateway falls back to a plain call of "SERVICE". A web page may offer that name
 * too, and then also offers "/SERVICE". A probe calls that name first, to keep an application's
 * requests from a page. state.h has the stages.
 */
#include "httpd/httpd.h"
#include "status/status.h"
#include "util/util.h"
#include "state.h"

#define RUNS_MAX	4	/* attempts; a request that crashes servers must not crash all */
#define IDEMPOTENCY_KEY	"Idempotency-Key"

/* Returns the next bytes of the request body, at most *@len. They are valid until the next call. */
static const char *peek_upload(struct forward *f, size_t *len)
{
	static char block[DMRING_DIRECT_MAX];

	if (!spool_len(&f->upload)) {
		*len = MIN(*len, f->req->body->len);
		return f->req->body->str;
	}
	*len = spool_peek(&f->upload, block, MIN(*len, sizeof(block)));
	if (!*len)
		wire_fail(f->req->wire, EIO);
	return block;
}

static void write_part(struct forward *f, struct part p)
{
	const struct request *req = f->req;

	if (!req->response) {
		p.len = req->capacity - PART_HEADER - p.head_len;
		p.data = peek_upload(f, &p.len);
		if (p.len < spool_len(&f->upload) + req->body->len || !req->complete)
			p.flags |= PART_MORE;
	}
	f->in_flight = p.len;
	part_write(f->call.data, &p);
}

static void prepare_plain(struct forward *f)
{
	f->stage = STAGE_PLAIN;
	f->call.headers = f->plain.headers.text;
	g_strlcpy(f->call.service, f->req->service, sizeof(f->call.service));
	g_string_truncate(f->call.data, 0);
	g_string_append_len(f->call.data, f->req->body->str, f->req->body->len);
}

static void prepare_probe(struct forward *f)
{
	f->stage = STAGE_PROBE;
	f->probed = now();
	service_of_page(f->call.service, f->req->service);
	g_string_truncate(f->call.data, 0);
}

static void prepare_first(struct forward *f)
{
	if (!service_may_speak_http(f->req->service)) {
		prepare_plain(f);
		return;
	}
	f->call.headers = NULL;
	f->stage = STAGE_FIRST;
	f->peer.exchange = random_id();
	if (f->instance)
		service_of_instance(f->call.service, f->req->service, f->instance);
	else
		service_of_http(f->call.service, f->req->service);
	write_part(f, (struct part){
		.flags = PART_AVOID | (f->upgrades ? PART_RELAY : 0) |
			 (f->req->head->is_1_0 ? 0 : PART_INTERIM),
		.exchange = f->peer.exchange, .head = f->head->str, .head_len = f->head->len,
	});
}

void forward_call_first(struct forward *f)
{
	if (!service_may_speak_http(f->req->service) && !forward_plain_convert(f)) {
		forward_plain_reject(f);
		return;
	}

	f->started = now();
	f->call.deadline = f->started + ringapp_opts.app_timeout;
	prepare_first(f);
	if (f->stage == STAGE_FIRST || access_check_link(f->req))
		call_start(&f->call);
}

void forward_call_next(struct forward *f)
{
	/* If the gateway has rejected the upload, cancel it, so that it does not look complete. */
	if (f->req->response && f->head) {
		forward_stop(f);
		return;
	}
	f->awaits_body = false;
	ev_timer_stop(EV_DEFAULT, &f->slow);
	write_part(f, f->peer);
	f->call.deadline = now() + ringapp_opts.app_timeout;
	call_start(&f->call);
}

/* Ends the exchange, and tells the server. If that is lost, the server times out a little later. */
void forward_stop(struct forward *f)
{
	if (f->stage == STAGE_FIRST && f->call.cookie)
		cancel_everywhere(f->req->service, f->peer.exchange);
	call_stop(&f->call);
	relay_close(&f->relay);
	ev_timer_stop(EV_DEFAULT, &f->slow);
	if (f->stage == STAGE_NEXT) {
		f->peer.flags = PART_CANCEL;
		part_write(f->call.data, &f->peer);
		call_notify(&f->call);
	}
	f->stage = STAGE_DONE;
}

/* Counts the request for the metrics, unless it went to one of ringapp's internal services. */
void forward_count(const struct forward *f, unsigned int status)
{
	double seconds = now() - f->started;

	if (service_is_plain(f->req->service))
		counters_add_wait(seconds);
	traffic_record(f->req->service, status, seconds);
}

/*
 * Failures
 */

void forward_fail(struct forward *f, enum outcome how, const char *reason)
{
	g_autofree char *text = NULL;

	forward_stop(f);
	if (!f->req->response) {
		outcome_respond(f->req, f->req->full_service, how, reason);
		forward_count(f, f->req->status);
		return;
	}
	text = g_strdup_printf("service \"%s\": response truncated: %s", f->req->service, reason);
	request_log_failure(f->req, text);
	counters_all.broken++;
	traffic_record_truncated(f->req->service, f->req->status);
	f->broken = true;
	request_wake(f->req);
}

/* The other half of the request's time is for the application. */
static bool may_wait(struct forward *f)
{
	if (!served_recently(f->req->service))
		return false;

	if (!f->wait_until)
		f->wait_limit = (now() + f->call.deadline) / 2;
	if (!f->wait_until || directory_is_being_replaced(f->req->service))
		f->wait_until = MIN(now() + ringapp_opts.wait, f->wait_limit);
	return now() < f->wait_until;
}

/* The gateway cannot know whether a plain server reads headers, so there the key does not count. */
static bool is_idempotent(const struct forward *f)
{
	return head_is_read_only(f->req->method) ||
	       (f->stage == STAGE_FIRST && request_header(f->req, IDEMPOTENCY_KEY));
}

static bool may_repeat(struct forward *f, const char *reason)
{
	if (!is_idempotent(f))
		return false;
	g_free(f->died);
	f->died = g_strdup(reason);
	f->wait_until = 0;
	if (++f->deaths == RUNS_MAX)
		return false;
	counters_all.retries++;
	return true;
}

static void give_up(struct forward *f, enum outcome how, const char *reason)
{
	g_autofree char *advice = NULL;

	if (how == OUTCOME_DIED && !is_idempotent(f) && request_header(f->req, IDEMPOTENCY_KEY))
		advice = g_strconcat(reason, "; only the client may repeat this request, ",
				     "because the server is not an HTTP application", NULL);

	if (f->died && (how == OUTCOME_ABSENT || how == OUTCOME_UNSENT))
		forward_fail(f, OUTCOME_DIED, f->died);
	else
		forward_fail(f, how, advice ?: reason);
}

/* Requests by host name or from another origin may reach only HTTP applications. */
static bool may_fall_back(const struct forward *f)
{
	return !f->req->on_site && !f->req->app_policy;
}

/* The server in the client's cookie is gone. Any server may answer, and sets a new cookie. */
static void leave_instance(struct forward *f)
{
	g_clear_pointer(&f->instance, g_free);
	prepare_first(f);
	call_start(&f->call);
}

/* A web page gets only the body, so the rest of the request must have no meaning. */
static bool may_reach_page(const struct forward *f)
{
	const struct request *req = f->req;

	return (request_is(req, "POST") || request_is(req, "GET")) &&
	       (!f->path[0] || !f->path[1]) && !req->query && !served_by_application(req->service);
}

/* An application that has answered before may be restarting, and would accept the request. */
static bool has_only_plain_servers(struct forward *f)
{
	g_auto(GStrv) names = NULL;

	if (served_by_application(f->req->service) && may_wait(f))
		return false;

	names = status_service_names();
	return g_strv_contains((const char *const *)names, f->req->service);
}

/* No application offers the service. Returns true if the request is passed on or rejected. */
static bool fall_back(struct forward *f)
{
	if (!forward_plain_convert(f)) {
		if (f->died || !has_only_plain_servers(f))
			return false;

		forward_plain_reject(f);
		return true;
	}

	if (may_reach_page(f))
		prepare_plain(f);
	else
		prepare_probe(f);
	if (access_check_link(f->req))
		call_start(&f->call);
	return true;
}

static void handler_failed(struct forward *f, const struct dmring_msg *msg, const char *reason)
{
	struct dmring_failure failure;

	dmring_failure_parse(&failure, msg->error, msg->data, msg->len);
	if (msg->error == -DMRING_EAPPLICATION) {
		forward_stop(f);
		forward_error_answer(f->req, &failure);
		forward_count(f, f->req->status);
	} else {
		forward_fail(f, outcome_of(msg, false), reason);
	}

	forward_error_add_fields(f->req, &failure);
	ring_headers_report(&f->plain.headers, f->req);
}

/* Handles a failed first call. Its data is still buffered, so another server can be tried. */
static void first_failed(struct forward *f, const struct dmring_msg *msg, const char *reason)
{
	enum outcome how = outcome_of(msg, f->stage == STAGE_FIRST);
	bool no_server = how == OUTCOME_ABSENT && msg->error == -ESRCH;

	if (no_server && f->stage == STAGE_FIRST && may_fall_back(f) && fall_back(f))
		return;

	if (!no_server)
		served_note(f->req->service,
			    f->stage == STAGE_FIRST && !(msg->flags & DMRING_REPLY_RING));
	if ((how == OUTCOME_ABSENT && may_wait(f)) ||
	    (how == OUTCOME_DIED && may_repeat(f, reason))) {
		prepare_first(f);
		call_retry(&f->call);
	} else if (f->stage == STAGE_PLAIN && how != OUTCOME_ABSENT &&
		   !(msg->flags & DMRING_REPLY_RING)) {
		handler_failed(f, msg, reason);
	} else {
		give_up(f, how, reason);
	}
}

/*
 * A page offers "/SERVICE" PAGE_NOTICE_S before it offers "SERVICE". So if a recent probe has found
 * no server, a plain call that is sent at once cannot reach a page.
 */
static void probe_ended(struct forward *f, const struct dmring_msg *msg)
{
	bool no_server = msg->error == -ESRCH && msg->flags & DMRING_REPLY_RING;

	if (no_server && now() < f->probed + PAGE_NOTICE_S / 2) {
		prepare_plain(f);
		call_start(&f->call);
		dmring_submit(call_member.r);
	} else if ((no_server && now() < f->call.deadline) || (!no_server && may_wait(f))) {
		prepare_first(f);
		call_retry(&f->call);
	} else {
		give_up(f, OUTCOME_ABSENT,
			"no HTTP application offers it, and a page may not receive this request: it gets only GET and POST without a path or a query, and only for its own services");
	}
}

static void later_failed(struct forward *f, const struct dmring_msg *msg, const char *reason)
{
	bool no_server = msg->error == -ESRCH && msg->flags & DMRING_REPLY_RING;

	if (no_server && f->stage == STAGE_NEXT && now() < f->wait_until)
		call_retry(&f->call);
	else
		forward_fail(f, msg->error == -ETIMEDOUT ? OUTCOME_TIMEOUT : OUTCOME_DIED,
			     no_server ? dmring_end_str(EOWNERDEAD) : reason);
}

void forward_call_failed(struct forward *f, const struct dmring_msg *msg)
{
	g_autofree char *reason = outcome_message(msg);

	if (f->stage == STAGE_PROBE)
		probe_ended(f, msg);
	else if (f->stage == STAGE_NEXT || f->req->response)
		later_failed(f, msg, reason);
	else if (f->instance && outcome_of(msg, true) == OUTCOME_ABSENT)
		leave_instance(f);
	else
		first_failed(f, msg, reason);
}
