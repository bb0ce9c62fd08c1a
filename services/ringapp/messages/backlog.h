/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Replay buffer of the ring's recent messages, as formatted events. No I/O and no clock. */
#ifndef RINGAPP_MESSAGES_BACKLOG_H
#define RINGAPP_MESSAGES_BACKLOG_H

#include "common/ev/base.h"
#include "event-id.h"

/* The streams that receive an entry */
enum audience {
	FOR_ALL,
	FOR_PLAIN,		/* those that take the messages without a topic */
	FOR_TOPIC,		/* those that subscribe to the entry's topic */
	FOR_SUBSCRIBERS,	/* those that have any subscription */
};

struct backlog_entry {
	struct event_id id;
	double time;
	GBytes *text;
	char *topic;		/* with FOR_TOPIC; not NUL-terminated */
	unsigned int topic_len;
	enum audience audience;
};

/* Zero it, then call backlog_reset(). Entry numbers only increase. */
struct backlog {
	GArray *entries;
	size_t dropped;		/* number of dropped entries at the start of @entries */
	__u64 first;
	__u64 next;
	size_t bytes;
	struct event_id base;	/* the position before @first */
};

enum backlog_found {
	BACKLOG_HERE,
	BACKLOG_AHEAD,		/* this host has not reached the position yet */
	BACKLOG_GONE,
};

/* Restarts at @base after a gap. All earlier entry numbers, including b->next, become invalid. */
void backlog_reset(struct backlog *b, const struct event_id *base);

/* Takes ownership of e->text and e->topic. */
void backlog_add(struct backlog *b, const struct backlog_entry *e);

/* Drops entries older than @time, and the oldest entries until at most @bytes remain. */
void backlog_trim(struct backlog *b, double time, size_t bytes);

/* Requires b->first <= @no < b->next. The result is valid until the backlog changes. */
const struct backlog_entry *backlog_at(const struct backlog *b, __u64 no);

/* The position before entry @no, which may be b->next */
const struct event_id *backlog_before(const struct backlog *b, __u64 no);

/* With BACKLOG_HERE, *@no is the entry that follows @id. @topics is as for event_id_seen(). */
enum backlog_found backlog_find(const struct backlog *b, const struct event_id *id, bool topics,
				__u64 *no);

#endif /* RINGAPP_MESSAGES_BACKLOG_H */
