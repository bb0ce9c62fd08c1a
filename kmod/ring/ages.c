// SPDX-License-Identifier: GPL-2.0-only
/* The ages of delivered records; see ages.h. */
#include <linux/kernel.h>
#include <linux/math64.h>
#include <linux/string.h>

#include "ages.h"

#define KEPT_MAX	(DMRING_AGES_STAMPS - 32)	/* so that thinning is rare */

/* Remove each stamp whose neighbours are close in time, compared with their age. */
static void thin_out(struct dmring_ages *a, u64 now)
{
	struct dmring_stamp *s = a->stamp;
	u32 i, kept = 1;

	for (i = 1; i < a->count; i++)
		if (i + 1 == a->count || s[i + 1].at - s[kept - 1].at > (now - s[i + 1].at) / 8)
			s[kept++] = s[i];

	a->count = min(kept, KEPT_MAX);
	memmove(s, s + kept - a->count, a->count * sizeof(*s));
}

void dmring_ages_stamp(struct dmring_ages *a, u64 group_end, u64 topic_end)
{
	u64 now = get_jiffies_64();

	if (a->count == DMRING_AGES_STAMPS)
		thin_out(a, now);

	a->stamp[a->count++] = (struct dmring_stamp){ a->until, { group_end, topic_end } };
	a->until = now + msecs_to_jiffies(DMRING_AGES_INTERVAL_MS);
}

static u64 delivered_by(const struct dmring_ages *a, enum dmring_index_kind kind, u64 pos)
{
	u32 low = 0, high = a->count;

	while (low < high) {
		u32 middle = (low + high) / 2;

		if (a->stamp[middle].end[kind] > pos)
			high = middle;
		else
			low = middle + 1;
	}
	return low < a->count ? a->stamp[low].at : a->until;
}

u32 dmring_ages_ms(const struct dmring_ages *a, enum dmring_index_kind kind, u64 pos)
{
	u64 now = get_jiffies_64(), at = delivered_by(a, kind, pos);

	return at < now ? min_t(u64, div_u64((now - at) * 1000, HZ), U32_MAX) : 0;
}
