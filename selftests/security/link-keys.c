// SPDX-License-Identifier: GPL-2.0-only
/*
 * AUTH_SET: who may set the keys of a ring's links, and that nobody can read them.
 *
 *	root: AUTH_SET ----> a ring of scope network ----> every dump and event
 */
#include <sys/socket.h>

#include <libmnl/libmnl.h>

#include "../lib/fixture.h"

#define OWNER	1000
#define SECRET	"secret!!"

static const char *name;

FIXTURE(keys) {
	int unused;
};

FIXTURE_SETUP(keys)
{
	name = add_ring(.uid = OWNER, .node = 1, .port = 7000);
	ASSERT_EQ(0, rig_peer_add(name, 2, 0x7f000002, 7001));
}

FIXTURE_WITHOUT_TEARDOWN(keys)

/* @len: bytes of keys, or -1 for no attribute */
static int set_keys(const char *ring, int len, bool required)
{
	char keys[3 * DMRING_KEY_SIZE];
	struct rig_req r;
	int i;

	for (i = 0; i < len; i++)
		keys[i] = SECRET[i % strlen(SECRET)];
	rig_req_start(&r, DMRING_CMD_AUTH_SET, DMRING_A_AUTH, ring);
	if (len >= 0)
		mnl_attr_put(r.nlh, DMRING_A_AUTH_KEYS, len, keys);
	if (required)
		mnl_attr_put(r.nlh, DMRING_A_AUTH_REQUIRED, 0, "");
	return rig_req_send(&r, NULL);
}

static int mode(void)
{
	return rig_ring_get(name, DMRING_A_RING_AUTH);
}

TEST_F(keys, modes)
{
	EXPECT_EQ(DMRING_AUTH_NONE, mode());
	EXPECT_EQ(0, set_keys(name, DMRING_KEY_SIZE, false));
	EXPECT_EQ(DMRING_AUTH_REQUIRED, mode());
	EXPECT_EQ(0, set_keys(name, 2 * DMRING_KEY_SIZE, true));
	EXPECT_EQ(DMRING_AUTH_REQUIRED, mode());
	EXPECT_EQ(0, set_keys(name, -1, false));
	EXPECT_EQ(DMRING_AUTH_NONE, mode());
}

TEST_F(keys, invalid)
{
	static const int lengths[] = { -1, 0, 31, 33, 63, 65, 96 };
	size_t i;

	ASSERT_EQ(0, set_keys(name, DMRING_KEY_SIZE, false));
	for (i = 0; i < ARRAY_SIZE(lengths); i++)
		EXPECT_EQ(-EINVAL, set_keys(name, lengths[i], true));
	EXPECT_EQ(DMRING_AUTH_REQUIRED, mode());
	EXPECT_EQ(-ENOENT, set_keys("missing", DMRING_KEY_SIZE, true));
	EXPECT_EQ(-EOPNOTSUPP, set_keys(add_ring(), DMRING_KEY_SIZE, true));
}

static int remove_keys_as_owner(void *ring)
{
	return rig_drop(OWNER) ? 0 : -set_keys(ring, -1, false);
}

TEST_F(keys, owner_is_denied)
{
	require_users();
	ASSERT_EQ(0, set_keys(name, DMRING_KEY_SIZE, true));
	EXPECT_EQ(EPERM, rig_in_child(remove_keys_as_owner, (void *)name));
	EXPECT_EQ(DMRING_AUTH_REQUIRED, mode());
}

/* Reads all queued messages. Returns how many of them contain @text. */
static int count_containing(int fd, const char *text)
{
	static char buf[65536];
	int count = 0;
	ssize_t len;

	while ((len = recv(fd, buf, sizeof(buf), MSG_DONTWAIT)) > 0)
		count += !!memmem(buf, len, text, strlen(text));
	return count;
}

struct search {
	const char *text;
	int count;
};

static void search_object(const struct nlattr *object, void *arg)
{
	struct search *s = arg;

	s->count += !!memmem(object, object->nla_len, s->text, strlen(s->text));
}

/* Requests a dump with every command. Returns how many objects or error messages contain @text. */
static int search_dumps(const char *text)
{
	struct search s = { .text = text };
	char why[RIG_WHY_SIZE];
	struct rig_req r;

	for (int cmd = 0; cmd <= DMRING_CMD_MAX; cmd++) {
		rig_req_start(&r, cmd, 0, NULL);
		r.nlh->nlmsg_flags |= NLM_F_DUMP;
		r.on_reply = search_object;
		r.arg = &s;
		s.count += rig_req_send(&r, why) && strstr(why, text);
	}
	return s.count;
}

TEST_F(keys, cannot_be_read_back)
{
	int events = rig_listen(1 << 20);

	ASSERT_LE(0, events);
	ASSERT_EQ(0, set_keys(name, 2 * DMRING_KEY_SIZE, true));
	/* the ring, its peer and its view */
	EXPECT_LE(3, search_dumps(name));
	EXPECT_EQ(0, search_dumps(SECRET));
	EXPECT_EQ(0, count_containing(events, SECRET));
	close(events);
}

TEST_HARNESS_MAIN
