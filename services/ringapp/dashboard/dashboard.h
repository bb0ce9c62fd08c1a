/* SPDX-License-Identifier: GPL-2.0-or-later */
/* What a gateway shows to operators: the dashboard, the metrics and the health of the ring */
#ifndef RINGAPP_DASHBOARD_DASHBOARD_H
#define RINGAPP_DASHBOARD_DASHBOARD_H

#include "common/ev/member.h"
#include "common/health/services.h"
#include "httpd/request.h"

/* Does the array @list of @o have the string @text? */
static inline bool list_has_text(struct json_object *o, const char *list, const char *text)
{
	struct json_object *item;

	report_for_each(item, o, list)
		if (!g_strcmp0(json_object_get_string(item), text))
			return true;
	return false;
}

/* assets.c: The files of web/, embedded in the executable */

extern const char assets_index[], assets_style[], assets_dashboard[], assets_module[];

bool assets_exist(const char *path);

/* Responds with the file at req->path, which must exist. */
void assets_respond(struct request *req, unsigned int status);

/* metrics.c: GET /metrics, in the Prometheus text format */

void metrics_respond(struct request *req);

/* snapshot.c: GET /RING/?status */

void snapshot_respond(struct request *req);

/* probes.c: GET /?live and GET /?ready */

void probes_respond(struct request *req);

/* host-service.c: The service "@host-NODE", which reports on this host where ringd does not */

/* Offers the service. In an HTTP gateway, it also calls survey_start(). */
void host_serve(void);

/* cluster.c: The lists and the calls of all hosts. @hidden is as for status_snapshot(). */

/* Asks ringd again in the background, once. @ring is the ring's object in a snapshot. */
void cluster_refresh(struct json_object *ring);

/* Is the last answer so recent that a scrape need not wait for another? */
bool cluster_is_fresh(void);

/* Is a query running, and no recent answer at hand? */
bool cluster_is_pending(void);

/* A borrowed reference to the last answer, which may have only an "error"; or NULL */
struct json_object *cluster_survey(void);

/* Asks ringd at once. Calls @done once, after its answer or a failure. It replaces any other. */
void cluster_await(struct json_object *ring, void (*done)(void));

/* Returns the object "cluster" for the snapshot @all, or NULL if there is no recent answer. */
struct json_object *cluster_describe(struct json_object *all, unsigned int hidden);

/* May the client see the calls of a single host? common/health/service-stats.h has the rule. */
bool cluster_shows_host_calls(struct json_object *ring, unsigned int hidden);

/* A borrowed reference to the last result of call_history_update(), or NULL if it is hidden */
struct json_object *cluster_calls(struct json_object *ring, unsigned int hidden);

/* The same for call_totals_update() */
struct json_object *cluster_totals(struct json_object *ring, unsigned int hidden);

/* call-totals.c: Counters of each service's calls in the whole ring */

/*
 * Takes ringd's next @survey. The result is like that of service_stats_total(), and is valid until
 * the next call. Returns NULL if the survey has failed.
 */
struct json_object *call_totals_update(struct json_object *survey);

/* survey.c: The background queries behind "health" in "?status" */

/* Adds "health" to each later status snapshot. No timer runs while @host_member is detached. */
void survey_start(struct member *host_member);

/* Is a query running that has no cached answer yet? */
bool survey_is_pending(void);

/*
 * The object "health" in the response to "?status". It holds the verdict on the ring, its hosts and
 * its services. A snapshot is the JSON object with the kernel's status of the ring.
 */

/* verdict.c: The verdict itself */

/**
 * struct facts - the input to the verdict that does not come from the kernel
 * @ringd: ringd's response to "show", or NULL
 * @ringd_error: why ringd has not responded; also NULL if it has not been asked yet
 * @functions: the reply of SERVICE_OF_FUNCTIONS, or NULL
 * @is_watched: a client asks, not the gateway's own timer
 * @names: the names that hosts have reported, by node ID
 * @calls: the result of cluster_calls()
 * @survey: the result of cluster_survey(); NULL if the client may not see it
 * @hidden: what the client may not see; see status_snapshot()
 */
struct facts {
	struct json_object *ringd;
	char *ringd_error;
	struct json_object *functions;
	bool is_watched;
	struct json_object *names;
	struct json_object *calls;
	struct json_object *survey;
	unsigned int hidden;
};

/* Returns the object "health" for the snapshot @all. ringapp-http(7) describes the result. */
struct json_object *verdict_of(struct json_object *all, const struct facts *facts);

/* display.c: The words and colours in which the dashboard shows the verdict */

/* Adds "label", "tone", "tally" and the like to @health, and "manager" to the statuses of @all. */
void display_add(struct json_object *health, struct json_object *all, const struct facts *facts);

/* table-health.c: What "ringctl health" says about the tables that the gateway serves */

/* Asks again in the background, unless it has done so recently. */
void table_health_refresh(void);

/* Is a query running, and no recent answer at hand? */
bool table_health_is_pending(void);

/* Adds the last known problems to @report, or marks tables as not checked. */
void table_health_add(struct json_object *report, struct json_object *ring);

/* inventory.c: The services that the ring has or recently had, and their states */

/* States of the report's "hosts" */
#define HOST_UP			"up"
#define HOST_DEAD		"dead"
#define HOST_UNREACHABLE	"unreachable"

/*
 * Remembers the services of the snapshot @all. Adds the list "services" and their problems to the
 * report of @check, which has the list "hosts". @calls is as in struct facts.
 */
void inventory_check(struct service_check *check, struct json_object *all,
		     struct json_object *calls);

/* restarts.c: The recent restarts of managed programs */

/* Records the @status of the manager of @name. In a crash loop, sets *@loop and returns true. */
bool restarts_are_looping(struct json_object *status, const char *name, struct crash_loop *loop);

/* Forgets the managers that have not been recorded since the last call. */
void restarts_forget_others(void);

#endif /* RINGAPP_DASHBOARD_DASHBOARD_H */
