// SPDX-License-Identifier: GPL-2.0-or-later
/* View changes that make no progress, and what they wait for */
#include "stall.h"

static bool is_heard(const struct known_host *k)
{
	return k->r.node && !k->missing_since;
}

static bool is_in_last_view(const struct coordinator *c, u32 node)
{
	return dmring_view_index(&c->plan.base, node) != DMRING_VIEW_NONE;
}

static u8 role_of(const struct coordinator *c, const struct known_host *k)
{
	return is_heard(k) ? c->plan.role[k - c->known] : ROLE_NONE;
}

/* Host @k has stopped the last view for a change. */
static bool has_stopped(const struct coordinator *c, const struct known_host *k)
{
	return is_heard(k) && k->r.live && k->r.phase != DMRING_PHASE_RUN &&
	       k->r.view.number == c->plan.base.number;
}

static struct obstacle obstacle_of(const struct known_host *k, enum stall_step step,
				   enum stall_cause cause)
{
	return (struct obstacle){ .step = step, .cause = cause, .node = k->node };
}

/*
 * The obstacle of an attempt
 */

/**
 * struct attempt - the latest attempt, according to the reports of the participants
 * @number: 0 if no host has promised one
 * @is_led: some host is leading
 * @has_stopped: a host of the last view has stopped
 * @is_prepared: a host is past the prepare step, so the leader has all promises that it needs
 * @has_record: a voter has accepted a record, which needs no further fill
 */
struct attempt {
	u32 number;
	bool is_led;
	bool has_stopped;
	bool is_prepared;
	bool has_record;
};

static u32 promise_of(const struct coordinator *c, const struct report *r)
{
	return r->phase != DMRING_PHASE_RUN && r->number == c->plan.number ? r->attempt : 0;
}

static bool has_voted(const struct coordinator *c, const struct attempt *a, const struct report *r)
{
	return r->accepted.number == c->plan.number && r->accepted.attempt == a->number;
}

static struct attempt find_attempt(const struct coordinator *c)
{
	const struct known_host *k, *end = c->known + c->count;
	struct attempt a = { 0 };

	for (k = c->known; k < end; k++)
		if (role_of(c, k))
			a.number = max(a.number, promise_of(c, &k->r));

	for (k = c->known; k < end; k++) {
		if (!role_of(c, k))
			continue;

		a.is_led |= k->r.leads;
		a.has_stopped |= has_stopped(c, k);
		a.has_record |= k->r.accepted.number == c->plan.number &&
				report_same_view(&k->r.view, &c->plan.base);
		if (promise_of(c, &k->r) == a.number)
			a.is_prepared |= k->r.phase == DMRING_PHASE_FILL || has_voted(c, &a, &k->r);
	}
	return a;
}

/* The first step of @a that host @k has not completed */
static enum stall_step next_step(const struct coordinator *c, const struct attempt *a,
				 const struct known_host *k)
{
	const struct report *r = &k->r;

	if (!a->number || promise_of(c, r) != a->number)
		return STALL_PREPARE;
	if (has_voted(c, a, r))
		return STALL_INSTALL;
	if (r->phase == DMRING_PHASE_FILL)
		return r->complete ? STALL_VOTE : STALL_FILL;

	return a->has_record || !role_is_member(role_of(c, k)) ? STALL_VOTE : STALL_FILL;
}

/* The host from which @k gets its messages in the fill step; @k itself if no other host stays */
static const struct known_host *predecessor(const struct coordinator *c, const struct known_host *k)
{
	const struct known_host *o = k;

	do
		o = (o == c->known ? c->known + c->count : o) - 1;
	while (o != k && role_of(c, o) != ROLE_STAYS);
	return o;
}

static bool has_more(const struct report *a, const struct report *b)
{
	u16 o;

	for (o = 0; o < a->view.count && o < b->view.count; o++)
		if (a->have[o] > b->have[o])
			return true;
	return a->ordered > b->ordered;
}

/* Host @k lacks messages. Goes back along their path to the link that does not carry them. */
static struct obstacle trace_messages(const struct coordinator *c, const struct known_host *k)
{
	const struct known_host *to = k, *from;
	u16 n;

	for (n = 0; n < c->count; n++, to = from) {
		from = predecessor(c, to);
		if (has_more(&from->r, &to->r))
			return (struct obstacle){
				.step = STALL_FILL, .cause = STALL_STARVED, .node = to->node,
				.source = from->node,
			};
	}
	return obstacle_of(k, STALL_FILL, STALL_INCOMPLETE);
}

static struct obstacle obstacle_at(const struct coordinator *c, const struct attempt *a,
				   const struct known_host *k)
{
	enum stall_step step = next_step(c, a, k);

	if (k->r.is_writing)
		return obstacle_of(k, step, STALL_DISK);
	if (step == STALL_FILL && k->r.phase == DMRING_PHASE_FILL)
		return trace_messages(c, k);
	if (!a->is_led && k - c->known == c->plan.leader)
		return obstacle_of(k, step, STALL_NO_ATTEMPT);

	return obstacle_of(k, step, STALL_IGNORED);
}

/* The leader's plan may lack a host that this host's plan has. Its report may also be late. */
static bool is_awaited(const struct attempt *a, const struct obstacle *o)
{
	return o->step != STALL_PREPARE || !a->is_prepared;
}

/* The lowest rank is named. A leader stops no running ring before the joining hosts reply. */
static u32 rank(const struct coordinator *c, const struct attempt *a, const struct known_host *k,
		const struct obstacle *o)
{
	bool is_spared = a->is_led && !a->has_stopped && role_of(c, k) != ROLE_JOINS;

	return (o->cause != STALL_DISK && is_spared) << 16 | o->step << 8 | o->cause;
}

static struct obstacle find_in_attempt(const struct coordinator *c)
{
	const struct attempt a = find_attempt(c);
	struct obstacle first = { 0 }, o;
	const struct known_host *k;
	u32 lowest = ~0U;

	for (k = c->known; k < c->known + c->count; k++) {
		if (!role_of(c, k))
			continue;

		o = obstacle_at(c, &a, k);
		if (is_awaited(&a, &o) && rank(c, &a, k, &o) < lowest) {
			lowest = rank(c, &a, k, &o);
			first = o;
		}
	}
	return first;
}

/*
 * The other obstacles
 */

/* This host does not plan while it cannot write, so only its own part is known. */
static struct obstacle own_obstacle(const struct coordinator *c)
{
	const struct known_host *self = &c->known[c->self];
	const struct attempt a = find_attempt(c);

	return obstacle_of(self, next_step(c, &a, self), c->poll_ok ? STALL_DISK : STALL_ABSENT);
}

/* The last view lists host @k, which still reports an earlier one. */
static bool is_laggard(const struct coordinator *c, const struct known_host *k)
{
	return is_heard(k) && k->r.view.number < c->plan.base.number && is_in_last_view(c, k->node);
}

static struct obstacle find_laggard(const struct coordinator *c)
{
	const struct known_host *k;

	for (k = c->known; k < c->known + c->count; k++)
		if (is_laggard(c, k))
			return obstacle_of(k, STALL_INSTALL,
					   k->r.is_writing ? STALL_DISK : STALL_IGNORED);
	return (struct obstacle){ 0 };
}

/* How likely is it that a plan waits for host @k? Any silent host has the same remedy. */
static u32 absence(const struct coordinator *c, const struct known_host *k)
{
	if (!is_in_last_view(c, k->node) || k->removed)
		return 0;
	if (!role_of(c, k) || !plan_has_host(&c->plan, &k->r))
		return is_heard(k) ? 3 : 2;

	return !role_is_member(role_of(c, k));
}

static struct obstacle find_absent(const struct coordinator *c)
{
	const struct known_host *k, *worst = &c->known[c->self];

	for (k = c->known; k < c->known + c->count; k++)
		if (absence(c, k) > absence(c, worst))
			worst = k;
	return obstacle_of(worst, STALL_PREPARE, STALL_ABSENT);
}

/* Has any host stopped, although this host's plan may not show it? */
static bool is_any_stopped(const struct coordinator *c)
{
	const struct known_host *k;

	for (k = c->known; k < c->known + c->count; k++)
		if (has_stopped(c, k))
			return true;
	return false;
}

static struct obstacle find_obstacle(const struct coordinator *c)
{
	struct obstacle laggard;

	if (votes_wait(&c->votes) || (!c->poll_ok && (c->plan.action || is_any_stopped(c))))
		return own_obstacle(c);
	if (c->plan.action == PLAN_CHANGE && !is_laggard(c, &c->known[c->self]))
		return find_in_attempt(c);

	/* A ring that does not exist yet waits for its hosts or its operator, and says so. */
	if (!c->plan.cluster_id)
		return (struct obstacle){ 0 };

	laggard = find_laggard(c);
	return laggard.node || c->plan.action != PLAN_WAIT ? laggard : find_absent(c);
}

/*
 * Progress
 */

/* A fill that moves messages makes progress, however slowly. */
static bool count_messages(struct stall *s, const struct coordinator *c)
{
	const struct known_host *k;
	u16 o, stopped = 0;
	u64 messages = 0;
	bool has_grown;

	for (k = c->known; k < c->known + c->count; k++) {
		if (!has_stopped(c, k))
			continue;

		stopped++;
		for (o = 0; o < k->r.view.count; o++)
			messages += k->r.have[o];
	}

	has_grown = stopped == s->stopped && messages > s->messages;
	s->stopped = stopped;
	s->messages = messages;
	return has_grown;
}

/* A view is progress once its hosts have entered it. Otherwise the next change only repeats it. */
static bool has_new_view(const struct stall *s, const struct coordinator *c)
{
	const struct known_host *k;

	if (c->plan.base.number <= s->view)
		return false;

	for (k = c->known; k < c->known + c->count; k++)
		if (is_laggard(c, k) || (is_heard(k) && is_in_last_view(c, k->node) && !k->r.live))
			return false;
	return true;
}

static bool is_same(const struct obstacle *a, const struct obstacle *b)
{
	return a->step == b->step && a->cause == b->cause && a->node == b->node;
}

static void note_obstacle(struct stall *s, const struct obstacle *o, u64 now)
{
	struct sighting *current = &s->current, *chief = &s->chief;

	if (!is_same(o, &current->what))
		current->from = now;
	current->what = *o;
	current->to = now;

	if (now - current->from >= min(chief->to - chief->from, STALL_LASTING) ||
	    now >= chief->to + STALL_TIME)
		*chief = *current;
}

/* A leader pauses between its attempts to admit a host. The plan then shows no change. */
static bool is_between_admissions(const struct stall *s, const struct coordinator *c)
{
	u16 i = roster_index(c, s->chief.what.node);

	return i < c->count && is_heard(&c->known[i]) && !c->known[i].r.leaves &&
	       !is_in_last_view(c, c->known[i].node) && c->now < s->chief.to + STALL_TIME;
}

void stall_update(struct stall *s, const struct coordinator *c)
{
	struct obstacle o;

	if (has_new_view(s, c))
		*s = (struct stall){ .view = c->plan.base.number };

	o = find_obstacle(c);
	if (!o.node) {
		s->current.what = o;
		if (s->since && !is_between_admissions(s, c))
			*s = (struct stall){ .view = c->plan.base.number };
		return;
	}

	if (count_messages(s, c) || !s->since)
		s->since = c->now;
	note_obstacle(s, &o, c->now);
}

u64 stall_duration(const struct stall *s, u64 now)
{
	if (!s->since)
		return 0;

	return (s->current.what.node ? now : s->current.to) - s->since;
}

bool stall_add_rejection(struct stall *s, const struct obstacle *o, u64 now)
{
	if (stall_duration(s, now) < STALL_LASTING)
		return false;

	s->rejection = (struct sighting){ *o, now, now };
	return true;
}

/* A rejection explains what the reports show, until they have shown another cause for a while. */
static bool is_rejected(const struct stall *s, u64 now)
{
	const struct sighting *rejection = &s->rejection, *chief = &s->chief;

	if (!rejection->what.node || now >= rejection->to + STALL_TIME)
		return false;
	if (chief->what.node == rejection->what.node && chief->what.cause != STALL_DISK)
		return true;

	return chief->to < max(chief->from, rejection->to) + STALL_LASTING;
}

const struct obstacle *stall_obstacle(const struct stall *s, u64 now)
{
	if (stall_duration(s, now) < STALL_TIME)
		return NULL;

	return is_rejected(s, now) ? &s->rejection.what : &s->chief.what;
}

u32 stall_view(const struct coordinator *c, const struct obstacle *o)
{
	u16 i = roster_index(c, o->node);
	bool is_decided = o->step == STALL_INSTALL && i < c->count && is_laggard(c, &c->known[i]);

	return c->plan.base.number + !is_decided;
}
