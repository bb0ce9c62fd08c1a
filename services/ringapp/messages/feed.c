// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The feed: the one member that reads the ring for all HTTP clients
 *
 * The feed formats each message as a server-sent event, and appends it to the history, from which
 * clients read. It never waits, so no client can stall the ring. An event's ID is its position: the
 * ring's view, and the number of messages in that view, without and with a topic.
 */
#include <stdio.h>
#include <zlib.h>

#include "options/options.h"
#include "status/status.h"
#include "messages.h"

#define TRIM_S		5
#define RESTART_S	30	/* streams wait this long for dmring-host to restart */
#define UNCOUNTED	"{\"count\":null}"

struct feed feed_state;
static struct ev_timer restart;

static void trim(void)
{
	history_trim(&feed_state.history, now() - ringapp_opts.keep, ringapp_opts.history);
	if (feed_state.history.bytes)
		timer_set(&feed_state.trim, TRIM_S);
}

static void on_trim(struct ev_loop *loop, struct ev_timer *w, int events)
{
	trim();
}

static void on_changed(struct ev_loop *loop, struct ev_idle *w, int events)
{
	trim();
	feed_state.ops->changed();
}

/* Adds the line "topic:" to the event. A browser's EventSource ignores this unknown field. */
static void add_topic_field(GString *text, const struct history_entry *e)
{
	g_autofree char *coded = g_uri_escape_bytes((guint8 *)e->topic, e->topic_len, NULL);

	g_string_append_printf(text, "topic: %s\n", coded);
}

/* @data may point into the ring's log, so its copy counts only if it was not overwritten. */
static int add(struct history_entry e, const char *type, const char *data, size_t len)
{
	g_autoptr(GString) text = g_string_sized_new(len + 2 * EVENT_ID_SIZE);
	char id[EVENT_ID_SIZE];
	int err;

	e.id = feed_state.at;
	e.time = now();
	if (e.topic)
		add_topic_field(text, &e);
	event_id_write(id, &e.id);
	sse_format(text, type, id, data, len);
	err = feed_state.member.r ? dmring_intact(feed_state.member.r) : 0;
	if (err) {
		g_free(e.topic);
		return err;
	}
	e.text = g_bytes_new(text->str, text->len);
	feed_state.ops->before(&e);
	history_add(&feed_state.history, &e);
	history_trim(&feed_state.history, 0, ringapp_opts.history);
	invoke_soon(&feed_state.changed);
	return 0;
}

static int add_event(enum audience audience, const char *type, const char *json)
{
	return add((struct history_entry){ .audience = audience }, type, json, strlen(json));
}

static void reset(void)
{
	feed_state.ops->before(NULL);
	history_reset(&feed_state.history, &feed_state.at);
	invoke_soon(&feed_state.changed);
}

/* Asks for the view's epoch until it is known. A ring that is still forming has none. */
static void learn_epoch(void)
{
	struct dmring_position p;

	if (!feed_state.at.epoch &&
	    !dmring_position_get(feed_state.member.r, feed_state.at.view, &p))
		feed_state.at.epoch = p.epoch;
}

/* Returns true if the count of the messages with a topic has become known. */
static bool learn_topics(void)
{
	struct dmring_position p;

	if (!feed_state.subscribed || feed_state.counts_topics ||
	    dmring_position_get(feed_state.member.r, feed_state.at.view, &p) ||
	    p.topics == DMRING_POSITION_PAST)
		return false;
	feed_state.at.topics = p.topics;
	feed_state.counts_topics = true;
	return true;
}

/* Adds a "missed" event where topics begin, for the clients that resume from before that point. */
static int mark_subscription(void)
{
	return learn_topics() ? add_event(FOR_SUBSCRIBERS, "missed", UNCOUNTED) : 0;
}

/* Advances the position, and returns the message's entry without its text. */
static struct history_entry count(const struct dmring_msg *msg)
{
	size_t len;
	const char *topic = dmring_topic(msg, &len);
	__u32 sum = crc32(crc32(0, (const Bytef *)topic, len), msg->data, msg->len) ?: 1;

	if (!topic) {
		feed_state.at.count++;
		feed_state.at.sum = sum;
		return (struct history_entry){ .audience = FOR_PLAIN };
	}
	feed_state.at.topics++;
	feed_state.at.topic_sum = sum;
	return (struct history_entry){
		.audience = FOR_TOPIC, .topic = g_memdup2(topic, len), .topic_len = len,
	};
}

static int add_message(const struct dmring_msg *msg)
{
	g_autofree char *coded = NULL;

	learn_epoch();
	counters_add_message(msg->len);
	if (sse_is_text(msg->data, msg->len))
		return add(count(msg), NULL, msg->data, msg->len);
	coded = base64_new(msg->data, msg->len);
	return add(count(msg), "binary", coded, BASE64_SIZE(msg->len) - 1);
}

static int add_view(bool has_quorum)
{
	char text[64];

	feed_state.lacks_quorum = !has_quorum;
	snprintf(text, sizeof(text), "{\"view\":%u,\"quorum\":%s}", feed_state.at.view,
		 has_quorum ? "true" : "false");
	return add_event(FOR_ALL, "view", text);
}

static int enter_view(const struct dmring_ev *ev)
{
	feed_state.at = (struct event_id){ .view = ev->arg };
	learn_epoch();
	if (ev->arg2 & (DMRING_VIEW_JOINED | DMRING_VIEW_GAP))
		reset();
	return add_view(ev->arg2 & DMRING_VIEW_QUORUM) ?: mark_subscription();
}

static int on_event(const struct dmring_ev *ev)
{
	switch (ev->what) {
	case DMRING_EV_GAP:
		/* A skip loses the count of messages. This error makes the feed attach again. */
		if (ev->reason == DMRING_GAP_SLOW)
			return -EOVERFLOW;
		return ev->reason == DMRING_GAP_VIEW ? 0 : add_event(FOR_ALL, "missed", UNCOUNTED);
	case DMRING_EV_VIEW:
		return enter_view(ev);
	case DMRING_EV_NO_QUORUM:
		return feed_state.lacks_quorum ? 0 : add_view(false);
	case DMRING_EV_QUORUM:
		return feed_state.lacks_quorum ? add_view(true) : 0;
	default:
		return 0;
	}
}

static int on_message(struct member *m, const struct dmring_msg *msg)
{
	return msg->type == DMRING_REC_DATA ? add_message(msg) : on_event(msg->data);
}

static int subscribe(void)
{
	int err = feed_state.subscribed ? 0 :
		  dmring_subscribe(feed_state.member.r, "", 0, DMRING_PREFIX);

	feed_state.subscribed = !err;
	return err;
}

int feed_subscribe(void)
{
	return subscribe() ?: mark_subscription();
}

static int on_attached(struct member *m)
{
	bool wants_topics = feed_state.subscribed || !ringapp_opts.private_gateway;
	struct dmring_position p;
	int err = dmring_position_get(m->r, 0, &p);

	if (err)
		return err;
	feed_state.at = (struct event_id){ .view = p.view, .count = p.count, .epoch = p.epoch };
	feed_state.lacks_quorum = dmring_quorum_get(m->r, NULL) == -ENOLINK;
	feed_state.subscribed = false;
	feed_state.counts_topics = false;

	err = wants_topics ? subscribe() : 0;
	if (err)
		return err;

	ev_timer_stop(EV_DEFAULT, &restart);
	learn_topics();
	reset();
	return 0;
}

static void on_no_restart(struct ev_loop *loop, struct ev_timer *w, int events)
{
	feed_state.ops->end(dmring_reason_str(DMRING_REASON_NETNS));
}

/* Keep the streams open: an EventSource gives up for good if it reconnects and gets an error. */
static void await_restart(struct member *m)
{
	add_event(FOR_ALL, "missed", UNCOUNTED);
	timer_set(&restart, RESTART_S);
	if (!m->ring)
		member_auto_attach(m, ringapp_opts.ring);
}

static void on_lost(struct member *m, const char *reason)
{
	if (!member_attach(m, ringapp_opts.ring))
		log_err("may have missed messages of ring %s: %s; notifying clients",
			ringapp_opts.ring, reason);
	else if (dmring_host() && !strcmp(reason, dmring_reason_str(DMRING_REASON_NETNS)))
		await_restart(m);
	else
		feed_state.ops->end(reason);
}

void feed_init(const struct feed_ops *readers)
{
	static const struct member_ops ops = {
		.attached = on_attached, .message = on_message, .lost = on_lost,
	};

	feed_state.member.ops = &ops;
	feed_state.ops = readers;
	ev_init(&restart, on_no_restart);
	ev_init(&feed_state.trim, on_trim);
	ev_init(&feed_state.changed, on_changed);
	/* Attach now, as clients of other gateways may resume here. A private gateway has none. */
	if (!ringapp_opts.private_gateway)
		member_auto_attach(&feed_state.member, ringapp_opts.ring);
}
