// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of the rules of locks, in process scope
 *
 *   holder (handle a) <--> in-process ring <--> handle b, mostly in another thread
 */
#include "tables.h"

#define UPDATES		200

struct call {
	struct dmring_table *t;
	const char *key;
	int64_t token;
	int64_t result;
};

static void *do_put(void *call)
{
	struct call *c = call;

	c->result = dmring_table_put(c->t, S(c->key), S("other"), LONG);
	return NULL;
}

static void *do_del(void *call)
{
	struct call *c = call;

	c->result = dmring_table_del_if(c->t, S(c->key), (__u64)c->token ?: DMRING_TABLE_ANY,
					LONG);
	return NULL;
}

static void *do_lock(void *call)
{
	struct call *c = call;

	c->result = dmring_table_lock(c->t, S(c->key), S(""), -1);
	return NULL;
}

static void *do_ask(void *call)
{
	struct call *c = call;

	c->result = dmring_table_lock_until(c->t, S(c->key), c->token);
	return NULL;
}

static int64_t elsewhere(void *(*fn)(void *), struct dmring_table *t, const char *key,
			 int64_t token)
{
	struct call c = { .t = t, .key = key, .token = token };
	pthread_t thread;

	CHECK(!pthread_create(&thread, NULL, fn, &c) && !pthread_join(thread, NULL));
	return c.result;
}

static int64_t take(struct dmring_table *t, const char *key)
{
	int64_t token = dmring_table_lock(t, S(key), S("l"), LONG);

	CHECK(token > 0);
	return token;
}

static void break_lock(struct dmring_table *t, const char *key)
{
	CHECK(elsewhere(do_del, t, key, 0) > 0);
}

static int64_t try_put(struct dmring_table *t, const char *key)
{
	return dmring_table_put(t, S(key), S("late"), LONG);
}

static bool refuses_writes(struct dmring_table *t)
{
	struct dmring_txn *txn;

	CHECK(dmring_table_wait(t, 0, LONG) > 0 && !dmring_table_begin_local(t, &txn));
	dmring_txn_put(txn, S("n"), S("late"), 0);

	return dmring_table_commit(txn, LONG) == -ENOLCK && try_put(t, "n") == -ENOLCK &&
	       strstr(dmring_why(), "is lost") && try_put(t, "new") == -ENOLCK &&
	       dmring_table_del(t, S("n"), LONG) == -ENOLCK &&
	       dmring_table_del_prefix(t, S("n"), LONG) == -ENOLCK &&
	       dmring_table_put_ttl(t, S("n"), S(""), DMRING_TABLE_ANY, LONG, LONG) == -ENOLCK;
}

static __u32 hidden_entries(struct dmring_table *t)
{
	struct dmring_txn *txn = begin(t);
	__u32 count = dmt_tree_summary(dmt_root(txn->snap.rev), DMT_TICKETS).count;

	dmring_table_abort(txn);
	return count;
}

TEST(a_lost_lock_fails_the_writes_of_its_thread_through_all_handles)
{
	struct dmring_table *a = join(CREATE), *b = join(0);
	int64_t token = take(a, "L");

	put(a, "n", "1");
	put(b, "n", "2");
	break_lock(a, "L");
	CHECK(elsewhere(do_put, a, "n", 0) > 0);
	CHECK(refuses_writes(b) && refuses_writes(a) && holds(a, "n=other "));

	CHECK(dmring_table_del_if(a, S("L"), token, LONG) == -EAGAIN);
	put(a, "n", "3");
	CHECK(!hidden_entries(a));
	leave(a, b);
}

TEST(the_end_of_the_session_loses_the_lock)
{
	struct dmring_table *a = join(CREATE), *b = join(0);
	__u64 session = info(b).session;

	take(b, "L");
	put(b, "n", "1");
	make_stale(b);
	EVENTUALLY(info(b).session && info(b).session != session);
	CHECK(refuses_writes(b) && refuses_writes(a) && holds(a, "n=1 "));
	leave(b, NULL);

	put(a, "n", "2");
	leave(a, NULL);
}

static void wait_for_commit(struct dmring_table *t)
{
	bool is_sent = false;

	for (int i = 0; i < LONG && !is_sent; i++) {
		usleep(1000);
		pthread_mutex_lock(&t->lock);
		is_sent = !cds_list_empty(&t->commits);
		pthread_mutex_unlock(&t->lock);
	}
}

static void hold_back(struct dmring_table *t, const struct dmring_table_event *ev, void *is_paused)
{
	if (ev->what != DMRING_TABLE_EV_PUT)
		return;

	store_release((bool *)is_paused, true);
	wait_for_commit(t);
}

/* Makes @t miss all later commits until it has begun one itself. */
static void lag(struct dmring_table *t, struct dmring_table *other)
{
	static bool is_paused;

	CHECK(dmring_table_watch(t, S("pause"), hold_back, &is_paused) > 0);
	CHECK(elsewhere(do_put, other, "pause", 0) > 0);
	EVENTUALLY(load_acquire(&is_paused));
}

TEST(the_replicas_reject_the_write_of_a_holder_that_has_not_seen_its_loss)
{
	struct dmring_table *b = join(CREATE), *a = join(0);

	take(a, "L");
	lag(a, b);
	break_lock(b, "L");
	CHECK(try_put(a, "n") == -ENOLCK && holds(b, "pause=other "));
	leave(a, b);
}

TEST(a_handle_that_has_not_seen_a_lock_does_not_overwrite_it)
{
	struct dmring_table *a = join(CREATE), *b = join(0);

	lag(b, a);
	CHECK(elsewhere(do_lock, a, "L", 0) > 0);
	CHECK(try_put(b, "L") == -EBUSY && holds(a, "L= pause=other "));
	leave(b, a);
}

/* Commits @others new keys, and the key of a lock that the handle has not seen. */
static void put_many_over_lock(int others)
{
	struct dmring_table *a = join(CREATE), *b = join(0);
	struct dmring_txn *txn = begin(b);
	char key[16];

	while (others--)
		dmring_txn_put(txn, key, sprintf(key, "K%d", others), S(""), 0);
	dmring_txn_put(txn, S("L"), S("late"), 0);

	lag(b, a);
	CHECK(elsewhere(do_lock, a, "L", 0) > 0);
	CHECK(dmring_table_commit(txn, LONG) == -EBUSY && holds(a, "L= pause=other "));
	leave(b, a);
}

TEST(a_transaction_does_not_overwrite_an_unseen_lock)
{
	put_many_over_lock(1);
}

TEST(a_large_transaction_does_not_overwrite_an_unseen_lock)
{
	put_many_over_lock(5000);
}

static void miss_unlock(struct dmring_table *t, struct dmring_table *holder)
{
	int64_t token = take(holder, "L");

	lag(t, holder);
	CHECK(dmring_table_del_if(holder, S("L"), token, LONG) > 0);
}

TEST(a_handle_that_has_not_seen_an_unlock_may_put_the_key)
{
	struct dmring_table *a = join(CREATE), *b = join(0);

	miss_unlock(b, a);
	CHECK(try_put(b, "L") > 0 && holds(a, "L=late pause=other "));
	leave(b, a);
}

TEST(a_handle_that_has_not_seen_an_unlock_gets_the_lock_at_once)
{
	struct dmring_table *a = join(CREATE), *b = join(0);

	miss_unlock(b, a);
	CHECK(dmring_table_lock(b, S("L"), S(""), 0) > 0);
	leave(b, a);
}

TEST(nested_locks_all_guard_and_the_inner_one_can_be_released)
{
	struct dmring_table *t = join(CREATE);
	int64_t inner;

	take(t, "outer");
	break_lock(t, "outer");
	inner = take(t, "inner");
	CHECK(refuses_writes(t));
	CHECK(dmring_table_del_if(t, S("inner"), inner, LONG) > 0 && holds(t, ""));
	CHECK(refuses_writes(t));

	/* An unlock without the token deletes nothing but the lock either. */
	CHECK(elsewhere(do_put, t, "outer", 0) > 0);
	CHECK(dmring_table_del(t, S("outer"), LONG) == -ENOLCK && holds(t, "outer=other "));
	put(t, "n", "1");
	leave(t, NULL);
}

TEST(other_locks_do_not_end_the_section_of_a_lost_one)
{
	struct dmring_table_opts o = {
		.size = sizeof(o), .flags = CREATE, .scope = DMRING_PROCESS,
	};
	struct dmring_table *t = join(CREATE), *other;

	CHECK(!dmring_table_open(&other, "other", &o, LONG));
	CHECK(elsewhere(do_lock, t, "busy", 0) > 0);
	take(t, "outer");
	break_lock(t, "outer");

	for (int pass = 0; pass < 2; pass++) {
		int64_t inner = take(t, "inner");

		CHECK(refuses_writes(t));
		CHECK(dmring_table_del_if(t, S("inner"), inner, LONG) > 0);
	}

	CHECK(dmring_table_lock(t, S("busy"), S(""), 0) == -EAGAIN && refuses_writes(t));
	take(other, "outer");
	CHECK(refuses_writes(t) && holds(t, "busy= "));
	leave(t, other);
}

TEST(the_news_of_a_loss_does_not_end_its_section)
{
	struct dmring_table *t = join(CREATE);
	int64_t token = take(t, "L");

	break_lock(t, "L");
	CHECK(elsewhere(do_ask, t, "L", token) == -ENOLCK && refuses_writes(t));
	CHECK(dmring_table_lock_until(t, S("L"), token) == -ENOLCK && refuses_writes(t));

	CHECK(elsewhere(do_lock, t, "L", 0) > 0);
	CHECK(dmring_table_lock(t, S("L"), S(""), 0) == -EAGAIN && refuses_writes(t));
	leave(t, NULL);
}

/* An election: the leader works until it loses the lock, and waits for it without an unlock. */
TEST(a_thread_that_gets_its_lock_again_can_write)
{
	struct dmring_table *t = join(CREATE);
	int64_t token;

	for (int term = 0; term < 3; term++) {
		token = take(t, "leader");
		put(t, "n", "1");
		break_lock(t, "leader");
		CHECK(dmring_table_lock_until(t, S("leader"), token) == -ENOLCK);
	}

	CHECK(elsewhere(do_del, t, "leader", token) == -EAGAIN);
	put(t, "n", "2");
	leave(t, NULL);
}

TEST(a_transaction_can_write_and_unlock)
{
	struct dmring_table *t = join(CREATE);
	struct dmring_txn *txn;

	take(t, "L");
	txn = begin(t);
	dmring_txn_put(txn, S("n"), S("1"), 0);
	dmring_txn_del(txn, S("L"));
	CHECK(dmring_table_commit(txn, LONG) > 0);
	put(t, "n", "2");

	CHECK(elsewhere(do_lock, t, "job/1", 0) > 0 && hidden_entries(t) == 1);
	CHECK(dmring_table_del_prefix(t, S("job/"), LONG) > 0 && !hidden_entries(t));
	leave(t, NULL);
}

TEST(a_thread_enters_and_leaves_a_section)
{
	struct dmring_table *a = join(CREATE), *b = join(0);
	int64_t token = elsewhere(do_lock, a, "L", 0);

	CHECK(dmring_table_lock_enter(b, S("L"), 0) == -EINVAL);
	CHECK(!dmring_table_lock_enter(b, S("L"), token + 1000) && try_put(b, "n") == -ENOLCK);
	dmring_table_lock_leave(b, S("L"), token + 1000);

	CHECK(!dmring_table_lock_enter(b, S("L"), token));
	put(b, "n", "1");
	break_lock(a, "L");
	CHECK(dmring_table_lock_until(b, S("L"), token) == -ENOLCK && refuses_writes(b));
	dmring_table_lock_leave(b, S("L"), token);

	dmring_table_lock_leave(a, S("L"), take(a, "L"));
	break_lock(a, "L");
	put(a, "n", "2");
	leave(a, b);
}

static void *keep_updating(void *call)
{
	struct call *c = call;

	for (int i = 0; i < UPDATES; i++)
		CHECK(dmring_table_lock_update(c->t, S(c->key), c->token, S("two"), LONG) > 0);
	return NULL;
}

TEST(updates_keep_the_token_and_cause_no_conflict)
{
	struct dmring_table *a = join(CREATE), *b = join(0);
	struct call c = { .t = a, .key = "L", .token = take(a, "L") };
	pthread_t threads[2];

	for (int i = 0; i < 2; i++)
		CHECK(!pthread_create(&threads[i], NULL, keep_updating, &c));
	for (int i = 0; i < UPDATES; i++)
		put(i % 2 ? a : b, "n", "1");
	for (int i = 0; i < 2; i++)
		pthread_join(threads[i], NULL);

	CHECK(dmring_table_lock_until(a, S("L"), c.token) > 0 && holds(b, "L=two n=1 "));
	CHECK(dmring_table_put_if(a, S("n"), S(""), DMRING_TABLE_ABSENT, 0, LONG) == -EAGAIN);
	CHECK(dmring_table_lock_update(b, S("L"), c.token, S(""), LONG) == -ENOLCK);
	CHECK(dmring_table_del_if(a, S("L"), c.token, LONG) > 0 && holds(b, "n=1 "));
	CHECK(dmring_table_lock_update(a, S("L"), c.token, S(""), LONG) == -ENOLCK);
	leave(a, b);
}

TEST(nobody_puts_a_held_lock)
{
	struct dmring_table *a = join(CREATE), *b = join(0);
	int64_t token = take(a, "k");
	struct dmring_txn *txn = begin(a);

	CHECK(try_put(a, "k") == -EBUSY && strstr(dmring_why(), "\"k\": the key is a held lock"));
	CHECK(elsewhere(do_put, a, "k", 0) == -EBUSY && elsewhere(do_put, b, "k", 0) == -EBUSY);
	CHECK(dmring_table_put_ttl(a, S("k"), S(""), token, LONG, LONG) == -EBUSY);
	CHECK(dmring_table_put_if(a, S("k"), S(""), token, DMRING_TABLE_LEASE, LONG) == -EBUSY);
	CHECK(lock(b, "k") == -EAGAIN);

	dmring_txn_put(txn, S("j"), S(""), 0);
	dmring_txn_put(txn, S("k"), S(""), 0);
	CHECK(dmring_table_commit(txn, LONG) == -EBUSY && holds(b, "k=l "));

	CHECK(dmring_table_del_if(a, S("k"), token, LONG) > 0);
	put(a, "k", "paid");
	leave(a, NULL);
	CHECK(holds(b, "k=paid "));
	leave(b, NULL);
}

TEST(puts_that_do_not_wait_are_applied_in_order)
{
	struct dmring_table *a = join(CREATE), *b = join(0);

	pause_replica(a);
	CHECK(dmring_table_put(a, S("j"), S("1"), 0) == -EINPROGRESS);
	CHECK(dmring_table_put(a, S("j"), S("2"), SHORT) == -EINPROGRESS);
	put(b, "k", "1");
	CHECK(dmring_table_put(a, S("k"), S("2"), 0) == -EINPROGRESS);
	resume_replica();

	CHECK(holds(a, "j=2 k=2 pause= "));
	leave(a, b);
}

TEST(a_key_with_data_cannot_be_locked)
{
	struct dmring_table *a = join(CREATE), *b = join(0);
	struct call waiter = { .t = b, .key = "soon" };
	pthread_t thread;

	put(a, "data", "1");
	CHECK(dmring_table_lock(a, S("data"), S(""), -1) == -EEXIST);
	CHECK(strstr(dmring_why(), "\"data\": the key has data"));
	CHECK(dmring_table_put_ttl(a, S("ttl"), S("2"), DMRING_TABLE_ANY, 10 * LONG, LONG) > 0);
	CHECK(dmring_table_lock(a, S("ttl"), S(""), -1) == -EEXIST);

	CHECK(lock(a, "soon") > 0 && !pthread_create(&thread, NULL, do_lock, &waiter));
	EVENTUALLY(hidden_entries(a) == 1);
	put(a, "soon", "3");
	CHECK(!pthread_join(thread, NULL) && waiter.result == -EEXIST);
	CHECK(holds(a, "data=1 soon=3 ttl=2 "));
	leave(a, b);
}

TEST_HARNESS_MAIN
