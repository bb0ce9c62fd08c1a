// SPDX-License-Identifier: LGPL-2.1-or-later
/*
 * libdmring: the lines in which the pending operations of a multiplexer wait
 */
#include <search.h>

#include "lines.h"
#include "output.h"

struct operation *dmring_mux_find(struct dmring_mux *m, __u64 id)
{
	struct operation **found = tfind(&id, &m->operations.by_id, compare_ids);

	return found ? *found : NULL;
}

static const void *copy_part(char **to, const void *from, size_t len)
{
	char *copy = *to;

	if (!from)
		return NULL;

	*to = mempcpy(copy, from, len);
	return copy;
}

struct operation *dmring_mux_keep(struct dmring_mux *m, const struct operation *from)
{
	size_t headers_size = from->headers ? strlen(from->headers) + 1 : 0;
	struct operation *op = malloc(sizeof(*op) + from->name_len + from->len + headers_size);
	char *to;

	if (!op)
		return NULL;

	*op = *from;
	to = op->copy;
	op->name = copy_part(&to, from->name, from->name_len);
	op->data = copy_part(&to, from->data, from->len);
	op->headers = copy_part(&to, from->headers, headers_size);
	if (!tsearch(op, &m->operations.by_id, compare_ids)) {
		free(op);
		return NULL;
	}

	cds_list_add_tail(&op->node, &m->operations.lines[op->line]);
	return op;
}

void dmring_mux_forget(struct dmring_mux *m, struct operation *op)
{
	if (op->call)
		dmring_call_end(op->call);
	tdelete(op, &m->operations.by_id, compare_ids);
	cds_list_del(&op->node);
	free(op);
}

void dmring_mux_finish(struct dmring_mux *m, struct operation *op, int error, const char *why)
{
	struct dmring_mux_record head = { .type = DMRING_MUX_RESULT, .id = op->id, .error = error };

	if (op->line == LINE_UNSENT_CALLS || op->line == LINE_JOBS)
		head.value = DMRING_NOT_EXECUTED;
	dmring_mux_emit_text(m, head, error ? why : "");
	dmring_mux_forget(m, op);
}
