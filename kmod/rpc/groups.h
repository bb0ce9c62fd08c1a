/* SPDX-License-Identifier: GPL-2.0-only */
/*
 * Queue groups. A group binds a service to a topic or a prefix, and each matching message becomes
 * one job of that service. The publisher's host creates the jobs, because only there is a message
 * seen exactly once without agreement between hosts.
 *
 * Locking: ring->lock, unless noted.
 */
#ifndef _DMRING_RPC_GROUPS_H
#define _DMRING_RPC_GROUPS_H

#include "ring/spaces.h"
#include "rpc.h"

struct dmring_queue_group {
	char service[DMRING_NAME_SIZE];	/* a valid name, padded with NUL */
	u8 topic[DMRING_TOPIC_MAX];
	u8 topic_len;
	bool is_prefix;
	/* The start of a matching topic header; set by dmring_groups_replace() */
	u64 head[2];
	u64 head_mask[2];
};

/* The groups of one source. They are replaced as a whole, and never changed. */
struct dmring_queue_groups {
	u32 count;
	struct dmring_queue_group entry[];
};

/*
 * Swap the groups of @source with *@groups, which is NULL or from kvmalloc(). Returns 0, or -errno
 * with a message in @why. It takes ring->lock, and may sleep.
 */
int dmring_groups_replace(struct dmring_ring *ring, u8 source, struct dmring_queue_groups **groups,
			  char *why);

/*
 * Had a group to delay its publishers a moment ago? Messages with a topic must then pass
 * dmring_groups_delay() one by one. Otherwise a group may exceed its limit by one burst.
 */
static inline bool dmring_groups_are_slow(const struct dmring_ring *ring)
{
	return unlikely(ring->has_groups) && ring->rpc->queue.groups_slow_until;
}

/* Must the message @in of @m, which has a topic, wait for a group? If so, @m is on a wait list. */
bool dmring_groups_delay(struct dmring_member *m, const struct dmring_input *in);
/* Create the jobs for the last message of @m, or one of its last burst. @pos: its log position */
void dmring_groups_publish(struct dmring_member *m, u64 pos);

#endif /* _DMRING_RPC_GROUPS_H */
