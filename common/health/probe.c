// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Liveness and readiness of this host
 *
 * Both work without ringd: local rings need none, and an application's container cannot reach it.
 */
#include <stdlib.h>

#include <dmring.h>

#include "common/cli/deadline.h"
#include "common/netlink/attr.h"
#include "common/proto/ringd-client.h"
#include "health.h"
#include "probe.h"

#define RINGD_READY_MS	1500
#define RINGD_LIVE_MS	3000
#define NO_QUORUM	"ring \"%s\" has no quorum on this host"

/**
 * struct lookup - the search for a ring in a dump
 * @name: its name
 * @shown: the ring as in "ringctl -j ring show", or NULL
 * @hidden: this user may not see its statuses
 */
struct lookup {
	const char *name;
	struct json_object *shown;
	bool hidden;
};

static void forget_ring(void *arg)
{
	struct lookup *l = arg;

	json_object_put(l->shown);
	l->shown = NULL;
}

static void note_ring(const struct nlattr *nest, void *arg)
{
	const char *name = attr_find_str(nest, DMRING_A_RING_NAME);
	struct lookup *l = arg;

	if (!name || l->shown || strcmp(name, l->name))
		return;

	l->shown = out_object(fields_ring, nest);
	l->hidden = attr_find(nest, DMRING_A_RING_HIDDEN);
}

static int look_up(request_dump_fn dump, struct lookup *l, char *why)
{
	if (!dump(DMRING_CMD_RING_GET, DMRING_A_RING, NULL, note_ring, forget_ring, l))
		return 0;

	forget_ring(l);
	return errmsg_set(why, -EIO, "cannot read the rings from %s",
			  dmring_host() ? "dmring-host" : "the kernel");
}

/* *@status is NULL after a failure. */
static int ask_ringd(int ms, struct json_object **status)
{
	char *error;
	int err = ringd_request_within("rings", "", 0, ms, status, &error);

	if (err) {
		free(error);
		*status = NULL;
	}
	return err;
}

/* A ringd that has exited is restarted by its supervisor, but one that hangs is not. */
int probe_live(request_dump_fn dump, char *why)
{
	struct json_object *status;
	int err = look_up(dump, &(struct lookup){ .name = "" }, why);

	if (err)
		return err;

	err = ask_ringd(RINGD_LIVE_MS, &status);
	json_object_put(status);
	if (err == -ETIMEDOUT || err == -EAGAIN)
		return errmsg_set(why, err, "ringd does not respond");
	return 0;
}

static bool has_lease(const char *ring)
{
	const struct dmring_opts opts = {
		.size = sizeof(opts), .flags = DMRING_SEND_ONLY | DMRING_UNWILLING,
		.timeout_ms = deadline_timeout_ms(),
	};
	struct dmring *r;
	int err;

	if (dmring_attach(&r, ring, &opts))
		return false;

	err = dmring_quorum_get(r, NULL);
	dmring_detach(r);
	return !err;
}

/* The links are down during each view change, on all hosts at once. The lease outlasts that. */
static int check_quorum(const struct lookup *l, struct json_object *configured, char *why)
{
	const char *state = field_text(l->shown, "state");

	if (!strcmp(state, names_state[DMRING_RING_UP]) ||
	    !strcmp(state, names_state[DMRING_RING_CLOSED]) || has_lease(l->name))
		return 0;

	if (*field_text(configured, "stall"))
		return errmsg_set(why, -ENOLINK, NO_QUORUM ": %s; %s", l->name,
				  field_text(configured, "stall"), field_text(configured, "hint"));
	return errmsg_set(why, -ENOLINK, NO_QUORUM, l->name);
}

/* A rolling restart must not stop the next keeper before this host's keeper has the table. */
static int check_table(request_dump_fn dump, const struct lookup *l, bool has_keeper, char *why)
{
	__u32 node = field_number(l->shown, "node");
	struct table_census census;
	unsigned int i;

	/* A user who cannot read the ring cannot use its table, but may wait for its keeper. */
	if (l->hidden || (field_flag(l->shown, "unreadable") && !has_keeper))
		return 0;
	if (table_census_take_with(dump, l->name, &census))
		return errmsg_set(why, -EIO, "cannot read the statuses of ring \"%s\"", l->name);

	for (i = 0; i < census.keepers; i++)
		has_keeper |= census.keeper[i].node == node;

	if (table_census_awaits_keepers(&census) ||
	    (has_keeper && !table_census_is_kept_on(&census, node)))
		return errmsg_set(why, -EAGAIN, "table \"%s\" is not loaded on this host", l->name);
	return 0;
}

/*
 * A new ring or table needs the other voters, but a rolling restart gives it to the next voter only
 * when this one is ready. A table that some host has loaded is not new.
 */
static bool awaits_rollout(request_dump_fn dump, const char *ring, struct json_object *configured)
{
	struct table_census census;

	if (!field_flag(configured, "rollout"))
		return false;
	if (table_census_take_with(dump, ring, &census))
		return false;

	return !census.loaded;
}

/* @configured: the ring's entry in ringd's response, or NULL */
static int check_ring(request_dump_fn dump, const char *ring, struct json_object *configured,
		      char *why)
{
	struct lookup l = { .name = ring };
	int err;

	if (field_flag(configured, "drained"))
		return errmsg_set(why, -ESHUTDOWN, "this host is drained from ring \"%s\"", ring);

	err = look_up(dump, &l, why);
	if (err)
		return err;
	if (!l.shown)
		return errmsg_set(why, -ENOENT, "ring \"%s\" does not exist", ring);

	err = check_quorum(&l, configured, why);
	if (!err)
		err = check_table(dump, &l, field_flag(configured, "table"), why);
	forget_ring(&l);
	return err && awaits_rollout(dump, ring, configured) ? 0 : err;
}

/* Has a ringd been started here, which now hangs or has crashed? */
static bool is_silent(int err)
{
	return err == -ETIMEDOUT || err == -EAGAIN || err == -ECONNRESET || err == -ECONNREFUSED;
}

/*
 * Returns a new list of objects with a "name": ringd's rings, or else the existing ones. Returns
 * NULL if ringd is silent, because only ringd knows of missing rings and keepers, and of a drain.
 */
static struct json_object *list_rings(request_dump_fn dump)
{
	struct out out = { .fields = fields_ring };
	struct json_object *status;
	int err = ask_ringd(RINGD_READY_MS, &status);

	if (is_silent(err))
		return NULL;

	if (!err)
		out.list = json_object_get(field(status, "rings", json_type_array));
	json_object_put(status);

	if (!out.list && dump(DMRING_CMD_RING_GET, DMRING_A_RING, NULL, out_add, out_restart, &out))
		out_restart(&out);
	return out.list;
}

/* ringd waits for the daemon, so a stopped daemon silences it too. */
static int explain_silence(char *why)
{
	if (dmring_host_stopped(dmring_host()))
		return errmsg_set(why, -ETIMEDOUT, HOST_STOPPED);
	return errmsg_set(why, -ETIMEDOUT, "ringd does not respond");
}

int probe_ready(request_dump_fn dump, const char *only, char *why)
{
	struct json_object *all = list_rings(dump), *ring;
	size_t i, checked = 0;
	const char *name;
	int err = 0;

	if (!all)
		return explain_silence(why);

	for (i = 0; !err && (ring = json_object_array_get_idx(all, i)); i++) {
		name = field_text(ring, "name");
		if (only ? strcmp(name, only) : name_is_control(name))
			continue;

		err = check_ring(dump, name, ring, why);
		checked++;
	}
	json_object_put(all);

	if (checked)
		return err;
	return only ? check_ring(dump, only, NULL, why) : errmsg_set(why, -ENOENT, "found no ring");
}
