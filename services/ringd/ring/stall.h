/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * View changes that make no progress, and what they wait for
 *
 * Every host finds this out for itself from the reports, whether it leads or not. The result is
 * only for the operator. Like the coordinator, this code makes no system call and reads no clock.
 */
#ifndef RINGD_RING_STALL_H
#define RINGD_RING_STALL_H

#include "core/coordinator.h"

#define STALL_TIME	(10000 * DMRING_NS_PER_MS)
#define STALL_LASTING	(STALL_TIME / 5)	/* longer than a working step or a late report */
#define STALL_TEXT_SIZE	160

/* In the order of a view change. The values are sent in MESSAGE_REJECTION. */
enum stall_step { STALL_PREPARE, STALL_FILL, STALL_VOTE, STALL_INSTALL, STALL_STEPS };

/* Of several hosts in the same step, the one with the first of these causes is named. */
enum stall_cause {
	STALL_REJECTED,		/* its kernel rejects the step */
	STALL_DISK,		/* it waits for a write of its state file */
	STALL_ABSENT,		/* it cannot take part, and the plan waits */
	STALL_NO_ATTEMPT,	/* it should lead, but no host does */
	STALL_IGNORED,		/* it has not followed the request */
	STALL_STARVED,		/* it does not get messages that its predecessor has */
	STALL_INCOMPLETE,	/* it lacks messages that no participant reports */
};

/**
 * struct obstacle - what a view change waits for
 * @step: the step that does not end
 * @cause: what is wrong with host @node
 * @node: node ID, or 0 for no obstacle
 * @source: for STALL_STARVED: node ID of the predecessor
 * @reason: for STALL_REJECTED: in the kernel's words
 */
struct obstacle {
	enum stall_step step;
	enum stall_cause cause;
	u32 node;
	u32 source;
	char reason[STALL_TEXT_SIZE];
};

/**
 * struct sighting - a period in which the obstacle was the same
 * @what: the obstacle
 * @from: when it was first seen (ns)
 * @to: when it was last seen (ns)
 */
struct sighting {
	struct obstacle what;
	u64 from;
	u64 to;
};

/**
 * struct stall - the progress of the pending view change; initially all zeros
 * @since: when the change became necessary or last made progress (ns); 0 if none is pending
 * @view: number of the last view that has counted as progress
 * @stopped: the number of hosts that have stopped for the change
 * @messages: the number of messages that those hosts have
 * @current: what the latest reports show
 * @chief: the obstacle to name. Retries pass through several others, each for a moment.
 * @rejection: the latest step that the kernel of any host has rejected
 */
struct stall {
	u64 since;
	u32 view;
	u16 stopped;
	u64 messages;
	struct sighting current;
	struct sighting chief;
	struct sighting rejection;
};

/* Call after each coordinator_run(). */
void stall_update(struct stall *s, const struct coordinator *c);

/* For how long the pending view change has made no progress (ns), or 0 */
u64 stall_duration(const struct stall *s, u64 now);

/*
 * A kernel has rejected a step. Returns false and ignores that if the change is young, because a
 * kernel may reject a step for a moment in any change.
 */
bool stall_add_rejection(struct stall *s, const struct obstacle *o, u64 now);

/* What the change waits for, or NULL unless it has made no progress for STALL_TIME */
const struct obstacle *stall_obstacle(const struct stall *s, u64 now);

/* The number of the view for which @o waits */
u32 stall_view(const struct coordinator *c, const struct obstacle *o);

#endif /* RINGD_RING_STALL_H */
