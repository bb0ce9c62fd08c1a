// SPDX-License-Identifier: GPL-2.0-only
/*
 * A client that uses the table "data" at random, and prints its history for history.py
 *
 *   client ID PAUSE_US QUIET   run until killed; only read while the file QUIET exists
 *   client                     list the whole table once
 *
 * client.py does the same through the other interfaces. This file is also built with the library
 * of the last release.
 */
#include <err.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include <dmring_table.h>

#include "common/util/nanoseconds.h"

#define ONE_OF(array)	((array)[rand() % (sizeof(array) / sizeof(*(array)))])
#define KEYS		8		/* of a generation */
#define GENERATION_NS	4000000000ULL
#define TIMEOUT_MS	2000		/* of a commit; shorter than some faults */
#define TEXT_SIZE	32

struct text {
	char s[TEXT_SIZE];
};

static struct dmring_table *table;
static const char *id;

/* Of the current operation */
static struct text prefix;
static int first_key;

static unsigned long long now(void)
{
	return ns_now(CLOCK_MONOTONIC);
}

/* The @nth key of the current operation */
static struct text key_of(int nth)
{
	struct text key;

	snprintf(key.s, sizeof(key.s), "%.20s%d", prefix.s, (first_key + nth) % KEYS);
	return key;
}

static struct text new_value(void)
{
	static unsigned int count;
	struct text value;

	snprintf(value.s, sizeof(value.s), "%s.%u", id, ++count);
	return value;
}

/* The first line of a write must be in the file before the commit is sent. */
static void end_line(void)
{
	if (puts("") < 0 || fflush(stdout))
		err(1, "cannot write the history");
}

static void begin(const char *kind)
{
	printf("%s %llu", kind, now());
}

/* @ret is a version, 0 after a read, or an error. */
static void end(int64_t ret)
{
	const char *outcome = "failed";

	if (ret >= 0)
		outcome = "ok";
	else if (ret == -EINPROGRESS)
		outcome = "unknown";
	else if (ret != -EAGAIN && ret != -ETIMEDOUT && ret != -ESTALE && ret != -ENOLINK)
		errx(3, "unexpected error %d: %s", (int)ret, dmring_why());

	printf("%s %llu %lld", outcome, now(), ret > 0 ? (long long)ret : 0);
	end_line();
}

static void end_read(int ret)
{
	putchar('\n');
	end(ret);
}

static int log_entry(const struct dmring_entry *e, void *unused)
{
	printf(" r:%s:%s:%llu", e->key, e->value, e->version);
	return 0;
}

/* *@version is DMRING_TABLE_ABSENT if the key does not exist. */
static int read_key(const char *key, uint64_t *version)
{
	struct text value = { };
	ssize_t ret = dmring_table_get(table, key, strlen(key), value.s, TEXT_SIZE - 1, version);

	if (ret == -ENOENT)
		*version = DMRING_TABLE_ABSENT;
	else if (ret < 0)
		return ret;

	printf(" r:%s:%s:%llu", key, value.s, (unsigned long long)*version);
	return 0;
}

/* Begins a transaction, and reads a listing or some keys in it. *@txn is NULL on failure. */
static int read_snapshot(struct dmring_txn **txn)
{
	int ret = dmring_table_begin(table, txn);

	if (ret)
		return ret;

	if (rand() % 8 == 0) {
		printf(" l:%s", prefix.s);
		ret = dmring_txn_each(*txn, prefix.s, strlen(prefix.s), log_entry, NULL);
	} else {
		for (int nth = rand() % 3; nth >= 0 && !ret; nth--) {
			struct text key = key_of(nth);
			struct dmring_entry e = { .key = key.s, .value = "" };

			ret = dmring_txn_get(*txn, key.s, strlen(key.s), &e);
			if (!ret || ret == -ENOENT)
				ret = log_entry(&e, NULL);
		}
	}

	if (ret) {
		dmring_table_abort(*txn);
		*txn = NULL;
	}
	return ret;
}

static void get(void)
{
	uint64_t version;

	begin("get");
	end_read(read_key(key_of(0).s, &version));
}

static void list(void)
{
	begin("list");
	printf(" l:%s", prefix.s);
	end_read(dmring_table_each(table, prefix.s, strlen(prefix.s), log_entry, NULL));
}

static void snapshot(void)
{
	struct dmring_txn *txn;

	begin("snapshot");
	end_read(read_snapshot(&txn));
	dmring_table_abort(txn);
}

/* An empty @value deletes the key. */
static void write_key(const char *key, const char *value, uint64_t condition)
{
	size_t key_len = strlen(key), len = strlen(value);

	printf(" w:%s:%s", key, value);
	end_line();

	if (len)
		end(dmring_table_put_if(table, key, key_len, value, len, condition, 0, TIMEOUT_MS));
	else
		end(dmring_table_del_if(table, key, key_len, condition, TIMEOUT_MS));
}

static void put(void)
{
	begin("put");
	write_key(key_of(0).s, new_value().s, DMRING_TABLE_ANY);
}

static void delete(void)
{
	begin("delete");
	write_key(key_of(0).s, "", DMRING_TABLE_ANY);
}

static void write_if(void)
{
	uint64_t version;
	int ret;

	begin("conditional");
	ret = read_key(key_of(0).s, &version);
	if (ret)
		end_read(ret);
	else
		write_key(key_of(0).s, version && rand() % 3 == 0 ? "" : new_value().s, version);
}

/* It puts one key that it may not have read, and puts or deletes another one. */
static void transaction(void)
{
	struct text keys[] = { key_of(0), key_of(1 + rand() % 4) }, value = new_value();
	bool deletes = rand() % 4 == 0;
	struct dmring_txn *txn;
	int ret;

	begin("transaction");
	ret = read_snapshot(&txn);
	if (ret) {
		end_read(ret);
		return;
	}

	/* The commit reports the errors of these calls. */
	dmring_txn_put(txn, keys[1].s, strlen(keys[1].s), value.s, strlen(value.s), 0);
	if (deletes)
		dmring_txn_del(txn, keys[0].s, strlen(keys[0].s));
	else
		dmring_txn_put(txn, keys[0].s, strlen(keys[0].s), value.s, strlen(value.s), 0);

	printf(" w:%s:%s w:%s:%s", keys[1].s, value.s, keys[0].s, deletes ? "" : value.s);
	end_line();
	end(dmring_table_commit(txn, TIMEOUT_MS));
}

static void run(int pause_us, const char *quiet)
{
	static void (*const reads[])(void) = { get, get, list, snapshot };
	static void (*const writes[])(void) = { put, delete, write_if, transaction };

	for (srand(now()); true; usleep(rand() % (2 * pause_us))) {
		snprintf(prefix.s, sizeof(prefix.s), "%llu/", now() / GENERATION_NS);
		first_key = rand() % KEYS;

		if (rand() % 2 || !access(quiet, F_OK))
			ONE_OF(reads)();
		else
			ONE_OF(writes)();
	}
}

int main(int argc, char **argv)
{
	static char buffer[1 << 20];

	if (argc != 1 && argc != 4)
		errx(2, "usage: client [ID PAUSE_US QUIET]");

	setvbuf(stdout, buffer, _IOFBF, sizeof(buffer));
	if (dmring_table_open(&table, "data", NULL, 30000))
		errx(1, "%s", dmring_why());

	id = argv[1];
	if (id)
		run(atoi(argv[2]), argv[3]);

	list();
	return dmring_table_close(table) ? 1 : 0;
}
