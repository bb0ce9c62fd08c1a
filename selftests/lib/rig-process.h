/* SPDX-License-Identifier: GPL-2.0-only */
/* Helpers for all C tests: clocks, waiting, child processes, users and files */
#ifndef SELFTESTS_LIB_RIG_PROCESS_H
#define SELFTESTS_LIB_RIG_PROCESS_H

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/ioctl.h>
#include <unistd.h>

#define PAGE	((size_t)sysconf(_SC_PAGESIZE))

/* Converts the result of a system call: a failure becomes -errno. */
static inline long rig_result(long ret)
{
	return ret < 0 ? -errno : ret;
}

/* Waits up to @ms until @fd is readable or has an error. */
static inline bool rig_readable(int fd, int ms)
{
	return poll(&(struct pollfd){ .fd = fd, .events = POLLIN }, 1, ms) == 1;
}

#define RIG_WAIT_MS	10000	/* timeout for immediate effects, enough for any machine */

/* The monotonic clock */
uint64_t rig_ns(void);
uint64_t rig_ms(void);
void rig_sleep(int ms);
/*
 * Waits up to @ms for @cond, and runs @meanwhile between checks. The last check happens after
 * the deadline, so a process that was not scheduled in time does not fail falsely.
 */
#define rig_await(ms, cond, meanwhile) ({				\
	uint64_t __end = rig_ms() + (ms);				\
	bool __is, __late;						\
	for (;;) {							\
		__late = rig_ms() >= __end;				\
		__is = !!(cond);					\
		if (__is || __late)					\
			break;						\
		meanwhile;						\
	}								\
	__is;								\
})
/* The same, checking every 2 ms */
#define rig_within(ms, cond) rig_await(ms, cond, rig_sleep(2))

/* Runs @fn in a child process. Its return value is the exit status. */
pid_t rig_child(int (*fn)(void *arg), void *arg);
/* Waits for the child. Returns its exit status, or 128 + signal. */
int rig_wait(pid_t pid);
/* rig_child() followed by rig_wait() */
int rig_in_child(int (*fn)(void *arg), void *arg);
/* Sends @sig, and then waits as rig_wait() does. */
int rig_kill(pid_t pid, int sig);
/* These send SIGSTOP or SIGCONT to a child, and wait until the signal has taken effect. */
bool rig_stop(pid_t pid);
bool rig_continue(pid_t pid);
/* Returns true if thread @tid sleeps in ioctl(2) or poll(2), as a member does that waits. */
bool rig_is_waiting(pid_t tid);
/* Restricts @pid, or the caller for 0, to one CPU. Returns 0 or -1. */
int rig_pin(pid_t pid, int cpu);
/* From now on, @sig only interrupts system calls. */
void rig_interrupt_on(int sig);
/* Returns zeroed memory that later children share. Ends the process if there is none. */
void *rig_shared(size_t size);

/* Permanently switches to user and group @id, without capabilities or supplementary groups. */
int rig_drop(uint32_t id);
/* Waits until child @pid has stopped itself in a new user namespace, and writes its ID maps. */
bool rig_map_ids(pid_t pid, const char *uid_map, const char *gid_map);

/* Writes all of @text to an existing file. */
bool rig_write_file(const char *path, const char *text);
/* Sets a parameter of the loaded module. The test must restore it. */
bool rig_set_parameter(const char *name, unsigned int value);
/* Returns true if a line of the file contains @text. */
bool rig_file_has(const char *path, const char *text);
/* Finds the kernel threads of the rings with this name in all namespaces. Returns their number. */
size_t rig_threads_of(const char *ring, pid_t *pids, size_t most);
/* Returns the first of those threads, or 0 if there is none. */
pid_t rig_thread_of(const char *ring);
/* Reads a number from the environment, for example to make a run longer. */
unsigned long rig_knob(const char *name, unsigned long fallback);
/* The factor for timeouts on a slow machine, as in ktap.sh */
unsigned int slower(void);

#endif /* SELFTESTS_LIB_RIG_PROCESS_H */
