// SPDX-License-Identifier: GPL-2.0-or-later
/* "ringctl module reload": what the module forgets when it is unloaded */
#include <fcntl.h>
#include <sched.h>
#include <string.h>
#include <unistd.h>

#include <json-c/json.h>

#include "common/conf/plan.h"
#include "common/netlink/genl.h"
#include "common/proto/ringd-client.h"
#include "common/util/signals.h"
#include "reload.h"

#define RETRY_US	50000
#define DECLARE_AGAIN	", and repeat each \"ringctl service reserve\" and \"group add\" for it"

/* ringd also adopts the network rings that "ringctl up" has created. */
static bool is_managed(const struct ring *ring)
{
	const char *origin = attr_find_str(ring->nest, DMRING_A_RING_CONF) ?: "";
	struct json_object *response;
	char *error;

	if (!strncmp(origin, ORIGIN_RINGD, strlen(ORIGIN_RINGD)))
		return ringd_is_running();

	if (ringd_request("show", ring->name, 0, &response, &error)) {
		free(error);
		return false;
	}
	json_object_put(response);
	return true;
}

int saved_read(struct saved *s)
{
	if (rings_read(&s->rings))
		return STATUS_FAILED;

	for (struct ring *ring = s->rings.first; ring; ring = ring->next)
		ring->managed = is_managed(ring);
	return namespaces_read(&s->namespaces);
}

typedef int (*rings_fn)(const struct rings *rings, const char *netns);

static int visit_namespace(const struct namespace *ns, rings_fn fn)
{
	struct rings rings = { 0 };
	int status;

	if (setns(ns->fd, CLONE_NEWNET))
		return log_err("cannot look for rings in %s: %m", ns->path);

	status = rings_read(&rings);
	if (rings.first)
		status |= fn(&rings, ns->path);
	rings_free(&rings);
	return status;
}

/* Calls @fn in each other namespace that has rings of its own. */
static int visit_namespaces(const struct saved *s, rings_fn fn)
{
	int own = open(NETNS_OWN, O_RDONLY | O_CLOEXEC), status = STATUS_OK;

	if (own < 0)
		return log_err("cannot open " NETNS_OWN ": %m");

	for (const struct namespace *ns = s->namespaces; ns; ns = ns->next)
		if (!ns->is_container)
			status |= visit_namespace(ns, fn);

	if (setns(own, CLONE_NEWNET))
		exit(log_err("cannot return to this network namespace: %m"));
	close(own);
	return status;
}

static int reject_rings(const struct rings *rings, const char *netns)
{
	return log_err("ring \"%s\" of the network namespace %s would be deleted",
		       rings->first->name, netns);
}

int saved_check(const struct saved *s)
{
	int status = visit_namespaces(s, reject_rings);

	for (const struct namespace *ns = s->namespaces; ns; ns = ns->next)
		if (!ns->path) {
			log_err("the container with inode %u would lose its access: it has neither a process nor a name",
				ns->inode);
			status = STATUS_FAILED;
		}

	for (const struct ring *ring = s->rings.first; ring; ring = ring->next)
		if (ring->peers && !ring->managed) {
			log_err("no ringd manages ring \"%s\", so its other hosts would wait until you install a new view",
				ring->name);
			status = STATUS_FAILED;
		}
	return status;
}

/* Returns 0 or a negative errno. */
static int try_on_ring(__u8 cmd, const struct ring *ring)
{
	char buf[NL_REQUEST_SIZE];
	struct nl *nl = nl_open();
	int err;

	request_get(buf, cmd, 0, DMRING_A_RING, ring->name);
	err = nl ? nl_try(nl, (void *)buf, NULL, NULL) : -ENODEV;
	nl_close(nl);
	return err;
}

/* The administrator's command for "stop" may have deleted a ring already. */
static int delete_rings(const struct rings *rings, const char *netns)
{
	for (const struct ring *ring = rings->first; ring; ring = ring->next) {
		int err = try_on_ring(DMRING_CMD_RING_DEL, ring);

		if (err && err != -ENOENT)
			return log_err("cannot delete ring \"%s\" of %s: %s", ring->name, netns,
				       strerror(-err));
	}
	return STATUS_OK;
}

int saved_delete_rings(const struct saved *s)
{
	if (visit_namespaces(s, delete_rings))
		return STATUS_FAILED;

	return delete_rings(&s->rings, "this host");
}

/* Frees @plan. */
static int roll_back(struct plan *plan)
{
	int status = STATUS_OK;

	for (const struct step *step = plan->last; !status && step; step = step->prev)
		if (step->undo)
			status = nl_do(step->undo, NULL, NULL);
	plan_free(plan);
	return status;
}

static int restore_ring(const struct ring *ring)
{
	struct plan deletion = { 0 };

	if (!try_on_ring(DMRING_CMD_RING_GET, ring))
		return STATUS_OK;

	plan_delete_ring(&deletion, ring);
	return roll_back(&deletion) ? log_err("cannot restore ring \"%s\"", ring->name) : STATUS_OK;
}

int saved_restore(const struct saved *s)
{
	int status = STATUS_OK;

	for (const struct namespace *ns = s->namespaces; ns; ns = ns->next)
		if (ns->is_container && ns->path)
			status |= namespaces_change(DMRING_CMD_CONTAINER_ADD, ns->fd);

	for (const struct ring *ring = s->rings.first; ring; ring = ring->next)
		if (!ring->managed)
			status |= restore_ring(ring);
	return status;
}

/* No signal ends this wait, because any user could then offer the reserved names. */
static int restore_managed(const struct ring *ring, __s64 deadline)
{
	struct plan manual = { 0 };

	plan_keep_manual(&manual, ring);
	while (try_on_ring(DMRING_CMD_RING_GET, ring)) {
		if (!stop_ms_left(deadline)) {
			log_err("ringd has not created ring \"%s\"; see \"ringctl health\"%s",
				ring->name, manual.first ? DECLARE_AGAIN : "");
			plan_free(&manual);
			return STATUS_FAILED;
		}
		usleep(RETRY_US);
	}
	return roll_back(&manual);
}

int saved_restore_managed(const struct saved *s, __s64 deadline)
{
	int status = STATUS_OK;

	for (const struct ring *ring = s->rings.first; ring; ring = ring->next)
		if (ring->managed)
			status |= restore_managed(ring, deadline);
	return status;
}

void saved_free(struct saved *s)
{
	rings_free(&s->rings);
	namespaces_free(s->namespaces);
}
