// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the supervisor, the locks and functions.d, with mock agents and a mock clock */
#include <stdio.h>

#include "agent/lock.h"
#include "cli/drain.h"
#include "cli/verbs.h"
#include "addresses.h"
#include "format.h"
#include "mock.h"
#include "offers.h"
#include "relocate.h"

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
		g_assert_cmpfloat_with_epsilon(l->hosts[i].load, mean, MAX(mean / 10, slack));
		total -= l->hosts[i].load;
	}
	assert_equal(total, 0);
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
	assert_equal(mock_settle(), 0);
	assert_balanced(total, 1);
	share = load(lost);
	mock_set_host(lost, false);
	assert_equal(mock_settle(), share);
	assert_balanced(total, 2);
	mock_set_host(lost, true);
	assert_equal(mock_settle(), 0);
	mock_put(KEY_REBALANCE, "{}");
	g_assert_cmpuint(mock_settle(), <=, 2 * share + 2);
	g_assert_null(model_entry(&mock.model, KEY_REBALANCE));
	assert_balanced(total, 1);
}

static void placement(void)
{
	int i;

	g_random_set_seed(21);
	for (i = 0; i < 40; i++)
		lose_and_regain(g_random_int_range(2, 12), g_random_int_range(1, 200), 1 + i);
	lose_and_regain(32, 1000, 1000);
	lose_and_regain(32, 1000, 5);
	lose_and_regain(128, 10000, 1000);
}

static void too_few_hosts(void)
{
	mock_reset(3);
	mock_define("a count 5 hosts 1,2,4 at http://localhost:1 -- x");
	mock_define("b count 2 at http://localhost:1 -- x");
	mock_define("c count 6 at http://localhost:{port} -- x");
	mock_settle();
	assert_equal(load(0), 9);
	assert_equal(count_entries(KEY_INSTANCE "b/", 3), 1);
	assert_equal(count_entries(KEY_ALERT, 0), 0);
	mock.time += GRACE_PERIOD_S;
	mock_settle();
	assert_contains(mock_alert("a"), "no host available for 3 of 5");
	mock_put(KEY_FUNCTION "a", NULL);
	mock_settle();
	assert_equal(load(0), 8);
	assert_equal(count_entries(KEY_ALERT, 0) + count_entries(KEY_REVISION "a/", 0), 0);
}

static void agent_restart(void)
{
	mock_reset(3);
	memcpy(mock.view, (__u32[]){ 1, 2, 3, 0 }, 4 * sizeof(*mock.view));
	mock_define("a count 6 -- x");
	mock_settle();
	mock_set_host(3, false);
	assert_equal(mock_settle(), 0);
	mock.time += GRACE_PERIOD_S;
	assert_equal(mock_settle(), 2);
}

static void assert_replaces_singly(int steps)
{
	while (steps--) {
		assert_equal(mock_supervise(), 1);
		supervisor_reset(&mock.supervisor);
		assert_equal(mock_supervise(), 0);
		mock_report();
	}
	assert_equal(mock_supervise(), 0);
}

static void rolling_update(void)
{
	mock_reset(4);
	mock_define("a count 4 dir / user u -- x");
	mock_settle();
	mock_define("a user u dir / count 4 -- x");
	assert_replaces_singly(0);
	mock_define("a count 4 -- y");
	assert_replaces_singly(4);
	assert_equal(count_entries(KEY_REVISION, 0), 1);
	mock_define("a count 4 version 3 -- y");
	assert_replaces_singly(3 + 3);
	assert_contains(mock_alert("a"), "update rolled back: instance 3 on host 3: bad");
	mock_define("a count 4 -- y");
	assert_replaces_singly(0);
	assert_equal(count_entries(KEY_ALERT, 0), 0);
	mock_define("a count 4 hosts 1,2 -- y");
	assert_replaces_singly(2);
	mock_put(KEY_DRAIN "2", "{}");
	assert_replaces_singly(2);
	assert_equal(load(1), 4);
}

static void stopped_stays_stopped(void)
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
	g_assert_cmpstr(mock_alert("a"), ==, "instance 1 on host 1: bad");
	assert_equal(count_entries(KEY_REVISION, 0), 1);
}

static void update_without_free_address(void)
{
	mock_reset(3);
	mock_define("a count 3 at http://localhost:1 -- x");
	mock_define("b count 3 at http://localhost:2 -- x");
	mock_settle();
	mock_define("a count 3 at http://localhost:2 -- x");
	assert_equal(mock_settle(), 0);
	assert_equal(load(0), 6);
	assert_contains(mock_alert("a"), "update rolled back: the \"at\" address is in use");
}

static void moves_to_bad_host_stop(void)
{
	mock_reset(3);
	mock_define("a count 6 hosts 1,2 version 3 -- x");
	mock_settle();
	mock_define("a count 6 hosts 3 version 3 -- x");
	assert_equal(mock_settle(), 1);
	mock_define("a count 6 version 3 -- x");
	mock_put(KEY_REBALANCE, "{}");
	assert_equal(mock_settle(), 1);
	assert_equal(load(3), 0);
	g_assert_null(model_entry(&mock.model, KEY_REBALANCE));
}

static void host_dies_during_update(void)
{
	mock_reset(2);
	mock_define("a count 2 -- x");
	mock_settle();
	mock_define("a count 2 -- y");
	assert_equal(mock_supervise(), 1);
	mock_set_host(2, false);
	assert_equal(mock_supervise(), 1);
	assert_contains(model_entry(&mock.model, KEY_INSTANCE "a/2")->placement.revision,
			model_function(&mock.model, "a")->stable);
	assert_equal(mock_settle(), 1);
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
	assert_equal(drain_is_blocked(l, model_entry(&mock.model, KEY_STATE "1/a/1")), blocked);
	layout_free(l);
	mock_settle();
	assert_equal(load(1), blocked);
}

static void drain_agrees_with_supervisor(void)
{
	assert_drain("a count 2 hosts 1,2 version 2 -- x", true);
	assert_drain("a count 2 version 2 -- x", false);
	assert_drain("a count 3 version 2 -- x", false);
	assert_drain("a count 2 version 1 -- x", false);
	assert_drain("a count 2 -- x", false);
	assert_drain("a -- x", false);
}

static void shutdown_of_most_hosts_moves_nothing(void)
{
	mock_reset(1);
	g_assert_true(drain_is_futile(&mock.model, 1, 1));
	mock_reset(2);
	g_assert_false(drain_is_futile(&mock.model, 1, 2));
	mock_reset(5);
	mock_put(KEY_DRAIN "2", "{}");
	g_assert_false(drain_is_futile(&mock.model, 1, 5));
	mock_set_host(3, false);
	g_assert_true(drain_is_futile(&mock.model, 1, 5));
}

static void superseded_supervisor(void)
{
	struct batch late;

	mock_reset(2);
	mock_set_host(1, false);
	mock_define("a count 2 -- x");
	late = *mock_begin();
	supervisor_step(&mock.supervisor, &late, mock.view, &mock.conf, mock.time);
	mock_set_host(1, true);
	assert_equal(dmring_table_commit(late.txn, -1), -EAGAIN);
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
static void fence(void)
{
	struct lock_holder old = { .node = 1, .lease = 100, .wanted = 100 };
	struct lock_holder new = { .node = 2, .lease = 2, .wanted = 2, .session = 7 };

	mock_reset(2);
	old.session = model_entry(&mock.model, KEY_HOST "1")->owner;
	g_assert_false(acquires(&old, 100));
	mock_put(KEY_STATE "2/a/3", "{'state':'stopping'}");
	g_assert_false(acquires(&old, 200));
	mock_put(KEY_STATE "2/a/3", NULL);
	g_assert_true(acquires(&old, 200));
	g_assert_false(acquires(&new, 900));
	mock_set_host(1, false);
	g_assert_false(acquires(&new, 1000));
	g_assert_false(acquires(&new, 1000 + old.lease / 0.9 * 1.1));
	g_assert_true(acquires(&new, 1000 + lock_fence_time(old.lease)));
	assert_equal(lock_token(&old, &mock.model, "a"), 0);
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
static void lease_changes(void)
{
	struct lock_holder h = { .node = 1, .lease = 5, .wanted = 5 };
	__u64 token;

	mock_reset(2);
	h.session = model_entry(&mock.model, KEY_HOST "1")->owner;
	g_assert_true(acquires(&h, 100));
	token = lock_token(&h, &mock.model, "a");
	assert_equal(lease_after_pass(&h, 20, 101), 20);
	assert_equal((int)h.lease, 5);
	assert_equal(lease_after_pass(&h, 20, 102), 20);
	assert_equal((int)h.lease, 20);

	assert_equal(lease_after_pass(&h, 3, 200), 20);
	assert_equal((int)h.lease, 3);
	assert_equal(lease_after_pass(&h, 3, 219), 20);
	assert_equal(lease_after_pass(&h, 3, 221), 3);
	assert_equal(lock_token(&h, &mock.model, "a"), token);
}

static void invalid_files(void)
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
		{ "\nrun r a -- x\nrun r a -- y", "defined differently in a.conf:2" },
	};
	size_t i;

	for (i = 0; i < G_N_ELEMENTS(cases); i++)
		assert_contains(mock_write_file("a.conf", cases[i][0]), cases[i][1]);
	mock_write_file("a.conf", NULL);
}

static void files_must_match(void)
{
	static const char from_windows[] =
		"\ufeff# it's\r\nRUN\u00a0r a \\\r\n Count 2 -- x \"y z\" # it's";

	mock_reset(2);
	g_assert_null(mock_write_file("a.conf",
				      "run r a count 2 -- x 'y z'\nrun other b -- x"));
	g_assert_null(mock_write_file("B.CONF", from_windows));
	mock_set_host(1, true);
	mock_settle();
	mock.time += GRACE_PERIOD_S;
	mock_settle();
	assert_contains(mock_alert(ALERT_CONF_DIR), "hosts 1 and 2 have different files");
	assert_equal(load(0), 0);
	mock_set_host(2, true);
	mock_settle();
	assert_equal(load(0), 2);
	mock_define("a count 3 -- x 'y z'");
	assert_contains(mock_write_file("B.CONF", "run r a -- x"), "defined differently");
	mock_settle();
	assert_equal(load(0), 3);
	mock_write_file("a.conf", NULL);
	mock_write_file("B.CONF", NULL);
	mock_set_host(1, true);
	mock_set_host(2, true);
	mock_settle();
	assert_equal(load(0) + count_entries(KEY_ALERT, 0), 0);
}

/* "ringctl run RING VERB" could never define a function with the name of a verb. */
static void verbs_are_reserved(void)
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
	g_test_init(&argc, &argv, NULL);
	mock.dir = g_dir_make_tmp(NULL, NULL);
	g_test_add_func("/placement", placement);
	g_test_add_func("/too-few-hosts", too_few_hosts);
	g_test_add_func("/agent-restart", agent_restart);
	g_test_add_func("/rolling-update", rolling_update);
	g_test_add_func("/stopped-stays-stopped", stopped_stays_stopped);
	g_test_add_func("/update-without-free-address", update_without_free_address);
	g_test_add_func("/moves-to-bad-host-stop", moves_to_bad_host_stop);
	g_test_add_func("/host-dies-during-update", host_dies_during_update);
	g_test_add_func("/drain-agrees-with-supervisor", drain_agrees_with_supervisor);
	g_test_add_func("/shutdown-of-most-hosts", shutdown_of_most_hosts_moves_nothing);
	g_test_add_func("/superseded-supervisor", superseded_supervisor);
	g_test_add_func("/fence", fence);
	g_test_add_func("/lease-changes", lease_changes);
	g_test_add_func("/invalid-files", invalid_files);
	g_test_add_func("/files-must-match", files_must_match);
	g_test_add_func("/verbs-are-reserved", verbs_are_reserved);
	addresses_add_tests();
	format_add_tests();
	offers_add_tests();
	relocate_add_tests();
	return g_test_run() || remove(mock.dir);
}
