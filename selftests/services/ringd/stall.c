// SPDX-License-Identifier: GPL-2.0-only
/* A view change that makes no progress: when it is reported, and which step and host are named */
#include "five-hosts.h"
#include "services/ringd/ring/stall.h"

#define TICK	(SECOND / 10)

static struct stall stall;

#define for_each_member(node)	for (u32 node = 1; node < HOSTS; node++)

static void pass(u64 time)
{
	for (u64 end = c->now + time; c->now < end; c->now += TICK)
		stall_update(&stall, c);
}

static bool is_stalled(void)
{
	return stall_obstacle(&stall, c->now);
}

static bool names(enum stall_step step, enum stall_cause cause, u32 node)
{
	const struct obstacle *o = stall_obstacle(&stall, c->now);

	return o && o->step == step && o->cause == cause && o->node == node;
}

/* Host 5 is dead. Host 2 leads the change to view 5, so this host knows only the reports. */
static void need_change(void)
{
	start(HOSTS, false);
	host(5)->missing_since = c->now;

	c->plan.action = PLAN_CHANGE;
	c->plan.number = 5;
	c->plan.leader = 1;
	c->plan.role[4] = ROLE_NONE;
	for_each_member(node)
		c->plan.role[node - 1] = ROLE_STAYS;
	host(2)->r.leads = true;
}

static void promise(u32 node, u32 attempt)
{
	struct report *r = &host(node)->r;

	r->phase = DMRING_PHASE_PREPARED;
	r->number = 5;
	r->attempt = attempt;
	r->complete = false;
}

static void all_promise(u32 attempt)
{
	for_each_member(node)
		promise(node, attempt);
}

/* The hosts from @first_complete on have the 9 messages of host 5. */
static void all_fill(u32 first_complete)
{
	for_each_member(node) {
		host(node)->r.phase = DMRING_PHASE_FILL;
		host(node)->r.complete = node >= first_complete;
		if (host(node)->r.complete)
			host(node)->r.have[4] = 9;
	}
}

static void vote(u32 node)
{
	host(node)->r.accepted.number = 5;
	host(node)->r.accepted.attempt = host(node)->r.attempt;
}

TEST(a_running_ring_has_no_stall)
{
	start(HOSTS, true);
	rules_plan(c, &c->plan);
	pass(3 * STALL_TIME);
	CHECK(!is_stalled());
}

TEST(a_wait_for_the_quorum_is_reported_after_10_seconds)
{
	start(HOSTS, false);
	for (u32 node = 3; node <= HOSTS; node++)
		host(node)->missing_since = c->now;
	rules_plan(c, &c->plan);

	pass(10 * SECOND - TICK);
	CHECK(!is_stalled());
	pass(TICK);
	CHECK(names(STALL_PREPARE, STALL_ABSENT, 3));
	CHECK(stall_view(c, &stall.chief.what) == 5);
}

TEST(two_short_waits_do_not_add_up)
{
	need_change();
	pass(9 * SECOND);
	c->plan.action = PLAN_NONE;
	pass(TICK);
	c->plan.action = PLAN_CHANGE;
	pass(9 * SECOND);
	CHECK(!is_stalled());
}

TEST(a_host_that_should_lead_is_named_while_no_host_does)
{
	need_change();
	host(2)->r.leads = false;
	pass(STALL_TIME);
	CHECK(names(STALL_PREPARE, STALL_NO_ATTEMPT, 2));
}

TEST(a_host_that_does_not_promise_is_named_although_it_has_voted_earlier)
{
	need_change();
	all_promise(4);
	promise(3, 2);
	vote(3);
	pass(STALL_TIME);
	CHECK(names(STALL_PREPARE, STALL_IGNORED, 3));
}

TEST(a_fill_names_the_link_that_does_not_carry_the_messages)
{
	need_change();
	all_promise(2);
	all_fill(4);
	promise(1, 1);
	pass(STALL_TIME);
	CHECK(names(STALL_FILL, STALL_STARVED, 1) && stall.chief.what.source == 4);
}

TEST(a_host_that_does_not_begin_its_fill_is_named_before_those_that_it_starves)
{
	need_change();
	all_promise(2);
	all_fill(4);
	promise(3, 2);
	pass(STALL_TIME);
	CHECK(names(STALL_FILL, STALL_IGNORED, 3));
}

TEST(a_slow_fill_is_no_stall)
{
	need_change();
	all_promise(2);
	all_fill(4);

	for (u32 n = 0; n < 5; n++) {
		pass(9 * SECOND);
		CHECK(!is_stalled());
		host(1)->r.have[4]++;
	}
	pass(STALL_TIME);
	CHECK(is_stalled());
}

TEST(retries_and_new_leaders_change_neither_the_time_nor_the_obstacle)
{
	need_change();
	host(4)->r.have[4] = 9;

	for (u32 n = 1; n <= 30; n++) {
		for_each_member(node)
			host(node)->r.leads = node == n % 4 + 1;
		promise(n % 4 + 1, 2 * n);
		pass(TICK);
		CHECK(n <= 10 ? !is_stalled() : names(STALL_FILL, STALL_STARVED, 1));

		all_promise(2 * n);
		pass(TICK);
		all_fill(4);
		pass(8 * TICK);
	}
}

TEST(a_vote_names_the_disk_that_hangs)
{
	need_change();
	all_promise(2);
	all_fill(1);
	vote(1);
	vote(2);
	host(4)->r.is_writing = true;
	pass(STALL_TIME);
	CHECK(names(STALL_VOTE, STALL_DISK, 4));
}

TEST(a_record_that_has_a_vote_needs_no_fill)
{
	need_change();
	promise(3, 2);
	vote(3);
	all_promise(4);
	host(4)->r.is_writing = true;
	pass(STALL_TIME);
	CHECK(names(STALL_VOTE, STALL_DISK, 4));
}

TEST(a_host_that_cannot_write_names_itself_without_a_plan)
{
	start(HOSTS, false);
	rules_plan(c, &c->plan);
	promise(2, 2);
	c->poll_ok = false;
	pass(STALL_TIME);
	CHECK(names(STALL_PREPARE, STALL_ABSENT, 1));
}

TEST(a_missing_install_names_the_view_that_was_decided)
{
	start(HOSTS, false);
	rules_plan(c, &c->plan);
	host(3)->r.view.number--;
	pass(STALL_TIME);
	CHECK(names(STALL_INSTALL, STALL_IGNORED, 3));
	CHECK(stall_view(c, &stall.chief.what) == 4);
}

TEST(another_obstacle_replaces_the_first_without_a_new_wait)
{
	need_change();
	all_promise(2);
	all_fill(4);
	pass(STALL_TIME);

	all_promise(4);
	promise(3, 2);
	pass(STALL_LASTING + TICK);
	CHECK(names(STALL_PREPARE, STALL_IGNORED, 3));
}

TEST(a_new_view_ends_the_stall_once_its_hosts_have_entered_it)
{
	need_change();
	pass(STALL_TIME);

	c->plan.base.number++;
	for_each_member(node)
		host(node)->r.view.number++;
	host(3)->r.live = false;
	pass(TICK);
	CHECK(is_stalled());

	host(3)->r.live = true;
	pass(TICK);
	CHECK(!is_stalled());
}

TEST(a_rejection_is_named_until_it_is_old_or_another_host_is_the_obstacle)
{
	const struct obstacle o = { .step = STALL_FILL, .cause = STALL_REJECTED, .node = 3 };

	need_change();
	all_promise(2);
	all_fill(1);
	promise(3, 2);
	pass(SECOND);
	CHECK(!stall_add_rejection(&stall, &o, c->now));

	pass(STALL_TIME);
	CHECK(stall_add_rejection(&stall, &o, c->now));
	pass(STALL_TIME - TICK);
	CHECK(names(STALL_FILL, STALL_REJECTED, 3));
	pass(TICK);
	CHECK(names(STALL_FILL, STALL_IGNORED, 3));

	CHECK(stall_add_rejection(&stall, &o, c->now));
	host(3)->r.phase = DMRING_PHASE_FILL;
	host(3)->r.complete = true;
	host(4)->r.is_writing = true;
	pass(STALL_LASTING + TICK);
	CHECK(names(STALL_VOTE, STALL_DISK, 4));
}

TEST(pauses_between_failed_admissions_do_not_end_the_stall)
{
	start(HOSTS - 1, true);
	rules_plan(c, &c->plan);
	c->plan.role[4] = ROLE_JOINS;
	host(2)->r.leads = true;

	for (u32 n = 0; n < 3; n++) {
		CHECK(!is_stalled());
		c->plan.action = PLAN_CHANGE;
		pass(SECOND);
		c->plan.action = PLAN_NONE;
		pass(4 * SECOND);
	}
	CHECK(names(STALL_PREPARE, STALL_IGNORED, 5));

	host(5)->missing_since = c->now;
	pass(TICK);
	CHECK(!is_stalled());
}

TEST_HARNESS_MAIN
