/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Receipts prove that a record is stable, which means that every host has it, in a ring with
 * express copies. A host of such a ring may have a record that its predecessor lacks, so what the
 * last host has proves nothing.
 *
 * An origin follows its records with a receipt, and each host passes it on behind those records.
 * They are stable when the receipt returns. The sequencer does the same for the total order.
 *
 * A receipt never overtakes what a host had in its log when the receipt arrived. So an origin whose
 * message is stable has all that any host had sent before that message. Tables rely on this.
 *
 * The ring lock protects all state.
 */
#ifndef _DMRING_CORE_RECEIPT_H
#define _DMRING_CORE_RECEIPT_H

#include "ack.h"

/**
 * struct dmring_receipt - the sequence numbers of one origin's receipts, or order positions
 * @up: received from the predecessor
 * @staged: waits until the log is sent up to dmring_receipts.barrier
 * @ready: may be passed on
 * @down: sent to the successor on this connection
 */
struct dmring_receipt {
	u64 up;
	u64 staged;
	u64 ready;
	u64 down;
};

/**
 * struct dmring_receipts - the receipts of one view; initially zeros
 * @of: by origin index. The entry after the last origin is for the total order.
 * @barrier: the number of the next record at the time when the receipts were staged
 */
struct dmring_receipts {
	struct dmring_receipt of[DMRING_HOSTS_MAX + 1];
	u64 barrier;
};

/* Has a receipt yet to be sent that its origin waits for? It may still be behind unsent records. */
bool dmring_receipts_pending(const struct dmring_receipts *s, const struct dmring_ack_state *a,
			     const struct dmring_retain *r);

/* The same, but the last host may keep a receipt for a while if no member waits for it. */
bool dmring_receipts_urgent(const struct dmring_receipts *s, const struct dmring_ack_state *a,
			    const struct dmring_retain *r);

/* Write the receipts that may be sent now as one frame. Returns its length, or 0. */
u32 dmring_receipts_encode(struct dmring_receipts *s, const struct dmring_ack_state *a,
			   const struct dmring_retain *r, u8 *buf);

/* Apply a RECEIPT frame of @len bytes. Returns 0, or -EPROTO without any change. */
int dmring_receipts_apply(struct dmring_receipts *s, struct dmring_retain *r, const u8 *buf,
			  u32 len, char *why);

/* After a reconnect, send all receipts again, behind the retransmitted records. */
void dmring_receipts_restart(struct dmring_receipts *s);

#endif /* _DMRING_CORE_RECEIPT_H */
