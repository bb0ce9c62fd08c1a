// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * POST /RING sends its body as one message, and responds when that can no longer be lost. While the
 * ring is full, requests wait in order.
 */
#include "httpd/ring-headers.h"
#include "status/status.h"
#include "messages.h"

struct post {
	struct request *req;
	struct topic_key *topic;	/* or NULL */
	size_t max;			/* bytes of the body and the headers together */
	struct ring_headers headers;
	GList link;			/* link.data is set while the request is in @waiting */
	struct ev_timer deadline;
	struct confirmation confirmation;
};

static GQueue waiting;
static struct member sender;

static void stop_waiting(struct post *p)
{
	ev_timer_stop(EV_DEFAULT, &p->deadline);
	if (g_steal_pointer(&p->link.data))
		g_queue_unlink(&waiting, &p->link);
}

static void on_end(struct request *req)
{
	struct post *p = req->state;

	stop_waiting(p);
	member_cancel(&sender, &p->confirmation);
	ring_headers_clear(&p->headers);
	g_free(p->topic);
	g_free(p);
}

static int send_body(struct dmring *r, const struct post *p)
{
	const GString *body = p->req->body;
	const char *topic = p->topic ? p->topic->name : NULL;
	size_t topic_len = p->topic ? p->topic->len : 0;
	int err;

	if (!p->headers.text)
		return topic ? dmring_publish(r, topic, topic_len, body->str, body->len) :
			       dmring_send(r, body->str, body->len);

	err = dmring_publish_with(r, topic, topic_len, body->str, body->len, 0, p->headers.text);
	return err == -ETIMEDOUT ? -EAGAIN : err;
}

static void on_confirmed(struct confirmation *c, const char *error)
{
	struct post *p = container_of(c, struct post, confirmation);

	if (error)
		request_fail(p->req, -EINPROGRESS, error);
	else
		request_respond(p->req, HTTP_NO_CONTENT, NULL, "", 0);
	ring_headers_report(&p->headers, p->req);
}

/* Returns false if the ring is full. */
static bool try_send(struct member *m, struct post *p)
{
	int err = member_attach(m, ringapp_opts.ring);

	if (err) {
		request_fail(p->req, err, m->reason);
		return true;
	}
	err = send_body(m->r, p);
	if (err == -EAGAIN) {
		member_wait_writable(m);
	} else if (err) {
		request_fail(p->req, err, member_strerror(err));
	} else {
		counters_all.posted++;
		p->confirmation.first = dmring_accepted(m->r);
		member_confirm(m, &p->confirmation, ringapp_opts.timeout);
	}
	return err != -EAGAIN;
}

static void send_waiting(struct member *m)
{
	struct post *p;

	while ((p = g_queue_peek_head(&waiting)) && try_send(m, p))
		stop_waiting(p);
}

static void on_lost(struct member *m, const char *reason)
{
	send_waiting(m);
}

static const struct member_ops sender_ops = {
	.flags = DMRING_SEND_ONLY | DMRING_CONFIRMS, .writable = send_waiting, .lost = on_lost,
};

static struct member sender = { .ops = &sender_ops };

static void on_deadline(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct post *p = container_of(w, struct post, deadline);

	request_reject(p->req, HTTP_SERVICE_UNAVAILABLE,
		       "message not sent: ring \"%s\" was full for %g s, or this host is drained; see \"ringctl health\"",
		       ringapp_opts.ring, ringapp_opts.timeout);
	stop_waiting(p);
}

/* Every subscriber gets the headers, so only those are passed on that cannot be credentials. */
static bool is_passed_on(const char *name)
{
	static const char *const names[] = {
		"baggage", "content-encoding", "idempotency-key", NULL
	};

	return g_strv_contains(names, name) || ring_header_is_trace(name);
}

/* Rejects the request and returns false if the headers do not fit. */
static bool take_headers(struct post *p)
{
	g_autofree char *error = NULL;
	const struct message *head = p->req->head;
	const struct message_field *f;
	unsigned int status;

	for (f = head->fields; f < head->fields + head->count; f++) {
		g_autofree char *name = g_ascii_strdown(f->name, f->name_len);

		if (is_passed_on(name))
			ring_headers_add(&p->headers, name, f->value);
	}

	status = ring_headers_encode(&p->headers, p->max - p->req->body->len, &error);
	if (status)
		request_reject(p->req, status, "message not sent: %s", error);
	return !status;
}

static void on_body(struct request *req)
{
	struct post *p = req->state;

	if (!take_headers(p))
		return;
	if (!waiting.length && try_send(&sender, p))
		return;
	p->link.data = p;
	g_queue_push_tail_link(&waiting, &p->link);
	timer_set(&p->deadline, ringapp_opts.timeout);
}

static void accept_body(struct request *req, const struct topic_key *topic)
{
	static const struct request_ops ops = { .body = on_body, .end = on_end };
	size_t max = dmring_max_payload(sender.r, topic ? topic->len : 0);
	struct post *p;

	if (max < req->limit)
		req->limit_advice = "; the ring's \"log\" and \"max\" allow up to 1 MiB";
	if (!request_set_handler(req, &ops, max, DMRING_MSG_MAX))
		return;
	p = g_new0(struct post, 1);
	p->req = req;
	p->max = max;
	p->confirmation.done = on_confirmed;
	p->topic = topic ? topic_key_alloc(sizeof(*topic), topic) : NULL;
	ev_init(&p->deadline, on_deadline);
	req->state = p;
}

/* Returns an error message for a part of the request that a message cannot honor. */
static const char *find_unsupported(const struct request *req, const GPtrArray *keys)
{
	const struct topic_key *first = keys->len ? keys->pdata[0] : NULL;

	if (first && (keys->len > 1 || first->kind == DMRING_PREFIX))
		return "a message has at most one \"topic\", and no \"prefix\"";
	if (request_header(req, "If-Match") || request_header(req, "If-None-Match") ||
	    request_header(req, "Content-Range"))
		return "If-Match, If-None-Match and Content-Range do not apply to a message";
	return NULL;
}

void post_open(struct request *req)
{
	g_autoptr(GPtrArray) keys = g_ptr_array_new_with_free_func(g_free);
	g_autofree char *denial = NULL;
	static const struct param params[] = { PARAM_TOPIC, PARAM_PREFIX, { } };
	const struct topic_key *topic;
	const char *error;
	int err;

	if (!request_take_params(req, params, keys))
		return;

	topic = keys->len ? keys->pdata[0] : NULL;
	error = find_unsupported(req, keys);
	denial = ticket_check(req->ticket, TICKET_WRITE, topic ?: &(struct topic_key){});
	err = member_attach(&sender, ringapp_opts.ring);
	if (error)
		request_fail(req, -EINVAL, error);
	else if (denial)
		request_fail(req, -EACCES, denial);
	else if (err)
		request_fail(req, err, sender.reason);
	else
		accept_body(req, topic);
}
