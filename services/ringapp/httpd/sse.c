// SPDX-License-Identifier: GPL-2.0-or-later
/* Server-sent event (SSE) responses */
#include <json-c/json.h>

#include "status/status.h"
#include "httpd.h"

#define COMMENT_S	15	/* interval of keep-alive comments; proxies time out after 30 s */
#define RETRY_MIN_MS	250	/* a random delay keeps clients from all reconnecting at once */
#define RETRY_MAX_MS	1500

static GQueue all;
static struct ev_timer comment;

bool sse_is_text(const char *data, size_t len)
{
	return is_utf8_text(data, len) && !memchr(data, '\r', len);
}

static void add_field(GString *to, const char *name, const char *value, ssize_t len)
{
	g_string_append(to, name);
	g_string_append_len(to, value, len);
	g_string_append_c(to, '\n');
}

void sse_format(GString *to, const char *type, const char *id, const char *data, size_t len)
{
	const char *end = data + len, *line_end;

	if (type)
		add_field(to, "event: ", type, -1);
	if (id)
		add_field(to, "id: ", id, -1);
	while ((line_end = memchr(data, '\n', end - data))) {
		add_field(to, "data: ", data, line_end - data);
		data = line_end + 1;
	}
	add_field(to, "data: ", data, end - data);
	g_string_append_c(to, '\n');
}

GString *sse_queue(struct sse *s)
{
	if (!s->queued)
		s->queued = g_string_new(NULL);
	request_wake(s->req);
	return s->queued;
}

void sse_send(struct sse *s, const char *type, const char *id, struct json_object *data)
{
	const char *text = json_object_to_json_string_ext(data, JSON_C_TO_STRING_NOSLASHESCAPE);

	if (!s->closing)
		sse_format(sse_queue(s), type, id, text, strlen(text));
	json_object_put(data);
}

void sse_end(struct sse *s, const char *reason)
{
	struct json_object *data = json_object_new_object();

	json_object_object_add(data, "why", json_object_new_string(reason));
	sse_send(s, "end", NULL, data);
	s->closing = true;
}

void sse_end_all(const char *reason)
{
	GList *link;

	for (link = all.head; link; link = link->next)
		sse_end(link->data, reason);
}

static bool has_text(struct sse *s)
{
	if (!s->text && !s->queued && !s->closing && s->ops->next)
		s->text = s->ops->next(s);
	if (!s->text && s->queued)
		s->text = g_string_free_to_bytes(g_steal_pointer(&s->queued));
	return s->text;
}

static ssize_t read_events(struct request *req, char *buf, size_t size)
{
	struct sse *s = req->state;
	size_t done = 0, len, n;
	const char *text;

	while (done < size && has_text(s)) {
		text = g_bytes_get_data(s->text, &len);
		n = MIN(len - s->sent, size - done);
		memcpy(buf + done, text + s->sent, n);
		done += n;
		s->sent += n;
		if (s->sent == len) {
			g_bytes_unref(g_steal_pointer(&s->text));
			s->sent = 0;
		}
	}
	return !done && s->closing ? READ_END : (ssize_t)done;
}

static void end(struct request *req)
{
	struct sse *s = req->state;

	g_queue_unlink(&all, &s->link);
	if (!all.length)
		ev_timer_stop(EV_DEFAULT, &comment);
	counters_all.streams--;
	g_bytes_unref(s->text);
	if (s->queued)
		g_string_free(s->queued, true);
	s->ops->closed(s);
}

static void on_hangup(struct request *req)
{
	sse_end(req->state, "the client closed the connection");
}

static void on_comment(struct ev_loop *loop, struct ev_timer *w, int events)
{
	GList *link;

	for (link = all.head; link; link = link->next)
		if (((struct sse *)link->data)->req->suspended)
			g_string_append(sse_queue(link->data), ":\n");
}

static void on_revoked(struct request *req, const char *reason)
{
	sse_end(req->state, reason);
}

bool sse_open(struct sse *s, struct request *req, const struct sse_ops *ops)
{
	static const struct request_ops request_ops = {
		.read = read_events, .hangup = on_hangup, .revoked = on_revoked, .end = end,
	};

	if (!request_set_handler(req, &request_ops, 0, 0))
		return false;
	req->state = s;
	s->req = req;
	s->ops = ops;
	s->link.data = s;
	g_queue_push_tail_link(&all, &s->link);
	counters_all.streams++;
	if (all.length == 1) {
		ev_timer_init(&comment, on_comment, COMMENT_S, COMMENT_S);
		ev_timer_start(EV_DEFAULT, &comment);
	}
	request_stream(req, HTTP_OK, TYPE_EVENTS, LENGTH_UNKNOWN);
	req->closes = true;
	/* No blank line follows. Some browsers would take it as an event and clear the last ID. */
	g_string_append_printf(sse_queue(s), ": dmring\nretry: %d\n",
			       g_random_int_range(RETRY_MIN_MS, RETRY_MAX_MS));
	return true;
}
