// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of what tables store, and for how long, in process scope
 *
 *   keeper -- its file, in a temporary directory
 *     |  '--- its arena, which a client maps
 *   ring "t"
 */
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include "tables.h"

static char dir[] = "/tmp/dmring-table.XXXXXX", file[64], other[64];

static struct dmring_table *keep(void)
{
	struct dmring_table_opts o = {
		.size = sizeof(o), .flags = CREATE, .scope = DMRING_PROCESS, .file = file,
	};
	struct dmring_table *t;

	ASSERT_EQ(0, dmring_table_open(&t, "t", &o, LONG)) TH_LOG("%s", dmring_why());
	return t;
}

static void remove_files(void)
{
	char command[80];

	sprintf(command, "rm -f %s/*", dir);
	CHECK(!system(command));
}

static off_t size_of(const char *path)
{
	struct stat st;

	CHECK(!stat(path, &st));
	return st.st_size;
}

static int print_stored(const struct dmring_entry *e, uint64_t ttl_ms, void *text)
{
	sprintf(strchr(text, 0), "%s=%s%s ", e->key, e->value, ttl_ms ? "~" : "");
	return 0;
}

static bool file_has(const char *path, const char *wanted)
{
	char text[1000] = "";

	return dmring_table_read_file(path, "t", print_stored, text) > 0 && !strcmp(text, wanted);
}

static void record(struct dmring_table *t, const struct dmring_table_event *ev, void *text)
{
	if (ev->what > DMRING_TABLE_EV_DEL)
		strcat(text, ev->what == DMRING_TABLE_EV_LOADED ? "loaded " : "stale ");
	else
		print(&ev->entry, text);
}

static int64_t put_ttl(struct dmring_table *t, const char *key, uint64_t ms)
{
	return dmring_table_put_ttl(t, S(key), S("v"), DMRING_TABLE_ANY, ms, LONG);
}

static int64_t ttl_of(struct dmring_table *t, const char *key)
{
	struct dmring_txn *txn = begin(t);
	int64_t ms = dmring_txn_ttl(txn, S(key));

	dmring_table_abort(txn);
	return ms;
}

TEST(an_entry_expires_on_time_also_after_its_writer_has_left)
{
	struct dmring_table *a = join(CREATE), *b;
	__u64 before = now_ns();

	CHECK(put_ttl(a, "k", 0) == -EINVAL && put_ttl(a, "k", ~0ULL) == -EINVAL);
	CHECK(put_ttl(a, "short", 300) > 0 && put_ttl(a, "long", 3600000) > 0);
	CHECK(put_ttl(a, "kept", 200) > 0 && put(a, "kept", "for good") > 0);
	b = join(0);
	leave(a, NULL);
	EVENTUALLY(holds(b, "kept=for good long=v "));
	CHECK(now_ns() - before >= 300000000);
	CHECK(ttl_of(b, "long") > 3600000 - 2 * LONG && ttl_of(b, "long") < 3610000);
	CHECK(!ttl_of(b, "kept") && ttl_of(b, "short") == -ENOENT);
	leave(b, NULL);
}

TEST(many_entries_expire_together)
{
	struct dmring_table *t = join(CREATE);
	struct dmring_txn *txn = begin(t);

	for (int i = 0; i < 20000; i++)
		dmring_txn_put_ttl(txn, &i, sizeof(i), S(""), 1 + i % 50);
	CHECK(dmring_table_commit(txn, LONG) > 0);
	EVENTUALLY(!info(t).entries);
	leave(t, NULL);
}

TEST(a_prefix_is_deleted_in_one_transaction)
{
	struct dmring_table *t = join(CREATE);
	char text[200] = "";
	int64_t version;

	put(t, "a", "1");
	put(t, "b", "2");
	put(t, "b/", "3");
	CHECK(lock(t, "b/lock") > 0);
	version = put(t, "c", "4");
	CHECK(dmring_table_watch_from(t, NULL, 0, version, record, text) > 0);
	CHECK(dmring_table_del_prefix(t, S("b"), LONG) == version + 1);
	CHECK(dmring_table_del_prefix(t, S("b"), LONG) == version + 1);
	CHECK(holds(t, "a=1 c=4 ") && !strcmp(text, "b=- b/=- b/lock=- "));
	leave(t, NULL);
}

/* Writes enough for several compactions */
static void churn(struct dmring_table *t, int megabytes)
{
	static char large[DMRING_TABLE_VALUE_MAX];

	for (int i = 0; i < 8 * megabytes; i++)
		CHECK(dmring_table_put(t, S("~"), large, sizeof(large), LONG) > 0);
	CHECK(dmring_table_del(t, S("~"), LONG) > 0);
}

TEST(a_watch_resumes_from_a_version_or_says_that_it_cannot)
{
	struct dmring_table *t = join(CREATE);
	int64_t first = put(t, "k", "1"), last;
	char text[200] = "";

	put(t, "k", "2");
	put(t, "other", "");
	last = dmring_table_del(t, S("k"), LONG);
	CHECK(dmring_table_watch_from(t, S("k"), last + 1, record, text) == -ERANGE);
	CHECK(dmring_table_watch_from(t, S("k"), 1, record, text) == -ERANGE);
	CHECK(dmring_table_watch_from(t, S("k"), first, record, text) > 0);
	churn(t, 20);
	put(t, "k", "3");
	CHECK(!strcmp(text, "k=2 k=- k=3 "));
	CHECK(dmring_table_watch_from(t, S("k"), first, record, text) == -ERANGE &&
	      strstr(dmring_why(), "no longer known"));
	leave(t, NULL);
}

static long resident_mib(void)
{
	FILE *statm = fopen("/proc/self/statm", "r");
	long pages = 0;

	CHECK(fscanf(statm, "%*d %ld", &pages) == 1);
	fclose(statm);
	return pages * getpagesize() >> 20;
}

TEST(an_old_snapshot_stays_valid_memory_and_file_stay_small)
{
	struct dmring_table *keeper = keep(), *client = join(0);
	struct dmring_txn *old;
	struct dmring_entry e;
	long before;

	put(client, "k", "old");
	old = begin(client);
	put(client, "k", "new");
	churn(client, 20);
	before = resident_mib();
	churn(client, 100);
	CHECK(resident_mib() - before < 60 || getenv("SANITIZED"));
	CHECK(size_of(file) < 16 << 20);
	CHECK(!dmring_txn_get(old, S("k"), &e) && !strcmp(e.value, "old"));
	dmring_table_abort(old);
	CHECK(holds(client, "k=new ") && info(client).copies == 1 && file_has(file, "k=new "));
	leave(client, keeper);
}

TEST(a_client_cannot_change_the_keepers_memory)
{
	struct dmring_table *keeper = keep(), *client = join(0);
	int fd = dmt_state_arena(&keeper->session.replica->state)->fd;

	CHECK(!client->session.replica);
	CHECK(mprotect(client->arena->header, 4096, PROT_READ | PROT_WRITE) && errno == EACCES);
	CHECK(mmap(NULL, 4096, PROT_WRITE, MAP_SHARED, fd, 0) == MAP_FAILED);
	CHECK(write(fd, "", 1) < 0 && ftruncate(fd, 0));
	leave(client, keeper);
}

static void fill(struct dmring_table *t, int count)
{
	static char value[1000];

	while (count) {
		struct dmring_txn *txn = begin(t);

		do {
			count--;
			dmring_txn_put(txn, &count, sizeof(count), value, sizeof(value), 0);
		} while (count % 500);
		CHECK(dmring_table_commit(txn, LONG) > 0);
	}
}

static bool has_all(struct dmring_table *t, int count)
{
	while (count--)
		if (dmring_table_get(t, &count, sizeof(count), NULL, 0, NULL) != 1000)
			return false;
	return true;
}

TEST(a_table_of_40_mb_is_copied_stored_and_restored)
{
	struct dmring_table *a = join(CREATE), *keeper;

	fill(a, 40000);
	CHECK(has_all(a, 40000));
	keeper = keep();
	put(keeper, "last", "");
	leave(a, keeper);
	keeper = keep();
	CHECK(has_all(keeper, 40000) && info(keeper).entries == 40001);
	leave(keeper, NULL);
}

TEST(a_client_waits_for_its_only_keeper_and_loses_its_lock)
{
	struct dmring_table *keeper = keep(), *client = join(0);
	char text[200] = "";
	int64_t token;

	put(client, "k", "1");
	put(client, "replaced", "");
	CHECK(put_ttl(client, "session", 3600000) > 0);
	CHECK(dmring_table_put_if(client, S("replaced"), S(""), DMRING_TABLE_ANY,
				  DMRING_TABLE_LEASE, LONG) > 0);
	token = dmring_table_lock(client, S("lock"), S(""), LONG);
	CHECK(dmring_table_lock_until(client, S("lock"), token) > 0);
	CHECK(dmring_table_lock(keeper, S("lock"), S(""), 0) == -EAGAIN);
	CHECK(file_has(file, "k=1 session=v~ "));
	CHECK(dmring_table_watch(client, S("k"), record, text) > 0);
	leave(keeper, NULL);
	EVENTUALLY(dmring_table_lock_until(client, S("lock"), token) == -ENOLCK);
	CHECK(dmring_table_put(client, S("k"), S("never"), SHORT) == -ENOLCK);
	dmring_table_lock_leave(client, S("lock"), token);
	CHECK(dmring_table_put(client, S("k"), S("never"), SHORT) == -ETIMEDOUT);
	keeper = keep();
	CHECK(dmring_table_lock(client, S("lock"), S(""), LONG) > token);
	put(client, "k", "2");
	CHECK(!strcmp(text, "loaded stale loaded k=2 ") && ttl_of(client, "session") > 0);
	leave(client, keeper);
}

TEST(a_write_under_a_lock_fails_before_and_after_a_restore)
{
	struct dmring_table *keeper = keep(), *client = join(0);

	CHECK(dmring_table_lock(client, S("lock"), S(""), LONG) > 0);
	put(client, "k", "1");
	leave(keeper, NULL);
	EVENTUALLY(!info(client).session);
	CHECK(dmring_table_put(client, S("k"), S("2"), -1) == -ENOLCK);

	keeper = keep();
	CHECK(holds(client, "k=1 ") && dmring_table_put(client, S("k"), S("2"), -1) == -ENOLCK);
	leave(client, keeper);
}

TEST(a_keeper_receives_nothing_and_sends_its_arena_only_after_a_proof)
{
	struct dmt_msg join_7 = {
		.type = DMT_JOIN, .session = 7, .ref = 7, .join.flags = DMT_NO_COPY | DMT_CLIENT,
	};
	struct dmring_table *keeper = keep(), *other = join(0);
	struct dmt_client c = { .fd = socket(AF_UNIX, SOCK_DGRAM, 0) };
	struct dmt_link dead = { 0 }, mute = { 0 };
	struct sockaddr_un at;
	__u64 id = keeper->session.replica->server.id;

	CHECK(other->session.client.arena && !other->session.replica);
	CHECK(sendto(c.fd, "", 1, MSG_NOSIGNAL, &at, dmt_server_address(&at, id)) < 0);
	/* A stranger has the name of a client that died, but cannot send the second JOIN. */
	CHECK(!bind(c.fd, &at, dmt_server_address(&at, 7)));
	CHECK(!setsockopt(c.fd, SOL_SOCKET, SO_PASSCRED, &(int){ 1 }, sizeof(int)));
	CHECK(!dmt_link_init(&dead, "t", &(struct dmring_table_opts){ .scope = DMRING_PROCESS }));
	CHECK(!dmt_link_open(&dead));
	CHECK(!dmt_link_send_join(&dead, &join_7, NULL));
	c.keeper = id;
	EVENTUALLY(!dmt_client_check(&c, &mute, false) && !c.keeper);
	CHECK(send(c.fd, "", 1, MSG_NOSIGNAL) < 0 && errno == EPIPE);
	put(other, "k", "secret");
	CHECK(recv(c.fd, &id, sizeof(id), MSG_DONTWAIT) < 0 && errno == EAGAIN);
	dmt_client_close(&c);
	dmt_link_close(&dead);
	leave(other, keeper);
}

/* Returns the time until which @t may rely on the lock */
static int64_t take_lock(struct dmring_table *t, int64_t promised)
{
	int64_t token = dmring_table_lock(t, S("lock"), S(""), LONG), until;

	CHECK(token > 0 && (int64_t)boottime_ns() >= promised);
	until = dmring_table_lock_until(t, S("lock"), token);
	CHECK(until > promised);
	return until;
}

static void count_leases(const struct dmt_presence *p, void *count)
{
	*(int *)count += p->leases;
}

/* The number of handles whose status shows leases */
static int with_leases(struct dmring_table *t)
{
	int count = 0;

	CHECK(!dmt_status_survey(&t->link, count_leases, &count));
	return count;
}

TEST(no_lock_passes_on_within_the_time_that_its_holder_was_promised)
{
	struct dmt_msg new_session = { .type = DMT_JOIN, .session = 7, .join.flags = DMT_NO_COPY };
	struct dmring_table *keeper = keep(), *first = join(0), *second = join(0);
	int64_t until = take_lock(first, 0);

	CHECK(!dmt_link_send_join(&first->link, &new_session, NULL));
	until = take_lock(second, until);
	leave(keeper, NULL);
	keeper = keep();
	take_lock(keeper, until);
	CHECK(with_leases(keeper) && dmring_table_del(keeper, S("lock"), LONG) > 0);
	EVENTUALLY(!with_leases(keeper));
	leave(first, second);
	leave(keeper, NULL);
}

static void write_other(const char *data, size_t len)
{
	int fd = open(other, O_WRONLY | O_CREAT | O_TRUNC, 0600);

	CHECK(write(fd, data, len) == (ssize_t)len && !close(fd));
}

static size_t read_file(char *data, size_t size)
{
	int fd = open(file, O_RDONLY);
	ssize_t len = read(fd, data, size);

	CHECK(len > 0 && (size_t)len < size && !close(fd));
	return len;
}

/* The header of the older file vouches for less, as after a power failure. */
TEST(a_cut_or_changed_file_is_rejected_and_a_torn_last_commit_is_dropped)
{
	static char old[8192], new[8192];
	struct dmring_table *t = keep();
	size_t old_len, new_len, len, accepted = 0;
	char text[100];

	put(t, "a", "1");
	leave(t, NULL);
	old_len = read_file(old, sizeof(old));
	t = keep();
	put(t, "b", "2");
	leave(t, NULL);
	new_len = read_file(new, sizeof(new));
	for (len = 1; len < new_len; len++) {
		write_other(new, len);
		CHECK(dmring_table_read_file(other, "t", print_stored, text) == -EBADMSG);
	}
	for (len = DMT_FILE_HEADER; len < new_len; len++) {
		new[len] ^= 4;
		write_other(new, new_len);
		CHECK(dmring_table_read_file(other, "t", print_stored, text) == -EBADMSG);
		new[len] ^= 4;
	}
	memcpy(new, old, DMT_FILE_HEADER);
	for (len = old_len; len < new_len; len++) {
		write_other(new, len);
		accepted += dmring_table_read_file(other, "t", print_stored, text) != -EBADMSG;
		CHECK(!truncate(other, sizeof(new)));
		CHECK(file_has(other, "a=1 ") || file_has(other, "a=1 b=2 "));
	}
	/* A copy that is cut is rejected, except at the end of a commit. A keeper takes it. */
	CHECK(accepted < (new_len - old_len) / 32);
	CHECK(!truncate(other, new_len - 1) && !rename(other, file));
	leave(keep(), NULL);
	CHECK(file_has(file, "a=1 ") || file_has(file, "a=1 b=2 "));
}

/* The file grows in advance, so these copies have its size. */
TEST(a_file_that_is_overwritten_with_an_older_copy_is_written_again)
{
	static char old[65536];
	struct dmring_table *t = keep();
	static char value[20000];
	size_t len;
	int fd;

	for (int i = 0; i < 5; i++) {
		CHECK(dmring_table_put(t, S("a"), value, sizeof(value), LONG) > 0);
		len = read_file(old, sizeof(old));
		put(t, "a", "1");
		put(t, "k", "lost");
		fd = open(file, O_WRONLY);
		CHECK(write(fd, old, len) == (ssize_t)len && !close(fd));
		put(t, "k", "kept");
		CHECK(file_has(file, "a=1 k=kept "));
	}
	leave(t, NULL);
}

TEST(a_backup_is_one_snapshot_and_versions_grow_after_it_is_put_back)
{
	struct dmring_table *t = keep();
	struct dmring_txn *txn;
	int64_t version;

	put(t, "k", "saved");
	CHECK(lock(t, "lock") > 0);
	txn = begin(t);
	version = put(t, "k", "later");
	CHECK(dmring_txn_backup(txn, file) == -EBUSY && !dmring_txn_backup(txn, other));
	dmring_table_abort(txn);
	leave(t, NULL);
	CHECK(!rename(other, file));
	t = keep();
	CHECK(holds(t, "k=saved ") && put(t, "k", "again") > version);
	CHECK(dmring_table_advance(t, 1ULL << 52, LONG) == 1LL << 52);
	CHECK(put(t, "k", "") > 1LL << 52);
	leave(t, NULL);
}

int main(int argc, char **argv)
{
	int status;

	if (!mkdtemp(dir))
		return 1;
	sprintf(file, "%s/db", dir);
	sprintf(other, "%s/other", dir);
	kself.cleanup = remove_files;
	status = test_harness_run(argc, argv);
	return rmdir(dir) ?: status;
}
