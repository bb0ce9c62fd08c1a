// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The state of a service, and its problems
 *
 * A service's problem is DEGRADED, never UNAVAILABLE, because the ring itself works. A service that
 * ends on a live host may have been stopped on purpose, so that is a problem only if something
 * still needs it.
 */
#include "jobs.h"
#include "services.h"

#define PROBLEMS_MAX	10	/* in each state, for one ring */
#define FAILING_ERRORS	3	/* a failing service has so many HTTP errors in the last minute */
#define FAILING_PERCENT	5

const char *const service_state_names[SERVICE_STATES] = {
	"crash loop", "failing", "down", "missing", "starting", "reduced", "serving", "gone",
};

bool service_manager_waits(struct json_object *status)
{
	__u64 state = field_number(status, "state");

	return state != OFFER_SERVING && state != OFFER_STOPPING;
}

bool service_requests_fail(const struct service_facts *s)
{
	return s->errors >= FAILING_ERRORS && s->errors * 100 >= s->requests * FAILING_PERCENT;
}

/*
 * A worker that has withdrawn its offer may be finishing the last jobs. A host outside the ring
 * does not see the servers of the other hosts.
 */
static bool lacks_worker(const struct service_check *c, const struct service_facts *s)
{
	return !s->servers && report_health(c->ring) != UNAVAILABLE &&
	       field_number(s->calls, "jobs_waiting") > field_number(s->calls, "jobs_held");
}

static bool is_broken_function(const struct service_check *c, const struct service_facts *s)
{
	return report_has_problem(c->report, "function", s->name);
}

static enum service_state state_of(const struct service_check *c, const struct service_facts *s)
{
	bool fails = service_requests_fail(s) || calls_fail(s->calls, s->servers);
	bool has_down_program = field_number(s->manager, "state") == OFFER_DOWN;

	if (s->is_looping)
		return SERVICE_CRASH_LOOP;
	if (s->servers && fails)
		return SERVICE_FAILING;
	if (s->servers)
		return s->lost_with || has_down_program ? SERVICE_REDUCED : SERVICE_SERVING;
	if (has_down_program)
		return SERVICE_DOWN;

	/* Any member can publish a manager's status, so that must not excuse failing calls. */
	if (s->manager && !fails)
		return SERVICE_STARTING;

	if (fails || s->lost_with || s->has_site || lacks_worker(c, s) || is_broken_function(c, s))
		return SERVICE_MISSING;
	return SERVICE_GONE;
}

static void report_failures(const struct service_check *c, const struct subject *about,
			    const struct service_facts *s)
{
	char hint[ERRMSG_SIZE];

	snprintf(hint, sizeof(hint),
		 "see the logs of its servers, and \"ringctl top %s\"; a successful call ends this",
		 field_text(c->ring, "name"));

	if (service_requests_fail(s))
		report_problem(c->report, about, DEGRADED,
			       "see the logs of this gateway and of the application",
			       "service \"%s\" failed %llu of %llu requests in the last minute",
			       s->name, s->errors, s->requests);
	else if (field_number(s->calls, "failed_ms"))
		report_problem(c->report, about, DEGRADED, hint,
			       "service \"%s\" failed its last calls, the latest %llu s ago",
			       s->name, field_number(s->calls, "failed_ms") / 1000);
	else
		report_problem(c->report, about, DEGRADED, hint,
			       "service \"%s\" failed %llu of %llu calls in the last few seconds",
			       s->name, field_number(s->calls, "failures"),
			       field_number(s->calls, "calls"));
}

static void report_waiting_jobs(const struct service_check *c, const struct subject *about,
				const struct service_facts *s)
{
	__u64 count = field_number(s->calls, "jobs_waiting");
	char hint[ERRMSG_SIZE], hosts[JOBS_TEXT_SIZE];

	snprintf(hint, sizeof(hint),
		 "start a worker; if the service is retired, run \"ringctl service purge %s %s\" there",
		 field_text(c->ring, "name"), s->name);
	report_problem(c->report, about, DEGRADED, hint,
		       "service \"%s\" has no worker, and %llu %s on %s", s->name, count,
		       count == 1 ? "job waits" : "jobs wait",
		       jobs_name_hosts(c->ring, c->survey, s->name, hosts));
}

static void report_absence(const struct service_check *c, const struct subject *about,
			   const struct service_facts *s)
{
	char host[NAME_OF_HOST_SIZE];

	if (lacks_worker(c, s))
		report_waiting_jobs(c, about, s);
	else if (s->manager)
		report_problem(c->report, about, DEGRADED,
			       "see the log of its ringapp on that host",
			       "service \"%s\" has no server; %s reports \"%s\"", s->name,
			       name_of_host(c->ring, field_number(s->manager, "node"), host),
			       field_text(s->manager, "text"));
	else if (s->lost_with)
		report_problem(c->report, about, DEGRADED,
			       "start it there again, or on another host",
			       "service \"%s\" is missing: it was lost with %s", s->name,
			       name_of_host(c->ring, s->lost_with, host));
	else
		report_problem(c->report, about, DEGRADED, "start it on any host",
			       "service \"%s\" is missing: %s, but no member offers it", s->name,
			       s->has_site ? "a site leads to it" : "clients call it");
}

static void report_lost_jobs(struct service_check *c, const struct subject *about,
			     struct json_object *calls)
{
	__u64 count = field_number(calls, "jobs_unknown_recent");

	if (count && ++c->lost_jobs <= PROBLEMS_MAX)
		report_problem(c->report, about, DEGRADED,
			       "check their work, and the logs of the workers; idempotent jobs are repeated",
			       "service \"%s\" has %llu job%s with an unknown outcome in the last few minutes: a worker has ended or was cut off",
			       about->name, count, count == 1 ? "" : "s");
}

/* The problem of a function already says why its service has no server. */
static bool is_absent(const struct service_check *c, const struct service_facts *s,
		      enum service_state state)
{
	if (lacks_worker(c, s))
		return true;
	if (state != SERVICE_MISSING && state != SERVICE_DOWN)
		return false;
	return s->lost_with || !is_broken_function(c, s);
}

enum service_state service_check_one(struct service_check *c, const struct service_facts *s)
{
	const struct subject about = { c->ring, "service", s->name };
	enum service_state state = state_of(c, s);

	report_lost_jobs(c, &about, s->calls);
	if (state == SERVICE_FAILING && ++c->problems[state] <= PROBLEMS_MAX)
		report_failures(c, &about, s);
	if (is_absent(c, s, state) && ++c->problems[state] <= PROBLEMS_MAX)
		report_absence(c, &about, s);
	return state;
}

/* The names that did not fit into a host's table share one entry, which no rule can judge. */
static void check_further(struct service_check *c, struct json_object *further)
{
	report_lost_jobs(c, &(struct subject){ c->ring, "service", "" }, further);
	if (calls_fail(further, false) || field_number(further, "recent_failures"))
		report_unknown(c->report, c->ring,
			       "cannot tell which services fail: a host has called more names than it can count");
}

void service_check_end(struct service_check *c, struct json_object *calls)
{
	const char *ring = field_text(c->ring, "name");
	unsigned int omitted = 0;

	check_further(c, field(calls, "", json_type_object));
	for (int state = 0; state < SERVICE_STATES; state++)
		if (c->problems[state] > PROBLEMS_MAX)
			omitted += c->problems[state] - PROBLEMS_MAX;

	if (omitted)
		report_notice(c->report, ring,
			      "%u more services fail or have no server; see \"ringctl top %s\"",
			      omitted, ring);
	if (c->lost_jobs > PROBLEMS_MAX)
		report_notice(c->report, ring,
			      "%u more services have jobs with an unknown outcome; see \"ringctl -s service show %s all-hosts\"",
			      c->lost_jobs - PROBLEMS_MAX, ring);
}
