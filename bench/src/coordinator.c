// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * View coordinator for benchmarks. The steps are prepare, fill, complete and install. All threads
 * run each step at the same time, between two barriers. They use ringd's netlink client.
 *
 * Locking: only the barriers. Between steps, the coordinator owns all shared state.
 */
#include <errno.h>
#include <stdlib.h>
#include <sys/param.h>
#include <unistd.h>

#include "members.h"
#include "kernel/kernel.h"

#define STEP_TIMEOUT_NS	20000000000ULL	/* for one step */
#define PAUSE_US	1000		/* between retries */

enum step { STEP_LOOK, STEP_PREPARE, STEP_FILL, STEP_COMPLETE, STEP_INSTALL, STEP_END };

struct host {
	struct coordinator *c;
	const char *netns;
	pthread_t thread;
	bool asked;		/* takes part in this step */
	bool joins;
	int err;
	__u64 begin, end;	/* of this step (ns) */
	__u8 order;		/* of the ring */
	struct kernel kernel;
	struct kernel_view state;
};

struct coordinator {
	const char *ring;
	int hosts;
	enum step step;
	struct dmring_view_record next;
	__u64 own;		/* ns, see struct coordinator_times */
	__u64 since;		/* when the last reply arrived; 0 before the prepare step */
	pthread_barrier_t begin, end;
	struct host host[];
};

/*
 * Steps of one host, in its thread
 */

/* Try the current step once. Returns 0, -EAGAIN if the host is not ready, or another -errno. */
static int try_step(struct host *h)
{
	const struct dmring_view_record *next = &h->c->next;
	const char *ring = h->c->ring;
	struct kernel *k = &h->kernel;

	switch (h->c->step) {
	case STEP_LOOK:
		return kernel_view_read(k, ring, &h->state);
	case STEP_PREPARE:
		return kernel_view_prepare(k, ring, next->number, next->attempt, h->joins) ?:
		       kernel_view_read(k, ring, &h->state);
	case STEP_FILL:
		return kernel_view_fill(k, ring, next);
	case STEP_COMPLETE:
		return kernel_view_read(k, ring, &h->state) ?: h->state.complete ? 0 : -EAGAIN;
	case STEP_INSTALL:
		return kernel_view_install(k, ring, next->number, next->attempt);
	case STEP_END:
		break;
	}
	return 0;
}

static int do_step(struct host *h)
{
	__u64 end = bench_now() + STEP_TIMEOUT_NS;
	int err;

	while ((err = try_step(h)) == -EAGAIN && bench_now() < end)
		usleep(PAUSE_US);
	return err ? bench_fail(-err, "%s: %s", h->netns, kernel_error(&h->kernel, err)) : 0;
}

static int connect_host(struct host *h)
{
	struct kernel_ring ring;
	int err = kernel_open(&h->kernel) ?: kernel_ring_get(&h->kernel, h->c->ring, &ring);

	if (err)
		return bench_fail(-err, "ring %s in %s", h->c->ring, h->netns);
	h->order = ring.order;
	return 0;
}

static void *host_main(void *arg)
{
	struct host *h = arg;
	struct coordinator *c = h->c;

	h->err = bench_enter(h->netns) ?: connect_host(h);
	do {
		pthread_barrier_wait(&c->begin);
		h->begin = bench_now();
		if (h->asked && !h->err)
			h->err = do_step(h);
		h->end = bench_now();
		pthread_barrier_wait(&c->end);
	} while (c->step != STEP_END);
	kernel_close(&h->kernel);
	return NULL;
}

/*
 * The coordinator
 */

/* The time between the previous step and this one counts as coordinator overhead. */
static void take_times(struct coordinator *c, enum step step)
{
	__u64 first = ~0ULL, last = 0;
	int i;

	for (i = 0; i < c->hosts; i++) {
		if (!c->host[i].asked)
			continue;
		if (c->host[i].begin < first)
			first = c->host[i].begin;
		if (c->host[i].end > last)
			last = c->host[i].end;
	}
	if (c->since && first > c->since)
		c->own += first - c->since;
	if (step != STEP_LOOK)
		c->since = last;
}

/* Run a step on all hosts in parallel. Returns 0 or the first -errno. */
static int step(struct coordinator *c, enum step step)
{
	int i, err = 0;

	c->step = step;
	pthread_barrier_wait(&c->begin);
	pthread_barrier_wait(&c->end);
	take_times(c, step);
	for (i = 0; i < c->hosts && !err; i++)
		err = c->host[i].asked ? c->host[i].err : 0;
	return err;
}

static void ask_those(struct coordinator *c, __u64 stay, __u64 join)
{
	int i;

	for (i = 0; i < c->hosts; i++) {
		c->host[i].asked = (stay | join) >> i & 1;
		c->host[i].joins = join >> i & 1;
	}
}

/* The remaining host with the lowest node ID. All remaining hosts are in the same view. */
static const struct host *first_of(const struct coordinator *c)
{
	int i = 0;

	while (!c->host[i].asked || c->host[i].joins)
		i++;
	return &c->host[i];
}

static void add_host(struct dmring_view_record *next, const struct host *h, __u32 node)
{
	int i;

	next->host[next->count++] = (struct dmring_next_host){
		.node = node, .inc = h->joins ? h->state.next_inc : h->state.inc, .stays = !h->joins
	};
	if (h->joins)
		return;
	/* The old view ends with the most that any remaining host has received from each host. */
	next->ordered = MAX(next->ordered, h->state.ordered);
	next->cuts = h->state.view.count;
	for (i = 0; i < next->cuts; i++) {
		next->cut[i].node = h->state.view.node[i];
		next->cut[i].seq = MAX(next->cut[i].seq, h->state.have[i]);
	}
}

/* Complete the agreed view record (see protocol.rst). Quorum is not measured here. */
static void agree(struct coordinator *c)
{
	int i;

	for (i = 0; i < c->hosts; i++)
		if (c->host[i].asked)
			add_host(&c->next, &c->host[i], i + 1);
	c->next.sequencer = c->next.host[0].node;
	if (first_of(c)->order == DMRING_ORDER_FIFO)
		return;
	c->next.base = first_of(c)->state.view.base + 1;
	for (i = 0; i < c->next.cuts; i++)
		c->next.base += c->next.cut[i].seq;
}

/* Start the record of the next view, with an attempt that no host has prepared yet. */
static void next_number(struct coordinator *c)
{
	__u32 prev = first_of(c)->state.view.number;
	int i;

	c->next = (struct dmring_view_record){ .number = prev + 1, .prev = prev, .quorum = true };
	for (i = 0; i < c->hosts; i++)
		if (c->host[i].asked && c->host[i].state.number == c->next.number)
			c->next.attempt = MAX(c->next.attempt, c->host[i].state.attempt);
	c->next.attempt++;
}

int coordinator_change(struct coordinator *c, __u64 stay, __u64 join, struct coordinator_times *t)
{
	int err;

	ask_those(c, stay, join);
	t->begin = bench_now();
	c->since = 0;
	c->own = 0;
	err = step(c, STEP_LOOK);
	if (!err) {
		next_number(c);
		err = step(c, STEP_PREPARE);
	}
	if (!err) {
		agree(c);
		err = step(c, STEP_FILL);
	}
	if (!err)
		err = step(c, STEP_COMPLETE);
	if (!err)
		err = step(c, STEP_INSTALL);
	t->end = bench_now();
	t->own = c->own;
	return err;
}

struct coordinator *coordinator_new(char **netns, int hosts, const char *ring)
{
	struct coordinator *c = calloc(1, sizeof(*c) + hosts * sizeof(c->host[0]));
	int i, err;

	if (!c) {
		bench_fail(ENOMEM, "memory");
		return NULL;
	}
	c->ring = ring;
	c->hosts = hosts;
	pthread_barrier_init(&c->begin, NULL, hosts + 1);
	pthread_barrier_init(&c->end, NULL, hosts + 1);
	for (i = 0; i < hosts; i++) {
		c->host[i].c = c;
		c->host[i].netns = netns[i];
		err = pthread_create(&c->host[i].thread, NULL, host_main, &c->host[i]);
		if (!err)
			continue;
		/* the other threads wait at the barrier until the process exits */
		bench_fail(err, "cannot create a thread");
		return NULL;
	}
	return c;
}

void coordinator_end(struct coordinator *c)
{
	int i;

	ask_those(c, 0, 0);
	step(c, STEP_END);
	for (i = 0; i < c->hosts; i++)
		pthread_join(c->host[i].thread, NULL);
	free(c);
}
