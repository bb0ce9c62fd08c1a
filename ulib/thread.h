/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: starting a thread of the library, and identifying any thread */
#ifndef DMRING_THREAD_H
#define DMRING_THREAD_H

#include <pthread.h>
#include <signal.h>
#include <sys/syscall.h>

#include "internal.h"

/* The result of gettid(2), or 0 until thread_id() has asked. A child of fork() must clear it. */
extern __thread pid_t dmring_thread_id
	__attribute((tls_model(FAST_TLS_MODEL), visibility("hidden")));

/* Unlike a pthread_t, this ID is still safe to use after the thread has exited. */
static inline pid_t thread_id(void)
{
	if (!dmring_thread_id)
		dmring_thread_id = syscall(SYS_gettid);
	return dmring_thread_id;
}

static inline bool is_thread_alive(pid_t id)
{
	return !syscall(SYS_tgkill, getpid(), id, 0) || errno != ESRCH;
}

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
