/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Topics are "prices.0000", "prices.0001" and so on, and each receiver subscribes to their prefix.
 * A hash of the message's tag selects the topic. The order is random, but receivers know it.
 */
#ifndef BENCH_TOPICS_H
#define BENCH_TOPICS_H

#include <errno.h>
#include <string.h>

#include <dmring.h>

#include "bench.h"

#define BENCH_TOPICS_MAX	10000
#define BENCH_PREFIX		"prices."
#define BENCH_PREFIX_LEN	(sizeof(BENCH_PREFIX) - 1)
#define BENCH_TOPIC_LEN		(BENCH_PREFIX_LEN + 4)

/* Filled in by bench_cell_parse() */
extern char bench_topics[BENCH_TOPICS_MAX][BENCH_TOPIC_LEN + 1];

/* The number of the topic of the message @data; 0 in a case without topics */
static inline unsigned int bench_topic_nr(const struct bench_case *c, const void *data)
{
	const __u64 golden_ratio = 0x9e3779b97f4a7c15;
	__u64 hash;

	memcpy(&hash, data, sizeof(hash));
	hash *= golden_ratio;
	hash = (hash ^ hash >> 32) * golden_ratio;
	return (hash >> 32) * c->topics >> 32;
}

static inline const char *bench_topic(const struct bench_case *c, const void *data)
{
	return bench_topics[bench_topic_nr(c, data)];
}

/* Returns 0 if the message @data was sent to @topic, which has @len bytes, or else -EBADMSG. */
static inline int bench_check_topic(const struct bench_case *c, const void *data,
				    const char *topic, size_t len)
{
	if (len != BENCH_TOPIC_LEN || memcmp(topic, bench_topic(c, data), BENCH_TOPIC_LEN))
		return bench_fail(EBADMSG, "a message has the wrong topic");
	return 0;
}

static inline int bench_check_ring_topic(const struct bench_case *c, const struct dmring_msg *m)
{
	size_t len;
	const char *topic = dmring_topic(m, &len);

	return bench_check_topic(c, m->data, topic, len);
}

#endif /* BENCH_TOPICS_H */
