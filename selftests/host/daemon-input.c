// SPDX-License-Identifier: GPL-2.0-only
/* The larger spaces of the daemon's members, and the trimming of large areas */
#include "ulib/connection/connection.h"
#include "ulib/kernel/stream.h"
#include "daemon.h"

#define SENDERS		40
#define KEPT_KIB	128	/* what an idle sender may keep */

/* Sends and reads 200 messages that are larger than the first input space, and small ones. */
static void exchange_blocks(struct dmring *r)
{
	static char block[40 << 10];
	const struct dmring_msg *m;

	for (int i = 0; i < 200; i++) {
		memset(block, i, sizeof(block));
		ASSERT_EQ(0, dmring_send_wait(r, block, sizeof(block), WAIT_MS));
		ASSERT_EQ(0, dmring_send_wait(r, "small", 5, WAIT_MS));

		ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS));
		ASSERT_EQ(sizeof(block), m->len);
		ASSERT_EQ(0, memcmp(block, m->data, m->len));
		expect_message(r, "small");
	}
}

static bool has_large_space(struct dmring *r)
{
	void *space;

	return !dmring_reserve(r, 100 << 10, &space) && !dmring_discard(r);
}

TEST_F(host, only_a_busy_sender_with_the_default_size_gets_the_large_input_space)
{
	struct dmring *r = attach(0);

	EXPECT_FALSE(has_large_space(r));
	EXPECT_TRUE(rig_await(WAIT_MS, has_large_space(r), exchange_blocks(r)));
	exchange_blocks(r);
	ASSERT_EQ(0, dmring_detach(r));

	ASSERT_EQ(0, try_attach(&r, 0, 32 << 10));
	exchange_blocks(r);
	EXPECT_FALSE(has_large_space(r));
}

TEST_F(host, no_input_space_grows_on_a_ring_that_drops)
{
	struct dmring *r;

	shell("ctl/ringctl ring set r slow drop");
	r = attach(0);
	exchange_blocks(r);
	EXPECT_FALSE(has_large_space(r));
}

static __u32 connected_output_size(__u32 wanted)
{
	const struct dmring_opts opts = { .size = sizeof(opts), .out_size = wanted };
	struct dmring *r;
	__u32 size;

	ASSERT_EQ(0, dmring_connect(&r, "r", &opts, WAIT_MS));
	size = connection_of(r)->kernel->s.a.out_size;
	ASSERT_EQ(0, dmring_detach(r));
	return size;
}

TEST_F(host, a_connection_has_a_larger_output_space_unless_it_sets_the_size)
{
	EXPECT_EQ(256 << 10, connected_output_size(0));
	EXPECT_EQ(64 << 10, connected_output_size(64 << 10));
}

static char megabyte[1000000];

static long resident_kib(void *start, size_t bytes)
{
	unsigned char pages[DMRING_LARGE_IN / 4096];
	long count = 0;

	ASSERT_EQ(0, mincore(start, bytes, pages));
	for (size_t i = 0; i < bytes / PAGE; i++)
		count += pages[i] & 1;
	return count * PAGE / 1024;
}

static long staging_kib(struct dmring *r)
{
	const struct iovec *area = &dmring_member(r)->s.host->staging;

	return resident_kib(area->iov_base, area->iov_len);
}

static long input_kib(struct dmring *r)
{
	return resident_kib(dmring_member(r)->s.in, DMRING_LARGE_IN);
}

static void fill_megabyte(void)
{
	memset(megabyte, 'm', sizeof(megabyte));
}

static void expect_bytes(struct dmring *r, size_t len)
{
	const struct dmring_msg *m;

	ASSERT_EQ(0, dmring_next(r, &m, WAIT_MS));
	ASSERT_EQ(len, m->len);
	ASSERT_EQ(0, memcmp(megabyte, m->data, len));
}

static struct dmring *send_megabyte(void)
{
	struct dmring *r = attach(DMRING_SEND_ONLY);

	ASSERT_EQ(0, dmring_send_wait(r, megabyte, sizeof(megabyte), WAIT_MS));
	return r;
}

static struct dmring *attach_busy(void)
{
	struct dmring *r = attach(0);

	ASSERT_TRUE(rig_await(WAIT_MS, has_large_space(r), exchange_blocks(r)));
	exchange_blocks(r);
	return r;
}

/* The time is longer than two periods of the trimmer. */
static bool daemon_stays_asleep(void)
{
	long before = daemon_status("voluntary_ctxt_switches:");

	poll(NULL, 0, 2100);
	return daemon_status("voluntary_ctxt_switches:") == before;
}

#define EVENTUALLY(condition)	ASSERT_TRUE(rig_await(WAIT_MS, condition, poll(NULL, 0, 20)))

/* Most of the messages wait in the daemon's heap, because the reader starts late. */
TEST_F(host, trimming_returns_the_memory_of_large_messages)
{
	struct dmring *reader, *senders[SENDERS];
	long heap = daemon_status("RssAnon:");

	fill_megabyte();
	reader = attach(0);
	for (int i = 0; i < SENDERS; i++)
		senders[i] = send_megabyte();
	for (int i = 0; i < SENDERS; i++)
		EVENTUALLY(!staging_kib(senders[i]));

	for (int i = 0; i < SENDERS; i++)
		expect_bytes(reader, sizeof(megabyte));
	EVENTUALLY(is_sanitized() || daemon_status("RssAnon:") < heap + SENDERS * KEPT_KIB);

	ASSERT_EQ(0, dmring_send_wait(senders[0], megabyte, sizeof(megabyte), WAIT_MS));
	expect_bytes(reader, sizeof(megabyte));
}

TEST_F(host, trimming_spares_a_reservation_and_then_ends)
{
	const size_t len = 500 << 10;
	struct dmring *r;
	void *space;

	fill_megabyte();
	r = attach_busy();
	ASSERT_EQ(0, dmring_reserve(r, len, &space));
	memcpy(space, megabyte, len);
	EVENTUALLY(input_kib(r) <= 500 + KEPT_KIB);

	ASSERT_EQ(0, dmring_commit(r, len));
	ASSERT_EQ(0, dmring_submit(r));
	expect_bytes(r, len);
	EVENTUALLY(input_kib(r) <= KEPT_KIB);

	EVENTUALLY(daemon_stays_asleep());
	exchange_blocks(r);
}

/* The second member's period ends after that of the first. */
TEST_F(host, trimming_spares_a_claimed_staging_area)
{
	struct dmring_host_file *f;
	struct dmring *first, *second;

	fill_megabyte();
	first = send_megabyte();
	settle(first);
	f = dmring_member(first)->s.host;
	EVENTUALLY(dmring_host_claim_staging(f));
	memcpy(f->staging.iov_base, megabyte, sizeof(megabyte));

	second = send_megabyte();
	EVENTUALLY(!staging_kib(second));
	EXPECT_EQ(0, memcmp(f->staging.iov_base, megabyte, sizeof(megabyte)));
}

/* The test sets the word, as a daemon would whose trimming is slow. */
TEST_F(host, trimming_holds_a_sender_back)
{
	struct dmring *r = attach_busy();

	fill_megabyte();
	EVENTUALLY(daemon_stays_asleep());
	dmring_member(r)->s.user->is_trimming = 1;
	EXPECT_EQ(-EAGAIN, dmring_send(r, megabyte, sizeof(megabyte)));
	EXPECT_EQ(-ETIMEDOUT, dmring_send_wait(r, megabyte, sizeof(megabyte), 250));

	dmring_member(r)->s.user->is_trimming = 0;
	ASSERT_EQ(0, dmring_send_wait(r, megabyte, sizeof(megabyte), WAIT_MS));
	expect_bytes(r, sizeof(megabyte));
}

TEST_F(host, trimming_makes_a_sender_replace_its_staging_area)
{
	struct dmring *r = send_megabyte();
	struct dmring_slot *s = &dmring_member(r)->s;

	EVENTUALLY(!staging_kib(r) && !load_acquire(&s->user->is_trimming));
	s->user->is_trimming = 1;
	ASSERT_EQ(0, dmring_send_wait(r, megabyte, 100 << 10, WAIT_MS));
	EXPECT_EQ(128 << 10, s->host->staging.iov_len);
}
