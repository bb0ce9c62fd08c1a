/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Atomic accesses and barriers, in libdmring and libdmring-table */
#ifndef DMRING_ATOMICS_H
#define DMRING_ATOMICS_H

#define load_relaxed(p)		__atomic_load_n(p, __ATOMIC_RELAXED)
#define load_acquire(p)		__atomic_load_n(p, __ATOMIC_ACQUIRE)
#define store_relaxed(p, v)	__atomic_store_n(p, v, __ATOMIC_RELAXED)
#define store_release(p, v)	__atomic_store_n(p, v, __ATOMIC_RELEASE)
#define read_fence()		__atomic_thread_fence(__ATOMIC_ACQUIRE)
#define full_fence()		__atomic_thread_fence(__ATOMIC_SEQ_CST)

/*
 * ThreadSanitizer does not see liburcu's ordering. Annotate each point where an object passes from
 * one thread to another.
 */
#ifdef __SANITIZE_THREAD__
#include <sanitizer/tsan_interface.h>
#define tsan_release(p)	__tsan_release(p)
#define tsan_acquire(p)	__tsan_acquire(p)
#else
#define tsan_release(p)	((void)(p))
#define tsan_acquire(p)	((void)(p))
#endif

#endif /* DMRING_ATOMICS_H */
