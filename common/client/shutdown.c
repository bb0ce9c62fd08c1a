// SPDX-License-Identifier: GPL-2.0-or-later
/* What the steps of "ringctl shutdown" share: the rings to leave, and the option "timeout" */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <json-c/json.h>

#include "common/netlink/ring-list.h"
#include "common/proto/ringd-client.h"
#include "shutdown.h"

const struct arg_spec shutdown_options[] = {
	ARG("timeout", args_set_seconds, 0,
	    .help = "give up after this time (default 60s for functions, otherwise 20s)"),
	{ }
};

/* Sets the name in @to if the ring qualifies. ringd rejects a ring that it does not manage. */
static int query_ring(const char *name, struct shutdown_ring *to)
{
	struct json_object *response;
	char *error;
	int err = ringd_request("show", name, 0, &response, &error);

	if (err) {
		err = err == -EINVAL || ringd_is_missing(err) ? STATUS_OK : log_err("%s", error);
		free(error);
		return err;
	}
	to->node = json_object_get_int64(json_object_object_get(response, "node"));
	to->is_needed = json_object_get_boolean(json_object_object_get(response, "needed"));
	if (host_drain_count_in_view(response, to->node) &&
	    host_drain_count_in_view(response, 0) > 1)
		snprintf(to->name, sizeof(to->name), "%s", name);
	json_object_put(response);
	return STATUS_OK;
}

static struct shutdown_ring *select_rings(const struct rings *all)
{
	struct shutdown_ring *rings, *next;
	const struct ring *ring;
	size_t count = 0;

	for (ring = all->first; ring; ring = ring->next)
		count++;
	rings = must_alloc((count + 1) * sizeof(*rings));
	for (ring = all->first, next = rings; ring; ring = ring->next, next += !!*next->name) {
		if (query_ring(ring->name, next)) {
			free(rings);
			return NULL;
		}
	}
	return rings;
}

/* The kernel lists the rings, because dmring.conf may have changed since ringd read it. */
struct shutdown_ring *shutdown_list_rings(void)
{
	struct shutdown_ring *rings;
	struct rings all = { 0 };

	rings = rings_read(&all) ? NULL : select_rings(&all);
	rings_free(&all);
	return rings;
}

const struct shutdown_ring *shutdown_find_ring(const struct shutdown_ring *rings, const char *name)
{
	for (; *rings->name; rings++)
		if (!strcmp(rings->name, name))
			return rings;
	return NULL;
}
