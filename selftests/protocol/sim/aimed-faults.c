// SPDX-License-Identifier: GPL-2.0-only
/* The faults of aimed.c. Unlike those of faults.c, most of them last until they are healed. */
#include "sim.h"

static void block_between(struct world *w, u128 from, u128 to, u8 layers)
{
	u16 a, b;

	for (a = 0; a < w->o.hosts; a++)
		for (b = 0; b < w->o.hosts; b++)
			if (a != b && from & HOST_BIT(a) && to & HOST_BIT(b))
				faults_block(w, a, b, layers, w->now + SIM_LASTING);
}

static void cut_layers(struct world *w, u128 victims, u128 others, u8 layers)
{
	block_between(w, victims, others, layers);
	block_between(w, others, victims, layers);
}

static void cut_off(struct world *w, u128 victims)
{
	cut_layers(w, victims, ~victims, LAYERS_ALL);
}

static void isolate(struct world *w, u128 victims)
{
	cut_layers(w, victims, ~(u128)0, LAYERS_ALL);
}

static void cut_path(struct world *w, u128 victims)
{
	u16 other = below(w, w->o.hosts);

	sim_trace(w, "the path leads to host %u", other + 1);
	cut_layers(w, victims, HOST_BIT(other), LAYERS_ALL);
}

static void cut_tcp(struct world *w, u128 victims)
{
	cut_layers(w, victims, ~victims, LAYER_LINKS);
}

static void cut_udp(struct world *w, u128 victims)
{
	cut_layers(w, victims, ~victims, LAYER_DATAGRAMS);
}

static void cut_outgoing(struct world *w, u128 victims)
{
	block_between(w, victims, ~victims, LAYERS_ALL);
}

static void cut_incoming(struct world *w, u128 victims)
{
	block_between(w, ~victims, victims, LAYERS_ALL);
}

void aimed_slow_link(struct host *h)
{
	struct lane *l = below(h->w, 2) ? &h->in : &h->out;

	l->kbit = 4000 << below(h->w, 4);
}

static void crash(struct host *h)
{
	host_crash(h->w, h->no, below(h->w, 2));
}

static void reboot(struct host *h)
{
	host_crash(h->w, h->no, false);
	faults_boot(h->w, h->no);
}

static void restart_ringd(struct host *h)
{
	daemon_start(h->w, h->no);
}

static void drain(struct host *h)
{
	daemon_drain(h->w, h->no);
}

static void pause_host(struct host *h)
{
	h->frozen = h->w->now + below(h->w, 400 * MS);
}

static void slow_disk(struct host *h)
{
	if (h->write_time != SIM_WRITE_HANGS)
		h->write_time = 1 + below(h->w, below(h->w, 3) ? 50 * MS : SIM_WRITE_MAX);
}

static void hang_disk(struct host *h)
{
	h->write_time = SIM_WRITE_HANGS;
}

static void change_release(struct host *h)
{
	faults_change_release(h->w, h->no);
}

enum fault_use { STARTS_CHANGE, ANY_SCHEDULE, WITH_DISKS, WITH_RELEASES };

/* A fault hits either a set of hosts, or each running host of that set. */
static const struct fault {
	const char *name;
	u32 weight;
	enum fault_use use;
	void (*hit_set)(struct world *w, u128 victims);
	void (*hit_host)(struct host *h);
} faults[] = {
	{ "cut off", 24, STARTS_CHANGE, cut_off },
	{ "isolate", 4, STARTS_CHANGE, isolate },
	{ "cut one path of", 2, STARTS_CHANGE, cut_path },
	{ "cut TCP of", 2, STARTS_CHANGE, cut_tcp },
	{ "cut UDP of", 2, ANY_SCHEDULE, cut_udp },
	{ "cut traffic from", 2, STARTS_CHANGE, cut_outgoing },
	{ "cut traffic to", 2, STARTS_CHANGE, cut_incoming },
	{ "crash", 3, STARTS_CHANGE, .hit_host = crash },
	{ "reboot", 3, STARTS_CHANGE, .hit_host = reboot },
	{ "drain", 3, STARTS_CHANGE, .hit_host = drain },
	{ "pause", 1, ANY_SCHEDULE, .hit_host = pause_host },
	{ "restart ringd of", 3, ANY_SCHEDULE, .hit_host = restart_ringd },
	{ "slow the link of", 1, ANY_SCHEDULE, .hit_host = aimed_slow_link },
	{ "slow the disk of", 8, WITH_DISKS, .hit_host = slow_disk },
	{ "hang the disk of", 8, WITH_DISKS, .hit_host = hang_disk },
	{ "change the release of", 10, WITH_RELEASES, .hit_host = change_release },
};

static u32 weight_of(const struct world *w, const struct fault *f, bool is_first)
{
	if (f->use == STARTS_CHANGE)
		return f->weight;
	if (is_first || (f->use == WITH_DISKS && !w->o.f.disks))
		return 0;

	return f->use == WITH_RELEASES && w->o.releases != RELEASES_MIXED ? 0 : f->weight;
}

static const struct fault *some_fault(struct world *w, bool is_first)
{
	const struct fault *f;
	u32 all = 0, n;

	for (f = faults; f < faults + ARRAY_SIZE(faults); f++)
		all += weight_of(w, f, is_first);

	n = below(w, all);
	for (f = faults; n >= weight_of(w, f, is_first); f++)
		n -= weight_of(w, f, is_first);
	return f;
}

u128 aimed_hit(struct world *w, u128 victims, bool is_first)
{
	const struct fault *f = some_fault(w, is_first);
	u16 i;

	sim_trace(w, "fault: %s hosts %s", f->name, hosts_text(victims).text);
	if (f->hit_set)
		f->hit_set(w, victims);
	for (i = 0; i < w->o.hosts && f->hit_host; i++)
		if (victims & HOST_BIT(i) && w->host[i].up)
			f->hit_host(&w->host[i]);

	/* Either end may be blamed for a path. */
	if (f->hit_set == cut_path)
		return first_hosts(w->o.hosts);
	return f->hit_host == restart_ringd ? 0 : victims;
}

void aimed_stall_links(struct world *w, u64 until)
{
	u16 a, b;

	sim_trace(w, "all links stall");
	for (a = 0; a < w->o.hosts; a++)
		for (b = 0; b < w->o.hosts; b++)
			faults_block(w, a, b, LAYER_LINKS, until);
}

/* Slow links stay, so that they also stretch the next fill. */
void aimed_heal(struct world *w)
{
	u16 i;

	sim_trace(w, "the faults are healed");
	faults_unblock(w);
	for (i = 0; i < w->o.hosts; i++) {
		if (!w->host[i].up)
			faults_boot(w, i);
		if (daemon_is_drained(w, i) && w->o.releases == RELEASES_MIXED)
			faults_change_release(w, i);
		daemon_resume(w, i);
		daemon_repair_disk(w, i);
		host_wake(&w->host[i], w->now);
	}
}
