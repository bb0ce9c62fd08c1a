// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: tables: what ends with time: entries with a time to live, and fences
 *
 * Each replica counts a time to live on its own clock. One of them then deletes the entry by an
 * ordinary conditional transaction, so it expires at the same place in the order everywhere.
 */
#include <sys/param.h>

#include "replica.h"

#define TURN_MS		1000	/* for the replica ahead of this one */
#define TURNS_MAX	10
#define BATCH_BYTES	16000U

/* How long this replica leaves an expired entry to the older ones (ms) */
static __u64 delay_ms(const struct dmt_replica *r)
{
	unsigned int turns = 0;
	struct dmt_member *m;

	cds_list_for_each_entry(m, &r->state.members, list) {
		if (m->session == r->session || turns == TURNS_MAX)
			break;
		turns += dmt_member_is_donor(m);
	}
	return turns * TURN_MS;
}

struct batch {
	struct dmt_buf msg;
	size_t max;
};

static int add_deletion(const struct dmt_entry *e, void *arg)
{
	struct dmt_op op = { .code = DMT_OP_EXPECT, .key = dmt_key(e), .number = e->version };
	struct batch *b = arg;
	size_t before = b->msg.len;

	dmt_write_op(&b->msg, &op);
	op.code = DMT_OP_DEL;
	dmt_write_op(&b->msg, &op);
	if (b->msg.len <= b->max || before == DMT_HEAD_SIZE)
		return 0;
	b->msg.len = before;
	return 1;
}

static int delete_expired(struct dmt_replica *r, __u64 now)
{
	struct batch b = { .max = MIN(BATCH_BYTES, dmring_max_msg(r->link->ring)) };
	int ret;

	dmt_write_head(&b.msg, DMT_TXN, r->session, 0);
	dmt_tree_each_expired(dmt_state_root(&r->state), now, add_deletion, &b);
	ret = dmt_link_send(r->link, &b.msg);
	dmt_buf_free(&b.msg);
	r->expiring = !ret;
	return ret ?: INT_MAX;
}

int dmt_expire(struct dmt_replica *r)
{
	const struct dmt_node *root = dmt_state_root(&r->state);
	__u64 due, now;

	if (!root || root->soonest == DMT_NEVER || r->expiring)
		return INT_MAX;
	due = (__u64)root->soonest + delay_ms(r);
	now = boottime_ns() / 1000000;
	return due > now ? (int)MIN(due - now, INT_MAX) : delete_expired(r, now);
}

static void show_fence(struct dmt_state *s)
{
	dmt_copy_words(dmt_state_arena(s)->header->status.fence, s->fence, sizeof(s->fence));
}

void dmt_fence_update(struct dmt_replica *r)
{
	struct dmt_state *s = &r->state;
	struct dmring_quorum quorum = { 0 };

	if (s->fence_raised) {
		dmring_quorum_get(r->link->ring, &quorum);
		r->fence_until = boottime_ns() + DMRING_FENCE_MS(quorum.lease_ms) * 1000000ULL;
		s->fence_raised = false;
		show_fence(s);
	}
	if (r->fence_until && boottime_ns() >= r->fence_until) {
		r->fence_until = 0;
		memset(s->fence, 0, sizeof(s->fence));
		show_fence(s);
	}
}
