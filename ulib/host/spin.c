// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: spinning before a wait on dmring-host
 *
 * Each wait in the daemon costs two context switches, and often the wake-up of an idle CPU. So a
 * member first watches its slot for a moment, as the module does for its members. It yields
 * meanwhile, because the daemon or the other member may need this CPU.
 */
#include <errno.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>

#include "../clock.h"
#include "../internal.h"

bool dmring_host_may_spin(struct dmring_host_file *f)
{
	struct spin_budget budget;

	__atomic_load(&f->spin, &budget, __ATOMIC_RELAXED);
	if (spin_budget_allows(&budget))
		return true;

	__atomic_store(&f->spin, &budget, __ATOMIC_RELAXED);
	return false;
}

static void charge(struct dmring_host_file *f, __u64 ns)
{
	struct spin_budget budget;

	__atomic_load(&f->spin, &budget, __ATOMIC_RELAXED);
	spin_budget_charge(&budget, ns);
	__atomic_store(&f->spin, &budget, __ATOMIC_RELAXED);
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
	__u64 start = now_ns(), spent;
	sigset_t all, mask;
	int ret;

	sigfillset(&all);
	pthread_sigmask(SIG_BLOCK, &all, &mask);
	do {
		sched_yield();
		spent = now_ns() - start;
		ret = check(arg);
	} while (ret == -EAGAIN && spent < SPIN_NS);
	if (ret == -EAGAIN && handle_signals(&mask))
		ret = -EINTR;
	pthread_sigmask(SIG_SETMASK, &mask, NULL);
	charge(f, spent);
	return ret;
}
