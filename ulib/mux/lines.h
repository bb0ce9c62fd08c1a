/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* libdmring: the lines in which the pending operations of a multiplexer wait */
#ifndef DMRING_MUX_LINES_H
#define DMRING_MUX_LINES_H

#include "mux.h"

/**
 * struct operation - an operation
 * @id: the binding's; also the cookie for the connection
 * @line: where it waits, as @node
 * @serial: its place among all operations
 * @name: the topic of @name_len bytes or NULL, or the service with its NUL
 * @flags: those of its function
 * @deadline: of a call, or of the wait of a job (ns); 0 for never
 * @call: the call, once it has begun
 * @is_flush: it has no message. It fails if there are more than @one_way_losses
 * @first: with @last, the numbers of the messages to confirm
 * @began: when it began to wait in LINE_OFFERS or LINE_TAKEN (ns)
 * @mark: what it waits for there
 * @copy: the memory of @name, @data and @headers
 */
struct operation {
	__u64 id;
	enum line line;
	struct cds_list_head node;
	__u64 serial;

	const void *name;
	size_t name_len;
	const void *data;
	size_t len;
	const char *headers;
	unsigned int flags;

	__u64 deadline;
	struct dmring_result *call;
	bool is_flush;
	__u64 one_way_losses;
	__u64 first;
	__u64 last;
	__u64 began;
	__u64 mark;
	char copy[];
};

static inline struct operation *first_in(struct dmring_mux *m, enum line line)
{
	struct cds_list_head *list = &m->operations.lines[line];

	return cds_list_empty(list) ? NULL : container_of(list->next, struct operation, node);
}

static inline void move_to(struct dmring_mux *m, struct operation *op, enum line line)
{
	op->line = line;
	cds_list_del(&op->node);
	cds_list_add_tail(&op->node, &m->operations.lines[line]);
}

/* What a program does after subscribing may cause messages, which must not be missed. */
static inline bool follows_change(struct dmring_mux *m, const struct operation *op)
{
	struct operation *change = first_in(m, LINE_CHANGES);

	return change && change->serial < op->serial;
}

/* Put a copy of @from into its line. Returns NULL if out of memory. */
struct operation *dmring_mux_keep(struct dmring_mux *m, const struct operation *from);
/* Return the pending operation @id, or NULL. */
struct operation *dmring_mux_find(struct dmring_mux *m, __u64 id);
/* Free @op without a result. */
void dmring_mux_forget(struct dmring_mux *m, struct operation *op);
/* Emit the result of @op, and free it. Not for a call that has begun. */
void dmring_mux_finish(struct dmring_mux *m, struct operation *op, int error, const char *why);

#endif /* DMRING_MUX_LINES_H */
