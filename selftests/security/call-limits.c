// SPDX-License-Identifier: GPL-2.0-only
/*
 * The limits of requests and services at their full size, and the shares of users and services.
 *
 *	host 1: clients ------ veth ------ host 2: servers     each a network namespace
 */
#include <inttypes.h>

#include "hosts.h"

#define IN_FLIGHT	16384	/* what one member of one user may have at one service, at least */
#define SERVICE_SHARE	18432	/* and at most */
#define QUOTA		32768	/* requests from one host to another */
#define STUCK		32	/* services that can hold that many */
#define TABLE		262144	/* requests of one host's members */
#define HOARDERS	20	/* servers that can hold more than SERVICE_SHARE */
#define LINK_IDLE_MS	15000	/* an unused direct link closes after 10 s and two of its ticks */

/* A member with space for DMRING_CALLS_MAX unread requests */
static struct dmring *roomy(uid_t uid, const char *service)
{
	const struct dmring_opts opts = {
		.flags = DMRING_CALLS | DMRING_SEND_ONLY, .out_size = 128 << 10,
	};
	struct dmring *r;

	ASSERT_EQ(0, attach_with(&r, uid, "r", opts)) TH_LOG("%s", dmring_why());
	if (service)
		ASSERT_EQ(0, dmring_offer(r, service, NULL)) TH_LOG("%s", dmring_why());
	return r;
}

/* Starts @count calls. Each has its cookie as its payload. */
static void start_calls(struct dmring *r, const char *service,
			uint32_t count, unsigned int flags, int timeout_ms)
{
	int err;

	for (uint32_t i = 0; i < count; i++) {
		while ((err = dmring_call_start(r, service, &i, sizeof(i), i, flags, timeout_ms))) {
			ASSERT_EQ(-EAGAIN, err);
			ASSERT_EQ(0, dmring_wait(r, DMRING_WAIT_WRITE, sizeof(i), WAIT_MS))
				TH_LOG("request %u", i);
		}
	}
}

/* Offers "hold" on host 2, and returns on host 1 when that knows the service. */
static void start_servers(FIXTURE_DATA(hosts) *self, struct dmring **server)
{
	struct dmring *last;

	on(2);
	for (int i = 0; i < HOARDERS; i++)
		server[i] = roomy(ALICE, "hold");
	/* A host announces in order, so host 1 then knows all these servers. */
	last = roomy(ALICE, "last");
	on(1);
	await_service(last, "last");
}

/* Echoes the requests that @server has, and checks their replies. Returns their number. */
static uint32_t echo_all(struct dmring *server, struct dmring *client, bool *ended)
{
	struct dmring_msg m;
	uint32_t count;

	for (count = 0; !dmring_peek(server, &m); count++)
		ASSERT_EQ(0, dmring_reply(server, m.ref, m.data, m.len));
	for (uint32_t i = 0; i < count; i++) {
		ASSERT_EQ(0, peek_wait(client, &m, WAIT_MS));
		ASSERT_EQ(0, m.error);
		ASSERT_TRUE(m.ref < IN_FLIGHT && m.ref == *(uint32_t *)m.data && !ended[m.ref]);
		ended[m.ref] = true;
		ASSERT_EQ(0, dmring_release(client));
	}
	return count;
}

static uint64_t memory(void)
{
	return rig_ring_get("r", DMRING_A_RING_MEM_RING);
}

TEST_F(hosts, many_requests_in_flight)
{
	static bool ended[IN_FLIGHT];
	struct dmring *server[HOARDERS], *client;
	uint64_t idle, replies = 0;

	start_servers(self, server);
	client = roomy(BOB, NULL);
	idle = memory();
	start_calls(client, "hold", IN_FLIGHT, 0, -1);
	ASSERT_TRUE(are_open("r", IN_FLIGHT));
	EXPECT_GT(memory(), idle + IN_FLIGHT * 64);
	on(2);
	ASSERT_TRUE(are_open("r", IN_FLIGHT));
	on(1);
	for (int i = 0; i < HOARDERS; i++)
		replies += echo_all(server[i], client, ended);
	EXPECT_EQ(IN_FLIGHT, replies);
	EXPECT_TRUE(are_open("r", 0));
	/* @idle may predate the direct link, which keeps its buffers until it is idle itself. */
	EXPECT_TRUE(rig_within(LINK_IDLE_MS + WAIT_MS, memory() < idle + (64 << 10)))
		TH_LOG("%" PRIu64 " bytes, %" PRIu64 " before", memory(), idle);
}

/* No reply shows that the servers have space, and the library has to find out. */
TEST_F(hosts, queued_requests_fill_the_servers)
{
	struct dmring *server[HOARDERS], *client;
	const struct dmring_msg *m;

	start_servers(self, server);
	client = member(BOB, "r");
	for (int i = 0; i < IN_FLIGHT / 4; i++)
		ASSERT_EQ(0, dmring_call_queue(client, "hold", "", 0, i, 0, -1));
	EXPECT_TRUE(rig_within(6 * WAIT_MS, dmring_next(client, &m, 200) == -ETIMEDOUT &&
					    open_calls("r") == IN_FLIGHT / 4))
		TH_LOG("%u requests are in flight", (unsigned int)open_calls("r"));
}

TEST_F(hosts, many_requests_expire)
{
	static bool ended[IN_FLIGHT];
	struct dmring *server[HOARDERS], *client;
	struct dmring_msg m;

	start_servers(self, server);
	client = member(BOB, "r");
	for (int i = 0; i < IN_FLIGHT; i++)
		ASSERT_EQ(0, dmring_call_queue(client, "hold", "", 0, i, 0, 1 + i % 500));
	for (int i = 0; i < IN_FLIGHT; i++) {
		const struct dmring_msg *reply;

		ASSERT_EQ(0, dmring_next(client, &reply, WAIT_MS));
		ASSERT_EQ(-ETIMEDOUT, reply->error);
		ASSERT_FALSE(ended[reply->ref]);
		ended[reply->ref] = true;
	}
	EXPECT_TRUE(are_open("r", 0));
	EXPECT_EQ(-EAGAIN, dmring_peek(client, &m));
}

/* One member, like a gateway, calls a service that never replies, and then another. */
TEST_F(hosts, hoarding_service_starves_no_other)
{
	struct dmring *hoarder[HOARDERS], *server, *gateway;
	struct dmring_msg m;

	on(2);
	server = roomy(ALICE, "work");
	start_servers(self, hoarder);
	gateway = roomy(BOB, NULL);
	start_calls(gateway, "hold", SERVICE_SHARE + 100, DMRING_REQUEST_RETURN, -1);
	do {
		ASSERT_EQ(0, peek_wait(gateway, &m, WAIT_MS));
		ASSERT_EQ(-EAGAIN, m.error);
		ASSERT_LE(SERVICE_SHARE - 4, m.ref);
	} while (m.ref != SERVICE_SHARE + 99);
	ASSERT_EQ(0, dmring_release(gateway));
	EXPECT_LE(open_calls("r"), SERVICE_SHARE);
	expect_served(gateway, server, "work");
	expect_served(member(BOB, "r"), server, "work");
}

TEST_F(hosts, requests_wait_for_a_full_remote_server)
{
	struct dmring *server, *client;

	on(2);
	server = roomy(ALICE, "hold");
	on(1);
	await_service(server, "hold");
	client = roomy(BOB, NULL);
	start_calls(client, "hold", DMRING_CALLS_MAX + 50, 0, -1);
	ASSERT_TRUE(are_open("r", DMRING_CALLS_MAX));
	for (uint32_t i = 0; i < DMRING_CALLS_MAX + 50; i++) {
		struct dmring_msg m;

		ASSERT_EQ(0, peek_wait(server, &m, WAIT_MS));
		ASSERT_EQ(0, dmring_reply(server, m.ref, "", 0) ?: dmring_release(server));
		ASSERT_EQ(0, peek_wait(client, &m, WAIT_MS));
		ASSERT_EQ(0, m.error);
		ASSERT_EQ(i, m.ref);
		ASSERT_EQ(0, dmring_release(client));
	}
}

TEST_F(hosts, hoarding_service_leaves_room_in_its_member)
{
	struct dmring *server, *gateway;
	uint32_t share = DMRING_CALLS_MAX * 3 / 4;
	struct dmring_msg m;

	on(1);
	server = roomy(ALICE, "hold");
	ASSERT_EQ(0, dmring_offer(server, "work", NULL));
	gateway = roomy(BOB, NULL);
	start_calls(gateway, "hold", share + 1, DMRING_REQUEST_RETURN, -1);
	expect_reply(gateway, share, -EAGAIN, "");
	for (uint32_t i = 0; i < share; i++)
		ASSERT_EQ(0, peek_wait(server, &m, WAIT_MS) ?: dmring_release(server));
	/* The calls outlive the offer that counts them. */
	expect_served(gateway, server, "work");
	ASSERT_EQ(0, dmring_withdraw(server, "hold"));
	EXPECT_EQ(0, dmring_reply(server, m.ref, "", 0));
	expect_reply(gateway, share - 1, 0, "");
}

/* The calls keep their quota after their client has left, so they must count for its user. */
TEST_F(hosts, one_user_cannot_take_the_quota)
{
	struct dmring *server, *r;
	char name[16];
	int i;

	on(2);
	for (i = 0; i < STUCK; i++) {
		snprintf(name, sizeof(name), "stuck%d", i);
		roomy(ALICE, name);
	}
	server = roomy(BOB, "work");
	on(1);
	await_service(server, "work");
	for (i = 0; i < STUCK; i++) {
		r = roomy(ALICE, NULL);
		snprintf(name, sizeof(name), "stuck%d", i);
		start_calls(r, name, 800, DMRING_REQUEST_RETURN, -1);
		leave(&r);
	}
	ASSERT_TRUE(rig_within(WAIT_MS, open_calls("r") >= QUOTA * 3 / 4 - 256));
	expect_served(member(CAROL, "r"), server, "work");
	EXPECT_GE(QUOTA * 3 / 4, open_calls("r"));
}

/* Returns the number that the pipeline @filter prints for the JSON of "ringctl OBJECT show". */
static int count_in(const char *object, const char *filter)
{
	char command[128];
	int count = -1;
	FILE *out;

	snprintf(command, sizeof(command), "ctl/ringctl -j %s show r | %s", object, filter);
	out = popen(command, "r");
	if (out && fscanf(out, "%d", &count) != 1)
		count = -1;
	if (out)
		pclose(out);
	return count;
}

/* How often does ringctl show a service whose name starts with "far-" or "a-name"? */
static int names_in(const char *object)
{
	return count_in(object, "grep -oE '\"(far-|a-name)' | wc -l");
}

static int names_omitted(void)
{
	return count_in("member", "grep -oE 'more_services\":[0-9]+' | cut -d: -f2");
}

TEST_F(hosts, many_services)
{
	struct dmring *server, *client;
	char name[DMRING_NAME_SIZE];

	on(2);
	server = member(ROOT, "r");
	EXPECT_EQ(1024, offer_many(server, "far-"));
	EXPECT_EQ(1024, names_in("member"));
	EXPECT_EQ(0, count_in("member", "grep -c more_services"));
	on(1);
	client = member(ROOT, "r");
	EXPECT_EQ(1024, offer_many(client, "a-name-of-the-longest-kind-"));
	EXPECT_CONTAINS(dmring_why(), "limit of 1024");
	EXPECT_LT(800, names_in("member"));
	EXPECT_EQ(1024, names_in("member") + names_omitted());
	ASSERT_TRUE(rig_within(WAIT_MS, names_in("service") == 2048));
	for (int i = 0; i < 1024; i++) {
		snprintf(name, sizeof(name), "far-%d", i);
		expect_served(client, server, name);
	}
	leave(&server);
	EXPECT_TRUE(rig_within(WAIT_MS, names_in("service") == 1024));
}

/* The same on one host, for a service with enough servers to hold half of the table */
TEST_F(hosts, local_service_takes_a_quarter)
{
	struct dmring *server, *gateway;

	on(1);
	for (int i = 0; i < TABLE / 4 / DMRING_CALLS_MAX + 1; i++)
		roomy(ALICE, "hold");
	server = roomy(ALICE, "work");
	gateway = roomy(BOB, NULL);
	start_calls(gateway, "hold", TABLE / 4 + 1, DMRING_REQUEST_RETURN, -1);
	expect_reply(gateway, TABLE / 4, -EAGAIN, "");
	expect_served(gateway, server, "work");
}

#define NAMES	200

/* A new member of @uid makes @count calls, to all services in turn. */
static void call_around(uid_t uid, int count)
{
	struct dmring *r = member(uid, "r");
	static unsigned int turn;
	char name[16];

	while (count--) {
		snprintf(name, sizeof(name), "s%u", turn++ % NAMES);
		start_calls(r, name, 1, 0, -1);
	}
}

/* Without a limit, members with one call each would take the last quarter of the table. */
TEST_F(hosts, one_user_cannot_take_the_table)
{
	int members = NAMES + 1, left = TABLE / 4, share;
	char name[16];

	on(1);
	for (int i = 0; i < NAMES; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		roomy(ROOT, name);
	}
	call_around(ALICE, TABLE / 2);
	for (; left; left -= share) {
		share = TABLE / 4 / ++members;
		share = share < left ? share : left;
		call_around(ALICE, share);
	}
	for (int i = 0; i < 64; i++)
		call_around(ALICE, 1);
	ASSERT_TRUE(are_open("r", TABLE / 4 * 3));
	call_around(CAROL, 128);
	EXPECT_TRUE(are_open("r", TABLE / 4 * 3 + 128));
}

#define USER_MEMORY	(32 << 20)
#define LARGE_REPLY	(56 << 10)
#define LARGE_REPLIES	1024
#define CGROUP		"/tmp/replies-cgroup"

/* A client of BOB in a small cgroup. It does not read while the replies arrive. */
static struct dmring *limited_client(void)
{
	const struct dmring_opts opts = { .flags = DMRING_CALLS, .out_size = 64 << 10 };
	struct dmring *r;

	ASSERT_TRUE(rig_write_file(CGROUP "/small/cgroup.procs", "0"));
	/* Memory is charged to the real user ID. */
	ASSERT_EQ(0, setresuid(BOB, BOB, ROOT));
	ASSERT_EQ(0, try_attach_with(&r, "r", opts));
	ASSERT_EQ(0, setresuid(ROOT, ROOT, ROOT));
	ASSERT_TRUE(rig_write_file(CGROUP "/cgroup.procs", "0"));
	start_calls(r, "large", LARGE_REPLIES / 2, 0, -1);
	return r;
}

static bool create_small_cgroup(void)
{
	return !system("mkdir -p " CGROUP " && mount -t cgroup2 none " CGROUP " && cd " CGROUP
		       " && echo +memory >cgroup.subtree_control && mkdir -p small"
		       " && echo 64M >small/memory.max");
}

static long charged_mib(void)
{
	FILE *file = fopen(CGROUP "/small/memory.current", "r");
	long bytes;

	ASSERT_EQ(1, fscanf(file, "%ld", &bytes));
	fclose(file);
	return bytes >> 20;
}

/* The limit is 32 MiB, and 56 MiB arrive. The second round shows that the first gave all back. */
TEST_F(hosts, buffered_replies_are_bounded_for_each_user)
{
	static const char large[LARGE_REPLY];
	struct dmring *server, *client[2];
	struct dmring_msg m;

	if (!create_small_cgroup())
		SKIP(return, "this kernel has no memory cgroup");
	ASSERT_TRUE(rig_set_parameter("user_memory_mib", USER_MEMORY >> 20));
	on(2);
	ASSERT_EQ(0, attach_with(&server, ALICE, "r", (struct dmring_opts){
		.flags = DMRING_CALLS, .in_size = 256 << 10, .out_size = 128 << 10 }));
	ASSERT_EQ(0, dmring_offer(server, "large", NULL));
	on(1);
	await_service(server, "large");
	ASSERT_EQ(0, system("ctl/ringctl ring set r slow evict 600000"));
	for (int round = 0, whole = 0; round < 2; round++, whole = 0) {
		client[0] = limited_client();
		client[1] = limited_client();
		for (int i = 0; i < LARGE_REPLIES; i++) {
			ASSERT_EQ(0, peek_wait(server, &m, WAIT_MS));
			ASSERT_EQ(0, dmring_reply_wait(server, m.ref, large, LARGE_REPLY, WAIT_MS));
		}
		ASSERT_EQ(0, dmring_release(server));
		/* This reply arrives after all the others. */
		expect_served(member(CAROL, "r"), server, "large");
		EXPECT_GT(charged_mib(), 28);
		TH_LOG("the cgroup holds %ld MiB", charged_mib());
		for (int i = 0; i < LARGE_REPLIES; i++) {
			ASSERT_EQ(0, peek_wait(client[i % 2], &m, WAIT_MS));
			whole += m.len == LARGE_REPLY;
			ASSERT_EQ(0, dmring_release(client[i % 2]));
		}
		EXPECT_GT(whole, USER_MEMORY / 4 * 3 / LARGE_REPLY);
		EXPECT_LT(whole, USER_MEMORY / 4 * 5 / LARGE_REPLY);
	}
	EXPECT_TRUE(rig_set_parameter("user_memory_mib", 0));
	EXPECT_EQ(0, system("umount -l " CGROUP));
}

#define FAILSLAB	"/sys/kernel/debug/failslab/"

/* Makes this many per cent of the atomic allocations fail, also those in softirq. */
static bool fail_allocations(const char *percent)
{
	return rig_write_file(FAILSLAB "task-filter", "N") &&
	       rig_write_file(FAILSLAB "ignore-gfp-wait", "Y") &&
	       rig_write_file(FAILSLAB "verbose", "0") && rig_write_file(FAILSLAB "times", "-1") &&
	       rig_write_file(FAILSLAB "probability", percent);
}

TEST_F(hosts, requests_wait_for_memory)
{
	static bool ended[IN_FLIGHT];
	struct dmring *server[HOARDERS], *client;
	uint64_t replies = 0;

	if (access(FAILSLAB, F_OK))
		SKIP(return, "this kernel has no fault injection");
	start_servers(self, server);
	client = roomy(BOB, NULL);
	ASSERT_TRUE(fail_allocations("10"));
	start_calls(client, "hold", 2000, 0, -1);
	on(2);
	EXPECT_TRUE(are_open("r", 2000));
	ASSERT_TRUE(fail_allocations("0"));
	for (int i = 0; i < HOARDERS; i++)
		replies += echo_all(server[i], client, ended);
	EXPECT_EQ(2000, replies);
}

TEST_HARNESS_MAIN
