// SPDX-License-Identifier: GPL-2.0-or-later
/* The gateway for Redis clients: accepting them, and withdrawing their access */
#include <netinet/tcp.h>

#include "common/util/linger.h"
#include "base/status.h"
#include "census.h"
#include "channels.h"
#include "commands.h"
#include "server.h"

#define ACCEPT_BATCH	64
#define ACCEPT_PAUSE_S	1
#define KEEPALIVE_S	300	/* as in Redis; it finds the subscribers whose host has died */
#define ERR_FULL	"-ERR max number of clients reached: see the option \"connections\"\r\n"

static struct listener *listener;
static struct ev_io acceptable;
static struct ev_timer paused, recheck;

static void tune_tcp(int fd)
{
	const int on = 1, idle = KEEPALIVE_S;

	if (setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) ||
	    setsockopt(fd, IPPROTO_TCP, TCP_KEEPIDLE, &idle, sizeof(idle)) ||
	    setsockopt(fd, SOL_SOCKET, SO_KEEPALIVE, &on, sizeof(on)))
		log_err("cannot set the TCP options of a Redis client: %m");
}

/* A client that has already closed its socket will not see the error. */
static void turn_away(struct client *c)
{
	if (c->user.kind == PEER_UNKNOWN)
		log_err("rejected a Redis client whose user is unknown; %s",
			"it must wait for its replies, or use a Unix socket");
	connection_end(&c->conn);
}

/*
 * Without its ring or a quorum, the gateway looks like a Redis server that is starting, so
 * libraries retry. A user without any permission must not occupy connections.
 */
static void admit(int fd)
{
	const char *error = channels_attach() ?: census_attach();
	struct client *c = client_new(fd, &commands_ops);

	if (listener->at->addr.len)
		tune_tcp(fd);
	if (error)
		client_reject(c, "LOADING", error);
	else if (!client_permit(c, MAY_INSPECT))
		turn_away(c);
}

static void on_paused(struct ev_loop *loop, struct ev_timer *w, int events)
{
	ev_io_start(loop, &acceptable);
}

static void on_acceptable(struct ev_loop *loop, struct ev_io *w, int events)
{
	int i, fd = 0;

	for (i = 0; i < ACCEPT_BATCH && fd >= 0; i++) {
		fd = accept4(w->fd, NULL, NULL, SOCK_NONBLOCK | SOCK_CLOEXEC);
		if (fd >= 0 && connections_all.length < ringapp_opts.connections) {
			admit(fd);
		} else if (fd >= 0) {
			send(fd, ERR_FULL, strlen(ERR_FULL), MSG_NOSIGNAL);
			linger_close(fd);
		} else if (errno != EAGAIN && errno != ECONNABORTED) {
			log_err("cannot accept a Redis client: %m; retrying");
			ev_io_stop(loop, w);
			timer_set(&paused, ACCEPT_PAUSE_S);
		}
	}
}

static void on_recheck(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct client *c;
	GList *link;

	status_refresh();
	for (link = connections_all.head; link; link = link->next) {
		c = client_of(link->data);
		if (client_is_subscriber(c) &&
		    rights_are_revoked(&c->user, ringapp_opts.ring, MAY_JOIN))
			connection_drop(&c->conn, "its user has lost the permission on the ring");
	}
}

void redis_start(struct listener *l)
{
	listener = l;
	census_init();
	ev_io_init(&acceptable, on_acceptable, l->fd, EV_READ);
	ev_io_start(EV_DEFAULT, &acceptable);
	ev_init(&paused, on_paused);
	ev_timer_init(&recheck, on_recheck, RIGHTS_RECHECK_S, RIGHTS_RECHECK_S);
	if (rights_are_checked())
		ev_timer_start(EV_DEFAULT, &recheck);
}

void redis_stop(void)
{
	GList *link;

	if (!listener)
		return;
	ev_io_stop(EV_DEFAULT, &acceptable);
	ev_timer_stop(EV_DEFAULT, &paused);
	listen_close(listener);
	connections_flush();
	for (link = connections_all.head; link; link = link->next)
		connection_drop(link->data, NULL);
	connections_flush();
}
