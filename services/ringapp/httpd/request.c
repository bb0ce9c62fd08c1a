// SPDX-License-Identifier: GPL-2.0-or-later
/* A client's HTTP request and its asynchronous response */
#include <arpa/inet.h>

#include <dmring.h>
#include <json-c/json.h>

#include "request.h"

bool request_fits(struct request *req, __u64 bytes)
{
	if (bytes > req->limit)
		request_reject(req, HTTP_CONTENT_TOO_LARGE,
			       "the request body is too large: the limit is %llu bytes%s",
			       req->limit, req->limit_advice ?: "");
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
	wire_wake(req->wire);
}

void request_wake(struct request *req)
{
	if (req->suspended)
		wire_wake(req->wire);
	req->suspended = false;
}

bool request_is(const struct request *req, const char *method)
{
	return !strcmp(req->method, method);
}

const char *request_header(const struct request *req, const char *name)
{
	return req->head ? message_get(req->head, name) : NULL;
}

const char *request_param(struct request *req, const char *name)
{
	g_autofree char *key = NULL;
	const char *at, *end, *equals;

	for (at = req->query; at && *at; at = end + !!*end) {
		end = strchrnul(at, '&');
		equals = memchr(at, '=', end - at) ?: end;
		g_free(key);
		key = param_decode_text(at, equals - at);
		if (strcmp(key, name))
			continue;

		equals += equals < end;
		req->params = g_slist_prepend(req->params, param_decode_text(equals, end - equals));
		return req->params->data;
	}
	return NULL;
}

void request_take_credential(struct request *req, const char *name,
			     bool (*take)(char *value, void *to), void *to)
{
	char *rest = req->query, *kept = req->query, *param;
	size_t len = strlen(name);
	unsigned int count = 0;

	if (!rest || !strstr(rest, name))
		return;

	while ((param = strsep(&rest, "&"))) {
		g_autofree char *value = NULL;
		size_t size = strlen(param);

		if (!strncmp(param, name, len) && param[len] == '=') {
			value = param_decode_text(param + len + 1, size - len - 1);
			count++;
		}
		if (value && take(value, to))
			continue;

		memmove(kept, param, size);
		kept += size;
		*kept++ = '&';
	}

	if (kept == req->query)
		req->query = NULL;
	else
		kept[-1] = '\0';
	if (count > 1)
		req->repeated = name;
}

char *request_check_credentials(const struct request *req)
{
	return req->repeated ? g_strdup_printf(PARAM_TWICE, req->repeated) : NULL;
}

bool request_take_params(struct request *req, const struct param *known, void *to)
{
	g_autofree char *error = request_check_credentials(req) ?:
				 params_parse(req->query, known, to, NULL);

	if (error)
		request_fail(req, -EINVAL, error);
	return !error;
}

char *request_headers(const struct request *req, const char *name)
{
	const struct message_field *f;
	GString *values = NULL;

	for (f = req->head->fields; f < req->head->fields + req->head->count; f++) {
		if (!message_field_is(f, name))
			continue;
		values = values ? g_string_append(values, ", ") : g_string_new(NULL);
		g_string_append(values, f->value);
	}
	return values ? g_string_free(values, false) : NULL;
}

bool request_wants_events(const struct request *req)
{
	return request_is(req, "GET") &&
	       strcasestr(request_header(req, "Accept") ?: "", TYPE_EVENTS);
}

int request_fd(const struct request *req)
{
	return wire_fd(req->wire);
}

void request_add_header(struct request *req, const char *name, const char *value)
{
	head_add_line(req->response, name, value);
}

bool request_has_response_header(const struct request *req, const char *name)
{
	size_t len = strlen(name);
	const char *line;

	for (line = req->response->str; *line; line = strchr(line, '\n') + 1)
		if (!g_ascii_strncasecmp(line, name, len) && line[len] == ':')
			return true;
	return false;
}

/* Starts the response. It replaces an earlier response that has not been sent yet. */
static void respond(struct request *req, unsigned int status, const char *type, __s64 length)
{
	req->response = g_string_truncate(req->response ?: g_string_sized_new(255), 0);
	if (req->content)
		g_string_free(g_steal_pointer(&req->content), true);
	g_clear_pointer(&req->reason, g_free);
	req->status = status;
	req->content_length = length;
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
	respond(req, status, type, len);
	req->content = g_string_new_len(data, len);
}

void request_stream(struct request *req, unsigned int status, const char *type, __s64 length)
{
	respond(req, status, type, length);
	/* Without this header, nginx as a reverse proxy would buffer a slow stream. */
	if (length < 0 && status != HTTP_SWITCHING_PROTOCOLS && status != HTTP_NOT_MODIFIED &&
	    !request_is(req, "HEAD"))
		request_add_header(req, "X-Accel-Buffering", "no");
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

const char *request_visitor(const struct request *req, char text[INET6_ADDRSTRLEN])
{
	g_autofree char *chain = req->head ? request_headers(req, "X-Forwarded-For") : NULL;
	struct addr visitor = proxies_find_client(ringapp_opts.proxies, *req->client, chain);

	return inet_ntop(visitor.any.sa_family, addr_bytes(&visitor), text, INET6_ADDRSTRLEN);
}

/* The log line leaves out the query, because the query may contain secrets. */
void request_log_failure(const struct request *req, const char *text)
{
	char visitor[INET6_ADDRSTRLEN];
	g_autofree char *line = NULL;

	line = g_strdup_printf("%s %.32s %.100s%.200s: %s", request_visitor(req, visitor),
			       req->method, req->host ?: "", req->path, text);
	log_err("%s", make_printable(line));
}

static bool is_failure(unsigned int status)
{
	return status != HTTP_NOT_FOUND && status != HTTP_CONFLICT &&
	       status != HTTP_PRECONDITION_FAILED && status >= HTTP_BAD_REQUEST;
}

void request_reject_vaguely(struct request *req, unsigned int status, const char *summary,
			    const char *detail)
{
	g_autofree char *line = g_strdup_printf("%u %s", status, detail);

	respond_line(req, status, TYPE_TEXT, summary);
	if (is_failure(status))
		request_log_failure(req, line);
}

void request_reject(struct request *req, unsigned int status, const char *fmt, ...)
{
	g_autofree char *text = NULL;
	va_list args;

	va_start(args, fmt);
	text = make_printable(g_strdup_vprintf(fmt, args));
	va_end(args);
	request_reject_vaguely(req, status, text, text);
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

static bool is_daemon_down(void)
{
	int fd = dmring_host() ? dmring_netlink_open() : -1;

	if (fd >= 0)
		close(fd);
	return fd == -ENOENT;
}

/* A missing ring is 404, except for a table, or if dmring-host is down. */
void request_fail(struct request *req, int err, const char *reason)
{
	g_autofree char *text = g_strdup(reason);	/* the probe may overwrite @reason */
	bool is_outage = err == -ENOENT && (req->is_for_table || is_daemon_down());

	request_reject(req, is_outage ? HTTP_SERVICE_UNAVAILABLE : status_of(err), "%s", text);
}

void request_allow(struct request *req, const char *methods)
{
	request_reject(req, HTTP_METHOD_NOT_ALLOWED, "method not allowed; this path accepts %s",
		       methods);
	request_add_header(req, "Allow", methods);
}
