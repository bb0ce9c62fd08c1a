/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What the kernel reports about the ring, and what this gateway has observed */
#ifndef RINGAPP_STATUS_STATUS_H
#define RINGAPP_STATUS_STATUS_H

#include <linux/dmring.h>

#include "common/ev/base.h"

/* What the kernel reports about the ring, its services and its permissions */

/* The permissions that decide who may attach to a ring */
struct ring_access {
	char name[DMRING_NAME_SIZE];
	__u32 owner;
	__u32 group;
	__u32 mode;
	bool has_default_owner;	/* the ring has no option "owner" */
};

/* Starts recording the ring's events. Returns an exit status. */
int status_init(void);

/* Leaves out the lists of other hosts and the calls of services, and does not ask for them. */
#define STATUS_HIDE_CLUSTER	0x8000

/* Leaves out the members' statuses and service names, and whatever quotes them. */
#define STATUS_HIDE_NAMES	0x4000

/*
 * Returns the response to "?status", see ringapp-http(7), or NULL if the ring does not exist.
 * @hidden has the flags, OUT_OWNER and OUT_ADMIN, of the fields to leave out, and
 * STATUS_HIDE_*.
 */
struct json_object *status_snapshot(unsigned int hidden);

/* This hook may add to each snapshot. The list "services" still has ringapp's internal names. */
typedef void (*status_review_fn)(struct json_object *snapshot, unsigned int hidden);
void status_set_review(status_review_fn fn);

/* Returns this host's name, proxy, member count and links, or NULL if the ring does not exist. */
struct json_object *status_of_host(void);

/* Returns the sorted names of the services that clients can call, for g_strfreev(). */
char **status_service_names(void);

/* Does an HTTP application offer @service, or does its manager wait for it to come up? */
bool status_has_application(const char *service);

/* Updates the cache that status_access() reads. Call it before status_access(). */
void status_refresh(void);

/* Returns the permissions of @ring, valid until status_refresh(), or NULL if it does not exist. */
const struct ring_access *status_access(const char *ring);

/* directory.c: Which kind of service a name is. The answers may be a second old. */

/* Is @service an HTTP application, or has it been one? */
bool directory_is_application(const char *service);

/* Does a server of @service have the option "any-origin"? */
bool directory_allows_any_origin(const char *service);

/* Is a manager of @service stopping or starting its program? */
bool directory_is_being_replaced(const char *service);

/* What this gateway has counted and observed while it served its clients */

/* counters.c: Counters for /metrics and the dashboard */

#define HTTP_STATUS_END	600
#define WAIT_BUCKETS	8

struct counters {
	__u64 responses[HTTP_STATUS_END];	/* the number of responses for each HTTP status */
	__u64 broken;			/* truncated responses */
	__u64 retries;
	__u64 posted;
	__u64 messages;
	__u64 bytes;
	__u64 missed;			/* events that told a client about missed messages */
	__u64 streams;			/* event streams that are open now */
	__u64 page_members;		/* web pages that are attached as members now */
	__u64 waits[WAIT_BUCKETS];	/* response times; see counters_wait_bounds[] */
	__u64 waits_count;
	double waits_sum;
};

extern struct counters counters_all;
extern const double counters_wait_bounds[WAIT_BUCKETS];

void counters_add_wait(double seconds);
void counters_add_message(size_t len);

#define COUNTERS_SECONDS	120

/* What was counted in the second that began at @time, a Unix time */
struct counters_second {
	__u64 time;
	__u64 requests;
	__u64 messages;
	__u64 bytes;
};

/* @ago is 1 for the last full second, and at most COUNTERS_SECONDS. */
struct counters_second counters_of_second(unsigned int ago);

/* served.c: What this gateway remembers about the services that it has called */

/* Records that a server of @service has taken a request, and whether it is an HTTP application. */
void served_note(const char *service, bool http);

/* Did @service have a server recently? It is then probably restarting, so requests should wait. */
bool served_recently(const char *service);

/* Has an HTTP application ever served this name? */
bool served_by_application(const char *service);

/* traffic.c: The requests that this gateway has forwarded to each service */

#define TRAFFIC_BUCKETS		14
/* Distinct HTTP statuses that are counted for one service. */
#define TRAFFIC_CODES		24
#define TRAFFIC_CLASSES		6	/* one for each first digit of a status, from 0 to 5 */
#define TRAFFIC_SLICES		6	/* the last minute is counted in this many time slices */

/* Requests to all names that never had a server count under this name, which no service has. */
#define TRAFFIC_UNKNOWN		"@unknown"

/* An error is a status of 500 or more. */
struct traffic_sum {
	__u64 requests;
	__u64 errors;
};

/**
 * struct traffic - the counters of one service
 * @service: its name
 * @codes: requests by status, in the order of first use; an unused element has the count 0
 * @classes: requests whose status found no space in @codes, by its first digit
 * @buckets: requests by latency, not cumulative; see traffic_bounds[]
 * @count: all requests
 * @seconds: the sum of their latencies
 * @last: the time of the last one; see now()
 * @slice: the number of the time slice with the last request
 * @slices: recent requests, by that number modulo TRAFFIC_SLICES
 */
struct traffic {
	char service[DMRING_NAME_SIZE];
	struct {
		unsigned int status;
		__u64 count;
	} codes[TRAFFIC_CODES];
	__u64 classes[TRAFFIC_CLASSES];
	__u64 buckets[TRAFFIC_BUCKETS];
	__u64 count;
	double seconds;
	double last;
	__u64 slice;
	struct traffic_sum slices[TRAFFIC_SLICES];
};

/* The upper bounds of the buckets, in seconds */
extern const double traffic_bounds[TRAFFIC_BUCKETS];

/*
 * Counts a request. @status is 499 if the client has left before the response. If a server has
 * answered, call served_note() first. Requests to internal names are ignored.
 */
void traffic_record(const char *service, unsigned int status, double seconds);

/* A response that was recorded with @status has failed later. That is a recent error too. */
void traffic_record_truncated(const char *service, unsigned int status);

/* Iterates in the order of names. Start with NULL; the result is NULL at the end. */
const struct traffic *traffic_next(const struct traffic *previous);

/* Was the last request within SERVICE_RECENT_MS? */
bool traffic_is_recent(const struct traffic *t);

/* Returns the number of requests and errors of @service in the last minute. */
struct traffic_sum traffic_recent(const char *service);

#endif /* RINGAPP_STATUS_STATUS_H */
