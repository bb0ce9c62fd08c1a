/* SPDX-License-Identifier: GPL-2.0-only */
/* Tasks and the scheduler */
#ifndef HOST_SHIM_TASK_H
#define HOST_SHIM_TASK_H

#include "account.h"
#include "clock.h"
#include "context.h"
#include "cred.h"
#include "list.h"
#include "tree.h"

#define TASK_RUNNING		0
#define TASK_INTERRUPTIBLE	BIT(0)
#define TASK_IDLE		BIT(1)
#define TASK_FREEZABLE		0	/* the daemon is only ever frozen as a whole */
#define TASK_COMM_LEN		16

struct net;
struct pid;
struct user_memory;

struct nsproxy {
	struct net *net_ns;
};

/*
 * A ring's thread, the worker, or the task that serves one connection of a client. process.h also
 * uses this structure to describe the state of a client's process. No member needs a lock.
 */
struct task_struct {
	/* the scheduler's */
	struct context context;
	struct list_head run_node;	/* in the run queue, or empty */
	struct rb_node timer_node;	/* among the timers, while it sleeps with a deadline */
	ktime_t deadline;
	unsigned int __state;		/* TASK_* */
	unsigned int atomic_depth;	/* spinlocks and RCU read-side sections that it holds */
	unsigned long nvcsw;		/* how often it has slept */
	int (*fn)(void *arg);
	void *arg;
	bool has_ended;
	bool is_detached;		/* it is freed when it ends */
	bool has_signal;		/* interruptible sleeps end at once */
	struct task_struct *stopper;	/* waits in kthread_stop() */

	/* for whom it acts */
	const struct cred *cred;
	struct mem_cgroup *mm;		/* that user's account */
	struct mem_cgroup *active_memcg;	/* replaces @mm, see set_active_memcg() */
	struct nsproxy *nsproxy;
	struct user_memory *user_memory;	/* of the call in progress */

	/* about the client's process; see process.h */
	struct pid *tgid;
	struct task_struct *group_leader;
	struct signal_struct *signal;
	struct files_struct *files;
	char comm[TASK_COMM_LEN];
	bool is_only_thread;
	unsigned int flags;
	int exit_code, exit_state;
	unsigned long nivcsw;
	struct { u64 sum_exec_runtime; } se;	/* always 0 */
};

/* Event callbacks run as a task that must not sleep. */
struct task_struct *get_current(void);
#define current			get_current()

#define current_cred()		(current->cred)
#define current_uid()		(current_cred()->uid)
#define current_gid()		(current_cred()->gid)
#define current_fsuid()		(current_cred()->fsuid)
#define current_user_ns()	(&init_user_ns)
#define ns_capable(ns, cap)	cred_capable(current_cred(), ns, cap)
#define ns_capable_noaudit	ns_capable
#define capable(cap)		ns_capable(&init_user_ns, cap)

/* Runs @fn as the first task, and schedules tasks until it returns. Returns its result. */
int scheduler_run(int (*fn)(void *arg), void *arg);

/* Starts a task with the daemon's credentials. It is freed when it ends. NULL: out of memory. */
struct task_struct *task_start(int (*fn)(void *arg), void *arg);

/* Ends the task's current interruptible sleep and all later ones. */
void task_interrupt(struct task_struct *task);
bool signal_pending(const struct task_struct *task);
#define fatal_signal_pending(task)	false

struct task_struct *kthread_start(int (*fn)(void *arg), void *arg);
#define kthread_run(fn, arg, ...)	kthread_start(fn, arg)
void kthread_stop(struct task_struct *task);
bool kthread_should_stop(void);
#define kthread_freezable_should_stop(was_frozen)	kthread_should_stop()
#define freezing(task)					false
#define set_freezable()					((void)0)

void set_current_state(unsigned int state);
#define __set_current_state	set_current_state
void wake_up_process(struct task_struct *task);

/* Returns 0 if the absolute time @deadline has come, otherwise -EINTR. */
int schedule_until(ktime_t deadline);
void schedule(void);
#define schedule_hrtimeout(deadline, mode)	schedule_until(*(deadline))
void schedule_timeout_killable(long ms);

bool need_resched(void);
void cond_resched(void);

/* Aborts if the current task holds a spinlock or the like. It could not be resumed safely. */
void might_sleep(void);

#endif /* HOST_SHIM_TASK_H */
