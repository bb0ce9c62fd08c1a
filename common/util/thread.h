/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Threads for the calls that would block an event loop */
#ifndef COMMON_UTIL_THREAD_H
#define COMMON_UTIL_THREAD_H

#include <pthread.h>
#include <signal.h>

/* Starts a joinable thread that leaves all signals to the event loop. Returns 0 or -errno. */
static inline int thread_start(pthread_t *thread, void *(*run)(void *arg), void *arg)
{
	sigset_t all, old;
	int err;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	err = pthread_create(thread, NULL, run, arg);
	pthread_sigmask(SIG_SETMASK, &old, NULL);

	return -err;
}

#endif /* COMMON_UTIL_THREAD_H */
