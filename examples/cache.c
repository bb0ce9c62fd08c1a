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
 * and start again with an empty cache after a gap. Unless dmring_caught_up() succeeds, bypass the
 * cache. Do not keep a value that was invalidated while it was loaded. Once set() has succeeded, no
 * get() on any host returns the old value. Threads may share both functions.
 */
#include <err.h>
#include <errno.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dmring.h>

#define TOPIC		"cache.invalidate"	/* the message is a key, or empty for all keys */
#define SLOTS		1024
#define KEY_SIZE	32
#define VALUE_SIZE	96
#define TIMEOUT_MS	2000
#define RETRY_MS	50
#define TURN_MS		100	/* how long a lookup waits for an invalidation's turn */

/* It protects the cache, and lets one thread at a time read the ring. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct slot {
	char key[KEY_SIZE];
	char value[VALUE_SIZE];
	unsigned long invalidations;
} cache[SLOTS];

static struct dmring *ring;
static int epoll;

static struct slot *slot_of(const char *key, size_t len)
{
	unsigned int h = 0;

	while (len-- && *key)
		h = h * 33 + *key++;
	return &cache[h % SLOTS];
}

static void subscribe(const char *name)
{
	const struct dmring_opts opts = {
		.size = sizeof(opts), .flags = DMRING_NO_ECHO | DMRING_LAZY,
	};
	struct epoll_event ev = { .events = EPOLLIN };

	if (dmring_connect(&ring, name, &opts, TIMEOUT_MS))
		errx(1, "%s", dmring_why());
	if (dmring_subscribe(ring, TOPIC, strlen(TOPIC), 0))
		errx(1, "%s", dmring_why());

	if (epoll_ctl(epoll, EPOLL_CTL_ADD, dmring_read_fd(ring), &ev))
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

/* Drop the entry of a key, or all entries if @len is 0. It needs the lock. */
static void drop(const char *key, size_t len)
{
	struct slot *slot = len ? slot_of(key, len) : cache;
	struct slot *end = len ? slot + 1 : cache + SLOTS;

	for (; slot < end; slot++) {
		slot->key[0] = '\0';
		slot->invalidations++;
	}
}

/*
 * Drop what other caches have changed. After a gap, that may be everything. It waits up to
 * @timeout_ms for the first message, and needs the lock.
 */
static void apply_invalidations(int timeout_ms)
{
	const struct dmring_msg *m;
	size_t len;
	int ret;

	while ((ret = dmring_next(ring, &m, timeout_ms)) != -ETIMEDOUT) {
		timeout_ms = 0;
		if (ret == -EOVERFLOW)
			drop(NULL, 0);
		else if (ret)
			errx(1, "%s", dmring_why());
		else if (dmring_topic(m, &len))	/* messages without a topic arrive too */
			drop(m->data, m->len);
	}
}

/* Returns true if the cache has applied all confirmed invalidations. It needs the lock. */
static bool catch_up(void)
{
	__u64 mark = 0;
	int ret;

	for (int attempt = 0; attempt < TURN_MS; attempt++) {
		ret = dmring_caught_up(ring, TOPIC, strlen(TOPIC), &mark);
		if (!ret)
			return true;

		/* Only a repetition can mean that an invalidation still waits for its turn. */
		apply_invalidations(attempt && ret == -EAGAIN ? 1 : 0);
		if (ret != -EAGAIN)
			break;
	}
	return false;
}

static void get(const char *key, char value[VALUE_SIZE])
{
	struct slot *slot = slot_of(key, strlen(key)), before;
	bool is_current;

	pthread_mutex_lock(&lock);
	is_current = catch_up();
	before = *slot;
	pthread_mutex_unlock(&lock);

	if (is_current && !strcmp(before.key, key)) {
		strcpy(value, before.value);
		return;
	}
	read_value(key, value, VALUE_SIZE);

	pthread_mutex_lock(&lock);
	if (is_current && slot->invalidations == before.invalidations) {
		strcpy(slot->key, key);
		strcpy(slot->value, value);
	}
	pthread_mutex_unlock(&lock);
}

/* Returns true when no cache can miss the invalidation. Other threads cannot hide its loss. */
static bool invalidate(const char *key, size_t len)
{
	unsigned long long first = dmring_accepted(ring) + 1;

	if (dmring_publish_wait(ring, TOPIC, strlen(TOPIC), key, len, TIMEOUT_MS))
		return false;
	return !dmring_confirm_visible(ring, first, dmring_accepted(ring), TIMEOUT_MS);
}

/* Write the value first. After false, other caches may keep the old one: invalidate them again. */
static bool set(const char *key, const char *value)
{
	write_value(key, value);

	pthread_mutex_lock(&lock);
	drop(key, strlen(key));
	pthread_mutex_unlock(&lock);

	return invalidate(key, strlen(key) + 1);
}

/* Read the ring even if nobody asks, because unread messages delay the senders. */
static void read_ring(void)
{
	pthread_mutex_lock(&lock);
	apply_invalidations(0);
	pthread_mutex_unlock(&lock);
}

/* Repeat the invalidation until it has taken effect. */
static void set_everywhere(const char *key, const char *value)
{
	bool is_confirmed = set(key, value);

	while (!is_confirmed) {
		usleep(RETRY_MS * 1000);
		read_ring();
		is_confirmed = invalidate(key, strlen(key) + 1);
	}
}

static void run_command(const char *line)
{
	char key[KEY_SIZE], value[VALUE_SIZE];

	if (sscanf(line, "set %31[a-z0-9] %95[^\n]", key, value) == 2) {
		set_everywhere(key, value);
		return;
	}
	if (sscanf(line, "get %31[a-z0-9]", key) != 1) {
		warnx("unknown command; use \"get KEY\" or \"set KEY VALUE\"");
		return;
	}

	get(key, value);
	if (puts(value) < 0 || fflush(stdout))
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
		if (epoll_wait(epoll, &ev, 1, -1) != 1 || !ev.data.u32)
			read_ring();
		else if (fgets(line, sizeof(line), stdin))
			run_command(line);
		else if (ferror(stdin))
			err(1, "cannot read stdin");
	}
	return 0;
}
