/* SPDX-License-Identifier: GPL-2.0-only */
/* Fixture: the peers of call-peer.h on the ring "r", which has one host or three */
#ifndef SELFTESTS_KMOD_CALL_HOSTS_H
#define SELFTESTS_KMOD_CALL_HOSTS_H

#include "../lib/rig-hosts.h"
#include "call-peer.h"

#define HOSTS		3
#define SLOW_MS		200
#define ATTACHED	(-1)	/* as a call limit: the server is an attached handle */

static int hosts;

static inline void on(int node)
{
	ASSERT_EQ(0, rig_host_enter(hosts > 1 ? node : 1));
}

static inline void add_host(int node, uint32_t ring_flags)
{
	const struct rig_conf conf = {
		.slow_ms = SLOW_MS, .flags = ring_flags, .node = hosts > 1 ? node : 0,
		.port = hosts > 1 ? RIG_HOSTS_PORT : 0,
	};

	ASSERT_EQ(0, rig_host_add(node));
	ASSERT_EQ(0, rig_ring_add("r", &conf));
}

/* Waits until host @node has got all that @p has sent or announced. */
static inline void sync_with(struct peer *p, int node)
{
	struct rig_member reader = {};
	char text[1];

	on(node);
	ASSERT_EQ(0, rig_join(&reader, "r", DMRING_ATTACH_UNWILLING));
	ASSERT_EQ(0, rig_send(&p->m, "", 1));
	ASSERT_EQ(1, rig_get_wait(&reader, text, sizeof(text), WAIT_MS));
	rig_leave(&reader);
	on(1);
}

static inline struct peer *server_on(int node, int limit)
{
	struct peer *s;

	on(node);
	s = limit == ATTACHED ? peer_attached("r") : peer_connected("r", limit);
	peer_offer(s, 0);
	sync_with(s, 1);
	return s;
}

static inline struct record take(struct peer *s, uint64_t cookie)
{
	struct record r = peer_next(s);

	ASSERT_EQ(DMRING_REC_REQUEST, r.type);
	ASSERT_EQ(cookie, r.cookie);
	return r;
}

#endif /* SELFTESTS_KMOD_CALL_HOSTS_H */
