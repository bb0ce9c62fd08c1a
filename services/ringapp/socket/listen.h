/* SPDX-License-Identifier: GPL-2.0-or-later */
/* A gateway's listening socket */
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

#endif /* RINGAPP_SOCKET_LISTEN_H */
