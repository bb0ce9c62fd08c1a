// SPDX-License-Identifier: GPL-2.0-only
/*
 * Connections that read slowly: backlogs, lossy members, the limit on lag, and pauses
 *
 * The readers here do not read at all while the log is filled. A send that returns thus proves that
 * it has not waited for them.
 */
#include <sys/resource.h>

#include "helpers.h"

#define LOG		(256U << 10)
#define BULK_SIZE	4000
#define SMALL_BACKLOG	(32U << 10)
#define FLOOD		(4 * LOG / BULK_SIZE)	/* messages that fill the log several times */

#define open_ring(...)	open_ring_with(&(struct rig_conf){ .log = LOG, __VA_ARGS__ })
#define SHOWN(r, attr)	rig_member_get(ring, dmring_id(r), DMRING_A_MEMBER_##attr)

static struct dmring *sender;
static unsigned int jobs_sent;

static void open_ring_with(const struct rig_conf *conf)
{
	add_ring_with(conf);
	sender = connection(.flags = DMRING_SEND_ONLY, .in_size = 16384);
}

static struct dmring *subscribed(struct dmring *r)
{
	ASSERT_OK(dmring_subscribe(r, "jobs", 4, 0));
	return r;
}

static int send_job(size_t size, int timeout_ms)
{
	unsigned int job[BULK_SIZE / sizeof(int)] = { jobs_sent };
	int ret = dmring_publish_wait(sender, "jobs", 4, job, size, timeout_ms);

	jobs_sent += !ret;
	return ret;
}

static void send_jobs(unsigned int count, size_t size)
{
	while (count--)
		ASSERT_OK(send_job(size, WAIT_MS));
	ASSERT_OK(dmring_flush(sender, WAIT_MS));
}

static void send_unrelated(void)
{
	static char bulk[BULK_SIZE];

	for (unsigned int i = 0; i < FLOOD; i++)
		ASSERT_OK(dmring_publish_wait(sender, "bulk", 4, bulk, sizeof(bulk), WAIT_MS));
	ASSERT_OK(dmring_flush(sender, WAIT_MS));
}

static void expect_jobs(struct dmring *r, unsigned int from, unsigned int end)
{
	const struct dmring_msg *m;

	for (; from < end; from++) {
		ASSERT_OK(dmring_next(r, &m, WAIT_MS));
		ASSERT_EQ(DMRING_REC_DATA, m->type);
		ASSERT_EQ(from, *(const unsigned int *)m->data);
	}
}

/* One gap, and then exactly the jobs that it has left */
static void expect_gap_first(struct dmring *r)
{
	ASSERT_EQ(-EOVERFLOW, next_within(r, WAIT_MS));
	expect_jobs(r, dmring_dropped(r), jobs_sent);
	EXPECT_EQ(0, dmring_reconnects(r));
}

/* Send until a timeout blames a reader, after that has filled its backlog. */
static void send_until_blocked(int timeout_ms)
{
	unsigned int end = jobs_sent + FLOOD;

	while (jobs_sent < end &&
	       (!send_job(BULK_SIZE, timeout_ms) || !strstr(dmring_why(), "reads too slowly")))
		;
	ASSERT_LT(jobs_sent, end);
}

TEST(unread_jobs_do_not_keep_the_log)
{
	struct dmring *r;

	open_ring(.slow = DMRING_SLOW_BLOCK);
	r = subscribed(connection());
	send_jobs(80, sizeof(int));
	send_unrelated();

	/* The library frees the log before it counts the last message. */
	EXPECT_TRUE(rig_within(WAIT_MS, SHOWN(r, BUFFERED) == 80));
	EXPECT_EQ(80, SHOWN(r, BACKLOG));
	EXPECT_TRUE(rig_within(WAIT_MS, SHOWN(r, LAG_MS) > 100));

	expect_jobs(r, 0, 80);
	EXPECT_EQ(0, SHOWN(r, BACKLOG));
	EXPECT_EQ(0, SHOWN(r, LAG_MS));
	EXPECT_EQ(0, SHOWN(r, GAPS));
}

TEST(a_paused_event_loop_has_a_backlog_too)
{
	struct dmring *r;

	open_ring(.slow = DMRING_SLOW_BLOCK);
	r = subscribed(connection());
	ASSERT_OK(dmring_pause(r, 1));
	EXPECT_EQ(0, poll_events(dmring_fd(r), POLLIN, 0));
	send_jobs(10, sizeof(int));
	send_unrelated();

	ASSERT_OK(dmring_pause(r, 0));
	EXPECT_EQ(POLLIN, poll_events(dmring_fd(r), POLLIN, WAIT_MS));
	expect_jobs(r, 0, 10);
}

TEST(a_backlog_keeps_the_order_of_all_kinds_and_is_drained)
{
	struct dmring *r;

	open_ring(.slow = DMRING_SLOW_BLOCK);
	r = subscribed(connection(.services = (const char *[]){ "s", NULL }));
	for (int i = 0; i < 4; i++) {
		send_jobs(3, sizeof(int));
		ASSERT_OK(dmring_call_start(sender, "s", "do", 2, 0, DMRING_REQUEST_ONE_WAY, -1));
		ASSERT_OK(dmring_send_wait(sender, "plain", 5, WAIT_MS));
		if (i % 2)
			send_unrelated();
	}

	ASSERT_OK(dmring_drain(r, WAIT_MS));
	for (int i = 0; i < 4; i++) {
		expect_jobs(r, 3 * i, 3 * i + 3);
		expect_next(r, DMRING_REC_REQUEST, "do");
		expect_next(r, DMRING_REC_DATA, "plain");
	}
	EXPECT_EQ(-ESHUTDOWN, next_within(r, WAIT_MS));
}

TEST(beyond_its_backlog_a_reader_blocks_the_sender_and_loses_nothing)
{
	struct dmring *r;

	open_ring(.slow = DMRING_SLOW_BLOCK);
	r = subscribed(connection(.backlog = SMALL_BACKLOG));
	send_until_blocked(100);
	EXPECT_CONTAINS(dmring_why(), "member 1 on this host");

	EXPECT_TRUE(rig_within(WAIT_MS, SHOWN(r, BUFFERED) == 7));
	send_until_blocked(100);
	EXPECT_EQ(7, SHOWN(r, BUFFERED));
	expect_jobs(r, 0, jobs_sent);
}

/* The assertions are not thread-safe. The reader notices a failure. */
static void *send_many(void *unused)
{
	int ret = 0;

	while (!ret && jobs_sent < 2 * FLOOD)
		ret = send_job(BULK_SIZE, WAIT_MS);
	return unused;
}

TEST(a_backlog_is_refilled_while_the_program_reads)
{
	pthread_t thread;
	struct dmring *r;

	open_ring(.slow = DMRING_SLOW_BLOCK);
	r = subscribed(connection(.backlog = SMALL_BACKLOG));
	ASSERT_EQ(0, pthread_create(&thread, NULL, send_many, NULL));

	for (unsigned int i = 0; i < 2 * FLOOD; i++) {
		if (i % 50 < 10 && i < FLOOD)
			ASSERT_TRUE(rig_within(WAIT_MS, SHOWN(r, BUFFERED) > 0));
		expect_jobs(r, i, i + 1);
	}
	pthread_join(thread, NULL);
}

TEST(the_loss_of_the_ring_overtakes_the_backlog)
{
	struct dmring *r;

	open_ring(.slow = DMRING_SLOW_BLOCK);
	r = subscribed(connection());
	send_jobs(10, sizeof(int));
	send_unrelated();

	recreate_ring();
	await_reconnects(r, 1);
	ASSERT_EQ(-EOVERFLOW, next_within(r, WAIT_MS));
	send_jobs(1, sizeof(int));
	expect_jobs(r, 10, 11);
}

TEST(lossy_members_slow_no_sender)
{
	struct dmring *connected, *attached;

	open_ring(.slow = DMRING_SLOW_BLOCK);
	connected = subscribed(connection(.flags = DMRING_LOSSY, .backlog = SMALL_BACKLOG));
	attached = subscribed(attach(DMRING_LOSSY));
	send_jobs(FLOOD, BULK_SIZE);

	EXPECT_EQ(1, SHOWN(attached, LOSSY));
	EXPECT_LT(0, SHOWN(attached, GAPS));
	expect_gap_first(attached);

	/* Its thread may be copying now, and then finds a gap of its own. */
	EXPECT_EQ(-EOVERFLOW, next_within(connected, WAIT_MS));
}

TEST(a_lossy_member_of_a_process_ring_slows_no_sender)
{
	struct dmring *r;

	strcpy(ring, "private");
	sender = connection(.scope = DMRING_PROCESS, .flags = DMRING_SEND_ONLY);
	r = subscribed(connection(.scope = DMRING_PROCESS, .flags = DMRING_LOSSY));
	send_jobs(3000, sizeof(int));
	expect_gap_first(r);

	send_jobs(1, sizeof(int));
	expect_jobs(r, 3000, 3001);
}

static void exceed_limit(struct dmring *r)
{
	send_jobs(LOG / BULK_SIZE / 2, BULK_SIZE);
	ASSERT_TRUE(rig_await(WAIT_MS, SHOWN(r, BUFFERED) == 7, publish(sender, "tick", "")));
	EXPECT_EQ(0, SHOWN(r, LOSSY));

	send_jobs(FLOOD, BULK_SIZE);
	EXPECT_EQ(1, SHOWN(r, LOSSY));
	EXPECT_EQ(1, rig_ring_stat(ring, DMRING_A_STAT_LAGGING));
	expect_gap_first(r);
}

TEST(the_limit_on_lag_causes_a_gap_before_the_backlog)
{
	open_ring(.slow = DMRING_SLOW_BLOCK, .lag_ms = 200);
	exceed_limit(subscribed(connection(.backlog = SMALL_BACKLOG)));
}

TEST(a_ring_with_that_limit_evicts_no_reader)
{
	open_ring(.slow_ms = 100, .lag_ms = 600000);
	exceed_limit(subscribed(connection(.backlog = SMALL_BACKLOG)));
}

/* A job stays in the log for a second, and in the backlog for eight more. */
TEST(the_time_in_a_full_backlog_counts_for_that_limit)
{
	const unsigned int per_second = LOG / BULK_SIZE;
	struct dmring *r;

	open_ring(.slow = DMRING_SLOW_BLOCK, .lag_ms = 2000);
	r = subscribed(connection(.backlog = 8 * LOG));
	for (unsigned int taken = 0; !SHOWN(r, LOSSY); taken++) {
		ASSERT_LT(taken, 12 * per_second);
		for (unsigned int i = 0; i < FLOOD && !send_job(BULK_SIZE, 1000 / per_second); i++)
			;
		next_within(r, WAIT_MS);
	}
}

/* Let the sender wait for less than half a second behind a job that is over the limit. */
static void hold_briefly(struct dmring *r)
{
	send_jobs(1, BULK_SIZE);
	ASSERT_TRUE(rig_within(WAIT_MS, SHOWN(r, LAG_MS) >= 500));

	for (unsigned int i = 0; i < FLOOD && !send_job(BULK_SIZE, 300); i++)
		;
	while (!next_within(r, 0))
		;
}

TEST(short_waits_for_a_reader_over_that_limit_add_up)
{
	struct dmring *r;

	open_ring(.slow = DMRING_SLOW_BLOCK, .lag_ms = 500);
	r = subscribed(attach(0));
	for (int holds = 0; !SHOWN(r, LOSSY); holds++) {
		ASSERT_LT(holds, 10);
		hold_briefly(r);
	}
}

TEST(a_member_can_be_exempt_from_that_limit)
{
	struct dmring *r;

	open_ring(.slow = DMRING_SLOW_BLOCK, .lag_ms = 20);
	r = subscribed(attach(DMRING_NO_LAG_LIMIT));
	send_until_blocked(500);
	expect_jobs(r, 0, jobs_sent);
}

TEST(a_control_ring_cannot_have_that_limit)
{
	struct rig_conf conf = { .lag_ms = 1 };

	EXPECT_EQ(-EINVAL, rig_ring_add("x" DMRING_CONTROL_SUFFIX, &conf));
}

TEST(events_keep_the_log_only_for_those_who_want_them)
{
	struct dmring *publisher, *reader, *watcher;

	open_ring(.slow = DMRING_SLOW_BLOCK);
	publisher = connection();
	reader = subscribed(attach(0));
	watcher = subscribed(connection(.flags = DMRING_EVENTS));
	ASSERT_OK(dmring_detach(attach(0)));
	send_unrelated();

	send_jobs(1, sizeof(int));
	expect_jobs(reader, 0, 1);
	EXPECT_EQ(-ETIMEDOUT, next_within(publisher, 0));
	expect_next(watcher, DMRING_REC_EVENT, (char []){ DMRING_EV_LEFT, 0 });
}

static int send_plain(int timeout_ms)
{
	static char bulk[BULK_SIZE];

	return dmring_send_wait(sender, bulk, sizeof(bulk), timeout_ms);
}

static void expect_skipped(struct dmring *r)
{
	for (unsigned int i = 0; i < FLOOD; i++)
		ASSERT_OK(send_plain(WAIT_MS));
	EXPECT_EQ(-EOVERFLOW, next_within(r, WAIT_MS));
}

TEST(with_that_limit_nobody_waits_for_a_member_that_has_only_sent)
{
	struct dmring *publisher;

	open_ring(.slow = DMRING_SLOW_BLOCK, .lag_ms = 600000);
	publisher = connection();
	publish(publisher, "visits", "hello");
	expect_skipped(publisher);
}

TEST(a_member_that_is_starting_loses_nothing_before_that_limit)
{
	unsigned int sent = 0;
	struct dmring *r;
	int ret;

	open_ring(.slow = DMRING_SLOW_BLOCK, .lag_ms = 600000);
	r = connection();
	do {
		ret = send_plain(100);
		sent += !ret;
		ASSERT_LT(sent, FLOOD);
	} while (!ret || !strstr(dmring_why(), "reads too slowly"));

	while (sent--)
		ASSERT_OK(next_within(r, WAIT_MS));
}

/* A busy machine may interrupt the stream just before the member attaches. */
static bool stream_passes_new_member(void)
{
	uint64_t end = rig_ms() + 100;
	struct dmring *r;
	int ret = 0;

	while (rig_ms() < end)
		ASSERT_OK(send_plain(WAIT_MS));

	r = connection();
	for (unsigned int i = 0; i < FLOOD && !ret; i++)
		ret = send_plain(1000);
	ASSERT_OK(dmring_detach(r));
	return !ret;
}

TEST(a_running_stream_waits_for_no_member_that_is_starting)
{
	open_ring(.slow = DMRING_SLOW_BLOCK, .lag_ms = 600000);
	EXPECT_TRUE(rig_within(WAIT_MS, stream_passes_new_member()));
}

TEST(a_member_that_never_reads_is_skipped_after_that_limit)
{
	open_ring(.slow = DMRING_SLOW_BLOCK, .lag_ms = 200);
	expect_skipped(connection());
}

/* ThreadSanitizer has a thread that never rests. */
#ifndef __SANITIZE_THREAD__
/* The sleeps of all threads but the calling one */
static long other_sleeps(void)
{
	struct rusage all, own;

	getrusage(RUSAGE_THREAD, &own);
	getrusage(RUSAGE_SELF, &all);
	return all.ru_nvcsw - own.ru_nvcsw;
}

static bool rests_for(int ms)
{
	long before = other_sleeps();

	rig_sleep(ms);
	return other_sleeps() == before;
}

TEST(an_idle_connection_sleeps_until_it_is_needed)
{
	struct dmring *r;

	open_ring(.slow = DMRING_SLOW_BLOCK);
	r = subscribed(connection());
	ASSERT_TRUE(rig_within(WAIT_MS, rests_for(700)));

	send_jobs(1, sizeof(int));
	send_unrelated();
	expect_jobs(r, 0, 1);

	ASSERT_TRUE(rig_within(WAIT_MS, rests_for(700)));
	recreate_ring();
	await_reconnects(r, 1);
}
#endif

static void answer(struct dmring *server, const char *text)
{
	__u64 cap = expect_next(server, DMRING_REC_REQUEST, text)->ref;

	ASSERT_OK(dmring_reply(server, cap, text, strlen(text)));
}

static void call_and_answer(struct dmring *server)
{
	struct dmring_result *call = begin(sender, "s", "question");

	answer(server, "question");
	expect_result(call, 0, "question");
}

static void pause_each_kind(__u32 scope)
{
	struct dmring *r = connection(.scope = scope, .services = (const char *[]){ "s", NULL });
	struct dmring_result *call;

	ASSERT_OK(dmring_pause_only(subscribed(r), DMRING_PAUSE_MESSAGES));
	send_jobs(1024, sizeof(int));
	call_and_answer(r);

	call = begin(sender, "s", "parked");
	ASSERT_OK(dmring_wait(r, DMRING_WAIT_READ, 1, WAIT_MS));
	ASSERT_OK(dmring_pause_only(r, DMRING_PAUSE_REQUESTS));
	expect_jobs(r, 0, 1024);
	send_jobs(1, sizeof(int));
	expect_jobs(r, 1024, 1025);

	ASSERT_OK(dmring_pause_only(r, 0));
	answer(r, "parked");
	expect_result(call, 0, "parked");
	EXPECT_EQ(-EINVAL, dmring_pause_only(r, 4));
}

TEST(messages_and_requests_wait_separately)
{
	open_ring();
	pause_each_kind(DMRING_KERNEL);
}

TEST(they_do_so_on_a_process_ring_too)
{
	strcpy(ring, "private");
	sender = connection(.scope = DMRING_PROCESS, .flags = DMRING_SEND_ONLY);
	pause_each_kind(DMRING_PROCESS);
}

TEST(a_paused_server_is_not_chosen)
{
	struct dmring *paused, *idle;

	open_ring();
	paused = connection(SERVES("s"));
	idle = connection(SERVES("s"));
	ASSERT_OK(dmring_pause(paused, 1));
	ASSERT_OK(dmring_status_set(paused, 0, 0, "dmring-host has seen the doorbell"));
	for (int i = 0; i < 10; i++)
		call_and_answer(idle);

	ASSERT_OK(dmring_pause(idle, 1));
	ASSERT_OK(dmring_status_set(idle, 0, 0, "dmring-host has seen the doorbell"));
	begin(sender, "s", "waiting");
	ASSERT_OK(dmring_pause(paused, 0));
	answer(paused, "waiting");
}
