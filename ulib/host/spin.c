// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: spinning before a wait on dmring-host
 *
 * Each wait in the daemon costs two context switches, and often the wake-up of an idle CPU. So a
 * member first watches its slot for a moment, as the module does for its members. It yields
 * meanwhile, because the daemon or the other member may need this CPU.
 *
 * A spin fails if nothing comes in time, or if a busy process gets the CPU. Each failure doubles
 * the number of waits that do not spin, and each success halves it.
 */
#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>

#include "../clock.h"
#include "../internal.h"

#define SPIN_NS		100000
#define SKIPS_MAX	1023

bool dmring_host_may_spin(struct dmring_host_file *f)
{
	unsigned int skips = load_relaxed(&f->spin_skips);

	if (skips)
		store_relaxed(&f->spin_skips, skips - 1);
	return !skips;
}

static void back_off(struct dmring_host_file *f, bool has_failed)
{
	unsigned int backoff = load_relaxed(&f->spin_backoff);

	if (has_failed)
		store_relaxed(&f->spin_skips, backoff);
	store_relaxed(&f->spin_backoff, has_failed ? (2 * backoff + 1) & SKIPS_MAX : backoff / 2);
}

/* Run the handlers of the pending signals that @mask allows. Returns true if there were any. */
static bool handle_signals(const sigset_t *mask)
{
	int state, ret;

	pthread_setcancelstate(PTHREAD_CANCEL_DISABLE, &state);
	ret = ppoll(NULL, 0, &(struct timespec){ }, mask);
	pthread_setcancelstate(state, &state);
	return ret < 0 && errno == EINTR;
}

/* Signals are blocked meanwhile. A handler would otherwise run without ending the wait. */
int dmring_host_spin(struct dmring_host_file *f, int (*check)(void *arg), void *arg)
{
	__u64 until = now_ns() + SPIN_NS;
	sigset_t all, mask;
	bool is_late;
	int ret;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &mask);
	do {
		sched_yield();
		is_late = now_ns() >= until;
		ret = check(arg);
	} while (ret == -EAGAIN && !is_late);
	if (ret == -EAGAIN && handle_signals(&mask))
		ret = -EINTR;
	pthread_sigmask(SIG_SETMASK, &mask, NULL);
	back_off(f, is_late);
	return ret;
}
