// SPDX-License-Identifier: GPL-2.0-or-later
/* The messages of a benchmark, and the loops that send and check them */
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/util/nanoseconds.h"
#include "load.h"

#define WORD		sizeof(__u64)
#define TAG_EVERY	4096
#define SENDER_SHIFT	56
/* Comparing all bytes of every message would cost more than some transports do. */
#define WHOLE_EVERY	64

int bench_load_init(struct bench_load *l, unsigned int sender)
{
	__u64 i;

	l->data = malloc(l->size);
	if (!l->data)
		return -ENOMEM;

	for (i = 0; i < l->size; i++)
		l->data[i] = i ^ i >> 8;
	for (i = 0; i < BENCH_SENDERS_MAX; i++)
		l->due[i] = i << SENDER_SHIFT;
	l->tag = l->due[sender];
	return 0;
}

void bench_load_begin(struct bench_load *l, __u64 expected)
{
	/* odd, so that every position in a batch is sampled */
	l->stride = (expected / BENCH_DELAYS_MAX + 1) | 1;
	l->untimed = l->stride;
	l->sampled = 0;
}

static __u64 word_at(const __u8 *at)
{
	__u64 word;

	memcpy(&word, at, WORD);
	return word;
}

static void stamp(struct bench_load *l, __u64 tag, __u64 time)
{
	size_t at, last = l->size - WORD;

	for (at = 0; at + WORD <= last; at += TAG_EVERY)
		memcpy(l->data + at, &tag, WORD);
	memcpy(l->data + WORD, &time, WORD);
	memcpy(l->data + last, &tag, WORD);
}

static int flush(struct bench_load *l)
{
	return l->flush ? l->flush(l->end) : 0;
}

/*
 * Receiving
 */

static bool intact(struct bench_load *l, const __u8 *data, __u64 tag)
{
	size_t at, last = l->size - WORD;

	if (tag % WHOLE_EVERY == 0) {
		stamp(l, tag, word_at(data + WORD));
		return !memcmp(data, l->data, l->size);
	}

	for (at = TAG_EVERY; at + WORD <= last; at += TAG_EVERY)
		if (word_at(data + at) != tag)
			return false;
	return word_at(data + last) == tag;
}

static __attribute((cold)) int reject(struct bench_load *l, const char *what, __u64 number)
{
	snprintf(l->why, sizeof(l->why), "%s %llu", what, number);
	return -EBADMSG;
}

static int check(struct bench_load *l, const __u8 *data, size_t len)
{
	__u64 tag, sender;

	if (len != l->size)
		return reject(l, "a message has the wrong size,", len);

	tag = word_at(data);
	sender = tag >> SENDER_SHIFT;
	if (!l->missing-- || sender >= BENCH_SENDERS_MAX || tag != l->due[sender]++)
		return reject(l, "messages were lost, repeated or reordered before number", tag);
	return intact(l, data, tag) ? 0 : reject(l, "the contents are corrupt in message", tag);
}

/* A message has one sample, which each further receiver overwrites. */
static void note_delay(struct bench_load *l, __u64 sent)
{
	struct bench_samples *s = l->samples;
	__u64 now = ns_now(CLOCK_MONOTONIC);

	s->last_arrival = now;
	if (l->sampled < BENCH_DELAYS_MAX) {
		s->sent[l->sampled] = sent;
		s->delay[l->sampled++] = now - sent;
	}
	__atomic_store_n(&s->count, l->sampled, __ATOMIC_RELAXED);
}

int bench_take(void *load, const void *data, size_t len)
{
	struct bench_load *l = load;
	int err = check(l, data, len);

	if (err)
		return err;
	if (l->echoes)
		return l->send(l->end, data, len);

	if (word_at(data + WORD))
		note_delay(l, word_at(data + WORD));
	return 0;
}

/* It is not linear, so a loss and a duplicate do not cancel out in a sum. */
static __u64 hash(__u64 tag)
{
	tag *= 0x9e3779b97f4a7c15;
	return tag ^ tag >> 32;
}

static int take_unordered(void *load, const void *data, size_t len)
{
	struct bench_load *l = load;
	__u64 tag;

	if (len != l->size)
		return reject(l, "a message has the wrong size,", len);

	tag = word_at(data);
	l->surplus += hash(tag) - hash(l->due[0]++);
	if (!--l->missing && l->surplus)
		return reject(l, "messages were lost or repeated before number", tag);
	return intact(l, data, tag) ? 0 : reject(l, "the contents are corrupt in message", tag);
}

int bench_receive(struct bench_load *l, __u64 count)
{
	bench_sink sink = l->is_unordered ? take_unordered : bench_take;
	int err = 0;

	l->missing = count;
	while (!err && l->missing)
		err = l->recv(l->end, l->missing, sink, l);
	return err || !l->echoes ? err : flush(l);
}

/*
 * Sending
 */

/*
 * The message's delay counts from @since, or from now if that is 0.
 * Inline, because a call would add to the cost of every message in a stream.
 */
static inline int send_next(struct bench_load *l, __s64 since)
{
	bool timed = !--l->untimed;

	if (timed)
		l->untimed = l->stride;
	stamp(l, l->tag++, timed ? since ?: ns_now(CLOCK_MONOTONIC) : 0);
	return l->send(l->end, l->data, l->size);
}

int bench_send_one(struct bench_load *l, bool is_timed)
{
	stamp(l, l->tag++, is_timed ? ns_now(CLOCK_MONOTONIC) : 0);
	return l->send(l->end, l->data, l->size) ?: flush(l);
}

int bench_send_stream(struct bench_load *l, __u64 count, __u64 batch)
{
	__u64 left;
	int err = 0;

	while (!err && count && !l->stop) {
		left = MIN(batch, count);
		count -= left;

		for (; !err && left && !l->stop; left--)
			err = send_next(l, 0);
		err = err ?: flush(l);
	}
	return err;
}

int bench_send_requests(struct bench_load *l, __u64 count, __u64 in_flight)
{
	int err = 0;

	l->missing = 0;
	while (!err) {
		for (; !err && count && !l->stop && l->missing < in_flight; count--) {
			l->missing++;
			err = send_next(l, 0);
		}
		if (!l->missing)
			break;

		err = err ?: l->recv(l->end, l->missing, bench_take, l);
	}
	return err;
}

/* Returns the time of waking up. */
static __s64 sleep_until(__s64 ns)
{
	const struct timespec until = { ns / NS_PER_S, ns % NS_PER_S };

	clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL);
	return ns_now(CLOCK_MONOTONIC);
}

/*
 * An open loop: a message's delay includes the time that it waits behind earlier sends. It excludes
 * only the lateness of the sender's timer, which no transport can change.
 *
 * A given number of Poisson arrivals is distributed uniformly over the round. Each step draws the
 * earliest of those that remain. So even a short round has exactly the rate.
 */
int bench_send_paced(struct bench_load *l, __u64 count, unsigned int rate, bool poisson)
{
	double left = (double)count * NS_PER_S / rate;
	__s64 awake = ns_now(CLOCK_MONOTONIC), end = awake + (__s64)left, due;
	int err = 0;

	for (; !err && count; count--) {
		left *= poisson ? pow(drand48(), 1.0 / count) : 1 - 1.0 / count;
		due = end - (__s64)left;
		if (due > ns_now(CLOCK_MONOTONIC))
			awake = sleep_until(due);
		if (l->stop)
			break;

		err = send_next(l, MAX(due, awake)) ?: flush(l);
	}
	return err;
}
