/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The HTTP/1.1 server that a gateway runs for its clients */
#ifndef RINGAPP_HTTPD_HTTPD_H
#define RINGAPP_HTTPD_HTTPD_H

#include "socket/listen.h"
#include "request.h"

/*
 * Serves the socket from listen_open(). @route is called for each well-formed request, and either
 * responds or installs a handler.
 */
void httpd_start(struct listener *l, void (*route)(struct request *req));

/* Stops accepting connections. Existing connections close after their next response. */
void httpd_drain(void);
bool httpd_is_draining(void);

/* Returns the number of requests in flight. */
unsigned int httpd_busy(void);

/* intake.c: Reading of a client's request */

/*
 * Fills in @req from the head in @data, whose length is from message_measure(). Before the call,
 * @req has only the members that belong to its connection. A malformed head is rejected.
 */
void intake_head(struct request *req, const char *data, size_t len);

/* Like intake_head(), for a head that exceeds the limit. @data is its start. */
void intake_oversized(struct request *req, const char *data, size_t len);

/*
 * Call this after routing. It sends "100 Continue" to a client that waits for it, unless the
 * request already has a response.
 */
void intake_begin_body(struct request *req);

/* Passes the body to the handler, or discards it after a response. Returns the bytes consumed. */
size_t intake_body(struct request *req, const char *data, size_t len);

/* Frees the contents of @req. */
void intake_free(struct request *req);

/* response.c: Writing of the response to a client */

enum response_state {
	RESPONSE_WAITS,		/* the handler has no more data yet */
	RESPONSE_BLOCKED,	/* the socket is full; the connection gets an event later */
	RESPONSE_SENT,
	RESPONSE_BROKEN,	/* the response is truncated, and must not look complete */
};

/* Sends as much of the response as the socket takes. req->response must be set. */
enum response_state response_send(struct request *req);

/* Frees the response of @req, if it has one. */
void response_free(struct request *req);

/* access-log.c: The access log */

/* Opens the file of "access-log", if there is one. Returns an exit status. */
int access_log_open(void);

/* Logs a request that has ended. The line is written before the event loop sleeps. */
void access_log_add(const struct request *req);

void access_log_flush(void);

#endif /* RINGAPP_HTTPD_HTTPD_H */
