/* SPDX-License-Identifier: GPL-2.0-only */
/* The daemon's listening sockets. Functions that return int return an exit status, and log. */
#ifndef HOST_SERVER_LISTENER_H
#define HOST_SERVER_LISTENER_H

#include "connection.h"

/**
 * struct listener - a listening socket. Only the daemon's first task and its events use it.
 * @name: as in DMRING_HOST; NULL while the socket is not open
 * @admins: who administers through it
 * @changed: is woken when a connection arrives
 * @has_connection: one may be waiting
 */
struct listener {
	struct event_source source;
	const char *name;
	enum admins admins;
	wait_queue_head_t *changed;
	bool has_connection;
};

/* Creates the directory of @app_socket, and checks that a mount of it would not expose @socket. */
int listener_prepare_directory(const char *app_socket, const char *socket);

/* The caller has set @admins and @changed. @name must stay valid. */
int listener_open(struct listener *l, const char *name);
/* Removes the socket if it is open. The directory stays, because containers have mounted it. */
void listener_close(struct listener *l);

/* Accepts one connection, if there is one. It may sleep. */
void listener_accept(struct listener *l);

#endif /* HOST_SERVER_LISTENER_H */
