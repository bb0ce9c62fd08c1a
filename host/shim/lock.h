/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Locks. No task sleeps while it holds a spinlock, so a spinlock is never contended. It only
 * records its owner, so that the lock assertions of kmod/ work. All zeros is an unlocked lock.
 */
#ifndef HOST_SHIM_LOCK_H
#define HOST_SHIM_LOCK_H

#include "wait.h"

typedef struct {
	struct task_struct *owner;
} spinlock_t;

#define DEFINE_SPINLOCK(name)	spinlock_t name
#define spin_lock_init(lock)	((lock)->owner = NULL)
bool spin_trylock(spinlock_t *lock);
void spin_lock(spinlock_t *lock);
void spin_unlock(spinlock_t *lock);
/* The callbacks of sockets never interrupt a task. */
#define spin_lock_bh		spin_lock
#define spin_unlock_bh		spin_unlock
#define spin_trylock_bh		spin_trylock

/* Readers may be nested, so this lock has no owner. */
typedef struct {
	char unused;
} rwlock_t;

void read_lock_bh(rwlock_t *lock);
void read_unlock_bh(rwlock_t *lock);
#define write_lock_bh		read_lock_bh
#define write_unlock_bh		read_unlock_bh

struct mutex {
	struct task_struct *owner;
	wait_queue_head_t waiters;
};

#define DEFINE_MUTEX(name)	struct mutex name
#define mutex_init(lock)	(*(lock) = (struct mutex){ })
bool mutex_trylock(struct mutex *lock);
int mutex_lock_in_state(struct mutex *lock, unsigned int state);
#define mutex_lock_interruptible(lock)	mutex_lock_in_state(lock, TASK_INTERRUPTIBLE)
#define mutex_lock(lock)		((void)mutex_lock_in_state(lock, TASK_IDLE))
void mutex_unlock(struct mutex *lock);

/* Readers exclude each other too. */
#define DECLARE_RWSEM		DEFINE_MUTEX
#define down_read		mutex_lock
#define down_write		mutex_lock
#define up_read			mutex_unlock
#define up_write		mutex_unlock

/* This is a function, so that ThreadSanitizer does not see the access. */
struct task_struct *lock_owner(struct task_struct *const *owner);
#define mutex_is_locked(lock)		(!!lock_owner(&(lock)->owner))
#define lockdep_is_held(lock)		(lock_owner(&(lock)->owner) == current)
#define lockdep_assert(condition)	((void)WARN_ON_ONCE(!(condition)))
#define lockdep_assert_held(lock)	lockdep_assert(lockdep_is_held(lock))
#define lockdep_assert_not_held(lock)	lockdep_assert(!lockdep_is_held(lock))

#endif /* HOST_SHIM_LOCK_H */
