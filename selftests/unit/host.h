/* SPDX-License-Identifier: GPL-2.0-only */
/* Fixture with one host under test: host 2 of a ring of three, between hosts 1 and 3. */
#ifndef _DMRING_UNIT_HOST_H
#define _DMRING_UNIT_HOST_H

#include "core.h"

#define MS DMRING_NS_PER_MS
#define SLOTS 1024

extern struct dmring_entry table[4][SLOTS];
extern struct dmring_place places[2][SLOTS];
extern struct dmring_core c, other;	/* host 2, and one of its neighbours */

/* Results of the last call */
extern struct dmring_act act;
extern struct dmring_frame f;
extern struct dmring_rx rx;
extern char why[DMRING_WHY_SIZE];

extern u8 buf[DMRING_WIRE_HEAD_MAX];	/* the current frame */
extern const struct dmring_auth no_auth;	/* of a connection that begins with HELLO */

struct dmring_core_cfg config(u32 node);
void boot_cfg(struct dmring_core *core, const struct dmring_core_cfg *cfg, u16 hosts);
void boot(struct dmring_core *core, u32 node);
/* Run the handshake with host @node: the predecessor (1) or the successor (3). */
int greet(u32 node, void (*spoil)(struct dmring_hello *h));
void beat_in(u16 chain, bool final);
/* Deliver all records that are ready. Returns their number. */
u64 index_all(void);
/* Bring up both links and close the ring. */
void join(void);
/* join() forms a ring of version 5. This one has the newest version. */
void join_newest(void);

#endif
