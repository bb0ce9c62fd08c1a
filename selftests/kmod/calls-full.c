// SPDX-License-Identifier: GPL-2.0-only
/*
 * Requests on a full ring. Traffic that needs no log space is not blocked, and blocked traffic is
 * not lost.
 *
 *	full --- messages, until the next one does not fit ----> log ---> lazy (does not read)
 *	c    --- requests ---> s, and full
 */
#include "../lib/calls.h"

FIXTURE(full) {
	const char *name;
	struct dmring *lazy;
	struct dmring *full;
	struct dmring *c;
	struct dmring *s;
	int sent;	/* by @full */
	int requests;	/* received by @s while it was discarding */
	int after;	/* the message that preceded the last one */
	int replies;	/* received by @c while it was discarding */
	uint64_t ref;	/* reference of the last reply */
	int error;	/* error of the last reply */
};

#define PIECE	3000
#define PAST	2	/* a deadline that expires soon, in ms */

static int send_piece(struct dmring *r, int no)
{
	char piece[PIECE];

	memset(piece, no, sizeof(piece));
	memcpy(piece, &no, sizeof(no));
	return dmring_send(r, piece, sizeof(piece));
}

static int send_next(FIXTURE_DATA(full) *self)
{
	int err = send_piece(self->full, self->sent);

	self->sent += !err;
	return err;
}

FIXTURE_SETUP(full)
{
	self->name = add_ring(.mode = 0666, .slow = DMRING_SLOW_BLOCK, .log = 64 << 10);
	self->lazy = join_calls(self->name);
	self->full = join_calls(self->name);
	self->c = join_calls(self->name);
	self->s = join_calls(self->name, .out_size = 8192);
	ASSERT_EQ(0, dmring_offer(self->s, "work", NULL));
	/* the combined capacity of log and input space */
	ASSERT_LE(0, rig_fill(self->name, send_next(self)));
	ASSERT_GT(100, self->sent);
	ASSERT_LT(20, self->sent);
	ASSERT_LT(0, rig_ring_stat(self->name, DMRING_A_STAT_FULL));
}

FIXTURE_WITHOUT_TEARDOWN(full)

/* Read and discard everything that is pending. */
static void skip(FIXTURE_DATA(full) *self, struct dmring *r)
{
	struct dmring_msg m;
	int no = -1;

	while (r && !dmring_peek(r, &m)) {
		if (m.type == DMRING_REC_DATA)
			memcpy(&no, m.data, sizeof(no));
		if (m.type == DMRING_REC_REQUEST)
			self->after = no;
		self->requests += m.type == DMRING_REC_REQUEST;
		if (m.type == DMRING_REC_REPLY) {
			self->replies++;
			self->ref = m.ref;
			self->error = m.error;
		}
		dmring_release(r);
	}
}

/* @lazy receives all messages of @full, intact and in order, unhindered by the other members. */
static void comes_whole(FIXTURE_DATA(full) *self)
{
	struct dmring_msg m;
	int no, i;

	for (no = 0; no < self->sent; no++) {
		skip(self, self->full);
		skip(self, self->c);
		skip(self, self->s);
		ASSERT_EQ(0, peek_wait(self->lazy, &m, WAIT_MS)) TH_LOG("%d of %d", no, self->sent);
		ASSERT_EQ(PIECE, m.len);
		ASSERT_EQ(0, memcmp(m.data, &no, sizeof(no)));
		for (i = sizeof(no); i < PIECE; i++)
			ASSERT_EQ((char)no, ((const char *)m.data)[i]);
		ASSERT_EQ(0, dmring_release(self->lazy));
	}
}

/* Members that need no log space are not blocked by those that do. */
TEST_F(full, others_continue)
{
	uint64_t i;

	skip(self, self->s);
	skip(self, self->c);
	for (i = 0; i < 50; i++) {
		ASSERT_EQ(0, ask(self->c, "hello", i, 0, WAIT_MS));
		serve_request(self->s, "hello", "world");
		expect_reply(self->c, i, 0, "world");
	}
	/* a request that expires while no server takes it */
	ASSERT_EQ(0, ask(self->c, "late", 50, 0, PAST));
	expect_reply(self->c, 50, -ETIMEDOUT, "");
	/* a server that leaves */
	ASSERT_EQ(0, ask(self->c, "gone", 51, 0, WAIT_MS));
	ASSERT_TRUE(are_open(self->name, 1));
	leave(&self->s);
	expect_reply(self->c, 51, -EOWNERDEAD, "");
	comes_whole(self);
}

/* A call queued behind a blocked message must still honour its timeout. */
TEST_F(full, timeout_behind_a_blocked_message)
{
	uint64_t begin;
	char buf[8];

	skip(self, self->full);
	begin = rig_ms();
	EXPECT_EQ(-ETIMEDOUT, dmring_call(self->full, "work", "x", 1, buf, sizeof(buf), 200));
	EXPECT_LE(200, rig_ms() - begin);
	EXPECT_GT(WAIT_MS, rig_ms() - begin);
	comes_whole(self);
	/* it has expired: no server gets it, and no ending is reported */
	skip(self, self->s);
	expect_nothing(self->s);
	skip(self, self->full);
	expect_nothing(self->full);
	EXPECT_EQ(0, rig_ring_stat(self->name, DMRING_A_STAT_CALLS_OPEN));
}

/* The accepted input of departed members waits for space and is not lost. */
TEST_F(full, nothing_is_lost)
{
	uint64_t i;

	skip(self, self->s);
	leave(&self->full);
	skip(self, self->c);
	for (i = 0; i < 10; i++) {
		ASSERT_EQ(0, ask(self->c, "hello", i, 0, WAIT_MS));
		serve_request(self->s, "hello", "");
		expect_reply(self->c, i, 0, "");
	}
	/* a second member, with a request behind a blocked message */
	ASSERT_EQ(0, send_piece(self->c, 99));
	ASSERT_EQ(0, ask(self->c, "last", 0, DMRING_REQUEST_ONE_WAY, -1));
	leave(&self->c);
	expect_nothing(self->s);
	self->requests = 0;
	comes_whole(self);
	ASSERT_TRUE(rig_within(WAIT_MS, (skip(self, self->s), self->requests)));
	EXPECT_EQ(1, self->requests);
	EXPECT_EQ(99, self->after);
}

/* Skip to the next request of @r and return its capability. */
static uint64_t cap_of(struct dmring *r)
{
	struct dmring_msg m;
	uint64_t cap = 0;

	while (!cap) {
		ASSERT_EQ(0, peek_wait(r, &m, WAIT_MS));
		cap = m.type == DMRING_REC_REQUEST ? m.ref : 0;
		ASSERT_EQ(0, dmring_release(r));
	}
	return cap;
}

/* A departed server's last messages wait for space; its unanswered clients must not. */
TEST_F(full, a_server_leaves)
{
	uint64_t cap;

	ASSERT_EQ(0, dmring_offer(self->full, "full", NULL));
	ASSERT_EQ(0, dmring_call_start(self->c, "full", "a", 1, 1, 0, -1));
	ASSERT_EQ(0, dmring_call_start(self->c, "full", "b", 1, 2, 0, -1));
	cap = cap_of(self->full);
	cap_of(self->full);
	ASSERT_EQ(0, dmring_reply(self->full, cap, "reply", 5));
	skip(self, self->c);
	leave(&self->full);
	/* the unanswered request */
	ASSERT_TRUE(rig_within(WAIT_MS, (skip(self, self->c), self->replies)));
	EXPECT_EQ(2, self->ref);
	EXPECT_EQ(-EOWNERDEAD, self->error);
	expect_nothing(self->c);
	EXPECT_EQ(1, self->replies);
	/* the answered one, whose reply is behind the blocked messages */
	comes_whole(self);
	ASSERT_TRUE(rig_within(WAIT_MS, (skip(self, self->c), self->replies > 1)));
	EXPECT_EQ(2, self->replies);
	EXPECT_EQ(1, self->ref);
	EXPECT_EQ(0, self->error);
	EXPECT_EQ(0, rig_ring_stat(self->name, DMRING_A_STAT_CALLS_OPEN));
}

TEST_HARNESS_MAIN
