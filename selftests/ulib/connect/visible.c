// SPDX-License-Identifier: GPL-2.0-only
/*
 * dmring_confirm_visible() and dmring_caught_up(), on one host and on a static ring
 *
 *	host 1 --> host 2 --> host 3 --> host 1
 */
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <libmnl/libmnl.h>

#include <dmring_cache.h>

#include "common/proto/json-parse.h"
#include "selftests/lib/rig-hosts.h"
#include "helpers.h"

#define HOSTS		3
#define ROUNDS		(300 / slower())

static struct dmring *senders[1 + HOSTS], *readers[1 + HOSTS];

static int caught_up(struct dmring *r, const char *topic)
{
	__u64 mark = 0;

	return dmring_caught_up(r, topic, strlen(topic), &mark);
}

static void publish_visibly(struct dmring *r, const void *data, size_t len)
{
	uint64_t first = dmring_accepted(r) + 1;

	ASSERT_OK(dmring_publish_wait(r, "t", 1, data, len, WAIT_MS));
	ASSERT_OK(dmring_confirm_visible(r, first, first, WAIT_MS));
}

/* Returns the number of messages and gaps that @r must read until it has caught up. */
static int catch_up(struct dmring *r)
{
	__u64 mark = 0;
	int count = 0;

	ASSERT_TRUE(rig_await(WAIT_MS, !dmring_caught_up(r, "t", 1, &mark),
			      count += next_within(r, 1) != -ETIMEDOUT));
	return count;
}

static struct dmring *subscribed(struct dmring *r)
{
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));
	catch_up(r);
	return r;
}

/*
 * One host
 */

static void expect_one_unread(struct dmring *sender, struct dmring *reader)
{
	publish_visibly(sender, "new", 3);
	EXPECT_EQ(-EAGAIN, caught_up(reader, "t"));
	expect_next(reader, DMRING_REC_DATA, "new");
	EXPECT_EQ(0, caught_up(reader, "t"));
}

TEST(each_kind_of_handle_must_read_a_confirmed_message)
{
	add_ring();
	expect_one_unread(attach(DMRING_SEND_ONLY), subscribed(attach(0)));
	expect_one_unread(connection(.flags = DMRING_SEND_ONLY), subscribed(connection()));
	expect_one_unread(connection(.scope = DMRING_PROCESS, .flags = DMRING_SEND_ONLY),
			  subscribed(connection(.scope = DMRING_PROCESS)));
}

TEST(a_paused_connection_has_not_caught_up)
{
	struct dmring *r;

	add_ring();
	r = subscribed(connection());
	ASSERT_OK(dmring_pause(r, 1));
	publish_visibly(attach(DMRING_SEND_ONLY), "new", 3);
	EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));
	EXPECT_EQ(-EAGAIN, caught_up(r, "t"));

	ASSERT_OK(dmring_pause(r, 0));
	EXPECT_EQ(1, catch_up(r));
}

TEST(a_lossy_member_must_read_its_gap)
{
	static char data[4096];
	struct dmring *r, *sender;

	add_ring();
	r = subscribed(attach(DMRING_LOSSY));
	sender = attach(DMRING_SEND_ONLY);
	publish_visibly(sender, "skipped", 7);

	for (int i = 0; i < 10000 && !dmring_dropped(r); i++)
		ASSERT_OK(dmring_send_wait(sender, data, sizeof(data), WAIT_MS));
	EXPECT_EQ(-EAGAIN, caught_up(r, "t"));
	EXPECT_EQ(-EOVERFLOW, next_within(r, 0));
}

TEST(a_new_member_of_a_connection_starts_with_a_gap)
{
	struct dmring *r, *member;

	add_ring();
	r = subscribed(connection(.flags = DMRING_NO_ECHO));
	member = subscribed(attach(0));
	publish_visibly(r, "early", 5);

	ASSERT_EQ(0, rig_ring_del(ring));
	EXPECT_EQ(-ENOTCONN, caught_up(member, "t"));
	EXPECT_EQ(-ENOLINK, caught_up(r, "t"));

	add_ring();
	ASSERT_TRUE(rig_within(WAIT_MS, caught_up(r, "t") != -ENOLINK));
	EXPECT_EQ(-EAGAIN, caught_up(r, "t"));
	EXPECT_EQ(-EOVERFLOW, next_within(r, 0));
	catch_up(r);

	/* The new member does not know which hosts were excluded at the confirmation. */
	ASSERT_OK(dmring_confirm(r, 1, 1, 0));
	EXPECT_EQ(-ECONNRESET, dmring_confirm_visible(r, 1, 1, 0));
	publish_visibly(r, "again", 5);
}

TEST(a_member_that_wants_only_topics_keeps_no_other_message_in_the_log)
{
	static char data[4096];
	struct dmring *r, *sender;

	add_ring();
	r = subscribed(attach(DMRING_ATTACH_TOPICS_ONLY));
	sender = attach(DMRING_SEND_ONLY);
	for (int i = 0; i < 5000; i++)
		ASSERT_OK(dmring_send_wait(sender, data, sizeof(data), WAIT_MS));
	ASSERT_OK(dmring_flush(sender, WAIT_MS));

	EXPECT_EQ(0, caught_up(r, "t"));
	EXPECT_EQ(0, poll_events(dmring_fd(r), POLLIN, 0));
	EXPECT_EQ(0, dmring_dropped(r));
	expect_one_unread(sender, r);
}

TEST(invalid_arguments_are_rejected)
{
	add_ring();
	EXPECT_EQ(-EINVAL, caught_up(attach(0), ""));
	EXPECT_EQ(-EOPNOTSUPP, caught_up(attach(DMRING_SEND_ONLY), "t"));
	EXPECT_EQ(-EINVAL, dmring_confirm_visible(attach(0), 1, 1, 0));
}

/*
 * Three hosts
 */

static struct json_object *__attribute((format(printf, 2, 3)))
ringctl(int node, const char *format, ...)
{
	char command[256] = "ctl/ringctl -j ";
	struct json_object *result;
	va_list args;
	FILE *out;

	va_start(args, format);
	vsnprintf(command + strlen(command), sizeof(command) - strlen(command), format, args);
	va_end(args);

	ASSERT_EQ(0, rig_host_enter(node));
	out = popen(command, "r");
	ASSERT_NE(NULL, out);
	result = json_object_from_fd(fileno(out));
	ASSERT_EQ(0, pclose(out)) TH_LOG("%s", command);
	return result;
}

static void start(enum dmring_order order, unsigned int dead_ms)
{
	strcpy(ring, "r");
	ASSERT_EQ(0, rig_hosts_start(ring, HOSTS,
				     (struct rig_conf){ .order = order, .dead_ms = dead_ms }));

	for (int node = 1; node <= HOSTS; node++) {
		ASSERT_EQ(0, rig_host_enter(node));
		senders[node] = attach(DMRING_SEND_ONLY);
		readers[node] = subscribed(node == 2 ? connection() : attach(0));
	}
}

static void expect_each_message_on_all_hosts(enum dmring_order order)
{
	/* The short messages also travel as express copies. */
	static const char data[32768];

	start(order, 60000);
	for (unsigned int round = 0; round < ROUNDS; round++) {
		publish_visibly(senders[1 + round % HOSTS], data, round % 2 ? 8 : sizeof(data));
		for (int i = 0; i < HOSTS; i++)
			ASSERT_EQ(1, catch_up(readers[1 + (round / 6 + i) % HOSTS]));
	}
}

TEST(no_host_misses_a_confirmed_message_with_order_fifo)
{
	expect_each_message_on_all_hosts(DMRING_ORDER_FIFO);
}

TEST(no_host_misses_a_confirmed_message_with_order_total)
{
	expect_each_message_on_all_hosts(DMRING_ORDER_TOTAL);
}

TEST(no_host_misses_a_confirmed_message_with_order_safe)
{
	expect_each_message_on_all_hosts(DMRING_ORDER_SAFE);
}

TEST(a_message_that_waits_for_its_turn_delays_only_its_topic)
{
	__u64 mark = 0;

	start(DMRING_ORDER_SAFE, 60000);
	publish_visibly(senders[1], "early", 5);
	ASSERT_EQ(1, catch_up(readers[2]));
	ASSERT_OK(dmring_caught_up(readers[2], "t", 1, &mark));

	/* A host that has prepared a view acknowledges nothing, and has no lease. */
	ringctl(3, "view prepare r number 2 attempt 1");
	EXPECT_EQ(-ENOLINK, caught_up(readers[3], "t"));

	ASSERT_OK(dmring_publish(senders[1], "t", 1, "late", 4));
	ASSERT_TRUE(rig_within(WAIT_MS, next_within(readers[2], 0) == -ETIMEDOUT &&
			       caught_up(readers[2], "t") == -EAGAIN));
	EXPECT_EQ(-ETIMEDOUT, next_within(readers[2], 0));
	EXPECT_EQ(0, caught_up(readers[2], "other"));
	EXPECT_EQ(0, dmring_caught_up(readers[2], "t", 1, &mark));
}

static int look_up(struct dmring_cache *cache, struct dmring_cache_lookup *lookup)
{
	int ret = dmring_cache_lookup(cache, "k", 1, lookup);

	if (ret == DMRING_CACHE_LOAD)
		dmring_cache_finish(cache, lookup->slot, lookup->load, true);
	return ret;
}

static int begin_lookup(struct dmring_cache *cache, struct dmring_cache_lookup *lookup)
{
	*lookup = (struct dmring_cache_lookup){ };
	return look_up(cache, lookup);
}

TEST(a_lookup_waits_for_the_turn_of_an_invalidation_and_is_then_a_bypass)
{
	struct dmring_cache_lookup lookup;
	struct dmring_cache_stats stats;
	struct dmring_cache *cache;
	int ret;

	start(DMRING_ORDER_SAFE, 60000);
	ASSERT_EQ(0, rig_host_enter(2));
	ASSERT_OK(dmring_cache_open(&cache, ring, "t", 1, NULL));
	ASSERT_TRUE(rig_within(WAIT_MS, begin_lookup(cache, &lookup) == DMRING_CACHE_HIT));

	ringctl(3, "view prepare r number 2 attempt 1");
	ASSERT_OK(dmring_publish(senders[1], "t", 1, "k", 1));
	ASSERT_TRUE(rig_within(WAIT_MS, begin_lookup(cache, &lookup) == DMRING_CACHE_WAIT));
	ASSERT_TRUE(rig_within(WAIT_MS, (ret = look_up(cache, &lookup)) != DMRING_CACHE_WAIT));
	EXPECT_EQ(DMRING_CACHE_BYPASS, ret);

	dmring_cache_stats_get(cache, &stats);
	EXPECT_EQ(1, stats.entries);
	EXPECT_EQ(0, lookup.pending);
	dmring_cache_free(cache);
}

static void report_missed_messages(void)
{
	struct rig_req req;

	rig_req_start(&req, DMRING_CMD_SENDERS_SET, DMRING_A_SENDERS, ring);
	mnl_attr_put_u32(req.nlh, DMRING_A_SENDERS_MISSED, 1);
	ASSERT_EQ(0, rig_req_send(&req, NULL));
}

TEST(a_member_that_wants_only_topics_gets_the_gap_of_an_event)
{
	struct dmring *r;

	start(DMRING_ORDER_FIFO, 60000);
	r = subscribed(attach(DMRING_ATTACH_TOPICS_ONLY));
	report_missed_messages();

	EXPECT_EQ(POLLIN, poll_events(dmring_fd(r), POLLIN, WAIT_MS));
	EXPECT_EQ(-EAGAIN, caught_up(r, "t"));
	EXPECT_EQ(-EOVERFLOW, next_within(r, WAIT_MS));
	EXPECT_EQ(0, catch_up(r));
}

/* Returns @field of host @node in the output of "ringctl view prepare". */
static const char *of_host(struct json_object *views, int node, const char *field)
{
	struct json_object *view = json_object_array_get_idx(views, 0);
	struct json_object *hosts = json_object_object_get(view, "hosts");
	struct json_object *host = json_object_array_get_idx(hosts, node - 1);

	return json_object_get_string(json_object_object_get(host, field));
}

static void exclude_host_3(void)
{
	struct json_object *one = ringctl(1, "view prepare r number 2 attempt 1");
	struct json_object *two = ringctl(2, "view prepare r number 2 attempt 1");

	for (int node = 1; node <= 2; node++)
		ringctl(node,
			"view fill r number 2 attempt 1 prev 1 quorum hosts 1:%s:stays,2:%s:stays cut 1:%s,2:%s,3:%s",
			of_host(one, 1, "incarnation"), of_host(two, 2, "incarnation"),
			of_host(one, 1, "have"), of_host(two, 2, "have"), of_host(one, 3, "have"));

	for (int node = 1; node <= 2; node++)
		ringctl(node, "view install r number 2 attempt 1");
}

TEST(the_sender_waits_for_the_lease_of_an_excluded_host)
{
	start(DMRING_ORDER_FIFO, 4000);
	exclude_host_3();
	ASSERT_OK(dmring_publish(senders[1], "t", 1, "new", 3));
	ASSERT_OK(dmring_confirm(senders[1], 1, 1, WAIT_MS));

	/* In this order, it holds however slow the machine is. */
	if (!dmring_confirm_visible(senders[1], 1, 1, 0))
		EXPECT_EQ(-ENOLINK, caught_up(readers[3], "t"));

	ASSERT_OK(dmring_confirm_visible(senders[1], 1, 1, WAIT_MS));
	EXPECT_EQ(-ENOLINK, caught_up(readers[3], "t"));
	EXPECT_EQ(1, catch_up(readers[2]));
}

TEST_HARNESS_MAIN
