// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Finishing the jobs on all rings of this host, before the rings end
 *
 * This needs no ringd, so it also covers the rings that nobody drains. A queue group keeps making
 * jobs. So the wait ends when each service has ended as many jobs as it had at first, and no worker
 * on this host has one.
 */
#include <errno.h>

#include <libmnl/libmnl.h>

#include "common/health/health.h"
#include "common/health/jobs.h"
#include "common/health/service-stats.h"
#include "common/netlink/ring-list.h"
#include "common/util/signals.h"
#include "shutdown.h"

#define POLL_MS		50
#define NOTICE_DELAY_NS	2000000000LL

/* The module and the daemon of release 1.4 do not track jobs, and lack the command. */
static int set_drained(struct nl *nl, const char *ring, bool is_drained)
{
	char buf[NL_REQUEST_SIZE];
	struct nlattr *nest = request_begin(buf, DMRING_CMD_SENDERS_SET, 0, DMRING_A_SENDERS, ring);
	int err;

	mnl_attr_put_u8((void *)buf, DMRING_A_SENDERS_JOBS_DRAINED, is_drained);
	mnl_attr_nest_end((void *)buf, nest);

	err = nl_try(nl, (void *)buf, NULL, NULL);
	if (!err || err == -ENOENT || err == -EOPNOTSUPP)
		return STATUS_OK;
	return log_err("cannot %s the jobs of ring \"%s\": %s", is_drained ? "stop" : "resume",
		       ring, strerror(-err));
}

static int set_all_drained(const struct rings *rings, bool is_drained)
{
	struct nl *nl = nl_open();
	int status = STATUS_OK;

	if (!nl)
		return STATUS_FAILED;

	for (const struct ring *ring = rings->first; ring; ring = ring->next)
		status |= set_drained(nl, ring->name, is_drained);
	nl_close(nl);
	return status;
}

/* @first: an object with a member for each service that had jobs: its entry at that time */
static bool is_finished(struct json_object *first, struct json_object *service)
{
	struct service_stats now, before;

	service_stats_read(service, &now);
	service_stats_read(field(first, field_text(service, "service"), json_type_object), &before);
	service_stats_subtract(&now, &before);

	if (now.jobs_held)
		return false;
	return !now.jobs_waiting ||
	       now.jobs_done + now.jobs_failed + now.jobs_unknown >= before.jobs_waiting;
}

/* The first call for a ring adds it to @marks. Sets *@finished to false if jobs remain. */
static int check_ring(const char *ring, struct json_object *marks, bool *finished)
{
	struct json_object *services = service_stats_dump(request_dump, ring), *service;
	struct json_object *first = field(marks, ring, json_type_object);

	if (!services)
		return STATUS_FAILED;

	if (!first) {
		first = json_object_new_object();
		json_object_object_add(marks, ring, first);
		service_stats_total(first, services);
	}

	for (size_t i = 0; (service = json_object_array_get_idx(services, i)); i++)
		*finished &= is_finished(first, service);
	json_object_put(services);
	return STATUS_OK;
}

static void log_remaining(const struct rings *rings, const char *what)
{
	char text[JOBS_TEXT_SIZE];

	for (const struct ring *ring = rings->first; ring; ring = ring->next) {
		struct json_object *services = service_stats_dump(request_dump, ring->name);

		if (jobs_describe(services, text))
			log_info("%s on ring \"%s\": %s", what, ring->name, text);
		json_object_put(services);
	}
}

static int await_jobs(const struct rings *rings, struct json_object *marks, __s64 deadline)
{
	__s64 notice = stop_deadline(NOTICE_DELAY_NS);
	bool finished;

	do {
		finished = true;
		for (const struct ring *ring = rings->first; ring; ring = ring->next)
			if (check_ring(ring->name, marks, &finished))
				return STATUS_FAILED;
		if (finished)
			return STATUS_OK;

		if (notice && !stop_ms_left(notice)) {
			log_remaining(rings, "waiting for jobs");
			notice = 0;
		}
	} while (stop_ms_left(deadline) && !stop_poll(-1, 0, POLL_MS));

	log_remaining(rings, "unfinished jobs");
	return STATUS_FAILED;
}

int host_jobs_finish(__s64 deadline)
{
	struct json_object *marks = json_object_new_object();
	struct rings rings = { 0 };
	int status = rings_read(&rings);

	if (!status)
		status = set_all_drained(&rings, true);
	if (!status)
		status = await_jobs(&rings, marks, deadline);

	rings_free(&rings);
	json_object_put(marks);
	return status;
}

int host_jobs_resume(void)
{
	struct rings rings = { 0 };
	int status = rings_read(&rings) ?: set_all_drained(&rings, false);

	rings_free(&rings);
	return status;
}
