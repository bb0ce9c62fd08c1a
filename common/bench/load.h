/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The load of a benchmark on any transport, for "ringctl bench" and for bench/
 *
 * A message is a pattern with a tag (sender and sequence number) at the start of every 4 KiB and
 * at its end. Its second word is the send time, or 0. Receivers check every message, so loss,
 * duplication and reordering fail a run.
 *
 * Functions that return int return 0 or -errno. One thread at a time may use a structure.
 */
#ifndef COMMON_BENCH_LOAD_H
#define COMMON_BENCH_LOAD_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>

#include <linux/types.h>

#define BENCH_SIZE_MIN		32
#define BENCH_SENDERS_MAX	64
#define BENCH_DELAYS_MAX	2048

/* One end of a transport. Each program has its own definition. */
struct bench_end;

/* Called for each received message; @data is valid until it returns. */
typedef int (*bench_sink)(void *arg, const void *data, size_t len);

/**
 * struct bench_samples - the latencies of some messages
 * @count: entries in use (atomic: several receivers may share the structure)
 * @last_arrival: of the last message with a send time, even if it found no entry (ns)
 * @sent: by the sender's CLOCK_MONOTONIC (ns)
 * @delay: the receiver's CLOCK_MONOTONIC minus @sent (ns). It includes the offset of the clocks.
 */
struct bench_samples {
	__u64 count;
	__s64 last_arrival;
	__s64 sent[BENCH_DELAYS_MAX];
	__s64 delay[BENCH_DELAYS_MAX];
};

/**
 * struct bench_load - a sender or receiver; set the members up to @stop, and zero the rest
 * @end: the first argument of the next three
 * @send: sends one message, and waits for space
 * @flush: ends a batch; may be NULL
 * @recv: waits for a message, then passes up to @max available messages to the sink
 * @samples: gets the latencies of received messages
 * @size: of each message, at least BENCH_SIZE_MIN (bytes)
 * @echoes: sends each received message back
 * @is_unordered: the messages of its only sender may arrive in any order within a round
 * @stop: a signal handler may set it, to make the loops send no more messages
 * @data: the message to send, or to compare with
 * @tag: of the next message to send
 * @due: the next tag from each sender
 * @missing: messages still to receive
 * @surplus: with @is_unordered, the hashes of the received tags, minus those of the due ones
 * @stride: one in so many messages carries its send time
 * @untimed: messages until the next of those
 * @sampled: latencies noted since bench_load_begin()
 * @why: after -EBADMSG, what was wrong with a message; "" if the transport has failed
 */
struct bench_load {
	struct bench_end *end;
	int (*send)(struct bench_end *e, const void *data, size_t len);
	int (*flush)(struct bench_end *e);
	int (*recv)(struct bench_end *e, __u64 max, bench_sink sink, void *arg);
	struct bench_samples *samples;
	size_t size;
	bool echoes;
	bool is_unordered;
	atomic_bool stop;
	__u8 *data;
	__u64 tag;
	__u64 due[BENCH_SENDERS_MAX];
	__u64 missing;
	__u64 surplus;
	__u64 stride;
	__u64 untimed;
	unsigned int sampled;
	char why[128];
};

/* @sender is this end's number among the senders, or else 0. The caller frees @l->data. */
int bench_load_init(struct bench_load *l, unsigned int sender);

/* Begins a round, in which about @expected messages compete for the samples. */
void bench_load_begin(struct bench_load *l, __u64 expected);

/* Sends and flushes one message. It carries its send time if @is_timed. */
int bench_send_one(struct bench_load *l, bool is_timed);

/* Sends @count messages as fast as possible, and flushes after each @batch of them. */
int bench_send_stream(struct bench_load *l, __u64 count, __u64 batch);

/* Sends @count messages at @rate a second. The pauses are equal, or from drand48() if @poisson. */
int bench_send_paced(struct bench_load *l, __u64 count, unsigned int rate, bool poisson);

/* Sends @count requests, with up to @in_flight unanswered ones, and checks the replies. */
int bench_send_requests(struct bench_load *l, __u64 count, __u64 in_flight);

/* Receives and checks @count messages. */
int bench_receive(struct bench_load *l, __u64 count);

/* The bench_sink of bench_receive(), for a program with its own loop. Set @missing first. */
int bench_take(void *load, const void *data, size_t len);

/*
 * percentiles.c
 */

/* In the unit of the values */
struct bench_percentiles {
	double p50;
	double p99;
};

/* Sorts the @count values, which must not be 0, and interpolates between neighbours. */
struct bench_percentiles bench_percentiles(__s64 *values, size_t count);

#endif /* COMMON_BENCH_LOAD_H */
