// SPDX-License-Identifier: GPL-2.0-only
/* Tests of jobs in the call table: their ends, repeats, returns and deadlines. */
#include "exchange-fixture.h"

#define JOB	(DMRING_REQUEST_ONE_WAY | DMRING_CALL_JOB)
#define UNKNOWN	(DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN)

static u64 now;

static void announce(u8 flags)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_OFFER, .flags = flags, .from = FAR, .member = 1, .name = "x",
	};

	dmring_exchange_arrived(&x, &p, NULL, now, 0);
}

static void set_up(void)
{
	reset();
	now = 1000;
	announce(0);
}

FIXTURE_WITH(jobs, set_up)

static struct dmring_call *accept_job(u32 flags, u64 deadline)
{
	struct dmring_call *c = begin(JOB | flags, deadline);

	/* The core only tests whether there is a copy. */
	c->stored = (struct dmring_stored *)&ring;
	c->is_copied = true;
	return c;
}

/* Returns false if FAR takes no job now. */
static bool send_job(struct dmring_call *c)
{
	struct dmring_choice choice = { .now = now, .rank = DMRING_RANK_NONE, .one_way = true };
	struct dmring_unicast p = { .name = "x" };

	p.dest = dmring_exchange_choose(&x, p.name, NULL, &choice);
	if (!p.dest)
		return false;

	dmring_exchange_set_waiting(&x, c, false);
	dmring_call_describe(c, 1, true);
	dmring_exchange_send(&x, c, &p, now);
	return true;
}

static void answer(const struct dmring_call *c, u8 flags, u16 error)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REPLY, .flags = flags, .error = error, .from = FAR,
		.dest = HERE, .no = c->no,
	};

	dmring_exchange_arrived(&x, &p, NULL, now, 0);
}

TEST_F(jobs, a_failure_is_counted_but_hidden_from_the_sender)
{
	struct dmring_call *c = accept_job(0, 0);

	CHECK(send_job(c) && x.jobs == 1 && !x.own);
	answer(c, 0, EIO);
	CHECK(ring.ended == 1 && ring.ended_error == EIO && !ring.ended_flags);
	CHECK(!ring.error && !x.jobs);
	check_empty();
}

TEST_F(jobs, a_death_makes_a_job_unknown)
{
	struct dmring_call *c = accept_job(0, 0);

	dmring_exchange_assign(c, SERVER, 0);
	dmring_exchange_drained(&x, SERVER);
	CHECK(ring.ended_flags == UNKNOWN && ring.error == EOWNERDEAD && !SERVER->jobs);
	check_empty();
}

TEST_F(jobs, an_idempotent_job_is_repeated_three_times)
{
	struct dmring_call *c = accept_job(DMRING_REQUEST_IDEMPOTENT, 0);

	dmring_exchange_assign(c, SERVER, 0);
	dmring_exchange_drained(&x, SERVER);
	CHECK(c->waits && send_job(c));
	answer(c, UNKNOWN, EOWNERDEAD);
	CHECK(c->waits && send_job(c));
	answer(c, UNKNOWN, EOWNERDEAD);
	CHECK(c->waits && !ring.ended && send_job(c));

	answer(c, UNKNOWN, EOWNERDEAD);
	CHECK(ring.ended == 1 && ring.ended_flags == UNKNOWN);
	check_empty();
}

TEST_F(jobs, a_handler_that_fails_with_the_errno_of_a_death_is_not_repeated)
{
	struct dmring_call *c = accept_job(DMRING_REQUEST_IDEMPOTENT, 0);

	CHECK(send_job(c));
	answer(c, 0, EOWNERDEAD);
	CHECK(ring.ended == 1);
	check_empty();
}

TEST_F(jobs, a_job_survives_any_number_of_returns_with_a_back_off)
{
	struct dmring_call *c = accept_job(0, 0);
	u32 i;

	CHECK(send_job(c));
	for (i = 0; i < 100; i++) {
		answer(c, DMRING_REPLY_RING, i % 2 ? EBUSY : EAGAIN);
		now += (DMRING_CLOSED_FIRST << min(i, DMRING_CLOSED_DOUBLINGS)) - 1;
		CHECK(c->waits && !ring.ended && !send_job(c));
		now++;
		CHECK(send_job(c));
	}

	answer(c, DMRING_REPLY_RING, EBUSY);
	announce(DMRING_SERVERS_IDLE);
	CHECK(send_job(c));
}

TEST_F(jobs, a_deadline_applies_only_until_the_start)
{
	struct dmring_call *started = accept_job(0, now), *sent = accept_job(0, now);
	struct dmring_call *unread = accept_job(0, now + 1);

	dmring_exchange_assign(started, SERVER, 0);
	dmring_exchange_assign(unread, SERVER, 1);
	CHECK(send_job(sent));
	dmring_exchange_expire(&x, now, ~0U);
	CHECK(!ring.ended);

	ring.is_unstarted = true;
	dmring_exchange_expire(&x, now + 2 * DMRING_VERDICT_NS, ~0U);
	CHECK(ring.ended == 1 && ring.ended_flags == DMRING_REPLY_RING && x.jobs == 2);
	CHECK(SERVER->calls[DMRING_CALL_SERVER].head == started && SERVER->jobs == 1);
}

TEST_F(jobs, waiting_jobs_take_no_entries_from_calls)
{
	x.jobs = DMRING_EXCHANGE_JOBS;
	CHECK(!begin(JOB, 0) && begin(0, 0) && !dmring_exchange_is_crowded(&x));
}
