// SPDX-License-Identifier: GPL-2.0-only
/* Locks */
#include "lock.h"

struct task_struct *lock_owner(struct task_struct *const *owner)
{
	return *owner;
}

bool spin_trylock(spinlock_t *lock)
{
	if (lock->owner)
		return false;
	lock->owner = current;
	current->atomic_depth++;
	order_acquire(lock);
	return true;
}

void spin_lock(spinlock_t *lock)
{
	if (!spin_trylock(lock))
		panic("a task takes a spinlock that it holds");
}

void spin_unlock(spinlock_t *lock)
{
	order_release(lock);
	lock->owner = NULL;
	current->atomic_depth--;
}

void read_lock_bh(rwlock_t *lock)
{
	current->atomic_depth++;
	order_acquire(lock);
}

void read_unlock_bh(rwlock_t *lock)
{
	order_release(lock);
	current->atomic_depth--;
}

bool mutex_trylock(struct mutex *lock)
{
	if (lock->owner)
		return false;
	lock->owner = current;
	order_acquire(lock);
	return true;
}

int mutex_lock_in_state(struct mutex *lock, unsigned int state)
{
	DEFINE_WAIT(entry);

	might_sleep();
	while (!mutex_trylock(lock)) {
		if (state & TASK_INTERRUPTIBLE && signal_pending(current))
			return -EINTR;
		prepare_to_wait(&lock->waiters, &entry, state);
		schedule();
		finish_wait(&lock->waiters, &entry);
	}
	return 0;
}

void mutex_unlock(struct mutex *lock)
{
	order_release(lock);
	lock->owner = NULL;
	wake_up(&lock->waiters);
}
