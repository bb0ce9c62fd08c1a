// SPDX-License-Identifier: GPL-2.0-only
/* The task that trims the heap. It sleeps until enough is freed, so an idle daemon stays asleep. */
#include "common/util/heap.h"
#include "memory.h"
#include "wait.h"

#define WORTH_BYTES	(256 << 10)

static struct task_struct *task;
static size_t freed;	/* bytes since the last trim */

void reclaim_note_freed(size_t bytes)
{
	bool was_due = freed >= WORTH_BYTES;

	freed += bytes;
	if (task && !was_due && freed >= WORTH_BYTES)
		wake_up_process(task);
}

static int reclaim_main(void *unused)
{
	ktime_t pause = 0;

	while (!kthread_should_stop()) {
		set_current_state(TASK_IDLE);
		if (freed < WORTH_BYTES) {
			schedule();
		} else if (!schedule_until(ktime_get() + pause)) {
			freed = 0;
			pause = heap_trim();
		}
	}
	return 0;
}

int reclaim_start(void)
{
	struct task_struct *started = kthread_start(reclaim_main, NULL);

	if (IS_ERR(started))
		return PTR_ERR(started);

	task = started;
	return 0;
}

void reclaim_stop(void)
{
	kthread_stop(task);
	task = NULL;
}
