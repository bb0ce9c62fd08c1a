// SPDX-License-Identifier: GPL-2.0-only
/*
 * Topics in the module: positions, the raw interface and memory use.
 * ../../ulib/scopes/topics.c tests matching, order and sizes. slow.c tests waiting and slow
 * subscribers.
 *
 *	pub --> ring --> sub, and a member that never subscribes
 */

#include "../../lib/topics.h"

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
	self->name = add_ring(.flags = variant->flags, .slow = DMRING_SLOW_BLOCK);
	self->pub = join(self->name, .flags = DMRING_SEND_ONLY | DMRING_CALLS);
	self->sub = join(self->name, .flags = DMRING_CALLS);
}

/* The ring is deleted while it still has subscribers. */
FIXTURE_TEARDOWN(topics)
{
	delete_ring(self->name);
}

TEST_F(topics, position_counts_up_to_the_first_subscription)
{
	struct dmring *late = join(self->name);
	struct dmring_position p;

	/* nobody on the ring has subscribed yet */
	publish_each(self->pub, "a", "b");
	ASSERT_EQ(0, subscribe(self->sub, "", DMRING_PREFIX));
	publish_each(self->pub, "c");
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

/* A member without a subscription: neither the index nor the descriptor shows anything. */
TEST_F(topics, other_members_see_no_change)
{
	struct rig_member old = {};
	char buf[8];

	ASSERT_EQ(0, rig_join(&old, self->name, 0));
	ASSERT_EQ(0, subscribe(self->sub, "a", 0));
	publish_each(self->pub, "a", "b");
	EXPECT_EQ(old.at.start, old.group->index_tail);
	EXPECT_EQ(-ETIMEDOUT, rig_enter(&old, DMRING_ENTER_READ, 0, 0));
	ASSERT_EQ(0, dmring_send(self->pub, "plain", 5));
	EXPECT_EQ(5, rig_get_wait(&old, buf, sizeof(buf), WAIT_MS));
	EXPECT_EQ(old.at.start + 1, old.group->index_tail);
}

#define raw(m, cmd, type, ...)	rig_ioctl((m).fd, cmd, &(struct type){ __VA_ARGS__ })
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
	EXPECT_EQ(-EINVAL, publish_raw(m, .topic_len = 1, .flags = 1));
	EXPECT_EQ(-EMSGSIZE, publish_raw(m, .topic_len = 1, .len = UINT32_MAX));
}

TEST_F(topics, invalid_headers_are_rejected)
{
	static const struct { uint8_t topic_len, len; uint16_t flags; } bad[] = {
		{ 1, 0, 0 }, { 0, 16, 0 }, { 1, 15, 0 }, { 16, 31, 0 }, { 255, 255, 0 },
		{ 1, 31, DMRING_HEADERS_FLAGS(16) }, { 1, 32, DMRING_HEADERS_FLAGS(48) },
		{ 1, 32, DMRING_HEADERS_FLAGS(16) | DMRING_REC_IDENT },
	};
	struct rig_member m = {};
	uint8_t data[256] = " t";
	struct dmring_ev ev;

	ASSERT_EQ(0, subscribe(self->sub, "", DMRING_PREFIX));
	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	for (size_t i = 0; i < ARRAY_SIZE(bad); i++) {
		struct dmring_in_rec rec = {
			.len = bad[i].len, .type = DMRING_REC_TOPIC, .flags = bad[i].flags,
		};
		struct dmring_in_rec valid = {
			.len = rec.flags ? 32 : 16, .type = DMRING_REC_TOPIC,
			.flags = rec.flags ? DMRING_HEADERS_FLAGS(16) : 0,
		};

		/* After a valid message, the next one is first tried as part of a burst. */
		data[0] = 1;
		ASSERT_EQ(0, rig_put_rec(&m, &valid, data, valid.len));

		data[0] = bad[i].topic_len;
		ASSERT_EQ(0, rig_put_rec(&m, &rec, data, rec.len) ?: rig_submit(&m));
		ASSERT_TRUE(rig_within(WAIT_MS, !rig_private_event(&m, &ev)));
		EXPECT_TRUE(ev.what == DMRING_EV_REJECTED && ev.reason == EINVAL);
	}
	EXPECT_STREQ("t: t: t: t: t: t: t: t:", arrived(self->sub));
}

/* Names of one length differ at the start, in the middle or at the end. The last is no topic. */
static const char *const names[] = {
	"a", "b", "aaa", "aaaaaaaaaaa", "baaaaaaaaaa", "aaaaabaaaaa", "aaaaaaaaaab",
	"aaaaaaaaaaa.a.name.that.is.so.long.that.it.often.wraps.around.the.end.of.the.log", NULL,
};

#define NAMES	(ARRAY_SIZE(names) - 1)
#define BATCH	150

/* @has: the subscriptions, by name and by whether they are prefixes */
static bool is_wanted(bool has[NAMES][2], size_t name)
{
	if (name == NAMES || has[name][false])
		return true;

	for (size_t i = 0; i < NAMES; i++)
		if (has[i][true] && !strncmp(names[name], names[i], strlen(names[i])))
			return true;
	return false;
}

static void toggle(struct dmring *r, bool has[NAMES][2], unsigned int *seed)
{
	size_t name = rand_r(seed) % NAMES, prefix = rand_r(seed) % 2;
	unsigned int flags = prefix ? DMRING_PREFIX : 0;

	has[name][prefix] = !has[name][prefix];
	ASSERT_EQ(0, (has[name][prefix] ? subscribe : unsubscribe)(r, names[name], flags));
}

/* A message without a topic ends the batch, and so rings the doorbell. */
static void send_batch(struct dmring *r, size_t *sent, unsigned int *seed)
{
	for (int i = 0; i < BATCH; i++) {
		const char *name;

		sent[i] = i % 50 == 49 ? NAMES : rand_r(seed) % NAMES;
		name = names[sent[i]];
		ASSERT_EQ(0, name ? dmring_publish(r, name, strlen(name), &i, sizeof(i)) :
				    dmring_send(r, &i, sizeof(i)));
	}
}

static void expect_batch(struct dmring *r, bool has[NAMES][2], const size_t *sent)
{
	const struct dmring_msg *m;

	for (int i = 0; i < BATCH; i++) {
		if (!is_wanted(has, sent[i]))
			continue;

		ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS));
		ASSERT_EQ(i, *(const int *)m->data);
	}
}

TEST(bursts_of_mixed_topics_reach_exactly_their_subscribers)
{
	const char *ring = add_ring(.log = 64 << 10, .slow = DMRING_SLOW_BLOCK);
	struct dmring *pub = join(ring, .flags = DMRING_SEND_ONLY | DMRING_BATCH);
	struct dmring *sub[2] = { join(ring), join(ring) };
	bool has[2][NAMES][2] = { };
	unsigned int seed = 1;
	size_t sent[BATCH];

	for (int round = 0; round < 200; round++) {
		toggle(sub[round % 2], has[round % 2], &seed);
		send_batch(pub, sent, &seed);

		expect_batch(sub[0], has[0], sent);
		expect_batch(sub[1], has[1], sent);
	}
}

TEST_F(topics, areas_are_read_only_and_end_with_the_membership)
{
	struct rig_member m = {};
	const volatile uint64_t *entry;
	size_t len;

	ASSERT_EQ(0, rig_join(&m, self->name, 0));
	len = m.at.index_size * sizeof(struct dmring_topic_entry);
	EXPECT_EQ(MAP_FAILED, rig_mmap(m.fd, DMRING_MAP_TOPICS, len, PROT_READ));
	ASSERT_EQ(0, subscribe_raw(m, .len = 1, .topic = "a"));
	EXPECT_EQ(MAP_FAILED, rig_mmap(m.fd, DMRING_MAP_TOPICS, len, PROT_WRITE));
	entry = rig_mmap(m.fd, DMRING_MAP_TOPICS, len, PROT_READ);
	ASSERT_NE(MAP_FAILED, entry);
	publish_each(self->pub, "a");
	EXPECT_NE(0, *entry);
	ASSERT_EQ(0, rig_evict(self->name, m.at.id));
	/* dmring-host cannot revoke a mapping. */
	if (!dmring_host())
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

TEST_HARNESS_MAIN
