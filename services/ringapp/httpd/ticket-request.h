/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The ticket of an HTTP request */
#ifndef RINGAPP_HTTPD_TICKET_REQUEST_H
#define RINGAPP_HTTPD_TICKET_REQUEST_H

#include "auth/ticket.h"
#include "request.h"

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

#endif /* RINGAPP_HTTPD_TICKET_REQUEST_H */
