/* SPDX-License-Identifier: GPL-2.0-only */
/* The interface between daemons.c and ringd.c. It has no type that differs between releases. */
#ifndef _DMRING_SIM_DAEMON_H
#define _DMRING_SIM_DAEMON_H

#include "sim.h"

struct daemon {
	struct world *w;
	u16 no;
	bool up;
	bool leaves;		/* its host is drained */
	u32 life;		/* counts its starts */
	u128 configured;	/* the voters in its file, see struct world */
	u64 run_at;
	struct state_file disk;
	struct state_file writing;
	u64 writing_since;
	u64 written_at;		/* when @writing becomes durable, or SIM_NEVER */
	const struct ringd_ops *ringd;
	struct coordinator *c;	/* in the layout of @ringd's release */
	char wait_reason[512];	/* the last one in the trace */
	u64 last[SIM_HOSTS];	/* number of the last datagram from each host */
	u32 probes[SIM_HOSTS];	/* counts the probes of each host; each replaces the one before */
};

/* The coordinator of one release. @run and @on_stored return when @run is next due. */
struct ringd_ops {
	struct coordinator *(*alloc)(void);
	int (*start)(struct daemon *d);
	u64 (*run)(struct daemon *d);
	int (*receive)(struct daemon *d, const u8 *data, u32 len);
	void (*on_probe)(struct daemon *d, u32 node, u8 result);
	u64 (*on_stored)(struct daemon *d, u64 duration);
	void (*kernel_changed)(struct daemon *d);
	void (*reload)(struct daemon *d);
	void (*leave)(struct daemon *d);
	/* Has it been waiting for a quorum for seconds? */
	bool (*waits)(const struct daemon *d);
	const char *(*wait_reason)(const struct daemon *d);
};

extern const struct ringd_ops current_ringd;
/* A tree without its git history lacks the last release. */
extern const struct ringd_ops released_ringd __attribute__((weak));

void daemon_send(struct daemon *from, u32 node, const u8 *data, u32 len);
void daemon_probe(struct daemon *d, u32 node, u64 timeout);
/* Returns 0 if @m is durable, or -EINPROGRESS. */
int daemon_store(struct daemon *d, const struct state_file *m);
u64 daemon_write_time(const struct daemon *d);

#endif
