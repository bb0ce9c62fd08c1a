// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Requests that the sidecar continues on a relay, which is a byte stream to the gateway
 *
 * A stream relays the rest of a long response. A connection relays a WebSocket or a TCP connection
 * in both directions. A bypass is a direct TCP connection that carries a relay's bulk data.
 */
#include "options/options.h"
#include "relay/relay.h"
#include "sidecar.h"

struct stream {
	GList link;
	struct relay relay;
	struct upstream *up;
	struct ev_idle progress;	/* never started; invoke_soon() runs it */
	struct ev_timer stalled;
};

struct connection {
	GList link;
	struct pipe pipe;
};

static GQueue streams, connections;

static void close_stream(struct stream *s)
{
	relay_close(&s->relay);
	upstream_free(s->up);
	ev_idle_stop(EV_DEFAULT, &s->progress);
	ev_timer_stop(EV_DEFAULT, &s->stalled);
	g_queue_unlink(&streams, &s->link);
	g_free(s);
}

static void advance(struct stream *s)
{
	struct upstream *u = s->up;
	size_t room = relay_room(&s->relay), n = MIN(u->out->len, room);

	relay_send(&s->relay, u->out->str, n);
	upstream_consume(u, n);
	if (u->out->len || u->is_events)
		ev_timer_stop(EV_DEFAULT, &s->stalled);
	else
		ev_timer_again(EV_DEFAULT, &s->stalled);
	if (!u->done || u->out->len)
		return;
	if (u->error)
		log_err("response truncated: %s", u->reason);
	else
		relay_end(&s->relay);
	close_stream(s);
}

static void on_progress(struct ev_loop *loop, struct ev_idle *w, int events)
{
	advance(container_of(w, struct stream, progress));
}

static void on_stalled(struct ev_loop *loop, struct ev_timer *w, int events)
{
	log_err("response truncated: the application stalled (\"idle\")");
	close_stream(container_of(w, struct stream, stalled));
}

static void on_changed(struct relay *r)
{
	advance(container_of(r, struct stream, relay));
}

static void on_reset(struct relay *r, const char *reason)
{
	close_stream(container_of(r, struct stream, relay));
}

/* The request is complete, so data from the gateway violates the protocol and ends the stream. */
static void on_data(struct relay *r, const char *data, size_t len)
{
	on_reset(r, NULL);
}

static void start_stream(struct upstream *u, struct trunk *t, __u64 id)
{
	static const struct relay_ops ops = {
		.data = on_data, .changed = on_changed, .reset = on_reset,
	};
	struct stream *s = g_new0(struct stream, 1);

	s->link.data = s;
	g_queue_push_tail_link(&streams, &s->link);
	s->up = u;
	u->progress = &s->progress;
	ev_init(&s->progress, on_progress);
	ev_timer_init(&s->stalled, on_stalled, 0, ringapp_opts.idle);
	relay_attach(&s->relay, &ops, t, id);
	invoke_soon(&s->progress);
}

static void on_closed(struct pipe *p, const char *reason)
{
	struct connection *c = container_of(p, struct connection, pipe);

	/* Log these causes here, because the gateway sees only a reset by the application. */
	if (p->bypasses.error || (p->is_overdue && reason))
		log_err("reset a connection: %s", reason);
	g_queue_unlink(&connections, &c->link);
	g_free(c);
}

static void on_began(bool has_data)
{
	if (has_data)
		errors_note_success(ERRORS_TCP);
	else
		errors_note_failure(ERRORS_TCP);
}

void relayed_start(struct upstream *u, struct trunk *t, __u64 id)
{
	struct connection *c;

	if (!u->switched) {
		start_stream(u, t, id);
		return;
	}
	c = g_new0(struct connection, 1);
	c->link.data = c;
	c->pipe.at_server = true;
	c->pipe.began = u->head ? NULL : on_began;
	c->pipe.is_overdue = u->is_overdue;
	g_queue_push_tail_link(&connections, &c->link);
	pipe_start(&c->pipe, upstream_take_wire(u), t, id, on_closed);
	upstream_free(u);
}

static struct pipe *pipe_of(const GList *link)
{
	return &((struct connection *)link->data)->pipe;
}

void relayed_drain(void)
{
	GList *link;

	for (link = connections.head; link; link = link->next)
		pipe_drain(pipe_of(link));
}

unsigned int relayed_count_idle(void)
{
	unsigned int count = 0;
	GList *link;

	for (link = connections.head; link; link = link->next)
		count += pipe_is_idle(pipe_of(link));
	return count;
}

void relayed_note_signal(void)
{
	GList *link;

	for (link = connections.head; link; link = link->next)
		pipe_of(link)->was_idle = true;
}

static void cut_stream(struct stream *s)
{
	log_err("response truncated: " GRACE_OVER);
	close_stream(s);
}

unsigned int relayed_expire(bool stops_program)
{
	GList *link, *next;
	struct stream *s;

	for (link = streams.head; link; link = next) {
		next = link->next;
		s = link->data;
		s->up->is_overdue = stops_program;
		if (s->up->is_events)
			cut_stream(s);
	}

	for (link = connections.head; link; link = next) {
		next = link->next;
		pipe_of(link)->is_overdue = true;
		if (!stops_program)
			pipe_reset(pipe_of(link), GRACE_OVER);
	}
	return streams.length;
}

void relayed_reset_connections(void)
{
	while (connections.length)
		pipe_reset(pipe_of(connections.head), GRACE_OVER);
}

void relayed_cut_all(void)
{
	while (streams.length)
		cut_stream(streams.head->data);
	relayed_reset_connections();
}

unsigned int relayed_count(void)
{
	return streams.length + connections.length;
}
