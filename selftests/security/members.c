// SPDX-License-Identifier: GPL-2.0-only
/*
 * What a member may do, by its user: without read permission, with reserved names, and with its
 * share of the host's tables. members-hosts.c has the cases between hosts.
 *
 *	root, alice, bob, carol --- members ---> one ring on one host
 */
#include <sched.h>
#include <dmring_table.h>

#include "users.h"

#define LOOPBACK	0x7f000001

/* Each test has its own network namespace, which takes the ring with it. */
static void add_ring_r(struct rig_conf conf)
{
	conf.gid = NO_GROUP;
	conf.port = conf.node ? 7000 : 0;
	require_users();
	ASSERT_EQ(0, rig_new_network());
	ASSERT_EQ(0, rig_ring_add("r", &conf));
}

#define ring(...)	add_ring_r((struct rig_conf){ __VA_ARGS__ })
#define denied(call, phrase)	EXPECT_FAILS(-EACCES, call, phrase)

/*
 * Write permission alone. Root uses the descriptors, so these also show that a descriptor keeps the
 * rights of the user who attached it.
 */

TEST(write_only_cannot_offer)
{
	struct dmring *alice, *bob;

	ring(.mode = 0662, .uid = ALICE);
	alice = member(ALICE, "r");
	bob = member(BOB, "r");
	EXPECT_EQ(0, dmring_offer(alice, "shop/", NULL));
	denied(dmring_offer(bob, "shop/", NULL), "needs read permission");
	denied(dmring_offer(bob, "other", NULL), "needs read permission");
	expect_served(bob, alice, "shop/");
	expect_served(bob, alice, "shop/");
}

TEST(write_only_cannot_read_messages)
{
	struct rig_member reader, m = { };
	char text[8];

	ring(.mode = 0662);
	ASSERT_EQ(0, rig_join(&reader, "r", 0));
	ASSERT_EQ(0, seteuid(BOB));
	EXPECT_EQ(-EACCES, rig_attach(&m, "r", 0));
	ASSERT_EQ(0, rig_attach(&m, "r", DMRING_ATTACH_SEND_ONLY));
	ASSERT_EQ(0, seteuid(ROOT));
	ASSERT_EQ(0, rig_write(&m, "sent", 4));
	EXPECT_EQ(4, rig_get_wait(&reader, text, sizeof(text), WAIT_MS));
	if (!dmring_host())
		EXPECT_EQ(-EBADF, rig_result(read(m.fd, text, sizeof(text))));
	EXPECT_TRUE(rig_mmap(m.fd, DMRING_MAP_LOG, 2 * m.at.log_size, PROT_READ) == MAP_FAILED &&
		    errno == ENXIO);
}

/* Sends the JOIN of session 7, and its put of the key "k", without the table library. */
static void forge_commit(uid_t uid)
{
	char join[48] = "\x89mtb\1\0\2\0\7\0\0\0\0\0\0\0\7";
	static const char txn[32] = "\x89mtb\1\0\1\0\7\0\0\0\0\0\0\0\1\0\0\0\0\0\0\0\3\1\0k";
	struct dmring *r = member(uid, "r");

	join[36] = dmring_id(r);
	ASSERT_EQ(0, dmring_send(r, join, sizeof(join)) ?: dmring_send(r, txn, sizeof(txn)));
	ASSERT_EQ(0, dmring_flush(r, WAIT_MS));
}

TEST(write_only_cannot_use_the_table)
{
	const struct dmring_table_opts create = {
		.size = sizeof(create), .flags = DMRING_TABLE_MEMORY,
	};
	struct dmring_table *t, *bob;

	ring(.mode = 0662, .uid = ALICE, .order = DMRING_ORDER_SAFE);
	ASSERT_EQ(0, dmring_table_open(&t, "r", &create, WAIT_MS));
	forge_commit(BOB);
	EXPECT_TRUE(dmring_table_sync(t, WAIT_MS) > 0);
	EXPECT_EQ(-ENOENT, dmring_table_get(t, "k", 1, NULL, 0, NULL));
	forge_commit(ALICE);
	EXPECT_TRUE(dmring_table_sync(t, WAIT_MS) > 0);
	EXPECT_EQ(0, dmring_table_get(t, "k", 1, NULL, 0, NULL));
	ASSERT_EQ(0, seteuid(BOB));
	denied(dmring_table_open(&bob, "r", NULL, WAIT_MS), "both read and write");
}

TEST(read_only_cannot_attach)
{
	struct dmring *r;

	ring(.mode = 0664);
	denied(attach_as(&r, BOB, "r", 0), "has mode 0664");
}

static int count_status(const struct dmring_member_status *s, void *count)
{
	*(int *)count += !strcmp(s->text, "up");
	return 0;
}

TEST(write_only_cannot_read_statuses)
{
	struct dmring *bob;
	int count = 0;

	ring(.mode = 0662);
	bob = member(BOB, "r");
	EXPECT_EQ(0, dmring_status_set(bob, 1, 2, "up"));
	denied(dmring_status_each(bob, count_status, &count), "need read permission");
	EXPECT_EQ(1, dmring_status_each(member(ROOT, "r"), count_status, &count));
	EXPECT_EQ(1, count);
}

TEST(write_only_cannot_be_proxy)
{
	struct rig_member bob;

	ring(.mode = 0662, .node = 1);
	ASSERT_EQ(0, seteuid(BOB));
	ASSERT_EQ(0, rig_join(&bob, "r", DMRING_ATTACH_SEND_ONLY));
	ASSERT_EQ(0, seteuid(ROOT));
	EXPECT_EQ(-EACCES, rig_ballot(&bob, true, DMRING_WEIGHT_MAX, NULL));
	bob.user->ballot = DMRING_BALLOT_WILLING | DMRING_WEIGHT_MAX;
	EXPECT_EQ(-EBUSY, rig_elect("r", UINT32_MAX, NULL));
	EXPECT_FALSE(rig_in_office(&bob));
	EXPECT_EQ(1, dmring_in_office(member(ROOT, "r")));
}

TEST(write_only_cannot_answer_for_a_server)
{
	struct dmring *server, *client, *bob;
	uint64_t cap;

	ring(.mode = 0662);
	server = member(ROOT, "r");
	client = member(ROOT, "r");
	bob = member(BOB, "r");
	ASSERT_EQ(0, dmring_offer(server, "shop", NULL));
	ASSERT_EQ(0, dmring_call_start(client, "shop", "ask", 3, 1, 0, -1));
	cap = expect_request(server, "ask");
	ASSERT_EQ(0, dmring_reply(bob, cap, "forged", 6));
	ASSERT_TRUE(rig_within(WAIT_MS, rig_ring_stat("r", DMRING_A_STAT_STALE) == 1));
	ASSERT_EQ(0, dmring_reply(server, cap, "real", 4));
	expect_reply(client, 1, 0, "real");
}

/*
 * Reservations
 */

TEST(reserved_name_is_for_its_user)
{
	const char *const names[] = { "shop", "shop/", "/shop", "shop/@", "shop/@0123abcd" };
	struct dmring *alice, *bob, *root, *page;
	unsigned int i;

	ring(.mode = 0666);
	ASSERT_EQ(0, reserve("r", "shop", ALICE));
	alice = member(ALICE, "r");
	bob = member(BOB, "r");
	root = member(ROOT, "r");
	ASSERT_EQ(0, attach_as(&page, ALICE, "r", DMRING_UNRESERVED));
	for (i = 0; i < ARRAY_SIZE(names); i++) {
		denied(dmring_offer(bob, names[i], NULL), "reserved for another user");
		denied(dmring_offer(root, names[i], NULL), "reserved for another user");
		denied(dmring_offer(page, names[i], NULL), "reserved for another user");
		EXPECT_EQ(0, dmring_offer(alice, names[i], NULL));
	}
	EXPECT_EQ(0, dmring_offer(bob, "shopping", NULL));
	EXPECT_EQ(0, dmring_offer(bob, "shop/v2", NULL));
	EXPECT_EQ(0, dmring_offer(page, "chat", NULL));
	ASSERT_EQ(0, reserve("r", "chat", ALICE));
	EXPECT_EQ(DMRING_REASON_RESERVED, dmring_reason(page));
	expect_served(bob, alice, "shop/");
}

TEST(most_specific_reservation_applies)
{
	struct dmring *alice, *bob, *carol;

	ring(.mode = 0666);
	ASSERT_EQ(0, reserve("r", "db.main", CAROL));
	ASSERT_EQ(0, reserve("r", "*", ALICE));
	ASSERT_EQ(0, reserve("r", "db.*", BOB));
	alice = member(ALICE, "r");
	bob = member(BOB, "r");
	carol = member(CAROL, "r");
	EXPECT_EQ(0, dmring_offer(alice, "db", NULL));
	EXPECT_EQ(-EACCES, dmring_offer(bob, "db", NULL));
	EXPECT_EQ(0, dmring_offer(bob, "db.copy", NULL));
	EXPECT_EQ(-EACCES, dmring_offer(alice, "db.copy", NULL));
	EXPECT_EQ(0, dmring_offer(carol, "db.main/", NULL));
	EXPECT_EQ(-EACCES, dmring_offer(bob, "db.main/", NULL));
	EXPECT_EQ(0, dmring_offer(carol, "@0123456789abcdef", NULL));
}

TEST(long_name_does_not_evade_a_reservation)
{
	const char *const names[] = {
		"shop.orders.v1.OrderService.Create", "/shop.orders.v1.OrderService.Create",
		"db.a_name_that_has_more_than_31_bytes", "0123456789ä.a_character_is_cut_here",
	};
	struct dmring *alice, *bob, *page;

	ring(.mode = 0666);
	ASSERT_EQ(0, reserve("r", "shop.orders.v1.*", ALICE));
	ASSERT_EQ(0, reserve("r", "db.*", ALICE));
	ASSERT_EQ(0, reserve("r", "0123456789ä*", ALICE));
	alice = member(ALICE, "r");
	bob = member(BOB, "r");
	ASSERT_EQ(0, attach_as(&page, ALICE, "r", DMRING_UNRESERVED));
	for (unsigned int i = 0; i < ARRAY_SIZE(names); i++) {
		denied(dmring_offer(bob, names[i], NULL), "reserved for another user");
		denied(dmring_offer(page, names[i], NULL), "reserved for another user");
		EXPECT_EQ(0, dmring_offer(alice, names[i], NULL));
	}

	EXPECT_EQ(0, dmring_offer(bob, "shop.orders.v2.Create", NULL));
	EXPECT_EQ(0, dmring_offer(bob, "shop.stock.v1.StockService.Count.All", NULL));
	ASSERT_EQ(0, reserve("r", "shop.stock.v1.*", ALICE));
	EXPECT_EQ(DMRING_REASON_RESERVED, dmring_reason(bob));
}

TEST(long_name_needs_each_prefix_that_it_may_have)
{
	const char *one = "shop.orders.v1.OrderService.Create";
	const char *two = "shop.orders.v2beta.OrderService.Create";
	char abbreviation[DMRING_NAME_SIZE];
	struct dmring *alice, *bob;

	ring(.mode = 0666);
	ASSERT_EQ(0, reserve("r", "shop.orders.v1.*", ALICE));
	ASSERT_EQ(0, reserve("r", "shop.orders.v2beta.*", BOB));
	alice = member(ALICE, "r");
	bob = member(BOB, "r");
	denied(dmring_offer(bob, one, NULL), "reserve the full name");
	denied(dmring_offer(alice, two, NULL), "reserve the full name");

	ASSERT_EQ(0, dmring_service_name(one, abbreviation));
	ASSERT_EQ(0, reserve("r", abbreviation, ALICE));
	EXPECT_EQ(0, dmring_offer(alice, one, NULL));
	EXPECT_EQ(-EACCES, dmring_offer(bob, one, NULL));
}

TEST(reservation_evicts_a_stranger)
{
	struct dmring *alice, *bob, *client;

	ring(.mode = 0666);
	alice = member(ALICE, "r");
	bob = member(BOB, "r");
	client = member(CAROL, "r");
	ASSERT_EQ(0, dmring_offer(bob, "shop/", NULL));
	ASSERT_EQ(0, dmring_call_start(client, "shop/", "held", 4, 1, 0, -1));
	expect_request(bob, "held");
	ASSERT_EQ(0, dmring_offer(alice, "shop/", NULL));
	ASSERT_EQ(0, reserve("r", "shop", ALICE));
	EXPECT_EQ(DMRING_REASON_RESERVED, dmring_reason(bob));
	expect_reply(client, 1, -EOWNERDEAD, "");
	expect_served(client, alice, "shop/");
	expect_served(client, alice, "shop/");
}

TEST(invalid_reservations_change_nothing)
{
	const char *const names[] = { "", "a*b", "tab\t", "01234567890123456789012345678901" };
	struct rig_req req;
	unsigned int i;

	ring(.mode = 0666);
	ASSERT_EQ(0, reserve("r", "shop", ALICE));
	for (i = 0; i < ARRAY_SIZE(names); i++)
		EXPECT_EQ(-EINVAL, reserve("r", names[i], ALICE));
	EXPECT_EQ(-EINVAL, reserve("r", "shop", UINT32_MAX));
	EXPECT_EQ(-ENOENT, reserve("none", "shop", ALICE));
	begin_reservations(&req, "r");
	mnl_attr_put_strz(req.nlh, RESERVATION(NAME), "shop");
	put_reservation(&req, "other", BOB);
	EXPECT_EQ(-EINVAL, rig_req_send(&req, NULL));
	begin_reservations(&req, "r");
	mnl_attr_nest_end(req.nlh, mnl_attr_nest_start(req.nlh, RESERVATION(ENTRY)));
	EXPECT_EQ(-EINVAL, rig_req_send(&req, NULL));
	ASSERT_EQ(0, seteuid(BOB));
	EXPECT_EQ(-EPERM, reserve("r", "shop", BOB));
	ASSERT_EQ(0, seteuid(ROOT));
	EXPECT_EQ(-EACCES, dmring_offer(member(BOB, "r"), "shop", NULL));
}

TEST(reservations_are_limited)
{
	struct rig_req req;
	char name[16];
	int i, j;

	ring(.mode = 0666);
	for (i = 0; i <= DMRING_RESERVATIONS_MAX / 64; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		begin_reservations(&req, "r");
		mnl_attr_put_strz(req.nlh, RESERVATION(NAME), name);
		for (j = 0; j < 64; j++)
			put_reservation(&req, name, ALICE + j);
		ASSERT_EQ(i < DMRING_RESERVATIONS_MAX / 64 ? 0 : -ENOSPC, rig_req_send(&req, NULL));
	}
}

TEST(names_of_ringapp_are_protected)
{
	struct dmring *alice, *bob, *root;

	ring(.mode = 0666, .node = 1);
	alice = member(ALICE, "r");
	bob = member(BOB, "r");
	root = member(ROOT, "r");
	denied(dmring_offer(alice, "@functions", NULL), "reserved for ringd-agent");
	denied(dmring_offer(alice, "@shutdown", NULL), "reserved for administrators");
	denied(dmring_offer(alice, "@host-2", NULL), "reserved for another host");
	denied(dmring_offer(alice, "@host-01", NULL), "reserved for another host");
	EXPECT_EQ(0, dmring_offer(alice, "@host-1", NULL));
	EXPECT_EQ(0, dmring_offer(member(ALICE, "r"), "@host-1", NULL));
	denied(dmring_offer(bob, "@host-1", NULL), "in use by another user");
	EXPECT_EQ(0, dmring_offer(bob, "@0123456789abcdef", NULL));
	denied(dmring_offer(alice, "@0123456789abcdef", NULL), "in use by another user");
	EXPECT_EQ(0, dmring_offer(root, "@functions", NULL));
	EXPECT_EQ(0, dmring_offer(root, "@host-1", NULL));
	EXPECT_EQ(DMRING_REASON_RESERVED, dmring_reason(alice));
	expect_served(bob, root, "@host-1");
}

/*
 * Shares
 */

TEST(one_user_cannot_take_all_names)
{
	struct dmring *alice;

	ring(.mode = 0666, .uid = ALICE);
	alice = member(ALICE, "r");
	EXPECT_EQ(768, offer_many(alice, "a"));
	EXPECT_FAILS(-ENOSPC, dmring_offer(member(ALICE, "r"), "more", NULL), "its share");
	EXPECT_EQ(0, dmring_offer(member(ALICE, "r"), "a0", NULL));
	EXPECT_EQ(192, offer_many(member(BOB, "r"), "b"));
	EXPECT_EQ(-ENOSPC, dmring_offer(alice, "b0", NULL));
	EXPECT_EQ(64, offer_many(member(ROOT, "r"), "r"));
}

/* The ring's peer is absent, so withdrawn names wait for their announcement. */
TEST(withdrawn_names_count)
{
	struct dmring *alice;
	char name[16];
	int i;

	ring(.mode = 0666, .node = 1);
	ASSERT_EQ(0, rig_peer_add("r", 2, LOOPBACK, 7001));
	alice = member(ALICE, "r");
	for (i = 0; i < DMRING_OFFERS_MAX; i++) {
		snprintf(name, sizeof(name), "a%d", i);
		if (!dmring_offer(alice, name, NULL))
			dmring_withdraw(alice, name);
	}
	EXPECT_EQ(192, offer_many(member(BOB, "r"), "b"));
}

/* With 128 hosts, each keeps all names and 32 statuses of each other host. */
TEST(shares_of_a_large_ring)
{
	uint64_t lost;
	int i;

	ring(.mode = 0666, .node = 1, .log = 4 << 20);
	for (i = 2; i <= DMRING_HOSTS_MAX; i++)
		ASSERT_EQ(0, rig_peer_add("r", i, LOOPBACK, 7000 + i));
	EXPECT_EQ(768, offer_many(member(ALICE, "r"), "a"));
	lost = rig_ring_stat("r", DMRING_A_STAT_EVENTS_LOST);
	for (i = 0; i < 32; i++)
		ASSERT_EQ(0, dmring_status_set(member(ALICE, "r"), 0, 0, "alice"));
	EXPECT_EQ(lost + 32 - 24, rig_ring_stat("r", DMRING_A_STAT_EVENTS_LOST));
	ASSERT_EQ(0, dmring_status_set(member(BOB, "r"), 0, 0, "bob"));
	EXPECT_EQ(lost + 32 - 24, rig_ring_stat("r", DMRING_A_STAT_EVENTS_LOST));
}

TEST(reserved_names_have_room)
{
	struct dmring *alice;
	char prefix[16];
	int uid;

	ring(.mode = 0666);
	ASSERT_EQ(0, reserve("r", "shop", ALICE));
	for (uid = BOB; uid < BOB + 8; uid++) {
		snprintf(prefix, sizeof(prefix), "u%d-", uid);
		offer_many(member(uid, "r"), prefix);
	}
	alice = member(ALICE, "r");
	EXPECT_EQ(-ENOSPC, dmring_offer(alice, "other", NULL));
	EXPECT_EQ(0, dmring_offer(alice, "shop", NULL));
	EXPECT_EQ(0, dmring_offer(alice, "shop/", NULL));
}

TEST(reservation_reaches_the_last_of_many_names)
{
	struct dmring *bob;

	ring(.mode = 0666);
	bob = member(BOB, "r");
	ASSERT_EQ(768, offer_many(bob, "b"));
	ASSERT_EQ(0, reserve("r", "b767", ALICE));
	EXPECT_EQ(-ENOTCONN, dmring_withdraw(bob, "b0"));
}

static int attach_many(uid_t uid)
{
	struct dmring *r;
	int n = 0;

	while (!attach_as(&r, uid, "r", 0))
		n++;
	return n;
}

TEST(one_user_cannot_take_all_slots)
{
	struct dmring *first, *r;

	ring(.mode = 0662, .slots = 16);
	first = member(ALICE, "r");
	EXPECT_EQ(11, attach_many(ALICE));
	EXPECT_FAILS(-EUSERS, attach_as(&r, ALICE, "r", 0), "its share");
	leave(&first);
	EXPECT_EQ(1, attach_many(ALICE));
	EXPECT_EQ(3, attach_many(BOB));
	EXPECT_EQ(1, attach_many(CAROL));
}

TEST(owner_of_a_private_ring_has_everything)
{
	ring(.mode = 0600, .uid = ALICE, .slots = 16);
	EXPECT_EQ(DMRING_OFFERS_MAX, offer_many(member(ALICE, "r"), "a"));
	EXPECT_EQ(15, attach_many(ALICE));
}

/*
 * User namespaces
 */

/* Runs @fn as root of a user namespace that alice creates. It has two subordinate user IDs. */
static int in_namespace_of_alice(int (*fn)(void))
{
	pid_t pid = fork();

	if (!pid) {
		if (rig_drop(ALICE) || prctl(PR_SET_DUMPABLE, 1) || unshare(CLONE_NEWUSER))
			_exit(100);
		raise(SIGSTOP);
		_exit(setuid(0) ? 101 : fn());
	}
	ASSERT_TRUE(rig_map_ids(pid, "0 60000 2", "0 1001 1"));
	return rig_kill(pid, SIGCONT);
}

static struct dmring *attach_inside(uid_t uid)
{
	struct dmring *r = NULL;

	if (seteuid(uid) || try_attach(&r, "r", .flags = DMRING_CALLS) || seteuid(0))
		_exit(102);
	return r;
}

static int offer_with_both_ids(void)
{
	int first = offer_many(attach_inside(0), "a");

	return first + offer_many(attach_inside(1), "b") != 768;
}

TEST(subordinate_ids_have_one_share)
{
	ring(.mode = 0666);
	EXPECT_EQ(0, in_namespace_of_alice(offer_with_both_ids));
}

static int offer_names_of_root(void)
{
	struct dmring *r = attach_inside(0);

	return dmring_offer(r, "shop", NULL) != -EACCES ? 1 :
	       dmring_offer(r, "@functions", NULL) != -EACCES ? 2 :
	       reserve("r", "shop", 0) != -EPERM ? 3 : 0;
}

TEST(root_of_a_user_namespace_is_a_stranger)
{
	ring(.mode = 0666);
	ASSERT_EQ(0, reserve("r", "shop", ROOT));
	EXPECT_EQ(0, in_namespace_of_alice(offer_names_of_root));
}

static int reserve_on_own_ring(void)
{
	const struct rig_conf conf = { .mode = 0666, .log = DMRING_LOG_MIN };

	if (unshare(CLONE_NEWNET) || rig_ring_add("r", &conf) || reserve("r", "shop", 1))
		return 1;
	return reserve("r", "shop", 2) != -EINVAL ? 2 :
	       dmring_offer(attach_inside(0), "shop", NULL) != -EACCES ? 3 :
	       dmring_offer(attach_inside(1), "shop", NULL) ? 4 : 0;
}

TEST(reservations_use_the_ids_of_the_namespace)
{
	EXPECT_EQ(0, in_namespace_of_alice(reserve_on_own_ring));
}

TEST_HARNESS_MAIN
