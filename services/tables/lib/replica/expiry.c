// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * Timers of a replica: the expiry of entries, and the end of a fence
 *
 * Each replica counts a time to live on its own clock. One of them then deletes the entry with an
 * ordinary conditional transaction, so the entry is gone at the same point in the order everywhere.
 * Until then, readers hide the entry; see store/view.c and purge.c.
 * A fence blocks the locks of a vanished holder until that holder has had time to stop.
 */
#include <sys/param.h>

#include "replica.h"

#define TURN_MS		1000	/* the time that each older replica gets to delete an entry */
#define TURNS_MAX	10
#define TXN_BYTES_MAX	16000U

/* Returns how long (ms) this replica leaves the deletion of an expired entry to older replicas. */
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

struct expiry_txn {
	struct dmt_buf msg;
	size_t max;
};

static int add_deletion(const struct dmt_entry *e, void *arg)
{
	struct expiry_txn *b = arg;
	size_t before = b->msg.len;

	dmt_write_deletion(&b->msg, e);
	if (b->msg.len <= b->max || before == DMT_HEAD_SIZE)
		return 0;
	b->msg.len = before;
	return 1;
}

static int delete_expired(struct dmt_replica *r, __u64 now)
{
	struct expiry_txn b = { .max = MIN(TXN_BYTES_MAX, dmring_max_msg(r->link->ring)) };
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

static void publish_fence(struct dmt_state *s)
{
	dmt_copy_words(dmt_state_arena(s)->header->status.fence, s->fence, sizeof(s->fence));
}

/* The fence time can still rise: a host that has just joined learns it from the others. */
void dmt_fence_update(struct dmt_replica *r)
{
	struct dmt_state *s = &r->state;
	struct dmring_quorum quorum = { 0 };

	if (s->fence_raised) {
		r->fenced_at = boottime_ns();
		r->fence_until = MAX(r->fence_until, r->fenced_at);
		s->fence_raised = false;
		publish_fence(s);
	}
	if (!r->fence_until)
		return;
	dmring_quorum_get(r->link->ring, &quorum);
	r->fence_until = MAX(r->fence_until, r->fenced_at + quorum.fence_ms * 1000000ULL);
	if (boottime_ns() >= r->fence_until) {
		r->fence_until = 0;
		memset(s->fence, 0, sizeof(s->fence));
		publish_fence(s);
	}
}
