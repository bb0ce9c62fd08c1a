/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * libdmring: tables: what a keeper has to write next, and what its floor proves
 *
 * Sans-IO.
 */
#ifndef LIBDMRING_TABLE_RULES_DUTY_H
#define LIBDMRING_TABLE_RULES_DUTY_H

#include "voters.h"

/**
 * struct dmt_floor - all zero if the file is missing or damaged
 * @version: the highest version that was stored, or the latest epoch that was promised
 * @began: the other file has had at least this epoch; 0 if nothing is known about that file
 * @mark: and this mark
 */
struct dmt_floor {
	__u64 version;
	__u64 began;
	__u64 mark;
};

/* The keeper reports after one of the last three, or after a failure. */
enum dmt_duty {
	DMT_PROMISE,	/* write and sync dmt_floor_promised() */
	DMT_STORE,	/* write and sync the offered state */
	DMT_SETTLE,	/* write and sync dmt_floor_raised() */
	DMT_RAISE,	/* the same without a sync */
	DMT_REST,
};

/* @behind: the file lacks the offered state. @settle: a sync of the floor is due */
enum dmt_duty dmt_next_duty(const struct dmt_floor *floor, const struct dmt_voters *offered,
			    bool behind, bool settle);
/* In the following, @stored and @version describe the file. They are zero if it has no state. */
struct dmt_floor dmt_floor_promised(struct dmt_floor floor, const struct dmt_voters *stored,
				    __u64 version, __u64 epoch);
struct dmt_floor dmt_floor_raised(struct dmt_floor floor, const struct dmt_voters *stored,
				  __u64 version);
/* May the file be older than one that the keeper has had? */
bool dmt_is_outdated(const struct dmt_floor *floor, const struct dmt_voters *stored, __u64 version);

#endif /* LIBDMRING_TABLE_RULES_DUTY_H */
