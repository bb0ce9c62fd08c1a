// SPDX-License-Identifier: GPL-2.0-only
/*
 * worker DIR: a test instance that appends "EVENT TIME NODE INSTANCE TOKEN RUN" to DIR/FUNCTION.log
 * when it starts and ends. A singleton may be killed with SIGKILL, so it also logs "alive" every
 * 50 ms. If $PORT is set, it answers HTTP requests with $ANSWER.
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

static void log_event(int fd, const char *event)
{
	struct timespec t;
	static long run;

	clock_gettime(CLOCK_REALTIME, &t);
	run = run ?: t.tv_nsec;
	if (dprintf(fd, "%s %ld.%09ld %s %s %s %ld\n", event, t.tv_sec, t.tv_nsec,
		    getenv("DMRING_NODE"), getenv("DMRING_INSTANCE"), getenv("DMRING_FENCE") ?: "0",
		    run) < 0)
		err(1, "cannot write the log");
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
		err(1, "cannot listen");
	while ((client = fdopen(accept(fd, NULL, NULL), "r")) &&
	       !pthread_create(&thread, NULL, serve, client))
		pthread_detach(thread);
	err(1, "cannot accept a connection");
}

int main(int argc, char **argv)
{
	const struct timespec heartbeat = { .tv_nsec = 50000000 };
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
	log_event(fd, "start");
	if (getenv("PORT") && pthread_create(&thread, NULL, accept_all, getenv("PORT")))
		errx(1, "cannot start a thread");
	while (sigtimedwait(&term, NULL, getenv("DMRING_FENCE") ? &heartbeat : NULL) != SIGTERM)
		log_event(fd, "alive");
	log_event(fd, "end");
	return 0;
}
