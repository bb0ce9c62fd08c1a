// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Pipes: the copying of bytes between a local socket (wire) and a relay
 *
 * A relay is a byte stream to another ringapp, with credit-based flow control. A bypass is a direct
 * TCP connection that takes over the relay's data during a bulk transfer.
 */
#include <sys/socket.h>

#include "relay.h"

#define CHECK_S		2
#define IDLE_S		2
#define OVERDUE_S	0.5	/* for the client to read the last data and close, before a reset */

static void stop(struct pipe *p)
{
	ev_timer_stop(EV_DEFAULT, &p->check);
	bypass_close_all(&p->bypasses);
}

void pipe_reset(struct pipe *p, const char *reason)
{
	stop(p);
	relay_close(&p->relay);
	wire_reset(p->wire);
	p->closed(p, reason);
}

static void return_credit(struct pipe *p)
{
	size_t unsent = wire_unsent(p->wire);

	if (unsent >= p->held)
		return;
	relay_consume(&p->relay, p->held - unsent);
	p->held = unsent;
}

static void pass_end(struct pipe *p)
{
	if (!p->relay.got_end || p->shut || wire_unsent(p->wire))
		return;
	p->shut = true;
	wire_set_incomplete(p->wire, false);
	wire_shutdown(p->wire);
}

/* Returns the number of bytes that the relay has taken. */
static size_t send_to_relay(struct pipe *p, const char *data, size_t len)
{
	size_t room = len || p->http2.is_ending ? relay_room(&p->relay) : 0, n = MIN(len, room);

	if (p->at_server)
		n = http2_from_server(&p->http2, data, n);
	else
		http2_from_client(&p->http2, data, n);
	relay_send(&p->relay, data, n);

	if (p->at_server && room - n >= HTTP2_GOAWAY_LEN && http2_take_goaway(&p->http2)) {
		relay_send(&p->relay, HTTP2_GOAWAY, HTTP2_GOAWAY_LEN);
		wire_wake(p->wire);
	}
	return n;
}

static void send_to_client(struct pipe *p, const char *data, size_t len)
{
	size_t n = http2_from_server(&p->http2, data, len);

	wire_write(p->wire, data, n);
	if (http2_take_goaway(&p->http2)) {
		wire_write(p->wire, HTTP2_GOAWAY, HTTP2_GOAWAY_LEN);
		wire_write(p->wire, data + n, len - n);
	}
}

void pipe_drain(struct pipe *p)
{
	if (p->http2.is_ending)
		return;

	p->http2.is_ending = true;
	if (p->at_server)
		wire_wake(p->wire);
	else if (!p->shut)
		send_to_client(p, "", 0);
}

/* HTTP/2 hides which side waits. But its clients leave an idle connection after the GOAWAY. */
bool pipe_is_idle(const struct pipe *p)
{
	if (p->awaits_input || p->bypasses.in || p->bypasses.out || p->wire->in)
		return false;

	return !p->http2.has_settings && now() > p->last_input + IDLE_S;
}

/* A server that a signal has killed closes its socket just like one that has finished. */
static void send_end(struct pipe *p)
{
	if (!(p->is_overdue || p->was_idle) || p->relay.sent_end) {
		relay_end(&p->relay);
	} else if (p->check.repeat != OVERDUE_S) {
		p->check.repeat = OVERDUE_S;
		ev_timer_again(EV_DEFAULT, &p->check);
	}
}

static void note_input(struct pipe *p, size_t len)
{
	bool has_dropped = (p->wire->eof || p->wire->error) && !p->shut;

	if (p->began && (len || has_dropped)) {
		p->began(len);
		p->began = NULL;
	}

	if (len) {
		p->last_input = now();
		p->awaits_input = false;
		p->was_idle = false;
	}
}

/* Returns the number of bytes consumed. */
static size_t send_input(struct pipe *p, const char *data, size_t len)
{
	bool bypassed = bypass_is_carrying(&p->bypasses);
	size_t n = bypassed ? 0 : send_to_relay(p, data, len);

	note_input(p, len);
	p->http2.is_over |= bypassed && p->at_server;
	if (p->wire->eof && !p->wire->error && n == len && !bypassed)
		send_end(p);
	bypass_run(&p->bypasses, n);
	return n;
}

/*
 * Handles each event of the socket. After a failed write, the pipe is reset only once reading has
 * paused, because the socket may still hold the peer's last data, such as an error message.
 */
static size_t run(struct wire *w, const char *data, size_t len)
{
	struct pipe *p = w->owner;
	size_t n = p->bypasses.error ? 0 : send_input(p, data, len);
	bool paused = w->eof || n < len || (w->sink && wire_unsent(w->sink));

	if (p->bypasses.error || (w->error && paused && !bypass_is_carrying(&p->bypasses))) {
		pipe_reset(p, p->bypasses.error);
		return n;
	}
	return_credit(p);
	pass_end(p);
	if (paused)
		ev_timer_start(EV_DEFAULT, &p->check);
	else
		ev_timer_stop(EV_DEFAULT, &p->check);
	if (p->shut && p->relay.sent_end) {
		stop(p);
		wire_close(w);
		p->closed(p, NULL);
	}
	return n;
}

static void on_check(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct pipe *p = container_of(w, struct pipe, check);
	socklen_t len = sizeof(int);
	int err;

	if (w->repeat == OVERDUE_S || p->wire->error ||
	    getsockopt(wire_fd(p->wire), SOL_SOCKET, SO_ERROR, &err, &len) || err)
		pipe_reset(p, NULL);
}

/* A WebSocket client's answer to a ping, with its 4 bytes of mask (RFC 6455, section 5.2) */
static bool is_pong(const char *data, size_t len)
{
	return len >= 6 && (__u8)data[0] == 0x8a && (__u8)data[1] == 0x80 + len - 6;
}

static void on_data(struct relay *r, const char *data, size_t len)
{
	struct pipe *p = container_of(r, struct pipe, relay);

	if (p->at_server) {
		p->awaits_input |= !is_pong(data, len);
		http2_from_client(&p->http2, data, len);
		wire_write(p->wire, data, len);
	} else {
		send_to_client(p, data, len);
	}

	p->held += len;
	return_credit(p);
}

static void on_changed(struct relay *r)
{
	wire_run(container_of(r, struct pipe, relay)->wire);
}

static void on_reset(struct relay *r, const char *reason)
{
	pipe_reset(container_of(r, struct pipe, relay), reason);
}

static void on_bypass(struct relay *r, const struct frame *f)
{
	struct pipe *p = container_of(r, struct pipe, relay);

	p->http2.is_over |= f->type == FRAME_SWITCH && !p->at_server;
	bypass_take(&p->bypasses, f);
}

void pipe_start(struct pipe *p, struct wire *w, struct trunk *t, __u64 id,
		void (*closed)(struct pipe *p, const char *reason))
{
	static const struct relay_ops ops = {
		.data = on_data, .changed = on_changed, .reset = on_reset, .bypass = on_bypass,
	};

	p->wire = w;
	p->closed = closed;
	p->last_input = now();
	p->bypasses = (struct bypasses){ .relay = &p->relay, .local = w };
	ev_timer_init(&p->check, on_check, CHECK_S, CHECK_S);
	relay_attach(&p->relay, &ops, t, id);
	wire_set_incomplete(w, true);
	wire_set_owner(w, run, p, 1);
	wire_wake(w);
}
