/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Access control for HTTP requests
 *
 * The token is the gateway's shared secret, and grants everything. A ticket is a signed JSON Web
 * Token that grants only some topics and services.
 */
#ifndef RINGAPP_HTTPD_ACCESS_H
#define RINGAPP_HTTPD_ACCESS_H

#include "auth/ticket.h"
#include "request.h"

#define TOKEN_HEADER	"X-Dmring-Token"

/* Sets req->origin and req->has_token, and removes the token from req->query. Call it first. */
void access_begin(struct request *req);

/* Does the request come from a page of another origin? */
bool access_is_foreign(const struct request *req);
bool access_is_preflight(const struct request *req);

/* Is it a browser with a page from another machine, at a gateway that only loopback protects? */
bool access_is_from_the_web(const struct request *req);

/* Returns false if it has responded: to a CORS preflight, or to reject a foreign origin. */
bool access_check_site(struct request *req);

/*
 * For routes where even a GET has side effects. Rejects the request and returns false if it comes
 * from a link or an image on another site. Such requests carry no Origin header.
 */
bool access_check_link(struct request *req);

/* True if the request has the token or needs none */
bool access_is_authorized(struct request *req);

/* Adds the token's cookie, and the CORS headers for a page of req->origin. */
void access_add_headers(struct request *req);

/* permission.c: The permissions of an HTTP client on a ring */

/*
 * Rejects the request and returns false unless the client may do that on @ring, which must stay
 * valid. Call it only for requests that have the token, if one is needed.
 */
bool permission_check(struct request *req, const char *ring, enum permission need);

/* Has the ring changed, so that permission_check() would fail now? Call status_refresh() first. */
bool permission_is_revoked(const struct request *req);

/* The flags, OUT_OWNER or OUT_ADMIN, of the status fields that the kernel hides from this user */
unsigned int permission_hidden_fields(struct request *req);

/* ticket-request.c: The ticket of an HTTP request */

#define TICKET_HEADER	"X-Dmring-Ticket"
#define TICKET_PARAM	"dmring-ticket="	/* applications use "ticket" for single sign-on */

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

/* The value of the first cookie of that name, or NULL. The caller frees it. */
char *cookie_get(const struct request *req, const char *name);

/* The value of a Cookie header without the cookies whose names start with @prefix. Free it. */
char *cookie_remove(const char *header, const char *prefix);

/*
 * token-cookie.c: The pass: a cookie that stands for the token, so that the assets and links of a
 * page work
 */

#define PASS_PREFIX	"dmring-pass-"

/* The gateway must have a token for both. */
bool pass_is_sent(const struct request *req);
void pass_add_to_response(struct request *req);

#endif /* RINGAPP_HTTPD_ACCESS_H */
