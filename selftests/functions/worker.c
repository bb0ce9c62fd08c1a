// SPDX-License-Identifier: GPL-2.0-only
/*
 * worker DIR: an instance that appends "WHAT TIME NODE INSTANCE TOKEN RUN" to DIR/FUNCTION.log, at
 * its start and its end. A singleton, whose end may be a SIGKILL, also says "alive" every 50 ms.
 * With $PORT it answers HTTP with $ANSWER.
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

static void note(int fd, const char *what)
{
	struct timespec t;
	static long run;

	clock_gettime(CLOCK_REALTIME, &t);
	run = run ?: t.tv_nsec;
	if (dprintf(fd, "%s %ld.%09ld %s %s %s %ld\n", what, t.tv_sec, t.tv_nsec, getenv("DMRING_NODE"),
		    getenv("DMRING_INSTANCE"), getenv("DMRING_FENCE") ?: "0", run) < 0)
		err(1, "the log");
}

static void *serve(void *in)
{
	const char *answer = getenv("ANSWER") ?: "";
	char line[1024];

	while (fgets(line, sizeof(line), in))
		if (line[0] == '\r' && !usleep(20000))
			dprintf(fileno(in), "HTTP/1.1 200 OK\r\nContent-Length: %zu\r\n\r\n%s",
				strlen(answer), answer);
	fclose(in);
	return NULL;
}

static void *accept_all(void *port)
{
	struct sockaddr_in addr = { AF_INET, htons(atoi(port)), { htonl(INADDR_LOOPBACK) }, { } };
	int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	pthread_t thread;
	FILE *client;

	if (setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) ||
	    bind(fd, (void *)&addr, sizeof(addr)) || listen(fd, SOMAXCONN))
		err(1, "the port");
	while ((client = fdopen(accept(fd, NULL, NULL), "r")) &&
	       !pthread_create(&thread, NULL, serve, client))
		pthread_detach(thread);
	err(1, "a connection");
}

int main(int argc, char **argv)
{
	const struct timespec beat = { .tv_nsec = 50000000 };
	pthread_t thread;
	char path[4096];
	sigset_t term;
	int fd;

	sigemptyset(&term);
	sigaddset(&term, SIGTERM);
	sigprocmask(SIG_BLOCK, &term, NULL);
	signal(SIGPIPE, SIG_IGN);
	snprintf(path, sizeof(path), "%s/%s.log", argv[1], getenv("DMRING_FUNCTION"));
	fd = open(path, O_WRONLY | O_CREAT | O_APPEND, 0666);
	note(fd, "start");
	if (getenv("PORT") && pthread_create(&thread, NULL, accept_all, getenv("PORT")))
		errx(1, "no thread");
	while (sigtimedwait(&term, NULL, getenv("DMRING_FENCE") ? &beat : NULL) != SIGTERM)
		note(fd, "alive");
	note(fd, "end");
	return 0;
}
