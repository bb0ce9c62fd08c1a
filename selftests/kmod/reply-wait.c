// SPDX-License-Identifier: GPL-2.0-only
/*
 * DMRING_ROOM_REPLY on the raw interface: a server with blocked input waits until it can reply
 *
 *	client ---"work"---> server ---"deaf"---> a member that never reads
 */
#include "call-peer.h"

#define CALLS		16	/* more replies of the largest size than the kernel queues */
#define REQUESTS_MAX	256	/* likewise for requests */
#define BLOCKED_MS	1000	/* tells a full queue from a late pump */

FIXTURE(reply_wait) {
	struct peer *server;
	struct peer client;
	struct record requests[CALLS];
};

static int await_room(struct peer *p, uint32_t room, int ms)
{
	return rig_enter(&p->m, DMRING_ENTER_WRITE, room, ms);
}

static void block_input(struct peer *p, const char *ring)
{
	struct dmring_ioc_offer offer = { .service = "deaf" };
	int err = 0;

	ASSERT_EQ(0, rig_ioctl(peer_connected(ring, 0)->m.fd, DMRING_IOC_OFFER, &offer));
	memcpy(p->service, offer.service, sizeof(p->service));

	for (int i = 0; i < REQUESTS_MAX && !err; i++) {
		peer_ask(p, i, DMRING_MSG_MAX, 0);
		err = await_room(p, 0, BLOCKED_MS);
	}
	ASSERT_EQ(-ETIMEDOUT, err);
}

FIXTURE_SETUP(reply_wait)
{
	/* Two members stop reading, and must not time out meanwhile. */
	const char *ring = add_ring_with(&(struct rig_conf){ .slow_ms = WAIT_MS });
	struct peer *c = &self->client;

	self->server = peer_connected(ring, CALLS);
	peer_offer(self->server, 0);

	/* The kernel keeps no replies for so small an output space, so they delay the server. */
	*c = (struct peer){ .service = "work", .timeout_ms = -1, .m.at.out_size = 32 << 10 };
	ASSERT_EQ(0, rig_join(&c->m, ring, DMRING_ATTACH_CALLS | DMRING_ATTACH_UNWILLING |
					   DMRING_ATTACH_SEND_ONLY));

	for (int i = 0; i < CALLS; i++) {
		peer_ask(c, i, 10, 0);
		self->requests[i] = peer_next(self->server);
	}
	block_input(self->server, ring);
}

FIXTURE_WITHOUT_TEARDOWN(reply_wait)

TEST_F(reply_wait, lasts_only_while_the_queue_of_replies_is_full)
{
	struct dmring_ioc_reply last = { .reply.cap = self->requests[CALLS - 1].cap };
	struct peer *s = self->server;
	int sent = 0;

	while (sent < CALLS && !await_room(s, DMRING_ROOM_REPLY, BLOCKED_MS))
		peer_reply(s, &self->requests[sent++], DMRING_MSG_MAX);
	ASSERT_EQ(-EAGAIN, rig_ioctl(s->m.fd, DMRING_IOC_REPLY, &last));

	for (int i = 0; i < sent; i++)
		ASSERT_EQ(DMRING_MSG_MAX, peer_next(&self->client).len);
	ASSERT_EQ(0, await_room(s, DMRING_ROOM_REPLY, WAIT_MS));

	ASSERT_EQ(0, rig_ioctl(s->m.fd, DMRING_IOC_REPLY, &last));
	EXPECT_EQ(CALLS - 1, peer_next(&self->client).cookie);
	EXPECT_EQ(-ETIMEDOUT, await_room(s, 0, 0));
}

/* Programs may pass the same value to wait for one byte. */
TEST_F(reply_wait, is_a_wait_for_input_space_without_reassembles)
{
	EXPECT_EQ(0, await_room(self->server, DMRING_ROOM_REPLY, 0));

	self->server->m.user->reassembles = 0;
	EXPECT_EQ(-ETIMEDOUT, await_room(self->server, DMRING_ROOM_REPLY, 0));
}

TEST_HARNESS_MAIN
