// SPDX-License-Identifier: GPL-2.0-only
/*
 * A reader that lags through a view change and is never evicted, at the end of a schedule
 *
 *  - While its log has room, every host makes progress.
 *  - When its log is full, every host names its host.
 */
#include "sim.h"

#define STEP		(10 * MS)
#define STEPS_MAX	6000
#define LEN		500U

typedef bool fact_fn(struct world *w);

static void await(struct world *w, fact_fn *holds, const char *failure)
{
	for (u32 i = 0; i < STEPS_MAX && !w->failed; i++) {
		if (holds(w))
			return;
		world_run_until(w, w->now + STEP);
	}

	sim_fail(w, failure, w->laggard->no + 1, "");
}

static bool try_send(struct host *h)
{
	struct tag tag = { .unicast = UNICAST_NONE };
	u8 data[LEN];

	host_wake(h, h->w->now);
	if (!host_has_space(h, LEN))
		return false;

	host_put(h, &tag, data, LEN);
	return true;
}

static void send_from_all(struct world *w)
{
	for (u16 i = 0; i < w->o.hosts; i++)
		try_send(&w->host[i]);
}

static bool has_all_messages(const struct host *h)
{
	const struct dmring_core *c = &h->core;

	for (u16 o = 0; o < c->view.count; o++) {
		const struct host *origin = &h->w->host[c->view.node[o] - 1];

		if (c->retain.origin[o].have_seq != dmring_core_own_seq(&origin->core))
			return false;
	}
	return true;
}

/* This is more than any one window of three or more hosts. */
static bool fill_part(struct world *w)
{
	const struct dmring_core *c = &w->laggard->core;

	if (c->retain.used - c->retain.event_used > c->sizes.total * 2 / 5)
		return true;

	/* On a long ring, the messages in flight would fill the rest of the log. */
	if (has_all_messages(w->laggard))
		send_from_all(w);
	return false;
}

static bool has_view(struct world *w)
{
	return coord_done(w);
}

static bool send_once_each(struct world *w)
{
	for (u16 i = 0; i < w->o.hosts; i++)
		if (!(w->have_sent & HOST_BIT(i)) && try_send(&w->host[i]))
			w->have_sent |= HOST_BIT(i);

	return count_hosts(w->have_sent) == w->o.hosts;
}

static bool all_name(const struct world *w, u32 node)
{
	for (const struct host *h = w->host; h < w->host + w->o.hosts; h++)
		if (dmring_core_holder(&h->core, DMRING_HOLD_BRIEF) != (h == w->laggard ? 0 : node))
			return false;
	return true;
}

static bool fill_and_blame(struct world *w)
{
	struct dmring_core *c = &w->laggard->core;

	send_from_all(w);
	if (!dmring_core_slow(c))
		return false;

	c->hold = DMRING_HOLD_LASTING;
	world_run_until(w, w->now + 5 * STEP);
	return all_name(w, c->cfg.node);
}

static bool blame_nobody(struct world *w)
{
	return all_name(w, 0);
}

static void restart_another(struct world *w)
{
	u16 no = (w->laggard->no + 1 + below(w, w->o.hosts - 1)) % w->o.hosts;

	host_crash(w, no, false);
	faults_boot(w, no);
}

void lagging_run(struct world *w)
{
	struct host *h = &w->host[below(w, w->o.hosts)];

	sim_trace(w, "host %u: its reader lags", h->no + 1);
	w->laggard = h;
	w->have_sent = 0;
	h->reader_frozen = SIM_NEVER;
	await(w, fill_part, "a lagging reader stops the ring while its log has room");

	restart_another(w);
	await(w, has_view, "a lagging reader prevents a view change");
	await(w, send_once_each, "old records close the windows of the new view");

	await(w, fill_and_blame, "a host does not name the host with the slow reader");
	h->core.hold = DMRING_HOLD_NONE;
	await(w, blame_nobody, "a host still names a slow reader");

	h->reader_frozen = 0;
	h->read_at = w->now;
	w->laggard = NULL;
}
