// SPDX-License-Identifier: GPL-2.0-only
/* The large input space of a busy sender */
#include "daemon.h"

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
