// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of <dmring_table_mux.h>, in process scope. They read only when the descriptor is readable,
 * so a missing wake-up fails them.
 *
 *   binding a (multiplexer) --.
 *   binding b (multiplexer) --+-- ring "t"
 *   a plain handle          --'
 */
#include <poll.h>
#include <dmring_table_mux.h>

#include "tables.h"

#define IDS		2000
#define PENDING		DMRING_TABLE_MUX_PENDING
#define ANY		DMRING_TABLE_ANY
#define GUARD(hold)	(&(struct dmring_table_guard){ &(hold), 1 })

/* What a binding has read, by ID */
struct binding {
	struct dmring_table_mux *mux;
	struct dmring_table *table;
	__u64 last_id;
	bool must_read;
	bool has_ended;
	bool has_result[IDS];
	bool is_ready[IDS];
	bool is_lost[IDS];
	__s64 result[IDS];
	char why[256];
};

#define for_each_record(r, batch) \
	for (const struct dmring_table_record *(r) = (batch).records; \
	     (batch).size && (void *)(r) < (batch).records + (batch).size; \
	     (r) = (void *)(r) + (r)->size)

static void note(struct binding *b, const struct dmring_table_record *r)
{
	CHECK(!b->has_ended && r->id < IDS);
	b->has_ended = r->type == DMRING_TABLE_MUX_END;
	b->is_ready[r->id] |= r->type == DMRING_TABLE_MUX_READY;
	b->is_lost[r->id] |= r->type == DMRING_TABLE_MUX_LOST;
	if (r->type != DMRING_TABLE_MUX_RESULT)
		return;

	CHECK(!b->has_result[r->id]);
	b->has_result[r->id] = true;
	b->result[r->id] = r->error ?: (__s64)r->version;
	snprintf(b->why, sizeof(b->why), "%.*s", r->len, (const char *)(r + 1));
}

static void read_until(struct binding *b, const bool *is_done)
{
	struct pollfd fd = { .fd = dmring_table_mux_fd(b->mux), .events = POLLIN };
	struct dmring_table_batch batch;
	int ret;

	while (!*is_done) {
		CHECK(b->must_read || poll(&fd, 1, LONG) == 1);
		ret = dmring_table_mux_read(b->mux, &batch);
		CHECK(ret >= 0);

		b->must_read = ret;
		for_each_record(r, batch)
			note(b, r);
	}
}

static __s64 result(struct binding *b, __u64 id)
{
	read_until(b, &b->has_result[id]);
	return b->result[id];
}

/* Begins an operation, and returns its ID */
#define START(b, function, ...) ({ \
	CHECK(dmring_table_mux_##function((b)->mux, ++(b)->last_id, ##__VA_ARGS__) == PENDING); \
	(b)->last_id; \
})
#define RUN(b, ...)	result(b, START(b, __VA_ARGS__))

static struct binding *open_binding(void)
{
	struct binding *b = calloc(1, sizeof(*b));

	CHECK(dmring_table_mux_open(&b->mux, ++b->last_id, "t", 0, DMRING_PROCESS) == PENDING);
	CHECK(!result(b, b->last_id));
	b->table = dmring_table_mux_table(b->mux);
	return b;
}

static void close_binding(struct binding *b)
{
	dmring_table_mux_close(b->mux);
	read_until(b, &b->has_ended);
	for (__u64 id = 1; id <= b->last_id; id++)
		CHECK(b->has_result[id]);

	dmring_table_mux_free(b->mux);
	free(b);
}

static __s64 unlock(struct binding *b, struct dmring_table_hold *hold)
{
	CHECK(dmring_table_hold_unlock(hold, ++b->last_id) == PENDING);
	return result(b, b->last_id);
}

static struct dmring_table_batch take(struct binding *b, __u64 id)
{
	struct dmring_table_batch batch;

	for (;;) {
		b->is_ready[id] = false;
		dmring_table_mux_take(b->mux, id, &batch);
		if (batch.size)
			return batch;
		read_until(b, &b->is_ready[id]);
	}
}

/* Appends a word for each record, and frees @batch */
static void describe(char *text, struct dmring_table_batch batch)
{
	for_each_record(r, batch) {
		const char *key = (const void *)(r + 1);

		text = strchr(text, 0);
		if (r->type == DMRING_TABLE_MUX_PUT)
			sprintf(text, "%.*s=%.*s", r->key_len, key, r->len, key + r->key_len);
		else if (r->type == DMRING_TABLE_MUX_DEL)
			sprintf(text, "-%.*s", r->key_len, key);
		else
			strcpy(text, r->type == DMRING_TABLE_MUX_RELOAD ? "reload" :
				     r->type == DMRING_TABLE_MUX_STALE ? "stale" : "failed");
		strcat(text, r->more ? "," : " ");
	}
	free(batch.records);
}

static void expect_changes(struct binding *b, __u64 id, const char *wanted)
{
	char text[1000] = "";

	while (strlen(text) < strlen(wanted) && !strncmp(text, wanted, strlen(text)))
		describe(text, take(b, id));
	ASSERT_STREQ(wanted, text);
}

TEST(writes_have_versions_and_errors_have_messages)
{
	struct binding *a = open_binding();
	__s64 version = RUN(a, put, NULL, S("k/1"), S("one"), DMRING_TABLE_ABSENT, 0, 0);
	struct dmring_table_batch batch;
	struct dmring_txn *txn;
	char text[100] = "";

	CHECK(version > 0);
	CHECK(RUN(a, put, NULL, S("k/1"), S("x"), version + 1, 0, 0) == -EAGAIN);
	CHECK(strstr(a->why, "condition"));
	CHECK(RUN(a, put, NULL, S(""), S("x"), ANY, 0, 0) == -EINVAL && strstr(a->why, "empty"));
	CHECK(RUN(a, put, NULL, S("k/2"), S("two"), ANY, LONG, 0) == version + 1);

	txn = begin(a->table);
	CHECK(!dmring_txn_list(txn, S("k/"), &batch));
	describe(text, batch);
	ASSERT_STREQ("k/1=one k/2=two ", text);
	CHECK(!dmring_txn_put(txn, S("sum"), S("3"), 0));
	CHECK(RUN(a, del, NULL, S("k/"), 0, DMRING_TABLE_MUX_PREFIX) > 0);
	CHECK(RUN(a, commit, NULL, txn) == -EAGAIN);

	CHECK(!dmring_table_mux_commit(a->mux, IDS - 1, NULL, begin(a->table)));
	CHECK(holds(a->table, ""));
	close_binding(a);
}

TEST(a_cancelled_write_says_whether_it_was_sent)
{
	struct binding *a = open_binding();
	__u64 sent, first, last = 0;
	char key[16];

	pause_replica(a->table);
	sent = dmt_link_count(&a->table->link, dmring_sent);
	first = START(a, put, NULL, S("sent"), S(""), ANY, 0, 0);
	EVENTUALLY(dmt_link_count(&a->table->link, dmring_sent) > sent);
	for (int i = 0; i < 100; i++)
		last = START(a, put, NULL, key, sprintf(key, "%d", i), S(""), ANY, 0, 0);

	dmring_table_mux_cancel(a->mux, last);
	dmring_table_mux_cancel(a->mux, first);
	CHECK(result(a, last) == -ECANCELED);
	CHECK(result(a, first) == -EINPROGRESS);

	resume_replica();
	for (__u64 id = first + 1; id < last; id++)
		CHECK(result(a, id) > 0);
	CHECK(RUN(a, sync) > 0);
	CHECK(dmring_table_get(a->table, S("sent"), NULL, 0, NULL) == 0);
	CHECK(dmring_table_get(a->table, S("99"), NULL, 0, NULL) == -ENOENT);
	close_binding(a);
}

TEST(reads_that_lag_share_their_round_trips)
{
	struct binding *a = open_binding();
	struct dmring_table *t = join(0);
	__u64 sent, first;
	char value[4] = "";

	pause_replica(a->table);
	put(t, "k", "new");
	CHECK(dmring_table_try_get(a->table, S("k"), value, 3, NULL) == -EAGAIN);

	sent = dmt_link_count(&a->table->link, dmring_sent);
	first = START(a, catch_up);
	for (int i = 0; i < 1000; i++)
		START(a, catch_up);
	dmring_table_mux_cancel(a->mux, first);
	CHECK(result(a, first) == -ECANCELED);

	resume_replica();
	CHECK(!result(a, a->last_id));
	CHECK(dmring_table_get_local(a->table, S("k"), value, 3, NULL) == 3);
	CHECK(dmt_link_count(&a->table->link, dmring_sent) - sent <= 2);
	leave(t, NULL);
	close_binding(a);
}

TEST(a_full_watch_resumes_without_a_loss)
{
	static char big[DMRING_TABLE_VALUE_MAX];
	struct binding *a = open_binding();
	__u64 id = START(a, watch, S("k"), 0, 0);
	__s64 version = result(a, id), last = 0;
	char key[16];
	int batches = 0;

	for (int i = 0; i < 40; i++)
		last = dmring_table_put(a->table, key, sprintf(key, "k%d", i), big, sizeof(big),
					LONG);

	for (; version < last; batches++) {
		struct dmring_table_batch batch = take(a, id);

		CHECK(batch.size < (4 << 20) + 2 * sizeof(big));
		for_each_record(r, batch)
			CHECK(r->type == DMRING_TABLE_MUX_PUT && r->id == (__u64)(++version));
		free(batch.records);
	}
	CHECK(batches > 1);
	close_binding(a);
}

TEST(a_watch_reports_an_outage_and_goes_on)
{
	struct dmring_table *t = join(CREATE);
	struct binding *a = open_binding();
	__u64 id;

	put(t, "k1", "1");
	put(t, "k2", "2");
	id = START(a, watch, S("k"), 0, DMRING_TABLE_MUX_CONTENTS);
	CHECK(result(a, id) > 0);
	expect_changes(a, id, "reload,k1=1,k2=2 ");

	make_stale(a->table);
	expect_changes(a, id, "stale ");
	CHECK(RUN(a, sync) > 0);
	CHECK(dmring_table_del(t, S("k1"), LONG) > 0);
	expect_changes(a, id, "-k1 ");

	dmring_table_mux_unwatch(a->mux, id);
	leave(t, NULL);
	close_binding(a);
}

TEST(a_watch_that_has_missed_changes_fails_or_reloads)
{
	static char big[DMRING_TABLE_VALUE_MAX];
	struct binding *a = open_binding();
	__u64 plain = START(a, watch, S("k"), 0, 0);
	__u64 contents = START(a, watch, S("k"), 0, DMRING_TABLE_MUX_CONTENTS);
	__s64 version = 0;

	CHECK(result(a, plain) > 0 && result(a, contents) > 0);
	for (int i = 0; i < 40; i++)
		version = dmring_table_put(a->table, S("k"), big, sizeof(big), LONG);

	/* Write until the history no longer has the end of the full queues. */
	while (RUN(a, watch, S("none"), version, 0) != -ERANGE) {
		for (int i = 0; i < 10; i++)
			CHECK(dmring_table_put(a->table, S("k"), big, sizeof(big), LONG) > 0);
		CHECK(a->last_id < IDS - 1);
	}
	put(a->table, "k", "last");

	free(take(a, plain).records);
	free(take(a, contents).records);
	expect_changes(a, plain, "failed ");
	expect_changes(a, contents, "reload,k=last ");
	put(a->table, "k", "next");
	expect_changes(a, contents, "k=next ");
	close_binding(a);
}

TEST(contenders_take_turns_and_a_cancelled_one_leaves_nothing)
{
	struct binding *a = open_binding(), *b = open_binding();
	struct dmring_table_hold *hold[4], *other;
	__u64 id[4];

	for (int i = 0; i < 3; i++)
		id[i] = START(a, lock, S("l"), S("a"), 0, &hold[i]);
	CHECK(result(a, id[0]) > 0);
	CHECK(RUN(a, lock, S("l"), S(""), DMRING_TABLE_MUX_TRY, &hold[3]) == -EAGAIN);

	dmring_table_mux_cancel(a->mux, id[1]);
	CHECK(result(a, id[1]) == -ECANCELED && strstr(a->why, "held by somebody else"));
	CHECK(unlock(a, hold[0]) > 0);
	CHECK(result(a, id[2]) > result(a, id[0]));
	CHECK(unlock(a, hold[2]) > 0);

	/* The cancellation comes before, during or after the commit. */
	for (int i = 0; i < 200; i++) {
		__u64 attempt = START(b, lock, S("l"), S("b"), 0, &other);

		usleep(i * 2);
		dmring_table_mux_cancel(b->mux, attempt);
		CHECK(result(b, attempt) == -ECANCELED || unlock(b, other) > 0);
		dmring_table_hold_free(other);
	}
	CHECK(RUN(b, lock, S("l"), S("b"), DMRING_TABLE_MUX_TRY, &other) > 0);

	close_binding(a);
	close_binding(b);
	dmring_table_hold_free(other);
	for (int i = 0; i < 4; i++)
		dmring_table_hold_free(hold[i]);
}

TEST(a_lost_lock_is_reported_and_guards_the_writes_of_all_handles)
{
	struct binding *a = open_binding(), *b = open_binding();
	struct dmring_table_hold *hold;
	__u64 id = START(a, lock, S("l"), S("a"), 0, &hold);
	char why[256];

	CHECK(result(a, id) > 0 && !dmring_table_hold_check(hold, why, sizeof(why)));
	CHECK(dmring_table_hold_update(hold, ++a->last_id, S("new")) == PENDING);
	CHECK(result(a, a->last_id) > 0);
	CHECK(RUN(b, put, GUARD(hold), S("k"), S("1"), ANY, 0, 0) > 0);

	/* The table refuses this write even before the multiplexer has seen the loss. */
	CHECK(dmring_table_del(b->table, S("l"), LONG) > 0);
	CHECK(RUN(b, put, GUARD(hold), S("k"), S("2"), ANY, 0, 0) == -ENOLCK);
	read_until(a, &a->is_lost[id]);
	CHECK(dmring_table_hold_check(hold, why, sizeof(why)) == -ENOLCK && strstr(why, "deleted"));

	CHECK(unlock(a, hold) == -ENOLCK);
	close_binding(a);
	CHECK(RUN(b, del, GUARD(hold), S("k"), ANY, 0) == -ENOLCK);
	CHECK(holds(b->table, "k=1 "));
	dmring_table_hold_free(hold);
	close_binding(b);
}

TEST(no_write_fails_because_it_overlaps_the_release)
{
	struct binding *a = open_binding();
	struct dmring_table_hold *hold;
	__u64 first;

	CHECK(RUN(a, lock, S("l"), S(""), 0, &hold) > 0);
	first = a->last_id + 1;
	for (int i = 0; i < 400; i++) {
		START(a, put, GUARD(hold), S("k"), S(""), ANY, 0, 0);
		if (i == 200)
			CHECK(dmring_table_hold_unlock(hold, ++a->last_id) == PENDING);
	}

	for (__u64 id = first; id <= a->last_id; id++)
		CHECK(result(a, id) > 0);
	dmring_table_hold_free(hold);
	close_binding(a);
}

TEST(closing_keeps_a_lock_until_the_binding_has_seen_its_loss)
{
	struct binding *a = open_binding();
	struct dmring_table *t = join(0);
	struct dmring_table_hold *hold, *waiter;
	__u64 id = START(a, lock, S("l"), S("a"), 0, &hold);
	__u64 waiting = START(a, lock, S("l"), S("a"), 0, &waiter);

	CHECK(result(a, id) > 0);
	dmring_table_mux_close(a->mux);
	CHECK(dmring_table_mux_sync(a->mux, IDS - 1) == -ENOTCONN);
	read_until(a, &a->is_lost[id]);
	CHECK(result(a, waiting) == -ENOTCONN);
	CHECK(dmring_table_lock(t, S("l"), S(""), 4 * SHORT) == -EAGAIN);

	close_binding(a);
	CHECK(dmring_table_lock(t, S("l"), S(""), LONG) > 0);
	dmring_table_hold_free(hold);
	dmring_table_hold_free(waiter);
	leave(t, NULL);
}

TEST(freeing_an_open_multiplexer_releases_its_locks)
{
	struct binding *a = open_binding();
	struct dmring_table *t = join(0);
	struct dmring_table_hold *hold;

	CHECK(RUN(a, lock, S("l"), S("a"), 0, &hold) > 0);
	START(a, watch, S(""), 0, 0);
	dmring_table_mux_free(a->mux);

	CHECK(dmring_table_lock(t, S("l"), S(""), LONG) > 0);
	dmring_table_hold_free(hold);
	free(a);
	leave(t, NULL);
}

TEST_HARNESS_MAIN
