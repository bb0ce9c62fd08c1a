/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Scenes for crash-points.c: the calls in which a process is killed, and their preparation.
 */
#ifndef _DMRING_CRASH_H
#define _DMRING_CRASH_H

#include <pthread.h>
#include <stdbool.h>
#include <stdint.h>

#include "../lib/rig.h"
#include "step.h"
#include "../lib/traffic.h"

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
