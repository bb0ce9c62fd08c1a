// SPDX-License-Identifier: GPL-2.0-only
/* Tests of load balancing among the hosts FAR and FAR + 1, each with one server of service "x". */
#include "exchange-fixture.h"

#define SECOND	(1000 * DMRING_NS_PER_MS)

static u64 now;

static void announce(u32 from, u32 servers)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_OFFER, .from = from, .member = servers, .name = "x",
	};

	dmring_exchange_arrived(&x, &p, NULL, now, 0);
}

static void set_up(void)
{
	reset();
	now = SECOND;
	view.count = 3;
	announce(FAR, 1);
	announce(FAR + 1, 1);
}

FIXTURE_WITH(balance, set_up)

/* Calls "x" with @timeout. Returns NULL if a local server of @rank would get the call. */
static struct dmring_call *call_against(u32 rank, u64 timeout)
{
	struct dmring_choice choice = { .now = now, .rank = rank };
	struct dmring_unicast p = { .name = "x" };
	struct dmring_call *c;

	p.dest = dmring_exchange_choose(&x, p.name, NULL, &choice);
	if (!p.dest)
		return NULL;
	c = begin(0, timeout ? now + timeout : 0);
	dmring_exchange_send(&x, c, &p, now);
	return c;
}

static struct dmring_call *call(u64 timeout)
{
	return call_against(DMRING_RANK_NONE, timeout);
}

static void answer(const struct dmring_call *c, u8 flags, u16 error)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REPLY, .flags = flags, .error = error, .from = c->node,
		.dest = HERE, .no = c->no,
	};

	dmring_exchange_arrived(&x, &p, NULL, now, 0);
}

/* Makes a call each 10 ms, which times out on FAR. Returns the number of calls to FAR. */
static u32 run_with_hung_host(u32 seconds)
{
	u64 end = now + seconds * SECOND;
	struct dmring_call *c;
	u32 lost = 0;

	while (now < end) {
		c = call(SECOND / 100);
		lost += c->node == FAR;
		now += SECOND / 100;
		if (c->node == FAR)
			answer(c, DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN, ETIMEDOUT);
		else
			answer(c, 0, 0);
	}
	return lost;
}

TEST_F(balance, fewest_calls_for_each_server_and_a_local_server_wins_a_tie)
{
	u32 i, far = 0;

	announce(FAR, 3);
	CHECK(!call_against(0, 0));
	for (i = 0; i < 8; i++)
		far += call_against(2, 0)->node == FAR;
	CHECK(far == 6 && !call_against(2, 0) && call_against(3, 0));
}

/* The first call fails, and then probes after 1, 2, 4, 8, 16 and again 16 s. */
TEST_F(balance, a_hung_host_gets_probes_with_back_off)
{
	struct dmring_call *probe;

	CHECK(run_with_hung_host(1) == 1 && run_with_hung_host(31) == 5);
	CHECK(!run_with_hung_host(15) && run_with_hung_host(1) == 1);
	now += DMRING_AVOID_MAX;
	probe = call(0);
	CHECK(probe->node == FAR && call(0)->node == FAR + 1);
	CHECK(!call_against(1, 0) && call(0)->node == FAR + 1);
	answer(probe, 0, 0);
	CHECK(call(0)->node == FAR && call(0)->node == FAR);
}

TEST_F(balance, the_last_host_is_never_excluded)
{
	CHECK(run_with_hung_host(1) == 1);
	announce(FAR + 1, 0);
	CHECK(run_with_hung_host(1) == 100);
	CHECK(!call_against(DMRING_RANK_FULL, 0));
}

TEST_F(balance, a_silent_host_is_avoided_after_the_wait_for_its_verdict)
{
	struct dmring_call *c = call(SECOND);

	now += SECOND;
	dmring_exchange_expire(&x, now, ~0U);
	CHECK(c->node == FAR && !ring.told);

	now += DMRING_VERDICT_NS;
	dmring_exchange_expire(&x, now, ~0U);
	CHECK(ring.told == 1 && ring.end == (DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN));
	CHECK(call(0)->node == FAR + 1 && call(0)->node == FAR + 1 && call(0)->node == FAR + 1);
}

TEST_F(balance, the_verdict_says_that_a_call_has_not_run)
{
	struct dmring_call *c = call(SECOND);

	now += SECOND;
	dmring_exchange_expire(&x, now, ~0U);
	answer(c, DMRING_REPLY_RING, ETIMEDOUT);
	CHECK(ring.told == 1 && ring.error == ETIMEDOUT && ring.end == DMRING_REPLY_RING);
	check_empty();
}

/* Makes a call each ms for 10 s. FAR answers with @error. Returns its number of calls. */
static u32 run_with_error(u16 error)
{
	u32 i, far = 0;

	for (i = 0; i < 10000; i++) {
		struct dmring_call *c = call(0);

		far += c->node == FAR;
		answer(c, 0, c->node == FAR ? error : 0);
		now += DMRING_NS_PER_MS;
	}
	return far;
}

/* 8 failures, 10 probes in the first second, and then one in each */
TEST_F(balance, a_failing_host_is_avoided_until_it_succeeds)
{
	CHECK(run_with_error(EIO) == 26);
	CHECK(run_with_error(0) > 4400);
}

TEST_F(balance, application_errors_are_no_failures)
{
	CHECK(run_with_error(DMRING_EAPPLICATION) == 5000);
}

TEST_F(balance, a_host_that_rejects_does_not_attract_the_calls)
{
	struct dmring_call *c = call(0);

	CHECK(c->node == FAR && call(0)->node == FAR + 1);
	c->spared_local = true;
	answer(c, DMRING_REPLY_RING, ESRCH);
	CHECK(ring.error == EAGAIN && call(0)->node == FAR + 1);
	now += DMRING_AVOID_REJECTED;
	c = call(0);
	CHECK(c->node == FAR);
	answer(c, DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN, ETIMEDOUT);
	now += DMRING_AVOID_REJECTED;
	CHECK(call(0)->node == FAR + 1);
}

TEST_F(balance, a_reply_that_has_to_wait_counts_once)
{
	struct dmring_call_load load = { 0 };
	struct dmring_call *c = held(0);

	dmring_call_count_in(c, &load, now);
	dmring_call_judge(c, 0, EIO, now);
	dmring_call_judge(c, 0, EIO, now);
	CHECK(load.errors == 1);
}

TEST_F(balance, a_local_server_is_avoided_until_it_replies)
{
	struct dmring_call *late = begin(0, now), *other = held(0);
	struct dmring_call_load load = { 0 };

	dmring_exchange_assign(late, SERVER, 0);
	dmring_call_count_in(late, &load, now);
	dmring_call_count_in(other, &load, now);
	dmring_exchange_expire(&x, now, ~0U);
	CHECK(dmring_load_rank(&load, 1, now) == DMRING_RANK_AVOIDED + 1);
	dmring_call_judge(other, DMRING_REPLY_MORE, 0, now);
	dmring_call_judge(other, 0, ECANCELED, now);
	CHECK(dmring_load_rank(&load, 1, now) == DMRING_RANK_AVOIDED + 1);
	dmring_load_replied(&load, EINVAL, now);
	CHECK(dmring_load_rank(&load, 1, now) == 1);
	dmring_load_replied(&load, ETIMEDOUT, now);
	CHECK(dmring_load_rank(&load, 1, now) == DMRING_RANK_AVOIDED + 1);
}
