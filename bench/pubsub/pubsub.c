// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * pubsub-bench: the Redis clients of bench/redis
 *
 *   pubsub-bench clock                       tells the others the time of this host
 *   pubsub-bench offset ADDR                 prints how far that host's clock is ahead (ns)
 *   pubsub-bench subscribe ADDR OFFSET       prints "ready", and at the end its results
 *   pubsub-bench publish ADDR BATCH PAUSE_US
 *
 * A subscriber compares the bytes that it expects, so that the servers limit the rate. It fails if
 * a message is missing.
 */
#include <arpa/inet.h>
#include <err.h>
#include <limits.h>
#include <netinet/tcp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define PORT		6379
#define RUN_NS		3000000000LL
#define CLOCK_PROBES	100
#define SAMPLES		1024
#define BATCH_MAX	1024
#define PUBLISH		"*3\r\n$7\r\nPUBLISH\r\n$5\r\nbench\r\n$64\r\n"
#define MESSAGE		"*3\r\n$7\r\nmessage\r\n$5\r\nbench\r\n$64\r\n"
#define HEAD_LEN	(sizeof(MESSAGE) - 1)
#define __packed	__attribute((packed))

struct frame {
	char head[HEAD_LEN];
	long long number;
	long long sent;		/* ns of the publisher's clock */
	long long last;		/* 1 in the last message */
	char padding[40];
	char end[2];
} __packed;

/* The latencies of every @step-th message */
struct samples {
	long long ns[SAMPLES];
	long long step;
	int count;
};

static long long now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return t.tv_sec * 1000000000LL + t.tv_nsec;
}

static ssize_t must(ssize_t result, const char *what)
{
	if (result < 0)
		err(1, "cannot %s", what);
	return result;
}

static int dial(const char *host, int type)
{
	struct sockaddr_in to = { AF_INET, htons(PORT), { inet_addr(host) }, { 0 } };
	int fd = must(socket(AF_INET, type, 0), "create a socket"), on = 1;

	must(connect(fd, (struct sockaddr *)&to, sizeof(to)), "connect");
	if (type == SOCK_STREAM)
		must(setsockopt(fd, IPPROTO_TCP, TCP_NODELAY, &on, sizeof(on)), "set TCP_NODELAY");
	return fd;
}

static size_t receive(int fd, void *to, size_t size, int flags)
{
	return must(recv(fd, to, size, flags), "receive") ?: (errx(1, "disconnected"), 0);
}

static __attribute((noreturn)) void serve_clock(void)
{
	struct sockaddr_in at = { .sin_family = AF_INET, .sin_port = htons(PORT) };
	int fd = must(socket(AF_INET, SOCK_DGRAM, 0), "create a socket");
	socklen_t len = sizeof(at);
	long long time;

	must(bind(fd, (struct sockaddr *)&at, len), "bind");
	for (;;) {
		must(recvfrom(fd, &time, sizeof(time), 0, (struct sockaddr *)&at, &len), "receive");
		time = now();
		must(sendto(fd, &time, sizeof(time), 0, (struct sockaddr *)&at, len), "send");
	}
}

/* As in NTP, the fastest round trip gives the best estimate. */
static void print_offset(const char *host)
{
	long long best = LLONG_MAX, offset = 0, before, theirs, trip;
	int fd = dial(host, SOCK_DGRAM);

	for (int i = 0; i < CLOCK_PROBES; i++) {
		before = now();
		must(send(fd, &before, sizeof(before), 0), "send");
		receive(fd, &theirs, sizeof(theirs), 0);
		trip = now() - before;
		if (trip < best) {
			best = trip;
			offset = theirs - before - trip / 2;
		}
	}
	printf("%lld\n", offset);
}

static void sample(struct samples *s, long long number, long long ns)
{
	if (number & (s->step - 1))
		return;
	s->ns[s->count++] = ns;
	if (s->count < SAMPLES)
		return;
	for (s->count = 0; s->count < SAMPLES / 2; s->count++)
		s->ns[s->count] = s->ns[2 * s->count];
	s->step *= 2;
}

static int start_subscriber(const char *host)
{
	static const char command[] = "SUBSCRIBE bench\r\n";
	static const char wanted[] = "*3\r\n$9\r\nsubscribe\r\n$5\r\nbench\r\n:1\r\n";
	char reply[sizeof(wanted)] = "";
	int fd = dial(host, SOCK_STREAM);

	must(send(fd, command, strlen(command), 0), "send");
	receive(fd, reply, strlen(wanted), MSG_WAITALL);
	if (strcmp(reply, wanted))
		errx(1, "cannot subscribe: %s", reply);
	puts("ready");
	fflush(stdout);
	return fd;
}

/* Prints the messages, the ns from the first publish to the last arrival, and latencies (us). */
static void subscribe(const char *host, long long offset)
{
	static struct frame frames[640];
	static struct samples samples = { .step = 1 };
	long long count = 0, first = 0, time, last = 0;
	int fd = start_subscriber(host);
	const struct frame *f;
	size_t have = 0;

	do {
		have += receive(fd, (char *)frames + have, sizeof(frames) - have, 0);
		time = now() + offset;
		for (f = frames; have >= sizeof(*f); f++, have -= sizeof(*f)) {
			if (f->number != count || f->head[0] != '*' || f->end[1] != '\n')
				errx(1, "message %lld is missing or damaged", count);
			first = first ?: f->sent;
			last = f->last;
			sample(&samples, count++, time - f->sent);
		}
		memmove(frames, f, have);
	} while (!last);
	printf("total %lld %lld\n", count, time - first);
	for (int i = 0; i < samples.count; i++)
		printf("latency %lld\n", samples.ns[i] / 1000);
}

static void wait_for_replies(int fd, int count)
{
	char replies[8 * BATCH_MAX];
	size_t len;

	while (count) {
		len = receive(fd, replies, sizeof(replies), 0);
		if (memchr(replies, '-', len))
			errx(1, "cannot publish: %.*s", (int)len, replies);
		while (len--)
			count -= replies[len] == '\n';
	}
}

static void publish(const char *host, int batch, int pause_us)
{
	static struct frame frames[BATCH_MAX];
	int fd = dial(host, SOCK_STREAM);
	long long number = 0, end = now() + RUN_NS, time;

	for (int i = 0; i < batch; i++) {
		memcpy(frames[i].head, PUBLISH, HEAD_LEN);
		memcpy(frames[i].end, "\r\n", 2);
	}
	do {
		time = now();
		for (int i = 0; i < batch; i++) {
			frames[i].number = number++;
			frames[i].sent = time;
		}
		frames[batch - 1].last = time >= end;
		must(send(fd, frames, batch * sizeof(*frames), 0), "send");
		wait_for_replies(fd, batch);
		if (pause_us)
			usleep(pause_us);
	} while (time < end);
}

int main(int argc, char **argv)
{
	int batch = argc == 5 ? atoi(argv[3]) : 0;

	if (argc == 2 && !strcmp(argv[1], "clock"))
		serve_clock();
	else if (argc == 3 && !strcmp(argv[1], "offset"))
		print_offset(argv[2]);
	else if (argc == 4 && !strcmp(argv[1], "subscribe"))
		subscribe(argv[2], atoll(argv[3]));
	else if (batch > 0 && batch <= BATCH_MAX && !strcmp(argv[1], "publish"))
		publish(argv[2], batch, atoi(argv[4]));
	else
		errx(2, "usage: clock | offset ADDR | subscribe ADDR NS | publish ADDR BATCH US");
	return fflush(stdout) ? 1 : 0;
}
