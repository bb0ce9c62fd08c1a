// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Sending on many sockets in parallel
 *
 * A send to a local socket also runs the receiving half of TCP, and wakes the receiver, which often
 * preempts the sender. So these sends are most of a sidecar's work, and helper threads share them.
 * The caller takes jobs too, so it never waits for a helper to start.
 */
#include <sched.h>
#include <signal.h>
#include <sys/socket.h>

#include "wire.h"

#define JOBS_PER_THREAD	3	/* fewer are not worth a wake-up */
#define HELPERS_MAX	3

static struct {
	GMutex lock;		/* protects the rest */
	GCond work;		/* @waiting has become positive */
	GCond done;		/* @running has become 0 */
	struct send_job *next;
	unsigned int waiting;
	unsigned int running;
} queue;

static void run_job(struct send_job *job)
{
	ssize_t n = send(job->fd, job->data, job->len, MSG_NOSIGNAL);

	job->sent = MAX(n, 0);
	job->error = n < 0 ? errno : 0;
}

/* The caller holds the lock. */
static void run_waiting_jobs(void)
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

static void *help(void *unused)
{
	g_mutex_lock(&queue.lock);
	for (;;) {
		run_waiting_jobs();
		if (!queue.running)
			g_cond_signal(&queue.done);
		g_cond_wait(&queue.work, &queue.lock);
	}
	return NULL;
}

/* The helper inherits a full signal mask, because linger.h must interrupt the main thread. */
static bool start_helper(void)
{
	g_autoptr(GError) error = NULL;
	g_autoptr(GThread) thread = NULL;
	sigset_t all, old;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &old);
	thread = g_thread_try_new("sender", help, NULL, &error);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (!thread)
		log_err("cannot start a sender thread: %s; continuing without it", error->message);
	return thread;
}

/* A host with more CPUs than a cpu_set_t holds makes the call fail. */
static unsigned int helper_limit(void)
{
	cpu_set_t cpus;

	if (sched_getaffinity(0, sizeof(cpus), &cpus))
		return HELPERS_MAX;
	return MIN(CPU_COUNT(&cpus) - 1, HELPERS_MAX);
}

/* Helpers start on demand, so a quiet process has none. */
static void wake_helpers(unsigned int wanted)
{
	static unsigned int started, limit = G_MAXUINT;
	unsigned int i;

	if (limit == G_MAXUINT)
		limit = helper_limit();
	for (i = 0; i < MIN(wanted, limit); i++) {
		if (i < started)
			g_cond_signal(&queue.work);
		else if (start_helper())
			started++;
		else
			limit = started;
	}
}

void multisend_run(struct send_job *jobs, unsigned int count)
{
	g_mutex_lock(&queue.lock);
	queue.next = jobs;
	queue.waiting = count;
	g_mutex_unlock(&queue.lock);
	wake_helpers(MAX(count / JOBS_PER_THREAD, 1) - 1);

	g_mutex_lock(&queue.lock);
	run_waiting_jobs();
	while (queue.running)
		g_cond_wait(&queue.done, &queue.lock);
	g_mutex_unlock(&queue.lock);
}
