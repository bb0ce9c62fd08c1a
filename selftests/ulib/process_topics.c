// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Tests of topics in libdmring's process scope; they need no kernel module
 *
 *   publishers --> ring --> subscribers of exact topics and of prefixes
 *                     \--> members without a matching subscription
 */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <stdbool.h>
#include <string.h>

#include <dmring.h>
#include "../../ulib/process/process.h"
#include "../lib/ktap.h"
#include "join.h"

#define PATIENCE_MS	60000	/* only a failing test waits this long */

static int publish(struct dmring *r, const char *topic, const char *text)
{
	return dmring_publish(r, topic, strlen(topic), text, strlen(text));
}

static int subscribe(struct dmring *r, const char *topic, unsigned int flags)
{
	return dmring_subscribe(r, topic, strlen(topic), flags);
}

static int unsubscribe(struct dmring *r, const char *topic, unsigned int flags)
{
	return dmring_unsubscribe(r, topic, strlen(topic), flags);
}

/* Whether the unread messages are @want: "topic=text " for each, with a "*" before an own one */
static bool received(struct dmring *r, const char *want)
{
	const struct dmring_msg *m;
	char got[1024] = "";
	size_t len, at = 0;

	while (at < sizeof(got) && !dmring_next(r, &m, 0)) {
		const char *topic = dmring_topic(m, &len);

		CHECK(m->type == DMRING_REC_DATA && !topic == !len);
		at += snprintf(got + at, sizeof(got) - at, "%s%.*s=%.*s ", m->own ? "*" : "",
			       (int)len, topic ?: "", (int)m->len, (const char *)m->data);
	}
	if (strcmp(got, want))
		printf("# got \"%s\"\n", got);
	return !strcmp(got, want);
}

static bool readable(struct dmring *r)
{
	return poll(&(struct pollfd){ .fd = dmring_fd(r), .events = POLLIN }, 1, 0) == 1;
}

static void detach_all(struct dmring **r, size_t n)
{
	while (n--)
		CHECK(!dmring_detach(r[n]));
}

#define DETACH(...) detach_all((struct dmring *[]){ __VA_ARGS__ }, \
			       ARRAY_SIZE(((struct dmring *[]){ __VA_ARGS__ })))

/* ---- matching ---- */

static void test_matching(void)
{
	struct dmring *none = join("t", 0, 0), *exact = join("t", 0, 0);
	struct dmring *prefix = join("t", 0, 0), *all = join("t", 0, 0);

	CHECK(!subscribe(exact, "ab", 0) && !subscribe(prefix, "ab", DMRING_PREFIX));
	CHECK(!dmring_subscribe(all, NULL, 0, DMRING_PREFIX));
	CHECK(!publish(none, "a", "1") && !publish(none, "ab", "2") && !dmring_send(none, "3", 1));
	CHECK(!publish(none, "abc", "4") && !dmring_publish(none, "b", 1, NULL, 0));
	CHECK(received(none, "=3 "));
	CHECK(received(exact, "ab=2 =3 "));
	CHECK(received(prefix, "ab=2 =3 abc=4 "));
	CHECK(received(all, "a=1 ab=2 =3 abc=4 b= "));
	CHECK(dmring_sent(none) == 5);
	DETACH(none, exact, prefix, all);
}

static void test_once(void)
{
	struct dmring *r[20];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(r); i++) {
		r[i] = join("t", 0, 0);
		CHECK(!subscribe(r[i], "ab", 0) && !subscribe(r[i], "ab", DMRING_PREFIX));
		CHECK(!subscribe(r[i], "a", DMRING_PREFIX) && !subscribe(r[i], "", DMRING_PREFIX));
	}
	CHECK(!publish(r[0], "ab", "1") && !publish(r[1], "ab", "2"));
	for (i = 0; i < ARRAY_SIZE(r); i++)
		CHECK(received(r[i], "ab=1 ab=2 "));
	detach_all(r, ARRAY_SIZE(r));
}

static void test_changes(void)
{
	struct dmring *r = join("t", 0, 0);

	CHECK(!publish(r, "a", "early") && !subscribe(r, "a", 0) && !publish(r, "a", "1"));
	CHECK(subscribe(r, "a", 0) == -EEXIST && strstr(dmring_why(), "already"));
	CHECK(unsubscribe(r, "a", DMRING_PREFIX) == -ENOENT && strstr(dmring_why(), "no such"));
	CHECK(!subscribe(r, "a", DMRING_PREFIX) && !subscribe(r, "b", DMRING_PREFIX));
	CHECK(!unsubscribe(r, "a", 0) && !publish(r, "a", "2"));
	CHECK(!unsubscribe(r, "a", DMRING_PREFIX) && !publish(r, "a", "late"));
	CHECK(unsubscribe(r, "a", 0) == -ENOENT && !publish(r, "bb", "3"));
	CHECK(received(r, "a=1 a=2 bb=3 "));
	DETACH(r);
}

/* Every length of topic, because the padding after it varies. The topics start with a NUL. */
static void test_binary(void)
{
	struct dmring *r = join("t", 0, 0);
	__u8 topic[DMRING_TOPIC_MAX];
	const struct dmring_msg *m;
	const char *got;
	size_t len, n;

	for (len = 1; len <= sizeof(topic); len++) {
		topic[len - 1] = (len - 1) * 37;
		CHECK(!dmring_subscribe(r, topic, len, len % 2 ? DMRING_PREFIX : 0));
		topic[len - 1] ^= 0x80;
		CHECK(!dmring_publish(r, topic, len, "no", 2));
		topic[len - 1] ^= 0x80;
		CHECK(!dmring_publish(r, topic, len, "yes", 3));
		got = dmring_next(r, &m, 0) ? NULL : dmring_topic(m, &n);
		CHECK(got && n == len && !memcmp(got, topic, len));
		CHECK(got && m->len == 3 && !memcmp(m->data, "yes", 3));
		CHECK(!dmring_unsubscribe(r, topic, len, len % 2 ? DMRING_PREFIX : 0));
	}
	DETACH(r);
}

static void test_own(void)
{
	struct dmring *own = join("t", DMRING_OWN, 0), *quiet = join("t", DMRING_NO_ECHO, 0);

	CHECK(!subscribe(own, "a", 0) && !subscribe(quiet, "a", 0));
	CHECK(!publish(own, "a", "1") && !publish(quiet, "a", "2") && !publish(own, "b", "3"));
	CHECK(received(own, "*a=1 a=2 "));
	CHECK(received(quiet, "a=1 "));
	DETACH(own, quiet);
}

/* ---- limits ---- */

static void test_invalid(void)
{
	struct dmring *r = join("t", 0, 0), *tx = join("t", DMRING_SEND_ONLY, 0);
	size_t max = DMRING_MSG_MAX - DMRING_TOPIC_HEAD(1);
	static char big[DMRING_MSG_MAX];

	CHECK(publish(tx, "", "x") == -EINVAL && subscribe(r, "", 0) == -EINVAL);
	CHECK(dmring_publish(tx, big, DMRING_TOPIC_MAX + 1, "", 0) == -ENAMETOOLONG);
	CHECK(dmring_subscribe(r, big, DMRING_TOPIC_MAX + 1, DMRING_PREFIX) == -ENAMETOOLONG);
	CHECK(subscribe(r, "a", DMRING_SUBSCRIBE_END) == -EINVAL);
	CHECK(subscribe(tx, "a", 0) == -EOPNOTSUPP && !subscribe(r, "a", 0));
	CHECK(dmring_publish(tx, "a", 1, big, max + 1) == -EMSGSIZE);
	big[max - 1] = 'z';
	CHECK(!dmring_publish(tx, "a", 1, big, max));
	big[max - 1] = 0;
	CHECK(dmring_recv(r, big, sizeof(big)) == (ssize_t)max && big[max - 1] == 'z');
	DETACH(r, tx);
}

static void test_limit(void)
{
	struct dmring *r[16], *late = join("t", 0, 0);
	unsigned int i, topic, accepted = 0;

	for (i = 0; i < ARRAY_SIZE(r); i++)
		r[i] = join("t", 0, 0);
	for (i = 0; i < DMRING_SUBSCRIPTIONS_MAX; i++) {
		topic = i / ARRAY_SIZE(r);
		accepted += !dmring_subscribe(r[i % ARRAY_SIZE(r)], &topic, sizeof(topic), 0);
	}
	CHECK(accepted == DMRING_SUBSCRIPTIONS_MAX);
	CHECK(subscribe(late, "a", 0) == -ENOSPC && strstr(dmring_why(), "1048576"));
	CHECK(!dmring_unsubscribe(r[0], &topic, sizeof(topic), 0) && !subscribe(late, "a", 0));
	CHECK(subscribe(late, "b", 0) == -ENOSPC);
	/* Detaching frees the subscriptions, and the table shrinks around the remaining one. */
	detach_all(r, ARRAY_SIZE(r));
	CHECK(!subscribe(late, "b", 0) && !dmring_publish(late, &topic, sizeof(topic), "0", 1));
	CHECK(!publish(late, "a", "1") && !publish(late, "b", "2") && received(late, "a=1 b=2 "));
	DETACH(late);
}

/* ---- wake-ups and backpressure ---- */

static void test_others_undisturbed(void)
{
	struct dmring *tx = join("t", DMRING_SEND_ONLY, 0);
	struct dmring *a = join("t", 0, 0), *b = join("t", 0, 1);

	CHECK(!subscribe(a, "a", 0) && !subscribe(b, "b", 0));
	CHECK(!publish(tx, "a", "1") && readable(a) && !readable(b));
	CHECK(!publish(tx, "b", "2") && publish(tx, "b", "full") == -EAGAIN);
	CHECK(!publish(tx, "a", "3"));
	CHECK(received(a, "a=1 a=3 ") && received(b, "b=2 "));
	DETACH(tx, a, b);
}

static void test_full(void)
{
	struct dmring *tx = join("t", DMRING_SEND_ONLY, 0), *fast = join("t", 0, 0);
	struct dmring *slow = join("t", 0, 1), *other = join("t", 0, 1);

	CHECK(!subscribe(fast, "a", 0) && !subscribe(slow, "a", 0) && !subscribe(other, "b", 0));
	CHECK(!publish(tx, "b", "0") && !publish(tx, "a", "1"));
	CHECK(dmring_publish_wait(tx, "a", 1, "2", 1, 0) == -ETIMEDOUT && dmring_sent(tx) == 2);
	CHECK(dmring_wait(tx, DMRING_WAIT_WRITE, 0, 0) == -ETIMEDOUT);
	CHECK(received(fast, "a=1 ") && received(slow, "a=1 "));
	CHECK(!dmring_wait(tx, DMRING_WAIT_WRITE, 0, 0));
	/* A plain message waits for all members again. */
	CHECK(dmring_send(tx, "3", 1) == -EAGAIN);
	CHECK(dmring_wait(tx, DMRING_WAIT_WRITE, 0, 0) == -ETIMEDOUT);
	DETACH(tx, fast, slow, other);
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

static void test_unblocking(void)
{
	struct dmring *tx = join("t", DMRING_SEND_ONLY, 0), *slow = join("t", 0, 1);
	pthread_t thread = block_publisher(tx, slow);
	char c;

	CHECK(dmring_recv(slow, &c, 1) == 1 && c == '1');
	CHECK(!pthread_join(thread, NULL) && received(slow, "a=2 ") && !unsubscribe(slow, "a", 0));

	thread = block_publisher(tx, slow);
	CHECK(!unsubscribe(slow, "a", 0));
	CHECK(!pthread_join(thread, NULL) && received(slow, "a=1 "));

	thread = block_publisher(tx, slow);
	DETACH(slow);
	CHECK(!pthread_join(thread, NULL) && dmring_sent(tx) == 6);
	DETACH(tx);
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
	struct dmring *r = join("t", 0, PUBLISHERS * ROUNDS);
	const struct dmring_msg *m;

	CHECK(!dmring_subscribe(reader, "p\1", 2, 0) && !subscribe(r, "p", DMRING_PREFIX));
	sched_yield();
	CHECK(!dmring_unsubscribe(reader, "p\1", 2, 0) && !unsubscribe(r, "p", DMRING_PREFIX));
	while (!dmring_next(r, &m, 0))
		;
	sched_yield();
	CHECK(received(r, "") && !subscribe(r, "", DMRING_PREFIX));
	DETACH(r);
}

static void test_threads(void)
{
	struct worker w[2 + PUBLISHERS];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(w); i++) {
		w[i] = (struct worker){ .r = join("t", 0, 8), .topic = { 'p', i - 2 } };
		CHECK(i >= 2 || !subscribe(w[i].r, "p", DMRING_PREFIX));
		pthread_create(&w[i].thread, NULL, i < 2 ? read_rounds : publish_rounds, &w[i]);
	}
	while (dmring_sent(w[2].r) < ROUNDS && !load_relaxed(&ktap_failed_here))
		churn(w[0].r);
	for (i = 0; i < ARRAY_SIZE(w); i++) {
		pthread_join(w[i].thread, NULL);
		CHECK(received(w[i].r, ""));
		DETACH(w[i].r);
	}
	CHECK(w[0].order == w[1].order);
}

int main(void)
{
	static const struct ktap_test tests[] = {
		{ "members receive their topics and prefixes, and plain messages", test_matching },
		{ "a message arrives once, however many subscriptions match", test_once },
		{ "a change is effective when the call returns", test_changes },
		{ "binary topics of every length", test_binary },
		{ "DMRING_OWN and DMRING_NO_ECHO apply to topics", test_own },
		{ "invalid topics, flags and sizes are rejected", test_invalid },
		{ "subscriptions are limited, and detaching frees them", test_limit },
		{ "other members are not woken, and block nothing", test_others_undisturbed },
		{ "a wait for space concerns only the subscribers", test_full },
		{ "reading, unsubscribing and detaching unblock a publisher", test_unblocking },
		{ "subscribers see one order while subscriptions change", test_threads },
	};

	return ktap_run(tests, ARRAY_SIZE(tests));
}
