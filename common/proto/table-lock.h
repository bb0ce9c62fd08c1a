/* SPDX-License-Identifier: GPL-2.0-or-later */
/* The lock of an HTTP client: an entry with a time to live, whose value has this format */
#ifndef COMMON_PROTO_TABLE_LOCK_H
#define COMMON_PROTO_TABLE_LOCK_H

#include <stdbool.h>
#include <stdio.h>

#include <dmring_table.h>

#define TABLE_LOCK_FORMAT	"token=%llu ttl_ms=%llu "	/* followed by the request's body */

static inline bool table_lock_parse(const struct dmring_entry *e, __u64 *token, __u64 *ttl_ms)
{
	return sscanf(e->value, TABLE_LOCK_FORMAT, token, ttl_ms) == 2;
}

/* Is @e, which expires in @left_ms or never, a lease or such a lock? Those are not data. */
static inline bool table_is_lock(const struct dmring_entry *e, __u64 left_ms)
{
	__u64 token, ttl_ms;

	return e->owner || (left_ms && table_lock_parse(e, &token, &ttl_ms));
}

#endif /* COMMON_PROTO_TABLE_LOCK_H */
