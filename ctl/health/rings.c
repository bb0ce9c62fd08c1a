// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl health": rings, hosts and links */
#include <stdlib.h>
#include <string.h>
#include <linux/netlink.h>

#include "common/conf/config.h"
#include "common/netlink/genl.h"
#include "common/netlink/host.h"
#include "common/proto/functions.h"
#include "common/proto/ringd-client.h"
#include "common/util/alloc.h"
#include "health.h"

#define RINGD_MS	2000
#define RINGD_HANGS	"ringd does not answer"

static bool ringd_hangs;

static bool is_selected(const char *name, const char *only)
{
	char control[DMRING_NAME_SIZE];

	return !only || !strcmp(name, only) || !strcmp(name, control_name(only, control));
}

/* Only the first request waits for a ringd that hangs. */
static int request(const char *what, const char *ring, struct json_object **response, char **why)
{
	int err;

	if (!ringd_hangs) {
		err = ringd_request_within(what, ring, 0, RINGD_MS, response, why);
		if (err != -ETIMEDOUT && err != -EAGAIN)
			return err;

		free(*why);
		ringd_hangs = true;
	}

	*why = strcpy(must_alloc(sizeof(RINGD_HANGS)), RINGD_HANGS);
	return -ETIMEDOUT;
}

static int ask_ringd(const char *ring, struct json_object **response, char **why)
{
	return request("show", ring, response, why);
}

static void check_exists(struct json_object *report, const char *name, const char *hint)
{
	struct subject s = { .kind = "ring", .name = name };

	if (report_find_ring(report, name))
		return;
	s.ring = report_add_ring(report, name);
	report_problem(report, &s, UNAVAILABLE, hint, "ring \"%s\" does not exist", name);
}

static void check_configured(struct json_object *report, const struct conf_ring *ring)
{
	char control[DMRING_NAME_SIZE];

	check_exists(report, ring->name, conf_is_network(ring) ? SEE_RINGD :
		     "run \"systemctl reload-or-restart dmring\", or reload ringd");
	if (ring->functions)
		check_exists(report, control_name(ring->name, control), SEE_RINGD);
}

/* Whether $DMRING_RUN_DIR has state files of ringd, but this host has no network ring */
static bool lacks_stored_rings(struct json_object *report)
{
	const char *path = getenv("DMRING_RUN_DIR");
	struct json_object *ring;

	report_for_each(ring, report, "rings")
		if (field_number(ring, "node"))
			return false;
	return path && ringd_count_states(path) > 0;
}

/* ringd tells only its own user and root. */
static void check_failures(struct json_object *report, const struct conf *conf, const char *only)
{
	const struct subject ringd = { .kind = "program", .name = "ringd" };
	struct json_object *response, *rings;
	char *why;
	int err = request("failures", "", &response, &why);

	if (err) {
		if (err == -EACCES && !conf->first)
			report_unchecked(report, "missing rings");
		else if (!only && lacks_stored_rings(report))
			report_problem(report, &ringd, UNAVAILABLE,
				       "start ringd; if it is no longer used, delete $DMRING_RUN_DIR/*.state",
				       "the network rings do not exist: %s", why);
		else if (ringd_hangs)
			report_problem(report, &ringd, DEGRADED, SEE_PAUSED, "%s", why);
		free(why);
		return;
	}
	rings = field(response, "rings", json_type_object);
	if (rings) {
		json_object_object_foreach(rings, name, cause)
			if (is_selected(name, only))
				check_exists(report, name, json_object_get_string(cause) ?: "");
	}
	json_object_put(response);
}

/* health_check_ring() has asked ringd only about network rings. Local ones need no ringd. */
static void check_local_rejections(struct json_object *report)
{
	struct json_object *response, *status, *ring;
	char *why;

	if (request("rings", "", &response, &why)) {
		free(why);
		return;
	}

	report_for_each(status, response, "rings") {
		ring = report_find_ring(report, field_text(status, "name"));
		if (ring && !field_number(ring, "node"))
			health_check_rejection(report, ring, status);
	}
	json_object_put(response);
}

static void report_no_host(struct json_object *report)
{
	const struct subject module = { .kind = "module", .name = "dmring" };
	const struct subject daemon = { .kind = "program", .name = "dmring-host" };

	if (host_socket())
		report_problem(report, &daemon, UNAVAILABLE,
			       "start it, or unset DMRING_HOST to use the kernel module",
			       "cannot read the rings from dmring-host");
	else
		report_problem(report, &module, UNAVAILABLE,
			       "run \"modprobe dmring\", or set DMRING_HOST to use dmring-host",
			       "cannot read the rings from the kernel");
}

/* Base rings come first, so that the problems of the other rings can be compared with theirs. */
static void check_all(struct json_object *report, struct json_object *list, const char *only)
{
	struct json_object *shown;
	const char *name;
	size_t i;
	int pass;

	for (pass = 0; pass < 2; pass++) {
		for (i = 0; (shown = json_object_array_get_idx(list, i)); i++) {
			name = field_text(shown, "name");
			if ((name_is_control(name) || *field_text(shown, "like")) == pass &&
			    is_selected(name, only))
				health_check_ring(report, shown, ask_ringd);
		}
	}
}

void check_rings(struct json_object *report, const struct conf *conf, const char *only)
{
	struct out out = { .fields = fields_ring };
	const struct conf_ring *ring;
	char buf[NL_REQUEST_SIZE];

	request_get(buf, DMRING_CMD_RING_GET, 0, DMRING_A_RING, NULL);
	if (nl_dump((void *)buf, out_add, out_restart, &out))
		report_no_host(report);
	else
		check_all(report, out.list, only);
	json_object_put(out.list);
	check_local_rejections(report);
	check_failures(report, conf, only);
	for (ring = conf->first; ring; ring = ring->next)
		if (ring->nest && is_selected(ring->name, only))
			check_configured(report, ring);
	if (only)
		check_exists(report, only, "\"ringctl ring show\" lists the rings");
}

bool views_have_changed(struct json_object *report)
{
	struct out out = { .fields = fields_ring };
	struct json_object *shown, *ring;
	bool changed;
	size_t i;

	changed = request_dump(DMRING_CMD_RING_GET, DMRING_A_RING, NULL, out_add, out_restart,
			       &out);
	for (i = 0; !changed && (shown = json_object_array_get_idx(out.list, i)); i++) {
		ring = report_find_ring(report, field_text(shown, "name"));
		changed = ring && field_number(ring, "view") != field_number(shown, "view");
	}

	json_object_put(out.list);
	return changed;
}

void check_bootstrap(struct json_object *report)
{
	struct json_object *ring;

	report_for_each(ring, report, "rings")
		if (field(ring, "replicas", json_type_int))
			health_warn_bootstrap(report, ring);
}
