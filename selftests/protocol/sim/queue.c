// SPDX-License-Identifier: GPL-2.0-only
/*
 * A model of the module's queue around kmod/core/rpc/exchange-waiting.c. A third of the requests
 * wait here, on the client's host and then on the server's. They travel in pieces, and are
 * returned, cancelled and pushed at random. They stand for the calls of a connection, which block
 * nothing. So later records may overtake them, but they overtake no record that was not queued.
 * The one-way requests among them are jobs, whose copy stays until they end.
 */
#include "sim.h"

static u8 pieces_of(const struct load *load)
{
	return 1 + load->call % 2;
}

static struct dmring_stored *free_entry(struct host *h)
{
	for (struct dmring_stored *s = h->calls.stored; s < h->calls.stored + SIM_STORED; s++)
		if (!s->call && !s->next)
			return s;
	return NULL;
}

static void attach(struct host *h, struct dmring_stored *s, struct dmring_call *c,
		   const struct load *load)
{
	*s = (struct dmring_stored){ .call = c, .load = *load };
	s->load.number = 0;
	c->stored = s;
	calls_soon(h, h->w->now);
}

bool queue_takes(struct host *h, struct member *m, const struct space_rec *l)
{
	struct dmring_stored *s = free_entry(h);
	u32 flags = l->flags | (l->flags & DMRING_REQUEST_ONE_WAY ? DMRING_CALL_JOB : 0);
	struct dmring_exchange *x = &h->calls.x;
	struct dmring_call *c;

	if (!s || l->load.call % 3)
		return false;

	c = dmring_exchange_begin(x, m->attached ? &m->party : NULL, l->load.call, flags,
				  l->deadline, any_number(h->w));
	attach(h, s, c, &l->load);
	s->order = m->order;
	dmring_exchange_set_waiting(x, c, true);

	ledger_entry(h->w, l->load.call)->queued = true;
	ledger_entry(h->w, l->load.call)->number = l->load.number;
	return true;
}

int queue_store(void *host, struct dmring_call *c, const struct dmring_unicast *p, const void *load)
{
	struct host *h = host;
	struct dmring_stored *s = c->stored ?: free_entry(h);

	if (!s || !below(h->w, 16))
		return -EAGAIN;

	if (!c->stored)
		attach(h, s, c, load);
	s->pieces++;
	if (p->kind == DMRING_UNICAST_REQUEST && s->pieces != pieces_of(load))
		sim_fail(h->w, "a request lacks a piece", h->no + 1, "");
	calls_soon(h, h->w->now);
	return 0;
}

void queue_again(void *host, struct dmring_call *c)
{
	struct host *h = host;

	c->stored->next = 0;
	ledger_entry(h->w, c->stored->load.call)->dest = 0;
	dmring_exchange_set_waiting(&h->calls.x, c, true);
	calls_soon(h, h->w->now);
}

void queue_release(void *host, struct dmring_call *c)
{
	(void)host;
	c->stored->next = c->stored->next == SIM_REST ? DMRING_SUB_CANCEL : 0;
	c->stored->call = NULL;
	c->stored = NULL;
}

/* Returns 0, or why no local server takes the request. */
static u32 deliver(struct host *h, struct dmring_call *c)
{
	struct load load = c->stored->load;
	u32 err;
	struct member *m = calls_choose(h, load.service, 0, load.units, &err);

	if (!m)
		return err;

	dmring_exchange_set_waiting(&h->calls.x, c, false);
	if (!(c->flags & DMRING_CALL_JOB))
		queue_release(h, c);
	calls_put_request(h, m, &load, c->flags & DMRING_REQUEST_FLAGS, c->deadline, c, false);
	return 0;
}

void queue_push(void *host, struct dmring_call *c)
{
	struct host *h = host;
	u32 err = deliver(h, c);

	if (err)
		dmring_exchange_end(&h->calls.x, c, err, DMRING_REPLY_RING);
}

static struct dmring_unicast request_of(const struct host *h, const struct dmring_stored *s)
{
	return (struct dmring_unicast){
		.kind = DMRING_UNICAST_REQUEST, .flags = s->call->flags & DMRING_REQUEST_FLAGS,
		.from = h->no + 1, .dest = s->call->node, .name = { 'a' + s->load.service },
	};
}

static u8 random_control(struct world *w)
{
	static const u8 controls[] = { 0, 0, DMRING_SUB_CANCEL, DMRING_SUB_PUSH };

	return controls[below(w, sizeof(controls))];
}

/* A stored request follows what its client had sent before it. */
static bool find_way(struct host *h, struct dmring_stored *s, const struct dmring_unicast *p,
		     struct way *way)
{
	bool found;

	h->calls.queue.order = s->order;
	found = calls_find_way(h, &h->calls.queue, p, way);

	s->order = h->calls.queue.order;
	way->sender = &s->order;
	return found;
}

static void send_first(struct host *h, struct dmring_stored *s, struct dmring_unicast *p)
{
	struct entry *e = ledger_entry(h->w, s->load.call);
	struct dmring_exchange *x = &h->calls.x;
	struct way way;

	if (!find_way(h, s, p, &way))
		return;

	s->call->is_copied = true;
	dmring_exchange_set_waiting(x, s->call, false);
	dmring_call_describe(s->call, s->load.units, true);
	dmring_exchange_send(x, s->call, p, h->w->now);

	s->no = p->no;
	e->no = p->no;
	e->dest = p->dest;
	h->calls.call_of[p->no % SIM_CALL_INDEXES] = s->load.call;

	s->next = pieces_of(&s->load) > 1 ? SIM_REST : random_control(h->w);
	if (s->next == SIM_REST)
		dmring_exchange_control(x, s->call, DMRING_SUB_DATA, p);
	calls_send_unicast(h, &way, p, &s->load);
}

static void send_next(struct host *h, struct dmring_stored *s)
{
	struct dmring_call *c = dmring_calls_find(&h->calls.x.calls, s->no);
	struct dmring_unicast p;
	struct way way;

	if (!c || !c->node) {
		s->next = 0;
		return;
	}

	if (s->next == SIM_REST) {
		p = request_of(h, s);
		dmring_call_stamp(c, &p, h->w->now);
	} else {
		dmring_exchange_control(&h->calls.x, c, s->next, &p);
	}
	if (h->calls.x.view_due || !find_way(h, s, &p, &way))
		return;

	s->next = s->next == SIM_REST ? random_control(h->w) : 0;
	calls_send_unicast(h, &way, &p, &s->load);
}

static void try_waiting(struct host *h, struct dmring_stored *s)
{
	struct dmring_choice choice = {
		h->w->now, DMRING_RANK_NONE, .len = s->load.units,
		.one_way = s->call->flags & DMRING_REQUEST_ONE_WAY,
	};
	struct dmring_unicast p = request_of(h, s);
	struct dmring_exchange *x = &h->calls.x;
	struct dmring_call *c = s->call;
	u32 err;

	p.dest = dmring_call_is_ours(c) ? dmring_exchange_choose(x, p.name, NULL, &choice) : 0;
	if (p.dest) {
		send_first(h, s, &p);
	} else if (dmring_call_peer_says(c, DMRING_NO_MOVABLE) && !below(h->w, 3)) {
		dmring_exchange_return(x, c);
	} else {
		err = deliver(h, c);
		if (err && err != EAGAIN && !choice.served)
			dmring_exchange_end(x, c, err, DMRING_REPLY_RING);
	}
}

void queue_run(struct host *h)
{
	for (struct dmring_stored *s = h->calls.stored; s < h->calls.stored + SIM_STORED; s++) {
		if (!s->next && !(s->call && s->call->waits && !s->call->partial))
			continue;

		/* A delay lets controls find their request still waiting. */
		calls_soon(h, h->w->now + 5 * MS);
		if (s->next)
			send_next(h, s);
		else if (below(h->w, 2))
			try_waiting(h, s);
	}
}
