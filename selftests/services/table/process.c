// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of tables in process scope, which cover the library's logic without a kernel
 *
 *   handle a --.
 *   handle b --+-- ring "t" -- a plain member, which sends invalid messages
 *   ...      --'
 */
#include "tables.h"
#include "store/lookup.h"

#define THREADS		8

static struct dmring *plain_member(void)
{
	struct dmring_opts o = {
		.size = sizeof(o), .flags = DMRING_SEND_ONLY, .scope = DMRING_PROCESS,
	};
	struct dmring *r;

	CHECK(!dmring_attach(&r, "t", &o));
	return r;
}

/* Send through the link of @t, to keep the total order */
static void inject(struct dmring_table *t, struct dmt_buf *msg)
{
	CHECK(!dmt_link_send(&t->link, msg));
	dmt_buf_free(msg);
}

static void in_threads(void *(*fn)(void *), void *arg, void **results)
{
	pthread_t threads[THREADS];

	for (int i = 0; i < THREADS; i++)
		CHECK(!pthread_create(&threads[i], NULL, fn, arg));
	for (int i = 0; i < THREADS; i++)
		pthread_join(threads[i], results ? &results[i] : NULL);
}

TEST(versions_and_conditional_writes)
{
	struct dmring_table *a = join(CREATE);
	int64_t first = put(a, "k", "hello");
	struct dmring_table *b = join(0);
	char buf[4] = "";
	uint64_t seen;

	CHECK(dmring_table_get(b, S("k"), buf, 3, &seen) == 5 && !strcmp(buf, "hel"));
	CHECK(seen == (uint64_t)first && seen < 1ULL << 53);
	CHECK(dmring_table_wait(b, first, SHORT) == -ETIMEDOUT);
	CHECK(dmring_table_put_if(b, S("k"), S("2"), first, 0, LONG) == first + 1);
	CHECK(dmring_table_wait(a, first, LONG) == first + 1);
	CHECK(dmring_table_put_if(a, S("k"), S("3"), first, 0, LONG) == -EAGAIN);
	CHECK(dmring_table_del_if(a, S("k"), DMRING_TABLE_PRESENT, LONG) > 0);
	CHECK(dmring_table_del_if(b, S("k"), DMRING_TABLE_PRESENT, LONG) == -EAGAIN);
	CHECK(dmring_table_get(b, S("k"), NULL, 0, NULL) == -ENOENT);
	leave(a, b);
	CHECK(try_open(&a, 0, NULL) == -ESRCH && !a && strstr(dmring_why(), "nobody holds"));
}

TEST(sizes_at_and_over_the_limits_binary_keys)
{
	static char big[DMRING_TABLE_VALUE_MAX + 1] = "\0\xff", back[sizeof(big)];
	struct dmring_table *a = join(CREATE), *b;
	struct dmring_txn *txn = begin(a);

	CHECK(!dmring_txn_put(txn, S("half"), S("x"), 0));
	CHECK(dmring_txn_put(txn, S("k"), big, sizeof(big), 0) == -EMSGSIZE);
	CHECK(dmring_table_commit(txn, LONG) == -EMSGSIZE);
	CHECK(dmring_table_put(a, S(""), S("x"), LONG) == -EINVAL);
	CHECK(dmring_table_put(a, big, DMRING_TABLE_KEY_MAX + 1, S("x"), LONG) == -ENAMETOOLONG);
	CHECK(holds(a, ""));
	CHECK(dmring_table_put(a, big, DMRING_TABLE_KEY_MAX, big, sizeof(big) - 1, LONG) > 0);
	b = join(0);
	CHECK(dmring_table_get(b, big, DMRING_TABLE_KEY_MAX, back, sizeof(back), NULL) ==
	      DMRING_TABLE_VALUE_MAX && !memcmp(big, back, sizeof(big)));
	CHECK(dmring_table_get(b, big, 1, NULL, 0, NULL) == -ENOENT);
	leave(a, b);
}

/* The model: keys "00" to "99"; a value of 0 means absent */
struct model {
	int value[100];
};

static void write_at_random(struct dmring_txn *txn, struct model *m)
{
	static int count;
	char key[12], value[12];

	for (int n = rand() % 4; n; n--) {
		int k = rand() % 100;

		m->value[k] = rand() % 2 ? ++count : 0;
		sprintf(key, "%02d", k);
		sprintf(value, "%d", m->value[k]);
		CHECK(!(m->value[k] ? dmring_txn_put(txn, S(key), S(value), 0) :
				      dmring_txn_del(txn, S(key))));
	}
}

static int apply(const struct dmring_entry *e, void *model)
{
	int *slot = &((struct model *)model)->value[atoi(e->key)], value = atoi(e->value ?: "0");

	CHECK(*slot != value);
	*slot = value;
	return 0;
}

static void check_listing(struct dmring_txn *txn, const struct model *m, int tens)
{
	char prefix = '0' + tens, got[200] = "", wanted[200] = "";

	for (int k = tens * 10; k < tens * 10 + 10; k++)
		if (m->value[k])
			sprintf(strchr(wanted, 0), "%02d=%d ", k, m->value[k]);
	CHECK(!dmring_txn_each(txn, &prefix, 1, print, got) && !strcmp(got, wanted));
}

static void model_step(struct dmring_table *t, struct model *m)
{
	struct dmring_txn *reader = begin(t), *writer = begin(t);
	int tens = rand() % 10, k = rand() % 100;
	char key[12], value[12] = "";
	struct model old = *m;
	struct dmring_entry e;
	bool conflict;

	write_at_random(writer, m);
	check_listing(writer, m, tens);
	CHECK(dmring_table_commit(writer, LONG) > 0);
	sprintf(key, "%02d", k);
	dmring_table_get(t, S(key), value, sizeof(value), NULL);
	CHECK(atoi(value) == m->value[k]);
	CHECK((dmring_txn_get(reader, S(key), &e) ? 0 : atoi(e.value)) == old.value[k]);
	check_listing(reader, &old, tens);
	conflict = old.value[k] != m->value[k] ||
		   memcmp(&old.value[tens * 10], &m->value[tens * 10], 10 * sizeof(int));
	writer = begin(t);
	CHECK(!dmring_txn_diff(reader, writer, apply, &old) && !memcmp(&old, m, sizeof(old)));
	dmring_table_abort(writer);
	CHECK((dmring_table_commit(reader, LONG) == -EAGAIN) == conflict);
}

TEST(reads_listings_conflicts_and_diffs_agree_with_a_model)
{
	struct dmring_table *t = join(CREATE);
	struct model m = { 0 };

	for (int i = 0; i < 3000 && !kself_has_failed(); i++)
		model_step(t, &m);
	leave(t, NULL);
}

/* Sets "a" and "z" to the next number */
static int64_t count_up(struct dmring_table *t)
{
	struct dmring_txn *txn = begin(t);
	struct dmring_entry e;
	char value[12];

	sprintf(value, "%d", dmring_txn_get(txn, S("a"), &e) ? 1 : atoi(e.value) + 1);
	dmring_txn_put(txn, S("a"), S(value), 0);
	dmring_txn_put(txn, S("z"), S(value), 0);
	return dmring_table_commit(txn, LONG);
}

static void *open_and_count(void *unused)
{
	struct dmring_table *t;

	CHECK(!try_open(&t, CREATE, NULL));
	while (count_up(t) == -EAGAIN)
		;
	return t;
}

TEST(eight_concurrent_creators_get_the_same_table)
{
	void *tables[THREADS];

	for (int round = 0; round < 10; round++) {
		in_threads(open_and_count, NULL, tables);
		for (int i = 0; i < THREADS; i++) {
			CHECK(holds(tables[i], "a=8 z=8 ") && info(tables[i]).copies == 1);
			leave(tables[i], NULL);
		}
	}
}

static void *count_often(void *t)
{
	for (int i = 0; i < 200; i++)
		while (count_up(t) == -EAGAIN)
			;
	return NULL;
}

TEST(threads_commit_on_one_handle)
{
	struct dmring_table *t = join(CREATE);

	in_threads(count_often, t, NULL);
	CHECK(holds(t, "a=1600 z=1600 "));
	leave(t, NULL);
}

static bool stop;

/* Keys are the numbers from 0 to @count - 1, between "\0" and "\xff" x 5 */
static void write_many(struct dmring_table *t, int count)
{
	struct dmring_txn *txn = begin(t);

	for (int i = 0; i < count; i++)
		dmring_txn_put(txn, &i, sizeof(i), S("value"), 0);
	dmring_txn_put(txn, "", 1, S(""), 0);
	dmring_txn_put(txn, S("\xff\xff\xff\xff\xff"), S(""), 0);
	CHECK(dmring_table_commit(txn, LONG) > 0);
}

static void *read_both_ends(void *t)
{
	uint64_t first, last;

	while (!load_relaxed(&stop) && !kself_has_failed()) {
		CHECK(!dmring_table_get(t, "", 1, NULL, 0, &first));
		CHECK(!dmring_table_get(t, S("\xff\xff\xff\xff\xff"), NULL, 0, &last));
		CHECK(last >= first);
		usleep(20);
	}
	return NULL;
}

TEST(a_reader_never_sees_half_of_a_transaction)
{
	struct dmring_table *t = join(CREATE);
	pthread_t reader;

	write_many(t, 15000);
	CHECK(!pthread_create(&reader, NULL, read_both_ends, t));
	for (int i = 0; i < 40; i++)
		write_many(t, 5000);
	store_relaxed(&stop, true);
	pthread_join(reader, NULL);
	leave(t, NULL);
}

static void *keep_counting(void *t)
{
	while (!load_relaxed(&stop))
		CHECK(count_up(t) > 0);
	return NULL;
}

static int also_in(const struct dmring_entry *e, void *t)
{
	uint64_t version;

	return dmring_table_get(t, e->key, e->key_len, NULL, 0, &version) != (ssize_t)e->len ||
	       version != e->version;
}

TEST(a_copy_made_under_load_is_exact)
{
	struct dmring_table *a = join(CREATE), *b;
	pthread_t writer;

	write_many(a, 50000);
	CHECK(!pthread_create(&writer, NULL, keep_counting, a));
	b = join(0);
	store_relaxed(&stop, true);
	pthread_join(writer, NULL);
	CHECK(dmring_table_sync(b, LONG) > 0 && info(a).entries == info(b).entries);
	CHECK(!dmring_table_each(a, NULL, 0, also_in, b));
	leave(a, b);
}

TEST(leases_end_with_their_handle)
{
	struct dmring_table *a = join(CREATE), *b;
	int64_t token = lock(a, "one");

	CHECK(token > 0 && lock(a, "two") > 0);
	b = join(0);
	CHECK(lock(b, "one") == -EAGAIN);
	put(b, "two", "mine");
	leave(a, NULL);
	CHECK(holds(b, "two=mine ") && lock(b, "one") > token);
	leave(b, NULL);
}

static void *take_turn(void *letter)
{
	struct dmring_table *t = join(0);
	char order[8] = "";

	CHECK(dmring_table_lock(t, S("lock"), S(""), LONG) > 0);
	dmring_table_get(t, S("order"), order, sizeof(order) - 1, NULL);
	put(t, "order", strncat(order, letter, 1));
	leave(t, NULL);
	return NULL;
}

static bool has_tickets(struct dmring_table *t, __u32 count)
{
	struct dmring_txn *txn = begin(t);
	const struct dmt_node *root = dmt_root(txn->snap.rev);
	__u32 marks = dmt_tree_summary(root, (struct dmt_bytes){ S(DMT_MARK_PREFIX) }).count;
	bool has = dmt_tree_summary(root, DMT_TICKETS).count == marks + count;

	dmring_table_abort(txn);
	return has;
}

TEST(locks_are_granted_in_order_and_a_stopped_contender_is_passed)
{
	struct dmring_table *t = join(CREATE);
	int64_t token = dmring_table_lock(t, S("lock"), S("l"), 0);
	pthread_t threads[5];
	char stopped[64];

	sprintf(stopped, DMT_TICKET_PREFIX "%016llx", dmt_lock_hash(DMT_BYTES("lock", 4)));
	CHECK(token > 0 && lock(t, stopped) > 0);
	for (int i = 0; i < 5; i++) {
		CHECK(!pthread_create(&threads[i], NULL, take_turn, &"abcde"[i]));
		EVENTUALLY(has_tickets(t, i + 2));
	}
	CHECK(dmring_table_lock(t, S("lock"), S(""), SHORT) == -EAGAIN);
	EVENTUALLY(has_tickets(t, 6));
	CHECK(holds(t, "lock=l ") && info(t).entries == 1);
	CHECK(dmring_table_del_if(t, S("lock"), token, LONG) > 0);
	token = dmring_table_lock(t, S("lock"), S("l"), LONG);
	CHECK(token > 0 && holds(t, "lock=l order=abcde ") && has_tickets(t, 0));
	for (int i = 0; i < 5; i++)
		pthread_join(threads[i], NULL);
	leave(t, NULL);
}

static int is_live(const struct dmring_member_status *s, void *arg)
{
	return s->state ? 0 : -EAGAIN;
}

TEST(leases_end_even_if_their_owners_departure_is_not_reported)
{
	struct dmt_op op = { .code = DMT_OP_LEASE, .key = { S("dead") } };
	struct dmring_table *t = join(CREATE);
	struct dmt_buf msg = { 0 };
	int64_t token = lock(t, "live");

	/* The live replica has no status either, but it answers the probe. */
	EVENTUALLY(dmring_status_each(t->link.ring, is_live, NULL) == 1);
	CHECK(!dmring_status_set(t->link.ring, 0, 0, ""));
	dmt_write_head(&msg, DMT_JOIN, 7, 7);
	dmt_write_join(&msg, &(struct dmt_join){ .member = 99 });
	inject(t, &msg);
	dmt_write_head(&msg, DMT_TXN, 7, 1);
	dmt_write_op(&msg, &op);
	inject(t, &msg);
	EVENTUALLY(holds(t, "live=l "));
	CHECK(dmring_table_sync(t, LONG) == token + 2);
	leave(t, NULL);
}

static void record(struct dmring_table *t, const struct dmring_table_event *ev, void *text)
{
	CHECK(dmring_table_sync(t, LONG) == -EDEADLK && dmring_table_close(t) == -EDEADLK);
	CHECK(info(t).version == ev->version);
	if (ev->what == DMRING_TABLE_EV_STALE)
		CHECK(dmring_table_get(t, S("x"), NULL, 0, NULL) ==
		      (t->opts.flags & DMRING_TABLE_STALE_OK ? 1 : -ESTALE));
	if (ev->what > DMRING_TABLE_EV_DEL)
		strcat(text, ev->what == DMRING_TABLE_EV_LOADED ? "loaded " : "stale ");
	else
		print(&ev->entry, text);
	strcat(text, ev->more ? "+ " : "");
}

static void watch_with(__u32 flags)
{
	struct dmring_table *a = join(CREATE), *b = join(flags);
	struct dmring_txn *txn = begin(a), *old = begin(b);
	char text[200] = "";
	int watch = dmring_table_watch(b, S("w"), record, text);

	dmring_txn_put(txn, S("w1"), S("1"), 0);
	dmring_txn_put(txn, S("w2"), S("2"), 0);
	dmring_txn_put(txn, S("x"), S("3"), 0);
	CHECK(dmring_table_commit(txn, LONG) > 0 && dmring_table_del(a, S("w1"), LONG) > 0);
	CHECK(lock(b, "lease") > 0);
	make_stale(b);
	CHECK(holds(b, "w2=2 x=3 ") && info(b).copies == 2);
	CHECK(dmring_table_commit(old, LONG) == -EAGAIN);
	CHECK(!dmring_table_unwatch(b, watch) && dmring_table_unwatch(b, watch) == -ENOENT);
	put(b, "w3", "unseen");
	CHECK(!strcmp(text, "loaded w1=1 + w2=2 w1=- stale loaded "));
	leave(a, b);
}

TEST(watches_see_changes_a_stale_replica_and_its_new_copy)
{
	watch_with(0);
	watch_with(DMRING_TABLE_STALE_OK);
}

TEST(the_last_replica_survives_becoming_stale)
{
	struct dmring_table *t = join(CREATE);

	put(t, "k", "v");
	make_stale(t);
	CHECK(holds(t, "k=v ") && info(t).copies == 2);
	leave(t, NULL);
}

TEST(a_bootstrap_message_from_a_finished_round_is_ignored)
{
	struct dmring_table *t = join(CREATE);

	CHECK(lock(t, "k") > 0 && !dmt_link_send_head(&t->link, DMT_FOUND, 7, 7));
	CHECK(holds(t, "k=l ") && info(t).copies == 1);
	leave(t, NULL);
}

TEST(no_empty_table_is_created_while_a_replica_is_stopped)
{
	struct dmring_table *a = join(CREATE), *b;

	pause_replica(a);
	b = join(CREATE | NOWAIT);
	EVENTUALLY(dmring_table_wait(b, 0, SHORT) == -ETIMEDOUT &&
		   strstr(dmring_why(), "answered"));
	resume_replica();
	CHECK(holds(b, "pause= "));
	leave(a, b);
}

TEST(a_stopped_donor_is_skipped)
{
	struct dmring_table *a = join(CREATE), *b = join(0), *c;

	pause_replica(a);
	c = join(0);
	CHECK(holds(c, "pause= "));
	resume_replica();
	leave(a, b);
	leave(c, NULL);
}

/* Send a put without waiting for its outcome */
static void post(struct dmring_table *t, const char *key, const char *value, __u64 version)
{
	CHECK(dmring_table_put_if(t, S(key), S(value), version, 0, 0) == -EINPROGRESS);
}

static void *contend(void *t)
{
	return (void *)(long)(lock(t, "lock") > 0);
}

static void *contend_in_threads(void *t)
{
	void *won[THREADS];
	long winners = 0;

	in_threads(contend, t, won);
	for (int i = 0; i < THREADS; i++)
		winners += (long)won[i];
	CHECK(winners == 1);
	return NULL;
}

static __u64 commits_begun(struct dmring_table *t)
{
	__u64 count;

	pthread_mutex_lock(&t->lock);
	count = t->last_commit;
	pthread_mutex_unlock(&t->lock);
	return count;
}

/* Stall the replica with its lock. A blocking watch would prevent batching. */
TEST(batched_transactions_have_their_own_outcomes_and_versions)
{
	struct dmring_table *t = join(CREATE);
	int64_t first = put(t, "k", "0");
	pthread_t contenders;
	uint64_t version;

	pthread_mutex_lock(&t->watch_lock);
	for (int i = 0; i < DMT_RECEIVE_MAX; i++) {
		CHECK(dmring_table_del(t, S("k"), 0) == -EINPROGRESS);
		CHECK(dmring_table_del(t, S("absent"), 0) == -EINPROGRESS);
		post(t, "k", "won", DMRING_TABLE_ABSENT);
		post(t, "k", "lost", DMRING_TABLE_ABSENT);
	}
	CHECK(!pthread_create(&contenders, NULL, contend_in_threads, t));
	EVENTUALLY(commits_begun(t) == 1 + 4 * DMT_RECEIVE_MAX + THREADS);
	pthread_mutex_unlock(&t->watch_lock);
	pthread_join(contenders, NULL);
	CHECK(dmring_table_get(t, S("k"), NULL, 0, &version) == 3);
	CHECK(version == (uint64_t)first + 2 * DMT_RECEIVE_MAX && holds(t, "k=won lock=l "));
	leave(t, NULL);
}

static __u64 inverse(__u64 odd)
{
	__u64 x = odd;

	for (int i = 0; i < 5; i++)
		x *= 2 - odd * x;
	return x;
}

/* The second stripe cancels the change to the first, so XXH64 is the same for almost all seeds. */
TEST(crafted_keys_do_not_collide)
{
	const __u64 prime1 = 0x9e3779b185ebca87, step = inverse(0xc2b2ae3d27d4eb4f);
	struct dmt_header header;
	__u64 key[8] = {};
	int same = 0;
	__u32 first;

	fill_random(header.secret, sizeof(header.secret));
	first = dmt_hash(&header, DMT_BYTES(key, sizeof(key)));
	for (__u64 i = 1; i < 1000; i++) {
		key[0] = htole64(i * step);
		key[4] = htole64(-(i << 31) * prime1 * step);
		same += dmt_hash(&header, DMT_BYTES(key, sizeof(key))) == first;
	}
	CHECK(same < 2);
}

TEST(keys_are_ordered_as_unsigned_bytes)
{
	unsigned char a[20], b[20];

	for (size_t at = 0; at < sizeof(a); at++) {
		memset(a, 0xff, sizeof(a));
		memset(b, 0, sizeof(b));
		memset(b, 0xff, at + 1);
		a[at] = 0x7f;
		CHECK(dmt_compare(DMT_BYTES(a, sizeof(a)), DMT_BYTES(b, sizeof(b))) < 0);
		CHECK(dmt_compare(DMT_BYTES(a, sizeof(a)), DMT_BYTES(b, at)) > 0);
		CHECK(!dmt_compare(DMT_BYTES(a, at), DMT_BYTES(b, at)));
	}
}

TEST(foreign_and_truncated_messages_are_counted_and_skipped)
{
	struct dmt_op op = { .code = DMT_OP_PUT, .key = { S("k") }, .value = { S("v") } };
	struct dmring_table *t = join(CREATE);
	struct dmring *r = plain_member();
	struct dmt_buf msg = { 0 };

	CHECK(!dmring_send(r, S("a line of text that is long enough for a head")));
	dmt_write_head(&msg, DMT_TXN, info(t).session, 1000);
	dmt_write_op(&msg, &op);
	for (size_t len = 0; len < msg.len; len++)
		CHECK(len == DMT_HEAD_SIZE || !dmring_send(r, msg.data, len));
	CHECK(holds(t, "") && info(t).skipped == msg.len);
	msg.data[4] = DMT_FORMAT + 1;
	inject(t, &msg);
	CHECK(dmring_table_sync(t, LONG) == -EPROTONOSUPPORT && strstr(dmring_why(), "newer"));
	CHECK(!dmring_detach(r));
	leave(t, NULL);
}

static int stored_entry(struct dmring_entry *e, void *arg)
{
	const char **value = arg;

	if (!*value)
		return 0;
	*e = (struct dmring_entry){ S("k"), S(*value), 1, 0 };
	*value = NULL;
	return 1;
}

/* Open a keeper on host 0, with a stored state that lists host @other as a keeper */
static struct dmring_table *keeper(const char *value, __u64 version, __u32 other, int wait_ms)
{
	struct dmring_table_kept kept = {
		.origin = { .id = 1, .keepers = 1, .keeper = { other } }, .version = version,
		.next = stored_entry, .arg = &value, .wait_ms = wait_ms,
	};
	struct dmring_table *t;

	CHECK(!try_open(&t, CREATE | NOWAIT, &kept));
	return t;
}

TEST(the_newest_stored_state_is_restored_never_over_a_live_table)
{
	struct dmring_table *early = join(CREATE), *a = keeper("new", 1ULL << 52, 2, -1), *b;

	EVENTUALLY(dmring_table_wait(a, 0, SHORT) == -ETIMEDOUT && strstr(dmring_why(), "host 2"));
	b = keeper("old", 10, 0, 0);
	CHECK(holds(a, "k=new ") && holds(b, "k=new ") && holds(early, "k=new "));
	CHECK(put(early, "k", "live") > 1LL << 52);
	leave(a, b);
	a = keeper("stored", 3ULL << 51, 0, -1);
	CHECK(holds(a, "k=live ") && info(a).keepers == 1);
	leave(a, early);
}

TEST(a_keeper_that_batches_transactions_gets_the_last_one)
{
	struct dmring_table *a = keeper("old", 10, 0, 0), *b;

	CHECK(dmring_table_wait(a, 0, LONG) > 0);
	b = join(0);
	for (int i = 0; i < 1000; i++)
		put(b, "k", "new");
	EVENTUALLY(info(a).version == info(b).version);
	leave(b, NULL);
	b = join(0);
	CHECK(holds(b, "k=new "));
	leave(a, b);
}

TEST(a_child_can_only_close_its_parents_handle)
{
	struct dmring_table *t = join(CREATE);
	struct dmring_txn *txn;
	struct dmring_entry e;
	int status;

	CHECK(lock(t, "k") > 0);
	txn = begin(t);
	CHECK(!dmring_txn_get(txn, S("k"), &e));
	if (!fork())
		_exit(dmring_table_get(t, S("k"), NULL, 0, NULL) != -ENOTCONN ||
		      strcmp(e.value, "l") || dmring_table_close(t));
	dmring_table_abort(txn);
	CHECK(wait(&status) > 0 && !status && holds(t, "k=l "));
	leave(t, NULL);
}

TEST_HARNESS_MAIN
