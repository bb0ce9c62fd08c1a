// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * HTTP server. libmicrohttpd calls on_request() for the head, for each piece of the body, and then
 * until there is a response. A connection is suspended while it waits.
 */
#include <math.h>

#include "common/util/linger.h"
#include "base/counters.h"
#include "base/options.h"
#include "access.h"
#include "head.h"
#include "httpd.h"

/*
 * libmicrohttpd cannot respond in the middle of a body, and a client that is still sending may lose
 * the response to a TCP reset. So a rejected body is read and discarded, up to this many bytes
 * beyond its limit.
 */
#define DISCARD_MAX	(16 << 20)
#define DISCARD_KNOWN	(64 << 10)	/* total bytes, if rejected before the body starts */

#define UPLOAD_POLL_S	1

static struct {
	struct MHD_Daemon *daemon;
	struct listener *listener;
	void (*route)(struct request *req);
	unsigned int busy;
	bool draining;
	struct ev_io io;
	struct ev_timer timer;
} httpd;

/*
 * A connection. libmicrohttpd does not call on_end() for a request that it rejects before the first
 * on_request(). So the connection owns @request, which lives until the next one at most.
 */
struct client {
	struct peer_user user;
	struct request *request;
};

static void free_request(struct client *client)
{
	struct request *req = g_steal_pointer(&client->request);

	if (!req)
		return;
	g_string_free(req->body, true);
	g_free(req->path);
	g_free(req);
}

static struct client *client_of(struct MHD_Connection *conn)
{
	return MHD_get_connection_info(conn, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

/*
 * libmicrohttpd reads and closes the connections, so the limit is on while it runs. The limit is
 * off in the handlers of requests, because a signal would make their waits for a ring fail.
 */
static void limit_linger(bool on)
{
	if (!ringapp_opts.http.addr.len)
		linger_limit(on);
}

static void on_connection(void *arg, struct MHD_Connection *conn, void **context,
			  enum MHD_ConnectionNotificationCode what)
{
	struct client *client = *context;

	if (what == MHD_CONNECTION_NOTIFY_STARTED) {
		*context = g_new0(struct client, 1);
		return;
	}
	free_request(client);
	peer_forget(&client->user);
	g_clear_pointer(context, g_free);
}

/* The only callback that sees the request target before it is decoded */
static void *on_target(void *arg, const char *target, struct MHD_Connection *conn)
{
	struct request *req = g_new0(struct request, 1);
	struct client *client = client_of(conn);

	free_request(client);
	client->request = req;
	req->conn = conn;
	req->user = &client->user;
	req->server = &httpd.io;
	req->query = g_strdup(target ?: "");
	req->path = strsep(&req->query, "?");
	req->body = g_string_new(NULL);
	req->limit = ringapp_opts.body;
	return req;
}

static void on_end(void *arg, struct MHD_Connection *conn, void **state,
		   enum MHD_RequestTerminationCode how)
{
	struct request *req = g_steal_pointer(state);

	if (!req)
		return;
	req->suspended = false;
	ev_timer_stop(EV_DEFAULT, &req->upload);
	if (req->ops && req->ops->end) {
		limit_linger(false);
		req->ops->end(req);
		limit_linger(true);
	}
	if (req->response)
		MHD_destroy_response(req->response);
	httpd.busy -= !!req->method;
	free_request(client_of(conn));
}

struct header_counts {
	bool bad;
	int hosts;
	int framings;
};

static enum MHD_Result count_field(void *arg, enum MHD_ValueKind kind, const char *name,
				   const char *value)
{
	struct header_counts *c = arg;

	c->bad |= !head_is_token(name) || !head_is_value(value);
	c->hosts += !g_ascii_strcasecmp(name, "Host");
	c->framings += !g_ascii_strcasecmp(name, "Content-Length") ||
		       !g_ascii_strcasecmp(name, "Transfer-Encoding");
	return MHD_YES;
}

/*
 * Checks for what libmicrohttpd accepts but two servers might parse differently. Sets req->length.
 * Returns an error message or NULL.
 */
static const char *validate(struct request *req, const char *version)
{
	const char *coding = request_header(req, "Transfer-Encoding");
	const char *length = request_header(req, "Content-Length");
	struct header_counts c = {};

	MHD_get_connection_values(req->conn, MHD_HEADER_KIND, count_field, &c);
	req->length = coding ? LENGTH_UNKNOWN : length ? head_length(length) : LENGTH_NONE;
	if (c.bad)
		return "a header has an invalid name or contains a control character";
	if (c.hosts > 1 || (!c.hosts && strcmp(version, MHD_HTTP_VERSION_1_0)))
		return "the request must have exactly one Host header";
	if (c.framings > 1 || (coding && g_ascii_strcasecmp(coding, "chunked")) ||
	    (length && req->length < 0))
		return "use either one valid Content-Length or \"Transfer-Encoding: chunked\"";
	if (!head_is_token(req->method) || !head_is_target(req->path) ||
	    (req->query && (!head_is_value(req->query) || strpbrk(req->query, " \t"))))
		return "invalid method or target; use a path without spaces or control characters";
	return NULL;
}

static enum MHD_Result send_response(struct request *req)
{
	access_add_cors_headers(req);
	if (httpd.draining)
		request_add_header(req, "Connection", "close");
	counters_all.responses[req->status]++;
	return MHD_queue_response(req->conn, req->status, req->response);
}

/* libmicrohttpd misses an EOF that arrives together with data. shutdown() makes it notice. */
static void on_upload(struct ev_loop *loop, struct ev_timer *w, int events)
{
	struct request *req = container_of(w, struct request, upload);

	if (!req->suspended && request_is_abandoned(req))
		shutdown(request_fd(req), SHUT_RD);
}

/* Responding from here closes the connection. */
static enum MHD_Result begin(struct request *req, const char *method, const char *version)
{
	const char *problem;

	req->method = method;
	httpd.busy++;
	problem = validate(req, version);
	if (problem) {
		request_reject(req, HTTP_BAD_REQUEST, "%s", problem);
		return send_response(req);
	}
	httpd.route(req);
	if (req->response && (req->length > DISCARD_KNOWN || req->length == LENGTH_UNKNOWN ||
			      request_header(req, "Expect")))
		return send_response(req);
	ev_timer_init(&req->upload, on_upload, UPLOAD_POLL_S, UPLOAD_POLL_S);
	ev_timer_start(EV_DEFAULT, &req->upload);
	return MHD_YES;
}

static void notify_handler(struct request *req)
{
	if (req->notified || req->response)
		return;
	req->notified = true;
	if (req->ops->body)
		req->ops->body(req);
}

/* On return, *@len is the number of bytes not consumed. */
static enum MHD_Result take_body(struct request *req, const char *data, size_t *len)
{
	size_t n = req->notified ? 0 : MIN(*len, req->capacity - req->body->len);

	if (!req->response && request_fits(req, req->received + *len)) {
		g_string_append_len(req->body, data, n);
		if (n < *len)
			notify_handler(req);
	}
	if (req->response)
		n = *len;
	req->received += n;
	*len -= n;
	if (*len)
		request_suspend(req);
	return req->received - MIN(req->received, req->limit) > DISCARD_MAX ? MHD_NO : MHD_YES;
}

static enum MHD_Result advance(struct request *req, const char *method, const char *version,
			       const char *data, size_t *len)
{
	if (!req->method)
		return begin(req, method, version);
	if (*len)
		return take_body(req, data, len);
	ev_timer_stop(EV_DEFAULT, &req->upload);
	req->complete = true;
	notify_handler(req);
	if (req->response)
		return send_response(req);
	request_suspend(req);
	return MHD_YES;
}

static enum MHD_Result on_request(void *arg, struct MHD_Connection *conn, const char *url,
				  const char *method, const char *version, const char *data,
				  size_t *len, void **state)
{
	enum MHD_Result result;

	limit_linger(false);
	result = advance(*state, method, version, data, len);
	limit_linger(true);
	return result;
}

static void run(void)
{
	MHD_UNSIGNED_LONG_LONG ms;

	limit_linger(true);
	MHD_run(httpd.daemon);
	limit_linger(false);
	if (MHD_get_timeout(httpd.daemon, &ms))
		timer_set(&httpd.timer, ms / 1e3);
}

static void on_io(struct ev_loop *loop, struct ev_io *w, int events)
{
	run();
}

static void on_timer(struct ev_loop *loop, struct ev_timer *w, int events)
{
	run();
}

int httpd_start(struct listener *l, void (*route)(struct request *req))
{
	int fd;

	httpd.listener = l;
	httpd.route = route;
	httpd.daemon = MHD_start_daemon(MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME, 0, NULL, NULL,
					on_request, NULL,
					MHD_OPTION_LISTEN_SOCKET, l->fd,
					MHD_OPTION_NOTIFY_CONNECTION, on_connection, NULL,
					MHD_OPTION_URI_LOG_CALLBACK, on_target, NULL,
					MHD_OPTION_NOTIFY_COMPLETED, on_end, NULL,
					MHD_OPTION_CONNECTION_LIMIT, ringapp_opts.connections,
					MHD_OPTION_CONNECTION_MEMORY_LIMIT,
					(size_t)ringapp_opts.headers,
					MHD_OPTION_CONNECTION_TIMEOUT,
					(unsigned int)ceil(ringapp_opts.idle),
					MHD_OPTION_END);
	if (!httpd.daemon)
		return log_err("cannot start the HTTP server: %m");
	fd = MHD_get_daemon_info(httpd.daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
	ev_io_init(&httpd.io, on_io, fd, EV_READ);
	/* run once for all connections that were resumed in a loop iteration */
	ev_set_priority(&httpd.io, EV_MINPRI + 1);
	ev_init(&httpd.timer, on_timer);
	ev_io_start(EV_DEFAULT, &httpd.io);
	return STATUS_OK;
}

void httpd_drain(void)
{
	if (!httpd.daemon)
		return;
	httpd.draining = true;
	/* accept the connections in the listen queue, which closing the socket would reset */
	run();
	MHD_quiesce_daemon(httpd.daemon);
	listen_close(httpd.listener);
	run();
}

bool httpd_is_draining(void)
{
	return httpd.draining;
}

unsigned int httpd_busy(void)
{
	return httpd.busy;
}
