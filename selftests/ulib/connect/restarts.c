// SPDX-License-Identifier: GPL-2.0-only
/*
 * Connections through restarts of dmring-host. DMRING_RESTARTS sets their number for the threads.
 */
#include "helpers.h"

#define THREADS	16

static void restart_daemon(void)
{
	signal_daemon(SIGKILL);
	start_daemon();
}

TEST(a_client_and_a_server_start_before_the_daemon_and_outlive_it)
{
	struct dmring_result *call;
	struct echo echo;
	struct dmring *r;

	name_daemon();
	echo = start_echo(connection(.services = (const char *[]){ "s", NULL },
				     .flags = DMRING_LAZY));
	r = connection(.flags = DMRING_LAZY);
	call = begin(r, "s", "early");
	start_daemon();
	expect_result(call, 0, "early");
	publish(r, "t", "confirmed");

	restart_daemon();
	publish(r, "t", "an idle sender notices nothing");
	expect_result(begin(r, "s", "later"), 0, "later");
	EXPECT_EQ(2, dmring_accepted(r));
	stop_echo(echo);
}

TEST(an_unconfirmed_message_is_reported_once)
{
	struct dmring *sends, *flushes, *drains;

	name_daemon();
	start_daemon();
	sends = connection(.flags = DMRING_SEND_ONLY);
	flushes = connection(.flags = DMRING_SEND_ONLY);
	drains = connection(.flags = DMRING_SEND_ONLY);

	signal_daemon(SIGSTOP);
	ASSERT_OK(dmring_send(sends, "lost", 4));
	ASSERT_OK(dmring_send(flushes, "lost", 4));
	ASSERT_OK(dmring_send(drains, "lost", 4));
	signal_daemon(SIGKILL);
	EXPECT_EQ(-ECONNRESET, dmring_flush(flushes, WAIT_MS));

	start_daemon();
	EXPECT_EQ(-ECONNRESET, dmring_send_wait(sends, "next", 4, WAIT_MS));
	EXPECT_CONTAINS(dmring_why(), "may be lost");
	ASSERT_OK(dmring_drain(drains, WAIT_MS));
	EXPECT_EQ(-ECONNRESET, next_within(drains, WAIT_MS));

	publish(sends, "t", "");
	publish(flushes, "t", "");
	EXPECT_EQ(-ECONNRESET, dmring_confirm(sends, 1, 1, 0));
	EXPECT_EQ(0, dmring_confirm(sends, 2, 2, 0));
}

TEST(a_loss_that_a_reservation_reports_is_not_reported_again)
{
	struct dmring *r;
	void *buf;

	name_daemon();
	start_daemon();
	r = connection(.flags = DMRING_SEND_ONLY);
	signal_daemon(SIGSTOP);
	ASSERT_OK(dmring_send(r, "lost", 4));
	restart_daemon();
	await_reconnects(r, 1);

	EXPECT_EQ(-ECONNRESET, dmring_reserve(r, 4, &buf));
	EXPECT_CONTAINS(dmring_why(), "may be lost");
	EXPECT_EQ(0, dmring_flush(r, WAIT_MS));
}

TEST(an_evicted_cache_never_looks_up_to_date)
{
	static char bulk[16000];
	struct dmring *r, *sender;

	name_daemon();
	start_daemon();
	r = connection();
	sender = attach(DMRING_SEND_ONLY);
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));
	for (int i = 0; i < 1500; i++)
		ASSERT_OK(dmring_publish_wait(sender, "t", 1, bulk, sizeof(bulk), WAIT_MS));
	await_reconnects(r, 1);

	signal_daemon(SIGSTOP);
	EXPECT_EQ(-EOVERFLOW, next_within(r, 0));
	EXPECT_EQ(-ENOLINK, dmring_quorum_get(r, NULL));

	signal_daemon(SIGCONT);
	EXPECT_EQ(-EOVERFLOW, next_within(r, WAIT_MS));
	EXPECT_EQ(0, dmring_quorum_get(r, NULL));
}

TEST(a_flush_waits_until_the_ring_has_the_one_way_requests)
{
	struct dmring *r;

	name_daemon();
	start_daemon();
	r = connection(.flags = DMRING_SEND_ONLY);

	signal_daemon(SIGSTOP);
	ASSERT_OK(dmring_call_start(r, "s", "job", 3, 1, DMRING_REQUEST_ONE_WAY, -1));
	EXPECT_EQ(-ETIMEDOUT, dmring_flush(r, 50));

	signal_daemon(SIGKILL);
	EXPECT_EQ(-ECONNRESET, dmring_flush(r, WAIT_MS));
}

static void expect_gap(struct dmring *r, int timeout_ms, int cause)
{
	ASSERT_EQ(-EOVERFLOW, next_within(r, timeout_ms));
	EXPECT_CONTAINS(dmring_why(), dmring_gap_str(cause));
	EXPECT_EQ(1 << cause, dmring_gap_causes(r));
}

TEST(a_reader_gets_a_gap_when_an_outage_begins_and_when_it_ends)
{
	struct dmring *blocks, *polls, *absent, *sender;

	name_daemon();
	start_daemon();
	blocks = connection();
	polls = connection();
	absent = connection();
	sender = connection(.flags = DMRING_SEND_ONLY);

	for (int outage = 1; outage <= 2; outage++) {
		signal_daemon(SIGKILL);
		expect_gap(blocks, WAIT_MS, DMRING_GAP_DISCONNECTED);
		EXPECT_EQ(-ENOLINK, dmring_quorum_get(blocks, NULL));
		while (poll_events(dmring_fd(polls), POLLIN, WAIT_MS) &&
		       next_within(polls, 0) == -ETIMEDOUT)
			;
		EXPECT_EQ(1 << DMRING_GAP_DISCONNECTED, dmring_gap_causes(polls));
		EXPECT_EQ(-ETIMEDOUT, next_within(blocks, 50));
		EXPECT_EQ(-ETIMEDOUT, next_within(sender, 0));

		start_daemon();
		await_reconnects(absent, outage);
		expect_gap(blocks, WAIT_MS, DMRING_GAP_RECONNECTED);
		expect_gap(polls, WAIT_MS, DMRING_GAP_RECONNECTED);
		expect_gap(absent, WAIT_MS, DMRING_GAP_RECONNECTED);

		ASSERT_OK(dmring_send_wait(sender, "back", 4, WAIT_MS));
		ASSERT_OK(dmring_flush(sender, WAIT_MS));
		expect_next(blocks, DMRING_REC_DATA, "back");
		expect_next(polls, DMRING_REC_DATA, "back");
		expect_next(absent, DMRING_REC_DATA, "back");
	}
}

static void *connect_late(void *name)
{
	struct dmring *r;

	CHECK(!dmring_connect(&r, name, NULL, WAIT_MS));
	return r;
}

TEST(a_long_wait_for_the_ring_is_reported_once)
{
	int log[2], saved = dup(STDERR_FILENO);
	char text[512] = "", name[DMRING_NAME_SIZE];
	pthread_t thread;

	/* start_daemon() writes the global name again while the thread runs. */
	name_daemon();
	snprintf(name, sizeof(name), "%s", ring);
	ASSERT_EQ(0, pipe(log));
	dup2(log[1], STDERR_FILENO);
	ASSERT_EQ(0, pthread_create(&thread, NULL, connect_late, name));
	poll_events(log[0], POLLIN, WAIT_MS);
	dup2(saved, STDERR_FILENO);

	ASSERT_EQ(POLLIN, poll_events(log[0], POLLIN, 0));
	ASSERT_LT(0, read(log[0], text, sizeof(text) - 1));
	EXPECT_CONTAINS(text, "still waiting for ring");
	EXPECT_CONTAINS(text, "dmring-host");

	start_daemon();
	ASSERT_EQ(0, pthread_join(thread, NULL));
}

static void *flush_in_thread(void *r)
{
	CHECK(dmring_flush(r, WAIT_MS) == -ECONNRESET);
	return NULL;
}

TEST(another_threads_flush_does_not_hide_a_loss)
{
	pthread_t other;
	struct dmring *r;

	name_daemon();
	start_daemon();
	r = connection();
	signal_daemon(SIGSTOP);
	ASSERT_OK(dmring_send(r, "lost", 4));
	restart_daemon();

	ASSERT_EQ(0, pthread_create(&other, NULL, flush_in_thread, r));
	ASSERT_EQ(0, pthread_join(other, NULL));
	EXPECT_EQ(-ECONNRESET, dmring_flush(r, WAIT_MS));
	EXPECT_EQ(0, dmring_flush(r, WAIT_MS));
}

/* @rounds and @is_over are atomic. */
static struct worker {
	pthread_t thread;
	struct dmring *r;
	unsigned int index;
	unsigned int rounds;
	bool is_over;
} workers[THREADS];

static int call(struct worker *w, const char *text)
{
	char reply[32] = "";
	ssize_t len = dmring_call(w->r, "s", text, strlen(text), reply, sizeof(reply), WAIT_MS);

	CHECK(len < 0 || !strcmp(text, reply));
	return len < 0 ? len : 0;
}

static int call_or_cancel(struct worker *w, const char *text)
{
	struct dmring_result *kept = dmring_call_begin(w->r, "s", text, strlen(text) + 1, 0, 0, -1);
	int ret;

	dmring_call_end(dmring_call_begin(w->r, "s", "", 0, 0, 0, WAIT_MS));
	ret = dmring_call_wait(kept, WAIT_MS) ?: kept->error;
	CHECK(ret || !strcmp(text, kept->data));

	dmring_call_end(kept);
	return ret;
}

static int send_and_flush(struct worker *w, const char *text)
{
	return dmring_publish_wait(w->r, "t", 1, text, strlen(text), WAIT_MS) ?:
	       dmring_flush(w->r, WAIT_MS);
}

static int change_settings(struct worker *w, const char *text)
{
	CHECK(dmring_state(w->r) != DMRING_STATE_DETACHED);
	return dmring_subscribe(w->r, text, strlen(text), 0) ?:
	       dmring_status_set(w->r, 0, 0, text) ?:
	       dmring_unsubscribe(w->r, text, strlen(text), 0);
}

static int read_message(struct worker *w)
{
	int ret = next_within(w->r, 100);

	return ret == -EOVERFLOW || ret == -ETIMEDOUT ? -ECONNRESET : ret;
}

static void *work(void *arg)
{
	static int (*const jobs[])(struct worker *w, const char *text) = {
		call, call_or_cancel, send_and_flush, change_settings,
	};
	struct worker *w = arg;

	for (unsigned int i = 0; !__atomic_load_n(&w->is_over, __ATOMIC_RELAXED); i++) {
		char text[32];
		int ret;

		snprintf(text, sizeof(text), "%u %u", w->index, i);
		ret = w->index ? jobs[w->index % ARRAY_SIZE(jobs)](w, text) : read_message(w);
		if (!ret)
			__atomic_add_fetch(&w->rounds, 1, __ATOMIC_RELAXED);
		else if (ret != -ECONNRESET)
			check_failed(__FILE__, __LINE__, dmring_strerror(ret));
	}
	return NULL;
}

static void await_progress_of_all(void)
{
	for (struct worker *w = workers; w < workers + THREADS; w++) {
		unsigned int goal = __atomic_load_n(&w->rounds, __ATOMIC_RELAXED) + 3;

		ASSERT_TRUE(rig_within(WAIT_MS,
				       __atomic_load_n(&w->rounds, __ATOMIC_RELAXED) >= goal));
	}
}

TEST(sixteen_threads_share_a_handle)
{
	unsigned int restarts = rig_knob("DMRING_RESTARTS", 6);
	struct echo echo;
	struct dmring *r;

	name_daemon();
	start_daemon();
	echo = start_echo(connection(SERVES("s")));
	r = connection();
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));
	for (unsigned int i = 0; i < THREADS; i++) {
		workers[i] = (struct worker){ .r = r, .index = i };
		ASSERT_EQ(0, pthread_create(&workers[i].thread, NULL, work, &workers[i]));
	}

	for (unsigned int i = 0; i < restarts; i++) {
		await_progress_of_all();
		restart_daemon();
		/* From now on, the background thread waits too. */
		if (i == restarts / 2)
			ASSERT_LE(0, dmring_fd(r));
	}
	await_progress_of_all();

	for (int i = THREADS - 1; i >= 0; i--) {
		__atomic_store_n(&workers[i].is_over, true, __ATOMIC_RELAXED);
		ASSERT_EQ(0, pthread_join(workers[i].thread, NULL));
	}
	EXPECT_LE(restarts, dmring_reconnects(r));
	stop_echo(echo);
	ASSERT_OK(dmring_detach(r));
}

TEST_HARNESS_MAIN
