// SPDX-License-Identifier: GPL-2.0-or-later
/* One pass of the agent */
#include <math.h>
#include <stdlib.h>
#include <unistd.h>

#include "scheduler/scheduler.h"
#include "agent.h"

#define TICK_S		1
#define RENEW_S		0.25

/* Separate, so that a conflict in a supervisor's transaction cannot delay this host's */
static struct writer host_writer, supervisor_writer;
static bool holds_locks;

/*
 * The first write makes a new table authoritative. So it waits for the keepers of all hosts: one
 * of them may restore the table from before a power failure.
 */
static bool may_bootstrap(const struct dmring_table_info *info)
{
	__u32 view[DMRING_HOSTS_MAX + 1] = { };
	static double since;

	since = since ?: agent_boottime();
	return agent_boottime() - since > KEEPER_WAIT_S ||
	       (agent_view(view) && !view[info->keepers]);
}

static void register_host(struct batch *b, const struct conf_dir *conf)
{
	g_autofree char *error = conf_dir_check(conf, b->model, !geteuid());
	struct host_info host = {
		.name = g_get_host_name(), .files = conf->digest, .files_error = error,
		.format = FORMAT_NEWEST, .addresses = agent_ctx.addresses,
		.unprivileged = geteuid(),
		.fence = round(1000 * lock_fence_time(agent_ctx.holder.lease)),
	};

	batch_init_format(b);
	users_record_implicit_root(b);
	batch_lease(b, record_encode(schema_host, &host), KEY_HOST "%u", agent_ctx.holder.node);
}

/* Without this record, the next agent on this host only has to wait for the fence time. */
static void record_session(__u64 session)
{
	if (session && pwrite(agent_ctx.lock_fd, &session, sizeof(session), 0) < 0)
		log_ring(agent_ctx.ring, "cannot record the agent's session: %m");
}

static void update_session(const struct dmring_table_info *info)
{
	struct lock_holder *holder = &agent_ctx.holder;
	const struct entry *host = model_entry(&agent_ctx.model, KEY_HOST "%u", holder->node);
	__u64 session = host && host->owner == info->session ? info->session : 0;

	if (session != holder->session) {
		holder->since = agent_boottime();
		record_session(session);
	}
	holder->session = session;
}

/* Independent of commits, which a full ring can delay. */
static void renew_leases(void)
{
	struct lock_holder *holder = &agent_ctx.holder;
	struct dmring_table_info info;

	if (dmring_table_stat(agent_ctx.model.table, &info, sizeof(info)))
		return;
	if (info.session == holder->session)
		holder->confirmed = MAX(holder->confirmed, info.confirmed_ns / 1e9);
}

/*
 * A reload can change the ring's dead timeout. It is read only while no commit is in flight,
 * because that commit may write the previous lease into a lock.
 */
static void follow_dead_timeout(void)
{
	double wanted = agent_ctx.holder.wanted, time = agent_boottime();
	static double read_at;

	if (time > read_at + TICK_S) {
		struct json_object *ring = agent_control_ring();

		if (ring)
			wanted = lock_lease(field_number(ring, "dead_ms") / 1e3);
		json_object_put(ring);
		read_at = time;
	}
	lock_update_lease(&agent_ctx.holder, &agent_ctx.model, wanted, time);
}

static bool begin_host_batch(struct batch *b)
{
	struct dmring_table_info info;

	if (!writer_is_idle(&host_writer) || batch_begin(b, &agent_ctx.model))
		return false;
	if (!model_check_format(&agent_ctx.model))
		exit(STATUS_FAILED);
	if (dmring_table_stat(agent_ctx.model.table, &info, sizeof(info)) ||
	    (!model_entry(&agent_ctx.model, KEY_FORMAT) && !may_bootstrap(&info))) {
		dmring_table_abort(b->txn);
		return false;
	}
	update_session(&info);
	follow_dead_timeout();
	return true;
}

static void reconcile_host(const struct conf_dir *conf, bool stop_all,
			   struct reconcile_result *result)
{
	struct batch b;

	renew_leases();
	if (!begin_host_batch(&b)) {
		result->instances = instances_reconcile(NULL, stop_all);
		return;
	}
	register_host(&b, conf);
	result->instances = instances_reconcile(&b, stop_all);
	holds_locks = lock_maintain(&agent_ctx.holder, &b, agent_boottime(), instances_need_lock);
	result->synced = !holds_locks && !b.bytes;
	writer_submit(&host_writer, &b);
}

static bool is_supervisor(void)
{
	return agent_ctx.holder.session &&
	       model_supervisor(&agent_ctx.model) == agent_ctx.holder.node;
}

static void supervise(struct supervisor *s, const struct conf_dir *conf)
{
	__u32 view[DMRING_HOSTS_MAX + 1];
	struct batch b;

	if (!writer_is_idle(&supervisor_writer) || batch_begin(&b, &agent_ctx.model))
		return;
	if (is_supervisor() && agent_view(view)) {
		lock_expire_orphans(&agent_ctx.model, &b, agent_boottime());
		supervisor_step(s, &b, view, conf, agent_boottime());
	}
	writer_submit(&supervisor_writer, &b);
}

struct reconcile_result reconcile_once(const struct conf_dir *conf, bool stop_all)
{
	struct reconcile_result result = { .due = agent_boottime() + TICK_S };
	static struct supervisor supervisor;
	static bool supervising;

	/* While the replica is stale, the model and therefore the instances stay unchanged. */
	model_update(&agent_ctx.model);
	result.due = fmin(result.due,
			  lock_expire_orphans(&agent_ctx.model, NULL, agent_boottime()));
	if (is_supervisor() != supervising) {
		supervising = !supervising;
		supervisor_reset(&supervisor);
		log_ring(agent_ctx.ring, "this host is %s the supervisor",
			 supervising ? "now" : "no longer");
	}
	if (supervising)
		supervise(&supervisor, conf);
	reconcile_host(conf, stop_all, &result);
	result.holds_locks = holds_locks;
	if (holds_locks)
		result.due = fmin(result.due, agent_boottime() + RENEW_S);
	return result;
}
