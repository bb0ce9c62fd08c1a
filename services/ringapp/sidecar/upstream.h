/* SPDX-License-Identifier: GPL-2.0-or-later */
/* One HTTP request to the application, with a small buffer in each direction */
#ifndef RINGAPP_SIDECAR_UPSTREAM_H
#define RINGAPP_SIDECAR_UPSTREAM_H

#include "protocol/body.h"
#include "dial.h"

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
