/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The hosts that an instance was moved away from because it kept failing there */
#ifndef FUNCTIONS_MODEL_HISTORY_H
#define FUNCTIONS_MODEL_HISTORY_H

#include "schema.h"

/**
 * struct history - the failed hosts of one instance and revision; all zeros if there are none
 * @stored: their node IDs as in the table, oldest first
 * @last: the latest of them; it differs from the end of @stored after history_add()
 * @cause: of the last failure on @last; "" if a later host was removed from the list
 *
 * The pointers belong to the model.
 */
struct history {
	struct json_object *stored;
	__u32 last;
	const char *cause;
};

struct history history_read(const struct placement *p);

/* Records one more host. At most once between history_read() and history_write(). */
void history_add(struct history *h, __u32 node, const char *cause);

/* Stores @h in @p, without the host of @p. The caller puts @p->failed. */
void history_write(const struct history *h, struct placement *p);

/* The number of stored hosts */
unsigned int history_length(const struct history *h);

/* 0 if the instance has not failed on @node. Otherwise, a later failure has a higher rank. */
unsigned int history_rank(const struct history *h, __u32 node);

#endif /* FUNCTIONS_MODEL_HISTORY_H */
