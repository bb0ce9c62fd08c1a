// SPDX-License-Identifier: GPL-2.0-or-later
/* Reading a client's HTTP request: its head (request line and headers), and then its body */
#include "httpd.h"

#define CONTINUE	"HTTP/1.1 100 Continue\r\n\r\n"

static void set_defaults(struct request *req)
{
	req->began = now();
	req->method = "-";
	req->target = "";
	req->body = g_string_new(NULL);
	req->limit = ringapp_opts.body;
}

/* Also closes the connection, because the start of the next request is unknown after a bad head. */
static void reject_head(struct request *req, unsigned int status, const char *text)
{
	req->path = req->path ?: g_strdup("");
	req->closes = true;
	request_reject(req, status, "%s", text);
}

/* Is @text a host name, an IPv4 address or an address in brackets, with an optional port? */
static bool is_host(const char *text)
{
	const char *at = text;
	bool bracketed = *at == '[';

	for (at += bracketed; g_ascii_isalnum(*at) || (*at == ':' && bracketed) ||
	     (*at && strchr(".-_~%!$&'()*+,;=", *at)); at++)
		;
	if (bracketed && *at++ != ']')
		return false;
	return !*at || (*at == ':' && !at[1 + strspn(at + 1, "0123456789")]);
}

static unsigned int count_hosts(const struct message *m)
{
	unsigned int i, count = 0;

	for (i = 0; i < m->count; i++)
		count += message_field_is(&m->fields[i], "Host");
	return count;
}

/* The host of an absolute target replaces the Host header (RFC 9112, section 3.2.2). */
static void read_target(struct request *req)
{
	const char *target = req->head->target, *host = NULL;

	if (!g_ascii_strncasecmp(target, "http://", strlen("http://")) ||
	    !g_ascii_strncasecmp(target, "https://", strlen("https://"))) {
		host = strchr(target, '/') + strlen("//");
		target = host + strcspn(host, "/?");
	}
	req->host = host ? g_strndup(host, target - host) : g_strdup(request_header(req, "Host"));
	req->target = target;
	req->query = host && *target != '/' ? g_strconcat("/", target, NULL) : g_strdup(target);
	req->path = strsep(&req->query, "?");
}

/* "OPTIONS *" names no resource (RFC 9110, section 9.3.7), so the gateway answers it. */
static bool is_for_the_server(const struct request *req)
{
	return req->path[0] == '*' && !req->target[1] && request_is(req, "OPTIONS");
}

/* Returns an error message or NULL. */
static const char *validate(const struct request *req)
{
	unsigned int hosts = count_hosts(req->head);

	if (hosts > 1 || (!hosts && !req->head->is_1_0))
		return "the request must have exactly one Host header";
	if (req->host && !is_host(req->host))
		return "invalid host: use NAME[:PORT]";
	if (req->path[0] != '/' && !is_for_the_server(req))
		return "invalid target: it must start with \"/\" or \"http://\"";
	return NULL;
}

void intake_head(struct request *req, const char *data, size_t len)
{
	struct message_error error = { HTTP_BAD_REQUEST, NULL };

	set_defaults(req);
	req->head = message_parse_request(data, len, &error);
	if (req->head) {
		req->method = req->head->method;
		read_target(req);
		error.text = validate(req);
	}
	if (error.text) {
		reject_head(req, error.status, error.text);
		return;
	}
	req->length = req->head->length;
	req->closes = !message_keeps_alive(req->head);
	body_init(&req->framing, MAX(req->length, 0), req->head->chunked);
	if (is_for_the_server(req))
		request_respond(req, HTTP_OK, NULL, "", 0);
}

void intake_oversized(struct request *req, const char *data, size_t len)
{
	g_autofree char *text = NULL;
	bool is_target = !memchr(data, '\n', MIN(len, ringapp_opts.headers));

	set_defaults(req);
	text = g_strdup_printf("the %s too large: the limit \"headers\" is %llu bytes",
			       is_target ? "target is" : "headers are", ringapp_opts.headers);
	reject_head(req, is_target ? HTTP_URI_TOO_LONG : HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE,
		    text);
}

void intake_begin_body(struct request *req)
{
	if (req->framing.state == BODY_DONE || req->head->is_1_0 ||
	    g_ascii_strcasecmp(request_header(req, "Expect") ?: "", "100-continue"))
		return;
	if (req->response)
		req->closes = true;
	else
		wire_write(req->wire, CONTINUE, strlen(CONTINUE));
}

static void notify_handler(struct request *req)
{
	req->notified = true;
	if (req->ops->body)
		req->ops->body(req);
}

static size_t collect(struct request *req, const char *data, size_t len)
{
	size_t used = body_take(&req->framing, data, len, req->body,
				req->capacity - req->body->len);

	req->complete = req->framing.state == BODY_DONE;
	if (req->framing.state == BODY_INVALID)
		request_reject(req, HTTP_BAD_REQUEST, "the chunked body is malformed");
	else if (!req->complete && used == len)
		request_fits(req, req->framing.total);
	else if (request_fits(req, req->framing.total + !req->complete))
		notify_handler(req);
	return used;
}

size_t intake_body(struct request *req, const char *data, size_t len)
{
	size_t used = !req->response && !req->notified ? collect(req, data, len) : 0;

	if (req->response)
		used += body_take(&req->framing, data + used, len - used, NULL, G_MAXSIZE);
	return used;
}

void intake_free(struct request *req)
{
	g_slist_free_full(req->params, g_free);
	g_string_free(req->body, true);
	g_free(req->path);
	g_free(req->host);
	g_free(req->head);
}
