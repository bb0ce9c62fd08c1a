// SPDX-License-Identifier: GPL-2.0-only
/*
 * SERVICE_PURGE: an administrator drops this host's queued jobs of a retired service
 *
 * Locking: takes ring->lock, for one batch at a time.
 */
#include "netlink.h"
#include "rpc/jobs.h"

#define BATCH	256U

static u32 purge_batch(struct dmring_ring *ring, const char *name, u32 budget)
{
	u32 count;

	dmring_ring_lock(ring);
	count = dmring_jobs_purge(ring, name, budget);
	dmring_ring_unlock(ring);
	return count;
}

/* Senders may add jobs meanwhile, so the number of jobs at the start is the limit. */
static u32 purge(struct dmring_ring *ring, const char *name)
{
	u32 limit, count, total = 0;

	dmring_ring_lock(ring);
	limit = dmring_jobs_own(ring);
	dmring_ring_unlock(ring);

	while (total < limit && (count = purge_batch(ring, name, min(BATCH, limit - total)))) {
		total += count;
		cond_resched();
	}

	if (total)
		dmring_ring_log(ring, "purged %u jobs of \"%s\"", total, name);
	return total;
}

int dmring_purge_service(const struct dmring_show *s, struct dmring_ring *ring, struct nlattr **tb,
			 struct netlink_ext_ack *extack)
{
	char name[DMRING_NAME_SIZE];
	struct dmring_show_nest m;
	int err = dmring_read_service(tb[DMRING_A_SERVICE_NAME], name, extack);

	if (!err)
		err = dmring_show_begin(s, DMRING_CMD_SERVICE_PURGE, DMRING_A_SERVICE, &m);
	if (err)
		return err;

	err = nla_put_u32(s->skb, DMRING_A_SERVICE_PURGED, purge(ring, name));
	return dmring_show_end(s, &m, err);
}
