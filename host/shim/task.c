// SPDX-License-Identifier: GPL-2.0-only
/*
 * The scheduler. Each turn first dispatches events and expires timers. It then runs tasks in the
 * order of their wake-ups, until none is runnable or the turn's time is up.
 */
#include "cpu.h"
#include "events.h"
#include "task.h"

#define TURN_NS		(250 * NSEC_PER_USEC)
/* A client whose next packet comes sooner has not slept in between. */
#define SLEEP_MIN_NS	(20 * NSEC_PER_USEC)

struct user_namespace init_user_ns;

static struct group_info no_groups;
static const struct cred own_cred = {
	.group_info = &no_groups, .user_ns = &init_user_ns, .is_admin = true,
};

static struct task_struct scheduler = { .cred = &own_cred, .atomic_depth = 1 };
static struct task_struct *running = &scheduler;
static LIST_HEAD(run_queue);
static struct rb_root timers;	/* sleeping tasks, by deadline */
static ktime_t turn_end;

struct task_struct *get_current(void)
{
	return running;
}

static void enqueue(struct task_struct *task)
{
	if (list_empty(&task->run_node))
		list_add_tail(&task->run_node, &run_queue);
}

void wake_up_process(struct task_struct *task)
{
	order_release(task);
	if (task->__state == TASK_RUNNING)
		return;
	task->__state = TASK_RUNNING;
	if (task != running)
		enqueue(task);
}

void set_current_state(unsigned int state)
{
	running->__state = state;
	/* As in the kernel, the condition of a wait is read after this. Pairs with the waker's. */
	smp_mb();
}

void task_interrupt(struct task_struct *task)
{
	task->has_signal = true;
	if (task->__state & TASK_INTERRUPTIBLE)
		wake_up_process(task);
}

bool signal_pending(const struct task_struct *task)
{
	return task->has_signal;
}

void might_sleep(void)
{
	if (running->atomic_depth)
		panic("a task may sleep in atomic context");
}

static bool expires_earlier(struct rb_node *a, const struct rb_node *b)
{
	return rb_entry(a, struct task_struct, timer_node)->deadline <
	       rb_entry(b, struct task_struct, timer_node)->deadline;
}

static struct task_struct *first_timer(void)
{
	return rb_entry_safe(rb_first(&timers), struct task_struct, timer_node);
}

static void cancel_timer(struct task_struct *task)
{
	if (task->deadline != KTIME_MAX)
		rb_erase(&task->timer_node, &timers);
	task->deadline = KTIME_MAX;
}

int schedule_until(ktime_t deadline)
{
	struct task_struct *task = running;
	bool sleeps = task->__state != TASK_RUNNING;
	ktime_t began = ktime_get(), now;

	might_sleep();
	if (task->__state & TASK_INTERRUPTIBLE && task->has_signal)
		task->__state = TASK_RUNNING;
	if (task->__state == TASK_RUNNING)
		enqueue(task);
	task->deadline = deadline;
	if (deadline != KTIME_MAX)
		rb_add(&task->timer_node, &timers, expires_earlier);
	context_switch(&scheduler.context, false);
	order_acquire(task);
	cancel_timer(task);

	now = ktime_get();
	task->nvcsw += sleeps && now - began >= SLEEP_MIN_NS;
	return now >= deadline ? 0 : -EINTR;
}

void schedule(void)
{
	schedule_until(KTIME_MAX);
}

void schedule_timeout_killable(long ms)
{
	set_current_state(TASK_IDLE);
	schedule_until(ktime_get() + ms * NSEC_PER_MSEC);
}

bool single_task_running(void)
{
	return list_empty(&run_queue);
}

bool need_resched(void)
{
	return ktime_get() >= turn_end;
}

void cond_resched(void)
{
	might_sleep();
	if (!need_resched())
		return;
	running->__state = TASK_RUNNING;
	schedule();
}

/*
 * Starting and stopping
 */

static void task_main(void)
{
	struct task_struct *task = running;

	order_acquire(task);
	task->exit_code = task->fn(task->arg);
	task->has_ended = true;
	if (task->stopper)
		wake_up_process(task->stopper);
	order_release(task);
	context_switch(&scheduler.context, true);
}

struct task_struct *kthread_start(int (*fn)(void *arg), void *arg)
{
	struct task_struct *task = malloc(sizeof(*task));

	if (!task)
		return ERR_PTR(-ENOMEM);
	*task = (struct task_struct){ .fn = fn, .arg = arg, .cred = &own_cred };
	task->deadline = KTIME_MAX;
	if (context_create(&task->context, task_main)) {
		free(task);
		return ERR_PTR(-ENOMEM);
	}
	list_add_tail(&task->run_node, &run_queue);
	order_release(task);
	return task;
}

struct task_struct *task_start(int (*fn)(void *arg), void *arg)
{
	struct task_struct *task = kthread_start(fn, arg);

	if (IS_ERR(task))
		return NULL;
	task->is_detached = true;
	return task;
}

static void task_free(struct task_struct *task)
{
	context_destroy(&task->context);
	free(task);
}

bool kthread_should_stop(void)
{
	return running->stopper;
}

void kthread_stop(struct task_struct *task)
{
	task->stopper = running;
	wake_up_process(task);
	while (!task->has_ended) {
		set_current_state(TASK_IDLE);
		schedule();
	}
	order_acquire(task);
	task_free(task);
}

/*
 * The loop
 */

static void run_task(struct task_struct *task)
{
	list_del_init(&task->run_node);
	running = task;
	context_switch(&task->context, false);
	running = &scheduler;
	if (task->has_ended && task->is_detached)
		task_free(task);
}

static void run_turn(void)
{
	struct task_struct *task = first_timer();
	ktime_t now, deadline = task ? max(task->deadline, 1LL) : KTIME_MAX;

	events_dispatch(list_empty(&run_queue) ? deadline : 0);
	now = ktime_get();
	while ((task = first_timer()) && task->deadline <= now) {
		cancel_timer(task);
		wake_up_process(task);
	}
	turn_end = now + TURN_NS;
	while (!list_empty(&run_queue)) {
		run_task(list_first_entry(&run_queue, struct task_struct, run_node));
		if (need_resched())
			break;
	}
}

int scheduler_run(int (*fn)(void *arg), void *arg)
{
	struct task_struct *first;
	int result;

	context_adopt(&scheduler.context);
	first = kthread_start(fn, arg);
	if (IS_ERR(first))
		return log_err("cannot start: out of memory");
	while (!first->has_ended)
		run_turn();
	order_acquire(first);
	result = first->exit_code;
	task_free(first);
	return result;
}
