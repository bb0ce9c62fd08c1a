/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The most frequent topics of a stream, in constant memory: the Space-Saving algorithm
 *
 * A new topic takes over the counter with the lowest count. So each topic with more than one in
 * SKETCH_SIZE of all messages has a counter.
 */
#ifndef CTL_TOP_SKETCH_H
#define CTL_TOP_SKETCH_H

#include <stddef.h>

#include <linux/dmring.h>
#include <sodium.h>

#define SKETCH_SIZE	1024
#define SKETCH_BUCKETS	(2 * SKETCH_SIZE)

/**
 * struct counter - the count of one topic
 * @next: in its hash bucket
 * @bucket: that bucket
 * @position: its index in the heap
 * @upper: at most so many messages had this topic
 * @messages: at least so many had it: those since the topic took this counter
 * @bytes: their payload
 * @len: length of @topic; 0 for the messages without a topic
 * @topic: not NUL-terminated
 */
struct counter {
	struct counter *next;
	struct counter **bucket;
	size_t position;
	__u64 upper;
	__u64 messages;
	__u64 bytes;
	size_t len;
	char topic[DMRING_TOPIC_MAX];
};

/**
 * struct sketch - the counters
 * @key: of the hash function, because senders choose the topics
 * @messages: all messages
 * @bytes: their payload
 * @used: entries in @of and @heap
 * @buckets: hash table
 * @heap: a binary heap with the lowest @upper first
 * @of: the counters
 */
struct sketch {
	unsigned char key[crypto_shorthash_KEYBYTES];
	__u64 messages;
	__u64 bytes;
	size_t used;
	struct counter *buckets[SKETCH_BUCKETS];
	struct counter *heap[SKETCH_SIZE];
	struct counter of[SKETCH_SIZE];
};

/* Initializes or empties @s. */
void sketch_reset(struct sketch *s);

/* Counts a message of @bytes. @len is at most DMRING_TOPIC_MAX. */
void sketch_add(struct sketch *s, const char *topic, size_t len, size_t bytes);

/* Sorts @s->heap by @messages, highest first. Only sketch_reset() may follow. */
void sketch_sort(struct sketch *s);

#endif /* CTL_TOP_SKETCH_H */
