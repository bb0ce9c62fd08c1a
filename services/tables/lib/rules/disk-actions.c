// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * The order in which a keeper writes its table file and its floor file (sans-IO)
 *
 * An epoch lasts from one restore of the table to the next, and is named by its first version. The
 * floor file records the latest epoch that the keeper has promised, and how far the table file got.
 * No state of an epoch is stored before a majority of the keepers has promised that epoch. Every
 * later restore sees one of those floors, and so begins a higher epoch, whatever the clock says.
 */
#include "recovery.h"

enum dmt_disk_action dmt_next_action(const struct dmt_floor *floor,
				     const struct dmt_voters *offered, bool behind, bool settle)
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
 * Readers in the new epoch may rely on everything in the table file, so the floor is raised to that
 * file's state. An outdated table file, or one that had no floor, must stay recognizable as
 * unreliable, so it does not raise the floor.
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
	floor.position = dmt_position(stored, version);
	return floor;
}

bool dmt_is_outdated(const struct dmt_floor *floor, const struct dmt_voters *stored, __u64 version)
{
	if (!floor->began || floor->began > stored->began)
		return true;
	return floor->began == stored->began && floor->position > dmt_position(stored, version);
}
