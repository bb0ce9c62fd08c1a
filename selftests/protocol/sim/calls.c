// SPDX-License-Identifier: GPL-2.0-only
/*
 * A small model of the module around the RPC core (kmod/core/rpc/exchange.h): input spaces that are
 * processed in order, output spaces that fill up, services, and a ring with backpressure.
 */
#include "sim.h"

#define UNICAST_LEN (sizeof(struct tag) + DMRING_WIRE_UNICAST + sizeof(struct load))
#define REPLY_GRACE (20 * MS)	/* how long a reply waits for a full client */

static void timer_at(struct host *h, u64 at)
{
	h->calls.timer_at = min(h->calls.timer_at, at);
	calls_soon(h, at);
}

static void name_of(u32 service, char *name)
{
	memset(name, 0, DMRING_NAME_SIZE);
	name[0] = 'a' + service;
}

static struct member *member_of(struct host *h, u32 tag)
{
	struct member *m = &h->calls.member[tag % SIM_MEMBERS];

	return m->attached && m->tag == tag ? m : NULL;
}

static struct member *of_party(struct dmring_party *p)
{
	return p ? container_of(p, struct member, party) : NULL;
}

/*
 * Output spaces
 */

static bool has_space(const struct member *m, u32 units)
{
	return m->used + units <= m->space;
}

static u64 put_out(struct host *h, struct member *m, const struct space_rec *l)
{
	m->out[m->out_tail % SIM_SPACE] = *l;
	m->used += l->load.units;
	calls_soon(h, h->w->now + below(h->w, 3 * MS));
	return m->out_tail++;
}

static bool accepts(const struct member *m, u32 units)
{
	return has_space(m, units) && m->party.calls[DMRING_CALL_SERVER].count < SIM_OPEN;
}

static u32 rank_of(const struct host *h, const struct member *m, u32 service)
{
	return m ? dmring_load_rank(&m->load[service], 1, h->w->now) : DMRING_RANK_NONE;
}

/* Choose the best server among those that offer the service and have space. */
struct member *calls_choose(struct host *h, u32 service, u32 not, u32 units, u32 *err)
{
	struct calls *k = &h->calls;
	struct member *best = NULL;
	u32 i;

	*err = ESRCH;
	for (i = 0; i < SIM_MEMBERS; i++) {
		struct member *m = &k->member[(k->turn + i) % SIM_MEMBERS];

		if (!m->attached || !(m->serves & 1U << service) || m->tag == not)
			continue;
		if (units > m->space) {
			*err = *err == ESRCH ? EMSGSIZE : *err;
			continue;
		}
		*err = EAGAIN;
		if (!accepts(m, units))
			m->asked = true;
		else if (rank_of(h, m, service) < rank_of(h, best, service))
			best = m;
	}
	k->turn = best ? best - k->member + 1 : k->turn;
	return best;
}

/* A request may move to a member that has forged a reply to it, which would then be valid. */
static void disarm_forgeries(struct member *m, u64 cap)
{
	struct space_rec *l;

	for (l = m->in; l < m->in + m->in_count; l++)
		if (l->forged && l->cap == cap)
			l->cap = ~cap;
}

void calls_put_request(struct host *h, struct member *m, const struct load *load, u32 flags,
		       u64 deadline, struct dmring_call *c, bool moved)
{
	struct space_rec l = {
		.type = REC_REQUEST, .flags = flags, .deadline = deadline,
		.cap = c ? c->no : 0, .load = *load,
	};
	u64 at = put_out(h, m, &l);

	if (c) {
		disarm_forgeries(m, c->no);
		dmring_exchange_assign(c, &m->party, at);
		dmring_call_count_in(c, &m->load[load->service], h->w->now);
	}
	ledger_assigned(h, load, m->actor, moved);
}

/* Deliver to each server. Returns false if any had no space. */
static bool put_to_each(struct host *h, const struct load *load, u32 flags, u32 not)
{
	bool all = true;
	u32 i;

	for (i = 0; i < SIM_MEMBERS; i++) {
		struct member *m = &h->calls.member[i];

		if (!m->attached || !(m->serves & 1U << load->service) || m->tag == not)
			continue;
		if (has_space(m, load->units))
			calls_put_request(h, m, load, flags, 0, NULL, false);
		else
			all = false;
	}
	ledger_received(h, load->actor, load->number);
	return all;
}

/*
 * Callbacks of the RPC core
 */

static int serve(void *host, const struct dmring_unicast *p, u64 deadline, const void *with,
		 struct dmring_call *c)
{
	const struct load *load = with;
	struct host *h = host;
	struct member *m;
	u32 err = EAGAIN;

	if (!p->dest && put_to_each(h, load, p->flags, 0))
		return 0;
	if (!p->dest) {
		ledger_entry(h->w, load->call)->missed |= HOST_BIT(h->no);
		return EAGAIN;
	}
	if (p->no & DMRING_NO_QUEUES)
		return DMRING_SERVE_LATER;
	m = calls_choose(h, load->service, 0, load->units, &err);
	if (m)
		calls_put_request(h, m, load, p->flags, deadline, c, false);
	else
		ledger_rejected(h->w, load->call, err);
	return m ? 0 : err;
}

static bool reassign(void *host, struct dmring_call *c)
{
	struct member *old = of_party(c->server), *client = of_party(c->client), *m;
	const struct space_rec *l = &old->out[c->out_at % SIM_SPACE];
	struct host *h = host;
	u32 err;

	if (c->out_at < old->out_head)
		return false;
	if (l->cap != c->no)
		sim_fail(h->w, "request not at its recorded position", h->no + 1, "");
	m = calls_choose(h, l->load.service, client ? client->tag : 0, l->load.units, &err);
	if (m)
		calls_put_request(h, m, &l->load, l->flags, l->deadline, c, true);
	return m;
}

static int reply(void *host, struct dmring_call *c, u32 error, u32 flags, const void *with)
{
	struct space_rec l = { .type = REC_REPLY, .flags = flags, .error = error };
	struct host *h = host;
	struct member *m = of_party(c->client);
	struct entry *e = ledger_entry(h->w, c->cookie);

	l.load = *(const struct load *)with;
	if (!m || !m->attached) {
		sim_fail(h->w, "a reply to a departed member", h->no + 1, "");
		return 0;
	}
	if (l.load.units > m->space) {
		e->too_large = true;
		return -EMSGSIZE;
	}
	if (!has_space(m, l.load.units)) {
		e->clogged = true;
		return -ENOBUFS;
	}
	m->clogged_at = 0;
	put_out(h, m, &l);
	ledger_replied(h, c->cookie, &l.load, flags);
	return 0;
}

static bool notify(void *host, struct dmring_call *c, u32 error, u32 flags)
{
	struct space_rec l = { .type = REC_REPLY, .flags = flags, .error = error };
	struct host *h = host;
	struct member *m = of_party(c->client);
	bool silent = c->flags & DMRING_REQUEST_ONE_WAY && !error;
	bool now = silent || has_space(m, 1);

	l.load = (struct load){ .call = c->cookie, .units = 1 };
	if (!m->attached)
		sim_fail(h->w, "a result for a departed member", h->no + 1, "");
	/* Check the result only once, however often reporting it fails. */
	if (now || !ledger_entry(h->w, c->cookie)->known)
		ledger_result(h, c->cookie, error, flags, now);
	if (now && !silent)
		put_out(h, m, &l);
	return now;
}

static void wait_for_space(void *host, struct dmring_party *client)
{
	(void)host;
	of_party(client)->asked = true;
}

static bool is_unstarted(void *host, const struct dmring_call *c)
{
	const struct member *m = of_party(c->server);

	(void)host;
	return m->attached && c->out_at >= m->out_head;
}

static void one_way_ended(void *host, struct dmring_call *c, u32 error, u32 flags)
{
	bool has_died = flags & DMRING_REPLY_RING && (error == EOWNERDEAD || error == EHOSTDOWN);
	struct host *h = host;

	if (!(c->flags & DMRING_CALL_JOB))
		return;
	if (!c->stored)
		sim_fail(h->w, "a job has lost its copy", h->no + 1, "");
	if (has_died && c->flags & DMRING_REQUEST_IDEMPOTENT && c->repeats < DMRING_JOB_REPEATS)
		sim_fail(h->w, "an idempotent job is not repeated", h->no + 1, "");
}

static void missed(void *host, const struct dmring_unicast *p)
{
	struct member *m = member_of(host, p->member);

	if (m)
		ledger_missed(host, p->arg, m->actor, p->from);
}

void calls_retry(struct host *h)
{
	u32 i;

	for (i = 0; i < SIM_MEMBERS; i++) {
		if (!h->calls.member[i].waits)
			continue;
		h->calls.member[i].waits = false;
		calls_soon(h, h->w->now);
	}
}

static void retry(void *host)
{
	calls_retry(host);
}

static void arm_timer(void *host, u64 when)
{
	timer_at(host, when);
}

static void due(void *host)
{
	struct host *h = host;

	calls_soon(h, h->w->now);
}

static void *alloc(void *ring, size_t size)
{
	(void)ring;
	return malloc(size);
}

const struct dmring_exchange_ops calls_ops = {
	.alloc = alloc, .free = free,
	.store = queue_store, .push = queue_push, .requeue = queue_again, .release = queue_release,
	.serve = serve, .reassign = reassign, .reply = reply, .notify = notify,
	.wait_for_space = wait_for_space,
	.is_unstarted = is_unstarted, .one_way_ended = one_way_ended,
	.missed = missed, .retry = retry, .arm_timer = arm_timer, .due = due,
};

/*
 * The ring
 */

/* Does the window have space for a unicast? If not, schedule a retry. */
static bool ring_has_space(struct host *h, u32 len)
{
	if (host_has_space(h, len))
		return true;
	host_wake(h, h->w->now);
	calls_soon(h, h->w->now + MS + below(h->w, 4 * MS));
	return false;
}

static void put_unicast(struct host *h, const struct dmring_unicast *p, const struct load *load)
{
	struct tag tag = { .unicast = UNICAST_CALLS };
	u8 data[UNICAST_LEN];

	dmring_unicast_put(data + sizeof(tag), p);
	memset(data + sizeof(tag) + DMRING_WIRE_UNICAST, 0, sizeof(*load));
	if (load)
		memcpy(data + sizeof(tag) + DMRING_WIRE_UNICAST, load, sizeof(*load));
	host_put(h, &tag, data, sizeof(data));
}

/* Move the records that must be relayed to the ring. Returns false if some remain. */
static bool relay(struct host *h)
{
	struct dmring_relay r;
	struct load load;

	while (dmring_mesh_next_relay(&h->direct.mesh, &r)) {
		if (!ring_has_space(h, UNICAST_LEN))
			return false;
		circle_get(r.peer->ch.queue, r.peer->ch.size, r.at, (u8 *)&load, sizeof(load));
		put_unicast(h, &r.f.p, &load);
		dmring_mesh_relayed(&h->direct.mesh, &r);
	}
	return true;
}

/* May the next record of @s, for host @dest, enter the ring? If not, a retry is scheduled. */
static bool ring_is_ready(struct host *h, struct dmring_sender *s, u32 dest, u32 len)
{
	dmring_mesh_follow(&h->direct.mesh, s, dest);
	return relay(h) && ring_has_space(h, len);
}

/* Can the unicast of @m, or of the host (NULL), be sent now? */
bool calls_find_way(struct host *h, struct member *m, const struct dmring_unicast *p,
		    struct way *way)
{
	struct dmring_mesh *mesh = &h->direct.mesh;
	enum dmring_path path;

	way->sender = m ? &m->order : &mesh->own;
	path = dmring_mesh_route(mesh, way->sender, p, sizeof(struct load), &way->peer);
	if (path == DMRING_PATH_DIRECT)
		return true;
	if (path == DMRING_PATH_WAIT)
		dmring_mesh_held_back(way->peer, h->w->now);
	way->peer = NULL;
	if (path == DMRING_PATH_RING || !m)
		return ring_is_ready(h, way->sender, p->dest, UNICAST_LEN);
	m->waits = true;
	return false;
}

void calls_send_unicast(struct host *h, const struct way *way, const struct dmring_unicast *p,
			const struct load *load)
{
	u64 at, i;

	if (!way->peer) {
		put_unicast(h, p, load);
		dmring_mesh_on_ring(&h->direct.mesh, way->sender, p);
		return;
	}
	at = dmring_mesh_append(&h->direct.mesh, way->sender, way->peer, p, NULL, sizeof(*load));
	for (i = 0; i < sizeof(*load); i++)
		way->peer->ch.queue[(at + i) % way->peer->ch.size] = load ? ((u8 *)load)[i] : 0;
	host_wake(h, h->w->now);
}

/* Does a local client wait for this reply? *@alone: it has left, so the ledger cannot know. */
static bool is_waited_for(struct host *h, const struct dmring_unicast *p, bool *alone)
{
	u64 call = h->calls.call_of[p->no % SIM_CALL_INDEXES];
	const struct entry *e = call ? ledger_entry(h->w, call) : NULL;

	if (!e || e->no != p->no)
		return false;
	*alone = h->w->ledger->actor[e->client].gone;
	return e->dest == p->from && !e->ended && !e->known;
}

void calls_arrived(struct host *h, const struct dmring_unicast *p, const u8 *data)
{
	struct calls *k = &h->calls;
	struct load load;
	u64 stale = k->x.stale;
	bool late, alone = false;

	memcpy(&load, data, sizeof(load));
	/* A confirmation of the end is not a late reply: the entry was kept for it. */
	late = p->kind == DMRING_UNICAST_REPLY && p->no && p->dest == h->no + 1U &&
	       !dmring_unicast_is_control(p) && !is_waited_for(h, p, &alone) &&
	       !(p->flags & DMRING_REPLY_RING);
	dmring_exchange_arrived(&k->x, p, &load, h->w->now, any_number(h->w));
	if (!alone && k->x.stale - stale != late)
		sim_fail(h->w, "wrong count of stale replies", h->no + 1, "");
}

void calls_unicast(struct host *h, const u8 *data, u32 len)
{
	struct dmring_unicast p;
	bool relayed;

	/* The payload is the simulator's own, with a fixed size. */
	if (dmring_unicast_get_head(data, &p) ||
	    dmring_unicast_get(data, p.kind == DMRING_UNICAST_OFFER ? DMRING_WIRE_UNICAST : len, &p,
			       NULL))
		sim_fail(h->w, "invalid unicast", h->no + 1, "");
	relayed = dmring_unicast_is_relayed(&p) && p.dest == h->no + 1U;
	if (!dmring_mesh_arrived(&h->direct.mesh, &p))
		return;
	h->w->relayed += relayed;
	calls_arrived(h, &p, data + DMRING_WIRE_UNICAST);
}

void calls_message(struct host *h, const struct tag *tag)
{
	u32 i;

	ledger_received(h, tag->actor, tag->number);
	/* The sender's next record may have been waiting for this one. */
	for (i = 0; i < SIM_MEMBERS; i++) {
		struct member *m = &h->calls.member[i];

		if (m->actor != tag->actor || !m->waits)
			continue;
		m->waits = false;
		calls_soon(h, h->w->now);
	}
}

static void announce(struct host *h)
{
	struct calls *k = &h->calls;
	struct dmring_unicast p = { .kind = DMRING_UNICAST_OFFER, .from = h->no + 1 };
	u32 service = __builtin_ctz(k->dirty), i;

	name_of(service, p.name);
	for (i = 0; i < SIM_MEMBERS; i++)
		p.member += k->member[i].attached && k->member[i].serves & 1U << service;
	p.no = p.member;
	k->dirty &= k->dirty - 1;
	put_unicast(h, &p, NULL);
}

/* Send the host's own unicasts: results and service announcements. */
void calls_flush(struct host *h)
{
	struct dmring_exchange *x = &h->calls.x;
	struct dmring_unicast p;
	struct dmring_call *c;
	struct way way;

	queue_run(h);
	while (x->calls.notify.count) {
		c = dmring_exchange_due(x, &p);
		if (!c || !calls_find_way(h, NULL, &p, &way))
			break;
		dmring_exchange_sent(x, c, p.flags);
		calls_send_unicast(h, &way, &p, NULL);
	}
	relay(h);
	while (h->calls.dirty && ring_has_space(h, UNICAST_LEN))
		announce(h);
}

/* Input spaces. Each function handles a member's next record and returns true if it is consumed. */

static bool waits(struct host *h, struct member *m, u64 until)
{
	m->waits = true;
	if (until)
		timer_at(h, until);
	return false;
}

/* Has the member's previous message been delivered on this host? */
static bool is_its_turn(const struct host *h, const struct member *m)
{
	return !m->last_no || dmring_core_delivered(&h->core, m->last_no - 1);
}

static bool take_message(struct host *h, struct member *m, const struct space_rec *l)
{
	struct tag tag = { .actor = m->actor, .number = l->load.number };
	u32 len = sizeof(tag) + below(h->w, 40);
	u8 data[256];

	if (!ring_is_ready(h, &m->order, 0, sizeof(tag) + 40))
		return false;
	/* 0 means that no message was sent. */
	m->last_no = host_put(h, &tag, data, len) + 1;
	m->order.message = m->last_no;
	return true;
}

static bool fail(struct host *h, struct member *m, const struct space_rec *l, u32 error)
{
	struct space_rec end = { .type = REC_REPLY, .error = error, .load = { .units = 1 } };

	if (!m->attached)
		return true;
	if (!has_space(m, 1)) {
		m->asked = true;
		return waits(h, m, 0);
	}
	put_out(h, m, &end);
	ledger_failed(h->w, l->load.call);
	return true;
}

static struct dmring_call *begin(struct host *h, struct member *m, const struct space_rec *l)
{
	return dmring_exchange_begin(&h->calls.x, m->attached ? &m->party : NULL,
				     l->load.call, l->flags, l->deadline, any_number(h->w));
}

static bool send_request(struct host *h, struct member *m, const struct space_rec *l, u32 dest)
{
	struct entry *e = ledger_entry(h->w, l->load.call);
	struct dmring_unicast p = {
		.kind = DMRING_UNICAST_REQUEST, .flags = l->flags, .dest = dest,
		.from = h->no + 1,
	};
	struct dmring_call *c;
	struct way way;

	if (!calls_find_way(h, m, &p, &way))
		return false;
	name_of(l->load.service, p.name);
	if (!dest) {
		p.arg = l->load.call;
		p.member = m->tag;
	} else {
		c = begin(h, m, l);
		if (!c)
			sim_fail(h->w, "no entry although the quota allowed a call", h->no + 1, "");
		if (!c)
			return true;
		dmring_exchange_send(&h->calls.x, c, &p, h->w->now);
		e->no = c->no;
		e->dest = dest;
		h->calls.call_of[c->no % SIM_CALL_INDEXES] = l->load.call;
	}
	calls_send_unicast(h, &way, &p, &l->load);
	return true;
}

static bool take_each(struct host *h, struct member *m, const struct space_rec *l, bool elsewhere)
{
	if (elsewhere && !ring_is_ready(h, &m->order, 0, UNICAST_LEN))
		return false;
	put_to_each(h, &l->load, l->flags, m->tag);
	if (m->attached)
		ledger_entry(h->w, l->load.call)->ended = true;
	return elsewhere ? send_request(h, m, l, 0) : true;
}

static bool deliver_here(struct host *h, struct member *m, const struct space_rec *l,
			 struct member *server)
{
	struct dmring_call *c = begin(h, m, l);

	if (!c)
		return waits(h, m, l->deadline);

	calls_put_request(h, server, &l->load, l->flags, l->deadline, c, false);
	return true;
}

static bool take_request(struct host *h, struct member *m, const struct space_rec *l)
{
	struct dmring_exchange *x = &h->calls.x;
	/* Ignore the window: a request that waits for it would block the replies behind it. */
	struct dmring_choice choice = { .now = h->w->now, .unlimited = true };
	struct member *server;
	char name[DMRING_NAME_SIZE];
	u32 node, err = ESRCH;
	bool remote;

	if (l->deadline && h->w->now >= l->deadline)
		return fail(h, m, l, ETIMEDOUT);
	if (!is_its_turn(h, m))
		return waits(h, m, l->deadline);
	name_of(l->load.service, name);
	remote = dmring_offers_first(&x->offers, name);
	if (l->flags & DMRING_REQUEST_EACH)
		return take_each(h, m, l, remote);
	if (queue_takes(h, m, l))
		return true;
	server = calls_choose(h, l->load.service, m->tag, l->load.units, &err);
	/* Half of the requests ignore the local servers, so that enough take the longer path. */
	choice.rank = rank_of(h, remote && below(h->w, 2) ? NULL : server, l->load.service);
	node = dmring_exchange_choose(x, name, NULL, &choice);
	if (node)
		return send_request(h, m, l, node);
	if (server)
		return deliver_here(h, m, l, server);
	if (remote && !choice.served)
		return waits(h, m, h->w->now + 10 * MS);
	if (remote)
		return waits(h, m, l->deadline);
	if (err == EAGAIN && m->attached)
		return waits(h, m, l->deadline);
	return fail(h, m, l, err);
}

static bool reply_here(struct host *h, struct member *m, const struct space_rec *l,
		       struct dmring_call *c)
{
	struct member *client = of_party(c->client);
	bool full = client && l->load.units <= client->space && !has_space(client, l->load.units);
	int err;

	if (full && m->attached) {
		client->clogged_at = client->clogged_at ?: h->w->now;
		client->asked = true;
		if (h->w->now < client->clogged_at + REPLY_GRACE)
			return waits(h, m, client->clogged_at + REPLY_GRACE);
	}
	err = client ? reply(h, c, l->error, l->flags, &l->load) : 0;
	if (!dmring_exchange_replied(&h->calls.x, c, l->flags, err))
		return true;
	/* The reply is too large. The server retries with a shorter one. */
	ledger_entry(h->w, l->load.call)->too_large = false;
	ledger_entry(h->w, l->load.call)->answered = false;
	calls_soon(h, h->w->now);
	if (m->attached && !(l->flags & DMRING_REPLY_MORE))
		m->held[m->held_count++] = (struct held){
			.cap = l->cap, .call = l->load.call, .part = l->load.part,
		};
	return true;
}

static bool take_reply(struct host *h, struct member *m, const struct space_rec *l)
{
	struct dmring_exchange *x = &h->calls.x;
	struct dmring_call *c;
	struct dmring_unicast p;
	u64 stale = x->stale;
	struct way way;

	c = dmring_exchange_held(x, l->cap, &m->party);
	if (!c && x->stale != stale + 1)
		sim_fail(h->w, "a stale reply is not counted", h->no + 1, "");
	if (c && l->forged)
		sim_fail(h->w, "a forged reply is accepted", h->no + 1, "");
	if (!c && !l->forged)
		ledger_stale(h, l->load.call, m->actor);
	if (!c)
		return true;
	dmring_call_judge(c, l->flags, l->error, h->w->now);
	if (!is_its_turn(h, m))
		return waits(h, m, 0);
	if (dmring_call_is_ours(c) && c->flags & DMRING_REQUEST_ONE_WAY) {
		dmring_exchange_end(x, c, l->error, 0);
		return true;
	}
	if (dmring_call_is_ours(c))
		return reply_here(h, m, l, c);
	dmring_exchange_reply_unicast(x, c, l->error, l->flags, &p);
	if (!calls_find_way(h, m, &p, &way))
		return false;
	dmring_exchange_sent(x, c, l->flags);
	ledger_entry(h->w, l->load.call)->parts_sent += !!(l->flags & DMRING_REPLY_MORE);
	calls_send_unicast(h, &way, &p, &l->load);
	return true;
}

static bool take(struct host *h, struct member *m)
{
	/* Copy the record: handling it may change the member's queues. */
	struct space_rec l = m->in[0];
	bool done;

	if (l.type == REC_MESSAGE)
		done = take_message(h, m, &l);
	else if (l.type == REC_REQUEST)
		done = take_request(h, m, &l);
	else
		done = take_reply(h, m, &l);
	if (done)
		memmove(m->in, m->in + 1, --m->in_count * sizeof(m->in[0]));
	return done;
}

void calls_turn(struct host *h, struct member *m)
{
	if (m->attached && m->rang)
		dmring_exchange_flush(&h->calls.x, &m->party);
	m->rang = false;
	while (m->in_count && !m->waits && take(h, m))
		;
	if (m->attached || m->in_count)
		return;
	/* The input space of the departed member is drained. */
	dmring_exchange_drained(&h->calls.x, &m->party);
	if (m->party.calls[DMRING_CALL_SERVER].count)
		sim_fail(h->w, "a drained member still holds calls", h->no + 1, "");
	m->there = false;
}
