// SPDX-License-Identifier: GPL-2.0-only
/*
 * When a drained host may leave. The kernel and the other hosts' reports are mocked.
 *
 *	host 1 ---> host 2 (drained) ---> host 3 ---> host 4 ---> host 1
 *
 * Host 1 is the last on the ring to get host 2's messages, but the first to get express copies.
 */
#include "idle.h"
#include "services/ringd/ring/managed-ring.h"
#include "../../lib/kself.h"

#define HOSTS	4
#define SELF	1	/* index in the view */
#define SENT	10	/* the number of host 2's last message */

static const struct persistent_state state = {
	.id = 7, .cluster_id = 5, .node = 2,
	.view = { .number = 4, .quorum = true, .count = HOSTS, .self = SELF,
		  .node = { 1, 2, 3, 4 }, .inc = { 11, 12, 13, 14 } },
};

static int get_view(void *host, struct kernel_view *k)
{
	*k = (struct kernel_view){
		.view = state.view, .inc = 12, .closed = true, .have[SELF] = SENT,
	};
	return 0;
}

static const struct coordinator_ops ops = {
	.votes = { .get_view = get_view, .store = idle_store },
	.report = idle_report, .probe = idle_probe, .log = idle_log,
};

FIXTURE(drain) {
	struct coordinator *c;
	struct drain drain;
};

FIXTURE_SETUP(drain)
{
	const struct coordinator_cfg cfg = { .dead = 150 * DMRING_NS_PER_MS };

	self->c = malloc(coordinator_size(HOSTS));
	ASSERT_EQ(0, coordinator_init(self->c, HOSTS, &cfg, &ops, NULL, &state, 1));

	coordinator_run(self->c, 1);
	self->drain.since = 1;
}

FIXTURE_TEARDOWN(drain)
{
	free(self->c);
}

/* Host @node reports that it has host 2's messages up to number @have. */
static void report(struct coordinator *c, u32 node, u64 have)
{
	struct report r = {
		.node = node, .cluster_id = state.cluster_id, .live = true, .view = state.view,
		.have[SELF] = have,
	};

	r.view.self = node - 1;
	coordinator_on_report(c, &r, false, c->now);
}

static void expect_wait_for(FIXTURE_DATA(drain) *self, u32 late)
{
	for (u32 node = 1; node <= HOSTS; node++)
		if (node != state.node)
			report(self->c, node, node == late ? SENT - 1 : SENT);
	EXPECT_FALSE(drain_is_done(&self->drain, self->c));

	report(self->c, late, SENT);
	EXPECT_TRUE(drain_is_done(&self->drain, self->c));
}

TEST_F(drain, waits_for_the_predecessor)
{
	expect_wait_for(self, 1);
}

TEST_F(drain, waits_for_the_successor)
{
	expect_wait_for(self, 3);
}

TEST_F(drain, waits_for_a_host_that_is_no_neighbour)
{
	expect_wait_for(self, 4);
}

TEST_F(drain, waits_for_a_silent_ringd_only_on_the_predecessor)
{
	report(self->c, 3, SENT);
	EXPECT_FALSE(drain_is_done(&self->drain, self->c));

	report(self->c, 1, SENT);
	EXPECT_TRUE(drain_is_done(&self->drain, self->c));
}

TEST_F(drain, waits_until_the_kernel_has_no_unconfirmed_message)
{
	struct kernel_view *k = &self->c->votes.k;

	k->tracks_senders = true;
	k->drained = true;
	k->unconfirmed = true;
	k->stable = SENT;
	EXPECT_FALSE(drain_is_done(&self->drain, self->c));

	k->unconfirmed = false;
	k->have[SELF]++;
	EXPECT_FALSE(drain_is_done(&self->drain, self->c));

	/* Requests and events may follow for ever. */
	k->stable++;
	k->have[SELF]++;
	EXPECT_TRUE(drain_is_done(&self->drain, self->c));
}

TEST_F(drain, stops_the_senders_until_the_host_is_in_a_running_view)
{
	const struct drain cancelled = { };

	EXPECT_TRUE(drain_stops_senders(&self->drain, self->c, false));
	EXPECT_FALSE(drain_stops_senders(&cancelled, self->c, true));

	self->c->votes.k.closed = false;
	EXPECT_TRUE(drain_stops_senders(&cancelled, self->c, true));
	EXPECT_FALSE(drain_stops_senders(&cancelled, self->c, false));
}

/*
 * Jobs, on two rings that are drained together
 */

#define SECONDS(n)	((n) * 1000 * DMRING_NS_PER_MS)

FIXTURE(jobs) {
	struct daemon daemon;
	struct managed_ring ring[2];
};

FIXTURE_SETUP(jobs)
{
	const struct coordinator_cfg cfg = { .dead = 150 * DMRING_NS_PER_MS };

	for (struct managed_ring *mr = self->ring; mr < self->ring + 2; mr++) {
		mr->daemon = &self->daemon;
		mr->c = malloc(coordinator_size(HOSTS));
		ASSERT_EQ(0, coordinator_init(mr->c, HOSTS, &cfg, &ops, NULL, &state, 1));
		coordinator_run(mr->c, 1);

		mr->drain.is_ordered = true;
		drain_follow(mr);
	}
}

FIXTURE_TEARDOWN(jobs)
{
	free(self->ring[0].c);
	free(self->ring[1].c);
}

/* Returns whether the senders must stop after the kernel has reported these jobs. */
static bool stops_with(struct managed_ring *mr, u32 own, u32 held, u64 now)
{
	const struct kernel_view k = {
		.tracks_senders = true, .jobs_drained = true, .jobs_own = own, .jobs_held = held,
	};

	drain_note_jobs(mr, &k, now);
	return drain_stops_senders(&mr->drain, mr->c, false);
}

TEST_F(jobs, of_any_ring_keep_the_senders_running)
{
	struct managed_ring *idle = &self->ring[0], *busy = &self->ring[1];

	EXPECT_FALSE(stops_with(idle, 0, 0, 1));
	EXPECT_FALSE(stops_with(busy, 3, 0, 1));
	EXPECT_FALSE(stops_with(busy, 0, 1, SECONDS(60)));
	EXPECT_FALSE(stops_with(idle, 0, 0, SECONDS(60)));
	EXPECT_TRUE(drain_awaits_jobs(idle));

	EXPECT_TRUE(stops_with(busy, 0, 0, SECONDS(61)));
	EXPECT_TRUE(drain_stops_senders(&idle->drain, idle->c, false));
	EXPECT_FALSE(drain_awaits_jobs(idle));
}

TEST_F(jobs, of_a_ring_that_is_drained_later_resume_the_senders)
{
	struct managed_ring *early = &self->ring[0], *late = &self->ring[1];

	late->drain.is_ordered = false;
	drain_follow(late);
	EXPECT_TRUE(stops_with(early, 0, 0, 1));

	late->drain.is_ordered = true;
	drain_follow(late);
	EXPECT_FALSE(stops_with(late, 0, 1, 2));
	EXPECT_FALSE(stops_with(early, 0, 0, 2));
}

TEST_F(jobs, of_a_stuck_queue_group_stop_the_senders_ever_more_rarely)
{
	struct managed_ring *idle = &self->ring[0], *group = &self->ring[1];

	stops_with(idle, 0, 0, 1);
	EXPECT_FALSE(stops_with(group, 3, 0, 1));
	EXPECT_FALSE(stops_with(group, 4, 1, 1));
	EXPECT_TRUE(stops_with(group, 5, 0, SECONDS(1)));
	EXPECT_TRUE(stops_with(group, 5, 0, SECONDS(5)));

	EXPECT_FALSE(stops_with(group, 5, 0, SECONDS(6)));
	EXPECT_FALSE(stops_with(idle, 0, 0, SECONDS(6)));
	EXPECT_FALSE(stops_with(group, 6, 0, SECONDS(15)));
	EXPECT_TRUE(stops_with(group, 7, 0, SECONDS(16)));

	EXPECT_FALSE(stops_with(group, 7, 0, SECONDS(21)));
	EXPECT_FALSE(stops_with(group, 8, 0, SECONDS(40)));
	EXPECT_TRUE(stops_with(group, 9, 0, SECONDS(41)));
}

TEST_F(jobs, of_a_forced_or_cancelled_drain_delay_no_other_ring)
{
	struct managed_ring *idle = &self->ring[0], *busy = &self->ring[1];

	stops_with(idle, 0, 0, 1);
	stops_with(busy, 3, 1, 1);
	drain_force(busy);
	EXPECT_FALSE(drain_awaits_jobs(idle));

	busy->drain.is_ordered = false;
	drain_follow(busy);
	EXPECT_FALSE(drain_stops_jobs(&busy->drain));
	EXPECT_TRUE(stops_with(idle, 0, 0, 2));
}

TEST_HARNESS_MAIN
