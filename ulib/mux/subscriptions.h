/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the subscriptions of a multiplexer */
#ifndef DMRING_MUX_SUBSCRIPTIONS_H
#define DMRING_MUX_SUBSCRIPTIONS_H

#include "queues.h"

/* dmring_mux_match() */
#define MATCH_QUEUE	1U	/* a key that only subscriptions have */
#define MATCH_INBOX	2U	/* a route to the inbox */

/* The ID of the record is @now. */
static inline struct parts parts_of_message(struct dmring_mux *m, const struct dmring_msg *msg,
					    __u64 now)
{
	struct parts p = {
		.head = { .type = DMRING_MUX_MESSAGE, .id = now, .len = msg->len },
		.headers = dmring_headers(m->r, msg), .data = msg->data, .sender = msg->ident,
	};
	size_t len;

	p.name = dmring_topic(msg, &len);
	p.head.name_len = len;
	p.head.headers_len = strlen(p.headers);
	return p;
}

/* The arguments are valid ones of dmring_mux_subscribe(). It does not tell the ring. 0, -ENOMEM. */
int dmring_mux_add_subscription(struct dmring_mux *m, __u64 id, const void *topic, size_t len,
				unsigned int flags);
/* Begin or end a route to the inbox. Returns 0 or -ENOMEM. */
int dmring_mux_set_inbox_filter(struct dmring_mux *m, const void *topic, size_t len,
				unsigned int flags, bool is_wanted);
/* Return the queue of subscription @id, or NULL. */
struct queue *dmring_mux_find_queue(struct dmring_mux *m, __u64 id);

/* Return the MATCH_* of @topic. Unless @message is NULL, the matching subscriptions get it. */
unsigned int dmring_mux_match(struct dmring_mux *m, const void *topic, size_t len,
			      const struct parts *message);
/* Does the topic of @message match subscription @id? */
bool dmring_mux_is_match(struct dmring_mux *m, __u64 id, const struct dmring_mux_record *message);
/* Pass the message @msg to each subscription that it matches. */
void dmring_mux_deliver(struct dmring_mux *m, const struct dmring_msg *msg, __u64 now);
void dmring_mux_free_subscriptions(struct dmring_mux *m);

#endif /* DMRING_MUX_SUBSCRIPTIONS_H */
