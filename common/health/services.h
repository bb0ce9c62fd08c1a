/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The rules for services: their names, their calls, and their states */
#ifndef COMMON_HEALTH_SERVICES_H
#define COMMON_HEALTH_SERVICES_H

#include "health.h"
#include "service-stats.h"

/*
 * service-names.c: The services that users have named
 *
 * The ring also has the internal names of ringapp and ringd. An HTTP application "shop" takes its
 * requests as "shop/". Any other name is a user's, even if it has a "/" or an "@".
 */

/* Sets @to to the service that @name stands for. Returns false for an internal name. */
bool service_subject(const char *name, char to[DMRING_NAME_SIZE]);

/*
 * Returns a new object with a member for each service in @offers, an array as in "ringctl -j
 * service show". Each has the number "servers", the flag "http" for an application, and the object
 * "hosts" with the servers by node ID.
 */
struct json_object *services_offered(struct json_object *offers);

/*
 * Gateways call "/shop" to learn whether a web page offers "shop". A user may choose that name
 * too, so only services_offered() tells them apart. Is @name such an internal name?
 */
bool service_is_notice(struct json_object *offered, const char *name);

/*
 * calls.c: Judging the calls of one service
 */

/* The worst comes first. ringctl(8) describes them under "top". */
enum call_state { CALLS_FAILING, CALLS_STUCK, CALLS_SLOW, CALLS_ERRORS, CALLS_OK, CALLS_IDLE };

extern const char *const call_state_names[CALLS_IDLE + 1];

/* Needs no earlier sample, so that all who look at the same time get the same answer. */
bool calls_are_failing(const struct service_stats *stats, bool has_server);

/* Could a rule report this service, if its other hosts have similar @stats? */
bool calls_need_attention(const struct service_stats *stats);

/* So long does a name without a server stay in the metrics. A scrape each minute sees its end. */
#define SERVICE_RECENT_MS	66000

/* Has the service been called in that time, or does it still have requests or a problem? */
bool calls_are_recent(const struct service_stats *stats);

/**
 * struct recent_calls - the calls of a service from all hosts
 * @stats: the growth of the counters, with the current gauges and ages
 * @rate: service_stats_requests() per second
 * @failure_rate: those that have failed or were dropped
 * @is_measured: a host has had an earlier sample, so the rates are valid
 * @has_waited: requests were unfinished in a sample that is about a second old or more
 */
struct recent_calls {
	struct service_stats stats;
	double rate;
	double failure_rate;
	bool is_measured;
	bool has_waited;
};

/* Adds one host, whose counters were @before, @ms ago. If @ms is 0, their growth is unknown. */
void calls_add(struct recent_calls *sum, const struct service_stats *latest,
	       const struct service_stats *before, __u64 ms);

/* Returns the object "calls" of ringapp-http(7). */
struct json_object *calls_describe(const struct recent_calls *calls);

/* The state in such an object, which may be NULL */
enum call_state calls_state(struct json_object *calls, bool has_server);
bool calls_fail(struct json_object *calls, bool has_server);

/*
 * call-history.c: The recent calls of all services, from successive surveys
 */

/* The earlier samples; initially all zeros. One thread at a time may use it. */
struct call_history {
	struct call_source *first;
};

/*
 * Takes the next @survey. Returns a new object with the result of calls_describe() for each service
 * that has been called. The name "" stands for those that did not fit into a host's table.
 */
struct json_object *call_history_update(struct call_history *h, struct json_object *survey);
void call_history_free(struct call_history *h);

/* Identifies the set of hosts that have answered. Sums of different sets cannot be compared. */
__u64 call_history_hosts_id(struct json_object *survey);

/*
 * services.c: The state of a service, and its problems
 */

/**
 * struct service_facts - what is known about a service. Only a gateway knows the last four.
 * @name: its name
 * @servers: their number on all hosts
 * @calls: see calls_describe(); NULL if it has not been called
 * @manager: the status of a manager whose program does not serve, or NULL
 * @is_looping: one of its programs is in a crash loop
 * @lost_with: a failed host that had a server, or 0
 * @has_site: a site of the gateway leads to it
 * @requests: the gateway's HTTP requests in the last minute
 * @errors: those that have failed
 */
struct service_facts {
	const char *name;
	__u64 servers;
	struct json_object *calls;
	struct json_object *manager;
	bool is_looping;
	__u32 lost_with;
	bool has_site;
	__u64 requests;
	__u64 errors;
};

/* ringapp-http(7) describes them. */
enum service_state {
	SERVICE_CRASH_LOOP,
	SERVICE_FAILING,
	SERVICE_DOWN,
	SERVICE_MISSING,
	SERVICE_STARTING,
	SERVICE_REDUCED,
	SERVICE_SERVING,
	SERVICE_GONE,
	SERVICE_STATES
};

extern const char *const service_state_names[SERVICE_STATES];

/**
 * struct service_check - the check of all services of a ring
 * @report: gets the problems. Check the functions first
 * @ring: an entry of @report
 * @survey: see jobs_name_hosts()
 * @problems: how many services have had a problem in each state; starts as zeros
 * @lost_jobs: how many have had jobs with an unknown outcome; starts as 0
 */
struct service_check {
	struct json_object *report;
	struct json_object *ring;
	struct json_object *survey;
	unsigned int problems[SERVICE_STATES];
	unsigned int lost_jobs;
};

/* Does this manager's @status belong into struct service_facts? */
bool service_manager_waits(struct json_object *status);

/* Do the service's HTTP requests fail? */
bool service_requests_fail(const struct service_facts *s);

/* Returns the service's state, and reports its problems, except for a crash loop. */
enum service_state service_check_one(struct service_check *c, const struct service_facts *s);

/* Call after the last service. @calls is the result of call_history_update(), or NULL. */
void service_check_end(struct service_check *c, struct json_object *calls);

#endif /* COMMON_HEALTH_SERVICES_H */
