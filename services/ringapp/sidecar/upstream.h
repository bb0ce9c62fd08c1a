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
	char *host;		/* a name or an IP address, without brackets */
	char *authority;	/* the Host header for a request that has none */
	char *prefix;		/* the path, without a trailing slash */
	char *credentials;	/* the Authorization header for the URL's user; or NULL */
	struct addr addrs[TARGET_ADDRS];
	unsigned int count;	/* entries in @addrs; 0 for a Unix socket or an unresolved @host */
	unsigned int preferred;	/* the index of the address that has last worked */
	const char *error;	/* the error of the last name lookup; or NULL */
};

extern struct target target_app;

/* Parses "at", and reads "at-ca". Returns an exit status. */
int target_setup(void);

/*
 * Looks up the host name if its addresses are old, sooner if @failed. Only the first call blocks.
 */
void target_refresh(bool failed);

/* dial.c: New connections to the application */

/**
 * struct dial - one attempt to connect; zero it first
 * @done: receives the connection, or NULL and @error. Never called from within dial_start()
 * @error: why it has failed; valid until dial_stop()
 * @rejected: listener_check() has found that another user listens at the address
 * @first: the address to start with
 * @tried: the number of addresses that have failed
 * @slow: 1 plus the index of an address that has not answered in time; or 0
 * @opened: a time before connect()
 * @connecting: @io has a socket
 * @tls: the TLS session during its handshake; or NULL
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

/* Starts to connect. It fails if listener_check() fails. The caller must limit the time. */
void dial_start(struct dial *d, void (*done)(struct dial *d, struct wire *w));

/* Abandons the attempt, and frees d->error. It may be called at any time, also from d->done. */
void dial_stop(struct dial *d);

/* listener-check.c: The check that no other local user listens at the application's address */

/*
 * Call it for each new connection, before sending. @opened is a time before connect(). Returns NULL
 * if @fd may be used, and otherwise the reason, which the caller frees.
 */
char *listener_check(int fd, double opened);

/* Forgets the users that the previous run of the program had switched to. */
void listener_reset(void);

/* pool.c: Idle keep-alive connections to the application */

/* Takes the most recently used connection from the pool, or NULL. The caller sets its owner. */
struct wire *pool_get(void);

/* Takes ownership of @w, which has neither input nor output left. */
void pool_put(struct wire *w);

/* Closes all idle connections, so that they do not delay the application's shutdown. */
void pool_clear(void);

/* confine.c: Confinement of requests to the path of "at" */

/* The path of "at" is put before each target. Returns how @h could escape that path, or NULL. */
const char *confine_check(struct head h);

/* upstream.c: One HTTP request to the application, with a small buffer in each direction */

/* Allocate it with g_new0(). The caller reads only @dial, and the members from @in_ended on. */
struct upstream {
	bool probes;	/* set by the caller of a health check, which needs a new connection */
	void *progress;		/* the caller's watcher, for invoke_soon() after each change */
	struct dial dial;
	struct wire *wire;	/* the connection; NULL before it exists and after the response */
	GString *unsent;	/* the request, kept as long as it may have to be sent */
	bool may_repeat;	/* the request is safe to send twice */
	bool reused;		/* @wire is from the pool, so it may have been closed */
	bool has_sent;		/* the request was sent on a pooled connection, and may have run */
	bool is_head;
	bool upgrades;
	bool keeps_alive;
	__s64 in_left;		/* bytes still expected by upstream_put(), or LENGTH_UNKNOWN */
	size_t scanned;		/* bytes of the response head that were searched for its end */
	struct body framing;

	bool in_ended;		/* the request body is complete */
	unsigned int status;
	GString *head;		/* the response's encoded head; NULL until it is complete */
	bool is_events;		/* the response is an event stream */
	__s64 length;		/* as announced for the response body, or LENGTH_UNKNOWN */
	GString *out;		/* response body that is not yet consumed */
	bool switched;		/* @wire is a WebSocket or TCP stream for upstream_take_wire() */
	bool done;		/* @out holds the end of the response body */
	int error;		/* 0, ECONNREFUSED (nothing was sent), ECONNRESET or EPROTO */
	char *reason;		/* the message for @error */
};

/* Sends the request @h; with @upgrade, for a WebSocket. If @h is NULL, it only connects. */
void upstream_start(struct upstream *u, const struct head *h, bool upgrade, void *progress);
void upstream_free(struct upstream *u);

/* Appends to the request body. Returns false if that contradicts the announced length. */
bool upstream_put(struct upstream *u, const char *data, size_t len, bool more);

/* Has the socket taken all of the request so far? */
bool upstream_wants_more(const struct upstream *u);

/* Removes @len forwarded bytes from u->out. */
void upstream_consume(struct upstream *u, size_t len);

/* Is u->out full? No more data then arrives until upstream_consume(). */
bool upstream_is_full(const struct upstream *u);

/* Closes the connection, and ends the response body with what has arrived. */
void upstream_finish(struct upstream *u);

/* Hands the connection to the caller. u->switched must be set. */
struct wire *upstream_take_wire(struct upstream *u);

#endif /* RINGAPP_SIDECAR_UPSTREAM_H */
