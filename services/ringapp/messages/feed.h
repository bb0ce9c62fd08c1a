/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The member that reads the ring's messages into the backlog, for all clients */
#ifndef RINGAPP_MESSAGES_FEED_H
#define RINGAPP_MESSAGES_FEED_H

#include "common/ev/member.h"
#include "backlog.h"

/**
 * struct feed_ops - the readers of the backlog
 * @before: @e is about to be added; or, with NULL, the backlog is about to be reset
 * @changed: the backlog has changed; called once for a batch
 * @end: the ring was deleted or is no longer readable
 */
struct feed_ops {
	void (*before)(const struct backlog_entry *e);
	void (*changed)(void);
	void (*end)(const char *reason);
};

struct feed {
	const struct feed_ops *ops;
	struct member member;
	struct backlog backlog;
	struct event_id at;		/* position after the last message */
	bool subscribed;		/* to all topics */
	bool counts_topics;		/* @at.topics agrees with the other gateways */
	struct ev_timer subscribe;
	struct ev_timer trim;
	struct ev_idle changed;		/* never started: see invoke_soon() */
};

extern struct feed feed_state;

void feed_init(const struct feed_ops *ops);

/* Makes the attached feed receive all topics. Returns 0, or -errno for member_strerror(). */
int feed_subscribe(void);

#endif /* RINGAPP_MESSAGES_FEED_H */
