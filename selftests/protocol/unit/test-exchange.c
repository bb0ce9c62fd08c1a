// SPDX-License-Identifier: GPL-2.0-only
/*
 * Tests of the RPC life cycle, case by case. The simulator reaches these cases only by chance, or
 * never, because it has no malicious members or hosts. See also test-exchange-hosts.c.
 */
#include "exchange-fixture.h"

FIXTURE_WITH(exchange, reset)

/* Only the assigned server may reply, and only once. */
TEST_F(exchange, only_the_server_may_reply)
{
	struct dmring_call *c;
	u64 no;

	no = remote_call(0, 0)->no;
	replies(FAR + 1, no, 0, 0);
	replies(FAR, no + 1, 0, 0);
	CHECK(x.stale == 2 && !ring.replies);
	replies(FAR, no, 0, 0);
	replies(FAR, no, 0, 0);
	CHECK(x.stale == 3 && ring.replies == 1 && x.replied == 1);
	/* A host cannot answer its own request. */
	arrives(DMRING_UNICAST_REQUEST, FAR, 77, 0, 0, 0);
	c = SERVER->calls[DMRING_CALL_SERVER].head;
	CHECK(c && c->peer_no == 77 && c->node == FAR);
	replies(FAR, c->no, 0, 0);
	CHECK(x.stale == 4 && ring.replies == 1);
	CHECK(!dmring_exchange_held(&x, c->no, OTHER) && x.stale == 5);
	CHECK(dmring_exchange_held(&x, c->no, SERVER) == c);
	dmring_exchange_sent(&x, c, 0);
	check_empty();
}

TEST_F(exchange, replies_whole_in_parts_and_too_large)
{
	u64 no;

	no = remote_call(0, 0)->no;
	replies(FAR, no, DMRING_REPLY_MORE, 0);
	CHECK(ring.replies == 1 && x.calls.used == 1 && !x.replied);
	ring.reply = -EMSGSIZE;
	replies(FAR, no, 0, 0);
	CHECK(ring.error == EMSGSIZE && ring.end == (DMRING_REPLY_RING | DMRING_REPLY_UNKNOWN));
	no = remote_call(0, 0)->no;
	ring.reply = -ENOBUFS;
	replies(FAR, no, 0, 0);
	CHECK(ring.error == ENOBUFS && x.failed == 2 && x.begun == 2);
	/* A local server may retry with a shorter reply. */
	CHECK(dmring_exchange_replied(&x, held(0), 0, -EMSGSIZE) == -EMSGSIZE);
	CHECK(x.calls.used == 1);
	dmring_exchange_left(&x, SERVER);
	dmring_exchange_drained(&x, SERVER);
	CHECK(ring.error == EOWNERDEAD && ring.told == 3);
	check_empty();
}

static void server_dies(u32 flags, bool part)
{
	struct dmring_call *c = held(flags);

	if (part)
		CHECK(!dmring_exchange_replied(&x, c, DMRING_REPLY_MORE, 0));
	dmring_exchange_left(&x, SERVER);
	CHECK(SERVER->calls[DMRING_CALL_SERVER].count == 1 && !ring.told);
	/* Draining another member changes nothing. */
	dmring_exchange_drained(&x, OTHER);
	CHECK(SERVER->calls[DMRING_CALL_SERVER].count == 1 && !ring.told);
	dmring_exchange_drained(&x, SERVER);
	CHECK(!SERVER->calls[DMRING_CALL_SERVER].count);
}

/* A call is reassigned only if it is idempotent and no reply part was delivered. */
TEST_F(exchange, reassignment_to_another_server)
{
	struct dmring_call *c;

	ring.moves = true;
	server_dies(DMRING_REQUEST_IDEMPOTENT, false);
	c = OTHER->calls[DMRING_CALL_SERVER].head;
	CHECK(c && c->server == OTHER && !ring.told);
	dmring_exchange_end(&x, c, 0, 0);
	check_empty();
	reset();
	ring.moves = true;
	server_dies(DMRING_REQUEST_IDEMPOTENT, true);
	CHECK(ring.error == EOWNERDEAD);
	reset();
	ring.moves = true;
	server_dies(0, false);
	CHECK(ring.error == EOWNERDEAD);
	check_empty();
}

/* The first server's pending reply does not carry over to the second server. */
TEST_F(exchange, reassignment_clears_a_pending_reply)
{
	struct dmring_call *c;

	c = held(DMRING_REQUEST_IDEMPOTENT);
	ring.moves = true;
	dmring_exchange_left(&x, SERVER);
	dmring_exchange_answered(&x, c->no, SERVER);
	dmring_exchange_drained(&x, SERVER);
	CHECK(c->server == OTHER);
	/* After a reply part the call can no longer be reassigned. */
	CHECK(!dmring_exchange_replied(&x, c, DMRING_REPLY_MORE, 0));
	dmring_exchange_left(&x, OTHER);
	dmring_exchange_unanswered(&x, OTHER);
	CHECK(ring.told == 1 && ring.error == EOWNERDEAD);
	check_empty();
}

/* When the ring is deleted, members are freed before their calls, which must not refer to them. */
TEST_F(exchange, a_server_is_dropped)
{
	struct dmring_call *a, *b;

	a = held(DMRING_REQUEST_IDEMPOTENT);
	b = held(0);
	dmring_exchange_left(&x, SERVER);
	dmring_exchange_dropped(SERVER);
	CHECK(!a->server && !b->server && !SERVER->calls[DMRING_CALL_SERVER].count);
	CHECK(x.calls.used == 2 && !ring.told);
	memset(SERVER, 0xaa, sizeof(*SERVER));
	dmring_exchange_end(&x, a, EHOSTDOWN, DMRING_REPLY_RING);
	dmring_exchange_end(&x, b, EHOSTDOWN, DMRING_REPLY_RING);
	memset(SERVER, 0, sizeof(*SERVER));
	check_empty();
}

/* When a server leaves, answered calls end with their replies and the rest fail at once. */
TEST_F(exchange, a_server_replies_and_leaves)
{
	struct dmring_call *a, *b;
	struct dmring_unicast p;

	a = held(0);
	b = held(0);
	request_of(FAR, 77);
	dmring_exchange_left(&x, SERVER);
	CHECK(SERVER->calls[DMRING_CALL_SERVER].count == 3 && !ring.told);
	dmring_exchange_answered(&x, a->no, SERVER);
	/* A member cannot mark another server's call as answered. */
	dmring_exchange_answered(&x, b->no, OTHER);
	dmring_exchange_answered(&x, 12345, SERVER);
	dmring_exchange_unanswered(&x, SERVER);
	CHECK(ring.told == 1 && x.failed == 1 && x.calls.used == 2);
	CHECK(dmring_exchange_due(&x, &p) && p.no == 77 && p.error == EOWNERDEAD);
	CHECK(dmring_exchange_held(&x, a->no, SERVER) == a);
	CHECK(!dmring_exchange_replied(&x, a, 0, 0) && x.replied == 1 && ring.told == 1);
	dmring_exchange_drained(&x, SERVER);
	CHECK(ring.told == 1 && !SERVER->calls[DMRING_CALL_SERVER].count && x.calls.used == 1);
}

/* A call is marked as answered, but its reply never arrives. */
TEST_F(exchange, a_pending_reply_never_arrives)
{
	struct dmring_call *c;

	c = held(0);
	dmring_exchange_left(&x, SERVER);
	dmring_exchange_answered(&x, c->no, SERVER);
	dmring_exchange_unanswered(&x, SERVER);
	CHECK(!ring.told && x.calls.used == 1);
	dmring_exchange_drained(&x, SERVER);
	CHECK(ring.told == 1 && ring.error == EOWNERDEAD);
	check_empty();
}

TEST_F(exchange, a_client_leaves)
{
	struct dmring_call *c;
	u64 no;

	no = remote_call(0, 0)->no;
	c = held(0);
	dmring_exchange_left(&x, CLIENT);
	/* The client is gone, but the remote host still has the call. */
	CHECK(x.calls.used == 2 && !c->client && dmring_exchange_use(&x, FAR)->sent == 1);
	replies(FAR, no, 0, 0);
	CHECK(x.calls.used == 1 && !ring.replies && !dmring_exchange_use(&x, FAR)->sent);
	replies(FAR, no, 0, 0);
	CHECK(x.stale == 1);
	CHECK(!dmring_exchange_replied(&x, c, 0, 0) && !ring.told);
	check_empty();
	/* The call has ended, but the result is not yet reported. */
	ring.full = true;
	dmring_exchange_end(&x, begin(0, 0), EOWNERDEAD, DMRING_REPLY_RING);
	CHECK(x.calls.used == 1 && CLIENT->ended.count == 1);
	dmring_exchange_left(&x, CLIENT);
	CHECK(!x.calls.used && !x.own && !CLIENT->ended.count);
	/* The client left before its request was processed. */
	c = dmring_exchange_begin(&x, NULL, 5, 0, 0, 9);
	CHECK(c && !c->client);
	dmring_exchange_end(&x, c, ESRCH, DMRING_REPLY_RING);
	check_empty();
}

/* Local calls of departed clients occupy at most half of the local entries. */
TEST_F(exchange, calls_of_departed_clients)
{
	u32 i;

	for (i = 0; i < DMRING_EXCHANGE_OWN - 1; i++)
		held(0);
	remote_call(0, 0);
	dmring_exchange_left(&x, CLIENT);
	CHECK(x.own == DMRING_EXCHANGE_OWN / 2 && dmring_exchange_use(&x, FAR)->sent == 1);
	CHECK(SERVER->calls[DMRING_CALL_SERVER].count == x.own - 1 && !ring.told);
	CHECK(x.begun == x.own + x.failed);
}

TEST_F(exchange, no_space_for_a_result)
{
	u64 no;

	ring.full = true;
	no = remote_call(0, 500)->no;
	time_out(500);
	CHECK(ring.wants == 1 && CLIENT->ended.count == 1 && x.failed == 1);
	time_out(900);
	dmring_exchange_flush(&x, CLIENT);
	CHECK(ring.wants == 2 && x.calls.used == 1 && x.failed == 1);
	ring.full = false;
	dmring_exchange_flush(&x, CLIENT);
	CHECK(ring.told == 1 && ring.error == ETIMEDOUT);
	/* The remote host still has the call. */
	CHECK(x.calls.used == 1 && !CLIENT->calls[DMRING_CALL_CLIENT].count);
	replies(FAR, no, DMRING_REPLY_RING, ETIMEDOUT);
	CHECK(ring.told == 1 && x.failed == 1 && !x.stale);
	check_empty();
}

TEST_F(exchange, deadlines)
{
	struct dmring_unicast p;

	arrives(DMRING_UNICAST_REQUEST, FAR, 77, 0, 0, 500);
	CHECK(ring.deadline == 1500 && ring.looks == 1);
	arrives(DMRING_UNICAST_REQUEST, FAR, 78, 0, 0, ~0ULL - 500);
	CHECK(!ring.deadline && ring.looks == 1);
	/* The client's host waits for confirmation of the timeout. */
	dmring_exchange_expire(&x, 1500, 9);
	CHECK(x.calls.used == 2 && !x.failed && dmring_exchange_due(&x, &p));
	CHECK(p.no == 77 && p.error == ETIMEDOUT && p.flags & DMRING_REPLY_RING);
	reset();
	CHECK(begin(0, 100)->deadline == 100);
	begin(0, 101);
	dmring_exchange_expire(&x, 200, 1);
	CHECK(ring.told == 1 && x.calls.next_deadline <= 200);
	dmring_exchange_expire(&x, 200, 1);
	check_empty();
}
