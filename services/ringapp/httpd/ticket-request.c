// SPDX-License-Identifier: GPL-2.0-or-later
/* The ticket of an HTTP request. A ticket is a JSON Web Token that grants limited rights. */
#include "httpd.h"

static bool keep_last(char *value, void *last)
{
	char **ticket = last;

	g_free(*ticket);
	*ticket = g_strdup(value);
	return true;
}

/* An EventSource and a WebSocket must use the query, because they cannot set headers. */
char *ticket_take(struct request *req)
{
	const char *in_header = request_header(req, TICKET_HEADER);
	char *in_query = NULL;

	request_take_credential(req, TICKET_NAME, keep_last, &in_query);
	if (!in_header)
		return in_query;
	g_free(in_query);
	return g_strdup(in_header);
}

/*
 * WWW-Authenticate tells dmring.js that the gateway, not an application, has rejected the ticket.
 */
bool ticket_admit(struct request *req, const char *text)
{
	const char *error = "this gateway accepts no tickets: it has no \"ticket-key\"";

	req->has_token = false;
	if (ringapp_opts.ticket_key)
		req->ticket = ticket_verify(text, ev_now(EV_DEFAULT), &error);
	if (req->ticket)
		return true;
	request_reject(req, HTTP_UNAUTHORIZED, "%s", error);
	request_add_header(req, "WWW-Authenticate", "Dmring-Ticket");
	return false;
}

bool ticket_is_in_field(const char *name, const char *value)
{
	return !g_ascii_strcasecmp(name, TICKET_HEADER) ||
	       (!g_ascii_strcasecmp(name, "Referer") && strstr(value, TICKET_PARAM));
}
