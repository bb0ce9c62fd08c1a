// SPDX-License-Identifier: GPL-2.0-only
/*
 * The multiplexer of <dmring_mux.h>. The tests read only when its descriptor is readable, so a
 * missing wake-up is a failure. selftests/ulib/conformance tests it through Go and Node.js.
 */
#include <malloc.h>
#include <sys/epoll.h>

#include <libmnl/libmnl.h>
#include <dmring_mux.h>

#include "helpers.h"
#include "ulib/clock.h"

#define LARGE		(256 << 10)
#define MANY		100	/* large messages: more than the queues or the log hold */

/* The records that have been read and not expected yet */
static struct dmring_mux_record *unseen[4096];
static size_t unseen_count;
static char large[DMRING_MSG_MAX + 1];

FIXTURE(mux) {
	struct dmring_mux *mux;
	struct dmring *peer;
};

static struct dmring_mux *open_mux(struct dmring_opts opts)
{
	struct dmring_mux *mux;

	opts.size = sizeof(opts);
	ASSERT_OK(dmring_mux_open(&mux, ring, &opts));
	return mux;
}

static void read_all(struct dmring_mux *mux)
{
	struct dmring_mux_batch batch;
	int ret;

	do {
		ret = dmring_mux_read(mux, &batch);
		ASSERT_GE(ret, 0);

		for (size_t at = 0; at < batch.size; at += unseen[unseen_count++]->size) {
			const struct dmring_mux_record *record = batch.records + at;

			ASSERT_LT(unseen_count, sizeof(unseen) / sizeof(*unseen));
			unseen[unseen_count] = memcpy(malloc(record->size), record, record->size);
		}
	} while (ret);
}

static void await_and_read(struct dmring_mux *mux)
{
	ASSERT_EQ(POLLIN, poll_events(dmring_mux_fd(mux), POLLIN, WAIT_MS));
	read_all(mux);
}

/* Remove the first record of that @type. An @id of 0 matches any. */
static struct dmring_mux_record *find(int type, __u64 id)
{
	for (size_t i = 0; i < unseen_count; i++) {
		struct dmring_mux_record *record = unseen[i];

		if (record->type == type && (!id || record->id == id)) {
			memmove(unseen + i, unseen + i + 1, (--unseen_count - i) * sizeof(*unseen));
			return record;
		}
	}
	return NULL;
}

static struct dmring_mux_record *expect(struct dmring_mux *mux, int type, __u64 id)
{
	struct dmring_mux_record *record;

	while (!(record = find(type, id)))
		await_and_read(mux);
	return record;
}

static char *text_of(const struct dmring_mux_record *record)
{
	return strndup((const char *)(record + 1) + record->name_len + record->headers_len,
		       record->len);
}

static struct dmring_mux_record *expect_end_of(struct dmring_mux *mux, __u64 id, int error)
{
	struct dmring_mux_record *result = expect(mux, DMRING_MUX_RESULT, id);

	ASSERT_EQ(error, result->error) TH_LOG("%s", text_of(result));
	return result;
}

static void expect_end(struct dmring_mux *mux, int error, const char *text)
{
	struct dmring_mux_record *end = expect(mux, DMRING_MUX_END, 0);

	EXPECT_EQ(error, end->error);
	EXPECT_NE(NULL, strstr(text_of(end), text)) TH_LOG("%s", text_of(end));
}

static void complete(struct dmring_mux *mux, __u64 id, int ret)
{
	ASSERT_GE(ret, 0) TH_LOG("%s", dmring_mux_why(mux));
	if (ret == DMRING_MUX_PENDING)
		expect_end_of(mux, id, 0);
}

static void subscribe(struct dmring_mux *mux, __u64 id, const char *topic, unsigned int flags)
{
	complete(mux, id, dmring_mux_subscribe(mux, id, topic, topic ? strlen(topic) : 0, flags));
}

static struct dmring_mux_batch take(struct dmring_mux *mux, __u64 id)
{
	struct dmring_mux_batch batch;

	for (dmring_mux_take(mux, id, &batch); !batch.size; dmring_mux_take(mux, id, &batch))
		expect(mux, DMRING_MUX_READY, id);
	return batch;
}

/* @texts has the data of each message, followed by a space. */
static void expect_messages(struct dmring_mux *mux, __u64 id, const char *texts)
{
	char got[256] = "";

	while (strlen(got) < strlen(texts)) {
		struct dmring_mux_batch batch = take(mux, id);
		const struct dmring_mux_record *record;

		for (size_t at = 0; at < batch.size; at += record->size) {
			record = batch.records + at;
			ASSERT_EQ(DMRING_MUX_MESSAGE, record->type);
			strcat(strcat(got, text_of(record)), " ");
		}
	}
	ASSERT_STREQ(texts, got);
}

static void call(struct dmring_mux *mux, __u64 id, const char *service, unsigned int flags)
{
	ASSERT_EQ(DMRING_MUX_PENDING, dmring_mux_call(mux, id, service, "", 0, NULL, flags, -1));
}

FIXTURE_SETUP(mux)
{
	add_ring();
	self->peer = connection();
	self->mux = open_mux((struct dmring_opts){ .max_requests = 2 });
	while (expect(self->mux, DMRING_MUX_STATE, 0)->value != DMRING_STATE_ATTACHED)
		;
}

FIXTURE_TEARDOWN(mux)
{
	dmring_mux_close(self->mux);
}

TEST_F(mux, each_matching_subscription_gets_a_message_once)
{
	subscribe(self->mux, 1, "a.b", 0);
	subscribe(self->mux, 2, "a.b", 0);
	subscribe(self->mux, 3, "a.", DMRING_PREFIX);
	subscribe(self->mux, 4, "", DMRING_PREFIX);
	subscribe(self->mux, 5, NULL, 0);

	publish(self->peer, "a", "1");
	publish(self->peer, "a.", "2");
	ASSERT_OK(dmring_send_wait(self->peer, "3", 1, WAIT_MS));
	publish(self->peer, "a.bc", "4");
	publish(self->peer, "a.b", "5");
	expect_messages(self->mux, 1, "5 ");
	expect_messages(self->mux, 2, "5 ");
	expect_messages(self->mux, 3, "2 4 5 ");
	expect_messages(self->mux, 4, "1 2 4 5 ");
	expect_messages(self->mux, 5, "3 ");

	/* The ring's subscription lasts as long as one of ours. */
	dmring_mux_unsubscribe(self->mux, 1);
	dmring_mux_unsubscribe(self->mux, 3);
	dmring_mux_unsubscribe(self->mux, 4);
	subscribe(self->mux, 6, "other", 0);
	publish(self->peer, "a.b", "6");
	expect_messages(self->mux, 2, "6 ");
}

TEST_F(mux, a_message_does_not_overtake_a_subscription)
{
	ASSERT_EQ(DMRING_MUX_PENDING, dmring_mux_subscribe(self->mux, 1, "a", 1, 0));
	ASSERT_EQ(DMRING_MUX_PENDING, dmring_mux_publish(self->mux, 2, "a", 1, "1", 1, NULL, 0));
	EXPECT_EQ(-EMSGSIZE,
		  dmring_mux_publish(self->mux, 3, "a", 1, large, sizeof(large), NULL, 0));
	EXPECT_CONTAINS(dmring_mux_why(self->mux), "too large");
	ASSERT_EQ(DMRING_MUX_PENDING, dmring_mux_publish(self->mux, 4, "a", 1, "2", 1, NULL, 0));
	ASSERT_EQ(DMRING_MUX_PENDING, dmring_mux_publish(self->mux, 5, "a", 1, "3", 1, NULL, 0));

	dmring_mux_cancel(self->mux, 4);
	expect_end_of(self->mux, 4, -ECANCELED);
	expect_messages(self->mux, 1, "1 3 ");
}

/* Returns the type of the first record. */
static int take_large(struct dmring_mux *mux, __u64 id)
{
	const struct dmring_mux_record *record = take(mux, id).records;

	return record->type;
}

TEST_F(mux, a_subscription_that_has_stopped_gets_a_gap_and_stops_no_other)
{
	subscribe(self->mux, 1, "a", 0);
	subscribe(self->mux, 2, "a", 0);

	for (int i = 0; i < MANY; i++) {
		complete(self->mux, 10 + i,
			 dmring_mux_publish(self->mux, 10 + i, "a", 1, large, LARGE, NULL, 0));
		ASSERT_EQ(DMRING_MUX_MESSAGE, take_large(self->mux, 2));
	}
	EXPECT_EQ(DMRING_MUX_GAP, take_large(self->mux, 1));
}

/* One reader stops just before the queues are full. Returns how long (ms) the other one waits. */
static uint64_t wait_for_stuck_reader(void)
{
	struct dmring_mux *mux = open_mux((struct dmring_opts){ });
	uint64_t stopped_at = 0, waited;

	subscribe(mux, 1, "a", 0);
	subscribe(mux, 2, "a", 0);
	for (int i = 0; i < 66; i++) {
		complete(mux, i + 3, dmring_mux_publish(mux, i + 3, "a", 1, large, LARGE, NULL, 0));
		take_large(mux, 2);
		if (i == 61) {
			stopped_at = rig_ms();
			take_large(mux, 1);
		}
	}

	waited = rig_ms() - stopped_at;
	dmring_mux_close(mux);
	unseen_count = 0;
	return waited;
}

/* Otherwise all subscriptions get a gap. The machine may be busy, so one success is enough. */
TEST_F(mux, a_stuck_subscription_is_dropped_before_the_ring_skips_its_connection)
{
	for (int failures = 1; wait_for_stuck_reader() >= DMRING_DEFAULT_SLOW_MS; failures++)
		ASSERT_LT(failures, 10);
}

TEST_F(mux, all_subscriptions_that_have_stopped_get_their_gaps_together)
{
	int count = 2 * MANY, gaps = 0;

	for (int id = 1; id <= count; id++)
		subscribe(self->mux, id, "a", 0);
	subscribe(self->mux, 1000, "b", 0);

	complete(self->mux, 1001,
		 dmring_mux_publish(self->mux, 1001, "a", 1, large, LARGE, NULL, 0));
	complete(self->mux, 1002, dmring_mux_publish(self->mux, 1002, "b", 1, "1", 1, NULL, 0));
	expect_messages(self->mux, 1000, "1 ");

	for (int id = 1; id <= count; id++)
		gaps += take_large(self->mux, id) == DMRING_MUX_GAP;
	EXPECT_EQ(count, gaps);
}

static double cpu_seconds(void)
{
	struct timespec used;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &used);
	return used.tv_sec + used.tv_nsec / 1e9;
}

/* A search of all queues for each reader would need a billion steps. */
TEST_F(mux, full_queues_do_not_slow_their_readers)
{
	struct dmring_mux_batch batch;
	int count = 50000;
	double start;

	for (int id = 1; id <= count; id++)
		subscribe(self->mux, id, NULL, 0);
	ASSERT_OK(dmring_send_wait(self->peer, large, 2000, WAIT_MS));
	take(self->mux, 1);

	start = cpu_seconds();
	for (int id = 2; id <= count; id++) {
		if (id % 2)
			dmring_mux_take(self->mux, id, &batch);
		else
			dmring_mux_unsubscribe(self->mux, id);
	}
	EXPECT_LT((int)(cpu_seconds() - start), 2);
}

/* Subscription 1 reads one message every @pause_ms. Returns true if that was a gap. */
static bool read_slowly(struct dmring_mux *mux, int pause_ms)
{
	static __u64 due;
	struct dmring_mux_batch batch = { };

	if (now_ns() >= due) {
		dmring_mux_take(mux, 1, &batch);
		due = deadline_in(pause_ms);
	}
	return batch.size && ((struct dmring_mux_record *)batch.records)->type == DMRING_MUX_GAP;
}

/* Subscription 2 must get each message. Returns true if subscription 1 has got a gap meanwhile. */
static bool pass_message(struct dmring_mux *mux, struct dmring *peer, size_t len, int pause_ms)
{
	struct dmring_mux_batch batch = { };
	bool has_gap = false;

	ASSERT_OK(dmring_publish_wait(peer, "a", 1, large, len, WAIT_MS));
	while (!batch.size) {
		poll_events(dmring_mux_fd(mux), POLLIN, 10);
		read_all(mux);
		unseen_count = 0;

		has_gap |= read_slowly(mux, pause_ms);
		dmring_mux_take(mux, 2, &batch);
	}

	ASSERT_EQ(DMRING_MUX_MESSAGE, ((struct dmring_mux_record *)batch.records)->type);
	return has_gap;
}

static void limit_lag(struct dmring_mux *mux, uint32_t ms)
{
	struct rig_req change;

	rig_req_start(&change, DMRING_CMD_RING_SET, DMRING_A_RING, ring);
	mnl_attr_put_u32(change.nlh, DMRING_A_RING_LAG_MS, ms);
	ASSERT_EQ(0, rig_req_send(&change, NULL));

	subscribe(mux, 1, "a", 0);
	subscribe(mux, 2, "a", 0);
}

TEST_F(mux, the_limit_on_lag_drops_nothing_while_the_queues_have_room)
{
	__u64 end = deadline_in(1000);

	limit_lag(self->mux, 100);
	while (left_ms(end)) {
		ASSERT_FALSE(pass_message(self->mux, self->peer, 8, 200));
		usleep(10000);
	}
}

/* The slow one is not stuck, but needs 14 minutes for a full queue. A pause would time this out. */
TEST_F(mux, a_subscription_that_cannot_keep_that_limit_pauses_no_other)
{
	limit_lag(self->mux, 600000);
	for (int i = 0; i < 3000; i++)
		pass_message(self->mux, self->peer, 8192, 400);
}

TEST_F(mux, blocked_messages_go_on_in_their_order)
{
	struct dmring_mux_mark mark;
	int pending = 0;

	subscribe(self->mux, 1, "a", 0);
	dmring_mux_mark(self->mux, &mark);
	for (int i = 0; i < MANY; i++) {
		sprintf(large, "%d", i);
		pending += dmring_mux_publish(self->mux, 10 + i, "a", 1, large, LARGE, NULL, 0);
	}
	ASSERT_GT(pending, 0);
	ASSERT_EQ(DMRING_MUX_PENDING, dmring_mux_flush(self->mux, 2, &mark));

	for (int i = 0; i < MANY; i++)
		ASSERT_EQ(i, atoi(text_of(take(self->mux, 1).records)));
	expect_end_of(self->mux, 2, 0);
}

TEST_F(mux, a_lost_job_fails_each_flush_whose_mark_precedes_it)
{
	struct dmring_mux_mark before, after;

	ASSERT_OK(dmring_offer(self->peer, "job", NULL));
	dmring_mux_mark(self->mux, &before);
	for (int id = 10; id < 20; id++) {
		call(self->mux, id, "job", DMRING_REQUEST_ONE_WAY);
		expect_end_of(self->mux, id, 0);
	}

	recreate_ring();
	while (expect(self->mux, DMRING_MUX_STATE, 1)->value != DMRING_STATE_ATTACHED)
		;
	dmring_mux_mark(self->mux, &after);
	EXPECT_EQ(-ECONNRESET, dmring_mux_flush(self->mux, 2, &before));
	EXPECT_EQ(-ECONNRESET, dmring_mux_flush(self->mux, 3, &before));
	complete(self->mux, 4, dmring_mux_flush(self->mux, 4, &after));
}

static void expect_request_by_edge(struct dmring_mux *mux, struct dmring *peer, int set)
{
	struct dmring_mux_record *request;
	struct epoll_event event;

	/* The confirmation follows the delivery of the request. */
	ASSERT_OK(dmring_call_start(peer, "s", "", 0, 1, 0, -1));
	publish(peer, "other", "");
	ASSERT_OK(dmring_flush(peer, WAIT_MS));

	while (!(request = find(DMRING_MUX_REQUEST, 0))) {
		ASSERT_EQ(1, epoll_wait(set, &event, 1, WAIT_MS));
		read_all(mux);
	}
	ASSERT_OK(dmring_mux_reply(mux, request->id, "", 0, NULL));
	expect_next(peer, DMRING_REC_REPLY, "");
}

/* Go waits like this. A poll of the descriptor ends at the timer, before it reaches the device. */
TEST_F(mux, an_expired_timer_hides_no_later_request_from_an_edge_triggered_poll)
{
	struct epoll_event event = { .events = EPOLLIN | EPOLLET };
	int fd = dmring_mux_fd(self->mux), set = epoll_create1(0);

	ASSERT_OK(dmring_mux_offer(self->mux, "s"));
	ASSERT_EQ(0, epoll_ctl(set, EPOLL_CTL_ADD, fd, &event));

	/* A message sets the timer, for the report of the lag. Until the connection's thread has
	 * come to rest, its own look would hide the fault.
	 */
	subscribe(self->mux, 1, "a", 0);
	for (int round = 0; round < 6; round++) {
		publish(self->peer, "a", "1");
		expect_messages(self->mux, 1, "1 ");
		ASSERT_EQ(POLLIN, poll_events(fd, POLLIN, WAIT_MS));

		expect_request_by_edge(self->mux, self->peer, set);
		expect_request_by_edge(self->mux, self->peer, set);
	}
}

static void offer_and_withdraw(struct dmring_mux *mux, int count)
{
	char name[DMRING_NAME_SIZE];

	for (int i = 0; i < count; i++) {
		snprintf(name, sizeof(name), "temporary-%d", i);
		ASSERT_OK(dmring_mux_offer(mux, name));
		ASSERT_OK(dmring_mux_withdraw(mux, name));
	}
}

static size_t heap_in_use(void)
{
	struct mallinfo2 heap = mallinfo2();

	return heap.uordblks + heap.hblkhd;
}

TEST(a_withdrawn_service_keeps_its_name_only_for_its_unread_requests)
{
	add_ring();
	for (__u32 scope = DMRING_KERNEL; scope <= DMRING_PROCESS; scope++) {
		struct dmring_mux *mux = open_mux((struct dmring_opts){ .scope = scope });
		struct dmring *client = connection(.scope = scope);
		struct dmring_mux_record *request;
		size_t before;

		while (expect(mux, DMRING_MUX_STATE, 0)->value != DMRING_STATE_ATTACHED)
			;
		ASSERT_OK(dmring_mux_offer(mux, "first"));
		expect_result(dmring_call_begin(client, "first", "job", 3, 0,
						DMRING_REQUEST_ONE_WAY, WAIT_MS), 0, "");
		ASSERT_OK(dmring_mux_withdraw(mux, "first"));

		offer_and_withdraw(mux, 10);
		before = heap_in_use();
		offer_and_withdraw(mux, 1000);
		EXPECT_LT(heap_in_use(), before + 8000);

		request = expect(mux, DMRING_MUX_REQUEST, 0);
		EXPECT_STREQ("first", strndupa((const char *)(request + 1), request->name_len));
		EXPECT_STREQ("job", text_of(request));
		dmring_mux_close(mux);
	}
}

TEST_F(mux, running_jobs_count_for_the_limit)
{
	struct dmring_mux *client = open_mux((struct dmring_opts){ });

	ASSERT_OK(dmring_mux_offer(self->mux, "job"));
	for (int id = 1; id <= 3; id++) {
		call(client, id, "job", DMRING_REQUEST_ONE_WAY);
		expect_end_of(client, id, 0);
	}
	expect(self->mux, DMRING_MUX_REQUEST, 0);
	expect(self->mux, DMRING_MUX_REQUEST, 0);

	/* The message follows the third job. */
	subscribe(self->mux, 4, "a", 0);
	publish(self->peer, "a", "1");
	expect_messages(self->mux, 4, "1 ");
	ASSERT_EQ(NULL, find(DMRING_MUX_REQUEST, 0));

	ASSERT_OK(dmring_mux_reply(self->mux, 0, "", 0, NULL));
	expect(self->mux, DMRING_MUX_REQUEST, 0);
	dmring_mux_close(client);
}

TEST_F(mux, a_private_ring_takes_jobs_while_its_server_is_full)
{
	struct dmring_opts opts = { .scope = DMRING_PROCESS, .max_requests = 1 };
	struct dmring_mux *server = open_mux(opts), *client = open_mux(opts);

	ASSERT_OK(dmring_mux_offer(server, "job"));
	for (int id = 1; id <= MANY; id++) {
		call(client, id, "job", DMRING_REQUEST_ONE_WAY);
		expect_end_of(client, id, 0);
		if (id == 1)
			expect(server, DMRING_MUX_REQUEST, 0);
	}

	for (int id = 2; id <= MANY; id++) {
		read_all(server);
		ASSERT_EQ(NULL, find(DMRING_MUX_REQUEST, 0));
		ASSERT_OK(dmring_mux_reply(server, 0, "", 0, NULL));
		expect(server, DMRING_MUX_REQUEST, 0);
	}
	dmring_mux_close(client);
	dmring_mux_close(server);
}

TEST_F(mux, a_call_has_one_of_three_kinds_of_failure)
{
	struct dmring_mux_record *request, *result;
	char why[DMRING_WHY_SIZE + 1] = { [0 ... DMRING_WHY_SIZE - 3] = 'x' };

	call(self->mux, 1, "nobody", 0);
	EXPECT_EQ(DMRING_NOT_EXECUTED, expect_end_of(self->mux, 1, -ESRCH)->value);

	ASSERT_OK(dmring_mux_offer(self->mux, "own"));
	call(self->mux, 2, "own", 0);
	request = expect(self->mux, DMRING_MUX_REQUEST, 0);
	EXPECT_STREQ("own", strndup((char *)(request + 1), request->name_len));
	ASSERT_EQ(-EMSGSIZE, dmring_mux_reply(self->mux, request->id, large, sizeof(large), NULL));

	dmring_mux_refuse(self->mux, request->id, ESRCH, strcat(why, "\xc3\xa4"), true);
	result = expect_end_of(self->mux, 2, -EREMOTEIO);
	EXPECT_EQ(DMRING_HANDLER_FAILED, result->value);
	EXPECT_STREQ(why, text_of(result));

	call(self->mux, 3, "own", 0);
	expect(self->mux, DMRING_MUX_REQUEST, 0);
	dmring_mux_cancel(self->mux, 3);
	EXPECT_EQ(DMRING_OUTCOME_UNKNOWN, expect_end_of(self->mux, 3, -ECANCELED)->value);
}

TEST_F(mux, a_drain_waits_for_the_handler_of_a_message_and_its_call)
{
	struct dmring_mux_batch batch;
	struct echo echo = start_echo(connection(SERVES("echo")));

	subscribe(self->mux, 1, "a", 0);
	publish(self->peer, "a", "1");
	expect_messages(self->mux, 1, "1 ");

	dmring_mux_drain(self->mux, WAIT_MS);
	for (int id = 2; id < 20; id++) {
		call(self->mux, id, "echo", 0);
		expect_end_of(self->mux, id, 0);
	}
	ASSERT_EQ(NULL, find(DMRING_MUX_END, 0));

	dmring_mux_take(self->mux, 1, &batch);
	EXPECT_EQ(0, expect(self->mux, DMRING_MUX_END, 0)->error);
	EXPECT_EQ(-ESHUTDOWN, dmring_mux_publish(self->mux, 20, "a", 1, "", 0, NULL, 0));
	stop_echo(echo);
}

TEST_F(mux, a_drain_times_out_while_a_job_runs)
{
	ASSERT_OK(dmring_mux_offer(self->mux, "job"));
	ASSERT_OK(dmring_call_start(self->peer, "job", "", 0, 1, DMRING_REQUEST_ONE_WAY, -1));
	expect(self->mux, DMRING_MUX_REQUEST, 0);

	dmring_mux_drain(self->mux, 200);
	expect_end(self->mux, -ETIME, "service \"job\" has 1 unfinished request");
}

TEST_F(mux, a_drain_counts_the_messages_that_it_discards)
{
	subscribe(self->mux, 1, "left", 0);
	subscribe(self->mux, 2, "never read", 0);
	subscribe(self->mux, 3, "last", 0);
	for (int i = 0; i < 3; i++) {
		publish(self->peer, "left", "x");
		publish(self->peer, "never read", "x");
	}
	publish(self->peer, "last", "x");
	expect_messages(self->mux, 3, "x ");

	dmring_mux_drain(self->mux, WAIT_MS);
	dmring_mux_discard(self->mux, 1, 10);
	dmring_mux_unsubscribe(self->mux, 3);
	expect_end(self->mux, -ENOMSG, "16 unread messages, first those of topic \"left\"");
}

static void send_job(struct dmring *r, const char *service, const char *text)
{
	expect_result(dmring_call_begin(r, service, text, strlen(text), 0, DMRING_REQUEST_ONE_WAY,
					WAIT_MS), 0, "");
}

static struct dmring_mux_record *expect_request(struct dmring_mux *mux, const char *text)
{
	struct dmring_mux_record *request = expect(mux, DMRING_MUX_REQUEST, 0);

	ASSERT_STREQ(text, text_of(request));
	return request;
}

static void reply(struct dmring_mux *mux, const struct dmring_mux_record *request)
{
	ASSERT_OK(dmring_mux_reply(mux, request->id, "ok", 2, NULL));
}

/*
 * The ring counts no request to each server, and a private one counts nothing. Both requests arrive
 * together, so the job waits in the multiplexer.
 */
static struct dmring_mux_record *fill_mail(struct dmring_mux *mux, struct dmring *peer)
{
	unsigned int each = DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH;
	struct dmring_mux_record *first;
	struct dmring_result *call;

	ASSERT_OK(dmring_mux_offer_with(mux, "mail", 1));
	ASSERT_OK(dmring_mux_offer_with(mux, "stock", 0));
	expect_result(dmring_call_begin(peer, "mail", "1", 1, 0, each, WAIT_MS), 0, "");
	send_job(peer, "mail", "2");
	first = expect_request(mux, "1");

	call = begin(peer, "stock", "s");
	reply(mux, expect_request(mux, "s"));
	expect_result(call, 0, "ok");
	return first;
}

TEST_F(mux, a_job_that_waits_for_a_place_outlasts_the_withdrawal)
{
	struct dmring_mux *mux = open_mux((struct dmring_opts){ .scope = DMRING_PROCESS });
	struct dmring_mux_record *first = fill_mail(mux, connection(.scope = DMRING_PROCESS));

	EXPECT_TRUE(first->id && dmring_mux_is_one_way(first->id));
	ASSERT_OK(dmring_mux_withdraw(mux, "mail"));
	EXPECT_EQ(1, dmring_mux_has_service(mux, "mail"));

	reply(mux, first);
	reply(mux, expect_request(mux, "2"));
	ASSERT_OK(dmring_mux_withdraw(mux, "stock"));
	EXPECT_EQ(0, dmring_mux_has_service(mux, "mail"));
	dmring_mux_close(mux);
}

TEST_F(mux, closing_reports_a_job_that_a_private_ring_cannot_take_back)
{
	struct dmring_mux *mux = open_mux((struct dmring_opts){ .scope = DMRING_PROCESS });

	fill_mail(mux, connection(.scope = DMRING_PROCESS));
	EXPECT_EQ(-ECONNRESET, dmring_mux_close(mux));
	EXPECT_NE(NULL, strstr(dmring_why(), "one-way requests that waited for a handler (1)"));
}

TEST_F(mux, closing_returns_a_job_that_waits_for_a_place)
{
	struct dmring_mux *mux = open_mux((struct dmring_opts){ });

	fill_mail(mux, self->peer);
	ASSERT_OK(dmring_mux_close(mux));
	expect_next(connection(SERVES("mail")), DMRING_REC_REQUEST, "2");
}

TEST_F(mux, a_drain_returns_a_job_that_waits_for_a_place)
{
	struct dmring_mux_record *first = fill_mail(self->mux, self->peer);
	struct dmring *other = connection(SERVES("mail"));

	dmring_mux_drain(self->mux, WAIT_MS);
	expect_next(other, DMRING_REC_REQUEST, "2");

	reply(self->mux, first);
	expect_end(self->mux, 0, "");
	EXPECT_EQ(NULL, find(DMRING_MUX_REQUEST, 0));
}

TEST_F(mux, a_job_that_waits_for_long_goes_to_another_server)
{
	__u64 end = deadline_in(WAIT_MS);
	const struct dmring_msg *job;
	struct dmring *other;

	fill_mail(self->mux, self->peer);
	other = connection(SERVES("mail"));
	while (dmring_next(other, &job, 10)) {
		ASSERT_GT(left_ms(end), 0);
		if (poll_events(dmring_mux_fd(self->mux), POLLIN, 0))
			read_all(self->mux);
	}
	EXPECT_STREQ("2", strndupa(job->data, job->len));
}

/* On a loaded machine, the verdict can come too late. */
TEST_F(mux, the_timer_of_a_binding_leaves_the_verdict_to_the_ring)
{
	struct dmring *full = connection(SERVES("s"), .max_requests = 1);
	int outcome = 0;

	call(self->mux, 1, "s", 0);
	expect_next(full, DMRING_REC_REQUEST, "");

	for (int id = 2; id < 100 && outcome != DMRING_NOT_EXECUTED; id++) {
		ASSERT_EQ(DMRING_MUX_PENDING,
			  dmring_mux_call(self->mux, id, "s", "", 0, NULL, 0, 2));
		dmring_mux_expire(self->mux, id);
		outcome = expect_end_of(self->mux, id, -ETIMEDOUT)->value;
	}
	EXPECT_EQ(DMRING_NOT_EXECUTED, outcome);
}

TEST_F(mux, the_limit_of_a_service_outlasts_a_reconnect)
{
	struct dmring_result *calls[3];
	struct dmring_mux_record *held;
	struct echo other;

	ASSERT_OK(dmring_mux_offer_with(self->mux, "s", 1));
	ASSERT_OK(dmring_mux_offer_with(self->mux, "idle", 0));
	recreate_ring();
	while (expect(self->mux, DMRING_MUX_STATE, 0)->id != 1)
		;
	await_reconnects(self->peer, 1);

	for (int i = 0; i < 3; i++)
		calls[i] = begin(self->peer, "s", "x");
	held = expect_request(self->mux, "x");

	other = start_echo(connection(SERVES("s")));
	expect_result(calls[1], 0, "x");
	expect_result(calls[2], 0, "x");
	reply(self->mux, held);
	expect_result(calls[0], 0, "ok");
	stop_echo(other);
}

/* The child is a server with a free place, and has nothing of the parent's work. */
static int serve_in_child(void *mux)
{
	struct dmring_mux_batch batch;

	unseen_count = 0;
	ASSERT_OK(dmring_mux_forked(mux));
	dmring_mux_take(mux, 1, &batch);
	ASSERT_EQ(0, batch.size);

	ASSERT_EQ(DMRING_MUX_GAP, ((const struct dmring_mux_record *)take(mux, 1).records)->type);
	complete(mux, 10, dmring_mux_publish(mux, 10, "a", 1, "child", 5, NULL, 0));
	expect_messages(mux, 1, "child ");

	reply(mux, expect_request(mux, "for the child"));
	ASSERT_EQ(NULL, find(DMRING_MUX_RESULT, 2));
	return -dmring_mux_close(mux);
}

TEST_F(mux, a_child_keeps_the_settings_and_leaves_the_work_to_the_parent)
{
	struct dmring *stuck = connection(SERVES("stuck"));
	struct dmring_mux_record *held;
	struct dmring_result *first;
	pid_t child;

	subscribe(self->mux, 1, "a", 0);
	ASSERT_OK(dmring_mux_offer_with(self->mux, "s", 1));
	publish(self->peer, "a", "parent");
	first = begin(self->peer, "s", "for the parent");
	held = expect_request(self->mux, "for the parent");
	call(self->mux, 2, "stuck", 0);

	child = rig_child(serve_in_child, self->mux);
	expect_messages(self->mux, 1, "parent child ");
	expect_result(begin(self->peer, "s", "for the child"), 0, "ok");
	EXPECT_EQ(0, rig_wait(child));

	reply(self->mux, held);
	expect_result(first, 0, "ok");
	ASSERT_OK(dmring_reply(stuck, expect_next(stuck, DMRING_REC_REQUEST, "")->ref, "", 0));
	expect_end_of(self->mux, 2, 0);
}
