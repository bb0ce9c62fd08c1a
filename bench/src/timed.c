// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A run of fixed duration, for transports whose speeds differ a thousandfold. The same processes
 * run rounds of increasing length, which warm up and determine the number of messages. Only the
 * last round is measured. A round ends when all messages have arrived, so buffering hides no cost.
 *
 * The same processes can then make further runs, each of which is one round.
 *
 * common/bench/load.h has the messages and the loops of a round.
 *
 * With real hosts, each process here only times the steps of an end that runs on another machine.
 * The same holds for an end in another language.
 *
 * Locking: two barriers per round. Between rounds, only the first sender writes to struct run.
 */
#include <errno.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/param.h>
#include <sys/wait.h>
#include <unistd.h>

#include "bench.h"

#define TIMEOUT_SECONDS	60	/* seconds of delay until a round counts as hung */
#define GROWTH		8	/* maximum factor between two rounds */
#define STRETCH_MAX	4	/* see shortfall() */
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

struct run {
	pthread_barrier_t barrier;
	__u64 wanted_ns;
	bench_report report;
	__u64 count;			/* messages per sender in this round; 0 ends the run */
	bool full_length;		/* this round is to be measured */
	bool is_warm;			/* a run has been reported */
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
	struct bench_load load;
};

static __u64 in_flight(const struct bench_case *c)
{
	if (c->shape == BENCH_ROUNDTRIP)
		return 1;
	if (c->t->traits & BENCH_QUEUES)
		return c->batch;
	return MIN(c->batch, MAX(IN_FLIGHT_BYTES / c->size, 1));
}

static int send_singles(struct party *p, __u64 count)
{
	int err = 0;

	while (!err && count--) {
		usleep(PAUSE_US);
		err = bench_send_one(&p->load, true);
	}
	/* What follows must not delay the last message. */
	usleep(PAUSE_US);
	return err;
}

/* The round's length is the sample, so the message carries no time. */
static int send_lone(struct party *p)
{
	const struct bench_case *c = p->e->c;
	int err = bench_send_one(&p->load, false);

	return err || !c->confirmed ? err : c->t->confirm(p->e);
}

static int send_round(struct party *p, __u64 count)
{
	const struct bench_case *c = p->e->c;

	if (c->lone)
		return send_lone(p);
	if (c->shape == BENCH_SINGLE)
		return send_singles(p, count);
	if (bench_has_replies(c))
		return bench_send_requests(&p->load, count, in_flight(c));
	if (c->shape == BENCH_CONFIRMED)
		return bench_send_stream(&p->load, count, 1);

	if (c->shape == BENCH_PACED) {
		srand48(p->e->nr);
		return bench_send_paced(&p->load, count, c->rate, c->poisson);
	}
	return bench_send_stream(&p->load, count, c->t->traits & BENCH_BUFFERS ? count : c->batch);
}

static int send_or_receive(struct party *p, __u64 count)
{
	const struct bench_case *c = p->e->c;
	__u64 all = count * c->senders;
	int err;

	bench_load_begin(&p->load, c->shape == BENCH_PACED ? all : all * c->receivers);
	err = p->e->who == BENCH_SENDER ? send_round(p, count) : bench_receive(&p->load, all);
	return *p->load.why ? bench_fail(EBADMSG, "%s", p->load.why) : err;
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
	if (c->shape == BENCH_STREAM || bench_has_worker(c))
		return MAX(stream, COUNT_MIN);
	return COUNT_MIN;
}

/*
 * How many times longer a run is than the last round. On a busy machine, a run by the wall clock
 * would have so few messages that its start and its end would dominate the CPU time.
 */
static double shortfall(const struct run *r, const struct bench_case *c)
{
	__u64 ns = r->timing.ns, cpu_ns = r->timing.counted[BENCH_BUSY_NS];

	if (c->on_demand && c->shape != BENCH_PACED)
		ns = MAX(MIN(ns, cpu_ns), ns / STRETCH_MAX);
	return (double)r->wanted_ns / ns;
}

/* bench_collect() raises the old values. */
static void forget_samples(struct run *r)
{
	struct bench_samples *s = &r->timing.samples;

	memset(s->delay, 0, s->count * sizeof(*s->delay));
	s->count = 0;
}

static void plan_next(struct run *r, const struct bench_case *c)
{
	double factor = shortfall(r, c);
	__u64 least = least_count(c), lap = LOG_BYTES / c->size / c->senders;

	if (r->is_warm || (r->full_length && factor < 1.5)) {
		r->count = 0;
		return;
	}
	forget_samples(r);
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

	forget_samples(r);
	r->full_length = r->count > 1;
	r->count = r->full_length ? count : count / GROWTH;
}

/* Each round has one message. The first round only warms up. */
static void plan_next_lone(struct run *r)
{
	struct bench_timing *t = &r->timing;

	if (r->full_length)
		t->samples.delay[t->samples.count++] = t->ns;

	r->full_length = true;
	r->count = t->samples.count < LONE_COUNT;
}

static int read_counters(const struct bench_case *c, __s64 now[BENCH_COUNTERS])
{
	int err = bench_read_counters(now);

	if (!err && (c->shape == BENCH_PACED || getenv("DMRING_HOST")))
		err = bench_read_cpu_time(c->t, &now[BENCH_BUSY_NS]);
	return err;
}

/* The report may wait for long, so a further run counts from its end. */
static int end_run(struct run *r, const struct bench_case *c)
{
	double factor = MIN(shortfall(r, c), GROWTH);
	int ret = r->report(c, &r->timing);

	if (ret <= 0)
		return ret;

	forget_samples(r);
	r->is_warm = true;
	r->count = c->lone ? 1 : MAX(r->timing.messages / c->senders * factor, least_count(c));
	return read_counters(c, r->counted);
}

static int end_round(struct run *r, const struct bench_case *c)
{
	__s64 now[BENCH_COUNTERS] = { };
	int i, err = read_counters(c, now);

	r->timing.messages = r->count * c->senders;
	note_interval(r, c);
	for (i = 0; i < BENCH_COUNTERS; i++) {
		r->timing.counted[i] = MAX(now[i] - r->counted[i], 0);
		r->counted[i] = now[i];
	}

	if (c->count)
		r->count = 0;
	else if (c->shape == BENCH_PACED)
		plan_next_paced(r, c);
	else if (c->lone)
		plan_next_lone(r);
	else
		plan_next(r, c);
	return err || r->count ? err : end_run(r, c);
}

/* The steps of an end. A positive number is a round of so many messages. */
enum { STEP_CLOSE = 0, STEP_OPEN = -1, STEP_CONNECT = -2 };

static int ask_remote(struct party *p, __s64 step)
{
	const struct bench_transport *t = p->e->c->t;
	char done;

	if (write(p->remote, &step, sizeof(step)) < 0 || read(p->remote, &done, 1) != 1)
		return bench_fail(0, "the process on %s failed", bench_address(p->e->c, p->e->nr));
	if (step > 0 && t->program)
		return bench_collect(p->remote, &p->r->timing.samples);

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
		return send_or_receive(p, step);
	if (c->t->close)
		c->t->close(p->e);
	return 0;
}

static void pause_before_lone(const struct run *r, const struct bench_case *c)
{
	if (r->full_length && !r->timing.samples.count)
		sleep(c->silence);
	usleep(LONE_PAUSE_US);
}

static int do_round(struct party *p)
{
	struct run *r = p->r;
	int err, nr = p->e->nr;

	if (p->e->c->lone && p->e->who == BENCH_SENDER)
		pause_before_lone(r, p->e->c);

	r->begin[nr] = bench_now();
	err = do_step(p, r->count);
	r->end[nr] = bench_now();
	if (err)
		return err;

	/* The next run may be due much later. An end that hangs has its own alarm. */
	alarm(0);
	pthread_barrier_wait(&r->barrier);
	return nr == p->e->c->receivers ? end_round(r, p->e->c) : 0;
}

static int party_init(struct party *p, struct bench_end *e, struct run *r)
{
	const struct bench_case *c = e->c;
	bool sends = e->who == BENCH_SENDER, answers = c->t->traits & BENCH_ANSWERS;

	*p = (struct party){ .r = r, .e = e, .load = {
		.end = e,
		.send = c->topics && c->t->publish ? c->t->publish : c->t->send,
		.flush = c->shape == BENCH_CONFIRMED ? c->t->confirm : c->t->flush,
		.recv = c->t->recv,
		.samples = &r->timing.samples,
		.size = c->size,
		.echoes = !sends && bench_has_replies(c) && !answers,
		.is_unordered = bench_has_worker(c) || answers,
	} };

	if (bench_load_init(&p->load, sends ? e->nr - c->receivers : 0))
		return bench_fail(ENOMEM, "message");
	return 0;
}

/* The process ends afterwards, and that frees what it holds. */
static int take_part(struct bench_end *e, void *run)
{
	struct party p;
	int err = party_init(&p, e, run);

	p.remote = bench_is_remote(e->c) || e->c->t->program ? bench_start_remote(e) : 0;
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
int bench_timed(const struct bench_case *c, __u64 ns, bench_report report)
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
	r->report = report;
	r->count = c->count ?: 1;
	err = bench_processes(c, take_part, r);
	munmap(r, sizeof(*r));
	return err;
}
