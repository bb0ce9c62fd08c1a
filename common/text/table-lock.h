/* SPDX-License-Identifier: LGPL-2.1-or-later */
/* The lock of an HTTP client: a table entry with a time to live, whose value has this format */
#ifndef COMMON_TEXT_TABLE_LOCK_H
#define COMMON_TEXT_TABLE_LOCK_H

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#include <linux/types.h>

#define TABLE_LOCK_FORMAT	"token=%llu ttl_ms=%llu "	/* followed by the request's body */
#define TABLE_LOCK_HEAD_MAX	64

/* @value has @len bytes, and needs no NUL. */
static inline bool table_lock_scan(const char *value, size_t len, __u64 *token, __u64 *ttl_ms)
{
	char head[TABLE_LOCK_HEAD_MAX] = "";

	if (!len || *value != *TABLE_LOCK_FORMAT)
		return false;

	memcpy(head, value, len < sizeof(head) ? len : sizeof(head) - 1);
	return sscanf(head, TABLE_LOCK_FORMAT, token, ttl_ms) == 2;
}

#endif /* COMMON_TEXT_TABLE_LOCK_H */
