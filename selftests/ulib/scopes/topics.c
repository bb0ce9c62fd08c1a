// SPDX-License-Identifier: GPL-2.0-only
/*
 * Topics in both scopes: matching, order, sizes and invalid arguments
 *
 *	pub --> ring --> sub, and further members with other subscriptions or none
 */
#include "../../lib/topics.h"
#include "../../lib/fixture.h"

FIXTURE(topics) {
	const char *name;
	struct dmring *pub;
	struct dmring *sub;
};

FIXTURE_SCOPES(topics);
FIXTURE_VARIANT_ADD(topics, machine_identify) { .ring_flags = DMRING_RING_IDENTIFY };

FIXTURE_SETUP(topics)
{
	test_scope = variant->scope;
	self->name = add_ring(.flags = variant->ring_flags, .slow = DMRING_SLOW_BLOCK);
	self->pub = join(self->name, .flags = DMRING_SEND_ONLY | DMRING_CALLS);
	self->sub = join_calls(self->name);
}

FIXTURE_WITHOUT_TEARDOWN(topics)

TEST_F(topics, exact_topics_and_prefixes_match)
{
	struct dmring *all = join(self->name), *none = join(self->name);

	ASSERT_EQ(0, subscribe(self->sub, "room", 0));
	ASSERT_EQ(0, subscribe(self->sub, "user.", DMRING_PREFIX));
	ASSERT_EQ(0, dmring_subscribe(all, NULL, 0, DMRING_PREFIX));
	publish_each(self->pub, "room", "rooms", "roo", "user.", "user", "user.7");
	if (!in_process_scope())
		EXPECT_EQ(3, rig_member_get(self->name, dmring_id(self->sub),
					    DMRING_A_MEMBER_BACKLOG));
	ASSERT_EQ(0, dmring_send(self->pub, "7", 1));
	ASSERT_EQ(0, dmring_publish(self->pub, "x", 1, NULL, 0));
	ASSERT_TRUE(has_sent(self->pub, 8));
	EXPECT_STREQ("room:1 user.:4 user.7:6 :7", arrived(self->sub));
	EXPECT_STREQ("room:1 rooms:2 roo:3 user.:4 user:5 user.7:6 :7 x:", arrived(all));
	EXPECT_STREQ(":7", arrived(none));
}

TEST_F(topics, several_matches_deliver_once)
{
	struct dmring *r[20];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(r); i++) {
		r[i] = join(self->name);
		ASSERT_EQ(0, subscribe(r[i], "ab", 0));
		ASSERT_EQ(0, subscribe(r[i], "ab", DMRING_PREFIX));
		ASSERT_EQ(0, subscribe(r[i], "a", DMRING_PREFIX));
		ASSERT_EQ(0, subscribe(r[i], "", DMRING_PREFIX));
	}
	publish_each(r[0], "ab");
	publish_each(r[1], "ab");
	for (i = 0; i < ARRAY_SIZE(r); i++)
		EXPECT_STREQ("ab:1 ab:1", arrived(r[i]));
}

TEST_F(topics, unsubscribing_keeps_the_other_subscriptions)
{
	ASSERT_EQ(0, subscribe(self->sub, "a", 0));
	ASSERT_EQ(0, subscribe(self->sub, "a", DMRING_PREFIX));
	ASSERT_EQ(0, subscribe(self->sub, "b", 0));
	ASSERT_EQ(0, subscribe(self->sub, "b", DMRING_PREFIX));
	ASSERT_EQ(0, unsubscribe(self->sub, "a", 0));
	publish_each(self->pub, "a");
	ASSERT_EQ(0, unsubscribe(self->sub, "a", DMRING_PREFIX));
	EXPECT_EQ(-ENOENT, unsubscribe(self->sub, "a", 0));
	publish_each(self->pub, "a", "bb");
	ASSERT_EQ(0, unsubscribe(self->sub, "b", DMRING_PREFIX));
	publish_each(self->pub, "a", "bb", "b");
	EXPECT_STREQ("a:1 bb:2 b:3", arrived(self->sub));
}

/* Publishes to @topic, and to a topic that differs in its last byte. Only the first may arrive. */
static void pass(FIXTURE_DATA(topics) *self, uint8_t *topic, size_t len, const void *data,
		 size_t size, pid_t sender)
{
	const struct dmring_msg *m;
	size_t got;

	topic[len - 1] ^= 0x80;
	ASSERT_EQ(0, dmring_publish_wait(self->pub, topic, len, "no", 2, DELIVERY_MS));
	topic[len - 1] ^= 0x80;
	ASSERT_EQ(0, dmring_publish_wait(self->pub, topic, len, data, size, DELIVERY_MS));
	ASSERT_EQ(0, dmring_next(self->sub, &m, DELIVERY_MS));
	ASSERT_EQ(0, memcmp(topic, dmring_topic(m, &got), len));
	ASSERT_TRUE(got == len && m->len == size && !memcmp(m->data, data, size));
	ASSERT_EQ(0, (uintptr_t)m->data % (in_process_scope() ? 1 : DMRING_ALIGN));
	ASSERT_EQ(sender, m->ident ? (pid_t)m->ident->pid : 0);
	ASSERT_EQ(0, dmring_release(self->sub));
}

/* Every length of a binary topic, and payloads up to the maximum. The log wraps several times. */
TEST_F(topics, all_sizes)
{
	size_t max = dmring_max_msg(self->pub), len, size;
	uint8_t *data = malloc(max), topic[DMRING_TOPIC_MAX];

	for (size_t i = 0; i < max; i++)
		data[i] = i * 7 + i / 256;
	for (len = 1; len <= DMRING_TOPIC_MAX; len++) {
		unsigned int flags = len % 2 ? DMRING_PREFIX : 0;

		topic[len - 1] = (len - 1) * 37;
		size = len % 32 == 31 ? max - DMRING_TOPIC_HEAD(len) : (len - 1) * len / 2;
		ASSERT_EQ(0, dmring_subscribe(self->sub, topic, len, flags));
		pass(self, topic, len, data, size, variant->ring_flags ? getpid() : 0);
		/* Some exact subscriptions stay. They must not match the longer topics. */
		if (len % 4)
			ASSERT_EQ(0, dmring_unsubscribe(self->sub, topic, len, flags));
	}
	free(data);
}

TEST_F(topics, largest_message)
{
	size_t max = dmring_max_payload(self->pub, 1);
	static char data[DMRING_MSG_MAX];

	EXPECT_TRUE(max == DMRING_MSG_MAX ||
		    max == dmring_max_msg(self->pub) - DMRING_TOPIC_HEAD(1));
	ASSERT_EQ(0, subscribe(self->sub, "a", 0));
	EXPECT_EQ(-EMSGSIZE, dmring_publish(self->pub, "a", 1, data, max + 1));
	EXPECT_EQ(-EMSGSIZE, dmring_publish(self->pub, "a", 1, data, SIZE_MAX));
	data[max - 1] = 'z';
	ASSERT_EQ(0, dmring_publish_wait(self->pub, "a", 1, data, max, DELIVERY_MS));
	data[max - 1] = 0;
	EXPECT_EQ((ssize_t)max, recv_wait(self->sub, data, sizeof(data)));
	EXPECT_EQ('z', data[max - 1]);
}

TEST_F(topics, changes_apply_from_the_call_on)
{
	struct dmring *other = join(self->name);

	ASSERT_EQ(0, subscribe(other, "a", 0));
	publish_each(self->pub, "a");
	ASSERT_EQ(0, subscribe(self->sub, "a", 0));
	publish_each(self->pub, "x", "a");
	ASSERT_EQ(0, unsubscribe(self->sub, "a", 0));
	publish_each(self->pub, "x", "x", "a");
	EXPECT_STREQ("a:2", arrived(self->sub));
	EXPECT_STREQ("a:1 a:2 a:3", arrived(other));
}

TEST_F(topics, messages_and_requests_keep_one_order)
{
	ASSERT_EQ(0, subscribe(self->sub, "", DMRING_PREFIX));
	ASSERT_EQ(0, dmring_offer(self->sub, "work", NULL));
	ASSERT_EQ(0, ask(self->pub, "1", 1, 0, -1));
	ASSERT_EQ(0, publish(self->pub, "a", "2"));
	ASSERT_EQ(0, ask(self->pub, "3", 2, 0, -1));
	ASSERT_EQ(0, publish(self->pub, "b", "4"));
	ASSERT_EQ(0, dmring_send(self->pub, "5", 1));
	ASSERT_EQ(0, publish(self->pub, "a", "6"));
	ASSERT_EQ(0, dmring_send(self->pub, "7", 1));
	ASSERT_EQ(0, ask(self->pub, "8", 3, 0, -1));
	ASSERT_EQ(0, dmring_send(self->pub, "9", 1));
	ASSERT_TRUE(has_sent(self->pub, 6));
	EXPECT_STREQ("?1 a:2 ?3 b:4 :5 a:6 :7 ?8 :9", arrived(self->sub));
}

TEST_F(topics, echo_and_own)
{
	struct dmring *quiet = join(self->name, .flags = DMRING_NO_ECHO);
	struct dmring *own = join(self->name, .flags = DMRING_OWN);

	ASSERT_EQ(0, subscribe(quiet, "a", 0));
	ASSERT_EQ(0, subscribe(own, "a", 0));
	ASSERT_EQ(0, publish(quiet, "a", "1"));
	ASSERT_TRUE(has_sent(quiet, 1));
	ASSERT_EQ(0, publish(own, "a", "2"));
	ASSERT_EQ(0, publish(own, "b", "unwanted"));
	ASSERT_EQ(0, dmring_send(own, "3", 1));
	ASSERT_TRUE(has_sent(own, 3));
	EXPECT_STREQ("a:2 :3", arrived(quiet));
	EXPECT_STREQ("a:1 a:2* :3*", arrived(own));
}

TEST_F(topics, invalid_arguments)
{
	char topic[DMRING_TOPIC_MAX + 1] = "";

	EXPECT_EQ(-EINVAL, publish(self->pub, "", "x"));
	EXPECT_EQ(-EINVAL, subscribe(self->sub, "", 0));
	EXPECT_EQ(-EINVAL, subscribe(self->sub, "a", DMRING_SUBSCRIBE_END));
	EXPECT_EQ(-ENAMETOOLONG, dmring_publish(self->pub, topic, sizeof(topic), "x", 1));
	EXPECT_EQ(-ENAMETOOLONG, dmring_subscribe(self->sub, topic, sizeof(topic), 0));
	EXPECT_EQ(-ENAMETOOLONG, dmring_subscribe(self->sub, topic, sizeof(topic), DMRING_PREFIX));
	EXPECT_EQ(-EOPNOTSUPP, subscribe(self->pub, "a", 0));
	EXPECT_EQ(-ENOENT, unsubscribe(self->sub, "a", 0));
	EXPECT_EQ(0, subscribe(self->sub, "a", 0));
	EXPECT_FAILS(-EEXIST, subscribe(self->sub, "a", 0), "already");
	EXPECT_FAILS(-ENOENT, unsubscribe(self->sub, "a", DMRING_PREFIX), "no such");
}
