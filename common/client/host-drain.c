// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl host drain": orderly removal of a host from a ring, through ringd */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "common/cli/deadline.h"
#include "common/proto/functions.h"
#include "common/proto/json-parse.h"
#include "common/proto/ringd-client.h"
#include "common/util/signals.h"
#include "shutdown.h"

#define POLL_MS		200
#define NOTICE_DELAY_NS	2000000000LL	/* then the reasons for the delay are logged, once */

const struct arg_spec host_drain_options[] = {
	ARG("node", args_set_u32, offsetof(struct host_drain, node), .value = "ID",
	    .help = "the host to drain (default: this host)"),
	ARG("timeout", args_set_seconds, offsetof(struct host_drain, timeout),
	    .help = "stop waiting after this time"),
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

static int stopped_waiting(const char *reason, const char *ring, __u32 node)
{
	return log_err("%s waiting for host %u to leave ring \"%s\"; %s", reason, node, ring,
		       "the drain continues in the background");
}

static int wait_until_left(const char *ring, struct host_drain *d)
{
	__s64 notice = stop_deadline(NOTICE_DELAY_NS);
	struct json_object *response;
	bool in_view;

	while ((response = request(d, "show", ring, 0))) {
		in_view = is_in_view(response, d);
		if (in_view && notice && !stop_ms_left(notice)) {
			log_delay_reasons(response);
			notice = 0;
		}
		json_object_put(response);
		if (!in_view)
			return STATUS_OK;
		if (!stop_ms_left(d->deadline))
			return stopped_waiting("timed out", ring, d->node);
		if (stop_poll(-1, 0, POLL_MS))
			return stopped_waiting("interrupted while", ring, d->node);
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
	struct json_object *response = request(d, "drain", d->ring, d->node), *like;
	int status = response ? wait_until_left(d->ring, d) : STATUS_FAILED;
	size_t i;

	for (i = 0; !status && (like = field_item(response, "likes", i)); i++)
		status = wait_until_left(json_object_get_string(like) ?: "", d);
	json_object_put(response);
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
	return host_drain_leave(&d) ?: functions ? wait_until_left(control, &d) : STATUS_OK;
}
