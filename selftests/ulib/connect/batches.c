// SPDX-License-Identifier: GPL-2.0-only
/* Calls and replies that share a doorbell leave although their sender does nothing more. */
#include "helpers.h"

#define CALLS		64
#define ROUNDS		20	/* in a slow guest, not every burst is quick enough for a batch */

static void send_burst(struct dmring *client)
{
	for (int i = 1; i <= CALLS; i++)
		ASSERT_OK(dmring_call_queue(client, "s", "ask", 3, i, 0, -1));
}

static void reply_to(struct dmring *server, int count)
{
	while (count--) {
		__u64 cap = expect_next(server, DMRING_REC_REQUEST, "ask")->ref;

		ASSERT_OK(dmring_reply(server, cap, "done", 4));
	}
}

static void expect_replies(struct dmring *client, int first, int last)
{
	for (int i = first; i <= last; i++)
		ASSERT_EQ(i, expect_next(client, DMRING_REC_REPLY, "done")->ref);
}

TEST(a_batch_leaves_while_its_sender_does_other_work)
{
	struct dmring *client, *server;

	add_ring();
	server = connection(SERVES("s"), .max_requests = CALLS);
	client = connection();

	for (int round = 0; round < ROUNDS; round++) {
		send_burst(client);
		reply_to(server, CALLS / 2);
		expect_replies(client, 1, CALLS / 2);

		reply_to(server, CALLS / 2);
		expect_replies(client, CALLS / 2 + 1, CALLS);
	}
}
