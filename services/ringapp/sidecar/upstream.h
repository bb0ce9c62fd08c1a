/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The sidecar's HTTP client, which connects to the application that the option "at" names
 *
 * A wire is a buffered socket in the event loop.
 */
#ifndef RINGAPP_SIDECAR_UPSTREAM_H
#define RINGAPP_SIDECAR_UPSTREAM_H

#include "common/util/sockaddr.h"
#include "protocol/http.h"
#include "socket/wire.h"

/* target.c: The application's address: the option "at" */

#define TARGET_ADDRS	8

/* Invariant after target_setup(), except for the addresses of a host name */
struct target {
	bool is_tls;
	char *host;		/* without brackets */
	char *authority;	/* for a request without a Host header */
	char *prefix;		/* the path, without a trailing slash */
	char *credentials;	/* the Authorization header for the URL's user; or NULL */
	struct addr addrs[TARGET_ADDRS];
	unsigned int count;	/* of @addrs; 0 for a Unix socket, or if @host is not resolved */
	unsigned int preferred;	/* the last one that has worked */
	const char *error;	/* of the last lookup; or NULL */
};

extern struct target target_app;

/* Parses "at", and reads "at-ca". Returns an exit status. */
int target_setup(void);

/* Looks up the host name, if its addresses are old. Only the first lookup blocks. */
void target_refresh(bool failed);

/* dial.c: New connections to the application */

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

/*
 * listener-check.c: The check that a connection to "at" has reached the application, and not
 * another local user
 */

/*
 * Call it for each new connection, before sending. @opened is a time before connect(). Returns NULL
 * if @fd may be used, and otherwise the reason, which the caller frees.
 */
char *listener_check(int fd, double opened);

/* Forgets the users that the previous run of the program had switched to. */
void listener_reset(void);

/* pool.c: Idle keep-alive connections to the application */

/* The most recently used connection, or NULL. The caller sets its owner. */
struct wire *pool_get(void);

/* Takes ownership of @w, which has neither input nor output left. */
void pool_put(struct wire *w);

/* Closes them all, so that they do not delay the application's shutdown. */
void pool_clear(void);

/* confine.c: Confinement of requests to the path of "at" */

/* Returns why the request could leave a path that is put before its target, or NULL. */
const char *confine_check(struct head h);

/* upstream.c: One HTTP request to the application, with a small buffer in each direction */

/* Zero it first. The caller reads only @dial, and the fields from @in_ended on. */
struct upstream {
	bool probes;		/* set it for a new connection that is not kept */
	void *progress;		/* the caller's watcher, for invoke_soon() after each change */
	struct dial dial;
	struct wire *wire;	/* NULL before it is connected, and after the response */
	GString *unsent;	/* the request, until it is connected or, if @reused, answered */
	bool may_repeat;	/* a second run does no harm */
	bool reused;		/* the application may have closed @wire meanwhile */
	bool has_sent;		/* the request went to such a connection */
	bool is_head;
	bool upgrades;
	bool keeps_alive;
	__s64 in_left;		/* bytes still expected by upstream_put(), or LENGTH_UNKNOWN */
	size_t scanned;		/* bytes of the response head */
	struct body framing;

	bool in_ended;		/* the request body is complete */
	unsigned int status;
	GString *head;		/* of the response, see head.h; NULL until it is complete */
	bool is_events;		/* the response is an event stream */
	__s64 length;		/* as announced for the response body, or LENGTH_UNKNOWN */
	GString *out;		/* response body that is not yet consumed */
	bool switched;		/* @wire waits for upstream_take_wire() */
	bool done;		/* @out holds the end of the response body */
	int error;		/* 0, ECONNREFUSED (nothing was sent), ECONNRESET or EPROTO */
	char *reason;		/* the message for @error */
};

/* With @upgrade, it asks for a WebSocket. Without @h, it only connects, and is then switched. */
void upstream_start(struct upstream *u, const struct head *h, bool upgrade, void *progress);
void upstream_free(struct upstream *u);

/* Appends to the request body. Returns false if that contradicts the announced length. */
bool upstream_put(struct upstream *u, const char *data, size_t len, bool more);

/* Has the socket taken all of the request so far? */
bool upstream_wants_more(const struct upstream *u);

/* Removes @len forwarded bytes from u->out. */
void upstream_consume(struct upstream *u, size_t len);

/* If true, no more data arrives until some is consumed. */
bool upstream_is_full(const struct upstream *u);

/* Closes the connection, and ends the response body with what has arrived. */
void upstream_finish(struct upstream *u);

/* Hands over the connection of a switched upstream. */
struct wire *upstream_take_wire(struct upstream *u);

#endif /* RINGAPP_SIDECAR_UPSTREAM_H */
