// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the dispatch thread, which reads a ring and calls a handler
 *
 * Threads: the dispatch thread owns the receive side while it runs, and the other receive functions
 * return -EBUSY. It sleeps in poll() on the ring's descriptor and on an eventfd that stops it. It
 * registers with liburcu (bp), so the handler can read RCU-protected data. The handler runs outside
 * any read-side critical section and may block.
 *
 * Memory ordering: @stop is only a flag. pthread_create() and pthread_join() order everything else.
 */
#define _LGPL_SOURCE
#include <errno.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>
#include <urcu-bp.h>

#include "../thread.h"
#include "api.h"

#define BATCH_MESSAGES	64		/* released together */
#define BATCH_BYTES	(64U << 10)

/**
 * struct dmring_dispatch - a dispatch thread
 * All fields except @stop are invariant once the thread runs.
 * @stop: set by dmring_dispatch_stop(), read by the thread
 * @wake: eventfd that wakes the thread
 */
struct dmring_dispatch {
	struct dmring *r;
	void (*handler)(struct dmring *r, const struct dmring_msg *m,
			void *arg);
	void *arg;
	pthread_t thread;
	bool stop;
	int wake;
};

/* Set in a dispatch thread, NULL in all other threads */
static __thread struct dmring_dispatch *self;

bool dmring_in_dispatch(const struct dmring *r)
{
	return self && self->r == r;
}

static bool stopping(struct dmring_dispatch *d)
{
	return load_acquire(&d->stop);
}

/* Report that the message at @pos was overwritten while the handler ran */
static void report_overwrite(struct dmring_dispatch *d, __u64 pos)
{
	struct dmring_ev ev = { .what = DMRING_EV_GAP, .arg = 1 };
	struct dmring_msg m = {
		.data = &ev,
		.len = sizeof(ev),
		.type = DMRING_REC_EVENT,
		.pos = pos,
	};

	d->handler(d->r, &m, d->arg);
}

/* Handle one message; returns its length or -errno */
static ssize_t handle_one(struct dmring_dispatch *d)
{
	struct dmring_msg m;
	int ret;

	ret = peek(d->r, &m, d->r->flags & DMRING_EVENTS ? WANT_ALL : WANT_GAPS);
	if (ret)
		return ret;
	d->handler(d->r, &m, d->arg);
	ret = check_held(d->r, true);
	if (ret == -EOVERFLOW)
		report_overwrite(d, m.pos);
	return ret == -ENOTCONN ? ret : (ssize_t)m.len;
}

/* A batch also ends with the clock's tick, so that senders do not wait for many slow handlers. */
static ssize_t handle_batch(struct dmring_dispatch *d)
{
	__u64 tick = clock_ns(CLOCK_MONOTONIC_COARSE);
	size_t bytes = 0;
	ssize_t ret = 0;
	int i;

	for (i = 0; i < BATCH_MESSAGES && bytes < BATCH_BYTES; i++) {
		if (stopping(d))
			break;
		ret = handle_one(d);
		if (ret < 0 || clock_ns(CLOCK_MONOTONIC_COARSE) != tick)
			break;
		bytes += ret;
	}
	consume(d->r);
	return ret < 0 ? ret : 0;
}

static void sleep_until_ready(struct dmring_dispatch *d)
{
	struct pollfd fds[] = {
		{ .fd = dmring_fd(d->r), .events = POLLIN },
		{ .fd = d->wake, .events = POLLIN },
	};

	poll(fds, 2, sleep_limit(d->r));
}

static void *run(void *arg)
{
	struct dmring_dispatch *d = arg;
	ssize_t ret = 0;

	self = d;
	urcu_bp_register_thread();
	while (!stopping(d)) {
		ret = handle_batch(d);
		if (ret < 0 && ret != -EAGAIN)
			break;
		update_weight(d->r);
		if (ret == -EAGAIN && !stopping(d)) {
			/* The handler may have committed without submitting. */
			submit(d->r);
			sleep_until_ready(d);
		}
	}
	if (ret < 0 && ret != -EAGAIN)
		d->handler(d->r, NULL, d->arg);
	urcu_bp_unregister_thread();
	return NULL;
}

static int start(struct dmring_dispatch *d)
{
	int err;

	d->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	if (d->wake < 0)
		return -errno;
	store_release(&d->r->dispatch, d);
	err = start_thread(&d->thread, run, d);
	if (err) {
		store_release(&d->r->dispatch, NULL);
		close(d->wake);
	}
	return -err;
}

int dmring_dispatch_start(struct dmring *r,
			  void (*handler)(struct dmring *r,
					  const struct dmring_msg *m,
					  void *arg),
			  void *arg)
{
	int ret = dmring_api_enter(r);
	struct dmring_dispatch *d;

	if (ret)
		return ret;
	if (!handler)
		return dmring_fail(-EINVAL, "the handler is NULL");
	if (r->dispatch || r->held)
		return dmring_fail(-EBUSY, "%s", r->dispatch ?
				   "a dispatch thread is already running" :
				   "peeked messages are still held; call dmring_release()");
	d = calloc(1, sizeof(*d));
	if (!d)
		return dmring_fail(-ENOMEM, "cannot start the dispatch thread: out of memory");
	d->r = r;
	d->handler = handler;
	d->arg = arg;
	ret = start(d);
	if (ret) {
		free(d);
		dmring_fail(ret, "cannot start the dispatch thread: %s", dmring_strerror(ret));
	}
	return ret;
}

int dmring_dispatch_stop(struct dmring *r)
{
	int ret = dmring_api_enter(r);
	struct dmring_dispatch *d;

	if (ret)
		return ret;
	d = r->dispatch;
	if (!d)
		return dmring_fail(-EINVAL, "no dispatch thread is running");
	if (d == self)
		return dmring_fail(-EDEADLK,
				   "cannot stop the dispatch thread from its own handler");
	store_release(&d->stop, true);
	eventfd_write(d->wake, 1);
	pthread_join(d->thread, NULL);
	store_release(&r->dispatch, NULL);
	close(d->wake);
	free(d);
	return 0;
}
