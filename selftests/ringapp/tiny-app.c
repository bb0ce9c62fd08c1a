// SPDX-License-Identifier: GPL-2.0-only
/*
 * tiny-app PORT [any]: a fast-starting HTTP application for requests without a body. It listens on
 * the loopback address, or on any address, and writes its pid to /run/PORT.pid.
 *
 *   GET /bulk       8 MiB of zeros
 *   GET /events     an event stream that is idle after its first event
 *   GET /websocket  a WebSocket that is idle after its first message, for the key of tiny-idle
 *   anything else   the request line; that of a POST is also appended to /run/posts
 */
#include <err.h>
#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/param.h>
#include <unistd.h>

#define BULK_BYTES	(8 << 20)

static int posts, idle;

/* The reader notices a connection that has failed, so the writers only stop. */
static void send_bulk(int fd)
{
	static char zeros[256 << 10];
	size_t left = BULK_BYTES;
	ssize_t sent;

	dprintf(fd, "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n", left);
	while (left && (sent = write(fd, zeros, MIN(left, sizeof(zeros)))) > 0)
		left -= sent;
}

static void respond(int fd, const char *request)
{
	if (request[0] == 'P')
		dprintf(posts, "%s", request);
	if (!strcmp(request, "GET /bulk HTTP/1.1\r\n"))
		send_bulk(fd);
	else if (!strcmp(request, "GET /events HTTP/1.1\r\n"))
		dprintf(fd, "HTTP/1.1 200 OK\r\nContent-Type: text/event-stream\r\n"
			"Transfer-Encoding: chunked\r\n\r\nd\r\ndata: hello\n\n\r\n");
	else if (!strcmp(request, "GET /websocket HTTP/1.1\r\n"))
		dprintf(fd, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
			"Connection: Upgrade\r\n"
			"Sec-WebSocket-Accept: s3pPLMBiTxaQ9kYGzzhZRbK+xOo=\r\n\r\n\x81\x05hello");
	else
		dprintf(fd, "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n%s", strlen(request),
			request);
}

static void *close_idle(void *epoll)
{
	struct epoll_event event;

	while (TEMP_FAILURE_RETRY(epoll_wait(*(int *)epoll, &event, 1, -1)) == 1)
		close(event.data.fd);
	err(1, "cannot watch the idle connections");
}

/* Thousands of threads would disturb a benchmark of the other services. */
static void keep_idle(int fd)
{
	struct epoll_event event = { .events = EPOLLRDHUP | EPOLLONESHOT, .data.fd = dup(fd) };

	if (epoll_ctl(idle, EPOLL_CTL_ADD, event.data.fd, &event))
		err(1, "cannot keep an idle connection");
}

static void *serve(void *arg)
{
	char first[256], line[1024];
	FILE *in = arg;

	while (fgets(first, sizeof(first), in)) {
		while (fgets(line, sizeof(line), in) && line[0] != '\r')
			;
		respond(fileno(in), first);
		if (!strncmp(first, "GET /events ", 12) || !strncmp(first, "GET /websocket ", 15)) {
			keep_idle(fileno(in));
			break;
		}
	}
	fclose(in);
	return NULL;
}

int main(int argc, char **argv)
{
	struct sockaddr_in addr = { .sin_family = AF_INET, .sin_addr = { htonl(INADDR_LOOPBACK) } };
	int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	pthread_t thread;
	char path[64];
	FILE *client;

	if (argc == 3 && !strcmp(argv[2], "any"))
		addr.sin_addr.s_addr = htonl(INADDR_ANY);
	else if (argc != 2)
		errx(2, "usage: tiny-app PORT [any]");
	signal(SIGPIPE, SIG_IGN);
	addr.sin_port = htons(atoi(argv[1]));
	snprintf(path, sizeof(path), "/run/%s.pid", argv[1]);
	posts = open("/run/posts", O_WRONLY | O_CREAT | O_APPEND, 0644);
	if (posts < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) ||
	    bind(fd, (void *)&addr, sizeof(addr)) || listen(fd, SOMAXCONN) ||
	    dprintf(creat(path, 0644), "%d\n", getpid()) < 0)
		err(1, "port %s", argv[1]);
	idle = epoll_create1(0);
	if (idle < 0 || pthread_create(&thread, NULL, close_idle, &idle))
		errx(1, "cannot start the thread for idle connections");
	while ((client = fdopen(accept(fd, NULL, NULL), "r")) &&
	       !pthread_create(&thread, NULL, serve, client))
		pthread_detach(thread);
	err(1, "cannot accept a connection");
}
