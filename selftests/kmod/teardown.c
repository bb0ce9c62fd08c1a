// SPDX-License-Identifier: GPL-2.0-only
/*
 * Deleting a ring, or its network namespace, with members attached. All members are notified, and
 * no mapped memory disappears.
 *
 *	this process: ring add -- ring del
 *	child: asleep, polling, reading in place, sending        x 1 each
 *
 *	departed member --its messages wait for space--> reported: its ID is reused
 *
 *	namespace of a child --(exit of the child)--> gone, with its rings
 *	     ^--- its member, held open by this process through a descriptor
 */
#include <fcntl.h>
#include <netinet/in.h>
#include <sched.h>

#include "../lib/fixture.h"

static const char *name;
static uint32_t *ready;

/* On a busy machine, a member may not run for a second. It must not be evicted for that. */
static void set_up(void)
{
	name = add_ring(.log = 64 << 10, .slow_ms = 60000);
	ready = rig_shared(sizeof(*ready));
}

static void say_ready(void)
{
	__atomic_add_fetch(ready, 1, __ATOMIC_RELEASE);
}

/* Log and index are revoked and read as zeros, without SIGBUS. */
static bool all_zero(const struct rig_member *m)
{
	size_t i;

	for (i = 0; i < rig_area_len(m, 5); i += 512)
		if (((volatile const char *)m->log)[i])
			return false;
	for (i = 0; i < m->at.index_size; i++)
		if (((volatile const uint64_t *)m->index)[i])
			return false;
	return true;
}

/* What every member must see after the deletion */
static int told(struct rig_member *m)
{
	if (m->kern->state != DMRING_STATE_DETACHED)
		return 10;
	if (m->kern->reason != DMRING_REASON_RINGDEL)
		return 20 + m->kern->reason;
	/* these are set in this order, and a member that has seen the state may be too early */
	if (!rig_within(RIG_WAIT_MS, rig_submit(m) == -ENOTCONN))
		return 12;
	if (!(m->kern->marks & DMRING_MARK_EVICTED))
		return 11;
	/* dmring-host cannot revoke a mapping */
	if (!dmring_host() && !rig_within(RIG_WAIT_MS, all_zero(m)))
		return 13;
	/* the member's own slot stays */
	memset(m->in, 1, 2 * m->at.in_size);
	m->user->in_tail = 0;
	return 0;
}

static int asleep(void *arg)
{
	struct rig_member m = {};

	if (rig_join(&m, name, 0))
		return 1;
	say_ready();
	if (rig_enter(&m, DMRING_ENTER_READ, 0, 20000) != -ENOTCONN)
		return 2;
	return told(&m);
}

static int polling(void *arg)
{
	struct rig_member m = {};
	int events;

	if (rig_join(&m, name, 0))
		return 1;
	say_ready();
	events = rig_poll(m.fd, POLLIN, 20000);
	if (events < 0 || !(events & POLLHUP))
		return 2;
	return told(&m);
}

static int reading(void *arg)
{
	struct rig_member m = {};
	volatile uint64_t sum = 0;
	size_t i;

	if (rig_join(&m, name, 0))
		return 1;
	say_ready();
	/* read all over the log while it is revoked */
	while (m.kern->state == DMRING_STATE_ATTACHED)
		for (i = 0; i < rig_area_len(&m, 5); i += 8)
			sum += *(volatile const uint64_t *)(m.log + i);
	return told(&m);
}

static int sending(void *arg)
{
	struct rig_member m = {};
	char buf[1000] = "";
	int err;

	if (rig_join(&m, name, 0))
		return 1;
	say_ready();
	do {
		err = rig_send(&m, buf, sizeof(buf));
		if (err == -EAGAIN)
			err = rig_submit(&m);
		while (rig_get(&m, buf, sizeof(buf)) >= 0)
			;
	} while (!err);
	if (err != -ENOTCONN)
		return 2;
	return told(&m);
}

static int as_a_file(void *arg)
{
	struct rig_member m = {};
	char buf[100] = "";

	if (rig_attach(&m, name, 0))
		return 1;
	say_ready();
	while (write(m.fd, buf, 100) == 100)
		if (read(m.fd, buf, sizeof(buf)) < 0)
			break;
	return errno != ENOTCONN;
}

static int (* const roles[])(void *arg) = { asleep, polling, reading, as_a_file };

TEST(ring_del_notifies_all_members)
{
	/* The last role needs the device. */
	const size_t count = ARRAY_SIZE(roles) - !!dmring_host();
	pid_t pid[ARRAY_SIZE(roles)];
	size_t i;

	set_up();
	for (i = 0; i < count; i++)
		pid[i] = rig_child(roles[i], NULL);
	ASSERT_TRUE(rig_within(20000, *ready == count));
	/* the sleeper is asleep, unless as_a_file's messages wake it: it then exits with 2 */
	delete_ring(name);
	EXPECT_EQ(-ENOENT, rig_ring_del(name));
	for (i = 2; i < count; i++)
		EXPECT_EQ(0, rig_wait(pid[i])) TH_LOG("role %zu", i);
}

TEST(ring_del_wakes_sleepers)
{
	pid_t pid[2];
	int i;

	set_up();
	for (i = 0; i < 2; i++)
		pid[i] = rig_child(roles[i], NULL);
	ASSERT_TRUE(rig_within(20000, *ready == 2));
	ASSERT_TRUE(rig_within(20000, rig_is_waiting(pid[0]) && rig_is_waiting(pid[1])));
	delete_ring(name);
	for (i = 0; i < 2; i++)
		EXPECT_EQ(0, rig_wait(pid[i])) TH_LOG("role %d", i);
}

TEST(ring_del_under_traffic)
{
	const struct rig_conf conf = { .log = 64 << 10, .slow_ms = 60000 };
	int round, i;

	set_up();
	for (round = 0; round < 20; round++) {
		pid_t pid[3];

		*ready = 0;
		for (i = 0; i < 3; i++)
			pid[i] = rig_child(sending, NULL);
		ASSERT_TRUE(rig_within(20000, *ready == 3));
		rig_sleep(round);
		ASSERT_EQ(0, rig_ring_del(name));
		for (i = 0; i < 3; i++)
			EXPECT_EQ(0, rig_wait(pid[i])) TH_LOG("round %d", round);
		/* the name is free at once */
		ASSERT_EQ(0, rig_ring_add(name, &conf));
	}
}

/*
 * Network namespaces
 */

/* The namespace's only process: creates a ring and a member there, and exits. */
static int live_in_netns(void *arg)
{
	struct rig_member m = {};
	char buf[8];

	if (unshare(CLONE_NEWNET))
		return 1;
	/* the outer ring is not visible here */
	if (rig_attach(&m, name, 0) != -ENOENT)
		return 2;
	if (rig_ring_add("inner", NULL))
		return 3;
	if (rig_attach(&m, "inner", 0))
		return 4;
	if (write(m.fd, "hello", 5) != 5 || read(m.fd, buf, sizeof(buf)) != 5)
		return 5;
	return 0;
}

/* The ID that a new member gets now */
static uint32_t next_number(const char *ring)
{
	struct rig_member m = {};

	if (rig_join(&m, ring, DMRING_ATTACH_SEND_ONLY))
		return UINT32_MAX;
	rig_leave(&m);
	return m.at.id;
}

/*
 * While other IDs are free, a departed member's ID is not reused until the departure is reported.
 * Otherwise an observer would attribute the departure to the new member.
 */
TEST(id_is_reused_after_its_departure_is_reported)
{
	struct rig_member reader = {}, left = {}, next = {};
	struct dmring_ev ev;
	char buf[512] = "";
	uint32_t id;

	name = add_ring(.log = 64 << 10, .slow = DMRING_SLOW_BLOCK);
	ASSERT_EQ(0, rig_join(&reader, name, 0));
	ASSERT_EQ(0, rig_join(&left, name, DMRING_ATTACH_SEND_ONLY));
	id = left.at.id;
	/* until messages wait in its input space */
	EXPECT_GT(rig_fill(name, rig_send(&left, buf, sizeof(buf))), 0);
	rig_leave(&left);
	ASSERT_EQ(0, rig_join(&next, name, DMRING_ATTACH_SEND_ONLY));
	EXPECT_NE(id, next.at.id);

	EXPECT_EQ(0, rig_event(&reader, &ev, RIG_WAIT_MS));
	EXPECT_EQ(DMRING_EV_LEFT, ev.what);
	EXPECT_EQ(id, ev.arg);
	/* it is the lowest free ID; netlink listeners are notified a little later */
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, next_number(name) == id));
}

TEST(namespaces_do_not_see_each_other)
{
	set_up();
	EXPECT_EQ(0, rig_in_child(live_in_netns, NULL));
	EXPECT_EQ(UINT64_MAX, rig_ring_get("inner", DMRING_A_RING_MEMBERS));
	EXPECT_EQ(0, rig_ring_get(name, DMRING_A_RING_MEMBERS));
}

/*
 * A namespace is destroyed when its last process leaves it. The member's process moves to the
 * initial namespace, but its membership does not.
 */
static int outlive_netns(void *arg)
{
	int home = open("/proc/self/ns/net", O_RDONLY);
	struct rig_member m = {};

	if (home < 0 || unshare(CLONE_NEWNET) || rig_ring_add("inner", arg) ||
	    rig_join(&m, "inner", 0))
		return 1;
	if (arg && (rig_peer_add("inner", 2, INADDR_LOOPBACK, 7014) || !rig_in_office(&m)))
		return 8;
	if (rig_send(&m, "x", 1))
		return 2;
	/* its messages to other hosts wait for the ring to close */
	if (!arg && rig_enter(&m, DMRING_ENTER_READ, 0, RIG_WAIT_MS))
		return 4;
	if (setns(home, CLONE_NEWNET))
		return 3;
	if (!rig_within(20000, m.kern->state == DMRING_STATE_DETACHED))
		return 5;
	if (m.kern->reason != DMRING_REASON_NETNS ||
	    !rig_within(RIG_WAIT_MS, rig_submit(&m) == -ENOTCONN))
		return 6;
	/* a new descriptor belongs to the namespace where it is opened */
	if (rig_attach(&m, "inner", 0) != -ENOENT)
		return 7;
	return rig_attach(&m, name, 0);
}

TEST(namespace_ends)
{
	/* with a proxy, a listener and an unreachable peer */
	struct rig_conf conf = { .node = 1, .addr = INADDR_ANY, .port = 7013 };

	set_up();
	EXPECT_EQ(0, rig_in_child(outlive_netns, NULL));
	EXPECT_EQ(0, rig_in_child(outlive_netns, &conf));
	EXPECT_TRUE(rig_within(RIG_WAIT_MS, rig_ring_get(name, DMRING_A_RING_MEMBERS) == 0));
}

/* An unattached descriptor from a destroyed namespace is useless but harmless. */
static int open_before_the_end(void *arg)
{
	int home = open("/proc/self/ns/net", O_RDONLY), fd;
	struct dmring_ioc_attach at = {};
	struct rig_member m = {};

	if (home < 0 || unshare(CLONE_NEWNET) || rig_ring_add("inner", NULL) ||
	    rig_join(&m, "inner", 0))
		return 1;
	fd = rig_open();
	if (fd < 0 || setns(home, CLONE_NEWNET))
		return 2;
	if (!rig_within(20000, m.kern->state == DMRING_STATE_DETACHED))
		return 3;
	rig_attach_args(&at, "inner", 0);
	if (rig_ioctl(fd, DMRING_IOC_ATTACH, &at) != -ENOENT)
		return 4;
	/* it does not see the rings of its process's current namespace either */
	rig_attach_args(&at, name, 0);
	return rig_ioctl(fd, DMRING_IOC_ATTACH, &at) != -ENOENT;
}

TEST(namespace_ends_before_attach)
{
	set_up();
	EXPECT_EQ(0, rig_in_child(open_before_the_end, NULL));
}

static int many_namespaces(void *arg)
{
	int i;

	for (i = 0; i < 20; i++) {
		struct rig_member *m = calloc(1, sizeof(*m));

		if (unshare(CLONE_NEWNET) || rig_ring_add("inner", NULL) ||
		    rig_join(m, "inner", 0) || rig_send(m, "x", 1))
			return 1;
	}
	return 0;
}

TEST(many_namespaces_end)
{
	EXPECT_EQ(0, rig_in_child(many_namespaces, NULL));
}

TEST_HARNESS_MAIN
