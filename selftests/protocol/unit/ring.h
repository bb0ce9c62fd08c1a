/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A ring of hosts in one process. Real cores are connected by small byte pipes that can stall or be
 * cut at any byte. A checker with access to all hosts verifies the global invariants.
 *
 *	host 0 ==pipe==> host 1 ==pipe==> ... ==pipe==> host N-1 ==pipe==> host 0
 */
#ifndef _DMRING_UNIT_RING_H
#define _DMRING_UNIT_RING_H

#include "../../lib/links.h"
#include "../../lib/mock-log.h"
#include "unit.h"

struct pipe {
	u8 *buf;
	u64 first;		/* total bytes read */
	u32 len;
};

/* Side 0 connected and side 1 accepted. Side s writes pipe[s]. */
struct conn {
	struct pipe pipe[2];
	bool open[2];
	bool cut;
};

struct host {
	struct ring *ring;
	struct dmring_core core;
	struct mock_log log;
	u64 given;		/* messages in the index */
	u64 seen[DMRING_HOSTS_MAX];
	u64 stalled, reader_stalled;	/* end times of the stalls */
	u64 sent;		/* messages accepted here */
	u32 next_len;		/* length + 1 of the pending message */
	bool slow;		/* the core has reported a slow reader */
	struct links links;
};

struct ring_opts {
	u64 seed;
	u16 hosts;
	u32 log[DMRING_HOSTS_MAX];
	u32 max_msg;		/* largest message to send; 0 for the ring's maximum */
	u32 cfg_max;		/* dmring_core_cfg.max_msg */
	bool identify;
	u16 newest[DMRING_HOSTS_MAX];	/* dmring_core_cfg.newest */
	u8 order;		/* DMRING_ORDER_* */
	u32 pipe;		/* pipe capacity (bytes) */
	u32 cuts;		/* cut a link once in this many steps; 0 for never */
	u32 stalls;		/* likewise, stall a host or a reader */
};

struct ring {
	struct ring_opts o;
	struct common_order order;
	u64 rnd;
	u64 now;
	u64 cut_count, full;	/* links cut; sends blocked by the window */
	bool quiet;		/* stop sending and cutting */
	bool blind;		/* a host was restarted: skip the global checks */
	const char *failed;
	char text[256];
	struct host host[DMRING_HOSTS_MAX];
};

struct ring *ring_new(const struct ring_opts *o);
void ring_free(struct ring *r);

/* Both return NULL or an error message. */
const char *ring_steps(struct ring *r, u64 steps);
const char *ring_settle(struct ring *r);	/* until all is delivered and freed */

void ring_cut(struct ring *r, u16 host);	/* its OUT link */
void ring_restart(struct ring *r, u16 host);	/* under a new incarnation */

#endif
