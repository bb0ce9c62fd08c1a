/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Scenes for crash-points.c: the calls in which a process is killed, and their preparation.
 */
#ifndef _DMRING_CRASH_H
#define _DMRING_CRASH_H

#include <pthread.h>
#include <sys/types.h>

#include "../lib/rig.h"
#include "../lib/traffic.h"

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

#define STEP_MAX	16384U	/* maximum number of instructions in a call */

/* State before an instruction */
struct step_at {
	uint64_t pc;
	uint64_t word;		/* value of the watched word */
	uint32_t times;		/* executions of this address, including this one */
	uint32_t from;		/* last earlier step that reached a new address */
	uint32_t via;		/* step at which to set the breakpoint to get here */
	bool syscall;		/* the instruction is a system call */
	bool sleeps;		/* the system call sleeps */
	uint64_t nr;		/* system call number */
	uint32_t cmd;		/* the ioctl that it makes, requests of dmring-host, or completes */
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
/* Sends SIGKILL and waits for the child to exit. */
int step_kill(struct step *s);

/* The scenes */

#define CRASH_WITNESS	1U		/* senders of messages */
#define CRASH_CHILD	2U
#define CRASH_IN_SIZE	4096U		/* the child's input space */
#define CRASH_SHORT	300U		/* lengths of messages (bytes) */
#define CRASH_LONG	600U
#define CRASH_MAX	150000U

/* Shared by child and witness */
struct crash_shared {
	uint64_t accepted;	/* the child's messages when the call begins */
	const void *in_tail;	/* its address in the child */
	int error;
};

struct crash;

/**
 * struct crash_scene - a call and its preparation
 * @name: name of the call
 * @flags: the child's attach flags
 * @log: log size (bytes), 0 for 64 KiB
 * @cost: input space of the message that the call submits, 0 if there is none
 * @unattached: the call is the attach
 * @sends: the call sends, so in_tail is recorded
 * @awaited: before the call, the child pins a full log and a sender waits for space
 * @prepare: run by the child once it is attached
 * @ready: run by the child immediately before the call; unless the call sends, all that @prepare
 *         has sent is in the log by then
 * @call: the call
 * @wake: run by the witness, for a call that sleeps
 */
struct crash_scene {
	const char *name;
	uint32_t flags;
	uint32_t log;
	uint32_t cost;
	bool unattached;
	bool sends;
	bool awaited;
	int (*prepare)(struct crash *c);
	int (*ready)(struct crash *c);
	void (*call)(struct crash *c);
	void (*wake)(struct crash *c);
};

struct crash {
	const struct crash_scene *scene;
	const char *name;	/* of the ring */
	struct crash_shared *sh;
	struct step step;
	uint64_t base;		/* number of the child's first message */

	/* the witness */
	struct rig_member w;
	struct traffic t;
	uint64_t sent;
	uint64_t got;		/* messages, of both */
	uint64_t publish;	/* its other thread sends up to this number */
	pthread_t thread;
	pid_t tid;

	uint32_t points;
	uint32_t inside;	/* kills in system calls */
	uint32_t again;		/* children that left the recorded path */
	uint32_t violations;

	/* the child */
	struct dmring *r;
	void *buf;
	char out[CRASH_MAX];

	char in[CRASH_MAX];	/* of both */
};

/* What step_start() runs */
void crash_child(void *arg);
/* Terminated by NULL */
const struct crash_scene *crash_scene(unsigned int nr);
const struct crash_scene *crash_scene_named(const char *name);

/* The witness's side, in crash-points.c */
void crash_send_short(struct crash *c);
void crash_read_all(struct crash *c);

#endif /* _DMRING_CRASH_H */
