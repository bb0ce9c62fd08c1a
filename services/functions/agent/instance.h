/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * State machine of one instance on this host, across its restarts
 *
 *	waiting --> starting --> running <--> down
 *	   ^ ^         '------------+----------'
 *	   | '- failed (back-off) <-+
 *	   '---- stopping <---------'
 */
#ifndef FUNCTIONS_AGENT_INSTANCE_H
#define FUNCTIONS_AGENT_INSTANCE_H

#include "common/util/backoff.h"
#include "process.h"

enum instance_state {
	INSTANCE_WAITING,
	INSTANCE_STARTING,
	INSTANCE_RUNNING,
	INSTANCE_DOWN,
	INSTANCE_FAILED,
	INSTANCE_STOPPING,
};

/**
 * struct local_instance - an instance on this host
 * @key: "FUNCTION/NUMBER"
 * @hash: hash of the revision in @process
 * @assigned: hash of the revision that the table assigns to this host, or ""
 * @since: wall-clock time at which @state began; used for display only
 * @steady: the instance has been ready for its revision's "steady" time
 * @failures: number of consecutive failures
 * @failure: cause of the last failure
 * @backoff: delay before a restart; grows with @failures
 * @timer: timeout of @state; while the instance is running, the time until it counts as steady
 */
struct local_instance {
	char key[KEY_SIZE];
	char function[DMRING_NAME_SIZE];
	char hash[JSON_HASH_SIZE];
	char assigned[JSON_HASH_SIZE];
	enum instance_state state;
	char detail[REPORT_SIZE];
	time_t since;
	bool steady;
	unsigned int restarts;
	unsigned int failures;
	char failure[REPORT_SIZE];
	struct backoff backoff;
	struct process process;
	struct ev_timer timer;
};

struct local_instance *instance_new(const char *function, unsigned int number);

/* The next four require that no process runs. */
void instance_free(void *instance);
/* Also cancels the back-off and resets the counters. */
void instance_set_revision(struct local_instance *in, const struct revision *revision);
/* @reason continues the word "waiting". */
void instance_wait(struct local_instance *in, const char *reason);
/* @deadline is 0 unless the instance runs under a lock. */
void instance_start(struct local_instance *in, double deadline);

/* Stops the process gracefully, and kills it after a timeout. */
void instance_stop(struct local_instance *in);

/* A new value for the instance's KEY_STATE entry */
struct json_object *instance_encode_status(const struct local_instance *in);

#endif /* FUNCTIONS_AGENT_INSTANCE_H */
