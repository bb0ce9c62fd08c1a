// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the supervisor, the locks and functions.d, with mock agents and a mock clock */
#include <stdio.h>

#include "agent/agent.h"
#include "cli/cli.h"
#include "mock.h"

#define load(node)	count_entries(KEY_INSTANCE, node)

/* Counts the entries with @prefix. A @node other than 0 selects the instances placed there. */
static unsigned int count_entries(const char *prefix, __u32 node)
{
	const struct entry *e = NULL;
	unsigned int n = 0;

	while ((e = model_next(&mock.model, prefix, e)))
		n += !node || e->placement.node == node;
	return n;
}

/* Each host's load is within 10 % of the mean, or within @slack instances if that is more. */
static void assert_balanced(unsigned int total, double slack)
{
	struct layout *l = layout_new(&mock.model, NULL);
	double mean = (double)total / l->host_count;
	unsigned int i;

	for (i = 0; i < l->host_count; i++) {
		ASSERT_TRUE(ABS(l->hosts[i].load - mean) < MAX(mean / 10, slack));
		total -= l->hosts[i].load;
	}
	ASSERT_EQ(total, 0);
	layout_free(l);
}

static void lose_and_regain(unsigned int hosts, unsigned int total, unsigned int largest)
{
	unsigned int left, count, lost = g_random_int_range(1, hosts + 1), share;

	mock_reset(hosts);
	for (left = total; left; left -= count) {
		count = g_random_int_range(1, MIN(left, largest) + 1);
		mock_define("f%u count %u -- x", left, count);
	}
	ASSERT_EQ(mock_settle(), 0);
	assert_balanced(total, 1);
	share = load(lost);
	mock_set_host(lost, false);
	ASSERT_EQ(mock_settle(), share);
	assert_balanced(total, 2);
	mock_set_host(lost, true);
	ASSERT_EQ(mock_settle(), 0);
	mock_put(KEY_REBALANCE, "{}");
	ASSERT_LE(mock_settle(), 2 * share + 2);
	ASSERT_NULL(model_entry(&mock.model, KEY_REBALANCE));
	assert_balanced(total, 1);
}

TEST(placement)
{
	int i;

	g_random_set_seed(21);
	for (i = 0; i < 40; i++)
		lose_and_regain(g_random_int_range(2, 12), g_random_int_range(1, 200), 1 + i);
	lose_and_regain(32, 1000, 1000);
	lose_and_regain(32, 1000, 5);
	lose_and_regain(128, 10000, 1000);
}

TEST(too_few_hosts)
{
	mock_reset(3);
	mock_define("a count 5 hosts 1,2,4 at http://localhost:1 -- x");
	mock_define("b count 2 at http://localhost:1 -- x");
	mock_define("c count 6 at http://localhost:{port} -- x");
	mock_settle();
	ASSERT_EQ(load(0), 9);
	ASSERT_EQ(count_entries(KEY_INSTANCE "b/", 3), 1);
	ASSERT_EQ(count_entries(KEY_ALERT, 0), 0);
	mock.time += GRACE_PERIOD_S;
	mock_settle();
	assert_contains(mock_alert("a"), "no host available for 3 of 5");
	mock_put(KEY_FUNCTION "a", NULL);
	mock_settle();
	ASSERT_EQ(load(0), 8);
	ASSERT_EQ(count_entries(KEY_ALERT, 0) + count_entries(KEY_REVISION "a/", 0), 0);
}

TEST(agent_restart)
{
	mock_reset(3);
	memcpy(mock.view, (__u32[]){ 1, 2, 3, 0 }, 4 * sizeof(*mock.view));
	mock_define("a count 6 -- x");
	mock_settle();
	mock_set_host(3, false);
	ASSERT_EQ(mock_settle(), 0);
	mock.time += GRACE_PERIOD_S;
	ASSERT_EQ(mock_settle(), 2);
}

static void assert_replaces_singly(int steps)
{
	while (steps--) {
		ASSERT_EQ(mock_supervise(), 1);
		supervisor_reset(&mock.supervisor);
		ASSERT_EQ(mock_supervise(), 0);
		mock_report();
	}
	ASSERT_EQ(mock_supervise(), 0);
}

TEST(flapping_instance_raises_an_alert)
{
	g_autofree char *status = NULL;

	mock_reset(1);
	mock_define("a -- x");
	mock_settle();
	status = g_strdup_printf("{'state':'running','revision':'%s','failure':'bad','flaps':true}",
				 model_function(&mock.model, "a")->revision);
	mock_put(KEY_STATE "1/a/1", g_strdelimit(status, "'", '"'));
	mock_supervise();
	assert_contains(mock_alert("a"), "bad; it keeps failing after it recovers");
}

TEST(rollback_counts_the_instances_that_remain)
{
	mock_reset(4);
	mock_define("a count 4 -- x");
	mock_settle();
	mock_define("a count 4 version 3 -- y");
	while (!*mock_alert("a") && mock_supervise() + mock_report())
		;
	assert_contains(mock_alert("a"), "of 4 instances still have the rejected revision");
	mock_settle();
	ASSERT_FALSE(strstr(mock_alert("a"), "still have"));
}

TEST(rolling_update)
{
	mock_reset(4);
	mock_define("a count 4 dir / files 9 -- x");
	mock_settle();
	mock_define("a files 9 dir / count 4 -- x");
	assert_replaces_singly(0);
	mock_define("a count 4 -- y");
	assert_replaces_singly(4);
	ASSERT_EQ(count_entries(KEY_REVISION, 0), 1);
	mock_define("a count 4 version 3 -- y");
	assert_replaces_singly(3 + 3);
	assert_contains(mock_alert("a"), "update rolled back: instance 3 on host 3: bad");
	mock_define("a count 4 -- y");
	assert_replaces_singly(0);
	ASSERT_EQ(count_entries(KEY_ALERT, 0), 0);
	mock_define("a count 4 hosts 1,2 -- y");
	assert_replaces_singly(2);
	mock_put(KEY_DRAIN "2", "{}");
	assert_replaces_singly(2);
	ASSERT_EQ(load(1), 4);
}

/* Rolls back, and returns the "dir" of the definition that then applies, or "none". */
static const char *roll_back(const char *name)
{
	struct definition *d = definition_previous(&mock.model, name);
	struct batch *b;

	if (!d)
		return "none";

	b = mock_begin();
	definition_store(d, b);
	mock_commit(b);
	definition_free(d);
	return model_revision(&mock.model, name, model_function(&mock.model, name)->revision)->dir;
}

TEST(rollback_restores_the_whole_definition)
{
	struct batch *b;

	mock_reset(3);
	mock_define("a count 3 dir /1 -- x");
	mock_settle();
	ASSERT_STREQ("none", roll_back("a"));
	mock_define("a count 2 hosts 1,2 dir /2 -- x");
	mock_settle();

	/* Neither a repetition nor a restart is a new definition. */
	mock_define("a count 2 hosts 1,2 dir /2 -- x");
	b = mock_begin();
	definition_restart("a", 7, b);
	mock_commit(b);
	mock_settle();

	ASSERT_STREQ("/1", roll_back("a"));
	mock_settle();
	ASSERT_EQ(load(3), 1);
	ASSERT_STREQ("/2", roll_back("a"));

	mock_put(KEY_FUNCTION "a", NULL);
	mock_settle();
	ASSERT_EQ(count_entries(KEY_PREVIOUS, 0), 0);
}

TEST(rollback_does_not_start_a_stopped_function)
{
	struct batch *b;

	mock_reset(1);
	mock_define("a dir /1 -- x");
	mock_define("a dir /2 -- x");
	b = mock_begin();
	definition_stop("a", b);
	mock_commit(b);

	ASSERT_STREQ("/1", roll_back("a"));
	mock_settle();
	ASSERT_EQ(load(0), 0);
}

static void regress(unsigned int n)
{
	g_autofree char *key = g_strdup_printf(KEY_STATE "%u/a/%u", n, n), *status = NULL;

	status = g_strdup_printf("{'revision':'%s','failure':'late','regressed':true}",
				 model_function(&mock.model, "a")->revision);
	mock_put(key, status);
}

TEST(rollback_when_most_instances_regress)
{
	const char *target;

	mock_reset(3);
	mock_define("a count 3 dir /1 -- x");
	mock_settle();
	mock_define("a count 3 dir /2 -- x");
	mock_settle();

	regress(1);
	ASSERT_EQ(mock_settle(), 0);
	regress(2);
	ASSERT_EQ(mock_settle(), 3);
	assert_contains(mock_alert("a"), "update rolled back: instance 2 on host 2: late");
	target = function_target(model_function(&mock.model, "a"));
	ASSERT_STREQ("/1", model_revision(&mock.model, "a", target)->dir);
}

TEST(rollback_skips_what_never_worked)
{
	mock_reset(3);
	mock_define("a count 3 dir /1 -- x");
	mock_settle();
	mock_define("a count 3 dir /2 version 1 -- x");
	mock_settle();
	mock_define("a count 3 dir /3 -- x");
	ASSERT_EQ(mock_supervise(), 1);

	ASSERT_STREQ("/1", roll_back("a"));
	ASSERT_EQ(mock_settle(), 1);
	ASSERT_STREQ("", mock_alert("a"));
	ASSERT_STREQ("none", roll_back("a"));
}

TEST(rollback_after_a_change_by_an_older_release)
{
	mock_reset(1);
	mock_define("a dir /1 -- x");
	mock_define("a dir /2 -- x");
	mock_put(KEY_REVISION "a/0", "{'command':['x'],'dir':'/3'}");
	mock_put(KEY_FUNCTION "a", "{'count':1,'revision':'0'}");
	ASSERT_STREQ("none", roll_back("a"));
}

TEST(rollback_of_files_that_exceed_a_batch)
{
	char text[3 * REVISION_MAX];
	int n;

	mock_reset(1);
	for (n = 1; n <= 2; n++) {
		g_snprintf(text, sizeof(text),
			   "run r a dir /%d -- x%08000d\nrun r b dir /%d -- x%08000d", n, 0, n, 0);
		ASSERT_NULL(mock_write_file("a.conf", text));
		mock_set_host(1, true);
		mock_settle();
	}

	ASSERT_STREQ("/1", roll_back("a"));
	ASSERT_STREQ("/1", roll_back("b"));
	ASSERT_EQ(mock_settle(), 2);
	mock_write_file("a.conf", NULL);
}

TEST(stopped_stays_stopped)
{
	struct batch *b;

	mock_reset(1);
	mock_define("a -- x");
	mock_settle();
	b = mock_begin();
	definition_stop("a", b);
	mock_commit(b);
	mock_settle();
	mock_define("a version 1 -- y");
	mock_settle();
	ASSERT_STREQ("instance 1 on host 1: bad", mock_alert("a"));
	ASSERT_EQ(count_entries(KEY_REVISION, 0), 1);
}

TEST(update_without_free_address)
{
	mock_reset(3);
	mock_define("a count 3 at http://localhost:1 -- x");
	mock_define("b count 3 at http://localhost:2 -- x");
	mock_settle();
	mock_define("a count 3 at http://localhost:2 -- x");
	ASSERT_EQ(mock_settle(), 0);
	ASSERT_EQ(load(0), 6);
	assert_contains(mock_alert("a"), "update rolled back: the \"at\" address is in use");
}

TEST(moves_to_bad_host_stop)
{
	mock_reset(3);
	mock_define("a count 6 hosts 1,2 version 3 -- x");
	mock_settle();
	mock_define("a count 6 hosts 3 version 3 -- x");
	ASSERT_EQ(mock_settle(), 1);
	mock_define("a count 6 version 3 -- x");
	mock_put(KEY_REBALANCE, "{}");
	ASSERT_EQ(mock_settle(), 1);
	ASSERT_EQ(load(3), 0);
	ASSERT_NULL(model_entry(&mock.model, KEY_REBALANCE));
}

TEST(host_dies_during_update)
{
	mock_reset(2);
	mock_define("a count 2 -- x");
	mock_settle();
	mock_define("a count 2 -- y");
	ASSERT_EQ(mock_supervise(), 1);
	mock_set_host(2, false);
	ASSERT_EQ(mock_supervise(), 1);
	assert_contains(model_entry(&mock.model, KEY_INSTANCE "a/2")->placement.revision,
			model_function(&mock.model, "a")->stable);
	ASSERT_EQ(mock_settle(), 1);
}

/* Makes the requested revision the stable one, without a step of the supervisor. */
static void prove(const char *name)
{
	struct batch *b = mock_begin();
	struct function_spec spec = *model_function(&mock.model, name);

	spec.stable = spec.revision;
	batch_swap_function(b, name, &spec);
	mock_commit(b);
}

/* The drain must report an instance as blocked exactly if the supervisor will not move it. */
static void assert_drain(const char *definition, bool blocked)
{
	struct layout *l;

	mock_reset(3);
	mock_define("%s", definition);
	mock_supervise();
	mock_report();
	mock_put(KEY_DRAIN "1", "{}");
	prove("a");
	l = layout_new(&mock.model, NULL);
	ASSERT_EQ(drain_is_blocked(l, model_entry(&mock.model, KEY_STATE "1/a/1")), blocked);
	layout_free(l);
	mock_settle();
	ASSERT_EQ(load(1), blocked);
}

TEST(drain_agrees_with_supervisor)
{
	assert_drain("a count 2 hosts 1,2 version 2 -- x", true);
	assert_drain("a count 2 version 2 -- x", false);
	assert_drain("a count 3 version 2 -- x", false);
	assert_drain("a count 2 version 1 -- x", false);
	assert_drain("a count 2 -- x", false);
	assert_drain("a -- x", false);
}

TEST(shutdown_of_most_hosts_moves_nothing)
{
	mock_reset(1);
	ASSERT_TRUE(drain_is_futile(&mock.model, 1, 1));
	mock_reset(2);
	ASSERT_FALSE(drain_is_futile(&mock.model, 1, 2));
	mock_reset(5);
	mock_put(KEY_DRAIN "2", "{}");
	ASSERT_FALSE(drain_is_futile(&mock.model, 1, 5));
	mock_set_host(3, false);
	ASSERT_TRUE(drain_is_futile(&mock.model, 1, 5));
}

TEST(superseded_supervisor)
{
	struct batch late;

	mock_reset(2);
	mock_set_host(1, false);
	mock_define("a count 2 -- x");
	late = *mock_begin();
	supervisor_step(&mock.supervisor, &late, mock.view, &mock.conf, mock.time);
	mock_set_host(1, true);
	ASSERT_EQ(dmring_table_commit(late.txn, -1), -EAGAIN);
}

static bool acquires(const struct lock_holder *h, double time)
{
	struct batch *b = mock_begin();

	lock_expire_orphans(&mock.model, b, time);
	mock_commit(b);
	b = mock_begin();
	lock_acquire(h, b, "a", time);
	mock_commit(b);
	return lock_token(h, &mock.model, "a");
}

/* The old holder's lease applies, even if its clock is 10 % slow and the new one's is 10 % fast. */
TEST(fence)
{
	struct lock_holder old = { .node = 1, .lease = 100, .wanted = 100 };
	struct lock_holder new = { .node = 2, .lease = 2, .wanted = 2, .session = 7 };

	mock_reset(2);
	old.session = model_entry(&mock.model, KEY_HOST "1")->owner;
	ASSERT_FALSE(acquires(&old, 100));
	mock_put(KEY_STATE "2/a/3", "{'state':'stopping'}");
	ASSERT_FALSE(acquires(&old, 200));
	mock_put(KEY_STATE "2/a/3", NULL);
	ASSERT_TRUE(acquires(&old, 200));
	ASSERT_FALSE(acquires(&new, 900));
	mock_set_host(1, false);
	ASSERT_FALSE(acquires(&new, 1000));
	ASSERT_FALSE(acquires(&new, 1000 + old.lease / 0.9 * 1.1));
	ASSERT_TRUE(acquires(&new, 1000 + lock_fence_time(old.lease)));
	ASSERT_EQ(lock_token(&old, &mock.model, "a"), 0);
}

TEST(next_agent_inherits_a_lock_unless_the_table_was_restored)
{
	struct lock_holder old = { .node = 2, .lease = 100, .wanted = 100, .session = 7 };
	struct lock_holder new = { .node = 2, .lease = 100, .session = 8, .since = 300 };

	mock_reset(1);
	ASSERT_TRUE(acquires(&old, 200));
	new.started = 300;
	new.wanted = new.lease;
	ASSERT_FALSE(acquires(&new, 301));
	new.predecessor = old.session;
	ASSERT_FALSE(acquires(&new, 300.4));
	ASSERT_TRUE(acquires(&new, 301));

	old = (struct lock_holder){ .node = 2, .lease = 100, .session = 9, .predecessor = 8 };
	old.since = 302;
	mock_set_host(1, false);
	mock_set_host(1, true);
	ASSERT_FALSE(acquires(&old, 303));
}

static bool always(const char *function)
{
	return true;
}

/* One pass of an agent that wants the lease @wanted. Returns the lease in the lock (s). */
static __u64 lease_after_pass(struct lock_holder *h, double wanted, double time)
{
	struct batch *b = mock_begin();

	lock_update_lease(h, &mock.model, wanted, time);
	lock_maintain(h, b, time, always);
	mock_commit(b);
	return model_entry(&mock.model, KEY_LOCK "a")->lock.lease / 1000;
}

/* Other hosts fence by the lease in the lock, so the holder must never rely on a longer one. */
TEST(lease_changes)
{
	struct lock_holder h = { .node = 1, .lease = 5, .wanted = 5 };
	__u64 token;

	mock_reset(2);
	h.session = model_entry(&mock.model, KEY_HOST "1")->owner;
	ASSERT_TRUE(acquires(&h, 100));
	token = lock_token(&h, &mock.model, "a");
	ASSERT_EQ(lease_after_pass(&h, 20, 101), 20);
	ASSERT_EQ((int)h.lease, 5);
	ASSERT_EQ(lease_after_pass(&h, 20, 102), 20);
	ASSERT_EQ((int)h.lease, 20);

	ASSERT_EQ(lease_after_pass(&h, 3, 200), 20);
	ASSERT_EQ((int)h.lease, 3);
	ASSERT_EQ(lease_after_pass(&h, 3, 219), 20);
	ASSERT_EQ(lease_after_pass(&h, 3, 221), 3);
	ASSERT_EQ(lock_token(&h, &mock.model, "a"), token);
}

static bool has_turn(const char *function, __u32 node, unsigned int number)
{
	struct batch *b = mock_begin();
	bool has = turn_take(b, function, node, number);

	mock_commit(b);
	return has;
}

static bool is_first(const char *function, unsigned int number)
{
	return number == 1;
}

TEST(one_instance_has_the_turn)
{
	struct batch late, *b;

	mock_reset(2);
	late = *mock_begin();
	ASSERT_FALSE(turn_take(&late, "a", 2, 3));
	ASSERT_FALSE(has_turn("a", 1, 2) || has_turn("b", 1, 1));
	ASSERT_EQ(dmring_table_commit(late.txn, -1), -EAGAIN);
	ASSERT_TRUE(has_turn("a", 1, 2));
	ASSERT_FALSE(has_turn("a", 1, 1) || has_turn("a", 2, 3));

	b = mock_begin();
	turn_release(b, 1, is_first);
	mock_commit(b);
	ASSERT_FALSE(has_turn("a", 2, 3));
	ASSERT_TRUE(has_turn("a", 2, 3) && has_turn("b", 1, 1));
}

TEST(invalid_files)
{
	static const char *const cases[][2] = {
		{ "a -- x", "must start with" },
		{ "run r a", "-- COMMAND" },
		{ "run r a -- 'x", "quote" },
		{ "run r a/b -- x", "name" },
		{ "run r show -- x", "verb" },
		{ "run r a count 0 -- x", "must be greater than 0" },
		{ "run r a count 10001 -- x", "at most" },
		{ "run r a at 8000 -- x", "URL" },
		{ "run r a env X -- x", "NAME=VALUE" },
		{ "run r a \u2014 x", "dash" },
		{ "run r a -- x \xe4", "UTF-8" },
		{ "run rr a -- x", "no ring \"rr\"" },
		{ "run r a -- x 'y\u00a0z'", "no-break" },
		{ "run r a env \"A=\\\" \\\n\u3000\" -- x", "no-break" },
		{ "run r a -- x \033[0m", "colour code" },
		{ "\nrun r a -- x\nrun r a -- y", "defined differently in a.conf:2" },
	};
	size_t i;

	for (i = 0; i < G_N_ELEMENTS(cases); i++)
		assert_contains(mock_write_file("a.conf", cases[i][0]), cases[i][1]);
	mock_write_file("a.conf", NULL);
}

TEST(comments_end_with_their_line)
{
	const struct definition *d;

	ASSERT_NULL(mock_write_file("a.conf",
				    "run r a -- x '#' y#z\t# it's \\\nrun r b -- x\u00a0\\'"));
	d = g_tree_lookup(mock.conf.definitions, "a");
	ASSERT_STREQ("[\"x\",\"#\",\"y#z\"]", json_text(d->revision.command));
	d = g_tree_lookup(mock.conf.definitions, "b");
	ASSERT_TRUE(d);
	ASSERT_STREQ("[\"x\",\"'\"]", json_text(d->revision.command));
	mock_write_file("a.conf", NULL);
}

TEST(empty_file_deletes_nothing)
{
	g_autofree char *error = NULL;

	mock_reset(1);
	mock_write_file("a.conf", "");
	ASSERT_NULL(conf_dir_check(&mock.conf, &mock.model, true));

	mock_write_file("a.conf", "run r a user u -- x");
	mock_set_host(1, true);
	mock_settle();
	mock_write_file("a.conf", "");
	error = conf_dir_check(&mock.conf, &mock.model, true);
	assert_contains(error, "a.conf is empty");

	mock_write_file("a.conf", NULL);
	ASSERT_NULL(conf_dir_check(&mock.conf, &mock.model, true));
}

TEST(files_must_match)
{
	static const char from_windows[] =
		"\ufeff# it's\r\nRUN\u00a0r a \\\r\n Count 2 -- x \"y z\" # it's";

	mock_reset(2);
	ASSERT_NULL(mock_write_file("a.conf", "run r a count 2 -- x 'y z'\nrun other b -- x"));
	ASSERT_NULL(mock_write_file("B.CONF", from_windows));
	mock_set_host(1, true);
	mock_settle();
	mock.time += GRACE_PERIOD_S;
	mock_settle();
	assert_contains(mock_alert(ALERT_CONF_DIR), "hosts 1 and 2 have different files");
	ASSERT_EQ(load(0), 0);
	mock_set_host(2, true);
	mock_settle();
	ASSERT_EQ(load(0), 2);
	mock_define("a count 3 -- x 'y z'");
	assert_contains(mock_write_file("B.CONF", "run r a -- x"), "defined differently");
	mock_settle();
	ASSERT_EQ(load(0), 3);
	mock_write_file("a.conf", NULL);
	mock_write_file("B.CONF", NULL);
	mock_set_host(1, true);
	mock_set_host(2, true);
	mock_settle();
	ASSERT_EQ(load(0) + count_entries(KEY_ALERT, 0), 0);
}

/* "ringctl run RING VERB" could never define a function with the name of a verb. */
TEST(verbs_are_reserved)
{
	const struct verb *v;
	char line[64];

	for (v = verbs_run; v->name; v++) {
		g_snprintf(line, sizeof(line), "run r %s -- x", v->name);
		assert_contains(mock_write_file("a.conf", line), "it is a verb");
	}
	mock_write_file("a.conf", NULL);
}

int main(int argc, char **argv)
{
	g_autofree char *program_dir = g_path_get_dirname(argv[0]);

	/* format.c reads its transcript from this directory. */
	if (chdir(program_dir))
		return EXIT_FAILURE;
	mock.dir = g_dir_make_tmp(NULL, NULL);
	return test_harness_run(argc, argv) || remove(mock.dir);
}
