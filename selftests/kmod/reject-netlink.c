// SPDX-License-Identifier: GPL-2.0-only
/*
 * Every error of every netlink attribute: errno, message, and that nothing was changed. The
 * requests are built by hand, so they include what ringctl would never send.
 *
 *	this process --(raw request)--> family "dmring"
 *	                                    rings: machine, and network with peer 2
 */
#include <arpa/inet.h>
#include <netinet/in.h>

#include <libmnl/libmnl.h>
#include <linux/genetlink.h>

#include "../lib/fixture.h"

#define PORT	7100
#define PORT_2	7101

static const char *machine, *network;

FIXTURE(netlink) {
	struct rig_member m;
};

FIXTURE_SETUP(netlink)
{
	machine = add_ring(.log = 64 << 10);
	network = add_ring(.log = 64 << 10, .node = 1, .addr = INADDR_LOOPBACK, .port = PORT);
	ASSERT_EQ(0, rig_peer_add(network, 2, INADDR_LOOPBACK, PORT_2));
	ASSERT_EQ(0, rig_join(&self->m, machine, 0));
}

/* Rejected requests must leave the two rings unchanged and create no third one. */
FIXTURE_TEARDOWN(netlink)
{
	EXPECT_EQ(1, rig_ring_get(machine, DMRING_A_RING_MEMBERS));
	EXPECT_EQ(0600, rig_ring_get(machine, DMRING_A_RING_MODE));
	EXPECT_EQ(DMRING_SLOW_EVICT, rig_ring_get(machine, DMRING_A_RING_SLOW));
	EXPECT_EQ(1000, rig_ring_get(machine, DMRING_A_RING_SLOW_MS));
	EXPECT_EQ(2, rig_ring_get(network, DMRING_A_RING_HOSTS));
	EXPECT_EQ(UINT64_MAX, rig_ring_get("new", DMRING_A_RING_MEMBERS));
	EXPECT_EQ(DMRING_STATE_ATTACHED, self->m.kern->state);
}

/* One attribute; its value is @number if @data is NULL */
struct attr {
	uint16_t type;
	uint16_t len;
	uint64_t number;	/* its first @len bytes; assumes little endian */
	const void *data;
};

#define U8(t, v)	{ t, 1, v, NULL }
#define U32(t, v)	{ t, 4, v, NULL }
#define U64(t, v)	{ t, 8, v, NULL }
#define STR(t, v)	{ t, sizeof(v), 0, v }
#define RAW(t, n)	{ t, n, 0, zeros }
#define END		{ 0, 0, 0, NULL }

static const char zeros[4096];

struct nl_case {
	const char *what;	/* NULL ends the list */
	int err;
	const char *why;	/* substring of the message; NULL if the module sets none */
	struct attr attr[4];
};

static bool put_attr(struct rig_req *r, const struct attr *a)
{
	if (!a->len && !a->data)
		return false;
	mnl_attr_put(r->nlh, a->type, a->len, a->data ? a->data : &a->number);
	return true;
}

/* @base: put before the case's own attributes */
static void run_cases(uint8_t cmd, uint16_t object,
		      const struct attr *base, const struct nl_case *c)
{
	char why[RIG_WHY_SIZE];
	struct rig_req r;
	size_t k;

	for (; c->what; c++) {
		rig_req_start(&r, cmd, object, NULL);
		for (k = 0; base && put_attr(&r, &base[k]); k++)
			;
		for (k = 0; k < ARRAY_SIZE(c->attr) && put_attr(&r, &c->attr[k]); k++)
			;
		EXPECT_EQ(c->err, rig_req_send(&r, why)) TH_LOG("%s: \"%s\"", c->what, why);
		EXPECT_TRUE(!c->why || strstr(why, c->why)) TH_LOG("%s: \"%s\"", c->what, why);
	}
}

#define RUN(cmd, object, base, cases) \
	run_cases(DMRING_CMD_##cmd, DMRING_A_##object, base, cases)

#define R(a)	DMRING_A_RING_##a
#define READ_ONLY	"attribute is read-only"
#define NEEDS_NETWORK	" requires scope network"
#define LONG	"a123456789b123456789c123456789dd"	/* 32 bytes */

static const struct nl_case names[] = {
	{ "no name", -EINVAL, "ring name is missing", { } },
	{ "empty name", -EINVAL, "missing or empty", { STR(R(NAME), "") } },
	{ "name too long", -ENAMETOOLONG, "maximum 31 bytes", { STR(R(NAME), LONG) } },
	{ "name with a slash", -EINVAL, "slash, space or control", { STR(R(NAME), "a/b") } },
	{ "name with a space", -EINVAL, "slash, space or control", { STR(R(NAME), "a b") } },
	{ "name with a newline", -EINVAL, "control character", { STR(R(NAME), "a\nb") } },
	{ "name with a DEL", -EINVAL, "control character", { STR(R(NAME), "a\177b") } },
	{ "name with a Unicode space", -EINVAL, "slash, space or control", { STR(R(NAME), "a\xc2\xa0") } },
	{ "name in Latin-1", -EINVAL, "UTF-8", { STR(R(NAME), "caf\xe9") } },
	{ "name without NUL", -EINVAL, NULL, { { R(NAME), 3, 0, "abc" } } },
	{ "name of no bytes", -EINVAL, NULL, { { R(NAME), 0, 0, "" } } },
	{ }
};

TEST_F(netlink, names)
{
	RUN(RING_ADD, RING, NULL, names);
	RUN(RING_SET, RING, NULL, names);
	RUN(RING_DEL, RING, NULL, names);
	RUN(RING_GET, RING, NULL, names);
}

static const struct attr new_ring[] = { STR(R(NAME), "new"), END };

static const struct nl_case ring_add[] = {
	{ "unknown attribute", -EINVAL, NULL, { U32(R(MAX) + 1, 1) } },
	{ "attribute far out", -EINVAL, NULL, { U32(999, 1) } },
	{ "attribute 0", -EINVAL, NULL, { U32(0, 1) } },
	{ "scope 2", -ERANGE, NULL, { U8(R(SCOPE), 2) } },
	{ "scope 255", -ERANGE, NULL, { U8(R(SCOPE), 255) } },
	{ "scope of 4 bytes", -EINVAL, NULL, { U32(R(SCOPE), 0) } },
	{ "order 3", -ERANGE, NULL, { U8(R(ORDER), 3) } },
	{ "log not a power of two", -EINVAL, "power of two", { U64(R(LOG_SIZE), 100000) } },
	{ "log 0", -EINVAL, "power of two", { U64(R(LOG_SIZE), 0) } },
	{ "log too small", -EINVAL, "power of two", { U64(R(LOG_SIZE), DMRING_LOG_MIN / 2) } },
	{ "log too large", -EINVAL, "power of two", { U64(R(LOG_SIZE), DMRING_LOG_MAX * 2) } },
	{ "log 2^63", -EINVAL, "power of two", { U64(R(LOG_SIZE), 1ULL << 63) } },
	{ "log of 4 bytes", -EINVAL, NULL, { U32(R(LOG_SIZE), 65536) } },
	{ "no slots", -ERANGE, "1 to 4096", { U32(R(SLOTS), 0) } },
	{ "4097 slots", -ERANGE, "\"slots\" must be", { U32(R(SLOTS), DMRING_SLOTS_MAX + 1) } },
	{ "all slots", -ERANGE, "\"slots\" must be", { U32(R(SLOTS), ~0U) } },
	{ "slow 3", -ERANGE, NULL, { U8(R(SLOW), 3) } },
	{ "slow evict 0", -ERANGE, "\"slow evict\" must be from 1", { U32(R(SLOW_MS), 0) } },
	{ "slow evict for ever", -ERANGE, "\"slow evict\" must be from", { U32(R(SLOW_MS), ~0U) } },
	{ "slow block 100", -EINVAL, "requires \"slow evict\"",
	  { U8(R(SLOW), DMRING_SLOW_BLOCK), U32(R(SLOW_MS), 100) } },
	{ "slow drop 100", -EINVAL, "requires \"slow evict\"",
	  { U8(R(SLOW), DMRING_SLOW_DROP), U32(R(SLOW_MS), 100) } },
	{ "no user", -EINVAL, "unknown in this user namespace", { U32(R(UID), ~0U) } },
	{ "no group", -EINVAL, "unknown in this user namespace", { U32(R(GID), ~0U) } },
	{ "mode 1000", -ERANGE, "0 to 777", { U32(R(MODE), 01000) } },
	{ "mode of all ones", -ERANGE, "\"mode\" must be", { U32(R(MODE), ~0U) } },
	{ "unknown flag", -EINVAL, NULL, { U32(R(FLAGS), 1U << 31) } },
	{ "all flags", -EINVAL, NULL, { U32(R(FLAGS), ~0U) } },
	{ "messages of 0 bytes", -ERANGE, "\"max\" must be from 1", { U32(R(MAX_MSG), 0) } },
	{ "messages too long", -ERANGE, "\"max\" must be", { U32(R(MAX_MSG), DMRING_MSG_MAX + 1) } },
	{ "messages that no log holds", -EMSGSIZE, "is too small for messages of",
	  { U64(R(LOG_SIZE), 65536), U32(R(MAX_MSG), 65536) } },
	{ "node in a machine ring", -EINVAL, "\"node\"" NEEDS_NETWORK, { U32(R(NODE), 1) } },
	{ "dead in a machine ring", -EINVAL, "\"dead\"" NEEDS_NETWORK, { U32(R(DEAD_MS), 150) } },
	{ "insecure machine ring", -EINVAL, "\"insecure\"" NEEDS_NETWORK,
	  { U32(R(FLAGS), DMRING_RING_INSECURE) } },
	{ "coordinated machine ring", -EINVAL, "\"coordinated\"" NEEDS_NETWORK,
	  { U32(R(FLAGS), DMRING_RING_COORDINATED) } },
	{ "state", -EINVAL, READ_ONLY, { U8(R(STATE), 0) } },
	{ "members", -EINVAL, READ_ONLY, { U32(R(MEMBERS), 0) } },
	{ "hosts", -EINVAL, READ_ONLY, { U32(R(HOSTS), 0) } },
	{ "view", -EINVAL, READ_ONLY, { U32(R(VIEW), 0) } },
	{ "incarnation", -EINVAL, READ_ONLY, { U64(R(INCARNATION), 0) } },
	{ "memory", -EINVAL, READ_ONLY, { U64(R(MEM_RING), 0) } },
	{ "memory of a member", -EINVAL, READ_ONLY, { U64(R(MEM_MEMBER), 0) } },
	{ "proxy", -EINVAL, READ_ONLY, { RAW(R(PROXY), 8) } },
	{ "statistics", -EINVAL, READ_ONLY, { RAW(R(STATS), 8) } },
	{ "why it is not closed", -EINVAL, READ_ONLY, { STR(R(WHY), "x") } },
	{ "file's name without NUL", -EINVAL, NULL, { { R(CONF), 3, 0, "abc" } } },
	{ "device of a machine ring", -EINVAL, "\"dev\"" NEEDS_NETWORK, { STR(R(DEV), "lo") } },
	{ "device's name without NUL", -EINVAL, NULL, { { R(DEV), 3, 0, "abc" } } },
	{ "device's name too long", -EINVAL, "at most 15 bytes", { STR(R(DEV), "a123456789b12345") } },
	{ "device's name with a space", -EINVAL, "or space", { STR(R(DEV), "a b") } },
	{ }
};

TEST_F(netlink, ring_add)
{
	RUN(RING_ADD, RING, new_ring, ring_add);
}

/* 127.0.0.1:4444 in network order */
static const struct sockaddr_in good = {
	.sin_family = AF_INET, .sin_port = 0x5c11, .sin_addr.s_addr = 0x0100007f,
};

static const struct sockaddr_in no_port = { .sin_family = AF_INET };
static const struct sockaddr_in no_family = { .sin_port = 1 };
static const struct sockaddr_in padded = {
	.sin_family = AF_INET, .sin_port = 1, .sin_zero = { 1 }
};

static const struct sockaddr_in6 flow = {
	.sin6_family = AF_INET6, .sin6_port = 1, .sin6_flowinfo = 1
};

/* fe80::1, of no interface */
static const struct sockaddr_in6 local_6 = {
	.sin6_family = AF_INET6, .sin6_port = 1, .sin6_addr.s6_addr = { 0xfe, 0x80, [15] = 1 },
};

#define ADDR(t, a)	{ t, sizeof(a), 0, &(a) }
#define ADDR_WHY	"IPv4 or IPv6 with a nonzero port"

static const struct attr new_network[] = {
	STR(R(NAME), "new"), U8(R(SCOPE), DMRING_SCOPE_NETWORK), END
};

static const struct nl_case ring_add_network[] = {
	{ "nothing but scope", -EINVAL, "needs \"node\"", { } },
	{ "node 0", -ERANGE, "\"node\" must be from 1", { U32(R(NODE), 0) } },
	{ "no address", -EINVAL, "needs \"listen\"", { U32(R(NODE), 1) } },
	{ "neither dev nor insecure", -EPERM, "insecure",
	  { U32(R(NODE), 1), ADDR(R(LISTEN), good) } },
	{ "a device that does not encrypt", -EPERM, "\"lo\" does not encrypt",
	  { U32(R(NODE), 1), ADDR(R(LISTEN), good), STR(R(DEV), "lo") } },
	{ "no port", -EINVAL, ADDR_WHY, { U32(R(NODE), 1), ADDR(R(LISTEN), no_port) } },
	{ "no family", -EINVAL, ADDR_WHY, { U32(R(NODE), 1), ADDR(R(LISTEN), no_family) } },
	{ "padding", -EINVAL, ADDR_WHY, { U32(R(NODE), 1), ADDR(R(LISTEN), padded) } },
	{ "flow label", -EINVAL, ADDR_WHY, { U32(R(NODE), 1), ADDR(R(LISTEN), flow) } },
	{ "link-local without interface", -EINVAL, "needs its interface",
	  { U32(R(NODE), 1), ADDR(R(LISTEN), local_6) } },
	{ "20 bytes of address", -EINVAL, ADDR_WHY, { U32(R(NODE), 1), RAW(R(LISTEN), 20) } },
	{ "too short an address", -ERANGE, NULL, { U32(R(NODE), 1), RAW(R(LISTEN), 15) } },
	{ "too long an address", -ERANGE, NULL, { U32(R(NODE), 1), RAW(R(LISTEN), 29) } },
	{ "neither listener nor base ring", -EINVAL, "needs \"like\"",
	  { U32(R(NODE), 1), ADDR(R(LISTEN), good), U32(R(FLAGS), DMRING_RING_NO_LISTENER) } },
	{ "invalid base ring", -EINVAL, "name", { STR(R(LIKE), "a/b") } },
	{ "invalid shared device", -EINVAL, "invalid device name", { STR(R(LIKE_DEV), "a/b") } },
	{ "dead 0", -ERANGE, "\"dead\" must be from", { U32(R(DEAD_MS), 0) } },
	{ "dead too short", -ERANGE, "\"dead\" must be from", { U32(R(DEAD_MS), 29) } },
	{ "dead too long", -ERANGE, "\"dead\" must be from", { U32(R(DEAD_MS), 60001) } },
	{ }
};

TEST_F(netlink, ring_add_network)
{
	RUN(RING_ADD, RING, new_network, ring_add_network);
}

TEST_F(netlink, ring_that_exists)
{
	const struct attr name[] = { { R(NAME), strlen(machine) + 1, 0, machine }, END };
	static const struct nl_case cases[] = { { "exists", -EEXIST, "already", { } }, { } };

	RUN(RING_ADD, RING, name, cases);
}

#define FIXED(option)	"cannot change \"" option "\""

static const struct nl_case ring_set[] = {
	{ "scope", -EOPNOTSUPP, FIXED("scope"), { U8(R(SCOPE), 0) } },
	{ "order", -EOPNOTSUPP, FIXED("order"), { U8(R(ORDER), 0) } },
	{ "node", -EOPNOTSUPP, FIXED("node"), { U32(R(NODE), 1) } },
	{ "log", -EOPNOTSUPP, FIXED("log"), { U64(R(LOG_SIZE), 65536) } },
	{ "slots", -EOPNOTSUPP, FIXED("slots"), { U32(R(SLOTS), 1) } },
	{ "flags", -EOPNOTSUPP, FIXED("flags"), { U32(R(FLAGS), 1) } },
	{ "max", -EOPNOTSUPP, FIXED("max"), { U32(R(MAX_MSG), 1) } },
	{ "dead", -EINVAL, "requires scope network", { U32(R(DEAD_MS), 150) } },
	{ "dead 29", -ERANGE, "\"dead\"", { U32(R(DEAD_MS), 29) } },
	{ "listen", -EOPNOTSUPP, FIXED("listen"), { ADDR(R(LISTEN), good) } },
	{ "mode 1000", -ERANGE, "\"mode\"", { U32(R(MODE), 01000) } },
	{ "slow drop 5", -EINVAL, "requires \"slow evict\"", { U8(R(SLOW), 2), U32(R(SLOW_MS), 5) } },
	{ "mode, then no user", -EINVAL, "unknown", { U32(R(MODE), 0666), U32(R(UID), ~0U) } },
	{ "unknown attribute", -EINVAL, NULL, { U32(R(MODE), 0666), U32(R(MAX) + 1, 1) } },
	{ }
};

TEST_F(netlink, ring_set)
{
	const struct attr name[] = { { R(NAME), strlen(machine) + 1, 0, machine }, END };

	RUN(RING_SET, RING, name, ring_set);
}

/* Eight bytes of text, so that they can be read as a u64 */
#define FILE_NAME	"/a.conf"

static int set_file(const char *ring, const char *file)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_RING_SET, DMRING_A_RING, ring);
	mnl_attr_put_strz(r.nlh, R(CONF), file);
	return rig_req_send(&r, NULL);
}

TEST_F(netlink, configuration_file_path)
{
	char longest[DMRING_CONF_SIZE + 1];
	struct rig_req r;
	uint64_t name;

	memcpy(&name, FILE_NAME, sizeof(name));
	memset(longest, 'f', sizeof(longest));
	longest[DMRING_CONF_SIZE] = '\0';
	EXPECT_EQ(UINT64_MAX, rig_ring_get(network, R(CONF)));
	EXPECT_EQ(0, set_file(network, FILE_NAME));
	EXPECT_EQ(name, rig_ring_get(network, R(CONF)));
	EXPECT_EQ(-ENAMETOOLONG, set_file(network, longest));
	EXPECT_EQ(name, rig_ring_get(network, R(CONF)));
	EXPECT_EQ(0, set_file(network, longest + 1));
	EXPECT_EQ(0, set_file(network, ""));
	EXPECT_EQ(UINT64_MAX, rig_ring_get(network, R(CONF)));

	rig_req_start(&r, DMRING_CMD_PEER_ADD, DMRING_A_PEER, network);
	mnl_attr_put_u32(r.nlh, DMRING_A_PEER_NODE, 3);
	mnl_attr_put(r.nlh, DMRING_A_PEER_ADDR, sizeof(good), &good);
	mnl_attr_put(r.nlh, DMRING_A_PEER_CONF, 0, NULL);
	EXPECT_EQ(0, rig_req_send(&r, NULL));
	EXPECT_EQ(0, rig_peer_get(network, 3, DMRING_A_PEER_CONF));
	EXPECT_EQ(UINT64_MAX, rig_peer_get(network, 2, DMRING_A_PEER_CONF));
	rig_req_start(&r, DMRING_CMD_PEER_DEL, DMRING_A_PEER, network);
	mnl_attr_put_u32(r.nlh, DMRING_A_PEER_NODE, 3);
	EXPECT_EQ(0, rig_req_send(&r, NULL));
}

TEST_F(netlink, reports_why_it_is_not_closed)
{
	EXPECT_NE(UINT64_MAX, rig_ring_get(network, R(WHY)));
	EXPECT_EQ(UINT64_MAX, rig_ring_get(machine, R(WHY)));
}

static const struct attr nobody[] = { STR(R(NAME), "nobody"), END };

static const struct nl_case unknown_ring[] = {
	{ "unknown", -ENOENT, "no ring \"nobody\"", { } },
	{ }
};

TEST_F(netlink, unknown_ring)
{
	static const struct nl_case peer[] = {
		{ "peer of an unknown ring", -ENOENT, "no ring \"nobody\"",
		  { U32(DMRING_A_PEER_NODE, 3), ADDR(DMRING_A_PEER_ADDR, good) } },
		{ }
	};
	static const struct nl_case id[] = {
		{ "id in an unknown ring", -ENOENT, "no ring \"nobody\"", { U32(DMRING_A_PEER_NODE, 3) } },
		{ }
	};

	RUN(RING_SET, RING, nobody, unknown_ring);
	RUN(RING_DEL, RING, nobody, unknown_ring);
	RUN(RING_GET, RING, nobody, unknown_ring);
	RUN(PEER_ADD, PEER, nobody, peer);
	RUN(PEER_DEL, PEER, nobody, id);
	RUN(MEMBER_EVICT, MEMBER, nobody, id);
}

#define P(a)		DMRING_A_PEER_##a
#define PEER(n, a)	{ U32(P(NODE), n), ADDR(P(ADDR), a) }
#define PEER_AND(n, a, more)	{ U32(P(NODE), n), ADDR(P(ADDR), a), more }

TEST_F(netlink, peers)
{
	const struct attr ring[] = { { P(RING), strlen(network) + 1, 0, network }, END };
	const struct attr wrong[] = { { P(RING), strlen(machine) + 1, 0, machine }, END };
	const struct sockaddr_in own = rig_addr(INADDR_LOOPBACK, PORT);
	const struct sockaddr_in theirs = rig_addr(INADDR_LOOPBACK, PORT_2);
	const struct sockaddr_in free = rig_addr(INADDR_LOOPBACK, 7999);
	const struct nl_case add[] = {
		{ "no node", -EINVAL, "missing", { ADDR(P(ADDR), free) } },
		{ "no address", -EINVAL, "", { U32(P(NODE), 3) } },
		{ "node 0", -EINVAL, "node IDs start at 1", PEER(0, free) },
		{ "this host", -EINVAL, "node 1 is this host", PEER(1, free) },
		{ "again", -EEXIST, "already a peer", PEER(2, theirs) },
		{ "same address", -EADDRINUSE, "node 2 has that", PEER(3, theirs) },
		{ "own address", -EADDRINUSE, "own address", PEER(3, own) },
		{ "no port", -EINVAL, ADDR_WHY, PEER(3, no_port) },
		{ "no interface", -EINVAL, "needs its interface", PEER(3, local_6) },
		{ "link state", -EINVAL, READ_ONLY, PEER_AND(3, free, U8(P(OUT), 1)) },
		{ "why", -EINVAL, READ_ONLY, PEER_AND(3, free, STR(P(WHY), "x")) },
		{ "unknown", -EINVAL, NULL, PEER_AND(3, free, U8(P(MAX) + 1, 1)) },
		{ }
	};
	static const struct nl_case of_machine[] = {
		{ "machine ring", -EOPNOTSUPP, "has no peers", PEER(3, good) },
		{ }
	};
	const struct nl_case set[] = {
		{ "no node", -EINVAL, "missing", { ADDR(P(ADDR), free) } },
		{ "no address", -EINVAL, "address of the peer is missing", { U32(P(NODE), 2) } },
		{ "unknown node", -ENOENT, "no peer with node ID 3", PEER(3, free) },
		{ "own address", -EADDRINUSE, "own address", PEER(2, own) },
		{ "link state", -EINVAL, READ_ONLY, PEER_AND(2, free, U8(P(OUT), 1)) },
		{ }
	};
	const struct nl_case del[] = {
		{ "no node", -EINVAL, "missing", { } },
		{ "unknown node", -ENOENT, "no peer with node ID 3", { U32(P(NODE), 3) } },
		{ "with an address", -EINVAL, NULL, PEER(2, theirs) },
		{ }
	};

	RUN(PEER_ADD, PEER, ring, add);
	RUN(PEER_SET, PEER, ring, set);
	RUN(PEER_DEL, PEER, ring, del);
	RUN(PEER_ADD, PEER, wrong, of_machine);
}

#define M(a)	DMRING_A_MEMBER_##a

TEST_F(netlink, members)
{
	const struct attr ring[] = { { M(RING), strlen(machine) + 1, 0, machine }, END };
	static const struct nl_case evict[] = {
		{ "no id", -EINVAL, "missing", { } },
		{ "free id", -ENOENT, "no member 1 on this host", { U32(M(ID), 1) } },
		{ "beyond all", -ENOENT, "no member 4096", { U32(M(ID), DMRING_SLOTS_MAX) } },
		{ "far beyond", -ENOENT, "no member 4294967295", { U32(M(ID), ~0U) } },
		{ "pid", -EINVAL, NULL, { U32(M(ID), 0), U32(M(PID), 1) } },
		{ "id of 8 bytes", -EINVAL, NULL, { U64(M(ID), 0) } },
		{ }
	};

	RUN(MEMBER_EVICT, MEMBER, ring, evict);
}

#define V(a)	DMRING_A_VIEW_##a
#define STEP	U32(V(NUMBER), 2), U32(V(ATTEMPT), 1)

TEST_F(netlink, views)
{
	const struct attr ring[] = { { V(RING), strlen(network) + 1, 0, network }, END };
	const struct attr wrong[] = { { V(RING), strlen(machine) + 1, 0, machine }, END };
	static const struct nl_case prepare[] = {
		{ "no number", -EINVAL, "missing", { U32(V(ATTEMPT), 1) } },
		{ "no attempt", -EINVAL, "missing", { U32(V(NUMBER), 2) } },
		{ "view 0", -EINVAL, "must be at least 2", { U32(V(NUMBER), 0), U32(V(ATTEMPT), 1) } },
		{ "attempt 0", -EINVAL, "attempt at least 1", { U32(V(NUMBER), 2), U32(V(ATTEMPT), 0) } },
		{ "a phase", -EINVAL, READ_ONLY, { STEP, U8(V(PHASE), 1) } },
		{ "an incarnation", -EINVAL, READ_ONLY, { STEP, U64(V(INCARNATION), 1) } },
		{ "number of 8 bytes", -EINVAL, NULL, { U64(V(NUMBER), 2), U32(V(ATTEMPT), 1) } },
		{ "join of a byte", -ERANGE, NULL, { STEP, U8(V(JOIN), 1) } },
		{ "host without nest", -EINVAL, NULL, { STEP, U32(V(HOST), 1) } },
		{ "unknown", -EINVAL, NULL, { STEP, U8(V(MAX) + 1, 1) } },
		{ "a base", -EINVAL, "prepare does not accept attribute", { STEP, U64(V(BASE), 1) } },
		{ }
	};
	static const struct nl_case later[] = {
		{ "not prepared", -ESTALE, "", { STEP } },
		{ "no attempt", -EINVAL, "missing", { U32(V(NUMBER), 2) } },
		{ }
	};
	static const struct nl_case of_machine[] = {
		{ "machine ring", -EOPNOTSUPP, "no views", { STEP } },
		{ }
	};

	RUN(VIEW_PREPARE, VIEW, ring, prepare);
	RUN(VIEW_FILL, VIEW, ring, later);
	RUN(VIEW_INSTALL, VIEW, ring, later);
	RUN(VIEW_PREPARE, VIEW, wrong, of_machine);
}

#define SERVICE_NAME(name)	STR(DMRING_A_SERVICE_NAME, name)

TEST_F(netlink, service_purge)
{
	const struct attr ring[] = {
		{ DMRING_A_SERVICE_RING, strlen(machine) + 1, 0, machine }, END
	};
	static const struct nl_case cases[] = {
		{ "no service", -EINVAL, "service name is missing", { } },
		{ "empty service", -EINVAL, "service name", { SERVICE_NAME("") } },
		{ "a tab", -EINVAL, "service name", { SERVICE_NAME("a\tb") } },
		{ "long service", -EINVAL, NULL, { SERVICE_NAME(LONG) } },
		{ "unknown", -EINVAL, NULL, { SERVICE_NAME("s"), U32(DMRING_A_SERVICE_NODE, 1) } },
		{ }
	};

	RUN(SERVICE_PURGE, SERVICE, ring, cases);
}

#define G(a)	DMRING_A_QUEUE_GROUP_##a
#define BILLING	U8(G(SOURCE), DMRING_RESERVED_BY_HAND), STR(G(SERVICE), "billing")

TEST_F(netlink, queue_group)
{
	const struct attr ring[] = { { G(RING), strlen(machine) + 1, 0, machine }, END };
	static const struct nl_case both[] = {
		{ "no service", -EINVAL, "service name", { U8(G(SOURCE), 0), RAW(G(TOPIC), 1) } },
		{ "empty service", -EINVAL, "service name", { BILLING, STR(G(SERVICE), "") } },
		{ "long service", -EINVAL, "service name", { BILLING, STR(G(SERVICE), LONG) } },
		{ "a tab", -EINVAL, "service name", { BILLING, STR(G(SERVICE), "a\tb") } },
		{ "no source", -EINVAL, "source", { STR(G(SERVICE), "s"), RAW(G(TOPIC), 1) } },
		{ "functions", -ERANGE, NULL, { U8(G(SOURCE), DMRING_RESERVED_BY_FUNCTIONS) } },
		{ "empty topic", -EINVAL, "is empty", { BILLING, RAW(G(TOPIC), 0) } },
		{ "long topic", -ERANGE, NULL, { BILLING, RAW(G(TOPIC), DMRING_TOPIC_MAX + 1) } },
		{ "only the flag", -EINVAL, "is missing", { BILLING, RAW(G(PREFIX), 0) } },
		{ "unknown", -EINVAL, NULL, { BILLING, U8(G(MAX) + 1, 1) } },
		{ }
	};
	static const struct nl_case add[] = {
		{ "no topic", -EINVAL, "is missing", { BILLING } },
		{ }
	};
	static const struct nl_case del[] = {
		{ "nothing was added", -ENOENT, "does not exist", { BILLING } },
		{ }
	};

	RUN(QUEUE_GROUP_ADD, QUEUE_GROUP, ring, both);
	RUN(QUEUE_GROUP_ADD, QUEUE_GROUP, ring, add);
	RUN(QUEUE_GROUP_DEL, QUEUE_GROUP, ring, both);
	RUN(QUEUE_GROUP_DEL, QUEUE_GROUP, ring, del);
}

static int add_binding(uint32_t topic)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_QUEUE_GROUP_ADD, DMRING_A_QUEUE_GROUP, machine);
	mnl_attr_put_u8(r.nlh, G(SOURCE), DMRING_RESERVED_BY_HAND);
	mnl_attr_put_strz(r.nlh, G(SERVICE), "billing");
	mnl_attr_put_u32(r.nlh, G(TOPIC), topic);
	return rig_req_send(&r, NULL);
}

TEST_F(netlink, queue_groups_are_limited)
{
	for (uint32_t i = 0; i < DMRING_QUEUE_GROUPS_MAX; i++)
		ASSERT_EQ(0, add_binding(i));

	EXPECT_EQ(-EEXIST, add_binding(0));
	EXPECT_EQ(-ENOSPC, add_binding(DMRING_QUEUE_GROUPS_MAX));
}

/* A wrong, missing or second object, and unknown commands */
TEST_F(netlink, top_level)
{
	static const struct { uint8_t cmd; uint16_t object; int err; } cases[] = {
		{ DMRING_CMD_RING_ADD, 0, -EINVAL },
		{ DMRING_CMD_RING_ADD, DMRING_A_PEER, -EINVAL },
		{ DMRING_CMD_RING_DEL, DMRING_A_MEMBER, -EINVAL },
		{ DMRING_CMD_PEER_ADD, DMRING_A_RING, -EINVAL },
		{ DMRING_CMD_PEER_DEL, 0, -EINVAL },
		{ DMRING_CMD_MEMBER_EVICT, DMRING_A_RING, -EINVAL },
		{ DMRING_CMD_RING_SET, DMRING_A_EVENT, -EINVAL },
		{ DMRING_CMD_VIEW_PREPARE, DMRING_A_RING, -EINVAL },
		{ DMRING_CMD_ALERT, DMRING_A_EVENT, -EINVAL },
		{ DMRING_CMD_VIEW_GET, 0, -EINVAL },
		{ DMRING_CMD_RING_ADD, DMRING_A_MAX + 1, -EINVAL },
		{ DMRING_CMD_UNSPEC, DMRING_A_RING, -EOPNOTSUPP },
		{ DMRING_CMD_EVENT_NTF, DMRING_A_EVENT, -EOPNOTSUPP },
		{ DMRING_CMD_MAX + 1, DMRING_A_RING, -EOPNOTSUPP },
		{ 255, DMRING_A_RING, -EOPNOTSUPP },
	};
	char why[RIG_WHY_SIZE];
	struct rig_req r;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(cases); i++) {
		rig_req_start(&r, cases[i].cmd, cases[i].object, cases[i].object ? machine : NULL);
		EXPECT_EQ(cases[i].err, rig_req_send(&r, why))
			TH_LOG("command %u, object %u: \"%s\"", cases[i].cmd, cases[i].object, why);
	}
	/* an attribute that should be a nest */
	rig_req_start(&r, DMRING_CMD_RING_DEL, 0, NULL);
	mnl_attr_put_strz(r.nlh, DMRING_A_RING, machine);
	EXPECT_EQ(-EINVAL, rig_req_send(&r, why));
	/* two objects */
	rig_req_start(&r, DMRING_CMD_RING_DEL, DMRING_A_MEMBER, machine);
	mnl_attr_nest_end(r.nlh, r.nest);
	r.nest = mnl_attr_nest_start(r.nlh, DMRING_A_RING);
	mnl_attr_put_strz(r.nlh, 1, machine);
	EXPECT_EQ(-EINVAL, rig_req_send(&r, why));
}

TEST_F(netlink, nonzero_reserved_field)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_RING_ADD, DMRING_A_RING, "new");
	((struct genlmsghdr *)mnl_nlmsg_get_payload(r.nlh))->reserved = 1;
	EXPECT_EQ(-EINVAL, rig_req_send(&r, NULL));
}

TEST_F(netlink, ring_del_takes_only_the_name)
{
	struct rig_req r;

	rig_req_start(&r, DMRING_CMD_RING_DEL, DMRING_A_RING, machine);
	mnl_attr_put_u8(r.nlh, R(SCOPE), DMRING_SCOPE_MACHINE);
	EXPECT_EQ(-EINVAL, rig_req_send(&r, NULL));
}

/* Gets the objects of a ring. @extra is the type of one more attribute, or 0. */
static int get_objects(uint8_t cmd, uint16_t object, uint16_t flags, uint16_t extra)
{
	struct rig_req r;

	rig_req_start(&r, cmd, object, network);
	r.nlh->nlmsg_flags |= flags;
	if (extra)
		mnl_attr_put_u32(r.nlh, extra, 1);
	return rig_req_send(&r, NULL);
}

#define GET(object, flags, extra) \
	get_objects(DMRING_CMD_##object##_GET, DMRING_A_##object, flags, extra)

TEST_F(netlink, dumps)
{
	EXPECT_EQ(0, GET(MEMBER, NLM_F_DUMP, 0));
	EXPECT_EQ(-EINVAL, GET(MEMBER, NLM_F_DUMP, 2));
	EXPECT_EQ(-EINVAL, GET(SERVICE, NLM_F_DUMP, 3));
	EXPECT_EQ(-EINVAL, GET(STATUS, NLM_F_DUMP, 3));
	EXPECT_EQ(-EOPNOTSUPP, GET(PEER, 0, 0));
	EXPECT_EQ(-EOPNOTSUPP, GET(SERVICE, 0, 0));
	EXPECT_EQ(-EOPNOTSUPP, GET(STATUS, 0, 0));
}

/*
 * Many requests fail concurrently. Each must get the message with its own ring name, although
 * netlink reads the message some time after it was written.
 */
#define CLIENTS	100

static int gets_own_message(void *arg)
{
	uint64_t end = rig_ms() + 3000;
	char why[RIG_WHY_SIZE], first[RIG_WHY_SIZE] = "", want[64], name[DMRING_NAME_SIZE];
	struct rig_req r;
	int n = *(int *)arg;

	snprintf(name, sizeof(name), "%0*d", 2 + n % 29, n);
	snprintf(want, sizeof(want), "no ring \"%s\"", name);
	while (rig_ms() < end) {
		rig_req_start(&r, DMRING_CMD_RING_DEL, DMRING_A_RING, name);
		if (rig_req_send(&r, why) != -ENOENT || !strstr(why, want))
			return 1;
		if (*first && strcmp(why, first))
			return 2;
		strcpy(first, why);
	}
	return 0;
}

TEST_F(netlink, concurrent_errors_keep_their_messages)
{
	pid_t pid[CLIENTS];
	int i;

	for (i = 0; i < CLIENTS; i++)
		pid[i] = rig_child(gets_own_message, &i);
	for (i = 0; i < CLIENTS; i++)
		EXPECT_EQ(0, rig_wait(pid[i])) TH_LOG("client %d", i);
}

/* A listener that does not read its events gets ENOBUFS. */
TEST_F(netlink, listener_overrun)
{
	const struct rig_conf conf = { .log = 64 << 10 };
	/* The daemon's buffer for a listener has a fixed size of up to 1 MiB. */
	const int rounds = dmring_host() ? 1000 : 50;
	int fd = rig_listen(1), i, heard = 0;
	uint32_t buf[2048];
	ssize_t len;

	ASSERT_LE(0, fd);
	for (i = 0; i < rounds; i++) {
		ASSERT_EQ(0, rig_ring_add("new", &conf));
		ASSERT_EQ(0, rig_ring_del("new"));
	}
	while ((len = rig_read_events(fd, buf, sizeof(buf))) > 0)
		heard++;
	EXPECT_EQ(-ENOBUFS, len);
	EXPECT_LT(heard, 2 * rounds);
	/* and receives later events again */
	while (rig_read_events(fd, buf, sizeof(buf)) > 0)
		;
	ASSERT_EQ(0, rig_ring_add("new", &conf));
	EXPECT_LT(0, recv(fd, buf, sizeof(buf), 0));
	ASSERT_EQ(0, rig_ring_del("new"));
	close(fd);
}

TEST_HARNESS_MAIN
