// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl host live" and "ringctl host ready": the probes for orchestrators */
#include <string.h>

#include "common/cli/deadline.h"
#include "common/health/probe.h"
#include "common/util/signals.h"
#include "ringctl.h"

#define ATTEMPT_NS	4000000000LL	/* then dmring-host counts as hung */

/* @ring: NULL for all. @timeout: in ns, or negative for one attempt */
struct readiness {
	const char *ring;
	__s64 timeout;
};

const struct arg_spec probes_ready_options[] = {
	ARG("ring", args_set_text, offsetof(struct readiness, ring), .value = "NAME",
	    .help = "check only this ring"),
	ARG("timeout", args_set_seconds, offsetof(struct readiness, timeout),
	    .help = "wait this long for the host to become ready"),
	{ }
};

/* While the daemon starts, each attempt logs the same error. */
static bool is_new_message(const char *line)
{
	static char last[ERRMSG_SIZE];
	bool is_new = strcmp(line, last);

	snprintf(last, sizeof(last), "%s", line);
	return is_new;
}

int probes_live(struct args *w)
{
	char why[ERRMSG_SIZE];

	if (args_end(w))
		return STATUS_USAGE;

	deadline_set(stop_deadline(ATTEMPT_NS));
	return probe_live(request_dump, why) ? log_err("not live: %s", why) : STATUS_OK;
}

int probes_ready(struct args *w)
{
	struct readiness asked = { .timeout = -1 };
	char why[ERRMSG_SIZE];
	struct retry retry;

	if (args_parse(w, probes_ready_options, &asked))
		return STATUS_USAGE;

	retry = retry_until(stop_deadline(asked.timeout));
	deadline_set(stop_deadline(asked.timeout < 0 ? ATTEMPT_NS : asked.timeout));
	log_set_hook(is_new_message);

	while (probe_ready(request_dump, asked.ring, why))
		if (!retry_pause(&retry, why))
			return log_err("not ready: %s", why);
	return STATUS_OK;
}
