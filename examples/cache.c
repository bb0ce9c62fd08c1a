// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Cache invalidation with a topic
 *
 *   cache RING DIR   read the commands "get KEY" and "set KEY VALUE" from stdin, one per line
 *
 * The values are files in DIR, which all hosts share. Setting a key invalidates it in all caches.
 * Invalidations have their own topic, so the ring's other members do not receive them.
 *
 * The pattern: subscribe first, load values on demand, apply the invalidations before each lookup,
 * and start again with an empty cache after a gap. Without a quorum, bypass the cache.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dmring.h>

#define TOPIC "cache.invalidate"

static struct { char key[32], value[96]; } cache[1024];
static struct dmring *ring;
static const char *ring_name;
static int epoll;

static unsigned int hash(const char *key, size_t len)
{
	unsigned int h = 0;

	while (len-- && *key)
		h = h * 33 + *key++;
	return h % 1024;
}

static void subscribe(void)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_NO_ECHO };
	struct epoll_event ev = { .events = EPOLLIN };

	while (dmring_attach(&ring, ring_name, &opts) ||
	       dmring_subscribe(ring, TOPIC, strlen(TOPIC), 0)) {
		fprintf(stderr, "%s\n", dmring_why());
		if (ring)
			dmring_detach(ring);
		sleep(1);
	}
	epoll_ctl(epoll, EPOLL_CTL_ADD, dmring_fd(ring), &ev);
}

/* Drop the entries that other caches have changed. After any error, that may be all of them. */
static void apply_invalidations(void)
{
	const struct dmring_msg *m;
	size_t len;
	int ret;

	while ((ret = dmring_next(ring, &m, 0)) != -ETIMEDOUT) {
		if (ret)
			memset(cache, 0, sizeof(cache));
		else if (dmring_topic(m, &len))	/* messages without a topic arrive too */
			cache[hash(m->data, m->len)].key[0] = '\0';
		if (ret && ret != -EOVERFLOW) {	/* no gap: this member was evicted */
			dmring_detach(ring);
			subscribe();
		}
	}
}

static const char *get(const char *key)
{
	/* Ask first. If the host has a quorum now, its stream already has any earlier gap. */
	int no_quorum = dmring_quorum_get(ring, NULL);
	unsigned int at = hash(key, strlen(key));
	FILE *f;

	apply_invalidations();
	if (no_quorum)
		cache[at].key[0] = '\0';
	f = strcmp(cache[at].key, key) ? fopen(key, "r") : NULL;
	if (f && fgets(cache[at].value, sizeof(cache[at].value), f))
		strcpy(cache[at].key, key);
	if (f)
		fclose(f);
	return strcmp(cache[at].key, key) ? "" : cache[at].value;
}

/* Write the value first. Then repeat the invalidation until it can no longer be lost. */
static void set(const char *key, const char *value)
{
	char new_file[] = ".newXXXXXX";
	int fd = mkstemp(new_file);

	if (fd < 0 || dprintf(fd, "%s", value) < 0 || fchmod(fd, 0644) || rename(new_file, key))
		perror(key);
	if (fd >= 0)
		close(fd);
	cache[hash(key, strlen(key))].key[0] = '\0';
	while (dmring_publish_wait(ring, TOPIC, strlen(TOPIC), key, strlen(key) + 1, 500) ||
	       dmring_flush(ring, 500)) {
		usleep(100000);
		apply_invalidations();
	}
}

int main(int argc, char **argv)
{
	struct epoll_event ev = { .events = EPOLLIN, .data.u32 = 1 };
	char line[160], key[32], value[96];

	epoll = epoll_create1(0);
	if (argc != 3 || chdir(argv[2]) || epoll_ctl(epoll, EPOLL_CTL_ADD, STDIN_FILENO, &ev))
		return fprintf(stderr, "usage: … | cache RING DIR\n"), 2;
	setvbuf(stdin, NULL, _IONBF, 0);	/* epoll cannot see input that stdio has buffered */
	setvbuf(stdout, NULL, _IOLBF, 0);
	ring_name = argv[1];
	subscribe();
	for (;;) {
		/* Read the ring even if nobody asks, because unread messages delay the senders. */
		if (epoll_wait(epoll, &ev, 1, -1) != 1 || !ev.data.u32)
			apply_invalidations();
		else if (!fgets(line, sizeof(line), stdin))
			return dmring_detach(ring);
		else if (sscanf(line, "set %31[a-z0-9] %95[^\n]", key, value) == 2)
			set(key, value);
		else if (sscanf(line, "get %31[a-z0-9]", key) == 1)
			puts(get(key));
	}
}
