// SPDX-License-Identifier: GPL-2.0-only
/* A limit that follows a path's bandwidth and delay; see limit.h. */
#include "limit.h"

#define GROWTH_MAX	4U		/* factor for one probe */
#define ELAPSED_MAX	(60000 * DMRING_NS_PER_MS)

/* Busy hosts delay single probes too, so only a lasting excess lowers the limit. */
#define EXCESS_PROBES	3U
#define EXCESS_TIME	(200 * DMRING_NS_PER_MS)

u64 dmring_limit_elapsed(const struct dmring_limit *l, u64 now)
{
	return min_t(u64, now - min(now, l->probe.sent_at), ELAPSED_MAX) + 1;
}

/* The amount that would take the time @target, if @amount takes the time @took */
static u32 scale(const struct dmring_limit *l, u32 amount, u64 target, u64 took)
{
	u64 scaled = div_u64(amount * (min(target, GROWTH_MAX * took) >> 10), (took >> 10) + 1);

	return min_t(u64, max_t(u64, scaled, l->least), l->most);
}

static void note_excess(struct dmring_limit *l, u32 suggested, u64 now)
{
	struct dmring_limit_excess *e = &l->excess;

	if (!e->count)
		*e = (struct dmring_limit_excess){ .since = now };
	e->count++;
	e->best = max(e->best, suggested);
	if (e->count < EXCESS_PROBES || now < e->since + EXCESS_TIME)
		return;

	l->bytes = min(l->bytes, e->best);
	e->count = 0;
}

void dmring_limit_steer(struct dmring_limit *l, u64 target, u64 took, u64 now)
{
	if (took > target) {
		note_excess(l, scale(l, l->probe.load, target, took), now);
		return;
	}

	l->excess.count = 0;
	if (l->probe.was_limited)
		l->bytes = scale(l, max(l->bytes, l->probe.load), target, took);
}
