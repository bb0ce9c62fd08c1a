// SPDX-License-Identifier: GPL-2.0-only
/*
 * ringd's coordinators in the simulator, one on each host. They read the simulated kernel and
 * exchange datagrams that can be lost, reordered and delayed. Their disk usually survives a crash.
 */
#include "meter.h"
#include "report.h"
#include "sim.h"

struct datagram {
	u64 at;
	u64 no;
	u16 to;
	u16 probed;	/* not a datagram, but the end of a probe of this node ID */
	u32 tcp_ping;	/* not a probe either, but the answer to the TCP ping with this number */
	u8 result;	/* enum probe_result */
	u32 life;	/* of the daemon that has started the probe */
	u32 len;
	u8 data[];
};

struct daemon {
	struct world *w;
	u16 no;
	bool up;
	u32 life;	/* counts its starts */
	u128 configured;	/* the voters in its file, see struct world */
	u64 run_at;
	struct persistent_state disk;
	struct persistent_state writing;
	u64 writing_since;
	u64 written_at;	/* when @writing becomes durable, or SIM_NEVER */
	struct coordinator *c;
	struct meter meter;
	char wait_reason[COORDINATOR_TEXT_SIZE];	/* the last one in the trace */
	u64 last[SIM_HOSTS + 1];	/* number of the last datagram from each node ID */
};

struct daemons {
	struct daemon of[SIM_HOSTS];
	struct datagram **datagram;	/* a min-heap by delivery time */
	u32 count, size;
	u64 sent;
	struct message got;
};

/*
 * Datagrams
 */

/* Datagrams with the same delivery time keep their order. */
static bool is_before(const struct datagram *a, const struct datagram *b)
{
	return a->at != b->at ? a->at < b->at : a->no < b->no;
}

static void sift_down(struct daemons *d, u32 i)
{
	for (;;) {
		u32 least = i, k;

		for (k = 2 * i + 1; k <= 2 * i + 2 && k < d->count; k++)
			if (is_before(d->datagram[k], d->datagram[least]))
				least = k;
		if (least == i)
			return;
		struct datagram *m = d->datagram[i];

		d->datagram[i] = d->datagram[least];
		d->datagram[least] = m;
		i = least;
	}
}

static struct datagram *pop(struct daemons *d)
{
	struct datagram *m = d->datagram[0];

	d->datagram[0] = d->datagram[--d->count];
	sift_down(d, 0);
	return m;
}

static void push(struct daemons *d, struct datagram *m)
{
	u32 i = d->count++;

	if (d->count > d->size) {
		d->size = 2 * d->size + 64;
		d->datagram = realloc(d->datagram, d->size * sizeof(*d->datagram));
	}
	for (; i && is_before(m, d->datagram[(i - 1) / 2]); i = (i - 1) / 2)
		d->datagram[i] = d->datagram[(i - 1) / 2];
	d->datagram[i] = m;
}

static void send(struct daemon *from, u32 node, const u8 *data, u32 len)
{
	struct world *w = from->w;
	bool late = !w->quiet && below(w, 100) < w->o.f.late;
	u64 transit = path_datagram(w, from->no, node - 1, len);
	struct datagram *m;

	if (transit == SIM_NEVER || muted(w, from->no, node - 1) || (!w->quiet && !below(w, 50)))
		return;
	m = malloc(sizeof(*m) + len);
	if (w->o.impaired)
		m->at = w->now + w->delay + transit;
	else
		m->at = w->now + 1 + below(w, late ? 300 * MS : 2 * MS);
	m->no = ++w->daemons->sent;
	m->to = node - 1;
	m->probed = 0;
	m->len = len;
	memcpy(m->data, data, len);
	push(w->daemons, m);
}

static void check_durable(struct daemon *d, const struct report *r)
{
	const struct persistent_state *disk = &d->disk;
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
	send(host, node, buf, message_put_report(buf, r, want_reply));
}

static void send_request(void *host, u32 node, const struct step_request *a)
{
	struct daemon *d = host;
	u8 buf[MESSAGE_MAX];

	send(d, node, buf, message_put_request(buf, d->no + 1, a));
}

static void send_meter(void *host, u32 node, const struct meter_message *message)
{
	struct daemon *d = host;
	u8 buf[MESSAGE_MAX];

	send(d, node, buf, message_put_meter(buf, d->no + 1, message));
}

static void probe(void *host, u32 node, u64 timeout)
{
	struct daemon *d = host;
	struct world *w = d->w;
	struct datagram *m = malloc(sizeof(*m));
	u16 to = node - 1;
	u64 round_trip = path_round_trip(w, d->no, to);
	bool passes = w->host[to].up && w->now >= w->host[to].frozen &&
		      !blocked(w, d->no, to) && !blocked(w, to, d->no) && round_trip < timeout &&
		      !path_loses_round_trip(w, d->no, to);

	*m = (struct datagram){
		.at = w->now + (passes ? 1 + 2 * round_trip + below(w, 4 * w->delay) : timeout),
		.to = d->no, .probed = node, .life = d->life,
		.result = passes ? PROBE_OK : PROBE_TIMEOUT,
	};
	w->probed[d->no][to] |= passes;
	if (w->o.messages)
		sim_trace(w, "host %u: probe of host %u %s", d->no + 1, node,
			  passes ? "passes" : "fails");
	push(w->daemons, m);
}

static bool ping_tcp(void *host, u32 node, u32 number)
{
	struct daemon *d = host;
	struct world *w = d->w;
	u64 there = path_syn(w, d->no, node - 1), back = path_syn(w, node - 1, d->no);
	struct datagram *m;

	if (!w->host[node - 1].up || there == SIM_NEVER || back == SIM_NEVER)
		return true;

	m = malloc(sizeof(*m));
	*m = (struct datagram){
		.at = w->now + 2 * w->delay + there + back, .no = ++w->daemons->sent,
		.to = d->no, .probed = node, .tcp_ping = number, .life = d->life,
	};
	push(w->daemons, m);
	return true;
}

/*
 * The kernel and the disk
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
	k->down[0] = c->in.state == DMRING_SESSION_STREAM ? 0 : dmring_core_pred(c);
	k->down[1] = c->out.state == DMRING_SESSION_STREAM ? 0 : dmring_core_succ(c);
	return 0;
}

static int read_links(void *host, struct link_counters *links)
{
	const struct host *h = host_of(host);

	links->retransmits = h->retransmits;
	links->carried = h->carried;
	links->queued = net_send_queue(h->w, &h->links.out);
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

static int install(void *host, u32 number, u32 attempt)
{
	provoke_fault(host_of(host)->w);
	return host_install(host_of(host), number, attempt);
}

/* Lasting faults must be steady. A disk that crosses the limit is a reason for a view change. */
static u64 write_jitter(struct world *w, u64 time)
{
	return w->o.lingers && w->quiet ? 0 : below(w, time / 8 + 1);
}

static int store(void *host, const struct persistent_state *m)
{
	struct daemon *d = host;
	u64 time = host_of(d)->write_time;

	if (d->written_at != SIM_NEVER)
		sim_fail(d->w, "two writes of a state file overlap", d->no + 1, "");
	if (!time) {
		d->disk = *m;
		return 0;
	}

	d->writing = *m;
	d->writing_since = d->w->now;
	d->written_at = d->w->now + time + write_jitter(d->w, time);
	return -EINPROGRESS;
}

static u64 write_time(void *host)
{
	struct daemon *d = host;

	return min(d->w->now, d->written_at) - d->writing_since;
}

static void end_write(struct daemon *d)
{
	u64 duration = write_time(d);

	d->disk = d->writing;
	d->written_at = SIM_NEVER;
	d->run_at = coordinator_on_stored(d->c, 0, duration, d->w->now);
}

/* A write that a crash has interrupted may or may not have reached the disk. */
static void interrupt_write(struct daemon *d)
{
	if (d->written_at != SIM_NEVER && d->writing.id == d->disk.id && below(d->w, 2))
		d->disk = d->writing;
	d->written_at = SIM_NEVER;
}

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

static const struct meter_ops meter_ops = { send_meter, read_links, ping_tcp };

/*
 * Starting, stopping and running the daemons
 */

/* Like ringd, give the kernel the ring's key. */
static void sync_auth(struct daemon *d)
{
	struct dmring_auth_cfg auth = { .mac = links_mac, .key = { "key" }, .keys = 1 };
	struct host *h = host_of(d);

	if (!d->w->o.has_key || h->core.auth.keys)
		return;

	links_set_auth(&h->links, &auth);
	dmring_mesh_stop(&h->direct.mesh);
	host_wake(h, d->w->now + 1);
}

static struct voters voters_of(u128 set)
{
	struct voters v = { .count = 0 };
	u16 i;

	for (i = 0; i < SIM_HOSTS; i++)
		if (set & HOST_BIT(i))
			v.node[v.count++] = i + 1;
	return v;
}

u128 daemon_voters(const struct world *w, u16 no)
{
	const struct voters *v = &w->daemons->of[no].disk.voters;
	u128 set = 0;
	u16 i;

	for (i = 0; i < v->count; i++)
		set |= HOST_BIT(v->node[i] - 1);
	return set;
}

void daemon_start(struct world *w, u16 no)
{
	static const struct coordinator_cfg cfg = {
		.form_wait = 50 * MS, .damp_min = 5 * MS, .damp_max = 200 * MS,
	};
	struct daemon *d = &w->daemons->of[no];
	struct coordinator_cfg own = cfg;
	u16 capacity = max_t(u16, w->o.hosts, SIM_FEW_HOSTS);
	u16 i;

	own.dead = w->o.dead_ms * MS;
	own.fifo = w->o.order == DMRING_ORDER_FIFO;
	own.excludes_slow = w->o.excludes_slow;
	own.partition_continue = w->o.parts;
	own.voters = voters_of(d->configured);
	d->life++;
	interrupt_write(d);
	if (!d->c)
		d->c = malloc(coordinator_size(SIM_HOSTS));
	if (coordinator_init(d->c, capacity, &own, &ops, d, &d->disk, w->now))
		sim_fail(w, "cannot start the coordinator", no + 1, "");
	if (w->base)
		d->c->base = daemon_coordinator(w->base, no);
	d->c->may_rest = w->base && relay_is_used(w);
	for (i = 0; i < w->o.hosts; i++)
		roster_add(d->c, i + 1);
	if (w->o.impaired)
		meter_init(&d->meter, d->c, &meter_ops, d);
	else
		d->meter.due = SIM_NEVER;
	sync_auth(d);
	d->up = true;
	d->run_at = w->now;
}

const struct coordinator *daemon_coordinator(const struct world *w, u16 no)
{
	return w->daemons->of[no].c;
}

void daemon_reload(struct world *w, u16 no)
{
	struct daemon *d = &w->daemons->of[no];

	if (d->configured != w->configured)
		sim_trace(w, "host %u: configured voters %s", no + 1,
			  hosts_text(w->configured).text);
	d->configured = w->configured;
	if (!d->up)
		return;
	d->c->cfg.voters = voters_of(d->configured);
	d->run_at = w->now;
}

void daemon_drain(struct world *w, u16 no)
{
	sim_trace(w, "host %u: is drained", no + 1);
	coordinator_leave(w->daemons->of[no].c);
	w->daemons->of[no].run_at = w->now;
}

void daemon_resume(struct world *w, u16 no)
{
	if (!w->daemons->of[no].c->leaves)
		return;
	sim_trace(w, "host %u: resumes", no + 1);
	daemon_start(w, no);
}

void daemon_news(struct world *w, u16 no)
{
	struct daemon *d = &w->daemons->of[no];

	coordinator_kernel_changed(d->c);
	d->run_at = min(d->run_at, w->now + 1);
}

/* Reset the disk to its initial state. The first @voters hosts may form the ring. */
void daemon_forget(struct world *w, u16 no, u16 voters)
{
	struct persistent_state *m = &w->daemons->of[no].disk;
	u16 i;

	memset(m, 0, sizeof(*m));
	m->id = any_number(w) | 1;
	m->node = no + 1;
	m->view.number = DMRING_VIEW_STATIC;
	m->view.quorum = true;
	m->view.count = voters;
	for (i = 0; i < voters; i++)
		m->view.node[i] = i + 1;
}

bool daemon_has_agreed(const struct world *w, u16 no)
{
	return w->daemons->of[no].disk.accepted.number;
}

static bool runs(const struct daemon *d)
{
	return d->up && d->w->host[d->no].up;
}

/* Like ringd's transport, drop a datagram that a later one has overtaken. */
static bool is_late(struct daemon *d, const struct datagram *m, const struct message *got)
{
	if (m->no <= d->last[got->from])
		return true;
	d->last[got->from] = m->no;
	return false;
}

static void deliver(struct world *w, struct datagram *m)
{
	struct daemon *d = &w->daemons->of[m->to];
	struct message *got = &w->daemons->got;
	u64 due = w->now;

	if (!runs(d))
		return;
	if (w->now < w->host[m->to].frozen) {
		m = memcpy(malloc(sizeof(*m) + m->len), m, sizeof(*m) + m->len);
		m->at = w->host[m->to].frozen;
		push(w->daemons, m);
		return;
	}
	if (m->probed && m->tcp_ping) {
		if (m->life == d->life)
			meter_on_tcp_pong(&d->meter, m->probed, m->tcp_ping, w->now);
		return;
	}
	if (m->probed) {
		if (m->life == d->life)
			coordinator_on_probe(d->c, m->probed, m->result, w->now);
		d->run_at = w->now;
		return;
	}
	if (message_get(m->data, m->len, got)) {
		sim_fail(w, "cannot decode a coordinator message", m->to + 1, "");
		return;
	}
	if (is_late(d, m, got))
		return;
	if (got->kind == MESSAGE_METER) {
		meter_on_message(&d->meter, got->from, &got->meter, w->now);
		return;
	}
	if (got->kind == MESSAGE_REQUEST)
		coordinator_on_request(d->c, got->from, &got->request, w->now);
	else
		due = coordinator_on_report(d->c, &got->report, got->want_reply, w->now);
	d->run_at = min(d->run_at, due);
}

static u64 due_at(const struct daemon *d)
{
	u64 at = min(min(d->run_at, d->meter.due), d->written_at);

	return max(at, d->w->host[d->no].frozen);
}

u64 daemons_due(const struct world *w)
{
	const struct daemons *d = w->daemons;
	u64 at = d->count ? d->datagram[0]->at : SIM_NEVER;
	u16 i;

	for (i = 0; i < w->o.hosts; i++)
		if (runs(&d->of[i]))
			at = min(at, due_at(&d->of[i]));
	return at;
}

static void trace_wait(struct daemon *d)
{
	const char *reason = d->c->plan.wait_reason;

	if (!d->w->o.trace || !strcmp(d->wait_reason, reason))
		return;
	strcpy(d->wait_reason, reason);
	log_line(d, *reason ? reason : "not waiting");
}

static void run_meter(struct daemon *d)
{
	const struct known_host *k;

	meter_run(&d->meter, d->w->now);
	if (!meter_apply(&d->meter, d->c))
		return;

	d->run_at = d->w->now;
	for (k = d->c->known; k < d->c->known + d->c->count; k++)
		if (k->impaired_since)
			sim_trace(d->w, "ringd on host %u: host %u has impairment %u: %u, usual %u",
				  d->no + 1, k->node, k->impairment.kind, k->impairment.figure,
				  k->impairment.usual);
}

void daemons_run(struct world *w)
{
	struct daemons *d = w->daemons;
	u16 i;

	while (d->count && d->datagram[0]->at <= w->now) {
		struct datagram *m = pop(d);

		deliver(w, m);
		free(m);
	}
	for (i = 0; i < w->o.hosts; i++) {
		if (!runs(&d->of[i]) || w->now < w->host[i].frozen)
			continue;
		if (d->of[i].written_at <= w->now)
			end_write(&d->of[i]);
		if (d->of[i].meter.due <= w->now)
			run_meter(&d->of[i]);
		if (d->of[i].run_at > w->now)
			continue;
		d->of[i].run_at = max(coordinator_run(d->of[i].c, w->now), w->now + 1);
		sync_auth(&d->of[i]);
		trace_wait(&d->of[i]);
	}
}

bool daemons_wait(const struct world *w)
{
	u16 i;

	for (i = 0; i < w->o.hosts; i++) {
		const struct daemon *d = &w->daemons->of[i];

		if (runs(d) && (d->c->plan.action != PLAN_WAIT ||
				d->c->now - d->c->degraded_at < 2000 * MS))
			return false;
	}
	return true;
}

void daemons_begin(struct world *w)
{
	struct daemons *d = w->daemons;
	u16 i;

	if (!d)
		d = calloc(1, sizeof(*d));
	w->daemons = d;
	while (d->count)
		free(d->datagram[--d->count]);
	for (i = 0; i < SIM_HOSTS; i++) {
		d->of[i].w = w;
		d->of[i].no = i;
		d->of[i].up = false;
		d->of[i].written_at = SIM_NEVER;
		w->host[i].write_time = w->o.write_time;
	}
}

void daemons_free(struct world *w)
{
	u16 i;

	if (!w->daemons)
		return;
	daemons_begin(w);
	for (i = 0; i < SIM_HOSTS; i++)
		free(w->daemons->of[i].c);
	free(w->daemons->datagram);
	free(w->daemons);
}
