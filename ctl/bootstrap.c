// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl ring bootstrap": the order to found a ring that has "bootstrap manual" */
#include <stdlib.h>

#include <json-c/json.h>

#include "common/cli/deadline.h"
#include "common/proto/json-parse.h"
#include "common/proto/ringd-client.h"
#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "ringctl.h"

#define DEFAULT_TIMEOUT	(60 * NS_PER_S)
#define REPEAT_MS	200

/**
 * struct progress - ringd's last response
 * @exists: the ring exists
 * @wait_reason: what the first view waits for
 */
struct progress {
	bool exists;
	char wait_reason[ERRMSG_SIZE];
};

const struct arg_spec bootstrap_options[] = {
	ARG("timeout", args_set_seconds, 0, .help = "wait at most this long (default 60 s)"),
	{ }
};

static int send_order(const char *ring, struct progress *p)
{
	struct json_object *response, *waits;
	const char *reason;
	char *error;

	if (ringd_request("bootstrap", ring, 0, &response, &error)) {
		log_err("%s", error);
		free(error);
		return STATUS_FAILED;
	}

	waits = ringd_status_waits(response);
	reason = json_object_get_string(json_object_array_get_idx(waits, 0));
	snprintf(p->wait_reason, sizeof(p->wait_reason), "%s", reason ?: "the ring is forming");
	p->exists = field_flag(response, "exists");

	json_object_put(waits);
	json_object_put(response);
	return STATUS_OK;
}

/* ringd forgets an order that is not repeated, so a failed command cannot found a ring later. */
static int repeat_order(const char *ring, __s64 deadline)
{
	struct progress p;

	do {
		if (stop_poll(-1, 0, REPEAT_MS))
			return log_err("interrupted while bootstrapping ring \"%s\"", ring);
		if (send_order(ring, &p))
			return STATUS_FAILED;
		if (p.exists)
			return STATUS_OK;
	} while (stop_ms_left(deadline));

	return log_err("timed out bootstrapping ring \"%s\": %s; see \"ringctl health\"", ring,
		       p.wait_reason);
}

int bootstrap_run(struct args *w)
{
	__s64 timeout = DEFAULT_TIMEOUT;
	struct progress p;
	const char *ring;

	if (args_ring(w, &ring) || args_parse(w, bootstrap_options, &timeout))
		return STATUS_USAGE;

	stop_catch();
	deadline_set(stop_deadline(timeout));
	if (send_order(ring, &p))
		return STATUS_FAILED;
	if (!p.exists)
		return repeat_order(ring, stop_deadline(timeout));

	log_info("ring \"%s\" already exists; nothing was changed", ring);
	return STATUS_OK;
}
