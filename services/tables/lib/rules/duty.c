// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: what a keeper has to write next, and what its floor proves
 *
 * No state of an epoch is stored before a majority has promised the epoch. Every later restore
 * hears of one of those disks, and so begins a higher epoch, whatever the clock says.
 */
#include "duty.h"

enum dmt_duty dmt_next_duty(const struct dmt_floor *floor, const struct dmt_voters *offered,
			    bool behind, bool settle)
{
	if (floor->version < offered->began)
		return DMT_PROMISE;
	if (!(offered->flags & DMT_ESTABLISHED))
		return DMT_REST;
	if (behind)
		return DMT_STORE;
	return settle || floor->began != offered->began ? DMT_SETTLE : DMT_RAISE;
}

/*
 * Readers of the new epoch may rely on all that the file has, so the floor records it. But a new
 * floor does not vouch for a file that was there before it.
 */
struct dmt_floor dmt_floor_promised(struct dmt_floor floor, const struct dmt_voters *stored,
				    __u64 version, __u64 epoch)
{
	if (!floor.version && !version)
		floor.began = epoch;
	else if (!dmt_is_outdated(&floor, stored, version))
		floor = dmt_floor_raised(floor, stored, version);
	floor.version = epoch > floor.version ? epoch : floor.version;
	return floor;
}

struct dmt_floor dmt_floor_raised(struct dmt_floor floor, const struct dmt_voters *stored,
				  __u64 version)
{
	floor.version = version > floor.version ? version : floor.version;
	floor.began = stored->began;
	floor.mark = dmt_mark(stored, version);
	return floor;
}

bool dmt_is_outdated(const struct dmt_floor *floor, const struct dmt_voters *stored, __u64 version)
{
	if (!floor->began || floor->began > stored->began)
		return true;
	return floor->began == stored->began && floor->mark > dmt_mark(stored, version);
}
