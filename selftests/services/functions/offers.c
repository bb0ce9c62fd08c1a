// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the rules for "at tcp://", "sticky" and "any-origin". suite.py runs such functions. */
#include "mock.h"

#define NAME_21	"abcdefghijklmnopqrstu"
#define NAME_29	NAME_21 "vwxyz012"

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
