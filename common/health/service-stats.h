/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The statistics of services: reading and adding them
 *
 * Each host counts the calls of its own members, by service name. So the sum over all hosts is what
 * the callers saw, even for a service that nobody serves.
 *
 * "ringctl -s -j service show" dumps DMRING_CMD_SERVICE_STATS_GET with fields_service. It prints
 * one object for each service and host. Only the objects of the printing host have "stats", so no
 * call is in two objects of a whole ring. Such an object has 0 "members" if the host only calls
 * the service. The "service" "" stands for all names that did not fit into the host's table.
 *
 *	{ "ring": "shop", "service": "cart", "node": 2, "members": 0, "busy": 0,
 *	  "stats": { "calls": 100, "succeeded": 90,
 *		     "errors": { "handler": 4, "no_server": 3, "rejected": 0, "unknown": 0,
 *				 "cancelled": 1 },
 *		     "timeouts": 2, "one_way": 7, "dropped": 0, "pending": 3, "backlog": 1,
 *		     "jobs_done": 4, "jobs_failed": 1, "jobs_unknown": 0, "jobs_waiting": 2,
 *		     "jobs_unknown_recent": 0, "jobs_held": 1,
 *		     "recent_calls": 20, "recent_failures": 1,
 *		     "latency_sum_ns": 1234567, "latency": [ 0, 12, 80, 2, ... ],
 *		     "idle_ms": 900, "succeeded_ms": 12, "failed_ms": [ 700, 2100 ] } }
 *
 * The counters start again at 0 if the ring is created again, or if the host has replaced an idle
 * name that nobody serves.
 *
 * One host's counters could tell a server where a request came from. So the kernel gives "stats"
 * only to administrators, which includes ringd and the monitor of a gateway that root has started.
 * On a ring with "identify" or of scope machine, it gives them to all outside containers who may
 * read the ring. A privileged program must keep that rule. It may show other readers the sum over
 * all hosts, but neither one host's "stats" nor the objects with 0 "members".
 */
#ifndef COMMON_HEALTH_SERVICE_STATS_H
#define COMMON_HEALTH_SERVICE_STATS_H

#include <stdbool.h>

#include <linux/dmring_netlink.h>

#include "common/netlink/genl.h"

struct json_object;

enum service_error {
	SERVICE_ERROR_HANDLER,		/* the server has replied with an error */
	SERVICE_ERROR_NO_SERVER,
	SERVICE_ERROR_REJECTED,		/* not executed: too large, or all servers were full */
	SERVICE_ERROR_UNKNOWN,		/* it may have run, but its server or its reply is lost */
	SERVICE_ERROR_CANCELLED,	/* the caller has cancelled it, or has left */
	SERVICE_ERRORS
};

/* The members of "errors" */
extern const char *const service_error_names[SERVICE_ERRORS];

#define SERVICE_BUCKETS		DMRING_LATENCY_BUCKETS

/**
 * struct service_stats - the "stats" of a service on one host, or their sum
 * @calls: calls that have ended: the sum of @succeeded, @errors and @timeouts
 * @succeeded: those with a reply that is no error
 * @errors: by enum service_error
 * @timeouts: those whose deadline has passed
 * @one_way: one-way requests, which are no @calls
 * @dropped: those of @one_way that reached no server
 * @jobs_done: jobs that a worker has finished. A job is a one-way request to one server
 * @jobs_failed: jobs that a worker has refused
 * @jobs_unknown: jobs that may have run, but whose worker is lost
 * @latency_sum_ns: the sum of the times in @latency
 * @latency: the calls that a server has answered, even with an error, by their time. Each is in
 *           one bucket; see service_stats_bound_us().
 * @pending: calls that have begun and not ended. This and the following are gauges.
 * @backlog: requests that wait for a free server, in the queue of the caller's or the server's host
 * @jobs_waiting: jobs that have been accepted and have not ended, including the running ones
 * @jobs_unknown_recent: the @jobs_unknown of the last 5 to 9 minutes
 * @jobs_held: the jobs of any host that this host's workers have
 * @recent_calls: the calls and jobs that have ended in the last 3 to 6 s
 * @recent_failures: those of them that have not succeeded
 * @server_failures: all failures so far, except for cancellations and a lack of servers. It is not
 *                   in JSON: service_stats_read_net() derives it, and a subtraction keeps it.
 * @idle_ms: the time since a request has ended. This and the following are ages, which are 0 for
 *           "never", and from a host of release 1.4.
 * @succeeded_ms: the time since a call or a job has succeeded
 * @failed_ms: the ages of the last failures that are DMRING_FAILURE_GAP_MS apart, the latest first
 */
struct service_stats {
	__u64 calls;
	__u64 succeeded;
	__u64 errors[SERVICE_ERRORS];
	__u64 timeouts;
	__u64 one_way;
	__u64 dropped;
	__u64 jobs_done;
	__u64 jobs_failed;
	__u64 jobs_unknown;
	__u64 latency_sum_ns;
	__u64 latency[SERVICE_BUCKETS];

	__u64 pending;
	__u64 backlog;
	__u64 jobs_waiting;
	__u64 jobs_unknown_recent;
	__u64 jobs_held;
	__u64 recent_calls;
	__u64 recent_failures;
	__u64 server_failures;

	__u64 idle_ms;
	__u64 succeeded_ms;
	__u64 failed_ms[DMRING_FAILURES_KEPT];
};

/*
 * Returns the array that "ringctl -s -j service show @ring" prints, or NULL after a failure. @ring
 * may be NULL. @dump is usually request_dump().
 */
struct json_object *service_stats_dump(request_dump_fn dump, const char *ring);

/* Reads the "stats" of @service. Without any, it clears *@stats and returns false. */
bool service_stats_read(struct json_object *service, struct service_stats *stats);

/*
 * The same, without a gateway's attempts. A gateway tries the HTTP application "NAME/" before the
 * native service "NAME", so no server for the former is no failed call. Whatever judges a service
 * reads it this way.
 */
bool service_stats_read_net(struct json_object *service, struct service_stats *stats);

/* Creates the value of "stats", without the figures that are 0. */
struct json_object *service_stats_json(const struct service_stats *stats);

/* Adds those figures to the "stats" of @service, if it has any. */
void service_stats_complete(struct json_object *service);

/* Adds the counters and the gauges, and keeps the lowest ages. */
void service_stats_add(struct service_stats *sum, const struct service_stats *more);

/*
 * Adds the array @services of one host to @totals, a JSON object with a member for each service
 * name. Its value is { "service", "stats" }, which service_stats_read() accepts.
 */
void service_stats_total(struct json_object *totals, struct json_object *services);

/*
 * Turns the counters of *@stats into their growth since @before, and keeps the gauges. Counters
 * that have started again stay as they are, and the result is then false. So subtract for each
 * host, and add afterwards.
 */
bool service_stats_subtract(struct service_stats *stats, const struct service_stats *before);

/* Gives *@to the gauges and the ages of @from. */
void service_stats_copy_gauges(struct service_stats *to, const struct service_stats *from);

/* The calls and jobs that have ended, except for dropped jobs */
__u64 service_stats_ended(const struct service_stats *stats);

/* Those that have not succeeded. Cancelled calls count, because many timeouts work that way. */
__u64 service_stats_failures(const struct service_stats *stats);

/* The ended calls and the one-way requests. Of those, it takes the accepted or the ended ones. */
__u64 service_stats_requests(const struct service_stats *stats);

/* The requests that are known to wait: in a queue, or as jobs behind a worker */
__u64 service_stats_backlog(const struct service_stats *stats);

/* The calls and jobs that have ended with this @kind of error */
__u64 service_stats_errors(const struct service_stats *stats, enum service_error kind);

/* The calls in @latency */
__u64 service_stats_answered(const struct service_stats *stats);

/* The upper bound of a bucket: 8 us, 16 us, and so on to 34 s. The last bucket has none: 0. */
__u64 service_stats_bound_us(unsigned int bucket);

/* Estimates a percentile (0 to 100) of the latency, within a factor of two. 0 without any calls. */
__u64 service_stats_percentile_us(const struct service_stats *stats, double percent);

#endif /* COMMON_HEALTH_SERVICE_STATS_H */
