// SPDX-License-Identifier: GPL-2.0-only
/*
 * worker HOST NEXT PAUSE_MS: a program of the release that serves, calls and commits until killed
 *
 * It offers "c-HOST", calls worker.py on the host NEXT, and writes to the table "config". It prints
 * each outcome, and exits on a wrong reply. It has no code for recovery.
 */
#include <err.h>
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <dmring.h>
#include <dmring_table.h>

#define TIMEOUT_MS	30000
#define TEXT_SIZE	64

static struct dmring *ring;

static void *serve(void *unused)
{
	const struct dmring_msg *m;
	int ret;

	while (!(ret = dmring_next(ring, &m, -1)) || ret == -EOVERFLOW)
		if (!ret && dmring_reply_wait(ring, m->ref, m->data, m->len, TIMEOUT_MS))
			printf("failed to reply: %s\n", dmring_why());

	errx(1, "%s: %s", dmring_strerror(ret), dmring_why());
}

static void call(const char *service, const char *text)
{
	char reply[TEXT_SIZE] = "";

	if (dmring_call(ring, service, text, strlen(text), reply, TEXT_SIZE - 1, TIMEOUT_MS) < 0)
		printf("failed to call: %s\n", dmring_why());
	else if (strcmp(reply, text))
		errx(1, "the reply to \"%s\" is \"%s\"", text, reply);
	else
		printf("called %s\n", text);
}

static void commit(struct dmring_table *table, const char *key)
{
	long long version = dmring_table_put(table, key, strlen(key), key, strlen(key), TIMEOUT_MS);

	if (version < 0)
		printf("failed to commit: %s\n", dmring_why());
	else
		printf("committed %lld \"%s\" \"%s\"\n", version, key, key);
}

int main(int argc, char **argv)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_SEND_ONLY };
	char own[TEXT_SIZE], next[TEXT_SIZE], text[TEXT_SIZE];
	struct dmring_table *table;
	pthread_t thread;

	if (argc != 4)
		errx(2, "usage: worker HOST NEXT PAUSE_MS");

	setlinebuf(stdout);
	snprintf(own, sizeof(own), "c-%s", argv[1]);
	snprintf(next, sizeof(next), "python-%s", argv[2]);

	if (dmring_connect(&ring, "fleet", &opts, -1) || dmring_offer(ring, own, NULL))
		errx(1, "%s", dmring_why());
	if (dmring_table_open(&table, "config", NULL, -1))
		errx(1, "%s", dmring_why());
	if (pthread_create(&thread, NULL, serve, NULL))
		errx(1, "cannot start a thread");

	for (unsigned int n = 1; ; n++) {
		snprintf(text, sizeof(text), "c-%s/%u", argv[1], n);
		call(next, text);
		commit(table, text);
		usleep(atoi(argv[3]) * 1000);
	}
}
