// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * The wait of reads for a replica that lags
 *
 * A replica has one round at a time, in which one worker waits for it. A round serves all reads
 * that had arrived when it began. So any number of waiting reads needs one thread for each table.
 */
#include "options/options.h"
#include "table.h"

#define TABLES_MAX	1024	/* that can wait at once */

static struct worker_pool pool = { .name = "table-read", .max_threads = TABLES_MAX };

static void start_round(struct replica *r);

/* A round has the whole timeout. Under load, the rest of the oldest read's time is too short. */
static void run_round(struct work *work)
{
	struct replica *r = container_of(work, struct replica, catch_up.work);
	int timeout_ms = CLAMP(ringapp_opts.timeout * 1000, 1, INT_MAX);
	struct catch_up *c = &r->catch_up;
	__s64 ret;

	if (c->syncs)
		ret = dmring_table_sync(r->table, timeout_ms);
	else
		ret = dmring_table_catch_up(r->table, NULL, 0, timeout_ms);

	c->result = MIN(ret, 0);
	if (c->result)
		c->reason = g_strdup(member_strerror(c->result));
}

static void end_round(struct work *work)
{
	struct replica *r = container_of(work, struct replica, catch_up.work);
	struct catch_up *c = &r->catch_up;
	struct catch_up_waiter *w;

	while ((w = g_queue_peek_head(&c->waiters)) && w->round == c->round) {
		catch_up_cancel(r, w);
		w->done(w, c->result, c->reason);
	}
	g_clear_pointer(&c->reason, g_free);

	c->is_running = false;
	if (c->waiters.length)
		start_round(r);
	replica_put(r);
}

static void start_round(struct replica *r)
{
	struct catch_up *c = &r->catch_up;

	c->round++;
	c->is_running = true;
	c->syncs = c->next_syncs;
	c->next_syncs = false;
	c->work = (struct work){ run_round, end_round };

	replica_get(r);
	if (work_start(&pool, &c->work))
		return;

	c->result = -ENOMEM;
	c->reason = g_strdup(NO_WORKER);
	end_round(&c->work);
}

void catch_up_wait(struct replica *r, struct catch_up_waiter *w, bool syncs)
{
	struct catch_up *c = &r->catch_up;

	w->round = c->round + 1;
	w->link.data = w;
	g_queue_push_tail_link(&c->waiters, &w->link);
	c->next_syncs |= syncs;

	if (!c->is_running)
		start_round(r);
}

bool catch_up_cancel(struct replica *r, struct catch_up_waiter *w)
{
	if (!w->link.data)
		return false;

	g_queue_unlink(&r->catch_up.waiters, &w->link);
	w->link.data = NULL;
	return true;
}
