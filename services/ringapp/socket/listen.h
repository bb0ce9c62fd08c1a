/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The sockets on which a gateway listens for clients */
#ifndef RINGAPP_SOCKET_LISTEN_H
#define RINGAPP_SOCKET_LISTEN_H

#include "options/options.h"

/* A listening socket. The caller sets @at and @exclusive, and zeroes the other members. */
struct listener {
	const struct endpoint *at;
	bool exclusive;		/* other gateways of the ring may not share the port */
	int fd;
	struct ev_io claim;
};

/* Opens the non-blocking listening socket. Logs errors and returns an exit status. */
int listen_open(struct listener *l);

/* Returns the URL for local programs, "SCHEME://ADDR:PORT" or "unix:PATH", for g_free(). */
char *listen_url(const struct listener *l, const char *scheme);

void listen_close(struct listener *l);

/* accept.c: Accepting the clients of a listening socket */

/**
 * struct acceptor - accepts clients; the caller sets the first two members, and zeroes the rest
 * @listener: from listen_open()
 * @admit: takes ownership of the non-blocking socket @fd. @peer is loopback for a Unix socket
 * @acceptable: watches @listener
 * @paused: resumes accepting after an error, such as a lack of descriptors
 * @is_refusing: from acceptor_refuse() until acceptor_resume() succeeds
 * @listen_errno: why acceptor_resume() has failed, or 0
 */
struct acceptor {
	struct listener *listener;
	void (*admit)(struct acceptor *a, int fd, const struct addr *peer);
	struct ev_io acceptable;
	struct ev_timer paused;
	bool is_refusing;
	int listen_errno;
};

void acceptor_start(struct acceptor *a);

/*
 * Makes the kernel refuse connections, and keeps the port. Clients of a Unix socket or of an
 * ephemeral port wait instead.
 */
void acceptor_refuse(struct acceptor *a);

/* Undoes that. Returns false, and logs why, if another program has taken the port meanwhile. */
bool acceptor_resume(struct acceptor *a);

/* Closes the listener. It first admits the queued clients, because closing would reset them. */
void acceptor_stop(struct acceptor *a);

/* claim.c: Protection against gateways of different rings sharing a port */

/*
 * Announces that this ring uses the port of @url, and fails if a gateway of another ring or
 * protocol uses it too. Logs errors and returns an exit status.
 */
int claim_take(struct ev_io *claim, const struct endpoint *at, const char *url);

/* Withdraws the claim, also after claim_take() has failed. Does nothing if @claim->fd < 0. */
void claim_drop(struct ev_io *claim);

#endif /* RINGAPP_SOCKET_LISTEN_H */
