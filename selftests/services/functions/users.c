// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the rule that only "user root" gives root. mock_define() acts like release 1.4. */
#include "mock.h"

/* Frees @error. @part is NULL if there must be none. */
static void expect_error(char *error, const char *part)
{
	if (part)
		assert_contains(error, part);
	else
		ASSERT_NULL(error) TH_LOG("%s", error);
	g_free(error);
}

/* Frees @d. */
static void check(struct definition *d, const char *part)
{
	ASSERT_TRUE(d);
	expect_error(users_check(&mock.model, d, users_has_root_agent(&mock.model)), part);
	definition_free(d);
}

static void start_agent_of_this_release(void)
{
	struct batch *b = mock_begin();

	users_record_implicit_root(b);
	mock_commit(b);
}

static const char *user_of_instance(const char *name)
{
	const struct entry *e = model_entry(&mock.model, KEY_INSTANCE "%s/1", name);

	return model_revision(&mock.model, name, e->placement.revision)->user;
}

TEST(stored_functions_keep_root)
{
	mock_reset(2);
	mock_define("running -- x");
	mock_define("pending hosts 9 -- x");
	mock_settle();
	start_agent_of_this_release();
	mock_define("late hosts 9 -- x");
	start_agent_of_this_release();

	ASSERT_EQ(mock_settle(), 0);
	ASSERT_TRUE(users_is_implicit_root(&mock.model, "running"));
	ASSERT_TRUE(users_is_implicit_root(&mock.model, "pending"));
	ASSERT_FALSE(users_is_implicit_root(&mock.model, "late"));

	check(mock_parse("running count 3 -- x"), NULL);
	check(mock_parse("running -- y"), "has no user");
	check(mock_parse("running user root -- y"), NULL);
	check(mock_parse("late hosts 9 -- x"), "has no user");
	check(mock_parse("new -- x"), "has no user");
}

TEST(rollback_does_not_drop_the_user)
{
	struct batch *b;

	mock_reset(2);
	mock_define("a -- x");
	mock_settle();
	mock_define("a -- y");
	mock_settle();
	check(definition_previous(&mock.model, "a"), NULL);

	mock_define("a user www -- y");
	mock_settle();
	check(definition_previous(&mock.model, "a"), "previous definition of function \"a\" lacks");

	b = mock_begin();
	ASSERT_FALSE(previous_reinstate("a", "it keeps failing", b));
	ASSERT_FALSE(mock_commit(b));
}

TEST(supervisor_halts_an_update_that_drops_the_user)
{
	mock_reset(2);
	mock_define("a user www -- x");
	mock_settle();
	mock_define("a -- y");

	ASSERT_FALSE(users_is_implicit_root(&mock.model, "a"));
	ASSERT_EQ(mock_settle(), 0);
	ASSERT_STREQ("www", user_of_instance("a"));
	assert_contains(mock_alert("a"), "rolled back: the new definition has no user");
}

TEST(unprivileged_agents_need_no_user)
{
	mock_reset(0);
	mock_put(KEY_HOST "1", "{\"unprivileged\":true}");
	check(mock_parse("a -- x"), NULL);
	mock_define("a -- x");
	mock_settle();

	mock_set_host(2, true);
	ASSERT_FALSE(users_is_implicit_root(&mock.model, "a"));
	check(mock_parse("a -- x"), "has no user");
}

static void check_file(const char *text, bool as_root, const char *part)
{
	ASSERT_NULL(mock_write_file("a.conf", text));
	expect_error(conf_dir_check(&mock.conf, &mock.model, as_root), part);
}

TEST(only_changed_lines_need_a_user)
{
	static const char stored[] = "run r a -- x\nrun r b user www -- x";

	mock_reset(1);
	mock_write_file("a.conf", stored);
	mock_set_host(1, true);
	mock_settle();

	check_file(stored, true, NULL);
	check_file("run r a -- y", true, "function \"a\" has no user");
	check_file("run r a -- y", false, NULL);
	check_file("run r c -- x", true, "function \"c\" has no user");
	check_file("run r b -- x", true, "lacks \"user www\"");
	mock_write_file("a.conf", NULL);
}

static void expect_omitted(const char *line, const char *expected)
{
	struct definition *d = mock_parse(line);
	char *omitted = definition_list_omitted(d, &mock.model);

	ASSERT_STREQ(expected, omitted ?: "");
	g_free(omitted);
	definition_free(d);
}

TEST(omitted_options_are_listed)
{
	mock_reset(1);
	expect_omitted("a -- x", "");
	mock_define("a count 2 hosts 1 at unix:/s sticky grace 10 steady 1 env A=1 env AB=2 -- x");

	expect_omitted("a -- y", "count, hosts, at, sticky, steady, env A, env AB");
	expect_omitted("a count 1 hosts 2 at unix:/t sticky steady 3 env AB=3 -- y", "env A");
}
