// SPDX-License-Identifier: GPL-2.0-only
/*
 * The plans of host 2's coordinator in cases that the simulator lacks or rarely reaches. The
 * kernel, the clock and the other hosts are mocked.
 */
#include "idle.h"
#include "services/ringd/core/report.h"
#include "services/ringd/core/internal.h"
#include "../../lib/kself.h"

static const struct persistent_state of_two = {
	.id = 7, .cluster_id = 5, .node = 2,
	.view = { .number = 4, .quorum = true, .count = 2, .self = 1, .node = { 1, 2 },
		  .inc = { 11, 12 } },
};

static struct coordinator *c;
static bool rebooted;
static bool closed;
static u8 phase;
static u64 probe_timeout;	/* of the last probe */
static u32 requested;	/* a bit for each node ID that was sent a request */

static int get_view(void *host, struct kernel_view *k)
{
	*k = (struct kernel_view){
		.view = of_two.view, .inc = 12, .fresh = rebooted, .closed = closed, .phase = phase,
	};
	return 0;
}

static int prepare(void *host, u32 number, u32 attempt, bool joins)
{
	requested |= 1 << 2;
	return 0;
}

static void request(void *host, u32 node, const struct step_request *req)
{
	requested |= 1 << node;
}

static void probe(void *host, u32 node, u64 timeout)
{
	probe_timeout = timeout;
}

static const struct coordinator_ops ops = {
	.votes = { .get_view = get_view, .prepare = prepare, .store = idle_store },
	.report = idle_report, .request = request, .probe = probe, .log = idle_log,
};

/* Host 1 is not configured; it is known only from the state file. */
static void start(const struct persistent_state *m, bool boots)
{
	const struct coordinator_cfg cfg = { .dead = 150 * DMRING_NS_PER_MS };

	rebooted = boots;
	closed = false;
	phase = DMRING_PHASE_RUN;
	requested = 0;
	CHECK(!coordinator_init(c, DMRING_HOSTS_MAX, &cfg, &ops, NULL, m, 1));
	coordinator_run(c, 1);
}

static void seconds_pass(void)
{
	while (c->now < 5000 * DMRING_NS_PER_MS)
		coordinator_run(c, c->due);
}

static enum plan_action plan(void)
{
	rules_plan(c, &c->plan);
	return c->plan.action;
}

TEST(a_voter_can_be_removed_only_once_it_is_missing)
{
	start(&of_two, false);
	CHECK(coordinator_remove(c, 1) == -EBUSY && coordinator_remove(c, 2) == -EBUSY);
	CHECK(!c->known[0].removed && !c->known[1].removed);
	seconds_pass();
	CHECK(plan() == PLAN_WAIT);
	CHECK(roster_needs(c, 0));
	CHECK(!coordinator_remove(c, 1) && plan() == PLAN_CHANGE);
}

TEST(the_last_remaining_host_of_a_view_can_be_removed)
{
	struct dmring_view_record rec;
	struct persistent_state m = of_two;

	m.accepted = (struct dmring_view_record){
		.number = 5, .attempt = 1, .prev = 4, .count = 1,
		.host = { { .node = 1, .inc = 11, .stays = true } },
	};
	start(&m, true);
	seconds_pass();
	CHECK(plan() == PLAN_WAIT && strstr(c->plan.wait_reason, "waiting for host 1"));
	CHECK(!coordinator_remove(c, 1) && plan() == PLAN_CHANGE);
	record_build(c, &c->plan, &rec);
	CHECK(rec.count == 1 && rec.host[0].node == 2);
}

TEST(a_drained_host_is_not_silent_and_no_view_is_tried_if_all_are_drained)
{
	const struct report r = {
		.node = 1, .cluster_id = 5, .live = true, .leaves = true, .view = of_two.view,
	};
	struct dmring_view_record rec;

	start(&of_two, false);
	coordinator_on_report(c, &r, false, c->now);
	CHECK(plan() == PLAN_CHANGE);
	record_build(c, &c->plan, &rec);
	CHECK(rec.count == 1 && rec.cut[0].node == 1 && !rec.cut[0].reason);
	coordinator_set_leaving(c, true);
	coordinator_run(c, c->now);
	CHECK(plan() == PLAN_WAIT && strstr(c->plan.wait_reason, "all hosts are leaving"));
}

TEST(a_running_host_that_sends_no_report_blocks_the_first_view)
{
	const struct persistent_state m = {
		.id = 7, .node = 2,
		.view = { .number = 1, .count = 3, .self = 1, .node = { 1, 2, 3 } },
	};
	const struct report r = {
		.node = 3, .view = m.view, .probes = 1, .probe = { { 2, PROBE_OK } },
	};

	start(&m, true);
	seconds_pass();
	coordinator_on_report(c, &r, false, c->now);
	coordinator_run(c, c->now);
	CHECK(plan() == PLAN_WAIT && strstr(c->plan.wait_reason, "testing the links"));
	coordinator_on_probe(c, 3, PROBE_OK, c->now);
	coordinator_run(c, c->now);
	CHECK(plan() == PLAN_CHANGE);
	c->known[0].non_reporting = true;
	CHECK(plan() == PLAN_WAIT && strstr(c->plan.wait_reason, "host 1, which is running"));
	CHECK(!coordinator_remove(c, 1) && plan() == PLAN_CHANGE);
}

static const struct persistent_state only_seed = {
	.id = 7, .node = 2, .view = { .number = 1, .count = 1, .node = { 2 } },
};

TEST(a_host_without_state_gives_a_running_ring_time_to_find_it)
{
	start(&only_seed, true);
	c->founding.wait = 7000 * DMRING_NS_PER_MS;
	seconds_pass();
	CHECK(!requested && !founding_order(c, c->now));
	CHECK(plan() == PLAN_WAIT && strstr(c->plan.wait_reason, "7 seconds"));

	c->now = c->founding.since + c->founding.wait;
	CHECK(plan() == PLAN_CHANGE);
}

TEST(manual_founding_needs_an_order_which_expires)
{
	start(&only_seed, true);
	c->founding.manual = true;
	seconds_pass();
	CHECK(!requested && plan() == PLAN_WAIT && founding_needs_order(c));
	CHECK(!founding_order(c, c->now) && plan() == PLAN_CHANGE);

	c->now += 3000 * DMRING_NS_PER_MS;
	CHECK(plan() == PLAN_WAIT);

	start(&of_two, true);
	c->founding.manual = true;
	CHECK(!founding_needs_order(c) && founding_order(c, c->now) == -EEXIST);
}

TEST(a_host_that_has_heard_of_the_ring_founds_none_when_it_is_cut_off)
{
	const struct report r = { .node = 1, .cluster_id = 5, .live = true, .view = of_two.view };

	start(&only_seed, true);
	c->founding.open = true;
	coordinator_on_report(c, &r, false, c->now);
	CHECK(founding_order(c, c->now) == -EEXIST);

	seconds_pass();
	CHECK(!requested && plan() == PLAN_WAIT && strstr(c->plan.wait_reason, "host 1, which"));
	CHECK(!founding_order(c, c->now) && plan() == PLAN_CHANGE);
}

TEST(a_replacement_does_not_inherit_flap_damping)
{
	struct report r = { .node = 1, .id = 8, .view = of_two.view };

	start(&of_two, false);
	coordinator_on_report(c, &r, false, c->now);
	c->known[0].damped_until = NEVER;
	coordinator_on_report(c, &r, false, c->now);
	CHECK(c->known[0].damped_until == NEVER);

	r.id++;
	coordinator_on_report(c, &r, false, c->now);
	CHECK(!c->known[0].damped_until);
}

/* Host 1 has accepted view 4, and has missed its install step. */
TEST(a_host_that_cannot_hear_the_leader_is_not_waited_for)
{
	struct report r = {
		.node = 1, .cluster_id = 5, .live = true, .inc = 11, .view = of_two.view,
		.accepted = { .number = 4, .attempt = 1, .prev = 3, .count = 2,
			      .host = { { 1, true, 11 }, { 2, true, 12 } } },
	};

	r.view.number = 3;
	start(&of_two, false);
	coordinator_on_report(c, &r, false, c->now);
	CHECK(plan() == PLAN_WAIT && strstr(c->plan.wait_reason, "reports from all hosts"));
	r.miss[r.misses++] = 2;
	coordinator_on_report(c, &r, false, c->now);
	CHECK(plan() == PLAN_WAIT && strstr(c->plan.wait_reason, "no quorum"));
}

/* The record of view 7 has replaced whatever this host had accepted for view 5. */
TEST(a_host_that_has_accepted_a_later_view_has_no_vote_after_a_reboot)
{
	struct persistent_state m = of_two;

	m.accepted = (struct dmring_view_record){ .number = 7, .attempt = 1, .prev = 6 };
	m.next_cluster_id = m.cluster_id;
	start(&m, true);
	CHECK(c->known[c->self].r.gave_up);
	m.accepted.number = 5;
	start(&m, true);
	CHECK(!c->known[c->self].r.gave_up);
}

TEST(a_host_with_other_voters_delays_quorum_majority)
{
	struct report r = { .node = 1, .cluster_id = 5, .live = true, .view = of_two.view };

	start(&of_two, false);
	r.wants = quorum_wanted(c);
	c->cfg.voters = (struct voters){ 2, { 1, 2 } };
	coordinator_on_report(c, &r, false, c->now);
	CHECK(plan() == PLAN_NONE);

	r.wants = voters_hash(&c->cfg.voters);
	coordinator_on_report(c, &r, false, c->now);
	coordinator_run(c, c->now);
	CHECK(plan() == PLAN_CHANGE && c->plan.next_voters.count == 2);
}

/* Host 3 has passed all probes. Its ringd then answers no request. */
static const struct report probed_joiner = {
	.node = 3, .view.number = 1, .probes = 2, .probe = { { 1, PROBE_OK }, { 2, PROBE_OK } },
};

/* Hosts 1 and 2 run, and host 3 wants to join. Returns when host 2 has sent a request. */
static void await_request(const struct report *joiner)
{
	struct report member = { .node = 1, .cluster_id = 5, .live = true, .closed = true,
				 .inc = 11, .view = of_two.view,
				 .probes = 1, .probe = { { 3, PROBE_OK } } };
	int runs;

	closed = true;
	requested = 0;
	for (runs = 0; runs < 1000 && !requested; runs++) {
		coordinator_on_report(c, &member, false, c->due);
		coordinator_on_report(c, joiner, false, c->now);
		coordinator_on_probe(c, 3, PROBE_OK, c->now);
		coordinator_kernel_changed(c);
		coordinator_run(c, c->now);
	}
}

TEST(a_request_of_an_earlier_attempt_does_not_count_as_ignored)
{
	struct report joiner = probed_joiner;

	start(&of_two, false);
	phase = DMRING_PHASE_PREPARED;
	await_request(&joiner);
	/* The attempt fails at once for another reason, and the next one begins much later. */
	c->step = REQ_NONE;
	c->retry_at = c->now + 2000 * DMRING_NS_PER_MS;
	await_request(&joiner);
	CHECK(c->step == REQ_PREPARE && c->now >= c->retry_at);
	CHECK(!detector_is_deaf(c, &c->known[roster_index(c, 3)]));
}

TEST(a_joining_host_is_prepared_before_the_running_hosts)
{
	struct report joiner = probed_joiner;

	start(&of_two, false);
	await_request(&joiner);
	coordinator_run(c, c->resend_at);
	CHECK(c->step == REQ_PREPARE && requested == 1 << 3);
	joiner.phase = DMRING_PHASE_PREPARED;
	joiner.number = 5;
	joiner.attempt = c->attempt;
	joiner.leader = 2;
	coordinator_on_report(c, &joiner, false, c->now);
	coordinator_run(c, c->resend_at);
	CHECK(requested == (1 << 1 | 1 << 2 | 1 << 3));
}

/* Host 1 is silent. The other hosts count it, so its removal must not outlast the outage. */
TEST(a_voter_is_removed_only_while_the_ring_lacks_a_quorum)
{
	struct persistent_state m = of_two;

	m.voters = (struct voters){ 3, { 1, 2, 3 } };
	start(&m, false);
	seconds_pass();
	CHECK(!coordinator_remove(c, 3) && plan() == PLAN_WAIT && c->known[2].removed);
	closed = true;
	coordinator_kernel_changed(c);
	coordinator_run(c, c->now);
	coordinator_run(c, c->now);
	CHECK(!c->known[2].removed && coordinator_remove(c, 3) == -EPERM);
}

/* Host 1 is the only voter, and is drained. */
TEST(a_host_without_a_vote_does_not_change_the_rule_for_drained_voters)
{
	struct report r = { .node = 1, .cluster_id = 5, .live = true, .leaves = true, .inc = 11,
			    .view = of_two.view, .voters = { 1, { 1 } } };
	struct persistent_state m = of_two;
	int no_peers;

	m.voters = r.voters;
	r.wants = voters_hash(&r.voters);
	for (no_peers = 0; no_peers < 2; no_peers++) {
		start(&m, false);
		c->cfg.no_peers = no_peers;
		coordinator_on_report(c, &r, false, c->now);
		coordinator_run(c, c->now);
		CHECK(plan() == PLAN_NONE && c->plan.role[0] == ROLE_STAYS);
	}
	CHECK(c->known[c->self].r.wants == WANTS_ANY);
}

/* Answers the next probe of host 3 as a path would on which it takes 600 ms. */
static void answer_slowly(void)
{
	const struct report joiner = { .node = 3, .view = { .number = 1 } };
	const u64 slow = 600 * DMRING_NS_PER_MS;
	int runs;

	for (runs = 0, probe_timeout = 0; runs < 1000 && !probe_timeout; runs++) {
		coordinator_on_report(c, &joiner, false, max(c->due, c->now));
		coordinator_run(c, c->now);
	}
	coordinator_on_probe(c, 3, probe_timeout < slow ? PROBE_TIMEOUT : PROBE_OK,
			     c->now + min(probe_timeout, slow));
}

TEST(probes_keep_passing_on_a_slow_path)
{
	int n;

	start(&of_two, false);
	answer_slowly();
	for (n = 0; n < 5; n++) {
		answer_slowly();
		CHECK(c->known[2].probe.result == PROBE_OK);
	}
}

TEST(a_report_of_128_hosts_fits_into_a_message)
{
	static struct report r = { .node = 1, .live = true, .wants = 7, .view.number = 4,
				   .accepted = { .number = 5, .attempt = 1, .prev = 4,
						 .sequencer = 1 } };
	static struct message m;
	u8 buf[MESSAGE_MAX];
	u32 node;

	for (node = 1; node <= DMRING_HOSTS_MAX; node++) {
		r.view.node[r.view.count++] = node;
		r.accepted.host[r.accepted.count++] = (struct dmring_next_host){ node, true, node };
		r.accepted.cut[r.accepted.cuts++].node = node;
		r.voters.node[r.voters.count++] = node;
		r.next_voters.node[r.next_voters.count++] = node;
		r.probe[r.probes++] = (struct probe_report){ node, PROBE_MTU, true };
	}
	CHECK(!message_get(buf, message_put_report(buf, &r, false), &m));
	CHECK(m.report.probes == DMRING_HOSTS_MAX && m.report.probe[DMRING_HOSTS_MAX - 1].lasting);
	CHECK(voters_same(&m.report.next_voters, &r.next_voters));
}

/* ringd was stopped for an hour while a probe was in flight. */
TEST(a_stopped_ringd_does_not_take_a_path_for_slow)
{
	struct report joiner = { .node = 3, .view = { .number = 1 } };

	start(&of_two, false);
	coordinator_on_report(c, &joiner, false, c->now);
	coordinator_run(c, c->now);
	CHECK(c->known[2].probe.running);
	coordinator_on_probe(c, 3, PROBE_OK, 3600000 * DMRING_NS_PER_MS);
	coordinator_run(c, c->now);
	CHECK(c->known[2].probe.result == PROBE_OK && c->round < 10 * DMRING_NS_PER_MS);
}

/* Host 1 would win this tie with dynamic quorum. */
TEST(half_of_the_voters_are_no_majority)
{
	struct report other = { .node = 1, .cluster_id = 5, .wants = 7, .view = of_two.view };
	static struct plan p = {
		.voters = { .count = 4, .node = { 1, 2, 3, 4 } },
		.role = { ROLE_VOTES, ROLE_VOTES },
	};

	start(&of_two, false);
	coordinator_on_report(c, &other, false, c->now);
	p.base = of_two.view;
	CHECK(quorum_spare_votes(c, &p) == -1);
	p.voters.count = 3;
	CHECK(quorum_spare_votes(c, &p) == 0);
}

/* With order fifo, the base is always 0. */
TEST(records_with_the_same_hosts_and_different_cuts_differ)
{
	static struct dmring_view_record a = {
		.number = 5, .count = 1, .host = { { .node = 2, .inc = 12, .stays = true } },
		.cuts = 2, .cut = { { .node = 1, .seq = 7 }, { .node = 2 } },
	}, b;

	b = a;
	b.attempt = 3;
	CHECK(report_same_record(&a, &b));
	b.cut[0].seq++;
	CHECK(!report_same_record(&a, &b));
}

int main(int argc, char **argv)
{
	c = malloc(coordinator_size(DMRING_HOSTS_MAX));
	return test_harness_run(argc, argv);
}
