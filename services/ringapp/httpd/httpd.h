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

/*
 * Stops accepting connections. Existing connections close after their next response. With
 * @is_ending, requests that may wait for long should fail.
 */
void httpd_drain(bool is_ending);
bool httpd_is_ending(void);

/* Returns 0 once no request is in flight, and none is likely to arrive after httpd_drain(). */
unsigned int httpd_busy(void);

/* Ends the streams whose clients have lost their access. */
void httpd_recheck(void);

/* Has another worker replaced the token, the ticket key or the access options of this one? */
bool httpd_is_outdated(void);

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

/* Sends an interim (1xx) response with the head @h, unless the final one has begun. */
void response_send_interim(struct request *req, struct head h);

/* Frees the response of @req, if it has one. */
void response_free(struct request *req);

/* access-log.c: The access log */

/* Opens or reopens the file of "access-log", if there is one. Returns an exit status. */
int access_log_open(void);

/* Starts the thread that writes the file. Call it after the privileges have been dropped. */
void access_log_start(void);

/* Logs a request that has ended. The line is written before the event loop sleeps. */
void access_log_add(const struct request *req);

void access_log_flush(void);

/*
 * Access control for HTTP requests
 *
 * The token is the gateway's shared secret, and grants everything. A ticket is a signed JSON Web
 * Token that grants only some topics and services.
 */

#define TOKEN_HEADER	"X-Dmring-Token"

/* Sets req->origin and req->has_token, and removes the token from req->query. Call it first. */
void access_begin(struct request *req);

/* Does the request come from a page of another origin? */
bool access_is_foreign(const struct request *req);
bool access_is_preflight(const struct request *req);

/* Does the request show that it has passed a reverse proxy? Not every proxy leaves a trace. */
bool access_is_proxied(const struct request *req);

/* Does a browser show a page from another machine, while only loopback protects the gateway? */
bool access_is_from_the_web(const struct request *req);

/* Checks the origin. Returns false after it has rejected the request or answered a preflight. */
bool access_check_site(struct request *req);

/*
 * Call this for routes where even a GET has side effects. It rejects the request and returns false
 * if that comes from a link or an image on another site, which sends no Origin header.
 */
bool access_check_link(struct request *req);

/* Does the request have the token, or need none? */
bool access_is_authorized(struct request *req);

/* Adds the token's cookie to the response, and the CORS headers for a page of req->origin. */
void access_add_headers(struct request *req);

/* permission.c: The permissions of an HTTP client on a ring */

/*
 * Rejects the request and returns false unless the client may do that on @ring, which must stay
 * valid. Call it only for requests that have the token, if one is needed.
 */
bool permission_check(struct request *req, const char *ring, enum permission need);

/* Returns what this user may not see, as the argument of status_snapshot(). */
unsigned int permission_hidden_fields(struct request *req);

/* ticket-request.c: The ticket of an HTTP request */

#define TICKET_HEADER	"X-Dmring-Ticket"
/* Not "ticket", which applications use for logins. */
#define TICKET_NAME	"dmring-ticket"
#define TICKET_PARAM	TICKET_NAME "="

/* Removes all tickets from req->query. Returns the client's ticket for g_free(), or NULL. */
char *ticket_take(struct request *req);

/*
 * Sets req->ticket, which replaces all other credentials of the request. Rejects the request and
 * returns false if @text is not a valid ticket.
 */
bool ticket_admit(struct request *req, const char *text);

/* Does this header field reveal a ticket? */
bool ticket_is_in_field(const char *name, const char *value);

/* cookie.c: The Cookie header of a request */

/* Returns the value of the first cookie of that name, for g_free(), or NULL. */
char *cookie_get(const struct request *req, const char *name);

/* Returns a copy of @header, for g_free(), without the cookies whose names start with @prefix. */
char *cookie_remove(const char *header, const char *prefix);

/* token-cookie.c: A cookie that stands for the token, so that a page's images and links work */

#define TOKEN_COOKIE_PREFIX	"dmring-pass-"

/* These check and set the cookie. The gateway must have a token. */
bool token_cookie_is_sent(const struct request *req);
void token_cookie_set(struct request *req);

#endif /* RINGAPP_HTTPD_HTTPD_H */
