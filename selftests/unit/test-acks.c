// SPDX-License-Identifier: GPL-2.0-only
/* Tests of when acks are sent and of the loans that they carry, on host 2 of three. */
#include "host.h"
#include "test.h"

#define COST	1024U
#define LEN	(COST - 16)

static int ack_in(struct dmring_ack m)
{
	dmring_wire_put_acks(buf, 0, 1);
	dmring_wire_put_ack(buf, 0, &m);
	return dmring_core_frame(&c, DMRING_IN, 6 * MS, 0, buf, &f, &act) ?:
	       dmring_core_head(&c, DMRING_IN, 6 * MS, 0, &f, buf, &rx, &act);
}

static int head_in(u32 node)
{
	struct dmring_data d = {
		.node = node, .view = 1, .inc = 100 + node, .len = LEN, .type = DMRING_REC_DATA,
		.seq = c.retain.origin[node - 1].have_seq + 1,
	};

	dmring_wire_put_data(buf, &d);
	return dmring_core_frame(&c, DMRING_IN, 6 * MS, 0, buf, &f, &act) ?:
	       dmring_core_head(&c, DMRING_IN, 6 * MS, 0, &f, buf, &rx, &act);
}

static int data_in(u32 node)
{
	int err = head_in(node);

	if (!err)
		dmring_core_deliver(&c, &rx);
	return err;
}

/* Send, read and free all that can be. */
static void serve(void)
{
	u64 no;

	while (dmring_core_next(&c, &no))
		dmring_core_sent(&c, no);
	index_all();
	dmring_core_read(&c, dmring_core_index_pos(&c) + 1);
	dmring_core_advance(&c, SLOTS);
}

/* Host @node sends @cost in all. @blocked: its window limits it. */
static void stream(u32 node, u32 cost, bool blocked)
{
	const struct dmring_origin *o = &c.retain.origin[node - 1];

	for (; cost >= COST; cost -= COST) {
		CHECK(!data_in(node));
		CHECK(!ack_in((struct dmring_ack){
			.node = node, .stable = o->have_seq, .want = blocked ? o->have_cost : 0,
		}));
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

static void lend_to_first(void)
{
	join_newest();
	stream(1, epoch(), true);
	CHECK(loan_out(2) == 1 && c.window.limit == kept());
}

static void lends_when_idle(void)
{
	join();
	stream(1, 2 * epoch(), true);
	CHECK(loan_out(2) == -1 && c.window.limit == c.sizes.window);
	join_newest();
	stream(1, 2 * epoch(), false);
	CHECK(loan_out(2) == -1);
	lend_to_first();
	CHECK(!ack_in((struct dmring_ack){ .node = 2, .loan = 1 }));
	/* The borrower keeps the loan although its window no longer limits it. */
	stream(1, 3 * epoch(), false);
	CHECK(loan_out(2) == -1 && c.window.limit == kept());
}

static void follows_the_load(void)
{
	lend_to_first();
	CHECK(!ack_in((struct dmring_ack){ .node = 2, .loan = 1 }));
	stream(3, 2 * epoch(), true);
	CHECK(loan_out(2) == 0 && c.window.limit == kept());
	CHECK(!ack_in((struct dmring_ack){ .node = 2 }));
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

static void recalls(void)
{
	lend_to_first();
	/* An echo of 0 would be taken for the return, so the recall waits for the loan's echo. */
	CHECK(!exceeds_kept());
	CHECK(!ack_in((struct dmring_ack){ .node = 2 }) && c.window.limit == kept());
	CHECK(!ack_in((struct dmring_ack){ .node = 2, .loan = 1 }) && loan_out(2) == 0);

	lend_to_first();
	CHECK(!ack_in((struct dmring_ack){ .node = 2, .loan = 1 }));
	CHECK(exceeds_kept() && !c.window.want);
	CHECK(loan_out(2) == 0 && loan_out(2) == -1);
	dmring_ack_restart(&c.ack);
	CHECK(loan_out(2) == 0 && loan_out(2) == -1);
	serve();
	CHECK(!ack_in((struct dmring_ack){ .node = 2, .stable = 1, .loan = 1 }));
	stream(1, epoch(), true);
	CHECK(c.window.limit == kept());
	CHECK(!ack_in((struct dmring_ack){ .node = 2 }) && c.window.limit == c.sizes.window);
}

static void returns_when_drained(void)
{
	u32 sent;

	join_newest();
	CHECK(!ack_in((struct dmring_ack){ .node = 1, .loan = 2 }) && loan_out(1) == 2);
	CHECK(!ack_in((struct dmring_ack){ .node = 3, .loan = 1 }) && loan_out(3) == 1);
	sent = fill_window();
	CHECK(sent == (2 * c.sizes.window - kept()) / COST * COST);
	CHECK(!ack_in((struct dmring_ack){ .node = 1 }) && loan_out(1) == -1);
	CHECK(c.window.limit == c.sizes.window && c.window.want == sent - c.sizes.window);
	CHECK(!ack_in((struct dmring_ack){ .node = 2, .stable = sent / COST }));
	serve();
	CHECK(!ack_in((struct dmring_ack){ .node = 2, .released = c.window.want - 1 }));
	CHECK(loan_out(1) == -1);
	CHECK(!ack_in((struct dmring_ack){ .node = 2, .released = c.window.want }));
	CHECK(loan_out(1) == 0);
}

/* After a recall, the borrower's want may overtake the data that it has sent on the loan. */
static void want_overtakes(void)
{
	join_newest();
	CHECK(!ack_in((struct dmring_ack){ .node = 1, .want = c.sizes.widest }));
	CHECK(ack_in((struct dmring_ack){ .node = 1, .want = c.sizes.widest + 1 }) == -EPROTO);
}

static void false_loans(void)
{
	struct dmring_burst b;

	join();
	CHECK(ack_in((struct dmring_ack){ .node = 1, .loan = 2 }) && strstr(act.why, "loan"));
	join_newest();
	CHECK(ack_in((struct dmring_ack){ .node = 1, .loan = 9 }) && strstr(act.why, "loan"));
	join_newest();
	CHECK(ack_in((struct dmring_ack){ .node = 1, .loan = 1 }) == -EPROTO);
	/* Hosts 1 and 3 use loans that nobody gave. The body of the last message is still to come. */
	join_newest();
	while (c.retain.used + COST <= c.sizes.widest)
		CHECK(!data_in(1));
	while (c.retain.used < c.sizes.widest + c.sizes.window)
		CHECK(!data_in(3));
	CHECK(!head_in(3) && fill_window() < kept());
	dmring_core_deliver(&c, &rx);
	CHECK(c.retain.used <= c.sizes.total);
	dmring_burst_init(&b, 1, ~0U);
	dmring_core_limit_burst(&c, c.view.self, &b);
	CHECK(!dmring_burst_add(&b, 0, LEN));
	CHECK(data_in(3) == -EPROTO && strstr(act.why, "the sum of all windows"));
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
	join_newest();
	c.out.beat = 1000 * MS;
	c.in.beat = 1000 * MS;
	CHECK(!data_in(1));
	flush();
	CHECK(!ack_in((struct dmring_ack){ .node = 1, .stable = 1, .released = COST }));
	serve();
	CHECK(dmring_core_acks_due(&c) && !dmring_core_acks_alone(&c, 6 * MS));
}

static void deferred(void)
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

static void awaited(void)
{
	/* The successor's members wait until their messages are stable. */
	leave_ack_pending();
	CHECK(!data_in(3) && dmring_core_acks_alone(&c, 6 * MS));
	leave_ack_pending();
	CHECK(!ack_in((struct dmring_ack){ .node = 1, .loan = 3 }));
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
	leave_ack_pending();
	c.retain.order.stable++;
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
	/* An origin is blocked: its want is urgent, and so is any ack until it is satisfied. */
	leave_ack_pending();
	CHECK(!ack_in((struct dmring_ack){ .node = 3, .want = 1 }));
	CHECK(dmring_core_acks_alone(&c, 6 * MS) && !data_in(1));
	flush();
	CHECK(!ack_in((struct dmring_ack){ .node = 1, .stable = 2 }));
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
	leave_ack_pending();
	while (c.retain.origin[0].have_cost < c.sizes.window / 4)
		CHECK(!dmring_core_acks_alone(&c, 6 * MS) && !data_in(1));
	CHECK(dmring_core_acks_alone(&c, 6 * MS));
}

const struct test ack_tests[] = {
	{ "ack: is deferred for a limited time if nobody waits for it", deferred },
	{ "ack: is sent at once if somebody waits for it", awaited },
	{ "loan: an idle host grants one to a blocked host, since version 6", lends_when_idle },
	{ "loan: moves to the host that is busy now", follows_the_load },
	{ "loan: a message that does not fit recalls it", recalls },
	{ "loan: is returned only when it is no longer used", returns_when_drained },
	{ "loan: the borrower's want may exceed a window", want_overtakes },
	{ "loan: false ones cannot overflow the log", false_loans },
	{ NULL, NULL },
};
