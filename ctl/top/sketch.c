// SPDX-License-Identifier: GPL-2.0-or-later
/* The most frequent topics of a stream, in constant memory */
#include <stdlib.h>
#include <string.h>

#include "sketch.h"

void sketch_reset(struct sketch *s)
{
	memset(s, 0, offsetof(struct sketch, of));
	randombytes_buf(s->key, sizeof(s->key));
}

static struct counter **bucket_of(struct sketch *s, const char *topic, size_t len)
{
	__u64 hash;

	crypto_shorthash((unsigned char *)&hash, (const unsigned char *)topic, len, s->key);
	return &s->buckets[hash % SKETCH_BUCKETS];
}

static void place(struct sketch *s, struct counter *c, size_t position)
{
	s->heap[position] = c;
	c->position = position;
}

/* Restores the heap after @c has grown. */
static void sift_down(struct sketch *s, struct counter *c)
{
	size_t at = c->position, child;

	while ((child = 2 * at + 1) < s->used) {
		if (child + 1 < s->used && s->heap[child + 1]->upper < s->heap[child]->upper)
			child++;
		if (s->heap[child]->upper >= c->upper)
			break;
		place(s, s->heap[child], at);
		at = child;
	}
	place(s, c, at);
}

/* Its count is 0, so it becomes the root of the heap. */
static struct counter *add_counter(struct sketch *s)
{
	struct counter *c = &s->of[s->used];

	for (size_t at = s->used++; at; at = (at - 1) / 2)
		place(s, s->heap[(at - 1) / 2], at);

	place(s, c, 0);
	c->upper = 0;
	return c;
}

static struct counter *take_lowest(struct sketch *s)
{
	struct counter *c = s->heap[0], **at = c->bucket;

	while (*at != c)
		at = &(*at)->next;
	*at = c->next;
	return c;
}

static struct counter *get_counter(struct sketch *s, const char *topic, size_t len)
{
	struct counter **bucket = bucket_of(s, topic, len), *c;

	for (c = *bucket; c; c = c->next)
		if (c->len == len && !memcmp(c->topic, topic, len))
			return c;

	c = s->used < SKETCH_SIZE ? add_counter(s) : take_lowest(s);
	c->messages = 0;
	c->bytes = 0;
	c->len = len;
	memcpy(c->topic, topic, len);

	c->bucket = bucket;
	c->next = *bucket;
	*bucket = c;
	return c;
}

void sketch_add(struct sketch *s, const char *topic, size_t len, size_t bytes)
{
	struct counter *c = get_counter(s, topic, len);

	s->messages++;
	s->bytes += bytes;

	c->upper++;
	c->messages++;
	c->bytes += bytes;
	sift_down(s, c);
}

/* Equal counts are sorted by topic, so that rows keep their places. */
static int compare_counters(const void *left, const void *right)
{
	const struct counter *a = *(struct counter *const *)left;
	const struct counter *b = *(struct counter *const *)right;

	if (a->messages != b->messages)
		return a->messages < b->messages ? 1 : -1;
	return memcmp(a->topic, b->topic, a->len < b->len ? a->len : b->len) ?:
	       (int)a->len - (int)b->len;
}

void sketch_sort(struct sketch *s)
{
	qsort(s->heap, s->used, sizeof(*s->heap), compare_counters);
}
