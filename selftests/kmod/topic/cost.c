// SPDX-License-Identifier: GPL-2.0-only
/*
 * The cost of a message must not grow with other topics. Runs in a guest with icount, where a
 * nanosecond is an instruction.
 *
 *	pub --> ring --> sub, a thread that sleeps between messages
 *	             \-> other members, each asleep and with a topic of its own
 */
#include <sys/resource.h>

#include "../../lib/topics.h"

#define MESSAGES	20000
#define MEMBERS		1000
#define SUBSCRIPTIONS	100000

struct reader {
	struct dmring *r;
	pthread_t thread;
	uint64_t count;		/* atomic */
};

FIXTURE(cost) {
	const char *name;
	struct dmring *pub;
	struct reader sub;
};

FIXTURE_VARIANT(cost) {
	unsigned int batch;	/* messages that are published before the subscriber runs */
};

FIXTURE_VARIANT_ADD(cost, single) { .batch = 1 };
FIXTURE_VARIANT_ADD(cost, batched) { .batch = 50 };

static void *read_all(void *arg)
{
	struct reader *reader = arg;
	const struct dmring_msg *m;

	while (!dmring_next(reader->r, &m, -1))
		__atomic_add_fetch(&reader->count, 1, __ATOMIC_RELEASE);
	return NULL;
}

/* The member stays attached, because its thread may still run when the test ends. */
static void start(const char *name, struct reader *reader, uint32_t topic)
{
	pthread_attr_t attr;

	ASSERT_EQ(0, try_attach(&reader->r, name));
	ASSERT_EQ(0, dmring_subscribe(reader->r, &topic, sizeof(topic), 0));
	pthread_attr_init(&attr);
	pthread_attr_setstacksize(&attr, 256 << 10);
	ASSERT_EQ(0, pthread_create(&reader->thread, &attr, read_all, reader));
}

FIXTURE_SETUP(cost)
{
	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &(struct rlimit){ 2 * MEMBERS, 2 * MEMBERS }));
	self->name = add_ring(.slow = DMRING_SLOW_BLOCK);
	self->pub = join(self->name, .flags = DMRING_SEND_ONLY | DMRING_BATCH);
	start(self->name, &self->sub, 0);
}

FIXTURE_TEARDOWN(cost)
{
	delete_ring(self->name);
	join_thread(self->sub.thread);
}

static uint64_t measure_once(FIXTURE_DATA(cost) *self, unsigned int batch)
{
	uint64_t sent = dmring_sent(self->pub), begin = rig_ns();
	const char data[64] = "";
	uint32_t topic = 0;

	for (unsigned int i = 1; i <= MESSAGES; i++) {
		ASSERT_EQ(0, dmring_publish(self->pub, &topic, sizeof(topic), data, sizeof(data)));
		if (i % batch)
			continue;
		ASSERT_EQ(0, dmring_submit(self->pub));
		/* Coalescing may delay the wake-up, and waiting for that would count as cost. */
		dmring_wait(self->pub, DMRING_WAIT_READ, 1, 0);
		while (__atomic_load_n(&self->sub.count, __ATOMIC_ACQUIRE) != sent + i)
			sched_yield();
	}
	return (rig_ns() - begin) / MESSAGES;
}

/* Instructions per message. The first run lets new members go to sleep. */
static uint64_t measure(FIXTURE_DATA(cost) *self, unsigned int batch)
{
	measure_once(self, batch);
	return measure_once(self, batch);
}

TEST_F(cost, other_members)
{
	static struct reader other[MEMBERS - 1];
	uint64_t alone = measure(self, variant->batch), crowded;

	for (uint32_t i = 1; i < MEMBERS; i++)
		start(self->name, &other[i - 1], i);
	crowded = measure(self, variant->batch);
	TH_LOG("%lu alone, %lu with %u members", (long)alone, (long)crowded, MEMBERS);
	EXPECT_LE(2 * crowded, 3 * alone);
}

TEST_F(cost, other_subscriptions)
{
	uint64_t alone = measure(self, variant->batch), crowded;

	for (uint32_t i = 1; i < SUBSCRIPTIONS; i++)
		ASSERT_EQ(0, dmring_subscribe(self->sub.r, &i, sizeof(i), i % 2 * DMRING_PREFIX));
	crowded = measure(self, variant->batch);
	TH_LOG("%lu alone, %lu with %u subscriptions", (long)alone, (long)crowded, SUBSCRIPTIONS);
	EXPECT_LE(2 * crowded, 3 * alone);
}

TEST_HARNESS_MAIN
