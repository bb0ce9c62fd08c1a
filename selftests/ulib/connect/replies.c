// SPDX-License-Identifier: GPL-2.0-only
/*
 * Large replies of a server whose own requests are blocked
 *
 * Those requests may be waiting for the replies. So a reply must never wait for input space.
 */
#include "helpers.h"

#define CALLS	16	/* more replies of the largest size than the kernel queues */

static char data[DMRING_MSG_MAX];

FIXTURE(replies) {
	struct dmring *server;
	struct dmring *client;
	__u64 caps[CALLS];
};

FIXTURE_SETUP(replies)
{
	/* The kernel keeps no replies for so small an output space, so they delay the server. */
	struct dmring_opts small = {
		.size = sizeof(small), .flags = DMRING_CALLS, .out_size = 32 << 10,
	};

	/* The client stops reading, and must not time out meanwhile. */
	add_ring_with(&(struct rig_conf){ .slow_ms = WAIT_MS });
	ASSERT_OK(dmring_offer(attach(DMRING_CALLS), "deaf", NULL));
	self->server = connection(SERVES("s"), .max_requests = CALLS);
	ASSERT_OK(dmring_attach(&self->client, ring, &small));

	for (int i = 0; i < CALLS; i++) {
		ASSERT_OK(dmring_call_start(self->client, "s", "job", 3, i, 0, -1));
		self->caps[i] = expect_next(self->server, DMRING_REC_REQUEST, "job")->ref;
	}
	block_input(self->server, "deaf");

	for (size_t i = 0; i < sizeof(data); i++)
		data[i] = i % 251;
}

FIXTURE_WITHOUT_TEARDOWN(replies)

/* An attached handle receives a large reply in parts. */
static void expect_reply(struct dmring *client, __u64 cookie, size_t len)
{
	const struct dmring_msg *m;
	size_t at = 0;

	do {
		ASSERT_OK(dmring_next(client, &m, WAIT_MS));
		ASSERT_EQ(0, m->error);
		ASSERT_EQ(cookie, m->ref);
		ASSERT_LE(at + m->len, len);
		ASSERT_EQ(0, memcmp(data + at, m->data, m->len));
		at += m->len;
	} while (m->flags & DMRING_REPLY_MORE);

	ASSERT_EQ(len, at);
}

TEST_F(replies, overtake_blocked_requests)
{
	struct dmring *r = self->server;

	for (int i = 0; i < CALLS; i++) {
		ASSERT_OK(dmring_reply_wait(r, self->caps[i], data, sizeof(data), WAIT_MS));
		expect_reply(self->client, i, sizeof(data));
	}
}

/* Returns the number of accepted replies. */
static int fill_queue(FIXTURE_DATA(replies) *self)
{
	int sent, err = 0;

	/* The long timeout tells a full queue from a late dmring-host. */
	for (sent = 0; sent < CALLS; sent++) {
		err = dmring_reply_wait(self->server, self->caps[sent], data, sizeof(data), 2000);
		if (err)
			break;
	}

	ASSERT_EQ(-ETIMEDOUT, err);
	ASSERT_LT(0, sent);
	return sent;
}

static void expect_wake_up_for_reply(FIXTURE_DATA(replies) *self, size_t len)
{
	struct dmring *r = self->server;
	int sent = fill_queue(self), fd = dmring_fd(r);

	ASSERT_EQ(-EAGAIN, dmring_reply(r, self->caps[sent], data, len));
	/* Another thread could do this before the reply's thread begins to wait. */
	ASSERT_EQ(-EAGAIN, dmring_call_start(r, "deaf", "", 0, 0, 0, -1));
	EXPECT_EQ(0, poll_events(fd, POLLOUT, 0));
	EXPECT_EQ(-ETIMEDOUT, dmring_wait(r, DMRING_WAIT_WRITE, len, 1));

	for (int i = 0; i < sent; i++)
		expect_reply(self->client, i, sizeof(data));
	ASSERT_EQ(POLLOUT, poll_events(fd, POLLOUT, WAIT_MS));
	ASSERT_OK(dmring_wait(r, DMRING_WAIT_WRITE, len, WAIT_MS));

	ASSERT_OK(dmring_reply_wait(r, self->caps[sent], data, len, WAIT_MS));
	expect_reply(self->client, sent, len);
	EXPECT_EQ(-ETIMEDOUT, dmring_wait(r, DMRING_WAIT_WRITE, 0, 0));
}

static void *await_room(void *r)
{
	CHECK(!dmring_wait(r, DMRING_WAIT_WRITE, 10, WAIT_MS));
	return NULL;
}

TEST_F(replies, a_task_can_wait_on_another_thread_than_that_of_its_reply)
{
	struct dmring *r = self->server;
	int sent = fill_queue(self);
	pthread_t other;

	ASSERT_EQ(-EAGAIN, dmring_call_start(r, "deaf", "", 0, 0, 0, -1));
	ASSERT_EQ(0, pthread_create(&other, NULL, await_room, r));
	for (int i = 0; i < sent; i++)
		expect_reply(self->client, i, sizeof(data));
	ASSERT_EQ(0, pthread_join(other, NULL));

	ASSERT_OK(dmring_reply_wait(r, self->caps[sent], data, 10, WAIT_MS));
	expect_reply(self->client, sent, 10);
}

TEST_F(replies, a_large_one_waits_only_for_earlier_replies)
{
	expect_wake_up_for_reply(self, sizeof(data));
}

TEST_F(replies, a_small_one_waits_only_for_earlier_replies)
{
	expect_wake_up_for_reply(self, 10);
}
