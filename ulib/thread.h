/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: starting a thread of the library */
#ifndef DMRING_THREAD_H
#define DMRING_THREAD_H

#include <pthread.h>
#include <signal.h>

/* Block all signals in the new thread, so that the program's own threads receive them. */
static inline int start_thread(pthread_t *thread, void *(*fn)(void *arg), void *arg)
{
	sigset_t all, old;
	int err;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &old);
	err = pthread_create(thread, NULL, fn, arg);
	pthread_sigmask(SIG_SETMASK, &old, NULL);
	return err;
}

#endif /* DMRING_THREAD_H */
