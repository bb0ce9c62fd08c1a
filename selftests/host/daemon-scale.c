// SPDX-License-Identifier: GPL-2.0-only
/* The daemon's threads, memory and descriptors with many members */
#include "daemon.h"

#define MEMBERS		1000
#define ATTACHES	10000

TEST_F(host, a_thousand_members_need_no_thread_and_little_memory)
{
	long threads = daemon_status("Threads:"), before = daemon_status("VmRSS:"), kib;
	static struct dmring *member[MEMBERS];
	int i;

	raise_file_limit();
	for (i = 0; i < MEMBERS; i++) {
		member[i] = attach(0);
		ASSERT_EQ(0, events_of(member[i], POLLIN, 0));
	}
	ASSERT_EQ(0, dmring_send(member[0], "all", 3));
	for (i = 0; i < MEMBERS; i++) {
		ASSERT_EQ(POLLIN, events_of(member[i], POLLIN, WAIT_MS));
		expect_message(member[i], "all");
	}
	kib = daemon_status("VmRSS:") - before;
	TH_LOG("%ld KiB for %d members", kib, MEMBERS);
	EXPECT_EQ(threads, daemon_status("Threads:"));
	EXPECT_TRUE(is_sanitized() || kib < 64 * MEMBERS);
}

TEST_F(host, ten_thousand_attaches_leave_nothing_behind)
{
	size_t descriptors = daemon_descriptors();
	long warm = 0, kib;
	int i;

	for (i = 0; i < (is_sanitized() ? ATTACHES / 10 : ATTACHES); i++) {
		ASSERT_EQ(0, dmring_detach(attach(DMRING_SEND_ONLY)));
		if (i == ATTACHES / 20)
			warm = daemon_status("RssAnon:");
	}
	EXPECT_TRUE(rig_within(WAIT_MS, daemon_descriptors() <= descriptors));
	kib = daemon_status("RssAnon:") - warm;
	TH_LOG("%ld KiB more than after the first %d", kib, ATTACHES / 20);
	EXPECT_TRUE(is_sanitized() || kib < 512);
}
