// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the rules for "at tcp://", "sticky" and "any-origin". suite.py runs such functions. */
#include "mock.h"

#define NAME_21	"abcdefghijklmnopqrstu"
#define NAME_29	NAME_21 "vwxyz012"

static const char *const new_options[][2] = {
	{ "at TCP://[::1]:{port}", "\"at tcp://\"" },
	{ "at unix:/s sticky", "\"sticky\"" },
	{ "at unix:/s any-origin", "\"any-origin\"" },
};

static const char *write_definition(const char *name, const char *options)
{
	g_autofree char *line = g_strdup_printf("run r %s %s -- x", name, options);

	return mock_write_file("a.conf", line);
}

TEST(syntax)
{
	static const char *const invalid[][3] = {
		{ "a", "at tcp://db", "needs a URL" },
		{ "a", "at tcp://db:1/path", "needs a URL" },
		{ "a", "at tcp://db:1 health /", "\"health\" requires HTTP" },
		{ "a", "at tcp://db:1 sticky", "\"sticky\" requires HTTP" },
		{ "a", "at tcp://db:1 any-origin", "\"any-origin\" requires HTTP" },
		{ "a", "health /", "\"health\" requires \"at URL\"" },
		{ "a", "sticky", "\"sticky\" requires \"at URL\"" },
		{ "a", "health-timeout 1", "\"health-timeout\" requires \"health PATH\"" },
		{ "a", "any-origin", "\"any-origin\" requires \"at URL\"" },
		{ NAME_21 "x", "at unix:/s any-origin sticky", "\"sticky\" allows 21 bytes" },
		{ NAME_29 "x", "at unix:/s any-origin", "\"any-origin\" allows 29 bytes" },
	};
	size_t i;

	for (i = 0; i < G_N_ELEMENTS(invalid); i++)
		assert_contains(write_definition(invalid[i][0], invalid[i][1]), invalid[i][2]);
	ASSERT_NULL(write_definition(NAME_21, "at unix:/s health / sticky any-origin"));
	ASSERT_NULL(write_definition(NAME_29, "at unix:/s any-origin"));
	ASSERT_NULL(write_definition(NAME_29 "x", "at tcp://127.0.0.1:5432"));
	mock_write_file("a.conf", NULL);
}

TEST(rejected_beside_old_agents)
{
	char *error;
	size_t i;

	mock_reset(2);
	mock_put(KEY_HOST "1", "{\"format\":3}");
	for (i = 0; i < G_N_ELEMENTS(new_options); i++) {
		mock_put(KEY_HOST "2", i ? "{\"name\":\"b\"}" : "{\"name\":\"b\",\"format\":2}");
		ASSERT_NULL(write_definition("a", "at http://127.0.0.1:1 health /"));
		ASSERT_NULL(conf_dir_check(&mock.conf, &mock.model));
		ASSERT_NULL(write_definition("a", new_options[i][0]));
		error = conf_dir_check(&mock.conf, &mock.model);
		assert_contains(error, new_options[i][1]);
		assert_contains(error, "host 2 (b) is too old");
		g_free(error);
		mock_put(KEY_HOST "2", "{\"format\":3}");
		ASSERT_NULL(conf_dir_check(&mock.conf, &mock.model));
	}
	mock_write_file("a.conf", NULL);
}

static __u64 format(void)
{
	return model_entry(&mock.model, KEY_FORMAT)->format.version;
}

/* An older agent that was down during the definition must exit when it returns. */
TEST(format_follows_options)
{
	size_t i;

	mock_reset(1);
	for (i = 0; i < G_N_ELEMENTS(new_options); i++) {
		mock_define("a %s -- x", new_options[i][0]);
		ASSERT_EQ(format(), 3);
		mock_settle();
		mock_define("a at unix:/s -- x");
		ASSERT_EQ(mock_update_format(), 3);
		mock_settle();
		ASSERT_EQ(mock_update_format(), 1);
	}
}

TEST(address_does_not_lower_format)
{
	struct batch *b;

	mock_reset(1);
	ASSERT_NULL(mock_write_file("a.conf", "run r a at unix:/s sticky -- x\n"
				      "run r b address 192.0.2.9/24 -- x"));
	b = mock_begin();
	conf_dir_apply(&mock.conf, b);
	mock_commit(b);
	ASSERT_EQ(format(), 3);
	mock_define("c address 192.0.2.8/24 -- x");
	ASSERT_EQ(format(), 3);
	mock_write_file("a.conf", NULL);
}
