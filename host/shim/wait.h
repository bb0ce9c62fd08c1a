/* SPDX-License-Identifier: GPL-2.0-only */
/* Wait queues and completions */
#ifndef HOST_SHIM_WAIT_H
#define HOST_SHIM_WAIT_H

#include "task.h"

/* All zeros is an empty queue. */
typedef struct {
	struct hlist_head entries;
} wait_queue_head_t;

struct wait_queue_entry {
	struct hlist_node node;			/* node.pprev is NULL while it is in no queue */
	struct task_struct *task;		/* the task to wake, if there is no @fn */
	void (*fn)(struct wait_queue_entry *entry);	/* must not sleep or change the queue */
};

#define DEFINE_WAIT(name)		struct wait_queue_entry name = { .task = current }
#define init_waitqueue_head(queue)	((queue)->entries.first = NULL)

/* Both do nothing if @entry is already in that state. */
void add_wait_queue(wait_queue_head_t *queue, struct wait_queue_entry *entry);
void remove_wait_queue(struct wait_queue_entry *entry);

void prepare_to_wait(wait_queue_head_t *queue, struct wait_queue_entry *entry, unsigned int state);
void finish_wait(wait_queue_head_t *queue, struct wait_queue_entry *entry);
bool wq_has_sleeper(wait_queue_head_t *queue);
void wake_up(wait_queue_head_t *queue);
#define wake_up_interruptible			wake_up
#define wake_up_interruptible_poll(queue, mask)	wake_up(queue)

#define wait_event(queue, condition) do {				\
	DEFINE_WAIT(_entry);						\
									\
	while (prepare_to_wait(&(queue), &_entry, TASK_IDLE), !(condition))	\
		schedule();						\
	finish_wait(&(queue), &_entry);					\
} while (0)

/* All variables share one queue. */
extern wait_queue_head_t variable_waiters;
#define wait_var_event(variable, condition)	wait_event(variable_waiters, condition)
#define wake_up_var(variable)			wake_up(&variable_waiters)

struct completion {
	bool done;
	wait_queue_head_t waiters;
};

#define init_completion(what)		(*(what) = (struct completion){ })
#define reinit_completion(what)		((what)->done = false)
void complete(struct completion *completion);
void wait_for_completion(struct completion *completion);

#endif /* HOST_SHIM_WAIT_H */
