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

TEST_HARNESS_MAIN
