// SPDX-License-Identifier: GPL-2.0-only
/*
 * The limits of services, requests and topics in a ring with a host of protocol version 5
 *
 *	node 1: this program, as that host <--- loopback ---> node 2: the module, with one member
 */
#include <arpa/inet.h>

/* The core and the library each have a function of this name. */
#define dmring_why core_why
#include "../net/fixtures/fake.h"
#undef dmring_why
#include "../lib/calls.h"

#define OLD_NAMES	64
#define OLD_QUOTA	558

FIXTURE(old) {
	struct fake f;
	struct dmring *r;
};

FIXTURE_SETUP(old)
{
	const struct rig_conf conf = { .node = FAKE_HOST, .port = FAKE_HOST_PORT, .log = FAKE_LOG };

	ASSERT_EQ(0, rig_new_network());
	ASSERT_EQ(0, system("ip link set lo up"));
	ASSERT_EQ(0, fake_listen(&self->f));
	ASSERT_EQ(0, rig_ring_add(FAKE_RING, &conf));
	ASSERT_EQ(0, system("ctl/ringctl ring set " FAKE_RING " dead 60000"));
	ASSERT_EQ(0, rig_peer_add(FAKE_RING, FAKE_NODE, INADDR_LOOPBACK, FAKE_PORT));
	self->r = join_calls(FAKE_RING);
}

FIXTURE_TEARDOWN(old)
{
	leave(&self->r);
	EXPECT_EQ(0, rig_ring_del(FAKE_RING));
}

static const char *name_of(int i)
{
	static char name[16];

	snprintf(name, sizeof(name), "s%d", i);
	return name;
}

static void old_host_joins(struct fake *f)
{
	ASSERT_EQ(0, fake_open(f));
	ASSERT_TRUE(rig_within(WAIT_MS,
			       rig_ring_get(FAKE_RING, DMRING_A_RING_STATE) == DMRING_RING_CLOSED));
}

/* The next record that the old host receives must announce service @i. */
static void announced(struct fake *f, int i, u32 members)
{
	u8 buf[DMRING_WIRE_UNICAST];
	struct dmring_unicast p;

	ASSERT_EQ(DMRING_WIRE_UNICAST, fake_receive(f, buf, sizeof(buf)));
	ASSERT_EQ(0, dmring_unicast_get(buf, sizeof(buf), &p, NULL));
	ASSERT_EQ(DMRING_UNICAST_OFFER, p.kind);
	ASSERT_STREQ(name_of(i), p.name);
	ASSERT_EQ(members, p.member);
}

TEST_F(old, further_offers_are_rejected)
{
	old_host_joins(&self->f);
	for (int i = 0; i < OLD_NAMES; i++) {
		ASSERT_EQ(0, dmring_offer(self->r, name_of(i), NULL));
		announced(&self->f, i, 1);
	}
	EXPECT_EQ(-ENOSPC, dmring_offer(self->r, "more", NULL));
	EXPECT_CONTAINS(dmring_why(), "protocol version 5");
	EXPECT_CONTAINS(dmring_why(), "64");
}

TEST_F(old, earlier_offers_are_withheld)
{
	u8 buf[8];

	for (int i = 0; i < 100; i++)
		ASSERT_EQ(0, dmring_offer(self->r, name_of(i), NULL));
	old_host_joins(&self->f);
	for (int i = 0; i < OLD_NAMES - 1; i++)
		announced(&self->f, i, 1);
	ASSERT_EQ(0, dmring_withdraw(self->r, name_of(99)));
	announced(&self->f, 99, 0);
	/* The next in line is withheld again, behind the others. */
	ASSERT_EQ(0, dmring_send(self->r, "next", 4));
	ASSERT_EQ(4, fake_receive(&self->f, buf, sizeof(buf)));
	ASSERT_EQ(0, dmring_withdraw(self->r, name_of(0)));
	announced(&self->f, 0, 0);
	announced(&self->f, OLD_NAMES, 1);
	ASSERT_EQ(0, dmring_send(self->r, "last", 4));
	ASSERT_EQ(4, fake_receive(&self->f, buf, sizeof(buf)));
}

TEST_F(old, requests_keep_the_old_quota)
{
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_OFFER, .from = FAKE_NODE, .member = 1, .name = "work",
	};
	u8 head[DMRING_WIRE_UNICAST], buf[FAKE_FRAME];
	u32 len, share = OLD_QUOTA * 3 / 4;

	old_host_joins(&self->f);
	len = fake_data(&self->f, buf, FAKE_NODE, self->f.seq + 1, head,
			dmring_unicast_put(head, &p));
	put_unaligned_le16(DMRING_REC_UNICAST, buf + 36);
	ASSERT_EQ(0, fake_send(self->f.to, buf, len));
	ASSERT_TRUE(rig_within(WAIT_MS,
			       !system("ctl/ringctl service show " FAKE_RING " | grep -qw work")));
	for (u32 i = 0; i <= share; i++)
		ASSERT_EQ(0, ask(self->r, "", i, DMRING_REQUEST_RETURN, -1));
	expect_reply(self->r, share, -EAGAIN, "");
	EXPECT_TRUE(are_open(FAKE_RING, share));
}

/* The first message is accepted before the old host's version is known. */
TEST_F(old, topics_are_rejected)
{
	struct dmring_ev ev;
	u8 buf[8];

	ASSERT_EQ(0, dmring_publish(self->r, "a", 1, "early", 5));
	old_host_joins(&self->f);
	ASSERT_TRUE(rig_within(WAIT_MS, !dmring_event(self->r, &ev) &&
					ev.what == DMRING_EV_REJECTED));
	EXPECT_EQ(EOPNOTSUPP, ev.reason);
	EXPECT_TRUE(rig_within(WAIT_MS, dmring_subscribe(self->r, "a", 1, 0) == -EOPNOTSUPP));
	EXPECT_FAILS(-EOPNOTSUPP, dmring_publish(self->r, "a", 1, "late", 4), "too old for topics");
	ASSERT_EQ(0, dmring_send(self->r, "end", 3));
	EXPECT_EQ(3, fake_receive(&self->f, buf, sizeof(buf)));
}

TEST_HARNESS_MAIN
