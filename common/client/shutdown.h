/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The removal of a host from its rings: "ringctl host drain" and "ringctl shutdown" */
#ifndef COMMON_CLIENT_SHUTDOWN_H
#define COMMON_CLIENT_SHUTDOWN_H

#include <linux/dmring.h>

#include "common/cli/args.h"

/* "ringctl host drain": orderly removal of a host from a ring, through ringd */

struct json_object;

/**
 * struct host_drain - one drain command
 * @args: its unparsed arguments, "NAME [OPTIONS]"
 * @ring: NAME
 * @node: node ID of the host; 0 for this host, until ringd has reported its ID
 * @timeout: in nanoseconds; negative for none
 * @deadline: stop_deadline() of @timeout
 * @force: at @jobs_deadline, the host leaves without its jobs; otherwise the drain is cancelled
 * @jobs_deadline: when to stop waiting for jobs
 * @found_ringd: a request has reached ringd
 * @accepted: ringd's response to the order, while host_drain_leave() runs
 * @has_jobs: the host has last said that it waits for jobs
 * @is_forced: it has been told not to
 */
struct host_drain {
	struct args args;
	const char *ring;
	__u32 node;
	__s64 timeout;
	__s64 deadline;
	bool force;
	__s64 jobs_deadline;
	bool found_ringd;
	struct json_object *accepted;
	bool has_jobs;
	bool is_forced;
};

extern const struct arg_spec host_drain_options[];

/*
 * Parses "NAME [OPTIONS]", drains the host, and waits until it has left. If the host runs
 * functions, @move_instances is called first, and its failure cancels the drain. Both return an
 * enum exit_status.
 */
int host_drain_run(struct args *w, int (*move_instances)(const struct host_drain *d));

/* Only the last step: asks ringd for the drain, and waits until the host has left d->ring. */
int host_drain_leave(struct host_drain *d);

/* Counts the hosts in the view of ringd's response to "show": only @node, or all if it is 0. */
unsigned int host_drain_count_in_view(struct json_object *response, __u32 node);

/* host-jobs.c: The jobs on all rings of this host. Both functions return an enum exit_status. */

/*
 * Makes new jobs wait, and waits for the present ones. At @deadline or after a signal, it logs
 * those that remain, and fails. In any case, new jobs wait until host_jobs_resume().
 */
int host_jobs_finish(__s64 deadline);
int host_jobs_resume(void);

#define JOBS_REMEDY	"start a worker, drop them with \"ringctl service purge\", or add \"force\""

/* What the steps of "ringctl shutdown" share: the rings to leave, and the option "timeout" */

/*
 * @node: this host's ID on the ring. @is_needed: the others have no majority without this host.
 * An empty @name ends an array.
 */
struct shutdown_ring {
	char name[DMRING_NAME_SIZE];
	__u32 node;
	bool is_needed;
};

/* Stores the timeout in an __s64, in ns */
extern const struct arg_spec shutdown_options[];

/*
 * Lists the rings that ringd manages, and whose view has this host and another one. The list is
 * empty if ringd is not running. Returns an array for free(), or NULL after logging an error.
 */
struct shutdown_ring *shutdown_list_rings(void);

/* Returns NULL if @rings has no ring with this name. */
const struct shutdown_ring *shutdown_find_ring(const struct shutdown_ring *rings, const char *name);

#endif /* COMMON_CLIENT_SHUTDOWN_H */
