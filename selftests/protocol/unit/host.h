/* SPDX-License-Identifier: GPL-2.0-only */
/* Fixture with one host under test: host 2 of a ring of three, between hosts 1 and 3. */
#ifndef _DMRING_UNIT_HOST_H
#define _DMRING_UNIT_HOST_H

#include "unit.h"

#define MS DMRING_NS_PER_MS
#define SLOTS 1024

extern struct dmring_entry table[2][SLOTS];
extern struct dmring_core c, other;	/* host 2, and one of its neighbours */

/* Results of the last call */
extern struct dmring_act act;
extern struct dmring_frame f;
extern struct dmring_rx rx;
extern char why[DMRING_WHY_SIZE];

extern u8 buf[DMRING_WIRE_HEAD_MAX];	/* the current frame */
extern const struct dmring_auth no_auth;	/* of a connection that begins with HELLO */

struct dmring_core_cfg config(u32 node);
/* Initialize @core without peers. */
void init(struct dmring_core *core, const struct dmring_core_cfg *cfg);
/* Initialize @core as one of the hosts 1 to @hosts. boot() uses config() and three hosts. */
void boot_cfg(struct dmring_core *core, const struct dmring_core_cfg *cfg, u16 hosts);
void boot(struct dmring_core *core, u32 node);

/* Decode the HELLO that @core would send now. */
struct dmring_hello hello_from(struct dmring_core *core);
/* Run the handshake with host @node: the predecessor (1) or the successor (3). */
int greet(u32 node, void (*spoil)(struct dmring_hello *h));
/* An argument for greet(): the neighbour has a new incarnation. */
void s_restart(struct dmring_hello *h);
/* Bring up both links and close the ring. */
void join(void);
void join_cfg(const struct dmring_core_cfg *cfg, u16 version);
/* Apply the rules of a ring of two hosts. join() does so. */
void disable_copies(struct dmring_core *core);
/* The copies go through the sequencer, because this uses "order safe". */
void join_with_copies(void);

/* Pass the head of a frame to @core on a link. These functions return the core's result. */
int receive_frame(struct dmring_core *core, enum dmring_dir dir, const u8 *frame);
int beat_on(enum dmring_dir dir, struct dmring_beat b);
int order_in(struct dmring_order_frame runs);
int data_in(struct dmring_data d);
/* Like data_in(), but the record must be accepted, and is then added. Returns its number. */
u64 record_in(struct dmring_data d);
/* The ACK frame has one entry. The macro takes that entry's designated initializers. */
int acks_in(u64 ordered, struct dmring_ack m);
#define ack_in(...) acks_in(0, (struct dmring_ack){ __VA_ARGS__ })

/* Receive a valid heartbeat from the predecessor. */
void beat_in(u16 chain, bool final);

/* The header of message @seq of host @node, with 10 bytes of payload */
struct dmring_data message(u32 node, u64 seq);
/* Mark all records as sent to the successor. */
void send_all(void);
/* Deliver all records that are ready. Returns their number. */
u64 index_all(void);

#endif
