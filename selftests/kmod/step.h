/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Single-stepping of a function call in a child process
 *
 *	child		... step_pause() ... trap | the call, n instructions | trap
 *						  ^
 *	this process	step_start()  step_cont() '-- step_record(), or step_go(k)
 *
 * step_record() steps through the whole call once. Then step_go() stops a new child
 * after any number of instructions. The recording shows what the child has executed
 * by then. step_go() verifies that the child took the recorded path.
 *
 * Functions return 0 or -errno. -ENOENT: the child has exited. -EAGAIN: its path
 * differs from the recording.
 */
#ifndef SELFTESTS_KMOD_STEP_H
#define SELFTESTS_KMOD_STEP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

#define STEP_MAX	8192U	/* maximum number of instructions in a call */

/* State before an instruction */
struct step_at {
	uint64_t pc;
	uint64_t word;		/* value of the watched word */
	uint32_t times;		/* executions of this address, including this one */
	uint32_t from;		/* last earlier step that reached a new address */
	uint32_t via;		/* step at which to set the breakpoint to get here */
	bool syscall;		/* the instruction is a system call */
	bool sleeps;		/* the system call sleeps */
	uint64_t nr;		/* system call number, second argument and result */
	uint64_t arg;
	int64_t ret;
};

/* A call: at[0] before its first instruction, at[count] after its last */
struct step_trace {
	uint32_t count;
	struct step_at at[STEP_MAX + 1];
};

struct step {
	pid_t pid;
	struct step_trace *trace;
	bool whole;		/* step_go() steps all the way, without breakpoints */
	void (*wake)(void *arg);	/* wakes the child from a system call; may be NULL */
	void *arg;
};

/* In the child: stops until step_cont(). */
void step_pause(void);
/* In the child: runs @fn as the call to be stepped. */
void step_call(void (*fn)(void *arg), void *arg);

/* Forks a child that runs @fn. The child stops at its first step_pause() or step_call(). */
int step_start(struct step *s, void (*fn)(void *arg), void *arg);
/* Continues to the next stop. */
int step_cont(struct step *s);
/* Steps through the call and records it. @word, unless NULL, is read in the child at each step. */
int step_record(struct step *s, const void *word);
/*
 * Runs the first @k instructions of the call. Returns -EAGAIN if the child left the recorded path,
 * or if @word, unless NULL, has not changed by the recorded amount.
 */
int step_go(struct step *s, uint32_t k, const void *word);
/* Runs to the entry of the next system call. A second call runs to its exit. */
int step_syscall(struct step *s);
/* Resumes the child, on another CPU if possible, without waiting for it. */
int step_free(struct step *s);
/* Returns true if the process is asleep in a system call. */
bool step_asleep(pid_t pid);
/* Sends SIGKILL and waits for the child to exit. */
int step_kill(struct step *s);

#endif /* SELFTESTS_KMOD_STEP_H */
