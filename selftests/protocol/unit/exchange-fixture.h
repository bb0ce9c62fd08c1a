/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Fixture for the RPC tests: a host HERE with three members, in a view of two hosts. The mock ring
 * counts each callback and returns what the test has configured.
 */
#ifndef _DMRING_UNIT_EXCHANGE_FIXTURE_H
#define _DMRING_UNIT_EXCHANGE_FIXTURE_H

#include "unit.h"
#include "rpc/exchange.h"

#define HERE 1
#define FAR 2
#define NAME 16
#define CLIENT (&ring.party[0])
#define SERVER (&ring.party[1])
#define OTHER (&ring.party[2])

extern struct dmring_exchange x;
extern struct dmring_view view;

/* The members, and the counters and return values of the ops */
extern struct exchange_ring {
	struct dmring_party party[3];
	int serve, reply;
	bool full, moves, no_memory, is_unstarted;
	u32 served, replies, told, error, end, missed, wants, looks;
	u32 ended, ended_error, ended_flags;	/* one-way requests, and the last one's result */
	u64 deadline;
} ring;

/* Start again without calls, and check that the exchange has freed all its memory. */
void reset(void);

/* Start a call from CLIENT: unassigned, sent to host FAR, or assigned to SERVER. */
struct dmring_call *begin(u32 flags, u64 deadline);
struct dmring_call *remote_call(u32 flags, u64 deadline);
struct dmring_call *held(u32 flags);

/* Inject unicasts from host @from. */
void arrives(u8 kind, u32 from, u64 no, u8 flags, u16 error, u64 arg);
void request_of(u32 from, u64 no);
void replies(u32 from, u64 no, u8 flags, u16 error);

/* Let the deadline @at pass, and then the wait for the verdicts of other hosts. */
void time_out(u64 at);

/* Check that no call remains. */
void check_empty(void);

#endif
