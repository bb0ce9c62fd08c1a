// SPDX-License-Identifier: GPL-2.0-only
/*
 * tiny-app PORT: a fast-starting HTTP application for requests without a body. It listens on the
 * loopback address, and writes its pid to /run/PORT.pid. It responds with the request line. That of
 * a POST is also appended to /run/posts.
 */
#include <err.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static int posts;

static void respond(int fd, const char *request)
{
	if (request[0] == 'P')
		dprintf(posts, "%s", request);
	dprintf(fd, "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n%s", strlen(request), request);
}

static void *serve(void *arg)
{
	char first[256], line[1024];
	FILE *in = arg;

	while (fgets(first, sizeof(first), in)) {
		while (fgets(line, sizeof(line), in) && line[0] != '\r')
			;
		respond(fileno(in), first);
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

	if (argc != 2)
		errx(2, "usage: tiny-app PORT");
	signal(SIGPIPE, SIG_IGN);
	addr.sin_port = htons(atoi(argv[1]));
	snprintf(path, sizeof(path), "/run/%s.pid", argv[1]);
	posts = open("/run/posts", O_WRONLY | O_CREAT | O_APPEND, 0644);
	if (posts < 0 || setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) ||
	    bind(fd, (void *)&addr, sizeof(addr)) || listen(fd, SOMAXCONN) ||
	    dprintf(creat(path, 0644), "%d\n", getpid()) < 0)
		err(1, "port %s", argv[1]);
	while ((client = fdopen(accept(fd, NULL, NULL), "r")) &&
	       !pthread_create(&thread, NULL, serve, client))
		pthread_detach(thread);
	err(1, "cannot accept a connection");
}
