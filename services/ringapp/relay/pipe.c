// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Pipes: the copying of bytes between a local socket (wire) and a relay
 *
 * A relay is a byte stream to another ringapp, with credit-based flow control. A bypass is a direct
 * TCP connection that takes over the relay's data during a bulk transfer.
 */
#include <sys/socket.h>

#include "relay.h"

#define CHECK_S	2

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
	wire_shutdown(p->wire);
}

/* Returns the number of bytes that the relay has taken. */
static size_t send_input(struct pipe *p, const char *data, size_t len)
{
	bool bypassed = bypass_is_carrying(&p->bypasses);
	size_t room = len && !bypassed ? relay_room(&p->relay) : 0, n = MIN(len, room);

	relay_send(&p->relay, data, n);
	if (p->wire->eof && !p->wire->error && n == len && !bypassed)
		relay_end(&p->relay);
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

	if (p->wire->error || getsockopt(wire_fd(p->wire), SOL_SOCKET, SO_ERROR, &err, &len) || err)
		pipe_reset(p, NULL);
}

static void on_data(struct relay *r, const char *data, size_t len)
{
	struct pipe *p = container_of(r, struct pipe, relay);

	wire_write(p->wire, data, len);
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
	bypass_take(&container_of(r, struct pipe, relay)->bypasses, f);
}

void pipe_start(struct pipe *p, struct wire *w, struct trunk *t, __u64 id,
		void (*closed)(struct pipe *p, const char *reason))
{
	static const struct relay_ops ops = {
		.data = on_data, .changed = on_changed, .reset = on_reset, .bypass = on_bypass,
	};

	p->wire = w;
	p->closed = closed;
	p->bypasses = (struct bypasses){ .relay = &p->relay, .local = w };
	ev_timer_init(&p->check, on_check, CHECK_S, CHECK_S);
	relay_attach(&p->relay, &ops, t, id);
	wire_set_owner(w, run, p, 1);
	wire_wake(w);
}
