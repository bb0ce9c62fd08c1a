/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The sockets on which a gateway listens for clients */
#ifndef RINGAPP_SOCKET_LISTEN_H
#define RINGAPP_SOCKET_LISTEN_H

#include "options/options.h"

/* Set @at and @exclusive, and zero the rest. */
struct listener {
	const struct endpoint *at;
	bool exclusive;		/* other gateways of the ring may not share the port */
	int fd;
	struct ev_io claim;
};

/* Listens, without blocking. Logs errors and returns an exit status. */
int listen_open(struct listener *l);

/* The URL for local programs, "SCHEME://ADDR:PORT" or "unix:PATH". The caller frees it. */
char *listen_url(const struct listener *l, const char *scheme);

void listen_close(struct listener *l);

/* accept.c: Accepting the clients of a listening socket */

/**
 * struct acceptor - set the first two fields, and zero the rest
 * @listener: from listen_open()
 * @admit: takes ownership of the non-blocking socket @fd. @peer is loopback for a Unix socket
 * @acceptable: watches @listener
 * @paused: runs after an error, such as a lack of descriptors
 */
struct acceptor {
	struct listener *listener;
	void (*admit)(struct acceptor *a, int fd, const struct addr *peer);
	struct ev_io acceptable;
	struct ev_timer paused;
};

void acceptor_start(struct acceptor *a);

/* Admits the clients in the listen queue, which would be reset, and closes the listener. */
void acceptor_stop(struct acceptor *a);

/* claim.c: Protection against gateways of different rings sharing a port */

/* Claims the port of @url for this ring and @at's protocol. Logs errors; returns an exit status. */
int claim_take(struct ev_io *claim, const struct endpoint *at, const char *url);

/* Call it also after a failure. It does nothing if @claim->fd is negative. */
void claim_drop(struct ev_io *claim);

#endif /* RINGAPP_SOCKET_LISTEN_H */
