// SPDX-License-Identifier: GPL-2.0-only
/*
 * The maximum number of members, in a 2 GiB guest. All attach and map everything, one sends and all
 * receive. One more is rejected, and all leave.
 *
 *	       /--> member 0
 *	ring --+--> ...
 *	       \--> member 4095
 *
 * DMRING_MEMBERS: use fewer members and slots, at least eight
 * DMRING_SLEEPERS: use fewer than 300 sleeping members
 */
#include <sys/resource.h>

#include "../lib/fixture.h"
#include "../lib/traffic.h"

#define LEN	1000

/* dmring-host has this process's limit, and spends six descriptors on each member. */
static int most_members(void)
{
	struct rlimit files;

	ASSERT_EQ(0, getrlimit(RLIMIT_NOFILE, &files));
	return dmring_host() && files.rlim_max / 8 < DMRING_SLOTS_MAX ? files.rlim_max / 8 :
									DMRING_SLOTS_MAX;
}

TEST(four_thousand_members)
{
	const int members = rig_knob("DMRING_MEMBERS", most_members());
	const struct rlimit files = { members + 64, members + 64 };
	struct rig_member *m = calloc(members, sizeof(*m)), one_more = {};
	const char *name = add_ring(.slots = members);
	uint64_t begin, joined, passed;
	struct traffic t;
	char buf[LEN];
	int i, n;

	ASSERT_NE(NULL, m);
	ASSERT_EQ(0, setrlimit(RLIMIT_NOFILE, &files));
	traffic_init(&t, false);
	begin = rig_ms();
	for (i = 0; i < members; i++) {
		ASSERT_EQ(0, rig_join(&m[i], name, 0)) TH_LOG("member %d", i);
		ASSERT_EQ(i, (int)m[i].at.id);
	}
	joined = rig_ms();
	EXPECT_EQ(members, (int)rig_ring_get(name, DMRING_A_RING_MEMBERS));
	EXPECT_EQ(-EUSERS, rig_attach(&one_more, name, 0));
	/* each member sends to all */
	for (n = 0; n < 8; n++) {
		traffic_make(buf, LEN, 1, n);
		ASSERT_EQ(0, rig_send(&m[(n + 1) * members / 8 - 1], buf, LEN));
	}
	for (i = 0; i < members; i++) {
		for (n = 0; n < 8; n++) {
			ASSERT_EQ(LEN, rig_get_wait(&m[i], buf, LEN, 10000)) TH_LOG("member %d", i);
			traffic_see(&t, buf, LEN);
		}
		traffic_sent(&t, 1, 8);
		ASSERT_TRUE(traffic_clean(&t)) TH_LOG("member %d: %s", i, traffic_text(&t));
		traffic_free(&t);
		traffic_init(&t, false);
	}
	passed = rig_ms();
	for (i = 0; i < members; i++)
		rig_leave(&m[i]);
	EXPECT_TRUE(rig_within(20000, rig_ring_get(name, DMRING_A_RING_MEMBERS) == 0));
	TH_LOG("attach %zu ms, 8 messages to all %zu ms, leave %zu ms", (size_t)(joined - begin),
	       (size_t)(passed - joined), (size_t)(rig_ms() - passed));
}

/* One message wakes hundreds of sleeping members. */
#define SLEEPERS	300

static const char *ring_name;

static int sleeper(void *arg)
{
	struct rig_member m = {};
	char buf[8];

	if (rig_join(&m, ring_name, 0))
		return 1;
	return rig_get_wait(&m, buf, sizeof(buf), 60000) != 4;
}

TEST(three_hundred_sleepers)
{
	const int sleepers = rig_knob("DMRING_SLEEPERS", SLEEPERS);
	struct rig_member m = {};
	pid_t pid[SLEEPERS];
	int i;

	ASSERT_GE(SLEEPERS, sleepers);
	ring_name = add_ring();
	ASSERT_EQ(0, rig_join(&m, ring_name, DMRING_ATTACH_SEND_ONLY));
	for (i = 0; i < sleepers; i++)
		pid[i] = rig_child(sleeper, NULL);
	ASSERT_TRUE(rig_within(60000, rig_ring_get(ring_name, DMRING_A_RING_MEMBERS) ==
			       sleepers + 1U));
	for (i = 0; i < sleepers; i++)
		ASSERT_TRUE(rig_within(60000, rig_is_waiting(pid[i])));
	ASSERT_EQ(0, rig_send(&m, "wake", 4));
	for (i = 0; i < sleepers; i++)
		EXPECT_EQ(0, rig_wait(pid[i])) TH_LOG("sleeper %d", i);
}

TEST_HARNESS_MAIN
