// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl shutdown functions": moving this host's instances before the machine shuts down */
#include <stdlib.h>

#include "common/client/shutdown.h"
#include "common/proto/functions.h"
#include "common/util/signals.h"
#include "cli.h"

/* A ring without a quorum must not delay the shutdown for the whole timeout. */
#define OPEN_TIMEOUT_NS	10000000000LL

/**
 * struct departure - the drain of one ring
 * @agents: the number of agents at the start; 0 if there is nothing to wait for
 */
struct departure {
	struct session session;
	__u32 node;
	unsigned int agents;
};

static int begin(struct departure *d, const struct shutdown_ring *ring, __s64 deadline)
{
	__s64 open_by = stop_deadline(OPEN_TIMEOUT_NS);
	int status;

	session_init(&d->session, ring->name);
	d->node = ring->node;
	d->session.deadline = MIN(deadline, open_by);
	status = drain_begin_shutdown(&d->session, d->node, &d->agents);
	d->session.deadline = deadline;
	return status;
}

/* All drains begin before the first wait, so that the rings move their instances in parallel. */
static int drain_rings(const struct shutdown_ring *rings, struct departure *all, __s64 deadline)
{
	const struct shutdown_ring *ring;
	struct departure *d, *end = all;
	char control[DMRING_NAME_SIZE];
	int status = STATUS_OK;

	for (ring = rings; *ring->name; ring++)
		if (shutdown_find_ring(rings, control_name(ring->name, control)))
			status |= begin(end++, ring, deadline);
	for (d = all; d < end; d++)
		if (d->agents)
			status |= drain_finish_shutdown(&d->session, d->node, d->agents);
	for (d = all; d < end; d++)
		session_close(&d->session);
	return status;
}

int shutdown_move_instances(__s64 deadline)
{
	struct shutdown_ring *rings = shutdown_list_rings();
	struct departure *all;
	size_t count = 0;
	int status;

	if (!rings)
		return STATUS_FAILED;
	while (*rings[count].name)
		count++;
	all = g_new0(struct departure, count + 1);
	status = drain_rings(rings, all, deadline);
	g_free(all);
	free(rings);
	return status;
}
