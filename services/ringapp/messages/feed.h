/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The ring's recent messages, as HTTP clients receive them
 *
 * The feed is the one member that reads the ring for all clients. It formats each message as a
 * server-sent event, and appends the event to the backlog. Each client's event stream reads the
 * backlog at its own pace.
 */
#ifndef RINGAPP_MESSAGES_FEED_H
#define RINGAPP_MESSAGES_FEED_H

#include <linux/types.h>

#include "common/ev/member.h"

/* event-id.c: Event IDs: positions in the ring's message stream */

#define EVENT_ID_SIZE	88

/**
 * struct event_id - a position in the ring's message stream, identical on all gateways
 * @view: the number of the ring's membership view, as in struct dmring_position
 * @count: the number of messages without a topic in that view up to this position
 * @epoch: the view's epoch, as in struct dmring_position; 0 if unknown
 * @sum: checksum of the preceding message, 0 if unknown. A host that was excluded from the next
 *       view may have delivered different messages under the same numbers
 * @topics: like @count, for the messages with a topic
 * @topic_sum: like @sum, for the messages with a topic
 */
struct event_id {
	__u32 view;
	__u64 count;
	__u32 epoch;
	__u32 sum;
	__u64 topics;
	__u32 topic_sum;
};

void event_id_write(char to[EVENT_ID_SIZE], const struct event_id *id);
bool event_id_read(struct event_id *id, const char *text);

/* Returns @id as a client sees it. Without @topics, the client counts no messages with a topic. */
static inline struct event_id event_id_seen(struct event_id id, bool topics)
{
	return topics ? id : (struct event_id){ id.view, id.count, id.epoch, id.sum, 0, 0 };
}

/* Returns the number of messages between two positions, or -1 if that is unknown. */
__s64 event_id_distance(const struct event_id *from, const struct event_id *to);

bool event_id_is_before(const struct event_id *a, const struct event_id *b);

/* Are both epochs known, and different? */
bool event_id_epochs_differ(const struct event_id *a, const struct event_id *b);

/* backlog.c: The buffer of recent events. It does no I/O and reads no clock. */

/* The streams that receive an entry */
enum audience {
	FOR_ALL,
	FOR_PLAIN,		/* streams that take the messages without a topic */
	FOR_TOPIC,		/* streams that subscribe to the entry's topic */
	FOR_SUBSCRIBERS,	/* streams that have any subscription */
};

struct backlog_entry {
	struct event_id id;
	double time;
	GBytes *text;
	char *topic;		/* set only with FOR_TOPIC; not NUL-terminated */
	unsigned int topic_len;
	enum audience audience;
};

/* Zero it, then call backlog_reset(). The entries have the numbers @first to @next - 1. */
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

/* Appends @e, and takes ownership of e->text and e->topic. */
void backlog_add(struct backlog *b, const struct backlog_entry *e);

/* Drops entries older than @time, and the oldest entries until at most @bytes remain. */
void backlog_trim(struct backlog *b, double time, size_t bytes);

/* Returns entry @no, valid until the backlog changes. It requires b->first <= @no < b->next. */
const struct backlog_entry *backlog_at(const struct backlog *b, __u64 no);

/* Returns the position before entry @no, which may be b->next. */
const struct event_id *backlog_before(const struct backlog *b, __u64 no);

/* With BACKLOG_HERE, *@no is the entry that follows @id. @topics is as for event_id_seen(). */
enum backlog_found backlog_find(const struct backlog *b, const struct event_id *id, bool topics,
				__u64 *no);

/* event-mask.c: Encryption of the checksums in event IDs, for clients with limited rights */

/* Encrypts or decrypts the checksums. All gateways with the same "ticket-key" get the same ID. */
struct event_id event_mask(struct event_id id);

/* Returns a copy of the entry's text, with the encrypted ID. */
GBytes *event_mask_entry(const struct backlog_entry *e);

/* feed.c: The member that reads the ring's messages into the backlog, for all clients */

/**
 * struct feed_ops - the readers of the backlog
 * @before: called before @e is added; or with NULL, before the backlog is reset
 * @changed: the backlog has changed; one call may stand for several changes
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
	bool subscribed;		/* @member has subscribed to all topics */
	bool counts_topics;		/* @at.topics is known, and so equal on all gateways */
	struct ev_timer subscribe;
	struct ev_timer trim;
	struct ev_idle changed;		/* never started; invoke_soon() runs it */
};

extern struct feed feed_state;

void feed_init(const struct feed_ops *ops);

/* Makes the attached feed receive all topics. Returns 0, or -errno for member_strerror(). */
int feed_subscribe(void);

#endif /* RINGAPP_MESSAGES_FEED_H */
