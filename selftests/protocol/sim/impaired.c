// SPDX-License-Identifier: GPL-2.0-only
/*
 * Schedules with one lossy, slow or stalling host, and with default timeouts. The promises:
 *
 *  - A healthy host is never excluded or blamed, and keeps its quorum.
 *  - Every healthy host names the impaired host.
 *  - Nobody is blamed if all hosts are equally slow, or after outages of the whole network.
 *  - A host with heavy loss stays outside once it is excluded.
 *  - With "slow-host exclude", the host is excluded. It returns when the quorum needs it.
 *  - A sequencer that stays impaired hands over its role, and does not get it back.
 *  - The host returns when it has recovered.
 */
#include "coordinator.h"
#include "sim.h"

#define SECOND		(1000 * MS)
#define NAMING_TIME	(15 * SECOND)
#define EXCLUSION_TIME	(45 * SECOND)
#define HANDOVER_TIME	(45 * SECOND)
#define RETURN_TIME	(30 * SECOND)
#define IDLE_TIME	(130 * SECOND)
#define FAILOVER_TIME	(3 * SECOND)

/**
 * struct ailment - what a schedule does to its host
 * @name: for the trace
 * @lane: the impairment of one direction, or of both
 * @stall: the length of a pause in each second
 * @outage: the longest of several outages of the whole network
 * @is_even: all hosts get it
 */
static const struct ailment {
	const char *name;
	struct lane lane;
	u64 stall;
	u64 outage;
	bool is_even;
} ailments[] = {
	{ "2 % loss", { .loss = 2 } },
	{ "5 % loss", { .loss = 5 } },
	{ "10 % loss", { .loss = 10 } },
	{ "30 % loss", { .loss = 30 } },
	{ "60 % loss", { .loss = 60 } },
	{ "5 % loss of TCP", { .loss = 5, .spares_udp = true } },
	{ "15 % loss of TCP", { .loss = 15, .spares_udp = true } },
	{ "30 % loss of TCP", { .loss = 30, .spares_udp = true } },
	{ "75 % loss of TCP", { .loss = 75, .spares_udp = true } },
	{ "a delay of 100 ms", { .delay = 100 * MS } },
	{ "a rate of 2 Mbit/s", { .kbit = 2000 } },
	{ "stalls of 100 ms", .stall = 100 * MS },
	{ "stalls of 400 ms", .stall = 400 * MS },
	{ "a delay of 40 ms on all hosts", { .delay = 40 * MS }, .is_even = true },
	{ "a rate of 2 Mbit/s on all hosts", { .kbit = 2000 }, .is_even = true },
	{ "outages", .outage = 5 * SECOND, .is_even = true },
};

/**
 * struct trial - one schedule
 * @ailment: NULL while all hosts are healthy
 * @victim: the impaired host
 * @healthy: the hosts to which the promises apply
 * @naming: those of them that have named @victim
 * @sender: the host that saturates a rate limit
 * @send_at: when a host next sends
 * @stall_at: when @victim next stalls
 */
struct trial {
	struct world *w;
	const struct ailment *ailment;
	u16 victim;
	u128 healthy;
	u128 naming;
	u16 sender;
	u64 send_at;
	u64 stall_at;
};

static const struct ailment *ailment_of(const struct world *w)
{
	return &ailments[w->o.seed % ARRAY_SIZE(ailments)];
}

static bool has_host(const struct host *h, u16 no)
{
	return dmring_view_index(&h->core.view, no + 1) != DMRING_VIEW_NONE;
}

static void check_host(struct trial *t, const struct host *h)
{
	const struct coordinator *c = daemon_coordinator(t->w, h->no);
	bool has_outages = ailment_of(t->w)->outage;
	u16 i;

	if (!has_outages && dmring_quorum_is_lost(h->core.lease.changes))
		sim_fail(t->w, "a healthy host has lost its quorum", h->no + 1, "");

	for (i = 0; i < t->w->o.hosts; i++) {
		bool is_named = blame_is_firm(&c->known[i]);

		if (i == t->victim && is_named)
			t->naming |= HOST_BIT(h->no);
		if (t->healthy & HOST_BIT(i) && is_named)
			sim_fail(t->w, "a healthy host is blamed", i + 1, "");
		if (t->healthy & HOST_BIT(i) && !has_outages && !has_host(h, i))
			sim_fail(t->w, "a healthy host is excluded", i + 1, "");
	}
}

static void send_messages(struct trial *t)
{
	struct world *w = t->w;
	bool saturates = w->host[t->sender].out.kbit ||
			 (w->host[t->victim].in.kbit && has_host(&w->host[t->sender], t->victim));
	struct host *h = &w->host[saturates ? t->sender : below(w, w->o.hosts)];

	if (h->up)
		host_send(h);
	t->send_at = w->now + (saturates ? 4 * MS : below(w, 400 * MS));
}

static void advance(struct trial *t)
{
	struct world *w = t->w;
	u16 i;

	world_run_until(w, min(t->send_at, w->now + 20 * MS));
	if (w->now >= t->send_at)
		send_messages(t);

	if (t->ailment && t->ailment->stall && w->now >= t->stall_at) {
		w->host[t->victim].frozen = w->now + t->ailment->stall;
		t->stall_at = w->now + SECOND;
	}

	for (i = 0; i < w->o.hosts; i++)
		if (t->healthy & HOST_BIT(i))
			check_host(t, &w->host[i]);
}

static void run_for(struct trial *t, u64 time)
{
	u64 end = t->w->now + time;

	while (!t->w->failed && t->w->now < end)
		advance(t);
}

static void await(struct trial *t, bool (*fact)(const struct trial *t), u64 time, const char *error)
{
	u64 end = t->w->now + time;

	while (!t->w->failed && t->w->now < end && !fact(t))
		advance(t);

	if (!fact(t))
		sim_fail(t->w, error, t->victim + 1, t->ailment ? t->ailment->name : "");
}

static bool is_whole(const struct trial *t)
{
	return coord_done(t->w) && lease_all_held(t->w);
}

static bool is_named(const struct trial *t)
{
	return t->naming == t->healthy;
}

static bool is_excluded(const struct trial *t)
{
	return !has_host(&t->w->host[t->sender], t->victim);
}

static u16 sequencer_of(const struct host *h)
{
	return h->core.view.node[h->core.retain.order.sequencer] - 1;
}

static bool is_relieved(const struct trial *t)
{
	return sequencer_of(&t->w->host[t->sender]) != t->victim;
}

static void impair(struct trial *t, const struct ailment *a)
{
	struct world *w = t->w;
	u32 directions = 1 + below(w, 3);
	u16 i;

	sim_trace(w, "host %u: %s, directions %u", t->victim + 1, a->name, directions);
	t->ailment = a;
	t->healthy = first_hosts(w->o.hosts) & ~(a->is_even ? 0 : HOST_BIT(t->victim));

	for (i = 0; i < w->o.hosts; i++) {
		if (i != t->victim && !a->is_even)
			continue;

		/* The last host of a stream's path sends nothing on. */
		if (directions & 1 || a->lane.kbit)
			w->host[i].in = a->lane;
		if (directions & 2)
			w->host[i].out = a->lane;
	}
}

static void repair(struct trial *t)
{
	struct host *h;

	sim_trace(t->w, "all links are repaired");
	t->ailment = NULL;

	for (h = t->w->host; h < t->w->host + t->w->o.hosts; h++) {
		h->in = (struct lane){ 0 };
		h->out = (struct lane){ 0 };
	}
}

/* Healthy hosts crash until the rest is a majority only together with the victim. */
static void require_victim(struct trial *t)
{
	struct world *w = t->w;
	u16 i;

	for (i = 0; 2 * count_hosts(t->healthy) > w->o.hosts; i++) {
		if (i == t->victim || i == t->sender)
			continue;

		t->healthy &= ~HOST_BIT(i);
		host_crash(w, i, false);
	}

	/* The ring now depends on the victim's link, so no lease is promised. */
	t->healthy = 0;
	await(t, is_whole, FAILOVER_TIME, "a slow host does not return for the quorum");
}

/* Saturation hides the faults of the hosts in the ring, but not those of an excluded host. */
static void expect_exclusion_under_load(struct trial *t)
{
	u16 i;

	for (i = 0; i < t->w->o.hosts; i++)
		t->w->host[i].out.kbit = 2000;
	run_for(t, 15 * SECOND);

	if (!is_excluded(t))
		sim_fail(t->w, "a slow host has returned to a saturated ring", t->victim + 1, "");

	for (i = 0; i < t->w->o.hosts; i++)
		t->w->host[i].out.kbit = 0;
}

static void expect_exclusion(struct trial *t)
{
	await(t, is_excluded, EXCLUSION_TIME, "a slow host is not excluded");
	run_for(t, 15 * SECOND);

	/* Each observer can miss a loss of 2 % for a while. */
	if (!is_excluded(t) && t->ailment->lane.loss != 2)
		sim_fail(t->w, "a slow host has returned", t->victim + 1, t->ailment->name);

	if (t->ailment->lane.delay)
		expect_exclusion_under_load(t);

	/* A few long messages in a row would count as load on a narrow link. */
	t->w->large = 300;
	if (!t->ailment->lane.loss && !t->w->failed && below(t->w, 2))
		require_victim(t);
	else if (t->ailment->lane.kbit)
		await(t, is_whole, IDLE_TIME, "a narrow link keeps its host out of an idle ring");
}

/* Only a loss breaks links, so the other ailments allow an exact count of the views. */
static void expect_handover(struct trial *t)
{
	const struct dmring_view *view = &t->w->host[t->sender].core.view;
	const struct lane *lane = &t->ailment->lane;
	const struct dmring_retain *r = &t->w->host[t->sender].core.retain;
	bool relays = (t->w->o.hosts > 3 || t->w->o.order != DMRING_ORDER_FIFO) && !r->one_hop;
	bool moves = relays && !lane->kbit;
	u32 expected = view->number + moves;

	/* A loss of 2 % is not named all the time. */
	if (moves && lane->loss != 2)
		await(t, is_relieved, HANDOVER_TIME, "an impaired host remains the sequencer");
	run_for(t, 30 * SECOND);
	if (lane->loss)
		return;

	if (moves) {
		repair(t);
		run_for(t, 20 * SECOND);
	}
	if (view->number != expected)
		sim_fail(t->w, "an impaired sequencer causes needless views", t->victim + 1, "");
}

/* By default, a lossy host is excluded only when one of its links breaks. */
static void expect_no_return(struct trial *t)
{
	u64 end = t->w->now + 20 * SECOND;
	bool was_excluded = false;

	/* A readmission may have begun before the verdict. */
	run_for(t, 2 * SECOND);

	while (!t->w->failed && t->w->now < end) {
		if (was_excluded && !is_excluded(t))
			sim_fail(t->w, "a lossy host returns", t->victim + 1, t->ailment->name);

		was_excluded = is_excluded(t);
		advance(t);
	}
}

/* Each outage hits either all packets, or only TCP. */
static void run_outages(struct trial *t)
{
	struct world *w = t->w;
	u16 n, a, b;

	for (n = 0; n < 5; n++) {
		u64 length = t->ailment->outage * (1 + below(w, 50)) / 50;
		bool spares_udp = below(w, 2);

		for (a = 0; a < w->o.hosts; a++)
			for (b = 0; b < w->o.hosts; b++) {
				w->blocked[a][b] = w->now + length;
				w->muted[a][b] = spares_udp ? 0 : w->now + length;
			}
		run_for(t, length + below(w, 4 * SECOND));
	}
	run_for(t, 5 * SECOND);
}

/* On a nearly idle ring, a loss of 2 % in one direction can take seconds to hit any packet. */
static u64 naming_time(const struct trial *t)
{
	const struct host *h = &t->w->host[t->victim];

	/* The rare pings of an idle meter can miss many short stalls. */
	if (t->ailment->stall == 100 * MS)
		return 2 * NAMING_TIME;

	return h->in.loss + h->out.loss == 2 ? 2 * NAMING_TIME : NAMING_TIME;
}

void impaired_run(struct world *w)
{
	const struct ailment *a = ailment_of(w);
	struct trial t = { .w = w, .victim = below(w, w->o.hosts) };

	t.sender = (t.victim + 1 + below(w, w->o.hosts - 1)) % w->o.hosts;
	w->quiet = true;
	w->fault_at = SIM_NEVER;
	w->delay = MS / 2;
	w->large = 3000;

	run_for(&t, 10 * SECOND);
	await(&t, is_whole, SECOND, "the ring does not form");

	impair(&t, a);
	if (!a->is_even)
		await(&t, is_named, naming_time(&t), "an impaired host is not named");
	if (!a->is_even && w->o.excludes_slow)
		expect_exclusion(&t);
	else if (!a->is_even && !is_relieved(&t))
		expect_handover(&t);
	else if (a->lane.loss >= 15)
		expect_no_return(&t);
	else if (a->outage)
		run_outages(&t);
	else
		run_for(&t, 20 * SECOND);

	repair(&t);
	await(&t, is_whole, RETURN_TIME, "a host that has recovered does not return");
}
