// SPDX-License-Identifier: GPL-2.0-only
/* Tests of when acks are sent and of the loans that they carry, on host 2 of three. */
#include "host.h"

#define COST	1024U
#define LEN	(COST - 16)

/* Receive the header of the next message of host @node. */
static int head_in(u32 node)
{
	struct dmring_data d = message(node, c.retain.origin[node - 1].have_seq + 1);

	d.len = LEN;
	return data_in(d);
}

static int message_in(u32 node)
{
	int err = head_in(node);

	if (!err)
		dmring_core_deliver(&c, &rx);
	return err;
}

/* Send, read and free all that can be. */
static void serve(void)
{
	send_all();
	index_all();
	dmring_core_read(&c, dmring_core_index_pos(&c) + 1);
	dmring_core_advance(&c, SLOTS);
}

/* Host @node sends @cost in all. @blocked: its window limits it. */
static void stream(u32 node, u32 cost, bool blocked)
{
	const struct dmring_origin *o = &c.retain.origin[node - 1];

	for (; cost >= COST; cost -= COST) {
		CHECK(!message_in(node));
		CHECK(!ack_in(.node = node, .stable = o->have_seq,
			      .want = blocked ? o->have_cost : 0));
		serve();
	}
}

static u32 epoch(void)
{
	return 2 * c.sizes.total + COST;
}

static u32 kept(void)
{
	return c.sizes.window - c.sizes.loan;
}

/* Returns the cost of the own messages that fit. */
static u32 fill_window(void)
{
	u32 cost = 0;
	bool kick;

	for (; !dmring_core_space(&c, LEN, &kick); cost += COST)
		dmring_core_add(&c, 0, 0, LEN);
	serve();
	return cost;
}

/* The loan of host @node in the next ACK frame; -1 if that has no entry for the host */
static int loan_out(u32 node)
{
	u32 len = dmring_core_acks(&c, buf);
	struct dmring_ack m;
	u16 i;

	for (i = 0; DMRING_WIRE_ACKS + i * DMRING_WIRE_ACK < len; i++) {
		dmring_wire_get_ack(buf, i, &m);
		if (m.node == node)
			return m.loan;
	}
	return -1;
}

static void grant_to_first(void)
{
	join();
	stream(1, epoch(), true);
	CHECK(loan_out(2) == 1 && c.window.limit == kept());
}

TEST(loan_an_idle_host_grants_one_to_a_blocked_host)
{
	join();
	stream(1, 2 * epoch(), false);
	CHECK(loan_out(2) == -1);
	grant_to_first();
	CHECK(!ack_in(.node = 2, .loan = 1));
	/* The borrower keeps the loan although its window no longer limits it. */
	stream(1, 3 * epoch(), false);
	CHECK(loan_out(2) == -1 && c.window.limit == kept());
}

TEST(loan_moves_to_the_host_that_is_busy_now)
{
	grant_to_first();
	CHECK(!ack_in(.node = 2, .loan = 1));
	stream(3, 2 * epoch(), true);
	CHECK(loan_out(2) == 0 && c.window.limit == kept());
	CHECK(!ack_in(.node = 2));
	CHECK(loan_out(2) == 3 && c.window.limit == kept());
}

/* The largest message needs no recall, but the next one does. Returns true if an ack is due. */
static bool exceeds_kept(void)
{
	u32 largest = dmring_core_max_msg(&c);
	bool kick;

	CHECK(!dmring_core_space(&c, largest, &kick) && !c.window.blocked);
	dmring_core_add(&c, 0, 0, largest);
	CHECK(dmring_core_space(&c, LEN, &kick) == -EAGAIN);
	return kick;
}

TEST(loan_a_message_that_does_not_fit_recalls_it)
{
	grant_to_first();
	/* An echo of 0 would be taken for the return, so the recall waits for the loan's echo. */
	CHECK(!exceeds_kept());
	CHECK(!ack_in(.node = 2) && c.window.limit == kept());
	CHECK(!ack_in(.node = 2, .loan = 1) && loan_out(2) == 0);

	grant_to_first();
	CHECK(!ack_in(.node = 2, .loan = 1));
	CHECK(exceeds_kept() && !c.window.want);
	CHECK(loan_out(2) == 0 && loan_out(2) == -1);
	dmring_ack_restart(&c.ack);
	CHECK(loan_out(2) == 0 && loan_out(2) == -1);
	serve();
	CHECK(!ack_in(.node = 2, .stable = 1, .loan = 1));
	stream(1, epoch(), true);
	CHECK(c.window.limit == kept());
	CHECK(!ack_in(.node = 2) && c.window.limit == c.sizes.window);
}

TEST(loan_is_returned_only_when_it_is_no_longer_used)
{
	u32 sent;

	join();
	CHECK(!ack_in(.node = 1, .loan = 2) && loan_out(1) == 2);
	CHECK(!ack_in(.node = 3, .loan = 1) && loan_out(3) == 1);
	sent = fill_window();
	CHECK(sent == (2 * c.sizes.window - kept()) / COST * COST);
	CHECK(!ack_in(.node = 1) && loan_out(1) == -1);
	CHECK(c.window.limit == c.sizes.window && c.window.want == sent - c.sizes.window);
	CHECK(!ack_in(.node = 2, .stable = sent / COST));
	serve();
	CHECK(!ack_in(.node = 2, .released = c.window.want - 1));
	CHECK(loan_out(1) == -1);
	CHECK(!ack_in(.node = 2, .released = c.window.want));
	CHECK(loan_out(1) == 0);
}

/* After a recall, the borrower's want may overtake the data that it has sent on the loan. */
TEST(loan_the_borrowers_want_may_exceed_a_window)
{
	join();
	CHECK(!ack_in(.node = 1, .want = c.sizes.widest));
	CHECK(ack_in(.node = 1, .want = c.sizes.widest + 1) == -EPROTO);
}

TEST(loan_false_ones_cannot_overflow_the_log)
{
	struct dmring_burst b;

	join();
	CHECK(ack_in(.node = 1, .loan = 9) && strstr(act.why, "loan"));
	join();
	CHECK(ack_in(.node = 1, .loan = 1) == -EPROTO);
	/* Hosts 1 and 3 use loans that nobody gave. The last message still lacks its body. */
	join();
	while (c.retain.used + COST <= c.sizes.widest)
		CHECK(!message_in(1));
	while (c.retain.used < c.sizes.widest + c.sizes.window)
		CHECK(!message_in(3));
	CHECK(!head_in(3) && fill_window() < kept());
	dmring_core_deliver(&c, &rx);
	CHECK(c.retain.used <= c.sizes.total);
	dmring_burst_init(&b, DMRING_REC_DATA, 1, ~0U);
	dmring_core_limit_burst(&c, c.view.self, &b);
	CHECK(!dmring_burst_add(&b, 0, LEN));
	CHECK(message_in(3) == -EPROTO && strstr(act.why, "the sum of all windows"));
}

/*
 * Deferred acks
 */

/* Send all acks at 6 ms. */
static void flush(void)
{
	serve();
	dmring_core_put_beat(&c, DMRING_OUT, buf);
	dmring_core_acks(&c, buf);
	dmring_core_tx_done(&c, DMRING_OUT, 6 * MS);
}

/* A message of host 1 has been forwarded, and has become stable. */
static void leave_ack_pending(void)
{
	join();
	c.out.beat = 1000 * MS;
	c.in.beat = 1000 * MS;
	CHECK(!message_in(1));
	flush();
	CHECK(!ack_in(.node = 1, .stable = 1, .released = COST));
	serve();
	CHECK(dmring_core_acks_due(&c) && !dmring_core_acks_alone(&c, 6 * MS));
}

TEST(ack_is_deferred_for_a_limited_time_if_nobody_waits_for_it)
{
	u64 due = 6 * MS + DMRING_ACK_DELAY;

	leave_ack_pending();
	CHECK(dmring_core_deadline(&c) == due && dmring_core_deadline_full(&c, true, false) > due);
	CHECK(!dmring_core_acks_alone(&c, due - 1) && dmring_core_acks_alone(&c, due));
	leave_ack_pending();
	CHECK(dmring_core_acks(&c, buf) && dmring_core_deadline(&c) > due);
	CHECK(!dmring_core_acks_alone(&c, due));
	leave_ack_pending();
	CHECK(!dmring_core_prepare(&c, 2, 1, false, 7, why) && dmring_core_deadline(&c) > due);
}

/* Host 1 is the sequencer, and the only origin so far. */
static void leave_order_pending(u8 kind)
{
	leave_ack_pending();
	c.retain.order.kind = kind;
	c.retain.order.stable++;
}

TEST(stable_order_is_sent_at_once_only_if_a_host_waits_for_it)
{
	leave_order_pending(DMRING_ORDER_TOTAL);
	CHECK(!dmring_core_acks_alone(&c, 6 * MS));
	c.retain.origin[c.view.self].have_cost += COST;
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
	leave_order_pending(DMRING_ORDER_SAFE);
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
	leave_order_pending(DMRING_ORDER_TOTAL);
	c.retain.order.sequencer = c.view.succ;
	c.retain.order.have++;
	c.ack.down[0].released = c.retain.origin[0].have_cost;
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
}

TEST(ack_is_sent_at_once_if_somebody_waits_for_it)
{
	/* The successor's members wait until their messages are stable. */
	leave_ack_pending();
	CHECK(!message_in(3) && dmring_core_acks_alone(&c, 6 * MS));
	leave_ack_pending();
	CHECK(!ack_in(.node = 1, .loan = 3));
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
	/* An origin is blocked: its want is urgent, and so is any ack until it is satisfied. */
	leave_ack_pending();
	CHECK(!ack_in(.node = 3, .want = 1));
	CHECK(dmring_core_acks_alone(&c, 6 * MS) && !message_in(1));
	flush();
	CHECK(!ack_in(.node = 1, .stable = 2));
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
	leave_ack_pending();
	while (c.retain.origin[0].have_cost < c.sizes.window / 4)
		CHECK(!dmring_core_acks_alone(&c, 6 * MS) && !message_in(1));
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
}

TEST(last_host_defers_its_ack_while_the_origin_ignores_it)
{
	leave_ack_pending();
	CHECK(!ack_in(.node = 3, .ignores_stable = true) && !message_in(3));
	CHECK(!dmring_core_acks_alone(&c, 6 * MS));
	CHECK(dmring_core_deadline(&c) == 6 * MS + DMRING_ACK_DELAY);

	CHECK(!ack_in(.node = 3));
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
}

TEST(host_passes_on_at_once_that_an_origin_waits_again)
{
	leave_ack_pending();
	CHECK(!ack_in(.node = 1, .ignores_stable = true));
	CHECK(!dmring_core_acks_alone(&c, 6 * MS));
	flush();
	CHECK(c.ack.down[0].ignores_stable);

	CHECK(!ack_in(.node = 1));
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
}

/* This host sends @count messages, which become stable. Returns the flag of its last ack. */
static bool ignores_stable_after(u32 count)
{
	while (count--) {
		dmring_core_add(&c, 0, 0, 8);
		flush();
		CHECK(!ack_in(.node = 2, .stable = dmring_core_own_seq(&c)));
	}

	flush();
	return c.ack.down[c.view.self].ignores_stable;
}

TEST(origin_ignores_acks_only_while_nobody_waits)
{
	leave_ack_pending();
	CHECK(!ignores_stable_after(DMRING_ACK_UNAWAITED - 1));
	CHECK(ignores_stable_after(1));

	CHECK(dmring_core_await(&c, dmring_core_next_no(&c)));
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
	CHECK(!ignores_stable_after(DMRING_ACK_UNAWAITED - 1));
	CHECK(!dmring_core_await(&c, dmring_core_next_no(&c)));
}
