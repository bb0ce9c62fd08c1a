/* SPDX-License-Identifier: GPL-2.0-or-later */
/* New connections to the application */
#ifndef RINGAPP_SIDECAR_DIAL_H
#define RINGAPP_SIDECAR_DIAL_H

#include "socket/wire.h"

/**
 * struct dial - one attempt to connect; zero it first
 * @done: receives the connection, or NULL and @error. Never called from within dial_start()
 * @error: why it has failed; valid until dial_stop()
 * @rejected: @error is from listener_check()
 * @first: the address to start with
 * @tried: the number of addresses that have failed
 * @slow: 1 more than an address that has not answered in time; or 0
 * @opened: a time before connect()
 * @connecting: @io has a socket
 * @tls: during the handshake; or NULL
 * @io: waits for the socket
 * @timer: starts the attempt, or moves on to the next address
 */
struct dial {
	void (*done)(struct dial *d, struct wire *w);
	char *error;
	bool rejected;
	unsigned int first;
	unsigned int tried;
	unsigned int slow;
	double opened;
	bool connecting;
	struct ssl_st *tls;
	struct ev_io io;
	struct ev_timer timer;
};

/* Nothing is sent to a listener that fails listener_check(). The caller limits the time. */
void dial_start(struct dial *d, void (*done)(struct dial *d, struct wire *w));

/* May be called at any time, also from d->done. */
void dial_stop(struct dial *d);

#endif /* RINGAPP_SIDECAR_DIAL_H */
