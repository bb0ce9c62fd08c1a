// SPDX-License-Identifier: GPL-2.0-only
/* Tests of the rules for floating addresses. address.py tests them on a network. */
#include "mock.h"

TEST(notation)
{
	static const char *const invalid[][2] = {
		{ "", "not an IP" }, { "host/24", "not an IP" }, { "192.0.2/24", "not an IP" },
		{ "192.0.2.9", "missing" }, { "192.0.2.9/", "1 to 32" }, { "192.0.2.9/0", "1 to" },
		{ "192.0.2.9/33", "1 to" }, { "192.0.2.9/24x", "1 to" }, { "fd00::9/129", "1 to" },
		{ "192.0.2.9/4294967320", "1 to" }, { "127.0.0.2/8", "loopback" },
		{ "::1/128", "loopback" }, { "224.0.0.18/24", "multicast" },
		{ "ff02::1/64", "multicast" }, { "0.0.0.0/32", "reserved" }, { "::/9", "reserved" },
		{ "255.255.255.255/32", "reserved" }, { "::ffff:192.0.2.9/120", "reserved" },
		{ "fe80::9/64", "link-local" }, { "192.0.2.8/30", "network address" },
		{ "fd00::/64", "network address" }, { "192.0.2.11/30", "broadcast" },
	};
	static const char *const valid[][2] = {
		{ "192.0.2.8/31", "192.0.2.8/31" }, { "192.0.2.255/23", "192.0.2.255/23" },
		{ "192.0.2.0/32", "192.0.2.0/32" }, { "FD00:0::0009/064", "fd00::9/64" },
	};
	struct prefix p;
	size_t i;

	for (i = 0; i < G_N_ELEMENTS(invalid); i++)
		assert_contains(prefix_parse(&p, invalid[i][0]), invalid[i][1]);
	for (i = 0; i < G_N_ELEMENTS(valid); i++) {
		ASSERT_NULL(prefix_parse(&p, valid[i][0]));
		ASSERT_STREQ(valid[i][1], p.text);
	}
}

/* @part is NULL if the file can be applied. */
static void check_file(const char *text, const char *part)
{
	g_autofree char *error = NULL;

	ASSERT_NULL(mock_write_file("a.conf", text));
	error = conf_dir_check(&mock.conf, &mock.model, false);
	if (part)
		assert_contains(error, part);
	else
		ASSERT_NULL(error) TH_LOG("%s", error);
}

TEST(conflicts)
{
	struct batch *b;

	mock_reset(1);
	assert_contains(mock_write_file("a.conf", "run r a address 192.0.2.9/24 -- x\n"
					"run r b address 192.0.2.9/25 -- x"),
			"\"a\" in a.conf:1 has the same address");
	mock_put(KEY_HOST "1", "{\"addresses\":[\"192.0.2.1\"]}");
	check_file("run r a address 192.0.2.1/24 -- x", "configured on host 1");

	/* The update of "typed" may still be rolled back. */
	mock_define("typed address 192.0.2.8/24 -- x");
	mock_settle();
	mock_define("typed -- x");
	check_file("run r a address 192.0.2.8/24 -- x", "\"typed\" has it");
	mock_settle();
	check_file("run r a address 192.0.2.8/24 -- x", NULL);

	/* One change of the files may hand an address over. */
	b = mock_begin();
	conf_dir_apply(&mock.conf, b);
	mock_commit(b);
	check_file("run r b address 192.0.2.8/24 -- x", NULL);
	mock_write_file("a.conf", NULL);
}

TEST(no_rollback_for_several_instances)
{
	mock_reset(1);
	mock_define("a address 192.0.2.9/24 -- x");
	mock_settle();
	mock_define("a version 1 -- x");
	mock_settle();
	assert_contains(mock_alert("a"), "rolled back");
	mock_define("a count 2 version 1 -- x");
	mock_settle();
	ASSERT_STREQ("", model_function(&mock.model, "a")->halted);
}
