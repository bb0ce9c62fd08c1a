// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Topics in process scope: limits, wake-ups, backpressure and threads
 *
 *   publishers --> ring --> subscribers of exact topics and of prefixes
 *                     \--> members without a matching subscription
 */
#include <sched.h>

#include "../../ulib/process/process.h"
#include "../lib/topics.h"

#define PATIENCE_MS	60000	/* only a failing test waits this long */

#define received(r, text)	(!strcmp(arrived(r), text))

/* ---- limits ---- */

TEST(subscriptions_are_limited_and_detaching_frees_them)
{
	struct dmring *r[16], *late = join("t");
	unsigned int i, topic, accepted = 0;

	for (i = 0; i < ARRAY_SIZE(r); i++)
		r[i] = join("t");
	for (i = 0; i < DMRING_SUBSCRIPTIONS_MAX; i++) {
		topic = i / ARRAY_SIZE(r);
		accepted += !dmring_subscribe(r[i % ARRAY_SIZE(r)], &topic, sizeof(topic), 0);
	}
	CHECK(accepted == DMRING_SUBSCRIPTIONS_MAX);
	CHECK(subscribe(late, "a", 0) == -ENOSPC && strstr(dmring_why(), "1048576"));
	CHECK(!dmring_unsubscribe(r[0], &topic, sizeof(topic), 0) && !subscribe(late, "a", 0));
	CHECK(subscribe(late, "b", 0) == -ENOSPC);
	/* Detaching frees the subscriptions, and the table shrinks around the remaining one. */
	for (i = 0; i < ARRAY_SIZE(r); i++)
		leave(&r[i]);
	CHECK(!subscribe(late, "b", 0) && !dmring_publish(late, &topic, sizeof(topic), "0", 1));
	CHECK(!publish(late, "a", "1") && !publish(late, "b", "2") && received(late, "a:1 b:2"));
}

/* ---- wake-ups and backpressure ---- */

TEST(other_members_are_not_woken_and_block_nothing)
{
	struct dmring *tx = join("t", .flags = DMRING_SEND_ONLY);
	struct dmring *a = join("t"), *b = join("t", .queue_len = 1);

	CHECK(!subscribe(a, "a", 0) && !subscribe(b, "b", 0));
	CHECK(!publish(tx, "a", "1"));
	CHECK(rig_readable(dmring_fd(a), 0) && !rig_readable(dmring_fd(b), 0));
	CHECK(!publish(tx, "b", "2") && dmring_publish(tx, "b", 1, "full", 4) == -EAGAIN);
	CHECK(!publish(tx, "a", "3"));
	CHECK(received(a, "a:1 a:3") && received(b, "b:2"));
}

TEST(a_wait_for_space_concerns_only_the_subscribers)
{
	struct dmring *tx = join("t", .flags = DMRING_SEND_ONLY), *fast = join("t");
	struct dmring *slow = join("t", .queue_len = 1), *other = join("t", .queue_len = 1);

	CHECK(!subscribe(fast, "a", 0) && !subscribe(slow, "a", 0) && !subscribe(other, "b", 0));
	CHECK(!publish(tx, "b", "0") && !publish(tx, "a", "1"));
	CHECK(dmring_publish_wait(tx, "a", 1, "2", 1, 0) == -ETIMEDOUT && dmring_sent(tx) == 2);
	CHECK(dmring_wait(tx, DMRING_WAIT_WRITE, 0, 0) == -ETIMEDOUT);
	CHECK(received(fast, "a:1") && received(slow, "a:1"));
	CHECK(!dmring_wait(tx, DMRING_WAIT_WRITE, 0, 0));
	/* A plain message waits for all members again. */
	CHECK(dmring_send(tx, "3", 1) == -EAGAIN);
	CHECK(dmring_wait(tx, DMRING_WAIT_WRITE, 0, 0) == -ETIMEDOUT);
}

static void *publish_blocked(void *tx)
{
	CHECK(!dmring_publish_wait(tx, "a", 1, "2", 1, PATIENCE_MS));
	return NULL;
}

/* Fill the queue of @slow. Return a thread that has asked to be woken when that has changed. */
static pthread_t block_publisher(struct dmring *tx, struct dmring *slow)
{
	pthread_t thread;

	CHECK(!subscribe(slow, "a", 0) && !publish(tx, "a", "1"));
	CHECK(!pthread_create(&thread, NULL, publish_blocked, tx));
	while (!load_relaxed(&process_member(tx)->space_wanted))
		sched_yield();
	return thread;
}

TEST(reading_unsubscribing_and_detaching_unblock_a_publisher)
{
	struct dmring *tx = join("t", .flags = DMRING_SEND_ONLY), *slow = join("t", .queue_len = 1);
	pthread_t thread = block_publisher(tx, slow);
	char c;

	CHECK(dmring_recv(slow, &c, 1) == 1 && c == '1');
	CHECK(!pthread_join(thread, NULL) && received(slow, "a:2") && !unsubscribe(slow, "a", 0));

	thread = block_publisher(tx, slow);
	CHECK(!unsubscribe(slow, "a", 0));
	CHECK(!pthread_join(thread, NULL) && received(slow, "a:1"));

	thread = block_publisher(tx, slow);
	leave(&slow);
	CHECK(!pthread_join(thread, NULL) && dmring_sent(tx) == 6);
}

/* ---- threads ---- */

#define PUBLISHERS	3
#define ROUNDS		1000U

struct worker {
	pthread_t thread;
	struct dmring *r;
	char topic[2];
	__u64 order;	/* reader: a checksum of the order of the topics */
};

static void *publish_rounds(void *arg)
{
	struct worker *w = arg;
	unsigned int i;

	for (i = 0; i < ROUNDS; i++)
		CHECK(!dmring_publish_wait(w->r, w->topic, 2, &i, sizeof(i), PATIENCE_MS));
	return NULL;
}

static void *read_rounds(void *arg)
{
	unsigned int i, next[PUBLISHERS] = { 0 };
	const struct dmring_msg *m;
	struct worker *w = arg;
	size_t len;

	for (i = 0; i < PUBLISHERS * ROUNDS && !dmring_next(w->r, &m, PATIENCE_MS); i++) {
		__u8 from = dmring_topic(m, &len)[1];

		CHECK(from < PUBLISHERS && *(const unsigned int *)m->data == next[from]++);
		w->order = w->order * 31 + from;
	}
	CHECK(i == PUBLISHERS * ROUNDS);
	return NULL;
}

/* Change the subscriptions of the busy @reader, and let a short-lived subscriber come and go. */
static void churn(struct dmring *reader)
{
	struct dmring *r = join("t", .queue_len = PUBLISHERS * ROUNDS);
	const struct dmring_msg *m;

	CHECK(!dmring_subscribe(reader, "p\1", 2, 0) && !subscribe(r, "p", DMRING_PREFIX));
	sched_yield();
	CHECK(!dmring_unsubscribe(reader, "p\1", 2, 0) && !unsubscribe(r, "p", DMRING_PREFIX));
	while (!dmring_next(r, &m, 0))
		;
	sched_yield();
	CHECK(received(r, "") && !subscribe(r, "", DMRING_PREFIX));
	leave(&r);
}

TEST(subscribers_see_one_order_while_subscriptions_change)
{
	struct worker w[2 + PUBLISHERS];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(w); i++) {
		w[i] = (struct worker){ .r = join("t", .queue_len = 8), .topic = { 'p', i - 2 } };
		CHECK(i >= 2 || !subscribe(w[i].r, "p", DMRING_PREFIX));
		pthread_create(&w[i].thread, NULL, i < 2 ? read_rounds : publish_rounds, &w[i]);
	}
	while (dmring_sent(w[2].r) < ROUNDS && !kself_has_failed())
		churn(w[0].r);
	for (i = 0; i < ARRAY_SIZE(w); i++) {
		pthread_join(w[i].thread, NULL);
		CHECK(received(w[i].r, ""));
	}
	CHECK(w[0].order == w[1].order);
}
