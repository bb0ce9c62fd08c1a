/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: futexes, and a mutex whose fast paths are inline
 *
 * A request takes the locks of two connections five times. With pthread_mutex_t, that adds 1 % to
 * its cost.
 */
#ifndef DMRING_CONNECTION_FUTEX_H
#define DMRING_CONNECTION_FUTEX_H

#include "../internal.h"

/* Sleep while *@word is @value, until @until (ns; 0 for never). Returns 0 or -EINTR. */
int dmring_futex_wait(__u32 *word, __u32 value, __u64 until);
/* Wake one sleeper; async-signal-safe */
void dmring_futex_wake(__u32 *word);

enum { UNLOCKED, LOCKED, CONTENDED };

struct lock {
	__u32 state;
};

void dmring_lock_contended(struct lock *lock);

static inline void take_lock(struct lock *lock)
{
	__u32 expected = UNLOCKED;

	if (!compare_and_swap(&lock->state, &expected, LOCKED))
		dmring_lock_contended(lock);
}

/* Another thread may free the lock before the wake-up. That only wakes somebody spuriously. */
static inline void drop_lock(struct lock *lock)
{
	if (__atomic_exchange_n(&lock->state, UNLOCKED, __ATOMIC_RELEASE) == CONTENDED)
		dmring_futex_wake(&lock->state);
}

#endif /* DMRING_CONNECTION_FUTEX_H */
