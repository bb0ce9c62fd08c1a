// SPDX-License-Identifier: GPL-2.0-only
/*
 * Topics and flow control: who is woken, who holds the log, and what happens to slow subscribers
 *
 *	pub --> ring with the smallest log --> sub wants "a"
 *	                                   \-> idle wants "other", and never reads
 */
#include "../../lib/topics.h"

#define LOG_RECORDS	((uint32_t)DMRING_LOG_MIN / DMRING_COST_MIN)
#define COUNT		(5 * LOG_RECORDS)

FIXTURE(slow) {
	const char *name;
	struct dmring *pub;
	struct dmring *sub;
	struct dmring *idle;
};

FIXTURE_SETUP(slow)
{
	/* Each test creates its ring with start(), because the tests differ in their policy. */
}

FIXTURE_TEARDOWN(slow)
{
	EXPECT_EQ(DMRING_STATE_ATTACHED, dmring_state(self->idle));
	EXPECT_EQ(0, dmring_dropped(self->idle));
	delete_ring(self->name);
}

static void start(FIXTURE_DATA(slow) *self, uint32_t policy, uint32_t flags)
{
	self->name = add_ring(.log = DMRING_LOG_MIN, .slow = policy,
			      .slow_ms = policy == DMRING_SLOW_EVICT ? 100 : 0);
	self->pub = join(self->name, .flags = DMRING_SEND_ONLY | DMRING_CALLS);
	self->sub = join(self->name, .flags = flags);
	self->idle = join(self->name);
	ASSERT_EQ(0, subscribe(self->sub, "a", 0));
	ASSERT_EQ(0, subscribe(self->idle, "other", 0));
}

/* Publishes the numbers from 0 to COUNT - 1 to "a". Returns NULL on success. */
static void *count_up(void *pub)
{
	for (uint32_t i = 0; i < COUNT; i++)
		if (dmring_publish_wait(pub, "a", 1, &i, sizeof(i), WAIT_MS))
			return pub;
	return has_sent(pub, COUNT) ? NULL : pub;
}

static void *sleep_in_poll(void *r)
{
	return rig_readable(dmring_fd(r), 6 * WAIT_MS) ? NULL : r;
}

TEST_F(slow, others_are_not_woken_and_hold_nothing)
{
	pthread_t sleeper;

	start(self, DMRING_SLOW_BLOCK, 0);
	ASSERT_EQ(0, unsubscribe(self->sub, "a", 0));
	sleeper = start_thread(sleep_in_poll, self->idle);
	for (uint32_t i = 0; i < COUNT; i++)
		ASSERT_EQ(0, publish(self->pub, "a", "x"));
	ASSERT_TRUE(has_sent(self->pub, COUNT));
	EXPECT_EQ(EBUSY, pthread_tryjoin_np(sleeper, NULL));
	ASSERT_EQ(0, publish(self->pub, "other", "x"));
	EXPECT_EQ(NULL, join_thread(sleeper));
	EXPECT_STREQ("other:x", arrived(self->idle));
	EXPECT_FALSE(rig_readable(dmring_fd(self->idle), 0));
}

TEST_F(slow, block_loses_nothing)
{
	const struct dmring_msg *m;
	pthread_t publisher;

	start(self, DMRING_SLOW_BLOCK, 0);
	publisher = start_thread(count_up, self->pub);
	ASSERT_TRUE(rig_within(WAIT_MS, rig_ring_stat(self->name, DMRING_A_STAT_FULL)));
	for (uint32_t i = 0; i < COUNT; i++) {
		ASSERT_EQ(0, dmring_next(self->sub, &m, WAIT_MS));
		ASSERT_EQ(i, *(const uint32_t *)m->data);
	}
	EXPECT_EQ(NULL, join_thread(publisher));
}

/* Its bits are reused many times between its two messages. */
TEST_F(slow, rare_messages_are_found)
{
	const struct dmring_msg *m;

	start(self, DMRING_SLOW_BLOCK, 0);
	for (uint32_t gap = 1; gap < 3 * LOG_RECORDS; gap = 2 * gap + 1) {
		ASSERT_EQ(0, publish(self->pub, "other", "1"));
		for (uint32_t i = 0; i < gap; i++) {
			if (i == LOG_RECORDS / 2)
				ASSERT_STREQ("other:1", arrived(self->idle));
			ASSERT_EQ(0, publish(self->pub, "a", "x"));
			ASSERT_EQ(0, dmring_next(self->sub, &m, WAIT_MS));
		}
		ASSERT_EQ(0, publish(self->pub, "other", "2"));
		ASSERT_TRUE(rig_within(WAIT_MS, rig_readable(dmring_fd(self->idle), 0)));
		ASSERT_EQ(0, publish(self->pub, "a", "x"));
		ASSERT_EQ(0, dmring_next(self->sub, &m, WAIT_MS));
		ASSERT_STREQ(gap > LOG_RECORDS / 2 ? "other:2" : "other:1 other:2",
			     arrived(self->idle));
	}
}

TEST_F(slow, only_the_subscriber_is_evicted)
{
	start(self, DMRING_SLOW_EVICT, 0);
	/* Fill the log only once: the idle member does not read the departure event either. */
	for (uint32_t i = 0; i < LOG_RECORDS; i++)
		ASSERT_EQ(0, publish(self->pub, "a", "x"));
	EXPECT_TRUE(has_sent(self->pub, LOG_RECORDS));
	EXPECT_EQ(DMRING_REASON_SLOW, dmring_reason(self->sub));
	EXPECT_EQ(1, rig_ring_stat(self->name, DMRING_A_STAT_EVICTED));
}

TEST_F(slow, drop_reports_the_gap)
{
	const struct dmring_msg *m;
	uint32_t expected;

	start(self, DMRING_SLOW_DROP, DMRING_EVENTS);
	ASSERT_EQ(NULL, count_up(self->pub));
	ASSERT_EQ(0, dmring_next(self->sub, &m, 0));
	ASSERT_EQ(DMRING_EV_GAP, ((const struct dmring_ev *)m->data)->what);
	expected = ((const struct dmring_ev *)m->data)->arg;
	EXPECT_EQ(dmring_dropped(self->sub), expected);
	EXPECT_LE(COUNT - LOG_RECORDS, expected);
	while (!dmring_next(self->sub, &m, 0))
		ASSERT_EQ(expected++, *(const uint32_t *)m->data);
	EXPECT_EQ(COUNT, expected);
	EXPECT_FALSE(rig_readable(dmring_fd(self->sub), 0));
}

TEST_F(slow, an_overwritten_message_is_reported)
{
	struct dmring *first;
	struct dmring_msg m;

	start(self, DMRING_SLOW_DROP, 0);
	first = join(self->name, .flags = DMRING_SEND_ONLY);
	ASSERT_EQ(0, publish(first, "a", "held"));
	ASSERT_EQ(0, peek_wait(self->sub, &m, WAIT_MS));
	EXPECT_EQ(0, dmring_intact(self->sub));
	/* The held message does not end a wait. */
	EXPECT_EQ(-ETIMEDOUT, dmring_wait(self->sub, DMRING_WAIT_READ, 1, 1));
	ASSERT_EQ(NULL, count_up(self->pub));
	EXPECT_EQ(-EAGAIN, dmring_peek(self->sub, &m));
	EXPECT_EQ(-EOVERFLOW, dmring_release(self->sub));
	ASSERT_EQ(0, dmring_peek(self->sub, &m));
	EXPECT_EQ(dmring_dropped(self->sub) - 1, *(const uint32_t *)m.data);
}

/* The kernel passes its own messages, so its cursor lags by more than the whole index. */
TEST_F(slow, order_holds_after_many_own_messages)
{
	start(self, DMRING_SLOW_BLOCK, DMRING_NO_ECHO);
	leave(&self->idle);
	ASSERT_EQ(0, dmring_wait(self->sub, DMRING_WAIT_READ, 1, WAIT_MS));
	EXPECT_STREQ("", arrived(self->sub));
	for (uint32_t i = 0; i < COUNT; i++)
		ASSERT_EQ(0, dmring_send_wait(self->sub, "x", 1, WAIT_MS));
	ASSERT_TRUE(has_sent(self->sub, COUNT));
	ASSERT_EQ(0, dmring_send(self->pub, "1", 1));
	ASSERT_EQ(0, publish(self->pub, "a", "2"));
	ASSERT_TRUE(has_sent(self->pub, 2));
	EXPECT_STREQ(":1 a:2", arrived(self->sub));
	self->idle = join(self->name);
}

static void *answer(void *server)
{
	const struct dmring_msg *m;

	return dmring_next(server, &m, WAIT_MS) || dmring_reply(server, m->ref, "yes", 3) ?
	       server : NULL;
}

TEST_F(slow, unread_messages_do_not_disturb_a_call)
{
	pthread_t server;
	char reply[4];

	start(self, DMRING_SLOW_BLOCK, DMRING_CALLS);
	ASSERT_EQ(0, dmring_offer(self->pub, "work", NULL));
	ASSERT_EQ(0, publish(self->pub, "a", "1"));
	server = start_thread(answer, self->pub);
	EXPECT_EQ(3, dmring_call(self->sub, "work", "", 0, reply, sizeof(reply), WAIT_MS));
	ASSERT_EQ(0, pthread_join(server, NULL));
	EXPECT_STREQ("a:1", arrived(self->sub));
}

TEST_HARNESS_MAIN
