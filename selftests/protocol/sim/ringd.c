// SPDX-License-Identifier: GPL-2.0-only
/*
 * ringd's coordinator on a simulated host. This file is compiled twice: with the coordinator of
 * this tree, and with that of the last release. The two share only datagrams and state files.
 */
#include "coordinator.h"
#include "daemon.h"

/*
 * The network
 */

static void check_durable(struct daemon *d, const struct report *r)
{
	const struct state_file *disk = &d->disk;
	/* After "partition continue", a joiner's own view can have the number of the leader's. */
	bool has_vote = r->live && !r->gave_up && !d->w->host[d->no].core.change.joins;
	bool has_promised = has_vote && r->leader && r->phase == DMRING_PHASE_PREPARED &&
			    r->number == disk->view.number + 1;

	if (r->view.number != disk->view.number || r->cluster_id != disk->cluster_id)
		return;

	if (r->promised > disk->promised || (has_promised && r->attempt > disk->promised) ||
	    r->accepted.number > disk->accepted.number)
		sim_fail(d->w, "a vote is sent before it is on the disk", d->no + 1, "");
}

static void send_report(void *host, u32 node, const struct report *r, bool want_reply)
{
	u8 buf[MESSAGE_MAX];

	check_durable(host, r);
	daemon_send(host, node, buf, message_put_report(buf, r, want_reply));
}

static void send_request(void *host, u32 node, const struct step_request *a)
{
	struct daemon *d = host;
	u8 buf[MESSAGE_MAX];

	d->w->leader = d->no;
	daemon_send(d, node, buf, message_put_request(buf, d->no + 1, a));
}

static void probe(void *host, u32 node, u64 timeout)
{
	daemon_probe(host, node, timeout);
}

/*
 * The kernel
 */

static struct host *host_of(void *host)
{
	struct daemon *d = host;

	return &d->w->host[d->no];
}

static int get_view(void *host, struct kernel_view *k)
{
	const struct host *h = host_of(host);
	const struct dmring_core *c = &h->core;
	u16 i;

	k->view = c->view;
	k->sequencer = c->view.node[c->retain.order.sequencer];
	k->one_hop = c->retain.one_hop;
	k->fresh = h->coordinated && c->view.number == DMRING_VIEW_STATIC;
	k->closed = c->closed || c->view.count == 1;
	k->inc = c->cfg.inc;
	for (i = 0; i < c->view.count; i++)
		k->have[i] = c->retain.origin[i].have_seq;
	k->ordered = dmring_retain_has_order(&c->retain) ? c->retain.order.have : 0;
	k->phase = c->change.phase;
	k->gave_up = c->change.gave_up;
	k->complete = dmring_core_complete(c);
	k->number = c->change.number;
	k->attempt = c->change.attempt;
	k->next_inc = c->change.next_inc;
	k->record.number = 0;
	if (k->phase == DMRING_PHASE_FILL)
		k->record = c->change.record;
#ifndef RELEASED
	k->tracks_senders = true;
	k->install_wait = reads_install_wait(h);
#endif
	k->down[0] = c->in.state == DMRING_SESSION_STREAM ? 0 : dmring_core_pred(c);
	k->down[1] = c->out.state == DMRING_SESSION_STREAM ? 0 : dmring_core_succ(c);
	return 0;
}

/* Make faults more likely in the middle of a view change. */
static void provoke_fault(struct world *w)
{
	if (!w->quiet && w->fault_at != SIM_NEVER && !below(w, 6))
		w->fault_at = min(w->fault_at, w->now + below(w, 4 * MS));
}

static int prepare(void *host, u32 number, u32 attempt, bool joins)
{
	provoke_fault(host_of(host)->w);
	return host_prepare(host_of(host), number, attempt, joins);
}

static int fill(void *host, const struct dmring_view_record *rec)
{
	provoke_fault(host_of(host)->w);
	return host_fill(host_of(host), rec);
}

static int install(void *host, u32 number, u32 attempt, bool all_prepared)
{
	provoke_fault(host_of(host)->w);
	return host_install(host_of(host), number, attempt, all_prepared);
}

#ifdef RELEASED
static int released_install(void *host, u32 number, u32 attempt)
{
	return install(host, number, attempt, false);
}

#define install released_install
#endif

/*
 * The state file
 */

static struct voters voters_of(u128 set)
{
	struct voters v = { .count = 0 };
	u16 i;

	for (i = 0; i < SIM_HOSTS; i++)
		if (set & HOST_BIT(i))
			v.node[v.count++] = i + 1;
	return v;
}

static u128 set_of(const struct voters *v)
{
	u128 set = 0;
	u16 i;

	for (i = 0; i < v->count; i++)
		set |= HOST_BIT(v->node[i] - 1);
	return set;
}

/* Only release 1.4 stores the voters of the record that its kernel is filling. */
static struct persistent_state load(const struct state_file *f)
{
	return (struct persistent_state){
		.id = f->id, .cluster_id = f->cluster_id, .node = f->node, .view = f->view,
		.promised = f->promised, .accepted = f->accepted,
		.next_cluster_id = f->next_cluster_id, .voters = voters_of(f->voters),
		.next_voters = voters_of(f->next_voters), .obsolete = f->obsolete,
#ifdef RELEASED
		.fill_voters = voters_of(f->fill_voters),
#endif
	};
}

static int store(void *host, const struct persistent_state *ps)
{
	const struct state_file f = {
		.id = ps->id, .cluster_id = ps->cluster_id, .node = ps->node, .view = ps->view,
		.promised = ps->promised, .accepted = ps->accepted,
		.next_cluster_id = ps->next_cluster_id, .voters = set_of(&ps->voters),
		.next_voters = set_of(&ps->next_voters), .obsolete = ps->obsolete,
#ifdef RELEASED
		.fill_voters = set_of(&ps->fill_voters),
#endif
	};

	return daemon_store(host, &f);
}

static u64 write_time(void *host)
{
	return daemon_write_time(host);
}

/*
 * The coordinator
 */

static u32 random_u32(void *host)
{
	struct daemon *d = host;

	return any_number(d->w);
}

static void log_line(void *host, const char *line)
{
	struct daemon *d = host;

	sim_trace(d->w, "ringd on host %u: %s", d->no + 1, line);
}

static const struct coordinator_ops ops = {
	.votes = { get_view, prepare, fill, install, store },
	.report = send_report, .request = send_request, .probe = probe, .random = random_u32,
	.log = log_line, .write_time = write_time,
};

static struct coordinator *alloc(void)
{
	return malloc(coordinator_size(SIM_HOSTS));
}

static int start(struct daemon *d)
{
	const struct world *w = d->w;
	const struct coordinator_cfg cfg = {
		.dead = w->o.dead_ms * MS, .form_wait = 50 * MS, .damp_min = 5 * MS,
		.damp_max = 200 * MS, .fifo = w->o.order == DMRING_ORDER_FIFO,
		.excludes_slow = w->o.excludes_slow, .partition_continue = w->o.parts,
		.voters = voters_of(d->configured),
	};
	const struct persistent_state ps = load(&d->disk);
	u16 i, capacity = max_t(u16, w->o.hosts, SIM_FEW_HOSTS);
	int err = coordinator_init(d->c, capacity, &cfg, &ops, d, &ps, w->now);

	if (err)
		return err;

	if (w->base)
		d->c->base = daemon_coordinator(w->base, d->no);
	d->c->may_rest = w->base && relay_is_used(w);
	for (i = 0; i < w->o.hosts; i++)
		roster_add(d->c, i + 1);
	return 0;
}

static u64 run(struct daemon *d)
{
	return coordinator_run(d->c, d->w->now);
}

static int receive(struct daemon *d, const u8 *data, u32 len)
{
	static struct message got;
	u64 due = d->w->now;
	int err = message_get(data, len, &got);

	if (err)
		return err;

	if (got.kind == MESSAGE_REQUEST)
		coordinator_on_request(d->c, got.from, &got.request, d->w->now);
	else
		due = coordinator_on_report(d->c, &got.report, got.want_reply, d->w->now);
	d->run_at = min(d->run_at, due);
	return 0;
}

static void on_probe(struct daemon *d, u32 node, u8 result)
{
	coordinator_on_probe(d->c, node, result, d->w->now);
}

static u64 on_stored(struct daemon *d, u64 duration)
{
	return coordinator_on_stored(d->c, 0, duration, d->w->now);
}

static void kernel_changed(struct daemon *d)
{
	coordinator_kernel_changed(d->c);
}

static void reload(struct daemon *d)
{
	d->c->cfg.voters = voters_of(d->configured);
}

static void leave(struct daemon *d)
{
#ifdef RELEASED
	coordinator_leave(d->c);
#else
	coordinator_set_leaving(d->c, true);
#endif
}

static bool waits(const struct daemon *d)
{
	return d->c->plan.action == PLAN_WAIT && d->c->now - d->c->degraded_at >= 2000 * MS;
}

static const char *wait_reason(const struct daemon *d)
{
	return d->c->plan.wait_reason;
}

/* The Makefile renames the second copy to released_ringd. */
const struct ringd_ops current_ringd = {
	.alloc = alloc, .start = start, .run = run, .receive = receive, .on_probe = on_probe,
	.on_stored = on_stored, .kernel_changed = kernel_changed, .reload = reload, .leave = leave,
	.waits = waits, .wait_reason = wait_reason,
};
