/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * Self-fencing: a program and all its descendants are killed when a deadline passes
 *
 *	parent -- guard -+- init		\ a PID namespace
 *			 '- program		/
 *
 * The kernel kills the guard when its timer expires. It kills init when the guard dies, and the
 * whole namespace when init dies. No user-space code runs for these steps, so they work even if
 * the processes are stopped, swapped out or blocked. init cannot own the timer, because it ignores
 * a SIGKILL from itself.
 *
 * Functions that return bool return false with errno set on failure.
 */
#ifndef COMMON_UTIL_FENCE_H
#define COMMON_UTIL_FENCE_H

#include <stdbool.h>
#include <time.h>
#include <linux/types.h>

/* Makes the caller a guard. It is killed when its parent dies or when *@timer expires. */
bool fence_create_timer(timer_t *timer);

/* @ns: by CLOCK_BOOTTIME, or 0 for no deadline. A deadline in the past kills the guard at once. */
bool fence_set_deadline(timer_t timer, __u64 ns);

/* Exiting needs CPU time. The program must not be able to starve the guard or init of it. */
bool fence_set_realtime(void);

/* Lets an ordinary user call the next two functions. The caller keeps its user and group IDs. */
bool fence_enter_user_namespace(void);

/* The caller's later children run in a new PID namespace. Its init first calls @prepare, if any. */
bool fence_start_init(void (*prepare)(void));

/* For such a child: gives it a mount namespace in which /proc matches its process IDs */
bool fence_mount_proc(void);

#endif /* COMMON_UTIL_FENCE_H */
