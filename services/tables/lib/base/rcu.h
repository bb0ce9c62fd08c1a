/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* Read-copy-update, which lets readers use a handle's arena and group page without a reference */
#ifndef DMT_BASE_RCU_H
#define DMT_BASE_RCU_H

#define _LGPL_SOURCE
#include <urcu-bp.h>

#include "base.h"

/* ThreadSanitizer needs an address to which it can attach the order of readers and reclaimers. */
extern char dmt_readers;

static inline void dmt_read_lock(void)
{
	urcu_bp_read_lock();
}

static inline void dmt_read_unlock(void)
{
	tsan_release(&dmt_readers);
	urcu_bp_read_unlock();
}

/*
 * Calls @fn after a grace period, usually in another thread. The table's thread should not wait for
 * that: a reader may be preempted, or may belong to a thread that fork() has left behind.
 */
void dmt_retire(void (*fn)(void *arg), void *arg);

#endif /* DMT_BASE_RCU_H */
