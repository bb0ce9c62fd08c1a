// SPDX-License-Identifier: GPL-2.0-only
/*
 * What one user's members can take from other users between hosts. members.c has the cases of one
 * host, and call-limits.c those that need many requests.
 *
 *	host 1 (10.9.0.1) ------ veth ------ host 2 (10.9.0.2)     each a network namespace
 */
#include "hosts.h"

TEST_F(hosts, process_name_is_for_one_host)
{
	struct dmring *gateway;

	on(2);
	gateway = member(ALICE, "r");
	ASSERT_EQ(0, dmring_offer(gateway, "@0123456789abcdef", NULL));
	on(1);
	await_service(gateway, "@0123456789abcdef");
	EXPECT_EQ(-EACCES, dmring_offer(member(BOB, "r"), "@0123456789abcdef", NULL));
	EXPECT_CONTAINS(dmring_why(), "in use on another host");
	expect_served(member(CAROL, "r"), gateway, "@0123456789abcdef");
}

TEST_F(hosts, evicted_stranger_gets_no_remote_requests)
{
	struct dmring *bob, *client;
	struct rig_member watcher;
	struct dmring_ev ev;

	ASSERT_EQ(0, rig_join(&watcher, "r", 0));
	on(2);
	bob = member(BOB, "r");
	ASSERT_EQ(0, dmring_offer(bob, "shop", NULL));
	on(1);
	await_service(bob, "shop");
	client = member(CAROL, "r");
	on(2);
	ASSERT_EQ(0, reserve("r", "shop", ALICE));
	EXPECT_EQ(-ESRCH, dmring_call(client, "shop", "", 0, NULL, 0, WAIT_MS));
	do {
		ASSERT_EQ(0, rig_event(&watcher, &ev, WAIT_MS));
	} while (ev.what != DMRING_EV_LEFT || ev.node != 2);
	EXPECT_EQ(DMRING_REASON_RESERVED, ev.reason);
}

TEST_HARNESS_MAIN
