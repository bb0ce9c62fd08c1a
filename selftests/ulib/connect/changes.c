// SPDX-License-Identifier: GPL-2.0-only
/*
 * Subscribing without blocking. The daemon is stopped meanwhile, so a function that waits hangs.
 */
#include "helpers.h"

#define TOPICS	10000

FIXTURE(changes) {
	struct dmring *r;
	struct dmring *sender;
};

FIXTURE_SETUP(changes)
{
	name_daemon();
	start_daemon();
	self->r = connection();
	self->sender = connection(.flags = DMRING_SEND_ONLY);
	signal_daemon(SIGSTOP);
}

FIXTURE_WITHOUT_TEARDOWN(changes)

static void start(struct dmring *r, const char *topic, __u64 cookie)
{
	ASSERT_OK(dmring_subscribe_start(r, topic, strlen(topic), 0, cookie));
}

/* It reads as an event loop does. */
static void expect_notice(struct dmring *r, __u64 cookie, int error, const char *text)
{
	const struct dmring_msg *m;
	int ret;

	while ((ret = dmring_next(r, &m, 0)) == -ETIMEDOUT)
		ASSERT_EQ(POLLIN, poll_events(dmring_fd(r), POLLIN, WAIT_MS));

	ASSERT_OK(ret);
	ASSERT_EQ(DMRING_REC_REPLY, m->type);
	ASSERT_EQ(cookie, m->ref);
	ASSERT_EQ(error, m->error);
	EXPECT_CONTAINS(strndupa(m->data, m->len), text);
}

TEST_F(changes, many_subscriptions_take_effect_without_a_gap)
{
	char topic[16];

	for (int i = 0; i < TOPICS; i++) {
		snprintf(topic, sizeof(topic), "t%d", i);
		start(self->r, topic, i);
	}
	EXPECT_EQ(-ETIMEDOUT, next_within(self->r, 50));

	signal_daemon(SIGCONT);
	for (int i = 0; i < TOPICS; i++)
		expect_notice(self->r, i, 0, "");
	publish(self->sender, "t0", "first");
	publish(self->sender, topic, "last");
	expect_next(self->r, DMRING_REC_DATA, "first");
	expect_next(self->r, DMRING_REC_DATA, "last");
}

TEST_F(changes, each_has_its_own_result_in_the_order_of_the_calls)
{
	struct dmring *r = self->r;

	start(r, "a", 1);
	start(r, "a", 2);
	ASSERT_OK(dmring_unsubscribe_start(r, "a", 1, DMRING_PREFIX, 3));
	ASSERT_OK(dmring_unsubscribe_start(r, "a", 1, 0, 4));
	ASSERT_OK(dmring_subscribe_start(r, "b", 1, DMRING_PREFIX, 5));
	start(r, "c", 6);
	EXPECT_EQ(-EINVAL, dmring_subscribe_start(r, "", 0, 0, 7));
	EXPECT_EQ(-EOPNOTSUPP, dmring_subscribe_start(self->sender, "a", 1, 0, 7));

	signal_daemon(SIGCONT);
	ASSERT_OK(dmring_unsubscribe(r, "c", 1, 0));
	expect_notice(r, 1, 0, "");
	expect_notice(r, 2, -EEXIST, "already has that subscription");
	expect_notice(r, 3, -ENOENT, "no such subscription");
	for (int cookie = 4; cookie <= 6; cookie++)
		expect_notice(r, cookie, 0, "");

	publish(self->sender, "a", "unwanted");
	publish(self->sender, "c", "unwanted");
	publish(self->sender, "b1", "wanted");
	expect_next(r, DMRING_REC_DATA, "wanted");
	EXPECT_EQ(-EOPNOTSUPP, dmring_subscribe_start(attach(0), "a", 1, 0, 7));
}

TEST_F(changes, a_subscription_outlives_the_daemon_that_it_waits_for)
{
	const struct dmring_msg *m;
	int ret;

	start(self->r, "t", 1);
	signal_daemon(SIGKILL);
	while ((ret = dmring_next(self->r, &m, WAIT_MS)) == -EOVERFLOW)
		;
	ASSERT_OK(ret);
	ASSERT_EQ(1, m->ref);
	ASSERT_EQ(0, m->error);

	start_daemon();
	await_reconnects(self->r, 1);
	publish(self->sender, "t", "again");
	while ((ret = dmring_next(self->r, &m, WAIT_MS)) == -EOVERFLOW)
		;
	ASSERT_OK(ret);
	EXPECT_STREQ("again", strndupa(m->data, m->len));
}

static int receive_in_child(void *r)
{
	const struct dmring_msg *m;

	ASSERT_EQ(-EOVERFLOW, dmring_next(r, &m, WAIT_MS));
	publish(r, "t", "own");
	expect_next(r, DMRING_REC_DATA, "own");
	return 0;
}

TEST_F(changes, a_child_gets_the_subscription_but_not_its_result)
{
	pid_t child;

	start(self->r, "t", 1);
	child = rig_child(receive_in_child, self->r);
	signal_daemon(SIGCONT);
	EXPECT_EQ(0, rig_wait(child));
	expect_notice(self->r, 1, 0, "");
}
