// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The conversion of an HTTP request for a plain server, which does not speak HTTP
 *
 * The body becomes the payload. The method, the path, the query and the fields that an application
 * would get become headers. A request that cannot be converted is rejected.
 */
#include "state.h"

#define PLAIN_METHODS	"GET, POST, PUT, PATCH, DELETE"

/* Clients send these without asking for any work, but most plain servers ignore the method. */
static bool only_inquires(const struct request *req)
{
	return request_is(req, "HEAD") || request_is(req, "OPTIONS") || request_is(req, "TRACE");
}

static unsigned int encode_headers(struct forward *f)
{
	const struct request *req = f->req;
	struct ring_headers *headers = &f->plain.headers;
	const char *name, *value;
	struct head h;

	ring_headers_add(headers, RING_HEADER_METHOD, req->method);
	ring_headers_add(headers, RING_HEADER_PATH, f->path[0] ? f->path : "/");
	if (req->query && req->query[0])
		ring_headers_add(headers, RING_HEADER_QUERY, req->query);

	if (!head_read(&h, f->head->str, f->head->len)) {
		f->plain.error = g_strdup("the request has an invalid header");
		return HTTP_BAD_REQUEST;
	}
	while (head_next(&h, &name, &value))
		ring_headers_add(headers, name, value);

	return ring_headers_encode(headers, req->capacity - req->body->len, &f->plain.error);
}

/* Returns 0, or the HTTP status after setting f->plain.error. */
static unsigned int convert(struct forward *f)
{
	const struct request *req = f->req;

	if (only_inquires(req)) {
		f->plain.error = g_strdup_printf("%s would run its handler; use GET or POST",
						 req->method);
		return HTTP_METHOD_NOT_ALLOWED;
	}
	if (request_is(req, "GET") && message_wants_websocket(req->head)) {
		f->plain.error = g_strdup("it accepts no WebSocket");
		return HTTP_BAD_REQUEST;
	}
	if (!req->complete || spool_len(&f->upload)) {
		f->plain.error = g_strdup_printf("it accepts at most %zu bytes", req->capacity);
		return HTTP_CONTENT_TOO_LARGE;
	}

	/* A page's command is all in its body, which may take the whole space. */
	return service_is_process(req->service) ? 0 : encode_headers(f);
}

bool forward_plain_convert(struct forward *f)
{
	if (!f->plain.is_tried)
		f->plain.status = convert(f);

	f->plain.is_tried = true;
	return !f->plain.status;
}

void forward_plain_reject(struct forward *f)
{
	struct request *req = f->req;

	request_reject(req, f->plain.status, "service \"%s\" is not an HTTP application: %s",
		       req->full_service, f->plain.error);
	if (f->plain.status == HTTP_METHOD_NOT_ALLOWED)
		request_add_header(req, "Allow", PLAIN_METHODS);
}

void forward_plain_free(struct forward *f)
{
	ring_headers_clear(&f->plain.headers);
	g_free(f->plain.error);
}
