// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Worker threads, which run the work that must not block the event loop
 *
 * ringapp starts its own threads only here. Name lookups run in glibc's threads instead, through
 * common/util/resolve.c. A pool starts a thread when work arrives and no thread is idle, and an
 * idle thread soon ends. So a quiet process has no workers.
 */
#include <signal.h>

#include "util.h"

#define IDLE_US	(60 * G_USEC_PER_SEC)

/* Workers queue their finished work here, and wake the event loop. */
static GAsyncQueue *finished;
static struct ev_async wake;

static void on_wake(struct ev_loop *loop, struct ev_async *w, int events)
{
	struct work *work;

	while ((work = g_async_queue_try_pop(finished)))
		work->done(work);
}

static void run(struct work *work)
{
	work->run(work);
	g_async_queue_push(finished, work);
	ev_async_send(EV_DEFAULT, &wake);
}

/* Returns NULL if no work arrives for IDLE_US. The calling thread must then end. */
static struct work *wait_for_work(struct worker_pool *pool)
{
	gint64 deadline = g_get_monotonic_time() + IDLE_US;
	struct work *work;

	g_mutex_lock(&pool->lock);
	pool->idle++;
	while (!pool->queue.length && g_cond_wait_until(&pool->queued, &pool->lock, deadline))
		;
	pool->idle--;
	work = g_queue_pop_head(&pool->queue);
	if (!work)
		pool->threads--;
	g_mutex_unlock(&pool->lock);
	return work;
}

static void *serve(void *pool)
{
	struct work *work;

	while ((work = wait_for_work(pool)))
		run(work);
	return NULL;
}

/*
 * The new thread inherits a mask that blocks all signals. The main thread relies on receiving
 * SIGALRM itself, which ends its wait for a lingering socket.
 */
static void start_thread_locked(struct worker_pool *pool)
{
	g_autoptr(GError) error = NULL;
	g_autoptr(GThread) thread = NULL;
	sigset_t all, old;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &old);
	thread = g_thread_try_new(pool->name, serve, pool, &error);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	if (thread)
		pool->threads++;
	else if (!pool->failing)
		log_err("cannot start a \"%s\" thread: %s", pool->name, error->message);
	pool->failing = !thread;
}

bool work_start(struct worker_pool *pool, struct work *work)
{
	bool has_thread;

	if (!finished) {
		finished = g_async_queue_new();
		ev_async_init(&wake, on_wake);
		ev_async_start(EV_DEFAULT, &wake);
	}
	g_mutex_lock(&pool->lock);
	if (pool->queue.length >= pool->idle && pool->threads < pool->max_threads)
		start_thread_locked(pool);
	has_thread = pool->threads;
	if (has_thread)
		g_queue_push_tail(&pool->queue, work);
	g_mutex_unlock(&pool->lock);
	g_cond_signal(&pool->queued);
	return has_thread;
}
