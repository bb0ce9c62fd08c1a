// SPDX-License-Identifier: GPL-2.0-only
/*
 * peer RING ROLE NAME [PAUSE_MS LARGEST]: an ordinary program, which has no recovery code
 *
 *   subscriber TOPIC    publisher TOPIC    server SERVICE    client SERVICE[,SERVICE…]
 *
 * It prints "started", and then a line for each operation: "ok TIME ID", "gap" or "failed WHY".
 * SIGTERM drains it. The exit status is 3 if the drain was incomplete. peer.py does the same.
 */
#include <err.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <dmring.h>

#define TIMEOUT_MS	30000
#define DRAIN_MS	30000
#define ID_SIZE		10

static struct dmring *ring;
static volatile sig_atomic_t is_draining;
static size_t largest = 1000;

static void on_signal(int sig)
{
	if (sig != SIGTERM)
		return;

	is_draining = 1;
	dmring_drain(ring, DRAIN_MS);
}

static void report(long ret, const char *id)
{
	struct timespec now;

	clock_gettime(CLOCK_BOOTTIME, &now);
	if (ret < 0)
		printf("failed %s: %s\n", dmring_strerror(ret), dmring_why());
	else
		printf("ok %.3f %.*s\n", now.tv_sec + now.tv_nsec / 1e9, ID_SIZE, id);
}

static void call(const char *services, unsigned int serial)
{
	static char request[DMRING_MSG_MAX], reply[DMRING_MSG_MAX];
	static const char *next;
	size_t len = ID_SIZE + ((largest - ID_SIZE) >> serial % 21);
	const char *name = next ? next + 1 : services;
	ssize_t ret;

	next = strchr(name, ',');
	memset(request, serial, len);
	sprintf(request, "%05x%05x", getpid() & 0xfffff, serial & 0xfffff);

	ret = dmring_call(ring, strndupa(name, strcspn(name, ",")), request, len, reply, len,
			  TIMEOUT_MS);
	if (ret >= 0 && ((size_t)ret != len || memcmp(request, reply, len)))
		errx(1, "request %.*s got a wrong reply", ID_SIZE, request);
	report(ret, request);
}

static void act(const char *role, const char *name)
{
	static unsigned int serial;

	if (!strcmp(role, "client"))
		call(name, serial++);
	if (!strcmp(role, "publisher"))
		report(dmring_publish_wait(ring, name, strlen(name), "news", 4, TIMEOUT_MS), "-");
}

static void handle(const struct dmring_msg *m)
{
	size_t len;

	if (m->type == DMRING_REC_REQUEST)
		report(dmring_reply_wait(ring, m->ref, m->data, m->len, TIMEOUT_MS), m->data);
	else if (dmring_topic(m, &len))
		report(0, "-");
}

static int run(const char *role, const char *name, int pause_ms)
{
	const struct dmring_msg *m;
	int ret;

	while ((ret = dmring_next(ring, &m, is_draining ? -1 : pause_ms)) != -ESHUTDOWN) {
		if (!ret)
			handle(m);
		else if (ret == -ETIMEDOUT)
			act(role, name);
		else if (ret == -EOVERFLOW)
			puts("gap");
		else
			errx(is_draining ? 3 : 1, "%s: %s", dmring_strerror(ret), dmring_why());
	}
	return -dmring_detach(ring);
}

int main(int argc, char **argv)
{
	struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_SEND_ONLY };
	struct sigaction action = { .sa_handler = on_signal };
	int ret;

	if (argc != 4 && argc != 6)
		errx(2, "usage: peer RING ROLE NAME [PAUSE_MS LARGEST]");
	if (argc == 6)
		largest = atoi(argv[5]);
	if (!strcmp(argv[2], "subscriber"))
		opts.flags = 0;

	ret = dmring_connect(&ring, argv[1], &opts, -1);
	if (!ret && !opts.flags)
		ret = dmring_subscribe(ring, argv[3], strlen(argv[3]), 0);
	if (!ret && !strcmp(argv[2], "server"))
		ret = dmring_offer(ring, argv[3], NULL);
	if (ret)
		errx(1, "%s", dmring_why());

	sigaction(SIGTERM, &action, NULL);
	sigaction(SIGUSR1, &action, NULL);
	setlinebuf(stdout);
	puts("started");
	return run(argv[2], argv[3], argc == 6 ? atoi(argv[4]) : 500);
}
