// SPDX-License-Identifier: GPL-2.0-only
/* Workqueues and RCU */
#include "memory.h"
#include "work.h"

static struct task_struct *worker;
static LIST_HEAD(queue);
static char readers;	/* stands for all RCU read-side sections in ThreadSanitizer */

static struct work_struct *running;

static int work_loop(void *unused)
{
	struct work_struct *work;

	while ((work = list_first_entry_or_null(&queue, struct work_struct, node)) ||
	       !kthread_should_stop()) {
		if (work) {
			list_del_init(&work->node);
			order_acquire(&queue);
			order_acquire(&readers);
			running = work;
			work->fn(work);
			running = NULL;
			order_release(&running);
			cond_resched();
		} else {
			set_current_state(TASK_IDLE);
			schedule();
		}
	}
	return 0;
}

int worker_start(void)
{
	worker = kthread_start(work_loop, NULL);
	return PTR_ERR_OR_ZERO(worker);
}

void worker_stop(void)
{
	kthread_stop(worker);
}

void schedule_work(struct work_struct *work)
{
	order_release(&queue);
	if (list_empty(&work->node))
		list_add_tail(&work->node, &queue);
	wake_up_process(worker);
}

void cancel_work(struct work_struct *work)
{
	list_del_init(&work->node);
}

void cancel_work_sync(struct work_struct *work)
{
	cancel_work(work);
	while (running == work)
		schedule_timeout_killable(1);
	order_acquire(&running);
}

/* Work that only reports that the worker has got this far */
struct marker {
	struct work_struct work;
	struct completion reached;
};

static void reach(struct work_struct *work)
{
	complete(&container_of(work, struct marker, work)->reached);
}

void flush_all_work(void)
{
	struct marker marker = { };

	if (current == worker)
		return;
	INIT_WORK(&marker.work, reach);
	schedule_work(&marker.work);
	wait_for_completion(&marker.reached);
}

void rcu_read_lock(void)
{
	current->atomic_depth++;
}

void rcu_read_unlock(void)
{
	order_release(&readers);
	current->atomic_depth--;
}

static void run_callback(struct work_struct *work)
{
	struct rcu_head *head = container_of(work, struct rcu_head, work);

	head->fn(head);
}

void call_rcu(struct rcu_head *head, void (*fn)(struct rcu_head *head))
{
	head->fn = fn;
	INIT_WORK(&head->work, run_callback);
	schedule_work(&head->work);
}

static void free_object(struct rcu_head *head)
{
	kfree(head->to_free);
}

void rcu_free(struct rcu_head *head, void *object)
{
	head->to_free = object;
	call_rcu(head, free_object);
}
