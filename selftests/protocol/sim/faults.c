// SPDX-License-Identifier: GPL-2.0-only
/* Fault injection */
#include "sim.h"

static void cut_some(struct world *w)
{
	struct host *h = &w->host[below(w, w->o.hosts)];
	struct end *e = below(w, 2) ? &h->links.in : &h->links.out;

	direct_cut(h);
	if (!e->conn || e->conn->cut || !below(w, 3))
		return;
	sim_trace(w, "a link of host %u breaks", h->no + 1);
	net_cut(w, e->conn);
}

/* A firewall can pass the daemons' datagrams and block the links, or the reverse. */
static u8 some_layers(struct world *w)
{
	u8 layers = w->o.shipped && below(w, 2) ? 1 + below(w, 2) : LAYERS_ALL;

	if (layers != LAYERS_ALL)
		sim_trace(w, "only for %s:", layers == LAYER_LINKS ? "links" : "datagrams");
	return layers;
}

void faults_block(struct world *w, u16 from, u16 to, u8 layers, u64 until)
{
	if (layers & LAYER_LINKS)
		w->blocked[from][to] = max(w->blocked[from][to], until);
	if (layers & LAYER_DATAGRAMS)
		w->muted[from][to] = max(w->muted[from][to], until);
}

void faults_unblock(struct world *w)
{
	memset(w->blocked, 0, w->o.hosts * sizeof(*w->blocked));
	memset(w->muted, 0, w->o.hosts * sizeof(*w->muted));
}

void faults_cut_path(struct world *w, u16 a, u16 b, u64 until)
{
	faults_block(w, a, b, LAYERS_ALL, until);
	faults_block(w, b, a, LAYERS_ALL, until);
}

void faults_isolate(struct world *w, u16 no, u64 until)
{
	u16 i;

	for (i = 0; i < w->o.hosts; i++)
		faults_cut_path(w, no, i, until);
}

/* Block one direction between two hosts, or everything that goes to one host. */
static void block_one(struct world *w)
{
	u16 from = below(w, w->o.hosts), to = below(w, w->o.hosts), i;
	u64 until = w->now + below(w, 400 * MS);
	u8 layers = some_layers(w);

	for (i = 0; i < w->o.hosts; i++) {
		if (i == to || (from != to && i != from))
			continue;
		sim_trace(w, "traffic from host %u to host %u is blocked", i + 1, to + 1);
		faults_block(w, i, to, layers, until);
	}
}

/* Reduce the network to a chain, or to a star around one host. */
static void thin_out(struct world *w)
{
	u64 until = w->now + below(w, 800 * MS);
	bool chain = below(w, 2);
	u16 centre = below(w, w->o.hosts), a, b;
	u8 layers = some_layers(w);

	sim_trace(w, chain ? "the hosts are a chain" : "the hosts are a star around host %u",
		  centre + 1);
	for (a = 0; a < w->o.hosts; a++)
		for (b = 0; b < w->o.hosts; b++)
			if (chain ? a > b + 1 || b > a + 1 : a != centre && b != centre)
				faults_block(w, a, b, layers, until);
}

/* Partition the network into two or three parts. */
static void split(struct world *w)
{
	u64 until = w->now + below(w, 800 * MS);
	u32 parts = 2 + below(w, 2);
	u8 part[SIM_HOSTS], layers = some_layers(w);
	u16 a, b;

	for (a = 0; a < w->o.hosts; a++)
		part[a] = below(w, parts);
	for (a = 0; a < w->o.hosts; a++) {
		sim_trace(w, "host %u is in part %u", a + 1, part[a]);
		for (b = 0; b < w->o.hosts; b++)
			if (part[a] != part[b])
				faults_block(w, a, b, layers, until);
	}
}

static void partition(struct world *w)
{
	if (w->o.shipped && below(w, 2))
		thin_out(w);
	else
		split(w);
}

/* Would a quorum remain without this host? These coordinators need a surviving majority. */
static bool may_die(const struct world *w, u16 no)
{
	const struct dmring_view *v = NULL;
	u32 alive = 0;
	u16 i;

	for (i = 0; i < w->o.hosts; i++) {
		const struct host *h = &w->host[i];

		if (h->up && h->core.view.quorum && h->core.view.count > 1 &&
		    (!v || h->core.view.number > v->number))
			v = &h->core.view;
	}
	for (i = 0; v && i < v->count; i++) {
		const struct host *h = &w->host[v->node[i] - 1];

		alive += h->up && h->no != no && h->core.view.number == v->number &&
			 h->core.view.count == v->count;
	}
	return v && 2 * alive > v->count;
}

void faults_enlist(struct world *w, u16 no)
{
	w->host[no].coordinated = true;
	if (host_prepare(&w->host[no], 2, 1, true))
		sim_fail(w, "a new ring cannot be prepared", no + 1, "");
	daemon_start(w, no);
}

void faults_boot(struct world *w, u16 no)
{
	sim_trace(w, "host %u: boots", no + 1);
	host_boot(w, no);
	if (w->o.shipped)
		faults_enlist(w, no);
}

void faults_change_release(struct world *w, u16 no)
{
	w->host[no].is_old = !w->host[no].is_old;
	sim_trace(w, "host %u: is %s", no + 1, w->host[no].is_old ? "downgraded" : "upgraded");
	if (!w->host[no].is_old && below(w, 2)) {
		daemon_start(w, no);
		return;
	}

	host_crash(w, no, false);
	faults_boot(w, no);
}

static void change_some_release(struct world *w)
{
	u16 no = below(w, w->o.hosts);

	if (w->host[no].up)
		faults_change_release(w, no);
}

static void lose_disk(struct world *w, u16 no)
{
	if (w->wiped == w->o.f.wipes || below(w, 3))
		return;
	sim_trace(w, "host %u: its disk is lost", no + 1);
	w->wiped++;
	/* A host that lost its votes may form a new ring next to the remaining hosts. */
	w->history.decree = true;
	daemon_forget(w, no, w->voters);
}

static void crash_or_return(struct world *w)
{
	u16 no = below(w, w->o.hosts);

	if (!w->host[no].up) {
		faults_boot(w, no);
	} else if (w->o.shipped || may_die(w, no)) {
		host_crash(w, no, below(w, 2));
		lose_disk(w, no);
	}
}

static void freeze(struct world *w)
{
	struct host *h = &w->host[below(w, w->o.hosts)];

	sim_trace(w, "host %u: pauses", h->no + 1);
	h->frozen = w->now + below(w, 400 * MS);
}

static void change_disk(struct world *w)
{
	struct host *h = &w->host[below(w, w->o.hosts)];

	h->write_time = 1 + below(w, below(w, 3) ? 50 * MS : SIM_WRITE_MAX);
	sim_trace(w, "host %u: a write takes %llu ms", h->no + 1, h->write_time / MS);
}

static void stop_reader(struct world *w)
{
	struct host *h = &w->host[below(w, w->o.hosts)];

	h->reader_frozen = w->now + below(w, 500 * MS);
}

static void kill_coordinator(struct world *w)
{
	struct coord *k = &w->coord[below(w, SIM_COORDS)];
	u16 no = below(w, w->o.hosts);

	if (w->o.shipped) {
		if (!w->host[no].up)
			return;
		sim_trace(w, "ringd on host %u dies", no + 1);
		daemon_start(w, no);
		return;
	}
	sim_trace(w, "the coordinator on host %u dies", k->at + 1);
	k->step = STEP_IDLE;
	k->at = below(w, w->o.hosts);
	k->run_at = w->now + below(w, 60 * MS);
}

static void drain_or_resume(struct world *w)
{
	u16 no = below(w, w->o.hosts);

	if (!w->host[no].up)
		return;
	if (below(w, 3))
		daemon_drain(w, no);
	else
		daemon_resume(w, no);
}

static u128 some_voters(struct world *w)
{
	u128 set = any_number(w);

	if (w->o.hosts > 64)
		set |= (u128)any_number(w) << 64;
	return set & first_hosts(w->o.hosts);
}

/* A new file reaches some hosts now, and others later or never. */
static void edit_or_reload(struct world *w)
{
	u16 i;

	if (below(w, 2))
		w->configured = below(w, 4) ? some_voters(w) : 0;
	for (i = 0; i < w->o.hosts; i++)
		if (below(w, 8))
			daemon_reload(w, i);
}

void faults_inject(struct world *w)
{
	const struct faults *f = &w->o.f;
	const struct {
		u32 frequency;
		void (*inject)(struct world *w);
	} kinds[] = {
		{ f->cuts, cut_some }, { f->blocks, block_one }, { f->splits, partition },
		{ f->crashes, crash_or_return }, { f->freezes, freeze },
		{ f->readers, stop_reader }, { f->deaths, kill_coordinator },
		{ f->drains, drain_or_resume }, { f->edits, edit_or_reload },
		{ f->disks, change_disk }, { f->upgrades, change_some_release },
	};
	u32 all = 0, n, i;

	for (i = 0; i < ARRAY_SIZE(kinds); i++)
		all += kinds[i].frequency;
	w->fault_at = SIM_NEVER;
	if (!all)
		return;
	w->fault_at = w->now + below(w, 2 * w->o.length / all);
	n = below(w, all);
	for (i = 0; n >= kinds[i].frequency; i++)
		n -= kinds[i].frequency;
	kinds[i].inject(w);
}

void faults_persist(struct world *w, u64 end)
{
	u16 a, b;

	sim_trace(w, "the current faults persist");
	w->quiet = true;
	w->fault_at = SIM_NEVER;
	for (a = 0; a < w->o.hosts; a++)
		for (b = 0; b < w->o.hosts; b++)
			faults_block(w, a, b, blocked(w, a, b) * LAYER_LINKS |
				     muted(w, a, b) * LAYER_DATAGRAMS, end);
}

void faults_stop(struct world *w)
{
	u16 i;

	w->quiet = true;
	w->calm = w->now;
	w->fault_at = SIM_NEVER;
	sim_trace(w, "faults stop");
	faults_unblock(w);
	for (i = 0; i < w->o.hosts; i++) {
		struct host *h = &w->host[i];

		if (!h->up)
			faults_boot(w, i);
		if (w->o.shipped) {
			daemon_resume(w, i);
			daemon_reload(w, i);
		}
		h->frozen = 0;
		daemon_repair_disk(w, i);
		h->reader_frozen = 0;
		h->run_at = w->now;
		h->read_at = w->now;
		h->calls.run_at = w->now;
	}
}
