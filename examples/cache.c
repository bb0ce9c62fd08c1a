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
#include <err.h>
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
static int epoll;

static unsigned int hash(const char *key, size_t len)
{
	unsigned int h = 0;

	while (len-- && *key)
		h = h * 33 + *key++;
	return h % 1024;
}

static void subscribe(const char *name)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .flags = DMRING_NO_ECHO };
	struct epoll_event ev = { .events = EPOLLIN };

	if (dmring_connect(&ring, name, &opts, -1))
		errx(1, "%s", dmring_why());
	if (dmring_subscribe(ring, TOPIC, strlen(TOPIC), 0))
		errx(1, "%s", dmring_why());

	if (epoll_ctl(epoll, EPOLL_CTL_ADD, dmring_fd(ring), &ev))
		err(1, "cannot watch the ring");
}

/* A key without a file has the empty value. */
static void read_value(const char *key, char *value, int size)
{
	FILE *file = fopen(key, "r");

	value[0] = '\0';
	if (!file && errno == ENOENT)
		return;
	if (!file)
		err(1, "cannot open %s", key);

	if (!fgets(value, size, file) && ferror(file))
		err(1, "cannot read %s", key);
	fclose(file);
}

/* The rename keeps readers from seeing half a value. */
static void write_value(const char *key, const char *value)
{
	char new_file[] = ".newXXXXXX";
	int fd = mkstemp(new_file);

	if (fd < 0)
		err(1, "cannot create a file for %s", key);
	if (fchmod(fd, 0644))
		err(1, "cannot set the mode of %s", new_file);

	if (dprintf(fd, "%s", value) < 0)
		err(1, "cannot write %s", new_file);
	if (close(fd))
		err(1, "cannot write %s", new_file);

	if (rename(new_file, key))
		err(1, "cannot replace %s", key);
}

/* Drop the entries that other caches have changed. After a gap, that may be all of them. */
static void apply_invalidations(void)
{
	const struct dmring_msg *m;
	size_t len;
	int ret;

	while ((ret = dmring_next(ring, &m, 0)) != -ETIMEDOUT) {
		if (ret == -EOVERFLOW)
			memset(cache, 0, sizeof(cache));
		else if (ret)
			errx(1, "%s", dmring_why());
		else if (dmring_topic(m, &len))	/* messages without a topic arrive too */
			cache[hash(m->data, m->len)].key[0] = '\0';
	}
}

static const char *get(const char *key)
{
	/* Ask first. If the host has a quorum now, its stream already has any earlier gap. */
	int no_quorum = dmring_quorum_get(ring, NULL);
	unsigned int at = hash(key, strlen(key));

	apply_invalidations();

	if (no_quorum || strcmp(cache[at].key, key)) {
		read_value(key, cache[at].value, sizeof(cache[at].value));
		strcpy(cache[at].key, key);
	}
	return cache[at].value;
}

/* Returns 0 when every host has the invalidation. */
static int invalidate(const char *key)
{
	int ret = dmring_publish_wait(ring, TOPIC, strlen(TOPIC), key, strlen(key) + 1, 500);

	if (ret)
		return ret;

	return dmring_flush(ring, 500);
}

/* Write the value first. Then repeat the invalidation until it can no longer be lost. */
static void set(const char *key, const char *value)
{
	write_value(key, value);
	cache[hash(key, strlen(key))].key[0] = '\0';

	while (invalidate(key)) {
		usleep(100000);
		apply_invalidations();
	}
}

static void run_command(const char *line)
{
	char key[32], value[96];

	if (sscanf(line, "set %31[a-z0-9] %95[^\n]", key, value) == 2)
		set(key, value);
	else if (sscanf(line, "get %31[a-z0-9]", key) == 1)
		puts(get(key));
	else
		warnx("unknown command; use \"get KEY\" or \"set KEY VALUE\"");

	if (fflush(stdout))
		err(1, "cannot write to stdout");
}

static void watch_stdin(void)
{
	struct epoll_event ev = { .events = EPOLLIN, .data.u32 = 1 };

	epoll = epoll_create1(0);
	if (epoll < 0)
		err(1, "cannot create an epoll instance");

	if (epoll_ctl(epoll, EPOLL_CTL_ADD, STDIN_FILENO, &ev))
		err(1, "cannot watch stdin, which must be a pipe or a terminal");
	setvbuf(stdin, NULL, _IONBF, 0);	/* epoll cannot see input that stdio has buffered */
}

int main(int argc, char **argv)
{
	struct epoll_event ev;
	char line[160];

	if (argc != 3)
		errx(2, "usage: cache RING DIR");
	if (chdir(argv[2]))
		err(1, "cannot enter %s", argv[2]);

	watch_stdin();
	subscribe(argv[1]);

	while (!feof(stdin)) {
		/* Read the ring even if nobody asks, because unread messages delay the senders. */
		if (epoll_wait(epoll, &ev, 1, -1) != 1 || !ev.data.u32)
			apply_invalidations();
		else if (fgets(line, sizeof(line), stdin))
			run_command(line);
		else if (ferror(stdin))
			err(1, "cannot read stdin");
	}
	return 0;
}
