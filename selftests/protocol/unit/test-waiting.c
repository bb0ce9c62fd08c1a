// SPDX-License-Identifier: GPL-2.0-only
/* Which host gets a request that may wait, and how often such a request moves */
#include "exchange-fixture.h"

#define PERIOD	(1ULL << DMRING_PERIOD_SHIFT)

static const char name[DMRING_NAME_SIZE] = "x";

static void announce(u32 node, u8 flags, u32 capacity)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_OFFER, .flags = flags, .from = node, .member = 1,
		.no = capacity, .name = "x",
	};

	dmring_exchange_arrived(&x, &p, NULL, 1000, 0);
}

static u32 choose(u32 len, u64 now)
{
	struct dmring_choice choice = { .now = now, .rank = DMRING_RANK_NONE, .len = len };

	return dmring_exchange_choose(&x, name, NULL, &choice);
}

static u64 send_to_far(struct dmring_call *c)
{
	struct dmring_unicast p = { .dest = FAR, .name = "x" };

	c->stored = (struct dmring_stored *)&ring;
	c->is_copied = true;
	dmring_exchange_set_waiting(&x, c, false);
	dmring_call_describe(c, 100, false);
	dmring_exchange_send(&x, c, &p, 1000);
	return p.no;
}

/* Returns how many calls the window admits at @now. They are then answered. */
static u32 round_trip(u64 now)
{
	u64 no[100];
	u32 count = 0;

	while (count < ARRAY_SIZE(no) && choose(0, now))
		no[count++] = send_to_far(begin(0, 0));
	for (u32 i = 0; i < count; i++)
		replies(FAR, no[i], 0, 0);
	return count;
}

TEST(window_doubles_for_a_fast_host)
{
	reset();
	announce(FAR, 0, 2);
	for (u32 calls = 2; calls <= 64; calls *= 2)
		CHECK(round_trip(1000) == calls);

	CHECK(round_trip(2 * PERIOD) == 2);
	check_empty();
}

TEST(large_request_needs_the_flag)
{
	reset();
	announce(FAR, DMRING_SERVERS_IDLE, 0);
	CHECK(choose(DMRING_DIRECT_MAX, 0) == FAR && !choose(DMRING_DIRECT_MAX + 1, 0));
	CHECK(dmring_exchange_idle_elsewhere(&x, name, DMRING_DIRECT_MAX));
	CHECK(!dmring_exchange_idle_elsewhere(&x, name, DMRING_DIRECT_MAX + 1));

	announce(FAR, DMRING_SERVERS_LARGE, 0);
	CHECK(choose(DMRING_MSG_MAX, 0) == FAR && !dmring_exchange_idle_elsewhere(&x, name, 0));
}

TEST(rejection_overrules_the_announcement)
{
	struct dmring_call *c;

	reset();
	announce(FAR, 0, 0);
	c = begin(0, 0);
	replies(FAR, send_to_far(c), DMRING_REPLY_RING, EMSGSIZE);
	CHECK(c->waits && !ring.told && choose(99, 1000) && !choose(100, 1000));

	replies(FAR, send_to_far(c), DMRING_REPLY_RING, ESRCH);
	CHECK(c->waits && !choose(0, 1000) && choose(0, PERIOD));
	announce(FAR, 0, 0);
	CHECK(choose(100, 1000));
}

TEST(moves_are_limited)
{
	struct dmring_call *c;

	reset();
	c = begin(0, 0);
	for (u32 i = 0; i <= DMRING_MOVES_MAX; i++) {
		u64 no = send_to_far(c);

		CHECK(!ring.told && !(no & DMRING_NO_MOVABLE) == (i >= DMRING_MOVES_FOR_IDLE));
		replies(FAR, no, DMRING_REPLY_RING, ESRCH);
	}

	CHECK(ring.told == 1 && ring.error == ESRCH);
	check_empty();
}

TEST(request_that_may_have_run_never_moves)
{
	u64 no;

	reset();
	replies(FAR, send_to_far(begin(0, 0)), DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN, EMSGSIZE);
	replies(FAR, send_to_far(begin(0, 0)), 0, EBUSY);

	no = send_to_far(begin(0, 0));
	replies(FAR, no, DMRING_REPLY_MORE, 0);
	replies(FAR, no, DMRING_REPLY_RING, ESRCH);
	check_empty();
}
