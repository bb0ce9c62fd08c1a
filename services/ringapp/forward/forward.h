/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Forwarding of a client's HTTP request or TCP connection to one server of a service */
#ifndef RINGAPP_FORWARD_FORWARD_H
#define RINGAPP_FORWARD_FORWARD_H

#include <dmring.h>
#include <linux/types.h>

#include "httpd/request.h"
#include "relay/relay.h"

/* The calls with which a gateway reaches services on the ring, their failures and their limits */

/**
 * struct call - a reusable handle for one request at a time
 * @reply: receives each part of the reply, or the error; never called from within call_start().
 *         It may start the next request or free the call
 * @data: the request
 * @headers: its headers for libdmring, or NULL
 * @service: the destination
 * @deadline: on the clock of now()
 * @cookie: identifies the request in flight; 0 if there is none
 * @backoff: the delay between attempts
 * @timer: fires for the next attempt or for the deadline
 */
struct call {
	void (*reply)(struct call *c, const struct dmring_msg *msg);
	GString *data;
	const char *headers;
	char service[DMRING_NAME_SIZE];
	double deadline;
	__u64 cookie;
	struct backoff backoff;
	struct ev_timer timer;
};

extern struct member call_member;
extern struct hub call_hub;

/*
 * Offers the gateway's own service name, which a sidecar must call back to open a byte stream
 * (relay). Returns an error message or NULL.
 */
const char *call_prepare_relay(void);

void call_init(struct call *c, void (*reply)(struct call *c, const struct dmring_msg *msg));
void call_free(struct call *c);

/* Sends c->data to c->service. Retries while the ring or all servers are full. */
void call_start(struct call *c);

/* Like call_start(), but first waits for the next back-off delay. */
void call_retry(struct call *c);

/* Discards any further reply to the request in flight. */
void call_stop(struct call *c);

/* Sends the request one-way, if that is possible without waiting. */
void call_notify(struct call *c);

/* outcome.c: Classification of failed calls, for retries and for the HTTP status */

enum outcome {
	OUTCOME_ABSENT,		/* no server was found; the request did not run */
	OUTCOME_UNSENT,		/* the request did not run, for another reason */
	OUTCOME_DIED,		/* the server died with the request in flight */
	OUTCOME_TIMEOUT,
	OUTCOME_REJECTED,	/* the server rejected it or sent an invalid response */
};

/*
 * Classifies a failed call. With @http, the server is a sidecar, whose errnos have fixed meanings.
 */
enum outcome outcome_of(const struct dmring_msg *msg, bool http);

/* Returns the error message from the ring or the server, for g_free(). */
char *outcome_message(const struct dmring_msg *msg);

/*
 * Responds with the error. The status is 503 only if the request did not run. If the request was
 * routed by its host name, @reason goes only to the log.
 */
void outcome_respond(struct request *req, const char *service, enum outcome how,
		     const char *reason);

/* cancel.c: Cancellation of a request whose server is not known yet */

/* Sends the cancellation to all servers of @service, if that is possible without waiting. */
void cancel_everywhere(const char *service, __u64 exchange);

/* load.c: The limits of each service in this gateway. They are checked before a request is sent. */

struct load;

/* Records that one client counts towards the limits of a service. Zero it first. */
struct load_share {
	struct load *load;	/* NULL while the client is not counted */
	bool is_stream;
};

/* Counts the client and returns NULL, or returns a message about the limit of @service. */
const char *load_enter(struct load_share *s, const char *service, bool is_stream);

/* Counts a running request as a stream. It has already started, so no limit can reject it. */
void load_mark_stream(struct load_share *s);

void load_leave(struct load_share *s);

/* forward.c: HTTP requests */

/* Forwards @req to @service. @path is the part of req->path after the service name. */
void forward_open(struct request *req, const char *service, const char *path);

/* Truncates the forwarded event streams, so that their clients see an error. */
void forward_cut_events(void);

/* port.c: The option "forward": each TCP connection to a port goes to one server of a service */

/* Opens the ports, which may need privileges. Logs errors and returns an exit status. */
int ports_open(void);

void ports_start(void);
void ports_stop(void);

/* Returns the number of connections that wait for a server. */
unsigned int ports_busy(void);

/* tunnel.c: The gateway's end of WebSockets and forwarded TCP connections */

/*
 * Joins the client's socket @w to the sidecar's connection that @reply names. Call
 * hub_offer(&call_hub) first. Takes over @w, @ticket, and the contents of @share and @user. @user
 * is NULL if the client needs no permission. With a @ticket, the tunnel ends when that expires.
 */
void tunnel_open(struct wire *w, const char *service, const struct part *reply,
		 struct load_share *share, struct peer_user *user, struct ticket *ticket);

unsigned int tunnel_count(void);

/* Resets the tunnels whose clients have lost their access. */
void tunnel_recheck(void);

/* For a shutdown: pipe_drain() and pipe_reset() for all tunnels */
void tunnel_drain(void);
void tunnel_cut_all(void);

#endif /* RINGAPP_FORWARD_FORWARD_H */
