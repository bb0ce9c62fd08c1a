/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * A user-space counterpart of the module's link thread. It exchanges frames with the real core, one
 * step at a time. A table of callbacks provides the transport and handles received records.
 *
 *	unit/ring.c	small pipes, and a checker that sees all hosts
 *	sim/host.c	links with delay, cuts and partitions, and view changes
 *	fuzz/core.c	pipes in which frames are changed, dropped and invented
 */
#ifndef _DMRING_SELFTESTS_LINKS_H
#define _DMRING_SELFTESTS_LINKS_H

#include <stdbool.h>
#include "core.h"

#define LINKS_PENDING	4	/* accepted connections that wait for their HELLO */

struct conn;

/* One side of a connection, with its partly read and partly written frames */
struct end {
	struct conn *conn;	/* NULL for none */
	u8 side;		/* 0 opened it, 1 accepted it */
	u64 since;
	bool waits;		/* its HELLO was early: retry after a change */
	u8 head[DMRING_WIRE_HEAD_MAX];
	u8 *body;
	u32 body_size;		/* capacity of @body */
	u32 got;
	bool checked;		/* the common header is validated */
	bool handled;		/* the head is handled; reading the body */
	struct dmring_frame frame;
	struct dmring_rx rx;
	u8 *tx;
	u32 tx_len, tx_off;
	bool tx_record;
	u64 tx_no;
	bool follows;		/* the next frame would share a send with the last one */
	bool hello;		/* a HELLO is to be sent */
	struct dmring_auth auth;	/* of an accepted connection */
};

struct links;

struct links_ops {
	u32 record_max;		/* largest payload (bytes) */
	/* Return the bytes transferred, 0 to try later, or a negative value if disconnected. */
	int (*read)(struct links *l, struct end *e, u8 *buf, u32 len);
	int (*write)(struct links *l, struct end *e, const u8 *buf, u32 len);
	/* Release e->conn. */
	void (*close)(struct links *l, struct end *e);
	/* Connect to the successor, or report the failure to the core. */
	void (*connect)(struct links *l);
	/* Called before and after the core's actions are performed. @acted may be NULL. */
	void (*acts)(struct links *l, const struct dmring_act *act);
	void (*acted)(struct links *l);
	/* A record has arrived in e->rx and e->body. */
	void (*came)(struct links *l, struct end *e);
	/* The core has added the messages of @b, whose payloads are in e->body. */
	void (*unpacked)(struct links *l, struct end *e, const struct dmring_burst *b);
	/* Encode the DATA frame of record @no. Returns its length. */
	u32 (*record)(struct links *l, u64 no, u8 *buf);
	/* Optional: try dmring_core_share_beat(), and pass received ones to the core. */
	bool (*share)(struct links *l, enum dmring_dir dir);
	void (*take_shared)(struct links *l);
};

struct links {
	const struct links_ops *ops;
	void *host;		/* the owner */
	struct dmring_core *core;
	const u64 *now;
	int drift;		/* the clock of the lease is this many per cent fast */
	u64 lease_due;		/* when links_tick() is due for the lease */
	u64 *rnd;
	struct end in, out, pend[LINKS_PENDING];
};

/* Read one step. Returns false if no further progress is possible now. */
bool links_pull(struct links *l, struct end *e);

/* One pass of the link thread: read, run the timers and write, at most @steps times for each end */
#define LINKS_ALL	(~0U)
void links_run(struct links *l, u32 steps);

/* The connection of @e has failed or could not be opened. @err is a negative errno. */
void links_fail(struct links *l, struct end *e, int err);

/* The connection of l->out is established: start its handshake. */
void links_connected(struct links *l, u64 now);

/* Replace the keys, and close the connections that no longer qualify. */
void links_set_auth(struct links *l, const struct dmring_auth_cfg *auth);

/* Changes the dead timeout, and reconnects if the core asks for it. */
void links_set_dead(struct links *l, u32 ms);

/* A keyed hash for dmring_auth_cfg.mac. Every input bit matters, but it is not cryptographic. */
void links_mac(u8 *out, const u8 *key, const u8 *data, u32 len);

/* Perform the core's actions for @e. */
void links_act(struct links *l, struct end *e, const struct dmring_act *act);

/* Run the timers. */
void links_tick(struct links *l);
/* Convert a time to the clock of the lease, and back. */
u64 links_lease_time(const struct links *l, u64 time);
u64 links_true_time(const struct links *l, u64 time);

/* After a view-change step: close the abandoned links and retry early connections. */
void links_follow(struct links *l);

/* Attach @e to side @side of @conn at time @now. */
void links_open(struct end *e, struct conn *conn, u8 side, u64 now);

/* A free slot for an accepted connection, or NULL if too many are pending. */
struct end *links_pending(struct links *l);

void links_close(struct links *l, struct end *e);
void links_close_all(struct links *l);

/* Close all connections and free the buffers. */
void links_free(struct links *l);

#endif
