// SPDX-License-Identifier: GPL-2.0-or-later
/* Accepting the clients of a listening socket */
#include "listen.h"

#define BATCH		64
#define PAUSE_S		1

/* Returns false if the queue is empty, or accepting has paused. */
static bool accept_one(struct acceptor *a)
{
	struct addr raw = { .len = sizeof(raw.v6) }, peer;
	int fd = accept4(a->listener->fd, &raw.any, &raw.len, SOCK_NONBLOCK | SOCK_CLOEXEC);

	if (fd >= 0) {
		if (!addr_from_sockaddr(&peer, &raw.any))
			addr_set_v4(&peer, (struct in_addr){ htonl(INADDR_LOOPBACK) });
		else
			addr_set_port(&peer, addr_port(&raw));
		addr_unmap(&peer);
		a->admit(a, fd, &peer);
		return true;
	}
	if (errno == EAGAIN || errno == ECONNABORTED)
		return errno != EAGAIN;
	log_err("cannot accept a client at %s: %m; retrying", a->listener->at->name);
	ev_io_stop(EV_DEFAULT, &a->acceptable);
	timer_set(&a->paused, PAUSE_S);
	return false;
}

static void accept_some(struct acceptor *a, int count)
{
	while (count && accept_one(a))
		count--;
}

static void on_acceptable(struct ev_loop *loop, struct ev_io *w, int events)
{
	accept_some(container_of(w, struct acceptor, acceptable), BATCH);
}

static void on_paused(struct ev_loop *loop, struct ev_timer *w, int events)
{
	ev_io_start(loop, &container_of(w, struct acceptor, paused)->acceptable);
}

void acceptor_start(struct acceptor *a)
{
	ev_io_init(&a->acceptable, on_acceptable, a->listener->fd, EV_READ);
	ev_init(&a->paused, on_paused);
	ev_io_start(EV_DEFAULT, &a->acceptable);
}

/* shutdown() would release an ephemeral port, and a Unix socket could never listen again. */
static bool can_refuse(const struct listener *l)
{
	return l->at->addr.len && addr_port(&l->at->addr);
}

void acceptor_refuse(struct acceptor *a)
{
	a->is_refusing = true;
	ev_io_stop(EV_DEFAULT, &a->acceptable);
	ev_timer_stop(EV_DEFAULT, &a->paused);
	if (can_refuse(a->listener) && shutdown(a->listener->fd, SHUT_RD))
		log_err("cannot stop listening on %s: %m", a->listener->at->name);
}

bool acceptor_resume(struct acceptor *a)
{
	int err = can_refuse(a->listener) && listen(a->listener->fd, SOMAXCONN) ? errno : 0;

	if (err && err != a->listen_errno)
		log_err("cannot listen on %s again: %m; retrying", a->listener->at->name);
	a->listen_errno = err;
	a->is_refusing = err;
	if (!err)
		ev_io_start(EV_DEFAULT, &a->acceptable);
	return !err;
}

void acceptor_stop(struct acceptor *a)
{
	if (!a->listener || a->listener->fd < 0)
		return;
	if (!a->is_refusing)
		accept_some(a, SOMAXCONN);
	ev_io_stop(EV_DEFAULT, &a->acceptable);
	ev_timer_stop(EV_DEFAULT, &a->paused);
	listen_close(a->listener);
}
