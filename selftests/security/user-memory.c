// SPDX-License-Identifier: GPL-2.0-only
/*
 * The module's memory limit for each user. Each test has its own user, because memory is returned
 * only after a grace period.
 *
 *	root: the ring, and the parameter user_memory_mib
 *	   +-- a user without capabilities, who takes memory in one way until it is rejected
 */
#include <sys/resource.h>
#include <sys/sysinfo.h>

#include "../lib/fixture.h"

#define MIB		(1U << 20)
#define LIMIT		(4 * MIB)
/* A member with default sizes: two pages, 32 KiB of input space and one page of output space */
#define SLOT		(3 * PAGE + (PAGE > 32 << 10 ? PAGE : 32 << 10))
#define OVER_LIMIT	"memory limit of 4 MiB"

static const char *ring;
static char payload[MIB];

/* The saved ID stays 0, so the test can become root again. */
static void become_user(void)
{
	ASSERT_EQ(0, setresuid(100000 + getpid(), 100000 + getpid(), 0));
}

FIXTURE(memory) {
	int unused;
};

FIXTURE_SETUP(memory)
{
	ring = add_ring(.log = MIB, .mode = 0666, .slow = DMRING_SLOW_BLOCK);
	ASSERT_TRUE(rig_set_parameter("user_memory_mib", LIMIT / MIB));
}

FIXTURE_TEARDOWN(memory)
{
	EXPECT_EQ(0, setresuid(0, 0, 0));
	EXPECT_TRUE(rig_set_parameter("user_memory_mib", 0));
}

static int attach_when_free(struct rig_member *m)
{
	int err = 0;

	rig_within(WAIT_MS, (err = rig_attach(m, ring, DMRING_ATTACH_SEND_ONLY)) != -ENOBUFS);
	return err;
}

TEST_F(memory, slots_add_up_and_are_returned)
{
	static struct rig_member m[LIMIT >> 15];
	struct dmring *r;

	become_user();
	for (int round = 0; round < 5; round++) {
		for (size_t i = 0; i < LIMIT / SLOT; i++)
			ASSERT_EQ(0, attach_when_free(&m[i]));
		EXPECT_FAILS(-ENOBUFS, try_attach(&r, ring), OVER_LIMIT);

		for (size_t i = 0; i < LIMIT / SLOT; i++)
			close(m[i].fd);
	}
}

TEST_F(memory, cap_ipc_lock_has_no_limit)
{
	struct dmring *r;

	join(ring, .in_size = LIMIT);
	become_user();
	EXPECT_FAILS(-ENOBUFS, try_attach(&r, ring, .in_size = LIMIT), OVER_LIMIT);
	EXPECT_EQ(1, rig_ring_get(ring, DMRING_A_RING_MEMBERS));
	EXPECT_EQ(1, rig_ring_get(ring, DMRING_A_RING_REJECTIONS));
}

TEST_F(memory, rlimit_memlock_does_not_apply)
{
	ASSERT_EQ(0, setrlimit(RLIMIT_MEMLOCK, &(struct rlimit){}));
	become_user();
	EXPECT_EQ(0, dmring_subscribe(join(ring), "a", 1, 0));
}

TEST_F(memory, the_default_is_a_quarter_of_the_host)
{
	size_t quarter = get_phys_pages() / 4 * PAGE, slot = DMRING_SPACE_MAX + 3 * PAGE;
	struct dmring *r;

	ASSERT_TRUE(rig_set_parameter("user_memory_mib", 0));
	become_user();
	for (size_t i = 0; i < quarter / slot; i++)
		join(ring, .in_size = DMRING_SPACE_MAX);
	EXPECT_FAILS(-ENOBUFS, try_attach(&r, ring, .in_size = DMRING_SPACE_MAX), "memory limit");
}

TEST_F(memory, subscriptions_count)
{
	uint32_t topic[60] = {};
	struct dmring *r;
	int err;

	become_user();
	r = join(ring, .in_size = LIMIT / 2, .out_size = LIMIT / 4);
	while (!(err = dmring_subscribe(r, topic, sizeof(topic), 0)))
		ASSERT_GT(LIMIT / 4 / sizeof(topic), ++topic[0]);
	EXPECT_FAILS(-ENOBUFS, err, OVER_LIMIT);
	EXPECT_LT(1000, topic[0]);

	while (topic[0]--)
		ASSERT_EQ(0, dmring_unsubscribe(r, topic, sizeof(topic), 0));
	join(ring, .in_size = LIMIT / 8);
}

TEST_F(memory, offers_count)
{
	struct rig_member m = {};
	struct dmring *r;
	char name[16];
	int err = 0;

	become_user();
	r = join(ring, .flags = DMRING_CALLS);
	m.at.in_size = PAGE;
	for (size_t i = 0; !rig_attach(&m, ring, 0); i++)
		ASSERT_GT(LIMIT / PAGE, i);

	for (int i = 0; !err; i++) {
		snprintf(name, sizeof(name), "s%d", i);
		err = dmring_offer(r, name, NULL);
	}
	EXPECT_FAILS(-ENOBUFS, err, OVER_LIMIT);
}

/* A reader keeps the log full, so each message waits in a buffer. */
TEST_F(memory, waiting_messages_count)
{
	const size_t size = 120 << 10;
	struct dmring *senders[48];
	size_t sent = 0;
	int err = 0;

	ASSERT_EQ(0, dmring_subscribe(join(ring), "a", 1, 0));
	become_user();
	for (size_t i = 0; i < ARRAY_SIZE(senders); i++)
		senders[i] = join(ring, .flags = DMRING_SEND_ONLY);

	while (err >= 0 && sent < ARRAY_SIZE(senders))
		err = dmring_send(senders[sent++], payload, size);
	EXPECT_FAILS(-ENOBUFS, err, "memory limit");
	EXPECT_LT(2 * MIB, sent * size);
}

/* Together, the messages are larger than the limit. */
TEST_F(memory, delivered_messages_do_not_count)
{
	become_user();
	for (int i = 0; i < 48; i++) {
		struct dmring *sender = join(ring, .flags = DMRING_SEND_ONLY);

		ASSERT_EQ(0, dmring_send_wait(sender, payload, 120 << 10, WAIT_MS));
		ASSERT_EQ(0, dmring_flush(sender, WAIT_MS));
	}
}

TEST_HARNESS_MAIN
