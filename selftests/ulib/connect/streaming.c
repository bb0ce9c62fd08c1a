// SPDX-License-Identifier: GPL-2.0-only
/*
 * Reads in the middle of a stream, which take the fast path of ulib/connection/receive.c
 */
#include "helpers.h"

#define MESSAGES	300
#define LONGEST		700
#define STARTED		38	/* this message is short and has a topic, as the fast path needs */

static struct dmring *sender;

/* Runs of both kinds, in sizes that outgrow the buffer of the previous message */
static bool has_topic(unsigned int i)
{
	return i % 7 < 4;
}

static const char *text_of(unsigned int i)
{
	static char text[LONGEST];

	snprintf(text, sizeof(text), "%0*u", i * 37 % LONGEST, i);
	return text;
}

static void send_range(unsigned int from, unsigned int end)
{
	for (unsigned int i = from; i < end; i++) {
		const char *text = text_of(i);

		if (has_topic(i))
			ASSERT_OK(dmring_publish_wait(sender, "t", 1, text, strlen(text), WAIT_MS));
		else
			ASSERT_OK(dmring_send_wait(sender, text, strlen(text), WAIT_MS));
		ASSERT_OK(dmring_publish_wait(sender, "other", 5, "x", 1, WAIT_MS));
	}
	ASSERT_OK(dmring_flush(sender, WAIT_MS));
}

static void expect_range(struct dmring *r, unsigned int from, unsigned int end)
{
	size_t len;

	for (unsigned int i = from; i < end; i++) {
		const char *topic = dmring_topic(expect_next(r, DMRING_REC_DATA, text_of(i)), &len);

		ASSERT_EQ(has_topic(i), len);
		ASSERT_TRUE(!len || *topic == 't');
	}
}

static struct dmring *start_stream(void)
{
	struct dmring *r;

	add_ring();
	sender = connection(.flags = DMRING_SEND_ONLY);
	r = connection();
	ASSERT_OK(dmring_subscribe(r, "t", 1, 0));

	send_range(0, MESSAGES);
	expect_range(r, 0, STARTED);
	return r;
}

TEST(a_stream_keeps_the_order_of_messages_with_and_without_a_topic)
{
	struct dmring *r = start_stream();

	expect_range(r, STARTED, MESSAGES);
	EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));
}

TEST(a_pause_stops_a_stream_at_once)
{
	struct dmring *r = start_stream();

	ASSERT_OK(dmring_pause(r, 1));
	EXPECT_EQ(-ETIMEDOUT, next_within(r, 0));

	ASSERT_OK(dmring_pause(r, 0));
	expect_range(r, STARTED, MESSAGES);
}
