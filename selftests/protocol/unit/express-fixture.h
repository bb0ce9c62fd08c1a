/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Four hosts with express copies. Their ring is closed, but then carries nothing. A test moves each
 * frame of the direct links itself. Hosts are named by their index.
 *
 *	hosts 1, 2 and 3 <==> host 0, the sequencer
 */
#ifndef _DMRING_UNIT_EXPRESS_FIXTURE_H
#define _DMRING_UNIT_EXPRESS_FIXTURE_H

#include "ring.h"
#include "direct-links/mesh-internal.h"

#define STAR_HOSTS	4
#define STAR_QUEUE	1024

extern struct star {
	struct ring *ring;
	struct dmring_mesh mesh[STAR_HOSTS];
	u64 now;
	u32 scheduled;			/* requests for a tick, by any host */
	char why[DMRING_WHY_SIZE];
	u32 len;			/* of @frame */
	u8 frame[2 * DMRING_EXPRESS_MAX];
} star;

/* Copies pass through the sequencer; with "order fifo", as they do in a larger ring. */
void star_start(u8 order);
/* Instead, all hosts have links to each other. star_link() replaces one. */
void star_start_one_hop(void);
void star_link(u16 a, u16 b);
/* Open the link between host @i and the sequencer, or replace it. */
void star_connect(u16 i);

struct dmring_core *star_core(u16 i);
struct dmring_origin *star_stream(u16 i, u16 origin);
struct dmring_mesh_peer *star_peer(u16 i, u16 other);

/* Add the next message of @origin to the log of host @i, as a member or the ring would. */
void star_add(u16 i, u16 origin, u32 len);

/* Poll host @from, and encode its frame for host @to. Returns the length, or 0 if none is due. */
u32 star_put(u16 from, u16 to);
/* Apply that frame. Returns the number of new records, or -EPROTO. */
int star_take(u16 from, u16 to);
/* Both steps. Returns -ENODATA if no frame is due. */
int star_carry(u16 from, u16 to);
/* Carry the frames to the sequencer, and then those from it. */
void star_round(void);

#endif
