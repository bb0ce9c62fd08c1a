// SPDX-License-Identifier: GPL-2.0-or-later
/* Moving all instances off a host */
#include <stdlib.h>

#include "common/ev/member.h"
#include "common/util/signals.h"
#include "scheduler/scheduler.h"
#include "cli.h"

#define NOTICE_DELAY_NS	2000000000LL	/* then the remaining instances are listed, once */
#define POLL_MS		250

/* Which of the remaining instances are logged */
enum report { REPORT_NONE, REPORT_BLOCKED, REPORT_ALL };

struct progress {
	unsigned int remaining;
	unsigned int blocked;
};

/* An instance that gets another host may then work. That includes one whose host has no agent. */
static bool has_imminent_move(const struct layout *l, const struct function *f)
{
	const struct instance *in;

	for (in = f->instances; in < f->instances + f->count; in++)
		if ((in->was_placed && !in->host) || relocate_is_imminent(l, in))
			return true;
	return false;
}

bool drain_is_blocked(const struct layout *l, const struct entry *e)
{
	char name[DMRING_NAME_SIZE];
	const char *suffix = model_split_key(e->key + strlen(KEY_STATE), name);
	const struct function *f = layout_find(l, name);
	unsigned int index = strtoul(suffix, NULL, 10) - 1;
	const struct instance *in = f && index < f->count ? &f->instances[index] : NULL;

	return in && in->status == &e->status && instance_is_running(in) &&
	       layout_replace_gate(l, f) == REPLACE_BLOCKED && !has_imminent_move(l, f);
}

/* A blocked instance is reported only once its function has an alert, which names the cause. */
static void check_instance(const struct layout *l, const struct entry *e, enum report what,
			   struct progress *p)
{
	const char *id = strchr(e->key + strlen(KEY_STATE), '/') + 1;
	const struct entry *alert = model_entry(l->model, KEY_ALERT "%.*s", (int)strcspn(id, "/"),
						id);
	bool blocked = alert && drain_is_blocked(l, e);

	if (blocked && what != REPORT_NONE)
		log_err("cannot move instance %s: all instances on other hosts keep failing: %s",
			id, alert->alert.text);
	else if (what == REPORT_ALL)
		log_info("waiting for instance %s (%s) to move%s%s", id, e->status.state,
			 alert ? "; alert: " : "", alert ? alert->alert.text : "");
	p->remaining++;
	p->blocked += blocked;
}

static struct progress check_host(const struct model *m, __u32 node, enum report what)
{
	g_autofree char *prefix = g_strdup_printf(KEY_STATE "%u/", node);
	struct layout *l = layout_new(m, NULL);
	const struct entry *e = NULL;
	struct progress p = { };

	while ((e = model_next(m, prefix, e)))
		check_instance(l, e, what, &p);
	layout_free(l);
	return p;
}

static int table_error(__u32 node, int err)
{
	return log_err("cannot move the instances of host %u: %s", node, member_strerror(err));
}

static int wait_until_empty(struct model *m, __u32 node, __s64 deadline)
{
	__s64 notice = stop_deadline(NOTICE_DELAY_NS);
	struct progress p;
	bool verbose;
	int err;

	do {
		verbose = notice && !stop_ms_left(notice);
		notice = verbose ? 0 : notice;
		err = model_update(m);
		if (err)
			return table_error(node, err);
		p = check_host(m, node, verbose ? REPORT_ALL : REPORT_BLOCKED);
		if (!p.remaining)
			return STATUS_OK;
	} while (!p.blocked && stop_ms_left(deadline) && !stop_poll(-1, 0, POLL_MS));
	return log_err("host %u was not drained: it still has instances%s", node,
		       p.blocked ? "; repair or stop the failing functions first" : "");
}

/*
 * Returns -ESRCH if no agent is running, or none has created the table yet. Signals are blocked,
 * so a long wait is divided.
 */
static int open_table(struct session *s)
{
	struct dmring_table_opts opts = { .size = sizeof(opts), .flags = MODEL_TABLE_FLAGS };
	int err;

	do {
		err = dmring_table_open(&s->model.table, s->control, &opts,
					MIN(session_timeout_ms(s), SESSION_TIMEOUT_MS));
	} while (err == -ETIMEDOUT && s->deadline >= 0 && stop_ms_left(s->deadline) &&
		 !stop_requested());
	err = err ?: model_update(&s->model);
	return err == -ENOENT || (!err && !model_entry(&s->model, KEY_FORMAT)) ? -ESRCH : err;
}

static int mark_draining(struct session *s, __u32 node)
{
	g_autofree char *key = g_strdup_printf(KEY_DRAIN "%u", node);
	__s64 ret = dmring_table_put_if(s->model.table, key, strlen(key), "{}", 2, DMRING_TABLE_ANY,
					DMRING_TABLE_LEASE, session_timeout_ms(s));

	return ret < 0 ? ret : 0;
}

static bool runs_only_on(const struct layout *l, const struct function *f, __u32 node)
{
	const struct instance *in;
	const struct host *h;

	for (h = l->hosts; h < l->hosts + l->host_count; h++)
		if (h->node != node && h->info && f->allowed[h - l->hosts])
			return false;
	for (in = f->instances; in < f->instances + f->count; in++)
		if (in->host && in->host->node == node)
			return true;
	return false;
}

static int check_other_hosts(const struct model *m, __u32 node)
{
	struct layout *l = layout_new(m, NULL);
	const struct function *f;
	int status = STATUS_OK;

	for (f = l->functions; f < l->functions + l->function_count; f++)
		if (runs_only_on(l, f, node))
			status = log_err("host %u was not drained: %s \"%s\"; stop it first", node,
					 "no other host can run function", f->name);
	layout_free(l);
	return status;
}

int drain_instances(struct session *s, __u32 node)
{
	int err = open_table(s);

	if (err == -ESRCH)
		return STATUS_OK;
	if (!err && check_other_hosts(&s->model, node))
		return STATUS_FAILED;
	err = err ?: mark_draining(s, node);
	return err ? table_error(node, err) : wait_until_empty(&s->model, node, s->deadline);
}

bool drain_is_futile(const struct model *m, __u32 node, unsigned int agents)
{
	const struct entry *e = NULL;
	unsigned int staying = 0;

	while ((e = model_next(m, KEY_HOST, e)))
		staying += model_host_node(e) != node &&
			   !model_entry(m, KEY_DRAIN "%u", model_host_node(e));
	return !staying || 2 * staying < agents;
}

static bool gives_up(const struct session *s, __u32 node, unsigned int agents)
{
	if (!drain_is_futile(&s->model, node, agents))
		return false;
	log_ring(s->ring, "not moving the instances: most hosts are down or shutting down");
	return true;
}

int drain_begin_shutdown(struct session *s, __u32 node, unsigned int *agents)
{
	int err = open_table(s);

	*agents = 0;
	if (err == -ESRCH || (!err && gives_up(s, node, model_count_agents(&s->model))))
		return STATUS_OK;
	err = err ?: mark_draining(s, node);
	if (err)
		return table_error(node, err);
	*agents = model_count_agents(&s->model);
	return STATUS_OK;
}

/* Nobody can repair a blocked function now, so the wait covers only the other instances. */
int drain_finish_shutdown(struct session *s, __u32 node, unsigned int agents)
{
	struct progress p;
	int err;

	do {
		err = model_update(&s->model);
		if (err)
			return table_error(node, err);
		if (gives_up(s, node, agents))
			return STATUS_OK;
		p = check_host(&s->model, node, REPORT_NONE);
	} while (p.remaining > p.blocked && stop_ms_left(s->deadline) &&
		 !stop_poll(-1, 0, POLL_MS));
	if (!p.remaining)
		return STATUS_OK;
	check_host(&s->model, node, REPORT_ALL);
	return log_ring(s->ring, "could not move %u instances in time; they stop with this host",
			p.remaining);
}
