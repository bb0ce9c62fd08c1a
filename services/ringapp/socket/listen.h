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
	bool is_kept;		/* the master process has the socket too */
	struct ev_io claim;
};

/* Opens the non-blocking listening socket. Logs errors and returns an exit status. */
int listen_open(struct listener *l);

/* Returns the URL for local programs, "SCHEME://ADDR:PORT" or "unix:PATH", for g_free(). */
char *listen_url(const struct listener *l, const char *scheme);

void listen_close(struct listener *l);

/* bind.c: Binding sockets to the addresses of the command line */

/* Returns a non-blocking socket that is bound to @at, or logs the error and returns -1. */
int bind_endpoint(const struct endpoint *at, bool exclusive);

/* Like bind() for a Unix socket, but replaces the file that a killed process has left behind. */
int bind_path(int fd, const char *path);

/* Does the kernel choose the port? May other gateways of the ring bind it too? */
bool bind_is_ephemeral(const struct endpoint *at);
bool bind_is_shared(const struct endpoint *at, bool exclusive);

/* kept.c: The listening sockets that the master process keeps */

/* Takes the sockets that systemd passes. Returns the highest descriptor among them, or 2. */
int kept_inherit(void);

/*
 * kept_want_all() binds the addresses of ringapp_opts that have no socket yet, and returns an exit
 * status. kept_settle() follows, and keeps only the sockets of the options that are now in force.
 */
int kept_want_all(void);
void kept_settle(bool applied);

/* Gives up all sockets before the master exits. */
void kept_release(bool to_systemd);

/* For a worker: returns the inherited socket for @at, or -1. It closes the rest afterwards. */
int kept_take(const struct endpoint *at);
void kept_close_rest(void);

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

/* Closes the listener, if it is open. It first admits the queued clients, lest they be reset. */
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
