// SPDX-License-Identifier: GPL-2.0-only
/* Members that wait for the daemon, in poll(2) or asleep in the library */
#include <sys/epoll.h>

#include "daemon.h"

TEST_F(host, the_descriptor_is_readable_exactly_while_a_message_waits)
{
	struct dmring *r = attach(0);
	struct dmring_msg m;
	int i;

	for (i = 0; i < 3; i++) {
		ASSERT_EQ(0, events_of(r, POLLIN, 0));
		ASSERT_EQ(0, dmring_send(r, "a", 1) ?: dmring_send(r, "b", 1));
		settle(r);
		ASSERT_EQ(POLLIN, events_of(r, POLLIN | POLLPRI, 0));
		ASSERT_EQ(0, dmring_peek(r, &m) ?: dmring_release(r));
		ASSERT_EQ(POLLIN, events_of(r, POLLIN, 0));
		ASSERT_EQ(0, dmring_peek(r, &m) ?: dmring_release(r));
		settle(r);
	}
}

static int send_numbers(void *count)
{
	struct dmring *r = attach(DMRING_SEND_ONLY);
	int i;

	for (i = 0; i < *(int *)count; i++)
		if (dmring_send_wait(r, &i, sizeof(i), WAIT_MS))
			return 1;
	return 0;
}

TEST_F(host, an_edge_triggered_reader_misses_no_message)
{
	struct epoll_event event = { .events = EPOLLIN | EPOLLET };
	int epoll = epoll_create1(0), count = 100000, next = 0;
	struct dmring *r = attach(0);
	const struct dmring_msg *m;
	pid_t sender;

	ASSERT_EQ(0, epoll_ctl(epoll, EPOLL_CTL_ADD, dmring_fd(r), &event));
	sender = rig_child(send_numbers, &count);
	while (next < count) {
		ASSERT_EQ(1, epoll_wait(epoll, &event, 1, WAIT_MS));
		while (!dmring_next(r, &m, 0))
			ASSERT_EQ(next++, *(const int *)m->data);
	}
	EXPECT_EQ(0, rig_wait(sender));
}

TEST_F(host, the_descriptor_is_not_writable_while_the_ring_is_full)
{
	struct dmring *reader = attach(0), *sender = attach(DMRING_SEND_ONLY);
	static const char block[1024];
	const struct dmring_msg *m;
	int sent = 0;

	ASSERT_EQ(0, events_of(reader, POLLIN, 0));
	ASSERT_NE(0, dmring_next(reader, &m, 0));
	ASSERT_EQ(POLLOUT, events_of(sender, POLLOUT, 0));
	while (events_of(sender, POLLOUT, 0) && sent < 100000) {
		while (!dmring_send(sender, block, sizeof(block)))
			sent++;
		settle(sender);
	}
	ASSERT_EQ(0, events_of(sender, POLLOUT, 0));
	while (sent--)
		ASSERT_EQ(0, dmring_next(reader, &m, WAIT_MS));
	EXPECT_EQ(POLLOUT, events_of(sender, POLLOUT, WAIT_MS));
}

TEST_F(host, a_request_is_urgent_and_an_eviction_hangs_up)
{
	struct dmring *server = attach(DMRING_CALLS), *client = attach(DMRING_CALLS);

	ASSERT_EQ(0, dmring_offer(server, "s", NULL));
	ASSERT_EQ(0, dmring_send(client, "a", 1));
	ASSERT_EQ(POLLIN, events_of(server, POLLIN | POLLPRI, WAIT_MS));
	ASSERT_EQ(0, dmring_call_start(client, "s", "q", 1, 1, 0, -1));
	EXPECT_EQ(POLLPRI, events_of(server, POLLPRI, WAIT_MS));
	shell("ctl/ringctl ring del r");
	EXPECT_EQ(POLLHUP, events_of(server, 0, WAIT_MS));
	EXPECT_EQ(DMRING_REASON_RINGDEL, dmring_reason(server));
}

static int echo_numbers(void *count)
{
	struct dmring *r = attach(DMRING_NO_ECHO);
	const struct dmring_msg *m;

	for (int i = 0; i < *(int *)count; i++)
		if (dmring_send(r, &i, sizeof(i)) || dmring_next(r, &m, -1))
			return 1;
	return 0;
}

/* The pauses vary, so that the answers meet each step of falling asleep. */
TEST_F(host, a_sleeping_reader_misses_no_wake_up)
{
	struct dmring *r = attach(DMRING_NO_ECHO);
	const struct dmring_msg *m;
	int count = 3000;
	pid_t echo = rig_child(echo_numbers, &count);

	for (int i = 0; i < count; i++) {
		ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS));
		ASSERT_EQ(i, *(const int *)m->data);

		if (i % 2)
			usleep(i % 200);
		ASSERT_EQ(0, dmring_send(r, "", 0));
	}
	EXPECT_EQ(0, rig_wait(echo));
}
