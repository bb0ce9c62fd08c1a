// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Slow disks
 *
 * A view change stops the ring for two writes of each participant's state file. So each host
 * reports how long its writes take. A host that is far slower than the others takes no part, unless
 * the quorum needs it. For all other disks, the timeouts of a view change stand still.
 */
#include "internal.h"

#define MS		DMRING_NS_PER_MS
#define NOTICEABLE	(30 * MS)	/* all timeouts allow for a shorter write */
#define SLOW_FACTOR	3
#define WRITE_MS_MAX	(24U * 3600 * 1000)
#define TEST_PAUSE	(10000 * MS)
#define RETEST_PAUSE	(2000 * MS)	/* of a slow disk, to see its recovery */

/*
 * This host's disk
 */

void disk_report(struct coordinator *c, struct report *r)
{
	struct disk *d = &c->disk;
	u64 time = d->duration;

	if (c->votes.write)
		time = max(time, c->ops->write_time(c->host));
	r->write_ms = min_t(u64, time / MS + 1, WRITE_MS_MAX);
	/* The base ring has the same disk, and is the first to need it in a partition. */
	if (c->base)
		r->write_ms = max(r->write_ms, report_of(c->base, c->base->self)->write_ms);

	d->waits_since = votes_wait(&c->votes) ? d->waits_since ?: c->now : 0;
	r->is_writing = d->waits_since && max(time, c->now - d->waits_since) >= NOTICEABLE;
}

void disk_note_end(struct coordinator *c, u64 duration)
{
	struct disk *d = &c->disk;

	d->duration = duration;
	d->used_at = c->now;
	if (report_of(c, c->self)->is_writing)
		d->awaited_at = c->now;
}

u64 disk_due(const struct coordinator *c)
{
	return report_of(c, c->self)->is_writing ? NEVER : c->now + NOTICEABLE;
}

void disk_test(struct coordinator *c)
{
	u64 pause = disk_is_slow(c, report_of(c, c->self)) ? RETEST_PAUSE : TEST_PAUSE;

	if (c->disk.used_at && c->now < c->disk.used_at + pause)
		return;
	/* The next vote would have to wait for the test. */
	if (c->disk.used_at && c->plan.action == PLAN_CHANGE && c->plan.role[c->self])
		return;

	c->disk.used_at = c->now;
	votes_test_disk(&c->votes);
}

/*
 * All disks
 */

/* The limit of an attempt's plan is older than the attempt's writes. */
static bool is_awaited(const struct coordinator *c, u16 i)
{
	const struct report *r = report_of(c, i);

	if (!r->is_writing)
		return false;

	return c->step == REQ_NONE ? r->write_ms <= c->plan.write_limit : c->plan.role[i];
}

void disk_run(struct coordinator *c)
{
	const struct known_host *k;

	for (k = c->known; k < c->known + c->count; k++) {
		if (k->missing_since)
			continue;

		if (is_awaited(c, k - c->known))
			c->disk.awaited_at = c->now;
		/* The other disks may have become as slow. */
		if (disk_is_slow(c, &k->r))
			disk_test(c);
	}
}

u32 disk_next_slower(const struct coordinator *c, u32 ms)
{
	const struct known_host *k;
	u32 found = 0;

	for (k = c->known; k < c->known + c->count; k++)
		if (!k->missing_since && k->r.write_ms > ms && (!found || k->r.write_ms < found))
			found = k->r.write_ms;
	return found;
}

/* The number of voters of @p with a time of at most @ms. */
static u16 count_within(const struct coordinator *c, const struct plan *p, u32 ms)
{
	const struct known_host *k;
	u16 n = 0;

	for (k = c->known; k < c->known + c->count; k++)
		n += !k->missing_since && k->r.node && k->r.write_ms <= ms &&
		     quorum_lists(p, k->node);
	return n;
}

static u32 median_ms(const struct coordinator *c, const struct plan *p)
{
	u16 all = count_within(c, p, ~0U);
	u32 ms = 0;

	while (2 * count_within(c, p, ms) < all)
		ms = disk_next_slower(c, ms);
	return ms;
}

u32 disk_limit_beside(u32 ms)
{
	return min_t(u64, (u64)SLOW_FACTOR * ms, ~0U);
}

/* Leaving out a host gains little if another one that takes part is nearly as slow. */
static u32 widen(const struct coordinator *c, u32 limit)
{
	const struct known_host *k;
	u64 wide = limit;

	for (k = c->known; k < c->known + c->count; k++)
		if (!k->missing_since && k->r.write_ms <= limit)
			wide = max(wide, 3ULL * k->r.write_ms / 2);
	return min_t(u64, wide, ~0U);
}

u32 disk_limit(const struct coordinator *c, const struct plan *p)
{
	if (!disk_next_slower(c, disk_slow_ms(c)))
		return disk_slow_ms(c);

	return widen(c, max(disk_slow_ms(c), disk_limit_beside(median_ms(c, p))));
}
