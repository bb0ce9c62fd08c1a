// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl host": showing, removing and draining the hosts of a ring that ringd manages */
#include <stdlib.h>

#include <json-c/json.h>

#include "common/client/shutdown.h"
#include "common/proto/ringd-client.h"
#include "ringctl.h"

static int log_and_free(char *error)
{
	int status = log_err("%s", error);

	free(error);
	return status;
}

static int host_show(struct args *w)
{
	struct out out = { .fields = ringd_status_host_fields, .columns = true };
	struct json_object *response;
	const char *ring;
	char *error;

	if (args_ring(w, &ring) || args_end(w))
		return STATUS_USAGE;
	if (ringd_request("show", ring, 0, &response, &error))
		return log_and_free(error);
	out.list = ringd_status_hosts(response);
	json_object_put(response);
	return out_end(&out);
}

static const struct arg_spec remove_options[] = {
	ARG("node", args_set_u32, 0, .required = true, .value = "ID",
	    .help = "the host to remove"),
	{ }
};

static int host_remove(struct args *w)
{
	struct json_object *response;
	const char *ring;
	char *error;
	__u32 node;

	if (args_ring(w, &ring) || args_parse(w, remove_options, &node))
		return STATUS_USAGE;
	if (ringd_request("remove", ring, node, &response, &error))
		return log_and_free(error);
	json_object_put(response);
	return STATUS_OK;
}

/* ringctl-run repeats the whole command. A pending SIGINT or SIGTERM survives the exec. */
static int delegate_drain(const struct host_drain *d)
{
	return run_exec("host", "drain", &d->args);
}

static int host_drain(struct args *w)
{
	return host_drain_run(w, delegate_drain);
}

const struct verb host_verbs[] = {
	VERB("show", "NAME", host_show,
	     .help = "Show the hosts of the ring NAME and their states, as ringd knows them.",
	     .example = "ringctl host show fleet"),
	VERB("remove", "NAME", host_remove, .options = remove_options,
	     .help = "Remove an unreachable host, so that the quorum no longer counts it. Make\n"
		     "sure that the host is shut down, or the result is a split brain.",
	     .example = "ringctl host remove fleet node 3"),
	VERB("drain", "NAME", host_drain, .options = host_drain_options,
	     .help = "Move a host's functions away, finish its jobs, and take it off the ring.",
	     .example = "ringctl host drain fleet timeout 2min"),
	VERB("live", "", probes_live,
	     .help = "Exit with 0 if this host's programs respond: a liveness probe.",
	     .example = "ringctl host live"),
	VERB("ready", "", probes_ready, .options = probes_ready_options,
	     .help = "Exit with 0 if programs on this host can use its rings and tables,\n"
		     "even if other hosts are down: a readiness probe.",
	     .example = "ringctl host ready timeout 30s"),
	{ }
};
