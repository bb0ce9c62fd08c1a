/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The parts of ringctl-run */
#ifndef FUNCTIONS_CLI_CLI_H
#define FUNCTIONS_CLI_CLI_H

#include "common/cli/args.h"
#include "model/layout.h"

/*
 * session.c: Access to the table of functions for one ringctl-run command
 *
 * The functions in cli/ return an enum exit_status, and log their own errors.
 */

#define SESSION_TIMEOUT_MS	30000

/**
 * struct session - the table and the arguments of one command
 * @function: the function that the command applies to, or NULL for all
 * @deadline: of the option "timeout". If it is negative, each wait for the table is limited to
 *            SESSION_TIMEOUT_MS, and a missing ring or function is an error.
 */
struct session {
	const char *ring;
	const char *control;
	const char *function;
	__s64 deadline;
	struct model model;
};

/* Sets the names. Does not open the table. */
void session_init(struct session *s, const char *ring);

/* The timeout for one wait for the table */
int session_timeout_ms(const struct session *s);

/* Opens the table and reads the model. Fails if s->function is set and does not exist. */
int session_open(struct session *s);

/* Opens the table, and commits what @write adds to the batch. Retries after a conflict. */
int session_commit(struct session *s, int (*write)(struct session *s, struct batch *b, void *arg),
		   void *arg);

/* Logs @err, an error of the table API. */
int session_error(const struct session *s, int err);

/* Closes the table if it is open, which releases this command's leases. */
void session_close(struct session *s);

/*
 * drain.c: Moving all instances off a host, for "ringctl host drain" and for a shutdown
 */

/*
 * Marks host @node as draining, and waits until it has no instances or s->deadline passes.
 * That entry is a lease: no instance is placed there until session_close().
 */
int drain_instances(struct session *s, __u32 node);

/*
 * The same in two steps, for a host that shuts down whatever the result. The first step sets
 * *@agents to the number of agents, or to 0 if the second step is not needed.
 */
int drain_begin_shutdown(struct session *s, __u32 node, unsigned int *agents);
int drain_finish_shutdown(struct session *s, __u32 node, unsigned int agents);

/* Whether so few of the former @agents stay that the whole cluster is probably shutting down */
bool drain_is_futile(const struct model *m, __u32 node, unsigned int agents);

/* Whether the instance of the KEY_STATE entry @e cannot be moved until an operator acts */
bool drain_is_blocked(const struct layout *l, const struct entry *e);

/*
 * logs.c: "ringctl logs": the merged output of a function's instances on all hosts
 */

/* Prints the last @lines lines of s->function, and with @follow all new ones. @s must be open. */
int logs_print(struct session *s, __u32 lines, bool follow);

/*
 * show.c: Output of "ringctl run RING show" and "hosts"
 */

/* Both need an open session. */
int show_instances(const struct session *s);
int show_hosts(const struct session *s);

/* One JSON object with the lists "agents", "functions" and "alerts" */
int show_health(const struct session *s);

/*
 * shutdown.c: "ringctl shutdown functions": moving this host's instances before the machine shuts
 * down
 */

/* Covers all rings with functions. Returns an enum exit_status by @deadline. */
int shutdown_move_instances(__s64 deadline);

/*
 * verbs.c: The commands of ringctl-run
 */

/* The verbs of "ringctl run" */
extern const struct verb verbs_run[];

/* Runs "OBJECT ARGUMENTS", or prints its help or completions. Returns an enum exit_status. */
int verbs_dispatch(struct args *w);

/*
 * wait.c: Waiting for functions to reach their desired state: "ringctl run RING wait"
 */

/* Needs an open session. Fails at s->deadline. */
int wait_until_steady(struct session *s);

#endif /* FUNCTIONS_CLI_CLI_H */
