// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * ringctl shutdown: the steps that the systemd units run when the machine shuts down
 *
 *	announce  |------------------------------------------------------------|
 *	          functions |-------|  agents and keepers stop  jobs |--|  rings |--|  ringd stops
 *
 * With dynamic quorum, a host that leaves a ring no longer votes. If all hosts left, the ring could
 * restart only with the last one. With quorum majority, most of them could not leave. So a host
 * leaves only if no other host has announced a shutdown. The announcement is a service, which all
 * hosts see and which disappears with its process.
 */
#include <stdlib.h>
#include <string.h>

#include <dmring.h>
#include <libmnl/libmnl.h>
#include <linux/dmring_netlink.h>

#include "common/cli/deadline.h"
#include "common/client/attach.h"
#include "common/client/shutdown.h"
#include "common/netlink/genl.h"
#include "common/netlink/ring-list.h"
#include "common/proto/ringd-client.h"
#include "common/util/nanoseconds.h"
#include "common/util/signals.h"
#include "ringctl.h"

#define POLL_MS		250
#define LISTEN_NS	5000000000LL	/* hosts that are shut down together do not start at once */
#define TIMEOUT_NS	20000000000LL	/* default of "jobs" and "rings" */
#define STAYS		"this host does not leave its rings"

/**
 * struct announcements - the announcements on one ring
 * @own: this host has made one
 * @other: the node ID of another host that has made one, or 0
 */
struct announcements {
	const struct shutdown_ring *ring;
	bool own;
	__u32 other;
};

/* The member stays attached until the process exits. */
static int announce_on(const char *name)
{
	struct dmring *r;
	int ret;

	if (client_attach(&r, name, DMRING_SEND_ONLY | DMRING_CALLS))
		return STATUS_FAILED;
	ret = dmring_offer_start(r, DMRING_SERVICE_SHUTDOWN, NULL);
	return ret ? client_rejected("announcing the shutdown", ret) : STATUS_OK;
}

static int announce(struct args *w)
{
	struct shutdown_ring *rings, *ring;
	int status = args_end(w);

	rings = status ? NULL : shutdown_list_rings();
	if (!rings)
		return status ?: STATUS_FAILED;
	stop_catch();
	for (ring = rings; *ring->name; ring++)
		status |= announce_on(ring->name);
	while (*rings->name && ringd_is_running() && !stop_poll(-1, 0, POLL_MS))
		;
	free(rings);
	return status;
}

static int move_functions(struct args *w)
{
	return run_exec("shutdown", "functions", w);
}

static int finish_jobs(struct args *w)
{
	__s64 timeout = TIMEOUT_NS;

	if (args_parse(w, shutdown_options, &timeout))
		return STATUS_USAGE;

	/* The stop of the host waits for this command. */
	log_queue_start();
	stop_catch();
	if (host_jobs_finish(deadline_set(stop_deadline(timeout))))
		return log_err("this host stops without its jobs, which may be lost");
	return STATUS_OK;
}

static void note_service(const struct nlattr *nest, void *arg)
{
	const struct nlattr *name = attr_find(nest, DMRING_A_SERVICE_NAME);
	const struct nlattr *node = attr_find(nest, DMRING_A_SERVICE_NODE);
	struct announcements *a = arg;

	if (!name || !node || strcmp(mnl_attr_get_str(name), DMRING_SERVICE_SHUTDOWN))
		return;
	if (mnl_attr_get_u32(node) == a->ring->node)
		a->own = true;
	else
		a->other = mnl_attr_get_u32(node);
}

static void forget_own(void *arg)
{
	((struct announcements *)arg)->own = false;
}

static int read_announcements(const struct shutdown_ring *ring, struct announcements *a)
{
	char buf[NL_REQUEST_SIZE];

	*a = (struct announcements){ .ring = ring };
	request_get(buf, DMRING_CMD_SERVICE_GET, NLM_F_DUMP, DMRING_A_SERVICE, ring->name);
	return nl_dump((void *)buf, note_service, forget_own, a);
}

/* Sets *@other to another host that is shutting down, or to 0. */
static int find_other(const struct shutdown_ring *ring, __u32 *other)
{
	struct announcements a = { 0 };

	for (; *ring->name && !a.other; ring++)
		if (read_announcements(ring, &a))
			return STATUS_FAILED;
	*other = a.other;
	return STATUS_OK;
}

static int listen_for_others(const struct shutdown_ring *rings, __s64 deadline, __u32 *other)
{
	__s64 end = stop_deadline(LISTEN_NS);

	while (!find_other(rings, other)) {
		if (*other || !stop_ms_left(end))
			return STATUS_OK;
		if (!stop_ms_left(deadline) || stop_poll(-1, 0, POLL_MS))
			return log_err(STAYS ": %s while listening for other shutdowns",
				       stop_requested() ? "interrupted" : "timed out");
	}
	return STATUS_FAILED;
}

/* Two hosts that cannot see each other's announcements must not both leave. */
static int check_heard(const struct shutdown_ring *ring)
{
	struct announcements a;
	struct ring_health now;

	if (read_announcements(ring, &a) || rings_get_state(NULL, ring->name, &now))
		return STATUS_FAILED;
	if (!a.own)
		return log_err("cannot leave ring \"%s\": no shutdown was announced; see \"%s\"",
			       ring->name, "journalctl -u ringd-shutdown");
	if (now.state != DMRING_RING_CLOSED)
		return log_err("cannot leave ring \"%s\": %s", ring->name, now.why);
	return STATUS_OK;
}

/* The shutdown goes on in any case, so jobs get only half of the time. */
static int leave(const struct shutdown_ring *ring, __s64 deadline)
{
	struct host_drain d = {
		.ring = ring->name, .node = ring->node, .deadline = deadline, .found_ringd = true,
		.force = true,
		.jobs_deadline = stop_deadline(stop_ms_left(deadline) * NS_PER_MS / 2),
	};

	if (host_drain_leave(&d))
		return STATUS_FAILED;
	log_info("this host has left ring \"%s\"", ring->name);
	return STATUS_OK;
}

/* All checks come first, because a host leaves a ring and its control ring together. */
static int leave_unless_others_do(const struct shutdown_ring *rings, __s64 deadline)
{
	const struct shutdown_ring *ring;
	int status = STATUS_OK;
	__u32 other;

	if (listen_for_others(rings, deadline, &other))
		return STATUS_FAILED;
	if (other) {
		log_info(STAYS ", because host %u is shutting down too", other);
		return STATUS_OK;
	}
	for (ring = rings; *ring->name; ring++)
		if (check_heard(ring))
			return log_err(STAYS);
	for (ring = rings; *ring->name; ring++)
		status |= leave(ring, deadline);
	return status;
}

static int leave_rings(struct args *w)
{
	__s64 timeout = TIMEOUT_NS, deadline;
	struct shutdown_ring *rings;
	int status;

	if (args_parse(w, shutdown_options, &timeout))
		return STATUS_USAGE;
	stop_catch();
	deadline = deadline_set(stop_deadline(timeout));
	rings = shutdown_list_rings();
	if (!rings)
		return STATUS_FAILED;
	status = *rings->name ? leave_unless_others_do(rings, deadline) : STATUS_OK;
	free(rings);
	return status;
}

const struct verb shutdown_verbs[] = {
	VERB("announce", "", announce,
	     .help = "Tell the other hosts that this host is shutting down, until a signal\n"
		     "arrives. The systemd units run all \"shutdown\" commands by themselves.",
	     .example = "ringctl shutdown announce"),
	VERB("functions", "", move_functions, .options = shutdown_options,
	     .help = "Move this host's instances of functions to other hosts.",
	     .example = "ringctl shutdown functions timeout 2min"),
	VERB("jobs", "", finish_jobs, .options = shutdown_options,
	     .help = "Accept no further jobs on any ring, and wait for the unfinished ones.",
	     .example = "ringctl shutdown jobs timeout 1min"),
	VERB("rings", "", leave_rings, .options = shutdown_options,
	     .help = "Leave all rings, unless another host is shutting down too.",
	     .example = "ringctl shutdown rings timeout 30s"),
	{ }
};
