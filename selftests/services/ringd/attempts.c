// SPDX-License-Identifier: GPL-2.0-only
/* A leader's attempt at a view change: which record it proposes, and when it gives up */
#include "five-hosts.h"

/* Host 1 has just requested @step for c->request.rec, and repeats no request. */
static void enter_step(u8 step)
{
	c->request.cluster_id = c->votes.disk.cluster_id;
	c->request.voters = c->plan.next_voters;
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

static void promise(u32 node)
{
	struct report *r = &host(node)->r;

	r->number = 5;
	r->attempt = c->attempt;
	r->leader = 1;
	r->phase = DMRING_PHASE_PREPARED;
}

static void vote(u32 node, struct dmring_view_record rec, u32 attempt)
{
	rec.attempt = attempt;
	host(node)->r.accepted = rec;
	host(node)->r.next_voters = c->plan.next_voters;
}

/* All hosts have promised. Returns a record that differs from the one that host 1 would build. */
static struct dmring_view_record get_promises(void)
{
	struct dmring_view_record other;

	lead_step(REQ_PREPARE);
	for (u32 node = 1; node <= HOSTS; node++)
		promise(node);

	other = c->request.rec;
	other.cut[1].seq = 7;
	return other;
}

TEST(a_leaving_host_gives_up_its_read_lease_with_its_promise)
{
	get_promises();
	leader_run(c);
	CHECK(c->step == REQ_FILL && c->request.all_prepared);
}

TEST(a_restarted_host_cannot_give_up_its_old_read_lease)
{
	get_promises();
	host(5)->r.live = false;
	leader_run(c);
	CHECK(c->step == REQ_FILL && !c->request.all_prepared);
}

TEST(a_host_that_takes_no_part_keeps_its_read_lease)
{
	get_promises();
	c->plan.role[4] = ROLE_NONE;
	leader_run(c);
	CHECK(c->step == REQ_FILL && !c->request.all_prepared);
}

TEST(a_new_record_is_filled_before_any_host_is_asked_to_vote)
{
	get_promises();
	host(3)->r.have[1] = 9;
	leader_run(c);
	CHECK(c->step == REQ_FILL && c->request.rec.cut[1].seq == 9);

	for (u32 node = 1; node <= 3; node++)
		host(node)->r.complete = true;
	leader_run(c);
	CHECK(c->step == REQ_FILL);

	host(4)->r.complete = true;
	leader_run(c);
	CHECK(c->step == REQ_VOTE);
}

TEST(the_promises_decide_on_the_record_whatever_the_hosts_have_received)
{
	struct dmring_view_record earlier = get_promises(), later = earlier;

	later.cut[1].seq++;
	c->attempt = 6;
	for (u32 node = 1; node <= HOSTS; node++)
		promise(node);
	vote(2, earlier, 2);
	vote(5, later, 4);
	host(4)->r.have[1] = 9;

	leader_run(c);
	CHECK(c->step == REQ_VOTE && c->request.rec.attempt == 6);
	CHECK(report_same_record(&c->request.rec, &later));
}

TEST(no_record_is_chosen_if_the_hosts_that_have_promised_have_lost_their_votes)
{
	get_promises();
	for (u32 node = 3; node <= HOSTS; node++) {
		c->plan.role[node - 1] = ROLE_VOTES;
		host(node)->r.gave_up = true;
	}

	leader_run(c);
	CHECK(c->step == REQ_NONE);
}

/* The hosts 1 to @voters vote, and the others go missing. Each run gives up on one host. */
static void vote_with_only(u32 voters)
{
	lead_step(REQ_VOTE);
	for (u32 node = 1; node <= voters; node++)
		vote(node, c->request.rec, c->attempt);
	for (u32 node = voters + 1; node <= HOSTS; node++)
		host(node)->missing_since = c->now;

	for (int run = 0; run < 3; run++)
		leader_run(c);
}

TEST(the_vote_needs_only_a_quorum)
{
	vote_with_only(3);
	CHECK(c->step == REQ_INSTALL);
}

TEST(the_vote_fails_without_a_quorum)
{
	vote_with_only(2);
	CHECK(c->step == REQ_NONE && c->tries == 1);
}

TEST(a_host_that_has_restarted_its_ringd_before_its_vote_is_asked_in_a_new_attempt)
{
	lead_step(REQ_VOTE);
	for (u32 node = 1; node <= HOSTS; node++) {
		promise(node);
		if (node != 4)
			vote(node, c->request.rec, c->attempt);
	}

	host(4)->r.leader = 0;
	leader_run(c);
	CHECK(c->step == REQ_NONE && c->tries == 1);
}

/* With dynamic quorum, no other participant may store the view. */
TEST(a_host_without_a_vote_is_asked_to_accept_an_earlier_record_that_lists_it)
{
	lead_step(REQ_VOTE);
	for (u32 node = 1; node <= HOSTS; node++)
		if (node != 4)
			vote(node, c->request.rec, c->attempt);

	host(4)->r.view.number = DMRING_VIEW_STATIC;
	leader_run(c);
	CHECK(c->step == REQ_VOTE);
}

/* Host 1 begins an attempt at a view without host 5. */
static void begin_beside_1_4(void)
{
	host(3)->r.is_1_4 = true;
	c->step = REQ_NONE;
	leader_run(c);
	c->now = max(c->now, leader_due(c));
	leader_run(c);
	CHECK(c->step == REQ_PREPARE);

	for (u32 node = 1; node <= HOSTS; node++)
		promise(node);
}

TEST(the_early_vote_of_a_host_of_release_1_4_does_not_end_the_fill)
{
	lead_step(REQ_FILL);
	vote(3, c->request.rec, 3);

	begin_beside_1_4();
	leader_run(c);
	CHECK(c->step == REQ_FILL && c->attempt == 5);
}

TEST(a_record_that_release_1_4_may_have_installed_gets_an_even_attempt)
{
	lead_step(REQ_FILL);
	begin_beside_1_4();
	for (u32 node = 1; node <= 4; node++)
		vote(node, c->request.rec, 3);
	leader_run(c);
	CHECK(c->step == REQ_NONE);

	begin_beside_1_4();
	leader_run(c);
	CHECK(c->step == REQ_VOTE && c->attempt == 6);
}

TEST(an_odd_attempt_needs_the_votes_of_all_its_hosts)
{
	lead_step(REQ_VOTE);
	c->attempt = 5;
	for (u32 node = 1; node <= HOSTS; node++)
		if (node != 4)
			vote(node, c->request.rec, c->attempt);

	host(4)->missing_since = c->now;
	leader_run(c);
	CHECK(c->step == REQ_NONE);
}

static void hang_disk_of_host_3(void)
{
	host(3)->r.write_ms = 5000;
	host(3)->r.is_writing = true;
	leader_run(c);
	CHECK(c->step == REQ_NONE);
}

TEST(a_failed_attempt_names_the_host_that_has_caused_it)
{
	lead_step(REQ_FILL);
	hang_disk_of_host_3();
	CHECK(!strcmp(last_line,
		      "attempt 4 at view 5 failed: host 3 did not complete the fill step"));
}

TEST(a_disk_that_hangs_in_the_install_step_neither_holds_the_leader_nor_fails_the_view)
{
	lead_step(REQ_INSTALL);
	vote(3, c->request.rec, c->attempt);
	hang_disk_of_host_3();
	CHECK(!strcmp(last_line, "no longer waiting for host 3 to confirm view 5"));
}

TEST(a_host_that_dies_after_its_fill_ends_the_attempt_while_others_lack_messages)
{
	lead_step(REQ_FILL);
	promise(4);
	host(4)->r.complete = true;
	leader_run(c);
	CHECK(c->step == REQ_FILL);

	host(4)->missing_since = c->now;
	leader_run(c);
	CHECK(c->step == REQ_NONE);
	CHECK(!strcmp(last_line, "attempt 4 at view 5 failed: host 4 does not respond"));
}

TEST(no_attempt_begins_while_another_participant_leads)
{
	start(HOSTS, true);
	host(5)->r.leaves = true;
	host(3)->r.leads = true;
	leader_run(c);
	CHECK(c->plan.action == PLAN_CHANGE && leader_due(c) == NEVER);

	host(3)->r.leads = false;
	c->now = leader_due(c);
	leader_run(c);
	CHECK(c->step == REQ_PREPARE);
}

/* Host 5 has promised an attempt that admits it. Returns its report. */
static struct report *lead_admission(void)
{
	start(HOSTS - 1, true);
	c->plan.role[HOSTS - 1] = ROLE_JOINS;
	for (u16 i = 0; i < HOSTS - 1; i++)
		c->plan.role[i] = ROLE_STAYS;
	c->plan.number = 5;
	c->request.rec.number = 5;
	c->request.rec.attempt = 4;
	enter_step(REQ_PREPARE);

	promise(HOSTS);
	return &host(HOSTS)->r;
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
	CHECK(!strcmp(last_line, "attempt 4 at view 5 failed: host 5 has a slow disk"));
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

/* With dynamic quorum, host 1 has restarted. Returns a plan whose last view comes from @rec. */
static struct plan miss_install(const struct dmring_view_record *rec)
{
	struct plan p = { .cluster_id = c->votes.disk.cluster_id };

	dmring_view_from_record(&p.base, 2, rec);
	host(1)->r.live = false;
	return p;
}

TEST(a_promise_gives_a_founder_its_vote_in_the_first_view)
{
	struct dmring_view_record rec;
	struct plan p;

	start(HOSTS, true);
	host(5)->r.leaves = true;
	rec = next_record();
	rec.number = DMRING_VIEW_STATIC + 1;
	p = miss_install(&rec);

	host(1)->r.cluster_id = 0;
	host(1)->r.view.number = DMRING_VIEW_STATIC;
	CHECK(!rules_is_behind(c, &p));

	host(1)->r.promised = rec.attempt;
	CHECK(rules_is_behind(c, &p));
}

TEST(a_joining_host_has_its_vote_although_it_has_stored_a_later_attempt_after_a_restart)
{
	struct dmring_view_record rec;
	struct plan p;

	start(HOSTS, true);
	host(5)->r.leaves = true;
	rec = next_record();
	p = miss_install(&rec);

	host(1)->r.cluster_id = 0;
	host(1)->r.view.number = DMRING_VIEW_STATIC;
	host(1)->r.accepted = rec;
	host(1)->r.accepted.host[0].inc++;
	CHECK(rules_is_behind(c, &p));

	host(1)->r.cluster_id = p.cluster_id + 1;
	CHECK(!rules_is_behind(c, &p));
}

TEST(a_drained_host_stores_the_view_without_it_after_its_restart)
{
	struct dmring_view_record rec;
	struct plan p;

	start(HOSTS, true);
	host(1)->r.leaves = true;
	rec = next_record();
	p = miss_install(&rec);
	CHECK(!rules_is_behind(c, &p));

	host(1)->r.accepted = rec;
	CHECK(rules_is_behind(c, &p));

	host(1)->r.live = true;
	CHECK(!rules_is_behind(c, &p));
}

TEST(a_host_of_release_1_4_is_told_to_abstain_only_if_it_has_other_messages)
{
	lead_step(REQ_VOTE);
	for (u32 node = 1; node <= HOSTS; node++) {
		promise(node);
		if (node != 4)
			vote(node, c->request.rec, c->attempt);
	}

	for (u64 have = 0; have <= 1; have++) {
		host(4)->r.have[1] = have;
		c->resend_at = c->now;
		leader_run(c);
		CHECK(c->step == REQ_VOTE && c->request.abstains == have);
	}
}

TEST(a_record_with_the_same_hosts_but_another_cut_is_not_the_chosen_one)
{
	struct dmring_view_record rec;
	struct plan p;

	start(HOSTS, true);
	host(5)->r.leaves = true;
	rec = next_record();
	p = miss_install(&rec);
	p.cut_hash = report_cut_hash(&rec);

	host(1)->r.accepted = rec;
	CHECK(rules_has_accepted_base(&p, &host(1)->r));

	host(1)->r.accepted.cut[1].seq++;
	CHECK(!rules_has_accepted_base(&p, &host(1)->r));
}

TEST_HARNESS_MAIN
