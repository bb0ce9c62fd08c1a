// SPDX-License-Identifier: GPL-2.0-only
/*
 * Hosts defer their acks for a member that ignores confirmations. Each way of waiting for one must
 * end that. The fault would only show as a delay, so these tests read the member's slot.
 */
#include "ulib/connection/connection.h"

#include "helpers.h"

static bool ignores_stable(struct dmring *r)
{
	return load_relaxed(&connection_of(r)->kernel->s.user->ignores_stable);
}

static struct dmring *publisher(void)
{
	struct dmring *r;

	add_ring();
	r = connection();
	ASSERT_OK(dmring_publish_wait(r, "t", 1, "text", 4, WAIT_MS));
	ASSERT_TRUE(ignores_stable(r));
	return r;
}

TEST(a_flush_asks_for_prompt_acks)
{
	struct dmring *r = publisher();

	ASSERT_OK(dmring_flush(r, WAIT_MS));
	EXPECT_FALSE(ignores_stable(r));
}

TEST(a_drain_asks_for_prompt_acks)
{
	struct dmring *r = publisher();

	ASSERT_OK(dmring_drain(r, WAIT_MS));
	ASSERT_EQ(-ESHUTDOWN, next_within(r, WAIT_MS));
	EXPECT_FALSE(ignores_stable(r));
}
