// SPDX-License-Identifier: GPL-2.0-only
/* How host 2 of three follows the steps that host 1 requests, with a mock kernel and disk */
#include "services/ringd/core/votes.h"
#include "../../lib/kself.h"

static const struct persistent_state initial = {
	.id = 7, .cluster_id = 5, .node = 2, .voters = { 3, { 1, 2, 3 } },
	.view = { .number = 4, .quorum = true, .count = 3, .self = 1, .node = { 1, 2, 3 },
		  .inc = { 11, 12, 13 } },
};

/* The next view lacks host 3, and ends with seven of its messages. */
static const struct dmring_view_record record = {
	.number = 5, .prev = 4, .sequencer = 1, .quorum = true,
	.count = 2, .host = { { 1, true, 11 }, { 2, true, 12 } },
	.cuts = 3, .cut = { { .node = 1 }, { .node = 2 }, { .node = 3, .seq = 7 } },
};

static struct kernel_view kernel;
static struct votes v;
static int install_error;
static bool abstains;

static int get_view(void *host, struct kernel_view *k)
{
	kernel.complete = kernel.phase == DMRING_PHASE_FILL && kernel.have[2] == 7;
	*k = kernel;
	return 0;
}

static int prepare(void *host, u32 number, u32 attempt, bool joins)
{
	CHECK(attempt > kernel.attempt && !joins);
	kernel.phase = DMRING_PHASE_PREPARED;
	kernel.number = number;
	kernel.attempt = attempt;
	return 0;
}

static int fill(void *host, const struct dmring_view_record *rec)
{
	CHECK(kernel.phase == DMRING_PHASE_PREPARED && rec->attempt == kernel.attempt);
	if (kernel.have[2] > rec->cut[2].seq)
		return -EINVAL;

	kernel.phase = DMRING_PHASE_FILL;
	kernel.record = *rec;
	return 0;
}

static bool is_all_prepared, got_all_prepared;	/* in the requests, and in the kernel */

static int install(void *host, u32 number, u32 attempt, bool all_prepared)
{
	CHECK(kernel.phase == DMRING_PHASE_FILL && attempt == kernel.attempt);
	CHECK(kernel.have[2] == 7);
	got_all_prepared = all_prepared;
	if (install_error)
		return install_error;

	kernel.phase = DMRING_PHASE_RUN;
	dmring_view_from_record(&kernel.view, 2, &kernel.record);
	return 0;
}

static int store(void *host, const struct persistent_state *ps)
{
	return 0;
}

/* Sends the request through the wire format. That of release 1.4 lacks the last two bytes. */
static int send_step(u8 step, u32 attempt, bool is_from_1_4)
{
	struct step_request req = {
		.step = step, .cluster_id = 5, .base = report_view_hash(&initial.view),
		.rec = record, .voters = initial.voters, .abstains = abstains,
		.all_prepared = is_all_prepared,
	};
	static struct message m;
	u8 buf[MESSAGE_MAX];

	req.rec.attempt = attempt;
	CHECK(!message_get(buf, message_put_request(buf, 1, &req) - 2 * is_from_1_4, &m));
	return votes_handle_request(&v, 1, &m.request);
}

static int request(u8 step, u32 attempt)
{
	return send_step(step, attempt, false);
}

/* The host has @have messages of host 3, and has promised attempt 2. */
static void start(u64 have)
{
	static const struct votes_ops ops = { get_view, prepare, fill, install, store };

	kernel = (struct kernel_view){ .view = initial.view, .inc = 12, .have[2] = have };
	CHECK(!votes_init(&v, &ops, NULL, &initial));
	CHECK(!request(REQ_PREPARE, 2));
}

static void expect_view_5(bool keeps_place)
{
	CHECK(v.disk.view.number == 5 && v.disk.view.count == 2 && v.disk.voters.count == 3);
	CHECK(v.cut_hash == report_cut_hash(&record));
	CHECK(votes_live(&v) == keeps_place && kernel.view.number == (keeps_place ? 5 : 4));
}

/* Returns what the kernel is told if only the request for the vote has the flag. */
static bool install_after_word(bool is_kernel_1_4)
{
	start(7);
	kernel.tracks_senders = !is_kernel_1_4;
	CHECK(!request(REQ_FILL, 2));

	is_all_prepared = true;
	CHECK(!request(REQ_VOTE, 2));
	is_all_prepared = false;

	CHECK(!votes_carry_out(&v));
	return got_all_prepared;
}

TEST(a_host_that_misses_the_install_request_still_knows_that_all_have_prepared)
{
	CHECK(install_after_word(false));
	CHECK(!install_after_word(true));
}

TEST(a_complete_fill_is_no_vote)
{
	start(7);
	CHECK(!request(REQ_FILL, 2) && v.k.complete && !v.disk.accepted.number);
	CHECK(request(REQ_INSTALL, 2) == -ESTALE);

	CHECK(!request(REQ_VOTE, 2) && report_same_record(&v.disk.accepted, &record));
	CHECK(!request(REQ_INSTALL, 2));
	expect_view_5(true);
}

TEST(a_promise_that_a_restart_has_kept_from_the_kernel_is_given_once_more)
{
	start(7);
	v.disk.promised = 4;
	CHECK(!request(REQ_PREPARE, 4) && kernel.attempt == 4);
	CHECK(request(REQ_PREPARE, 4) == -ESTALE);

	/* After a reboot, some leader may have counted it. */
	kernel = (struct kernel_view){ .view = initial.view, .fresh = true };
	CHECK(!votes_refresh(&v) && request(REQ_PREPARE, 4) == -ESTALE);
}

TEST(a_host_does_not_vote_below_its_promise)
{
	start(7);
	CHECK(!request(REQ_PREPARE, 4));
	CHECK(request(REQ_VOTE, 2) == -ESTALE && !v.disk.accepted.number);
}

TEST(the_record_of_an_earlier_attempt_is_installed_without_a_fill_step)
{
	start(7);
	CHECK(!request(REQ_VOTE, 2) && !request(REQ_INSTALL, 2));
	expect_view_5(true);
}

TEST(a_host_with_other_messages_votes_and_gives_up_its_place_only_for_the_chosen_record)
{
	for (u64 have = 6; have <= 8; have += 2) {
		start(have);
		CHECK(!request(REQ_VOTE, 2) && v.disk.accepted.number == 5 && votes_live(&v));
		CHECK(!request(REQ_INSTALL, 2));
		expect_view_5(false);
	}
}

TEST(a_host_keeps_its_place_while_its_readers_delay_the_install)
{
	start(7);
	install_error = -EAGAIN;
	CHECK(!request(REQ_VOTE, 2) && request(REQ_INSTALL, 2) == -EAGAIN && !votes_refresh(&v));

	install_error = 0;
	CHECK(!votes_carry_out(&v));
	expect_view_5(true);
}

TEST(a_host_whose_kernel_fails_to_install_gives_up_its_place_and_holds_back)
{
	start(7);
	install_error = -ENOMEM;
	CHECK(!request(REQ_VOTE, 2) && !request(REQ_INSTALL, 2) && v.fill_failed);
	expect_view_5(false);
}

TEST(a_leader_of_release_1_4_gets_the_vote_when_the_fill_is_complete)
{
	start(6);
	CHECK(!send_step(REQ_FILL, 2, true) && !v.disk.accepted.number);

	kernel.have[2] = 7;
	CHECK(!send_step(REQ_FILL, 2, true) && v.disk.accepted.number == 5);
	CHECK(!send_step(REQ_INSTALL, 2, true));
	expect_view_5(true);
}

TEST(a_leader_of_release_1_4_gets_the_vote_of_a_host_beyond_the_cut)
{
	start(8);
	CHECK(!send_step(REQ_FILL, 2, true) && !send_step(REQ_INSTALL, 2, true));
	expect_view_5(false);
}

TEST(a_leader_of_release_1_4_gets_an_earlier_vote_again_without_the_messages)
{
	start(6);
	CHECK(!request(REQ_VOTE, 2) && !send_step(REQ_PREPARE, 4, true));
	CHECK(!send_step(REQ_FILL, 4, true) && v.disk.accepted.attempt == 4);
}

TEST(a_leader_of_release_1_4_gets_the_vote_of_an_abstaining_host_without_a_fill)
{
	start(6);
	abstains = true;
	CHECK(!send_step(REQ_FILL, 2, true) && v.disk.accepted.number == 5);
	CHECK(kernel.phase == DMRING_PHASE_PREPARED);
}

TEST_HARNESS_MAIN
