// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * A work queue with retries
 *
 *   workqueue RING     run a worker, which counts the primes below each number that it receives
 *   workqueue RING N   distribute N jobs among the workers on all hosts
 *
 * Start any number of workers and kill some of them: their unfinished jobs are submitted again.
 */
#include <err.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <dmring.h>

/* Exit if a call has failed. Some errors have no message beyond their errno. */
static void check(long long ret)
{
	if (ret < 0)
		errx(1, "%s", *dmring_why() ? dmring_why() : dmring_strerror(ret));
}

static unsigned int primes_below(unsigned int n)
{
	unsigned int i, k, count = 0;

	for (i = 2; i < n; i++) {
		for (k = 2; k * k <= i && i % k; k++)
			;
		count += k * k > i;
	}
	return count;
}

static void work(struct dmring *ring)
{
	const struct dmring_msg *m;

	for (;;) {
		unsigned int count = 0;

		check(dmring_next(ring, &m, -1));

		/* A request without a number only checks whether a worker exists. */
		if (m->len == sizeof(unsigned int))
			count = primes_below(*(const unsigned int *)m->data);
		if (dmring_reply_wait(ring, m->ref, &count, sizeof(count), -1))
			warnx("cannot reply: %s", dmring_why());
	}
}

/* The job number is also the cookie. The library queues the job while all workers are busy. */
static void submit(struct dmring *ring, unsigned int job)
{
	const unsigned int below = job * 100;

	check(dmring_call_queue(ring, "primes", &below, sizeof(below), job,
				DMRING_REQUEST_IDEMPOTENT, -1));
}

/* Any other error is left to the jobs, which report it. */
static void await_worker(struct dmring *ring)
{
	while (dmring_call(ring, "primes", "", 0, NULL, 0, -1) == -ESRCH)
		sleep(1);
}

static void retry(struct dmring *ring, unsigned int job, int error)
{
	warnx("job %u failed: %s; retrying", job, dmring_end_str(error));

	if (error == -ESRCH)
		await_worker(ring);
	submit(ring, job);
}

static void print_result(const struct dmring_msg *m)
{
	if (m->len != sizeof(unsigned int))
		errx(1, "the reply to job %llu is not a number", m->ref);

	printf("%llu: %u\n", m->ref * 100, *(const unsigned int *)m->data);
	if (fflush(stdout))
		err(1, "cannot write to stdout");
}

static void run_jobs(struct dmring *ring, unsigned int jobs)
{
	const struct dmring_msg *m;
	unsigned int job, done = 0;

	await_worker(ring);
	for (job = 1; job <= jobs; job++)
		submit(ring, job);

	while (done < jobs) {
		check(dmring_next(ring, &m, -1));
		if (m->error) {
			retry(ring, m->ref, m->error);
		} else {
			print_result(m);
			done++;
		}
	}
}

int main(int argc, char **argv)
{
	const char *const services[] = { "primes", NULL };
	const struct dmring_opts opts = {
		.size = sizeof(opts),
		.flags = DMRING_SEND_ONLY,
		.services = argc > 2 ? NULL : services,
	};
	struct dmring *ring;

	if (argc < 2 || argc > 3 || (argc == 3 && atoi(argv[2]) < 1))
		errx(2, "usage: workqueue RING [JOBS]");

	check(dmring_connect(&ring, argv[1], &opts, 0));
	if (argc == 3)
		run_jobs(ring, atoi(argv[2]));
	else
		work(ring);

	check(dmring_detach(ring));
	return 0;
}
