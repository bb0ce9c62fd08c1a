// SPDX-License-Identifier: GPL-2.0-only
/* The limit on data in flight; see flight.h. */
#include "flight.h"

#define LIMIT_MIN	(128U << 10)
#define DRAINED_MIN	(32U << 10)
#define POSITIONS_PER_LOAD	(DMRING_FLIGHT_POSITIONS / 2)

/* A fast stream is limited by CPUs, which work in batches. So it may queue for longer. */
#define SLACK_MIN_MS	5U
#define SLACK_MAX_MS	20U
#define SLACK_STEP	(48U << 10)	/* of the limit, for each ms */

#define PERIOD_LAPS	16U		/* about 3 s */
#define PERIOD_PROBES	16U		/* the minimum, because each drain idles the links */

/* Without any ack for so long, a link has failed. */
#define OUTAGE		(1000 * DMRING_NS_PER_MS)
/* After an outage, the links need about so long for what was sent during it. */
#define RECOVERY	(500 * DMRING_NS_PER_MS)
#define OUTAGE_FIRST	(2U << 20)	/* that amount, until their rate is known */

void dmring_flight_init(struct dmring_flight *f, const struct dmring_retain *r)
{
	u32 outage_limit = f->outage_limit ?: OUTAGE_FIRST;

	memset(f, 0, sizeof(*f));
	f->outage_limit = outage_limit;
	dmring_limit_init(&f->limit, LIMIT_MIN, DMRING_LOG_MAX);
	f->stable_cost = r->origin[r->self].have_cost;
	f->free_until = r->order.alone ? ~0ULL : 0;
}

/*
 * Admitting messages
 */

static struct dmring_flight_pos *pos_at(struct dmring_flight *f, u32 at)
{
	return &f->pos[at % DMRING_FLIGHT_POSITIONS];
}

/*
 * The positions must be spread over all data in flight. Otherwise most of it would seem to become
 * stable at once, and the links would idle between bursts.
 */
static bool keeps_last_pos(struct dmring_flight *f, u32 load)
{
	u32 count = f->pos_tail - f->pos_head;
	u64 step = pos_at(f, f->pos_tail - 1)->cost - pos_at(f, f->pos_tail - 2)->cost;

	return count < 2 || (count < DMRING_FLIGHT_POSITIONS && step >= load / POSITIONS_PER_LOAD);
}

static void add_pos(struct dmring_flight *f, u64 seq, u64 cost)
{
	if (keeps_last_pos(f, cost - f->stable_cost))
		f->pos_tail++;

	*pos_at(f, f->pos_tail - 1) = (struct dmring_flight_pos){ seq, cost };
}

static u32 measure_load(struct dmring_flight *f, const struct dmring_origin *own)
{
	u64 stable = own->stable_seq == own->have_seq ? own->have_cost : own->freed_cost;

	while (f->pos_head != f->pos_tail && pos_at(f, f->pos_head)->seq <= own->stable_seq) {
		stable = max(stable, pos_at(f, f->pos_head)->cost);
		f->pos_head++;
	}

	/* A position is too high if a smaller message has taken the place of the admitted one. */
	stable = min(stable, own->have_cost);
	if (stable > f->stable_cost) {
		f->stable_cost = stable;
		f->waits_since = 0;
	}
	return own->have_cost - f->stable_cost;
}

/* The first probe of a view also waits for TCP's slow start, so it is repeated. */
static bool is_draining(const struct dmring_flight *f)
{
	return f->probes < (f->base[1] ? 1 : 2);
}

/* A host forwards only whole messages, so each link needs one of its own. */
static u32 limit_for(const struct dmring_flight *f, u32 cost, u16 hosts)
{
	u32 limit = f->limit.bytes;

	return is_draining(f) ? max(limit / 8, DRAINED_MIN) : max(limit, hosts * cost);
}

enum dmring_flight_verdict dmring_flight_admit_in_outage(struct dmring_flight *f,
							 const struct dmring_retain *r, u32 cost)
{
	const struct dmring_origin *own = &r->origin[r->self];

	f->limit.probe.end = 0;
	if (measure_load(f, own) >= f->outage_limit)
		return DMRING_FLIGHT_WAIT;

	add_pos(f, own->have_seq + 1, own->have_cost + cost);
	f->free_until = own->have_cost + cost + LIMIT_MIN / 8;
	return DMRING_FLIGHT_SEND;
}

static enum dmring_flight_verdict hold_back(struct dmring_flight *f, const struct dmring_retain *r,
					    u32 cost, u64 now)
{
	f->waits_since = f->waits_since ?: now;
	f->limit.probe.was_limited = true;
	if (now < f->waits_since + OUTAGE)
		return DMRING_FLIGHT_WAIT;

	return dmring_flight_admit_in_outage(f, r, cost);
}

enum dmring_flight_verdict dmring_flight_admit(struct dmring_flight *f,
					       const struct dmring_retain *r, u32 cost, u32 window,
					       u64 now)
{
	const struct dmring_origin *own = &r->origin[r->self];
	u32 load = measure_load(f, own), limit = limit_for(f, cost, r->hosts);
	/* Records stay in the window for further laps, so the limit may be out of reach. */
	u32 full = min(limit, max(window / 4, LIMIT_MIN));

	if (load >= limit)
		return hold_back(f, r, cost, now);

	if (!f->limit.probe.end && load + cost >= full)
		f->limit.probe = (struct dmring_probe){ own->have_seq + 1, now, load + cost };

	add_pos(f, own->have_seq + 1, own->have_cost + cost);
	f->free_until = min(own->have_cost + cost + full / 8, f->stable_cost + limit - 1);
	return load + cost < full / 2 ? DMRING_FLIGHT_SEND : DMRING_FLIGHT_SEND_AND_ASK;
}

/*
 * Adjusting the limit
 */

/* The limit takes about the time @target, which gives the rate of the links. */
static void set_outage_limit(struct dmring_flight *f, u64 target)
{
	u64 amount = div_u64((u64)f->limit.bytes * (RECOVERY >> 10), target >> 10);

	f->outage_limit = min_t(u64, max_t(u64, amount, f->limit.bytes), DMRING_LOG_MAX);
}

static void steer(struct dmring_flight *f, u64 took, u64 now)
{
	u32 slack_ms = min(max(f->limit.bytes / SLACK_STEP, SLACK_MIN_MS), SLACK_MAX_MS);
	u64 target = min(f->base[0], f->base[1] ?: ~0ULL) * 3 / 2 + slack_ms * DMRING_NS_PER_MS;

	if (f->limit.probe.was_limited)
		set_outage_limit(f, target);
	if (!is_draining(f))
		dmring_limit_steer(&f->limit, target, took, now);
}

static void begin_period(struct dmring_flight *f, u32 period)
{
	f->period = period;
	f->probes = 0;
	f->base[1] = f->base[0];
	f->base[0] = 0;
}

void dmring_flight_adjust(struct dmring_flight *f, u16 lap, u16 speedup, u64 now)
{
	u64 took = dmring_limit_elapsed(&f->limit, now);

	f->base[0] = min(took * speedup, f->base[0] ?: ~0ULL);
	steer(f, took, now);

	f->limit.probe.end = 0;
	f->probes++;
	if (f->probes >= PERIOD_PROBES && lap / PERIOD_LAPS != f->period)
		begin_period(f, lap / PERIOD_LAPS);
}
