/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Access control: tokens and cross-origin checks */
#ifndef RINGAPP_HTTPD_ACCESS_H
#define RINGAPP_HTTPD_ACCESS_H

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

#endif /* RINGAPP_HTTPD_ACCESS_H */
