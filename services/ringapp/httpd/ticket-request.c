// SPDX-License-Identifier: GPL-2.0-or-later
/* The ticket of an HTTP request. A ticket is a JSON Web Token that grants limited rights. */
#include "httpd.h"

/*
 * Removes all tickets from the query, and returns the last. An EventSource and a WebSocket must
 * send their ticket there, because they cannot set headers.
 */
static char *take_from_query(struct request *req)
{
	char *rest = req->query, *to = req->query, *param, *ticket = NULL;
	size_t len;

	while ((param = strsep(&rest, "&"))) {
		len = strlen(param);
		if (g_str_has_prefix(param, TICKET_PARAM)) {
			g_free(ticket);
			param += strlen(TICKET_PARAM);
			ticket = param_decode_text(param, strlen(param));
		} else {
			memmove(to, param, len);
			to += len;
			*to++ = '&';
		}
	}
	if (to == req->query)
		req->query = NULL;
	else
		to[-1] = '\0';
	return ticket;
}

char *ticket_take(struct request *req)
{
	char *in_query = strstr(req->query ?: "", TICKET_PARAM) ? take_from_query(req) : NULL;
	const char *in_header = request_header(req, TICKET_HEADER);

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
