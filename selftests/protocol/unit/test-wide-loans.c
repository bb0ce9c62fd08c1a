// SPDX-License-Identifier: GPL-2.0-only
/* Tests of loans, which are most of a window and are granted at once. */
#include "host.h"

#define COST	1024U
#define LEN	(COST - 16)

static void join_with_short_messages(void)
{
	struct dmring_core_cfg cfg = config(2);

	cfg.max_msg = LEN;
	join_cfg(&cfg, DMRING_WIRE_NEWEST);
}

TEST(wide_loan_is_granted_at_the_first_want)
{
	join_with_short_messages();
	CHECK(!ack_in(.node = 1) && !c.window.loan);
	CHECK(!ack_in(.node = 1, .want = 1) && c.window.loan == 1);
	CHECK(c.window.limit == ALIGN(c.sizes.window / 4, 64));
}

TEST(wide_loan_is_not_granted_by_a_sender)
{
	join_with_short_messages();
	while (c.retain.used < c.sizes.window / 6)
		dmring_core_add(&c, 0, 0, LEN);
	CHECK(!ack_in(.node = 1, .want = 1) && !c.window.loan);
}

TEST(wide_loan_moves_to_a_second_sender_when_the_first_has_finished)
{
	u64 seq = 0;

	join_with_short_messages();
	CHECK(!ack_in(.node = 1, .want = 1) && !ack_in(.node = 2, .loan = 1));
	while (c.retain.used < c.sizes.window)
		record_in(message(1, ++seq));
	CHECK(!ack_in(.node = 3, .want = 1) && c.window.loan == 1);

	send_all();
	CHECK(!ack_in(.node = 1, .stable = seq));
	dmring_core_read(&c, index_all());
	dmring_core_advance(&c, SLOTS);

	CHECK(!ack_in(.node = 3, .want = 2) && !c.window.loan);
	CHECK(!ack_in(.node = 2) && c.window.loan == 3);
}

static void fill_unread(void)
{
	bool kick;

	while (!dmring_core_space(&c, LEN, &kick))
		dmring_core_add(&c, 0, 0, LEN);

	index_all();
	send_all();
	CHECK(!ack_in(.node = 2, .stable = c.retain.origin[c.view.self].have_seq));
}

TEST(wide_loan_ends_the_blame_on_a_reader_until_it_is_used_up)
{
	join_with_short_messages();
	disable_copies(&c);
	fill_unread();
	CHECK(dmring_core_slow(&c));

	CHECK(!ack_in(.node = 1, .loan = 2) && !dmring_core_slow(&c));
	fill_unread();
	CHECK(dmring_core_slow(&c));
}

static void check_lender(u32 log, u16 hosts, u16 flags)
{
	u32 largest = dmring_cost(DMRING_MSG_MAX + DMRING_TOPIC_HEAD(DMRING_TOPIC_MAX), flags);
	struct dmring_sizes s = { .rec = dmring_cost(DMRING_MSG_MAX, flags) };

	s.window = dmring_window_size(log, s.rec, hosts);
	if (!s.window)
		return;

	dmring_window_share(&s, hosts);
	CHECK(s.loan < s.window && s.window - s.loan >= largest);
	CHECK(s.widest <= s.total && s.total + dmring_event_share(log) <= log);
}

TEST(wide_loan_leaves_room_for_the_largest_message_with_a_topic)
{
	for (u64 log = DMRING_LOG_MIN; log <= DMRING_LOG_MAX; log *= 2) {
		for (u16 hosts = 2; hosts <= DMRING_HOSTS_MAX; hosts++) {
			check_lender(log, hosts, 0);
			check_lender(log, hosts, DMRING_REC_IDENT);
		}
	}
}
