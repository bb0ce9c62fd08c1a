// SPDX-License-Identifier: GPL-2.0-only
/* Wait queues and completions */
#include "wait.h"

wait_queue_head_t variable_waiters;

void add_wait_queue(wait_queue_head_t *queue, struct wait_queue_entry *entry)
{
	order_acquire(queue);
	if (!entry->node.pprev)
		hlist_add_head(&entry->node, &queue->entries);
}

void remove_wait_queue(struct wait_queue_entry *entry)
{
	if (entry->node.pprev)
		hlist_del(&entry->node);
	entry->node.pprev = NULL;
}

void prepare_to_wait(wait_queue_head_t *queue, struct wait_queue_entry *entry, unsigned int state)
{
	add_wait_queue(queue, entry);
	set_current_state(state);
}

void finish_wait(wait_queue_head_t *queue, struct wait_queue_entry *entry)
{
	current->__state = TASK_RUNNING;
	remove_wait_queue(entry);
}

bool wq_has_sleeper(wait_queue_head_t *queue)
{
	return queue->entries.first;
}

void wake_up(wait_queue_head_t *queue)
{
	struct wait_queue_entry *entry;

	order_release(queue);
	hlist_for_each_entry(entry, &queue->entries, node) {
		if (entry->fn)
			entry->fn(entry);
		else
			wake_up_process(entry->task);
	}
}

void complete(struct completion *completion)
{
	completion->done = true;
	wake_up(&completion->waiters);
}

void wait_for_completion(struct completion *completion)
{
	wait_event(completion->waiters, completion->done);
}
