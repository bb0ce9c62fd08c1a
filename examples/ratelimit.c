// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A rate limiter shared by any number of processes on any hosts
 *
 * Together, the processes copy at most LIMIT lines from stdin to stdout in each window of SECONDS.
 * Dropping a line is a read, which usually sends no message.
 *
 *   ringctl ring add limits order safe
 *   yes a | ratelimit limits 5 1 & yes b | ratelimit limits 5 1
 */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>
#include <dmring_table.h>

/* Exit if a call has failed. Some errors have no message beyond their errno. */
static void check(long long ret)
{
	if (ret < 0)
		errx(1, "%s", *dmring_why() ? dmring_why() : dmring_strerror(ret));
}

/* Returns >0 if granted, 0 if over the limit, or -errno. The entry holds the window: "END USED". */
static long long try_take(struct dmring_table *t, long limit, long seconds)
{
	long end = 0, used = 0, now = time(NULL);
	struct dmring_txn *txn;
	struct dmring_entry e;
	char value[48];
	int ret, len;

	ret = dmring_table_begin(t, &txn);
	if (ret)
		return ret;

	ret = dmring_txn_get(txn, "rate", 4, &e);
	if (ret && ret != -ENOENT) {
		dmring_table_abort(txn);
		return ret;
	}

	if (ret == -ENOENT || sscanf(e.value, "%ld %ld", &end, &used) != 2 || now >= end) {
		end = now + seconds;
		used = 0;
	}
	if (used >= limit) {
		dmring_table_abort(txn);
		return 0;
	}

	/* If the write fails, the commit reports that. */
	len = snprintf(value, sizeof(value), "%ld %ld", end, used + 1);
	dmring_txn_put(txn, "rate", 4, value, len, 0);
	return dmring_table_commit(txn, 30000);
}

/* Retry after a conflict with another process, and after a stale handle has recovered. */
static int take(struct dmring_table *t, long limit, long seconds)
{
	long long ret;

	do {
		ret = try_take(t, limit, seconds);
		if (ret == -ESTALE)
			check(dmring_table_sync(t, 30000));
	} while (ret == -EAGAIN || ret == -ESTALE);

	check(ret);
	return ret > 0;
}

int main(int argc, char **argv)
{
	struct dmring_table_opts opts = { .size = sizeof(opts), .flags = DMRING_TABLE_MEMORY };
	struct dmring_table *t;
	char *line = NULL;
	size_t size;

	if (argc != 4 || atol(argv[2]) < 1 || atol(argv[3]) < 1)
		errx(2, "usage: ratelimit RING LIMIT SECONDS");
	check(dmring_table_open(&t, argv[1], &opts, 30000));

	while (getline(&line, &size, stdin) > 0) {
		if (!take(t, atol(argv[2]), atol(argv[3])))
			continue;
		if (dprintf(STDOUT_FILENO, "%s", line) < 0)
			err(1, "cannot write to stdout");
	}
	if (ferror(stdin))
		err(1, "cannot read stdin");

	free(line);
	check(dmring_table_close(t));
	return 0;
}
