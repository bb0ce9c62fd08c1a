// SPDX-License-Identifier: GPL-2.0-or-later
/* Pipes: the copying of bytes between a socket and a relay */
#include <sys/socket.h>

#include "pipe.h"

#define CHECK_S	2

void pipe_reset(struct pipe *p, const char *reason)
{
	ev_timer_stop(EV_DEFAULT, &p->check);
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

/* After a failed write, the socket may still hold the peer's last words, such as an error. */
static size_t run(struct wire *w, const char *data, size_t len)
{
	struct pipe *p = w->owner;
	size_t room = len ? relay_room(&p->relay) : 0, n = MIN(len, room);

	relay_send(&p->relay, data, n);
	return_credit(p);
	if (w->error && (w->eof || n < len)) {
		pipe_reset(p, NULL);
		return n;
	}
	if (w->eof && n == len)
		relay_end(&p->relay);
	pass_end(p);
	if (w->eof || n < len)
		ev_timer_start(EV_DEFAULT, &p->check);
	else
		ev_timer_stop(EV_DEFAULT, &p->check);
	if (p->shut && p->relay.sent_end) {
		ev_timer_stop(EV_DEFAULT, &p->check);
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

	if (getsockopt(wire_fd(p->wire), SOL_SOCKET, SO_ERROR, &err, &len) || err)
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

void pipe_start(struct pipe *p, struct wire *w, struct trunk *t, __u64 id,
		void (*closed)(struct pipe *p, const char *reason))
{
	static const struct relay_ops ops = {
		.data = on_data, .changed = on_changed, .reset = on_reset,
	};

	p->wire = w;
	p->closed = closed;
	ev_timer_init(&p->check, on_check, CHECK_S, CHECK_S);
	relay_attach(&p->relay, &ops, t, id);
	wire_set_owner(w, run, p, 1);
	wire_wake(w);
}
