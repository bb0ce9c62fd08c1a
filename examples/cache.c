// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A cache that any process on any host can invalidate
 *
 *   cache RING DIR   read the commands "get KEY" and "set KEY VALUE" from stdin, one per line
 *
 * The values are files in DIR, which all hosts share. Once set() has returned, no get() on any host
 * returns the old value. The library has the keys and the rules, and this program has the values.
 * For threads, see dmring_cache_open(3).
 */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <dmring_cache.h>

#define TOPIC		"cache.invalidate"
#define ENTRIES		1024
#define KEY_SIZE	32
#define VALUE_SIZE	96

static struct dmring_cache *cache;
/* The values by their slots: one for each entry, and one for the running load */
static char values[ENTRIES + 1][VALUE_SIZE];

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

static int look_up(const char *key, struct dmring_cache_lookup *lookup)
{
	char notice[DMRING_CACHE_NOTICE_SIZE];
	int ret;

	while ((ret = dmring_cache_lookup(cache, key, strlen(key), lookup)) == DMRING_CACHE_WAIT)
		usleep(lookup->wait_ms * 1000);
	if (ret < 0)
		errx(1, "%s", dmring_why());

	while (lookup->pending & DMRING_CACHE_NOTICE && dmring_cache_notice(cache, notice))
		warnx("%s", notice);
	return ret;
}

/* With one thread, there is never another load to join. */
static void get(const char *key, char value[VALUE_SIZE])
{
	struct dmring_cache_lookup lookup = { };
	int ret = look_up(key, &lookup);

	if (ret == DMRING_CACHE_HIT) {
		strcpy(value, values[lookup.slot]);
		return;
	}

	read_value(key, value, VALUE_SIZE);
	if (ret == DMRING_CACHE_LOAD) {
		strcpy(values[lookup.slot], value);
		dmring_cache_finish(cache, lookup.slot, lookup.load, 1);
	}
}

/* Write the value first, and then invalidate. */
static void set(const char *key, const char *value)
{
	write_value(key, value);
	if (dmring_cache_invalidate(cache, key, strlen(key), -1))
		errx(1, "%s", dmring_why());
}

static void run_command(const char *line)
{
	char key[KEY_SIZE], value[VALUE_SIZE];

	if (sscanf(line, "set %31[a-z0-9] %95[^\n]", key, value) == 2) {
		set(key, value);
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

int main(int argc, char **argv)
{
	const struct dmring_cache_opts opts = { .size = sizeof(opts), .max_entries = ENTRIES };
	char line[160];

	if (argc != 3)
		errx(2, "usage: cache RING DIR");
	if (chdir(argv[2]))
		err(1, "cannot enter %s", argv[2]);
	if (dmring_cache_open(&cache, argv[1], TOPIC, strlen(TOPIC), &opts))
		errx(1, "%s", dmring_why());

	while (fgets(line, sizeof(line), stdin))
		run_command(line);
	if (ferror(stdin))
		err(1, "cannot read stdin");

	dmring_cache_free(cache);
	return 0;
}
