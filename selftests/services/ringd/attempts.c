// SPDX-License-Identifier: GPL-2.0-only
/* A leader's attempt at a view change: which record it proposes, and when it gives up */
#include "five-hosts.h"

static void report_broken_link(u32 from, u32 to)
{
	struct report *r = &host(from)->r;

	r->probe[r->probes++] = (struct probe_report){ to, PROBE_TIMEOUT, true };
}

/* Only host 2 has accepted a record, which omits it. Host 4 has broken links. */
static struct dmring_view_record leave_record_undecided(void)
{
	struct dmring_view_record rec;

	start(HOSTS, false);
	host(2)->r.leaves = true;
	rec = next_record();
	rec.attempt = 4;

	host(2)->r.leaves = false;
	host(2)->r.accepted = rec;
	host(2)->r.next_voters = c->plan.next_voters;
	report_broken_link(4, 1);
	report_broken_link(4, 3);
	return rec;
}

static void expect_proposal(const struct dmring_view_record *expected)
{
	struct dmring_view_record proposed;

	rules_plan(c, &c->plan);
	CHECK(c->plan.action == PLAN_CHANGE && record_build(c, &c->plan, 8, &proposed));
	CHECK(report_same_record(&proposed, expected));
}

/* Only host 4 has accepted a later record, with host 3 as the sequencer. It lists host 1. */
static void accept_later_record(struct dmring_view_record rec, u32 attempt)
{
	rec.attempt = attempt;
	rec.sequencer = 3;
	host(4)->r.accepted = rec;
	host(4)->r.next_voters = c->plan.next_voters;
}

TEST(an_attempt_proposes_the_later_record_of_a_host_with_broken_links)
{
	accept_later_record(leave_record_undecided(), 6);
	expect_proposal(&host(4)->r.accepted);
}

/* Its hosts may lack messages for ever, and no leader could discard it after an even attempt. */
TEST(an_attempt_does_not_propose_a_later_record_that_was_never_installed)
{
	struct dmring_view_record undecided = leave_record_undecided();

	accept_later_record(undecided, 5);
	expect_proposal(&undecided);
}

/* With quorum majority, a host that has not accepted the record would only vote. */
static void use_dynamic_quorum(void)
{
	c->cfg.voters.count = 0;
	for (u32 node = 1; node <= HOSTS; node++) {
		host(node)->r.voters.count = 0;
		host(node)->r.next_voters.count = 0;
		host(node)->r.wants = quorum_wanted(c);
	}
}

/* Host 4 receives a message of host 2 that @rec omits, so its kernel would reject @rec. */
static void fill_beyond_cut(const struct dmring_view_record *rec)
{
	host(4)->r.have[1] = rec->cut[1].seq + 1;
}

static void expect_new_record_without_host_4(void)
{
	struct dmring_view_record proposed;

	rules_plan(c, &c->plan);
	CHECK(c->plan.action == PLAN_CHANGE && !c->plan.rec.number);
	CHECK(c->plan.role[3] == ROLE_VOTES && record_build(c, &c->plan, 7, &proposed));
	CHECK(proposed.count == HOSTS - 1 && !dmring_view_next_host(&proposed, 4));
}

TEST(a_new_record_follows_if_a_disproved_one_has_taken_a_host_beyond_the_earlier_cut)
{
	struct dmring_view_record undecided = leave_record_undecided();

	accept_later_record(undecided, 5);
	use_dynamic_quorum();
	fill_beyond_cut(&undecided);
	expect_new_record_without_host_4();
}

TEST(a_new_record_follows_if_a_host_beyond_the_cut_disproves_the_last_one)
{
	struct dmring_view_record rec = leave_record_undecided();

	rec.attempt = 3;
	for (u32 node = 1; node <= HOSTS; node++)
		if (node != 4)
			host(node)->r.accepted = rec;

	use_dynamic_quorum();
	fill_beyond_cut(&rec);
	expect_new_record_without_host_4();
}

TEST(an_attempt_ends_if_the_promises_show_that_its_record_is_obsolete)
{
	struct dmring_view_record undecided = leave_record_undecided(), proposed;

	use_dynamic_quorum();
	expect_proposal(&undecided);

	accept_later_record(undecided, 5);
	fill_beyond_cut(&undecided);
	CHECK(!record_build(c, &c->plan, 8, &proposed));
}

TEST(an_attempt_does_not_depend_on_the_only_host_that_has_accepted_its_record)
{
	struct dmring_view_record undecided = leave_record_undecided();

	host(4)->r.miss[host(4)->r.misses++] = 2;
	impair(2, IMPAIRMENT_STALLS, 0);

	expect_proposal(&undecided);
	CHECK(!c->plan.role[1]);
}

/* Host 1 has just requested @step for c->request.rec, and repeats no request. */
static void enter_step(u8 step)
{
	c->request.cluster_id = c->votes.disk.cluster_id;
	c->attempt = c->request.rec.attempt;
	c->step = step;
	c->step_at = c->now;
	c->resend_at = NEVER;
}

/* Host 1 leads @step of a change without host 5. No host has completed it. */
static void lead_step(u8 step)
{
	start(HOSTS, true);
	host(5)->r.leaves = true;
	c->request.rec = next_record();
	enter_step(step);
}

/* The disk of host 3 hangs in @step. */
static void hang_in_step(u8 step)
{
	lead_step(step);

	host(3)->r.write_ms = 5000;
	host(3)->r.is_writing = true;
	leader_run(c);
	CHECK(c->step == REQ_NONE);
}

TEST(a_failed_attempt_names_the_host_that_has_caused_it)
{
	hang_in_step(REQ_FILL);
	CHECK(!strcmp(last_line,
		      "attempt 3 at view 5 failed: host 3 did not complete the fill step"));
}

TEST(a_disk_that_hangs_in_the_install_step_neither_holds_the_leader_nor_fails_the_view)
{
	hang_in_step(REQ_INSTALL);
	CHECK(!strcmp(last_line, "no longer waiting for host 3 to confirm view 5"));
}

TEST(a_host_that_dies_after_its_fill_ends_the_attempt_while_others_lack_messages)
{
	lead_step(REQ_FILL);
	for (u32 node = 1; node <= HOSTS; node++)
		if (node != 3)
			host(node)->r.accepted = c->request.rec;
	host(4)->missing_since = c->now;

	host(3)->r.is_writing = true;
	leader_run(c);
	CHECK(c->step == REQ_FILL);

	host(3)->r.is_writing = false;
	leader_run(c);
	CHECK(c->step == REQ_NONE);
	CHECK(!strcmp(last_line, "attempt 3 at view 5 failed: host 4 does not respond"));
}

/* Host 5 has promised an attempt that admits it. Returns its report. */
static struct report *lead_admission(void)
{
	struct report *joiner;

	start(HOSTS - 1, true);
	c->plan.role[HOSTS - 1] = ROLE_JOINS;
	for (u16 i = 0; i < HOSTS - 1; i++)
		c->plan.role[i] = ROLE_STAYS;
	c->request.rec.number = 5;
	c->request.rec.attempt = 3;
	enter_step(REQ_PREPARE);

	joiner = &host(HOSTS)->r;
	joiner->number = 5;
	joiner->attempt = 3;
	joiner->leader = 1;
	joiner->phase = DMRING_PHASE_PREPARED;
	return joiner;
}

TEST(a_running_ring_is_not_stopped_for_a_joining_host_whose_promise_was_slow)
{
	struct report *joiner = lead_admission();

	joiner->write_ms = SLOW_WRITE_MS;
	leader_run(c);
	CHECK(c->step == REQ_PREPARE);

	joiner->write_ms++;
	leader_run(c);
	CHECK(c->step == REQ_NONE);
	CHECK(!strcmp(last_line, "attempt 3 at view 5 failed: host 5 has a slow disk"));
}

TEST(a_failed_admission_does_not_hide_the_next_exclusion_from_the_log)
{
	lead_admission()->write_ms = SLOW_WRITE_MS + 1;
	leader_run(c);
	CHECK(c->step == REQ_NONE);

	host(4)->r.leaves = true;
	leader_run(c);
	c->now = leader_due(c);
	leader_run(c);
	CHECK(c->step == REQ_PREPARE && strstr(last_line, "excluding host 4 (drained)"));
}

TEST_HARNESS_MAIN
