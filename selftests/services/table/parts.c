// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of transactions that exceed one message, and of replacing a prefix, in process scope
 *
 * A hook runs in the committing thread between two parts, so each case has a fixed order of events.
 */
#include "tables.h"

#define COUNT		4000	/* entries of VALUE_SIZE */
#define VALUE_SIZE	1000
#define HOOK_PART	5

static struct {
	int (*hook)(void);	/* its result other than 0 replaces that of sending */
	int parts;
	bool joins_as_1_4;
	struct dmring_table *other, *late;
} rig;

static char dir[] = "/tmp/dmring-table.XXXXXX", file[64];

typeof(dmt_link_queue) __real_dmt_link_queue;
typeof(dmt_write_join) __real_dmt_write_join;

int __wrap_dmt_link_queue(struct dmt_link *l, const struct dmt_buf *msg)
{
	struct dmt_msg m;
	int ret = 0;

	if (rig.hook && !dmt_parse(DMT_BYTES(msg->data, msg->len), &m) && m.type == DMT_PART &&
	    ++rig.parts == HOOK_PART)
		ret = rig.hook();
	return ret ?: __real_dmt_link_queue(l, msg);
}

void __wrap_dmt_write_join(struct dmt_buf *b, const struct dmt_join *join)
{
	struct dmt_join sent = *join;

	if (load_relaxed(&rig.joins_as_1_4))
		sent.flags &= ~DMT_ASSEMBLES;
	__real_dmt_write_join(b, &sent);
}

static struct dmring_table *join_as_1_4(void)
{
	struct dmring_table *t;

	store_relaxed(&rig.joins_as_1_4, true);
	t = join(0);
	store_relaxed(&rig.joins_as_1_4, false);
	return t;
}

static struct dmring_table *keep(void)
{
	struct dmring_table_opts o = {
		.size = sizeof(o), .flags = CREATE, .scope = DMRING_PROCESS, .file = file,
	};
	struct dmring_table *t;

	ASSERT_EQ(0, dmring_table_open(&t, "t", &o, LONG)) TH_LOG("%s", dmring_why());
	return t;
}

static void reset(void)
{
	char command[80];

	memset(&rig, 0, sizeof(rig));
	sprintf(command, "rm -f %s/*", dir);
	CHECK(!system(command));
}

static struct dmring_txn *begin_large(struct dmring_table *t, char letter)
{
	struct dmring_txn *txn = begin(t);
	char key[16], value[VALUE_SIZE];

	memset(value, letter, sizeof(value));
	for (int i = 0; i < COUNT; i++) {
		sprintf(key, "%c/%d", letter, i);
		CHECK(!dmring_txn_put(txn, S(key), value, sizeof(value), 0));
	}
	return txn;
}

struct census {
	__u64 version;
	int count;
};

static int count_intact(const struct dmring_entry *e, void *census)
{
	struct census *c = census;

	c->count += e->version == c->version && e->len == VALUE_SIZE &&
		    strspn(e->value, (char []){ *e->key, 0 }) == VALUE_SIZE;
	return 0;
}

static bool has_large(struct dmring_table *t, char letter, int64_t version)
{
	struct census c = { .version = version };

	return version > 0 && !dmring_table_each(t, &letter, 1, count_intact, &c) &&
	       c.count == COUNT;
}

/* Does the replica of @t, which is idle, keep parts of a transaction of @sender? */
static bool keeps_parts(struct dmring_table *t, struct dmring_table *sender)
{
	CHECK(dmring_table_sync(t, LONG) > 0);
	return dmt_state_member(&t->session.replica->state, info(sender).session)->parts;
}

struct events {
	int changes;
	int transactions;
};

static void count_events(struct dmring_table *t, const struct dmring_table_event *ev, void *events)
{
	struct events *e = events;

	if (ev->what > DMRING_TABLE_EV_DEL)
		return;
	e->changes++;
	e->transactions += !ev->more;
}

TEST(a_large_transaction_is_one_version_for_reads_watches_and_the_file)
{
	struct dmring_table *keeper = keep(), *t = join(0);
	int64_t before = put(t, "k", ""), version;
	struct events seen = { 0 };

	CHECK(dmring_table_watch(t, NULL, 0, count_events, &seen) > 0);
	version = dmring_table_commit(begin_large(t, 'a'), LONG);
	CHECK(version == before + 1 && has_large(keeper, 'a', version));
	CHECK(seen.changes == COUNT && seen.transactions == 1);
	leave(t, keeper);

	keeper = keep();
	CHECK(has_large(keeper, 'a', version));
	leave(keeper, NULL);
}

static int write_and_join(void)
{
	put(rig.other, "k", "between");
	rig.late = join(0);
	CHECK(holds(rig.late, "k=between "));
	return 0;
}

TEST(other_commits_go_on_and_a_joiner_gets_the_earlier_parts)
{
	struct dmring_table *t = join(CREATE);
	int64_t version;

	rig.other = join(0);
	rig.hook = write_and_join;
	version = dmring_table_commit(begin_large(t, 'a'), LONG);
	CHECK(has_large(rig.late, 'a', version) && has_large(rig.other, 'a', version));
	CHECK(info(rig.late).copies == 1 && !keeps_parts(rig.late, t));
	leave(rig.other, rig.late);
	leave(t, NULL);
}

TEST(the_conditions_are_checked_at_the_last_part)
{
	struct dmring_table *t = join(CREATE);
	struct dmring_txn *txn = begin_large(t, 'a');

	rig.other = join(0);
	rig.hook = write_and_join;
	CHECK(!dmring_txn_expect(txn, S("k"), DMRING_TABLE_ABSENT));
	CHECK(dmring_table_commit(txn, LONG) == -EAGAIN);
	CHECK(holds(t, "k=between ") && holds(rig.late, "k=between "));
	leave(rig.other, rig.late);
	leave(t, NULL);
}

static int time_out(void)
{
	return dmring_fail(-ETIMEDOUT, "the ring is full");
}

TEST(an_abandoned_transaction_has_no_effect_and_frees_its_parts)
{
	struct dmring_table *t = join(CREATE), *other = join(0);
	int64_t version = put(t, "k", "old");

	rig.hook = time_out;
	CHECK(dmring_table_commit(begin_large(t, 'a'), LONG) == -ETIMEDOUT);
	CHECK(!strcmp(dmring_why(), "the ring is full"));
	CHECK(!keeps_parts(other, t) && holds(other, "k=old "));
	CHECK(dmring_table_commit(begin_large(t, 'b'), LONG) == version + 1);
	CHECK(has_large(other, 'b', version + 1) && info(other).entries == COUNT + 1);
	leave(t, other);
}

static int restart_keeper(void)
{
	leave(rig.other, NULL);
	rig.other = keep();
	CHECK(holds(rig.other, "k=old "));
	return 0;
}

/* The parts are sent again, unless the restart has ended the session. */
TEST(the_old_table_is_whole_after_its_only_keeper_has_restarted)
{
	struct dmring_table *t;
	int64_t ret;

	rig.other = keep();
	t = join(0);
	put(t, "k", "old");
	rig.hook = restart_keeper;
	ret = dmring_table_commit(begin_large(t, 'a'), LONG);
	CHECK(ret == -EAGAIN ? holds(rig.other, "k=old ") : has_large(rig.other, 'a', ret));
	leave(t, rig.other);
}

static void *commit_b(void *t)
{
	CHECK(has_large(t, 'b', dmring_table_commit(begin_large(t, 'b'), LONG)));
	return NULL;
}

TEST(two_threads_of_a_handle_commit_large_transactions)
{
	struct dmring_table *t = join(CREATE);
	pthread_t thread;

	CHECK(!pthread_create(&thread, NULL, commit_b, t));
	CHECK(has_large(t, 'a', dmring_table_commit(begin_large(t, 'a'), LONG)));
	CHECK(!pthread_join(thread, NULL));
	leave(t, NULL);
}

static int let_1_4_join(void)
{
	rig.late = join_as_1_4();
	CHECK(!keeps_parts(rig.late, rig.other));
	return 0;
}

TEST(no_parts_are_applied_or_copied_beside_release_1_4)
{
	struct dmring_table *t = join(CREATE);
	int64_t version = put(t, "k", "old");

	rig.hook = let_1_4_join;
	rig.other = t;
	for (int i = 0; i < 2; i++) {
		CHECK(dmring_table_commit(begin_large(t, 'a'), LONG) == -EMSGSIZE);
		CHECK(strstr(dmring_why(), "release 1.4") && dmring_table_sync(t, LONG) == version);
	}

	leave(rig.late, NULL);
	EVENTUALLY(info(t).replicas == 1);
	CHECK(has_large(t, 'a', dmring_table_commit(begin_large(t, 'a'), LONG)));
	leave(t, NULL);
}

/* ---- replacing ---- */

#define HTTP_LOCK	"token=1 ttl_ms=3600000 "
#define REPLACED	"p/changed=2 p/http=" HTTP_LOCK " p/lease=l p/new=2 p/same=1 q=1 "

static struct dmring_txn *begin_replacement(struct dmring_table *t)
{
	struct dmring_txn *txn = begin(t);

	CHECK(!dmring_txn_put(txn, S("p/same"), S("1"), 0));
	CHECK(!dmring_txn_put(txn, S("p/changed"), S("2"), 0));
	CHECK(!dmring_txn_replace(txn, S("p/")));
	CHECK(!dmring_txn_put(txn, S("p/new"), S("2"), 0));
	return txn;
}

/* Returns the version of "p/same". */
static int64_t fill_for_replacement(struct dmring_table *t)
{
	put(t, "p/a", "1");
	put(t, "p/changed", "1");
	put(t, "p/z", "1");
	put(t, "q", "1");
	CHECK(lock(t, "p/lease") > 0);
	CHECK(dmring_table_put_ttl(t, S("p/http"), S(HTTP_LOCK), DMRING_TABLE_ANY, LONG, LONG) > 0);
	CHECK(dmring_table_put_ttl(t, S("p/ttl"), S("token="), DMRING_TABLE_ANY, LONG, LONG) > 0);
	return put(t, "p/same", "1");
}

static int64_t version_of(struct dmring_table *t, const char *key)
{
	uint64_t version;

	CHECK(dmring_table_get(t, S(key), NULL, 0, &version) >= 0);
	return version;
}

TEST(a_replacement_overrides_concurrent_writes_and_spares_locks)
{
	struct dmring_table *t = join(CREATE), *other = join(0);
	int64_t same = fill_for_replacement(other);
	struct dmring_txn *txn = begin_replacement(t);

	put(other, "p/meanwhile", "1");
	put(other, "p/changed", "meanwhile");
	CHECK(!dmring_txn_advance(txn, 1ULL << 52));
	CHECK(dmring_table_commit(txn, LONG) == (1LL << 52) + 1);
	CHECK(holds(other, REPLACED) && version_of(other, "p/same") == same);

	txn = begin_replacement(t);
	CHECK(dmring_txn_replace(txn, S("q")) == -EINVAL);
	CHECK(dmring_table_commit(txn, LONG) == -EINVAL);
	leave(t, other);
}

TEST(beside_release_1_4_a_replacement_sends_only_the_difference)
{
	struct dmring_table *t = join(CREATE), *old;
	int64_t large = dmring_table_commit(begin_large(t, 'a'), LONG);
	int64_t same = fill_for_replacement(t);
	struct dmring_txn *txn;

	put(t, "a/other", "");
	old = join_as_1_4();
	txn = begin_large(t, 'a');
	CHECK(!dmring_txn_replace(txn, S("a/")) && dmring_table_commit(txn, LONG) > 0);
	CHECK(has_large(old, 'a', large) && dmring_table_get(old, S("a/other"), NULL, 0, NULL) < 0);
	CHECK(dmring_table_del_prefix(t, S("a/"), LONG) > 0);

	txn = begin_replacement(t);
	put(old, "p/meanwhile", "1");
	CHECK(dmring_table_commit(txn, LONG) == -EAGAIN);
	CHECK(dmring_table_commit(begin_replacement(t), LONG) > 0);
	CHECK(holds(old, REPLACED) && version_of(old, "p/same") == same);
	leave(t, old);
}

/* ---- the state machine alone ---- */

static void found_with_two_sessions(struct dmt_state *s)
{
	const struct dmt_voters voters = { .began = 100 };

	dmt_state_init(s);
	CHECK(!dmt_state_found(s, (struct dmt_snapshot){ 0 }, &voters, false));
	for (__u32 i = 1; i <= 2; i++) {
		struct dmt_join join = { .member = i, .flags = DMT_ASSEMBLES };

		CHECK(!dmt_state_join(s, i, &join, NULL));
	}
	dmt_store_publish(&s->store, ~0ULL);
}

/* Returns the outcome of a part of one byte, or -EPROTO if its message is invalid. */
static int apply_part(struct dmt_state *s, __u64 session, __u64 offset, __u64 total)
{
	struct dmt_buf b = { 0 };
	struct dmt_msg m;
	int ret = -EPROTO;

	dmt_write_head(&b, DMT_PART, session, 1);
	dmt_write_part(&b, (struct dmt_part){ offset, total });
	dmt_write(&b, 0, 1);
	if (!dmt_parse(DMT_BYTES(b.data, b.len), &m)) {
		CHECK(!dmt_state_txn(s, &m, true));
		ret = dmt_journal_head(&s->store.journal)->outcome.error;
	}
	dmt_buf_free(&b);
	return ret;
}

TEST(parts_are_limited_and_must_fit_together)
{
	struct dmt_state s;

	found_with_two_sessions(&s);
	CHECK(apply_part(&s, 1, 0, DMT_PARTS_MAX + 1) == -EPROTO);
	CHECK(apply_part(&s, 1, 5, 5) == -EPROTO);
	CHECK(apply_part(&s, 1, 1, 5) == -EPIPE && apply_part(&s, 3, 0, 5) == -EAGAIN);

	CHECK(!apply_part(&s, 1, 0, DMT_PARTS_MAX - 5));
	CHECK(apply_part(&s, 2, 0, 6) == -ENOBUFS && !apply_part(&s, 2, 0, 5));
	CHECK(apply_part(&s, 2, 1, 4) == -EPIPE && apply_part(&s, 2, 1, 5) == -EPIPE);

	CHECK(!apply_part(&s, 1, 0, 2) && apply_part(&s, 1, 1, 2) == -EBADMSG);
	CHECK(s.version == 100 && !dmt_state_member(&s, 1)->parts);
	dmt_state_clear(&s);
}

static void copy_state(const struct dmt_state *from, struct dmt_state *to)
{
	struct dmt_receiver in = { .loader = { .state = to, .dialect = DMT_FOR_REPLICA } };
	struct dmt_encoder enc;
	struct dmt_buf b = { 0 };

	dmt_state_init(to);
	dmt_write(&b, 0, 8);
	dmt_encode_state(&b, from, &enc);
	CHECK(dmt_encode(&enc, &b, SIZE_MAX));
	dmt_write(&b, DMT_REC_END, 1);
	CHECK(dmt_receiver_add(&in, (struct dmt_reader){ b.data, b.len, false }) == 1);
	dmt_buf_free(&in.rest);
	dmt_buf_free(&b);
}

/* Otherwise a watch that continues in a restarted keeper's arena would miss a part of it. */
TEST(a_copy_does_not_split_a_large_revision_that_is_not_durable_yet)
{
	static char value[DMRING_TABLE_VALUE_MAX];
	struct dmt_state s, copy;
	struct dmt_buf b = { 0 };
	const __u32 count = 200;
	struct dmt_msg m;

	found_with_two_sessions(&s);
	dmt_write_head(&b, DMT_TXN, 1, 0);
	for (__u32 i = 0; i < count; i++)
		dmt_write_op(&b, &(struct dmt_op){
			.code = DMT_OP_PUT, .key = { &i, sizeof(i) },
			.value = { value, sizeof(value) } });
	CHECK(!dmt_parse(DMT_BYTES(b.data, b.len), &m) && !dmt_state_txn(&s, &m, false));
	dmt_buf_free(&b);

	copy_state(&s, &copy);
	CHECK(!dmt_root(dmt_published(dmt_state_arena(&copy))));
	CHECK(dmt_journal_head(&copy.store.journal)->count == count);
	CHECK(dmt_tree_count(dmt_state_root(&copy)) == count);
	dmt_state_clear(&s);
	dmt_state_clear(&copy);
}

int main(int argc, char **argv)
{
	int status;

	if (!mkdtemp(dir))
		return 1;
	sprintf(file, "%s/db", dir);
	kself.cleanup = reset;
	status = test_harness_run(argc, argv);
	return rmdir(dir) ?: status;
}
