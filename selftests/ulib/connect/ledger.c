// SPDX-License-Identifier: GPL-2.0-only
/*
 * ledger RING HOST: a connected program that publishes numbered messages, and records their fate
 *
 * It prints "confirmed HOST N" for its own messages, "received HOST N" for those of all hosts, and
 * "gap". SIGUSR1 ends the publishing, with the line "done". ledger.awk checks the output.
 */
#include <err.h>
#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include <dmring.h>

#define TOPIC		"ledger", 6
#define TIMEOUT_MS	30000
#define PAUSE_US	100000

static struct dmring *ring;
static volatile sig_atomic_t is_done;

static void on_signal(int sig)
{
	is_done = 1;
}

static void *publish(void *host)
{
	char text[64];
	int len, ret;

	for (unsigned int n = 1; !is_done; n++) {
		len = snprintf(text, sizeof(text), "%s %u", (char *)host, n);
		ret = dmring_publish_wait(ring, TOPIC, text, len, TIMEOUT_MS);
		if (!ret)
			ret = dmring_flush(ring, TIMEOUT_MS);

		printf("%s %s\n", ret ? "failed" : "confirmed", text);
		usleep(PAUSE_US);
	}
	puts("done");
	return NULL;
}

int main(int argc, char **argv)
{
	const struct dmring_msg *m;
	pthread_t thread;
	int ret;

	if (argc != 3)
		errx(2, "usage: ledger RING HOST");
	if (dmring_connect(&ring, argv[1], NULL, -1) || dmring_subscribe(ring, TOPIC, 0))
		errx(1, "%s", dmring_why());

	setlinebuf(stdout);
	signal(SIGUSR1, on_signal);
	if (pthread_create(&thread, NULL, publish, argv[2]))
		errx(1, "cannot start a thread");

	while (!(ret = dmring_next(ring, &m, -1)) || ret == -EOVERFLOW) {
		if (ret)
			puts("gap");
		else
			printf("received %.*s\n", (int)m->len, (const char *)m->data);
	}
	errx(1, "%s: %s", dmring_strerror(ret), dmring_why());
}
