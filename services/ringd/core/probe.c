// SPDX-License-Identifier: GPL-2.0-or-later
/* Scheduling of link tests */
#include "internal.h"
#include "meter.h"

#define FEW_HOSTS	16
#define MTU_PROBES	4		/* random loss also hits a handshake in so many probes */

static bool stays(const struct coordinator *c, u16 i)
{
	return i < c->count && plan_may_stay(&c->plan, &c->known[i].r);
}

/*
 * How long the probes of host @i must fail to count. Within the view, the quorum lease runs
 * meanwhile. Any other path may be slower than the first probe allows.
 */
static u64 patience(const struct coordinator *c, u16 i)
{
	u64 time = max(3 * PROBE_TIME, c->cfg.dead);

	return min(stays(c, i) && stays(c, c->self) ? time : 2 * time, TUNNEL_TIME);
}

/*
 * At a cold start, all hosts probe each other at once. In a large ring, these probes delay each
 * other beyond their timeouts, and the repetitions then keep up the load. This is the extra time.
 */
static u64 crowding(const struct coordinator *c)
{
	if (votes_live(&c->votes) || c->count <= FEW_HOSTS)
		return 0;

	return (c->count - FEW_HOSTS) * PROBE_TIME;
}

static u64 lasting_at(const struct coordinator *c, u16 i)
{
	const struct probe *p = &c->known[i].probe;

	return p->failures < 2 ? NEVER : p->failing_since + patience(c, i) + 2 * c->lag;
}

/*
 * All hosts test both ends of a failing link of the view, to find the faulty end. A silent host
 * needs no such test.
 */
static void find_suspects(const struct coordinator *c, bool *is_suspect)
{
	const struct report *r;
	u16 i, n, to;

	for (i = 0; i < c->count; i++) {
		if (c->known[i].suspect_since && detector_is_reachable(c, i))
			is_suspect[i] = true;

		r = &c->known[i].r;
		for (n = 0; n < r->probes && !c->known[i].missing_since; n++) {
			to = roster_index(c, r->probe[n].node);
			if (!probe_failed(r->probe[n].result) || !stays(c, i) || !stays(c, to))
				continue;

			is_suspect[i] = true;
			is_suspect[to] = true;
		}
	}
}

/* The last view lists the host's running kernel, even if the host has not installed it yet. */
static bool is_listed(const struct coordinator *c, u16 i)
{
	const struct dmring_view *base = &c->plan.base;
	const struct report *r = &c->known[i].r;
	u16 at = dmring_view_index(base, r->node);

	return at != DMRING_VIEW_NONE && (base->inc[at] == r->inc || stays(c, i));
}

enum probe_result probe_reported(const struct report *r, u32 node)
{
	u16 n;

	for (n = 0; n < r->probes; n++)
		if (r->probe[n].node == node)
			return r->probe[n].result;
	return PROBE_NONE;
}

/* The time of the first probe. @joins: one of the two hosts is outside the view. */
static u64 first_at(const struct coordinator *c, u16 i, bool joins, bool suspect)
{
	const struct known_host *k = &c->known[i];
	u64 at = k->probe.needed_at;

	/* A view change takes links down for a moment. */
	if (!joins && !suspect)
		at += c->cfg.dead / 4 + 2 * c->round;
	/* WireGuard handshakes that cross both fail, so the lower node ID goes first. */
	if (joins && i < c->self && k->r.wants && !probe_reported(&k->r, c->known[c->self].node))
		at += PROBE_TIME / 2;
	return at;
}

/* The first probe is short, to find faults early. The second one must suit a slow path. */
static u64 timeout_of(const struct coordinator *c, u16 i)
{
	const struct probe *p = &c->known[i].probe;
	u64 least = p->failures ? patience(c, i) - (p->failures == 1) * PROBE_TIME : PROBE_TIME;

	return max(least, min(2 * p->duration + crowding(c), TUNNEL_TIME));
}

/* A success must be recent when a view change relies on it, so a fault shortens the pause. */
static u64 repeat_at(const struct coordinator *c, u16 i)
{
	const struct probe *p = &c->known[i].probe;

	/* A forgotten probe does not count. Replace it if it takes much longer than a new one. */
	if (p->running)
		return p->began_at < p->needed_at ? p->began_at + 2 * timeout_of(c, i) : NEVER;
	if (p->result != PROBE_OK)
		return p->next_at;
	return p->next_at + max(PROBE_TIME, 2 * detector_interval(c, i)) + 2 * crowding(c);
}

static void begin(struct coordinator *c, struct known_host *k)
{
	struct probe *p = &k->probe;
	u64 timeout = timeout_of(c, k - c->known);

	p->running = true;
	p->began_at = c->now;
	p->next_at = c->now + timeout;
	c->ops->probe(c->host, k->node, timeout);
}

/* A joining host that cannot store its votes would stall the view change. */
static bool disk_works(struct coordinator *c, const struct probe *p)
{
	if (is_listed(c, c->self))
		return true;

	disk_test(c);
	return !c->votes.store_failed && (p->result || !c->votes.write);
}

void probe_forget(struct probe *p)
{
	*p = (struct probe){
		.running = p->running, .began_at = p->began_at, .duration = p->duration,
	};
}

static u64 run_host(struct coordinator *c, u16 i, bool suspect)
{
	struct known_host *k = &c->known[i];
	struct probe *p = &k->probe;
	bool joins = !is_listed(c, i) || !is_listed(c, c->self);
	u64 at;

	/* A stalled ring tests all its links, because the next view may have other neighbours. */
	if (k->missing_since || !k->r.node ||
	    (stays(c, i) && stays(c, c->self) && !suspect && c->votes.k.closed)) {
		probe_forget(p);
		return NEVER;
	}
	p->needed_at = p->needed_at ?: c->now;
	at = max(first_at(c, i, joins, suspect), repeat_at(c, i));
	if (joins && !detector_is_reachable(c, i))
		return NEVER;
	if (at > c->now)
		return at;
	if (!c->votes.store_failed && disk_works(c, p))
		begin(c, k);
	return NEVER;
}

u64 probe_run(struct coordinator *c)
{
	bool is_suspect[DMRING_HOSTS_MAX] = { 0 };
	u64 next = NEVER, lasts;
	u16 i;

	find_suspects(c, is_suspect);
	for (i = 0; i < c->count; i++) {
		if (i == c->self)
			continue;

		next = min(next, run_host(c, i, is_suspect[i] || is_suspect[c->self]));
		lasts = lasting_at(c, i);
		if (lasts > c->now)
			next = min(next, lasts);
	}
	return next;
}

enum probe_result probe_explain(const struct coordinator *c, const struct meter *m, u32 node,
				enum probe_result result)
{
	u16 i = roster_index(c, node);

	if (result != PROBE_MTU || i >= c->count)
		return result;
	if (host_is_lossy(c, c->self) || host_is_lossy(c, i) || findings_doubt_path(m, node))
		return PROBE_LOST;

	return result;
}

void probe_done(struct coordinator *c, u16 i, enum probe_result result)
{
	struct probe *p = &c->known[i].probe;
	/* Each of the two round trips has the timeout. Beyond that, this process was stopped. */
	bool is_timed = p->running && c->now - p->began_at <= 2 * (p->next_at - p->began_at);

	p->running = false;
	/* The result may describe the host before it restarted. */
	if (!p->needed_at || p->began_at < p->needed_at || result == PROBE_NONE)
		return;

	p->large_losses = result == PROBE_MTU ? p->large_losses + 1 : 0;
	p->result = result == PROBE_MTU && p->large_losses < MTU_PROBES ? PROBE_LOST : result;
	if (!p->failures)
		p->failing_since = p->began_at;
	p->failures = probe_failed(result) ? p->failures + 1 : 0;
	if (p->failures)
		return;
	/* A crowded probe does not show how slow the path is. */
	if (is_timed && !crowding(c))
		p->duration = c->now - p->began_at;
	p->next_at = c->now;
}

static bool is_same(const struct probe_report *a, const struct probe_report *b)
{
	return a->node == b->node && a->result == b->result && a->lasting == b->lasting;
}

bool probe_list(const struct coordinator *c, struct report *r)
{
	const struct known_host *k;
	bool changed = false;
	u16 n = 0;

	for (k = c->known; k < c->known + c->count; k++) {
		struct probe_report is = {
			k->node, k->probe.result, c->now >= lasting_at(c, k - c->known)
		};

		/* Each host is in one list at most, which bounds the size of a report. */
		if (is.result == PROBE_NONE || report_misses(r, k->node))
			continue;
		if (blame_vetoes(c, k - c->known))
			continue;

		changed |= n >= r->probes || !is_same(&r->probe[n], &is);
		r->probe[n++] = is;
	}
	changed |= n != r->probes;
	r->probes = n;
	return changed;
}

bool probe_same(const struct report *a, const struct report *b)
{
	u16 n;

	for (n = 0; n < a->probes && n < b->probes; n++)
		if (!is_same(&a->probe[n], &b->probe[n]))
			return false;
	return a->probes == b->probes;
}
