// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: one doorbell for many calls and replies
 *
 * On the module, a doorbell sends a packet or wakes a process. That costs ten times as much as the
 * call itself. So a program that sends them in quick succession rings only when it has read
 * everything. If it turns to other work instead, the module's timer rings (DMRING_ENTER_LATER).
 *
 * The doorbells of dmring-host are asynchronous, so they are shared without this. But a daemon that
 * wakes for each job's end also sends a packet for each, and no caller waits for these. So a server
 * that prefetches rings for many ends at once. If it stalls, the end of its prefetch rings.
 */
#include "batch.h"
#include "entry.h"

#define QUICK_NS	(DMRING_LATER_NS / 5)
#define RUN_MIN		4U

static bool has_timer(const struct dmring_member *k)
{
	return k && !k->s.host;
}

/* If work has arrived since the last send, the time between may have been a sleep. */
static bool is_quick(struct batch *b, bool has_work)
{
	__u64 now = now_ns();

	if (now - b->sent_at < QUICK_NS)
		b->run += b->run < RUN_MIN;
	else if (b->had_work || !has_work)
		b->run = 0;

	b->sent_at = now;
	b->had_work = has_work;
	return b->run == RUN_MIN;
}

/* Returns false if the caller has to ring. The exchange pairs with take_doorbell(). */
static bool ring_later(struct dmring_member *k)
{
	struct dmring_ioc_enter e = { .flags = DMRING_ENTER_LATER };

	if (k->in_tail - load_relaxed(&k->s.kernel->in_head) > k->s.a.in_size / 2)
		return false;
	if (__atomic_exchange_n(&k->s.user->is_rung, 1, __ATOMIC_SEQ_CST))
		return true;
	return !dmring_slot_ioctl(&k->s, DMRING_IOC_ENTER, &e);
}

void dmring_conn_submit_in_batch(struct connection *c, bool has_work)
{
	if (!has_timer(c->kernel)) {
		dmring_conn_submit(c);
		return;
	}

	if (is_quick(&c->batch, has_work) && ring_later(c->kernel)) {
		store_relaxed(&c->batch.is_deferred, true);
		store_relaxed(&c->is_unsubmitted, false);
		return;
	}

	/* The receiver may run during the doorbell, which says nothing about this program. */
	dmring_conn_submit(c);
	c->batch.sent_at = now_ns();
}

void dmring_conn_submit_job_end(struct connection *c)
{
	bool has_work = has_unread_private(c) || !cds_list_empty(&c->inbox.parked);
	bool may_wait = has_work && !has_timer(c->kernel) && c->prefetch.count > JOBS_MAX;

	/* The other half of the prefetch keeps the server busy until the next jobs arrive. */
	if (may_wait && ++c->batch.job_ends < c->prefetch.count / 2) {
		store_relaxed(&c->batch.is_deferred, true);
		return;
	}

	c->batch.job_ends = 0;
	submit_unless_batching(c);
}
