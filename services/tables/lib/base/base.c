// SPDX-License-Identifier: LGPL-2.1-or-later
/* Basic tools of the table library: random numbers, threads and fork detection */
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>

#include "base.h"

__thread const bool *dmt_interrupt;

__u64 dmt_random(void)
{
	__u64 n;

	fill_random(&n, sizeof(n));
	return n ?: 1;
}

void dmt_cond_init(pthread_cond_t *cond)
{
	pthread_condattr_t attr;

	pthread_condattr_init(&attr);
	pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
	pthread_cond_init(cond, &attr);
	pthread_condattr_destroy(&attr);
}

/* Signals are for the program's own threads. */
int dmt_start_thread(pthread_t *thread, void *(*fn)(void *arg), void *arg)
{
	sigset_t all, old;
	int err;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	err = pthread_create(thread, NULL, fn, arg);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	return err ? dmring_fail(-err, "cannot start a thread: %s", dmring_strerror(err)) : 0;
}

void *dmt_map_wipe_on_fork(size_t size)
{
	void *at = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);

	if (at == MAP_FAILED)
		return NULL;
	if (!madvise(at, size, MADV_WIPEONFORK))
		return at;
	munmap(at, size);
	return NULL;
}
