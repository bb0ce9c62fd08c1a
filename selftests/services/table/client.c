// SPDX-License-Identifier: GPL-2.0-only
/*
 * A client that runs random transactions and logs its history for check-history
 *
 *   client RING run ID PROGRESS   run until killed; append a byte to PROGRESS for each commit
 *                                 and pause for $PAUSE_US after it
 *   client RING final             read all lists
 *   client RING lease KEY         wait for a lock; report when it is held and when it is lost (ms)
 *   client RING hold KEY          take and release a lock until killed; print what it promises
 *   client RING turns KEY         take and release a lock until killed; print each token
 *   client RING count PREFIX      put PREFIX1, PREFIX2... until killed; print those that commit
 *   client RING fill COUNT        write that many entries
 *   client RING create            open with CREATE; report what it waits for, then the table's size
 *
 * Each line is one write(). "invoke" precedes the commit, so a kill leaves an unknown outcome:
 *
 *   invoke NS OP...               OP is r:KEY:ELEMENT,... or a:KEY:ELEMENT
 *   ok|fail|unknown NS
 *   sum N                         the total of the bank's accounts in one snapshot
 */
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/base.h"

#define S(text)		(text), strlen(text)
#define LISTS		16
#define ACCOUNTS	16
#define GENERATION	150		/* average transactions before switching to new lists */
#define TIMEOUT_MS	700		/* shorter than a partition */

static struct dmring_table *table;
static const char *id;

static const char *get(struct dmring_txn *txn, const char *key)
{
	struct dmring_entry e;
	int ret = dmring_txn_get(txn, S(key), &e);

	if (ret && ret != -ENOENT)
		errx(1, "get: %s", dmring_why());
	return ret ? "" : e.value;
}

static void use_list(struct dmring_txn *txn, const char *key, bool append)
{
	static char longer[DMRING_TABLE_VALUE_MAX];
	const char *list = get(txn, key);
	static unsigned int appends;

	printf(" r:%s:%s", key, list);
	if (!append)
		return;
	printf(" a:%s:%s.%x", key, id, ++appends);
	snprintf(longer, sizeof(longer), "%s%s.%x,", list, id, appends);
	dmring_txn_put(txn, S(key), S(longer), 0);
}

static int show_list(const struct dmring_entry *e, void *seen)
{
	((bool *)seen)[atoi(strrchr(e->key, '/') + 1)] = true;
	printf(" r:%s:%s", e->key, e->value);
	return 0;
}

/* Lists that the listing omits are logged as read empty. */
static void read_prefix(struct dmring_txn *txn, const char *prefix)
{
	bool seen[LISTS] = { 0 };

	dmring_txn_each(txn, S(prefix), show_list, seen);
	for (int i = 0; i < LISTS; i++)
		if (!seen[i])
			printf(" r:%s%d:", prefix, i);
}

static void use_lists(struct dmring_txn *txn, bool writes)
{
	char key[40];
	int len = sprintf(key, "list/%d/", atoi(get(txn, "generation"))), first = rand() % LISTS;

	if (rand() % 16 == 0)
		read_prefix(txn, key);
	for (int n = rand() % 3; n >= 0; n--) {
		sprintf(key + len, "%d", (first + n) % LISTS);
		use_list(txn, key, writes && rand() % 3);
	}
}

/* An account without money is deleted, so that keys come and go. */
static void credit(struct dmring_txn *txn, const char *account, int amount)
{
	char balance[16];

	sprintf(balance, "%d", atoi(get(txn, account)) + amount);
	if (atoi(balance))
		dmring_txn_put(txn, S(account), S(balance), 0);
	else
		dmring_txn_del(txn, S(account));
}

static void transfer(struct dmring_txn *txn)
{
	char from[16], to[16];
	int amount;

	sprintf(from, "bank/%d", rand() % ACCOUNTS);
	sprintf(to, "bank/%d", rand() % ACCOUNTS);
	amount = atoi(get(txn, from)) / (1 + rand() % 3);
	credit(txn, from, -amount);
	credit(txn, to, amount);
}

static int add_up(const struct dmring_entry *e, void *sum)
{
	*(int *)sum += atoi(e->value);
	return 0;
}

static void end_line(void)
{
	if (puts("") < 0 || fflush(stdout))
		err(1, "history");
}

static bool report(int64_t ret)
{
	int sum = 0;

	if (ret < 0 && ret != -EAGAIN && ret != -EINPROGRESS && ret != -ETIMEDOUT)
		errx(1, "commit: %s", dmring_why());
	printf("%s %llu", ret > 0 ? "ok" : ret == -EINPROGRESS ? "unknown" : "fail", now_ns());
	if (!dmring_table_each(table, S("bank/"), add_up, &sum))
		printf("\nsum %d", sum);
	end_line();
	return ret > 0;
}

/* Some transactions only read locally, after a sync. Returns whether a commit succeeded. */
static bool transact(bool may_be_local)
{
	bool local = may_be_local && rand() % 8 == 0;
	__u64 begin = now_ns();
	struct dmring_txn *txn;

	if ((local && dmring_table_sync(table, TIMEOUT_MS) < 0) || dmring_table_begin(table, &txn))
		return false;
	printf("invoke %llu", begin);
	use_lists(txn, !local);
	if (!local && rand() % 3 == 0)
		transfer(txn);
	end_line();
	if (!local)
		return report(dmring_table_commit(txn, TIMEOUT_MS));
	dmring_table_abort(txn);
	report(1);
	return false;
}

static int delete_list(const struct dmring_entry *e, void *txn)
{
	return dmring_txn_del(txn, e->key, e->key_len);
}

/*
 * Keep the table small, or new clients would be killed before they finish copying it. The previous
 * generation gets no more appends, so delete it once the history has a final read of it.
 */
static void next_generation(struct dmring_txn *reader, struct dmring_txn *writer)
{
	int generation = atoi(get(writer, "generation"));
	char prefix[32], next[16];

	sprintf(prefix, "list/%d/", generation - 1);
	sprintf(next, "%d", generation + 1);
	dmring_txn_each(writer, S(prefix), delete_list, writer);
	dmring_txn_put(writer, S("generation"), S(next), 0);
	if (atoi(get(reader, "generation")) != generation)
		dmring_txn_expect(reader, S("generation"), DMRING_TABLE_ABSENT);
	printf("invoke %llu", now_ns());
	read_prefix(reader, prefix);
	end_line();
	if (!report(dmring_table_commit(reader, TIMEOUT_MS))) {
		dmring_table_abort(writer);
		return;
	}
	printf("invoke %llu\n", now_ns());
	report(dmring_table_commit(writer, TIMEOUT_MS));
}

static void tidy_up(void)
{
	struct dmring_txn *writer, *reader;

	if (dmring_table_begin(table, &writer) || dmring_table_begin(table, &reader))
		dmring_table_abort(writer);
	else
		next_generation(reader, writer);
}

/* With order total a local read may see changes that are lost with this host. */
static void run(const char *progress)
{
	bool safe = strcmp(getenv("ORDER") ?: "safe", "total");
	int fd = open(progress, O_WRONLY | O_APPEND);

	srand(now_ns());
	while (dmring_table_wait(table, 0, -1) > 0) {
		if (transact(safe) && write(fd, "", 1) != 1)
			err(1, "%s", progress);
		if (rand() % GENERATION == 0)
			tidy_up();
		usleep(atoi(getenv("PAUSE_US") ?: "0"));
	}
	errx(1, "%s", dmring_why());
}

static void read_all(__u64 begin)
{
	bool seen[LISTS];

	printf("invoke %llu", begin);
	if (dmring_table_each(table, S("list/"), show_list, seen))
		errx(1, "%s", dmring_why());
	end_line();
	report(1);
}

static void report_loss(struct dmring_table *t, const struct dmring_table_event *ev, void *arg)
{
	if (ev->what == DMRING_TABLE_EV_STALE)
		warnx("lost at %llu", boottime_ns() / 1000000);
}

static void lease(const char *key)
{
	int64_t token = -EAGAIN, version = 0;

	while (token == -EAGAIN && (version = dmring_table_wait(table, version, -1)) > 0) {
		token = dmring_table_put_if(table, S(key), S(""), 0, DMRING_TABLE_LEASE, -1);
		if (token == -EAGAIN)
			warnx("waiting");
	}
	if (token < 0 || dmring_table_watch(table, S(key), report_loss, NULL) < 0)
		errx(1, "no lease: %s", dmring_why());
	warnx("held with token %lld at %llu", (long long)token, boottime_ns() / 1000000);
	pause();
}

/* Returns whether the lock is still held. If it is lost, its last promise is used up first. */
static bool log_promises(const char *key, int64_t token, int count)
{
	int64_t at, until, promised = 0;

	for (int i = 0; i < count; i++, promised = until) {
		at = boottime_ns();
		until = dmring_table_lock_until(table, S(key), token);
		if (until < 0) {
			usleep(promised > at ? (promised - at) / 1000 : 0);
			return false;
		}
		printf("promise %lld %.6f %.6f", (long long)token, at / 1e9, until / 1e9);
		end_line();
		usleep(100000);
	}
	printf("release %lld %.6f", (long long)token, boottime_ns() / 1e9);
	end_line();
	return true;
}

static void hold(const char *key)
{
	int64_t token;

	srand(now_ns());
	while ((token = dmring_table_lock(table, S(key), S(""), -1)) > 0)
		if (log_promises(key, token, rand() % 4 ? 1 : 1 + rand() % 250) &&
		    dmring_table_del_if(table, S(key), token, -1) < 0)
			break;
	errx(1, "%s", dmring_why());
}

static void take_turns(const char *key)
{
	int64_t token;

	while ((token = dmring_table_lock(table, S(key), S(""), -1)) > 0) {
		printf("%lld", (long long)token);
		end_line();
		usleep(5000);
		if (dmring_table_del_if(table, S(key), token, -1) < 0)
			break;
	}
	errx(1, "%s", dmring_why());
}

static void count(const char *prefix)
{
	char key[64];
	int64_t ret;

	for (unsigned int n = 1; dmring_table_wait(table, 0, -1) > 0; n++) {
		snprintf(key, sizeof(key), "%s%u", prefix, n);
		ret = dmring_table_put(table, S(key), S(key), -1);
		if (ret > 0 && (printf("%lld \"%s\"\n", (long long)ret, key) < 0 || fflush(stdout)))
			err(1, "stdout");
	}
}

static void fill(int left)
{
	struct dmring_txn *txn;
	char key[32];

	while (left) {
		if (dmring_table_begin(table, &txn))
			errx(1, "%s", dmring_why());
		do {
			sprintf(key, "fill/%d", --left);
			dmring_txn_put(txn, S(key), S("a value of about the usual length"), 0);
		} while (left % 500);
		if (dmring_table_commit(txn, -1) < 0)
			errx(1, "%s", dmring_why());
	}
}

static int create(const char *ring)
{
	struct dmring_table_opts opts = {
		.size = sizeof(opts), .flags = DMRING_TABLE_CREATE | DMRING_TABLE_NOWAIT,
	};
	struct dmring_table_info info;

	if (dmring_table_open(&table, ring, &opts, 0))
		errx(1, "%s", dmring_why());
	while (dmring_table_wait(table, 0, 100) == -ETIMEDOUT)
		warnx("%s", dmring_why());
	if (dmring_table_stat(table, &info, sizeof(info)))
		errx(1, "%s", dmring_why());
	warnx("entries %llu", info.entries);
	return 0;
}

int main(int argc, char **argv)
{
	struct dmring_table_opts opts = { .size = sizeof(opts), .flags = DMRING_TABLE_NOWAIT };
	static char buffer[1 << 20];
	__u64 begin = now_ns();

	if (argc < 3)
		errx(2, "usage: client RING run|final|lease|hold|turns|count|fill|create ARG...");
	if (!strcmp(argv[2], "create"))
		return create(argv[1]);
	setvbuf(stdout, buffer, _IOFBF, sizeof(buffer));
	if (dmring_table_open(&table, argv[1], &opts, 0) || dmring_table_sync(table, 120000) < 0)
		errx(1, "%s", dmring_why());
	id = argv[3];
	if (!strcmp(argv[2], "run"))
		run(argv[4]);
	else if (!strcmp(argv[2], "lease"))
		lease(argv[3]);
	else if (!strcmp(argv[2], "hold"))
		hold(argv[3]);
	else if (!strcmp(argv[2], "turns"))
		take_turns(argv[3]);
	else if (!strcmp(argv[2], "count"))
		count(argv[3]);
	else if (!strcmp(argv[2], "fill"))
		fill(atoi(argv[3]));
	else
		read_all(begin);
	return dmring_table_close(table) ? 1 : 0;
}
