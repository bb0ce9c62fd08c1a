/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: a connection's copies of received records */
#ifndef DMRING_CONNECTION_INBOX_H
#define DMRING_CONNECTION_INBOX_H

#include "connection.h"

/* The type of the item that follows the last one that a drain returns */
#define REC_END		0xffff

/**
 * struct item - the copy of a record
 * @node: in the inbox, or in the held items
 * @m: points into the item
 * @deadline: as in struct record
 * @copied_at: in the backlog, when it has got there (ns)
 * @job: in a claimed request, the capability of a job that the connection has to end; else 0
 * @is_claimed: it no longer depends on the member. A request then has the program's service number
 * @owner: a pointer to it that is cleared when it leaves the inbox, or NULL
 * @capacity: size of @data, which starts with the topic's header if there is one. The text of
 *            the headers follows the payload, and HEADERS_SLACK further bytes hold its NUL
 */
struct item {
	struct cds_list_head node;
	struct dmring_msg m;
	struct place place;
	union {
		__u64 deadline;
		__u64 copied_at;
	};
	__u64 job;
	bool is_claimed;
	struct item **owner;
	size_t capacity;
	struct dmring_ident ident;

	alignas(DMRING_ALIGN) __u8 data[];
};

static inline struct item *first_item(struct cds_list_head *list)
{
	return cds_list_empty(list) ? NULL : container_of(list->next, struct item, node);
}

static inline bool is_event(const struct item *item, __u16 what)
{
	return item->m.type == DMRING_REC_EVENT &&
	       ((const struct dmring_ev *)item->m.data)->what == what;
}

/* Copy @m, or append its data to *@item if that is not NULL. False: out of memory. */
bool dmring_conn_copy(struct connection *c, struct item **item, const struct dmring_msg *m);
void dmring_conn_free_item(struct connection *c, struct item *item);
void dmring_conn_set_full(struct connection *c, bool is_full);
void dmring_conn_push(struct connection *c, struct item *item, bool at_front);
void dmring_conn_remove(struct connection *c, struct item *item);
void dmring_conn_discard(struct connection *c, struct item *item);
bool dmring_conn_new_event(struct connection *c, struct item **item, __u16 what, __u16 reason);
bool dmring_conn_push_event(struct connection *c, __u16 what, __u16 reason, bool at_front);
/* Put the parked requests first again. */
void dmring_conn_unpark(struct connection *c);
void dmring_conn_empty_inbox(struct connection *c);

#endif /* DMRING_CONNECTION_INBOX_H */
