/* SPDX-License-Identifier: LGPL-2.1-or-later */
/*
 * The record of a table: what a ring remembers about it, apart from the table's own files
 *
 * A record is one number that only grows, so two records merge into the larger one. Its high bits
 * are the Unix time of the last reset (µs), or 0. Its low bits are the stage since that reset.
 * The kernel holds it as DMRING_A_RING_NOTE. ringd stores it, and passes it to the other hosts.
 */
#ifndef COMMON_TEXT_TABLE_RECORD_H
#define COMMON_TEXT_TABLE_RECORD_H

#include <linux/types.h>

enum dmt_stage {
	DMT_STAGE_UNKEPT,	/* the table may live in memory */
	DMT_STAGE_CONFIGURED,	/* a host has a "table" line, so only keepers create the table */
	DMT_STAGE_STORED,	/* keepers have stored the table, so nobody creates it */
};

#define DMT_STAGE_BITS	2
#define DMT_STAGE_MASK	((1U << DMT_STAGE_BITS) - 1)

static inline enum dmt_stage dmt_record_stage(__u64 record)
{
	unsigned int stage = record & DMT_STAGE_MASK;

	return stage < DMT_STAGE_STORED ? stage : DMT_STAGE_STORED;
}

static inline __u64 dmt_record_reset_at(__u64 record)
{
	return record >> DMT_STAGE_BITS;
}

/* Returns @record with at least @stage. */
static inline __u64 dmt_record_reach(__u64 record, enum dmt_stage stage)
{
	if (dmt_record_stage(record) >= stage)
		return record;
	return (record & ~(__u64)DMT_STAGE_MASK) | stage;
}

/* Returns the record after a reset at @now (µs). It grows even if the clock has gone back. */
static inline __u64 dmt_record_reset(__u64 record, __u64 now)
{
	__u64 earliest = dmt_record_reset_at(record) + 1;

	return (now > earliest ? now : earliest) << DMT_STAGE_BITS;
}

#endif /* COMMON_TEXT_TABLE_RECORD_H */
