/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Workqueues and RCU. One task runs the work of all queues, in order. RCU readers do not sleep, so
 * each task switch ends a grace period, and an RCU callback is ordinary work.
 */
#ifndef HOST_SHIM_WORK_H
#define HOST_SHIM_WORK_H

#include "lock.h"

struct work_struct {
	struct list_head node;	/* in the queue, or empty */
	void (*fn)(struct work_struct *work);
};

#define INIT_WORK(work, function)	(INIT_LIST_HEAD(&(work)->node), (work)->fn = (function))

/* Starts the worker. Returns 0 or -ENOMEM. */
int worker_start(void);
void worker_stop(void);

void schedule_work(struct work_struct *work);
/* Takes @work out of the queue. It may be running, but only if it sleeps. */
void cancel_work(struct work_struct *work);
void cancel_work_sync(struct work_struct *work);
/* Waits for all work that is queued by now. The worker itself does not wait. */
void flush_all_work(void);

struct workqueue_struct;
#define alloc_workqueue(...)		((struct workqueue_struct *)&init_user_ns)
#define queue_work(queue, work)		schedule_work(work)
#define flush_workqueue(queue)		flush_all_work()
#define destroy_workqueue(queue)	flush_all_work()

struct rcu_head {
	struct work_struct work;
	void (*fn)(struct rcu_head *head);
	void *to_free;			/* for kfree_rcu() */
};

struct rcu_work {
	struct work_struct work;
};

void rcu_read_lock(void);
void rcu_read_unlock(void);
void call_rcu(struct rcu_head *head, void (*fn)(struct rcu_head *head));
void rcu_free(struct rcu_head *head, void *object);

#define kfree_rcu(object, member)		rcu_free(&(object)->member, object)
#define rcu_barrier()				flush_all_work()
#define rcu_read_lock_held()			(current->atomic_depth > 0)
#define rcu_dereference(p)			READ_ONCE(p)
#define rcu_dereference_protected(p, condition)	(lockdep_assert(condition), (p))
#define rcu_access_pointer(p)			READ_ONCE(p)
#define rcu_assign_pointer(p, value)		WRITE_ONCE(p, value)
#define RCU_INIT_POINTER(p, value)		WRITE_ONCE(p, value)

#define INIT_RCU_WORK(rcu, function)		INIT_WORK(&(rcu)->work, function)
#define to_rcu_work(item)			container_of(item, struct rcu_work, work)
#define queue_rcu_work(queue, rcu)		schedule_work(&(rcu)->work)

#endif /* HOST_SHIM_WORK_H */
