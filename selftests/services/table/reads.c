// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of linearizable reads, in process scope
 *
 *   writer (handle a) --> in-process ring --> reader (handle b), whose replica a test can pause
 */
#include "tables.h"
#include "fresh.h"

static struct dmring_table *join_impatiently(__u32 flags)
{
	struct dmring_table_opts o = {
		.size = sizeof(o), .flags = flags, .scope = DMRING_PROCESS,
		.read_timeout_ms = SHORT,
	};
	struct dmring_table *t;

	CHECK(!dmring_table_open(&t, "t", &o, LONG));
	return t;
}

static bool has_value(ssize_t (*get)(struct dmring_table *, const void *, size_t, void *, size_t,
				     uint64_t *),
		      struct dmring_table *t, const char *wanted)
{
	char value[16] = "";

	return get(t, S("k"), value, sizeof(value) - 1, NULL) >= 0 && !strcmp(value, wanted);
}

TEST(a_read_sees_the_commit_of_another_handle)
{
	struct dmring_table *a = join(CREATE), *b = join(0);
	char value[16];

	for (int i = 0; i < 2000; i++) {
		sprintf(value, "%d", i);
		put(a, "k", value);
		CHECK(has_value(dmring_table_get, b, value));
	}
	leave(a, b);
}

TEST(a_read_of_an_idle_table_sends_nothing)
{
	struct dmring_table *a = join(CREATE), *b = join(0);
	__u64 sent;

	put(a, "k", "1");
	CHECK(dmring_table_sync(b, LONG) > 0);
	sent = dmt_link_count(&b->link, dmring_sent);

	CHECK(has_value(dmring_table_get, b, "1"));
	CHECK(!dmring_table_catch_up(b, NULL, 0, 0));
	dmring_table_abort(begin(b));
	CHECK(dmt_link_count(&b->link, dmring_sent) == sent);
	leave(a, b);
}

TEST(every_read_of_a_paused_replica_fails_at_its_timeout)
{
	struct dmring_table *a = join(CREATE), *b = join_impatiently(0);
	struct dmring_txn *txn;
	char text[100] = "";

	put(a, "k", "old");
	pause_replica(b);
	put(a, "k", "new");

	CHECK(dmring_table_get(b, S("k"), NULL, 0, NULL) == -ETIMEDOUT);
	CHECK(strstr(dmring_why(), "cannot read the table's latest commits"));
	CHECK(dmring_table_each(b, NULL, 0, print, text) == -ETIMEDOUT && !*text);
	CHECK(dmring_table_begin(b, &txn) == -ETIMEDOUT && !txn);
	CHECK(dmring_table_catch_up(b, S("k"), SHORT) == -ETIMEDOUT);
	CHECK(dmring_table_catch_up(b, S("k"), 0) == -EAGAIN);

	resume_replica();
	CHECK(!dmring_table_catch_up(b, S("k"), LONG));
	CHECK(has_value(dmring_table_get_local, b, "new"));
	leave(a, b);
}

TEST(local_reads_never_wait)
{
	struct dmring_table *a = join(CREATE), *b = join_impatiently(DMRING_TABLE_LOCAL_READS);
	struct dmring_txn *txn;

	put(a, "k", "old");
	pause_replica(b);
	put(a, "k", "new");

	CHECK(has_value(dmring_table_get, b, "old"));
	CHECK(has_value(dmring_table_get_local, b, "old"));
	CHECK(!dmring_table_begin_local(b, &txn));
	dmring_table_abort(txn);
	CHECK(dmring_table_catch_up(b, S("k"), 0) == -EAGAIN);

	resume_replica();
	leave(a, b);
}

/* The gaps are shorter and longer than the time for which a thread keeps its bound. */
TEST(the_bound_of_the_time_is_never_early)
{
	dmt_clock_init();

	for (__u64 gap_ns = 1; gap_ns < 10 * DMT_REUSE_NS; gap_ns += gap_ns / 8 + 1) {
		__u64 end = boottime_ns() + gap_ns, before, bound;

		do {
			before = boottime_ns();
			bound = dmt_time_bound();
			CHECK(bound >= before && bound <= boottime_ns() + DMT_REUSE_NS);
		} while (before < end);

		usleep(gap_ns / 1000);
	}
}

static bool has_shown_old_stall;

typeof(dmt_replica_deliver) __real_dmt_replica_deliver;

void __wrap_dmt_replica_deliver(struct dmt_replica *r, unsigned int type, struct dmt_bytes bytes)
{
	const struct dmt_arena *arena = dmt_state_arena(&r->state);

	if (r->phase == DMT_LIVE && arena->header->status.stall &&
	    dmt_published(arena) != dmt_journal_head(&r->state.store.journal))
		store_relaxed(&has_shown_old_stall, true);
	__real_dmt_replica_deliver(r, type, bytes);
}

/* During a stall, a client's sync returns as soon as it is applied, with what is published. */
TEST(the_end_of_a_stall_is_published_before_the_next_message)
{
	struct dmring_table *a = join(CREATE), *b = join(0);

	pause_replica(b);
	store_relaxed(&b->arena->header->status.stall, -EHOSTDOWN);
	put(a, "k", "new");
	CHECK(dmring_table_sync(a, LONG) > 0);
	resume_replica();

	CHECK(has_value(dmring_table_get, b, "new"));
	CHECK(dmring_table_sync(b, LONG) > 0);
	CHECK(!load_relaxed(&has_shown_old_stall));
	leave(a, b);
}

/* The replica with this arena applies commits, and publishes none after @held_at; both atomic. */
static const struct dmt_arena *held_arena;
static __u64 held_at;

typeof(dmt_store_publish) __real_dmt_store_publish;

void __wrap_dmt_store_publish(struct dmt_store *s, __u64 position)
{
	if (s->journal.arena == load_acquire(&held_arena))
		position = MIN(position, load_relaxed(&held_at));
	__real_dmt_store_publish(s, position);
}

/* @b then has "j=old k=old", and has applied the commit of "k=new", whose version is returned. */
static __u64 hold_back_commit(struct dmring_table *a, struct dmring_table *b)
{
	__u64 version;

	put(a, "j", "old");
	put(a, "k", "old");
	CHECK(dmring_table_sync(b, LONG) > 0);
	store_relaxed(&held_at, dmt_published(b->arena)->position);
	store_release(&held_arena, b->arena);

	version = put(a, "k", "new");
	EVENTUALLY(load_acquire(&b->arena->header->progress.covered) > held_at);
	return version;
}

static bool txn_has(struct dmring_txn *txn, const char *key, const char *wanted)
{
	struct dmring_entry e;

	return !dmring_txn_get(txn, S(key), &e) && !strcmp(e.value, wanted);
}

TEST(a_transaction_waits_only_for_the_commits_that_it_could_miss)
{
	struct dmring_table *a = join(CREATE), *b = join_impatiently(0);
	__u64 version = hold_back_commit(a, b);
	struct dmring_txn *txn = begin(b), *listing = begin(b), *asking = begin(b);
	struct dmring_entry e;
	char text[100] = "";

	CHECK(txn_has(txn, "j", "old") && !dmring_txn_put(txn, S("j"), S("late"), 0));
	CHECK(dmring_txn_get(txn, S("k"), &e) == -ETIMEDOUT);
	CHECK(dmring_txn_each(listing, NULL, 0, print, text) == -ETIMEDOUT && !*text);
	CHECK(dmring_txn_version(asking) == version);

	store_release(&held_arena, NULL);
	CHECK(dmring_txn_get(asking, S("k"), &e) == -ETIMEDOUT);
	CHECK(dmring_table_commit(txn, LONG) == -ETIMEDOUT && holds(b, "j=old k=new "));
	dmring_table_abort(listing);
	dmring_table_abort(asking);
	leave(a, b);
}

TEST(a_snapshot_that_has_waited_has_the_earlier_commits_and_no_later_one)
{
	struct dmring_table *a = join(CREATE), *b = join(0);
	__u64 version = hold_back_commit(a, b);
	struct dmring_txn *txn = begin(b), *compared = begin(b);
	char text[100] = "";

	CHECK(txn_has(txn, "j", "old"));
	store_release(&held_arena, NULL);
	put(b, "j", "later");

	CHECK(txn_has(txn, "k", "new") && txn_has(txn, "j", "old"));
	CHECK(dmring_txn_version(txn) == version);
	CHECK(!dmring_txn_diff(NULL, compared, print, text) && !strcmp(text, "j=old k=new "));
	dmring_table_abort(txn);
	dmring_table_abort(compared);
	leave(a, b);
}

static void read_in_callback(struct dmring_table *t, const struct dmring_table_event *ev, void *ok)
{
	if (ev->what == DMRING_TABLE_EV_PUT)
		*(bool *)ok = has_value(dmring_table_get, t, ev->entry.value) &&
			      dmring_table_catch_up(t, NULL, 0, LONG) == -EDEADLK;
}

TEST(a_watch_callback_reads_its_own_version)
{
	struct dmring_table *a = join(CREATE);
	bool is_ok = false;

	CHECK(dmring_table_watch(a, S("k"), read_in_callback, &is_ok) > 0);
	put(a, "k", "1");
	CHECK(is_ok);
	leave(a, NULL);
}

/*
 * The watermark, on an arena whose revisions from position 2 on are not published:
 * 2 puts "a", 3 puts "k", and 4 deletes "k" again.
 */
static void append(struct dmt_state *s, const char *key, bool is_put)
{
	struct dmt_journal *j = &s->store.journal;
	struct dmt_entry like = { .version = ++s->version };

	CHECK(!dmt_store_reserve(&s->store, 1, 2));
	if (is_put)
		dmt_journal_put(j, DMT_BYTES(key, 1), DMT_EMPTY, &like);
	else
		dmt_journal_del(j, DMT_BYTES(key, 1));
	CHECK(!dmt_store_append(&s->store, s->version, s->version, NULL));
}

static bool may_read(struct dmt_state *s, __u64 watermark, __u64 event_end, const char *key)
{
	struct dmring_group_page page = { .event_end = event_end };
	struct dmt_target to = { .group = &page, .watermark = watermark };

	return dmt_has_reached_watermark(dmt_state_arena(s)->header, &to,
					 DMT_BYTES(key, strlen(key)));
}

TEST(the_watermark_spares_only_keys_that_no_visible_commit_can_have_changed)
{
	struct dmt_progress *progress;
	struct dmt_state s;

	dmt_state_init(&s);
	CHECK(!dmt_store_create(&s.store, (struct dmt_snapshot){ 0 }, false));
	append(&s, "z", true);
	append(&s, "a", true);
	append(&s, "k", true);
	append(&s, "k", false);
	dmt_store_publish(&s.store, 1);
	progress = &dmt_state_arena(&s)->header->progress;
	*progress = (struct dmt_progress){ .position = 10, .covered = 4 };

	CHECK(may_read(&s, 1, 10, "") && may_read(&s, 2, 10, "k") && may_read(&s, 4, 10, "z"));
	CHECK(!may_read(&s, 2, 10, "") && !may_read(&s, 2, 10, "a"));
	CHECK(!may_read(&s, 4, 10, "k"));	/* a put and its deletion do not cancel out */
	CHECK(!may_read(&s, 5, 10, "z"));	/* the writer has not applied that position */
	CHECK(!may_read(&s, 1, 11, "z"));	/* nor the last event */

	progress->covered = 3;			/* position 4 may have changed the voters */
	CHECK(may_read(&s, 3, 10, "z") && !may_read(&s, 4, 10, "z"));

	progress->covered = 0;
	CHECK(!may_read(&s, 0, 10, "z"));
	dmt_state_clear(&s);
}

/* Position 3 can become durable through any later report, and a view resets the watermark. */
TEST(a_report_of_an_earlier_view_counts_like_the_watermark)
{
	struct dmt_link link = { .reader_position = &(__u64){ 10 } };
	struct dmt_replica r = { .link = &link };
	struct dmt_state *s = &r.state;

	dmt_state_init(s);
	CHECK(!dmt_store_create(&s->store, (struct dmt_snapshot){ 0 }, false));
	append(s, "z", true);
	append(s, "a", true);
	append(s, "k", true);
	append(s, "z", true);
	dmt_voters_add(&s->voters, 1, DMT_VOTES | DMT_PRESENT);
	dmt_voters_add(&s->voters, 2, DMT_VOTES | DMT_PRESENT);
	s->voters.voter[0].stored = 3;
	s->voters.voter[1].stored = 1;
	s->voters.durable = 1;
	dmt_publish_revisions(&r);

	CHECK(may_read(s, 0, 10, "z"));
	CHECK(!may_read(s, 0, 10, "k"));
	dmt_state_clear(s);
}

TEST_HARNESS_MAIN
