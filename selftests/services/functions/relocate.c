// SPDX-License-Identifier: GPL-2.0-only
/* Tests of moving instances away from hosts on which they keep failing */
#include "mock.h"

#define MOVED	"; it was moved to another host"

static __u32 host_of(unsigned int number)
{
	return model_entry(&mock.model, KEY_INSTANCE "a/%u", number)->placement.node;
}

/* Reports a state of instance 1 of the function "a". */
static void report(const char *state, unsigned int failures)
{
	const struct entry *e = model_entry(&mock.model, KEY_INSTANCE "a/1");
	const struct instance_status status = {
		.state = state, .revision = e->placement.revision, .failures = failures,
		.failure = "bad",
	};
	struct batch *b = mock_begin();

	batch_put(b, record_encode(schema_status, &status), KEY_STATE "%u/a/1", host_of(1));
	mock_commit(b);
}

/* Lets instance 1 fail until it moves, each time under a new supervisor. Returns how often. */
static unsigned int fail_until_moved(void)
{
	unsigned int failures = 0;

	do {
		ASSERT_LT(failures, 100);
		report(STATE_FAILED, ++failures);
		supervisor_reset(&mock.supervisor);
	} while (!mock_supervise());
	mock_report();
	return failures;
}

static void start(unsigned int hosts, const char *definition)
{
	mock_reset(hosts);
	mock_define("%s", definition);
	mock_settle();
}

TEST(moves_and_names_host)
{
	start(3, "a -- x");
	mock_put(KEY_HOST "1", "{'name':'web-1'}");
	ASSERT_EQ(fail_until_moved(), BROKEN_FAILURES);
	ASSERT_EQ(mock_settle(), 0);
	ASSERT_EQ(host_of(1), 2);
	ASSERT_STREQ("instance 1 on host 1 (web-1): bad" MOVED, mock_alert("a"));
	mock_set_host(2, false);
	mock_settle();
	ASSERT_EQ(host_of(1), 3);
	assert_contains(mock_alert("a"), "host 1 (web-1)");
	mock_set_host(3, false);
	mock_settle();
	ASSERT_EQ(host_of(1), 1);
	ASSERT_STREQ("", mock_alert("a"));
}

TEST(backs_off)
{
	static const unsigned int moves[][2] = {
		{ 3, 2 }, { 4, 3 }, { 5, 4 }, { 15, 1 }, { 15, 2 }, { 15, 3 }, { 15, 4 }, { 15, 1 },
	};
	size_t i;

	start(4, "a -- x");
	for (i = 0; i < G_N_ELEMENTS(moves); i++) {
		ASSERT_EQ(fail_until_moved(), moves[i][0]);
		ASSERT_EQ(host_of(1), moves[i][1]);
	}
}

/* The other instances are steady on all hosts, so the hosts look healthy. */
TEST(one_bad_instance_backs_off)
{
	start(2, "a count 4 -- x");
	ASSERT_EQ(fail_until_moved(), BROKEN_FAILURES);
	ASSERT_EQ(fail_until_moved(), 15);
	ASSERT_EQ(fail_until_moved(), 15);
}

static void assert_stays(const char *state)
{
	report(state, 50);
	ASSERT_EQ(mock_supervise(), 0);
	ASSERT_STREQ("instance 1 on host 1: bad", mock_alert("a"));
}

TEST(stays_without_better_host)
{
	start(2, "a hosts 1 -- x");
	assert_stays(STATE_FAILED);
	start(2, "a count 2 at http://localhost:1 -- x");
	assert_stays(STATE_FAILED);
	start(2, "a -- x");
	assert_stays(STATE_RUNNING);
	mock_put(KEY_STATE "2/a/1", "{'state':'failed','failures':50}");
	assert_stays(STATE_FAILED);
}

/* Host 2 is failing, too. */
TEST(avoids_failing_host)
{
	mock_reset(2);
	mock_define("a count 2 version 2 -- x");
	mock_supervise();
	mock_report();
	assert_stays(STATE_FAILED);
}

TEST(update_rolls_back_instead)
{
	start(2, "a -- x");
	mock_define("a version 1 -- y");
	ASSERT_EQ(mock_settle(), 2);
	ASSERT_EQ(host_of(1), 1);
	assert_contains(mock_alert("a"), "update rolled back");
	ASSERT_EQ(fail_until_moved(), BROKEN_FAILURES);
	mock_define("a -- z");
	mock_settle();
	ASSERT_EQ(host_of(1), 2);
	ASSERT_STREQ("", mock_alert("a"));
}

TEST(rebalance_tries_again_once)
{
	start(2, "a count 2 -- x");
	fail_until_moved();
	mock_put(KEY_REBALANCE, "{}");
	mock_settle();
	ASSERT_EQ(host_of(1) + host_of(2), 1 + 2);
	ASSERT_STREQ("", mock_alert("a"));

	start(2, "a count 4 version 1 -- x");
	mock_put(KEY_REBALANCE, "{}");
	mock_settle();
	ASSERT_NULL(model_entry(&mock.model, KEY_REBALANCE));
	ASSERT_EQ(host_of(1) + host_of(2) + host_of(3) + host_of(4), 4 * 2);
	assert_contains(mock_alert("a"), "on host 1: bad" MOVED);
}

/* An agent reads "node" and "revision", which a move must leave as they are. */
TEST(only_adds_fields)
{
	g_autofree char *expected = NULL;

	start(2, "a -- x");
	fail_until_moved();
	expected = g_strconcat("{\"node\":2,\"revision\":\"",
			       model_function(&mock.model, "a")->revision,
			       "\",\"failed\":[1],\"failure\":\"bad\"}", NULL);
	ASSERT_STREQ(expected, json_text(model_entry(&mock.model, KEY_INSTANCE "a/1")->value));
}
