// SPDX-License-Identifier: GPL-2.0-or-later
/*
 * Counting the messages in the spool of "ringctl recv", for "ringctl member show"
 *
 * The spool has only bytes. A position for each page of them costs nothing for each message, and is
 * more exact than the pipe that follows.
 */
#include <dmring.h>

#include "common/util/nanoseconds.h"
#include "msg.h"

static struct spool_position *position_at(struct unprinted *u, size_t no)
{
	return &u->positions[no % SPOOL_POSITIONS];
}

void unprinted_add(struct unprinted *u, __s64 end, __u64 count)
{
	struct spool_position *last = u->next > u->first ? position_at(u, u->next - 1) : NULL;

	if (!last || last->end / PIPE_BUF != end / PIPE_BUF) {
		last = position_at(u, u->next++);
		last->since = ns_now(CLOCK_MONOTONIC);
	}

	last->end = end;
	last->count = count;
}

void unprinted_show(struct unprinted *u)
{
	__s64 count = 0, age = 0;

	u->is_shown = u->next > u->first;
	if (u->is_shown) {
		count = position_at(u, u->next - 1)->count - u->printed;
		age = ns_now(CLOCK_MONOTONIC) - position_at(u, u->first)->since;
	}

	if (u->r)
		dmring_buffered_set(u->r, count, age / NS_PER_MS);
}

void unprinted_remove(struct unprinted *u, __s64 end)
{
	while (u->first < u->next && position_at(u, u->first)->end <= end)
		u->printed = position_at(u, u->first++)->count;

	/* A reader that keeps up then uses only the first positions. */
	if (u->first == u->next) {
		u->first = 0;
		u->next = 0;
	}

	if (u->is_shown)
		unprinted_show(u);
}
