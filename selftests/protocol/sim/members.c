// SPDX-License-Identifier: GPL-2.0-only
/*
 * Random member behaviour. Members send and serve requests. They reply in parts, twice, to requests
 * that they do not hold, or not at all. They read late and die with requests in flight.
 */
#include "sim.h"

/* A large ring needs far less time to block as is_busy() describes. So its servers do not call. */
static bool may_call(const struct host *h, const struct member *m)
{
	return !is_large(h->w) || m < h->calls.member + SIM_MEMBERS / 2;
}

static bool may_serve(const struct host *h, const struct member *m)
{
	return !is_large(h->w) || !may_call(h, m);
}

static void join(struct host *h, struct member *m)
{
	struct world *w = h->w;
	u32 actor = ledger_actor(w, h->no);

	if (!actor)
		return;
	*m = (struct member){
		.there = true, .attached = true, .actor = actor,
		.tag = ++h->calls.next_tag * SIM_MEMBERS + (m - h->calls.member),
		.serves = below(w, 1U << SIM_SERVICES),
		.space = w->o.f.lazy ? 2 + below(w, SIM_SPACE - 1) : SIM_SPACE,
	};
	if (!may_serve(h, m))
		m->serves = 0;
	h->calls.dirty |= m->serves;
	calls_soon(h, w->now);
	calls_retry(h);
}

static void die(struct host *h, struct member *m)
{
	u32 i;

	sim_trace(h->w, "host %u: member %u dies", h->no + 1, m->actor);
	h->w->ledger->actor[m->actor].gone = true;
	m->attached = false;
	m->waits = false;
	h->calls.dirty |= m->serves;
	dmring_exchange_left(&h->calls.x, &m->party);
	/* Its unanswered calls fail now. Its queued replies are still forwarded. */
	for (i = 0; i < m->in_count; i++)
		if (m->in[i].type == REC_REPLY)
			dmring_exchange_answered(&h->calls.x, m->in[i].cap, &m->party);
	dmring_exchange_unanswered(&h->calls.x, &m->party);
	calls_soon(h, h->w->now);
}

/*
 * Writing
 */

static struct space_rec *next_record(struct host *h, struct member *m, enum rec_type type)
{
	struct space_rec *l = &m->in[m->in_count++];

	*l = (struct space_rec){
		.type = type,
		.load = { .actor = m->actor, .units = 1,
			  .number = ++h->w->ledger->actor[m->actor].sent },
	};
	m->rang = true;
	calls_soon(h, h->w->now);
	return l;
}

static u8 random_flags(struct world *w)
{
	static const u8 flags[] = {
		0, 0, 0, DMRING_REQUEST_IDEMPOTENT, DMRING_REQUEST_IDEMPOTENT,
		DMRING_REQUEST_ONE_WAY, DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_EACH,
		DMRING_REQUEST_ONE_WAY | DMRING_REQUEST_IDEMPOTENT,
	};

	return flags[below(w, sizeof(flags))];
}

static void send_request(struct host *h, struct member *m)
{
	struct world *w = h->w;
	u8 flags = random_flags(w);
	u64 deadline = below(w, 3) ? 0 : w->now + 1 + below(w, 100 * MS);
	u64 call = ledger_call(w, m->actor, flags, deadline);
	struct space_rec *l;

	if (!call)
		return;
	l = next_record(h, m, REC_REQUEST);
	l->flags = flags;
	l->deadline = deadline;
	l->load.call = call;
	l->load.service = below(w, SIM_SERVICES);
	l->load.units += below(w, 3);
	if (w->o.messages)
		sim_trace(w, "host %u: member %u sends request %llu to service %u, flags %x",
			  h->no + 1, m->actor, call, l->load.service, flags);
}

static bool is_job(struct world *w, u64 call)
{
	return ledger_entry(w, call)->flags & DMRING_REQUEST_ONE_WAY;
}

/* Send a reply part or the final reply to one of the held requests. */
static void answer(struct host *h, struct member *m)
{
	struct world *w = h->w;
	u32 i = below(w, m->held_count);
	struct held *held = &m->held[i];
	struct space_rec *l = next_record(h, m, REC_REPLY);

	l->cap = held->cap;
	l->load.call = held->call;
	l->load.part = held->part++;
	if (!w->quiet && !is_job(w, held->call) && !below(w, 4)) {
		l->flags = DMRING_REPLY_MORE;
		return;
	}
	if (!below(w, 8))
		l->load.units = 1 + below(w, SIM_SPACE);
	else
		m->spent = *held;
	l->error = below(w, 8) ? 0 : EIO;
	ledger_entry(w, held->call)->answered = true;
	*held = m->held[--m->held_count];
}

/* Reply a second time, or to another member's request. The reply must be ignored. */
static void forge(struct host *h, struct member *m)
{
	struct member *other = &h->calls.member[below(h->w, SIM_MEMBERS)];
	struct held *held = other != m && other->held_count ? &other->held[0] : &m->spent;
	struct space_rec *l;

	if (!held->cap)
		return;
	/* The other member has died, and its job has moved to this one. */
	if (held != &m->spent && ledger_entry(h->w, held->call)->holder == m->actor)
		return;

	l = next_record(h, m, REC_REPLY);
	l->forged = true;
	l->cap = held->cap;
	l->load.call = held->call;
	l->load.part = held->part;
}

static void change_services(struct host *h, struct member *m)
{
	u32 service = 1U << below(h->w, SIM_SERVICES);

	m->serves ^= service;
	h->calls.dirty |= service;
	calls_retry(h);
}

static void act(struct host *h)
{
	struct world *w = h->w;
	struct member *m = &h->calls.member[below(w, SIM_MEMBERS)];
	u32 what = below(w, 100);

	if (!m->there && !below(w, 4))
		join(h, m);
	if (!m->attached || m->in_count == SIM_INPUT)
		return;
	if (below(w, 1000) < w->o.f.departs)
		die(h, m);
	else if (what < 45 && may_call(h, m))
		send_request(h, m);
	else if (what < 60)
		next_record(h, m, REC_MESSAGE);
	else if (what < 90 && m->held_count)
		answer(h, m);
	else if (what >= 97)
		forge(h, m);
	else if (what >= 95 && may_serve(h, m))
		change_services(h, m);
}

/*
 * Reading
 */

static void read_one(struct host *h, struct member *m)
{
	const struct space_rec *l = &m->out[m->out_head++ % SIM_SPACE];

	m->used -= l->load.units;
	if (l->type != REC_REQUEST || !l->cap)
		return;
	ledger_entry(h->w, l->load.call)->started |= !l->deadline || h->w->now < l->deadline;

	/* A call with a deadline may never be answered. */
	if (!ledger_entry(h->w, l->load.call)->deadline || is_job(h->w, l->load.call) ||
	    below(h->w, 4))
		m->held[m->held_count++] = (struct held){ .cap = l->cap, .call = l->load.call };
}

static void read_some(struct host *h, struct member *m)
{
	struct world *w = h->w;
	u32 n = 1 + below(w, 4);

	if (m->out_head == m->out_tail)
		return;
	calls_soon(h, w->now + 1 + below(w, 3 * MS));
	if (!w->quiet && below(w, 1 + 3 * w->o.f.lazy))
		return;
	/* Keep entries free for replies that are rejected and must be repeated. */
	while (n-- && m->out_head != m->out_tail && m->held_count < SIM_HELD - SIM_INPUT)
		read_one(h, m);
	if (!m->asked)
		return;
	m->asked = false;
	m->rang = true;
	calls_soon(h, w->now);
	calls_retry(h);
}

/* Start nothing new, and answer all held requests. */
static void settle(struct host *h, struct member *m)
{
	while (m->held_count && m->in_count < SIM_INPUT)
		answer(h, m);
	if (m->held_count)
		calls_soon(h, h->w->now + MS);
}

/* Expire calls and retry waiting records. */
static void run_timers(struct host *h)
{
	struct calls *k = &h->calls;
	struct world *w = h->w;

	if (w->now < k->timer_at)
		return;
	if (w->now >= k->x.calls.next_deadline)
		dmring_exchange_expire(&k->x, w->now, 1 + below(w, 4));
	k->timer_at = k->x.calls.next_deadline;
	if (k->timer_at != SIM_NEVER)
		k->timer_at = max(k->timer_at, w->now + MS);
	calls_retry(h);
}

/*
 * In the module, a reply overtakes a request that waits. Here it does not, so two servers that call
 * each other for long enough fill up and block.
 */
static bool is_busy(const struct world *w)
{
	return !w->quiet && w->now < SIM_START + 400 * MS;
}

void members_run(struct host *h)
{
	struct calls *k = &h->calls;
	struct world *w = h->w;
	u32 i;

	k->run_at = SIM_NEVER;
	if (w->now < h->frozen) {
		k->run_at = h->frozen;
		return;
	}
	run_timers(h);
	if (is_busy(w) && w->now >= k->act_at) {
		act(h);
		k->act_at = w->now + 1 + below(w, 6 * MS);
	}
	for (i = 0; i < SIM_MEMBERS; i++) {
		struct member *m = &k->member[i];

		if (m->attached)
			read_some(h, m);
		if (m->attached && w->quiet)
			settle(h, m);
		if (m->there)
			calls_turn(h, m);
	}
	if (h->core.change.phase == DMRING_PHASE_RUN)
		calls_flush(h);
	calls_soon(h, k->timer_at);
	if (is_busy(w))
		calls_soon(h, k->act_at);
}

/*
 * The host
 */

void members_boot(struct host *h)
{
	struct calls *k = &h->calls;
	u32 i;

	dmring_exchange_destroy(&k->x);
	dmring_exchange_init(&k->x, &calls_ops, h, h->no + 1, &h->core.view);
	direct_boot(h);
	memset(k->member, 0, sizeof(k->member));
	memset(k->stored, 0, sizeof(k->stored));
	memset(&k->queue, 0, sizeof(k->queue));
	memset(k->call_of, 0, sizeof(k->call_of));
	memset(k->heard, 0, sizeof(k->heard));
	memset(k->lost, 0, sizeof(k->lost));
	k->lossy = false;
	k->views = 0;
	k->next_tag = 0;
	k->turn = 0;
	k->dirty = 0;
	k->timer_at = SIM_NEVER;
	k->act_at = h->w->now + below(h->w, 4 * MS);
	k->run_at = k->act_at;
	for (i = 0; i < SIM_MEMBERS; i++)
		if (below(h->w, 3))
			join(h, &k->member[i]);
}

void members_crash(struct host *h)
{
	u32 i;

	h->calls.run_at = SIM_NEVER;
	direct_close_all(h);
	ledger_separated(h, true);
	for (i = 0; i < SIM_MEMBERS; i++)
		if (h->calls.member[i].attached)
			h->w->ledger->actor[h->calls.member[i].actor].gone = true;
}

/* Was host @node removed or restarted? This is computed independently of the core. */
static bool is_lost(const struct dmring_view *old, const struct dmring_view_record *rec, u32 node)
{
	u16 i, k;

	for (i = 0; i < old->count; i++)
		for (k = 0; k < rec->count; k++)
			if (old->node[i] == node && rec->host[k].node == node)
				return old->inc[i] && old->inc[i] != rec->host[k].inc;
	return true;
}

void members_install(struct host *h, const struct dmring_view_record *rec)
{
	struct calls *k = &h->calls;
	bool lossy = dmring_core_is_lossy(&h->core);
	u32 node;

	k->lossy |= lossy;
	for (node = 1; node <= h->w->o.hosts; node++)
		k->lost[node - 1] |= is_lost(&h->core.view, rec, node);
	dmring_exchange_new_view(&k->x, rec, lossy);
	dmring_mesh_new_view(&h->direct.mesh);
}

void members_view(struct host *h)
{
	struct calls *k = &h->calls;

	dmring_mesh_view(&h->direct.mesh);
	dmring_exchange_view(&k->x);
	ledger_separated(h, false);
	k->views++;
	k->lossy = false;
	memset(k->lost, 0, sizeof(k->lost));
	k->dirty = (1U << SIM_SERVICES) - 1;
	calls_soon(h, h->w->now);
}

/* Number of servers of @service on host @node, according to this host's table */
static u32 offered(const struct calls *k, u32 node, u32 service)
{
	const char name[DMRING_NAME_SIZE] = { 'a' + service };
	const struct dmring_host_offer *h = dmring_offers_find(&k->x.offers, node, name);

	return h ? h->members : 0;
}

static bool knows_offers(const struct host *h, const struct host *other)
{
	u32 service, i, n;

	for (service = 0; service < SIM_SERVICES; service++) {
		for (n = 0, i = 0; i < SIM_MEMBERS; i++)
			n += other->calls.member[i].attached &&
			     other->calls.member[i].serves & 1U << service;
		if (offered(&h->calls, other->no + 1, service) != n)
			return false;
	}
	return true;
}

static bool is_used(const struct dmring_exchange *x)
{
	u32 i;

	for (i = 0; i < DMRING_HOSTS_MAX; i++)
		if (x->use[i].sent || x->use[i].open || x->use[i].extra)
			return true;
	return x->own || x->jobs || x->own_waiting || x->calls.used || x->calls.notify.count;
}

bool members_done(const struct host *h)
{
	const struct calls *k = &h->calls;
	u32 i;

	if (is_used(&k->x) || k->dirty || !direct_done(h))
		return false;
	for (i = 0; i < SIM_MEMBERS; i++) {
		const struct member *m = &k->member[i];

		if (m->there && (!m->attached || m->in_count || m->party.ended.count ||
				 m->party.calls[DMRING_CALL_CLIENT].count ||
				 m->party.calls[DMRING_CALL_SERVER].count))
			return false;
	}
	for (i = 0; i < h->w->o.hosts; i++)
		if (i != h->no && h->w->host[i].up && !knows_offers(h, &h->w->host[i]))
			return false;
	return true;
}
