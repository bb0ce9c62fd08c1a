// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * GET /RING: the ring's messages as server-sent events
 *
 * One member, the feed, appends all messages to a history. Each client's stream has a cursor in the
 * history and reads at its own pace. An event's ID is its position in the ring's messages. A client
 * resumes from its last ID, and gets a "missed" event if that has left the history.
 *
 * A stream that has read everything is idle: its cursor is implicitly at the end. Only an entry
 * that it wants makes it busy again, so a message costs nothing for the streams of other topics.
 */
#include "status/status.h"
#include "messages.h"

#define AHEAD_S	10	/* how long to wait for a position that a client saw on another host */

struct stream {
	struct sse sse;
	GQueue *queue;		/* busy, idle_plain or idle_others */
	GList link;
	bool plain;		/* the stream takes the messages without a topic */
	struct filter filter;
	struct event_id at;	/* the position before @no, or the one to resume from */
	struct event_id last_sent;	/* the client's last event ID */
	__u64 no;		/* the next history entry, unless @seeking or idle */
	bool seeking;
	struct ev_timer ahead;
	struct page *page;	/* or NULL */
	const char *end_reason;	/* why the stream ends after its last entries; or NULL */
};

static GQueue busy, idle_plain, idle_others;

static void enqueue(struct stream *s, GQueue *queue)
{
	if (s->queue)
		g_queue_unlink(s->queue, &s->link);
	s->queue = queue;
	g_queue_push_tail_link(queue, &s->link);
}

static bool has_topics(const struct stream *s)
{
	return s->filter.subscriptions;
}

static void move_to(struct stream *s, __u64 no)
{
	s->no = no;
	s->at = *history_before(&feed_state.history, no);
}

/* Encrypts or decrypts the checksums in @id, if the client has a ticket with limited rights. */
static struct event_id translate(const struct stream *s, struct event_id id)
{
	return s->sse.req->ticket ? event_mask(id) : id;
}

static void write_position(struct stream *s, char id[EVENT_ID_SIZE])
{
	struct event_id shown = translate(s, s->at);

	s->last_sent = s->at;
	event_id_write(id, &shown);
}

/* Sends an ID without a message, so that the client can resume from here if the stream breaks. */
static void tell_position(struct stream *s)
{
	char id[EVENT_ID_SIZE];

	write_position(s, id);
	g_string_append_printf(sse_queue(&s->sse), "id: %s\n\n", id);
}

/*
 * Moves a stream whose position is not in the history, and reports the missed messages. It goes to
 * the oldest entry if the whole history is known to be new to the client. Otherwise it goes to the
 * end, because no message may be delivered twice.
 */
static void skip(struct stream *s, bool all_is_new)
{
	struct event_id from = event_id_seen(s->at, has_topics(s));
	struct event_id to = event_id_seen(feed_state.history.base, has_topics(s));
	__s64 count = event_id_distance(&from, &to);
	bool is_exact = count > 0 && from.topics == to.topics;
	struct json_object *data;
	char id[EVENT_ID_SIZE];

	move_to(s, all_is_new || count >= 0 ? feed_state.history.first : feed_state.history.next);
	if (!count || (is_exact && !s->plain))
		return;
	data = json_object_new_object();
	json_object_object_add(data, "count", is_exact ? json_object_new_int64(count) : NULL);
	write_position(s, id);
	sse_send(&s->sse, "missed", id, data);
	counters_all.missed++;
}

/* If the client's view is the current one, this host will reach its position or a new view. */
static bool will_catch_up(const struct stream *s)
{
	return !s->end_reason && s->at.epoch && s->at.epoch == feed_state.at.epoch &&
	       s->at.view == feed_state.at.view;
}

static void on_too_far_ahead(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct stream *s = container_of(w, struct stream, ahead);

	s->seeking = will_catch_up(s);
	if (s->seeking)
		timer_set(w, AHEAD_S);
	else
		skip(s, false);
}

static void seek(struct stream *s)
{
	enum history_found found = history_find(&feed_state.history, &s->at, has_topics(s), &s->no);

	s->seeking = found == HISTORY_AHEAD;
	if (!s->seeking)
		ev_timer_stop(EV_DEFAULT, &s->ahead);
	else if (!ev_is_active(&s->ahead) && !ev_is_pending(&s->ahead))
		timer_set(&s->ahead, AHEAD_S);
	if (found == HISTORY_GONE)
		skip(s, s->at.view && s->at.view < feed_state.history.base.view);
}

static bool wants(const struct stream *s, const struct history_entry *e)
{
	switch (e->audience) {
	case FOR_PLAIN:
		return s->plain;
	case FOR_TOPIC:
		return filter_matches(&s->filter, e->topic, e->topic_len);
	case FOR_SUBSCRIBERS:
		return has_topics(s);
	default:
		return true;
	}
}

/*
 * Makes a stream idle that has read everything. This runs again after each keep-alive comment. A
 * subscriber of a quiet topic then gets a recent ID, before other topics push its last ID out of
 * the history.
 */
static void become_idle(struct stream *s)
{
	move_to(s, feed_state.history.next);
	if (s->end_reason) {
		sse_end(&s->sse, s->end_reason);
		return;
	}
	if (has_topics(s) && event_id_distance(&s->last_sent, &s->at))
		tell_position(s);
	enqueue(s, s->plain ? &idle_plain : &idle_others);
}

static GBytes *next_wanted(struct stream *s)
{
	const struct history_entry *e;

	while (s->queue == &busy && s->no < feed_state.history.next) {
		e = history_at(&feed_state.history, s->no++);
		s->at = e->id;
		if (wants(s, e)) {
			s->last_sent = s->at;
			return s->sse.req->ticket ? event_mask_entry(e) : g_bytes_ref(e->text);
		}
	}
	become_idle(s);
	return NULL;
}

static GBytes *next_event(struct sse *sse)
{
	struct stream *s = container_of(sse, struct stream, sse);

	if (s->filter.paused && !s->end_reason)
		return NULL;
	if (s->filter.paused)
		sse_end(sse, s->end_reason);
	else if (s->seeking)
		seek(s);
	if (s->queue == &busy && !s->seeking && s->no < feed_state.history.first)
		skip(s, true);
	return s->seeking || sse->queued ? NULL : next_wanted(s);
}

static void closed(struct sse *sse)
{
	struct stream *s = container_of(sse, struct stream, sse);

	ev_timer_stop(EV_DEFAULT, &s->ahead);
	g_queue_unlink(s->queue, &s->link);
	if (s->page)
		page_close(s->page);
	filter_clear(&s->filter);
	g_free(s);
}

/* Last-Event-ID overrides "after", because a browser reconnects with the original URL. */
static void begin(struct stream *s, struct request *req)
{
	const char *last = request_header(req, "Last-Event-ID") ?: request_param(req, "after");

	ev_init(&s->ahead, on_too_far_ahead);
	s->seeking = last && last[0];
	if (!s->seeking) {
		move_to(s, feed_state.history.next);
		tell_position(s);
	} else {
		s->at = event_id_read(&s->at, last) ? translate(s, s->at) : (struct event_id){};
	}
	s->last_sent = s->at;
}

/* The client would otherwise take the silence for an idle ring. */
static void tell_no_quorum(struct stream *s)
{
	struct json_object *data = json_object_new_object();

	json_object_object_add(data, "view", json_object_new_int64(feed_state.at.view));
	field_set_flag(data, "quorum", false);
	sse_send(&s->sse, "view", NULL, data);
}

static void on_ticket_expired(struct ev_loop *loop, struct ev_periodic *w, int events)
{
	struct json_object *data = json_object_new_object();
	struct stream *s = w->data;

	field_set_text(data, "why", TICKET_EXPIRED);
	field_set_flag(data, "expired", true);
	sse_send(&s->sse, "end", NULL, data);
	s->sse.closing = true;
}

static void start(struct request *req, const GPtrArray *topics)
{
	static const struct sse_ops ops = { .next = next_event, .closed = closed };
	struct stream *s = g_new0(struct stream, 1);
	bool is_page = request_param(req, "page");

	if (!filter_add(&s->filter, topics))
		request_fail(req, -E2BIG, FILTER_FULL);
	if (req->response || !sse_open(&s->sse, req, &ops)) {
		filter_clear(&s->filter);
		g_free(s);
		return;
	}
	s->plain = !req->ticket && (is_page || !topics->len);
	s->filter.paused = is_page && request_param(req, "paused");
	s->link.data = s;
	enqueue(s, &busy);
	begin(s, req);
	if (feed_state.lacks_quorum)
		tell_no_quorum(s);
	if (req->ticket)
		ticket_watch(req->ticket, on_ticket_expired, s);
	if (is_page)
		s->page = page_open(&s->sse, &s->filter);
}

static bool is_allowed(struct request *req, const GPtrArray *topics)
{
	g_autofree char *denial = NULL;

	if (topics->len || request_param(req, "page"))
		denial = ticket_check_subscriptions(req->ticket, topics);
	else
		denial = ticket_check(req->ticket, TICKET_READ, &(struct topic_key){});
	if (denial)
		request_fail(req, -EACCES, denial);
	return !denial;
}

/* An empty ID means none, as in Last-Event-ID. begin() reads the value. */
static bool check_after(void *to, const GString *value)
{
	struct event_id id;

	return strlen(value->str) == value->len && (!value->len || event_id_read(&id, value->str));
}

static bool take_params(struct request *req, GPtrArray *topics)
{
	static const struct param params[] = {
		PARAM_TOPIC, PARAM_PREFIX,
		{ "after", check_after, .expected = "the ID of an event" },
		{ .name = "page" }, { .name = "paused" }, { }
	};

	if (!request_take_params(req, params, topics))
		return false;
	if (!request_param(req, "paused") || request_param(req, "page"))
		return true;

	request_fail(req, -EINVAL, "the parameter \"paused\" requires \"page\"; remove it");
	return false;
}

void stream_open(struct request *req)
{
	g_autoptr(GPtrArray) topics = g_ptr_array_new_with_free_func(g_free);
	int err;

	if (!take_params(req, topics) || !is_allowed(req, topics))
		return;

	err = member_attach(&feed_state.member, ringapp_opts.ring);
	if (err) {
		request_fail(req, err, feed_state.member.reason);
		return;
	}

	err = topics->len ? feed_subscribe() : 0;
	if (err)
		request_fail(req, err, member_strerror(err));
	else
		start(req, topics);
}

static void make_busy(struct stream *s)
{
	if (s->queue == &busy)
		return;
	move_to(s, feed_state.history.next);
	enqueue(s, &busy);
}

static void make_all_busy(GQueue *idle)
{
	while (idle->length)
		make_busy(g_queue_peek_head(idle));
}

static void on_match(struct filter *f)
{
	make_busy(container_of(f, struct stream, filter));
}

static void before_change(const struct history_entry *e)
{
	if (e && e->audience == FOR_TOPIC) {
		filter_each(e->topic, e->topic_len, on_match);
		return;
	}
	make_all_busy(&idle_plain);
	if (!e || e->audience != FOR_PLAIN)
		make_all_busy(&idle_others);
}

static void wake_busy(void)
{
	GList *link;

	for (link = busy.head; link; link = link->next)
		request_wake(((struct stream *)link->data)->sse.req);
}

static void end_all(const char *reason)
{
	GList *link;

	before_change(NULL);
	for (link = busy.head; link; link = link->next)
		((struct stream *)link->data)->end_reason = reason;
	wake_busy();
}

void stream_init(void)
{
	static const struct feed_ops ops = {
		.before = before_change, .changed = wake_busy, .end = end_all,
	};

	feed_init(&ops);
}
