/* SPDX-License-Identifier: GPL-2.0-or-later */
/*
 * The lagging readers of a ring, as far as a user may see them
 *
 * A lagging reader is an object with "node", and with the member's "id", "pid", "comm", "lossy",
 * "no_echo" and "lag_ms". For an administrator, it also has "backlog" and "gaps". A member that
 * has chosen to be lossy is never one.
 *
 * Others must not learn a message's sender. So they get no counters, and a lag that is rounded down
 * to 250 ms times a power of two. They get no member with "no_echo": its own messages are the only
 * ones that do not make it lag, and no rounding hides that.
 */
#ifndef COMMON_CLIENT_LAGGING_H
#define COMMON_CLIENT_LAGGING_H

#include <stdbool.h>

#include <linux/types.h>

struct json_object;

#define LAGGING_MS	250	/* a shorter lag may be the scheduler's */

/*
 * Appends the lagging readers among @members, of the host @node, to the array @list. @members is
 * NULL, or an array of members or of lagging readers.
 */
void lagging_add(struct json_object *list, struct json_object *members, __u64 node, bool is_admin);

/* Puts the most lag first, but lossy readers last. The order reveals nothing beyond the fields. */
void lagging_sort(struct json_object *list);

/* Returns a new, sorted array with the lagging readers of all hosts in @survey. */
struct json_object *lagging_of_survey(struct json_object *survey, bool is_admin);

#endif /* COMMON_CLIENT_LAGGING_H */
