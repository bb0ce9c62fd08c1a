// SPDX-License-Identifier: GPL-2.0-only
/*
 * Backpressure under "slow evict": a reader that keeps working gets every message.
 *
 *	flood --> ring --> reader: slow for longer than the timeout, then fast
 */
#include "../lib/topics.h"

#define EVICT_MS	1000
#define WORK_MS		50
#define SLOW		(3 * EVICT_MS / 2 / WORK_MS)	/* messages that take WORK_MS each */
#define COUNT		1000U				/* several logs */

struct numbered {
	uint32_t number;
	char filler[300];
};

FIXTURE(progress) {
	const char *name;
	const char *topic;
	struct dmring *sender;
	struct dmring *reader;
	pthread_t flood;
	uint32_t got;		/* atomic */
};

FIXTURE_SETUP(progress)
{
	self->name = add_ring(.log = DMRING_LOG_MIN, .slow = DMRING_SLOW_EVICT,
			      .slow_ms = EVICT_MS);
	self->sender = join(self->name, .flags = DMRING_SEND_ONLY);
	self->reader = join(self->name, .flags = DMRING_CALLS | DMRING_NO_ECHO, .in_size = 4096);
}

FIXTURE_TEARDOWN(progress)
{
	void *failed = NULL;

	if (self->flood)
		pthread_join(self->flood, &failed);
	self->flood = 0;
	EXPECT_EQ(NULL, failed);
}

static void *flood(void *fixture)
{
	FIXTURE_DATA(progress) *self = fixture;
	struct numbered n = {};
	int err = 0;

	for (; !err && n.number < COUNT; n.number++)
		err = self->topic ?
		      dmring_publish_wait(self->sender, self->topic, 1, &n, sizeof(n), WAIT_MS) :
		      dmring_send_wait(self->sender, &n, sizeof(n), WAIT_MS);
	return err || dmring_flush(self->sender, WAIT_MS) ? self : NULL;
}

static void start(FIXTURE_DATA(progress) *self)
{
	self->flood = start_thread(flood, self);
}

/* Counts @data if it is the next message, and takes its time. */
static bool work(FIXTURE_DATA(progress) *self, const void *data)
{
	if (((const struct numbered *)data)->number != self->got)
		return false;
	if (self->got < SLOW)
		rig_sleep(WORK_MS);
	__atomic_add_fetch(&self->got, 1, __ATOMIC_RELEASE);
	return true;
}

static const struct dmring_msg *next(FIXTURE_DATA(progress) *self)
{
	const struct dmring_msg *m;

	ASSERT_EQ(0, dmring_next(self->reader, &m, WAIT_MS)) TH_LOG("%s", dmring_why());
	return m;
}

static void read_up_to(FIXTURE_DATA(progress) *self, uint32_t count)
{
	while (self->got < count)
		ASSERT_TRUE(work(self, next(self)->data));
}

static void read_batch(FIXTURE_DATA(progress) *self)
{
	struct dmring_msg m;

	while (self->got < SLOW) {
		ASSERT_EQ(0, peek_wait(self->reader, &m, WAIT_MS));
		ASSERT_TRUE(work(self, m.data));
	}
}

static void start_topic(FIXTURE_DATA(progress) *self)
{
	self->topic = "a";
	ASSERT_EQ(0, subscribe(self->reader, self->topic, 0));
	start(self);
}

TEST_F(progress, other_senders_get_their_turn)
{
	struct dmring *other = join(self->name, .flags = DMRING_SEND_ONLY);
	struct numbered n = {};

	start(self);
	read_up_to(self, SLOW / 2);
	ASSERT_EQ(0, dmring_publish(other, "unread", 6, &n, sizeof(n)));
	read_up_to(self, SLOW);
	EXPECT_EQ(0, dmring_flush(other, EVICT_MS / 2));
	read_up_to(self, COUNT);
}

TEST_F(progress, subscriber)
{
	start_topic(self);
	read_up_to(self, COUNT);
}

TEST_F(progress, connection)
{
	leave(&self->reader);
	ASSERT_EQ(0, dmring_connect(&self->reader, self->name, NULL, WAIT_MS));
	start_topic(self);
	read_up_to(self, COUNT);
	EXPECT_EQ(0, dmring_detach(self->reader));
}

TEST_F(progress, batch)
{
	start(self);
	read_batch(self);
	read_up_to(self, COUNT);
}

TEST_F(progress, batch_of_topics)
{
	start_topic(self);
	read_batch(self);
	read_up_to(self, COUNT);
}

static void handle(struct dmring *r, const struct dmring_msg *m, void *self)
{
	if (m && m->type == DMRING_REC_DATA)
		work(self, m->data);
}

TEST_F(progress, dispatch_thread)
{
	ASSERT_EQ(0, dmring_dispatch_start(self->reader, handle, self));
	start(self);
	EXPECT_TRUE(rig_within(WAIT_MS, __atomic_load_n(&self->got, __ATOMIC_ACQUIRE) == COUNT));
	EXPECT_EQ(0, dmring_dispatch_stop(self->reader));
}

TEST_F(progress, system_call)
{
	struct rig_member m = {};
	struct numbered n;

	leave(&self->reader);
	ASSERT_EQ(0, rig_attach(&m, self->name, 0));
	start(self);

	while (self->got < COUNT) {
		ASSERT_TRUE(rig_readable(m.fd, WAIT_MS));
		ASSERT_EQ((ssize_t)sizeof(n), read(m.fd, &n, sizeof(n)));
		ASSERT_TRUE(work(self, &n));
	}
	rig_leave(&m);
}

TEST_F(progress, reader_that_sends_results)
{
	struct numbered result = {};

	start(self);
	while (self->got < SLOW) {
		read_up_to(self, self->got + 1);
		ASSERT_EQ(0, dmring_publish_wait(self->reader, "r", 1, &result, 280, WAIT_MS));
	}
	read_up_to(self, COUNT);
}

static void queue_requests(FIXTURE_DATA(progress) *self, uint32_t requests)
{
	struct dmring *c = join(self->name, .flags = DMRING_CALLS | DMRING_SEND_ONLY);

	ASSERT_EQ(0, dmring_offer(self->reader, "work", NULL));
	for (uint32_t i = 1; i <= requests; i++)
		ASSERT_EQ(0, ask(c, "job", i, 0, -1));
	ASSERT_TRUE(are_open(self->name, requests));
}

TEST_F(progress, requests_before_the_messages)
{
	queue_requests(self, SLOW);
	start(self);
	for (int i = 0; i < SLOW; i++) {
		serve_request(self->reader, "job", "done");
		rig_sleep(WORK_MS);
	}
	read_up_to(self, COUNT);
}

/* The request stays open, so the reader is busy all the time. */
TEST_F(progress, skipping_ends_when_it_reads_again)
{
	const struct dmring_msg *m;

	queue_requests(self, 1);
	expect_request(self->reader, "job");
	ASSERT_EQ(NULL, flood(self));
	ASSERT_EQ(-EOVERFLOW, dmring_next(self->reader, &m, 0));
	while (!dmring_next(self->reader, &m, 0))
		;

	start(self);
	read_up_to(self, COUNT);
}

TEST_HARNESS_MAIN
