/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Annotations for ThreadSanitizer. They do nothing in other builds.
 *
 * To ThreadSanitizer each task is a thread, and a task switch orders nothing. Only locks, atomics,
 * wake-ups and RCU order the accesses of two tasks, as on a machine with many CPUs. It therefore
 * finds the races that kmod/ would have in the kernel. The shim itself relies on running in one
 * thread, so it is compiled without instrumentation and with HOST_TSAN alone.
 */
#ifndef HOST_SHIM_SANITIZER_H
#define HOST_SHIM_SANITIZER_H

/* gcc and clang announce AddressSanitizer in different ways. */
#if defined(__SANITIZE_ADDRESS__)
#define HOST_ASAN
#elif defined(__has_feature)
#if __has_feature(address_sanitizer)
#define HOST_ASAN
#endif
#endif

#ifdef HOST_TSAN
#include <sanitizer/tsan_interface.h>

/* What a task did before order_release() happens before what follows a later order_acquire(). */
#define order_release(object)	__tsan_release((void *)(object))
#define order_acquire(object)	__tsan_acquire((void *)(object))

/* ThreadSanitizer ignores barriers and dependencies, so marked accesses acquire and release. */
#define MARKED_LOAD		__ATOMIC_ACQUIRE
#define MARKED_STORE		__ATOMIC_RELEASE
#define MARKED_UPDATE		__ATOMIC_ACQ_REL
#else
#define order_release(object)	((void)(object))
#define order_acquire(object)	((void)(object))
#define MARKED_LOAD		__ATOMIC_RELAXED
#define MARKED_STORE		__ATOMIC_RELAXED
#define MARKED_UPDATE		__ATOMIC_RELAXED
#endif

#endif /* HOST_SHIM_SANITIZER_H */
