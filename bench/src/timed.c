// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A run of fixed duration, for transports whose speeds differ a thousandfold. The same processes
 * run rounds of increasing length, which warm up and determine the number of messages. Only the
 * last round is measured. A round ends when all messages have arrived, so buffering hides no cost.
 *
 * A message is a pattern with a tag (sender and sequence number) at the start of every 4 KiB and
 * at its end. Its second word is the send time, or 0.
 *
 * With real hosts, each process here only times the steps of an end that runs on another machine.
 * The same holds for an end in another language.
 *
 * Locking: two barriers per round. Between rounds, only the first sender writes to struct run.
 */
#include <errno.h>
#include <math.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "bench.h"

#define TIMEOUT_SECONDS	60	/* seconds of delay until a round counts as hung */
#define GROWTH		8	/* maximum factor between two rounds */
#define COUNT_MIN	6	/* messages in the measured round */
#define STREAM_COUNT_MIN 256
#define STREAM_BYTES_MIN (2 << 20)
#define PACED_COUNT_MIN	40
#define PAUSE_US	20000	/* before each message of BENCH_SINGLE */
#define LONE_COUNT	15
#define LONE_PAUSE_US	100000
#define LOG_BYTES	(16 << 20)	/* the default of a ring with several hosts */
/* With more, both ends of a socket pair would block in their sends. */
#define IN_FLIGHT_BYTES	(64U << 10)
#define WORD		sizeof(__u64)
#define TAG_EVERY	4096
#define SENDER_SHIFT	56
/* Comparing all bytes of every message would cost more than some transports do. */
#define WHOLE_EVERY	64

struct run {
	pthread_barrier_t barrier;
	__u64 wanted_ns;
	__u64 count;			/* messages per sender in this round; 0 ends the run */
	bool full_length;		/* this round is to be measured */
	__s64 counted[BENCH_COUNTERS];	/* before this round */
	struct bench_timing timing;
	__u64 begin[BENCH_ENDS_MAX];	/* written by each end */
	__u64 end[BENCH_ENDS_MAX];
};

/* Per-process state */
struct party {
	struct run *r;
	struct bench_end *e;
	int remote;			/* a socket to the real end, or 0 */
	int (*send)(struct bench_end *e, const void *data, size_t len);
	size_t size;
	bool echoes;
	__u8 *data;			/* to send, or to compare with */
	__u64 tag;			/* tag of the next message to send */
	__u64 due[BENCH_SENDERS_MAX];	/* next tag from each sender */
	__u64 missing;			/* messages still to receive */
	__u64 stride;			/* one in so many messages carries its send time */
	__u64 untimed;			/* messages until the next of those */
	unsigned int samples;		/* delays noted in this round */
};

static __u64 word_at(const __u8 *at)
{
	__u64 word;

	memcpy(&word, at, WORD);
	return word;
}

static void stamp(struct party *p, __u64 tag, __u64 time)
{
	size_t at, last = p->size - WORD;

	for (at = 0; at + WORD <= last; at += TAG_EVERY)
		memcpy(p->data + at, &tag, WORD);
	memcpy(p->data + WORD, &time, WORD);
	memcpy(p->data + last, &tag, WORD);
}

static bool intact(struct party *p, const __u8 *data, __u64 tag)
{
	size_t at, last = p->size - WORD;

	if (tag % WHOLE_EVERY == 0) {
		stamp(p, tag, word_at(data + WORD));
		return !memcmp(data, p->data, p->size);
	}
	for (at = TAG_EVERY; at + WORD <= last; at += TAG_EVERY)
		if (word_at(data + at) != tag)
			return false;
	return word_at(data + last) == tag;
}

static int check(struct party *p, const __u8 *data, size_t len)
{
	__u64 tag, sender;

	if (len != p->size)
		return bench_fail(EBADMSG, "a message has %zu bytes", len);
	tag = word_at(data);
	sender = tag >> SENDER_SHIFT;
	if (!p->missing-- || sender >= BENCH_SENDERS_MAX || tag != p->due[sender]++)
		return bench_fail(EBADMSG, "unexpected message %#llx", tag);
	return intact(p, data, tag) ? 0 : bench_fail(EBADMSG, "message %#llx is corrupt", tag);
}

/* A message has one sample, which each further receiver overwrites. */
static void note_delay(struct party *p, __u64 sent)
{
	struct bench_timing *t = &p->r->timing;

	if (p->samples < BENCH_DELAYS_MAX)
		t->delay[p->samples++] = bench_now() - sent;
	__atomic_store_n(&t->delays, p->samples, __ATOMIC_RELAXED);
}

static int sink(void *arg, const void *data, size_t len)
{
	struct party *p = arg;
	int err = check(p, data, len);

	if (err)
		return err;
	if (p->echoes)
		return p->send(p->e, data, len);
	if (word_at(data + WORD))
		note_delay(p, word_at(data + WORD));
	return 0;
}

static int flush(struct bench_end *e)
{
	return e->c->t->flush ? e->c->t->flush(e) : 0;
}

static int receive(struct party *p, __u64 count)
{
	int err = 0;

	p->missing = count;
	while (!err && p->missing)
		err = p->e->c->t->recv(p->e, p->missing, sink, p);
	return err || !p->echoes ? err : flush(p->e);
}

/*
 * The message's delay counts from @since, or from now if that is 0.
 * Inline, because a call would add to the cost of every message in a stream.
 */
static inline int send_next(struct party *p, __u64 since)
{
	bool timed = !--p->untimed;

	if (timed)
		p->untimed = p->stride;
	stamp(p, p->tag++, timed ? since ?: bench_now() : 0);
	return p->send(p->e, p->data, p->size);
}

static int send_all(struct party *p, __u64 count)
{
	const struct bench_case *c = p->e->c;
	__u64 batch = c->t->traits & BENCH_BUFFERS ? count : c->batch;
	__u64 i, flushed = 0;
	int err = 0;

	for (i = 1; !err && i <= count; i++) {
		err = send_next(p, 0);
		if (c->shape == BENCH_ROUNDTRIP) {
			err = err ?: receive(p, 1);
		} else if (i == flushed + batch || i == count) {
			err = err ?: flush(p->e);
			flushed = i;
		}
	}
	return err;
}

static int ask_many(struct party *p, __u64 count)
{
	const struct bench_case *c = p->e->c;
	__u64 unsent = count, most = MIN(c->batch, MAX(IN_FLIGHT_BYTES / c->size, 1));
	int err = 0;

	if (c->t->traits & BENCH_QUEUES)
		most = c->batch;

	p->missing = count;
	while (!err && p->missing) {
		for (; !err && unsent && p->missing - unsent < most; unsent--)
			err = send_next(p, 0);
		err = err ?: c->t->recv(p->e, p->missing - unsent, sink, p);
	}
	return err;
}

static int send_singles(struct party *p, __u64 count)
{
	int err = 0;

	while (!err && count--) {
		usleep(PAUSE_US);
		p->untimed = 1;
		err = send_next(p, 0) ?: flush(p->e);
	}
	/* What follows must not delay the last message. */
	usleep(PAUSE_US);
	return err;
}

/* Returns the time of waking up. */
static __u64 sleep_until(__u64 ns)
{
	const struct timespec until = { ns / BENCH_SECOND, ns % BENCH_SECOND };

	clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &until, NULL);
	return bench_now();
}

/*
 * An open loop: a message's delay includes the time that it waits behind earlier sends. It excludes
 * only the lateness of the sender's timer, which no transport can change.
 *
 * A given number of Poisson arrivals is distributed uniformly over the round. Each step draws the
 * earliest of those that remain. So even a short round has exactly the case's rate.
 */
static int send_paced(struct party *p, __u64 count)
{
	const struct bench_case *c = p->e->c;
	double left = (double)count * BENCH_SECOND / c->rate;
	__u64 awake = bench_now(), end = awake + (__u64)left, due;
	int err = 0;

	srand48(p->e->nr);
	for (; !err && count; count--) {
		left *= c->poisson ? pow(drand48(), 1.0 / count) : 1 - 1.0 / count;
		due = end - (__u64)left;
		if (due > bench_now())
			awake = sleep_until(due);

		err = send_next(p, MAX(due, awake)) ?: flush(p->e);
	}
	return err;
}

/* The round's length is the sample, so the message carries no time. */
static int send_lone(struct party *p)
{
	const struct bench_case *c = p->e->c;
	int err;

	stamp(p, p->tag++, 0);
	err = p->send(p->e, p->data, p->size);
	if (err)
		return err;

	return c->confirmed ? c->t->confirm(p->e) : flush(p->e);
}

static int send_round(struct party *p, __u64 count)
{
	const struct bench_case *c = p->e->c;

	if (c->lone)
		return send_lone(p);

	/* odd, so that every position in a batch is sampled */
	p->stride = (count * c->senders * (c->shape == BENCH_PACED ? 1 : c->receivers) /
		     BENCH_DELAYS_MAX + 1) | 1;
	p->untimed = p->stride;
	if (c->shape == BENCH_SINGLE)
		return send_singles(p, count);
	if (c->shape == BENCH_PACED)
		return send_paced(p, count);
	return c->shape == BENCH_REQUESTS ? ask_many(p, count) : send_all(p, count);
}

static void note_interval(struct run *r, const struct bench_case *c)
{
	__u64 begin = ~0ULL, end = 0;
	int i;

	for (i = c->receivers; i < bench_ends(c); i++)
		begin = MIN(begin, r->begin[i]);
	for (i = 0; i < bench_ends(c); i++)
		end = MAX(end, r->end[i]);
	r->timing.begin = begin;
	r->timing.ns = end - begin;
}

/* With fewer messages, one stall of the machine would dominate a stream's result. */
static __u64 least_count(const struct bench_case *c)
{
	__u64 stream = MIN(STREAM_COUNT_MIN, STREAM_BYTES_MIN / c->size) / c->senders;

	if (c->shape == BENCH_REQUESTS)
		return COUNT_MIN * c->batch;
	return c->shape == BENCH_STREAM ? MAX(stream, COUNT_MIN) : COUNT_MIN;
}

static void plan_next(struct run *r, const struct bench_case *c)
{
	double factor = (double)r->wanted_ns / r->timing.ns;
	__u64 least = least_count(c), lap = LOG_BYTES / c->size / c->senders;

	if (r->full_length && factor < 1.5) {
		r->count = 0;
		return;
	}
	r->timing.delays = 0;
	/*
	 * The first message includes the set-up of connections, so ignore its time. Readers fault
	 * in the pages of a large log only once, so get that done too.
	 */
	if (r->count == 1) {
		r->count = c->t->traits & BENCH_MANY_RECEIVERS && c->shape == BENCH_STREAM &&
			   c->hosts > 1 ? MAX(lap, least) : least / 2;
		return;
	}
	r->full_length = factor <= GROWTH;
	/* keep the last warm-up just long enough for an estimate */
	if (!r->full_length)
		factor = MIN(GROWTH, 1.5 * factor / GROWTH);
	r->count = MAX(r->count * factor, least);
}

/* The rate determines the count, so one short round is enough to warm up. */
static void plan_next_paced(struct run *r, const struct bench_case *c)
{
	__u64 count = MAX(r->wanted_ns * c->rate / BENCH_SECOND, PACED_COUNT_MIN);

	if (r->full_length) {
		r->count = 0;
		return;
	}

	r->timing.delays = 0;
	r->full_length = r->count > 1;
	r->count = r->full_length ? count : count / GROWTH;
}

/* Each round has one message. The first round only warms up. */
static void plan_next_lone(struct run *r)
{
	struct bench_timing *t = &r->timing;

	if (r->full_length)
		t->delay[t->delays++] = t->ns;

	r->full_length = true;
	r->count = t->delays < LONE_COUNT;
}

static int end_round(struct run *r, const struct bench_case *c)
{
	__s64 now[BENCH_COUNTERS] = { };
	int i, err = bench_read_counters(now);

	if (!err && (c->shape == BENCH_PACED || getenv("DMRING_HOST")))
		err = bench_read_cpu_time(c->t, &now[BENCH_BUSY_NS]);

	r->timing.messages = r->count * c->senders;
	note_interval(r, c);
	for (i = 0; i < BENCH_COUNTERS; i++) {
		r->timing.counted[i] = MAX(now[i] - r->counted[i], 0);
		r->counted[i] = now[i];
	}

	if (c->shape == BENCH_PACED)
		plan_next_paced(r, c);
	else if (c->lone)
		plan_next_lone(r);
	else
		plan_next(r, c);
	return err;
}

/* The steps of an end. A positive number is a round of so many messages. */
enum { STEP_CLOSE = 0, STEP_OPEN = -1, STEP_CONNECT = -2 };

static int ask_remote(struct party *p, __s64 step)
{
	char done;

	if (write(p->remote, &step, sizeof(step)) < 0 || read(p->remote, &done, 1) != 1)
		return bench_fail(0, "the process on %s failed", bench_address(p->e->c, p->e->nr));

	/* Otherwise its exit would overlap the next run. */
	if (step == STEP_CLOSE) {
		close(p->remote);
		wait(NULL);
	}
	return 0;
}

static int do_step(struct party *p, __s64 step)
{
	const struct bench_case *c = p->e->c;

	alarm(TIMEOUT_SECONDS + c->silence + p->r->wanted_ns / 1e9);
	if (p->remote)
		return ask_remote(p, step);
	if (step == STEP_OPEN)
		return c->t->open ? c->t->open(p->e) : 0;
	if (step == STEP_CONNECT)
		return c->t->connect ? c->t->connect(p->e) : 0;
	if (step)
		return p->e->who == BENCH_SENDER ? send_round(p, step) :
						   receive(p, step * c->senders);
	if (c->t->close)
		c->t->close(p->e);
	return 0;
}

static void pause_before_lone(const struct run *r, const struct bench_case *c)
{
	if (r->full_length && !r->timing.delays)
		sleep(c->silence);
	usleep(LONE_PAUSE_US);
}

static int do_round(struct party *p)
{
	struct run *r = p->r;
	int err, nr = p->e->nr;

	if (p->e->c->lone && p->e->who == BENCH_SENDER)
		pause_before_lone(r, p->e->c);

	p->samples = 0;
	r->begin[nr] = bench_now();
	err = do_step(p, r->count);
	r->end[nr] = bench_now();
	if (err)
		return err;
	pthread_barrier_wait(&r->barrier);
	return nr == p->e->c->receivers ? end_round(r, p->e->c) : 0;
}

static int party_init(struct party *p, struct bench_end *e, struct run *r)
{
	const struct bench_case *c = e->c;
	__u64 i;

	*p = (struct party){ .r = r, .e = e, .size = c->size, .data = malloc(c->size) };
	if (!p->data)
		return bench_fail(ENOMEM, "message");

	p->send = c->topics && c->t->publish ? c->t->publish : c->t->send;
	for (i = 0; i < c->size; i++)
		p->data[i] = i ^ i >> 8;
	for (i = 0; i < BENCH_SENDERS_MAX; i++)
		p->due[i] = i << SENDER_SHIFT;
	if (e->who == BENCH_SENDER)
		p->tag = p->due[e->nr - c->receivers];
	else
		p->echoes = bench_has_replies(c);
	return 0;
}

/* The process ends afterwards, and that frees what it holds. */
static int take_part(struct bench_end *e, void *run)
{
	struct party p;
	int err = party_init(&p, e, run);

	p.remote = bench_is_remote(e->c) || e->c->t->exec ? bench_start_remote(e) : 0;
	err = err ?: MIN(p.remote, 0) ?: do_step(&p, STEP_OPEN);
	if (err)
		return err;
	pthread_barrier_wait(&p.r->barrier);
	for (err = do_step(&p, STEP_CONNECT); !err; err = do_round(&p)) {
		pthread_barrier_wait(&p.r->barrier);
		if (!p.r->count)
			return do_step(&p, STEP_CLOSE);
	}
	return err;
}

int bench_serve_remote(const struct bench_case *c, int nr)
{
	struct bench_end e = { .c = c, .nr = nr, .who = nr < c->receivers ? nr : BENCH_SENDER };
	static struct run own;
	struct party p;
	int err = party_init(&p, &e, &own);
	__s64 step;

	while (!err && fread(&step, sizeof(step), 1, stdin))
		err = do_step(&p, step) ?: write(STDOUT_FILENO, "", 1) != 1;
	return err;
}

/* The barrier is never destroyed, because that would wait for killed processes. */
int bench_timed(const struct bench_case *c, __u64 ns, struct bench_timing *timing)
{
	struct run *r = mmap(NULL, sizeof(*r), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS,
			     -1, 0);
	pthread_barrierattr_t shared;
	int err;

	if (r == MAP_FAILED)
		return bench_fail(errno, "cannot map shared memory");
	pthread_barrierattr_init(&shared);
	pthread_barrierattr_setpshared(&shared, PTHREAD_PROCESS_SHARED);
	pthread_barrier_init(&r->barrier, &shared, bench_ends(c));
	r->wanted_ns = ns;
	r->count = 1;
	err = bench_processes(c, take_part, r);
	*timing = r->timing;
	munmap(r, sizeof(*r));
	return err;
}
