/* SPDX-License-Identifier: GPL-2.0-or-later */
/* Event IDs: positions in the ring's message stream */
#ifndef RINGAPP_MESSAGES_EVENT_ID_H
#define RINGAPP_MESSAGES_EVENT_ID_H

#include <stdbool.h>
#include <linux/types.h>

#define EVENT_ID_SIZE	88

/**
 * struct event_id - a position in the ring's message stream, identical on all gateways
 * @view: as in struct dmring_position, like @count and @epoch
 * @count: the number of messages without a topic in that view up to this position
 * @epoch: 0 if unknown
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

/* @id as seen by a client that receives messages with a topic, or none of them */
static inline struct event_id event_id_seen(struct event_id id, bool topics)
{
	return topics ? id : (struct event_id){ id.view, id.count, id.epoch, id.sum, 0, 0 };
}

/* The number of messages between two positions; negative if unknown */
__s64 event_id_distance(const struct event_id *from, const struct event_id *to);

bool event_id_is_before(const struct event_id *a, const struct event_id *b);

/* False if either epoch is unknown */
bool event_id_epochs_differ(const struct event_id *a, const struct event_id *b);

#endif /* RINGAPP_MESSAGES_EVENT_ID_H */
