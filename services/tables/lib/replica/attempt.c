// SPDX-License-Identifier: LGPL-2.1-or-later
/* Starting over, when a replica has lost the table or an attempt to get a copy has failed */
#include <stdarg.h>
#include <stdio.h>
#include <sys/param.h>

#include "replica.h"

#define ANSWER_MS	250	/* timeout for a copy's first piece; doubles with each attempt */
#define PIECE_MS	1000	/* timeout for each further piece; doubles in the same way */
#define DOUBLINGS	4U

void dmt_replica_explain(struct dmt_replica *r, const char *fmt, ...)
{
	va_list args;

	va_start(args, fmt);
	vsnprintf(r->why, sizeof(r->why), fmt, args);
	va_end(args);
}

void dmt_attempt_clear(struct dmt_attempt *a)
{
	dmt_buf_free(&a->receiver.rest);
	dmt_buf_free(&a->postponed);
	memset(a, 0, sizeof(*a));
}

void dmt_attempt_extend(struct dmt_replica *r)
{
	int ms = r->phase == DMT_SEEKING ? ANSWER_MS : PIECE_MS;

	r->attempt.deadline = deadline_in(ms << MIN(r->attempts, DOUBLINGS));
}

void dmt_attempt_restart(struct dmt_replica *r)
{
	dmt_attempt_clear(&r->attempt);
	dmt_donor_cancel(&r->donor, 0);
	dmt_state_clear(&r->state);
	r->phase = DMT_SEEKING;
	r->attempts++;
}

void dmt_round_open(struct dmt_round *round, __u64 id)
{
	dmt_buf_free(&round->bids);
	dmt_buf_free(&round->sent);
	round->id = id;
	round->unseen = 0;
	round->claimed = false;
}

void dmt_replica_fall_back_on(struct dmt_replica *r, struct dmt_arena *arena)
{
	struct dmt_voters voters;

	if (!arena || r->disk)
		return;
	dmt_arena_voters(arena, &voters);
	if (!(voters.flags & DMT_READABLE))
		return;
	dmt_snapshot_set(&r->fallback, arena, dmt_published(arena));
	r->bid.id = dmt_origin(r->fallback.rev)->id;
	r->bid.version = r->fallback.rev->version;
	r->bid.floor = ((const struct dmt_revision *)dmt_load(&arena->header->head))->version;
	r->bid.voters = voters;
	if (!voters.count)
		r->flags |= DMT_CREATES;
}

void dmt_replica_reset(struct dmt_replica *r, enum dmt_break how, int error, const char *why)
{
	if (r->phase == DMT_LIVE) {
		r->live_until = boottime_ns() / 1000000;
		dmt_replica_fall_back_on(r, dmt_state_arena(&r->state));
	}
	if (r->disk)
		dmt_disk_withdraw(r->disk);
	if (why)
		dmt_replica_explain(r, "%s", why);
	dmt_server_drop_all(&r->server, how == DMT_LOST && !error);
	dmt_attempt_restart(r);
	dmt_round_open(&r->round, 0);
	r->broken = MAX(r->broken, how);
	r->error = error;
	r->listed = 0;
	r->donor.in_flight = 0;
	r->attempts = 0;
	r->seeking_since = 0;
	r->probes = 0;
	r->expiring = false;
	r->fence_until = 0;
}
