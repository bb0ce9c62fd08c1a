/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Accepting the clients of a listening socket */
#ifndef RINGAPP_SOCKET_ACCEPT_H
#define RINGAPP_SOCKET_ACCEPT_H

#include "listen.h"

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

#endif /* RINGAPP_SOCKET_ACCEPT_H */
