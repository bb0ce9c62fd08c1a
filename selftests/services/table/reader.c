// SPDX-License-Identifier: GPL-2.0-only
/*
 * A handle with default options that stays open, and runs the commands of a test
 *
 *   reader RING FIFO
 *
 * Each line in FIFO is "NUMBER COMMAND KEY [VALUE]". The answer is "NUMBER: RESULT".
 *
 *   get     the value, or the error
 *   check   "fresh" if a read would neither wait nor send, and otherwise "waits"
 *   send    send a put, and do not wait for its outcome
 *   block   commit KEY, and block the table's thread for ever in a watch callback
 */
#include <err.h>
#include <stdio.h>
#include <unistd.h>

#include "base/base.h"

#define LONG_MS		60000

static struct dmring_table *table;
static bool is_blocked;

static void block(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	if (ev->what != DMRING_TABLE_EV_PUT)
		return;

	store_release(&is_blocked, true);
	for (;;)
		pause();
}

static const char *block_thread(const char *key)
{
	if (dmring_table_watch(table, key, strlen(key), block, NULL) < 0 ||
	    dmring_table_put(table, key, strlen(key), "", 0, 0) != -EINPROGRESS)
		return dmring_why();

	while (!load_acquire(&is_blocked))
		usleep(1000);
	return "blocked";
}

static const char *get(const char *key)
{
	static char value[100];
	ssize_t len = dmring_table_get(table, key, strlen(key), value, sizeof(value) - 1, NULL);

	if (len < 0)
		return dmring_strerror(len);

	value[len] = '\0';
	return value;
}

static const char *check(const char *key)
{
	int ret = dmring_table_catch_up(table, key, strlen(key), 0);

	if (ret == -EAGAIN)
		return "waits";
	return ret ? dmring_why() : "fresh";
}

static const char *run(const char *command, const char *key, const char *value)
{
	if (!strcmp(command, "get"))
		return get(key);
	if (!strcmp(command, "check"))
		return check(key);
	if (!strcmp(command, "block"))
		return block_thread(key);
	if (dmring_table_put(table, key, strlen(key), value, strlen(value), 0) != -EINPROGRESS)
		return dmring_why();
	return "sent";
}

int main(int argc, char **argv)
{
	char line[200], command[20], key[50], value[50] = "";
	FILE *fifo = argc == 3 ? fopen(argv[2], "r+") : NULL;
	int number;

	if (!fifo)
		errx(2, "usage: reader RING FIFO");
	if (dmring_table_open(&table, argv[1], NULL, LONG_MS))
		errx(1, "%s", dmring_why());

	setlinebuf(stdout);
	while (fgets(line, sizeof(line), fifo) &&
	       sscanf(line, "%d %19s %49s %49s", &number, command, key, value) >= 3)
		printf("%d: %s\n", number, run(command, key, value));
	return 1;
}
