// SPDX-License-Identifier: GPL-2.0-only
/* Tests of express copies that overtake the input or the output of the ring's links. */
#include "host.h"

static struct dmring_rx copy;
static struct dmring_burst burst;

static int check_copy(struct dmring_data d)
{
	dmring_wire_put_data(buf, &d);
	return dmring_core_copy(&c, buf, &f, &copy, why);
}

static void copy_in(u32 node, u64 seq)
{
	CHECK(!check_copy(message(node, seq)) && copy.what == DMRING_RX_DELIVER);
	dmring_core_deliver(&c, &copy);
}

TEST(copy_between_header_and_payload_wins)
{
	join_with_copies();
	CHECK(!data_in(message(1, 1)));
	copy_in(3, 1);
	CHECK(!dmring_core_is_overtaken(&c, &rx) && c.window.arriving == rx.cost);
	copy_in(1, 1);
	CHECK(dmring_core_is_overtaken(&c, &rx) && !c.window.arriving);
}

/* The header of a message of host 1 reserves the last space of the log. */
static void reserve_last_space(void)
{
	join_with_copies();
	c.sizes.total = DMRING_COST_MIN;
	CHECK(!data_in(message(1, 1)));
}

TEST(copy_may_use_only_the_space_reserved_for_its_own_record)
{
	reserve_last_space();
	CHECK(check_copy(message(3, 1)) && says(why, "sum of all windows"));
	copy_in(1, 1);
}

TEST(copy_that_is_rejected_leaves_the_space_reserved)
{
	struct dmring_data longer = message(1, 1);

	reserve_last_space();
	longer.len = DMRING_COST_MIN;
	CHECK(check_copy(longer) && says(why, "sum of all windows"));
	CHECK(check_copy(message(3, 1)) == -EPROTO);

	/* The caller may reject the payload. */
	CHECK(!check_copy(message(1, 1)));
	CHECK(check_copy(message(3, 1)) == -EPROTO);
}

/* Messages 1 to 3 come in a burst of @len bytes. Copies precede its header, and its body. */
static int burst_after(u64 before_head, u64 before_body, u32 len)
{
	static const u8 body[] = { 1, 0, 'a', 2, 0, 'b', 'b', 1, 0, 'c' };
	struct dmring_data d = message(1, 1);
	u64 seq = 1;

	join_with_copies();
	while (before_head--)
		copy_in(1, seq++);

	d.burst = true;
	d.len = len;
	CHECK(!data_in(d) && rx.what == DMRING_RX_DELIVER);

	while (before_body--)
		copy_in(1, seq++);
	return dmring_core_unpack(&c, 0, 0, &rx, body, &burst, &act);
}

TEST(copies_are_skipped_at_the_start_of_a_burst)
{
	CHECK(!burst_after(1, 0, 10) && burst.count == 2 && burst.msg[0].at == 5);
	CHECK(!burst_after(1, 1, 10) && burst.count == 1 && burst.msg[0].at == 9);
	CHECK(c.retain.origin[0].have_seq == 3);

	CHECK(!burst_after(0, 3, 10) && !burst.count);
	CHECK(!burst_after(5, 0, 10) && !burst.count && c.retain.origin[0].have_seq == 5);
	CHECK(burst_after(5, 0, 9) && says(act.why, "invalid length"));
	CHECK(burst_after(5, 0, 8) && says(act.why, "invalid length"));
}

TEST(copy_is_not_added_again_from_a_run_of_frames)
{
	struct dmring_data d = message(1, 2);
	u32 len;

	join_with_copies();
	record_in(message(1, 1));
	copy_in(1, 2);

	len = dmring_wire_put_data(buf, &d) + d.len;
	dmring_burst_init(&burst, d.type, ~0U, ~0U);
	CHECK(!dmring_core_deliver_burst(&c, &rx, buf, len, &burst));
}

TEST(copy_may_lack_its_payload_except_at_its_destination)
{
	join_with_copies();
	CHECK(dmring_core_may_be_brief(&c, 0, 3) && !dmring_core_may_be_brief(&c, 0, 2));
}

/* Three records are stable and read. Unsent output refers to the last two. */
static void pin_output(void)
{
	join_with_copies();
	c.retain.order.sequencer = c.view.self;
	for (u64 seq = 1; seq <= 3; seq++)
		record_in(message(1, seq));

	dmring_retain_set_stable(&c.retain, 0, 3);
	dmring_order_set_stable(&c.retain, 3);
	dmring_core_read(&c, index_all());
	CHECK(!dmring_core_advance(&c, SLOTS));

	send_all();
	dmring_core_pin_output(&c, 1);
	dmring_core_pin_output(&c, 2);
	CHECK(dmring_core_advance(&c, SLOTS) == DMRING_COST_MIN);
}

TEST(copies_do_not_free_a_record_before_its_output_is_written_or_dropped)
{
	pin_output();
	dmring_core_unpin_output(&c);
	CHECK(dmring_core_advance(&c, SLOTS) == 2 * DMRING_COST_MIN);

	pin_output();
	dmring_core_down(&c, DMRING_IN, 0, 0, -ECONNRESET, &act);
	CHECK(!dmring_core_advance(&c, SLOTS));
	dmring_core_down(&c, DMRING_OUT, 0, 0, -ECONNRESET, &act);
	CHECK(dmring_core_advance(&c, SLOTS) == 2 * DMRING_COST_MIN);
}
