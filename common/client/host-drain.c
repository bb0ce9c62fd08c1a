// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl host drain": orderly removal of a host from a ring, through ringd */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/cli/deadline.h"
#include "common/health/health.h"
#include "common/health/jobs.h"
#include "common/proto/functions.h"
#include "common/proto/json-parse.h"
#include "common/proto/ringd-client.h"
#include "common/util/signals.h"
#include "shutdown.h"

#define POLL_MS		200
#define NOTICE_DELAY_NS	2000000000LL	/* then the reasons for the delay are logged, once */
#define JOBS_TIMEOUT_NS	120000000000LL	/* without the option "timeout" */

const struct arg_spec host_drain_options[] = {
	ARG("node", args_set_u32, offsetof(struct host_drain, node), .value = "ID",
	    .help = "the host to drain (default: this host)"),
	ARG("timeout", args_set_seconds, offsetof(struct host_drain, timeout),
	    .help = "stop waiting after this time (default: 2min for jobs, else none)"),
	ARG("force", args_set_true, offsetof(struct host_drain, force),
	    .help = "do not wait for the host's jobs, which may then be lost"),
	{ }
};

/*
 * Like ringd_request(), but until the deadline. Each attempt is short, so that a signal ends the
 * wait. A restart of ringd cancels a drain, so only the first request waits for ringd to start.
 */
static int ask(struct host_drain *d, const char *command, const char *ring, __u32 node,
	       struct json_object **response, char **error)
{
	struct retry retry = retry_until(d->deadline);
	int ms, err;

	for (;;) {
		ms = retry_exchange_ms(d->deadline, RINGD_TIMEOUT_MS);
		err = ringd_request_within(command, ring, node, MIN(ms, RINGD_TIMEOUT_MS), response,
					   error);
		d->found_ringd |= !ringd_is_missing(err);
		if ((err != -ETIMEDOUT && d->found_ringd) || !retry_pause(&retry, *error))
			return err;
		free(*error);
	}
}

/* Returns ringd's response, or NULL after logging the error. */
static struct json_object *request(struct host_drain *d, const char *command, const char *ring,
				   __u32 node)
{
	struct json_object *response;
	char *error;

	if (!ask(d, command, ring, node, &response, &error))
		return response;
	log_err("%s", error);
	free(error);
	return NULL;
}

unsigned int host_drain_count_in_view(struct json_object *response, __u32 node)
{
	struct json_object *hosts = ringd_status_hosts(response), *host;
	unsigned int count = 0;
	const char *state;
	size_t i;

	for (i = 0; i < json_object_array_length(hosts); i++) {
		host = json_object_array_get_idx(hosts, i);
		state = json_object_get_string(json_object_object_get(host, "state")) ?: "";
		if (!node || json_object_get_int64(json_object_object_get(host, "node")) == node)
			count += !strcmp(state, "in") || !strcmp(state, "leaves");
	}
	json_object_put(hosts);
	return count;
}

/* Whether a "show" response has the host in its view. Sets d->node if it is still 0. */
static bool is_in_view(struct json_object *response, struct host_drain *d)
{
	d->node = d->node ?: json_object_get_int64(json_object_object_get(response, "node"));
	return d->node && host_drain_count_in_view(response, d->node);
}

static void log_delay_reasons(struct json_object *response)
{
	struct json_object *reasons = ringd_status_waits(response);
	size_t i;

	for (i = 0; i < json_object_array_length(reasons); i++)
		log_info("%s", json_object_get_string(json_object_array_get_idx(reasons, i)));
	json_object_put(reasons);
}

/*
 * Jobs
 */

static bool awaits_jobs(struct json_object *response, __u32 node)
{
	return field_flag(report_find_node(response, "hosts", node), "awaits_jobs");
}

/* Returns false if the host has no jobs on @ring, or does not tell. */
static bool describe_jobs(const char *ring, __u32 node, char text[JOBS_TEXT_SIZE])
{
	struct json_object *survey, *host;
	bool has_jobs;
	char *error;

	if (ringd_survey(ring, 1U << SURVEY_SERVICES, &survey, &error)) {
		log_err("cannot list the jobs on ring \"%s\": %s", ring, error);
		free(error);
		return false;
	}

	host = report_find_node(survey, "hosts", node);
	has_jobs = jobs_describe(field(host, "services", json_type_array), text);
	json_object_put(survey);
	return has_jobs;
}

/* The jobs of any ring that is being drained delay all of them. */
static void log_jobs(const struct host_drain *d, const char *what)
{
	struct json_object *like;
	char text[JOBS_TEXT_SIZE];
	const char *ring = d->ring;

	for (size_t i = 0; ring; i++) {
		if (describe_jobs(ring, d->node, text))
			log_info("%s of host %u on ring \"%s\": %s", what, d->node, ring, text);

		like = field_item(d->accepted, "likes", i);
		ring = json_object_get_string(like);
	}
}

static int give_order(struct host_drain *d, const char *order)
{
	struct json_object *response = request(d, order, d->ring, d->node);

	json_object_put(response);
	return response ? STATUS_OK : STATUS_FAILED;
}

/* A drain that went on in the background would make all new jobs of the host wait for ever. */
static int cancel(struct host_drain *d, const char *reason)
{
	log_jobs(d, "unfinished jobs");
	if (give_order(d, "stay"))
		return STATUS_FAILED;

	return log_err("%s waiting for the jobs of host %u, which stays in service; " JOBS_REMEDY,
		       reason, d->node);
}

static int give_up_jobs(struct host_drain *d)
{
	if (!d->force)
		return cancel(d, "timed out");

	log_jobs(d, "abandoning the jobs");
	d->is_forced = true;
	return give_order(d, "force");
}

/*
 * Leaving
 */

/* *@notice: when to log the reasons for the delay, or 0. Returns false if the host has left. */
static bool is_delayed(struct host_drain *d, struct json_object *response, __s64 *notice)
{
	bool in_view = is_in_view(response, d);

	d->has_jobs = awaits_jobs(response, d->node);
	if (!in_view && !d->has_jobs)
		return false;
	if (!*notice || stop_ms_left(*notice))
		return true;

	if (d->has_jobs)
		log_jobs(d, "waiting for the jobs");
	else
		log_delay_reasons(response);
	*notice = 0;
	return true;
}

static int stop_waiting(struct host_drain *d, const char *reason, const char *ring)
{
	if (d->has_jobs && !d->is_forced)
		return cancel(d, reason);

	return log_err("%s waiting for host %u to leave ring \"%s\"; %s", reason, d->node, ring,
		       "the drain continues in the background");
}

static int wait_until_left(const char *ring, struct host_drain *d)
{
	__s64 notice = stop_deadline(NOTICE_DELAY_NS);
	struct json_object *response;
	bool delayed;

	while ((response = request(d, "show", ring, 0))) {
		delayed = is_delayed(d, response, &notice);
		json_object_put(response);
		if (!delayed)
			return STATUS_OK;

		if (d->has_jobs && !d->is_forced && !stop_ms_left(d->jobs_deadline) &&
		    give_up_jobs(d))
			return STATUS_FAILED;
		if (!stop_ms_left(d->deadline))
			return stop_waiting(d, "timed out", ring);
		if (stop_poll(-1, 0, POLL_MS))
			return stop_waiting(d, "interrupted while", ring);
	}
	return STATUS_FAILED;
}

/* Sets *@member. ringd rejects the request for a ring that it does not manage, or hides. */
static int check_member(const char *ring, struct host_drain *d, bool *member)
{
	struct json_object *response;
	char *error;
	int err = ask(d, "show", ring, 0, &response, &error);

	*member = !err && is_in_view(response, d);
	if (!err) {
		json_object_put(response);
		return STATUS_OK;
	}
	err = err == -EINVAL || err == -EACCES ? STATUS_OK : log_err("%s", error);
	free(error);
	return err;
}

int host_drain_leave(struct host_drain *d)
{
	struct json_object *like;
	int status;

	d->accepted = request(d, "drain", d->ring, d->node);
	status = d->accepted ? wait_until_left(d->ring, d) : STATUS_FAILED;

	for (size_t i = 0; !status && (like = field_item(d->accepted, "likes", i)); i++)
		status = wait_until_left(json_object_get_string(like) ?: "", d);

	json_object_put(d->accepted);
	d->accepted = NULL;
	return status;
}

int host_drain_run(struct args *w, int (*move_instances)(const struct host_drain *d))
{
	struct host_drain d = { .args = *w, .timeout = -1 };
	char control[DMRING_NAME_SIZE];
	bool functions;

	if (args_ring(w, &d.ring) || args_parse(w, host_drain_options, &d))
		return STATUS_USAGE;
	stop_catch();
	d.deadline = deadline_set(stop_deadline(d.timeout));
	if (check_member(control_name(d.ring, control), &d, &functions) ||
	    (functions && move_instances(&d)))
		return STATUS_FAILED;

	d.jobs_deadline = d.timeout < 0 ? stop_deadline(JOBS_TIMEOUT_NS) : d.deadline;
	if (d.force)
		d.jobs_deadline = stop_deadline(0);
	return host_drain_leave(&d) ?: functions ? wait_until_left(control, &d) : STATUS_OK;
}
