/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * The limit on data in flight: this host's messages that are not stable yet
 *
 * A window holds megabytes. A stream that filled it would queue on the slowest link, in front of
 * the messages of all hosts. So a host sends only as much as keeps the links full. It times one
 * message in each round trip, the probe, and steers that time towards a target (limit.h):
 *
 *	target = 1.5 * base + slack of 5 to 20 ms
 *
 * The base is the round trip without a queue. To measure it, a stream drains to an eighth of its
 * limit once in each period. All hosts share the periods, so no other stream hides the base.
 *
 * Amounts are costs, and times are in ns. The ring lock protects all state.
 */
#ifndef _DMRING_CORE_FLIGHT_H
#define _DMRING_CORE_FLIGHT_H

#include "limit.h"
#include "retain.h"

#define DMRING_FLIGHT_POSITIONS	32U

/* A position in this host's stream: a sequence number, and the total cost up to it */
struct dmring_flight_pos {
	u64 seq;
	u64 cost;
};

/**
 * struct dmring_flight - the limit of one host in one view
 * @free_until: up to this total cost, messages need no call of dmring_flight_admit()
 * @limit: a message waits while so much is in flight. Its probe ends at a sequence number
 * @outage_limit: replaces @limit while a link is down. It outlasts the view
 * @stable_cost: total cost of the stable messages, as far as @pos shows
 * @pos: a queue of positions that are not stable yet, from @pos_head to @pos_tail
 * @base: the shortest round trip in this period, and in the one before; 0 for none
 * @period: the current period
 * @probes: how many have returned in it
 * @waits_since: since when messages have waited without any becoming stable, or 0
 */
struct dmring_flight {
	u64 free_until;
	struct dmring_limit limit;
	u32 outage_limit;
	u64 stable_cost;
	struct dmring_flight_pos pos[DMRING_FLIGHT_POSITIONS];
	u32 pos_head;
	u32 pos_tail;

	u64 base[2];
	u32 period;
	u32 probes;
	u64 waits_since;
};

enum dmring_flight_verdict {
	DMRING_FLIGHT_SEND,
	DMRING_FLIGHT_SEND_AND_ASK,	/* the other hosts must not defer their acks */
	DMRING_FLIGHT_WAIT,
};

/* Start a view, after dmring_retain_set_view(). Before the first view, @f must be zero. */
void dmring_flight_init(struct dmring_flight *f, const struct dmring_retain *r);

/* Decide on the next own message, which has @cost and fits the @window. */
enum dmring_flight_verdict dmring_flight_admit(struct dmring_flight *f,
					       const struct dmring_retain *r, u32 cost, u32 window,
					       u64 now);

/* The same while a link is down */
enum dmring_flight_verdict dmring_flight_admit_in_outage(struct dmring_flight *f,
							 const struct dmring_retain *r, u32 cost);

/*
 * The probe has become stable: adjust the limit. @lap is the lap number of the quorum lease. The
 * probe's path was up to @speedup times shorter than the ring, which a stream has to take.
 */
void dmring_flight_adjust(struct dmring_flight *f, u16 lap, u16 speedup, u64 now);

#endif /* _DMRING_CORE_FLIGHT_H */
