// SPDX-License-Identifier: GPL-2.0-only
/*
 * Whom host 1 of five excludes or makes the sequencer, in cases that the simulator's single
 * impaired host does not cause.
 */
#include "five-hosts.h"

TEST(an_exclusion_needs_a_second_observer_that_is_not_lossy)
{
	start(HOSTS, false);
	host(2)->missing_since = c->now;
	CHECK(!next_view() && strstr(c->plan.wait_reason, "only this host does not hear host 2"));

	host(4)->r.silent[host(4)->r.silents++] = 2;
	CHECK(next_view() == 1345);

	impair(4, IMPAIRMENT_HEAVY_LOSS, 0);
	CHECK(!next_view());
}

/* Both links of host 2 are reset, and it is silent. Returns the time until it is missing. */
static u64 time_to_verdict(bool reloads)
{
	u64 begin;

	free(c);
	lost_successor = 0;
	start(HOSTS, false);
	c->linked = true;
	host(2)->r.reloads = reloads;
	lost_successor = 2;

	for (begin = c->now; !host(2)->missing_since && c->now < begin + 5 * SECOND;) {
		for (u32 node = 3; node <= HOSTS; node++)
			hear(node);
		host(3)->r.down[0] = 2;

		c->retry_at = NEVER;
		coordinator_kernel_changed(c);
		coordinator_run(c, c->now + SECOND / 200);
		CHECK(!host(1)->r.down[1] == (reloads && c->now < begin + 2 * c->cfg.dead));
	}
	return c->now - begin;
}

TEST(links_that_a_reload_has_reset_are_no_sign_of_a_crash)
{
	u64 crash = time_to_verdict(false), reload = time_to_verdict(true);

	CHECK(crash < SECOND / 10);
	CHECK(reload >= 2 * c->cfg.dead && reload < 2 * c->cfg.dead + SECOND / 10);
}

TEST(a_link_is_not_given_up_for_the_age_of_another_fault)
{
	struct report r = { 0 };

	start(HOSTS, true);
	c->retry_at = NEVER;
	coordinator_kernel_changed(c);
	coordinator_run(c, c->now + SECOND / 10);

	c->degraded_at = c->now - 20 * SECOND;
	c->entered_at = c->degraded_at;
	host(2)->known_since = c->degraded_at;
	c->votes.k.down[1] = 2;
	detector_list_missing(c, &r);
	CHECK(!report_misses(&r, 2));

	c->now += 10 * SECOND;
	detector_list_missing(c, &r);
	CHECK(report_misses(&r, 2));
}

TEST(of_two_hosts_that_miss_each_other_the_impaired_one_goes)
{
	start(HOSTS, false);
	host(2)->r.miss[host(2)->r.misses++] = 3;
	CHECK(next_view() == 1245);

	impair(2, IMPAIRMENT_LOSS, 0);
	CHECK(next_view() == 1345);
}

TEST(a_host_that_doubts_itself_lets_another_one_lead)
{
	start(HOSTS, true);
	host(5)->r.leaves = true;
	CHECK(next_view() == 1234 && c->plan.leader == 0);

	c->doubts_self = true;
	CHECK(next_view() == 1234 && c->plan.leader == 1);
}

TEST(only_one_of_two_slow_hosts_is_excluded_and_not_at_once)
{
	start(HOSTS, true);
	impair(2, IMPAIRMENT_DELAY, 10);
	CHECK(!next_view());

	impair(4, IMPAIRMENT_STALLS, 30);
	impair(5, IMPAIRMENT_STALLS, 30);
	CHECK(next_view() == 1234);

	c->cfg.excludes_slow = false;
	CHECK(!next_view());
}

TEST(a_slow_host_outside_is_vetoed_and_keeps_the_next_one_inside)
{
	start(HOSTS - 1, true);
	impair(4, IMPAIRMENT_STALLS, 30);
	impair(5, IMPAIRMENT_DELAY, 30);
	CHECK(!next_view() && blame_vetoes(c, 4));

	/* A drain may need the slow host for the quorum. */
	host(2)->r.leaves = true;
	CHECK(!blame_vetoes(c, 4));
}

TEST(a_lossy_host_outside_does_not_bring_the_slow_one_back)
{
	start(3, true);
	impair(4, IMPAIRMENT_HEAVY_LOSS, 5);
	impair(5, IMPAIRMENT_DELAY, 30);
	CHECK(!next_view() && blame_vetoes(c, 3) && blame_vetoes(c, 4));
}

TEST(no_host_of_a_second_site_is_excluded)
{
	start(HOSTS, true);
	impair(4, IMPAIRMENT_DELAY, 30);
	CHECK(next_view() == 1235);

	impair(5, IMPAIRMENT_DELAY, 30);
	CHECK(!next_view());
}

TEST(an_impaired_host_stays_if_the_quorum_needs_it)
{
	start(3, false);
	host(4)->missing_since = c->now;
	host(5)->missing_since = c->now;

	impair(3, IMPAIRMENT_DELAY, 30);
	CHECK(!next_view() && c->plan.action == PLAN_NONE && c->plan.role[2] == ROLE_STAYS);

	impair(3, IMPAIRMENT_HEAVY_LOSS, 30);
	CHECK(!next_view() && c->plan.action == PLAN_NONE && c->plan.role[2] == ROLE_STAYS);
}

TEST(the_sequencer_is_a_healthy_host_if_there_is_one)
{
	start(HOSTS, true);
	host(5)->r.leaves = true;
	CHECK(next_record().sequencer == 1);

	for (u32 node = 1; node <= 4; node++) {
		impair(node, IMPAIRMENT_STALLS, 0);
		CHECK(next_record().sequencer == node % 4 + 1);
	}
}

TEST(the_role_does_not_move_to_a_host_that_has_just_recovered)
{
	start(HOSTS, true);
	c->cfg.excludes_slow = false;
	impair(1, IMPAIRMENT_STALLS, 30);

	for (u32 node = 2; node <= HOSTS; node++) {
		CHECK(next_view() == 12345 && next_record().sequencer == node);
		host(node)->impaired_at = c->now - 60 * SECOND;
	}
	CHECK(!next_view());
}

TEST(a_sequencer_that_the_copies_bypass_keeps_its_role)
{
	start(HOSTS, true);
	c->cfg.excludes_slow = false;
	c->cfg.fifo = true;
	impair(1, IMPAIRMENT_STALLS, 30);
	CHECK(next_view() == 12345);

	c->votes.k.one_hop = true;
	CHECK(!next_view());
}

TEST(a_lossy_sequencer_stays_in_the_ring_unless_the_handover_stalls)
{
	start(HOSTS, true);
	c->cfg.excludes_slow = false;
	c->votes.k.sequencer = 3;
	impair(3, IMPAIRMENT_HEAVY_LOSS, 30);
	CHECK(next_view() == 12345);

	host(2)->r.phase = DMRING_PHASE_PREPARED;
	CHECK(next_view() == 1245);
}

TEST(a_lossy_host_gets_time_to_connect_in_a_new_view)
{
	start(HOSTS, false);
	impair(3, IMPAIRMENT_HEAVY_LOSS, 5);
	c->entered_at = c->now;
	CHECK(!next_view());

	c->entered_at -= c->cfg.dead;
	CHECK(next_view() == 1245);
}

TEST(two_attempts_at_the_same_view_have_the_same_sequencer)
{
	start(HOSTS, true);
	host(5)->r.leaves = true;
	host(3)->r.accepted = next_record();
	impair(1, IMPAIRMENT_STALLS, 0);
	CHECK(next_record().sequencer == 1);

	host(4)->r.leaves = true;
	CHECK(next_record().sequencer == 2);
}

TEST(the_probes_of_a_cold_start_of_32_hosts_get_seconds)
{
	is_fresh = true;
	start(1, false);
	for (u32 node = HOSTS + 1; node <= 32; node++)
		hear(node);

	coordinator_run(c, c->now);
	CHECK(probe_timeout > 3 * SECOND);
}

/* Ends @count probes of host 5 with @result. Returns what host 1 reports about that link. */
static u8 reported_after(u32 count, enum probe_result result)
{
	struct report r = { 0 };

	while (count--)
		coordinator_on_probe(c, 5, result, c->now);

	probe_list(c, &r);
	CHECK(r.probes == 1 && probe_failed(r.probe[0].result));
	return r.probe[0].result;
}

TEST(the_packet_size_is_blamed_only_if_small_packets_keep_passing)
{
	start(HOSTS - 1, true);
	coordinator_run(c, c->now);

	CHECK(reported_after(3, PROBE_MTU) != PROBE_MTU);
	CHECK(reported_after(1, PROBE_TIMEOUT) == PROBE_TIMEOUT);
	CHECK(reported_after(3, PROBE_MTU) != PROBE_MTU);
	CHECK(reported_after(1, PROBE_MTU) == PROBE_MTU);
}

static void fail_probe_of_host_2(void)
{
	host(2)->probe.began_at = c->now;
	coordinator_on_probe(c, 2, PROBE_TIMEOUT, c->now);
}

static u32 next_view_after(u64 time)
{
	c->now += time;
	probe_list(c, &host(1)->r);
	return next_view();
}

TEST(a_path_is_broken_after_two_probes_and_about_the_dead_timeout)
{
	start(HOSTS, false);
	coordinator_run(c, c->now);

	fail_probe_of_host_2();
	fail_probe_of_host_2();
	CHECK(!next_view_after(c->cfg.dead / 2));
	CHECK(next_view_after(c->cfg.dead) == 1345);
}

TEST(one_failed_probe_excludes_nobody)
{
	start(HOSTS, false);
	coordinator_run(c, c->now);

	fail_probe_of_host_2();
	CHECK(!next_view_after(4 * c->cfg.dead));
}

TEST(a_silent_host_is_missed_early_only_if_its_probe_fails)
{
	start(HOSTS, false);
	coordinator_run(c, c->now);

	fail_probe_of_host_2();
	c->now += c->cfg.dead;
	detector_run(c);
	CHECK(host(2)->missing_since && !host(3)->missing_since);
}

TEST(departed_hosts_do_not_lengthen_a_round)
{
	u64 round;

	start(HOSTS, true);
	c->founding.open = true;
	detector_run(c);
	round = c->round;

	hear(HOSTS + 1);
	detector_run(c);
	CHECK(c->round > round);

	host(HOSTS + 1)->r.leaves = true;
	detector_run(c);
	CHECK(c->round == round);
}

TEST(a_host_that_is_always_late_still_collects_all_reports)
{
	start(HOSTS, false);
	coordinator_run(c, c->due + SECOND / 7);

	for (u32 node = 2; node <= HOSTS; node++) {
		hear(node);
		coordinator_run(c, c->due + SECOND / 7);
	}

	for (u16 i = 0; i < HOSTS; i++)
		CHECK(detector_state(c, i) == HOST_REACHABLE);
}

/* The base ring hears the hosts up to @heard every second. The follower hears nobody. */
static void pass_seconds(u32 seconds, struct coordinator *base, u32 heard)
{
	while (seconds--) {
		for (u32 node = 2; node <= heard; node++)
			base->known[node - 1].heard_at = c->now;
		coordinator_run(c, c->now + SECOND);
	}
}

/* Returns the base ring. */
static struct coordinator *start_resting(void)
{
	struct coordinator *base;

	start(HOSTS, true);
	base = c;
	start(HOSTS, true);
	c->base = base;
	c->may_rest = true;
	coordinator_run(c, c->now);

	for (u32 node = 2; node <= HOSTS; node++)
		hear(node);
	pass_seconds(6, base, HOSTS);
	memset(reports_to, 0, sizeof(reports_to));
	polls = 0;
	return base;
}

TEST(a_resting_follower_reports_rarely_except_to_old_hosts)
{
	struct coordinator *base = start_resting();

	host(2)->r.may_rest = false;
	for (u32 second = 0; second < 20; second++) {
		host(2)->heard_at = c->now;
		pass_seconds(1, base, HOSTS);
	}

	CHECK(reports_to[2] == 20 && reports_to[3] == 2 && polls <= 2);
	CHECK(!c->degraded_at && detector_state(c, 2) == HOST_REACHABLE);
}

TEST(a_resting_follower_misses_a_ringd_as_soon_as_its_base_ring_does)
{
	struct coordinator *base = start_resting();

	pass_seconds(4, base, HOSTS - 1);
	CHECK(!host(5)->missing_since);
	pass_seconds(1, base, HOSTS - 1);
	CHECK(host(5)->missing_since && !host(4)->missing_since);
}

TEST(a_restarted_ringd_has_to_report_on_a_resting_follower)
{
	struct coordinator *base = start_resting();

	coordinator_resend(c, 5);
	pass_seconds(5, base, HOSTS);
	CHECK(host(5)->missing_since && !host(4)->missing_since);
}

TEST(a_kernel_event_ends_the_rest)
{
	start_resting();
	is_closed = false;
	coordinator_kernel_changed(c);
	coordinator_run(c, c->now + SECOND / 10);
	CHECK(c->degraded_at && reports_to[3]);
}

TEST(a_writing_host_still_reports_a_lost_link)
{
	start(HOSTS, false);
	c->votes.change.is_pending = true;
	CHECK(votes_wait(&c->votes) && !host(1)->r.down[1]);

	lost_successor = 2;
	coordinator_kernel_changed(c);
	coordinator_run(c, c->now + SECOND / 10);
	CHECK(host(1)->r.down[1] == 2);
}

TEST_HARNESS_MAIN
