// SPDX-License-Identifier: GPL-2.0-only
/* Links with loss, delay and a rate limit, and what they do to datagrams and to TCP */
#include "sim.h"

#define HEADER_BYTES	150
#define SYN_BYTES	74
#define BUFFER		(150 * MS)	/* in front of a rate limit */
#define RTO		(204 * MS)	/* Linux's shortest retransmission timeout */
#define RETRIES_MAX	6

static bool loses(struct world *w, const struct lane *l)
{
	return l->loss && below(w, 100) < l->loss;
}

static bool is_lost(struct world *w, u16 from, u16 to)
{
	return loses(w, &w->host[from].out) || loses(w, &w->host[to].in);
}

/* Returns when a packet that reaches @l at the time @at leaves it. */
static u64 pass(struct lane *l, u64 at, u32 len)
{
	if (!l->kbit)
		return at + l->delay;

	l->busy_until = max(l->busy_until, at) + len * 8 * MS / l->kbit;
	return l->busy_until + l->delay;
}

static u64 transit(struct world *w, u16 from, u16 to, u32 len)
{
	return pass(&w->host[to].in, pass(&w->host[from].out, w->now, len), len) - w->now;
}

static u64 transit_or_drop(struct world *w, u16 from, u16 to, u32 len)
{
	u64 busy_until = max(w->host[from].out.busy_until, w->host[to].in.busy_until);

	return busy_until > w->now + BUFFER ? SIM_NEVER : transit(w, from, to, len);
}

static bool loses_datagram(struct world *w, const struct lane *l)
{
	return !l->spares_udp && loses(w, l);
}

u64 path_datagram(struct world *w, u16 from, u16 to, u32 len)
{
	if (loses_datagram(w, &w->host[from].out) || loses_datagram(w, &w->host[to].in))
		return SIM_NEVER;

	return transit_or_drop(w, from, to, len + HEADER_BYTES);
}

u64 path_syn(struct world *w, u16 from, u16 to)
{
	if (blocked(w, from, to) || is_lost(w, from, to))
		return SIM_NEVER;

	return transit_or_drop(w, from, to, SYN_BYTES);
}

bool path_loses_round_trip(struct world *w, u16 a, u16 b)
{
	return is_lost(w, a, b) || is_lost(w, b, a);
}

u64 path_round_trip(const struct world *w, u16 a, u16 b)
{
	return w->host[a].out.delay + w->host[b].in.delay +
	       w->host[b].out.delay + w->host[a].in.delay;
}

/* Each loss costs a timeout, after which the sender also depends on each ack. */
u64 path_segment(struct world *w, u16 from, u16 to, u32 len, bool is_metered)
{
	bool lost = is_lost(w, from, to);
	u64 wait = 0;
	u32 retry;

	for (retry = 0; lost && retry < RETRIES_MAX; retry++) {
		wait += RTO << retry;
		w->host[from].retransmits += is_metered;
		lost = path_loses_round_trip(w, from, to);
	}

	w->host[from].carried += is_metered ? len : 0;
	return wait + transit(w, from, to, len);
}
