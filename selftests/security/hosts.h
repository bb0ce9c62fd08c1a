/* SPDX-License-Identifier: GPL-2.0-only */
/* Fixture: the ring "r" on two hosts, which are network namespaces. A test starts on host 1. */
#ifndef SELFTESTS_SECURITY_HOSTS_H
#define SELFTESTS_SECURITY_HOSTS_H

#include "../lib/rig-hosts.h"
#include "users.h"

FIXTURE(hosts) { };

#define on(node)	ASSERT_EQ(0, rig_host_enter(node))

FIXTURE_SETUP(hosts)
{
	const struct rig_conf conf = { .mode = 0666, .gid = NO_GROUP };

	require_users();
	ASSERT_EQ(0, rig_hosts_start("r", 2, conf));
}

FIXTURE_WITHOUT_TEARDOWN(hosts)

/* A job ends when its server reads on. */
static bool finish_jobs(struct dmring *server)
{
	struct dmring_msg m;

	while (!dmring_peek(server, &m))
		;
	return !dmring_release(server) && !open_calls("r");
}

/* Waits until this host knows of @service, which @server offers on the other host. */
static void await_service(struct dmring *server, const char *service)
{
	struct dmring *r = member(ROOT, "r");
	struct dmring_msg m;

	ASSERT_TRUE(rig_within(WAIT_MS, !dmring_call_start(r, service, "", 0, 1,
							   DMRING_REQUEST_ONE_WAY, -1) &&
				       !peek_wait(server, &m, 100)));
	leave(&r);
	ASSERT_TRUE(rig_within(WAIT_MS, finish_jobs(server)));
}

#endif /* SELFTESTS_SECURITY_HOSTS_H */
