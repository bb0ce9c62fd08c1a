/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Fixture for the proxy tests: a ring with scope network on one host, and four members in this
 * process. The tests check all members' marks after each step. There is never more than one
 * proxy, and there is exactly one while any member is willing.
 */
#ifndef SELFTESTS_KMOD_PROXY_RIG_H
#define SELFTESTS_KMOD_PROXY_RIG_H

#include <libmnl/libmnl.h>

#include "../lib/fixture.h"

#define LOOPBACK	0x7f000001
#define MEMBERS		4
#define NOBODY		UINT64_MAX
#define PROXY_MS	200

static const char *name;
static const struct rig_conf plain = {
	.node = 1, .addr = LOOPBACK, .port = 7010, .proxy_ms = PROXY_MS,
};

FIXTURE(proxy) {
	struct rig_member m[MEMBERS];
	char why[RIG_WHY_SIZE];
};

FIXTURE_SETUP(proxy)
{
	int i;

	name = add_ring_with(&plain);
	for (i = 0; i < MEMBERS; i++)
		ASSERT_EQ(0, rig_join(&self->m[i], name, 0));
}

FIXTURE_WITHOUT_TEARDOWN(proxy)

/* Returns the proxy's ID from netlink, or 1000 + i if the mark of member @m[i] disagrees. */
static uint64_t proxy(struct rig_member *m)
{
	uint64_t id = rig_proxy_get(name, DMRING_A_PROXY_MEMBER);
	int i;

	for (i = 0; i < MEMBERS; i++) {
		if (!m[i].fd || m[i].kern->state != DMRING_STATE_ATTACHED)
			continue;
		if (rig_in_office(&m[i]) != (m[i].at.id == id))
			return 1000 + i;
	}
	return id;
}

/* Drains the private events. Returns the last one's arg if it is DMRING_EV_OFFICE, or else -1. */
static int last_office(struct rig_member *m, struct dmring_ev *ev)
{
	int n = 0;

	while (!rig_private_event(m, ev))
		n++;
	return n && ev->what == DMRING_EV_OFFICE ? (int)ev->arg : -1;
}

/* Returns 0, or -errno with the error message in @why. */
static int set_rotate(uint32_t seconds, char *why)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_RING_SET, DMRING_A_RING, name);
	mnl_attr_put_u32(r.nlh, DMRING_A_RING_ROTATE, seconds);
	return rig_req_send(&r, why);
}

/* proxy() skips a member that has left through this function. */
static void depart(struct rig_member *m)
{
	rig_leave(m);
	memset(m, 0, sizeof(*m));
}

#endif /* SELFTESTS_KMOD_PROXY_RIG_H */
