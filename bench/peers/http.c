// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Transports over HTTP. servers.sh starts the gateways and the proxies.
 *
 *	             host 1            host 2
 *	sender --+--> nginx ---------> nginx -----+--> receiver, which echoes each POST
 *	         '--> gateway ==ring==> sidecar ---'
 *
 *   http, nginx   These calls. Each one in flight has a connection of its own.
 *   http-events   POST to a topic, and an event stream from the gateway of each receiver's host
 *   table-http    GET and PUT of a table's key
 */
#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/uio.h>
#include <unistd.h>

#include <openssl/evp.h>

#include "peer.h"

#define GATEWAY_PORT	7780
#define NGINX_PORT	8080
#define APP_PORT	8000	/* behind the sidecar; the next one is behind nginx */
#define HEAD_MAX	8192
#define CONNECTIONS_MAX	1024
#define RETRY_US	5000

/* The request or response that was read last. @head is a string that ends in an empty line. */
static struct {
	char head[HEAD_MAX + DMRING_MSG_MAX + 3];
	const char *body;
	size_t len;
} in;

static int connections[CONNECTIONS_MAX];
static unsigned int connection_count;
static __u64 asked, answered;
static int listener, epoll_fd;
static FILE *events;

/* The value of a field of in.head, or "". Stores its length. */
static const char *field(const char *name, size_t *len)
{
	size_t name_len = strlen(name);
	const char *at = in.head;

	while ((at = strchr(at, '\n')) && *++at) {
		if (strncasecmp(at, name, name_len) || at[name_len] != ':')
			continue;

		at += name_len + strlen(": ");
		*len = strcspn(at, "\r");
		return at;
	}

	*len = 0;
	return "";
}

/* A connection has one message at a time. Returns -EPIPE, silently, if it ends before one. */
static int read_message(int fd)
{
	size_t have = 0, head_len, len;
	char *end = NULL;
	ssize_t n;

	while (!end) {
		n = read(fd, in.head + have, sizeof(in.head) - have);
		if (n <= 0)
			return have ? bench_fail(EPROTO, "an HTTP message is cut off") : -EPIPE;
		have += n;
		end = memmem(in.head, have, "\r\n\r\n", 4);
	}

	end[3] = 0;
	head_len = end + 4 - in.head;
	in.body = in.head + head_len;
	in.len = atol(field("Content-Length", &len));
	if (head_len + in.len > sizeof(in.head) || head_len + in.len < have)
		return bench_fail(EPROTO, "an HTTP message has an unexpected length");

	len = head_len + in.len - have;
	if (len && recv(fd, in.head + have, len, MSG_WAITALL) != (ssize_t)len)
		return bench_fail(EPROTO, "an HTTP message is cut off");
	return 0;
}

/* @start has the first line and any fields. */
static int write_message(int fd, const char *start, const void *body, size_t len)
{
	char head[HEAD_MAX];
	struct iovec parts[] = { { head, 0 }, { (void *)body, len } };
	const struct msghdr message = { .msg_iov = parts, .msg_iovlen = ARRAY_SIZE(parts) };

	parts->iov_len = snprintf(head, sizeof(head), "%sContent-Length: %zu\r\n\r\n", start, len);
	if (sendmsg(fd, &message, MSG_NOSIGNAL) != (ssize_t)(parts->iov_len + len))
		return bench_fail(errno, "cannot send an HTTP message");
	return 0;
}

/* Returns a socket that is connected or bound to @port on loopback, or -errno. */
static int open_socket(int port, bool listens)
{
	const struct sockaddr_in at = {
		.sin_family = AF_INET, .sin_port = htons(port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK),
	};
	int on = 1, fd = socket(AF_INET, SOCK_STREAM, 0);

	if (fd < 0 || setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)) ||
	    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)))
		return bench_fail(errno, "socket");

	if (listens ? bind(fd, &at, sizeof(at)) || listen(fd, CONNECTIONS_MAX) :
		      connect(fd, &at, sizeof(at)))
		return bench_fail(errno, "cannot use port %d", port);
	return fd;
}

/*
 * The client
 */

static int client_open(struct bench_end *e)
{
	unsigned int wanted = e->c->shape == BENCH_REQUESTS ? e->c->batch : 1;
	int fd;

	while (connection_count < wanted) {
		fd = open_socket(e->c->t == &bench_nginx ? NGINX_PORT : GATEWAY_PORT, false);
		if (fd < 0)
			return fd;
		connections[connection_count++] = fd;
	}
	return 0;
}

/* The path is the ring's name, @path and @name. */
static int request(const struct bench_case *c, const char *method, const char *path,
		   const char *name, const void *data, size_t len)
{
	char start[512], *at = start;
	int i;

	at += sprintf(at, "%s /%s%s%s HTTP/1.1\r\nHost: 127.0.0.1\r\n", method, c->ring, path,
		      name);
	for (i = 0; c->headers && len && i < BENCH_HEADER_COUNT; i++)
		at += sprintf(at, "%s: %s\r\n", bench_headers[i].name,
			      bench_header_sets[bench_header_set_nr(data)].value[i]);

	return write_message(connections[asked++ % connection_count], start, data, len);
}

/* Reads the response to the oldest request. Returns its status, or -errno. */
static int read_status(void)
{
	int err = read_message(connections[answered++ % connection_count]);

	if (err == -EPIPE)
		return bench_fail(EPIPE, "a request has no response");
	return err ?: atoi(in.head + strlen("HTTP/1.1 "));
}

static int await_success(struct bench_end *e)
{
	int status = read_status();

	if (status < 0)
		return status;
	if (status / 100 != 2)
		return bench_fail(0, "HTTP status %d: %.*s", status, (int)in.len, in.body);
	return 0;
}

/*
 * Calls
 */

static int watch(int fd)
{
	struct epoll_event event = { .events = EPOLLIN, .data.fd = fd };

	if (fd < 0 || epoll_ctl(epoll_fd, EPOLL_CTL_ADD, fd, &event))
		return bench_fail(errno, "cannot wait for a connection");
	return 0;
}

static int call_open(struct bench_end *e)
{
	if (e->who == BENCH_SENDER)
		return client_open(e);

	epoll_fd = epoll_create1(0);
	listener = open_socket(APP_PORT + (e->c->t == &bench_nginx), true);
	return listener < 0 ? listener : watch(listener);
}

/* Answers the next POST, which is then in @in. Other requests are the sidecar's health checks. */
static int echo(void)
{
	struct epoll_event event;
	int err = 0;

	while (!err) {
		if (epoll_wait(epoll_fd, &event, 1, -1) < 0)
			return bench_fail(errno, "epoll_wait");

		if (event.data.fd == listener) {
			err = watch(accept(listener, NULL, NULL));
			continue;
		}

		err = read_message(event.data.fd) ?:
		      write_message(event.data.fd, "HTTP/1.1 200 OK\r\n", in.body, in.len);
		if (!err && !strncmp(in.head, "POST", strlen("POST")))
			return 0;
		if (err == -EPIPE)
			err = close(event.data.fd);
	}
	return err;
}

static int call_send(struct bench_end *e, const void *data, size_t len)
{
	return request(e->c, "POST", "/app/", "", data, len);
}

/* The client repeats an empty request until the sidecar has found the application. */
static int call_connect(struct bench_end *e)
{
	int status;

	if (e->who != BENCH_SENDER)
		return echo();

	while ((status = call_send(e, "", 0) ?: read_status()) > 200)
		usleep(RETRY_US);
	return MIN(status, 0);
}

static int call_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	bool serves = e->who != BENCH_SENDER;
	int i, err = serves ? echo() : await_success(e);
	const char *value;
	size_t len;

	err = err ?: sink(arg, in.body, in.len);
	for (i = 0; !err && serves && e->c->headers && i < BENCH_HEADER_COUNT; i++) {
		value = field(bench_headers[i].name, &len);
		err = bench_check_header(in.body, i, value, len);
	}
	return err;
}

#define CALLS(title, processes) {						\
	.name = title,								\
	.shapes = BENCH_CALLS,							\
	.traits = BENCH_NETWORK | BENCH_QUEUES | BENCH_HEADERS | BENCH_ANSWERS,	\
	.servers = processes,							\
	.open = call_open,							\
	.connect = call_connect,						\
	.send = call_send,							\
	.recv = call_recv,							\
}

const struct bench_transport bench_http = CALLS("http", PEER_GATEWAYS);
const struct bench_transport bench_nginx = CALLS("nginx", "nginx");

/*
 * Events
 */

/* Returns the rest of the next line that starts with @start, or NULL. Stores its length. */
static const char *find_line(const char *start, size_t *len)
{
	static size_t size;
	static char *line;
	ssize_t n;

	while ((n = getline(&line, &size, events)) > 0) {
		if (strncmp(line, start, strlen(start)))
			continue;
		*len = n - strlen(start) - strlen("\n");
		return line + strlen(start);
	}

	bench_fail(0, "the event stream has ended");
	return NULL;
}

/* With HTTP/1.0, the stream has no chunks. */
static int events_open(struct bench_end *e)
{
	static char buffer[256 << 10];
	int err = client_open(e);
	size_t len;

	if (err || e->who == BENCH_SENDER)
		return err;

	events = fdopen(*connections, "r");
	if (!events || setvbuf(events, buffer, _IOFBF, sizeof(buffer)) ||
	    dprintf(*connections, "GET /%s?prefix=" BENCH_PREFIX " HTTP/1.0\r\n"
		    "Host: 127.0.0.1\r\nAccept: text/event-stream\r\n\r\n", e->c->ring) < 0)
		return bench_fail(errno, "cannot request the event stream");
	return find_line("\r\n", &len) ? 0 : -EPIPE;
}

static int events_publish(struct bench_end *e, const void *data, size_t len)
{
	return request(e->c, "POST", "?topic=", bench_topic(e->c, data), data, len);
}

/* The messages are binary, so they come in base64. */
static int events_recv(struct bench_end *e, __u64 max, bench_sink sink, void *arg)
{
	const char *text;
	size_t len;

	text = find_line("event: binary", &len) ? find_line("data: ", &len) : NULL;
	if (!text)
		return -EPIPE;
	if (len != (e->c->size + 2) / 3 * 4 ||
	    EVP_DecodeBlock((void *)in.head, (const void *)text, len) < 0)
		return bench_fail(EBADMSG, "an event has the wrong size or encoding");
	return sink(arg, in.head, e->c->size);
}

const struct bench_transport bench_http_events = {
	.name = "http-events",
	.shapes = _BITUL(BENCH_CONFIRMED),
	.traits = BENCH_NETWORK | BENCH_TOPICS,
	.servers = PEER_GATEWAYS,
	.open = events_open,
	.send = events_publish,
	.confirm = await_success,
	.recv = events_recv,
};

/*
 * Tables
 */

static int table_request(struct bench_end *e, const char *method, const void *data, size_t len)
{
	return request(e->c, method, "/?table/", bench_key(e), data, len) ?: await_success(e);
}

static int table_open(struct bench_end *e)
{
	return client_open(e) ?: table_request(e, "PUT", bench_value(e->c), e->c->size);
}

static int table_send(struct bench_end *e, const void *data, size_t len)
{
	if (e->c->shape == BENCH_COMMITS)
		return table_request(e, "PUT", data, len);
	return table_request(e, "GET", "", 0) ?: bench_check_value(e->c, in.body, in.len);
}

const struct bench_transport bench_table_http = {
	.name = "table-http",
	.shapes = BENCH_STORE,
	.traits = BENCH_NETWORK,
	.servers = PEER_GATEWAYS,
	.open = table_open,
	.send = table_send,
};
