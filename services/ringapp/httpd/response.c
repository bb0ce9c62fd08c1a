// SPDX-License-Identifier: GPL-2.0-or-later
/* Writing of the response to a client */
#include <time.h>

#include "httpd.h"

#define DISCARD_MAX	(64 << 10)	/* with more unread request body, the connection closes */
#define BLOCKS_MAX	4		/* blocks sent to one client before others get their turn */

static const char *const reasons[] = {
	[HTTP_SWITCHING_PROTOCOLS] = "Switching Protocols",
	[HTTP_OK] = "OK",
	[HTTP_CREATED] = "Created",
	[HTTP_NO_CONTENT] = "No Content",
	[HTTP_NOT_MODIFIED] = "Not Modified",
	[HTTP_PERMANENT_REDIRECT] = "Permanent Redirect",
	[HTTP_BAD_REQUEST] = "Bad Request",
	[HTTP_UNAUTHORIZED] = "Unauthorized",
	[HTTP_FORBIDDEN] = "Forbidden",
	[HTTP_NOT_FOUND] = "Not Found",
	[HTTP_METHOD_NOT_ALLOWED] = "Method Not Allowed",
	[HTTP_NOT_ACCEPTABLE] = "Not Acceptable",
	[HTTP_CONFLICT] = "Conflict",
	[HTTP_PRECONDITION_FAILED] = "Precondition Failed",
	[HTTP_CONTENT_TOO_LARGE] = "Content Too Large",
	[HTTP_URI_TOO_LONG] = "URI Too Long",
	[HTTP_UNPROCESSABLE_CONTENT] = "Unprocessable Content",
	[HTTP_LOCKED] = "Locked",
	[HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE] = "Request Header Fields Too Large",
	[HTTP_INTERNAL_SERVER_ERROR] = "Internal Server Error",
	[HTTP_NOT_IMPLEMENTED] = "Not Implemented",
	[HTTP_BAD_GATEWAY] = "Bad Gateway",
	[HTTP_SERVICE_UNAVAILABLE] = "Service Unavailable",
	[HTTP_GATEWAY_TIMEOUT] = "Gateway Timeout",
	[HTTP_VERSION_NOT_SUPPORTED] = "HTTP Version Not Supported",
	[HTTP_INSUFFICIENT_STORAGE] = "Insufficient Storage",
};

static const char *reason_of(const struct request *req)
{
	const char *usual = req->status < G_N_ELEMENTS(reasons) ? reasons[req->status] : NULL;

	return req->reason ?: usual ?: "";
}

/* Returns the value of the Date header. ringapp never sets a locale, so the names are English. */
static const char *date(void)
{
	static char text[sizeof("Thu, 01 Jan 1970 00:00:00 GMT")];
	time_t second = ev_now(EV_DEFAULT);
	static time_t formatted;
	struct tm tm;

	if (second != formatted)
		strftime(text, sizeof(text), "%a, %d %b %Y %T GMT", gmtime_r(&second, &tm));
	formatted = second;
	return text;
}

static bool has_length(const struct request *req)
{
	return req->status >= HTTP_OK && req->status != HTTP_NO_CONTENT;
}

static bool has_body(const struct request *req)
{
	return has_length(req) && req->status != HTTP_NOT_MODIFIED && !request_is(req, "HEAD");
}

static void choose_framing(struct request *req)
{
	const struct body *rest = &req->framing;

	if (rest->state != BODY_DONE && (rest->state != BODY_SIZED || rest->left > DISCARD_MAX))
		req->closes = true;
	if (req->content_length >= 0 || !has_body(req))
		return;
	req->chunked = !req->head->is_1_0;
	req->closes |= !req->chunked;
	/* With neither a length nor chunks, a normal close would look like the body's end. */
	if (!req->chunked)
		wire_set_incomplete(req->wire, true);
}

static void add_framing(GString *to, const struct request *req)
{
	head_add_framing(to, has_length(req) ? req->content_length : LENGTH_NONE, req->chunked);
	if (req->status == HTTP_SWITCHING_PROTOCOLS)
		g_string_append(to, "Connection: Upgrade\r\nUpgrade: websocket\r\n");
	else if (req->closes || req->head->is_1_0)
		head_add_line(to, "Connection", req->closes ? "close" : "keep-alive");
}

static void add_head(GString *to, struct request *req)
{
	access_add_headers(req);
	choose_framing(req);
	g_string_append(to, "HTTP/1.1 ");
	head_add_number(to, req->status);
	g_string_append_c(to, ' ');
	g_string_append(to, reason_of(req));
	g_string_append(to, "\r\n");
	g_string_append_len(to, req->response->str, req->response->len);
	if (!request_has_response_header(req, "Date"))
		head_add_line(to, "Date", date());
	add_framing(to, req);
	g_string_append(to, "\r\n");
	req->head_sent = true;
}

static enum response_state add_end(GString *to, struct request *req, ssize_t how)
{
	if (how == READ_BROKEN || req->content_length > (__s64)req->content_sent)
		return RESPONSE_BROKEN;
	if (req->chunked)
		g_string_append(to, BODY_LAST_CHUNK);
	return RESPONSE_SENT;
}

static ssize_t read_chunk(GString *to, struct request *req, size_t size)
{
	static char block[WIRE_BLOCK];
	ssize_t n = req->ops->read(req, block, size);

	body_add_chunk(to, block, MAX(n, 0));
	return n;
}

static ssize_t read_in_place(GString *to, struct request *req, size_t size)
{
	size_t had = to->len;
	ssize_t n;

	g_string_set_size(to, had + size);
	n = req->ops->read(req, to->str + had, size);
	g_string_truncate(to, had + MAX(n, 0));
	return n;
}

/* Appends one block from the handler. Returns RESPONSE_BLOCKED if more may follow at once. */
static enum response_state add_block(GString *to, struct request *req)
{
	__u64 left = req->content_length < 0 ? G_MAXUINT64 :
					       req->content_length - req->content_sent;
	size_t size = MIN(WIRE_BLOCK, left);
	ssize_t n = READ_END;

	if (size)
		n = req->chunked ? read_chunk(to, req, size) : read_in_place(to, req, size);
	if (n <= 0)
		return n ? add_end(to, req, n) : RESPONSE_WAITS;

	req->content_sent += n;
	return RESPONSE_BLOCKED;
}

static enum response_state add_body(GString *to, struct request *req)
{
	enum response_state state;

	if (!has_body(req))
		return RESPONSE_SENT;
	if (req->content) {
		req->content_sent = req->content->len;
		return RESPONSE_SENT;
	}
	do
		state = add_block(to, req);
	while (state == RESPONSE_BLOCKED && to->len < WIRE_BLOCK);
	return state;
}

/* The first block of a body is sent together with the head. The rest is written without a copy. */
static enum response_state send_some(struct request *req)
{
	enum response_state state;
	static GString *text;
	size_t whole, joined;

	text = g_string_truncate(text ?: g_string_new(NULL), 0);
	if (!req->head_sent)
		add_head(text, req);
	state = add_body(text, req);
	whole = req->content ? req->content_sent : 0;
	joined = MIN(whole, WIRE_BLOCK);
	if (whole)
		g_string_append_len(text, req->content->str, joined);
	wire_write(req->wire, text->str, text->len);
	if (whole > joined)
		wire_write(req->wire, req->content->str + joined, whole - joined);
	return state;
}

enum response_state response_send(struct request *req)
{
	enum response_state state = RESPONSE_BLOCKED;
	int blocks = BLOCKS_MAX;

	while (state == RESPONSE_BLOCKED && !wire_unsent(req->wire) && blocks--)
		state = send_some(req);
	if (state == RESPONSE_BLOCKED)
		wire_yield(req->wire);
	return state;
}

void response_send_interim(struct request *req, struct head h)
{
	g_autoptr(GString) text = g_string_new(NULL);
	const char *name, *value;

	if (req->response || wire_unsent(req->wire))
		return;
	g_string_printf(text, "HTTP/1.1 %s %s\r\n", h.verb, h.target);
	while (head_next(&h, &name, &value))
		head_add_line(text, name, value);
	g_string_append(text, "\r\n");
	wire_write(req->wire, text->str, text->len);
}

void response_free(struct request *req)
{
	if (req->response)
		g_string_free(req->response, true);
	if (req->content)
		g_string_free(req->content, true);
	g_free(req->reason);
}
