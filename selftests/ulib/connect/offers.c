// SPDX-License-Identifier: GPL-2.0-only
/*
 * When dmring_offer() has returned, callers on all hosts find the service. Each link has a delay.
 *
 *	host 1 --> host 2 --> host 3 --> host 1
 */
#include <stdio.h>

#include "selftests/lib/rig-hosts.h"
#include "ulib/clock.h"
#include "helpers.h"

#define HOSTS		3
#define ROUNDS		(108 / slower())
#define MANY		1000

static struct dmring *servers[1 + HOSTS], *clients[1 + HOSTS];

static void start(enum dmring_order order, unsigned int dead_ms)
{
	strcpy(ring, "r");
	rig_hosts_use_wire();
	ASSERT_EQ(0, rig_hosts_start(ring, HOSTS,
				     (struct rig_conf){ .order = order, .dead_ms = dead_ms }));

	for (int node = 1; node <= HOSTS; node++) {
		ASSERT_EQ(0, rig_host_enter(node));
		servers[node] = node == 2 ? attach(DMRING_CALLS) : connection();
		clients[node] = connection();
	}
}

static void stop(void)
{
	ASSERT_EQ(0, rig_hosts_wire("stop"));
}

static const char *name_of(unsigned int number)
{
	static char name[DMRING_NAME_SIZE];

	snprintf(name, sizeof(name), "s%u", number);
	return name;
}

/* The ring takes a one-way request only if the sender's host knows a server. */
static void expect_found(int node, const char *name)
{
	struct dmring_result *job = dmring_call_begin(clients[node], name, "job", 3, 0,
						      DMRING_REQUEST_ONE_WAY, WAIT_MS);

	ASSERT_OK(dmring_call_wait(job, WAIT_MS));
	EXPECT_EQ(0, job->error) TH_LOG("host %d: %s", node, job->why);
	dmring_call_end(job);
}

/* On an overloaded machine, the ring can seem to be stuck. The offer then promises nothing. */
static bool offer_in_time(struct dmring *r, const char *name)
{
	__u64 limit = deadline_in(DMRING_OFFER_WAIT_MS);

	ASSERT_OK(dmring_offer(r, name, NULL));
	return left_ms(limit);
}

static void serve_job(struct dmring *r)
{
	const struct dmring_msg *m;

	do {
		ASSERT_OK(dmring_next(r, &m, WAIT_MS));
	} while (m->type != DMRING_REC_REQUEST);
}

static void expect_each_offer_on_all_hosts(enum dmring_order order)
{
	unsigned int tested = 0;

	start(order, 60000);
	for (unsigned int round = 0; round < ROUNDS && _metadata->passed; round++) {
		int server = 1 + round % HOSTS;
		int client = 1 + (round + 1 + round / HOSTS % 2) % HOSTS;

		/* The host that learns last is the one with the slowest link. */
		if (round == ROUNDS / 2)
			ASSERT_EQ(0, rig_hosts_wire("set 3 in delay 2"));
		if (!offer_in_time(servers[server], name_of(round)))
			continue;

		expect_found(client, name_of(round));
		if (_metadata->passed)
			serve_job(servers[server]);
		tested++;
	}

	EXPECT_GT(tested, ROUNDS / 2);
	stop();
}

TEST(all_hosts_find_a_new_service_with_order_fifo)
{
	expect_each_offer_on_all_hosts(DMRING_ORDER_FIFO);
}

TEST(all_hosts_find_a_new_service_with_order_total)
{
	expect_each_offer_on_all_hosts(DMRING_ORDER_TOTAL);
}

TEST(all_hosts_find_a_new_service_with_order_safe)
{
	expect_each_offer_on_all_hosts(DMRING_ORDER_SAFE);
}

TEST(many_services_share_one_wait)
{
	int ret;

	start(DMRING_ORDER_SAFE, 60000);
	for (unsigned int i = 0; i < MANY; i++)
		ASSERT_OK(dmring_offer_start(servers[1], name_of(i), NULL));

	ASSERT_TRUE(rig_within(WAIT_MS, (ret = dmring_offer_wait(servers[1], -1)) != -ETIMEDOUT));
	ASSERT_EQ(0, ret);
	expect_found(3, name_of(MANY - 1));
	expect_found(2, name_of(MANY / 2));
	stop();
}

TEST(the_services_of_the_options_are_found_too)
{
	const char *const attached[] = { "attached", NULL };
	const struct dmring_opts opts = {
		.size = sizeof(opts), .flags = DMRING_CALLS, .services = attached,
	};
	struct dmring *r;

	start(DMRING_ORDER_FIFO, 60000);
	ASSERT_EQ(0, rig_hosts_wire("set all in delay 10"));
	ASSERT_EQ(0, rig_host_enter(1));

	connection(SERVES("connected"));
	expect_found(3, "connected");

	ASSERT_OK(dmring_attach(&r, ring, &opts));
	expect_found(3, "attached");
	stop();
}

TEST(only_the_first_offer_waits_for_a_ring_that_is_stuck)
{
	start(DMRING_ORDER_FIFO, 60000);
	ASSERT_EQ(0, rig_hosts_wire("set 2 in loss 100"));
	ASSERT_OK(dmring_offer(servers[1], "first", NULL));
	EXPECT_STREQ("", dmring_why());

	/* A wait that was not over yet would give -EAGAIN. */
	ASSERT_OK(dmring_offer_start(servers[1], "second", NULL));
	EXPECT_EQ(-ETIMEDOUT, dmring_offer_wait(servers[1], 0));

	ASSERT_EQ(0, rig_hosts_wire("set 2 in loss 0"));
	ASSERT_TRUE(rig_within(WAIT_MS, !dmring_offer_wait(servers[1], 0)));
	expect_found(3, "first");
	expect_found(3, "second");
	stop();
}

TEST(no_offer_waits_without_a_quorum)
{
	struct dmring_quorum q;

	start(DMRING_ORDER_FIFO, 300);
	ASSERT_EQ(0, rig_hosts_wire("set 1 both loss 100"));
	ASSERT_TRUE(rig_within(WAIT_MS, dmring_quorum_get(servers[1], &q) == -ENOLINK));

	ASSERT_OK(dmring_offer_start(servers[1], "s", NULL));
	EXPECT_EQ(-ENOLINK, dmring_offer_wait(servers[1], 0));
	stop();
}

TEST(no_offer_waits_without_other_hosts_or_without_a_ring)
{
	struct dmring *r;

	add_ring();
	r = connection();
	ASSERT_OK(dmring_offer_start(r, "s", NULL));
	EXPECT_EQ(0, dmring_offer_wait(r, 0));

	ASSERT_EQ(0, rig_ring_del(ring));
	ASSERT_OK(dmring_offer(r, "t", NULL));
	EXPECT_EQ(-ENOLINK, dmring_offer_wait(r, 0));

	r = connection(.scope = DMRING_PROCESS);
	ASSERT_OK(dmring_offer_start(r, "s", NULL));
	EXPECT_EQ(0, dmring_offer_wait(r, 0));
}

TEST_HARNESS_MAIN
