// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Lost jobs: "ringctl health" says so if a host fails while it has unfinished jobs
 *
 * Jobs exist only in the memory of the host that has accepted them. As in losses.c, its disk and
 * the other hosts learn in advance that it has any. The kernel's flag outlasts the last job by a
 * second, so a stream of jobs causes no write.
 */
#include <errno.h>

#include <json-c/json.h>
#include <linux/genetlink.h>

#include "common/health/jobs.h"
#include "common/util/log.h"
#include "core/coordinator.h"
#include "ring.h"

#define SECOND		(1000 * DMRING_NS_PER_MS)
#define MAY_BE_LOST	"jobs may be lost: %s has failed or restarted with unfinished jobs"

void lost_jobs_start(struct managed_ring *mr, const struct markers *markers)
{
	const struct kernel_view *k = &mr->c->votes.k;
	u64 age = time(NULL) - markers->lost_at;

	mr->c->has_jobs = markers->had_jobs;
	mr->losses.are_jobs_stored = true;

	if (markers->had_jobs && k->fresh && !k->jobs_own) {
		log_ring(mr->name, MAY_BE_LOST, "this host");
		state_mark(&mr->daemon->dir, mr->name, MARKER_LOST, true);
		age = 0;
	}

	if (age < LOST_JOBS_TIME / SECOND)
		mr->c->lost_jobs_until = loop_now() + LOST_JOBS_TIME - age * SECOND;
}

static bool has_write_failed(struct managed_ring *mr, enum marker marker)
{
	char errbuf[ERRMSG_SIZE] = "";
	int err = state_end_mark(&mr->daemon->dir, mr->name, marker, errbuf);

	return err && err != -EINPROGRESS && errors_report(mr, ERROR_JOBS_MARKER, err, errbuf);
}

/* Without MARKER_LOST, the report only ends early if ringd restarts. */
void lost_jobs_check_write(struct managed_ring *mr)
{
	has_write_failed(mr, MARKER_LOST);
	if (has_write_failed(mr, MARKER_JOBS))
		mr->losses.are_jobs_stored = false;
}

static int add_service(const struct nlmsghdr *nlh, void *out)
{
	out_add(mnl_nlmsg_get_payload_offset(nlh, sizeof(struct genlmsghdr)), out);
	return MNL_CB_OK;
}

static void log_abandoned(struct managed_ring *mr)
{
	struct kernel *kernel = &mr->daemon->kernel;
	struct out out = { .fields = fields_service };
	char text[JOBS_TEXT_SIZE];
	int err;

	out_restart(&out);
	err = kernel_dump(kernel, DMRING_CMD_SERVICE_STATS_GET, DMRING_A_SERVICE, mr->name,
			  add_service, &out);
	jobs_describe(out.list, text);
	json_object_put(out.list);

	log_ring(mr->name, "this host leaves without its jobs, which may be lost: %s",
		 err ? kernel_error(kernel, err) : text);
}

void lost_jobs_update(struct managed_ring *mr, const struct kernel_view *k)
{
	bool has_jobs = k->jobs_own || (k->jobs_recent && !k->jobs_drained);

	if (mr->drain.is_forced && !mr->drain.is_loss_logged && (k->jobs_own || k->jobs_held)) {
		log_abandoned(mr);
		mr->drain.is_loss_logged = true;
	}

	if (mr->losses.are_jobs_stored && has_jobs == mr->c->has_jobs)
		return;

	state_mark(&mr->daemon->dir, mr->name, MARKER_JOBS, has_jobs);
	mr->losses.are_jobs_stored = true;
	mr->c->has_jobs = has_jobs;
}

static void describe(const struct managed_ring *mr, u32 node,
		     void (*fn)(const struct problem *p, void *arg), void *arg)
{
	char label[HOST_NAME_SIZE];
	struct problem p = { };

	CAUSE(&p, MAY_BE_LOST, diagnose_label(label, mr, node));
	HINT(&p, "check the work of its senders, and repeat it; this report ends after 10 minutes");
	fn(&p, arg);
}

void lost_jobs_diagnose(const struct managed_ring *mr,
			void (*fn)(const struct problem *p, void *arg), void *arg)
{
	const struct coordinator *c = mr->c;
	u32 ended = loop_now() < c->ended_with_jobs.until ? c->ended_with_jobs.node : 0;

	if (ended)
		describe(mr, ended, fn, arg);

	for (u16 i = 0; i < c->count; i++)
		if (c->known[i].node != ended && roster_may_have_lost_jobs(c, i, loop_now()))
			describe(mr, c->known[i].node, fn, arg);
}
