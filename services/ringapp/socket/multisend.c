// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Sending on many sockets in parallel
 *
 * A send to a local socket also runs the receiving half of TCP, and wakes the receiver, which often
 * preempts the sender. So these sends are most of a sidecar's work, and helper threads share them.
 * The caller takes jobs too, so it never waits for a helper to start.
 */
#include <sched.h>
#include <stdatomic.h>
#include <sys/socket.h>

#include "util/util.h"
#include "wire.h"

#define JOBS_PER_THREAD	3	/* fewer jobs are not worth waking a thread */
#define HELPERS_MAX	3

static struct {
	GMutex lock;		/* protects the other members */
	GCond done;		/* signalled when @running has become 0 */
	struct send_job *next;
	unsigned int waiting;
	unsigned int running;
} queue;

/* This counts the helpers that have been called, but have not begun yet. */
static atomic_uint called;

static void run_job(struct send_job *job)
{
	ssize_t n = send(job->fd, job->data, job->len, MSG_NOSIGNAL);

	job->sent = MAX(n, 0);
	job->error = n < 0 ? errno : 0;
}

static void run_waiting_jobs_locked(void)
{
	struct send_job *job;

	while (queue.waiting) {
		job = queue.next++;
		queue.waiting--;
		queue.running++;
		g_mutex_unlock(&queue.lock);
		run_job(job);
		g_mutex_lock(&queue.lock);
		queue.running--;
	}
}

static void help(struct work *work)
{
	called--;
	g_mutex_lock(&queue.lock);
	run_waiting_jobs_locked();
	if (!queue.running)
		g_cond_signal(&queue.done);
	g_mutex_unlock(&queue.lock);
}

/* Allows a helper for each CPU but one. The query fails if a cpu_set_t cannot hold all CPUs. */
static unsigned int helper_limit(void)
{
	cpu_set_t cpus;

	if (sched_getaffinity(0, sizeof(cpus), &cpus))
		return HELPERS_MAX;
	return MIN(CPU_COUNT(&cpus) - 1, HELPERS_MAX);
}

/* Without a helper thread, the caller sends everything itself. */
static void call_helpers(unsigned int wanted)
{
	static struct worker_pool pool = { .name = "sender", .max_threads = G_MAXUINT };
	static struct work helper = { .run = help };
	unsigned int i;

	if (pool.max_threads == G_MAXUINT)
		pool.max_threads = helper_limit();
	for (i = called; i < MIN(wanted, pool.max_threads); i++) {
		called++;
		if (!work_start(&pool, &helper))
			pool.max_threads = 0;
	}
}

void multisend_run(struct send_job *jobs, unsigned int count)
{
	g_mutex_lock(&queue.lock);
	queue.next = jobs;
	queue.waiting = count;
	g_mutex_unlock(&queue.lock);
	call_helpers(MAX(count / JOBS_PER_THREAD, 1) - 1);
	g_mutex_lock(&queue.lock);
	run_waiting_jobs_locked();
	while (queue.running)
		g_cond_wait(&queue.done, &queue.lock);
	g_mutex_unlock(&queue.lock);
}
