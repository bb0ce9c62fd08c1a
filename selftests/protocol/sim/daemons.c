// SPDX-License-Identifier: GPL-2.0-only
/*
 * ringd in the simulator, one on each host. The daemons exchange datagrams that can be lost,
 * reordered and delayed. Their disk usually survives a crash. ringd.c has their coordinators.
 */
#include <stdio.h>
#include "daemon.h"
#include "meter.h"

struct datagram {
	u64 at;
	u64 no;
	u16 from, to;
	u16 probed;	/* not a datagram, but the end of a probe of this node ID */
	u32 tcp_ping;	/* not a probe either, but the answer to the TCP ping with this number */
	u32 probe;	/* its number in daemon.probes */
	u8 result;	/* enum probe_result */
	u32 life;	/* of the daemon that has started the probe */
	u32 len;
	u8 data[];
};

struct daemons {
	struct daemon of[SIM_HOSTS];
	struct meter meter[SIM_HOSTS];
	struct datagram **datagram;	/* a min-heap by delivery time */
	u32 count, size;
	u64 sent;
};

static struct host *host_of(const struct daemon *d)
{
	return &d->w->host[d->no];
}

static struct meter *meter_of(const struct daemon *d)
{
	return &d->w->daemons->meter[d->no];
}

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

void daemon_send(struct daemon *from, u32 node, const u8 *data, u32 len)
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
	m->from = from->no;
	m->to = node - 1;
	m->probed = 0;
	m->len = len;
	memcpy(m->data, data, len);
	push(w->daemons, m);
}

static void send_meter(void *host, u32 node, const struct meter_message *message)
{
	struct daemon *d = host;
	u8 buf[MESSAGE_MAX];

	daemon_send(d, node, buf, message_put_meter(buf, d->no + 1, message));
}

void daemons_drop_muted(struct world *w, u128 to)
{
	struct daemons *d = w->daemons;
	u32 i, count = d->count;

	d->count = 0;
	for (i = 0; i < count; i++) {
		struct datagram *m = d->datagram[i];

		if (!m->probed && to & HOST_BIT(m->to) && muted(w, m->from, m->to))
			free(m);
		else
			push(d, m);
	}
}

void daemon_probe(struct daemon *d, u32 node, u64 timeout)
{
	struct world *w = d->w;
	struct datagram *m = malloc(sizeof(*m));
	u16 to = node - 1;
	u64 round_trip = path_round_trip(w, d->no, to);
	bool passes = w->host[to].up && w->now >= w->host[to].frozen &&
		      !blocked(w, d->no, to) && !blocked(w, to, d->no) && round_trip < timeout &&
		      !path_loses_round_trip(w, d->no, to);

	*m = (struct datagram){
		.at = w->now + (passes ? 1 + 2 * round_trip + below(w, 4 * w->delay) : timeout),
		.to = d->no, .probed = node, .probe = ++d->probes[to], .life = d->life,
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
 * The disk and the meter
 */

static int read_links(void *host, struct link_counters *links)
{
	const struct host *h = host_of(host);

	links->retransmits = h->retransmits;
	links->carried = h->carried;
	links->queued = net_send_queue(h->w, &h->links.out);
	return 0;
}

/* Lasting faults must be steady. A disk that crosses the limit is a reason for a view change. */
static u64 write_jitter(struct world *w, u64 time)
{
	return w->o.lingers && w->quiet ? 0 : below(w, time / 8 + 1);
}

int daemon_store(struct daemon *d, const struct state_file *m)
{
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

u64 daemon_write_time(const struct daemon *d)
{
	return min(d->w->now, d->written_at) - d->writing_since;
}

static void trace_disk(const struct daemon *d)
{
	const struct state_file *f = &d->disk;

	if (!d->w->o.trace)
		return;

	sim_trace(d->w, "host %u: stores view %u, voters %s, promise %u, vote %u.%u", d->no + 1,
		  f->view.number, hosts_text(f->voters).text, f->promised, f->accepted.number,
		  f->accepted.number ? f->accepted.attempt : 0);
}

static void end_write(struct daemon *d)
{
	u64 duration = daemon_write_time(d);

	d->disk = d->writing;
	trace_disk(d);
	d->written_at = SIM_NEVER;
	d->run_at = d->ringd->on_stored(d, duration);
}

void daemon_repair_disk(struct world *w, u16 no)
{
	struct daemon *d = &w->daemons->of[no];

	if (host_of(d)->write_time == SIM_WRITE_HANGS && d->written_at != SIM_NEVER)
		d->written_at = min(d->written_at, w->now + w->o.write_time);
	host_of(d)->write_time = w->o.write_time;
}

/* A write that a crash has interrupted may or may not have reached the disk. */
static void interrupt_write(struct daemon *d)
{
	if (d->written_at != SIM_NEVER && d->writing.id == d->disk.id && below(d->w, 2))
		d->disk = d->writing;
	d->written_at = SIM_NEVER;
}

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

const struct state_file *daemon_disk(const struct world *w, u16 no)
{
	return &w->daemons->of[no].disk;
}

const struct state_file *daemon_last_write(const struct world *w, u16 no)
{
	const struct daemon *d = &w->daemons->of[no];

	return d->written_at == SIM_NEVER ? &d->disk : &d->writing;
}

static void choose_release(struct daemon *d)
{
	const struct ringd_ops *ringd = host_of(d)->is_old ? &released_ringd : &current_ringd;

	if (host_of(d)->is_old)
		sim_trace(d->w, "host %u: starts ringd of the last release", d->no + 1);
	if (d->ringd == ringd)
		return;

	free(d->c);
	d->c = ringd->alloc();
	d->ringd = ringd;
}

void daemon_start(struct world *w, u16 no)
{
	struct daemon *d = &w->daemons->of[no];

	d->life++;
	d->leaves = false;
	interrupt_write(d);
	choose_release(d);
	if (d->ringd->start(d))
		sim_fail(w, "cannot start the coordinator", no + 1, "");

	if (w->o.impaired)
		meter_init(meter_of(d), d->c, &meter_ops, d);
	else
		meter_of(d)->due = SIM_NEVER;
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
	d->ringd->reload(d);
	d->run_at = w->now;
}

void daemon_drain(struct world *w, u16 no)
{
	struct daemon *d = &w->daemons->of[no];

	sim_trace(w, "host %u: is drained", no + 1);
	d->ringd->leave(d);
	d->leaves = true;
	d->run_at = w->now;
}

bool daemon_is_drained(const struct world *w, u16 no)
{
	return w->daemons->of[no].leaves;
}

void daemon_resume(struct world *w, u16 no)
{
	if (!daemon_is_drained(w, no))
		return;
	sim_trace(w, "host %u: resumes", no + 1);
	daemon_start(w, no);
}

void daemon_news(struct world *w, u16 no)
{
	struct daemon *d = &w->daemons->of[no];

	d->ringd->kernel_changed(d);
	d->run_at = min(d->run_at, w->now + 1);
}

/* Reset the disk to its initial state. The first @voters hosts may form the ring. */
void daemon_forget(struct world *w, u16 no, u16 voters)
{
	struct state_file *m = &w->daemons->of[no].disk;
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

static bool runs(const struct daemon *d)
{
	return d->up && d->w->host[d->no].up;
}

/* Like ringd's transport, drop a datagram that a later one has overtaken. */
static bool is_late(struct daemon *d, const struct datagram *m)
{
	if (m->no <= d->last[m->from])
		return true;
	d->last[m->from] = m->no;
	return false;
}

static int receive(struct daemon *d, const struct datagram *m)
{
	static struct message got;
	int err;

	if (m->data[1] != MESSAGE_METER)
		return d->ringd->receive(d, m->data, m->len);

	err = message_get(m->data, m->len, &got);
	if (!err)
		meter_on_message(meter_of(d), got.from, &got.meter, d->w->now);
	return err;
}

static void deliver(struct world *w, struct datagram *m)
{
	struct daemon *d = &w->daemons->of[m->to];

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
			meter_on_tcp_pong(meter_of(d), m->probed, m->tcp_ping, w->now);
		return;
	}
	if (m->probed) {
		if (m->life == d->life && m->probe == d->probes[m->probed - 1])
			d->ringd->on_probe(d, m->probed, m->result);
		d->run_at = w->now;
		return;
	}
	if (!is_late(d, m) && receive(d, m))
		sim_fail(w, "cannot decode a coordinator message", m->to + 1, "");
}

static u64 due_at(const struct daemon *d)
{
	u64 at = min(min(d->run_at, meter_of(d)->due), d->written_at);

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
	const char *reason = d->ringd->wait_reason(d);

	if (!d->w->o.trace || !strcmp(d->wait_reason, reason))
		return;
	snprintf(d->wait_reason, sizeof(d->wait_reason), "%s", reason);
	sim_trace(d->w, "ringd on host %u: %s", d->no + 1, *reason ? reason : "not waiting");
}

static void run_meter(struct daemon *d)
{
	const struct known_host *k;

	meter_run(meter_of(d), d->w->now);
	if (!meter_apply(meter_of(d), d->c))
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
		if (d->meter[i].due <= w->now)
			run_meter(&d->of[i]);
		if (d->of[i].run_at > w->now)
			continue;
		d->of[i].run_at = max(d->of[i].ringd->run(&d->of[i]), w->now + 1);
		sync_auth(&d->of[i]);
		trace_wait(&d->of[i]);
	}
}

bool daemons_wait(const struct world *w)
{
	u16 i;

	for (i = 0; i < w->o.hosts; i++) {
		const struct daemon *d = &w->daemons->of[i];

		if (runs(d) && !d->ringd->waits(d))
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
