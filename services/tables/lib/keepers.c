// SPDX-License-Identifier: LGPL-2.1-or-later
/* The public functions that list a table's keepers, check their health, and remove one */
#include <sys/param.h>

#include "table.h"

static struct dmring_table_keeper describe(const struct dmt_voter *k, __u64 position)
{
	struct dmring_table_keeper shown = { .node = k->node };

	shown.flags = (k->flags & DMT_PRESENT ? DMRING_KEEPER_RUNNING : 0) |
		      (k->flags & (DMT_VOTES | DMT_VOTED) ? DMRING_KEEPER_COUNTS : 0) |
		      (k->flags & DMT_SILENT ? DMRING_KEEPER_LEGACY : 0) |
		      (k->stored ? DMRING_KEEPER_STORED : 0);
	shown.error = k->flags & DMT_PRESENT ? -k->error : 0;
	shown.lag = k->stored && k->stored < position ? position - k->stored : 0;
	return shown;
}

int dmring_table_keepers(struct dmring_table *t, struct dmring_table_keeper *keepers, size_t max)
{
	const struct dmt_revision *head;
	struct dmt_voters voters;
	struct dmt_snapshot snap;
	int ret = dmt_usable(t) ?: dmt_snapshot_take(t, &snap);
	size_t i;

	if (ret)
		return ret;
	dmt_arena_voters(snap.arena, &voters);
	head = dmt_load(&snap.arena->header->head);
	for (i = 0; i < MIN(max, voters.count); i++) {
		keepers[i] = describe(&voters.voter[i], head->position);
		keepers[i].flags |= voters.flags & DMT_NOSYNC ? DMRING_KEEPER_NOSYNC : 0;
	}
	dmt_arena_put(snap.arena);
	return voters.count;
}

int dmring_table_writable(struct dmring_table *t)
{
	char why[DMT_WHY_SIZE];
	struct dmt_snapshot snap;
	int ret = dmt_usable(t) ?: dmt_snapshot_take(t, &snap);

	if (ret)
		return ret;
	ret = dmt_describe_stall(snap.arena, why);
	dmt_arena_put(snap.arena);
	return ret ? dmring_fail(ret == -EROFS ? ret : -EHOSTDOWN, "%s", why) : 0;
}

int dmring_table_forget(struct dmring_table *t, uint32_t node, int timeout_ms)
{
	struct dmt_op op = { .code = DMT_OP_FORGET, .key = DMT_EMPTY, .count = node };
	__s64 ret = dmt_commit_op(t, &op, timeout_ms);

	if (ret == -ENOENT)
		return dmring_fail(ret, "host %u has no keeper that counts", node);
	if (ret == -EBUSY)
		return dmring_fail(ret, "the keeper of host %u is running, or the last one", node);
	if (ret == -EAGAIN)
		return dmring_fail(ret, "another change of the keepers is not complete; try again");
	return ret < 0 ? ret : 0;
}
