// SPDX-License-Identifier: GPL-2.0-only
/*
 * tiny-idle HOST PATH COUNT: opens COUNT connections to tiny-app's /events or /websocket through
 * the gateway's site HOST. It prints "open" when each has had its first message, and then holds
 * them until it is killed. It fails if a connection ends.
 */
#include <err.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

/* Connections that wait for their first message at once */
#define WINDOW	32

/* The key is the example of RFC 6455, so that tiny-app needs no SHA-1. */
#define UPGRADE	"Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Version: 13\r\n" \
		"Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n"

static int open_one(int epoll, const char *host, const char *path)
{
	struct sockaddr_in addr = { AF_INET, htons(7780), { htonl(INADDR_LOOPBACK) }, { } };
	struct epoll_event event = { .events = EPOLLRDHUP };
	int fd = socket(AF_INET, SOCK_STREAM, 0);

	if (fd < 0 || connect(fd, (void *)&addr, sizeof(addr)) ||
	    epoll_ctl(epoll, EPOLL_CTL_ADD, fd, &event) ||
	    dprintf(fd, "GET %s HTTP/1.1\r\nHost: %s\r\n%s\r\n", path, host,
		    strcmp(path, "/websocket") ? "Accept: text/event-stream\r\n" : UPGRADE) < 0)
		err(1, "cannot send a request to the gateway");
	return fd;
}

static void await_hello(int fd, int number)
{
	char response[2048] = "";
	size_t len = 0;
	ssize_t got;

	while (!strstr(response, "hello")) {
		got = read(fd, response + len, sizeof(response) - 1 - len);
		if (got <= 0 || strstr(response, "HTTP/1.1 4") || strstr(response, "HTTP/1.1 5"))
			errx(1, "connection %d has no first message: %s", number, response);
		len += got;
	}
}

int main(int argc, char **argv)
{
	int epoll = epoll_create1(0), window[WINDOW], count, i;
	struct epoll_event event;

	if (argc != 4)
		errx(2, "usage: tiny-idle HOST PATH COUNT");
	count = atoi(argv[3]);
	for (i = 0; i < count + WINDOW; i++) {
		if (i >= WINDOW)
			await_hello(window[i % WINDOW], i - WINDOW);
		if (i < count)
			window[i % WINDOW] = open_one(epoll, argv[1], argv[2]);
	}
	dprintf(STDOUT_FILENO, "open\n");
	if (epoll_wait(epoll, &event, 1, -1) < 0)
		err(1, "cannot watch the connections");
	errx(1, "the gateway has closed an idle connection");
}
