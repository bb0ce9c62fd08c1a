// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * One run of one case. It creates the processes and starts them together. It measures from the
 * first timed message until the last receiver has the last message.
 *
 * There are two barriers: after all ends are open, and after the warm-up messages have arrived.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#include "bench.h"

#define TIMEOUT_SECONDS	600	/* seconds until a run counts as hung */

/* Request bytes in flight. A socket pair can buffer this much, and the replies. */
#define IN_FLIGHT_BYTES	(64U << 10)

/* Shared by the processes of a run */
struct run {
	pthread_barrier_t barrier;
	__u64 start;				/* written by the sender */
	__u64 end[BENCH_RECEIVERS_MAX];	/* written by each receiver */
	__u64 answered;			/* written by the sender, if there are replies */
};

/* What a receiver expects */
struct expect {
	struct bench_end *e;
	__u64 next;
	bool echo;
};

static void stamp(__u8 *data, size_t len, __u64 no)
{
	memcpy(data, &no, sizeof(no));
	memcpy(data + len - sizeof(no), &no, sizeof(no));
}

static int check(struct expect *x, const void *data, size_t len)
{
	__u64 first, last;

	if (len != x->e->c->size)
		return bench_fail(EBADMSG, "message %llu has %zu bytes",
				  (unsigned long long)x->next, len);
	memcpy(&first, data, sizeof(first));
	memcpy(&last, (const __u8 *)data + len - sizeof(last), sizeof(last));
	if (first != x->next || last != x->next)
		return bench_fail(EBADMSG, "got message %llu (trailer %llu), expected %llu",
				  (unsigned long long)first, (unsigned long long)last,
				  (unsigned long long)x->next);
	x->next++;
	return 0;
}

static int sink(void *arg, const void *data, size_t len)
{
	struct expect *x = arg;
	int err = check(x, data, len);

	if (err || !x->echo)
		return err;
	return x->e->c->t->send(x->e, data, len);
}

static int receive(struct expect *x, __u64 until)
{
	int err = 0;

	while (!err && x->next < until)
		err = x->e->c->t->recv(x->e, until - x->next, sink, x);
	return err;
}

static int stream(struct bench_end *e, __u8 *data, __u64 from, __u64 to)
{
	const struct bench_transport *t = e->c->t;
	__u64 no, left = e->c->batch;
	int err = 0;

	for (no = from; !err && no < to; no++) {
		stamp(data, e->c->size, no);
		err = t->send(e, data, e->c->size);
		if (err || (--left && no + 1 < to))
			continue;
		left = e->c->batch;
		if (t->flush)
			err = t->flush(e);
	}
	return err;
}

static int ask(struct bench_end *e, __u8 *data, __u64 from, __u64 to)
{
	struct expect x = { .e = e, .next = from };
	__u64 no;
	int err = 0;

	for (no = from; !err && no < to; no++) {
		stamp(data, e->c->size, no);
		err = e->c->t->send(e, data, e->c->size);
		if (!err)
			err = receive(&x, no + 1);
	}
	return err;
}

/* One batch, but never so many that both sides block on full buffers */
static __u64 max_in_flight(const struct bench_case *c)
{
	__u64 fit = IN_FLIGHT_BYTES / c->size;

	if (!fit)
		return 1;
	return fit < c->batch ? fit : c->batch;
}

static int ask_many(struct bench_end *e, __u8 *data, __u64 from, __u64 to)
{
	struct expect x = { .e = e, .next = from };
	__u64 no = from, most = max_in_flight(e->c);
	int err = 0;

	while (!err && x.next < to) {
		for (; !err && no < to && no - x.next < most; no++) {
			stamp(data, e->c->size, no);
			err = e->c->t->send(e, data, e->c->size);
		}
		if (!err)
			err = e->c->t->recv(e, no - x.next, sink, &x);
	}
	return err;
}

static int (*const send_all[])(struct bench_end *, __u8 *, __u64, __u64) = {
	[BENCH_ROUNDTRIP] = ask,
	[BENCH_STREAM] = stream,
	[BENCH_REQUESTS] = ask_many,
};

static int sender(struct run *r, struct bench_end *e)
{
	const struct bench_case *c = e->c;
	__u8 *data = calloc(1, c->size);
	int err = data ? 0 : bench_fail(ENOMEM, "message");

	pthread_barrier_wait(&r->barrier);
	if (!err)
		err = send_all[c->shape](e, data, 0, c->warm);
	if (!err) {
		pthread_barrier_wait(&r->barrier);
		r->start = bench_now();
		err = send_all[c->shape](e, data, c->warm, c->warm + c->count);
		r->answered = bench_now();
	}
	free(data);
	return err;
}

static int receiver(struct run *r, struct bench_end *e)
{
	const struct bench_case *c = e->c;
	struct expect x = { .e = e, .echo = c->shape != BENCH_STREAM };
	int err;

	pthread_barrier_wait(&r->barrier);
	err = receive(&x, c->warm);
	/* the last reply still needs the flush that recv() would do */
	if (!err && x.echo && c->t->flush)
		err = c->t->flush(e);
	if (err)
		return err;
	pthread_barrier_wait(&r->barrier);
	err = receive(&x, c->warm + c->count);
	r->end[e->who] = bench_now();
	if (!err && x.echo && c->t->flush)
		err = c->t->flush(e);
	return err;
}

static int child(struct bench_end *e, void *arg)
{
	const struct bench_case *c = e->c;
	struct run *r = arg;
	int err;

	alarm(TIMEOUT_SECONDS);
	err = c->t->open(e);
	if (err)
		return err;
	err = e->who == BENCH_SENDER ? sender(r, e) : receiver(r, e);
	/* no process exits while others may still need it */
	if (!err)
		pthread_barrier_wait(&r->barrier);
	c->t->close(e);
	return err;
}

static __u64 last_end(const struct run *r, const struct bench_case *c)
{
	__u64 end = 0;
	int i;

	if (c->shape != BENCH_STREAM)
		return r->answered;
	for (i = 0; i < c->receivers; i++)
		if (r->end[i] > end)
			end = r->end[i];
	return end;
}

int bench_run(const struct bench_case *c, double *per_msg)
{
	struct run *r = bench_share(sizeof(*r));
	int err;

	if (!r)
		return -ENOMEM;
	bench_barrier_init(&r->barrier, c);
	err = bench_processes(c, child, r);
	if (!err)
		*per_msg = (double)(last_end(r, c) - r->start) / c->count;
	munmap(r, sizeof(*r));
	return err;
}
