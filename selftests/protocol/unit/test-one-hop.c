// SPDX-License-Identifier: GPL-2.0-only
/* Tests of express copies that go from their origin straight to all hosts. */
#include "express-fixture.h"

/* Host 1 sends a message, and all hosts get a copy. */
static void spread(void)
{
	star_start_one_hop();
	star_add(1, 1, 0);
	CHECK(star_carry(1, 0) == 1 && star_carry(1, 2) == 1 && star_carry(1, 3) == 1);
}

static bool defers(u16 i)
{
	dmring_express_poll(&star.mesh[i], star.now);
	return star_core(i)->covered;
}

TEST(one_hop_frame_has_a_third_hosts_message_only_as_a_cause)
{
	star_start_one_hop();
	star_add(0, 1, 0);
	CHECK(!star_put(0, 3));

	star_add(0, 0, 0);
	CHECK(star_carry(0, 3) == 2);
	CHECK(dmring_retain_entry(&star_core(3)->retain, 0)->origin == 1);

	star_add(0, 0, 0);
	CHECK(star_put(0, 3) == DMRING_EXPRESS_HEAD + DMRING_WIRE_DATA);
}

TEST(one_hop_stability_needs_all_hosts)
{
	spread();
	CHECK(!star_carry(0, 1) && !star_carry(2, 1));
	CHECK(!dmring_core_own_stable(star_core(1)));

	CHECK(!star_carry(3, 1));
	CHECK(dmring_core_own_stable(star_core(1)) == 1);
}

TEST(one_hop_ack_does_not_overtake_a_long_message)
{
	spread();
	star_add(3, 3, DMRING_EXPRESS_COST);
	CHECK(!star_carry(0, 1) && !star_carry(2, 1) && !star_carry(3, 1));

	CHECK(!dmring_core_own_stable(star_core(1)));
	CHECK(!defers(1));
}

TEST(one_hop_new_link_repeats_what_the_last_one_may_have_lost)
{
	star_start_one_hop();
	star_add(1, 1, 0);
	CHECK(star_put(1, 2));

	star_link(1, 2);
	CHECK(star_carry(1, 2) == 1);
}

TEST(one_hop_ring_forwards_at_once_when_an_origin_loses_a_link)
{
	spread();
	CHECK(defers(1) && defers(2));

	dmring_mesh_down(&star.mesh[1], star_peer(1, 3), star.now, -ECONNRESET);
	CHECK(!star_carry(1, 2));
	CHECK(!defers(1) && !defers(2));
}

TEST(one_hop_numbers_must_not_be_ahead)
{
	static const u8 fields[] = { EXPRESS_SYNC_POS, EXPRESS_STABLE, EXPRESS_COVERED };

	for (u32 i = 0; i < ARRAY_SIZE(fields); i++) {
		star_start_one_hop();
		star_add(1, 1, 0);
		CHECK(star_put(1, 2));

		star.frame[fields[i]] = 2;
		CHECK(star_take(1, 2) == -EPROTO && says(star.why, "ahead of the messages"));
	}
}
