// SPDX-License-Identifier: GPL-2.0-only
/*
 * Permissions: a ring's mode, owner and group, and capabilities. Each attempt is made by a child
 * that has permanently switched to that user.
 *
 *	root: ring add ... mode MODE owner 1000 group 2000
 *	   |
 *	   +-- 1000 (owner)   +-- 3000 in group 2000   +-- 4000 (other)
 */
#include <grp.h>
#include <sched.h>

#include <libmnl/libmnl.h>

#include "../lib/fixture.h"

#define OWNER	1000
#define GROUP	2000
#define MEMBER	3000
#define OTHER	4000

static const char *name;

FIXTURE(user) {
	int unused;
};

FIXTURE_SETUP(user)
{
	require_users();
	name = add_ring(.log = 64 << 10, .uid = OWNER, .gid = GROUP);
}

FIXTURE_TEARDOWN(user)
{
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, rig_ring_get(name, DMRING_A_RING_MEMBERS) == 0));
}

/* One attempt to attach */
struct attempt {
	uint32_t uid;
	uint32_t group;		/* a supplementary group, or 0 */
	uint32_t flags;
};

static int become(const struct attempt *a)
{
	const gid_t group = a->group;

	if (setgroups(a->group ? 1 : 0, &group) || setresgid(a->uid, a->uid, a->uid))
		return -errno;
	return setresuid(a->uid, a->uid, a->uid) ? -errno : 0;
}

/* Exit status: 0 attached; errno if rejected with a message; 200 or more for other failures */
static int attach_as(void *arg)
{
	const struct attempt *a = arg;
	struct dmring_ioc_attach at = {};
	int fd, err;

	if (a->uid && become(a))
		return 201;
	fd = rig_open();
	if (fd < 0)
		return 202;
	rig_attach_args(&at, name, a->flags);
	err = -rig_ioctl(fd, DMRING_IOC_ATTACH, &at);
	if (err == EACCES && !strstr(at.why, "may not attach"))
		return 203;
	if (!err != !at.why[0])
		return 205;
	return err;
}

static int attempt(uint32_t uid, uint32_t group, uint32_t flags)
{
	struct attempt a = { .uid = uid, .group = group, .flags = flags };

	return rig_in_child(attach_as, &a);
}

struct mode_case {
	uint32_t mode;
	int owner, owner_sends, member, member_sends, other, other_sends;
};

#define NO EACCES

static const struct mode_case modes[] = {
	{ 0600, 0,  0,  NO, NO, NO, NO },
	{ 0660, 0,  0,  0,  0,  NO, NO },
	{ 0666, 0,  0,  0,  0,  0,  0  },
	{ 0606, 0,  0,  NO, NO, 0,  0  },	/* only a class's own bits count */
	{ 0066, NO, NO, 0,  0,  0,  0  },
	{ 0622, 0,  0,  NO, 0,  NO, 0  },	/* write only: may send, not receive */
	{ 0200, NO, 0,  NO, NO, NO, NO },
	{ 0444, NO, NO, NO, NO, NO, NO },	/* read permission alone is not enough */
	{ 0111, NO, NO, NO, NO, NO, NO },
};

TEST_F(user, modes)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(modes); i++) {
		const struct mode_case *c = &modes[i];

		ASSERT_EQ(0, rig_ring_mode(name, c->mode, OWNER, GROUP));
		EXPECT_EQ(c->owner, attempt(OWNER, 0, 0)) TH_LOG("owner, %04o", c->mode);
		EXPECT_EQ(c->owner_sends, attempt(OWNER, 0, DMRING_ATTACH_SEND_ONLY))
			TH_LOG("owner sends, %04o", c->mode);
		EXPECT_EQ(c->member, attempt(MEMBER, GROUP, 0)) TH_LOG("group, %04o", c->mode);
		EXPECT_EQ(c->member_sends, attempt(MEMBER, GROUP, DMRING_ATTACH_SEND_ONLY))
			TH_LOG("group sends, %04o", c->mode);
		EXPECT_EQ(c->other, attempt(OTHER, 0, 0)) TH_LOG("other, %04o", c->mode);
		EXPECT_EQ(c->other_sends, attempt(OTHER, 0, DMRING_ATTACH_SEND_ONLY))
			TH_LOG("other sends, %04o", c->mode);
		/* the network namespace's administrator may always attach */
		EXPECT_EQ(0, attempt(0, 0, 0)) TH_LOG("root, %04o", c->mode);
	}
}

/* A mode change evicts no member; it applies to the next attach. */
TEST_F(user, mode_changes)
{
	struct rig_member m = {};

	ASSERT_EQ(0, rig_ring_mode(name, 0666, OWNER, GROUP));
	ASSERT_EQ(0, rig_join(&m, name, 0));
	ASSERT_EQ(0, attempt(OTHER, 0, 0));
	ASSERT_EQ(0, rig_ring_mode(name, 0600, OWNER, GROUP));
	EXPECT_EQ(EACCES, attempt(OTHER, 0, 0));
	EXPECT_EQ(0, rig_send(&m, "x", 1));
	ASSERT_EQ(0, rig_ring_mode(name, 0600, OTHER, GROUP));
	EXPECT_EQ(0, attempt(OTHER, 0, 0));
	EXPECT_EQ(EACCES, attempt(OWNER, 0, 0));
	rig_leave(&m);
}

/* 0 if everything that needs a membership fails on @fd, else the number of the step that did not */
static int needs_membership(int fd)
{
	static const unsigned long ioctls[] = {
		DMRING_IOC_ENTER, DMRING_IOC_SUBMIT, DMRING_IOC_SEND, DMRING_IOC_DETACH,
		DMRING_IOC_BALLOT, DMRING_IOC_RESIGN, DMRING_IOC_OFFER, DMRING_IOC_STATUS,
		DMRING_IOC_STATUSES, DMRING_IOC_REPLY, DMRING_IOC_POSITION, DMRING_IOC_SUBSCRIBE,
		DMRING_IOC_PUBLISH, DMRING_IOC_REQUEST,
	};
	uint64_t arg[128] = {};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(ioctls); i++)
		if (rig_ioctl(fd, ioctls[i], arg) != -ENOTCONN)
			return 10 + i;
	for (i = 0; i < RIG_AREAS; i++)
		if (rig_mmap(fd, rig_area_off(i), 4096, PROT_READ) != MAP_FAILED ||
		    errno != ENOTCONN)
			return 30 + i;
	if (dmring_host())
		return 0;
	if (write(fd, arg, 1) >= 0 || errno != ENOTCONN)
		return 40;
	return read(fd, arg, sizeof(arg)) >= 0 || errno != ENOTCONN ? 41 : 0;
}

/* @arg is a descriptor that root has opened, or NULL. */
static int use_after_denial(void *arg)
{
	struct dmring_ioc_attach at = {};
	int fd;

	if (rig_drop(OTHER))
		return 1;
	fd = arg ? *(int *)arg : rig_open();
	rig_attach_args(&at, name, 0);
	if (rig_ioctl(fd, DMRING_IOC_ATTACH, &at) != -EACCES)
		return 2;
	rig_attach_args(&at, name, 0);
	if (rig_ioctl(fd, DMRING_IOC_ATTACH_OPENER, &at) != -EPERM)
		return 3;
	return needs_membership(fd);
}

TEST_F(user, nothing_works_after_a_denied_attach)
{
	EXPECT_EQ(0, rig_in_child(use_after_denial, NULL));
}

TEST_F(user, permission_of_the_caller_counts)
{
	EXPECT_EQ(0, rig_in_child(use_after_denial, &(int){ rig_open() }));
}

static bool sees_secret(const struct rig_member *m)
{
	return memmem(m->log, m->at.log_size, "secret", 6);
}

TEST_F(user, nothing_works_after_eviction)
{
	struct rig_member unmapped = {};

	ASSERT_EQ(0, rig_attach(&unmapped, name, 0));
	ASSERT_EQ(0, rig_evict(name, unmapped.at.id));
	EXPECT_EQ(0, needs_membership(unmapped.fd));
	rig_close(unmapped.fd);
}

TEST_F(user, eviction_revokes_the_log)
{
	struct rig_member m = {};

	ASSERT_EQ(0, rig_join(&m, name, 0));
	ASSERT_EQ(0, rig_send(&m, "secret", 6));
	ASSERT_TRUE(rig_within(RIG_WAIT_MS, sees_secret(&m)));
	ASSERT_EQ(0, rig_evict(name, m.at.id));
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, !sees_secret(&m)));
	rig_leave(&m);
}

/*
 * Netlink: changes need CAP_NET_ADMIN, reads do not
 */

static bool is_unprivileged(int cmd)
{
	return cmd == DMRING_CMD_RING_GET || cmd == DMRING_CMD_PEER_GET ||
	       cmd == DMRING_CMD_MEMBER_GET || cmd == DMRING_CMD_VIEW_GET ||
	       cmd == DMRING_CMD_SERVICE_GET || cmd == DMRING_CMD_STATUS_GET ||
	       cmd == DMRING_CMD_RESERVATION_GET || cmd == DMRING_CMD_TOPIC_GET ||
	       cmd == DMRING_CMD_CONTAINER_GET || cmd == DMRING_CMD_SERVICE_STATS_GET ||
	       cmd == DMRING_CMD_QUEUE_GROUP_GET || cmd == DMRING_CMD_EVENT_NTF;
}

/* The first command that is not denied, or 0. The permission is checked before the attributes. */
static int first_not_denied(void)
{
	struct rig_req r;
	int cmd;

	for (cmd = 1; cmd <= DMRING_CMD_MAX; cmd++) {
		rig_req_start(&r, cmd, 0, NULL);
		if (!is_unprivileged(cmd) && rig_req_send(&r, NULL) != -EPERM)
			return cmd;
	}
	return 0;
}

static int netlink_as_other(void *arg)
{
	if (rig_drop(OTHER))
		return 200;
	if (rig_ring_add("others", NULL) != -EPERM || rig_ring_del(name) != -EPERM)
		return 201;
	return rig_ring_get(name, DMRING_A_RING_MEMBERS) ? 202 : first_not_denied();
}

TEST_F(user, netlink_needs_net_admin)
{
	EXPECT_EQ(0, rig_in_child(netlink_as_other, NULL));
}

/* A ring's owner is not its administrator. */
static int netlink_as_owner(void *arg)
{
	if (rig_drop(OWNER))
		return 1;
	if (rig_ring_mode(name, 0666, OWNER, GROUP) != -EPERM)
		return 2;
	return rig_ring_del(name) != -EPERM || first_not_denied();
}

TEST_F(user, owner_is_no_administrator)
{
	EXPECT_EQ(0, rig_in_child(netlink_as_owner, NULL));
}

/* Root of a user namespace administers only its own network namespace. */
static int in_user_namespace(void *arg)
{
	struct dmring_ioc_attach at = {};
	int outer = rig_open();

	if (outer < 0 || rig_drop(OTHER))
		return 1;
	if (unshare(CLONE_NEWUSER))
		return 100;
	/* all capabilities here, none over the namespace outside */
	if (rig_ring_del(name) != -EPERM || first_not_denied())
		return 2;
	rig_attach_args(&at, name, 0);
	if (rig_ioctl(outer, DMRING_IOC_ATTACH, &at) != -EACCES)
		return 3;
	if (unshare(CLONE_NEWNET))
		return 4;
	if (rig_ring_add("inner", NULL))
		return 5;
	/* a descriptor belongs to the namespace where it was opened */
	if (rig_ioctl(outer, DMRING_IOC_ATTACH, &at) != -EACCES)
		return 6;
	return rig_ring_del("inner");
}

TEST_F(user, user_namespace)
{
	int ret = rig_in_child(in_user_namespace, NULL);

	if (ret == 100)
		SKIP(return, "this kernel forbids unprivileged user namespaces");
	EXPECT_EQ(0, ret);
}

TEST_HARNESS_MAIN
