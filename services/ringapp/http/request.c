// SPDX-License-Identifier: GPL-2.0-or-later
/* A client's HTTP request and its asynchronous response */
#include <json-c/json.h>

#include "request.h"

bool request_fits(struct request *req, __u64 bytes)
{
	if (bytes > req->limit)
		request_reject(req, HTTP_CONTENT_TOO_LARGE,
			       "the request body is too large: the limit is %llu bytes",
			       req->limit);
	return bytes <= req->limit;
}

bool request_set_handler(struct request *req, const struct request_ops *ops, __u64 limit,
			 size_t capacity)
{
	req->limit = MIN(req->limit, limit);
	if (!request_fits(req, MAX(req->length, 0)))
		return false;
	req->ops = ops;
	req->capacity = capacity;
	return true;
}

void request_more(struct request *req)
{
	req->notified = false;
	request_wake(req);
}

void request_suspend(struct request *req)
{
	if (!req->suspended)
		MHD_suspend_connection(req->conn);
	req->suspended = true;
}

void request_wake(struct request *req)
{
	if (!req->suspended)
		return;
	req->suspended = false;
	MHD_resume_connection(req->conn);
	invoke_soon(req->server);
}

bool request_is(const struct request *req, const char *method)
{
	return !strcmp(req->method, method);
}

const char *request_header(const struct request *req, const char *name)
{
	return MHD_lookup_connection_value(req->conn, MHD_HEADER_KIND, name);
}

const char *request_param(const struct request *req, const char *name)
{
	const char *value;

	if (!MHD_lookup_connection_value_n(req->conn, MHD_GET_ARGUMENT_KIND, name, strlen(name),
					   &value, NULL))
		return NULL;
	return value ?: "";
}

struct joined {
	const char *name;
	char *values;
};

static enum MHD_Result join(void *arg, enum MHD_ValueKind kind, const char *name, const char *value)
{
	struct joined *j = arg;
	char *before = j->values;

	if (g_ascii_strcasecmp(name, j->name))
		return MHD_YES;
	j->values = before ? g_strconcat(before, ", ", value, NULL) : g_strdup(value);
	g_free(before);
	return MHD_YES;
}

char *request_headers(const struct request *req, const char *name)
{
	struct joined j = { .name = name };

	MHD_get_connection_values(req->conn, MHD_HEADER_KIND, join, &j);
	return j.values;
}

bool request_wants_events(const struct request *req)
{
	return request_is(req, "GET") &&
	       strcasestr(request_header(req, "Accept") ?: "", TYPE_EVENTS);
}

int request_fd(const struct request *req)
{
	return MHD_get_connection_info(req->conn, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

bool request_is_abandoned(const struct request *req)
{
	char byte;
	ssize_t n = recv(request_fd(req), &byte, 1, MSG_PEEK | MSG_DONTWAIT);

	return !n || (n < 0 && errno != EAGAIN);
}

void request_add_header(struct request *req, const char *name, const char *value)
{
	/* libmicrohttpd rejects an empty value; the client strips the space */
	if (!MHD_add_response_header(req->response, name, value[0] ? value : " "))
		log_err("cannot add header %s; sending the response without it", name);
}

static void respond(struct request *req, unsigned int status, const char *type,
		    struct MHD_Response *response)
{
	if (!response)
		g_error("cannot create the response: out of memory");
	if (req->response)
		MHD_destroy_response(req->response);
	req->response = response;
	req->status = status;
	if (type) {
		request_add_header(req, "Content-Type", type);
		request_add_header(req, "X-Content-Type-Options", "nosniff");
		request_add_header(req, "Cache-Control", "no-store");
	}
	request_wake(req);
}

void request_respond(struct request *req, unsigned int status, const char *type, const void *data,
		     size_t len)
{
	respond(req, status, type,
		MHD_create_response_from_buffer(len, (void *)data, MHD_RESPMEM_MUST_COPY));
}

static ssize_t read_body(void *arg, uint64_t pos, char *buf, size_t size)
{
	struct request *req = arg;
	ssize_t n = req->ops->read(req, buf, size);

	if (!n)
		request_suspend(req);
	return n;
}

void request_stream(struct request *req, unsigned int status, const char *type, __s64 length,
		    size_t block)
{
	respond(req, status, type,
		MHD_create_response_from_callback(length < 0 ? MHD_SIZE_UNKNOWN : (__u64)length,
						  block, read_body, req, NULL));
	if (length >= 0)
		return;
	/* otherwise nginx buffers a slow stream */
	request_add_header(req, "X-Accel-Buffering", "no");
	/* otherwise libmicrohttpd 0.9.75 sends a final chunk where no body is allowed */
	if (request_is(req, "HEAD") || status == HTTP_NOT_MODIFIED)
		MHD_set_response_options(req->response, MHD_RF_HTTP_VERSION_1_0_ONLY, MHD_RO_END);
}

static void respond_line(struct request *req, unsigned int status, const char *type,
			 const char *text)
{
	g_autofree char *line = g_strconcat(text, "\n", NULL);

	request_respond(req, status, type, line, strlen(line));
}

void request_json(struct request *req, unsigned int status, struct json_object *object)
{
	respond_line(req, status, TYPE_JSON,
		     json_object_to_json_string_ext(object, JSON_C_TO_STRING_NOSLASHESCAPE));
	json_object_put(object);
}

void request_reject(struct request *req, unsigned int status, const char *fmt, ...)
{
	g_autofree char *text = NULL;
	va_list args;

	va_start(args, fmt);
	text = g_strdup_vprintf(fmt, args);
	va_end(args);
	respond_line(req, status, TYPE_TEXT, make_printable(text));
}

static unsigned int status_of(int err)
{
	switch (-err) {
	case EACCES:
	case EPERM:
		return HTTP_FORBIDDEN;
	case ENOENT:
		return HTTP_NOT_FOUND;
	case EINVAL:
	case ENAMETOOLONG:
	case E2BIG:
	case EPROTOTYPE:
		return HTTP_BAD_REQUEST;
	case EMSGSIZE:
		return HTTP_CONTENT_TOO_LARGE;
	case EINPROGRESS:
		return HTTP_GATEWAY_TIMEOUT;
	case EOPNOTSUPP:
		return HTTP_NOT_IMPLEMENTED;
	case EROFS:
		return HTTP_INSUFFICIENT_STORAGE;
	default:
		return HTTP_SERVICE_UNAVAILABLE;
	}
}

void request_fail(struct request *req, int err, const char *reason)
{
	request_reject(req, status_of(err), "%s", reason);
}

void request_allow(struct request *req, const char *methods)
{
	request_reject(req, HTTP_METHOD_NOT_ALLOWED, "method not allowed; this path accepts %s",
		       methods);
	request_add_header(req, "Allow", methods);
}
