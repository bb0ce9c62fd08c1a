// SPDX-License-Identifier: GPL-2.0-only
/* The daemon's limits for each user */
#include "daemon.h"

#define STRANGER	1001	/* user IDs */
#define NEIGHBOUR	1002

struct greed {
	int (*take)(void);	/* takes more, or returns -errno */
	int err;		/* atomic */
};

static int take_all_and_wait(void *arg)
{
	struct greed *greed = arg;
	int i, err = rig_drop(STRANGER);

	for (i = 0; !err && i < 100000; i++)
		err = greed->take();
	__atomic_store_n(&greed->err, err ?: 1, __ATOMIC_RELAXED);
	return pause();
}

static int serve_neighbour(void *unused)
{
	ASSERT_EQ(0, rig_drop(NEIGHBOUR));
	expect_service();
	return 0;
}

static void expect_limit(int (*take)(void), int err)
{
	struct greed *greed = rig_shared(sizeof(*greed));
	pid_t pid;

	if (rig_file_has("/proc/self/uid_map", " 1\n"))
		SKIP(return, "this user namespace has only one user");
	raise_file_limit();
	greed->take = take;
	pid = rig_child(take_all_and_wait, greed);
	ASSERT_TRUE(rig_within(10 * WAIT_MS, __atomic_load_n(&greed->err, __ATOMIC_RELAXED)));
	EXPECT_EQ(err, greed->err);
	EXPECT_EQ(0, rig_in_child(serve_neighbour, NULL));
	rig_kill(pid, SIGKILL);
}

static int take_memory(void)
{
	struct dmring *r;

	return try_attach(&r, DMRING_SEND_ONLY, DMRING_SPACE_MAX);
}

TEST_F(host, a_user_gets_only_its_memory)
{
	expect_limit(take_memory, -ENOMEM);
}

static int take_connection(void)
{
	int fd = dmring_host_connect(DMRING_HOST_FILE, -1);

	return fd < 0 ? fd : 0;
}

TEST_F(host, a_user_gets_only_its_share_of_descriptors)
{
	if (is_sanitized())
		SKIP(return, "a sanitizer cannot follow that many tasks");
	expect_limit(take_connection, -EUSERS);
}
