// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of entries that have expired and are not deleted yet, in process scope
 *
 * The replicas' timers are disabled here, so only a transaction can delete an entry. Each handle
 * has a replica of its own.
 */
#include "tables.h"

#define HOUR	3600000

int __wrap_dmt_expire(struct dmt_replica *r)
{
	return INT_MAX;
}

int __wrap_dmt_client_connect(struct dmt_client *c, struct dmt_link *l, __u64 socket, __u64 session)
{
	return -ECONNREFUSED;
}

static bool is_visible(struct dmring_table *t, const char *key)
{
	return dmring_table_get(t, S(key), NULL, 0, NULL) >= 0;
}

static bool is_stored(struct dmring_table *t, const char *key)
{
	struct dmring_txn *txn = begin(t);
	bool found = dmt_tree_find(dmt_root(txn->snap.rev), DMT_BYTES(key, strlen(key)));

	dmring_table_abort(txn);
	return found;
}

static int64_t put_ttl(struct dmring_table *t, const char *key, uint64_t ms)
{
	int64_t version = dmring_table_put_ttl(t, S(key), S("v"), DMRING_TABLE_ANY, ms, LONG);

	CHECK(version > 0);
	return version;
}

static int64_t put_expired(struct dmring_table *t, const char *key)
{
	int64_t version = put_ttl(t, key, 1);

	EVENTUALLY(!is_visible(t, key));
	CHECK(is_stored(t, key));
	return version;
}

static int64_t put_if(struct dmring_table *t, const char *key, uint64_t version)
{
	return dmring_table_put_if(t, S(key), S("new"), version, 0, LONG);
}

static void list_loaded(struct dmring_table *t, const struct dmring_table_event *ev, void *text)
{
	if (ev->what == DMRING_TABLE_EV_LOADED)
		CHECK(!dmring_table_each(t, NULL, 0, print, text));
}

TEST(no_read_shows_an_expired_entry)
{
	char listed[100] = "", watched[100] = "", compared[100] = "";
	struct dmring_table *t = join(CREATE);
	struct dmring_txn *txn;
	struct dmring_entry e;
	uint64_t version;

	put(t, "a", "1");
	put_ttl(t, "c", HOUR);
	put_expired(t, "b");
	CHECK(dmring_table_get_local(t, S("b"), NULL, 0, &version) == -ENOENT && !version);
	CHECK(holds(t, "a=1 c=v ") && info(t).entries == 2);
	CHECK(dmring_table_watch(t, NULL, 0, list_loaded, watched) > 0);
	CHECK(!strcmp(watched, "a=1 c=v "));

	txn = begin(t);
	CHECK(dmring_txn_get(txn, S("b"), &e) == -ENOENT && dmring_txn_ttl(txn, S("b")) == -ENOENT);
	CHECK(dmring_txn_ttl(txn, S("c")) <= HOUR && dmring_txn_ttl(txn, S("c")) > HOUR - 2 * LONG);
	CHECK(!dmring_txn_each(txn, NULL, 0, print, listed) && !strcmp(listed, "a=1 c=v "));
	CHECK(!dmring_txn_diff(NULL, txn, print, compared) && !strcmp(compared, "a=1 c=v "));
	dmring_table_abort(txn);
	CHECK(is_stored(t, "b"));
	leave(t, NULL);
}

TEST(an_entry_is_not_hidden_early)
{
	struct dmring_table *t = join(CREATE);

	for (int ms = 1; ms < 20; ms++) {
		__u64 before = boottime_ns();

		put_ttl(t, "k", ms);
		while (dmring_table_get_local(t, S("k"), NULL, 0, NULL) >= 0)
			CHECK(boottime_ns() - before < LONG * 1000000ULL);
		CHECK(boottime_ns() - before >= ms * 1000000ULL);
	}
	leave(t, NULL);
}

TEST(conditions_take_an_expired_entry_for_absent)
{
	struct dmring_table *t = join(CREATE), *other = join(0);

	CHECK(put_if(t, "version", put_expired(t, "version")) == -EAGAIN);
	put_expired(t, "present");
	CHECK(put_if(t, "present", DMRING_TABLE_PRESENT) == -EAGAIN);
	put_expired(t, "absent");
	CHECK(put_if(t, "absent", DMRING_TABLE_ABSENT) > 0);
	CHECK(holds(t, "absent=new ") && holds(other, "absent=new "));
	leave(t, other);
}

TEST(an_expired_entry_or_lock_blocks_no_lock_and_no_put)
{
	const char *value = "token=7 ttl_ms=1 ";
	struct dmring_table *t = join(CREATE);

	CHECK(dmring_table_put_ttl(t, S("http"), S(value), DMRING_TABLE_ANY, 1, LONG) > 0);
	EVENTUALLY(!is_visible(t, "http"));
	put(t, "http", "data");

	put_expired(t, "k");
	CHECK(dmring_table_lock(t, S("k"), S("mine"), 0) > 0 && holds(t, "http=data k=mine "));
	leave(t, NULL);
}

TEST(a_transaction_that_has_seen_no_entry_commits_at_the_first_attempt)
{
	struct dmring_table *t = join(CREATE), *other = join(0);
	struct dmring_txn *txn, *second;
	struct dmring_entry e;
	char text[100] = "";

	put(t, "p/a", "1");
	put_expired(t, "p/b");
	put_expired(t, "p/c");
	put_expired(t, "k");
	put_expired(t, "unread");
	txn = begin(t);
	second = begin(t);
	CHECK(dmring_txn_get(txn, S("k"), &e) == -ENOENT);
	CHECK(!dmring_txn_each(txn, S("p/"), print, text) && !strcmp(text, "p/a=1 "));
	CHECK(!dmring_txn_put(txn, S("x"), S("1"), 0));

	/* Deleting a hidden entry is no conflict. */
	CHECK(dmring_txn_get(second, S("p/b"), &e) == -ENOENT);
	CHECK(dmring_table_commit(second, LONG) > 0 && !is_stored(t, "p/b"));
	CHECK(dmring_table_commit(txn, LONG) > 0);
	CHECK(is_stored(t, "unread") && (__s64)info(t).version == dmring_table_sync(other, LONG));
	leave(t, other);
}

TEST(a_new_value_survives_a_transaction_that_saw_the_key_expired)
{
	struct dmring_table *t = join(CREATE);
	struct dmring_txn *txn;
	struct dmring_entry e;

	put_expired(t, "k");
	txn = begin(t);
	CHECK(dmring_txn_get(txn, S("k"), &e) == -ENOENT);
	CHECK(!dmring_txn_put(txn, S("k"), S("1"), 0));
	put(t, "k", "2");
	CHECK(dmring_table_commit(txn, LONG) == -EAGAIN && holds(t, "k=2 "));
	leave(t, NULL);
}

/* Returns a transaction that began before "k" expired. */
static struct dmring_txn *begin_before_expiry(struct dmring_table *t, struct dmring_entry *e)
{
	for (int ms = 20; ms < LONG; ms *= 2) {
		struct dmring_txn *txn;

		put_ttl(t, "k", ms);
		txn = begin(t);
		if (!dmring_txn_get(txn, S("k"), e))
			return txn;
		dmring_table_abort(txn);
	}
	return NULL;
}

TEST(a_snapshot_keeps_an_entry_but_cannot_renew_it_after_its_expiry)
{
	struct dmring_table *t = join(CREATE);
	struct dmring_entry e;
	struct dmring_txn *txn = begin_before_expiry(t, &e), *later;
	char text[100] = "";

	EVENTUALLY(!is_visible(t, "k"));
	CHECK(!dmring_txn_get(txn, S("k"), &e));
	later = begin(t);
	CHECK(!dmring_txn_diff(txn, later, print, text) && !strcmp(text, "k=- "));
	dmring_table_abort(later);

	CHECK(!dmring_txn_put_ttl(txn, S("k"), S("renewed"), HOUR));
	CHECK(dmring_table_commit(txn, LONG) == -EAGAIN && holds(t, ""));
	leave(t, NULL);
}

TEST(a_backup_lacks_an_expired_entry)
{
	struct dmring_table *t = join(CREATE);
	char path[] = "/tmp/dmring-table.XXXXXX";
	struct dmring_txn *txn;
	struct dmt_state s;
	struct dmt_file f;

	put_ttl(t, "long", HOUR);
	put_expired(t, "short");
	txn = begin(t);
	CHECK(!close(mkstemp(path)) && !dmring_txn_backup(txn, path));
	dmring_table_abort(txn);

	dmt_state_init(&s);
	CHECK(!dmt_file_open(&f, path, "t", false) && !dmt_file_load(&f, &s) && !unlink(path));
	CHECK(dmt_tree_count(dmt_state_root(&s)) == 1);
	dmt_file_close(&f);
	dmt_state_clear(&s);
	leave(t, NULL);
}

static struct dmring_table *keep(const char *path)
{
	struct dmring_table_opts o = { .size = sizeof(o), .scope = DMRING_PROCESS, .file = path };
	struct dmring_table *t;

	ASSERT_EQ(0, dmring_table_open(&t, "t", &o, LONG)) TH_LOG("%s", dmring_why());
	return t;
}

/* Makes the entry expire later in @t's replica, as if that had applied its commit late. */
static void delay_expiry(struct dmring_table *t, const char *key)
{
	struct dmring_txn *txn = begin(t);
	const struct dmt_entry *e = dmt_tree_find(txn->view.root, DMT_BYTES(key, strlen(key)));

	((struct dmt_entry *)e)->expires += HOUR;
	dmring_table_abort(txn);
}

TEST(a_copy_from_a_late_replica_does_not_bring_an_entry_back)
{
	char dir[] = "/tmp/dmring-table.XXXXXX", path[64], command[80];
	struct dmring_table *late = join(CREATE), *keeper;

	CHECK(mkdtemp(dir));
	sprintf(path, "%s/db", dir);
	keeper = keep(path);
	put_expired(keeper, "k");
	put(keeper, "other", "1");
	delay_expiry(late, "k");
	CHECK(is_visible(late, "k"));

	leave(keeper, NULL);
	keeper = keep(path);
	CHECK(holds(keeper, "other=1 ") && is_stored(keeper, "k"));

	leave(keeper, late);
	sprintf(command, "rm -r %s", dir);
	CHECK(!system(command));
}

TEST_HARNESS_MAIN
