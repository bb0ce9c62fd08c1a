// SPDX-License-Identifier: GPL-2.0-only
/* Long service names, and their abbreviations */
#include "helpers.h"

#define FULL	"shop.orders.v1.OrderService.Create"
#define SHORT	"shop.orders~bPezMAUA~ice.Create"
#define A16	"aaaaaaaaaaaaaaaa"
#define A56	"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"

/* Programs of all releases must agree on these. Never change them. */
TEST(abbreviations_are_fixed)
{
	static const char *const vectors[][2] = {
		{ "a", "a" },
		{ A16 "aaaaaaaaaaaaaaa", A16 "aaaaaaaaaaaaaaa" },
		{ A16 A16, "aaaaaaaaaaa~SFCs9mHf~aaaaaaaaaa" },
		{ A56 A56 "aaaaaaaaaaaaaaa", "aaaaaaaaaaa~MI_wGO7T~aaaaaaaaaa" },
		{ A56 A56 "aaaaaaaaaaaaaab", "aaaaaaaaaaa~MI_vGO7T~aaaaaaaaab" },
		{ FULL, SHORT },
		{ "bestellung.über.größe.ändern.prüfen.ä",
		  "bestellung.~o8tUA3Mv~prüfen.ä" },
		{ "注文サービス.注文を作成する.第二版",
		  "注文サ~~~n128bBt4~.第二版" },
		{ "12345678😀xxxxxxxxxxxxxxxxxxxx😀1234567",
		  "12345678~~~~eIXEFWtr~~~~1234567" },
	};
	char name[DMRING_NAME_SIZE];

	for (size_t i = 0; i < ARRAY_SIZE(vectors); i++) {
		ASSERT_OK(dmring_service_name(vectors[i][0], name));
		EXPECT_STREQ(vectors[i][1], name);

		ASSERT_OK(dmring_service_name(name, name));
		EXPECT_STREQ(vectors[i][1], name);
	}

	EXPECT_EQ(-ENAMETOOLONG, dmring_service_name(A56 A56 A16, name));
	EXPECT_EQ(-EINVAL, dmring_service_name(A16 "\n" A16, name));
	EXPECT_EQ(-EINVAL, dmring_service_name("", name));
	EXPECT_EQ(-EINVAL, dmring_service_name(NULL, name));
}

TEST(a_name_that_is_no_utf8_is_abbreviated_too)
{
	char full[64] = { }, name[DMRING_NAME_SIZE];

	memset(full, 0x80, sizeof(full) - 1);
	ASSERT_OK(dmring_service_name(full, name));
	EXPECT_EQ(8, strspn(name, "\x80"));
	EXPECT_EQ(DMRING_NAME_SIZE - 1, strlen(name));
}

TEST(a_long_name_and_its_abbreviation_are_one_service)
{
	struct dmring *client;
	struct echo echo;

	add_ring();
	client = connection();
	echo = start_echo(connection(SERVES(FULL)));

	expect_result(begin(client, FULL, "one"), 0, "one");
	expect_result(begin(client, SHORT, "two"), 0, "two");
	expect_result(begin(client, "shop.orders.v2.OrderService.Create", ""), -ESRCH, "v2");

	EXPECT_EQ(-EEXIST, dmring_offer(echo.r, SHORT, NULL));
	ASSERT_OK(dmring_withdraw(echo.r, SHORT));
	expect_result(begin(client, FULL, ""), -ESRCH, FULL);
	stop_echo(echo);
}

TEST(errors_have_the_full_name)
{
	struct dmring *r, *server;

	add_ring();
	r = connection();
	server = attach(DMRING_CALLS);

	EXPECT_EQ(-ESRCH, dmring_call(r, FULL, "", 0, NULL, 0, WAIT_MS));
	EXPECT_NE(NULL, strstr(dmring_why(), FULL));
	EXPECT_EQ(-ENOENT, dmring_withdraw(r, FULL));
	EXPECT_NE(NULL, strstr(dmring_why(), FULL));

	ASSERT_OK(dmring_offer(server, FULL, NULL));
	EXPECT_EQ(-EEXIST, dmring_offer(server, FULL, NULL));
	EXPECT_NE(NULL, strstr(dmring_why(), FULL));
	EXPECT_EQ(-ETIMEDOUT, dmring_call(r, FULL, "", 0, NULL, 0, 1));
	EXPECT_NE(NULL, strstr(dmring_why(), FULL)) TH_LOG("%s", dmring_why());
}
