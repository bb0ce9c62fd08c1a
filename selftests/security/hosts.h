/* SPDX-License-Identifier: GPL-2.0-only */
/* Fixture: the ring "r" on two hosts, which are network namespaces. A test starts on host 1. */
#ifndef SELFTESTS_SECURITY_HOSTS_H
#define SELFTESTS_SECURITY_HOSTS_H

#include <fcntl.h>
#include <sched.h>

#include "users.h"

#define NETWORK		0x0a090000
#define PORT		7000

FIXTURE(hosts) {
	int net[3];	/* by node ID */
};

#define on(node)	ASSERT_EQ(0, setns(self->net[node], CLONE_NEWNET))

FIXTURE_SETUP(hosts)
{
	struct rig_conf conf = { .mode = 0666, .gid = NO_GROUP, .port = PORT };
	char command[256];

	require_users();
	for (conf.node = 1; conf.node <= 2; conf.node++) {
		ASSERT_EQ(0, rig_new_network());
		self->net[conf.node] = open("/proc/self/ns/net", O_RDONLY);
		ASSERT_EQ(0, rig_ring_add("r", &conf));
		ASSERT_EQ(0, rig_peer_add("r", 3 - conf.node, NETWORK + 3 - conf.node, PORT));
	}
	snprintf(command, sizeof(command),
		 "ip link add e up type veth peer name e netns /proc/%d/fd/%d", getpid(),
		 self->net[1]);
	ASSERT_EQ(0, system(command));
	ASSERT_EQ(0, system("ip addr add 10.9.0.2/24 dev e"));
	on(1);
	ASSERT_EQ(0, system("ip addr add 10.9.0.1/24 dev e && ip link set e up"));
	ASSERT_TRUE(rig_within(WAIT_MS,
			       rig_ring_get("r", DMRING_A_RING_STATE) == DMRING_RING_CLOSED));
}

FIXTURE_WITHOUT_TEARDOWN(hosts)

/* Waits until this host knows of @service, which @server offers on the other host. */
static void await_service(struct dmring *server, const char *service)
{
	struct dmring *r = member(ROOT, "r");
	struct dmring_msg m;

	ASSERT_TRUE(rig_within(WAIT_MS, !dmring_call_start(r, service, "", 0, 1,
							   DMRING_REQUEST_ONE_WAY, -1) &&
				       !peek_wait(server, &m, 100)));
	leave(&r);
	ASSERT_TRUE(rig_within(WAIT_MS, !open_calls("r")));
	while (!dmring_peek(server, &m))
		;
	ASSERT_EQ(0, dmring_release(server));
}

#endif /* SELFTESTS_SECURITY_HOSTS_H */
