// SPDX-License-Identifier: GPL-2.0-or-later
/* The gateway for Redis clients: accepting them, and withdrawing their access */
#include "common/util/linger.h"
#include "redis.h"

#define ERR_FULL	"-ERR max number of clients reached: see the option \"connections\"\r\n"
#define OUTAGE_POLL_S	0.1

static struct acceptor acceptor;
static struct ev_timer outage;	/* active while connections are refused */

/*
 * The user is unknown if the client has already closed its socket. Only the log can then tell why.
 */
static void turn_away(struct client *c)
{
	if (c->user.kind == PEER_UNKNOWN)
		log_err("rejected a Redis client whose user is unknown; %s",
			"it must wait for its replies, or use a Unix socket");
	connection_end(&c->conn);
}

/*
 * Without its ring or a quorum, the gateway refuses connections like a Redis server that is down.
 * A library that is accepted and then disconnected may forget its subscriptions.
 */
static void check_ring(void)
{
	const char *error = channels_attach() ?: census_attach();
	bool was_refusing = acceptor.is_refusing;

	if (error && !was_refusing) {
		log_err("refusing Redis clients: %s", error);
		acceptor_refuse(&acceptor);
		ev_timer_again(EV_DEFAULT, &outage);
	} else if (!error && was_refusing && acceptor_resume(&acceptor)) {
		log_info("accepting Redis clients");
		ev_timer_stop(EV_DEFAULT, &outage);
	}
}

static void on_outage_poll(struct ev_loop *loop, struct ev_timer *w, int events)
{
	check_ring();
}

/* The check runs before the disconnected clients notice, but outside the member's callback. */
static void on_outage(void)
{
	if (acceptor.listener->fd >= 0)
		invoke_soon(&outage);
}

/* A user without any permission is disconnected, to free the connection. */
static void admit(int fd)
{
	struct client *c = client_new(fd, &commands_ops);

	if (!client_permit(c, MAY_INSPECT))
		turn_away(c);
}

static void on_client(struct acceptor *a, int fd, const struct addr *peer)
{
	if (connections_all.length < ringapp_opts.connections) {
		admit(fd);
		return;
	}
	send(fd, ERR_FULL, strlen(ERR_FULL), MSG_NOSIGNAL);
	linger_close(fd);
}

/* Each command is checked against the ring's mode, so a new mode concerns only subscribers. */
void redis_recheck(void)
{
	const char *reason;
	struct client *c;
	GList *link;

	for (link = connections_all.head; link; link = link->next) {
		c = client_of(link->data);
		if (!client_is_subscriber(c) && !rules_are_replaced_at(c->user.at))
			continue;

		reason = rights_recheck(&c->user, NULL, ringapp_opts.ring, MAY_JOIN);
		if (reason)
			connection_drop(&c->conn, reason);
	}
}

void redis_start(struct listener *l)
{
	acceptor = (struct acceptor){ .listener = l, .admit = on_client };
	census_init();
	channels_init(on_outage);
	acceptor_start(&acceptor);
	ev_timer_init(&outage, on_outage_poll, 0, OUTAGE_POLL_S);
	check_ring();
}

unsigned int redis_count(void)
{
	return connections_all.length;
}

void redis_retire(void)
{
	ev_timer_stop(EV_DEFAULT, &outage);
	acceptor_stop(&acceptor);
}

/* Subscribers stay until the last confirmation, so they get each message that was acknowledged. */
unsigned int redis_drain(void)
{
	unsigned int publishers = 0;
	struct client *c;
	GList *link;

	for (link = connections_all.head; link; link = link->next) {
		c = client_of(link->data);
		publishers += !!c->batches.length;
		if (c->batches.length || !client_is_subscriber(c))
			connection_end(&c->conn);
	}
	if (publishers)
		return publishers;

	channels_read();
	connections_flush();
	for (link = connections_all.head; link; link = link->next)
		connection_drop(link->data, NULL);
	connections_flush();
	return 0;
}
