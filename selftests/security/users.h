/* SPDX-License-Identifier: GPL-2.0-only */
/* Members of several users in one test process, which runs as root, and reservations for them */
#ifndef SELFTESTS_SECURITY_USERS_H
#define SELFTESTS_SECURITY_USERS_H

#include <sys/resource.h>
#include <libmnl/libmnl.h>

#include "../lib/calls.h"

#define ROOT		0
#define ALICE		1001
#define BOB		1002
#define CAROL		1003
#define NO_GROUP	999	/* a ring's group that none of them is in */

#define RESERVATION(name)	DMRING_A_RESERVATION_##name

/* The process has the user's credentials only during the attach. Returns 0 or -errno. */
static inline int attach_with(struct dmring **r, uid_t uid, const char *ring,
			      struct dmring_opts opts)
{
	struct rlimit limit;
	int err;

	getrlimit(RLIMIT_NOFILE, &limit);
	limit.rlim_cur = limit.rlim_max;
	if (setrlimit(RLIMIT_NOFILE, &limit) || seteuid(uid))
		return -errno;
	err = try_attach_with(r, ring, opts);
	return seteuid(ROOT) ? -errno : err;
}

static inline int attach_as(struct dmring **r, uid_t uid, const char *ring, uint32_t flags)
{
	const struct dmring_opts opts = {
		.flags = DMRING_CALLS | DMRING_SEND_ONLY | flags,
		.in_size = 16 << 10, .out_size = 64 << 10,
	};

	return attach_with(r, uid, ring, opts);
}

/* The member lives until the test's process ends. */
static inline struct dmring *member(uid_t uid, const char *ring)
{
	struct dmring *r;

	ASSERT_EQ(0, attach_as(&r, uid, ring, 0)) TH_LOG("%s", dmring_why());
	return r;
}

/* Offers "PREFIX0", "PREFIX1" and so on until that fails. Returns how many it offered. */
static inline int offer_many(struct dmring *r, const char *prefix)
{
	char name[2 * DMRING_NAME_SIZE];
	int n = -1;

	do
		snprintf(name, sizeof(name), "%s%d", prefix, ++n);
	while (!dmring_offer(r, name, NULL));
	return n;
}

static inline uint64_t open_calls(const char *ring)
{
	return rig_ring_stat(ring, DMRING_A_STAT_CALLS_OPEN);
}

static inline void begin_reservations(struct rig_req *req, const char *ring)
{
	rig_req_start(req, DMRING_CMD_RESERVATION_SET, DMRING_A_RESERVATION, ring);
	mnl_attr_put_u8(req->nlh, RESERVATION(SOURCE), DMRING_RESERVED_BY_HAND);
}

static inline void put_reservation(struct rig_req *req, const char *name, uid_t uid)
{
	struct nlattr *entry = mnl_attr_nest_start(req->nlh, RESERVATION(ENTRY));

	mnl_attr_put_strz(req->nlh, RESERVATION(NAME), name);
	mnl_attr_put_u32(req->nlh, RESERVATION(UID), uid);
	mnl_attr_nest_end(req->nlh, entry);
}

static inline int reserve(const char *ring, const char *name, uid_t uid)
{
	struct rig_req req;

	begin_reservations(&req, ring);
	mnl_attr_put_strz(req.nlh, RESERVATION(NAME), name);
	put_reservation(&req, name, uid);
	return rig_req_send(&req, NULL);
}

/* Expects that a call of @client reaches @server, and that the reply comes back. */
static inline void expect_served(struct dmring *client, struct dmring *server, const char *service)
{
	ASSERT_EQ(0, dmring_call_start(client, service, "ping", 4, 7, 0, -1));
	serve_request(server, "ping", "pong");
	expect_reply(client, 7, 0, "pong");
}

#endif /* SELFTESTS_SECURITY_USERS_H */
