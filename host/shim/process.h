/* SPDX-License-Identifier: GPL-2.0-only */
/* The processes of clients, as far as another process can observe them */
#ifndef HOST_SHIM_PROCESS_H
#define HOST_SHIM_PROCESS_H

#include "task.h"

#define PF_EXITING		BIT(0)	/* task_struct.flags */
#define SIGNAL_GROUP_EXIT	BIT(0)	/* signal_struct.flags */
#define SIGNAL_STOP_STOPPED	BIT(1)

/* /proc does not tell these states from others. A traced process counts as stopped. */
#define TASK_FROZEN		0
#define __TASK_TRACED		0
#define cgroup_task_frozen(task)	false

struct signal_struct {
	unsigned int flags;
};

/* The daemon cannot see a client's descriptors, so the table is always empty. */
struct files_struct {
	atomic_t count;
};

/**
 * struct pid - the process at the other end of one connection
 * @nr: its ID in the daemon's PID namespace, or 0 if it has none there
 * @pidfd: refers to the process; -1 if the kernel cannot provide that
 * @leader: describes the process; pid_task() updates it
 * @monotonic_offset: what its time namespace adds to the daemon's CLOCK_MONOTONIC (ns)
 * @boottime_offset: the same for CLOCK_BOOTTIME
 */
struct pid {
	size_t refs;
	struct mem_cgroup *account;
	int nr;
	int pidfd;
	struct task_struct leader;
	struct signal_struct signal;
	struct files_struct files;
	s64 monotonic_offset;
	s64 boottime_offset;
};

/* Returns the peer of the Unix socket @fd with a reference, or NULL if @account cannot pay. */
struct pid *pid_of_peer(int fd, int nr, struct mem_cgroup *account);
struct pid *get_pid(struct pid *pid);
void put_pid(struct pid *pid);

/* Makes the current task act for @pid, which must outlive it. */
void task_join(struct pid *pid);

/* If the current task's process is exiting, records that and the exit status in the task. */
void task_check_exit(void);

enum pid_type { PIDTYPE_TGID };
struct task_struct *pid_task(struct pid *pid, enum pid_type type);

/* kmod/ wants this task only for its CPUs and its nice value. */
#define get_pid_task(pid, type)		((struct task_struct *)NULL)
#define put_task_struct(task)		((void)0)

#define pid_vnr(pid)			((pid)->nr)
#define task_tgid(task)			((task)->tgid)
#define task_tgid_nr(task)		((task)->tgid->nr)
#define get_task_comm(to, task)		strscpy(to, (task)->comm, sizeof(to))
#define thread_group_empty(task)	((task)->is_only_thread)
#define for_each_thread(leader, task)	for ((task) = (leader); (task); (task) = NULL)

struct timespec64 {
	s64 ns;
};

#define timens_add_monotonic(time)	((time)->ns += current->tgid->monotonic_offset)
#define timens_add_boottime(time)	((time)->ns += current->tgid->boottime_offset)
#define timespec64_to_ns(time)		((time)->ns)

#endif /* HOST_SHIM_PROCESS_H */
