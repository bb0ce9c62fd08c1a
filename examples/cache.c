// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Cache invalidation with a topic
 *
 *   cache RING DIR   read the commands "get KEY" and "set KEY VALUE" from stdin, one per line
 *
 * The values are files in DIR, which all hosts share. Setting a key invalidates it in all caches.
 * Invalidations have their own topic, so the ring's other members do not receive them.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>
#include <dmring.h>

#define TOPIC "cache.invalidate"

static struct { char key[32], value[96]; } cache[1024];

static unsigned int hash(const char *key)
{
	unsigned int h = 0;

	while (*key)
		h = h * 33 + *key++;
	return h % 1024;
}

static const char *get(const char *key)
{
	unsigned int at = hash(key);
	FILE *f = strcmp(cache[at].key, key) ? fopen(key, "r") : NULL;

	if (f && fgets(cache[at].value, sizeof(cache[at].value), f))
		strcpy(cache[at].key, key);
	if (f)
		fclose(f);
	return strcmp(cache[at].key, key) ? "" : cache[at].value;
}

/* Write the file before publishing the invalidation, so that other caches read the new value. */
static void set(struct dmring *ring, const char *key, const char *value)
{
	FILE *f = fopen(key, "w");

	if (!f || fputs(value, f) < 0 || fclose(f))
		perror(key);
	cache[hash(key)].key[0] = '\0';
	if (dmring_publish_wait(ring, TOPIC, strlen(TOPIC), key, strlen(key) + 1, -1))
		fprintf(stderr, "%s\n", dmring_why());	/* invalidate() reconnects */
}

static struct dmring *join(const char *name, int epoll)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_NO_ECHO };
	struct epoll_event ev = { .events = EPOLLIN };
	struct dmring *ring;

	while (dmring_attach(&ring, name, &opts) ||
	       dmring_subscribe(ring, TOPIC, strlen(TOPIC), 0)) {
		fprintf(stderr, "%s\n", dmring_why());
		if (ring)
			dmring_detach(ring);
		sleep(1);
	}
	memset(cache, 0, sizeof(cache));	/* invalidations may have been missed */
	epoll_ctl(epoll, EPOLL_CTL_ADD, dmring_fd(ring), &ev);
	return ring;
}

/* Drop the entries that other caches have changed */
static struct dmring *invalidate(struct dmring *ring, const char *name, int epoll)
{
	const struct dmring_msg *m;
	size_t len;
	int ret;

	while (!(ret = dmring_next(ring, &m, 0)))
		if (dmring_topic(m, &len))	/* messages without a topic arrive too */
			cache[hash(m->data)].key[0] = '\0';
	if (ret == -ETIMEDOUT)
		return ring;
	dmring_detach(ring);	/* evicted, or messages were skipped */
	return join(name, epoll);
}

int main(int argc, char **argv)
{
	struct epoll_event ev = { .events = EPOLLIN, .data.u32 = 1 };
	char line[160], key[32], value[96];
	int epoll = epoll_create1(0), ready;
	struct dmring *ring;

	if (argc != 3 || chdir(argv[2]) || epoll_ctl(epoll, EPOLL_CTL_ADD, STDIN_FILENO, &ev))
		return fprintf(stderr, "usage: … | cache RING DIR\n"), 2;
	setvbuf(stdin, NULL, _IONBF, 0);	/* epoll cannot see input that stdio has buffered */
	setvbuf(stdout, NULL, _IOLBF, 0);
	ring = join(argv[1], epoll);
	for (;;) {
		ready = epoll_wait(epoll, &ev, 1, -1);
		ring = invalidate(ring, argv[1], epoll);
		if (ready != 1 || !ev.data.u32)
			continue;
		if (!fgets(line, sizeof(line), stdin))
			return dmring_detach(ring);
		if (sscanf(line, "set %31[a-z0-9] %95[^\n]", key, value) == 2)
			set(ring, key, value);
		else if (sscanf(line, "get %31[a-z0-9]", key) == 1)
			puts(get(key));
	}
}
