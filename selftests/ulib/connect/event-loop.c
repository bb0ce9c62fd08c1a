// SPDX-License-Identifier: GPL-2.0-only
/*
 * dmring_read_fd(): it is readable whenever a read has a result, and costs no second wake-up
 */
#include <sys/epoll.h>
#include <sys/resource.h>

#include "helpers.h"

#define MESSAGES	200
#define PAUSE_MS	10
#define RACES		3000
#define RETRIES		40

static const struct dmring_msg *await_next(struct dmring *r)
{
	const struct dmring_msg *m;
	int ret;

	do {
		ASSERT_EQ(POLLIN, poll_events(dmring_read_fd(r), POLLIN, WAIT_MS));
		ret = dmring_next(r, &m, 0);
	} while (ret == -ETIMEDOUT);

	ASSERT_TRUE(!ret || ret == -EOVERFLOW) TH_LOG("%s", dmring_why());
	return m;
}

static void expect_text(struct dmring *r, const char *text)
{
	const struct dmring_msg *m = await_next(r);

	ASSERT_NE(NULL, m);
	ASSERT_STREQ(text, strndupa(m->data, m->len));
}

/* A wake-up may come late, but the loop must not spin. */
static void expect_quiet(struct dmring *r)
{
	int wakeups = 0;

	do {
		ASSERT_GT(10, wakeups++);
		ASSERT_EQ(-ETIMEDOUT, next_within(r, 0));
	} while (poll_events(dmring_read_fd(r), POLLIN, 0));
}

static void exchange(struct dmring *sender, struct dmring *r, int count)
{
	while (count--) {
		ASSERT_OK(dmring_publish(sender, "t", 1, "x", 1));
		expect_text(r, "x");
		expect_quiet(r);
	}
}

/* The descriptor is an epoll set, whose second entry belongs to the member. */
static bool is_woken_by_ring(struct dmring *r)
{
	char path[64], line[256];
	int entries = 0;
	FILE *info;

	snprintf(path, sizeof(path), "/proc/self/fdinfo/%d", dmring_read_fd(r));
	info = fopen(path, "r");
	ASSERT_NE(NULL, info);

	while (fgets(line, sizeof(line), info))
		entries += !strncmp(line, "tfd:", 4);
	fclose(info);
	return entries == 2;
}

/*
 * With dmring-host, messages pass through the library's thread until it has slept in the ring once.
 * A stream of messages can keep it from that, so there are pauses.
 */
static struct dmring *start_loop(struct dmring **sender)
{
	struct dmring *r;

	add_ring();
	r = connection();
	*sender = attach(DMRING_SEND_ONLY);
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));

	for (int ms = 0; !is_woken_by_ring(r); ms += PAUSE_MS) {
		ASSERT_GT(WAIT_MS, ms);
		poll(NULL, 0, PAUSE_MS);
		exchange(*sender, r, 1);
	}

	exchange(*sender, r, 20);
	return r;
}

static long sleeps_of_other_threads(void)
{
	struct rusage all, own;

	getrusage(RUSAGE_SELF, &all);
	getrusage(RUSAGE_THREAD, &own);
	return all.ru_nvcsw - own.ru_nvcsw;
}

TEST(a_message_wakes_only_the_event_loop)
{
	struct dmring *sender, *r = start_loop(&sender);
	long before = sleeps_of_other_threads();

	exchange(sender, r, MESSAGES);
	EXPECT_GT(MESSAGES / 2, sleeps_of_other_threads() - before);
}

/* A loop repeats its send after each wake-up, so a failed send must not cause the next one. */
TEST(a_blocked_send_does_not_wake_the_event_loop)
{
	struct dmring *sender, *r = start_loop(&sender);
	int wakeups = 0;

	ASSERT_OK(dmring_offer(attach(DMRING_SEND_ONLY | DMRING_CALLS), "deaf", 0));
	block_input(r, "deaf");

	for (int i = 0; i < RETRIES; i++) {
		ASSERT_EQ(-ETIMEDOUT, next_within(r, 0));
		ASSERT_EQ(-EAGAIN, dmring_send(r, "x", 1));
		wakeups += !!poll_events(dmring_read_fd(r), POLLIN, PAUSE_MS);
	}
	EXPECT_GT(RETRIES / 4, wakeups);
}

TEST(the_read_fd_stays_readable_until_all_is_read)
{
	struct dmring *sender, *r = start_loop(&sender);
	struct echo echo = start_echo(connection(SERVES("s")));
	char reply;

	publish(sender, "t", "1");
	publish(sender, "t", "2");
	expect_text(r, "1");
	expect_text(r, "2");
	expect_quiet(r);

	/* The blocking call takes the two earlier replies out of the ring. */
	ASSERT_OK(dmring_call_queue(r, "s", "a", 1, 1, 0, -1));
	ASSERT_OK(dmring_call_queue(r, "s", "b", 1, 2, 0, -1));
	ASSERT_EQ(1, dmring_call(r, "s", "c", 1, &reply, 1, WAIT_MS));
	expect_text(r, "a");
	expect_text(r, "b");
	expect_quiet(r);
	stop_echo(echo);
}

/* After a sleep, a plain message takes a fast path, which must leave all else to the usual one. */
TEST(a_loop_gets_every_kind_of_record_after_a_sleep)
{
	struct dmring *sender, *r = start_loop(&sender), *caller = connection();
	const struct dmring_msg *m;
	char text[700];

	ASSERT_OK(dmring_offer(r, "s", NULL));
	for (int i = 0; i < 40; i++) {
		snprintf(text, sizeof(text), "%0*d", i * 137 % 699, i);
		ASSERT_OK(i % 3 ? dmring_publish(sender, "t", 1, text, strlen(text)) :
				  dmring_send(sender, text, strlen(text)));
		expect_text(r, text);
		expect_quiet(r);
	}

	ASSERT_OK(dmring_call_queue(caller, "s", "job", 3, 1, 0, -1));
	publish(caller, "unread", "follows the request");
	ASSERT_OK(dmring_next(r, &m, 0));
	ASSERT_EQ(DMRING_REC_REQUEST, m->type);
	ASSERT_OK(dmring_reply(r, m->ref, "", 0));
	exchange(sender, r, 3);

	publish(sender, "t", "behind the wake-up");
	ASSERT_OK(dmring_wake(r));
	ASSERT_EQ(-ECANCELED, next_within(r, 0));
	expect_text(r, "behind the wake-up");
}

TEST(the_read_fd_of_a_paused_connection_is_quiet)
{
	struct dmring *sender, *r = start_loop(&sender);

	ASSERT_OK(dmring_pause(r, true));
	publish(sender, "t", "held");
	EXPECT_EQ(0, poll_events(dmring_read_fd(r), POLLIN, 50));

	ASSERT_OK(dmring_pause(r, false));
	expect_text(r, "held");
}

TEST(the_read_fd_survives_a_blocking_wait_and_a_reconnect)
{
	struct dmring *sender, *r = start_loop(&sender);
	int fd = dmring_read_fd(r);

	ASSERT_EQ(-ETIMEDOUT, dmring_wait(r, DMRING_WAIT_READ, 1, 20));
	exchange(sender, r, 3);

	recreate_ring();
	await_reconnects(r, 1);
	ASSERT_EQ(NULL, await_next(r));
	exchange(attach(DMRING_SEND_ONLY), r, 3);
	EXPECT_EQ(fd, dmring_read_fd(r));
}

TEST(the_read_fd_shows_the_end_of_a_drain)
{
	struct dmring *sender, *r = start_loop(&sender);
	int ret = -ETIMEDOUT;

	ASSERT_OK(dmring_drain(r, 2 * WAIT_MS));
	while (ret == -ETIMEDOUT && poll_events(dmring_read_fd(r), POLLIN, WAIT_MS))
		ret = next_within(r, 0);
	EXPECT_EQ(-ESHUTDOWN, ret);
}

/* ThreadSanitizer does not support new threads in such a child. */
#ifndef __SANITIZE_THREAD__
static int loop_in_child(void *r)
{
	ASSERT_EQ(NULL, await_next(r));
	exchange(r, r, 3);
	return -dmring_detach(r);
}

TEST(a_child_has_a_read_fd_of_its_own)
{
	struct dmring *sender, *r = start_loop(&sender);

	ASSERT_EQ(0, rig_wait(rig_child(loop_in_child, r)));
	for (int i = 0; i < 3; i++)
		expect_text(r, "x");
	expect_quiet(r);
	exchange(sender, r, 3);
}
#endif

static void spin(unsigned int ns)
{
	struct timespec from, now;

	clock_gettime(CLOCK_MONOTONIC, &from);
	do {
		clock_gettime(CLOCK_MONOTONIC, &now);
	} while ((now.tv_sec - from.tv_sec) * 1000000000 + now.tv_nsec - from.tv_nsec < ns);
}

/* dmring-host delivers the second message while the loop is about to ask for a wake-up. */
TEST(a_message_that_races_with_the_last_read_wakes_the_loop)
{
	struct dmring *sender, *r = start_loop(&sender);

	for (int i = 0; i < RACES; i++) {
		publish(sender, "t", "first");
		expect_text(r, "first");

		ASSERT_OK(dmring_publish(sender, "t", 1, "second", 6));
		spin(i * 13);
		if (next_within(r, 0))
			expect_text(r, "second");
		expect_quiet(r);
	}
}

static void *call_often(void *r)
{
	for (int i = 0, reply; i < RACES; i++)
		CHECK(dmring_call(r, "s", &i, sizeof(i), &reply, sizeof(i), -1) > 0 && reply == i);
	return NULL;
}

/* The other thread sleeps in the ring for its own replies, and takes those of the loop too. */
TEST(an_edge_triggered_loop_misses_nothing_beside_a_calling_thread)
{
	struct epoll_event event = { .events = EPOLLIN | EPOLLET };
	struct dmring *sender, *r = start_loop(&sender);
	struct echo echo = start_echo(connection(SERVES("s")));
	int set = epoll_create1(0);
	pthread_t thread;

	ASSERT_EQ(0, epoll_ctl(set, EPOLL_CTL_ADD, dmring_read_fd(r), &event));
	ASSERT_EQ(0, pthread_create(&thread, NULL, call_often, r));

	for (int sent = 0, read = 0; sent++ < RACES;) {
		ASSERT_OK(sent % 2 ? dmring_call_queue(r, "s", "", 0, sent, 0, -1) :
				     dmring_publish(sender, "t", 1, "", 0));
		while (read < sent) {
			ASSERT_EQ(1, epoll_wait(set, &event, 1, WAIT_MS));
			while (!next_within(r, 0))
				read++;
		}
	}

	ASSERT_EQ(0, pthread_join(thread, NULL));
	stop_echo(echo);
}
