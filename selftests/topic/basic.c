// SPDX-License-Identifier: GPL-2.0-only
/*
 * Topics on one host: matching, order, sizes, limits and invalid input. slow.c has waiting
 * and slow subscribers.
 *
 *	pub --> ring --> sub, and a member that never subscribes
 */
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/resource.h>

#include "topics.h"

FIXTURE(topics) {
	const char *name;
	struct dmring *pub;
	struct dmring *sub;
};

FIXTURE_VARIANT(topics) {
	uint32_t flags;
};

FIXTURE_VARIANT_ADD(topics, plain) { };
FIXTURE_VARIANT_ADD(topics, identify) { .flags = DMRING_RING_IDENTIFY };

FIXTURE_SETUP(topics)
{
	const struct rig_conf conf = { .flags = variant->flags, .slow = DMRING_SLOW_BLOCK };

	self->name = rig_name("topics");
	ASSERT_EQ(0, rig_ring_add(self->name, &conf));
	self->pub = attach_to(self->name, DMRING_SEND_ONLY | DMRING_CALLS);
	self->sub = attach_to(self->name, DMRING_CALLS);
}

FIXTURE_TEARDOWN(topics)
{
	EXPECT_EQ(0, rig_ring_del(self->name));
}

/* Publishes a number to each topic of the NULL-terminated list, and waits for their delivery. */
#define publish_each(...) do {								\
	const char *__topic[] = { __VA_ARGS__, NULL };					\
	uint64_t __sent = dmring_sent(self->pub), __i;					\
	for (__i = 0; __topic[__i]; __i++)						\
		ASSERT_EQ(0, publish(self->pub, __topic[__i], (char []){ '1' + __i, 0 }));	\
	ASSERT_TRUE(has_sent(self->pub, __sent + __i));					\
} while (0)

TEST_F(topics, exact_topics_and_prefixes_match)
{
	struct dmring *all = attach_to(self->name, 0);

	ASSERT_EQ(0, subscribe(self->sub, "room", 0));
	ASSERT_EQ(0, subscribe(self->sub, "user.", DMRING_PREFIX));
	ASSERT_EQ(0, subscribe(all, "", DMRING_PREFIX));
	publish_each("room", "rooms", "roo", "user.", "user", "user.7", "x");
	EXPECT_EQ(3, rig_member_get(self->name, dmring_id(self->sub), DMRING_A_MEMBER_BACKLOG));
	EXPECT_STREQ("room:1 user.:4 user.7:6", arrived(self->sub));
	EXPECT_STREQ("room:1 rooms:2 roo:3 user.:4 user:5 user.7:6 x:7", arrived(all));
}

TEST_F(topics, several_matches_deliver_once)
{
	ASSERT_EQ(0, subscribe(self->sub, "ab", 0));
	ASSERT_EQ(0, subscribe(self->sub, "ab", DMRING_PREFIX));
	ASSERT_EQ(0, subscribe(self->sub, "a", DMRING_PREFIX));
	publish_each("ab");
	EXPECT_STREQ("ab:1", arrived(self->sub));
	ASSERT_EQ(0, unsubscribe(self->sub, "ab", DMRING_PREFIX));
	ASSERT_EQ(0, unsubscribe(self->sub, "a", DMRING_PREFIX));
	publish_each("abc", "ab");
	EXPECT_STREQ("ab:2", arrived(self->sub));
}

TEST_F(topics, changes_apply_from_the_call_on)
{
	struct dmring *other = attach_to(self->name, 0);

	ASSERT_EQ(0, subscribe(other, "a", 0));
	publish_each("a");
	ASSERT_EQ(0, subscribe(self->sub, "a", 0));
	publish_each("x", "a");
	ASSERT_EQ(0, unsubscribe(self->sub, "a", 0));
	publish_each("x", "x", "a");
	EXPECT_STREQ("a:2", arrived(self->sub));
	EXPECT_STREQ("a:1 a:2 a:3", arrived(other));
}

TEST_F(topics, position_counts_up_to_the_first_subscription)
{
	struct dmring *late = attach_to(self->name, 0);
	struct dmring_position p;

	/* nobody on the ring has subscribed yet */
	publish_each("a", "b");
	ASSERT_EQ(0, subscribe(self->sub, "", DMRING_PREFIX));
	publish_each("c");
	ASSERT_EQ(0, dmring_position_get(late, 0, &p));
	EXPECT_EQ(0, p.topics);
	ASSERT_EQ(0, subscribe(late, "", DMRING_PREFIX));
	ASSERT_EQ(0, subscribe(self->sub, "d", 0));
	ASSERT_EQ(0, dmring_position_get(late, 0, &p));
	EXPECT_EQ(3, p.topics);
	EXPECT_EQ(0, p.count);
	ASSERT_EQ(0, dmring_position_get(self->sub, 0, &p));
	EXPECT_EQ(2, p.topics);
	ASSERT_EQ(0, dmring_position_get(self->sub, p.view + 1, &p));
	EXPECT_EQ(0, p.topics);
}

/* The raw interface of released programs: neither the index nor the descriptor shows anything. */
TEST_F(topics, other_members_see_no_change)
{
	struct rig_member old = {};
	char buf[8];

	ASSERT_EQ(0, rig_join(&old, self->name, 0));
	ASSERT_EQ(0, subscribe(self->sub, "a", 0));
	publish_each("a", "b");
	EXPECT_EQ(old.at.start, old.group->index_tail);
	EXPECT_EQ(-ETIMEDOUT, rig_enter(&old, DMRING_ENTER_READ, 0, 0));
	ASSERT_EQ(0, dmring_send(self->pub, "plain", 5));
	EXPECT_EQ(5, rig_get_wait(&old, buf, sizeof(buf), WAIT_MS));
	EXPECT_EQ(old.at.start + 1, old.group->index_tail);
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
	struct dmring *quiet = attach_to(self->name, DMRING_NO_ECHO);
	struct dmring *own = attach_to(self->name, DMRING_OWN);

	ASSERT_EQ(0, subscribe(quiet, "a", 0));
	ASSERT_EQ(0, subscribe(own, "a", 0));
	ASSERT_EQ(0, publish(quiet, "a", "1"));
	ASSERT_TRUE(has_sent(quiet, 1));
	ASSERT_EQ(0, publish(own, "a", "2"));
	ASSERT_EQ(0, dmring_send(own, "3", 1));
	ASSERT_TRUE(has_sent(own, 2));
	EXPECT_STREQ("a:2 :3", arrived(quiet));
	EXPECT_STREQ("a:1 a:2* :3*", arrived(own));
}

/* Every length of a binary topic, and payloads up to the maximum; the log wraps several times. */
TEST_F(topics, all_sizes)
{
	size_t max = dmring_max_msg(self->pub), len, size, got;
	uint8_t *data = malloc(max), topic[DMRING_TOPIC_MAX];
	const struct dmring_msg *m;

	for (size_t i = 0; i < max; i++)
		data[i] = i * 7 + i / 256;
	for (len = 1; len <= DMRING_TOPIC_MAX; len++) {
		topic[len - 1] = len - 1;
		size = len % 32 == 31 ? max - DMRING_TOPIC_HEAD(len) : (len - 1) * len / 2;
		ASSERT_EQ(0, dmring_subscribe(self->sub, topic, len, 0));
		ASSERT_EQ(0, dmring_publish_wait(self->pub, topic, len, data, size, WAIT_MS));
		ASSERT_EQ(0, dmring_next(self->sub, &m, WAIT_MS));
		ASSERT_EQ(0, memcmp(topic, dmring_topic(m, &got), len));
		ASSERT_TRUE(got == len && m->len == size && !memcmp(m->data, data, size));
		ASSERT_EQ(0, (uintptr_t)m->data % DMRING_ALIGN);
		ASSERT_EQ(variant->flags ? getpid() : 0, m->ident ? m->ident->pid : 0);
	}
	EXPECT_EQ(-EMSGSIZE, dmring_publish(self->pub, "a", 1, data, max - DMRING_ALIGN + 1));
	EXPECT_EQ(-EMSGSIZE, dmring_publish(self->pub, "a", 1, data, SIZE_MAX));
}

TEST_F(topics, invalid_arguments)
{
	char topic[DMRING_TOPIC_MAX + 1] = "";

	EXPECT_EQ(-EINVAL, publish(self->pub, "", "x"));
	EXPECT_EQ(-EINVAL, subscribe(self->sub, "", 0));
	EXPECT_EQ(-EINVAL, subscribe(self->sub, "a", 2));
	EXPECT_EQ(-ENAMETOOLONG, dmring_publish(self->pub, topic, sizeof(topic), "x", 1));
	EXPECT_EQ(-ENAMETOOLONG, dmring_subscribe(self->sub, topic, sizeof(topic), 0));
	EXPECT_EQ(-EOPNOTSUPP, subscribe(self->pub, "a", 0));
	EXPECT_EQ(-ENOENT, unsubscribe(self->sub, "a", 0));
	EXPECT_EQ(0, subscribe(self->sub, "a", 0));
	EXPECT_EQ(-EEXIST, subscribe(self->sub, "a", 0));
	EXPECT_EQ(-ENOENT, unsubscribe(self->sub, "a", DMRING_PREFIX));
}

#define raw(m, cmd, type, ...)	(ioctl((m).fd, cmd, &(struct type){ __VA_ARGS__ }) ? -errno : 0)
#define subscribe_raw(m, ...)	raw(m, DMRING_IOC_SUBSCRIBE, dmring_ioc_subscribe, __VA_ARGS__)
#define publish_raw(m, ...)	raw(m, DMRING_IOC_PUBLISH, dmring_ioc_publish, __VA_ARGS__)

TEST_F(topics, invalid_ioctls)
{
	struct rig_member m = {}, unmapped = {};

	ASSERT_EQ(0, rig_attach(&unmapped, self->name, 0));
	EXPECT_EQ(-EOPNOTSUPP, subscribe_raw(unmapped, .len = 1));
	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	EXPECT_EQ(-EINVAL, subscribe_raw(m, .len = 0));
	EXPECT_EQ(-EINVAL, subscribe_raw(m, .len = 1, .flags = DMRING_SUBSCRIBE_FLAGS + 1));
	EXPECT_EQ(-EINVAL, subscribe_raw(m, .len = 1, .flags = DMRING_SUBSCRIBE_PREPARE));
	EXPECT_EQ(-EINVAL, subscribe_raw(m, .len = 1, .reserved = 1));
	EXPECT_EQ(-ENAMETOOLONG, subscribe_raw(m, .len = DMRING_TOPIC_MAX + 1));
	EXPECT_EQ(-EINVAL, publish_raw(m, .topic_len = 0));
	EXPECT_EQ(-EINVAL, publish_raw(m, .topic_len = DMRING_TOPIC_MAX + 1));
	EXPECT_EQ(-EINVAL, publish_raw(m, .topic_len = 1, .reserved = 1));
	EXPECT_EQ(-EMSGSIZE, publish_raw(m, .topic_len = 1, .len = UINT32_MAX));
	EXPECT_EQ(-EFAULT, publish_raw(m, .topic_len = 1, .len = 1));
}

TEST_F(topics, invalid_headers_are_rejected)
{
	static const struct { uint8_t topic_len, len; } bad[] = {
		{ 1, 0 }, { 0, 16 }, { 1, 15 }, { 16, 31 }, { 255, 255 },
	};
	struct rig_member m = {};
	uint8_t data[256] = "";
	struct dmring_ev ev;

	ASSERT_EQ(0, subscribe(self->sub, "", DMRING_PREFIX));
	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	for (size_t i = 0; i < sizeof(bad) / sizeof(bad[0]); i++) {
		struct dmring_in_rec rec = { .len = bad[i].len, .type = DMRING_REC_TOPIC };

		data[0] = bad[i].topic_len;
		ASSERT_EQ(0, rig_put_rec(&m, &rec, data, rec.len) ?: rig_submit(&m));
		ASSERT_TRUE(rig_within(WAIT_MS, !rig_private_event(&m, &ev)));
		EXPECT_TRUE(ev.what == DMRING_EV_REJECTED && ev.reason == EINVAL);
	}
	EXPECT_STREQ("", arrived(self->sub));
}

TEST_F(topics, areas_are_read_only_and_end_with_the_membership)
{
	struct rig_member m = {};
	const volatile uint64_t *entry;
	size_t len;

	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	len = m.at.index_size * sizeof(struct dmring_topic_entry);
	EXPECT_EQ(MAP_FAILED, mmap(NULL, len, PROT_READ, MAP_SHARED, m.fd, DMRING_MAP_TOPICS));
	ASSERT_EQ(0, subscribe_raw(m, .len = 1, .topic = "a"));
	EXPECT_EQ(MAP_FAILED, mmap(NULL, len, PROT_WRITE, MAP_SHARED, m.fd, DMRING_MAP_TOPICS));
	entry = mmap(NULL, len, PROT_READ, MAP_SHARED, m.fd, DMRING_MAP_TOPICS);
	ASSERT_NE(MAP_FAILED, entry);
	publish_each("a");
	EXPECT_NE(0, *entry);
	ASSERT_EQ(0, rig_evict(self->name, m.at.id));
	EXPECT_TRUE(rig_within(WAIT_MS, !*entry));
}

static uint64_t memory(const char *name)
{
	return rig_ring_get(name, DMRING_A_RING_MEM_RING);
}

/* The file stays open, so only the eviction can free them. */
TEST_F(topics, many_subscriptions_are_freed)
{
	uint32_t count = rig_knob("DMRING_SUBSCRIPTIONS", 100000) / (variant->flags ? 100 : 1);
	const struct dmring_msg *m;
	uint64_t idle;
	size_t len;

	ASSERT_EQ(-ENOENT, unsubscribe(self->sub, "a", 0));
	idle = memory(self->name);
	for (uint32_t i = 0; i < count; i++)
		ASSERT_EQ(0, dmring_subscribe(self->sub, &i, sizeof(i), 0));
	EXPECT_GT(memory(self->name), idle + count * 64);
	for (uint32_t i = count + 1; i > count - 3; i--)
		ASSERT_EQ(0, dmring_publish(self->pub, &i, sizeof(i), "", 0));
	ASSERT_EQ(0, dmring_next(self->sub, &m, WAIT_MS));
	EXPECT_EQ(0, memcmp(&(uint32_t){ count - 1 }, dmring_topic(m, &len), sizeof(count)));
	ASSERT_EQ(0, rig_evict(self->name, dmring_id(self->sub)));
	EXPECT_TRUE(rig_within(6 * WAIT_MS, memory(self->name) < idle + (16 << 10)));
	EXPECT_EQ(-ENOTCONN, subscribe(self->sub, "a", 0));
}

/* Returns 0 if the limit applies, and unsubscribing frees it. */
static int subscribe_as_user(void *name)
{
	const struct rlimit limit = { 64 * PAGE, 64 * PAGE };
	uint32_t topic[16] = {};
	struct dmring *r;
	int err;

	if (setrlimit(RLIMIT_MEMLOCK, &limit) || rig_drop(1001) || dmring_attach(&r, name, NULL))
		return 1;
	while (!(err = dmring_subscribe(r, topic, sizeof(topic), 0)) && topic[0] < PAGE)
		topic[0]++;
	if (err != -ENOBUFS || topic[0] < PAGE / 3 || !strstr(dmring_why(), "ulimit -l"))
		return 2;
	while (topic[0]--)
		if (dmring_unsubscribe(r, topic, sizeof(topic), 0))
			return 3;
	return dmring_attach(&r, name, NULL) ? 4 : 0;
}

TEST_F(topics, subscriptions_count_as_locked_memory)
{
	ASSERT_EQ(0, rig_ring_mode(self->name, 0666, 0, 0));
	EXPECT_EQ(0, rig_in_child(subscribe_as_user, (void *)self->name));
}

TEST_HARNESS_MAIN
